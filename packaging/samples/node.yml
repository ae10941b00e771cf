# A database node with the consensus inside: three of these (db1, db2, db3) are a cluster that survives the loss of any
# one, with no other service to run. The three files differ in `name` and in this node's own addresses.
# Two database nodes and a witness (witness.yml) do as well.
#
# What each key means, and its default: /usr/share/doc/matriarch/reference/configuration.md. To check a file: matriarch --validate-config node.yml
scope: demo
name: db1

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008
  authentication:
    username: operator
    password: CHANGE-ME

embedded:
  # Where a new node finds the others. The list is only where to begin: members are added and removed with
  # `matriarch store add` and `matriarch store remove`.
  peers: ['10.0.0.1:7400', '10.0.0.2:7400', '10.0.0.3:7400']
  advertise: 10.0.0.1:7400
  listen: 0.0.0.0:7400
  # The same on all nodes: they prove with it who they are, and what they say is encrypted.
  secret: CHANGE-ME
  # Better on another disk than pg_wal: each commit of the store waits for this one's fsync.
  data_dir: /var/lib/matriarch/demo

# Read once, when the cluster is made. Afterwards: matriarch edit-config
bootstrap:
  dcs:
    # Seconds. The primary bears five without the network or the store.
    ttl: 12
    loop_wait: 1
    retry_timeout: 3
    # true: a failover never loses a confirmed commit. false: it may lose up to maximum_lag_on_failover bytes.
    synchronous_mode: true
    matriarch:
      protect_commits: true  # also against cancels, and for change capture
      failover:
        takeover: true  # a silent primary is replaced without a wait for the ttl
        takeover_after: 1300ms  # bears a second of silence of its host
    maximum_lag_on_failover: 1048576
    postgresql:
      use_pg_rewind: true
      parameters:
        max_connections: 100
        wal_keep_size: 512MB
      pg_hba:
        - local all all peer
        - host all all 10.0.0.0/24 scram-sha-256
        - host replication replicator 10.0.0.0/24 scram-sha-256
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums

postgresql:
  listen: 0.0.0.0:5432
  connect_address: 10.0.0.1:5432
  data_dir: /var/lib/postgresql/15/demo
  bin_dir: /usr/lib/postgresql/15/bin
  pgpass: /var/lib/postgresql/.pgpass-matriarch
  use_unix_socket: true
  authentication:
    superuser: {username: postgres, password: CHANGE-ME}
    replication: {username: replicator, password: CHANGE-ME}
    rewind: {username: rewinder, password: CHANGE-ME}
  parameters:
    unix_socket_directories: /var/run/postgresql

watchdog:
  # A hardware watchdog resets the machine if all of Matriarch and the kernel's scheduler fail at once.
  mode: automatic
  safety_margin: -1   # it bites after half of the ttl: Patroni's 5 s are longer than a short ttl
