{{- include "ddb.check" . }}
{{- $resources := .Values.resources | default dict }}
{{- $name := .Release.Name -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ include "ddb.labels" . }}
spec:
  serviceName: {{ $name }}-hosts
  replicas: {{ .Values.hosts }}
  podManagementPolicy: Parallel    # a pod cannot become ready alone
  minReadySeconds: {{ .Values.minReadySeconds }}    # a node that soon fails again stops a rolling update
  selector:
    matchLabels: {{ include "ddb.labels" . }}
  template:
    metadata:
      labels: {{ include "ddb.labels" . }}
      annotations:
        {{- merge (dict "kubectl.kubernetes.io/default-container" "ddb") .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- if .Values.zones.fromNodes }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          minDomains: 3
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ include "ddb.labels" . }}
      {{- else }}
      # No two pods fail together, so each can be a zone of ddb.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ .Values.zones.topologyKey }}
              labelSelector:
                matchLabels: {{ include "ddb.labels" . }}
      {{- end }}
      {{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "serviceAccountName" "tolerations" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false    # they would set variables that begin with DDB_
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 8000
        runAsGroup: 8000
        fsGroup: 8000
        fsGroupChangePolicy: OnRootMismatch    # optional: a mount need not visit every file
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: ddb
          command:
            - sh
            - -ec
            # The first pod founds a cluster only if the next two have none.  With an empty volume it joins theirs.
            - |
              {{- if .Values.zones.fromNodes }}
              : "${ZONE:?this pod has no label topology.kubernetes.io/zone; zones.fromNodes needs Kubernetes 1.35}"
              {{- end }}
              case $POD in {{ $name }}-0) verb=init ;; *) verb=join ;; esac
              exec ddb $verb --foreground --name "$POD" --zone "$ZONE" --addr "$POD.$DOMAIN" \
                --via "{{ $name }}-0.$DOMAIN,{{ $name }}-1.$DOMAIN,{{ $name }}-2.$DOMAIN" "$@"
            - ddb
            {{- include "ddb.options" . | nindent 12 }}
          {{- include "ddb.container" . | nindent 10 }}
            - name: ZONE
              {{- if .Values.zones.fromNodes }}
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
              {{- else }}
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
              {{- end }}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: {{ $name }}-hosts.$(NAMESPACE).svc.{{ .Values.clusterDomain }}
            {{- if and (dig "requests" "cpu" "" $resources) (not (dig "limits" "cpu" "" $resources)) }}
            # Without a limit, the pod would start routers and nodes for all cores of its machine.
            - name: DDB_CORES
              valueFrom: {resourceFieldRef: {resource: requests.cpu}}
            {{- end }}
            - name: DDB_SECRET
              valueFrom: {secretKeyRef: {name: {{ .Values.keys.join | default $name | quote }}, key: secret}}
          ports:
            - {name: http, containerPort: 8000}
            {{- if .Values.tls.secretName }}
            - {name: https, containerPort: 8443}
            {{- end }}
            - {name: metrics, containerPort: 9470}
          # A pod serves no HTTP while it waits for the others at its first start.
          startupProbe:
            httpGet: {path: /, port: http}
            periodSeconds: 2
            failureThreshold: 900
          # Only whether the router runs: a restart does not help one that is cut off.
          livenessProbe:
            httpGet: {path: /, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          # Also whether the pod's nodes run and have caught up: rolling updates and the budget go by this.
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
        {{- if .Values.canary.enabled }}
        - name: canary
          command:
            - sh
            - -c
            # A container that ends takes its pod out of the service, so this one starts the canary again by itself.
            - |
              trap 'kill $!; wait; exit 0' TERM
              while sleep 2 & wait $!; do
                curl -fs -m 2 --fail-early http://localhost:8000/ready http://{{ $name }}:8000/ready >/dev/null || continue
                ddb-canary --zone "$POD" --endpoint http://{{ $name }}:8000 & wait $!
              done
          {{- include "ddb.container" . | nindent 10 }}
          resources:
            {{- toYaml .Values.canary.resources | nindent 12 }}
        {{- end }}
        {{- if .Values.archive.url }}
        - name: archive
          command:
            - sh
            - -c
            # The first pod gives the cluster its archive, and does the work of systemd's timers.  A CronJob would lack the home.
            - |
              trap 'kill $!; wait; exit 0' TERM
              run() { "$@" & wait $!; }
              [ "$POD" = {{ $name }}-0 ] || run sleep infinity
              until run curl -fs -m 2 -o /dev/null http://localhost:8000/ready && run ddb config set archive "$@"; do
                run sleep 5
              done
              for ((day = 0; ; day++)); do
                run ddb-archive verify --sample 1/30 --max-time 1h
                ((day % 7)) || run ddb-archive drill
                run sleep 1d
              done
            - archive
            {{- include "ddb.archive" .Values.archive | nindent 12 }}
          {{- include "ddb.container" . | nindent 10 }}
          resources:
            {{- toYaml .Values.archive.resources | nindent 12 }}
        {{- end }}
      {{- $secrets := include "ddb.secrets" . | fromYaml }}
      {{- if values $secrets | compact }}
      volumes:
        {{- range $folder, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $folder }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
