{{- if (.Values.pooler).replicas }}
{{- $name := .Release.Name }}
{{- $pooler := .Values.pooler }}
{{- $pool := $pooler.pool | default "session" }}
{{- $labels := include "matriarch.poolerLabels" . | fromJson }}
{{- $ownTls := (.Values.tls).existingSecret }}
{{- /* As `route` names the service of a router, and its directories. */}}
{{- $service := printf "matriarch-%s-pgbouncer%s" $name (eq $pool "session" | ternary "" "_transaction") }}
{{- $settings := dict "client_tls_sslmode" "require" "client_tls_key_file" "/tls/tls.key" "client_tls_cert_file" "/tls/tls.crt" "client_tls_ca_file" "/tls/tls.crt"
    "server_tls_sslmode" (empty $ownTls | ternary "verify-full" "require") "server_tls_ca_file" (empty $ownTls | ternary "/tls/ca.crt" "/tls/tls.crt") }}
{{- /* By default one failed lookup of the primary's name would count for 15 s. */}}
{{- $settings = mergeOverwrite $settings (dict "dns_max_ttl" 2 "dns_nxdomain_ttl" 1) (deepCopy ($pooler.settings | default dict)) }}
{{- $mounts := list (dict "name" "settings" "mountPath" (print "/etc/" $service)) (dict "name" "state" "mountPath" (print "/var/lib/" $service))
    (dict "name" "socket" "mountPath" (print "/run/" $service)) }}
{{- $container := dict "image" .Values.image "imagePullPolicy" .Values.imagePullPolicy "workingDir" (print "/etc/" $service)
    "securityContext" (dict "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL"))) }}
{{- $noFile := dict "name" "MATRIARCH_CONFIG_FILE" "value" "" }}
# The members fill it: a certificate, and the password with which they pause the poolers.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-pooler
type: Opaque
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-pooler
  labels: {{ toJson $labels }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ (.Values.service).type | default "ClusterIP" }}
  selector: {{ toJson $labels }}
  ports: [{name: postgresql, port: 5432, targetPort: pgbouncer}]
---
# The names by which the members reach each pooler.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-poolers
  labels: {{ toJson $labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ toJson $labels }}
  ports: [{name: pgbouncer, port: 6432}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-pooler
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson $labels }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-pooler
  labels: {{ toJson $labels }}
spec:
  serviceName: {{ $name }}-poolers
  replicas: {{ $pooler.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ merge (deepCopy $labels) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ merge (dict "kubectl.kubernetes.io/default-container" "pgbouncer") (.Values.podAnnotations | default dict) | toJson }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- with .Values.spreadBy }}
      affinity:  # a drain of the primary's host is not to end a pooler's clients too
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, podAffinityTerm: {topologyKey: {{ toJson . }}, labelSelector: {matchLabels: {{ include "matriarch.labels" $ }}}}}
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: {{ toJson . }}, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ toJson $labels }}}}]
      {{- end }}
      containers:
        - name: pgbouncer
          {{- toYaml $container | nindent 10 }}
          command:
            - sh
            - -c
            - |
              trap exit INT TERM
              until [ -e /var/lib/{{ $service }}/followed ]; do sleep 0.2; done
              # PgBouncer reads a renewed certificate only at a reload.
              (seen=$(cat /tls/*); while sleep 10; do now=$(cat /tls/*); [ "$now" = "$seen" ] || kill -HUP 1; seen=$now; done) &
              . ./router.sh
          lifecycle:  # the Service forgets this Pod first. After SIGINT the open transactions end
            preStop: {exec: {command: [sh, -c, "sleep 3; kill -INT 1; sleep 5"]}}
          ports: [{name: pgbouncer, containerPort: 6432}]
          readinessProbe:
            exec: {command: [test, -e, /var/lib/{{ $service }}/hba.json, -a, -S, /run/{{ $service }}/.s.PGSQL.6432]}
            periodSeconds: 3
          resources: {{ toJson $pooler.resources }}
          volumeMounts: {{ append $mounts (dict "name" "tls" "mountPath" "/tls") | toJson }}
        - name: follower
          {{- toYaml $container | nindent 10 }}
          command: [sh, -c, "trap exit TERM; until [ -e follower.sh ]; do sleep 0.2; done; . ./follower.sh"]
          env: [{{ toJson $noFile }}]
          resources: {{ toJson $pooler.resources }}
          volumeMounts: {{ toJson $mounts }}
        # Only this one has the login of the REST API. It repeats the command, since a restore takes the pooler's role away.
        - name: setup
          {{- toYaml $container | nindent 10 }}
          command:
            - sh
            - -c
            - |
              trap exit TERM
              printf '%s' "$SETTINGS" > site.ini
              while :; do
                pause=3
                PATRONI_CTL_USERNAME=$(cat /api/username) PATRONI_CTL_PASSWORD=$(cat /api/password) \
                  matriarch -d {{ include "matriarch.apiHasTls" . | empty | ternary "http" "https" }}://{{ $name }}-nodes:8008 \
                  route pgbouncer --pool {{ $pool }} --port 6432 --name "pooler-${POD_NAME##*-}" --address "$POD_NAME.{{ $name }}-poolers" > /dev/null && pause=15
                sleep $pause & wait $!
              done
          env:
            - {{ toJson $noFile }}
            - {name: CHART_RELEASE, value: {{ $name | quote }}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if include "matriarch.apiHasTls" . }}
            - {name: PATRONI_CTL_CACERT, value: /api/ca.crt}
            {{- end }}
            - name: SETTINGS
              value: |
                {{- range $key, $value := $settings }}
                {{ $key }} = {{ kindIs "string" $value | ternary $value (toJson $value) }}
                {{- end }}
          resources: {{ toJson $pooler.resources }}
          volumeMounts: {{ append $mounts (dict "name" "api" "mountPath" "/api") | toJson }}
      volumes:
        {{- range $mounts }}
        - {name: {{ .name }}, emptyDir: {medium: Memory}}
        {{- end }}
        - name: tls
          secret:
            secretName: {{ $ownTls | default (print $name "-pooler") | quote }}
            items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}{{ if not $ownTls }}, {key: ca.crt, path: ca.crt}{{ end }}]
        - name: api
          projected:
            sources:
              - secret: {name: {{ $name }}-passwords, items: [{key: PATRONI_RESTAPI_USERNAME, path: username}, {key: PATRONI_RESTAPI_PASSWORD, path: password}]}
              - secret: {name: {{ $name }}-authority, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
