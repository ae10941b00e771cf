{{/* With --reuse-values Helm leaves out the defaults of a newer chart, so every section of the values may be missing. */}}

{{- define "matriarch.labels" -}}
{"application": "matriarch", "cluster-name": {{ .Release.Name | quote }}}
{{- end -}}

{{- define "matriarch.poolerLabels" -}}
{"application": "matriarch-pooler", "cluster-name": {{ .Release.Name | quote }}}
{{- end -}}

{{/* The Role names more Pods than there are, so that one which leaves, or comes by `kubectl scale`, has its rights. */}}
{{- define "matriarch.mostPods" -}}
{{ max 9 .Values.replicas }}
{{- end -}}

{{/* The numbers of the Pods that an earlier chart has made. Only Helm itself can look: `helm template` finds none. */}}
{{- define "matriarch.earlierPods" -}}
{{- $found := list -}}
{{- range until (int (include "matriarch.mostPods" .)) -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $.Release.Name .) -}}
{{- if and $pod (not (first $pod.spec.containers).lifecycle) -}}{{- $found = append $found . -}}{{- end -}}
{{- end -}}
{{ toJson $found }}
{{- end -}}

{{- define "matriarch.apiHasTls" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name -}}
{{- if or ((.Values.node).restapi).certfile (.Values.tls).api -}}
true
{{- else if not (hasKey (.Values.tls | default dict) "api") -}}
{{- if or (not $set) (eq (first $set.spec.template.spec.containers).readinessProbe.httpGet.scheme "HTTPS") -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{/* The keys of the Secret RELEASE-secrets: what `secrets` gives. */}}
{{- define "matriarch.givenSecrets" -}}
{{- $data := dict -}}
{{- range $variable, $key := dict
    "PATRONI_RESTAPI_USERNAME" "restapiUsername"
    "PATRONI_RESTAPI_PASSWORD" "restapiPassword"
    "PATRONI_SUPERUSER_PASSWORD" "superuserPassword"
    "PATRONI_REPLICATION_PASSWORD" "replicationPassword"
    "MATRIARCH_EMBEDDED_SECRET" "storeSecret" -}}
{{- with get ($.Values.secrets | default dict) $key -}}{{- $_ := set $data $variable (b64enc .) -}}{{- end -}}
{{- end -}}
{{- /* Pods of 0.4.0 read it at each start, and that chart had this default. */ -}}
{{- if and $data (include "matriarch.earlierPods" . | fromJsonArray) -}}
{{- $data = merge $data (dict "PATRONI_RESTAPI_USERNAME" (b64enc "operator")) -}}
{{- end -}}
{{- if and $data (not .Values.existingSecret) -}}{{ toJson $data }}{{- end -}}
{{- end -}}

{{- define "matriarch.passwordsSecret" -}}
{{- .Values.existingSecret | default (and (include "matriarch.givenSecrets" .) (print .Release.Name "-secrets")) -}}
{{- end -}}

{{- define "matriarch.ownBackupFile" -}}
{{- range .Values.extraVolumeMounts -}}{{- if hasPrefix "/etc/pgbackrest" .mountPath -}}true{{- end -}}{{- end -}}
{{- end -}}

{{- define "matriarch.node" -}}
{{- $node := dict -}}
{{- /* Without a limit, each Pod would take its host's memory for its own. */ -}}
{{- if ((.Values.resources).limits).memory -}}
{{- $_ := set $node "bootstrap" (dict "dcs" (dict "matriarch" (dict "derive_parameters" true "warm_cache" true))) -}}
{{- end -}}
{{- /* PostgreSQL would get the host's huge pages, and die at the first that it touches. */ -}}
{{- if not (contains "hugepages-" (toJson .Values.resources)) -}}
{{- $_ := set $node "postgresql" (dict "parameters" (dict "huge_pages" "off")) -}}
{{- end -}}
{{ mergeOverwrite $node (deepCopy (.Values.node | default dict)) | toJson }}
{{- end -}}

{{/* Of a list: `backup` or `restoreFrom`, and the name of the release. */}}
{{- define "matriarch.repository" -}}
{{- $given := first . | default dict -}}
{{- $options := list -}}
{{- range $name, $value := $given.options -}}
{{- $text := kindIs "bool" $value | ternary (eq (toString $value) "true" | ternary "y" "n") (kindIs "string" $value | ternary $value (toJson $value)) -}}
{{- $options = append $options (printf "%s=%s" $name $text) -}}
{{- end -}}
{{ dict "repository" ($given.repository | default "") "stanza" ($given.stanza | default (last .)) "secret" ($given.existingSecret | default "")
    "options" $options "time" ($given.time | default "") "takes_over" ($given.takeOver | default false) | toJson }}
{{- end -}}
