#!/usr/bin/env bats
# Faults on demand: ddb-fault(1).
load bash/helpers

door() { # VERB BODY [QUERY]
	curl -sS "http://127.0.0.1:$DDB_PORT/_ddb/faults/$1${3:-}" --data-binary "$2"
}

has_hits() { # N
	[ "$(ddb fault list --json | jq -s 'map(.hits) | add')" = "$1" ]
}

tables_for_sdks() {
	local keys='"KeySchema":[{"AttributeName":"id","KeyType":"HASH"},{"AttributeName":"sk","KeyType":"RANGE"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"sk","AttributeType":"S"}]'
	ddb create ondemand --key id --sort sk --local local=l=keys --global global=g
	ddb create provisioned --key id --sort sk --provisioned 5:5
	ddb call CreateTable "{\"TableName\":\"capped\",$keys,\"BillingMode\":\"PAY_PER_REQUEST\",
		\"OnDemandThroughput\":{\"MaxReadRequestUnits\":10}}"
}

@test "fault: a throttled write and a stale read, until they are cleared" {
	cluster_start --any-key
	ddb create orders --key id
	run -0 ddb fault add --table orders --op PutItem --throttle 1 --count 1
	assert_output 1
	run -0 door add '{"Kind":"stale","Milliseconds":3600000}'
	run -0 post PutItem '{"TableName":"orders","Item":{"id":{"S":"a"}}}'
	assert_output --partial '#ThrottlingException"'
	assert_equal "$(post PutItem '{"TableName":"orders","Item":{"id":{"S":"a"}}}')" '{}'
	assert_equal "$(post Scan '{"TableName":"orders"}' | jq .Count)" 0
	assert_equal "$(ddb fault list --json | jq -c '[.id, .kind, .matched, .hits]' | paste -s)" $'[1,"throttle",2,1]\t[2,"stale",1,1]'
	ddb fault clear 2
	assert_equal "$(post Scan '{"TableName":"orders"}' | jq .Count)" 1
	ddb fault clear
	assert_equal "$(door list '')" '{"Faults":[]}'
}

# bats test_tags=long
@test "fault: the AWS SDK for JavaScript meets each kind" {
	need_npm @aws-sdk
	cluster_start --any-key
	tables_for_sdks
	timeout "$WAIT_SECONDS" node --test "$DDB_ROOT/t/sdk/faults.mjs"
}

# bats test_tags=long
@test "fault: boto3 gets through each kind" {
	/usr/bin/python3 -c 'import boto3' || skip "needs boto3: apt-get install python3-boto3"
	cluster_start --any-key
	tables_for_sdks
	"$DDB_ROOT/t/sdk/faults.py"
}

# bats test_tags=long
@test "fault: what is malformed, or could never hit, is refused with the reason" {
	local words text i
	cluster_start --any-key
	while IFS='|' read -r words text; do
		# shellcheck disable=SC2086
		run ddb fault $words
		[[ $status == [12] ]] || fail "ddb fault $words: exit $status"
		assert_output --partial "$text"
	done <<-'END'
		add --table abc|no fault given
		add --error 1 --throttle 1|are two faults
		add --error 2|"2" is not a share
		add --error 0|"0" is not a share
		add --error nan|"nan" is not a share
		add --error 1 --share 0.5|takes the share as its own value
		add --error 1 --op putitem|no operation "putitem"
		add --error 1 --op ddb_Testing.ClearFaults|no operation "ddb_Testing.ClearFaults"
		add --unprocessed 1 --op GetItem|never hits GetItem, only BatchGetItem and BatchWriteItem
		add --conflict 1 --op Query|never hits Query
		add --stale 1s --op TransactGetItems|never hits TransactGetItems
		add --lose-answer 1 --op DescribeTable|never hits DescribeTable
		add --conflict 1 --index abc|never hits a read of an index
		add --error 1 --index abc --op PutItem|PutItem reads no index
		add --error 1 --table abc --op ListTables|ListTables has no TableName
		add --error 1 --table a/b|TableName must be a name
		add --delay 3m|from 1 to 120000
		add --delay 100|a number and its unit
		add --stale 1.5|a number and its unit
		add --stale 0s|a number and its unit
		add --error 1 --op PutItem --op GetItem|add a fault for each
		add --error 1 --table abc --table def|add a fault for each
		clear --table abc|--table does not apply to clear; --table is for add
		clear abc|the number of a fault
		mend|must be list, add or clear
	END
	run ! ddb fault clear 9
	assert_output --partial 'There is no fault 9'
	for words in '{}' '{"Kind":"slow"}' '{"Kind":"delay"}' '{"Kind":"error","Table":"abc"}' '{"Kind":"error","Count":1.5}' \
		'{"Kind":"error","Share":"1"}' '{"Kind":"error","Milliseconds":1}'; do
		assert_equal "$(door add "$words" | jq -r .__type)" com.amazon.coral.validate#ValidationException
	done
	assert_equal "$(door list '')" '{"Faults":[]}'

	ddb create orders --key id
	run -0 --separate-stderr ddb fault add --error 50% --table ordres
	[[ $stderr == *'its table does not exist yet' ]]
	run -0 --separate-stderr ddb fault add --error 1 --table orders --index none
	[[ $stderr == *'no such index yet' ]]
	run -0 door clear '{"TableName":"orders"}'
	assert_output --partial 'ClearFaults takes only Id'
	for ((i = 2; i < 128; i++)); do echo "url=http://127.0.0.1:$DDB_PORT/_ddb/faults/add"; done | curl -sSf -K - -d '{"Kind":"error"}' >/dev/null
	run ! ddb fault add --error 1
	assert_output --partial 'has 128 faults'
	assert_equal "$(door clear '' | jq -c '.Faults | [length, .[0].Share]')" '[128,0.5]'
}

