{{- range $role, $name := dict "primary" .Release.Name "replica" (print .Release.Name "-replicas") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name | quote }}
  labels: {{ include "matriarch.labels" $ }}
  {{- with ($.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ ($.Values.service).type | default "ClusterIP" }}
  selector: {{ set (include "matriarch.labels" $ | fromJson) "role" $role | toJson }}
  {{- if eq $role "primary" }}
  publishNotReadyAddresses: true  # a primary whose store hangs is not ready, and serves while it has its lease
  {{- end }}
  ports: [{name: postgresql, port: 5432}]
{{- end }}
---
# The names by which the nodes reach each other, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{ include "matriarch.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "matriarch.labels" . }}
  ports:
    - {name: postgresql, port: 5432}
    - {name: store, port: 7400}
    - {name: api, port: 8008}
