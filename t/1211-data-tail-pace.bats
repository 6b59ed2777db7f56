#!/usr/bin/env bats
# How often ddb tail asks.  The router counts the requests of all tables together, so nobody else may read a stream of this cluster.
load bash/helpers
shared_cluster

teardown() {
	[ -z "${TAIL:-}" ] || kill "$TAIL"
}

# bats test_tags=long
@test "tail: asks for the changes of a busy table no more than five times a second and shard" {
	local before begun asked shards
	pages() { ddb metrics | awk '/^ddb_requests_total.*"GetRecords"/ { n += $NF } END { print n + 0 }'; }
	ddb create tab --key pk:S
	ddb tail tab --enable --state "$BATS_TEST_TMPDIR/state" >"$BATS_TEST_TMPDIR/out" 3>&- &
	TAIL=$!
	wait_for test -s "$BATS_TEST_TMPDIR/state"
	shards=$(jq '.Shards | length' "$BATS_TEST_TMPDIR/state")
	before=$(pages)
	begun=${EPOCHREALTIME/./}
	ddb bench --table tab --workload w --rate 500 --duration 2s --warmup 0 --size 100 >/dev/null
	asked=$(($(pages) - before))
	echo "# $asked pages" >&3
	[ "$asked" -gt 0 ]
	[ "$asked" -le $((shards * ((${EPOCHREALTIME/./} - begun) / 200000 + 1))) ]
}
