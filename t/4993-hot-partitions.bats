#!/usr/bin/env bats
# Partitions that use all they may are split where that halves their load, and are left alone where it would not help.
load helpers
shared_cluster

setup_file() {
	need jq
	# With 10 units a second for a partition, a few clients are a heavy load.  There is one node, because a new leader does not know what the
	# one before it had left.
	THROTTLE=1 cluster_start --replicas 1 --partition-read-units 10 --partition-write-units 10 --split-hot 5s
	head -c 60000 /dev/zero | tr '\0' x >"$TEMP/large"
}

teardown() {
	# shellcheck disable=SC2086
	[ -z "${LOAD:-}" ] || { kill $LOAD; wait $LOAD; } 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
}

# Use up what a partition has left, 3,000 units, at once: otherwise it would be split meanwhile.
drain() { # TABLE KEY...
	jq -nc --rawfile v "$TEMP/large" '$ARGS.positional as $k | range(51) | { k: $k[. % ($k | length)], s: "large\(.)", v: $v }' --args "${@:2}" \
		>"$BATS_TEST_TMPDIR/large"                # 59 units each
	ddb load "$1" "$BATS_TEST_TMPDIR/large"
}

# Write one item after the other; sort keys only grow.  Each write that is carried out adds its time to the file `done`.
write_on() { # TABLE KEY...
	local table=$1 i=0 k
	shift
	while :; do
		for k; do
			i=$((i + 1))
			post PutItem "{\"TableName\":\"$table\",\"Item\":{\"k\":{\"S\":\"$k\"},\"s\":{\"S\":\"${SORT:-$(printf '%09d' $i)}\"}}}" >"$BATS_TEST_TMPDIR/answer.$BASHPID"
			grep -q ThroughputExceeded "$BATS_TEST_TMPDIR/answer.$BASHPID" || echo "$EPOCHREALTIME" >>"$BATS_TEST_TMPDIR/done"
		done
	done
}

load_begin() { # CLIENTS TABLE KEY...
	local i
	LOAD=
	for ((i = 0; i < $1; i++)); do
		write_on "${@:2}" 3>&- &
		LOAD="$LOAD $!"
	done
}

partitions() { # TABLE
	ddb status --json | jq ".cluster.tables[] | select(.name == \"$1\").partitions | length"
}

has_partitions() { # TABLE N
	[ "$(partitions "$1")" -ge "$2" ]
}

written() { # the number of writes that were carried out
	wc -l <"$BATS_TEST_TMPDIR/done"
}

has_written() { # WRITES
	[ "$(written)" -ge "$1" ]
}

# bats test_tags=figure
@test "hot: a partition with many warm keys is split, and gets twice as much" {
	local keys each
	ddb create warm --key k:S --sort s:S --provisioned 100:100
	for i in {1..100}; do echo "{\"k\":\"k$i\",\"s\":\"s\"}"; done | ddb load warm
	# Those of the partition that has the most of them.
	keys=$(ddb hot warm --keys 1000 --json | jq -rs 'map(select(.key)) | group_by(.partition) | max_by(length)[].key.k')
	[ "$(wc -w <<<"$keys")" -ge 8 ]
	# shellcheck disable=SC2086
	drain warm $keys
	# shellcheck disable=SC2086
	load_begin 4 warm $keys
	wait_for has_partitions warm 11
	# The first ones may have to wait for what was used before.
	wait_for has_written $(($(written) + 120))
	each=$(tail -n 60 "$BATS_TEST_TMPDIR/done" | awk 'NR == 1 { from = $1 } END { printf "%d", 1000 * ($1 - from) / (NR - 1) }')
	figure 'ms a write, where one partition allows one in 100 ms' 76 "$each"
	run -0 grep -E 'partition [0-9]+ is hot; the new one will get [2-7][0-9] % of its load' "$DDB_HOME/log/autoadmin.log"
}

is_left_alone() { # TABLE WHY
	grep -E "table $1: partition [0-9]+ is hot, but a split would not help: $2" "$DDB_HOME/log/autoadmin.log"
}

@test "hot: one hot item is left alone, and the log and ddb hot say why" {
	ddb create item --key k:S --sort s:S --provisioned 100:100
	SORT=same load_begin 2 item one
	wait_for is_left_alone item 'one item has [0-9]+ % of its load'
	run -0 ddb hot item
	assert_output --regexp 'Partition [0-9]+ uses [0-9]+ % of what one partition may\.  A split would not help: one item has [0-9]+ % of its load\.'
	run -0 ddb hot item --json
	jq -se 'any(.[]; .cap_used >= 80 and (.no_split | startswith("one item")))' <<<"$output"
	assert_equal "$(partitions item)" 10
}

# bats test_tags=long
@test "hot: a partition key to which items are added at its end is left alone, too" {
	ddb create log --key k:S --sort s:S --provisioned 100:100
	load_begin 1 log today
	wait_for is_left_alone log 'one partition key has [0-9]+ % of its load, at the end of its sort keys'
	assert_equal "$(partitions log)" 10
}

# bats test_tags=long
@test "hot: a partition of a global index is split, too" {
	ddb create colours --key k:S --provisioned 10:10 --global by-a=a:S
	paint() {
		local i=0
		while :; do
			i=$((i + 1))
			post PutItem "{\"TableName\":\"colours\",\"Item\":{\"k\":{\"S\":\"k$((i % 50))\"},\"a\":{\"S\":\"a$((i % 49))\"}}}" >/dev/null
		done
	}
	paint 3>&- &
	LOAD=$!
	is_split() {
		grep -E 'table #[0-9]+\.[0-9]+: partition [0-9]+ is hot; the new one will get [2-7][0-9] % of its load' "$DDB_HOME/log/autoadmin.log"
	}
	wait_for is_split
}
