# Of all nodes. Variables of the container (PATRONI_*, MATRIARCH_*) say what is different in each, and the secrets.
scope: main

embedded:
  listen: '*:7400'  # its own name is not known in time
  peers: [main-0.main-nodes:7400, main-1.main-nodes:7400, main-2.main-nodes:7400]

# Labels the Pods by their roles, which the services select by.
matriarch:
  kubernetes:
    labels: {application: matriarch}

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
        - host all all all scram-sha-256
        - host replication replicator all scram-sha-256
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums

watchdog:
  mode: 'off'  # the device is the host's

postgresql:
  listen: '*:5432'
  data_dir: /var/lib/postgresql/data
  bin_dir: /usr/lib/postgresql/15/bin
  pgpass: /run/matriarch/pgpass
  use_unix_socket: true
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  parameters:
    unix_socket_directories: /run/postgresql
