{{/* The flags that the chart sets, as a map. Flags of features that are off have the value "". */}}
{{- define "keelson.ownFlags" -}}
{{- $host := printf "$(POD_NAME).%s" (include "keelson.domain" .) }}
{{- $any := ternary "[::]" "0.0.0.0" .Values.ipv6 }}
{{- $client := .Values.tls.client }}
{{- $backup := .Values.backup }}
{{- $archive := $backup.url | default (empty $backup.existingClaim | ternary "" "file:///var/lib/backup") -}}
name: $(POD_NAME)
# A subdirectory, because the root of a volume may have lost+found.
data-dir: /var/lib/etcd/data
declared-members: "true"
declaration-file: /etc/keelson/declaration/declaration.yaml
backup-settings-file: /etc/keelson/declaration/backup.yaml
initial-cluster-token: {{ include "keelson.domain" . }}
listen-client-urls: {{ include "keelson.clientScheme" . }}://{{ $any }}:2379
advertise-client-urls: {{ include "keelson.clientScheme" . }}://{{ $host }}:2379
listen-peer-urls: https://{{ $any }}:2380
initial-advertise-peer-urls: https://{{ $host }}:2380
listen-metrics-urls: http://{{ $any }}:2381
peer-cert-file: /etc/keelson/peer/tls.crt
peer-key-file: /etc/keelson/peer/tls.key
peer-trusted-ca-file: /etc/keelson/peer/ca.crt
# The Pod of a Job has no DNS name.
peer-skip-client-san-verification: "true"
cert-file: "{{ if $client.enabled }}/etc/keelson/server/tls.crt{{ end }}"
key-file: "{{ if $client.enabled }}/etc/keelson/server/tls.key{{ end }}"
trusted-ca-file: "{{ if $client.requireCertificate }}/etc/keelson/server/ca.crt{{ end }}"
root-password-file: "{{ if .Values.auth.enabled }}/etc/keelson/root/password{{ end }}"
auto-compaction-mode: {{ .Values.compaction.mode }}
auto-compaction-retention: {{ include "keelson.text" .Values.compaction.retention | quote }}
backup-url: {{ quote $archive }}
backup-key-file: "{{ if $backup.keySecret }}/etc/keelson/backup/key{{ end }}"
{{- /* Members of 0.7.0 reject this name in backup.yaml, even without a value. */}}
{{- if and $archive (eq (toString $backup.encryption) "false") }}
backup-encryption: "false"
{{- end }}
{{- $prunes := and $archive $backup.keepAll }}
backup-keep-all: "{{ if $prunes }}{{ $backup.keepAll }}{{ end }}"
backup-keep-daily: "{{ if $prunes }}{{ int $backup.keepDaily }}{{ end }}"
backup-keep-monthly: "{{ if $prunes }}{{ int $backup.keepMonthly }}{{ end }}"
{{- end }}

{{/* All flags of a member, as a list. */}}
{{- define "keelson.flags" -}}
{{- range $name, $value := include "keelson.ownFlags" . | fromYaml }}
{{- if $value }}
- {{ printf "--%s=%s" $name $value | quote }}
{{- end }}
{{- end }}
{{- range $name, $value := .Values.settings }}
- {{ printf "--%s=%s" $name (include "keelson.text" $value) | quote }}
{{- end }}
{{- end }}
