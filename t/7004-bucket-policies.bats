#!/usr/bin/env bats
# A cluster whose bucket has a policy or a key with few permissions (t/fakes/s3).
load bash/helpers
load bash/bucket

setup() {
	bucket_start
}

# The distinct pairs of encryption headers in the PUTs since the last call.
encryption_of_puts() {
	jq -r 'select(.method == "PUT") | "\(."x-amz-server-side-encryption") \(."x-amz-server-side-encryption-aws-kms-key-id")"' \
		"$FAKE/headers" | sort -u
	: >"$FAKE/headers"
}

back_up_and_restore() {
	local arn
	ddb create notes --key id
	ddb put notes '{"id":"1"}'
	arn=$(ddb backup notes)
	ddb restore "$arn" --as back
	assert_equal "$(ddb scan back)" '{"id":"1"}'
}

@test "sse: the setting reaches the probe, the agent, its jobs and the recovery kit" {
	fake_is 'encryption aws:kms'
	cluster_start --replicas 1
	run -5 bucket_use
	: >"$FAKE/headers"
	BUCKET_ARCHIVE+=(sse aws:kms sse-kms-key-id alias/ddb)
	run -0 bucket_use
	refute_output --partial 'does not confirm'
	back_up_and_restore
	assert_equal "$(encryption_of_puts)" 'aws:kms alias/ddb'
	ddb kit save "$TEMP/kit"
	cluster_stop
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	ddb kit load "$TEMP/kit"
	run -0 ddb config get archive
	assert_output --partial 'sse aws:kms sse-kms-key-id alias/ddb'
}

@test "sse: the options apply to a command and its child processes, and wrong ones are rejected" {
	local repo=(--repo "$BUCKET_URL" --endpoint "${BUCKET_ARCHIVE[2]}" --profile bucket) pid
	cluster_start --replicas 1
	ddb create notes --key id
	ddb put notes '{"id":"1"}'
	ddb-archive push --follow "${repo[@]}" --sse aws:kms --sse-kms-key-id mine 3>&- &
	pid=$!
	wait_for bucket_saw 'PUT .*/snap/' # by a child process
	kill "$pid"
	wait "$pid" || :
	assert_equal "$(encryption_of_puts)" 'aws:kms mine'
	run -2 ddb-archive probe "${repo[@]}" --sse rot13
	assert_output --partial 'sse takes AES256'
	run -2 ddb-archive probe "${repo[@]}" --sse-kms-key-id mine
	run -2 ddb-archive probe --sse AES256
	assert_output --partial 'only to a bucket'
}

@test "sse: the setting waits for the end of an upgrade, because earlier versions could not start with it" {
	cluster_start --replicas 1 --format-level 10
	BUCKET_ARCHIVE+=(sse AES256)
	run -5 bucket_use
	assert_output --partial 'ddb upgrade finish'
	refute grep sse "$DDB_HOME/cluster"
	ddb upgrade finish
	run -0 bucket_use
	assert_output --partial 'does not confirm server-side encryption' # the fake ignores the header, as Garage does
	assert grep -q 'sse AES256' "$DDB_HOME/cluster"
}

@test "permissions: a key that may not delete is accepted with a warning, and is enough for backups" {
	fake_is no-delete
	cluster_start --replicas 1
	run -0 bucket_use
	assert_output --partial 'deleting objects is not permitted'
	for _ in 1 2; do
		run -0 ddb-archive probe
		assert_output --partial 'deleting objects is not permitted'
		run -0 ddb-archive probe --for-agent
		assert_output --partial 'deleting objects is not permitted'
	done
	assert_equal "$(bucket_repo list probe/ | wc -l)" 2
	back_up_and_restore
}

@test "listings: a cluster is found and recovered among foreign files, on a server with another order" {
	local name
	fake_is 'order seaweedfs' 'ignore delimiter'
	for name in '' .DS_Store key/Thumbs.db other/file "$(printf %032d 1)/" "$(printf %032d 2)/.DS_Store"; do
		curl -sf -X PUT -d '' "http://127.0.0.1:$BUCKET_SERVER_PORT/${BUCKET_URL#s3://}/$name"
	done
	cluster_start --replicas 1
	bucket_use
	ddb create notes --key id
	ddb put notes '{"id":"1"}'
	ddb-archive push notes
	cluster_stop
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	bucket_use
	ddb-archive recover
	assert_equal "$(ddb scan notes)" '{"id":"1"}'
}
