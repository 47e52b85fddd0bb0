{{/* The template of the members' Pods. */}}
{{- define "keelson.memberTemplate" -}}
{{- $name := include "keelson.name" . }}
{{- $selector := dict "matchLabels" (include "keelson.memberLabels" . | fromYaml) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
{{- $required := dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term) }}
{{- $preferred := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term)) }}
{{- $affinity := deepCopy .Values.affinity }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
  {{- $_ := set $affinity "podAntiAffinity" (eq .Values.antiAffinity "required" | ternary $required $preferred) }}
{{- end }}

{{- /* The Secrets, by their folders in /etc/keelson. */}}
{{- $secrets := dict "peer" (dict "secretName" (include "keelson.peerSecret" .)) }}
{{- if .Values.tls.client.enabled }}
  {{- $_ := set $secrets "server" (dict "secretName" (include "keelson.serverSecret" .)) }}
{{- end }}
{{- with .Values.auth }}
  {{- if .enabled }}
    {{- $item := dict "key" (empty .existingSecret | ternary "password" .passwordKey) "path" "password" }}
    {{- $_ := set $secrets "root" (dict "secretName" (include "keelson.rootSecret" $) "items" (list $item)) }}
  {{- end }}
{{- end }}
{{- with .Values.backup.keySecret }}
  {{- $_ := set $secrets "backup" (dict "secretName" . "items" (list (dict "key" "key" "path" "key"))) }}
{{- end }}
metadata:
  {{- include "keelson.podMetadata" (dict "root" . "component" "member") | nindent 2 }}
spec:
  {{- include "keelson.podSpec" . | nindent 2 }}
  affinity: {{ toJson $affinity }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints: {{ toJson . }}
  {{- end }}
  containers:
    - name: member
      {{- include "keelson.container" . | nindent 6 }}
      command: [etcd]
      args:
        {{- include "keelson.flags" . | trim | nindent 8 }}
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        {{- range .Values.extraEnv }}
        - {{ toJson . }}
        {{- end }}
      {{- with .Values.backup.credentialsSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }}}
      {{- end }}
      ports:
        - {name: client, containerPort: 2379}
        - {name: peer, containerPort: 2380}
        - {name: metrics, containerPort: 2381}
      # A member that waits for the others is alive. One that loads much data gets half an hour.
      startupProbe:
        httpGet: {path: /livez, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 10
        failureThreshold: 900
      livenessProbe:
        httpGet: {path: /livez, port: metrics}
        periodSeconds: 10
        timeoutSeconds: 10
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 3
      resources: {{ .Values.resources | default dict | toJson }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/etcd}
        - {name: declaration, mountPath: /etc/keelson/declaration, readOnly: true}
        {{- range $folder, $_ := $secrets }}
        - {name: {{ $folder }}, mountPath: /etc/keelson/{{ $folder }}, readOnly: true}
        {{- end }}
        {{- if .Values.backup.existingClaim }}
        - {name: archive, mountPath: /var/lib/backup}
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - name: declaration
      configMap: {name: {{ $name }}-declaration}
    {{- range $folder, $secret := $secrets }}
    - name: {{ $folder }}
      secret: {{ toJson $secret }}
    {{- end }}
    {{- with .Values.backup.existingClaim }}
    - name: archive
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{/* Identifies the template that a rolling update gives to all Pods. With OnDelete, there is none. */}}
{{- define "keelson.templateId" -}}
{{- if ne (toString .Values.updateStrategy) "OnDelete" }}
{{- include "keelson.memberTemplate" . | fromYaml | toJson | sha256sum | trunc 16 }}
{{- end }}
{{- end }}
