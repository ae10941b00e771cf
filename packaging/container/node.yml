# What every node in a container begins with. Variables (PATRONI_*, MATRIARCH_*) say the rest, and override this.
restapi:
  listen: '*:8008'

# Read once, when the cluster is made. Afterwards: matriarch edit-config
bootstrap:
  dcs:
    ttl: 12  # bears five seconds without the network or the store
    loop_wait: 1
    retry_timeout: 3
    synchronous_mode: true
    matriarch:
      protect_commits: true  # also against cancels, and for change capture
      failover:
        takeover: true  # a silent primary is replaced without a wait for the ttl
        takeover_after: 1300ms  # bears a second of silence of its host
    postgresql:
      use_pg_rewind: true
      pg_hba:
        - local all all trust  # only this container has the socket
        - hostssl all all all scram-sha-256
        - hostssl replication replicator all scram-sha-256
      parameters:
        ssl: 'on'
        ssl_cert_file: /var/lib/postgresql/tls/server.crt  # self-signed, unless you put your own there
        ssl_key_file: /var/lib/postgresql/tls/server.key
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums

watchdog:
  mode: 'off'  # the device is the host's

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
