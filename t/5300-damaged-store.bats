#!/usr/bin/env bats
# Stores are damaged while the cluster is stopped.  The cluster must start, never answer with changed bytes, and mend each store from the
# other nodes.
load bash/helpers

ITEMS=1500

# Every node has given back the log that it began with.
collected() {
	! compgen -G "$DDB_HOME/node-*/wal/000000000001.seg" >/dev/null
}

# A table of which the nodes have given back the oldest log, so that rows cannot be made again from it.
fill_and_stop() {
	temp_dir
	little_log
	cluster_start
	ddb create items --key id:N
	for round in {1..9}; do
		seq "$ITEMS" | sed "s/.*/{\"id\":&,\"value\":\"GOODVALUE $round N&- $(printf '%01000d' 0)\"}/" >"$TEMP/items"
		ddb load items "$TEMP/items"
	done
	wait_for collected
	ddb down
}

good() { # OPTION...
	[ "$(ddb scan items "$@" | grep -c '"GOODVALUE 9 ')" -eq "$ITEMS" ]
}

# No group of the node lacks its rows, and nothing is put aside any more.
mended() { # [NODE]
	local node=${1:-a}
	! compgen -G "$DDB_HOME/node-$node/store/*.damaged" >/dev/null && ! compgen -G "$DDB_HOME/node-$node/store/left-*" >/dev/null &&
		! "$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$node.sock" 'node_status{}' | grep -q '^group_state{.* role=2 '
}

# The numbers of all items, in the order in which stores have them.
in_order() {
	ddb-node --rows "$DDB_HOME/node-a/store" | jq -r 'select(.item.value) | .key + " " + .item.id.N' | sort | cut -d ' ' -f 2
}

hurt() { # NODE ITEM: change the bytes of an item on the disk
	grep -q "N$2-" "$DDB_HOME/node-$1"/store/*.run
	sed -i "s/N$2-/X$2-/g" "$DDB_HOME/node-$1"/store/*.run
}

# Only reads that follow each other quickly go to other replicas than the leader.
a_meets_damage() {
	seq 8 | xargs -P 8 -I{} ddb scan items --eventual >>"$TEMP/scanned"
	grep -q 'a block is damaged; the file is put aside' "$DDB_HOME"/log/node-a.log
}

@test "changed bytes in a store are never answered, and are mended" {
	expect_faults
	fill_and_stop
	grep -q GOODVALUE "$DDB_HOME"/node-a/store/*
	sed -i s/GOODVALUE/BAD_VALUE/g "$DDB_HOME"/node-a/store/*
	ddb up -d --port "$DDB_PORT" 3>&-
	for _ in $(seq 10); do
		run -0 ddb scan items --eventual
		refute_output --partial BAD_VALUE
		good
	done
	wait_for a_meets_damage
	refute grep -q BAD_VALUE "$TEMP/scanned"
	wait_for mended
	good
}

# bats test_tags=long
@test "a store that is no database any more does not keep the cluster from starting" {
	expect_faults
	fill_and_stop
	for f in "$DDB_HOME"/node-a/store/*.run; do
		head -c 65536 /dev/zero | tr '\0' x >"$f"
	done
	ddb up -d --port "$DDB_PORT" 3>&-
	good
	wait_for mended
	good
	ddb put items '{"id":0,"value":"new"}'
	assert_equal "$(ddb get items 0 | jq -r .value)" new
}

# bats test_tags=long
@test "each node has lost other rows, and all of them come back" {
	local id node
	expect_faults
	fill_and_stop
	mapfile -t id < <(in_order)
	assert_equal "${#id[@]}" "$ITEMS"
	# In different blocks of one partition: whoever leads it meets the damage.
	hurt a "${id[50]}"
	hurt b "${id[150]}"
	hurt c "${id[250]}"
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for good
	for node in a b c; do
		wait_for mended "$node"
		grep -q 'is damaged; the file is put aside' "$DDB_HOME/log/node-$node.log"
	done
	grep -q 'every replica has lost rows' "$DDB_HOME"/log/node-{a,b,c}.log
	good
	ddb put items '{"id":0,"value":"new"}'
	assert_equal "$(ddb get items 0 | jq -r .value)" new
}

# bats test_tags=long
@test "a row that no node has whole is told, and its table comes from the archive" {
	local id node
	expect_faults
	fill_and_stop
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb backup items
	ddb down
	mapfile -t id < <(in_order)
	for node in a b c; do
		hurt "$node" "${id[150]}"
	done
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb scan items >/dev/null 2>&1 || true
	wait_for grep -q 'are damaged on every replica' "$DDB_HOME"/log/node-{a,b,c}.log
	wait_for ddb-archive restore --offline items --as again
	assert_equal "$(ddb scan again | grep -c '"GOODVALUE 9 ')" "$ITEMS"
}

@test "a check of a directory that is no store fails, and says what to name" {
	run ddb-node --check "$BATS_TEST_TMPDIR"
	assert_failure 2
	assert_output --partial 'is no store, so nothing was checked'
}
