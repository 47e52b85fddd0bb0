{{- /*
Only these Jobs remove members. The first two do so before their Pods stop. The last is for members that were not
running then, as after replicas=0 or an uninstall. "pods" is the number of Pods that may exist. A rollback runs the Job
that was rendered earlier, and Argo CD cannot look anything up, so both ask as many as the schema allows.

The Jobs before an upgrade and a rollback also check the rolling update. They start while the ConfigMap still has the
old template's ID and declaration, so that needs no lookup either. An unfinished update may be waiting for a Pod that a scale-down deletes. It then
continues with the other Pods, so it is checked again although the ID stays.
*/}}
{{- $most := 9 }}
{{- $existing := $most }}
{{- $resumes := false }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "keelson.name" .) }}
  {{- $pods := dig "status" "replicas" 0 . | int }}
  {{- $existing = max .spec.replicas $pods $.Values.replicas }}
  {{- $isUnfinished := lt (dig "status" "updatedReplicas" 0 . | int) $pods }}
  {{- $resumes = and $isUnfinished (lt (int $.Values.replicas) (int .spec.replicas)) }}
{{- end }}
{{- $template := include "keelson.templateId" . }}
{{- $upgrade := dict "hooks" "pre-upgrade" "flag" "--skip-stopped" "pods" $existing "template" $template "resumes" $resumes }}
{{- $_ := set $upgrade "requests" (include "keelson.requests" . | trim) }}
{{- $rollback := dict "hooks" "pre-rollback" "flag" "--skip-stopped" "pods" $most "template" $template }}
{{- $after := dict "hooks" "post-install,post-upgrade,post-rollback" "flag" "--wait=2m" "pods" .Values.replicas }}
{{- if .Values.replicas }}
{{- range $suffix, $job := dict "pre-shrink" $upgrade "pre-rollback" $rollback "post-shrink" $after }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "keelson.name" $ }}-{{ $suffix }}
  {{- include "keelson.metadata" $ | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $job.hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    {{- if eq $suffix "pre-shrink" }}
    # Argo CD runs it before the first sync too. Unlike PreSync, a wave lets the Job's ServiceAccount come earlier.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/sync-wave: "-1"
    {{- end }}
spec:
  backoffLimit: 1
  # A Job that Helm has given up must not remove members much later.
  activeDeadlineSeconds: 600
  template:
    metadata:
      {{- include "keelson.podMetadata" (dict "root" $ "component" "shrink" "values" $.Values.jobs) | nindent 6 }}
    spec:
      {{- include "keelson.podSpec" $ | nindent 6 }}
      restartPolicy: Never
      # Nor must one that the next upgrade has replaced.
      terminationGracePeriodSeconds: 1
      {{- with $.Values.affinity.nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: shrink
          {{- include "keelson.container" $ | nindent 10 }}
          command: [keelson, cluster, shrink]
          args:
            - --to={{ include "keelson.members" $ }}
            - --from={{ include "keelson.firstMembers" (dict "root" $ "count" $job.pods) }}
            - {{ $job.flag }}
            {{- if and (ne $suffix "pre-rollback") (eq (int $.Values.forceReplicas) (int $.Values.replicas)) }}
            - --force
            {{- end }}
            {{- with $job.template }}
            - --new-template={{ . }}
            {{- if not $job.resumes }}
            - --old-template=$(OLD_TEMPLATE)
            {{- end }}
            {{- with $job.requests }}
            - {{ printf "--new-requests=%s" . | quote }}
            - --old-declaration=$(OLD_DECLARATION)
            {{- end }}
            {{- end }}
            - --cacert=/etc/keelson/peer/ca.crt
            - --cert=/etc/keelson/peer/tls.crt
            - --key=/etc/keelson/peer/tls.key
          {{- if $job.template }}
          env:
            - name: OLD_TEMPLATE
              valueFrom:
                configMapKeyRef: {name: {{ include "keelson.name" $ }}-declaration, key: template, optional: true}
            {{- if $job.requests }}
            - name: OLD_DECLARATION
              valueFrom:
                configMapKeyRef: {name: {{ include "keelson.name" $ }}-declaration, key: declaration.yaml, optional: true}
            {{- end }}
          {{- end }}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: peer, mountPath: /etc/keelson/peer, readOnly: true}
      volumes:
        - name: peer
          secret:
            secretName: {{ include "keelson.peerSecret" $ | quote }}
            optional: {{ eq $suffix "pre-shrink" }}
{{- end }}
{{- end }}
