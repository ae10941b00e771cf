# Applications connect to main, or to main-replicas to read.
apiVersion: v1
kind: Service
metadata:
  name: main
  labels: {application: matriarch, cluster-name: main}
spec:
  selector: {application: matriarch, cluster-name: main, role: primary}
  publishNotReadyAddresses: true  # a primary whose store hangs is not ready, and serves while it has its lease
  ports: [{name: postgresql, port: 5432}]
---
apiVersion: v1
kind: Service
metadata:
  name: main-replicas
  labels: {application: matriarch, cluster-name: main}
spec:
  selector: {application: matriarch, cluster-name: main, role: replica}
  ports: [{name: postgresql, port: 5432}]
---
# The names by which the nodes reach each other: main-0.main-nodes and so on, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: main-nodes
  labels: {application: matriarch, cluster-name: main}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {application: matriarch, cluster-name: main}
  ports:
    - {name: postgresql, port: 5432}
    - {name: store, port: 7400}
    - {name: api, port: 8008}
