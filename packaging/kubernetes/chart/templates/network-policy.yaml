{{- if (.Values.networkPolicy).enabled }}
{{- $clients := dig "clients" (list (dict "podSelector" dict)) .Values.networkPolicy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name | quote }}
spec:
  podSelector:
    matchLabels: {{ include "matriarch.labels" . }}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {matchLabels: {{ include "matriarch.labels" . }}}}]
    {{- if (.Values.pooler).replicas }}
    - from: [{podSelector: {matchLabels: {{ include "matriarch.poolerLabels" . }}}}]
      ports: [{port: 5432}, {port: 8008}]
    {{- end }}
    {{- /* A rule with nobody in it would let everybody in. */}}
    {{- with $clients }}
    - from: {{ toJson . }}
      ports: [{port: 5432}]
    {{- end }}
    {{- with .Values.networkPolicy.monitors }}
    - from: {{ toJson . }}
      ports: [{port: 8008}]
    {{- end }}
{{- if (.Values.pooler).replicas }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-pooler
spec:
  podSelector:
    matchLabels: {{ include "matriarch.poolerLabels" . }}
  policyTypes: [Ingress]
  ingress:
    - from: {{ append ($clients | default list) (dict "podSelector" (dict "matchLabels" (include "matriarch.labels" . | fromJson))) | toJson }}
      ports: [{port: 6432}]
{{- end }}
{{- end }}
