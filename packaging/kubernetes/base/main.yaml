# Printed from the chart by scripts/print-manifests.
---
# One Pod at a time leaves its host for maintenance, so that the store keeps its majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "main"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {"application": "matriarch", "cluster-name": "main"}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "main"
---
# The Pods fill it. Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
metadata:
  name: main-passwords
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
---
# The Pods fill it. Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
metadata:
  name: main-authority
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
---
# What the Pods follow. They read it from the API, so a change needs no new Pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: main-values
data:
  values.json: |
    {
      "api_has_tls": true,
      "app": {
        "database": "",
        "owner": "",
        "secret": ""
      },
      "backup": {
        "options": [],
        "repository": "",
        "secret": "",
        "stanza": "main"
      },
      "certificate_secret": "",
      "cluster_domain": "cluster.local",
      "config": {},
      "extra_names": [],
      "most_pods": 9,
      "node": {
        "postgresql": {
          "parameters": {
            "huge_pages": "off"
          }
        }
      },
      "passwords_secret": "",
      "pooler": {
        "pool": "session",
        "replicas": 0
      },
      "restore": {
        "options": [],
        "repository": "",
        "secret": "",
        "stanza": "main",
        "takes_over": false,
        "time": ""
      }
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "main"
rules:
  # Each node labels its own Pod by its role, and the primary takes the role from the Pod of one that was lost.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["main-0","main-1","main-2","main-3","main-4","main-5","main-6","main-7","main-8"]
    verbs: [get, watch, patch]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [main-passwords, main-authority, main-app, main-pooler]
    verbs: [get, watch, patch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [main-values]
    verbs: [get, watch]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["main"]
    verbs: [get, watch]
  # No cluster is founded while a claim that is kept may have one.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["data-main-0","data-main-1","data-main-2","data-main-3","data-main-4","data-main-5","data-main-6","data-main-7","data-main-8"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "main"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "main"
subjects:
  - kind: ServiceAccount
    name: "main"
---
apiVersion: v1
kind: Service
metadata:
  name: "main"
  labels: {"application": "matriarch", "cluster-name": "main"}
spec:
  type: ClusterIP
  selector: {"application":"matriarch","cluster-name":"main","role":"primary"}
  publishNotReadyAddresses: true  # a primary whose store hangs is not ready, and serves while it has its lease
  ports: [{name: postgresql, port: 5432}]
---
apiVersion: v1
kind: Service
metadata:
  name: "main-replicas"
  labels: {"application": "matriarch", "cluster-name": "main"}
spec:
  type: ClusterIP
  selector: {"application":"matriarch","cluster-name":"main","role":"replica"}
  ports: [{name: postgresql, port: 5432}]
---
# The names by which the nodes reach each other, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: main-nodes
  labels: {"application": "matriarch", "cluster-name": "main"}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {"application": "matriarch", "cluster-name": "main"}
  ports:
    - {name: postgresql, port: 5432}
    - {name: store, port: 7400}
    - {name: api, port: 8008}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "main"
  labels: {"application":"matriarch","cluster-name":"main"}
spec:
  serviceName: main-nodes
  replicas: 3
  podManagementPolicy: Parallel  # after a loss of power the store needs a majority before any of them is ready
  selector:
    matchLabels: {"application":"matriarch","cluster-name":"main"}
  template:
    metadata:
      labels: {"application":"matriarch","cluster-name":"main"}
      annotations:
        # A changed file of the nodes replaces the Pods.
        checksum/node: "0a6cb7146a06d939cff03de5cb4d2505b167dce3a7ac28b3832ae2af779c3882"
        kubectl.kubernetes.io/default-container: matriarch
    spec:
      serviceAccountName: "main"
      enableServiceLinks: false  # a Service named patroni-* or matriarch-* would set variables that look like settings
      terminationGracePeriodSeconds: 900  # it hands over first; then PostgreSQL writes a checkpoint
      securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":0,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}}
      affinity: {"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"labelSelector":{"matchLabels":{"application":"matriarch","cluster-name":"main"}},"topologyKey":"kubernetes.io/hostname"}]}}
      containers:
        - name: matriarch
          image: "localhost/matriarch"
          imagePullPolicy: IfNotPresent
          args: [pod, start]
          lifecycle:
            preStop: {exec: {command: [matriarch, pod, depart]}}
          resources: {"requests":{"cpu":"250m","memory":"512Mi"}}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          ports:
            - {name: postgresql, containerPort: 5432}
            - {name: store, containerPort: 7400}
            - {name: api, containerPort: 8008}
          env:
            - {name: CHART_RELEASE, value: "main"}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: MATRIARCH_CONFIG_FILE, value: /var/lib/postgresql/pod/node}
            - {name: PGBACKREST_CONFIG, value: /var/lib/postgresql/pod/pgbackrest.conf}
          readinessProbe:
            httpGet: {path: /readiness, port: api, scheme: HTTPS}
            periodSeconds: 3
            successThreshold: 3  # a new standby can succeed the primary only a moment after it streams
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: memory, mountPath: /dev/shm}
      volumes:
        - name: memory
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi }
