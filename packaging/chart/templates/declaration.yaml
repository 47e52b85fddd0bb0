# Members reread this file, so a change restarts no Pod, and also reaches the Pods that wait.
apiVersion: v1
kind: ConfigMap
metadata:
  # The Job before the next upgrade compares it with its own.
  template: {{ include "keelson.templateId" . | quote }}
  name: {{ include "keelson.name" . }}-declaration
  {{- include "keelson.metadata" . | nindent 2 }}
data:
  declaration.yaml: |
    initial-cluster: {{ include "keelson.members" . | quote }}
    {{- with .Values.restore.to }}
    restore-to: {{ include "keelson.text" . | quote }}
    {{- end }}
    {{- with .Values.restore.fromTimeline }}
    restore-from-timeline: {{ include "keelson.text" . | quote }}
    {{- end }}
    {{- with .Values.recoverAt }}
    recover-at: {{ include "keelson.text" . | quote }}
    {{- end }}
