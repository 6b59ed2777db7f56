#!/usr/bin/env bats
# DynamoDB Streams as clients use it: the AWS CLI, and readers that follow KCL's rules.  What the API must answer is in
# t/sdk/conformance/cases/stream.
load bash/helpers
shared_cluster

# bats test_tags=long
@test "streams: the AWS CLI lists, describes and reads one" {
	local arn shard iterator
	ddb create cli --key id
	run -0 awscli dynamodb update-table --table-name cli --stream-specification StreamEnabled=true,StreamViewType=NEW_IMAGE
	ddb put cli '{"id":"a","v":1}'
	arn=$(awscli dynamodbstreams list-streams --table-name cli --query 'Streams[0].StreamArn' | jq -r .)
	assert_equal "$arn" "$(awscli dynamodb describe-table --table-name cli --query Table.LatestStreamArn | jq -r .)"
	records() {
		: >records
		for shard in $(awscli dynamodbstreams describe-stream --stream-arn "$arn" --query 'StreamDescription.Shards[].ShardId' | jq -r '.[]'); do
			iterator=$(awscli dynamodbstreams get-shard-iterator --stream-arn "$arn" --shard-id "$shard" --shard-iterator-type TRIM_HORIZON |
				jq -r .ShardIterator)
			awscli dynamodbstreams get-records --shard-iterator "$iterator" | jq -c '.Records[] | [.eventName, .dynamodb.NewImage]' >>records
		done
		[ -s records ]
	}
	cd "$BATS_TEST_TMPDIR"
	wait_for records
	assert_equal "$(<records)" '["INSERT",{"id":{"S":"a"},"v":{"N":"1"}}]'
}

# bats test_tags=long
@test "streams: workers that share leases as KCL does get each change once, and in order" {
	need_npm @aws-sdk/client-dynamodb-streams
	run -0 node --no-warnings "$DDB_ROOT/t/tools/streams.mjs" kcl --items 8 --changes 1000
	echo "# $output" >&3
}

# bats test_tags=long
@test "streams: a worker that dies is replaced, and nothing is missing" {
	need_npm @aws-sdk/client-dynamodb-streams
	run -0 node --no-warnings "$DDB_ROOT/t/tools/streams.mjs" deaths --items 8 --changes 500 --deaths 3
	echo "# $output" >&3
}

@test "streams: with --any-key a change can be read as soon as its write is answered" {
	own_cluster --any-key
	run -0 node "$DDB_ROOT/t/tools/stream_readers.mjs" prompt songs --rounds 2
	assert_output '42 of 42 writes were in the stream at once'
}

# bats test_tags=long
@test "streams: hundreds of slow readers of large records take a bounded part of the router's memory" {
	local peak_kb
	own_cluster --any-key
	run -0 node "$DDB_ROOT/t/tools/stream_readers.mjs" crowd songs --readers 500 --stall 500
	peak_kb=$(awk '/^VmHWM/ { print $2 }' "/proc/$(pid_of ddb-router)/status")
	echo "# $output, $peak_kb KB" >&3
	[ "$peak_kb" -lt 256000 ]
	# The router counts a disconnection here only if its memory for responses was at least half full.
	assert_equal "$(ddb metrics | awk '/^ddb_http_evicted_total.*for="answers"/ { print $2 }')" "$(jq '.stalled // 0' <<<"$output")"
}
