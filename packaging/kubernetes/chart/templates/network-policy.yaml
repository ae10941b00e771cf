{{- if (.Values.networkPolicy).enabled }}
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
    {{- /* A rule with nobody in it would let everybody in. */}}
    {{- with dig "clients" (list (dict "podSelector" dict)) .Values.networkPolicy }}
    - from: {{ toJson . }}
      ports: [{port: 5432}]
    {{- end }}
    {{- with .Values.networkPolicy.monitors }}
    - from: {{ toJson . }}
      ports: [{port: 8008}]
    {{- end }}
{{- end }}
