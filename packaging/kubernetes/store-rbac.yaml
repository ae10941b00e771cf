# The permissions that a cluster's Pods need in their namespace when Kubernetes is the store.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: matriarch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: matriarch
rules:
  # The cluster's state. With use_endpoints, replace configmaps with endpoints, and uncomment the next rule.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, get, list, patch, watch, deletecollection]
  # With use_endpoints: the services that keep SCOPE-config, SCOPE-sync and SCOPE-failover from being removed.
  # - apiGroups: [""]
  #   resources: [services]
  #   verbs: [create]
  # Each member publishes its status on its Pod, and labels the Pod with its role.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: matriarch
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: matriarch
subjects:
  - kind: ServiceAccount
    name: matriarch
