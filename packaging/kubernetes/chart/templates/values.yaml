{{- $name := .Release.Name }}
{{- $schedule := dict }}
{{- with (.Values.backup).schedule }}{{ $schedule = dict "matriarch" (dict "backup" .) }}{{ end }}
{{- $app := .Values.app | default dict }}
# What the Pods follow. They read it from the API, so a change needs no new Pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-values
data:
  values.json: |
    {{- dict
      "node" (include "matriarch.node" . | fromJson)
      "config" (mergeOverwrite (deepCopy (.Values.config | default dict)) $schedule)
      "app" (dict "database" ($app.database | default "") "owner" ($app.owner | default $app.database | default "") "secret" ($app.existingSecret | default ""))
      "backup" (omit (include "matriarch.repository" (list .Values.backup $name) | fromJson) "time" "takes_over")
      "restore" (include "matriarch.repository" (list .Values.restoreFrom $name) | fromJson)
      "pooler" (dict "replicas" (int ((.Values.pooler).replicas | default 0)) "pool" ((.Values.pooler).pool | default "session"))
      "passwords_secret" (include "matriarch.passwordsSecret" .)
      "certificate_secret" ((.Values.tls).existingSecret | default "")
      "extra_names" ((.Values.tls).extraNames | default list)
      "cluster_domain" (.Values.clusterDomain | default "cluster.local")
      "api_has_tls" (not (empty (include "matriarch.apiHasTls" .)))
      "most_pods" (int (include "matriarch.mostPods" .))
      | toPrettyJson | nindent 4 }}
{{- $earlier := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-node") }}
{{- if and $earlier (include "matriarch.earlierPods" . | fromJsonArray) }}
---
# A Pod of 0.4.0 mounts it again when its host has restarted. The next upgrade takes this away.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-node
data: {{ toJson $earlier.data }}
{{- end }}
