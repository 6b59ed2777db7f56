#!/usr/bin/env bats
# Tables with provisioned throughput are held to it, by the service's words, and SDKs get through by backing off.
load bash/helpers
shared_cluster

setup_file() {
	need jq
	THROTTLE=1 cluster_start
	export AWS_MAX_ATTEMPTS=10                       # of the CLI and of SDKs; their usual 3 wait for two seconds at most
	head -c 400000 /dev/zero | tr '\0' x >"$BATS_FILE_TMPDIR/large"
	head -c 60000 /dev/zero | tr '\0' x >"$BATS_FILE_TMPDIR/medium"
	head -c 15000 /dev/zero | tr '\0' x >"$BATS_FILE_TMPDIR/small"
}

create() { # TABLE UNITS [OPTION...]
	ddb create "$1" --key k:S --provisioned "$2:$2" "${@:3}"
}

# put_size TABLE KEY FILE [ATTRIBUTE]: an item of that size.  Prints the error, and fails, if it is refused.
put_size() {
	jq -nc --arg t "$1" --arg k "$2" --arg a "${4:-a}" --rawfile v "$BATS_FILE_TMPDIR/$3" \
		'{ TableName: $t, Item: { k: { S: $k }, ($a): { S: "x" }, v: { S: $v } } }' >"$BATS_TEST_TMPDIR/put"
	post PutItem "@$BATS_TEST_TMPDIR/put" | tee "$BATS_TEST_TMPDIR/answer"
	! grep -q ThroughputExceeded "$BATS_TEST_TMPDIR/answer"
}

# Use the unused capacity of 300 s up: of a table with 5 units, 1,500.  What is too much is that of 3 s, so that clients get through soon.
drain() { # TABLE [ATTRIBUTE]
	local i
	for i in {1..3}; do
		put_size "$1" "$i" large "${2:-}" || return 1
	done
	for i in {1..5}; do
		put_size "$1" "$i" medium "${2:-}" || break
	done
	wait_for drained "$@"
}

# A router that is short of units refuses at first, and gets more a tenth of a second later, if ddb-gac has any.
# Each item is a new one: the same item again would cost an index nothing.
drained() { # TABLE [ATTRIBUTE]
	! put_size "$1" "more-$EPOCHREALTIME" small "${2:-}" && ddb limits "$1" --json | jq -se 'any(.[]; .kind == "write" and .burst == 0)'
}

# until_refused COMMAND TABLE: units come back while a test runs, on a slow machine more of them than the requests of COMMAND use.
# So each try after the first comes behind a write that leaves the table in debt.
until_refused() {
	local command=$1 table=$2
	again() {
		put_size "$table" "more-$EPOCHREALTIME" small || :
		"$command"
	}
	"$command" || wait_for again
}

@test "throttle: what is beyond is refused by the service's words, and the real CLI gets through" {
	create words 5
	drain words >/dev/null
	jq -e '
		(.__type == "com.amazonaws.dynamodb.v20120810#ProvisionedThroughputExceededException") and
		(.message | startswith("The level of configured provisioned throughput for the table was exceeded.")) and
		(.ThrottlingReasons == [{ reason: "TableWriteProvisionedThroughputExceeded",
			resource: "arn:aws:dynamodb:us-east-1:000000000000:table/words" }])' "$BATS_TEST_TMPDIR/answer"
	run -0 awscli dynamodb put-item --table-name words --item '{"k":{"S":"later"}}'
	run -0 ddb get words later
}

