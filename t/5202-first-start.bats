#!/usr/bin/env bats
# A node that is killed during its first start has lost nothing, and its next start must not say otherwise.
load bash/helpers

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# From now on, a node that finds the file $TEMP/fault takes it as DDB_FAULT for one start.
take_faults_from_file() {
	daemon_options ddb-node
	sed -i "1a if DDB_FAULT=\$(cat '$TEMP/fault' 2>/dev/null); then export DDB_FAULT; rm '$TEMP/fault'; fi" "$TEMP/with-options/ddb-node"
}

serves() { # NODE
	grep 'serves as incarnation' "$DDB_HOME/log/node-$1.log"
}

# A thread creates the log's first segment.  The delay makes it lose the race against the main thread.
survives_kill_at() { # SITE
	local node=${1/./-}
	echo "$1:kill,wal.create:delay=200ms" >"$TEMP/fault"
	ddb node add "$node" --zone zone-a
	wait_for grep "fault $1: kill" "$DDB_HOME/log/node-$node.log"
	wait_for serves "$node"
	run -0 ls "$DDB_HOME/node-$node"
	assert_line identity
	refute_line --regexp '^(lost-|new$)'
	run -1 grep -E 'is gone|wiped|abandons|gives up' "$DDB_HOME/log/node-$node.log"
}

begin() {
	expect_faults
	take_faults_from_file
	cluster_start --replicas 1
	ddb node balance off
}

@test "first start: a node that is killed right after it has marked its identity as used keeps its files" {
	begin
	survives_kill_at node.used
}

# bats test_tags=long
@test "first start: a node that is killed at any earlier step keeps its files" {
	local site
	begin
	for site in node.{admitted,joined} store.commit wal.{create,allocate,write,sync,rename,dirsync} node.opened; do
		survives_kill_at "$site"
	done
}
