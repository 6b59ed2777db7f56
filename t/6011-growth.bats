#!/usr/bin/env bats
# Partitions get their three replicas: when a cluster of one node gets further zones, and when a node has died for good.
load bash/helpers
load bash/load
load bash/autoadmin

report() { # FILTER
	ddb status --json 9>&- | jq -e "$@" >/dev/null
}

PARTITIONS='[.cluster | .catalogue, (.tables[] | .partitions[], .global_indexes[]?.partitions[])]'

all_on() { # NODES, such as "a b"
	report --arg nodes "$1" "$PARTITIONS"' | all((.replicas | map(.node) | sort | join(" ")) == $nodes)'
}

whole_on() { # NODES
	report '.cluster.redundancy | .replicas == 3 and .short == 0' && all_on "$1"
}

# A table with an index and a stream, and the ledger.
fill() { # TABLE
	ddb call CreateTable '{"TableName":"'"$1"'","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
		"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"},
		"GlobalSecondaryIndexes":[{"IndexName":"by-g","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],"Projection":{"ProjectionType":"ALL"}}]}' >/dev/null
	wait_for active "$1"
	ddb call TransactWriteItems "$(jq -nc --arg t "$1" '{TransactItems: [range(8) | {Put: {TableName: $t, Item: {k: {S: "k\(.)"}, g: {S: "g"}}}}]}')" >/dev/null
}

has_eight() { # TABLE [INDEX]
	[ "$(ddb call Scan '{"TableName":"'"$1"'","Select":"COUNT"'"${2:+,\"IndexName\":\"$2\"}"'}' | jq .Count)" = 8 ]
}

stream_has_eight() { # TABLE
	local arn shard at
	arn=$(ddb call DescribeTable '{"TableName":"'"$1"'"}' | jq -r .Table.LatestStreamArn)
	for shard in $(ddb call DescribeStream '{"StreamArn":"'"$arn"'"}' | jq -r '.StreamDescription.Shards[].ShardId'); do
		at=$(ddb call GetShardIterator '{"StreamArn":"'"$arn"'","ShardId":"'"$shard"'","ShardIteratorType":"TRIM_HORIZON"}')
		ddb call GetRecords "$at"
	done | jq -se 'map(.Records | length) | add == 8' >/dev/null
}

@test "growth: one replica until three zones have a node, then three, and the first node may die" {
	expect_faults
	cluster_start --replicas 1
	fill early
	run -0 ddb status
	assert_output --partial 'note: the data has one replica; it gets three when three zones have a node'
	ddb node add b --zone zone-b
	fill between
	all_on a
	run -0 ddb status
	assert_output --partial 'fewer than three replicas, because the nodes are in two zones'
	run -1 ddb node safe a
	ddb node add c --zone zone-c
	wait_for whole_on 'a b c'
	run -0 ddb status
	refute_output --partial 'replicas;'
	wait_for report 'all(.cluster.nodes[]; .leading > 0)'
	wait_for eval "ddb events | grep 'no partition waits for a replica any more'"
	node_down a
	wait_for has_eight early
	wait_for has_eight early by-g
	wait_for stream_has_eight early
	node_back
}

# bats test_tags=long
@test "growth: under load, while autoadmin and each node are killed, nothing is lost" {
	expect_faults
	little_log
	cluster_start --replicas 1
	for table in one two three four five six; do
		fill $table
	done
	load_begin
	ddb node add b --zone zone-b 9>&-
	ddb node add c --zone zone-c --no-wait 9>&-
	for victim in ddb-autoadmin 'ddb-node b' 'ddb-node a' 'ddb-node c' ddb-autoadmin; do
		grown=$(grep -c 'grows from 1 to 3' "$DDB_HOME/log/autoadmin.log" || true)
		wait_for has_grown_beyond "$grown"
		# shellcheck disable=SC2086
		kill -9 "$(pid_of $victim)"
	done
	wait_for whole_on 'a b c'
	load_end
	ddb down
	rm -r "$DDB_HOME/node-a"
	ddb up -d --port "$DDB_PORT" 3>&- >/dev/null
	wait_for whole_on 'a b c'
	has_eight six
}

has_grown_beyond() { # COUNT
	[ "$(grep -c 'grows from 1 to 3' "$DDB_HOME/log/autoadmin.log")" -gt "$1" ] || whole_on 'a b c'
}

# bats test_tags=long
@test "growth: nodes of one zone add no replicas, and the catalogue leaves that zone when there are others" {
	cluster_start --replicas 1 --nodes 3
	fill early
	run -0 ddb status
	assert_output --partial 'because the nodes are in one zone and a partition has one replica in a zone'
	ddb node add b --zone zone-b
	ddb node add c --zone zone-c
	wait_for report "$PARTITIONS"' | all((.replicas | map(.node[:1]) | sort) == ["a", "b", "c"])'
	has_eight early
}

is_restored() { # TABLE
	active "$1" && has_eight "$1"
}

# bats test_tags=long
@test "growth: with a node of three dead, tables are created, restored and imported, and a new node makes them whole" {
	expect_faults
	cluster_start
	node_down c
	fill late
	arn=$(ddb call CreateBackup '{"TableName":"late","BackupName":"first"}' | jq -r .BackupDetails.BackupArn)
	wait_for ddb call RestoreTableFromBackup '{"TargetTableName":"copy","BackupArn":"'"$arn"'"}'
	wait_for is_restored copy
	ddb index late add again=g:S
	wait_for has_eight late again
	mkdir -p "$DDB_HOME/buckets/files"
	printf '%s\n' k 1 2 3 4 5 6 7 8 >"$DDB_HOME/buckets/files/rows.csv"
	ddb import imported s3://files/rows.csv --key k
	wait_for has_eight imported
	run -1 ddb status
	assert_output --regexp 'note: ([0-9]+) of [0-9]+ partitions have a replica on a node that is down'
	run -4 ddb node drain c
	assert_output --partial 'it is down, and no other node can take its replicas'
	ddb node remove c --lost --no-wait
	wait_for eval "ddb status | grep -q '^problem: .* have fewer than three replicas, because a node was removed: add a node'"
	fill later
	ddb node add d --zone zone-d
	wait_for whole_on 'a b d'
	wait_for ddb status -q
	node_back
}

# bats test_tags=long
@test "growth: the drain of a dead node says what to do, and --lost then makes 200 partitions whole" {
	expect_faults
	cluster_start
	ddb call CreateTable '{"TableName":"wide","KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}],
		"ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":200000}}' >/dev/null
	wait_for active wide
	node_down c
	ddb node add d --zone zone-c
	ddb node drain c 2>"$TEMP/drain" 3>&- &
	drain=$!
	wait_for grep 'c: the drain is waiting: it is down, .* run `ddb node remove --lost` for it' "$TEMP/drain"
	run -124 timeout 17 ddb node drain c # a script may wait through a reboot
	ddb node remove c --lost --no-wait
	wait $drain
	wait_for whole_on 'a b d'
	wait_for ddb status -q
	node_back
}

