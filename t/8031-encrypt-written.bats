#!/usr/bin/env bats
# Encryption in a cluster whose file was written by hand.  Host c has no router, and host d no node.
load bash/helpers
load bash/hosts

setup() {
	local host
	hosts_start
	cd "$TEMP" || return
	mkdir a
	cat >a/cluster <<-'END'
		format 1
		cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604
		region eu-central-1
		node 1 a zone a addr tls:10.77.0.1:7001 incarnation 1
		node 2 b zone b addr tls:10.77.0.2:7001 incarnation 2
		node 3 c zone c addr tls:10.77.0.3:7001 incarnation 3
		memds tls:10.77.0.1:7002
		autoadmin tls:10.77.0.1:7003
		router tls:10.77.0.1:7004
		router tls:10.77.0.2:7004
		router tls:10.77.0.4:7004
	END
	ddb cert host 10.77.0.1 --home a
	for host in b c d; do
		ddb cert host "10.77.0.${HOST_NUMBER[$host]}" --home a --out "$host"
	done
	for host in a b c d; do
		ddb encrypt new-key "$host.key" >/dev/null
	done
}

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "${TEMP:-/nowhere}"/?/log/ddb.log "${TEMP:-/nowhere}"/?.out || true
	for host in a b c d; do
		[ ! -s "${TEMP:-/nowhere}/$host/ddb.pid" ] || on "$host" ddb down >/dev/null 2>&1 || true
	done
	hosts_stop
	temp_remove
}

start() { # HOST-WITH-KEY...
	local host pid key pids=()
	for host in a b c d; do
		key=()
		[[ " $* " != *" $host "* ]] || key=(--encryption-key "$host.key")
		on "$host" ddb up -d --new-cluster "${key[@]}" >"$host.out" 2>&1 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
	on a ddb create notes --key id
	on a ddb put notes '{"id":"first","text":"marked-value"}'
}

has_plain() { # DIR...
	any_file_has -F -e marked-value -e aws_secret_access_key -e 'PRIVATE KEY' "$@"
}

# bats test_tags=long
@test "hosts that begin with keys are encrypted from the start" {
	start a b c d
	refute has_plain a b c d
	wait_for on c ddb encrypt status
}

# bats test_tags=long
@test "the switch waits for a host that has no node" {
	start a b
	on c ddb encrypt on --key-file c.key
	run -0 on a ddb encrypt on
	assert_output --partial 'on these hosts, too: 10.77.0.4'
	assert_equal "$(on a ddb config get encryption)" off
	on d ddb encrypt on --key-file d.key
	refute has_plain a b c d
	wait_for on b ddb encrypt status
	on b ddb encrypt status --json | jq -e '.hosts[3] | .host == "10.77.0.4" and (.files | map(.kind)) == ["secrets"]'
}
