apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "ddb.labels" . }}
spec:
  maxUnavailable: 1    # two of the three replicas are a quorum
  selector:
    matchLabels: {{ include "ddb.labels" . }}
