#!/usr/bin/env bats
# Stores are damaged while the cluster is stopped.  The cluster must start, never answer with changed bytes, and mend each store from the
# other nodes.
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/damage
load bash/versions

ITEMS=1500

# Every node has given back the log that it began with.
collected() {
	! compgen -G "$DDB_HOME/node-*/wal/000000000001.seg" >/dev/null
}

# For each number of an item, a mark by which to find it in a run.  Marks have little in common, so compression leaves them whole.
marks() {
	awk '{ printf "%07x\n", $1 * 165902235 % 268435456 }'
}

# A table of which the nodes have given back the oldest log, so that rows cannot be made again from it.
fill_and_stop() { # [OPTION...]
	temp_dir
	little_log
	cluster_start "$@"
	ddb create items --key id:N
	for round in {1..9}; do
		seq "$ITEMS" | marks |
			awk -v round="$round" '{ printf "{\"id\":%d,\"value\":\"GOODVALUE %d %d-%s-%d %01000d\"}\n", NR, round, NR, $0, NR, 0 }' >"$TEMP/items"
		ddb load items "$TEMP/items"
	done
	wait_for collected
	if [[ $* == *'--replicas 1'* ]]; then wait_for stores_are_idle; else wait_for stores_have_all; fi
	ddb down
}

