#!/usr/bin/env bats
# Nodes and homes that are put back from older copies, and histories that have diverged.
load bash/helpers
load bash/homes
load bash/versions

setup() {
	expect_faults
	temp_dir
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 15 "$TEMP"/*/log/{node-*,ddb}.log "$TEMP"/*.up || true
	homes_down
	cluster_teardown
}

items() { # FIRST LAST
	seq "$1" "$2" | sed 's/.*/{"id":"&"}/'
}

has_items() { # N COMMAND...
	[ "$("${@:2}" scan notes --consistent | wc -l)" -eq "$1" ]
}

says() { # TEXT COMMAND...
	"${@:2}" 2>&1 | grep -qF -- "$1"
}

# Marks move with the writes of the catalogue, so each call sees some that were told after it began.
marks() { # NODE-DIRECTORY INCARNATION
	ddb-wal cat --json --group 0 "$1/wal" 2>/dev/null | jq -s "map(select(.kind == \"mark\" and .slot == $2)) | length"
}

has_marks() { # NODE-DIRECTORY INCARNATION N
	[ "$(marks "$1" "$2")" -ge "$3" ]
}

# Returns when the first node has seen the second further on than it is now.
sees() { # NODE-DIRECTORY NODE-DIRECTORY
	local incarnation
	incarnation=$(awk '$1 == "incarnation" { print $2 }' "$2/identity")
	wait_for has_marks "$1" "$incarnation" $(($(marks "$1" "$incarnation") + 3))
}

