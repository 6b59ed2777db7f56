#!/usr/bin/env bats
# The routers' metrics of consumed units.
load bash/helpers
shared_cluster

metric() { # NAME TABLE [LABEL]
	ddb metrics | grep "^ddb_table_$1_total{.*table=\"$2\".*${3:-}" | awk '{ sum += $2 } END { print sum }'
}

writes() { # TABLE CAPACITY
	local t="\"TableName\":\"$1\"" c="\"ReturnConsumedCapacity\":\"$2\""
	post PutItem "{$t,$c,\"Item\":{\"k\":{\"S\":\"a\"},\"n\":{\"N\":\"1\"},\"v\":{\"S\":\"$(printf %05000d 0)\"}}}"
	post BatchWriteItem "{$c,\"RequestItems\":{\"$1\":[{\"PutRequest\":{\"Item\":{\"k\":{\"S\":\"b\"},\"n\":{\"N\":\"2\"}}}}]}}"
	post TransactWriteItems "{$c,\"TransactItems\":[{\"Put\":{$t,\"Item\":{\"k\":{\"S\":\"c\"}}}}]}"
	post ExecuteStatement "{$c,\"Statement\":\"UPDATE $1 SET n = 3 WHERE k = 'b'\"}"
}

reads() { # TABLE CAPACITY
	local t="\"TableName\":\"$1\",\"ConsistentRead\":true" c="\"ReturnConsumedCapacity\":\"$2\"" key='{"k":{"S":"a"}}'
	post GetItem "{$t,$c,\"Key\":$key}"
	post BatchGetItem "{$c,\"RequestItems\":{\"$1\":{\"Keys\":[{\"k\":{\"S\":\"none\"}}]}}}"
	post TransactGetItems "{$c,\"TransactItems\":[{\"Get\":{\"TableName\":\"$1\",\"Key\":$key}}]}"
	post Scan "{$t,$c,\"FilterExpression\":\"attribute_exists(v)\"}"
	post ExecuteStatement "{$c,\"ConsistentRead\":true,\"Statement\":\"SELECT * FROM $1 WHERE n = 3\"}"
}

units() {
	grep -o '"CapacityUnits":[0-9.]*' | awk -F : '{ sum += $2 } END { print sum }'
}

@test "metrics: a table's units are those of ConsumedCapacity, also if the client does not ask for them" {
	ddb create asked --key k --global by-n=n:N
	ddb create unasked --key k --global by-n=n:N
	written=$(writes asked TOTAL | units)
	assert_equal "$written" 17
	writes unasked NONE
	assert_equal "$(metric consumed_units asked write) $(metric consumed_units unasked write)" '17 17'
	consumed=$(reads asked TOTAL | units)
	reads asked NONE
	assert_equal "$(metric consumed_units asked read)" "$(jq -n "2 * $consumed")"
	assert_equal "$(metric scanned_items asked) $(metric returned_items asked)" '12 4'
}

@test "metrics: a write whose condition is false consumes the units of the item that is there" {
	ddb create plain --key k
	ddb put plain "{\"k\":\"a\",\"v\":\"$(printf %03000d 0)\"}"
	run -1 ddb put plain '{"k":"a"}' --if 'attribute_not_exists(k)'
	assert_equal "$(metric consumed_units plain write)" 6
}
