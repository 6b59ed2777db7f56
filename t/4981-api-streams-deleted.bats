#!/usr/bin/env bats
# The stream of a deleted table stays for a day, and nothing else of the table does.  Checkpoints outlive upgrades and trimming.
load bash/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${OTHER:-}" ] || kill "$OTHER" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

streams() { # OPERATION BODY
	ddb call "DynamoDBStreams_20120810.$1" "$2"
}

arns() { # TABLE: the newest first
	streams ListStreams "{\"TableName\":\"$1\"}" | jq -r '.Streams[].StreamArn'
}

with_stream() { # TABLE [OPTION...]
	ddb create "$@" --key id
	ddb call UpdateTable "{\"TableName\":\"$1\",\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"KEYS_ONLY\"}}" >/dev/null
	wait_for active "$1"
}

numbers() { # TABLE FIRST LAST [BYTES]
	seq "$2" "$3" | sed "s/.*/{\"id\":\"&\",\"c\":\"red\",\"v\":\"$(printf "%0${4:-1}d" 0)\"}/" | ddb load "$1"
}

iterator() { # ARN SHARD
	streams GetShardIterator "{\"StreamArn\":\"$1\",\"ShardId\":\"$2\",\"ShardIteratorType\":\"TRIM_HORIZON\"}" | jq -re .ShardIterator
}

# Prints the keys of all records up to the end of the shard.
drain() { # ITERATOR
	local next=$1 page end=$((SECONDS + WAIT_SECONDS))
	while [ "$next" != null ]; do
		[ $SECONDS -lt $end ] || return 1
		page=$(streams GetRecords "{\"ShardIterator\":\"$next\"}") || return 1
		jq -r '.Records[].dynamodb.Keys.id.S' <<<"$page"
		next=$(jq -r .NextShardIterator <<<"$page")
	done
}

shards() { # ARN
	streams DescribeStream "{\"StreamArn\":\"$1\"}" | jq -r '.StreamDescription.Shards[].ShardId'
}

has_all() { # ARN LAST: its records are those of the items 1 to LAST
	local shard
	for shard in $(shards "$1"); do
		drain "$(iterator "$1" "$shard")"
	done | sort -n | cmp - <(seq "$2")
}

replicas_are() { # COUNT: on each node
	ddb status --json | jq -e "all(.cluster.nodes[]; .groups == $1)"
}

# bats test_tags=long
@test "a deleted table: its stream is read to the end, beside that of a new table of the same name" {
	local old new shard early=()
	cluster_start
	with_stream songs --global by-c=c:S
	numbers songs 1 20
	ddb split songs
	numbers songs 21 40
	old=$(arns songs)
	for shard in $(shards "$old"); do
		early+=("$(iterator "$old" "$shard")")
	done
	ddb tail songs --from start --state state >lines 3>&- &
	OTHER=$!
	wait_for test -s state

	ddb drop songs --yes
	wait "$OTHER"
	assert_equal "$(wc -l <lines)" 40
	assert_equal "$(ddb tail songs --from start -q | wc -l)" 40
	assert_no_output ddb tables
	ddb status --json | jq -e '.cluster.tables == []'
	ddb status -q
	wait_for replicas_are 6                          # the catalogue and five partitions: the index is gone

	with_stream songs
	numbers songs 1 3
	{ read -r new && read -r shard; } < <(arns songs)
	assert_equal "$shard" "$old"
	streams DescribeStream "{\"StreamArn\":\"$old\"}" | jq -e '.StreamDescription | .StreamStatus == "DISABLED" and .TableName == "songs" and
		.KeySchema[0].AttributeName == "id" and (.Shards | length == 6 and all(.SequenceNumberRange.EndingSequenceNumber))'
	streams DescribeStream "{\"StreamArn\":\"$new\"}" | jq -e '.StreamDescription.StreamStatus == "ENABLED"'
	for shard in "${early[@]}"; do
		drain "$shard"
	done | sort -n | cmp - <(seq 40)
	assert_equal "$(ddb scan songs -c --consistent)" 3

	ddb drop songs --yes
	has_all "$new" 3
	run ! streams DescribeStream "{\"StreamArn\":\"${old/songs/other}\"}"
	assert_output --partial ResourceNotFoundException
}

# bats test_tags=long
@test "a deleted table: a router that has not heard of it writes to the new table, and all goes when the time is over" {
	local old port
	temp_dir
	cluster_start --replicas 1
	with_stream songs
	ddb-router --home "$DDB_HOME" --listen 127.0.0.1:0 --port-file "$PWD/port" 3>&- 2>router.log &
	OTHER=$!
	wait_for test -s port
	port=$(<port)
	DDB_PORT=$port run -0 post PutItem '{"TableName":"songs","Item":{"id":{"S":"1"}}}'
	assert_output '{}'
	old=$(arns songs)
	ddb drop songs --yes
	ddb create songs --key id
	DDB_PORT=$port run -0 post PutItem '{"TableName":"songs","Item":{"id":{"S":"2"}}}'
	assert_output '{}'
	assert_equal "$(ddb scan songs --consistent)" '{"id":"2"}'
	has_all "$old" 1
	kill "$OTHER"

	ddb down
	cluster_start --stream-retention 1ms
	wait_for replicas_are 5
	assert_no_output arns songs
	run ! streams DescribeStream "{\"StreamArn\":\"$old\"}"
	assert_output --partial ResourceNotFoundException
}

# bats test_tags=long
@test "a deleted table: a split that has begun is finished, and no change is missing" {
	local arn
	DDB_FAULT=autoadmin.split.noted:delay=3s cluster_start
	with_stream songs
	numbers songs 1 40
	arn=$(arns songs)
	ddb split songs --no-wait 3>&- &
	wait_for grep -q 'fault autoadmin.split.noted' "$DDB_HOME/log/autoadmin.log"
	ddb drop songs --yes
	wait_for replicas_are 6
	wait_for grep -q 'stream: partition . is split' "$DDB_HOME/log/autoadmin.log"
	has_all "$arn" 40
}