# bats test_tags=long
@test "throttle: batches hand back what is too much, and fail if that is all" {
	create batch 5
	drain batch >/dev/null
	jq -nc '{ RequestItems: { batch: [range(25) | { PutRequest: { Item: { k: { S: "b\(.)" } } } }] } }' >"$BATS_TEST_TMPDIR/batch"
	some() {
		post BatchWriteItem "@$BATS_TEST_TMPDIR/batch" >"$BATS_TEST_TMPDIR/answer"
		jq -e '.UnprocessedItems.batch | length > 0 and length < 25' "$BATS_TEST_TMPDIR/answer"
	}
	wait_for some
	none() {
		post BatchWriteItem "@$BATS_TEST_TMPDIR/batch" | jq -e '.__type | endswith("ProvisionedThroughputExceededException")'
	}
	until_refused none batch
	for i in {1..40}; do echo "{\"k\":\"load$i\"}"; done | ddb load batch
	assert_equal "$(ddb scan batch | grep -c '"load')" 40
}

# bats test_tags=long
@test "throttle: a transaction is cancelled for that reason" {
	create moves 5
	drain moves >/dev/null
	is_cancelled() {
		post TransactWriteItems '{"TransactItems":[{"Put":{"TableName":"moves","Item":{"k":{"S":"a"}}}},{"Delete":{"TableName":"moves","Key":{"k":{"S":"b"}}}}]}' |
			grep TransactionCanceledException | grep -F '"Code":"ProvisionedThroughputExceeded"'
	}
	until_refused is_cancelled moves
}

# bats test_tags=long
@test "throttle: the unmodified AWS SDK for JavaScript backs off, and finishes" {
	need_npm @aws-sdk
	create sdk 5
	drain sdk >/dev/null
	run node "$DDB_ROOT/t/sdk/throttle.mjs" sdk
	echo "$output"
	assert_success
	assert_equal "$(grep -c '^ok ' <<<"$output")" 5
}

statement_is_refused() {
	post ExecuteStatement "{\"Statement\":\"INSERT INTO capped VALUE {'k':'s$RANDOM$RANDOM'}\"}" |
		jq -e '.throttlingReasons[0].reason == "TableWriteMaxOnDemandThroughputExceeded"'
}

transaction_is_refused() {
	post TransactWriteItems '{"TransactItems":[{"Put":{"TableName":"capped","Item":{"k":{"S":"a"}}}},{"Put":{"TableName":"capped","Item":{"k":{"S":"b"}}}}]}' |
		grep -F '"Code":"ThrottlingError"'
}

# bats test_tags=long
@test "throttle: a table on demand is held to its OnDemandThroughput, and the real CLI gets through" {
	post CreateTable '{"TableName":"capped","BillingMode":"PAY_PER_REQUEST","AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}],
		"KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"OnDemandThroughput":{"MaxWriteRequestUnits":5}}' >/dev/null
	wait_for active capped
	drain capped >/dev/null || :
	jq -e '
		(.__type == "com.amazon.coral.availability#ThrottlingException") and
		(.message == "Throughput exceeds the maximum OnDemandThroughput configured on table or index") and
		(.throttlingReasons == [{ reason: "TableWriteMaxOnDemandThroughputExceeded",
			resource: "arn:aws:dynamodb:us-east-1:000000000000:table/capped" }])' "$BATS_TEST_TMPDIR/answer"
	until_refused statement_is_refused capped
	until_refused transaction_is_refused capped
	run -0 awscli dynamodb put-item --table-name capped --item '{"k":{"S":"later"}}'
	run -0 ddb get capped later
	refusals_are_told() {
		for _ in {1..3}; do put_size capped more medium || :; done
		ddb limits capped --json | jq -e '.kind == "write" and .provisioned == 5 and .refused > 0'
	}
	wait_for refusals_are_told
}

