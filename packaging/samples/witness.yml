# A witness for two database nodes: a voting member that stores the cluster's state (a few megabytes), and never runs PostgreSQL.
# Start it with `matriarch witness witness.yml`. On all three hosts, embedded.peers lists the witness and both database nodes.
scope: demo
name: witness1

embedded:
  peers: ['10.0.0.1:7400', '10.0.0.2:7400', '10.0.0.3:7400']
  advertise: 10.0.0.3:7400
  listen: 0.0.0.0:7400
  secret: CHANGE-ME
  data_dir: /var/lib/matriarch/demo
