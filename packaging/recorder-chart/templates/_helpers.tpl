{{- define "recorder.name" -}}
{{- contains "keelson" .Release.Name | ternary .Release.Name (printf "%s-keelson" .Release.Name) -}}
{{- end }}

{{- define "recorder.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "recorder.labels" -}}
{{ include "recorder.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The name, namespace and labels of every namespaced object. */}}
{{- define "recorder.metadata" -}}
name: {{ include "recorder.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "recorder.labels" . | nindent 2 }}
{{- end }}

{{/* The flags of keelson backup follow, as a list. */}}
{{- define "recorder.flags" -}}
- --in-cluster
- --data-dir=/var/lib/keelson
- {{ printf "--listen-metrics-urls=http://%s:2381" (ternary "[::]" "0.0.0.0" .Values.metrics.ipv6) | quote }}
{{- with .Values.backup }}
  {{- if eq (empty .url) (empty .existingClaim) }}
    {{- fail "set either backup.url or backup.existingClaim" }}
  {{- end }}
- {{ printf "--backup-url=%s" (.url | default "file:///var/lib/backup") | quote }}
- --backup-key-file=/etc/keelson/backup/key
  {{- if .keepAll }}
- --backup-keep-all={{ .keepAll }}
- --backup-keep-daily={{ int64 .keepDaily }}
- --backup-keep-monthly={{ int64 .keepMonthly }}
  {{- end }}
  {{- with .afterTimeline }}
- --after-timeline={{ int64 . }}
  {{- end }}
{{- end }}
{{- with .Values.omit.namespaces }}
- {{ printf "--omit-namespaces=%s" (join "," .) | quote }}
{{- end }}
{{- with .Values.omit.resources }}
- {{ printf "--omit-resources=%s" (join "," .) | quote }}
{{- end }}
{{- if .Values.omit.secretValues }}
- --omit-secret-values
{{- end }}
{{- end }}
