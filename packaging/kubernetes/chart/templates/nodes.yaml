{{- $labels := include "matriarch.labels" . | fromJson }}
{{- $apiHasTls := include "matriarch.apiHasTls" . }}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- if and .Values.spreadBy (not $affinity.podAntiAffinity) }}
{{- $_ := set $affinity "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution"
    (list (dict "topologyKey" .Values.spreadBy "labelSelector" (dict "matchLabels" $labels)))) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ toJson $labels }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel  # after a loss of power the store needs a majority before any of them is ready
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ merge (deepCopy $labels) (.Values.podLabels | default dict) | toJson }}
      annotations:
        # A changed file of the nodes replaces the Pods.
        checksum/node: {{ omit (include "matriarch.node" . | fromJson) "bootstrap" | toJson | sha256sum | quote }}
        kubectl.kubernetes.io/default-container: matriarch
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ .Release.Name | quote }}
      enableServiceLinks: false  # a Service named patroni-* or matriarch-* would set variables that look like settings
      terminationGracePeriodSeconds: 900  # it hands over first; then PostgreSQL writes a checkpoint
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $key, $value := set (pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName") "affinity" $affinity }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      containers:
        - name: matriarch
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          args: [pod, start]
          lifecycle:
            preStop: {exec: {command: [matriarch, pod, depart]}}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          ports:
            - {name: postgresql, containerPort: 5432}
            - {name: store, containerPort: 7400}
            - {name: api, containerPort: 8008}
          env:
            - {name: CHART_RELEASE, value: {{ .Release.Name | quote }}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: MATRIARCH_CONFIG_FILE, value: /var/lib/postgresql/pod/node}
            {{- if not (include "matriarch.ownBackupFile" .) }}
            - {name: PGBACKREST_CONFIG, value: /var/lib/postgresql/pod/pgbackrest.conf}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          readinessProbe:
            httpGet: {path: /readiness, port: api, scheme: {{ $apiHasTls | empty | ternary "HTTP" "HTTPS" }}}
            periodSeconds: 3
            successThreshold: 3  # a new standby can succeed the primary only a moment after it streams
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: memory, mountPath: /dev/shm}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range .Values.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - name: memory
          emptyDir: {medium: Memory}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ toJson . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }} }
