#!/usr/bin/env bats
# ddb trace.  t/1020-reset.bats runs the example of its page.
load bash/helpers

teardown() {
	[ -z "${TRACER:-}" ] || kill -KILL "$TRACER" 2>/dev/null || :
	[ -z "${OTHER_TRACER:-}" ] || kill -KILL "$OTHER_TRACER"
	cluster_teardown
}

begin() { # [OPTION...]
	rm -f "$TEMP/trace.log"
	ddb trace "$@" >"$TEMP/trace" 2>"$TEMP/trace.log" 3>&- &
	TRACER=$!
	wait_for grep -q tracing "$TEMP/trace.log"
}

end() { # [CODE]
	local code=0
	kill "$TRACER"
	wait "$TRACER" || code=$?
	TRACER=
	assert_equal "$code" "${1:-0}"
}

requests() {
	local one='{"id":{"S":"1"},"n":{"N":"1"}}' two='{"id":{"S":"1"},"n":{"N":"2"}}' three='{"id":{"S":"3"},"n":{"N":"3"}}'
	post PutItem "{\"TableName\":\"orders\",\"Item\":$one}"
	post GetItem "{\"TableName\":\"orders\",\"Key\":$one,\"ReturnConsumedCapacity\":\"TOTAL\"}"
	post BatchWriteItem "{\"RequestItems\":{\"orders\":[{\"PutRequest\":{\"Item\":$two}}],\"other\":[{\"PutRequest\":{\"Item\":$two}}]}}"
	post BatchGetItem "{\"RequestItems\":{\"orders\":{\"Keys\":[$one,$three]}}}"
	post Query '{"TableName":"orders","IndexName":"by-n","KeyConditionExpression":"n = :n","FilterExpression":"attribute_exists(x)",
		"ExpressionAttributeValues":{":n":{"N":"2"}}}'
	post TransactWriteItems "{\"TransactItems\":[{\"Delete\":{\"TableName\":\"orders\",\"Key\":$two}},{\"Put\":{\"TableName\":\"other\",\"Item\":$one}}]}"
	post TransactGetItems "{\"TransactItems\":[{\"Get\":{\"TableName\":\"orders\",\"Key\":$one}}]}"
	post ExecuteStatement '{"Statement":"SELECT * FROM other WHERE n = 7"}'
	post BatchExecuteStatement '{"Statements":[{"Statement":"DELETE FROM other WHERE id = '"'1'"'"},{"Statement":"DELETE FROM nothing WHERE id = 1"}]}'
	post DeleteItem "{\"TableName\":\"orders\",\"Key\":$three,\"ConditionExpression\":\"attribute_exists(id)\"}"
	post Scan '{"TableName":"nothing"}'
	post Nonsense '{}'
	post DeleteItem "{\"TableName\":\"orders\",\"Key\":$one}"
}

# bats test_tags=long
@test "trace: each kind of request shows with its figures, and its answer stays the same" {
	cluster_start --any-key
	ddb create orders --key id --sort n:N --global by-n=n:N
	ddb create other --key id
	untraced=$(requests)
	begin --json
	assert_equal "$(requests)" "$untraced"
	end
	run -0 jq -c '[.operation, (.tables | join(",")), .index, .key, .outcome, .units, .read, .returned, .written, .unprocessed]' "$TEMP/trace"
	assert_output - <<-'END'
		["PutItem","orders",null,{"id":"1","n":1},"ok",2,null,null,1,null]
		["GetItem","orders",null,{"id":"1","n":1},"ok",0.5,1,1,null,null]
		["BatchWriteItem","orders,other",null,null,"ok",3,null,null,2,null]
		["BatchGetItem","orders",null,null,"ok",1,1,1,null,null]
		["Query","orders","by-n",{"n":2},"ok",0.5,1,0,null,null]
		["TransactWriteItems","orders,other",null,null,"ok",5,null,null,2,null]
		["TransactGetItems","orders",null,null,"ok",2,1,1,null,null]
		["ExecuteStatement","other",null,null,"ok",2,1,0,null,null]
		["BatchExecuteStatement","other",null,null,"ok",1,null,null,1,1]
		["DeleteItem","orders",null,{"id":"3","n":3},"ConditionalCheckFailedException",null,null,null,null,null]
		["Scan","nothing",null,null,"ResourceNotFoundException",null,null,null,null,null]
		["Nonsense","",null,null,"UnknownOperationException",null,null,null,null,null]
		["DeleteItem","orders",null,{"id":"1","n":1},"ok",2,null,null,1,null]
	END
}

