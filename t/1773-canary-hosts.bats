#!/usr/bin/env bats
# ddb-canary on one of several hosts.
load bash/helpers
load bash/homes

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 30 "$TEMP/canary.log"
	[ -z "${CANARY_PID:-}" ] || { kill "$CANARY_PID" && wait "$CANARY_PID"; }
	homes_down
	temp_remove
}

@test "canary: its stopped host is an outage only if no other host runs" {
	temp_dir
	cd "$TEMP"
	choose_net
	enrol a init >token
	enrol b join --token-file token
	ddb-canary --home b --zone b --listen '' --log-level debug 2>canary.log 3>&- &
	CANARY_PID=$!
	wait_for test -s b/run/canary-b
	at b down
	for op in put get query; do
		wait_for grep "$op: not counted: this host takes no clients" canary.log
	done
	refute grep 'Connection refused' canary.log
	at a down
	wait_for grep 'Connection refused' b/run/canary-b
}
