#!/usr/bin/env bats
# A node dies and stays away.  Another node of its zone takes the log of its partitions within seconds, and gives it up when the node is back.
# How long it takes until each new write is on three disks again is measured for ROUNDS deaths.  20 times, with 20,000 items beside the load:
#
#	ROUNDS=20 ITEMS=20000 bats -f "three disks" t/5500-log-replicas.bats
load bash/helpers
load bash/load

ITEMS=${ITEMS:-0}                                # of 1 KB, in a table of their own
LIMIT_MS=${LIMIT_MS:-5000}

teardown() {
	supervisor_wakes
	load_teardown
}

# A cluster whose nodes are described before the first start.
nodes_start() { # "NAME ZONE"... [-- OPTION...]
	NODES=()
	temp_dir
	mkdir -p "$TEMP/home"
	printf 'format %d\ncluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604\nregion us-east-1\n' "${LEVEL:-$NEWEST_LEVEL}" >"$TEMP/home/cluster"
	while [ $# -gt 0 ] && [ "$1" != -- ]; do
		NODES+=("${1% *}")
		echo "node ${#NODES[@]} ${1% *} zone zone-${1#* } addr unix:run/node-${1% *}.sock incarnation ${#NODES[@]}" >>"$TEMP/home/cluster"
		shift
	done
	printf 'memds unix:run/memds.sock\nautoadmin unix:run/autoadmin.sock\nrouter unix:run/router.sock\n' >>"$TEMP/home/cluster"
	cluster_start "${@:2}"
}

status() {
	ddb status --json 9>&- | jq -e "$@" >/dev/null
}

# Since WELL was emptied, each partition has had a leader whose members acknowledged what was written.  NODE is dead, and a member of none.
acknowledged_by_three() { # [NODE]
	local node says group dead=0
	for node in "${!NODES[@]}"; do
		[ "${NODES[node]}" != "${1:-}" ] || dead=$((node + 1))
	done
	for node in "${NODES[@]}"; do
		[ "$node" != "${1:-}" ] || continue
		says=$("$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$node.sock" 'metrics{}' 'node_status{}' 9>&-)
		grep -q '^ddb_node_thin_groups 0$' <<<"$says" || continue
		for group in $(sed -n "/member{replica=$dead /d; s/^group_state{group=\([0-9]*\) .* leading=2 .*/\1/p" <<<"$says"); do
			WELL[group]=1
		done
	done
	[ ${#WELL[@]} -eq "$PARTITIONS" ]
}

partitions() { # FILTER
	status "[.cluster.catalogue, .cluster.tables[].partitions[]] | $1"
}

no_log_replicas() {
	partitions 'all(.[].replicas[]; .role != "log")'
}

# Three replicas of each partition that are up, all with rows, and a leader.
whole() {
	partitions 'all(.replicas | map(select(.up).role) | length == 3 and index("log") == null and index("leader") != null)'
}

ready() {
	PARTITIONS=$(ddb status --json 9>&- | jq '[.cluster.catalogue, .cluster.tables[].partitions[]] | length')
	WELL=()
	wait_for acknowledged_by_three
}

# Nobody starts a dead process again.
supervisor_sleeps() {
	SUPERVISOR=$(<"$DDB_HOME/ddb.pid")
	kill -STOP "$SUPERVISOR"
}

supervisor_wakes() {
	[ -z "${SUPERVISOR:-}" ] || kill -CONT "$SUPERVISOR" 2>/dev/null || true
	SUPERVISOR=
}

# MS: how long it takes until all that is written is on three disks again.
dies() { # NODE
	local began
	WELL=()
	began=$(now_ms)
	kill -9 "$(pid_of ddb-node "$1")"
	wait_for acknowledged_by_three "$1"
	MS=$(($(now_ms) - began))
}

# bats test_tags=figure,long
@test "log replicas: after kill -9 of a node under load, three disks have each new write again" {
	local took=() round rounds=${ROUNDS:-3}
	expect_faults
	LEVEL=1 nodes_start "a a" "b b" "c c" "d a" "e b" "f c"
	[ "$ITEMS" -eq 0 ] || ddb bench --load --items "$ITEMS" --duration 0 >/dev/null
	load_begin
	# Versions that cannot read such a log refuse the home, and do not get as far as that.
	wait_for grep -qx 'format 2' "$DDB_HOME/cluster"
	for ((round = 0; round < rounds; round++)); do
		ready
		supervisor_sleeps
		dies "${NODES[round % 6]}"
		took+=("$MS")
		refute no_log_replicas
		ddb status 9>&- | grep -q 'LOG REPLICAS'
		# It is back: its replicas take their places again, and the others leave.
		supervisor_wakes
		wait_for whole
	done
	load_end
	figure 'each new write is on three disks again' "$LIMIT_MS" "${took[@]}"
}

@test "log replicas: the only one that has the newest writes gives them to the next leader" {
	local round
	expect_faults
	nodes_start "a a" "b b" "c c" "d a"
	ddb create marks --key id:S >/dev/null
	load_begin
	for ((round = 1; round <= ${ROUNDS:-1}; round++)); do
		ready
		supervisor_sleeps
		dies a
		partitions 'any(.[].replicas[]; .role == "log")'
		# b misses what is written now, and c, which has it, dies.
		PAUSED=$(pid_of ddb-node b)
		kill -STOP "$PAUSED"
		seq $((100 * round)) | jq -c '{ id: tostring }' | ddb load marks 9>&- >/dev/null
		kill -9 "$(pid_of ddb-node c)"
		kill -CONT "$PAUSED"
		[ "$(ddb scan marks --consistent --count 9>&-)" -eq $((100 * round)) ]
		supervisor_wakes
		wait_for whole
	done
	load_end
}

# bats test_tags=long
@test "log replicas: --rows warns of them, and succeeds for the store, which lacks nothing" {
	local node
	nodes_start "a a" "b b" "c c" "d a"
	ddb node balance off
	ddb create marks --key id:S >/dev/null
	seq 100 | jq -c '{ id: tostring }' | ddb load marks 9>&- >/dev/null
	ready
	supervisor_sleeps
	dies a
	seq 101 200 | jq -c '{ id: tostring }' | ddb load marks 9>&- >/dev/null
	wait_for partitions 'any(.[].replicas[]; .role == "log")'
	node=$(pid_of ddb-node d)
	kill -9 "$node"
	wait_for is_dead "$node"
	run -0 --separate-stderr ddb-node --rows "$DDB_HOME/node-d/store"
	assert_regex "$stderr" 'this node is a log replica'
	run -9 ddb-node --rows "$DDB_HOME/node-d"
}

# bats test_tags=long
@test "log replicas: one becomes an ordinary replica when nobody comes back" {
	expect_faults
	nodes_start "a a" "b b" "c c" "d a" -- --replace-after 2s
	load_begin
	ready
	supervisor_sleeps
	dies a
	wait_for whole
	grep 'log replica 4 replaces 1' "$DDB_HOME/log/autoadmin.log"
	grep 'storage replica 4 replaces 4' "$DDB_HOME/log/autoadmin.log"
	supervisor_wakes
	wait_for partitions 'any(.[].replicas[]; .node == "a" and .up)'
	wait_for whole
	load_end
}
