{{- $name := include "keelson.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "keelson.metadata" . | nindent 2 }}
  # checks.yaml compares an upgrade with these.
  annotations:
    keelson/persistence: {{ toJson .Values.persistence | quote }}
    keelson/peer-secret: {{ include "keelson.peerSecret" . | quote }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-members
  # No member is ready before a majority runs. An update replaces one Pod at a time, but ignores whether those with
  # lower numbers are ready, so a Job checks that first.
  podManagementPolicy: Parallel
  {{- if eq (toString .Values.updateStrategy) "OnDelete" }}
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- else }}
  # Without a partition, a deleted Pod would return with its old template.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- end }}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels:
      {{- include "keelson.memberLabels" . | nindent 6 }}
  template:
    {{- include "keelson.memberTemplate" . | trim | nindent 4 }}
  # This template is immutable, so it has no label with a version.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
