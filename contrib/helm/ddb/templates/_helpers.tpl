{{/* Also the selector, which Kubernetes never lets change. */}}
{{- define "ddb.labels" -}}
{app.kubernetes.io/name: {{ .Release.Name }}}
{{- end }}

{{/* The mistakes that values.schema.json cannot explain. */}}
{{- define "ddb.check" }}
  {{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" .Release.Name) }}
    {{- fail "the release names a service and its hosts: begin with a letter, and use at most 52 letters, digits and hyphens" }}
  {{- end }}
  {{- if not .Values.image }}
    {{- fail "image is missing: push that of `make image` to your registry, and add --set image=REGISTRY/ddb:VERSION" }}
  {{- end }}
  {{- with .Values.archive }}
    {{- if and .url (eq (empty .secretName) (empty .role)) }}
      {{- fail "archive.url needs one key for the bucket: set either archive.secretName or archive.role" }}
    {{- else if and (not .url) (or .secretName .role .endpoint .region) }}
      {{- fail "archive.url is missing, so there would be no backups: set it to s3://BUCKET" }}
    {{- end }}
  {{- end }}
  {{- if and .Values.zones.fromNodes (ne .Values.zones.topologyKey "topology.kubernetes.io/zone") }}
    {{- fail "with zones.fromNodes a pod learns only topology.kubernetes.io/zone: leave zones.topologyKey alone" }}
  {{- end }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
    {{- if ne (hasKey .spec.template.spec "topologySpreadConstraints") $.Values.zones.fromNodes }}
      {{- fail "zones.fromNodes cannot change, because hosts keep their zones: install another release, and use `ddb sync`" }}
    {{- end }}
  {{- end }}
  {{- range splitList " " "addr archive credentials encryption-key home listen metrics-listen name port tls-cert tls-key tls-listen via zone" }}
    {{- if hasKey $.Values.settings . }}
      {{- fail (printf "settings.%s is the chart's own: remove it, and see `helm show values`" .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{/* The Secrets that may be mounted, by their folders in /keys. */}}
{{- define "ddb.secrets" -}}
archive: {{ .Values.archive.secretName | quote }}
encryption: {{ .Values.keys.encryption | quote }}
root: {{ .Values.keys.root | quote }}
tls: {{ .Values.tls.secretName | quote }}
{{- end }}

{{/* The options of `ddb init` and `ddb join` that are the same on all hosts. */}}
{{- define "ddb.options" -}}
- --listen=0.0.0.0:8000
- --metrics-listen=0.0.0.0:9470
{{- if .Values.tls.secretName }}
- --tls-listen=0.0.0.0:8443
- --tls-cert=/keys/tls/tls.crt
- --tls-key=/keys/tls/tls.key
{{- end }}
{{- if .Values.keys.root }}
- --credentials=/keys/root/credentials
{{- end }}
{{- if .Values.keys.encryption }}
- --encryption-key=/keys/encryption/host.key
{{- end }}
{{- if not (hasKey .Values.settings "drain-wait") }}
- --drain-wait=5s
{{- end }}
{{- range $name, $value := .Values.settings }}
{{- if kindIs "float64" $value }}{{ $value = int64 $value }}{{ end }}
{{- if has (toString $value) (list "true" "on") }}
- "--{{ $name }}"
{{- else if not (has (toString $value) (list "false" "off")) }}
- {{ printf "--%s=%v" $name $value | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The value of the setting archive. */}}
{{- define "ddb.archive" }}
  {{- $words := list .url }}
  {{- if .endpoint }}{{ $words = concat $words (list "endpoint" .endpoint) }}{{ end }}
  {{- if .region }}{{ $words = concat $words (list "region" .region) }}{{ end }}
  {{- if .secretName }}{{ $words = concat $words (list "profile" "archive") }}{{ end }}
  {{- if .role }}{{ $words = concat $words (list "role" .role) }}{{ end }}
  {{- if .sse }}{{ $words = concat $words (list "sse" .sse) }}{{ end }}
  {{- if .sseKmsKeyId }}{{ $words = concat $words (list "sse-kms-key-id" .sseKmsKeyId) }}{{ end }}
  {{- if .pathStyle }}{{ $words = append $words "path-style" }}{{ end }}
  {{- toYaml $words }}
{{- end }}

{{/* What the containers of a pod share.  It ends within env, so that a container can add variables. */}}
{{- define "ddb.container" -}}
image: {{ .Values.image | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: data, mountPath: /data}
  {{- range $folder, $secret := include "ddb.secrets" . | fromYaml }}
  {{- if $secret }}
  - {name: {{ $folder }}, mountPath: /keys/{{ $folder }}, readOnly: true}
  {{- end }}
  {{- end }}
env:
  - name: POD
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - name: DDB_HOME
    value: /data/home    # the volume itself is root's
  {{- if .Values.archive.secretName }}
  - name: AWS_SHARED_CREDENTIALS_FILE
    value: /keys/archive/credentials
  {{- end }}
{{- end }}
