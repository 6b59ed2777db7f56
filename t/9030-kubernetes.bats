#!/usr/bin/env bats
# The Helm chart and the manifest on a real Kubernetes, under a writer: make soak ONLY=kubernetes
# bats file_tags=long,soak,alone
load bash/helpers
load bash/boxes
load bash/kubernetes

export WAIT_SECONDS=400

setup() {
	[ -n "${SOAK:-}" ] || skip 'only in make soak'
	kubernetes_start
	kubernetes_prepare_machines
	SHARED=$BOXES/shared VERSION=$(ddb --version | sed 's/.* //')
	NEXT=9${VERSION#?}
	boxes_install
	"$DDB_ROOT/t/boxes/packages" --next "$SHARED/deb"
	"$DDB_ROOT/contrib/image" "$SHARED/deb" "$SHARED/images" "$VERSION"
	"$DDB_ROOT/contrib/image" "$SHARED/deb" "$SHARED/images" "$NEXT"
	kubernetes_add_machine a x
	kubernetes_add_machine b y
	kubernetes_add_machine c z
	cd "$TEMP" || return
}

in_pod() { # NUMBER COMMAND...
	kubectl exec "ddb-$1" -- "${@:2}"
}

is_whole() { # HOSTS
	in_pod 1 ddb status --json | jq -e --argjson hosts "$1" '.cluster | (.nodes | length == $hosts) and
		all(.catalogue, .tables[].partitions[]; .replicas | length == 3 and any(.[]; .role == "leader"))' && in_pod 1 ddb status
}

settled() { # HOSTS
	kubectl rollout status statefulset/ddb --timeout "${WAIT_SECONDS}s"
	wait_for is_whole "$1"
	assert_equal "$(kubectl get pods -o json | jq '[.items[].status.containerStatuses[].restartCount] | add')" 0
}

writer_start() {
	in_pod 0 ddb create notes --key id
	# shellcheck disable=SC2016
	in_pod 0 sh -c 'eval "$(ddb key create writer --write notes)"; echo "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"' >"$SHARED/key"
	cp "$DDB_ROOT/t/kubernetes/writer" "$SHARED/bin"
	serve_at a /shared/bin/writer
	wait_for test -s "$SHARED/acked"
}

has_acked() { # COUNT
	[ "$(wc -l <"$SHARED/acked")" -ge "$1" ]
}

# The writer still succeeds, and the table has all that it was promised.
nothing_is_lost() { # AFTER-WHAT
	wait_for has_acked $(($(wc -l <"$SHARED/acked") + 10))
	sort "$SHARED/acked" >promised
	in_pod 0 ddb scan notes --consistent | jq -r .id | sort >found
	assert_no_output comm -23 promised found
	echo "# $1, at $SECONDS s: $(wc -l <promised) puts acknowledged and found, $(wc -l <"$SHARED/failed") failed" >&3
}

# With the configuration of the manual.
prometheus_start() {
	local debian
	need_installed debian tools/debian prometheus
	cp "$debian/usr/bin/prometheus" "$DDB_ROOT/contrib/prometheus/ddb.rules.yml" "$SHARED"
	{
		echo 'global: {scrape_interval: 5s, evaluation_interval: 5s}'
		page_examples ddb-containers.7.md 'Prometheus without the Operator'
	} >"$SHARED/prometheus.yml"
	serve_at a /shared/prometheus --config.file /shared/prometheus.yml
}

holds() { # QUERY
	at a curl -fsS localhost:9090/api/v1/query --data-urlencode "query=$1" | jq -e '.data.result != []'
}

bucket_serve() {
	mkdir bucket
	echo ok >bucket/script
	serve_at_switch "$DDB_ROOT/t/fakes/s3" "$TEMP/bucket"
	wait_for test -s bucket/port
	serve_at_switch systemd-socket-activate --listen "$SWITCH:9000" /usr/lib/systemd/systemd-socket-proxyd "127.0.0.1:$(<bucket/port)"
}

make_secrets() {
	local format='[%s]\naws_access_key_id = %s\naws_secret_access_key = %s\n'
	# shellcheck disable=SC2059
	printf "$format" archive BUCKETKEY "$(openssl rand -hex 20)" >bucket.keys
	# shellcheck disable=SC2059
	printf "$format" default ROOTKEY "$(openssl rand -hex 20)" >root.keys
	ddb encrypt new-key host.key
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=ddb -keyout tls.key -out tls.crt
	kubectl create secret generic bucket --from-file credentials=bucket.keys
	kubectl create secret generic root --from-file credentials=root.keys
	kubectl create secret generic host-key --from-file host.key
	kubectl create secret tls https --cert tls.crt --key tls.key
}

# The new volume comes first, or the scheduler may not look again for five minutes.
lose_volume() { # POD
	kubernetes_add_volume "$(kubectl get pod "$1" -o 'jsonpath={.spec.nodeName}')"
	kubectl delete pvc "data-$1" --wait=false
	kubectl delete pod "$1" --grace-period 1
	wait_for kubectl wait "pod/$1" --for condition=Ready
	kubectl get pv | grep "Released.*/data-$1"
}

@test "chart: a rolling upgrade, a lost volume and a fourth host lose no write, and Prometheus follows" {
	bucket_serve
	make_secrets
	helm install ddb "$CHART" --set "image=ddb:$VERSION,zones.fromNodes=true,resources.requests.cpu=100m,settings.memory=64Mi" \
		--set keys.root=root,keys.encryption=host-key,tls.secretName=https \
		--set "archive.url=s3://backups/ddb,archive.endpoint=http://$SWITCH:9000,archive.pathStyle=true,archive.secretName=bucket" >notes
	eval "$(sed -n "s/rollout status.*/& --timeout ${WAIT_SECONDS}s/; s/^  //p" notes)"
	settled 3
	in_pod 2 ddb env | grep ROOTKEY
	in_pod 2 ddb config get memory | grep -x 64M
	in_pod 2 curl -fsS --cacert /keys/tls/tls.crt https://ddb:8443/ready
	prometheus_start
	writer_start
	wait_for holds 'sum(ddb_up{process=~"archive|canary-.*"}) == 6'
	holds 'count(count by (instance) (ddb_encryption_key)) == 3'
	nothing_is_lost 'the installation'

	helm upgrade ddb "$CHART" --reuse-values --set "image=ddb:$NEXT"
	settled 3
	in_pod 0 ddb --version | grep -F "$NEXT"
	nothing_is_lost 'a rolling upgrade'

	lose_volume ddb-0
	settled 3
	nothing_is_lost 'a lost volume'

	kubernetes_add_machine d x
	helm upgrade ddb "$CHART" --reuse-values --set hosts=4
	settled 4
	assert_equal "$(in_pod 3 ddb node list --json | jq -r .zone | sort | xargs)" 'x x y z'
	wait_for holds 'ddb_node_groups{process="node-ddb-3"} > 0'
	nothing_is_lost 'a fourth host'

	touch "$SHARED/stop"
	wait_for refute -3 -4 at a systemctl is-active writer
	wait_for holds "sum(ddb_table_items{table=\"notes\"}) == $(in_pod 0 ddb scan notes --consistent | wc -l)"
	wait_for holds 'sum(up{job="ddb"}) == 4 and min(ddb_up) == 1 and count(time() - ddb_canary_last_success_time_seconds < 30) == 4'
	holds 'sum(ddb_table_consumed_units_total{table="notes",kind="write"}) > 0'
	holds 'max(max_over_time(ddb_canary_wrong_total[1h])) == 0'
	at a curl -fsS localhost:9090/api/v1/rules | jq -e '[.data.groups[].rules[].health] | unique == ["ok"]'
	grep -q BUCKETKEY bucket/seen
	in_pod 3 ddb backup notes
	in_pod 0 ddb kit save - >saved
	grep -q ^archive-key saved
	in_pod 0 ddb recovery notes on
	wait_for in_pod 0 ddb doctor --skip sync,space
	# shellcheck disable=SC2016
	wait_for in_pod 0 sh -c 'ddb-archive status --metrics /data/last; [ "$(grep -cE "exit_code.*(verify|drill).* 0$" /data/last)" = 2 ]'

	in_pod 0 ddb node drain ddb-3
	in_pod 0 ddb node remove ddb-3
	helm upgrade ddb "$CHART" --reuse-values --set hosts=3
	kubectl delete pvc data-ddb-3
	settled 3
}

@test "manifest: a cluster of the released manifest keeps its data under today's, and then under Helm" {
	kubectl create secret generic ddb --from-literal "secret=$(openssl rand -hex 32)"
	sed "s/ddb:VERSION/ddb:$VERSION/" "$DDB_ROOT/t/golden/kubernetes-v1.yaml" | kubectl apply -f -
	settled 3
	writer_start

	sed "s/ddb:VERSION/ddb:$NEXT/" "$DDB_ROOT/contrib/kubernetes/ddb.yaml" | kubectl apply -f -
	settled 3
	wait_for in_pod 0 sh -c 'curl -fsS localhost:9470/metrics | grep "^ddb_canary_requests_total.*\"ok\"} [1-9]"'
	nothing_is_lost "today's manifest"

	helm install ddb "$CHART" --set "image=ddb:$NEXT" --take-ownership --server-side=false
	helm upgrade ddb "$CHART" --set "image=ddb:$VERSION"
	settled 3
	nothing_is_lost 'an update by Helm'
}
