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
		stores_are_idle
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

	rm -f "$node"/wal/*.parity
	segment=$(grep -l MARKED "$node"/wal/*.seg)
	flip "$segment" "$(grep -abo MARKED "$segment" | sed -n '1s/:.*//p')"
	run -9 ddb-node --rows "$node/store"
	assert_output --regexp 'log record at position [0-9]+ .*the body is damaged.*wal is damaged'
	assert_equal "$(items "$node")" "$(grep -v MAR <<<"$wanted")"
	run -9 ddb-node --rows "$node/wal"
}

logged() { # LOG: the ids of the items in its entries, also if the command fails
	{ ddb-node --rows "$1" || true; } | jq -r 'select(.item.v) | .item.id.N' | sort -nu | xargs
}

# Each start begins a segment.  SEGMENTS gets those with the items 1, 2 and 3.
three_segments() {
	local id
	for id in 1 2 3; do
		cluster_start --replicas 1
		[ $id != 1 ] || ddb create items --key id:N
		ddb put items "{\"id\":$id,\"v\":\"MARKED$id\"}"
		ddb down
		SEGMENTS[id]=$(grep -l MARKED$id "$DDB_HOME"/node-a/wal/*.seg)
	done
}

@test "rows: parity repairs the log in memory, and no file changes" {
	local log before
	three_segments
	log=$DDB_HOME/node-a/wal
	flip "${SEGMENTS[2]}" "$(grep -abo MARKED "${SEGMENTS[2]}" | sed -n '1s/:.*//p')"
	flip "${SEGMENTS[1]}" 20
	truncate -s 100 "${SEGMENTS[3]%.seg}.parity" # a node would replace this file
	touch "$log/new.tmp"                         # and delete this one
	before=$(cksum "$log"/*)
	run -0 --separate-stderr ddb-node --rows "$log"
	assert_regex "$stderr" 'is damaged: a checksum is wrong; no record is lost'
	assert_equal "$(logged "$log")" '1 2 3'
	run -0 ddb-node --rows "$DDB_HOME/node-a"
	assert_equal "$(cksum "$log"/*)" "$before"
}

@test "rows: the segments before and after a lost one are read" {
	local log
	three_segments
	log=$DDB_HOME/node-a/wal
	rm "${SEGMENTS[2]%.seg}.parity"
	flip "${SEGMENTS[2]}" 20
	run -9 --separate-stderr ddb-node --rows "$log"
	assert_regex "$stderr" "the segment's header is bad"
	assert_equal "$(logged "$log")" '1 3'
	rm "${SEGMENTS[2]}"
	run -9 --separate-stderr ddb-node --rows "$log"
	assert_regex "$stderr" 'the segment is missing'
	assert_equal "$(logged "$log")" '1 3'
}

# The node prepares its next segment by renaming a trimmed one, which keeps the old header and records.
next_segment_is_recycled() {
	local files=("$DDB_HOME"/node-a/wal/*.seg) sequence
	sequence=$(od -An -tu8 -j 40 -N 8 "${files[-1]}")
	((sequence != 0 && sequence != 10#$(basename "${files[-1]}" .seg)))
}

overwrite_until_recycled() {
	next_segment_is_recycled && return
	load_items 1 20 "old$(printf '%0100000d' 0)"
	false
}

@test "rows: a recycled segment that the node has not used yet is no part of the log" {
	cluster_start --replicas 1 --segment 8M --collect 1M
	ddb create items --key id:N
	wait_for overwrite_until_recycled
	load_items 1 20 new
	ddb down
	assert next_segment_is_recycled
	run -0 --separate-stderr ddb-node --rows "$DDB_HOME/node-a"
	assert_empty "$stderr"
	assert_equal "$(items "$DDB_HOME/node-a")" "$(seq -f '%g new' 20)"
	run -0 --separate-stderr ddb-node --rows "$DDB_HOME/node-a/wal"
	assert_equal "$(jq -rs 'map(select(.item.v)) | last.item.v.S[:3]' <<<"$output")" new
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
	assert_output --partial 'is missing; its rows are not in the output'
}

@test "rows: the blocks after a damaged one are printed, and the command fails" {
	cluster_start --replicas 1
	past_damage
}

@test "rows: the same with runs in format 1" {
	cluster_start --replicas 1 --format-level 1
	past_damage
}
