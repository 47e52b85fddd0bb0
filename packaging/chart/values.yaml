# The manual is docs/replacing/containers.md. NAME stands for the release's name, followed by "-keelson" unless it
# contains that word. All Secrets and claims must be in the release's namespace.

# The number of members. Change it with Helm, not with kubectl. 0 stops all members, and keeps their data.
replicas: 3
# While it equals replicas, an upgrade also stops surplus members that it cannot remove. That may end the quorum.
forceReplicas: 0

# RollingUpdate restarts the members one at a time. With OnDelete, a Pod gets new values only when you delete it, which
# lets you repair a member that is down before the others restart.
updateStrategy: RollingUpdate

image:
  repository: localhost/keelson
  # Default: the chart's appVersion.
  tag: ""
  # Such as sha256:…; it takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Each member's volume. Neither value can change once the chart is installed.
persistence:
  size: 8Gi
  # Default: the cluster's default class.
  storageClass: ""

# Only the keys must fit in memory; the rest of it caches values. A member rejects writes before it reaches the limit.
resources:
  requests:
    cpu: 100m
    memory: 384Mi
  limits:
    memory: 384Mi

# An existing Secret has the keys tls.crt, tls.key and ca.crt, as cert-manager writes them. Members reload them when they
# are renewed. Without one, the chart generates certificates that are valid for ten years.
tls:
  client:
    enabled: true
    # For the names NAME.NAMESPACE.svc and *.NAME-members.NAMESPACE.svc.
    existingSecret: ""
    # Accepts only clients with a certificate from that CA. The generated Secret NAME-client has one.
    requireCertificate: false
    # Further DNS names of a generated certificate. They apply only when it is generated.
    extraNames: []
  # Members always use mutual TLS among themselves.
  peer:
    # For the name *.NAME-members.NAMESPACE.svc, with the usages server auth and client auth. Any certificate from its CA
    # can act as a member, so that CA must issue no others.
    existingSecret: ""

# Only for the names in generated certificates.
clusterDomain: cluster.local

auth:
  # Creates the user root, and enables authentication. Setting it to false later leaves both as they are.
  enabled: true
  # A Secret with root's password. Default: the generated Secret NAME-root. Members read it when they start.
  existingSecret: ""
  passwordKey: password

# How much history is kept.
compaction:
  # periodic or revision.
  mode: periodic
  # A duration, or a number of revisions. 0 keeps all history.
  retention: 5m

# The continuous backup is on if either url or existingClaim is set.
backup:
  # Such as s3://BUCKET/PREFIX?region=eu-west-1.
  url: ""
  # A PersistentVolumeClaim that all members can mount at once.
  existingClaim: ""
  # A Secret with variables such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a role, set serviceAccountName.
  credentialsSecret: ""
  # A Secret whose entry "key" encrypts the archive. Keep a copy outside the cluster.
  keySecret: ""
  # false allows a new archive without keySecret. Its readers can read all data.
  encryption: true
  # How long every point stays restorable. With "", nothing is ever deleted.
  keepAll: 7d
  # Before that, the numbers of days and months that keep one point.
  keepDaily: 30
  keepMonthly: 12

# Applies only while all members' volumes are empty, and only once for each value. A point that was set while the
# cluster ran does not apply later.
restore:
  # latest, a revision, or a time such as 2026-03-01T14:30:00Z.
  to: ""
  # The number of a timeline in the archive. Default: the newest.
  fromTimeline: ""

# After a majority has lost its volumes, the revision that the last member with data logs. That member then continues
# alone, and the others rejoin. Writes that it had not received are lost.
recoverAt: ""

# Further flags of the members, without dashes, such as "quota-backend-bytes: 4294967296".
settings: {}

# Whether members also listen on IPv6 addresses.
ipv6: false

# The Service for clients.
service:
  type: ClusterIP
  annotations: {}

# Every member serves /metrics on the port 2381, without TLS.
metrics:
  # Needs the Prometheus Operator.
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}

# Lets a drain evict one member at a time.
podDisruptionBudget:
  enabled: true

# Whether members must run on different nodes: required or preferred. affinity.podAntiAffinity replaces it.
antiAffinity: preferred
affinity: {}
topologySpreadConstraints: []

# For the Pods of the Jobs that check upgrades and remove members. These override podLabels and podAnnotations, for
# example to keep out a sidecar that would never exit.
jobs:
  podLabels: {}
  podAnnotations: {}

# The next values also apply to those Jobs.
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccountName: ""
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

# Additions to the members' Pods, in Kubernetes' format.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
