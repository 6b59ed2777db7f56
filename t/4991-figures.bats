#!/usr/bin/env bats
# The figures of DescribeLimits are options.
load bash/helpers
shared_cluster

setup_file() {
	need jq
	THROTTLE=1 cluster_start --table-write-units 20 --account-read-units 700
}

@test "figures: DescribeLimits has those that were given, and the service's others" {
	run -0 post DescribeLimits '{}'
	assert_output '{"AccountMaxReadCapacityUnits":700,"AccountMaxWriteCapacityUnits":80000,"TableMaxReadCapacityUnits":40000,"TableMaxWriteCapacityUnits":20}'
}

# bats test_tags=long
@test "figures: a table on demand has no more than that of a table, and the real CLI gets through" {
	ddb create free --key k:S
	head -c 300000 /dev/zero | tr '\0' x >"$TEMP/large"
	jq -nc --rawfile v "$TEMP/large" '{ TableName: "free", Item: { k: { S: "1" }, v: { S: $v } } }' >"$TEMP/put"
	refused() {
		post PutItem "@$TEMP/put" >"$TEMP/answer"
		grep -q AccountLimitExceeded "$TEMP/answer"
	}
	wait_for refused
	jq -e '(.__type == "com.amazonaws.dynamodb.v20120810#RequestLimitExceeded") and (.ThrottlingReasons == [{ reason: "TableWriteAccountLimitExceeded",
		resource: "arn:aws:dynamodb:us-east-1:000000000000:table/free" }])' "$TEMP/answer"
	run -0 ddb put free '{"k":"later"}'
}

# provision create|update TABLE READ WRITE: says ok, or why not.
provision() {
	local about='"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}],"KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],'
	[ "$1" = create ] || about=
	post "${1^}Table" "{\"TableName\":\"$2\",$about\"ProvisionedThroughput\":{\"ReadCapacityUnits\":$3,\"WriteCapacityUnits\":$4}}" |
		jq -r '.message // "ok"'
}

@test "figures: CreateTable and UpdateTable keep to that of a table" {
	run -0 provision create large 1 21
	assert_output "Subscriber limit exceeded: WriteCapacityUnits of the table, global indexes included, would be 21. There is a limit of 20"
	run -1 ddb get large x
	run -0 provision create large 1 20
	assert_output ok
	wait_for active large
	run -0 provision update large 1 21
	assert_output --partial "There is a limit of 20"
	run -0 provision update large 2 20
	assert_output ok
	wait_for active large
	run -0 post UpdateTable '{"TableName":"large","AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},{"AttributeName":"a","AttributeType":"S"}],
		"GlobalSecondaryIndexUpdates":[{"Create":{"IndexName":"by-a","KeySchema":[{"AttributeName":"a","KeyType":"HASH"}],
		"Projection":{"ProjectionType":"ALL"},"ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":1}}}]}'
	assert_output --partial LimitExceededException
	ddb drop large --yes
}

@test "figures: CreateTable and UpdateTable keep to that of all tables" {
	run -0 provision create one 400 1
	assert_output ok
	run -0 provision create two 301 1
	assert_output "Subscriber limit exceeded: ReadCapacityUnits of all tables, global indexes included, would be 701. There is a limit of 700"
	run -0 provision create two 300 1
	assert_output ok
	wait_for active two
	run -0 provision update two 301 1
	assert_output --partial "would be 701"
	run -0 provision update two 200 1
	assert_output ok
	wait_for active one
	run -0 provision update one 500 1
	assert_output ok
}
