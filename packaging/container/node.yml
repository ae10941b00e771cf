# Default configuration of a node in a container. The environment variables PATRONI_* and MATRIARCH_* complete it, and override it.
restapi:
  listen: '*:8008'

# Applied only when the cluster is created. To change these settings later, use `matriarch edit-config`.
bootstrap:
  dcs:
    ttl: 12  # the primary survives a 5 s outage of the network or the store
    loop_wait: 1
    retry_timeout: 3
    synchronous_mode: true
    matriarch:
      protect_commits: true  # keeps commits synchronous if a client cancels, and protects logical replication
      failover:
        takeover: true  # fast failover: replace an unreachable primary without waiting for its lease to expire
        takeover_after: 1300ms  # the primary's host may be unreachable for a second without causing a failover
    postgresql:
      use_pg_rewind: true
      pg_hba:
        - local all all trust  # the socket is accessible only inside this container
        - hostssl all all all scram-sha-256
        - hostssl replication replicator all scram-sha-256
      parameters:
        ssl: 'on'
        ssl_cert_file: /var/lib/postgresql/tls/server.crt  # self-signed, unless you provide your own certificate at this path
        ssl_key_file: /var/lib/postgresql/tls/server.key
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums

watchdog:
  mode: 'off'  # the watchdog device belongs to the host

postgresql:
  listen: '*:5432'
  data_dir: /var/lib/postgresql/data
  bin_dir: /usr/lib/postgresql/VERSION/bin
  pgpass: /run/matriarch/pgpass
  use_unix_socket: true
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  parameters:
    unix_socket_directories: /run/postgresql
