#!/usr/bin/env bats
# Marked keys and values, and the home's secrets, must be in no file of an encrypted cluster, and in nothing that was ever
# written to one.  The same work without encryption must leave them in each kind of file; otherwise the search is blind.
load bash/helpers
load bash/homes
load bash/witness

# They have no part in common, so compression leaves each of them whole once.
KEY=Kq7zjW2xVb9mRt4p SORT=Sh3nYc8LdF5gUe1w LOCAL=Lo6TiB0aMk2ZsX7r GLOBAL=Gv9PfJ4yNu1CqH8d VALUE=Vx5EwA3bOl7IzD0m
NAME=Nr2QtG6cKp8WjS4h LARGE=Bm1UeZ9oRa5YvL3k LOCKED=Hd8XnC2sTg6FiP0q TOKEN=Tj4MyE7uWb3AoV9f GONE=Dz0RlI5vQe9KcN6t
VECTOR=1234.5677490234375,-7654.32080078125,0.3333333432674408,98765.4296875

setup() {
	local name
	witness_begin
	mkdir "$TEMP/writes" "$TEMP/tmp"
	export TEST_WRITES=$TEMP/writes TMPDIR=$TEMP/tmp
	for name in KEY SORT LOCAL GLOBAL VALUE NAME LARGE LOCKED TOKEN GONE; do
		echo "${name,,} ${!name}"
	done >"$TEMP/marks"
	echo 'floats 2b529a449132efc5abaaaa3eb7e6c047' >>"$TEMP/marks"       # the bytes of VECTOR
	echo "host-key $(<"$KEYS")" >>"$TEMP/marks"
}

# --- the search

mark_secrets() {
	local file
	echo "root-key $AWS_SECRET_ACCESS_KEY"
	for file in access.key archive.key; do
		[ ! -f "$DDB_HOME/$file" ] || ddb encrypt cat "$DDB_HOME/$file" | grep -oE '[0-9a-f]{64}' | sed "s/^/$file /"
	done
} >>"$TEMP/marks"

# Prints "MARK PLACE".  Exports are plain by request, and bats keeps what commands print.
found_in() ( # PATH...
	set -o pipefail
	"$DDB_ROOT/t/tools/marks" "$TEMP/marks" "$@" | sed -E "
		\\#/buckets/| $BATS_RUN_TMPDIR/| $KEYS#d
		s# .*/wal/.*# log#
		s# .*\\.run(-new)?\$# run#
		s# .*\\.blob(-new)?\$# blob#
		s# .*/store/0*\\.0*\\.db(-wal)?\$# manifest#
		s# .*/archive/.*/(log|snap)/.*# archive-\\1#
		s# .*/archive/_tmp/.*# archive-new#
		s# .*/scrub/findings/.*# finding#
		s# $DDB_HOME/# #" | sort -u
)

found() {
	found_in "$DDB_HOME" "$TMPDIR" "$TEST_WRITES"
}

assert_found() { # PLACE MARK...
	local mark
	for mark in "${@:2}"; do
		assert_line "$mark $1"
	done
}

# --- the work

item() { # NUMBER [MORE-ATTRIBUTES]
	echo "{\"pk\":\"$KEY$1\",\"sk\":\"$SORT\",\"l\":\"$LOCAL$1\",\"g\":\"$GLOBAL$1\",\"$NAME\":\"$VALUE $1\"${2:+,$2}}"
}

large_items() { # FIRST LAST
	local i fill
	printf -v fill '%0200000d' 0
	for i in $(seq "$1" "$2"); do
		item "$i" "\"large\":\"$LARGE$fill\""
	done
}

write_items() {
	ddb create items --key pk --sort sk --local by-l=l:S --global by-g=g:S
	ddb tail items --enable --once
	item '&' | sed 's/.*/s#.*#&#/' >"$TEMP/item.sed"
	{ seq 100 | sed -f "$TEMP/item.sed" && large_items 101 102; } | ddb load items
	ddb-archive push items
	transact "$TOKEN" 201 "\"v\":1"
	ddb-archive push items
}

