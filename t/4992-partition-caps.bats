#!/usr/bin/env bats
# One partition of a table with provisioned throughput gets no more than its cap, however much the table has left.
load bash/helpers
shared_cluster

setup_file() {
	need jq
	THROTTLE=1 cluster_start --partition-read-units 5 --partition-write-units 5
	export AWS_MAX_ATTEMPTS=10                       # of the CLI; its usual 3 wait for two seconds at most
	head -c 400000 /dev/zero | tr '\0' x >"$TEMP/large"
	head -c 20000 /dev/zero | tr '\0' x >"$TEMP/small"
}

put_size() { # TABLE KEY FILE
	jq -nc --arg t "$1" --arg k "$2" --rawfile v "$TEMP/$3" '{ TableName: $t, Item: { k: { S: $k }, v: { S: $v } } }' >"$BATS_TEST_TMPDIR/put"
	post PutItem "@$BATS_TEST_TMPDIR/put" >"$BATS_TEST_TMPDIR/answer"
	! grep -q ThroughputExceeded "$BATS_TEST_TMPDIR/answer"
}

put_large() { # TABLE KEY
	put_size "$@" large
}

# A table of ten partitions and 15,000 unused units, and one partition that has none left of its 1,500.
heat() { # TABLE
	local i
	ddb create "$1" --key k:S --provisioned 50:50
	for i in {1..3}; do                              # 391 units each, for small ones alone may take as long as new units do
		put_large "$1" hot
	done
	for i in {1..100}; do                            # 20 units each
		put_size "$1" hot small || return 0
	done
	return 1
}

# while_in_debt SPEND CHECK: units come back with time.  So each try of CHECK comes behind a large request, which is refused or leaves a new debt.
while_in_debt() {
	spend_and_check() {
		"$1" || :
		"$2"
	}
	wait_for spend_and_check "$@" || spend_and_check "$@"          # once more, for its output
}

answer_is() { # TARGET BODY JQ-FILTER
	local answer
	answer=$(post "$1" "$2")
	echo "$answer"
	jq -e "$3" <<<"$answer"
}

CANCELLED='any(.CancellationReasons[]; .Code == "ProvisionedThroughputExceeded")'

# bats test_tags=long
@test "caps: a hot partition is refused by the service's words, the others are not, and the real CLI gets through" {
	heat words
	jq -e '
		(.__type == "com.amazonaws.dynamodb.v20120810#ProvisionedThroughputExceededException") and
		(.message | startswith("The level of configured provisioned throughput for the table was exceeded.")) and
		(.ThrottlingReasons == [{ reason: "TableWriteKeyRangeThroughputExceeded",
			resource: "arn:aws:dynamodb:us-east-1:000000000000:table/words" }])' "$BATS_TEST_TMPDIR/answer"
	ddb limits words --json | jq -se 'any(.[]; .kind == "write" and .burst > 10000)'
	other() {                                        # one key of three is in another partition at least
		put_large words a || put_large words b || put_large words c
	}
	other
	run -0 ddb get words hot
	run -0 awscli dynamodb update-item --table-name words --key '{"k":{"S":"hot"}}' --update-expression 'REMOVE v'
}

@test "caps: batches hand back what is too much, and transactions are cancelled for that reason" {
	heat several
	spend() {
		put_large several hot
	}
	whole_batch() {
		answer_is BatchWriteItem '{"RequestItems":{"several":[{"DeleteRequest":{"Key":{"k":{"S":"hot"}}}}]}}' \
			'.ThrottlingReasons[0].reason == "TableWriteKeyRangeThroughputExceeded"'
	}
	part_of_batch() {
		answer_is BatchWriteItem "$(jq -nc '{ RequestItems: { several: [("hot", "cool1", "cool2", "cool3", "cool4") | { DeleteRequest: { Key: { k: { S: . } } } }] } }')" \
			'.UnprocessedItems.several | any(.[]; .DeleteRequest.Key.k.S == "hot") and length < 5'
	}
	transaction() {
		answer_is TransactWriteItems \
			'{"TransactItems":[{"Put":{"TableName":"several","Item":{"k":{"S":"hot"}}}},{"Delete":{"TableName":"several","Key":{"k":{"S":"cool9"}}}}]}' "$CANCELLED"
	}
	while_in_debt spend whole_batch
	while_in_debt spend part_of_batch
	while_in_debt spend transaction
}

