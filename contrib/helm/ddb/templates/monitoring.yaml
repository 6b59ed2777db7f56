{{- $labels := merge (include "ddb.labels" . | fromYaml) .Values.metrics.labels | toJson }}
{{- if .Values.metrics.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  selector:
    matchLabels: {{ include "ddb.labels" . }}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - {action: replace, targetLabel: job, replacement: ddb}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.metrics.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  groups:
    {{- $groups := (fromYaml .Values.metrics.rules).groups }}
    {{- required "metrics.rules has no groups: give it as --set-file metrics.rules=ddb.rules.yml" $groups | toYaml | nindent 4 }}
{{- end }}
