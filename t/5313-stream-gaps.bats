#!/usr/bin/env bats
# Records of a stream are damaged on some replicas, or on all.  The intact ones must stay readable, and readers must be
# told of those that are lost.
# prepare: t/tools/earlier --all 8a0c43c8
load bash/helpers
load bash/versions

ITEMS=400

# For each number of an item, a mark by which to find it in a run.  Compression leaves these whole.
marks() {
	awk '{ printf "%07x\n", $1 * 165902235 % 268435456 }'
}

has_records() { # NUMBER
	[ "$(ddb tail notes --from start --once | wc -l)" -eq "$1" ]
}

logs_are_trimmed() {
	! compgen -G "$DDB_HOME/node-*/wal/000000000001.seg" >/dev/null
}

before_writes() { :; }

# Each item is written twice, and only its first version has a mark.  So a mark is in two records, and in no row.
# $TEMP/all gets the records.  The logs are trimmed, because the records could otherwise be made again from them.
fill_and_stop() { # [OPTION...]
	expect_faults
	temp_dir
	little_log
	daemon_options ddb-autoadmin --one-partition
	cluster_start "$@"
	ddb create notes --key id:N
	ddb tail notes --enable --once
	before_writes
	seq "$ITEMS" | marks | awk '{ printf "{\"id\":%d,\"value\":\"%s %01000d\"}\n", NR, $0, 0 }' | ddb load notes
	seq -f '{"id":%g}' "$ITEMS" | ddb load notes
	wait_for has_records $((2 * ITEMS))
	ddb tail notes --from start --once >"$TEMP/all"
	ddb create filler --key id
	printf '{"id":"%d","pad":"%0300000d"}\n' {1..40}{,} | ddb load filler
	wait_for logs_are_trimmed
	ddb down
}

hurt() { # NODE ITEM
	sed -i "s/$(marks <<<"$2")/DAMAGED/g" "$DDB_HOME/node-$1"/store/*.run
	run -1 ddb-node --check "$DDB_HOME/node-$1/store"
}

# Puts the records into $TEMP/left, and succeeds if they have so many gaps.
has_gaps() { # NUMBER
	local status=0
	ddb tail notes --from start --once >"$TEMP/left" 2>"$TEMP/said" || status=$?
	[ "$status" -eq 8 ] && [ "$(grep -c 'has lost some changes' "$TEMP/said")" -eq "$1" ]
}

# $TEMP/left is $TEMP/all without two short runs of records.
lacks_two_blocks() {
	run -1 diff "$TEMP/all" "$TEMP/left"
	assert_equal "$(grep -c '^[0-9,]*d' <<<"$output")" 2
	refute_line --regexp '^>'
	[ "$(grep -c '^<' <<<"$output")" -le $((ITEMS / 4)) ]
}

@test "stream gaps: tail and the trigger get all intact records, and report each gap" {
	fill_and_stop --replicas 1
	hurt a 200
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_gaps 2
	lacks_two_blocks
	wait_for has_output -F 'the stream of table notes has lost records' ddb events
	run ! ddb status
	assert_output --partial 'the stream of table notes has lost records'

	# With a state, tail stays at a gap until it is told to go on.
	for _ in 1 2; do
		run -8 eval "ddb tail notes --from start --once --state '$TEMP/state' >>'$TEMP/resumed'"
		assert_output --partial -- '--skip-lost'
	done
	run -8 eval "ddb tail notes --once --skip-lost --state '$TEMP/state' >>'$TEMP/resumed'"
	cmp "$TEMP/resumed" "$TEMP/left"
	assert_no_output ddb tail notes --once --state "$TEMP/state"

	run -8 timeout "$WAIT_SECONDS" ddb-trigger notes --checkpoint "$TEMP/checkpoint" --once \
		--starting-position TRIM_HORIZON -- sh -c "jq -r '.Records[].dynamodb.SequenceNumber' >>'$TEMP/delivered'"
	assert_output --partial 'may be LOST'
	jq -r .dynamodb.SequenceNumber "$TEMP/left" | cmp - "$TEMP/delivered"
}

iterator_after() { # SEQUENCE-NUMBER
	local arn shard
	arn=$(ddb call DescribeTable '{"TableName":"notes"}' | jq -r .Table.LatestStreamArn)
	shard=$(ddb call DescribeStream "{\"StreamArn\":\"$arn\"}" | jq -r '.StreamDescription.Shards[0].ShardId')
	ddb call GetShardIterator "{\"StreamArn\":\"$arn\",\"ShardId\":\"$shard\",
		\"ShardIteratorType\":\"AFTER_SEQUENCE_NUMBER\",\"SequenceNumber\":\"$1\"}"
}

sequence_at() { # FILE LINE
	sed -n "$2p" "$TEMP/$1" | jq -r .dynamodb.SequenceNumber
}

# bats test_tags=long
@test "stream gaps: a checkpoint at or in a gap is rejected with the position after it, also after a restart" {
	local first number iterator
	fill_and_stop
	hurt a 200
	hurt b 200
	hurt c 200
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_gaps 2
	lacks_two_blocks
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_gaps 2
	first=$(diff "$TEMP/all" "$TEMP/left" | sed -n '1s/[,d].*//p')
	run ! iterator_after "$(sequence_at all $((first - 1)))"
	assert_output --partial TrimmedDataAccessException
	number=$(grep -o -m 1 '1[0-9]\{23\}' <<<"$output" | head -n 1)
	iterator=$(iterator_after "$number" | jq -r .ShardIterator)
	assert_equal "$(ddb call GetRecords "{\"ShardIterator\":\"$iterator\",\"Limit\":1}" |
		jq -r '.Records[0].dynamodb.SequenceNumber')" "$(sequence_at left "$first")"
}

# bats test_tags=long
@test "stream gaps: replicas that have lost different records complete each other" {
	fill_and_stop
	hurt a 100
	hurt b 200
	hurt c 300
	hurt a 300
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_records $((2 * ITEMS))
	ddb tail notes --from start --once | cmp - "$TEMP/all"
	wait_for ddb status -q
	refute has_output -F 'has lost records' ddb events
}

# bats test_tags=long
@test "stream gaps: sync stops at a gap, and goes on after a repair" {
	before_writes() {
		ddb sync --from-home "$DDB_HOME" --to-home "$DDB_HOME" notes=copy --state "$TEMP/sync" --once
	}
	fill_and_stop --replicas 1
	hurt a 200
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_gaps 2
	run -8 ddb sync --state "$TEMP/sync" --once
	assert_output --partial -- '--repair'
	ddb sync --state "$TEMP/sync" --repair --once
	ddb put notes '{"id":0}'
	ddb sync --state "$TEMP/sync" --once
	assert_equal "$(ddb scan copy | sort)" "$(ddb scan notes | sort)"
}

has_only_the_newest_record() {
	[ "$(ddb tail notes --from start --once 2>/dev/null | jq -r .dynamodb.Keys.id.N)" = 0 ]
}

# bats test_tags=long
@test "stream gaps: at level 10 a gap costs the older records, and a rollback keeps the newer ones" {
	need_release 8a0c43c8
	fill_and_stop --replicas 1 --format-level 10
	hurt a 200
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_gaps 1
	ddb put notes '{"id":0}'
	wait_for has_only_the_newest_record
	ddb down
	PATH=$OLD:$PATH ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_output -F 'the stream of table notes has lost records' ddb events
	wait_for eval "ddb tail notes --from start --once 2>&1 | grep 'no longer has the changes'"
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&- # the earlier router cannot begin after a gap
	wait_for has_only_the_newest_record
}
