#!/usr/bin/env bats
# Every replica of a table is replaced, each test in another way.  Its stream, its global index and its archive stay whole.
load bash/helpers
load bash/autoadmin

teardown() {
	[ -z "${HELD:-}" ] || node_back
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

start() { # [OPTION...]
	expect_faults
	cluster_start "$@"
	ddb call CreateTable '{"TableName":"notes","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
		"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"},
		"GlobalSecondaryIndexes":[{"IndexName":"by-g","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
			"Projection":{"ProjectionType":"KEYS_ONLY"}}]}' >/dev/null
	wait_for active notes
	ARN=$(ddb call DescribeTable '{"TableName":"notes"}' | jq -r .Table.LatestStreamArn)
	ITEMS=0
	write
}

# 50 more items.
write() { # [BYTES]
	seq $((ITEMS + 1)) $((ITEMS + 50)) | jq -c "{id: tostring, g: tostring, pad: (\"x\" * ${1:-10000})}" | ddb load notes
	ITEMS=$((ITEMS + 50))
}

keys_in() { # SHARD
	local at page
	at=$(ddb call GetShardIterator '{"StreamArn":"'"$ARN"'","ShardId":"'"$1"'","ShardIteratorType":"TRIM_HORIZON"}') || return 1
	while page=$(ddb call GetRecords "$at") && jq -r '.Records[].dynamodb.Keys.id.S' <<<"$page"; do
		at=$(jq -ce 'select(.Records != [] and .NextShardIterator) | {ShardIterator: .NextShardIterator}' <<<"$page") || break
	done
}

stream_is_whole() {
	local shard
	for shard in $(ddb call DescribeStream '{"StreamArn":"'"$ARN"'"}' | jq -r '.StreamDescription.Shards[].ShardId'); do
		keys_in "$shard"
	done | sort -n | cmp - <(seq "$ITEMS")
}

index_is_whole() {
	ddb call Scan '{"TableName":"notes","IndexName":"by-g","Select":"COUNT"}' | jq -e ".Count == $ITEMS"
}

all_is_whole() {
	wait_for stream_is_whole
	wait_for index_is_whole
	wait_for ddb status -q
	run -0 ddb events
	refute_output --regexp 'lost records|gap'
}

is_healthy_with() { # JQ-FILTER
	local status
	status=$(ddb status --json) && jq -e "$1" <<<"$status"
}

drain_while_splitting() { # NODE...
	local node
	ddb recovery notes on
	for node; do
		ddb node add "new-$node" --zone "zone-$node"
		ddb node drain "$node" --no-wait
		write
		ddb split notes --at "$ITEMS"
		write
	done
	for node; do
		timeout "$WAIT_SECONDS" ddb node drain "$node"
		ddb node remove "$node"
	done
	all_is_whole
	ddb-archive push notes
	run -0 ddb-archive list notes --gaps
	refute_output
}

# bats test_tags=long
@test "history: partitions are split while all nodes are drained" {
	start
	drain_while_splitting a b c
}

# bats test_tags=long
@test "history: a partition is split while its only node is drained" {
	start --replicas 1
	drain_while_splitting a
}

# bats test_tags=long
@test "history: each disk is wiped as soon as the cluster is healthy" {
	local node incarnation=3
	start
	write 200000
	for node in a b c; do
		node_down "$node"
		rm -r "$DDB_HOME/node-$node"/{identity,wal,store}
		node_back
		wait_for is_healthy_with "any(.cluster.nodes[]; .incarnation == $((++incarnation)))"
	done
	all_is_whole
}

# bats test_tags=long
@test "history: each node is lost as soon as the cluster is healthy, and log replicas take its place" {
	local node
	start
	ddb node balance off
	write 200000
	for node in a b c; do
		ddb node add "new-$node" --zone "zone-$node"
		node_down "$node"
		wait_for eval "ddb status --json | jq -e 'any(.cluster.tables[].partitions[].replicas[]; .role == \"log\")'"
		write
		ddb node remove "$node" --lost --no-wait
		node_back
		wait_for ddb status -q
	done
	all_is_whole
}

# bats test_tags=long
@test "history: each node stops as soon as that is safe, and for so long that it needs snapshots" {
	local node
	temp_dir
	little_log
	start
	for node in a b c; do
		wait_for ddb node safe "$node"
		node_down "$node"
		write 350000
		node_back
		wait_for node_is "$node" true
	done
	all_is_whole
	grep 'installed a snapshot' "$DDB_HOME"/log/node-*.log
}

# bats test_tags=long
@test "history: a stream that was disabled, and whose table is then deleted, moves like any other" {
	local node
	start
	ddb call UpdateTable '{"TableName":"notes","StreamSpecification":{"StreamEnabled":false}}' >/dev/null
	for node in a b c; do
		ddb node add "new-$node" --zone "zone-$node"
		ddb node drain "$node" --no-wait
	done
	wait_for active notes
	ddb drop notes --yes
	for node in a b c; do
		timeout "$WAIT_SECONDS" ddb node drain "$node"
		ddb node remove "$node"
	done
	wait_for stream_is_whole
	run -0 ddb events
	refute_output --partial 'lost records'
}

# bats test_tags=long
@test "history: replicas with damaged change logs wait for the one that is down, and do not count meanwhile" {
	local node run
	daemon_options ddb-autoadmin --one-partition # else rows are lost, too, and a replay of the log makes the records again
	start --format-level 8 # its runs are not compressed, so the records can be found below
	wait_for stream_is_whole
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&- >/dev/null
	node_down a
	for node in b c; do
		run=$(grep -l xxxxxxxx "$DDB_HOME/node-$node"/store/*.run | head -n 1) # change logs are flushed first
		sed s/xxxxxxxx/yyyyyyyy/g "$run" >"$TEMP/damaged"
		dd if="$TEMP/damaged" of="$run" conv=notrunc bs=1M status=none
	done
	has_met_damage() {
		stream_is_whole && return 1
		ddb status --json | jq -e '.cluster | ([.nodes[] | select(.up)] | length == 2) and .redundancy.replicas == 0'
	}
	wait_for has_met_damage
	node_back
	all_is_whole
}

# bats test_tags=long
@test "history: a region that was down gets the writes of a node that was drained meanwhile" {
	has_all() { [ "$(ddb --region eu-west-1 tail notes --from start --once | wc -l)" = 50 ]; }
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP DDB_HOME=$TEMP/home
	ddb up -d --port 0 --replicas 1 --regions us-east-1,eu-west-1 >/dev/null 3>&-
	ddb create notes --key id
	ddb replica notes add eu-west-1
	ddb down --region eu-west-1
	ITEMS=0
	write 100000
	ddb node add d --zone zone-a
	timeout "$WAIT_SECONDS" ddb node drain a
	ddb node remove a
	ddb up --region eu-west-1 3>&-
	wait_for has_all
	assert_equal "$(ddb tail notes --from start --once | wc -l)" 50
}