good() { # OPTION...
	[ "$(ddb scan items "$@" | grep -c '"GOODVALUE 9 ')" -eq "$ITEMS" ]
}

# No group of the node lacks its rows, and nothing is put aside any more.
mended() { # [NODE]
	local node=${1:-a}
	! compgen -G "$DDB_HOME/node-$node/store/*.damaged" >/dev/null && ! compgen -G "$DDB_HOME/node-$node/store/left-*" >/dev/null &&
		refute has_output -E '^group_state\{.* (role=2 |damage=[12])' \
			"$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$node.sock" 'node_status{}'
}

# The numbers of all items, in the order in which stores have them.
in_order() {
	ddb-node --rows "$DDB_HOME/node-a/store" | jq -r 'select(.item.value) | .key + " " + .item.id.N' | sort | cut -d ' ' -f 2
}

hurt() { # NODE ITEM: change the bytes of an item on the disk
	sed -i "s/$(marks <<<"$2")/DAMAGED/g" "$DDB_HOME/node-$1"/store/*.run
	run -1 ddb-node --check "$DDB_HOME/node-$1/store"
}

node_metric() { # NODE NAME
	"$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$1.sock" 'metrics{}' | awk -v name="$2" '$1 == name { print $2 }'
}

a_has_applied() {
	[ "$(node_metric a ddb_node_unapplied_entries)" = 0 ]
}

has_repaired() { # NODE
	[ "$(node_metric "$1" ddb_node_repairs_total)" -gt 0 ]
}

# Since the second start of the cluster.
no_node_has_ended() {
	assert_equal "$(grep -hc 'serves as incarnation' "$DDB_HOME"/log/node-?.log | sort -u)" 2
}

has_event() { # PATTERN
	ddb events | grep "$1"
}

status_says() { # PATTERN
	! ddb status >"$TEMP/status" 2>&1 && grep "$1" "$TEMP/status"
}

# One item is lost, and those in other blocks of its partition serve.
only_its_block_fails() { # ITEM OTHER-ITEM
	run ddb get items "$1"
	assert_failure
	assert_output --partial 'damaged on the disks of all replicas'
	wait_for status_says 'some items of table items are damaged on every replica'
	ddb get items "$2" | grep -q 'GOODVALUE 9 '
	ddb get items "$2" | ddb load items
}

a_bad_sector_is_repaired() { # [OPTION...]
	local run
	expect_faults
	worn_disks
	fill_and_stop "$@"
	run=$(find "$DDB_HOME/node-a/store" -name '*.run' -size +40k | sort | tail -1)
	bad_sector "$run" $(($(stat -c %s "$run") / 3))
	ddb up -d --port "$DDB_PORT" 3>&-
	good
	ddb-scrub run --level sums --limit-rate 1G || true
	wait_for has_event 'node a has repaired damage in its files, with [1-9][0-9]* bytes'
	assert [ "$(node_metric a ddb_node_repair_bytes_total)" -lt $((ITEMS * 1000 / 10)) ]
	wait_for mended
	wait_for ddb-scrub run --level sums --limit-rate 1G
	assert_file_not_exist "$run"
	no_node_has_ended
}

# Only reads that follow each other quickly go to other replicas than the leader.
a_meets_damage() {
	seq 8 | xargs -P 8 -I{} ddb scan items --eventual >>"$TEMP/scanned"
	grep -q 'its intact rows were copied to a new file' "$DDB_HOME"/log/node-a.log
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
	good
	ddb-scrub run --level sums --limit-rate 1G || true # so do the followers
	for node in a b c; do
		wait_for has_repaired "$node"
		wait_for mended "$node"
	done
	no_node_has_ended
	wait_for ddb-scrub run --level sums --limit-rate 1G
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
	only_its_block_fails "${id[150]}" "${id[50]}"
	wait_for ddb-archive restore --offline items --as again
	assert_equal "$(ddb scan again | grep -c '"GOODVALUE 9 ')" "$ITEMS"
}

# bats test_tags=long
@test "a bad sector costs a few rows, and no restart" {
	a_bad_sector_is_repaired
}

# bats test_tags=long
@test "so does a bad sector in an encrypted run" {
	temp_dir
	ddb encrypt new-key "$TEMP/key"
	a_bad_sector_is_repaired --encryption-key "$TEMP/key"
}

# bats test_tags=long
@test "the only replica serves all but a damaged block, and keeps the file until the table is deleted" {
	local id
	expect_faults
	fill_and_stop --replicas 1
	mapfile -t id < <(in_order)
	hurt a "${id[150]}"
	for _ in 1 2; do
		ddb up -d --port "$DDB_PORT" 3>&-
		only_its_block_fails "${id[150]}" "${id[50]}"
		ddb down
	done
	compgen -G "$DDB_HOME/node-a/store/*.run.damaged"
	run -9 --separate-stderr ddb-node --rows "$DDB_HOME/node-a"
	assert [ "$(grep -c 'GOODVALUE 9 ' <<<"$output")" -gt $((ITEMS - 20)) ]
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb drop items --yes
	wait_for mended
	wait_for ddb status -q
}

@test "the only replica gets the rows of missing runs from a log that has all entries" {
	expect_faults
	cluster_start --replicas 1
	ddb create items --key id:N
	seq 100 | sed 's/.*/{"id":&}/' | ddb load items
	ddb del items 7
	wait_for a_has_applied
	ddb down
	rm "$DDB_HOME"/node-a/store/*.run
	ddb up -d --port "$DDB_PORT" 3>&-
	assert_equal "$(ddb scan items | jq .id | sort -n)" "$(seq 100 | grep -vx 7)"
}

@test "so it gets the records of its stream, with their old images" {
	expect_faults
	temp_dir
	daemon_options ddb-autoadmin --one-partition
	cluster_start --replicas 1
	ddb create items --key id:N
	seq 3000 | sed "s/.*/{\"id\":&,\"old\":\"$(printf '%01000d' 0)\"}/" | ddb load items
	ddb tail items --enable --once
	seq 3100 | sed 's/.*/{"id":&}/' | ddb load items
	post TransactWriteItems '{"TransactItems":[{"Delete":{"TableName":"items","Key":{"id":{"N":"7"}}}},
		{"Put":{"TableName":"items","Item":{"id":{"N":"0"}}}}]}'
	wait_for a_has_applied
	ddb tail items --from start --once >"$TEMP/changes"
	assert_equal "$(wc -l <"$TEMP/changes")" 3102
	ddb down
	rm "$DDB_HOME"/node-a/store/*.run
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb tail items --from start --once | cmp - "$TEMP/changes"
	wait_for ddb status -q
}

# bats test_tags=long
@test "missing runs of a table with a stream, an index and a split are repaired while it is written" {
	expect_faults
	fill_and_stop
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb tail items --enable --once
	ddb index items add by-kind=kind
	jq -c '.kind = "first"' "$TEMP/items" | ddb load items
	ddb split items
	wait_for stores_have_all
	ddb down
	rm "$(find "$DDB_HOME/node-a/store" -name '*.run' | sort | tail -1)"
	rm "$DDB_HOME"/node-b/store/*.run
	ddb up -d --port "$DDB_PORT" 3>&-
	jq -c '.kind = "second"' "$TEMP/items" | ddb load items
	wait_for mended a
	wait_for mended b
	wait_for ddb status -q
	ddb-scrub run --level sums --limit-rate 1G
	assert_equal "$(ddb tail items --from start --once | wc -l)" $((2 * ITEMS))
	assert_equal "$(node_metric b 'ddb_node_snapshots_total{direction="got"}')" 0
	good
}

# Only node a has today's program.
start_among_released_nodes() {
	mv "$TEMP/bin/ddb-node" "$TEMP/released-node"
	cat >"$TEMP/bin/ddb-node" <<-END
		#!/bin/bash
		[[ " \$* " != *" a "* ]] || exec "$DDB_TEST_BIN/ddb-node" "\$@"
		exec "$TEMP/released-node" "\$@"
	END
	chmod +x "$TEMP/bin/ddb-node"
	ddb up -d --port "$DDB_PORT" 3>&-
}

# bats test_tags=long
@test "among nodes of 72cd8ac3 a damaged block costs a snapshot of one partition" {
	local id
	expect_faults
	temp_dir
	need_release 72cd8ac3
	cp -r "$OLD" "$TEMP/bin"
	PATH=$TEMP/bin:$PATH
	fill_and_stop
	mapfile -t id < <(in_order)
	hurt a "${id[150]}"
	start_among_released_nodes
	wait_for a_meets_damage
	good
	wait_for has_repaired a
	assert_equal "$(node_metric a 'ddb_node_snapshots_total{direction="got"}')" 1
	wait_for mended
	no_node_has_ended
	wait_for ddb-scrub run --level sums --limit-rate 1G
}

last_segment_has_parity() {
	local segment
	segment=$(grep -l wlR1 "$DDB_HOME"/node-a/wal/*.seg | tail -n 1)
	[ -e "${segment%.seg}.parity" ]
}

# bats test_tags=long
@test "after a rollback to 72cd8ac3 a hole is not taken for absent rows, and today's version opens what that leaves" {
	local id
	expect_faults
	need_release 72cd8ac3
	fill_and_stop --replicas 1 --format-level 1
	mapfile -t id < <(in_order)
	hurt a "${id[150]}"
	ddb up -d --port "$DDB_PORT" 3>&-
	only_its_block_fails "${id[150]}" "${id[50]}"
	ddb down
	PATH=$OLD:$PATH ddb up -d --port "$DDB_PORT" 3>&-
	assert_equal "$(grep -c 'its store was damaged or is missing' "$DDB_HOME/log/node-a.log")" 1
	ddb down
	echo nonsense >"$DDB_HOME/node-a/store/left-1/gaps"
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb get items "${id[-1]}" | grep -q 'GOODVALUE 9 '
	assert_dir_exists "$DDB_HOME/node-a/store/left-1"
	grep -q 'its rows were not taken over' "$DDB_HOME/log/node-a.log"
	ddb down
	rm "$DDB_HOME/node-a/store/left-1/gaps"
	sed -i '1s/.*/format 10/' "$DDB_HOME/cluster"
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for last_segment_has_parity
	only_its_block_fails "${id[150]}" "${id[50]}"
}

