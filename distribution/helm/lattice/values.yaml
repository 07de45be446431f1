# The number of members: 1, 3 or 5. Change it with `helm upgrade`, never with `kubectl scale` (docs/kubernetes.md).
replicas: 3

# The image that the project's Dockerfile builds. The default tag is the chart's appVersion.
image:
  repository: lattice
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Set this to the previous version's feature level when you upgrade, so that `helm rollback` stays possible
# (docs/upgrade.md). The value -1 holds nothing.
heldLevel: -1

# The names of the objects begin with this. The default is the release's name.
name: ""
clusterDomain: cluster.local

# Mutual TLS for clients and between the members. Set secretName or certManager.issuerRef when you install. Without
# either, anything that reaches the pods can read and write all keys.
tls:
  # A Secret with tls.crt, tls.key and ca.crt.
  secretName: ""
  certManager:
    # An issuer that puts ca.crt into the Secret, such as {name: my-ca, kind: ClusterIssuer}.
    issuerRef: {}
    duration: 2160h

# Each member's volume. Kubernetes does not let an upgrade change these values.
persistence:
  size: 8Gi
  # The default is the cluster's default class.
  storageClass: ""

# Further keys of config/lattice.toml, such as {limits: {backend_quota_bytes: 4294967296}}.
config: {}

# A Secret with the files that config.backup and config.encryption name, such as S3 credentials and the keyring. The
# members see its keys as files in /etc/lattice-backup (docs/backup-s3.md).
backupSecretName: ""

# An existing service account for the members, whose identity may use the backup's bucket.
serviceAccountName: ""

# Further options for the Java runtime. By default, the heap may take a quarter of the memory limit.
javaOptions: ""

resources:
  requests: {cpu: 250m, memory: 2Gi}
  limits: {memory: 2Gi}

# How long a restarted member must be ready before an upgrade restarts the next one. The other members need this time to
# learn its new address.
minReadySeconds: 10

# The Jobs that add and remove members.
resize:
  # How long an upgrade may take to remove members and to wait until a restart is safe.
  # Keep it below Helm's --timeout.
  prepareTimeoutSeconds: 240
  # How long new members may take to start and to fetch the data.
  growTimeoutSeconds: 21600
  # A Secret with the keys username and password, with which the Jobs log in if the cluster has users.
  # The user needs the role root.
  loginSecretName: ""
  resources:
    requests: {cpu: 50m, memory: 256Mi}
    limits: {memory: 512Mi}

# Lets a drain evict only one member at a time. A single member gets no budget, because it would block every drain.
podDisruptionBudget:
  enabled: true

# Objects for the Prometheus Operator, with the labels by which your Prometheus selects them.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s
prometheusRule:
  enabled: false
  labels: {}

# The pods run as the image's user. Set the three ids to null where the platform assigns them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
# By default, the members prefer different nodes.
affinity: {}
