# Members reread these files, so a change also reaches the Pods that wait, which a rolling update does not replace.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.name" . }}-declaration
  {{- include "keelson.metadata" . | nindent 2 }}
data:
  # The Job before the next upgrade or rollback compares it with its own.
  template: {{ include "keelson.templateId" . | quote }}
  # A change restarts no Pod.
  declaration.yaml: |
    initial-cluster: {{ include "keelson.members" . | quote }}
    {{- with include "keelson.requests" . | trim }}
    {{- nindent 4 . }}
    {{- end }}
  # The Pods' flags have the same values.
  backup.yaml: |
    {{- range $flag, $value := include "keelson.ownFlags" . | fromYaml }}
    {{- if and (hasPrefix "backup-" $flag) (ne $flag "backup-settings-file") }}
    {{ $flag }}: {{ quote $value }}
    {{- end }}
    {{- end }}