# bats test_tags=long
@test "trace: on a strict cluster it has all routers' requests and refused signatures, filtered, and escaped" {
	cluster_start --routers 2
	ddb create orders --key id
	ddb create other --key id
	begin --op getitem --op ExecuteStatement
	for _ in $(seq 10); do post GetItem '{"TableName":"orders","Key":{"id":{"S":"\u001b[2J\u009b"}}}'; done
	post ExecuteStatement '{"Statement":"\u001b[2J\n"}'
	AWS_SECRET_ACCESS_KEY=wrong post GetItem '{}'
	ddb scan orders
	end
	assert_equal "$(grep -cF '{"id":"\u001b[2J\u009b"}  ok' "$TEMP/trace")" 10
	assert grep -qF '\u001b[2J\n  ValidationException' "$TEMP/trace"
	assert grep -q 'GetItem .* InvalidSignatureException' "$TEMP/trace"
	assert_equal "$(wc -l <"$TEMP/trace")" 13
	begin --table other --errors --json
	for table in orders other; do
		post GetItem "{\"TableName\":\"$table\",\"Key\":{}}"
		post Scan "{\"TableName\":\"$table\"}"
	done
	end
	assert_equal "$(jq -c '[.operation, .tables]' "$TEMP/trace")" '["GetItem",["other"]]'
}

# bats test_tags=long
@test "trace: a tracer that stands still holds up no request, and says that it has missed some" {
	cluster_start --any-key
	ddb create orders --key id
	begin --json
	kill -STOP "$TRACER"
	post GetItem "{\"TableName\":\"orders\",\"Key\":{\"id\":{\"S\":\"$(printf %02048d 0)\"}}}" -f "http://127.0.0.1:$DDB_PORT/?[1-4100]" >/dev/null
	kill -CONT "$TRACER"
	end 3
	assert grep -qE 'is missing [0-9]+ requests to router|requests may be missing' "$TEMP/trace.log"
	ddb down
	run -4 ddb trace
}

# bats test_tags=long
@test "trace: injected faults are named, also if the answer is lost" {
	cluster_start --isolate
	ddb create orders --key id
	begin --errors --json
	ddb fault add --op PutItem --lose-answer 1 --count 1
	ddb fault add --op GetItem --throttle 1 --count 1
	ddb put orders '{"id":"1"}'
	ddb get orders 1
	ddb fault add --op ExecuteStatement --error 1 --count 1
	ddb sql 'SELECT * FROM orders'
	end
	run -0 jq -c '[.operation, .tables[], .outcome, .fault]' "$TEMP/trace"
	assert_line --index 2 '["ExecuteStatement","orders","InternalServerError","error"]'
	assert_line --index 0 --regexp '^\["PutItem","orders","ok","[Ll]ose'
	assert_line --index 1 --regexp '^\["GetItem","orders","[A-Za-z]+Exception","[Tt]hrottle"\]$'
}

@test "trace: --slow shows only slow requests, and more fast ones than a router keeps do not displace them" {
	cluster_start --any-key
	ddb create orders --key id
	run -2 ddb trace --slow soon
	run -2 ddb trace --slow 50
	assert_output --partial 'needs a unit'
	run -2 ddb trace --slow 0.1ms
	assert_output --partial 'from 1ms to 1h'
	ddb fault add --op Scan --delay 500ms --count 1
	# A router stops tracing 5 s after the last poll.  This second tracer keeps polling, however long the requests take.
	ddb trace --slow 400ms >/dev/null 2>"$TEMP/other.log" 3>&- &
	OTHER_TRACER=$!
	wait_for grep -q tracing "$TEMP/other.log"
	begin --slow 400ms --json
	kill -STOP "$TRACER"
	post Scan '{"TableName":"orders"}'
	post GetItem "{\"TableName\":\"orders\",\"Key\":{\"id\":{\"S\":\"$(printf %02048d 0)\"}}}" -f "http://127.0.0.1:$DDB_PORT/?[1-4100]" >/dev/null
	kill -CONT "$TRACER"
	wait_for grep -q 'Scan\|missing' "$TEMP/trace" "$TEMP/trace.log"
	end
	jq -es 'all(.[]; .ms >= 400) and any(.[]; .operation == "Scan" and .units > 0)' "$TEMP/trace"
}

@test "trace: it says why it may print nothing" {
	cluster_start --replicas 1
	begin --op Putitm --op transactgetitems
	assert_equal "$(grep -o -e '--op .* such operation' "$TEMP/trace.log")" '--op Putitm: there is no such operation'
	wait_for grep -q 'no matching request so far' "$TEMP/trace.log"
	end
	ddb down
	run -4 ddb trace
	refute_output --partial version
}
