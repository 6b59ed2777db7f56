#!/usr/bin/env bats
# A cluster with many tables comes back from a clean stop and from kill -9.  DynamoDB's own limit, with an index each:
#
#	TABLES=2500 INDEXES=1 ROUNDS=10 bats t/5306-many-tables.bats
#
# prints how long each restart took until a put on the first, the middle and the last table had worked.
load bash/helpers

TABLES=${TABLES:-600}
INDEXES=${INDEXES:-0}
ROUNDS=${ROUNDS:-1}
LIMIT_MS=${LIMIT_MS:-10000}

put_everywhere() {
	local i
	for i in 1 $((TABLES / 2)) "$TABLES"; do
		ddb put "tab$i" "{\"pk\":\"$1\"}" || return 1
	done
}

# restart ROUND
restart() {
	local began
	began=$(now_ms)
	ddb up -d --home "$DDB_HOME" --port "$DDB_PORT" >>"$TEMP/up.log" 2>&1 3>&-
	put_everywhere "$1"
	took+=($(($(now_ms) - began)))
}

kill_all() {
	local pid children
	pid=$(<"$DDB_HOME/ddb.pid")
	children=$(pgrep -P "$pid")
	kill -KILL "$pid"
	for pid in $children; do                 # they die with the supervisor
		wait_for is_dead "$pid"
	done
}

check() { # WHAT
	figure "$TABLES tables, $INDEXES indexes each, serve after $1" "$LIMIT_MS" "${took[@]}"
}

# bats test_tags=figure,long
@test "many tables come back, whatever ended the cluster" {
	local i took=()
	expect_faults
	cluster_start
	"$DDB_ROOT/t/tools/many-tables" "$TABLES" "$INDEXES"
	for ((i = 1; i <= ROUNDS; i++)); do
		ddb down
		restart "clean-$i"
	done
	check 'a clean stop'
	took=()
	for ((i = 1; i <= ROUNDS; i++)); do
		kill_all
		restart "killed-$i"
	done
	check 'kill -9'
	run -0 ddb get "tab$TABLES" clean-1
	assert_output '{"pk":"clean-1"}'
}
