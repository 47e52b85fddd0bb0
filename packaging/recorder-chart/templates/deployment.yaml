apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "recorder.metadata" . | nindent 2 }}
spec:
  # One process records a cluster. A second one would exit.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "recorder.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "recorder.selector" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ include "recorder.name" . }}
      automountServiceAccountToken: true
      # A Service called "keelson" would otherwise set variables that look like settings.
      enableServiceLinks: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $field := list "priorityClassName" "affinity" "nodeSelector" "tolerations" }}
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
      containers:
        - name: recorder
          {{- with .Values.image }}
          image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}"
          imagePullPolicy: {{ .pullPolicy }}
          {{- end }}
          command: [keelson, backup, follow]
          args:
            {{- include "recorder.flags" . | nindent 12 }}
          {{- with .Values.extraEnv }}
          env: {{ toJson . }}
          {{- end }}
          {{- with .Values.backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 2381}
          # /health fails during an outage of the cluster or the archive, which a restart does not end.
          startupProbe:
            httpGet: {path: /metrics, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /metrics, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ .Values.resources | default dict | toJson }}
          securityContext: {{ toJson .Values.securityContext }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: copy, mountPath: /var/lib/keelson}
            - {name: key, mountPath: /etc/keelson/backup, readOnly: true}
            {{- if .Values.backup.existingClaim }}
            - {name: archive, mountPath: /var/lib/backup}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        # A new Pod gets its copy from the archive.
        - name: copy
          emptyDir: {}
        - name: key
          secret:
            secretName: {{ required "set backup.keySecret: its key encrypts the archive" .Values.backup.keySecret | quote }}
            items: [{key: key, path: key}]
        {{- with .Values.backup.existingClaim }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
