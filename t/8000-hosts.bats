# A cluster of three hosts: network namespaces with addresses of their own, between which only tls: goes.
load bash/helpers
load bash/hosts

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "${TEMP:-/nowhere}"/?/log/* 2>/dev/null || true
	hosts_stop
	temp_remove
}

# One file describes the cluster.  Hosts a and b have a memds and an autoadmin each, and every host has a router.
describe_cluster() {
	mkdir -p "$TEMP/a/log"
	cat >"$TEMP/a/cluster" <<-END
		format $NEWEST_LEVEL
		cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604
		region eu-central-1
		node 1 a zone a addr tls:10.77.0.1:7001 incarnation 1
		node 2 b zone b addr tls:10.77.0.2:7001 incarnation 2
		node 3 c zone c addr tls:10.77.0.3:7001 incarnation 3
		memds tls:10.77.0.1:7002
		memds tls:10.77.0.2:7002
		autoadmin tls:10.77.0.1:7003
		autoadmin tls:10.77.0.2:7003
		router tls:10.77.0.1:7004
		router tls:10.77.0.2:7004
		router tls:10.77.0.3:7004
	END
	ddb cert host 10.77.0.1 --home "$TEMP/a"
	ddb cert host 10.77.0.2 --home "$TEMP/a" --out "$TEMP/b"
	ddb cert host 10.77.0.3 --home "$TEMP/a" --out "$TEMP/c"
}

cluster_on_hosts() {
	local host
	hosts_start
	describe_cluster
	for host in a b c; do
		run_on "$host" ddb-node --node "$host" --first-life
	done
	for host in a b; do
		run_on "$host" ddb-memds
		run_on "$host" ddb-autoadmin --lease 1s
	done
	for host in a b c; do
		run_on "$host" ddb-router --listen 127.0.0.1:8000
	done
}

all_are_up() {
	on c ddb status --json | jq -e 'all(.processes[]; .up) and .cluster.active and all(.cluster.nodes[]; .up)'
}

@test "hosts: what is written on one host is read on the others, and each sees the whole cluster" {
	cluster_on_hosts
	on c ddb create notes --key id
	on a ddb put notes '{"id":"1","text":"from a"}'
	for host in a b c; do
		assert_equal "$(on "$host" ddb get notes 1 --consistent | jq -r .text)" 'from a'
	done
	run -4 on a ddb backup notes
	assert_output --partial 'This cluster has no archive'
	wait_for all_are_up
	run -0 on c ddb status
	assert_output --partial 'router-3'
	assert_equal "$(on b ddb metrics | grep -c '^ddb_net_certificate_end_seconds')" 10
	# Nothing went around the encrypted links.  The sockets port-* pass only descriptors.
	assert_no_output search_with find "$TEMP"/? -type s ! -name 'port-*'
}

# bats test_tags=long
@test "hosts: findings of the scrub on the hosts of both autoadmins make ddb status fail on a third" {
	local host
	cluster_on_hosts
	wait_for on c ddb status -q
	for host in a b; do
		mkdir -p "$TEMP/$host/scrub/findings"
		echo '{}' >"$TEMP/$host/scrub/findings/0123abcd.json"
	done
	has_both() {
		on c ddb status --json | jq -e '[.troubles[].kind] == ["scrub", "scrub"]'
	}
	wait_for has_both
	run -1 on c ddb status -q
	assert_output --partial "$TEMP/b: some data is damaged"
	rm "$TEMP"/[ab]/scrub/findings/0123abcd.json
	wait_for on c ddb status -q
}

# bats test_tags=long
@test "hosts: another host is added while the cluster serves" {
	cluster_on_hosts
	on c ddb create notes --key id
	on a ddb node add d --zone a --addr tls:10.77.0.4:7001 --no-wait
	ddb cert host 10.77.0.4 --home "$TEMP/a" --out "$TEMP/d"
	run_on d ddb-node --node d
	has_replicas() {
		on a ddb node --json | jq -se 'any(.[]; .name == "d" and .up and .replicas > 0)'
	}
	wait_for has_replicas
	on c ddb put notes '{"id":"1"}'
	assert_equal "$(on b ddb get notes 1 --consistent | jq -r .id)" 1
}

# bats test_tags=long
@test "hosts: when the host with the first autoadmin and memds dies, the others go on" {
	cluster_on_hosts
	on c ddb create before --key id
	on c ddb put before '{"id":"1"}'
	host_dies a
	on c ddb put before '{"id":"2"}'
	assert_equal "$(on b ddb get before 2 --consistent | jq -r .id)" 2
	# The other autoadmin takes over, and the routers find it.
	on c ddb tag before owner=me
	on b ddb tag before | grep -q owner
	run -1 on c ddb status
	assert_output --partial 'node-a does not answer at tls:10.77.0.1:7001'
}

# bats test_tags=long
@test "hosts: a process with a certificate of another cluster is refused, and both logs say why" {
	hosts_start
	describe_cluster
	run_on a ddb-memds
	cp -r "$TEMP/a" "$TEMP/other"
	rm -r "$TEMP/other/tls"
	ddb cert host 10.77.0.2 --home "$TEMP/other"
	cp "$TEMP/other/tls/host.pem" "$TEMP/b/tls/host.pem"
	run -4 on b ddb status
	wait_for grep -q 'dropped a client at 10.77.0.2:.*: its certificate belongs to another cluster' "$TEMP/a/log/ddb-memds"
	run_on b ddb-node --node b --first-life
	wait_for grep -q "tls:10.77.0.1:7002: cannot connect: it rejects this host's certificate, which belongs to another cluster" \
		"$TEMP/b/log/ddb-node"
}

# bats test_tags=long,figure
@test "hosts: one dies for good; a new node and --lost make the cluster healthy, and no file is edited" {
	local began
	cluster_on_hosts
	on c ddb create before --key id
	wait_for all_are_up
	host_dies b
	wait_for eval 'on c ddb status --json | jq -e ".cluster.active and any(.cluster.nodes[]; .up | not)"'
	began=$(now_ms)
	run -1 on c ddb status
	figure 'status with a dead host' 1500 $(($(now_ms) - began))
	assert_output --partial 'partitions have a replica on a node that is down'
	on c ddb create meanwhile --key id
	on c ddb put meanwhile '{"id":"1"}'
	on a ddb node add d --zone d --addr tls:10.77.0.4:7001 --no-wait
	ddb cert host 10.77.0.4 --home "$TEMP/a" --out "$TEMP/d"
	run_on d ddb-node --node d
	wait_for eval 'on a ddb node --json | jq -se "any(.name == \"d\" and .up)"'
	on a ddb node remove b --lost
	wait_for on a ddb status -q
	wait_for on c ddb status -q
	run -0 on c ddb status
	assert_output --partial 'note: tls:10.77.0.2:7002 was removed from the cluster'
	on c ddb status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0'
}

# bats test_tags=long
@test "hosts: settings reach hosts without a supervisor or a router, and secrets do once they have access.key" {
	local host id
	hosts_start
	describe_cluster
	sed -i '/^router .*\.3:/d' "$TEMP"/[abc]/cluster
	for host in a b c; do
		run_on "$host" ddb-node --node "$host" --first-life
	done
	for host in a b; do
		run_on "$host" ddb-memds
		run_on "$host" ddb-autoadmin --lease 1s
	done
	for host in a b; do
		run_on "$host" ddb-router --listen 127.0.0.1:8000
	done
	on c ddb region add eu-west-1 https://10.77.0.4:8443
	assert_equal "$(cat "$TEMP"/[abc]/cluster | grep -c '^peer eu-west-1 ')" 3
	on a ddb region remove eu-west-1
	run -1 grep ^peer "$TEMP"/[abc]/cluster

	run -3 --separate-stderr on a ddb key create --root --json
	id=$(jq -r .access_key_id <<<"$output")
	run -1 on b ddb status
	assert_output --regexp 'host 10.77.0.[23] lacks a setting.*copy access.key'
	on b ddb tables
	cp -p "$TEMP/a/access.key" "$TEMP/b"
	cp -p "$TEMP/a/access.key" "$TEMP/c"
	wait_for on b ddb status
	grep "$id" "$TEMP/b/credentials"
}