# bats test_tags=long
@test "fault: streams are hit if they are named, and resets never" {
	local kind
	cluster_start --any-key
	ddb create orders --key id
	ddb put orders '{"id":"a"}'
	ddb fault add --throttle 1 --op GetRecords
	[[ $(post GetRecords '{"ShardIterator":"any"}') == *'#LimitExceededException"'* ]]
	ddb fault clear
	for kind in '--error 1' '--throttle 1' '--conflict 1' '--delay 2m' '--error 1 --op DeleteTable' '--error 1 --op ListTables'; do
		# shellcheck disable=SC2086
		ddb fault add $kind
	done
	curl -sSf -X POST "http://127.0.0.1:$DDB_PORT/_ddb/reset"
	curl -sSf "http://127.0.0.1:$DDB_PORT/_ddb/reset" -d '{"Drop":true}'
	assert_equal "$(door clear '' | jq '[.Faults[].Matched] | add')" 0
	assert_no_output ddb tables
}

# bats test_tags=long
@test "fault: a search of a vector index is throttled, and ddb search gets through" {
	cluster_start --any-key
	ddb create books --key title
	ddb put books '{"title":"Emma","plot":[1,0]}'
	ddb index books add similar=plot=keys --vector
	ddb fault add --table books --index similar --op SearchVectors --throttle 1 --count 2
	run -0 post SearchVectors '{"TableName":"books","IndexName":"similar","SearchVector":[{"N":"1"},{"N":"0"}],"TopK":1}'
	assert_output --regexp '#ThrottlingException".*table/books/index/similar"'
	assert_equal "$(ddb search books '[1, 0]' | jq -r .title)" Emma
	has_hits 2
}

# bats test_tags=long
@test "fault: a strict cluster refuses, and so does one with several routers" {
	cluster_start
	run -5 ddb fault add --error 1
	assert_output --partial 'ddb up --any-key'
	cluster_stop
	cluster_start --any-key --routers 2
	run ! ddb fault add --error 1
	assert_output --partial 'several routers'
}

# bats test_tags=long
@test "fault: under isolation a key hits, lists and clears only its own" {
	local put='{"TableName":"orders","Item":{"id":{"S":"a"}}}' key
	cluster_start --any-key --isolate
	for key in ann bob; do
		AWS_ACCESS_KEY_ID=$key ddb --endpoint "$AWS_ENDPOINT_URL" create orders --key id
	done
	run -0 door add '{"Kind":"error"}'
	assert_output --partial ValidationException
	run -0 door add '{"Kind":"conflict","TableName":"orders"}' "?key=ann&region=$AWS_REGION"
	refute_output --partial Warning
	assert_equal "$(AWS_ACCESS_KEY_ID=bob post PutItem "$put")" '{}'
	assert_equal "$(door list '' "?key=bob&region=$AWS_REGION")" '{"Faults":[]}'
	assert_equal "$(door clear '' "?key=bob&region=$AWS_REGION")" '{"Faults":[]}'
	[[ $(door clear '{"Id":1}' "?key=bob&region=$AWS_REGION") == *'There is no fault 1'* ]]
	[[ $(AWS_ACCESS_KEY_ID=ann post PutItem "$put") == *TransactionConflictException* ]]
	[[ $(AWS_ACCESS_KEY_ID=ann post TransactWriteItems "{\"TransactItems\":[{\"Put\":$put}]}") == *'[TransactionConflict]'* ]]
	AWS_ACCESS_KEY_ID=ann run -0 ddb --endpoint "$AWS_ENDPOINT_URL" fault list --json
	assert_equal "$(jq -c '[.table, .hits]' <<<"$output")" '["orders",2]'
}

# bats test_tags=long
@test "fault: a drain answers the delayed requests, and beyond 1024 they get 503" {
	local client
	cluster_start --any-key
	ddb create orders --key id
	ddb fault add --delay 2m
	/usr/bin/python3 - "$DDB_PORT" >"$TEMP/answers" 3>&- <<-'END' &
		import socket, sys
		body = '{"TableName":"orders"}'
		request = f"POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: DynamoDB_20120810.Scan\r\nContent-Length: {len(body)}\r\n\r\n{body}"
		connections = [socket.create_connection(("127.0.0.1", int(sys.argv[1]))) for _ in range(129)]
		for c in connections: c.sendall(8 * request.encode())
		for c in connections: print(c.makefile().read())
	END
	client=$!
	wait_for has_hits 1032
	cluster_stop
	wait $client
	assert_equal "$(grep -o 'HTTP/1.1 [0-9]*' "$TEMP/answers" | sort | uniq -c | xargs)" '1024 HTTP/1.1 200 8 HTTP/1.1 503'
}

# bats test_tags=long
@test "fault: reads stay stale through a split and a failover" {
	local before node
	expect_faults
	cluster_start --any-key
	ddb create orders --key id
	seq 40 | jq -c '{id: tostring, v: "old"}' | ddb load orders -
	before=$(ddb scan orders --eventual | sort)
	ddb fault add --stale 1h
	seq 20 60 | jq -c '{id: tostring, v: "new"}' | ddb load orders -
	ddb split orders
	assert_equal "$(ddb scan orders --eventual | sort)" "$before"
	for node in a b c; do
		kill -STOP "$(pid_of ddb-node $node)"
		run ddb scan orders --eventual
		kill -CONT "$(pid_of ddb-node $node)"
		assert_equal "$(sort <<<"$output")" "$before"
	done
	assert_equal "$(ddb scan orders | grep -c new)" 41
}