# As a snapshot of the file system.
copy() { # NODE-DIRECTORY WHAT TO
	local pid
	pid=$(DDB_HOME=${1%/*} pid_of ddb-node "${1##*/node-}")
	kill -STOP "$pid"
	cp -a "$2" "$3" 2>/dev/null || [ -d "$3" ]
	kill -CONT "$pid"
}

put_back() { # DIRECTORY COPY
	expect_death 'node-. exit 9' # the node gives up its incarnation, and starts again
	rm -r "$1"
	mv "$2" "$1"
}

three_hosts() {
	local host
	choose_net
	at a init --addr "$NET.1" --zone a --name a --port 0 >"$TEMP/token" 2>/dev/null
	for host in b c; do
		at $host join --token-file "$TEMP/token" --addr "$NET.${NUMBER[$host]}" --zone $host --name $host --port 0
	done
	at a create notes --key id
	wait_for is_whole a
}

is_whole() { # HOST
	at "$1" status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && at "$1" status
}

hosts_up() { # HOST...
	local host pid pids=()
	for host; do
		at "$host" up -d --port 0 >"$TEMP/$host.up" 2>&1 &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
}

hosts_down() { # HOST...
	local host
	for host; do
		at "$host" down
	done
}

@test "put back: a node is recognised, keeps its files, and rejoins as a new incarnation" {
	cluster_start
	ddb create notes --key id
	copy "$DDB_HOME/node-c" "$DDB_HOME/node-c" "$TEMP/copy"
	items 1 20 | ddb load notes
	sees "$DDB_HOME/node-a" "$DDB_HOME/node-c"
	sees "$DDB_HOME/node-b" "$DDB_HOME/node-c"
	ddb down
	put_back "$DDB_HOME/node-c" "$TEMP/copy"
	ddb up -d --port "$DDB_PORT" 3>&-
	has_items 20 ddb
	wait_for says 'rejoins, with new replicas, as incarnation 4' ddb events
	says 'node c was put back from an older copy, as node' ddb events
	grep -q 'this node was restored from an older copy.*This node does not vote' "$DDB_HOME/log/node-c.log"
	ls "$DDB_HOME"/node-c/lost-3-{identity,wal,store}
	wait_for ddb status
	run -1 says 'disk of node c' ddb events
}

# bats test_tags=long
@test "put back: all nodes from copies of different times go on with the newest, and none is replaced" {
	local node n=0
	cluster_start
	ddb create notes --key id
	for node in a b c; do
		n=$((n + 5))
		items $((n - 4)) $n | ddb load notes
		sees "$DDB_HOME/node-c" "$DDB_HOME/node-a"
		sees "$DDB_HOME/node-c" "$DDB_HOME/node-b"
		copy "$DDB_HOME/node-$node" "$DDB_HOME/node-$node" "$TEMP/copy-$node"
	done
	items 16 20 | ddb load notes
	ddb down
	for node in a b c; do
		put_back "$DDB_HOME/node-$node" "$TEMP/copy-$node"
	done
	ddb up -d --port "$DDB_PORT" 3>&-
	has_items 15 ddb
	wait_for says 'node a goes on from an older copy' ddb events
	wait_for says 'node b goes on from an older copy' ddb events
	wait_for ddb status
	run -0 ddb-scrub run
	run -2 ls "$DDB_HOME"/node-*/lost-*
}

# bats test_tags=long
@test "put back: of six nodes from copies of different times, none leaves while a partition needs it" {
	local dir dirs
	cluster_start --nodes 2
	ddb create notes --key id
	items 1 40 | ddb load notes
	dirs=("$DDB_HOME"/node-*)
	for dir in "${dirs[@]}"; do
		copy "$dir" "$dir" "$TEMP/${dir##*/}"
		ddb bench --table other --workload w --items 100 --duration 1 >/dev/null 3>&-
	done
	ddb down
	for dir in "${dirs[@]}"; do
		put_back "$dir" "$TEMP/${dir##*/}"
	done
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for says 'from an older copy' ddb events
	wait_for eval 'ddb status --json | jq -e ".cluster.redundancy.short == 0" && ddb status'
	has_items 40 ddb
	wait_for ddb-scrub run
}

# bats test_tags=long
@test "put back: without a quorum the hosts stay up and say why, until the operator accepts the loss" {
	three_hosts
	copy "$TEMP/c/node-c" "$TEMP/c" "$TEMP/copy"
	sees "$TEMP/b/node-b" "$TEMP/c/node-c"
	hosts_down b
	items 1 20 | at a load notes
	hosts_down a c
	put_back "$TEMP/c" "$TEMP/copy"
	hosts_up b c
	grep -q 'node c was put back from an older copy, and does not vote' "$TEMP/c.up"
	grep -q 'node b has a peer that runs from an older copy' "$TEMP/b.up"
	run ! at c status
	assert_output --partial 'node c was put back from an older copy'
	assert_output --partial 'tables: unknown until an autoadmin is active'
	touch "$TEMP/c/node-c/resume"
	wait_for has_items 0 at b
	wait_for at b put notes '{"id":"new"}'
	[ ! -e "$TEMP/c/node-c/resume" ]
	wait_for says 'node c goes on from an older copy' at b events
}

# bats test_tags=long
@test "diverged: status fails until the operator has decided, and the manual's commands bring the writes back" {
	local group
	three_hosts
	hosts_down b
	copy "$TEMP/c/node-c" "$TEMP/c" "$TEMP/copy"
	items 1 20 | at a load notes
	sees "$TEMP/a/node-a" "$TEMP/c/node-c"
	hosts_down a c
	put_back "$TEMP/c" "$TEMP/copy"
	hosts_up b c
	at b put notes '{"id":"other"}'
	hosts_up a
	wait_for test -e "$TEMP/a/node-a/diverged-1"
	wait_for compgen -G "$TEMP/c/node-c/lost-*-wal"
	wait_for eval 'at a status --json | jq -e ".cluster.redundancy.short == 0 and (.troubles | length) == 1"'
	run ! at b status
	assert_output --partial "the history of node a has diverged from the cluster's"
	has_items 1 at a
	hosts_down a
	hosts_up a
	wait_for says 'then remove node-a/diverged-1' at a status

	group=$(at a status --json | jq '.cluster.tables[] | select(.name == "notes") | .partitions[].group' | paste -sd,)
	cd "$TEMP/a/node-a"
	assert_equal "$(ddb-node --rows lost-1-wal | jq -c "select(IN(.group; $group)) | .item" | sort -u | wc -l)" 20
	{ ddb-node --rows lost-1-store; ddb-node --rows lost-1-wal; } | jq -c "select(IN(.group; $group))" >rows
	jq -scS 'group_by(.key)[] | max_by(.slot) | .item // empty' rows | sort >theirs
	at a dump notes --typed --no-schema | jq -cS . | sort >ours
	comm -23 theirs ours >missing
	assert_equal "$(comm -13 theirs ours)" '{"id":{"S":"other"}}'
	at a load notes missing --typed
	has_items 21 at b
	rm diverged-1
	wait_for at b status
}

# bats test_tags=long
@test "put back: no node is taken for a copy after a rollback and another upgrade" {
	local dir n=0
	need_release
	with "$OLD" cluster_start
	with "$OLD" ddb create notes --key id
	for dir in "$NEW" "$OLD" "$NEW"; do
		with "$OLD" ddb down
		with "$dir" ddb up -d --port "$DDB_PORT" 3>&-
		n=$((n + 5))
		items $((n - 4)) $n | with "$dir" ddb load notes
		[ "$dir" = "$OLD" ] || sees "$DDB_HOME/node-a" "$DDB_HOME/node-c"
		has_items $n with "$dir" ddb
	done
	with "$OLD" ddb-wal verify "$DDB_HOME/node-a/wal"
	wait_for ddb status
	run -1 grep -E 'put back|restored from (an )?older|diverged' "$DDB_HOME"/log/node-*.log
}
