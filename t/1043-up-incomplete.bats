#!/usr/bin/env bats
# A start that lacks some processes stays up if it has a quorum.
load bash/helpers

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home
	mkdir "$TEMP/bin"
	cp "$DDB_TEST_BIN"/ddb{,-up} "$TEMP/bin"
	ln -s "$DDB_TEST_BIN"/ddb-{admin,memds,autoadmin,router,archive,gac,relay} "$TEMP/bin"
	# A node first runs the shell commands in HOME/before-NODE.
	cat >"$TEMP/bin/ddb-node" <<-END
		#!/bin/sh
		[ ! -e "\$2/before-\$8" ] || . "\$2/before-\$8"
		exec "$DDB_TEST_BIN/ddb-node" "\$@"
	END
	chmod +x "$TEMP/bin/ddb-node"
	PATH=$TEMP/bin:$PATH
}

has_served() { # OPTION...
	ddb up -d --port 0 "$@" 3>&-
	ddb create things --key id
	ddb down
}

# A busy machine may need more time for the other processes.
starts_without() { # NODE
	local time
	for time in 4s 15s 60s; do
		run -4 ddb up -d --port 0 --wait $time
		[[ $output != *"$1 did not start"* ]] || return 0
	done
	return 1
}

is_down() {
	flock -n "$DDB_HOME/ddb.pid" true
}

@test "incomplete start: two nodes stay up, the exit code is the third's, and it joins when it is mended" {
	has_served
	echo 'echo the cause; exit 6' >"$DDB_HOME/before-b"
	run -6 ddb up -d --port 0
	assert_line 'the cause'
	assert_output --partial 'node-b did not start, but the other processes keep running'
	ddb put things '{"id":"1"}'
	run -1 ddb status
	rm "$DDB_HOME/before-b"
	wait_for ddb status -q
}

@test "incomplete start: a node that keeps failing gives 4" {
	has_served
	echo 'echo the cause; exit 9' >"$DDB_HOME/before-a"
	starts_without node-a
	assert_line 'the cause'
	ddb put things '{"id":"1"}'
}

# bats test_tags=long
@test "incomplete start: a node that fails for over ten seconds and then starts gives 0" {
	has_served
	echo 'exit 9' >"$DDB_HOME/before-a"
	ddb up -d --port 0 &>"$TEMP/out" 3>&- &
	pid=$!
	wait_for -t 40 awk '/waiting for node-a/ { n++ } END { exit n < 2 }' "$TEMP/out"
	rm "$DDB_HOME/before-a"
	wait "$pid"
}

@test "incomplete start: a deleted manifest is not taken for a store of an earlier version" {
	has_served
	rm "$DDB_HOME"/node-a/store/*.db
	run -0 ddb up -d --port 0
	refute_output --partial 'earlier version'
}

start_on_a_full_disk() {
	mount -t tmpfs -o size=400m none "$DDB_HOME"
	trap 'ddb down' EXIT
	has_served
	refute cp /dev/zero "$DDB_HOME/filler"
	ddb up -d --port 0
	ddb scan things
	ddb drop things --yes
}

@test "incomplete start: a disk that is full to the last byte gives up the reserves" {
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	mkdir "$DDB_HOME"
	export -f start_on_a_full_disk has_served refute
	run unshare -m bash -ec start_on_a_full_disk 3>&-
	assert_success
	assert_output --partial "the reserve file $DDB_HOME/node-a/reserve was deleted"
}

@test "incomplete start: a node that hangs gives 4 after --wait" {
	has_served
	echo 'exec tail -f /dev/null' >"$DDB_HOME/before-c"
	starts_without node-c
	ddb put things '{"id":"1"}'
}

@test "incomplete start: in the foreground it serves, and ends with 0 after a signal" {
	has_served
	echo 'exit 2' >"$DDB_HOME/before-a"
	ddb up --port 0 &>"$TEMP/out" 3>&- &
	pid=$!
	wait_for grep -q 'node-a did not start' "$TEMP/out"
	ddb put things '{"id":"1"}'
	kill "$pid"
	wait "$pid"
}

@test "incomplete start: without a quorum nothing stays" {
	has_served
	echo 'exit 2' | tee "$DDB_HOME"/before-{a,c}
	run -2 ddb up -d --port 0
	is_down
	echo 'echo the cause; exit 9' | tee "$DDB_HOME"/before-{a,c}
	run -4 ddb up -d --port 0 --wait 2s
	assert_line 'the cause'
	is_down
}

@test "incomplete start: the first start needs all nodes" {
	mkdir "$DDB_HOME"
	echo 'exit 2' >"$DDB_HOME/before-a"
	run -2 ddb up -d --port 0
	is_down
}

@test "incomplete start: a region that lacks a node stops no region" {
	has_served --regions us-east-1,eu-west-1
	echo 'exit 2' >"$DDB_HOME/regions/eu-west-1/before-a"
	run -2 ddb up -d --port 0
	ddb put things '{"id":"1"}'
	ddb tables --region eu-west-1
	ddb down --region eu-west-1
	run -2 ddb up --region eu-west-1
	assert_output --partial 'region eu-west-1 serves without some of its processes'
	ddb tables --region eu-west-1
}

# The count is that of the node's store.
store_has_the_item() {
	ddb call DescribeTable '{"TableName":"things"}' | jq -e '.Table.ItemCount == 1' >/dev/null
}

@test "incomplete start: a lone node whose written segment was deleted keeps its store" {
	expect_death 'node-a exit 9'
	ddb up -d --port 0 --replicas 1 3>&-
	ddb create things --key id
	ddb put things '{"id":"precious"}'
	wait_for compgen -G "$DDB_HOME/node-a/wal/*02.seg"
	wait_for store_has_the_item # until then the item is only in the segment that the test deletes
	ddb down
	rm "$DDB_HOME"/node-a/wal/*01.*
	run -4 ddb up -d --port 0
	assert_output --partial 'ddb has deleted nothing'
	run "$DDB_TEST_BIN/ddb-node" --rows "$DDB_HOME/node-a/lost-1-store"
	assert_output --partial precious
}
