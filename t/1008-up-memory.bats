#!/usr/bin/env bats
# ddb up --in-memory: nothing is synced, nothing is left behind, and it says so.
load bash/helpers

setup() {
	temp_dir
	unset "${!AWS_@}" DDB_HOME
	export HOME=$TEMP TMPDIR=$TEMP/tmp
	mkdir "$TMPDIR"
}

teardown() {
	local home
	for home in "$TMPDIR"/ddb-in-memory-*; do
		[ -n "${BATS_TEST_COMPLETED:-}" ] || DDB_HOME=$home cluster_logs
		DDB_HOME=$home cluster_stop
	done
	temp_remove
}

# Sets DDB_HOME.
up() {
	ddb up -d --in-memory --port 0 "$@" >"$TEMP/up.log" 3>&-
	DDB_HOME=$(awk '$1 == "home" { print $2 }' "$TEMP/up.log")
	export DDB_HOME
}

is_ready() {
	grep -q 'stop it' "$TEMP/up.log"
}

nothing_is_left() {
	assert_no_output ls -A "$TMPDIR" && refute pgrep -f -- "--home $TMPDIR/"
}

is_throttled() { # TABLE
	post PutItem "{\"TableName\":\"$1\",\"Item\":{\"id\":{\"S\":\"a\"},\"v\":{\"S\":\"$(printf '%0100000d' 0)\"}}}" |
		grep ProvisionedThroughputExceededException
}

# As a power cut does.  Sets ABANDONED to the home.
kill_all() {
	local supervisor janitor
	supervisor=$(<"$DDB_HOME/ddb.pid")
	janitor=$(pgrep -P "$supervisor" -x 'ddb janitor')
	kill -KILL "$janitor" "$supervisor"
	wait_for flock -n "$DDB_HOME/in-memory" true
	wait_for nobody
	ABANDONED=$DDB_HOME
}

@test "memory: one replica in a small home, and up and status say so" {
	up
	run -0 cat "$TEMP/up.log"
	assert_line --index 0 --partial ', 1 replica, '
	assert_line --index 1 --partial 'in memory: nothing is synced, and all tables are lost at the end'
	run -0 ddb status
	assert_line --index 0 --partial 'nothing is synced or kept (--in-memory)'
	ddb status --json | jq -e '.in_memory and (.cluster.nodes | length == 1)'
	assert [ "$(du -sk --apparent-size "$DDB_HOME" | cut -f1)" -le 10000 ]
	assert [ "$(du -sk "$DDB_HOME" | cut -f1)" -le 10000 ]
	ddb down
	nothing_is_left
}

@test "memory: no process syncs, from the start through a restore and an export to the end" {
	need strace
	strace -f -qq -o "$TEMP/syncs" -e signal=none -e trace=fsync,fdatasync,sync_file_range,syncfs,sync,msync \
		ddb up --in-memory --port 0 >"$TEMP/up.log" 3>&- &
	local tracer=$!
	wait_for is_ready
	eval "$(ddb env)"
	ddb create things --key id --global by-n=n:N
	ddb put things '{"id":"a","n":1}'
	ddb backup things
	ddb restore things --as again
	assert_equal "$(ddb get again a)" '{"id":"a","n":1}'
	ddb recovery things on
	wait_for ddb export things s3://exports
	ddb-scrub run --quiet --target-interval 1s
	ddb down
	wait "$tracer"
	assert_no_output cat "$TEMP/syncs"
}

@test "memory: nothing is left after a signal, also if it kills the supervisor's process group" {
	local signal pid
	for signal in INT TERM HUP KILL; do
		rm -f "$TEMP/up.log"
		setsid ddb up --in-memory --port 0 >"$TEMP/up.log" 3>&- &
		pid=$!
		wait_for is_ready
		kill -s "$signal" -- "-$pid"
		if [ "$signal" = KILL ]; then wait_for nothing_is_left; else wait "$pid"; fi
		nothing_is_left
	done
}

@test "memory: nothing is left after a start that fails" {
	expect_death 'node-. exit 9'
	run -2 ddb up --in-memory --port 0 --credentials "$TEMP/missing"
	nothing_is_left
	DDB_FAULT=wal.write:EIO run -9 ddb up -d --in-memory --port 0 3>&-
	wait_for nothing_is_left
}

@test "memory: the next start removes an abandoned home, and nothing else" {
	local running
	up
	running=$DDB_HOME
	up
	kill_all
	cp -a "$ABANDONED" "$TMPDIR/copy"
	ln -s copy "$TMPDIR/ddb-in-memory-linked"
	mkdir "$TMPDIR/ddb-in-memory-nomark"
	if [ "$EUID" -eq 0 ]; then
		cp -a "$ABANDONED" "$TMPDIR/ddb-in-memory-others"
		chown -R nobody "$TMPDIR/ddb-in-memory-others"
	fi
	rm -f "$TMPDIR"/{copy,ddb-in-memory-others}/ddb.pid
	up
	assert [ ! -e "$ABANDONED" ]
	assert [ -f "$TMPDIR/ddb-in-memory-linked/cluster" ]
	assert [ -d "$TMPDIR/ddb-in-memory-nomark" ]
	[ "$EUID" -ne 0 ] || assert [ -f "$TMPDIR/ddb-in-memory-others/cluster" ]
	ddb status -q --home "$running"
}

