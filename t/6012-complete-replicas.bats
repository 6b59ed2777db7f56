#!/usr/bin/env bats
# Nodes are replaced and restarted, and neither streams nor the archive lose anything.
load helpers

teardown() {
	[ -z "${FOLLOWER:-}" ] || kill -CONT "$FOLLOWER" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# So many writes of 300 KB.
write() { # NUMBER
	local i
	for ((i = 0; i < $1; i++)); do
		printf '{"id":"1","n":%d,"pad":"%0300000d"}\n' "$i" 0 | ddb put notes -
	done
}

has_records() { # NUMBER
	[ "$(ddb tail notes --from start --once | wc -l)" -eq "$1" ]
}

start_with_stream() { # [OPTION...]
	expect_faults
	cluster_start "$@"
	ddb create notes --key id
	ddb tail notes --enable --once
}

kill_nodes() { # NODE...
	local node pids=()
	for node; do
		pids+=("$(pid_of ddb-node "$node")")
	done
	kill -KILL "${pids[@]}"
}

has_snapshot() {
	[ -n "$(ddb-archive list notes --snapshots)" ] && ! pgrep -f -- "ddb-archive push .*$DDB_HOME.* -- notes"
}

stall_archive() {
	ddb recovery notes on
	wait_for has_snapshot
	FOLLOWER=$(pgrep -P "$(pgrep -P "$(<"$DDB_HOME/ddb.pid")" ddb-archive)" -f "push.*--follow")
	kill -STOP "$FOLLOWER"
}

has_no_gap() {
	ddb-archive push notes
	run -0 ddb-archive list notes --gaps
	refute_output
}

waits_for_archive() { # NODE
	ddb status 2>&1 | grep "the drain of node $1 waits: the archive has yet to store .* --force"
}

has_event() { # PATTERN
	ddb events | grep "$1"
}

@test "complete replicas: --force is only for a drain" {
	run -2 ddb node remove a --force
	assert_output --partial '--force is for drain'
	run -2 ddb node drain a --force --cancel
	assert_output --partial 'without --cancel'
}

# bats test_tags=long
@test "complete replicas: a stream outlives the drain of all nodes at once, and a crash of the new ones" {
	local node
	start_with_stream
	write 60
	for node in a b c; do
		ddb node add "new-$node" --zone "zone-$node"
		ddb node drain "$node" --no-wait
	done
	for node in a b c; do
		ddb node drain "$node"
	done
	kill_nodes new-a new-b new-c
	wait_for has_records 60
	wait_for ddb status -q
}

# bats test_tags=long
@test "complete replicas: the only replica moves with its stream, and waits for the archive" {
	start_with_stream --replicas 1
	stall_archive
	write 30
	ddb node add d --zone zone-a
	ddb node drain a --no-wait
	wait_for waits_for_archive a
	run -1 ddb node remove a
	ddb put notes '{"id":"2"}'
	kill -CONT "$FOLLOWER"
	ddb node drain a
	kill_nodes d
	wait_for has_records 31
	has_no_gap
}

# bats test_tags=long
@test "complete replicas: a drain that waits for the archive can be forced, also across a restart of autoadmin" {
	start_with_stream
	stall_archive
	write 3
	ddb node add d --zone zone-a
	ddb node drain a --no-wait
	wait_for waits_for_archive a
	ddb status --json | jq -e 'any(.cluster.tables[].partitions[].replicas[]; .node == "d" and .lacks == "unarchived log")'
	ddb node drain a --force --no-wait
	kill -KILL "$(pid_of ddb-autoadmin)"
	timeout "$WAIT_SECONDS" ddb node drain a
	ddb node remove a
	has_records 3
}

# bats test_tags=long
@test "complete replicas: nodes that restart while the archive stalls keep their logs" {
	temp_dir
	little_log
	start_with_stream
	stall_archive
	write 1
	kill_nodes a b c
	wait_for ddb put notes '{"id":"2"}'
	write 80
	kill -CONT "$FOLLOWER"
	has_no_gap
}

# bats test_tags=long
@test "complete replicas: records that are lost all the same are an error, an event and a trouble" {
	local run
	start_with_stream --replicas 1
	ddb put notes '{"id":"only-in-the-stream"}'
	ddb del notes only-in-the-stream
	wait_for has_records 2
	ddb down
	run=$(grep -rl only-in-the-stream "$DDB_HOME/node-a/store" | sort | head -n 1)
	rm "$run"
	ddb up -d --port "$DDB_PORT" 3>&- >/dev/null
	wait_for has_event 'the stream of table notes has lost records'
	run ! ddb status
	assert_output --partial 'the stream of table notes has lost records'
	run ! ddb tail notes --from start --once
	assert_output --partial 'no longer has the changes'
	ddb tail notes --once
}

# bats test_tags=long
@test "complete replicas: records that are trimmed for lack of space are an event" {
	temp_dir
	daemon_options ddb-node --stream-bytes 1M
	cluster_start --replicas 1
	ddb create notes --key id
	ddb tail notes --enable --once
	write 10
	wait_for has_event 'node a has trimmed records of streams before they expired'
}

# bats test_tags=long
@test "complete replicas: a crash just after a split loses no record, and reports no loss" {
	start_with_stream --replicas 1
	ddb split notes --at 1
	seq -f '{"id":"%g"}' 100 | ddb load notes
	kill_nodes a
	wait_for has_records 100
	wait_for eval "ddb status --json | jq -e 'all(.cluster.tables[].partitions[].replicas[]; .lacks == null)'"
	has_records 100
	refute has_event 'has lost records'
}
