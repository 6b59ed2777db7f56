#!/usr/bin/env bats
# ddb-archive push and restore: restores to any time, while clients write and nodes die.  t/tools/past.mjs records each write.
load bash/helpers
load bash/indexes

TURNS=${TURNS:-${SOAK:+600}}
TURNS=${TURNS:-16}
SEED=${SEED:-${SOAK:+$RANDOM}}
SEED=${SEED:-1}

past() { # VERB [OPTION...]
	node "$DDB_ROOT/t/tools/past.mjs" "$1" tab "$TEMP/history" --seed "$SEED" "${@:2}"
}

# What the archive has of the table.
archived() {
	local what
	for what in snapshots gaps segments; do
		echo "$what:"
		ddb-archive list tab "--$what" 2>&1 | tail -n 60
	done
}

teardown() {
	[ -z "${WRITER:-}" ] || kill -KILL "$WRITER" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { echo "SEED=$SEED"; archived; cluster_logs; }
	cluster_teardown
}

# The process that leads the first partition of the table that has a leader.
leader() {
	local node
	node=$(ddb status --json | jq -r '[.cluster.tables[] | select(.name == "tab").partitions[].replicas[] | select(.role == "leader").node][0]')
	pgrep -f -- "^([^ ]*/)?ddb-node --home $DDB_HOME .*--node $node( |\$)" | head -n 1
}

# So many writes since the last time.
noted() { # NUMBER
	local now
	now=$(wc -l <"$TEMP/history")
	[ "$now" -ge $((${NOTED:-0} + $1)) ] && NOTED=$now
}

# Two concurrent pushes, as from two machines.  They print nothing unless one fails or the archive has a gap.
push() {
	local other
	ddb-archive push tab >"$TEMP/pushed" 2>&1 &
	other=$!
	run -0 ddb-archive push tab
	assert_output ''
	wait "$other"
	run -0 cat "$TEMP/pushed"
	assert_output ''
}

# bats test_tags=long
@test "restore: at any time the table is as it was then, though leaders died and the cluster was stopped meanwhile" {
	local pid turn killed=0 from
	expect_faults
	cluster_start
	indexes create tab local-all local-some global-all global-some
	ddb ttl tab e
	node "$DDB_ROOT/t/tools/past.mjs" write tab "$TEMP/history" --seed "$SEED" >"$TEMP/written" 3>&- &
	WRITER=$!
	wait_for grep -qx writing "$TEMP/written"
	push
	from=$(date +%s%6N)
	for ((turn = 1; turn <= TURNS; turn++)); do
		push
		wait_for noted 500
		if ((turn % 4 == 0)) && pid=$(leader) && [ -n "$pid" ]; then
			kill -9 "$pid"
			killed=$((killed + 1))
		fi
		if ((turn == 6)); then
			ddb down
			cluster_start --port "$DDB_PORT"
		fi
	done
	kill -TERM "$WRITER"
	wait "$WRITER"
	WRITER=
	cat "$TEMP/written"
	[ "$killed" -ge 2 ]
	past check --from "$from" --times 20
	past check --from "$from" --as new
	run -0 indexes check new --within "$WAIT_SECONDS" --least 20
}

# bats test_tags=long
@test "restore: before, during and after splits the table is as it was then" {
	local begun times=
	cluster_start
	indexes create tab local-all local-some global-all global-some
	ddb ttl tab e
	node "$DDB_ROOT/t/tools/past.mjs" write tab "$TEMP/history" --seed "$SEED" >"$TEMP/written" 3>&- &
	WRITER=$!
	wait_for grep -qx writing "$TEMP/written"
	push
	for _ in 1 2 3 4; do
		wait_for noted 300
		until begun=$(date +%s%6N) && ddb split tab; do
			wait_for noted 50                # the largest partition may have one partition key just now
		done
		times+="$begun,$(((begun + $(date +%s%6N)) / 2)),$(date +%s%6N),"
		push
	done
	wait_for noted 300
	kill -TERM "$WRITER"
	wait "$WRITER"
	WRITER=
	push
	past check --at "${times%,}"
	past check --at "$begun" --as new
	run -0 indexes check new --within "$WAIT_SECONDS" --least 20
	ddb-archive verify tab
}

# bats test_tags=long
@test "push: the archive has no gap though all replicas of a partition move" {
	local node from
	expect_faults
	cluster_start
	indexes create tab local-all
	node "$DDB_ROOT/t/tools/past.mjs" write tab "$TEMP/history" --seed "$SEED" >"$TEMP/written" 3>&- &
	WRITER=$!
	wait_for grep -qx writing "$TEMP/written"
	ddb recovery tab on
	push
	from=$(date +%s%6N)
	for node in a b c; do
		ddb node add "new-$node" --zone "zone-$node" --no-wait
	done
	for node in a b c; do
		ddb node drain "$node" --no-wait
	done
	for node in a b c; do
		ddb node drain "$node"
	done
	wait_for noted 300
	kill -TERM "$WRITER"
	wait "$WRITER"
	WRITER=
	push
	run -0 ddb-archive list tab --gaps
	refute_output
	past check --from "$from" --times 10
	ddb-archive verify tab
}

count() { # TABLE
	ddb scan "$1" | wc -l
}

