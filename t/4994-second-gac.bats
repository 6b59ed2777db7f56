#!/usr/bin/env bats
# Where the cluster file names two ddb-gac, the second one takes over, also from one that is silent and keeps its connections.
load bash/helpers

gac_pids() {
	pgrep -f "ddb-gac --home $DDB_HOME "
}

teardown() {
	local pid
	for pid in ${FIRST:-} ${SECOND:-}; do
		kill -CONT "$pid" 2>/dev/null || :
	done
	[ -z "${SECOND:-}" ] || { kill "$SECOND"; wait "$SECOND"; } 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_stop
	temp_remove
}

# bats test_tags=long
@test "gac: routers go on with the second one when the first is silent" {
	need jq
	THROTTLE=1 cluster_start
	cluster_stop
	printf 'gac unix:run/%s.sock\n' gac gac-2 >>"$DDB_HOME/cluster"
	THROTTLE=1 cluster_start
	FIRST=$(gac_pids)
	ddb-gac --home "$DDB_HOME" --listen unix:run/gac-2.sock 2>"$TEMP/gac-2.log" 3>&- &
	SECOND=$!
	wait_for test -S "$DDB_HOME/run/gac-2.sock"
	ddb create tab --key k:S --provisioned 5:5
	kill -STOP "$FIRST"
	second_knows() {
		echo '{"k":"a"}' | ddb put tab -
		ddb limits tab --json | jq -e 'select(.kind == "write") | .used > 0'
	}
	wait_for second_knows
}
