#!/usr/bin/env bats
# Tables that lie in runs, on nodes with hardly any memory.  Each read that the node has not cached goes to a reader thread, and the
# request is tried again.  Every test has a table that nobody has read since the nodes started.
load bash/helpers
shared_cluster

ITEMS=1500
TINY=(--memory 64K --scrub 0 --sweep 100ms)
COLD=store.fetch:delay=1ms

# items [FILTER]: what a table was loaded with, after the filter of jq.  One item in 101 lies in a blob file.
items() {
	jq -nc --argjson n $ITEMS 'range($n) | {p: "p\(. % 10)", s: ., n: (. * 7 % $n), g: "g\(. % 7)",
		text: ("\(.) " * if . % 101 == 0 then 9000 else 100 end)} | '"${1:-.}"
}

# has FILTER COMMAND...: the command prints these items, in any order.
has() {
	local got
	got=$("${@:2}") || return 1
	diff <(items "$1" | jq -cS . | sort) <(jq -cS . <<<"$got" | sort) | cut -c 1-200 | head -20 | { ! grep .; }
}

# The order of a query.
sort_keys() { # OPTION...
	ddb query "$@" | jq -sc 'map(.s)'
}

create() { # TABLE OPTION...
	ddb create "$1" --key p --sort s:N "${@:2}"
}

setup_file() {
	local table
	cluster_start "${TINY[@]}"
	create indexed --local by-n=n:N --global by-g=g/s:N
	create expiring
	items ".ends = if .s % 3 == 0 then $EPOCHSECONDS - 100 else $EPOCHSECONDS + 86400 end" | ddb load expiring
	for table in got queried checked transacted backfilled streamed divided saved; do
		create $table
	done
	ddb tail streamed --enable --once
	for table in got queried checked transacted indexed backfilled streamed divided saved; do
		items | ddb load $table
	done
	wait_for has . ddb scan indexed --index by-g
	DDB_FAULT=$COLD restart_with_runs "${TINY[@]}"
}

# A test that has read nothing from the runs has shown nothing.
setup() {
	FETCHES=$(fetches)
}

fetches() {
	ddb metrics | awk '/^ddb_store_fetches_total/ { n += $2 } END { print n + 0 }'
}

was_cold() {
	assert [ "$(fetches)" -gt "$FETCHES" ]
}

batch_get() { # TABLE FIRST: a hundred items, of which the last few may not exist
	ddb call BatchGetItem "$(jq -nc --arg table "$1" --argjson first "$2" \
		'{RequestItems: {($table): {ConsistentRead: true, Keys: [range($first; $first + 100) | {p: {S: "p\(. % 10)"}, s: {N: "\(.)"}}]}}}')" |
		jq -c '.Responses[][] | map_values(.S // (.N | tonumber))'
}

# bats test_tags=long
@test "cold tables: gets find each item, and none that is missing" {
	has 'select(.s == 7)' ddb get got p7 7
	has 'select(.s == 303)' ddb get got p3 303
	run -1 ddb get got p7 8
	has 'select(.s >= 1450)' batch_get got 1450
	has 'select(.s >= 200 and .s < 300)' batch_get got 200
	was_cold
}

@test "cold tables: queries and scans return every item once, and in order" {
	assert_equal "$(sort_keys queried p3)" "$(jq -nc "[range(3; $ITEMS; 10)]")"
	assert_equal "$(sort_keys queried p0 --reverse)" "$(jq -nc "[range(0; $ITEMS; 10)] | reverse")"
	assert_equal "$(sort_keys queried p5 '> 700' --limit 3)" '[705,715,725]'
	has 'select(.p == "p8" and .n < 300)' ddb query queried p8 --filter 'n < 300' --eventual
	has . ddb scan queried
	has . ddb scan queried --segments 5 --eventual
	was_cold
}

@test "cold tables: conditions and updates see the stored item, and are carried out once" {
	local s writers=()
	run -1 ddb put checked '{"p":"p1","s":1}' --if 'attribute_not_exists(p)'
	run -1 ddb update checked p2 402 'SET n = 0' --if 'n = 1'
	run -1 ddb del checked p3 803 --if 'n = 1'
	ddb put checked '{"p":"p1","s":2}' --if 'attribute_not_exists(p)'
	ddb del checked p1 2 --if 'attribute_exists(p)'
	ddb del checked p4 1204 --if "n = $((1204 * 7 % ITEMS))"
	for s in 505 505 505 505 617 617 617 617; do
		ddb update checked "p$((s % 10))" $s 'SET n = n + 1' --once 3>&- &
		writers+=($!)
	done
	for s in "${writers[@]}"; do
		wait "$s"
	done
	was_cold
	has 'select(.s != 1204) | if .s == 505 or .s == 617 then .n += 4 else . end' ddb scan checked
}

