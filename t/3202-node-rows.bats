#!/usr/bin/env bats
# ddb-node --rows of a node that has crashed, or whose files are damaged.
load bash/helpers

crash() {
	local node
	node=$(pid_of ddb-node a)
	kill -STOP "$(<"$DDB_HOME/ddb.pid")"
	kill -KILL "$node" "$(<"$DDB_HOME/ddb.pid")"
	wait_for is_dead "$node"
	rm "$DDB_HOME/ddb.pid"
}

items() { # PATH: the ids and values, also if the command fails
	{ ddb-node --rows "$1" || true; } | jq -r 'select(.item.v) | .item.id.N + " " + .item.v.S[:3]' | sort -n
}

load_items() { # FIRST LAST VALUE
	seq "$1" "$2" | sed "s/.*/{\"id\":&,\"v\":\"$3\"}/" | ddb load items
}

flip() { # FILE BYTE
	local byte
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	printf '%b' "\\x$(printf %02x $((byte ^ 16)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

is_stored() {
	ddb status --json | jq -e '.cluster.tables | length > 0 and all(.[].partitions[].replicas[]; .committed == .applied)' &&
		ddb metrics | awk '/^ddb_(node_unapplied_entries|store_queued_bytes)/ { n++; s += $2 } END { exit n == 0 || s > 0 }'
}

@test "rows: a crashed node has the items of its store and of its log, each in its last version" {
	local node wanted before segment
	cluster_start --replicas 1
	node=$DDB_HOME/node-a
	ddb create items --key id:N
	load_items 1 40 old
	wait_for is_stored
	ddb down
	cluster_start
	load_items 31 60 new
	ddb del items 1
	ddb del items 60
	ddb put items '{"id":61,"v":"MARKED"}'
	ddb put items '{"id":62,"v":"new"}'
	crash
	wanted=$(seq -f '%g old' 2 30; seq -f '%g new' 31 59; printf '%s\n' '61 MAR' '62 new')
	before=$(find "$node"/{wal,store} -name '*.seg' -o -name '*.run' | sort | xargs cksum)
	run -0 --separate-stderr ddb-node --rows "$node"
	assert_empty "$stderr"
	assert_equal "$(items "$node")" "$wanted"
	assert_equal "$(ddb-node --rows "$node/wal" | jq -s 'map(select(.tombstone and .group > 1)) | length')" 2
	mv "$node/store" "$node/lost-1-store"
	run -0 ddb-node --rows "$node/lost-1-store"
	assert_output --partial 'has no log beside it'
	refute_output --partial MARKED
	mv "$node/wal" "$node/lost-1-wal"
	assert_equal "$(items "$node/lost-1-store")" "$wanted"
	mv "$node/lost-1-store" "$node/store"
	run -9 ddb-node --rows "$node"
	mkdir "$node/wal"
	run -0 ddb-node --rows "$node/store"
	assert_output --partial 'has no log beside it'
	run -9 ddb-node --rows "$node"
	rmdir "$node/wal"
	mv "$node/lost-1-wal" "$node/wal"
	assert_equal "$(find "$node"/{wal,store} -name '*.seg' -o -name '*.run' | sort | xargs cksum)" "$before"

	segment=$(grep -l MARKED "$node"/wal/*.seg)
	flip "$segment" "$(grep -abo MARKED "$segment" | sed -n '1s/:.*//p')"
	run -9 ddb-node --rows "$node/store"
	assert_output --partial 'wal is damaged at position'
	assert_equal "$(items "$node")" "$(grep -v MAR <<<"$wanted")"
	run -9 ddb-node --rows "$node/wal"
}

# bats test_tags=long
@test "rows: after splits and over several segments, each item is printed once" {
	cluster_start
	ddb create items --key id:N
	load_items 1 400 "old$(printf '%030000d' 0)"
	ddb split items
	load_items 101 300 new
	seq 50 | while read -r id; do ddb del items "$id"; done
	wait_for applied
	crash
	assert [ "$(find "$DDB_HOME/node-a/wal" -name '*.seg' | wc -l)" -gt 1 ]
	ddb-node --rows "$DDB_HOME/node-a" >/dev/null
	assert_equal "$(items "$DDB_HOME/node-a")" "$(seq -f '%g old' 51 100; seq -f '%g new' 101 300; seq -f '%g old' 301 400)"
}

# Of that row in format 1, which has unused bytes, too.  Format 2 has none, and is compressed.
offset_of() { # RUN ROW
	grep -aboF -- "$(sed -n "$2p" "$TEMP/rows" | jq -r .item.v.S)" "$1" | sed -n '1s/:.*//p' | grep . ||
		echo $(($(stat -c %s "$1") * $2 / 5000))
}

bytes_read() { # PATH
	sh -c 'ddb-node --rows "$1" >/dev/null 2>&1; sed -n "s/^rchar: //p" /proc/$$/io' sh "$1"
}

past_damage() {
	local store=$DDB_HOME/node-a/store run rows n before row
	ddb create items --key id:N
	head -c 300000 /dev/urandom | base64 -w 100 | awk '{ print "{\"id\":" NR ",\"v\":\"" $0 "\"}" }' | ddb load items
	wait_for is_stored
	ddb down
	assert_equal "$(items "$store" | wc -l)" 4000
	run=$(find "$store" -name '*.run' -size +200k)
	ddb-node --rows "$run" >"$TEMP/rows"
	rows=$(wc -l <"$TEMP/rows")
	flip "$run" "$(offset_of "$run" 800)"
	flip "$run" "$(offset_of "$run" 2000)"
	run -9 --separate-stderr ddb-node --rows "$store"
	assert_regex "$stderr" 'is damaged.*the output is incomplete'
	n=$(items "$store" | uniq | wc -l)
	assert [ "$n" -gt 2500 ]
	assert [ "$n" -lt 4000 ]
	run -9 --separate-stderr ddb-node --rows "$run"
	assert_equal "$((rows - ${#lines[@]}))" $((4000 - n))
	# More damage does not make it search the run again.
	before=$(bytes_read "$store")
	for row in 300 1200 1600 2400 2800 3200 3600; do
		flip "$run" "$(offset_of "$run" "$row")"
	done
	assert [ "$(bytes_read "$store")" -lt $((before + 2 * $(stat -c %s "$run"))) ]
	assert_equal "$(items "$store" | wc -l)" "$(items "$run" | wc -l)"
	rm "$run"
	run -9 ddb-node --rows "$store"
	assert_output --partial 'is missing; its rows are left out'
}

@test "rows: the blocks after a damaged one are printed, and the command fails" {
	cluster_start --replicas 1
	past_damage
}

@test "rows: the same with runs in format 1" {
	cluster_start --replicas 1 --format-level 1
	past_damage
}