@test "memory: an abandoned home is not opened again, nor a copy, and a removed one is not made anew" {
	up
	kill_all
	rm "$ABANDONED/ddb.pid"
	cp -a "$ABANDONED" "$TEMP/copy"
	run -2 ddb up --port 0 --home "$TEMP/copy"
	assert_output --partial 'belongs to a run of `ddb up --in-memory`'
	run -2 ddb-node --home "$ABANDONED" --node a
	assert_output --partial 'was never synced'
	rm -r "$ABANDONED"
	run -2 ddb up --port 0
	run -2 ddb status
	assert_output --partial 'was in memory, and has stopped'
	nothing_is_left
}

@test "memory: a node that is killed comes back with all that it has acknowledged" {
	up
	ddb create things --key id
	seq 500 | sed 's/.*/{"id":"&"}/' | ddb load things
	kill -KILL "$(pid_of ddb-node a)"
	wait_for ddb put things '{"id":"after"}'
	assert_equal "$(ddb scan things -c)" 501
}

@test "memory: ddb env finds the only such cluster, and the other commands mention it" {
	local first
	up
	first=$DDB_HOME
	unset DDB_HOME
	run -0 ddb env
	assert_line "export DDB_HOME='$first'"
	run -2 ddb down
	assert_output --partial "a cluster runs in memory; to use that cluster, give --home $first"
	DDB_HOME=$TEMP/named run -2 ddb env
	up
	DDB_HOME='' run -2 ddb env
	ddb down
	run -0 ddb env
	assert_line "export DDB_HOME='$first'"
}

@test "memory: ddb limits says why nothing is throttled" {
	up --any-key
	run -0 ddb limits
	assert_output --partial 'not enforced: this cluster was started with --any-key or --no-throttle'
}

@test "memory: options that contradict it are refused" {
	run -2 ddb up --in-memory --home "$TEMP/home"
	assert_output --partial 'cannot be combined with --home'
	run -2 ddb up --in-memory --replicas 3
	assert_output --partial 'has one replica'
	run -2 ddb up --in-memory --new-cluster
	assert_output --partial 'runs on one host'
	nothing_is_left
}

@test "memory: streams, time to live, transactions, indexes and throttling work" {
	up --sweep 10ms
	eval "$(ddb env)"
	DDB_PORT=$(<"$DDB_HOME/port")
	export DDB_PORT
	post CreateTable '{"TableName":"things","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"n","AttributeType":"N"}],
		"GlobalSecondaryIndexes":[{"IndexName":"by-n","KeySchema":[{"AttributeName":"n","KeyType":"HASH"}],"Projection":{"ProjectionType":"ALL"}}],
		"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}'
	wait_for active things
	run -0 post TransactWriteItems '{"TransactItems":[{"Put":{"TableName":"things","Item":{"id":{"S":"kept"},"n":{"N":"1"}}}},
		{"Put":{"TableName":"things","Item":{"id":{"S":"old"},"until":{"N":"'$((EPOCHSECONDS - 60))'"}}}}]}'
	assert_output '{}'
	ddb ttl things until
	wait_for sh -c '[ "$(ddb scan things -c)" = 1 ]'
	wait_for sh -c 'ddb query things 1 --index by-n | grep kept'
	wait_for sh -c 'ddb tail things --from start --once | grep REMOVE'
	ddb create small --key id --provisioned 1:1
	wait_for is_throttled small
}

# bats test_tags=long
@test "memory: several regions replicate a table, and one of them can be stopped and started" {
	up --regions us-east-1,eu-west-1
	ddb create things --key id
	ddb replica things add eu-west-1
	ddb down --region eu-west-1
	ddb put things '{"id":"a"}'
	ddb up --region eu-west-1 3>&-
	wait_for ddb --region eu-west-1 get things a
	ddb status --json --region eu-west-1 | jq -e .in_memory
	ddb down
	nothing_is_left
}

# In a mount namespace.
fill_small_shm() {
	local item i=0
	mount -t tmpfs -o size=64m none /dev/shm
	mount -t tmpfs -o size=2g none /tmp
	trap 'ddb down' EXIT
	TMPDIR='' up
	[[ $DDB_HOME == /tmp/ddb-in-memory-* ]]
	ddb down
	TMPDIR=/dev/shm up
	ddb create kept --key id
	ddb put kept '{"id":"before"}'
	ddb create things --key id
	item=$(head -c 75000 /dev/urandom | base64 -w0)
	while ddb put things "{\"id\":\"$((i += 1))\",\"v\":\"$item\"}" --timeout 3s 2>"$TEMP/why"; do :; done
	echo "full after $i items"
	[ "$i" -gt 150 ]
	grep 'disk' "$TEMP/why"
	ddb get things 1 >/dev/null
	ddb drop things --yes
	wait_for ddb put kept '{"id":"after"}' --timeout 2s
	cp "$DDB_HOME/log/ddb.log" "$TEMP"
}

# bats test_tags=long
@test "memory: a small /dev/shm is avoided; if TMPDIR names it, it fills up like a disk" {
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	[[ $TEMP != /tmp/* && $DDB_ROOT != /tmp/* ]] || skip "hides /tmp"
	export WAIT_SECONDS
	export -f fill_small_shm up wait_for
	run -0 unshare -m bash -ec fill_small_shm
	run -1 grep 'ended with code\|killed by signal' "$TEMP/ddb.log"
}
