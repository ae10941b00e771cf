# A database node that stores the cluster's state in an existing etcd cluster (etcd 3.4 or later). On the other nodes,
# use the same file, and change `name` and the node's own addresses.
#
# For all keys and their defaults, see /usr/share/doc/matriarch/reference/configuration.md. To check this file, run: matriarch --validate-config etcd3.yml
scope: demo
namespace: /service
name: db1

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008
  authentication:
    username: operator
    password: CHANGE-ME

etcd3:
  hosts: ['10.0.0.21:2379', '10.0.0.22:2379', '10.0.0.23:2379']
  # With TLS:
  # protocol: https
  # cacert: /etc/matriarch/etcd-ca.crt
  # cert: /etc/matriarch/db1.crt
  # key: /etc/matriarch/db1.key

# Applied only when the cluster is created. To change these settings later, use `matriarch edit-config`.
bootstrap:
  dcs:
    # In seconds. loop_wait + 2 * retry_timeout must not exceed ttl. While a member runs Patroni, the minimums are 20, 1 and 3.
    ttl: 30
    loop_wait: 10
    retry_timeout: 10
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
  mode: automatic
