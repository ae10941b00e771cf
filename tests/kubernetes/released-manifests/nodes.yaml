apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: main
  labels: {application: matriarch, cluster-name: main}
spec:
  serviceName: main-nodes
  replicas: 3  # or 5
  podManagementPolicy: Parallel  # after a loss of power the store needs a majority before any of them is ready
  selector:
    matchLabels: {application: matriarch, cluster-name: main}
  template:
    metadata:
      labels: {application: matriarch, cluster-name: main}
    spec:
      serviceAccountName: main
      enableServiceLinks: false  # a Service named patroni-* or matriarch-* would set variables that look like settings
      terminationGracePeriodSeconds: 900  # it hands over first; then PostgreSQL writes a checkpoint
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 0
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {application: matriarch, cluster-name: main}
      containers:
        - name: matriarch
          image: localhost/matriarch
          imagePullPolicy: IfNotPresent  # a node also starts while the registry is away
          resources:
            requests: {cpu: 250m, memory: 512Mi}  # without any, a busy host starves this Pod and evicts it first
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          ports:
            - {name: postgresql, containerPort: 5432}
            - {name: store, containerPort: 7400}
            - {name: api, containerPort: 8008}
          envFrom:
            - secretRef: {name: main-secrets}
          env:
            - name: PATRONI_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: MATRIARCH_EMBEDDED_ADVERTISE, value: "$(PATRONI_NAME).main-nodes:7400"}
            - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(PATRONI_NAME).main-nodes:8008"}
            - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(PATRONI_NAME).main-nodes:5432"}
          readinessProbe:
            httpGet: {path: /readiness, port: api}
            periodSeconds: 3
            successThreshold: 3  # a new standby can succeed the primary only a moment after it streams
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: node, mountPath: /etc/matriarch}
            - {name: memory, mountPath: /dev/shm}
      volumes:
        - name: node
          configMap: {name: main-node}
        - name: memory
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
