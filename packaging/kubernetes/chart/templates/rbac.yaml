{{- $name := .Release.Name }}
{{- $pods := list }}
{{- $claims := list }}
{{- range until (int (include "matriarch.mostPods" .)) }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name | quote }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name | quote }}
rules:
  # Each node labels its own Pod by its role, and the primary takes the role from the Pod of one that was lost.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: {{ toJson $pods }}
    verbs: [get, watch, patch]
  {{- if include "matriarch.earlierPods" . | fromJsonArray }}
  # Pods of 0.4.0 find a lost primary's Pod by a list. The next upgrade takes this away.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  {{- end }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}-passwords, {{ $name }}-authority, {{ $name }}-app, {{ $name }}-pooler]
    verbs: [get, watch, patch]
  {{- with list (include "matriarch.passwordsSecret" .) (.Values.tls).existingSecret (.Values.app).existingSecret
      (.Values.backup).existingSecret (.Values.restoreFrom).existingSecret | compact | uniq }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs: [get, watch]
  {{- end }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $name }}-values]
    verbs: [get, watch]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name | quote }}]
    verbs: [get, watch]
  # No cluster is founded while a claim that is kept may have one.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: {{ toJson $claims }}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name | quote }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ $name | quote }}
