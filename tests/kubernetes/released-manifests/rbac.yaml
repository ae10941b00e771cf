# Each node labels its own Pod by its role, and the primary takes the role from the Pod of one that was lost.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: main
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: main
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch]
  # With use_endpoints:
  # - apiGroups: [""]
  #   resources: [endpoints]
  #   verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: main
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: main
subjects:
  - kind: ServiceAccount
    name: main
