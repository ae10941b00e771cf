{{- range compact (list "passwords" "authority" (and (.Values.app).database "app")) }}
---
# The Pods fill it. Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
{{- end }}
{{- with include "matriarch.givenSecrets" . }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Release.Name }}-secrets
type: Opaque
data: {{ . }}
{{- end }}