# bats test_tags=long
@test "throttle: a global index with nothing left refuses writes, but for items that it does not have" {
	run -0 awscli dynamodb create-table --table-name sparse --attribute-definitions AttributeName=k,AttributeType=S AttributeName=a,AttributeType=S \
		--key-schema AttributeName=k,KeyType=HASH --provisioned-throughput ReadCapacityUnits=1000,WriteCapacityUnits=1000 \
		--global-secondary-indexes 'IndexName=by-a,KeySchema=[{AttributeName=a,KeyType=HASH}],Projection={ProjectionType=ALL},ProvisionedThroughput={ReadCapacityUnits=5,WriteCapacityUnits=5}'
	wait_for active sparse
	drain sparse a >/dev/null
	jq -e '(.message | startswith("The level of configured provisioned throughput for one or more global secondary indexes of the table was exceeded.")) and
		(.ThrottlingReasons[0] | .reason == "IndexWriteProvisionedThroughputExceeded" and (.resource | endswith(":table/sparse/index/by-a")))' \
		"$BATS_TEST_TMPDIR/answer"
	put_size sparse other small b
	run -0 ddb limits sparse
	assert_line --regexp '^TABLE +INDEX +KIND +PROVISIONED +USED +BURST +REFUSED$'
	assert_line --regexp '^sparse +read +1000 +0\.0 +300000 +0$'
	run -0 ddb limits sparse --json
	assert_equal "$(jq -c 'select(.index == "by-a" and .kind == "write") | [.table, .provisioned, .burst < 1000, .refused > 0]' <<<"$output")" \
		'["sparse",5,true,true]'
}

# bats test_tags=long
@test "throttle: reads have a limit of their own, and tables on demand have none" {
	create reads 1
	put_size reads 1 large >/dev/null
	read_is_refused() {                              # 98 units each, of 300
		post GetItem '{"TableName":"reads","Key":{"k":{"S":"1"}},"ConsistentRead":true}' >"$BATS_TEST_TMPDIR/answer"
		grep -q TableReadProvisionedThroughputExceeded "$BATS_TEST_TMPDIR/answer"
	}
	wait_for read_is_refused
	ddb create free --key k:S
	for i in {1..20}; do
		put_size free "$i" large
	done
}

# bats test_tags=long
@test "throttle: without a ddb-gac requests go on and limits hold; a new one knows what was used" {
	THROTTLE=1 own_cluster
	create alone 5
	drain alone >/dev/null
	kill_gac() {
		kill -9 "$(pgrep -f "ddb-gac --home $DDB_HOME ")"
	}
	kill_gac
	run -0 awscli dynamodb put-item --table-name alone --item '{"k":{"S":"a"}}'
	wait_for pgrep -f "ddb-gac --home $DDB_HOME "
	run -0 awscli dynamodb put-item --table-name alone --item '{"k":{"S":"b"}}'
	refute drain_is_possible
}

# Is there as much left as in a table that was never used?
drain_is_possible() {
	local i
	for i in {1..4}; do
		put_size alone "$i" large >/dev/null || return 1
	done
}

# bats test_tags=figure,long
@test "throttle: ddb-gac is killed and hangs under load, and no request fails" {
	THROTTLE=1 own_cluster
	gac_of() {
		pgrep -f "ddb-gac --home $DDB_HOME "
	}
	is_new() { # PID
		gac=$(gac_of) && [ "$gac" != "$1" ] && ddb limits steady --json | jq -e '.used > 0' >/dev/null
	}
	ddb bench --table steady --load --items 100 --duration 0
	post UpdateTable '{"TableName":"steady","BillingMode":"PROVISIONED","ProvisionedThroughput":{"ReadCapacityUnits":30000,"WriteCapacityUnits":30000}}' >/dev/null
	wait_for active steady
	ddb bench --table steady --items 100 --workload a --rate 200 --duration 20s --json >"$BATS_TEST_TMPDIR/load" 3>&- &
	load=$!
	wait_for is_new 0
	for _ in 1 2 3; do
		killed=$gac
		kill -9 "$killed"
		wait_for is_new "$killed"
	done
	kill -STOP "$gac"                                # until all requests are answered
	wait $load
	kill -CONT "$gac"
	jq -e '.requests + .overruns == 4000 and .errors_total == 0' "$BATS_TEST_TMPDIR/load"
	figure 'the slowest request' 3000 "$(jq '.max_us / 1000 | floor' "$BATS_TEST_TMPDIR/load")"
}
