#!/usr/bin/env bats
# ddb-autoadmin: one is active, whoever is deposed changes nothing.
load bash/helpers

[ -z "${DDB_BIN:-}" ] || export PATH="$DDB_BIN:$PATH"
SCHEMA='"KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"BillingMode":"PAY_PER_REQUEST"'
SAY=$DDB_ROOT/build/rel/t/tools/say

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { cluster_logs; cat "$TEMP"/second.log; }
	[ -z "${FIRST:-}" ] || kill -CONT "$FIRST" 2>/dev/null || true
	[ -z "${SECOND:-}" ] || kill -TERM "$SECOND" 2>/dev/null || true
	cluster_teardown
}

say() { # autoadmin|second MESSAGE
	"$SAY" "$DDB_HOME" router "unix:run/$1.sock" "$2"
}

active() { # autoadmin|second
	has_output -F 'admin_done{result=0 ' say "$1" 'admin{verb="list"}'
}

# bats test_tags=long
@test "autoadmin: of two one is active; one that was stopped past its lease changes nothing any more" {
	expect_faults
	cluster_start
	FIRST=$(pgrep -f -- "^([^ ]*/)?ddb-autoadmin --home $DDB_HOME " | head -1)
	ddb-autoadmin --home "$DDB_HOME" --listen unix:run/second.sock --lease 1s 2>"$TEMP/second.log" 3>&- &
	SECOND=$!
	post CreateTable "{\"TableName\":\"kept\",$SCHEMA}" >/dev/null
	wait_for eval 'post DescribeTable "{\"TableName\":\"kept\"}" | grep -q ACTIVE'
	wait_for say second 'admin{verb="status"}'
	active autoadmin
	refute active second
	kill -STOP "$FIRST"
	wait_for active second
	# What waits in the stopped one's socket is from when it was active.
	say autoadmin 'admin{verb="delete" name="kept"}' >"$TEMP/late" &
	late=$!
	kill -CONT "$FIRST"
	wait "$late" || true
	refute grep 'result=0 ' "$TEMP/late"
	refute active autoadmin
	wait_for grep -q 'no longer active' "$DDB_HOME/log/autoadmin.log"
	active second
	run -0 say second 'admin{verb="list"}'
	assert_output --partial body=046b657074
	run -0 post PutItem '{"TableName":"kept","Item":{"pk":{"S":"k"}}}'
	assert_output '{}'
	# The deposed one takes over again when the other has gone.
	kill -TERM "$SECOND"
	wait "$SECOND"
	SECOND=
	wait_for active autoadmin
	run -0 say autoadmin 'admin{verb="list"}'
	assert_output --partial body=046b657074
}

renewed() { # TIMES, since RENEWALS was set
	[ "$(ddb status --json | jq '[.cluster.catalogue.replicas[].committed] | max')" -ge $((RENEWALS + $1)) ]
}

# bats test_tags=long
@test "autoadmin: one whose clock is an hour ahead neither takes the lease early nor keeps it after its death" {
	expect_faults
	own_clocks
	cluster_start --autoadmin-lease 3s
	FIRST=$(pid_of ddb-autoadmin)
	clock_set second +1h
	TEST_CLOCK=second "$DDB_TEST_BIN/ddb-autoadmin" --home "$DDB_HOME" --listen unix:run/second.sock --lease 1s \
		2>"$TEMP/second.log" 3>&- &
	SECOND=$!
	wait_for say second 'admin{verb="status"}'
	RENEWALS=$(ddb status --json | jq '[.cluster.catalogue.replicas[].committed] | max')
	wait_for renewed 2
	refute grep 'active, in epoch' "$TEMP/second.log"
	kill -STOP "$FIRST"
	wait_for active second
	kill -KILL "$SECOND"
	SECOND=
	kill -CONT "$FIRST"
	wait_for grep -q 'no longer active' "$DDB_HOME/log/autoadmin.log"
	wait_for active autoadmin
}

ticks() { # PID
	awk '{ print $14 + $15 }' "/proc/$1/stat"
}

retried() { # TIMES
	local n
	n=$(say router 'metrics{}' | awk '$1 == "ddb_router_retries_total" { print $2 }')
	[ "$n" -ge "$1" ]
}

# bats test_tags=long
@test "autoadmin: with every node stopped nobody spins, and what waits is answered when they are back" {
	expect_faults
	cluster_start
	touch "$TEMP/second.log"
	post CreateTable "{\"TableName\":\"kept\",$SCHEMA}" >/dev/null
	wait_for eval 'post DescribeTable "{\"TableName\":\"kept\"}" | grep -q ACTIVE'
	router=$(pgrep -f -- "^([^ ]*/)?ddb-router --home $DDB_HOME " | head -1)
	admin=$(pgrep -f -- "^([^ ]*/)?ddb-autoadmin --home $DDB_HOME " | head -1)
	mapfile -t nodes < <(pgrep -f -- "^([^ ]*/)?ddb-node --home $DDB_HOME ")
	[ "${#nodes[@]}" -eq 3 ]
	before=$(($(ticks "$router") + $(ticks "$admin")))
	kill -STOP "$(<"$DDB_HOME/ddb.pid")"
	kill -9 "${nodes[@]}"
	asked=()
	began=$(date +%s%N)
	for i in $(seq 20); do
		post GetItem '{"TableName":"kept","Key":{"pk":{"S":"k'"$i"'"}},"ConsistentRead":true}' >"$TEMP/answer.$i" &
		asked+=($!)
	done
	# Each waits longer from try to try, up to 100 ms: 20 need more than a second for 300.
	wait_for retried 300
	took=$((($(date +%s%N) - began) / 1000000))
	after=$(($(ticks "$router") + $(ticks "$admin")))
	kill -CONT "$(<"$DDB_HOME/ddb.pid")"
	wait "${asked[@]}"
	assert_equal "$(sort -u "$TEMP"/answer.*)" '{}'
	echo "$took ms, $((after - before)) ticks of CPU"
	[ "$took" -ge 800 ]
	[ $((after - before)) -lt "${SPIN_TICKS_MAX:-60}" ]
}
