#!/usr/bin/env bats
# Partitions that use all they may are split where that halves their load, and are left alone where it would not help.
load bash/helpers
shared_cluster

setup_file() {
	need jq
	# With 10 units a second for a partition, one client is a heavy load.  There is one node, because a new leader does not know what the
	# one before it had left.
	THROTTLE=1 cluster_start --replicas 1 --partition-read-units 10 --partition-write-units 10 --split-hot 5s
	head -c 60000 /dev/zero | tr '\0' x >"$TEMP/large"
}

teardown() {
	[ -z "${LOAD:-}" ] || { kill "$LOAD"; wait "$LOAD"; } 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
}

# Use up what a partition has left, 3,000 units, at once: otherwise it would be split meanwhile.
drain() { # TABLE KEY...
	jq -nc --rawfile v "$TEMP/large" '$ARGS.positional as $k | range(51) | { k: $k[. % ($k | length)], s: "large\(.)", v: $v }' --args "${@:2}" \
		>"$BATS_TEST_TMPDIR/large"                # 59 units each
	ddb load "$1" "$BATS_TEST_TMPDIR/large"
}

# put_all BODY...: 50 a second; a line for each answer.  One curl sends all: a busy machine starts too few processes to make a partition hot.
put_all() {
	local body requests=()
	for body; do
		requests+=(--next --aws-sigv4 "aws:amz:$AWS_REGION:dynamodb" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -N -w '\n'
			-H 'Content-Type: application/x-amz-json-1.0' -H 'X-Amz-Target: DynamoDB_20120810.PutItem' --data-binary "$body"
			"http://127.0.0.1:$DDB_PORT/")
	done
	curl --no-progress-meter --rate 50/s "${requests[@]:1}"
}

# Write one item after the other; sort keys only grow.  Each write that is carried out adds its time to the file `done`.
write_on() { # TABLE KEY...
	local table=$1 keys=("${@:2}") i=0 bodies s answer
	trap - DEBUG                                     # bats' own, which takes longer than a request
	while :; do
		bodies=()
		while [ ${#bodies[@]} -lt 50 ]; do
			printf -v s %09d $((++i))
			bodies+=("{\"TableName\":\"$table\",\"Item\":{\"k\":{\"S\":\"${keys[i % ${#keys[@]}]}\"},\"s\":{\"S\":\"${SORT:-$s}\"}}}")
		done
		put_all "${bodies[@]}" | while read -r answer; do
			[ "$answer" != '{}' ] || echo "$EPOCHREALTIME" >>"$BATS_TEST_TMPDIR/done"
		done
	done
}

load_begin() { # TABLE KEY...
	write_on "$@" 3>&- &
	LOAD=$!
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
	load_begin warm $keys
	wait_for has_partitions warm 11
	# The first ones may have to wait for what was used before.
	wait_for has_written $(($(written) + 120))
	each=$(tail -n 60 "$BATS_TEST_TMPDIR/done" | awk 'NR == 1 { from = $1 } END { printf "%d", 1000 * ($1 - from) / (NR - 1) }')
	figure 'ms a write, where one partition allows one in 100 ms' 76 "$each"
	run -0 grep -E 'partition [0-9]+ is hot; after the split, the new partition will get [2-7][0-9] % of its load' "$DDB_HOME/log/autoadmin.log"
}

is_left_alone() { # TABLE WHY
	grep -E "table $1: partition [0-9]+ is hot, but a split would not help: $2" "$DDB_HOME/log/autoadmin.log"
}

# bats test_tags=long
@test "hot: one hot item is left alone, and the log and ddb hot say why" {
	ddb create item --key k:S --sort s:S --provisioned 100:100
	SORT=same load_begin item one
	wait_for is_left_alone item 'one item has [0-9]+ % of its load'
	run -0 ddb hot item
	assert_output --regexp 'Partition [0-9]+ uses [0-9]+ % of the throughput limit of a partition\.  A split would not help: one item has [0-9]+ % of its load\.'
	run -0 ddb hot item --json
	jq -se 'any(.[]; .cap_used >= 80 and (.no_split | startswith("one item")))' <<<"$output"
	assert_equal "$(partitions item)" 10
}

# bats test_tags=long
@test "hot: a partition key to which items are added at its end is left alone, too" {
	ddb create log --key k:S --sort s:S --provisioned 100:100
	load_begin log today
	wait_for is_left_alone log 'one partition key has [0-9]+ % of its load, at the end of its sort keys'
	assert_equal "$(partitions log)" 10
}

# bats test_tags=long
@test "hot: a partition of a global index is split, too" {
	ddb create colours --key k:S --provisioned 10:10 --global by-a=a:S
	paint() {
		local i=0 bodies
		while :; do
			bodies=()
			while [ ${#bodies[@]} -lt 50 ]; do
				bodies+=("{\"TableName\":\"colours\",\"Item\":{\"k\":{\"S\":\"k$((++i % 50))\"},\"a\":{\"S\":\"a$((i % 49))\"}}}")
			done
			put_all "${bodies[@]}" >/dev/null
		done
	}
	paint 3>&- &
	LOAD=$!
	is_split() {
		grep -E 'table #[0-9]+\.[0-9]+: partition [0-9]+ is hot; after the split, the new partition will get [2-7][0-9] % of its load' "$DDB_HOME/log/autoadmin.log"
	}
	wait_for is_split
}
