# A cluster of three pods in three zones.  See ddb-containers(7).  Set the image below, and then:
#
#   openssl rand -hex 32 | tr -d '\n' | kubectl create secret generic ddb --from-file=secret=/dev/stdin
#   kubectl apply -f ddb.yaml
#
# ddb-encryption(7) has the lines to add for encryption at rest.

# For clients: http://ddb:8000
apiVersion: v1
kind: Service
metadata:
  name: ddb
  labels: {app.kubernetes.io/name: ddb}
spec:
  selector: {app.kubernetes.io/name: ddb}
  ports:
    - {name: http, port: 8000, targetPort: http}
---
# Gives each pod a name that outlives its address.
apiVersion: v1
kind: Service
metadata:
  name: ddb-hosts
  labels: {app.kubernetes.io/name: ddb}
spec:
  clusterIP: None
  publishNotReadyAddresses: true    # no pod is ready before it has found another
  selector: {app.kubernetes.io/name: ddb}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ddb
  labels: {app.kubernetes.io/name: ddb}
spec:
  maxUnavailable: 1                 # two of the three replicas are a quorum
  selector:
    matchLabels: {app.kubernetes.io/name: ddb}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ddb
  labels: {app.kubernetes.io/name: ddb}
spec:
  serviceName: ddb-hosts
  replicas: 3
  podManagementPolicy: Parallel     # a pod cannot become ready alone
  minReadySeconds: 30               # a node that soon fails again stops a rolling update
  selector:
    matchLabels: {app.kubernetes.io/name: ddb}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ddb}
    spec:
      # No two pods share a zone of Kubernetes, so each can be a zone of ddb.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: topology.kubernetes.io/zone
              labelSelector:
                matchLabels: {app.kubernetes.io/name: ddb}
      automountServiceAccountToken: false
      enableServiceLinks: false     # they would set variables that begin with DDB_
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
          image: ddb:VERSION
          command:
            - sh
            - -ec
            # The first pod founds a cluster only if the others have none.  With an empty volume it joins theirs.
            - |
              case $POD in ddb-0) verb=init ;; *) verb=join ;; esac
              exec ddb $verb --foreground --name "$POD" --zone "$POD" --addr "$POD.$DOMAIN" \
                --via "ddb-0.$DOMAIN,ddb-1.$DOMAIN,ddb-2.$DOMAIN" --listen 0.0.0.0:8000 --drain-wait 5s
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: ddb-hosts.$(NAMESPACE).svc.cluster.local
            - name: DDB_HOME
              value: /data/home     # the volume itself is root's
            - name: DDB_SECRET
              valueFrom: {secretKeyRef: {name: ddb, key: secret}}
          ports:
            - {name: http, containerPort: 8000}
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
          # Also whether the pod's node runs and has caught up: rolling updates and the budget go by this.
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: "1", memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
