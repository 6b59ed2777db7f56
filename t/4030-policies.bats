# ddb-router enforces policies: t/sdk/access.
load bash/helpers
load bash/peers

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	extras_stop
	cluster_teardown
}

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
@test "policies: a vector search keeps to the allowed keys and attributes" {
	cluster_start
	passes vectors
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

# scan_at URL REGION ADDRESS: prints "allowed" or "denied" for a Scan that comes from ADDRESS.
scan_at() {
	curl -sS --aws-sigv4 "aws:amz:$2:dynamodb" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" --interface "$3" --cacert cert.pem \
		-H 'Content-Type: application/x-amz-json-1.0' -H 'X-Amz-Target: DynamoDB_20120810.Scan' -d '{"TableName":"music"}' "$1" |
		sed 's/.*"Count":0.*/allowed/; s/.*no identity-based policy allows.*/denied/'
}

# bats test_tags=long
@test "policies: SourceIp and SecureTransport are the client's, on a shared port and in a peer's region" {
	local a=us-east-1 b=eu-west-1 port https http region url key
	need openssl
	port=$(held_port)
	https=https://127.0.0.1:$port
	cd "$BATS_TEST_TMPDIR"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ddb -addext subjectAltName=IP:127.0.0.1 \
		-keyout key.pem -out cert.pem 2>/dev/null
	regions_start $a,$b --replicas 1 --routers 2 --tls-listen "127.0.0.1:$port" --tls-cert "$PWD/cert.pem" --tls-key "$PWD/key.pem"
	http=http://127.0.0.1:$DDB_PORT
	# Routers call each other from 127.0.0.1, which is allowed nothing.
	jq -n '{Statement: [["127.0.0.2", "true"], ["127.0.0.3", "false"]] | map({Effect: "Allow", Action: "dynamodb:Scan", Resource: "*",
		Condition: {IpAddress: {"aws:SourceIp": .[0]}, Bool: {"aws:SecureTransport": .[1]}}})}' >policy
	key=$(ddb key create app --policy policy --sh)
	ddb key export | ddb --region $b key import
	ddb create music --key pk
	ddb --region $b create music --key pk
	# The routers of a call those of b without TLS.  This one of b calls those of a with it.
	peer_set $b $a "$https" cacert "$PWD/cert.pem"
	router_start $b
	eval "$key"
	for region in $a $b; do
		assert_equal "$(scan_at "$https" "$region" 127.0.0.2)" allowed
		assert_equal "$(scan_at "$https" "$region" 127.0.0.3)" denied
		for url in "$http" "$ROUTER_URL"; do
			assert_equal "$(scan_at "$url" "$region" 127.0.0.2)" denied
			assert_equal "$(scan_at "$url" "$region" 127.0.0.3)" allowed
		done
	done
}