ready_is() { # STATUS
	[ "$(curl -sS -m 30 -o /dev/null -w '%{http_code}' "http://127.0.0.1:$DDB_PORT/ready")" = "$1" ]
}

# bats test_tags=long
@test "growth: a second zone that came later has no replica, and /ready does not need it" {
	expect_faults
	cluster_start --replicas 1
	ddb node add b --zone zone-b
	ddb down
	run -0 ddb up -d --port "$DDB_PORT" 3>&-
	assert_output --partial ', 1 replica, '
	a=$(pid_of ddb-node a) b=$(pid_of ddb-node b)
	wait_for ready_is 200
	kill -STOP "$a"
	wait_for ready_is 503
	kill -STOP "$b"
	kill -CONT "$a"
	wait_for ready_is 200
	kill -CONT "$b"
}

# bats test_tags=long
@test "growth: a cluster that began with two zones has two replicas, and /ready needs both" {
	expect_faults
	temp_dir
	mkdir -m 700 "$TEMP/home"
	cat >"$TEMP/home/cluster" <<-END
		format 1
		cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604
		region us-east-1
		node 1 a zone a addr unix:run/node-a.sock incarnation 1
		node 2 b zone b addr unix:run/node-b.sock incarnation 2
		memds unix:run/memds.sock
		autoadmin unix:run/autoadmin.sock
		router unix:run/router.sock
	END
	cluster_start
	grep ', 2 replicas, ' "$TEMP/up.log"
	b=$(pid_of ddb-node b)
	wait_for ready_is 200
	kill -STOP "$b"
	wait_for ready_is 503
	kill -CONT "$b"
	wait_for ready_is 200
}
