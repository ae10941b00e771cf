# A cluster "main" of three Pods with the built-in store: docs/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - rbac.yaml
  - services.yaml
  - nodes.yaml
  - disruption-budget.yaml
configMapGenerator:
  - name: main-node
    files: [node.yml]
secretGenerator:
  - name: main-secrets
    envs: [secrets.env]