# bats test_tags=long
@test "caps: reads have one of their own" {
	ddb create reads --key k:S --provisioned 50:50
	put_large reads hot
	read_hot() {
		post GetItem '{"TableName":"reads","Key":{"k":{"S":"hot"}},"ConsistentRead":true}' >"$BATS_TEST_TMPDIR/answer"
	}
	for _ in {1..15}; do                             # 98 units each, of 1,500
		read_hot
		jq -e .Item "$BATS_TEST_TMPDIR/answer" >/dev/null
	done
	refused() {
		read_hot
		grep -q TableReadKeyRangeThroughputExceeded "$BATS_TEST_TMPDIR/answer"
	}
	wait_for refused
	query() {
		answer_is Query '{"TableName":"reads","ConsistentRead":true,"KeyConditionExpression":"k=:k","ExpressionAttributeValues":{":k":{"S":"hot"}}}' \
			'.ThrottlingReasons[0].reason == "TableReadKeyRangeThroughputExceeded"'
	}
	transaction() {
		answer_is TransactGetItems '{"TransactItems":[{"Get":{"TableName":"reads","Key":{"k":{"S":"hot"}}}}]}' "$CANCELLED"
	}
	while_in_debt read_hot query
	while_in_debt read_hot transaction
}

# bats test_tags=long
@test "caps: writes that concern a hot partition of a global index are refused, the others are not" {
	put_a() { # KEY A [FILE]
		jq -nc --arg k "$1" --arg a "$2" --rawfile v "$TEMP/${3:-small}" '{ TableName: "colours", Item: { k: { S: $k }, a: { S: $a }, v: { S: $v } } }' \
			>"$BATS_TEST_TMPDIR/put"
		post PutItem "@$BATS_TEST_TMPDIR/put" >"$BATS_TEST_TMPDIR/answer"
		! grep -q ThroughputExceeded "$BATS_TEST_TMPDIR/answer"
	}
	post CreateTable '{"TableName":"colours","KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},{"AttributeName":"a","AttributeType":"S"}],
		"ProvisionedThroughput":{"ReadCapacityUnits":50,"WriteCapacityUnits":50},
		"GlobalSecondaryIndexes":[{"IndexName":"by-a","KeySchema":[{"AttributeName":"a","KeyType":"HASH"}],"Projection":{"ProjectionType":"ALL"},
			"ProvisionedThroughput":{"ReadCapacityUnits":50,"WriteCapacityUnits":50}}]}' >/dev/null
	wait_for active colours
	for i in {1..3}; do                              # 391 units each, of 1,500 that one partition has; the table's own share them
		put_a "large$i" red large
	done
	for i in {1..100}; do                            # 20 units each
		put_a "k$i" red || break
	done
	jq -e '
		(.__type == "com.amazonaws.dynamodb.v20120810#ProvisionedThroughputExceededException") and
		(.message | contains("global secondary indexes")) and
		(.ThrottlingReasons == [{ reason: "IndexWriteKeyRangeThroughputExceeded",
			resource: "arn:aws:dynamodb:us-east-1:000000000000:table/colours/index/by-a" }])' "$BATS_TEST_TMPDIR/answer"
	put_a other green || put_a other blue || put_a other yellow      # one colour of three is in another partition at least
	post PutItem '{"TableName":"colours","Item":{"k":{"S":"none"}}}' | jq -e '. == {}'
	run -0 awscli dynamodb delete-item --table-name colours --key '{"k":{"S":"k2"}}'
	wait_for put_a late red large                    # as soon as it has something
	spend() {
		put_a late red large
	}
	batch() {
		answer_is BatchWriteItem '{"RequestItems":{"colours":[{"DeleteRequest":{"Key":{"k":{"S":"late"}}}},{"PutRequest":{"Item":{"k":{"S":"white"}}}}]}}' \
			'[.UnprocessedItems.colours[].DeleteRequest.Key.k.S] == ["late"]'
	}
	transaction() {
		answer_is TransactWriteItems '{"TransactItems":[{"Delete":{"TableName":"colours","Key":{"k":{"S":"late"}}}}]}' \
			"$CANCELLED"' and (tostring | contains("global secondary indexes"))'
	}
	refused() {
		! put_a late red
	}
	wait_for refused                                 # the table's partition has heard of the debt
	while_in_debt spend batch
	while_in_debt spend transaction
}

# bats test_tags=long
@test "caps: tables on demand have none, and a table's own partitions get their part of what is provisioned" {
	ddb create free --key k:S
	for _ in {1..10}; do
		put_large free hot
	done
	post UpdateTable '{"TableName":"free","BillingMode":"PROVISIONED","ProvisionedThroughput":{"ReadCapacityUnits":12000,"WriteCapacityUnits":4000}}' >/dev/null
	wait_for active free
	for _ in {1..10}; do                             # of 1,000 a second; more than the warm throughput would split the table
		put_large free hot
	done
}
