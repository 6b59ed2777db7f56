#!/usr/bin/env bats
# Nodes are replaced and restarted, and neither streams nor the archive lose anything.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/damage
load bash/versions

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

follower() {
	pgrep -P "$(pgrep -P "$(<"$DDB_HOME/ddb.pid")" ddb-archive)" -f "push.*--follow"
}

stall_archive() {
	ddb recovery notes on
	wait_for has_snapshot
	wait_for follower
	FOLLOWER=$(follower)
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
	has_output -G "$1" ddb events
}

has_note() { # PATTERN
	ddb status 2>&1 | grep "note: .*$1"
}

# From its next start on the program is the released one, of level 8, if its arguments match the pattern.
use_released() { # PROGRAM PATTERN
	need_release
	daemon_options "$1"
	sed -i "1a case \"\$* \" in $2) exec '$OLD/$1' \"\$@\" ;; esac" "$TEMP/with-options/$1"
}

# The only replica loses its change log, and no item.  Its log is trimmed, or the records would be made again from that.
lose_records() { # [COMMAND...], which runs before
	ddb put notes '{"id":"only-in-the-stream"}'
	ddb del notes only-in-the-stream
	wait_for has_records 2
	ddb create filler --key id
	printf '{"id":"%d","pad":"%0300000d"}\n' {1..40}{,} | ddb load filler
	wait_for test ! -e "$DDB_HOME/node-a/wal/000000000001.seg"
	"$@"
	ddb down
	rm "$(grep -rl only-in-the-stream "$DDB_HOME/node-a/store" | sort | head -n 1)"
	ddb up -d --port "$DDB_PORT" 3>&- >/dev/null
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
	wait_for has_note 'the drain of node a waits: the archive'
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

# Those of the partition that was written.
replicas_of_notes() { # FILTER
	ddb status --json | jq -e ".cluster.tables[] | select(.name == \"notes\").partitions[] | select(.items > 0).replicas | $1"
}

# bats test_tags=long
@test "complete replicas: the archive reads from a former member what no member has any more" {
	local node
	little_log
	start_with_stream
	write 60 # so that a new member gets a snapshot, and not the whole log
	wait_for replicas_of_notes 'all(.log_begins > 1)'
	stall_archive
	write 3
	ddb node add d --zone zone-a
	ddb node drain a --no-wait
	wait_for replicas_of_notes 'any(.node == "a" and .voting == false)'
	for node in b c; do
		wipe_node "$node"
		wait_for replicas_of_notes "any(.node == \"$node\" and .voting != false and .lacks == \"unarchived log\")"
		wait_for ddb status -q
	done
	run -1 ddb node safe a
	assert_output --partial 'lacks the unarchived log'
	kill -CONT "$FOLLOWER"
	has_no_gap
	ddb node drain a
}

# The stalled archive makes the former member keep its replica.
# bats test_tags=long
@test "complete replicas: a former member supplies the records that are damaged on all members" {
	local node place
	little_log
	start_with_stream
	ddb put notes '{"id":"1","mark":"5f3a9c1e7b"}'
	write 60
	wait_for replicas_of_notes 'all(.log_begins > 1)'
	stall_archive
	write 3
	ddb node add d --zone zone-a
	ddb node drain a --no-wait
	wait_for replicas_of_notes 'any(.node == "a" and .voting == false)'
	wait_for replicas_of_notes 'any(.node == "d" and .lacks == "unarchived log")'
	for node in b c d; do
		place=$(grep -Habo -m 1 5f3a9c1e7b "$DDB_HOME/node-$node"/store/*.run | head -n 1)
		flip_bit "${place%%:*}" "$(cut -d : -f 2 <<<"$place")"
	done
	kill_nodes b c d
	for node in b c d; do
		wait_for eval "has_records 64; grep 'repaired, with [1-9]' '$DDB_HOME/log/node-$node.log'"
	done
	wait_for has_records 64
	refute has_event 'has lost records'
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
	little_log
	start_with_stream --replicas 1
	lose_records
	wait_for has_event 'the stream of table notes has lost records'
	run ! ddb status
	assert_output --partial 'the stream of table notes has lost records'
	run -8 ddb tail notes --from start --once
	assert_output --partial 'has lost some changes of the stream'
	ddb tail notes --once
	ddb put notes '{"id":"after-the-loss"}'
	run -8 timeout "$WAIT_SECONDS" ddb-trigger notes --checkpoint "$TEMP/checkpoint" --starting-position TRIM_HORIZON --once -- cat
	assert_output --regexp 'may be LOST.*after-the-loss'
}

# bats test_tags=long
@test "complete replicas: records that are trimmed for lack of space are an event and a note" {
	temp_dir
	expect_faults
	cluster_start --stream-bytes 1M --replicas 1
	ddb create notes --key id
	ddb tail notes --enable --once
	write 10
	wait_for has_event 'node a has trimmed records of streams before they expired'
	kill -KILL "$(pid_of ddb-autoadmin)"
	wait_for has_note 'latest loss .*node a has trimmed records'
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

# bats test_tags=long
@test "complete replicas: a released router reads a stream, and refuses to pass over lost records" {
	use_released ddb-router '*'
	little_log
	start_with_stream --replicas 1 --format-level 8
	lose_records
	wait_for has_event 'the stream of table notes has lost records'
	run ! ddb tail notes --from start --once
	assert_output --partial 'no longer has the changes'
}

# bats test_tags=long
@test "complete replicas: lost records of a disabled stream are a note" {
	little_log
	start_with_stream --replicas 1
	lose_records ddb call UpdateTable '{"TableName":"notes","StreamSpecification":{"StreamEnabled":false}}'
	wait_for has_note 'a stream that has ended has lost records, of table notes'
	wait_for ddb status -q
}

# bats test_tags=long
@test "complete replicas: with a released autoadmin, a drain of streams or archived tables needs --force" {
	use_released ddb-autoadmin '*'
	expect_faults
	cluster_start --format-level 8
	ddb node balance off
	ddb create notes --key id
	ddb node add d --zone zone-a
	ddb node drain d
	mkdir "$TEMP/with-bucket" # only the command reads this copy of the cluster file
	ln -s "$DDB_HOME/run" "$TEMP/with-bucket"
	sed '$a archive s3://bucket' "$DDB_HOME/cluster" >"$TEMP/with-bucket/cluster"
	run -1 ddb node drain a --home "$TEMP/with-bucket"
	assert_output --partial 'a table has an archive'
	sed 's/^format .*/format 8/; $a isolate' "$DDB_HOME/cluster" >"$TEMP/with-bucket/cluster"
	run -1 ddb node drain a --home "$TEMP/with-bucket"
	assert_output --partial 'a table of some access key may have a stream'
	ddb recovery notes on
	ddb node drain d --cancel
	run -1 ddb node drain a
	assert_output --regexp 'a table has an archive.*upgrade ddb-autoadmin first'
	ddb recovery notes off
	ddb tail notes --enable --once
	run -1 ddb node drain a --no-wait
	assert_output --partial 'a table has a stream'
	ddb node list --json | jq -se 'length == 4 and all(.wanted == "active")'
	ddb node drain a --force
	ddb node remove a
}

# bats test_tags=long
@test "complete replicas: no drain leaves a stream on released nodes alone" {
	local node
	use_released ddb-node '*node?old-*'
	start_with_stream --format-level 8
	ddb node balance off
	write 10
	for node in a b c; do
		ddb node add "old-$node" --zone "zone-$node"
	done
	ddb node drain a
	ddb node drain b
	run -4 ddb node drain c
	assert_output --partial 'upgrade the nodes first'
	ddb node add d --zone zone-c
	ddb node drain c
	kill_nodes old-a old-b d
	wait_for has_records 10
}

# bats test_tags=long
@test "complete replicas: node safe counts the partitions of a deleted table's stream" {
	local before
	cluster_start --replicas 1
	ddb create notes --key id
	ddb tail notes --enable --once
	run -1 ddb node safe a
	before=$output
	ddb drop notes --yes
	run -1 ddb node safe a
	assert_output "$before"
}
