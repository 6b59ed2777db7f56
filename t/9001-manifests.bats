#!/usr/bin/env bats
# The compose file and the Kubernetes manifests of contrib, as the real programs read them.  No container runs here; t/9000-packages.bats
# runs their commands.  The programs are conda-forge's, and the control plane has a network namespace of its own.
# bats file_tags=long
load bash/helpers
load bash/hosts

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || [ -z "${bin:-}" ] || { tail -n 5 "$TEMP"/*.log; kube get pods,pvc,events -o wide; } || true
	hosts_stop
	temp_remove
}

@test "docker-compose reads compose.yaml, and asks for the secret" {
	local compose file=$DDB_ROOT/contrib/container/compose.yaml
	compose=$("$DDB_ROOT/t/tools/conda" docker-compose docker-compose) || skip "$compose"
	export DDB_IMAGE=ddb:1
	run -0 env DDB_SECRET=s "$compose" -f "$file" config --format json
	assert_equal "$(jq -c '[.services[] | [.command[0], .environment.DDB_SECRET, .volumes[0].type]]' <<<"$output")" \
		'[["init","s","volume"],["join","s","volume"],["join","s","volume"]]'
	run -1 env -u DDB_SECRET "$compose" -f "$file" config
	assert_output --partial 'make one with openssl rand'
}

kube() { # ARGUMENT...
	HOME=$TEMP on a "$bin/kubectl" --kubeconfig "$TEMP/kubeconfig" "$@"
}

background() { # PROGRAM OPTION...
	nsenter -n -t "$(<"$TEMP/pids/a")" "$bin/$1" "${@:2}" >"$TEMP/$1.log" 2>&1 3>&- &
	echo $! >"$TEMP/pids/a.$1"
}

control_plane_start() {
	local token
	token=$(openssl rand -hex 16)
	echo "$token,admin,1,system:masters" >"$TEMP/tokens"
	openssl genrsa -out "$TEMP/accounts.key" 2048
	background etcd --data-dir "$TEMP/etcd" --unsafe-no-fsync
	background kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 10.77.0.1 \
		--cert-dir "$TEMP/certs" --token-auth-file "$TEMP/tokens" --service-cluster-ip-range 10.96.0.0/24 \
		--service-account-issuer https://test --service-account-key-file "$TEMP/accounts.key" \
		--service-account-signing-key-file "$TEMP/accounts.key"
	wait_for test -s "$TEMP/certs/apiserver.crt"
	kube config set-cluster test --server https://127.0.0.1:6443 --certificate-authority "$TEMP/certs/apiserver.crt"
	kube config set-credentials admin --token "$token"
	kube config set-context test --cluster test --user admin --namespace shop
	kube config use-context test
	wait_for kube get --raw /readyz
	background kube-controller-manager --kubeconfig "$TEMP/kubeconfig" --leader-elect=false --secure-port 0 \
		--controllers statefulset,disruption,serviceaccount,persistentvolume-binder
	background kube-scheduler --kubeconfig "$TEMP/kubeconfig" --leader-elect=false --secure-port 0
}

# A machine without a kubelet, and a volume that fits anywhere.
add_machine() { # NAME ZONE
	kube create -f - <<-END
		{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "$1", "labels": {"topology.kubernetes.io/zone": "$2"}},
		 "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "100"}}}
		{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "$1"},
		 "spec": {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/none"}}}
	END
	kube taint node "$1" node.kubernetes.io/not-ready-
}

placed_in() { # ZONES
	[ "$(kube get pods -o json | jq -r '[.items[] | .spec.nodeName // "-" | .[:1]] | sort | join("")')" = "$1" ]
}

budget_is() { # 'HEALTHY ALLOWED'
	[ "$(kube get pdb ddb -o 'jsonpath={.status.currentHealthy} {.status.disruptionsAllowed}')" = "$1" ]
}

evict() { # POD
	kube create --raw "/api/v1/namespaces/shop/pods/$1/eviction" -f - \
		<<<"{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}"
}

@test "kubernetes accepts the manifests under its strictest policy, puts each pod into another zone, and evicts only one" {
	local pod manifests=$DDB_ROOT/contrib/kubernetes/ddb.yaml
	bin=$("$DDB_ROOT/t/tools/packages" kubernetes kubernetes-server kubernetes-client etcd) || skip "$bin"
	bin+=/bin
	hosts_start a
	control_plane_start
	kube create namespace shop
	kube label namespace shop pod-security.kubernetes.io/{enforce,warn}=restricted
	add_machine x1 x
	add_machine x2 x
	add_machine y1 y

	# The two commands at the head of the file.
	kubectl() { kube --warnings-as-errors "$@"; }
	cd "${manifests%/*}"
	eval "$(sed -n 's/^#   //p' "$manifests")"
	assert_equal "$(kube get secret ddb -o 'jsonpath={.data.secret}' | base64 -d | wc -c)" 64
	wait_for placed_in -xy
	wait_for eval "kube get pods -o json | grep -q \"didn't match pod anti-affinity rules\""
	add_machine z1 z
	wait_for placed_in xyz
	assert_equal "$(kube get pod ddb-1 -o 'jsonpath={.spec.hostname}.{.spec.subdomain}')" ddb-1.ddb-hosts
	assert_equal "$(kube get service ddb-hosts -o 'jsonpath={.spec.clusterIP} {.spec.publishNotReadyAddresses}')" 'None true'

	for pod in ddb-{0,1,2}; do
		kube patch pod "$pod" --subresource status -p '{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}'
	done
	wait_for budget_is '3 1'
	evict ddb-0
	run -1 evict ddb-1
	assert_output --partial 'disruption budget'
}