transact() { # TOKEN FIRST-NUMBER ATTRIBUTES: in several partitions
	local i
	for i in $(seq "$2" $(($2 + 7))); do
		echo "{\"put\":\"items\",\"item\":$(item "$i" "$3")}"
	done | ddb transact --token "$1" "${@:4}"
}

has_items() { # TABLE COUNT [OPTION...]
	[ "$(ddb scan "$1" "${@:3}" | grep -c "$VALUE")" -eq "$2" ]
}

use_vectors_and_expiry() {
	ddb create points --key pk
	ddb put points "{\"pk\":\"$KEY\",\"g\":\"$GLOBAL\",\"e\":[$VECTOR],\"v\":\"$VALUE\"}"
	ddb index points add --vector near=e --dimensions 4 --distance euclidean --hash g:S
	ddb search points "[$VECTOR]" --hash "$GLOBAL" | grep -q "$KEY"
	ddb ttl points until
	ddb put points "{\"pk\":\"$GONE\",\"v\":\"$VALUE\",\"until\":$((EPOCHSECONDS - 60))}"
	wait_for has_items points 1
}

use_second_region() {
	ddb create shared --key pk
	item 1 | ddb put shared -
	ddb replica shared add eu-west-1
	item 2 | ddb put shared -
	wait_for has_items shared 2 --region eu-west-1
}

use_archive() {
	ddb recovery items on
	ddb backup items
	ddb restore items --backup --as from-backup
	has_items from-backup 110
	ddb-archive restore items --as from-log
	has_items from-log 110
}

replace_node() {
	ddb split items
	ddb node add d --zone "$(ddb node --json | jq -r 'select(.name == "a") | .zone')"
	ddb node drain a
	ddb node remove a
}

find_planted_row() {
	wait_for stores_have_all
	ddb down
	"$DDB_ROOT/build/rel/t/tools/plant_row" "$DDB_HOME/node-b/store" "$VALUE 77" "$VALUE xx"
	DDB_FAULT=tx.prepared:EIO:1 up_again
	wait_for ddb status -q
	run -1 ddb-scrub run --level reference --limit-rate 1G
	ddb-scrub findings --json | grep -q "${KEY}77"
}

# The router's first transaction gets no further than its locks, and the nodes flush them when they stop.
hold_locks() {
	post TransactWriteItems "$(jq -nc --arg key "$LOCKED" '{TransactItems: [("points", "from-log") as $table |
		{Put: {TableName: $table, Item: {pk: {S: $key}, sk: {S: "s"}}}}]}')" | grep -q InternalServerError
	post PutItem "{\"TableName\":\"points\",\"Item\":{\"pk\":{\"S\":\"$LOCKED\"}}}" | grep -q TransactionConflict
	wait_for stores_have_all
	ddb down
}

a_little_work() { # [OPTION...]
	cluster_start --replicas 1 "$@"
	write_items
	mark_secrets
	ddb down
}

all_work() { # [OPTION...]
	daemon_options ddb-node --lease 10s --lock 10m
	daemon_options ddb-autoadmin --table-wait 8s
	regions_start us-east-1,eu-west-1 --sweep 1s --scrub 0 "$@"
	write_items
	echo "user-key $(eval "$(ddb key create app --read items)" && echo "$AWS_SECRET_ACCESS_KEY")" >>"$TEMP/marks"
	use_vectors_and_expiry
	use_second_region
	use_archive
	replace_node
	find_planted_row
	mark_secrets
	hold_locks
}

# --- the tests

@test "marks: an encrypted cluster writes no key, value or secret to any file, and uses no nonce twice" {
	a_little_work --encryption-key "$KEYS"
	run -0 found
	assert_output ''
	nonces_are_unique 50
}

