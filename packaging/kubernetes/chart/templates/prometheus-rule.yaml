{{- if (.Values.prometheusRule).enabled }}
{{- $name := .Release.Name }}
{{- /* alerts.yml is what `matriarch generate prometheus-alerts` prints for a cluster RELEASE. Another namespace may have a release of the same name. */}}
{{- $series := printf "scope=\"%s\",namespace=\"%s\"" $name .Release.Namespace }}
{{- $group := first (.Files.Get "alerts.yml" | fromYaml).groups }}
{{- $absences := list }}
{{- range until (int .Values.replicas) }}
{{- $absences = append $absences (printf "absent(patroni_version{%s,name=\"%s-%d\"})" $series $name .) }}
{{- end }}
{{- $rules := list }}
{{- range $group.rules }}
{{- $_ := set . "expr" (eq .alert "PostgresMemberIsGone" | ternary (join " or " $absences) (replace "scope=\"RELEASE\"" $series .expr)) }}
{{- $_ = set .labels "namespace" $.Release.Namespace }}
{{- if and $absences (or (ne .alert "PostgresNobodyCanTakeOver") (gt (len $absences) 1)) }}{{ $rules = append $rules . }}{{ end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name | quote }}
  labels: {{ merge (include "matriarch.labels" . | fromJson) (.Values.prometheusRule.labels | default dict) | toJson }}
spec:
  groups:
    {{- list (set $group "rules" $rules) | toYaml | replace "RELEASE" $name | nindent 4 }}
{{- end }}
