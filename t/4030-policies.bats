# ddb-router enforces policies: t/sdk/access.
load helpers

passes() { # FILE
	need_npm @aws-sdk
	run node --no-warnings "$DDB_ROOT/t/sdk/access/$1.mjs"
	echo "$output"
	assert_success
}

@test "policies: one user's items, certain attributes, and the other keys of conditions" {
	cluster_start
	passes conditions
}

# bats test_tags=long
@test "policies: tags, resource policies, resources that are named falsely, and the mode log" {
	cluster_start
	passes resources
}

# bats test_tags=long
@test "policies: every operation needs its actions on its resources, and no others" {
	cluster_start
	passes operations
}

# bats test_tags=long
@test "policies: with --any-key a known key is judged in the region that it names, whatever an ARN says" {
	cluster_start --any-key
	ddb create music --key pk
	jq -n '{Statement: {Effect: "Allow", Action: "dynamodb:Scan", Resource: "arn:aws:dynamodb:eu-west-3:000000000000:table/music"}}' >"$TEMP/policy"
	eval "$(ddb key create app --policy "$TEMP/policy" --sh)"
	AWS_REGION=eu-west-3 run -0 post Scan '{"TableName":"arn:aws:dynamodb:us-west-1:123456789012:table/music"}'
	assert_equal "$(jq .Count <<<"$output")" 0
	AWS_REGION=us-west-1 run -0 post Scan '{"TableName":"arn:aws:dynamodb:eu-west-3:000000000000:table/music"}'
	assert_output --partial 'dynamodb:Scan on resource: arn:aws:dynamodb:us-west-1:000000000000:table/music because'
}

# bats test_tags=long
@test "policies: a cached table is served while memds hangs; refusals are counted and logged" {
	cluster_start
	ddb create music --key pk
	eval "$(ddb key create app --read music --sh)"
	run -0 post Scan '{"TableName":"music"}'
	kill -STOP "$(pid_of ddb-memds)"
	run post Scan '{"TableName":"music"}'
	local served=$output
	run post PutItem '{"TableName":"music","Item":{"pk":{"S":"a"}}}'
	kill -CONT "$(pid_of ddb-memds)"
	assert_equal "$(jq .Count <<<"$served")" 0
	assert_output --partial 'because no identity-based policy allows the dynamodb:PutItem action'
	wait_for grep -q '"dynamodb:PutItem"' "$DDB_HOME/log/audit.jsonl"
	run -0 ddb metrics
	assert_line --regexp '^ddb_router_denied_total\{.*mode="enforce".*\} 1$'
}
