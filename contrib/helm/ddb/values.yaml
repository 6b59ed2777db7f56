# ddb-containers(7) shows how to use these values.  All objects are named after the release.

# Required: the image of `make image` in your registry, with its tag.
image: ""
imagePullSecrets: []

# Pods, each with nodes, routers and a volume.  Before you lower the number, remove the last ones with `ddb node`.
hosts: 3

# The three replicas of an item are in three zones of ddb.  Choose before the first start.
zones:
  # false: each pod is a zone of ddb, and no two pods share a value of topologyKey.
  # true: a pod has the zone of its machine, so there may be more hosts than zones.  This needs Kubernetes 1.35.
  fromNodes: false
  topologyKey: topology.kubernetes.io/zone

# The volume of each host.  Kubernetes lets neither value change later; to grow a volume, edit its claim.
# Allow 2Gi for each node of the pod, beside the data.
storage:
  size: 20Gi
  className: ""

# Of the container with the daemons.  Their caches follow its memory limit, or else the machine's memory.
# The numbers of routers and nodes follow its CPU limit, or else its CPU request.
resources:
  requests: {cpu: "1", memory: 1Gi}

# The names of Secrets that you make.
keys:
  # Its entry `secret` admits hosts to the cluster.  The default is the name of the release.
  join: ""
  # Its entry `credentials` has root's access keys, in the format of ~/.aws/credentials.  By default the cluster makes one.
  root: ""
  # Its entry `host.key` comes from `ddb encrypt new-key`, and turns on encryption at rest.
  encryption: ""

tls:
  # A Secret of the type kubernetes.io/tls.  With it the service also has HTTPS, at port 8443.
  secretName: ""

# The bucket for backups and point-in-time recovery; see REPOSITORIES in ddb-archive(8).
archive:
  url: ""    # s3://BUCKET[/PREFIX]
  endpoint: ""
  region: ""
  pathStyle: false
  # Server-side encryption: AES256, aws:kms or aws:kms:dsse, and for the last two the KMS key.
  sse: ""
  sseKmsKeyId: ""
  # A Secret whose entry `credentials` has the profile [archive], in the format of ~/.aws/credentials.
  secretName: ""
  # In place of that Secret: web-identity, container or instance.  The first two need serviceAccountName.
  role: ""
  # Of the container that verifies the archive and tests a restore.
  resources:
    requests: {cpu: 10m, memory: 64Mi}

# A ddb-canary(8) in each pod, which uses the service as a client does.
canary:
  enabled: true
  resources:
    requests: {cpu: 10m, memory: 32Mi}

# Each pod has its metrics at port 9470.  These values are for the Prometheus Operator.
metrics:
  podMonitor: false
  # The alerts of a PrometheusRule: --set-file metrics.rules=ddb.rules.yml
  rules: ""
  # The labels by which your Prometheus selects these two objects.
  labels: {}

# Further options of ddb-up(1), such as {memory: 2Gi, audit-all: true}; see ddb-settings(5).
settings: {}

clusterDomain: cluster.local
# A rolling update waits so long after each pod.  Keep it at least as long as your DNS caches a pod's old address.
minReadySeconds: 30
serviceAccountName: ""
podAnnotations: {}
nodeSelector: {}
tolerations: []
