#!/usr/bin/env bats
# The compose file, the Helm chart and the manifest of contrib, as conda-forge's programs read them.  No container runs here:
# t/9000-packages.bats runs their commands, and t/9030-kubernetes.bats has kubelets.
# bats file_tags=long
load bash/helpers
load bash/boxes
load bash/kubernetes

@test "docker-compose reads compose.yaml, and asks for the secret" {
	local compose file=$DDB_ROOT/contrib/container/compose.yaml
	need_installed compose tools/conda docker-compose docker-compose
	export DDB_IMAGE=ddb:1
	run -0 env DDB_SECRET=s "$compose" -f "$file" config --format json
	assert_equal "$(jq -c '[.services[] | [.command[0], .environment.DDB_SECRET, .volumes[0].type]]' <<<"$output")" \
		'[["init","s","volume"],["join","s","volume"],["join","s","volume"]]'
	run -1 env -u DDB_SECRET "$compose" -f "$file" config
	assert_output --partial 'make one with openssl rand'
}

@test "the manifest is what make manifest generates from the chart" {
	need_helm
	PATH=$HELM_BIN:$PATH "$DDB_ROOT/contrib/helm/manifest" | diff -u "$DDB_ROOT/contrib/kubernetes/ddb.yaml" -
	"$HELM_BIN/helm" lint --strict "$CHART" --set image=ddb:1
}

render() { # OPTION...
	"$HELM_BIN/helm" template "${RELEASE:-ddb}" "$CHART" --set image=ddb:1 "$@"
}

@test "chart: wrong values are refused by name" {
	local values named
	need_helm
	while read -r values named; do
		run -1 render --set "$values"
		assert_output --partial "$named"
	done <<-END
		image=                                                      image is missing
		hosts=2                                                     hosts
		replicas=5                                                  replicas
		storage.size=20GB                                           size
		resources.memory=1Gi                                        memory
		keys.encryption=/etc/host.key                               encryption
		archive.url=dir:/backups,archive.secretName=s               url
		archive.url=s3://b                                          either archive.secretName or archive.role
		archive.url=s3://b,archive.secretName=s,archive.role=container  either archive.secretName or archive.role
		archive.secretName=s                                        archive.url is missing
		zones.fromNodes=true,zones.topologyKey=rack                 leave zones.topologyKey alone
		settings.listen=:80                                         settings.listen is the chart's own
		metrics.rules=ddb.rules.yml                                 --set-file
	END
	RELEASE=a.b run -1 render
	assert_output --partial 'the release names a service'
}

@test "chart: a pod without a CPU limit is sized by its request" {
	need_helm
	run -0 render
	assert_output --regexp 'DDB_CORES[^-]*resource: requests.cpu'
	run -0 render --set resources.limits.cpu=8
	refute_output --partial DDB_CORES
}

@test "chart: settings become options that ddb takes, and the operator gets all alerts" {
	local options rules=$DDB_ROOT/contrib/prometheus/ddb.rules.yml
	need_helm
	echo 'settings: {audit-all: true, no-throttle: false, inflight: 1000000, memory: 2Gi, drain-wait: 0}' >"$TEMP/values"
	run -0 render --values "$TEMP/values" --set metrics.podMonitor=true --set-file "metrics.rules=$rules"
	assert_line 'kind: PodMonitor'
	assert_equal "$(grep -c 'alert: ' <<<"$output")" "$(grep -c 'alert: ' "$rules")"
	refute_output --partial drain-wait=5s
	mapfile -t options < <(sed -n 's/^ *- "\(--.*\)"$/\1/p' <<<"$output")
	assert_equal "${options[*]}" '--audit-all --drain-wait=0 --inflight=1000000 --memory=2Gi'
	run -2 ddb join --home "$TEMP/home" --zone a "${options[@]}"
	assert_output --partial 'a token is missing'
}

@test "kubernetes takes the manifest over the released one, and beside it a release with the values of the manual" {
	kubernetes_start
	kubectl apply -f "$DDB_ROOT/t/golden/kubernetes-v1.yaml"
	kubectl apply -f "$DDB_ROOT/contrib/kubernetes/ddb.yaml"
	page_examples ddb-containers.7.md 'Values for production' >"$TEMP/values"
	helm install other "$CHART" --values "$TEMP/values" --set 'image=ddb:1,nodeSelector.disk=ssd,tolerations[0].operator=Exists'
	wait_for kubectl get pods {ddb,other}-{0,1,2}
	assert_equal "$(kubectl get pods --selector app.kubernetes.io/name=ddb -o name | xargs)" 'pod/ddb-0 pod/ddb-1 pod/ddb-2'
	assert_equal "$(kubectl get pvc data-other-0 -o 'jsonpath={.spec.storageClassName} {.spec.resources.requests.storage}')" 'ssd 200Gi'
	run -1 helm upgrade other "$CHART" --reuse-values --set zones.fromNodes=false
	assert_output --partial 'zones.fromNodes cannot change'
}

# A machine without a kubelet, and a volume that fits anywhere.
add_machine() { # NAME ZONE
	kubectl create -f - <<-END
		{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "$1", "labels": {"topology.kubernetes.io/zone": "$2"}},
		 "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "100"}}}
		{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "$1"},
		 "spec": {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/none"}}}
	END
	kubectl taint node "$1" node.kubernetes.io/not-ready-
}

placed_in() { # ZONES
	[ "$(kubectl get pods -o json | jq -r '[.items[] | .spec.nodeName // "-" | .[:1]] | sort | join("")')" = "$1" ]
}

budget_is() { # 'HEALTHY ALLOWED'
	[ "$(kubectl get pdb ddb -o 'jsonpath={.status.currentHealthy} {.status.disruptionsAllowed}')" = "$1" ]
}

evict() { # POD
	kubectl create --raw "/api/v1/namespaces/shop/pods/$1/eviction" -f - \
		<<<"{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}"
}

@test "kubernetes accepts the manifests under its strictest policy, puts each pod into another zone, and evicts only one" {
	local pod manifests=$DDB_ROOT/contrib/kubernetes/ddb.yaml
	kubernetes_start
	add_machine x1 x
	add_machine x2 x
	add_machine y1 y

	# The two commands at the head of the file.
	cd "${manifests%/*}"
	eval "$(sed -n 's/^#   //p' "$manifests")"
	assert_equal "$(kubectl get secret ddb -o 'jsonpath={.data.secret}' | base64 -d | wc -c)" 64
	wait_for placed_in -xy
	wait_for eval "kubectl get pods -o json | grep -q \"didn't match pod anti-affinity rules\""
	add_machine z1 z
	wait_for placed_in xyz
	assert_equal "$(kubectl get pod ddb-1 -o 'jsonpath={.spec.hostname}.{.spec.subdomain}')" ddb-1.ddb-hosts
	assert_equal "$(kubectl get service ddb-hosts -o 'jsonpath={.spec.clusterIP} {.spec.publishNotReadyAddresses}')" 'None true'

	for pod in ddb-{0,1,2}; do
		kubectl patch pod "$pod" --subresource status -p '{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}'
	done
	wait_for budget_is '3 1'
	evict ddb-0
	run -1 evict ddb-1
	assert_output --partial 'disruption budget'
}
