{{- /* Rejects what values.schema.json cannot explain or cannot see. It renders nothing. */}}
{{- $name := include "keelson.name" . }}
{{- if or (gt (len $name) 50) (not (regexMatch "^[a-z][-a-z0-9]*$" $name)) }}
  {{- fail (printf "the name %s must begin with a letter, and have no dots and at most 50 characters: choose another name for the release" $name) }}
{{- end }}

{{- $own := include "keelson.ownFlags" . | fromYaml }}
{{- $declared := list "initial-cluster" "initial-cluster-state" "restore-to" "restore-from-timeline" "recover-at" "config-file" "wal-dir" "backup-encryption" }}
{{- range $flag, $_ := .Values.settings }}
  {{- if or (hasKey $own $flag) (has $flag $declared) }}
    {{- fail (printf "settings.%s: the chart manages this flag" $flag) }}
  {{- else if has $flag (list "force-new-cluster" "unsafe-no-fsync") }}
    {{- fail (printf "settings.%s: this flag can lose acknowledged writes" $flag) }}
  {{- end }}
{{- end }}
{{- range .Values.extraEnv }}
  {{- if hasPrefix "ETCD_" (toString .name) }}
    {{- fail (printf "extraEnv: set the flag of %s in settings" .name) }}
  {{- end }}
{{- end }}

{{- with .Values.compaction }}
  {{- if and (eq .mode "revision") (not (regexMatch "^[0-9]+$" (include "keelson.text" .retention))) }}
    {{- fail "compaction.retention must be a number in the mode revision" }}
  {{- end }}
{{- end }}

{{- with .Values.backup }}
  {{- if and .url .existingClaim }}
    {{- fail "set only one of backup.url and backup.existingClaim" }}
  {{- else if and (not .url) (not .existingClaim) (or .keySecret .credentialsSecret $.Values.restore.to) }}
    {{- fail "restore.to and the backup's Secrets need backup.url or backup.existingClaim" }}
  {{- else if eq (toString .encryption) "false" }}
    {{- if .keySecret }}
      {{- fail "backup.keySecret needs backup.encryption=true" }}
    {{- end }}
  {{- else if and (or .url .existingClaim) (not .keySecret) (not $.Values.restore.to) }}
    {{- /* An installed release may continue its unencrypted archive. */}}
    {{- $pod := dig "spec" "template" "spec" dict (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) | toJson }}
    {{- if not (contains (printf "--backup-url=%s" (get $own "backup-url") | toJson) $pod) }}
      {{- fail "a new archive needs a key: set backup.keySecret. To store all data unencrypted, set backup.encryption=false" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and .Values.restore.fromTimeline (not .Values.restore.to) }}
  {{- fail "restore.fromTimeline needs restore.to" }}
{{- end }}

{{- $peerSecret := include "keelson.peerSecret" . }}
{{- $peerCa := dig "data" "ca.crt" "" (lookup "v1" "Secret" .Release.Namespace $peerSecret) }}
{{- with .Values.tls.client }}
  {{- if and (not .enabled) (or .requireCertificate .existingSecret) }}
    {{- fail "tls.client.requireCertificate and tls.client.existingSecret need tls.client.enabled" }}
  {{- else if .existingSecret }}
    {{- $ca := dig "data" "ca.crt" "" (lookup "v1" "Secret" $.Release.Namespace .existingSecret) }}
    {{- if or (eq .existingSecret $peerSecret) (and $ca (eq $ca $peerCa)) }}
      {{- fail "tls.peer needs a CA of its own: a client with a certificate from it could act as a member" }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Where lookup finds nothing, Kubernetes rejects the first change, and the second stalls after one Pod. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $previous := "0.7.0" }}
  {{- $version := dig "metadata" "labels" "app.kubernetes.io/version" $previous . }}
  {{- if and .spec.replicas $.Values.replicas (semverCompare (printf "<%s-0" $previous) $version) }}
    {{- fail (printf "Keelson %s is installed: upgrade to %s first, or stop all members with replicas=0" $version $previous) }}
  {{- end }}
  {{- $installed := dig "metadata" "annotations" dict . }}
  {{- $persistence := get $installed "keelson/persistence" }}
  {{- if and $persistence (ne $persistence (toJson $.Values.persistence)) }}
    {{- fail (printf "persistence cannot change from %s: to enlarge the volumes, see docs/replacing/containers.md" $persistence) }}
  {{- end }}
  {{- /* The chart of 0.6.0 left rollingUpdate to its default, which a server-side apply cannot remove. */}}
  {{- $owners := toJson (.metadata.managedFields | default list) }}
  {{- $isDefaulted := and (contains `"operation":"Apply"` $owners) (not (contains "f:updateStrategy" $owners)) }}
  {{- if and $isDefaulted (eq (toString $.Values.updateStrategy) "OnDelete") }}
    {{- fail (printf "updateStrategy cannot change on a StatefulSet of chart 0.6.0: first run `kubectl --namespace %s delete statefulset %s --cascade=orphan`, which keeps its Pods running" $.Release.Namespace $name) }}
  {{- end }}
  {{- $oldSecret := get $installed "keelson/peer-secret" }}
  {{- if and $oldSecret (ne $oldSecret $peerSecret) .spec.replicas $.Values.replicas }}
    {{- $oldCa := dig "data" "ca.crt" "" (lookup "v1" "Secret" $.Release.Namespace $oldSecret) }}
    {{- if and $oldCa (ne $oldCa $peerCa) }}
      {{- fail (printf "the running members do not trust the CA in the Secret %s: upgrade with replicas=0 first" $peerSecret) }}
    {{- end }}
  {{- end }}
{{- end }}
