# A cluster of three pods in three zones.  See ddb-containers(7).  Replace each ddb:VERSION by your image, and then:
#
#   openssl rand -hex 32 | tr -d '\n' | kubectl create secret generic ddb --from-file=secret=/dev/stdin
#   kubectl apply -f ddb.yaml
#
# `make manifest` generates this file from the Helm chart, which also has values for backups, encryption and TLS.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ddb
  labels: {app.kubernetes.io/name: ddb}
spec:
  maxUnavailable: 1    # two of the three replicas are a quorum
  selector:
    matchLabels: {app.kubernetes.io/name: ddb}
---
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
# Gives each pod a name that outlives its address, and lists the pods for Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: ddb-hosts
  labels: {app.kubernetes.io/name: ddb}
spec:
  clusterIP: None
  publishNotReadyAddresses: true    # no pod is ready before it has found another
  selector: {app.kubernetes.io/name: ddb}
  ports:
    - {name: metrics, port: 9470}    # by number, so that a pod without this port keeps its name
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ddb
  labels: {app.kubernetes.io/name: ddb}
spec:
  serviceName: ddb-hosts
  replicas: 3
  podManagementPolicy: Parallel    # a pod cannot become ready alone
  minReadySeconds: 30    # a node that soon fails again stops a rolling update
  selector:
    matchLabels: {app.kubernetes.io/name: ddb}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ddb}
      annotations:
        kubectl.kubernetes.io/default-container: ddb
    spec:
      # No two pods fail together, so each can be a zone of ddb.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: topology.kubernetes.io/zone
              labelSelector:
                matchLabels: {app.kubernetes.io/name: ddb}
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
              case $POD in ddb-0) verb=init ;; *) verb=join ;; esac
              exec ddb $verb --foreground --name "$POD" --zone "$ZONE" --addr "$POD.$DOMAIN" \
                --via "ddb-0.$DOMAIN,ddb-1.$DOMAIN,ddb-2.$DOMAIN" "$@"
            - ddb
            - --listen=0.0.0.0:8000
            - --metrics-listen=0.0.0.0:9470
            - --drain-wait=5s
          image: "ddb:VERSION"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: DDB_HOME
              value: /data/home    # the volume itself is root's
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: ddb-hosts.$(NAMESPACE).svc.cluster.local
            # Without a limit, the pod would start routers and nodes for all cores of its machine.
            - name: DDB_CORES
              valueFrom: {resourceFieldRef: {resource: requests.cpu}}
            - name: DDB_SECRET
              valueFrom: {secretKeyRef: {name: "ddb", key: secret}}
          ports:
            - {name: http, containerPort: 8000}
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
            requests:
              cpu: "1"
              memory: 1Gi
        - name: canary
          command:
            - sh
            - -c
            # A container that ends takes its pod out of the service, so this one starts the canary again by itself.
            - |
              trap 'kill $!; wait; exit 0' TERM
              while sleep 2 & wait $!; do
                curl -fs -m 2 --fail-early http://localhost:8000/ready http://ddb:8000/ready >/dev/null || continue
                ddb-canary --zone "$POD" --endpoint http://ddb:8000 & wait $!
              done
          image: "ddb:VERSION"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: DDB_HOME
              value: /data/home    # the volume itself is root's
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
