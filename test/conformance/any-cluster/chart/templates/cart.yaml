apiVersion: v1
kind: ConfigMap
metadata:
  name: cart
data:
  size: {{ .Values.size | quote }}
