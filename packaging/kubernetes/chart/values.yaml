# Only the image must be set. docs/kubernetes.md has the tasks.
image: localhost/matriarch
imagePullPolicy: IfNotPresent  # a node also starts while the registry is away
imagePullSecrets: []

replicas: 3  # 1, 3 or 5; 0 stops the cluster
resources:  # with limits.memory at the installation, PostgreSQL's settings follow the limits: docs/reference/sizing.md
  requests: {cpu: 250m, memory: 512Mi}  # without any, a busy host starves this Pod and evicts it first
storage:  # fixed at the installation
  size: 10Gi
  className: ""  # the default class

# The shared configuration, as `matriarch show-config` prints it. The primary applies each change, and restarts what needs that.
# Keys that you do not set here stay as they are.
config: {}
#  postgresql:
#    parameters: {max_connections: 200}

# A database and its owner. The Secret RELEASE-app gets the password, the URL and the authority.
app:
  database: ""
  owner: ""  # default: as the database
  existingSecret: ""  # yours, with the key `password`

# PgBouncer, as `matriarch route pgbouncer` sets it up, behind the Service RELEASE-pooler. It holds its clients in a planned change.
pooler:
  replicas: 0
  pool: session  # or transaction
  settings: {}  # more for PgBouncer's file
  resources:  # of each of its three containers
    requests: {cpu: 20m, memory: 32Mi}

backup:
  repository: ""  # s3://BUCKET/PATH, ssh://USER@HOST/PATH, or a /PATH that all Pods have mounted
  existingSecret: ""  # with AWS_ACCESS_KEY_ID and what else `matriarch backup setup` reads from its environment
  stanza: ""  # default: the name of the release
  options: {}  # more for pgBackRest's file
  schedule: {}  # every, full_every, verify_every, keep: docs/backups.md

# The data of a release that has none. It acts once.
restoreFrom:
  repository: ""
  existingSecret: ""
  stanza: ""
  options: {}
  time: ""  # as in "2030-05-29 14:32:00+02"; default: the end of the archive
  takeOver: false  # true: that cluster is lost, and this one succeeds it. Else the repository is only read

tls:
  existingSecret: ""  # PostgreSQL's certificate, as cert-manager makes it. Default: by the cluster's own authority
  extraNames: []  # for the cluster's own certificates, as that of a load balancer
  # api: false  # the REST API without TLS. Default: with it, but a release keeps what it has
clusterDomain: cluster.local

# The Pods make the cluster's own passwords, into the Secret RELEASE-passwords. What you give here takes their place.
existingSecret: ""  # with any keys of that Secret
secrets:
  restapiUsername: ""
  restapiPassword: ""
  superuserPassword: ""
  replicationPassword: ""
  storeSecret: ""

service:  # those of the primary, the standbys and the poolers
  type: ClusterIP
  annotations: {}
serviceAccount:
  annotations: {}

spreadBy: kubernetes.io/hostname  # no two Pods share this label of a host; "" lets them
affinity: {}  # its podAntiAffinity takes the place of spreadBy
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
podSecurityContext:  # where the platform assigns users, as OpenShift does, set the three numbers to null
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
prometheusRule:  # the alerts of docs/monitoring.md
  enabled: false
  labels: {}
networkPolicy:
  enabled: false
  clients: [{podSelector: {}}]  # who may reach PostgreSQL; by default, this namespace
  monitors: []  # who may reach the REST API

# More for each node's own file, over the image's. A change replaces the Pods.
node: {}