# The release meets the damage alone, so it cannot finish a repair.
release_gives_up_rows() { # RELEASE NODE RUN
	local released=$1 node=$2 pid
	mv "$3" "$3.damaged"
	"$released/ddb-node" --node "$node" >"$TEMP/$node.log" 2>&1 3>&- &
	pid=$!
	wait_for grep -q 'keeping its sound blocks' "$TEMP/$node.log" || true
	kill "$pid"
	wait "$pid"
	assert [ -s "$DDB_HOME/node-$node/store/left-1/gaps" ]
}

add_large_item_and_split() {
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb upgrade finish
	ddb put items "{\"id\":9999,\"large\":\"$(printf '%050000d' 0)\"}"
	ddb split items
	ddb load items "$TEMP/items"
	ddb down
	compgen -G "$DDB_HOME/node-a/store/*.blob"
}

all_give_up_rows() { # RELEASE
	local released=$1 node file eighths=1
	for node in a b c; do
		file=$(find "$DDB_HOME/node-$node/store" -name '*.run' -size +8k | sort | tail -1)
		flip_bit "$file" $(($(stat -c %s "$file") * eighths / 10))
		eighths=$((eighths + 2))
		release_gives_up_rows "$released" "$node" "$file"
	done
}

repair_of_release_is_finished() { # [OPTION...]
	local node
	expect_faults
	need_release 72cd8ac3
	PATH=$OLD:$PATH fill_and_stop "$@"
	PATH=$OLD:$PATH add_large_item_and_split
	all_give_up_rows "$OLD"
	ddb up -d --port "$DDB_PORT" 3>&-
	for node in a b c; do
		grep -q 'left-1: taking over' "$DDB_HOME/log/node-$node.log"
		wait_for mended "$node"
	done
	good
	ddb put items '{"id":0,"value":"new"}'
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&-
	good
	assert_equal "$(ddb get items 9999 | jq '.large | length')" 50000
	wait_for ddb-scrub run --limit-rate 1G
}

