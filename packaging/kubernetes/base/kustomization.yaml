# A cluster "main" of three Pods, as the chart makes it by default: docs/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [main.yaml]
images:
  - {name: localhost/matriarch, newName: localhost/matriarch, newTag: latest}
