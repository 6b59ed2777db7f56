#!/usr/bin/env bats
# Nodes whose wall clocks differ: who leads, what expires, and what the operator sees.
load bash/helpers

status() { # JQ-FILTER
	ddb status --json | jq -e "$@" >/dev/null
}

node_has() { # NAME JQ-FILTER
	status ".cluster.nodes[] | select(.name == \"$1\") | $2"
}

has_event() { # PATTERN
	ddb events --json | jq -r 'select(.kind == "clock") | .text' | grep -q -- "$1"
}

metric() { # NODE NAME
	ddb metrics | awk -v name="$2{instance=\"node-$1\"}" '$1 == name { print $2 }'
}

# The table `things`, with a time to live.  LEADER is the node that leads it.
things() {
	post CreateTable '{"TableName":"things","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}]}' >/dev/null
	wait_for active things
	post UpdateTimeToLive '{"TableName":"things","TimeToLiveSpecification":{"Enabled":true,"AttributeName":"ends"}}' >/dev/null
	LEADER=$(ddb status --json |
		jq -r '[.cluster.tables[] | select(.name == "things") | .partitions[].replicas[] | select(.role == "leader")][0].node')
}

put() { # KEY SECONDS-TO-LIVE
	assert_equal "$(post PutItem '{"TableName":"things","Item":{"pk":{"S":"'"$1"'"},"ends":{"N":"'$((EPOCHSECONDS + $2))'"}}}')" '{}'
}

items_are() { # KEYS
	[ "$(post Scan '{"TableName":"things","ConsistentRead":true}' | jq -r '[.Items[].pk.S] | sort | join(" ")')" = "$1" ]
}

@test "clocks: a node that is an hour ahead hands over, expires nothing early, and is shown until its clock is set" {
	own_clocks
	cluster_start --sweep 100ms
	things
	put lasting 600
	clock_set "node-$LEADER" +1h
	wait_for node_has "$LEADER" '.clock == "far" and .leading == 0 and (.seconds_ahead | round) == 3600'
	put over -1
	wait_for items_are lasting
	run -1 ddb status -q
	assert_output --regexp "the clock of node-$LEADER agrees with no majority of the nodes: it is \+(3599|3600)\.. s"
	assert_equal "$(metric "$LEADER" ddb_node_clock_far)" 1
	wait_for has_event "node $LEADER is 3[56][09][09]\.. s ahead of the majority's"
	clock_set "node-$LEADER" -50ms
	wait_for has_event "node $LEADER agrees with the majority's again"
	wait_for node_has "$LEADER" '.clock == "good" and .seconds_ahead > -0.06 and .seconds_ahead < -0.04'
	run -0 ddb status -q
}

# bats test_tags=long
@test "clocks: a node that starts an hour behind is given nothing to lead, until its clock is set" {
	own_clocks
	clock_set node-a -1h
	cluster_start
	wait_for node_has a '.clock == "far" and .leading == 0'
	won=$(metric a ddb_node_elections_total)
	for i in 1 2 3 4 5 6 7 8; do
		ddb create "table$i" --key pk:S
	done
	ddb node add d --zone zone-b             # with a node a zone nothing is balanced
	wait_for node_has d '.leading > 0'
	# Meanwhile autoadmin looks several times for leaderships to balance.
	for ahead in 1 2 3; do
		clock_set node-c "+${ahead}s"
		wait_for node_has c ".clock == \"good\" and (.seconds_ahead | round) == $ahead"
	done
	assert_equal "$(metric a ddb_node_elections_total)" "$won"
	clock_set node-a 0
	wait_for node_has a '.clock == "good" and .leading > 0'
}

# bats test_tags=long
@test "clocks: when all step together, items expire by the new time, and nobody is blamed" {
	own_clocks
	cluster_start --sweep 100ms
	things
	put soon 600
	put late 7200
	clock_set all +1h
	wait_for items_are late
	clock_set all -1h
	put again -600
	put over -4000
	wait_for items_are 'again late'
	# A node's own step that follows is reported later than these two would have been.
	clock_set node-c +1h
	wait_for has_event 'node c is'
	assert_equal "$(ddb events --json | jq -r 'select(.kind == "clock") | .node')" c
	wait_for eval "ddb status 2>&1 | grep 'note: the latest loss .*items may have expired early in table things'"
}

# bats test_tags=long
@test "clocks: three that are all far apart go on serving, by the earliest" {
	own_clocks
	cluster_start --sweep 100ms
	things
	put lasting 600
	clock_set node-a +1h
	clock_set node-b +2h
	wait_for status 'all(.cluster.nodes[]; .clock == "disputed")'
	put over -1
	wait_for items_are lasting
	wait_for has_event 'sees clocks that differ by 7[12][09][09]\.. s, with no majority'
	run -1 ddb status -q
}

streams() { # TARGET BODY
	ddb call "DynamoDBStreams_20120810.$1" "$2"
}

# The keys of a shard's records.  Fails while the shard has not ended.
read_shard() { # SHARD
	local page iterator
	iterator=$(streams GetShardIterator '{"StreamArn":"'"$ARN"'","ShardId":"'"$1"'","ShardIteratorType":"TRIM_HORIZON"}' | jq -r .ShardIterator)
	page=$(streams GetRecords '{"ShardIterator":"'"$iterator"'"}')
	jq -r '.Records[].dynamodb.Keys.pk.S' <<<"$page"
	jq -e '.NextShardIterator == null' <<<"$page" >/dev/null
}

stream_has() { # RECORDS, and two shards with a parent
	local shard shards keys=
	shards=$(streams DescribeStream '{"StreamArn":"'"$ARN"'"}' | jq .StreamDescription.Shards)
	jq -e 'map(select(.ParentShardId)) | length == 2' <<<"$shards" >/dev/null || return 1
	for shard in $(jq -r '.[].ShardId' <<<"$shards"); do
		keys+=" $(read_shard "$shard")" || return 1
	done
	[ "$(wc -w <<<"$keys")" -eq "$1" ]
}

# bats test_tags=long
@test "clocks: a stream keeps its shards and records although the router is ahead of the nodes and autoadmin behind them" {
	own_clocks
	clock_set router +5m
	clock_set autoadmin -1h
	cluster_start
	things
	ARN=$(post UpdateTable '{"TableName":"things","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}' |
		jq -r .TableDescription.LatestStreamArn)
	wait_for active things
	for i in {1..10}; do
		put "early$i" 600
	done
	ddb split things
	for i in {1..10}; do
		put "late$i" 600
	done
	post UpdateTable '{"TableName":"things","StreamSpecification":{"StreamEnabled":false}}' >/dev/null
	wait_for stream_has 20
}
