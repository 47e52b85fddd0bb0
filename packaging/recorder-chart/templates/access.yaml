{{- $role := printf "%s:%s" .Release.Namespace (include "recorder.name" .) | quote }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "recorder.metadata" . | nindent 2 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels:
    {{- include "recorder.labels" . | nindent 4 }}
rules:
  # The verb get would also allow nodes/proxy, which runs commands in any container.
  - apiGroups: ["*"]
    resources: ["*"]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels:
    {{- include "recorder.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ include "recorder.name" . }}
    namespace: {{ .Release.Namespace | quote }}
