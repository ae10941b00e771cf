{{- if (.Values.podMonitor).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ merge (include "matriarch.labels" . | fromJson) (.Values.podMonitor.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{ include "matriarch.labels" . }}
  podMetricsEndpoints:
    - port: api
      path: /metrics
      {{- if include "matriarch.apiHasTls" . }}
      scheme: https
      tlsConfig:
        serverName: {{ .Release.Name | quote }}
        ca: {secret: {name: {{ .Release.Name }}-authority, key: ca.crt}}
      {{- end }}
{{- end }}
