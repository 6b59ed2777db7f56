#!/usr/bin/env bats
# Large items in blob files: the level that they need, the tools that read them, and their repair.
load bash/helpers
load bash/versions

items() { # COUNT: of 100 KB each
	seq "$1" | awk -v text="$(printf '%01000d' 0)" '{ printf "{\"id\":%d,\"text\":\"mark%d-", $1, $1
		for (i = 0; i < 100; i++) printf "%s", text; print "\"}" }'
}

level_is_noted() {
	grep -qxE 'format (6|9|10)' "$DDB_HOME/cluster"
}

again() {
	ddb up -d --port "$DDB_PORT" >/dev/null 2>&1 3>&-
}

has_all_items() { # COUNT
	[ "$(ddb scan large | jq -r .text | sort | cksum)" = "$(items "$1" | jq -r .text | sort | cksum)" ]
}

blob_bytes_are_counted() {
	[ "$(ddb metrics | awk '/^ddb_store_blob_bytes/ && $2 > 12000000' | wc -l)" -eq 3 ]
}

is_rebuilt() { # NODE
	[ -n "$(find "$DDB_HOME/node-$1/store" -name '*.blob')" ] && ddb events | grep "node $1 has repaired damage" && applied
}

no_blob_files() {
	assert_no_output search_with find "$DDB_HOME" -name '*.blob'
}

# bats test_tags=long
@test "large items: they raise a cluster from level 1, go to blob files, are repaired, and give their space back" {
	local store file
	expect_faults
	old_cluster_file a b c
	cluster_start
	store=$DDB_HOME/node-a/store
	ddb create large --key id:N
	items 400 | ddb load large
	wait_for level_is_noted
	items 400 | ddb load large
	wait_for stores_have_all
	ddb down

	run -0 ddb-node --check "$store"
	assert_output --partial '.blob","bytes":'
	assert_equal "$(ddb-node --rows "$store" | grep -c '"mark')" 400
	file=$(find "$store" -name '*.run' | sort | tail -1)
	ddb-node --rows "$file" >"$TEMP/rows"
	refute grep -q '"row":' "$TEMP/rows"
	again
	wait_for blob_bytes_are_counted
	has_all_items 400
	ddb down

	file=$(find "$store" -name '*.blob' -size +1M | sort | tail -1)
	printf X | dd of="$file" bs=1 seek=500000 conv=notrunc status=none
	run -1 ddb-node --check "$file"
	assert_equal "$(jq -c '[.damaged, .keys]' <<<"$output")" '[[[458752,524288]],[["",""]]]'
	mv "$file" "$file.damaged"
	again
	wait_for is_rebuilt a
	has_all_items 400
	run -0 ddb-scrub run --limit-rate 1G

	ddb drop large --yes
	wait_for no_blob_files
}

restart_cluster() { # a node that stops flushes its memtable, so all large items are then in blob files
	ddb down
	again
}

# bats test_tags=long
@test "large items: blob files survive splits, a kill, a move, an index, a stream and a restore" {
	local pid
	expect_faults
	cluster_start
	ddb create large --key id:N
	ddb tail large --enable --once
	items 400 | ddb load large
	ddb-archive push large
	items 400 | jq -c '.kind = "k\(.id % 3)"' | ddb load large
	wait_for applied
	restart_cluster
	wait_for blob_bytes_are_counted

	ddb split large
	pid=$(pid_of ddb-node b)
	ddb split large --no-wait
	kill -KILL "$pid"
	ddb index large add by-kind=kind/id:N
	ddb node add d --zone zone-a
	ddb node drain a
	wait_for applied
	restart_cluster

	[ -n "$(find "$DDB_HOME/node-d/store" -name '*.blob')" ]
	has_all_items 400
	assert_equal "$(ddb scan large --index by-kind | sort | cksum)" "$(ddb scan large | sort | cksum)"
	assert_equal "$(ddb tail large --from start --once | wc -l)" 800
	ddb-archive push large
	assert_equal "$(ddb-archive restore large --print | jq -r .text.S | sort | cksum)" "$(items 400 | jq -r .text | sort | cksum)"
	run -0 ddb-scrub run --limit-rate 1G
}
