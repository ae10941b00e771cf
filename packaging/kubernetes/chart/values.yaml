# Only `image` must be set. For common tasks, see docs/kubernetes.md.
image: localhost/matriarch
imagePullPolicy: IfNotPresent  # so that a Pod can start while the registry is unreachable
imagePullSecrets: []

replicas: 3  # 1, 3 or 5; 0 stops the cluster
resources:  # if limits.memory is set at installation, PostgreSQL's parameters are sized for the limits; see docs/reference/sizing.md
  requests: {cpu: 250m, memory: 512Mi}  # a Pod without requests is starved on a busy host, and evicted first
storage:  # cannot be changed here after the installation
  size: 10Gi
  className: ""  # default: the default StorageClass

# The dynamic configuration, as printed by `matriarch show-config`. The primary applies each change, and restarts PostgreSQL if required.
# Keys that you do not set here are left unchanged.
config: {}
#  postgresql:
#    parameters: {max_connections: 200}

# A database to create, and its owner. The password, the connection URL and the CA certificate are stored in the Secret RELEASE-app.
app:
  database: ""
  owner: ""  # default: the name of the database
  existingSecret: ""  # your own Secret, with the owner's password in the key `password`

# Connection pooling with PgBouncer, as set up by `matriarch route pgbouncer`, behind the Service RELEASE-pooler. Clients are paused during a switchover.
pooler:
  replicas: 0
  pool: session  # or transaction
  settings: {}  # additional PgBouncer settings
  resources:  # for each of a pooler Pod's three containers
    requests: {cpu: 20m, memory: 32Mi}

backup:
  repository: ""  # s3://BUCKET/PATH, ssh://USER@HOST/PATH, or a /PATH that all Pods have mounted
  existingSecret: ""  # a Secret with the environment variables for `matriarch backup setup`, such as AWS_ACCESS_KEY_ID
  stanza: ""  # default: the name of the release
  options: {}  # additional pgBackRest options
  schedule: {}  # the keys every, full_every, verify_every and keep; see docs/backups.md

# Restore a backup into a release that has no data. This is applied only once.
restoreFrom:
  repository: ""
  existingSecret: ""
  stanza: ""
  options: {}
  time: ""  # the recovery target, such as "2030-05-29 14:32:00+02"; default: the end of the WAL archive
  takeOver: false  # true: the original cluster is lost, and this one replaces it. false: the repository is only read

tls:
  existingSecret: ""  # a TLS Secret with PostgreSQL's certificate, such as cert-manager creates; default: a certificate from the cluster's CA
  extraNames: []  # additional host names for the cluster's own certificates, such as a load balancer's
  # api: false  # disables TLS for the REST API. By default, a new release uses TLS, and an existing release keeps its setting
clusterDomain: cluster.local

# The Pods generate the cluster's internal passwords, and store them in the Secret RELEASE-passwords. Values given here override them.
existingSecret: ""  # your own Secret, with any of the keys of RELEASE-passwords
secrets:
  restapiUsername: ""
  restapiPassword: ""
  superuserPassword: ""
  replicationPassword: ""
  storeSecret: ""

service:  # applies to the Services for the primary, the standbys and the poolers
  type: ClusterIP
  annotations: {}
serviceAccount:
  annotations: {}

spreadBy: kubernetes.io/hostname  # topology key for anti-affinity: each member gets a host with a different value of this label; "" disables that
affinity: {}  # a podAntiAffinity set here replaces spreadBy
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
podSecurityContext:  # if the platform assigns user IDs, as OpenShift does, set the three IDs to null
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 0
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
extraEnv: []
extraContainers: []
extraVolumes: []
extraVolumeMounts: []

podMonitor:  # for the Prometheus operator
  enabled: false
  labels: {}
prometheusRule:  # the alerts described in docs/monitoring.md
  enabled: false
  labels: {}
networkPolicy:
  enabled: false
  clients: [{podSelector: {}}]  # peers that may connect to PostgreSQL; default: all Pods in this namespace
  monitors: []  # peers that may connect to the REST API

# Settings for each node's local configuration file, which override those in the image. A change replaces the Pods.
node: {}
