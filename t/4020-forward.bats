#!/usr/bin/env bats
# A router passes a request that is signed for a peer's region on to that region: once, unchanged, and within bounds.
load bash/helpers
load bash/peers

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	extras_stop
	cluster_teardown
}

# fake_start LINE...: a server that answers from this script (t/fakes/endpoint), at FAKE_URL.
fake_start() {
	: >"$TEMP/seen"
	answers "$@"
	extra_start "$DDB_ROOT/t/fakes/endpoint" "$TEMP"
	wait_for test -s "$TEMP/port"
	FAKE_URL=http://127.0.0.1:$(<"$TEMP/port")
}

seen() { # JQ-FILTER, for each request of a client that the fake has got
	jq -r "select(.headers[\"x-amz-target\"] != \"ddb_Regions.Call\") | $1" "$TEMP/seen"
}

# A region that runs nothing, at the fake.  Its link is cut, so only clients' requests go there.
fake_peer() { # [URLS]
	peer_set us-east-1 far "${1:-$FAKE_URL}" cut
}

in_far() {
	AWS_REGION=far post_once "$@"
}

forwarded() { # OUTCOME NUMBER
	[ "$(metric us-east-1 router "ddb_router_forwarded_total{result=\"$1\"}")" = "$2" ]
}

waiting() { # NUMBER
	[ "$(metric us-east-1 router ddb_router_forwarded_inflight)" = "$1" ]
}

@test "a request for a peer's region is answered by that region, compressed and with its checksum" {
	regions_start us-east-1,eu-west-1 --replicas 1
	ddb --region eu-west-1 create notes --key id
	jq -nc '{TableName: "notes", Item: {id: {S: "1"}, text: {S: ("x" * 300000)}}}' | gzip >"$TEMP/put.gz"
	AWS_REGION=eu-west-1 run -0 post PutItem "@$TEMP/put.gz" -H 'Content-Encoding: gzip' -H 'Expect: 100-continue'
	assert_output '{}'
	AWS_REGION=eu-west-1 post GetItem '{"TableName":"notes","Key":{"id":{"S":"1"}},"ConsistentRead":true}' \
		-H 'Accept-Encoding: gzip' -D "$TEMP/head" -o "$TEMP/body"
	assert_equal "$(gunzip <"$TEMP/body" | jq '.Item.text.S | length')" 300000
	run -0 tr -d '\r' <"$TEMP/head"
	assert_line 'Content-Encoding: gzip'
	assert_line 'Content-Type: application/x-amz-json-1.0'
	assert_line "x-amz-crc32: $(python3 -c 'import sys, zlib; print(zlib.crc32(sys.stdin.buffer.read()))' <"$TEMP/body")"
	AWS_REGION=eu-west-1 run -0 post DescribeTable '{"TableName":"other"}' -w ' %{http_code}'
	assert_output --regexp 'ResourceNotFoundException.* 400$'
	run -0 curl -sS --aws-sigv4 aws:amz:eu-west-1:dynamodb --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
		-H 'X-Amz-Target: DynamoDBStreams_20120810.ListStreams' -d '{"TableName":"notes"}' "http://127.0.0.1:$DDB_PORT/"
	assert_output '{"Streams":[]}'
	run -0 post ListTables '{}'
	assert_output '{"TableNames":[]}'
	AWS_REGION=ap-south-1 run -0 post ListTables '{}'
	assert_output --partial "Credential should be scoped to a valid region, not 'ap-south-1'"
}

# bats test_tags=long
@test "what can be checked here is refused here, and a key that only the peer knows is left to the peer" {
	regions_start us-east-1,eu-west-1 --replicas 1
	export AWS_REGION=eu-west-1
	AWS_SECRET_ACCESS_KEY=wrong run -0 post ListTables '{}'
	assert_output --partial 'does not match the signature'
	run -0 curl -sS -H 'X-Amz-Target: DynamoDB_20120810.ListTables' -H 'X-Amz-Date: 20200101T000000Z' -d '{}' \
		-H "Authorization: AWS4-HMAC-SHA256 Credential=ANY/20200101/$AWS_REGION/dynamodb/aws4_request, SignedHeaders=host;x-amz-date;x-amz-target, Signature=0" \
		"http://127.0.0.1:$DDB_PORT/"
	assert_output --partial 'Signature expired'
	forwarded answered 0
	export AWS_ACCESS_KEY_ID=AKIAONLYTHERE AWS_SECRET_ACCESS_KEY=secret
	run -0 post ListTables '{}'
	assert_output --partial UnrecognizedClientException
	forwarded answered 1
	printf '[there]\naws_access_key_id = AKIAONLYTHERE\naws_secret_access_key = secret\n' | credentials_set eu-west-1
	wait_for post ListTables '{}' --fail
}

@test "a peer with --any-key checks the signature if the router that passed the request on could not" {
	regions_start us-east-1,eu-west-1 --replicas 1
	router_start eu-west-1 --any-key
	peer_set us-east-1 eu-west-1 "$ROUTER_URL"
	AWS_REGION=eu-west-1 post ListTables '{}' --fail
	AWS_REGION=eu-west-1 AWS_ACCESS_KEY_ID=AKIAUNKNOWN run -0 post ListTables '{}'
	assert_output --partial UnrecognizedClientException
}

@test "with --any-key a peer's name means that peer, also under a host name and origin that only this router accepts" {
	regions_start us-east-1,eu-west-1 --replicas 1 --any-key
	ddb --region eu-west-1 create notes --key id
	router_start us-east-1 --any-key --host-name ddb.example.org --origin https://app.example.org
	export DDB_PORT=${ROUTER_URL##*:} AWS_ACCESS_KEY_ID=any
	AWS_REGION=eu-west-1 run -0 post ListTables '{}' -H 'Host: ddb.example.org' -H 'Origin: https://app.example.org' -i
	assert_line '{"TableNames":["notes"]}'
	assert_output --partial 'Access-Control-Allow-Origin'
	AWS_REGION=eu-west-1 run -0 post ListTables '{}' -H 'Origin: https://other.example.org'
	assert_output --partial 'Refused a request from a web page'
	AWS_REGION=elsewhere run -0 post ListTables '{}'
	assert_output '{"TableNames":[]}'
}

misdirected() {
	peer_set us-east-1 far "http://127.0.0.1:$(<"$(region_home eu-west-1)/port")"
	peer_set eu-west-1 far "http://127.0.0.1:$DDB_PORT"
	run -0 in_far ListTables '{}'
	refused ValidationException 'Region us-east-1 has passed this request for region far on to a router of region eu-west-1. Correct the URL of that peer in the cluster file of the first region'
}

@test "peers that name each other's routers for a third region make no loop" {
	regions_start us-east-1,eu-west-1 --replicas 1
	misdirected
}

# bats test_tags=long
@test "nor does the request then count as one for the second region, with --any-key" {
	regions_start us-east-1,eu-west-1 --replicas 1 --any-key
	misdirected
}

# bats test_tags=long
@test "the request and the answer stay as they are" {
	regions_start us-east-1,eu-west-1 --replicas 1
	fake_start '418crc {"a":1}'
	fake_peer
	run -0 in_far PutItem '{ "not" : "valid" }' -H 'X-Own: 1' -i
	assert_line --partial 'HTTP/1.1 418'
	assert_line --partial "x-amz-crc32: $(python3 -c 'import zlib; print(zlib.crc32(b"{\"a\":1}") ^ 1)')"
	assert_line '{"a":1}'
	assert_equal "$(seen '[.body, .headers.host, .headers["x-own"], .headers["x-ddb-via"]] | join("|")')" \
		"{ \"not\" : \"valid\" }|127.0.0.1:$DDB_PORT|1|us-east-1"
}

@test "a dead URL is skipped, a request that may have been carried out is not repeated, and a dead peer is named" {
	local dead
	regions_start us-east-1,eu-west-1 --replicas 1
	fake_start '200 {}' close '200 {}'
	dead=http://127.0.0.1:$(held_port)
	fake_peer "$dead,$FAKE_URL,$FAKE_URL/"
	run -0 in_far PutItem first
	assert_output '{}'
	run -0 in_far PutItem second -w ' %{http_code}'
	assert_output --regexp 'InternalServerError.*Region far has not answered, and may have carried out the request.* 500$'
	run -0 in_far PutItem third
	assert_equal "$(seen .body | xargs)" 'first second third'
	fake_peer "$dead"
	run -0 in_far PutItem '{}' -D "$TEMP/head"
	refused ServiceUnavailable "Region far is unreachable from region us-east-1 ($dead: Connection refused)"
	assert_file_contains "$TEMP/head" '^HTTP/1.1 503'
	forwarded answered 2
	forwarded lost 1
	forwarded unreachable 1
}

# bats test_tags=long
@test "a peer that hangs gets only its share of the router's memory" {
	local pids=()
	regions_start us-east-1,eu-west-1 --replicas 1
	fake_start hang
	fake_peer
	head -c 15000000 /dev/zero | tr '\0' x >"$TEMP/large"
	for _ in 1 2 3 4; do
		in_far PutItem "@$TEMP/large" >>"$TEMP/answers" 3>&- &
		pids+=($!)
	done
	wait_for waiting 4
	run -0 in_far PutItem "@$TEMP/large"
	assert_output --partial 'Too many requests are waiting for region far'
	post ListTables '{}' --fail
	AWS_REGION=eu-west-1 post ListTables '{}' --fail
	peer_set us-east-1 far
	wait "${pids[@]}"
	assert_equal "$(grep -o 'Region far has not answered' "$TEMP/answers" | wc -l)" 4
}

# bats test_tags=long
@test "a router that drains answers a request whose peer hangs, and exits with 0" {
	local client
	regions_start us-east-1,eu-west-1 --replicas 1
	fake_start hang
	fake_peer
	router_start us-east-1
	DDB_PORT=${ROUTER_URL##*:} in_far PutItem '{}' >"$TEMP/answer" 3>&- &
	client=$!
	wait_for grep -q PutItem "$TEMP/seen"
	kill "$EXTRA_PID"
	wait "$EXTRA_PID"
	wait "$client"
	assert_file_contains "$TEMP/answer" 'Region far has not answered'
}

@test "a router without peers does not load libcurl, and tells a relay that calls it what to do" {
	cluster_start --replicas 1
	set -- curl -sS -H 'X-Amz-Target: ddb_Regions.Call' -d '' -o "$TEMP/answer" "http://127.0.0.1:$DDB_PORT/"
	"$@"
	grep -q MissingAuthenticationToken "$TEMP/answer"
	"$@" --aws-sigv4 aws:amz:us-east-1:dynamodb --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"
	grep -aq 'region us-east-1 has no peers; run .ddb region add' "$TEMP/answer"
	refute grep -q libcurl "/proc/$(pid_of ddb-router)/maps"
}
