#!/usr/bin/env bats
# A table can be used as soon as CreateTable answers, and is gone as soon as DeleteTable does.  cluster_start lets answers wait for
# longer than the usual second, so that this holds on a busy machine, too.
load bash/helpers
shared_cluster

KEYS='"KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"BillingMode":"PAY_PER_REQUEST"'
PK='{"AttributeName":"pk","AttributeType":"S"}'
AGE='{"AttributeName":"age","AttributeType":"N"}'
BY_AGE='{"IndexName":"by-age","KeySchema":[{"AttributeName":"age","KeyType":"HASH"}],"Projection":{"ProjectionType":"ALL"}}'

status_of() { # TABLE
	post DescribeTable "{\"TableName\":\"$1\"}" | jq -r '.Table.TableStatus // .__type'
}

put() { # TABLE [AGE]
	post PutItem "{\"TableName\":\"$1\",\"Item\":{\"pk\":{\"S\":\"k\"},\"age\":{\"N\":\"${2:-7}\"}}}"
}

by_age() { # TABLE
	post Query "{\"TableName\":\"$1\",\"IndexName\":\"by-age\",\"KeyConditionExpression\":\"age = :a\",\"ExpressionAttributeValues\":{\":a\":{\"N\":\"7\"}}}"
}

@test "ready: a put right after CreateTable succeeds, and the table is ACTIVE" {
	for n in $(seq 10); do
		run -0 post CreateTable "{\"TableName\":\"new$n\",$KEYS,\"AttributeDefinitions\":[$PK]}"
		assert_equal "$(jq -r .TableDescription.TableStatus <<<"$output")" CREATING
		assert_equal "$(put "new$n")" '{}'
		assert_equal "$(status_of "new$n")" ACTIVE
	done
}

@test "ready: a table with indexes, too" {
	for n in $(seq 3); do
		run -0 post CreateTable "{\"TableName\":\"wide$n\",$KEYS,\"AttributeDefinitions\":[$PK,$AGE],\"GlobalSecondaryIndexes\":[$BY_AGE]}"
		assert_equal "$(jq -r .TableDescription.TableStatus <<<"$output")" CREATING
		assert_equal "$(put "wide$n")" '{}'
		assert_equal "$(status_of "wide$n")" ACTIVE
		assert_equal "$(by_age "wide$n" | jq 'has("Items")')" true
	done
}

@test "ready: a table is gone when DeleteTable answers, and its name is free" {
	for n in $(seq 5); do
		run -0 post CreateTable "{\"TableName\":\"again\",$KEYS,\"AttributeDefinitions\":[$PK]}"
		assert_equal "$(put again "$n")" '{}'
		run -0 post DeleteTable '{"TableName":"again"}'
		assert_equal "$(jq -r .TableDescription.TableStatus <<<"$output")" DELETING
		assert_equal "$(status_of again)" com.amazonaws.dynamodb.v20120810#ResourceNotFoundException
		assert_equal "$(put again | jq -r .__type)" com.amazonaws.dynamodb.v20120810#ResourceNotFoundException
	done
}

@test "ready: an index that is filled soon is ACTIVE when UpdateTable answers, and a deleted one is gone" {
	run -0 post CreateTable "{\"TableName\":\"grows\",$KEYS,\"AttributeDefinitions\":[$PK]}"
	wait_for active grows
	put grows
	for n in $(seq 3); do
		run -0 post UpdateTable "{\"TableName\":\"grows\",\"AttributeDefinitions\":[$PK,$AGE],\"GlobalSecondaryIndexUpdates\":[{\"Create\":$BY_AGE}]}"
		assert_equal "$(jq -r '.TableDescription | .TableStatus, .GlobalSecondaryIndexes[0].IndexStatus' <<<"$output" | paste -s)" $'UPDATING\tCREATING'
		assert_equal "$(post DescribeTable '{"TableName":"grows"}' | jq -r '.Table | .TableStatus, .GlobalSecondaryIndexes[0].IndexStatus' | paste -s)" $'ACTIVE\tACTIVE'
		assert_equal "$(by_age grows | jq .Count)" 1
		run -0 post UpdateTable '{"TableName":"grows","GlobalSecondaryIndexUpdates":[{"Delete":{"IndexName":"by-age"}}]}'
		assert_equal "$(post DescribeTable '{"TableName":"grows"}' | jq -c '.Table | [.TableStatus, .GlobalSecondaryIndexes]')" '["ACTIVE",null]'
	done
}

@test "ready: boto3's waiters need one question" {
	/usr/bin/python3 -c 'import awscli.botocore' || /usr/bin/python3 -c 'import botocore' || skip "needs botocore: apt-get install awscli"
	AWS_DEFAULT_REGION=$AWS_REGION run "$DDB_ROOT/t/tools/waiters.py" "http://127.0.0.1:$DDB_PORT"
	assert_success
	assert_output ok
}

@test "ready: the waiters of the AWS SDK for JavaScript need one question" {
	need_npm @aws-sdk
	run node "$DDB_ROOT/t/sdk/waiters.mjs"
	assert_success
	assert_output --partial ok
}
