# The number of members: 1, 3 or 5. Change it with `helm upgrade`, never with `kubectl scale` (docs/kubernetes.md).
# The value 0 stops all pods, and keeps the members and their volumes.
replicas: 3

# The image that the project's Dockerfile builds. The default tag is the chart's appVersion.
image:
  repository: localhost/lattice
  # Replaces the registry in the repository. The default is global.imageRegistry.
  registry: ""
  tag: ""
  # Pins the image, as in sha256:0123….
  digest: ""
  pullPolicy: IfNotPresent
  # These are used together with global.imagePullSecrets.
  pullSecrets: []

# Set this to the previous version's feature level when you upgrade, so that `helm rollback` stays possible
# (docs/upgrade.md). With -1, the feature level is not held back.
heldLevel: -1

# The prefix of the objects' names. It cannot be changed after the installation. The default is the release's name, or
# RELEASE-lattice or RELEASE-ALIAS if this chart is a dependency of another.
name: ""
# Helm's conventional values: fullnameOverride is the same as name, and nameOverride gives RELEASE-NAMEOVERRIDE.
fullnameOverride: ""
nameOverride: ""
clusterDomain: cluster.local

# Mutual TLS for clients and between the members. Set one of secretName, certManager.issuerRef and insecure.
tls:
  # Runs without TLS. Anything that reaches the pods can then read and write all keys.
  insecure: false
  # A Secret with tls.crt, tls.key and ca.crt.
  secretName: ""
  certManager:
    # An issuer that puts ca.crt into the Secret, such as {name: my-ca, kind: ClusterIssuer}.
    issuerRef: {}
    duration: 2160h
    # Further names by which clients reach the members, such as that of a load balancer.
    extraDnsNames: []

# Creates the user root, and turns on authentication before the first member is ready. It needs either rootPassword or
# existingSecret. Later changes of these values neither change the password nor turn authentication off.
auth:
  enabled: false
  rootPassword: ""
  existingSecret: ""
  existingSecretPasswordKey: password

# Each member's volume. Kubernetes does not let an upgrade change these values.
persistence:
  # If false, a member loses its data with its pod.
  enabled: true
  size: 8Gi
  # The default is global.storageClass, global.defaultStorageClass or the cluster's default class. "-" means no class.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  labels: {}
  annotations: {}

# The Service for clients.
service:
  type: ClusterIP
  port: 2379
  # With 0, Kubernetes chooses the port.
  nodePort: 0
  clusterIP: ""
  externalTrafficPolicy: ""
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  labels: {}
  annotations: {}

# Opens the Raft port to the members only. With auth.enabled and without TLS, the chart creates the policy even if it is
# not enabled here. The lists take entries of a NetworkPolicy's `from`.
networkPolicy:
  enabled: false
  # The default is all pods of the namespace if the policy is enabled here, and otherwise everyone.
  clientsFrom: []
  # The default is everyone.
  metricsFrom: []
  # Additional ingress rules, in the format of a NetworkPolicy.
  extraIngress: []

# Further keys of config/lattice.toml, such as {limits: {backend_quota_bytes: 4294967296}}.
config: {}

# A Secret with the files that config.backup and config.encryption name, such as S3 credentials and the keyring. The
# members see its keys as files in /etc/lattice-backup (docs/backup-s3.md).
backupSecretName: ""

# An existing claim that all members can mount, for a backup to a folder. They see it as /mnt/backup, and the default of
# config.backup.to becomes /mnt/backup/NAME.
backupClaimName: ""

# Restores the continuous backup if the volumes of all members are empty. It never replaces data, so it may stay enabled.
restore:
  enabled: false
  # The default is the release's own backup. The S3 settings and the keyring are those in config.
  from: ""
  # A time with its zone, such as "2026-12-26T14:05:00Z". The default is the latest state in the backup.
  at: ""
  # Raises the restored revision by this amount and compacts the history, so that clients that have seen later revisions
  # reload their data. The value 0 does neither.
  bumpRevision: 1000000000
  # Further options of `lattice backup restore`, such as --single-group.
  extraArgs: []

# Recovers from a lost majority with the volume of one pod. `lattice recover` prints the steps (docs/kubernetes.md).
recover:
  # The pod and its cluster ID, such as kv-2/5f0c83a1d94e37b2. The recovery runs only once, because the recovered
  # cluster gets a new ID.
  from: ""
  # See restore.bumpRevision.
  bumpRevision: 1000000000
  # Recovers even if a CORRUPT alarm says that this pod's data differs from the majority's.
  allowCorrupt: false

# An existing service account for the members, whose identity may use the backup's bucket.
serviceAccountName: ""
# Lets the chart create the service account instead.
serviceAccount:
  create: false
  annotations: {}

# Further options for the Java runtime. By default, the heap may take a quarter of the memory limit.
javaOptions: ""

resources:
  requests: {cpu: 250m, memory: 2Gi}
  limits: {memory: 2Gi}

# How long a restarted member must be ready before an upgrade restarts the next one. The other members need this time to
# learn its new address.
minReadySeconds: 10

# Keep this above config.admin.shutdown_timeout_ms.
terminationGracePeriodSeconds: 30

# The Jobs that add and remove members.
resize:
  # How long an upgrade may take to remove members and to wait until a restart is safe.
  # Keep it below Helm's --timeout.
  prepareTimeoutSeconds: 240
  # How long new members may take to start and to fetch the data.
  growTimeoutSeconds: 21600
  # A Secret with the keys username and password, with which the Jobs log in if the cluster has users.
  # The user needs the role root. With auth.enabled, the default is root's own login.
  loginSecretName: ""
  # These override podAnnotations, for example to keep a service mesh's sidecar out of the Jobs.
  podAnnotations: {}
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
# A ConfigMap with the dashboard, for Grafana's sidecar. Without labels, it gets grafana_dashboard: "1".
grafanaDashboard:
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
# Overrides the containers' defaults: a read-only root, no capabilities and no privilege escalation.
containerSecurityContext: {}

# Additions to the members' pods, in Kubernetes' own format. They may contain templates.
extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
# The names of a ConfigMap and a Secret whose keys become variables, such as AWS_ACCESS_KEY_ID.
extraEnvVarsCM: ""
extraEnvVarsSecret: ""

# For all objects of the chart. The pods get the labels too.
commonLabels: {}
commonAnnotations: {}

podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
# By default, the members prefer different nodes.
affinity: {}
