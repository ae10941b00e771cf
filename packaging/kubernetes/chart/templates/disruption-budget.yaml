# One Pod at a time leaves its host for maintenance, so that the store keeps its majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "matriarch.labels" . }}