@test "cold tables: a transaction is carried out whole or not at all" {
	actions() { # FILTER, of items
		items "$1"' | {table: "transacted", key: {p, s}, n}' | jq -c "$2"
	}
	run -1 ddb transact <(actions 'select(.s % 31 == 1)' '{update: .table, key, expression: "SET n = n + 1", "if": "s <> 1458"}')
	ddb transact <(actions 'select(.s % 25 == 0 or .s % 97 == 0)' '{update: .table, key, expression: "SET n = n + 1", "if": "n = \(.n)"}')
	has 'select(.s % 50 == 13)' ddb transact <(actions 'select(.s % 50 == 13)' '{get: .table, key}')
	was_cold
	has 'if .s % 25 == 0 or .s % 97 == 0 then .n += 1 else . end' ddb scan transacted
}

# bats test_tags=long
@test "cold tables: indexes lose the rows of old images, and a new one gets all items" {
	local changed='select(.s != 31) | if .s % 20 == 0 then .n += 5000 | .g = "moved" else . end'
	items 'select(.s % 20 == 0) | .n += 5000 | .g = "moved"' | ddb load indexed
	ddb del indexed p1 31
	was_cold
	has "$changed" ddb scan indexed --index by-n
	wait_for has "$changed" ddb scan indexed --index by-g
	assert_equal "$(sort_keys indexed p2 --index by-n)" "$(items 'select(.p == "p2")' | jq -sc 'sort_by(.n) | map(.s)')"
	ddb index backfilled add by-g=g/s:N
	has . ddb scan backfilled --index by-g
}

images() { # EVENT New|Old
	ddb tail streamed --from start --once --plain | jq -c --arg event "$1" "select(.eventName == \$event).$2Image"
}

# bats test_tags=long
@test "cold tables: a stream has its old records, and new ones have the old images" {
	items 'select(.s % 25 == 0) | .n = -1' | ddb load streamed
	ddb del streamed p9 999
	was_cold
	has . images INSERT New
	wait_for has 'select(.s % 25 == 0)' images MODIFY Old
	wait_for has 'select(.s == 999)' images REMOVE Old
}

expired() { # ITEMS
	[ "$(ddb metrics | awk '/^ddb_node_expired_items_total/ { n += $2 } END { print n }')" -ge "$1" ]
}

# bats test_tags=long
@test "cold tables: expiry deletes the expired items, and no others" {
	ddb ttl expiring ends
	wait_for expired $((ITEMS / 3))
	was_cold
	wait_for has 'select(.s % 3 != 0)' ddb scan expiring --select p,s,n,g,text
}

partitions() { # TABLE FILTER
	ddb status --json | jq -e --arg table "$1" '.cluster.tables[] | select(.name == $table).partitions | '"$2"
}

# bats test_tags=long
@test "cold tables: a split keeps every item, and counts them" {
	local before
	before=$(partitions divided length)
	ddb split divided
	wait_for partitions divided "length == $before + 1 and (map(.items) | add) == $ITEMS"
	has . ddb scan divided
	was_cold
}

# bats test_tags=long
@test "cold tables: a backup has every item" {
	local arn
	arn=$(ddb backup saved)
	was_cold
	ddb restore "$arn" --as restored
	has . ddb scan restored
}

# bats test_tags=long
@test "cold tables: a scrub finds the replicas equal" {
	run -0 ddb-scrub run --limit-rate 1G
	was_cold
	run -0 ddb-scrub findings --json
	assert_output ''
}

trimmed() {
	[ "$(ddb metrics | grep '^ddb_node_log_collected_bytes_total{' | grep -cv ' 0$')" -eq 3 ]
}

snapshots_got() {
	ddb metrics | grep '^ddb_node_snapshots_total{' | grep '"node-c"' | grep '"got"' | grep -qv ' 0$'
}

# bats test_tags=long
@test "cold tables: a wiped node gets snapshots with every item" {
	own_cluster "${TINY[@]}"
	create copied --local by-n=n:N
	items | ddb load copied
	little_log
	restart_with_runs "${TINY[@]}"
	ddb bench --table filler --items 20000 --load --batch --connections 4 --duration 0
	wait_for trimmed
	ddb down
	rm -r "$DDB_HOME/node-c"
	DDB_FAULT=$COLD cluster_start "${TINY[@]}"
	FETCHES=0
	wait_for snapshots_got
	wait_for partitions copied 'all(.replicas | length == 3 and all(.voting != false and .lacks == null) and any(.node == "c" and .incarnation > 3))'
	wait_for applied
	was_cold
	run -0 ddb-scrub run --limit-rate 1G
	has . ddb scan copied
}