@test "marks: without encryption the search finds them" {
	a_little_work
	run -0 found
	assert_found log key sort local global name value large
	assert_found run key sort local global name value
	assert_found blob large
	assert_line --regexp ' manifest$'
	assert_found archive-snap key value large
	assert_found archive-log key value
	assert_found credentials root-key
}

# bats test_tags=long
@test "marks: no feature writes them to a file of an encrypted cluster, or uses a nonce twice" {
	all_work --encryption-key "$KEYS"
	run -0 found
	assert_output ''
	nonces_are_unique 1000
}

# bats test_tags=long
@test "marks: without encryption each feature leaves them behind, and ddb encrypt on removes them from the home" {
	all_work
	run -0 found
	assert_found log key sort local global name value large locked token gone
	assert_found run key sort local global name value locked token floats
	assert_found blob large
	assert_line --regexp ' manifest$'
	assert_found finding key value
	assert_found archive-snap key value large
	assert_found archive-log key value token
	assert_found credentials root-key
	assert_found access.key access.key
	run -0 found_in "$(region_home eu-west-1)"
	assert_found run key value

	up_again
	run -3 ddb encrypt on --key-file "$KEYS"
	assert_output --partial node-a
	rm -r "$DDB_HOME/node-a"
	ddb encrypt on
	mark_secrets
	run -0 found_in "$DDB_HOME"
	refute grep -v ' archive-' <<<"$output"

	# The archive keeps its old objects, but gets no more of that kind.
	mv "$TEST_WRITES" "$TEMP/earlier-writes"
	mkdir "$TEST_WRITES"
	large_items 401 402 | ddb load items
	ddb backup items
	has_items items 112
	ddb down
	run -0 found_in "$TEST_WRITES"
	assert_output ''
	nonces_are_unique 1000
}

# Scratch files are encrypted or hashed on every host, so there is no control.  The witness must at least have seen them.
# bats test_tags=long
@test "marks: they are not in the unlinked scratch files of a drill or an export" {
	local from
	cluster_start --replicas 1 --encryption-key "$KEYS"
	ddb create items --key pk
	seq 40000 | sed "s/.*/{\"pk\":\"$KEY&\",\"v\":\"$VALUE\"}/" | ddb load items
	ddb-archive push items
	ddb-archive drill items
	from=$EPOCHREALTIME
	large_items 1 2 | ddb load items
	seq 1000 | sed "s/.*/{\"pk\":\"$KEY&\",\"w\":\"$VALUE\"}/" | ddb load items # the export sets their old versions aside
	ddb-archive export items --bucket exports --incremental-from "$from"
	compgen -G "$TEST_WRITES/*%etilqs_*"
	compgen -G "$TEST_WRITES/*%changes.*"
	run -0 found
	assert_output ''
	nonces_are_unique 1000
}

init_host() { # [OPTION...]
	local file
	choose_net
	export DDB_HOME=$TEMP/home
	ddb init --addr "$NET.1" --zone a --port 0 "$@" >/dev/null 3>&-
	ddb create items --key pk
	for file in "$DDB_HOME"/tls/*key*; do
		echo "tls-key $(ddb encrypt cat "$file" | grep -A 1 'BEGIN.*PRIVATE KEY' | tail -n 1)"
	done >>"$TEMP/marks"
	echo 'pem PRIVATE KEY' >>"$TEMP/marks"
	ddb down
}

# bats test_tags=long
@test "marks: the private keys of TLS are written only encrypted" {
	init_host --encryption-key "$KEYS"
	run -0 found
	assert_output ''
	nonces_are_unique 10
}

# bats test_tags=long
@test "marks: without encryption the search finds the private keys of TLS" {
	init_host
	run -0 found
	assert_line --regexp '^tls-key tls/'
	assert_line --regexp '^pem tls/'
}

# bats test_tags=long
@test "nonces: the judge notices salts that repeat" {
	TEST_SAME_SALTS=1 a_little_work --encryption-key "$KEYS"
	run -1 nonces_are_unique 50
	assert_line --regexp '^used twice: .* by ddb-node and ddb-node$'
}