# bats test_tags=long
@test "every node has given up its rows under 72cd8ac3, and today's version finishes the repair" {
	repair_of_release_is_finished
}

# bats test_tags=long
@test "so it does in encrypted stores" {
	temp_dir
	ddb encrypt new-key "$TEMP/key"
	repair_of_release_is_finished --encryption-key "$TEMP/key"
}

# The other table makes the run of items span the space of the change log.
fill_with_stream() {
	daemon_options ddb-autoadmin --one-partition
	fill_and_stop
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb upgrade finish
	ddb tail items --enable --once
	wait_for applied
	ddb create other --key id:N
	ddb put other '{"id":1}'
	jq -c '.again = true' "$TEMP/items" | ddb load items
	ddb put other '{"id":2}'
	wait_for stores_have_all
	ddb down
}

has_changes() { # COUNT
	[ "$(ddb tail items --from start --once | wc -l)" -eq "$1" ]
}

# bats test_tags=long
@test "a shard whose damaged records wait for a node that is down does not pass for empty" {
	expect_death 'node-c exit 2'
	expect_faults
	temp_dir
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb create items --key id:N
	ddb tail items --enable --once
	ddb put items "{\"id\":1,\"value\":\"$(marks <<<1)\"}"
	ddb del items 1
	wait_for stores_have_all
	ddb down
	hurt a 1
	hurt b 1
	sed -i 's/^format 1$/format 3/' "$DDB_HOME/node-c/identity"
	run -2 ddb up -d --port "$DDB_PORT" 3>&-
	run -4 ddb tail items --from start --once --timeout 5s
	names_the_wait() { ddb status --json | grep 'the repair of 1 waits for node c, which is down'; }
	wait_for names_the_wait
	sed -i 's/^format 3$/format 1/' "$DDB_HOME/node-c/identity"
	wait_for has_changes 2
}

# bats test_tags=long
@test "the stream that 72cd8ac3 has given up with the rows comes back with them" {
	expect_faults
	need_release 72cd8ac3
	PATH=$OLD:$PATH fill_with_stream
	all_give_up_rows "$OLD"
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_changes "$ITEMS"
	good
}

@test "a check of a directory that is no store fails, and says what to name" {
	run ddb-node --check "$BATS_TEST_TMPDIR"
	assert_failure 2
	assert_output --partial "is not a node's store, so nothing was checked"
}
