#!/usr/bin/env bats
# A stream has every write from the moment at which clients are told that it is ready.  In these tests autoadmin fails to tell
# the partitions of the stream until the cluster is started again.
load bash/helpers

SPECIFICATION='"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}'

setup() {
	expect_faults
	DDB_FAULT=autoadmin.indexes:EIO cluster_start
}

restart_without_fault() {
	ddb down
	cluster_start
}

table_status() {
	post DescribeTable '{"TableName":"songs"}' | jq -re .Table.TableStatus
}

stream_is() { # STATUS
	local arn
	arn=$(post DescribeTable '{"TableName":"songs"}' | jq -re .Table.LatestStreamArn)
	ddb call DynamoDBStreams_20120810.DescribeStream "{\"StreamArn\":\"$arn\"}" | jq -e ".StreamDescription.StreamStatus == \"$1\""
}

stream_has() { # ID
	ddb tail songs --from start --once | grep -F "\"$1\""
}

@test "a new table takes no write before its stream has begun, even if memds loads the whole map" {
	local old
	ddb create other --key id
	post CreateTable '{"TableName":"songs","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],'"$SPECIFICATION}" | jq -e .TableDescription
	old=$(pid_of ddb-memds)
	kill -KILL "$old"
	wait_for is_dead "$old"
	wait_for active other
	run -0 post PutItem '{"TableName":"songs","Item":{"id":{"S":"early"}}}'
	[[ $output == *ResourceNotFoundException* ]]
	assert_equal "$(table_status)" CREATING
	restart_without_fault
	wait_for active songs
	ddb put songs '{"id":"first"}'
	wait_for stream_has first
}

@test "a stream on an existing table is ENABLING until its partitions have begun it" {
	ddb create songs --key id
	post UpdateTable "{\"TableName\":\"songs\",$SPECIFICATION}" | jq -e .TableDescription
	stream_is ENABLING
	assert_equal "$(table_status)" UPDATING
	ddb put songs '{"id":"early"}'
	restart_without_fault
	wait_for stream_is ENABLED
	ddb put songs '{"id":"first"}'
	assert_equal "$(table_status)" ACTIVE
	wait_for stream_has first
}
