# For clients: http://{{ .Release.Name }}:8000
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "ddb.labels" . }}
spec:
  selector: {{ include "ddb.labels" . }}
  ports:
    - {name: http, port: 8000, targetPort: http}
    {{- if .Values.tls.secretName }}
    - {name: https, port: 8443, targetPort: https}
    {{- end }}
---
# Gives each pod a name that outlives its address, and lists the pods for Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-hosts
  labels: {{ include "ddb.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true    # no pod is ready before it has found another
  selector: {{ include "ddb.labels" . }}
  ports:
    - {name: metrics, port: 9470}    # by number, so that a pod without this port keeps its name
