# The manual is docs/backup/any-cluster.md. All Secrets and claims must be in the release's namespace.

image:
  repository: localhost/keelson
  # Default: the chart's appVersion.
  tag: ""
  # Such as sha256:…; it takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Set keySecret, and either url or existingClaim.
backup:
  # Such as s3://BUCKET/PREFIX?region=eu-west-1.
  url: ""
  # A PersistentVolumeClaim. Its volume must outlive the cluster.
  existingClaim: ""
  # A Secret with variables such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a role, annotate the ServiceAccount.
  credentialsSecret: ""
  # A Secret whose entry "key" encrypts the archive. Keep a copy outside the cluster.
  keySecret: ""
  # How long every point stays readable. With "", nothing is ever deleted.
  keepAll: 7d
  # Before that, the numbers of days and months that keep one point.
  keepDaily: 30
  keepMonthly: 12
  # Lets this cluster succeed another in the archive. The log names the number.
  afterTimeline: 0

# What is not recorded.
omit:
  namespaces: []
  # Such as pods or "*.cilium.io".
  resources: []
  # The values of Secrets and of Helm's releases.
  secretValues: false

# The ServiceAccount may list and watch all resources, including Secrets.
serviceAccount:
  annotations: {}

resources:
  requests:
    cpu: 100m
    memory: 384Mi
  limits:
    memory: 1Gi

# The Pod serves /metrics and /health on the port 2381, without TLS.
metrics:
  # Whether it listens on IPv6 addresses too.
  ipv6: false
  # Needs the Prometheus Operator.
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}

affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
# On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1001
  runAsGroup: 1001
  fsGroup: 1001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Additions to the Pod, in Kubernetes' format.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
