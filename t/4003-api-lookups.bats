# The load on memds follows the requests, never the misses (DESIGN, D9).
load bash/helpers

# bats test_tags=long
@test "lookups: memds is asked once a request, be its table cached, new, absent, or the request refused" {
	count() {
		ddb metrics | awk -v name="$1" 'index($1, name) == 1 && /router/ { n += $2 } END { print n }'
	}
	local lookups requests moved i
	cluster_start
	post CreateTable '{"TableName":"hash","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"BillingMode":"PAY_PER_REQUEST"}'
	wait_for active hash
	lookups=$(count ddb_router_lookups_total)
	requests=$(count ddb_router_requests_total)
	moved=$(count ddb_router_misroutes_total)
	for ((i = 0; i < 20; i++)); do
		post PutItem '{"TableName":"hash","Item":{"pk":{"S":"warm"}}}'
		post GetItem '{"TableName":"hash","Key":{"pk":{"S":"warm"}}}'
		post GetItem '{"TableName":"hash","Key":{"nokey":{"S":"warm"}}}'
		post GetItem '{"TableName":"absent","Key":{"pk":{"S":"warm"}}}'
	done
	assert_equal "$(($(count ddb_router_requests_total) - requests))" 80
	# A request asks again when the partition has another leader than memds knew of.
	assert_equal "$(($(count ddb_router_lookups_total) - lookups))" "$((80 + $(count ddb_router_misroutes_total) - moved))"
}

# A router skips its lookups while it dials the next memds.  How long that takes is a speed, which only the benchmark judges.
# Lookups leave in batches, so the last few of a phase may not have arrived when they are counted.
# bats test_tags=long
@test "lookups: once a request also through a restart of all routers, and through the death of another memds" {
	expect_death '(router|memds) (SIGKILL|vanished)'
	run "$DDB_ROOT/t/bench/memds" --tables 8 --rate 500 --seconds 2
	assert_line --regexp '^warm caches +1000 +(4[89]|5[0-4])[0-9] +(4[89]|5[0-4])[0-9] '
	assert_line --regexp '^routers restart +1000 +(4[5-9]|5[0-4])[0-9] +(4[5-9]|5[0-4])[0-9] '
	assert_line --regexp '^memds-2 dies +1000 +([6-9][0-9]|10[0-4])[0-9] +0 '
}
