{{/* No value overrides the name, because another name would mean new, empty volumes. */}}
{{- define "keelson.name" -}}
{{- contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) -}}
{{- end }}

{{/* The domain of the members' names. It omits the cluster's domain, so that no value can change a peer URL. */}}
{{- define "keelson.domain" -}}
{{ include "keelson.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "keelson.clientScheme" -}}
{{ ternary "https" "http" .Values.tls.client.enabled }}
{{- end }}

{{/* NAME=PEER_URL,... of all replicas. */}}
{{- define "keelson.members" -}}
{{- include "keelson.firstMembers" (dict "root" . "count" .Values.replicas) }}
{{- end }}

{{/* The same for the first "count" Pods, given the root context as "root". */}}
{{- define "keelson.firstMembers" -}}
{{- $members := list }}
{{- range until (int .count) }}
  {{- $pod := printf "%s-%d" (include "keelson.name" $.root) . }}
  {{- $members = append $members (printf "%s=https://%s.%s:2380" $pod $pod (include "keelson.domain" $.root)) }}
{{- end }}
{{- join "," $members }}
{{- end }}

{{/* The lines of the declaration that request a restore or a recovery. */}}
{{- define "keelson.requests" -}}
{{- with .Values.restore.to }}
restore-to: {{ include "keelson.text" . | quote }}
{{- end }}
{{- with .Values.restore.fromTimeline }}
restore-from-timeline: {{ include "keelson.text" . | quote }}
{{- end }}
{{- with .Values.recoverAt }}
recover-at: {{ include "keelson.text" . | quote }}
{{- end }}
{{- end }}

{{- define "keelson.peerSecret" -}}
{{ .Values.tls.peer.existingSecret | default (printf "%s-peer" (include "keelson.name" .)) }}
{{- end }}

{{- define "keelson.serverSecret" -}}
{{ .Values.tls.client.existingSecret | default (printf "%s-server" (include "keelson.name" .)) }}
{{- end }}

{{- define "keelson.rootSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-root" (include "keelson.name" .)) }}
{{- end }}

{{/* Prints a scalar. Helm reads the numbers of a file as floats, and would print 4294967296 as 4.294967296e+09. */}}
{{- define "keelson.text" -}}
{{ kindIs "float64" . | ternary (int64 .) . }}
{{- end }}

{{- define "keelson.releaseLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the members' Pods, but not those of the Jobs. */}}
{{- define "keelson.memberLabels" -}}
{{ include "keelson.releaseLabels" . }}
app.kubernetes.io/component: member
{{- end }}

{{/* The namespace and labels of every object. */}}
{{- define "keelson.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "keelson.releaseLabels" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The metadata of a Pod, given the root context as "root", the "component" and, for a Job, its "values". */}}
{{- define "keelson.podMetadata" -}}
{{- $own := include "keelson.releaseLabels" .root | fromYaml }}
{{- $_ := set $own "app.kubernetes.io/component" .component }}
{{- $values := .values | default dict -}}
labels: {{ merge $own ($values.podLabels | default dict) .root.Values.podLabels | toJson }}
annotations: {{ merge dict ($values.podAnnotations | default dict) .root.Values.podAnnotations | toJson }}
{{- end }}

{{/* The fields of a Pod that members and Jobs share. */}}
{{- define "keelson.podSpec" -}}
# A Service called "etcd-name" would otherwise set variables such as ETCD_NAME_PORT.
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The fields of a container that members and Jobs share. */}}
{{- define "keelson.container" -}}
{{- with .Values.image -}}
image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
