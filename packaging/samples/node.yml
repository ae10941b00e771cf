# A database node with the embedded Raft store, which needs no etcd. A cluster of three such nodes (db1, db2, db3) survives
# the failure of any one. On the other nodes, use the same file, and change `name` and the node's own addresses.
# You can also run two database nodes and a witness (see witness.yml).
#
# For all keys and their defaults, see /usr/share/doc/matriarch/reference/configuration.md. To check this file, run: matriarch --validate-config node.yml
scope: demo
name: db1

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008
  authentication:
    username: operator
    password: CHANGE-ME

embedded:
  # The addresses at which a new node looks for the others. This is only the initial list: add and remove members with
  # `matriarch store add` and `matriarch store remove`.
  peers: ['10.0.0.1:7400', '10.0.0.2:7400', '10.0.0.3:7400']
  advertise: 10.0.0.1:7400
  listen: 0.0.0.0:7400
  # Must be the same on all nodes. It authenticates the nodes to each other, and their traffic is encrypted.
  secret: CHANGE-ME
  # Preferably not on the same disk as pg_wal, because every write to the store waits for an fsync here.
  data_dir: /var/lib/matriarch/demo

# Applied only when the cluster is created. To change these settings later, use `matriarch edit-config`.
bootstrap:
  dcs:
    # In seconds. With these values, the primary survives a 5 s outage of the network or the store.
    ttl: 12
    loop_wait: 1
    retry_timeout: 3
    # true: a failover loses no acknowledged commit while a synchronous standby is streaming.
    # false: replication is asynchronous, and a failover loses the commits that the new primary has not received.
    synchronous_mode: true
    matriarch:
      protect_commits: true  # keeps commits synchronous if a client cancels, and protects logical replication
      failover:
        takeover: true  # fast failover: replace an unreachable primary without waiting for its lease to expire
        takeover_after: 1300ms  # the primary's host may be unreachable for a second without causing a failover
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
  # A hardware watchdog resets the host if Matriarch cannot stop PostgreSQL, for example because the kernel hangs.
  mode: automatic
  safety_margin: -1   # reset after half of the ttl; Patroni's default margin of 5 s does not suit a short ttl