stores_are_below() { # MB
	[ "$(du -sm "$DDB_HOME"/node-?/store | sort -n | tail -1 | cut -f1)" -lt "$1" ]
}

# bats test_tags=long
@test "a deleted table: its items' space comes back, and its stream survives kills and the move to another node" {
	local arn
	expect_faults
	cluster_start
	ddb create songs --key id
	numbers songs 1001 1500 40000                    # before the stream, which would have them, too
	ddb call UpdateTable '{"TableName":"songs","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}'
	numbers songs 1 200
	arn=$(arns songs)
	ddb down
	cluster_start
	refute stores_are_below 20
	ddb drop songs --yes
	wait_for -t 60 stores_are_below 4

	kill -KILL "$(pid_of ddb-node a)" "$(pid_of ddb-node b)" "$(pid_of ddb-node c)" "$(pid_of ddb-autoadmin)" "$(pid_of ddb-memds)"
	wait_for has_all "$arn" 200
	wait_for ddb status -q
	run -0 ddb-scrub run
	ddb node add d --zone zone-a
	ddb node drain a
	ddb node remove a
	copied() { [ "$(ddb metrics | awk '/^ddb_node_stream_bytes/ && $NF > 0 { print $NF }' | uniq -c | awk '{ print $1 }')" = 3 ]; }
	wait_for copied
	has_all "$arn" 200
	stores_are_below 4
}

# bats test_tags=long
@test "a deleted table: until an upgrade is finished its stream goes with it, so that the version before can come back" {
	expect_faults
	temp_dir
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/golden/home-v1-clean.tar.xz"
	cluster_start
	with_stream songs
	ddb drop songs --yes
	assert_no_output arns songs
	ddb status --json | jq -e '.cluster.level == 1'
	ddb events | grep -F 'table songs: its stream was deleted with it'

	ddb upgrade finish
	with_stream songs
	numbers songs 1 5
	ddb drop songs --yes
	has_all "$(arns songs)" 5
}

shards() { # ARN
	streams DescribeStream "{\"StreamArn\":\"$1\"}" | jq -r '.StreamDescription.Shards[].ShardId'
}

# bats test_tags=long
@test "shard ids: a stream from before the end of an upgrade keeps microseconds, also after a split; a later one has milliseconds" {
	local before
	expect_faults
	temp_dir
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/golden/home-v1-clean.tar.xz"
	cluster_start
	with_stream older
	before=$(shards "$(arns older)")
	ddb upgrade finish
	with_stream newer
	ddb split older --at k
	ddb split newer --at k
	assert_equal "$(shards "$(arns older)" | head -n -2)" "$before"
	run -0 shards "$(arns older)"
	refute grep -Ev '^shardId-0{4}[1-9][0-9]{15}-' <<<"$output"
	assert_equal "$(shards "$(arns newer)" | grep -Ec '^shardId-0{7}[1-9][0-9]{12}-[0-9a-f]{8}$')" "$(shards "$(arns older)" | wc -l)"
}

after() { # TABLE SEQUENCE-NUMBER: an iterator of its only shard
	streams GetShardIterator "$(jq -n --arg a "$(arns "$1")" --arg s "$(shards "$(arns "$1")")" --arg n "$2" \
		'{StreamArn: $a, ShardId: $s, ShardIteratorType: "AFTER_SEQUENCE_NUMBER", SequenceNumber: $n}')"
}

# bats test_tags=long
@test "trimming: a checkpoint is refused if changes behind it are gone, and not if it is the last change of a quiet shard" {
	has_two() { ddb tail quiet --once --from start | jq -r .dynamodb.SequenceNumber >checkpoints && [ "$(wc -l <checkpoints)" = 2 ]; }
	is_trimmed() { after quiet "$(head -1 checkpoints)" 2>&1 | grep -q TrimmedDataAccessException; }
	next_is_c() { [ "$(streams GetRecords "$(after quiet "$(tail -1 checkpoints)")" | jq -r '.Records[].dynamodb.Keys.id.S')" = c ]; }
	daemon_options ddb-node --lease 10s --stream-bytes 1M
	daemon_options ddb-autoadmin --table-wait 8s --one-partition
	cluster_start
	with_stream quiet
	with_stream busy
	ddb put quiet '{"id":"a"}'
	ddb put quiet '{"id":"b"}'
	wait_for has_two
	numbers busy 1 20 100000
	wait_for is_trimmed
	ddb put quiet '{"id":"c"}'
	wait_for next_is_c
}

# bats test_tags=long
@test "trimming: a checkpoint among the changes of a transaction is refused when the rest is gone" {
	has_two() { ddb tail quiet --once --from start | jq -r .dynamodb.SequenceNumber >checkpoints && [ "$(wc -l <checkpoints)" = 2 ]; }
	is_trimmed() { after quiet "$(head -1 checkpoints)" 2>&1 | grep -q TrimmedDataAccessException; }
	daemon_options ddb-node --lease 10s --stream-bytes 1M
	daemon_options ddb-autoadmin --table-wait 8s --one-partition
	cluster_start
	with_stream quiet
	with_stream busy
	ddb call TransactWriteItems "$(jq -n '{TransactItems: [{Put: {TableName: "quiet", Item: {id: {S: ("a", "b")}}}}]}')"
	wait_for has_two
	numbers busy 1 20 100000
	wait_for is_trimmed
	streams GetRecords "$(after quiet "$(tail -1 checkpoints)")" | jq -e '.Records == []'
}