# bats test_tags=long
@test "push: what no log has any more is a gap, which is never restored over, and a new snapshot follows" {
	local before between
	temp_dir
	little_log --keep-unarchived 1M
	cluster_start
	ddb create tab --key pk:S
	ddb put tab - <<<'{"pk":"first"}'
	ddb-archive push tab
	before=$(date +%s%6N)
	run -0 ddb-archive push tab
	assert_output ''
	ddb bench -t tab -n 20000 --load -d 0 >/dev/null
	between=$(date +%s%6N)
	wait_for collected
	run -0 ddb-archive push tab
	assert_output --partial "are no longer in any node's log"
	run -0 ddb-archive restore tab --print --to-time "$before"
	assert_output '{"pk":{"S":"first"}}'
	run -8 ddb-archive restore tab --print --to-time "$between"
	run -8 ddb-archive restore tab --print --to-time 2001-01-01
	assert_output --partial 'is before the earliest restorable time, 20'
	run -8 ddb-archive restore tab --as early --to-time 2001-01-01
	assert_output --partial 'is before the earliest restorable time, 20'
	run -0 ddb-archive restore tab --as new
	assert_equal "$(count new)" 20001
}

# Every node has deleted the beginning of its log.
collected() {
	ddb metrics | awk '/^ddb_node_log_collected_bytes_total/ { nodes++; idle += $NF == 0 } END { exit nodes == 0 || idle > 0 }'
}

# Node b or c with an empty disk has its rows from another node, and a log that begins after them.
wipe() { # NODE
	local store=$DDB_HOME/node-$1
	kill -STOP "$(<"$DDB_HOME/ddb.pid")"
	kill -9 "$(pid_of ddb-node "$1")"
	rm -r "$store"
	kill -CONT "$(<"$DDB_HOME/ddb.pid")"
	wait_for "$DDB_ROOT/t/kill/converged" "$DDB_HOME" 10
}

# bats test_tags=long
@test "push: what the log of a node may have that does not answer is no gap" {
	local a time
	expect_faults
	temp_dir
	little_log
	cluster_start
	ddb create tab --key pk:S
	ddb bench -t tab -n 20000 --load -d 0 >/dev/null
	wait_for collected
	ddb-archive push tab
	ddb put tab - <<<'{"pk":"last"}'
	time=$(date +%s%6N)
	wipe b
	wipe c
	a=$(pid_of ddb-node a)
	kill -STOP "$a"
	run -4 ddb-archive push tab
	kill -CONT "$a"
	assert_output --partial 'a replica that may have it does not respond'
	run -0 ddb-archive push tab
	assert_output ''
	[ "$(ddb-archive restore tab --print --to-time "$time" | grep -c '"last"')" -eq 1 ]
}

# bats test_tags=long
@test "push: an archive does not take the writes of a cluster that was replaced by an older copy of itself" {
	local archive
	expect_faults
	temp_dir
	archive="dir:$TEMP/archive"
	cluster_start
	ddb create tab --key pk:S
	ddb put tab - <<<'{"pk":"old"}'
	ddb down
	cp -a "$DDB_HOME" "$TEMP/copy"
	cluster_start
	ddb put tab - <<<'{"pk":"new"}'
	run -0 ddb-archive push --repo "$archive" tab
	ddb down
	rm -r "$DDB_HOME"
	mv "$TEMP/copy" "$DDB_HOME"
	cluster_start
	run -0 ddb-archive push --repo "$archive" tab
	assert_output --partial 'reset to an older copy'
	for n in 1 2 3 4 5 6 7 8 9; do ddb put tab - <<<"{\"pk\":\"other$n\"}"; done
	assert_equal "$(ddb-archive restore --repo "$archive" --print tab | jq -r .pk.S | sort | xargs)" "$(echo old other{1..9})"
	run -0 ddb-archive restore --repo "$archive" --cluster "$(sed -n 's/^cluster //p' "$DDB_HOME/cluster")" --print tab
	assert_equal "$(jq -r .pk.S <<<"$output" | sort | xargs)" 'new old'
	run -0 ddb-archive push --repo "${archive}2" tab
}

# Called where $TEMP/small is a small disk, in a mount namespace of its own.
restore_on_full_disk() {
	mount -t tmpfs -o size=300m none "$TEMP/small"
	mkdir "$DDB_HOME" "$TEMP/log" "$TEMP/archive"
	ln -s "$TEMP/log" "$TEMP/archive" "$DDB_HOME"
	DDB_FAULT=restore.fill:delay=5s ddb up -d --port 0 3>&-
	trap 'ddb down' EXIT
	eval "$(ddb env)"
	ddb create tab --key id
	ddb put tab '{"id":"1"}'
	ddb backup tab
	ddb restore tab --as copy --no-wait
	refute cat /dev/zero >"$DDB_HOME/filler"
	wait_for is_refused 'the disks are full' ddb desc copy
	refute -1 -4 ddb restore tab --as other 2>"$TEMP/why"
	grep -i 'disks are full' "$TEMP/why"
	[ "$(ddb tables)" = tab ]
}

is_refused() { # TEXT COMMAND...
	"${@:2}" 2>&1 | grep -F "$1"
}

# bats test_tags=long
@test "restore: on a full disk it fails, says so, and leaves no table" {
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	temp_dir
	mkdir "$TEMP/small"
	export -f restore_on_full_disk is_refused wait_for refute
	export DDB_HOME=$TEMP/small/home TEMP WAIT_SECONDS
	unshare -m bash -ec restore_on_full_disk
}
