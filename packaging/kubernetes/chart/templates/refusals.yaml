{{- /* Values that would not run, or would change nothing. This renders no object. */ -}}
{{- $name := .Release.Name }}
{{- $node := .Values.node | default dict }}
{{- $config := .Values.config | default dict }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" $name) }}
{{- fail "invalid release name: it is used in the names of Services and Pods, so it must start with a letter, and have at most 52 lowercase letters, digits and dashes" }}
{{- end }}
{{- if and .Release.IsInstall (eq (int .Values.replicas) 2) }}
{{- fail "a cluster cannot be created with two nodes: set replicas to 1, 3 or 5" }}
{{- end }}
{{- if ($node.matriarch).kubernetes }}
{{- fail "the Services depend on node.matriarch.kubernetes, so the chart sets it. To add your own labels, use podLabels" }}
{{- end }}
{{- if and .Release.IsInstall (contains "CHANGE-ME" (toJson .Values.secrets)) }}
{{- fail "`secrets` still has the sample value CHANGE-ME: replace it, or omit `secrets` so that the Pods generate the passwords" }}
{{- end }}
{{- range list "bootstrap" "restapi" "embedded" "tags" "log" "watchdog" }}
{{- if hasKey $config . }}{{ fail (printf "config.%s would have no effect: move it under `node`" .) }}{{ end }}
{{- end }}
{{- if hasKey $config "pause" }}{{ fail "config.pause would stop the Pods from applying the values: run `matriarch pause` instead" }}{{ end }}
{{- $own := include "matriarch.node" . | fromJson }}
{{- range $parameter, $_ := ($config.postgresql).parameters }}
{{- if hasKey (($own.postgresql).parameters | default dict) $parameter }}
{{- fail (printf "config.postgresql.parameters.%s would have no effect: node.postgresql.parameters also sets it, and takes precedence%s" $parameter
    (eq $parameter "huge_pages" | ternary ". The chart turns it off there unless `resources` includes huge pages" "")) }}
{{- end }}
{{- end }}
{{- range list "ssl" "ssl_cert_file" "ssl_key_file" "unix_socket_directories" }}
{{- if hasKey (($config.postgresql).parameters | default dict) . }}
{{- fail (printf "config.postgresql.parameters.%s would have no effect: move it under `node`. To use your own certificate, set tls.existingSecret" .) }}
{{- end }}
{{- end }}
{{- if and (.Values.restoreFrom).takeOver (.Values.restoreFrom).repository (not (.Values.backup).repository) (not (include "matriarch.ownBackupFile" .)) }}
{{- fail "with restoreFrom.takeOver, the new cluster replaces the lost one, and would have no backups: set backup.repository too" }}
{{- end }}
{{- if and ($config.postgresql).pg_hba ($node.postgresql).pg_hba }}
{{- fail "config.postgresql.pg_hba would have no effect: node.postgresql.pg_hba takes precedence" }}
{{- end }}
{{- if and (.Values.backup).repository (include "matriarch.ownBackupFile" .) }}
{{- fail "backup.repository would have no effect, because extraVolumeMounts provides a pgBackRest configuration: remove one of the two" }}
{{- end }}
{{- if (.Values.pooler).replicas }}
{{- if gt (len $name) 45 }}{{ fail "with `pooler`, the release name may have at most 45 characters" }}{{ end }}
{{- if ($node.matriarch).pgbouncer }}{{ fail "node.matriarch.pgbouncer would have no effect: `pooler` sets it" }}{{ end }}
{{- if ($node.restapi).certfile }}{{ fail "the poolers accept only REST API certificates from the cluster's own CA: remove node.restapi.certfile" }}{{ end }}
{{- if include "matriarch.earlierPods" . | fromJsonArray }}{{ fail "Pods created by the earlier chart do not support `pooler`: upgrade the release first, and add `pooler` afterwards" }}{{ end }}
{{- end }}
{{- range $section, $needed := dict "backup" "repository" "restoreFrom" "repository" "app" "database" }}
{{- $given := get $.Values $section | default dict }}
{{- if and (compact (values $given)) (not (get $given $needed)) }}
{{- fail (printf "`%s` would have no effect without %s.%s" $section $section $needed) }}
{{- end }}
{{- end }}

{{- /* What the release has had so far: nothing for `helm template`. */ -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-values") | dig "data" "values.json" "{}" | fromJson }}
{{- $nodeBefore := $before.node | default (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-node") | dig "data" "node.yml" "{}" | fromYaml) }}
{{- range list "max_connections" "max_locks_per_transaction" "max_worker_processes" "max_prepared_transactions" "wal_level"
    "track_commit_timestamp" "max_wal_senders" "max_replication_slots" "wal_keep_size" "wal_log_hints" }}
{{- $value := dig "postgresql" "parameters" . "" $own | toString }}
{{- if and $value (ne $value (dig "postgresql" "parameters" . "" $nodeBefore | toString)) }}
{{- fail (printf "node.postgresql.parameters.%s would have no effect, because it must be the same on all members: move it under config.postgresql.parameters" .) }}
{{- end }}
{{- end }}
{{- if $set }}
{{- $founding := $nodeBefore.bootstrap | default dict }}
{{- if ne (toJson $founding) (mergeOverwrite (deepCopy $founding) (deepCopy ($node.bootstrap | default dict)) | toJson) }}
{{- fail "node.bootstrap applies only when the cluster is created. To change a setting from bootstrap.dcs, put it under `config`" }}
{{- end }}
{{- if and ($before.backup).repository (not (.Values.backup).repository) (not (dig "postgresql" "parameters" "archive_mode" "" $config | toString | regexMatch "^(off|false)$")) }}
{{- fail "removing backup.repository does not stop the backups, so keep it in the values. To stop them, see \"Backups\" in docs/reference/helm-chart.md" }}
{{- end }}
{{- $earlier := include "matriarch.earlierPods" . | fromJsonArray }}
{{- if and $earlier (int .Values.replicas) (ge (int (last $earlier)) (int .Values.replicas)) }}
{{- fail "Pods created by the earlier chart cannot leave the cluster automatically: upgrade the release first, and lower replicas afterwards" }}
{{- end }}
{{- if and $earlier (not .Values.existingSecret) (lt (len (omit (include "matriarch.givenSecrets" . | default "{}" | fromJson) "PATRONI_RESTAPI_USERNAME")) 4) }}
{{- fail "Pods created by the earlier chart use the passwords in `secrets`: keep those in the values for this upgrade" }}
{{- end }}
{{- end }}
