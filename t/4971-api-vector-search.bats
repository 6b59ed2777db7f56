#!/usr/bin/env bats
# SearchVectors through the SDK finds what a plain computation finds: t/sdk/vectors.mjs.
load bash/helpers

setup() {
	need_npm @aws-sdk
}

teardown() {
	[ -z "${SEARCHER:-}" ] || kill -KILL "$SEARCHER" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { cat "$TEMP/rounds"; cluster_logs; }
	cluster_teardown
}

vectors() { # MODE [SEED]
	node --no-warnings "$DDB_ROOT/t/sdk/vectors.mjs" "$@"
}

# The number of partitions of all tables and indexes.
partitions() {
	ddb status --json | jq '[.cluster.tables[].partitions[]] | length'
}

has_partitions() { # N
	[ "$(partitions)" -ge "$1" ]
}

rounds() {
	grep -c checked "$TEMP/rounds"
}

has_rounds() { # N
	[ "$(rounds)" -ge "$1" ] || is_dead "$SEARCHER"
}

# A whole round of searches begins and succeeds from now on.
another_round() {
	wait_for has_rounds $(($(rounds) + 2))
	refute is_dead "$SEARCHER"
}

# bats test_tags=long
@test "search: each distance and each kernel gives the results of a plain computation" {
	local kernel kernels=(plain)
	! grep -qw avx2 /proc/cpuinfo || kernels+=(avx2)
	[ "$(uname -m)" != aarch64 ] || kernels+=(neon)
	for kernel in "${kernels[@]}"; do
		daemon_options ddb-node --vector-kernel "$kernel"
		cluster_start
		[ "$kernel" != plain ] || vectors fill 5
		vectors check 5
		ddb down
	done
}

# bats test_tags=long
@test "search: no search fails, misses an item or finds one twice while partitions split and nodes are killed" {
	local before node
	expect_faults
	daemon_options ddb-autoadmin --split-bytes 0
	cluster_start
	vectors fill 7
	before=$(partitions)
	node --no-warnings "$DDB_ROOT/t/sdk/vectors.mjs" repeat 7 >"$TEMP/rounds" 2>&1 3>&- &
	SEARCHER=$!
	wait_for has_rounds 1
	daemon_options ddb-autoadmin --split-bytes 16K
	kill -9 "$(pid_of ddb-autoadmin)"
	wait_for has_partitions $((before + 20))
	for node in a b; do
		kill -9 "$(pid_of ddb-node $node)"
		another_round
	done
	kill "$SEARCHER"
	wait "$SEARCHER"
}
