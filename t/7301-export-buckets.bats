#!/usr/bin/env bats
# Exports and imports of a cluster whose file says `archive s3://`, against a server that records its requests (t/fakes/s3).
load bash/helpers
load bash/s3

setup_file() {
	BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR fake_start
	export FAKE FAKE_PID HOME=$BATS_FILE_TMPDIR
	mkdir "$HOME/.aws"
	printf '[%s]\naws_access_key_id = %s\naws_secret_access_key = s\n' default OTHERKEY backups ARCHIVEKEY >"$HOME/.aws/credentials"
	cluster_start
	ddb down
	echo "archive s3://backups/ddb/one endpoint http://127.0.0.1:$(<"$FAKE/port") profile backups path-style" >>"$DDB_HOME/cluster"
	ddb up -d --port "$DDB_PORT" >/dev/null 3>&-
	ddb create things --key id
	ddb put things '{"id":"1"}'
	ddb recovery things on
}

teardown_file() {
	cluster_teardown
	fake_stop
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${OWN_CLUSTER:-}" ] || cluster_teardown
	fake_does ok
}

store() { # BUCKET/KEY ID: a file with one item
	curl -sf --path-as-is -X PUT --data-binary "{\"Item\":{\"id\":{\"S\":\"$2\"}}}" "http://127.0.0.1:$(<"$FAKE/port")/$1"
}

definition() { # TABLE
	jq -n --arg name "$1" '{TableName: $name, BillingMode: "PAY_PER_REQUEST", KeySchema: [{AttributeName: "id", KeyType: "HASH"}],
		AttributeDefinitions: [{AttributeName: "id", AttributeType: "S"}]}'
}

import() { # TABLE OPTION...
	definition "$1" | ddb-archive import --table - "${@:2}"
}

ids() { # TABLE
	ddb scan "$1" | jq -r .id | sort | xargs
}

is_over() { # Export|Import ARN: prints its description
	post "Describe$1" "{\"$1Arn\":\"$2\"}" | jq -e ".[] | select(.$1Status != \"IN_PROGRESS\")"
}

exported() { # MEMBERS: the description at its end
	local arn
	arn=$(post ExportTableToPointInTime "{\"TableArn\":\"arn:aws:dynamodb:us-east-1:000000000000:table/things\",$1}" |
		jq -r .ExportDescription.ExportArn)
	wait_for is_over Export "$arn" >/dev/null
	is_over Export "$arn"
}

# sent METHOD BUCKET HEADER...: the different values that these requests of ddb had.
sent() {
	jq -c --arg method "$1" --arg bucket "/$2/" 'select(.authorization and .method == $method and (.path | startswith($bucket))) |
		.key = (.authorization | capture("Credential=(?<id>[^/]*)").id) | [.[$ARGS.positional[]]]' --args "${@:3}" <"$FAKE/headers" | sort -u
}

# bats test_tags=long
@test "export: goes to the endpoint of the cluster file, signed with the archive's profile, and comes back" {
	run -0 exported '"S3Bucket":"plain"'
	jq -e '.ExportStatus == "COMPLETED" and .ExportTime > 0' <<<"$output"
	assert_equal "$(sent PUT plain key x-amz-server-side-encryption x-amz-expected-bucket-owner)" '["ARCHIVEKEY",null,null]'
	assert_file_not_exists "$DDB_HOME/buckets"
	run -0 import back --bucket plain
	assert_equal "$(ids back)" 1
	assert_equal "$(sent GET plain key)" '["ARCHIVEKEY"]'
}

# bats test_tags=long
@test "export: encryption and the bucket's owner are sent" {
	local arn encryption=(x-amz-server-side-encryption{,-aws-kms-key-id})
	run -0 exported '"S3Bucket":"kms","S3SseAlgorithm":"KMS","S3SseKmsKeyId":"alias/mine","S3BucketOwner":"123456789012"'
	assert_equal "$(sent PUT kms "${encryption[@]}" x-amz-expected-bucket-owner)" '["aws:kms","alias/mine","123456789012"]'
	assert_equal "$(sent GET kms "${encryption[@]}" x-amz-expected-bucket-owner)" '[null,null,"123456789012"]'
	run -0 exported '"S3Bucket":"aes","S3SseAlgorithm":"AES256"'
	assert_equal "$(sent PUT aes "${encryption[@]}")" '["AES256",null]'
	run -0 exported '"S3Bucket":"lines","S3SseAlgorithm":"KMS","S3SseKmsKeyId":"a\r\nx-amz-acl: public-read"'
	assert_output --partial 'must be printable ASCII'
	assert_no_output sent PUT lines key
	store owned/file a
	arn=$(post ImportTable "{\"S3BucketSource\":{\"S3Bucket\":\"owned\",\"S3BucketOwner\":\"210987654321\"},\"InputFormat\":\"DYNAMODB_JSON\",
		\"TableCreationParameters\":$(definition owned)}" | jq -r .ImportTableDescription.ImportArn)
	wait_for is_over Import "$arn"
	assert_equal "$(sent GET owned x-amz-expected-bucket-owner)" '["210987654321"]'
	assert_equal "$(post DescribeImport "{\"ImportArn\":\"$arn\"}" | jq -r .ImportTableDescription.S3BucketSource.S3BucketOwner)" 210987654321
	ddb events | grep -F "created: table owned, by $AWS_ACCESS_KEY_ID (root)"
}

# bats test_tags=long
@test "export, import: the archive's own prefix is closed" {
	local prefix
	store backups/ddb/one/decoy decoy
	store backups/ddb//one/decoy doubled
	store backups/ddb/one-more beside
	for prefix in ddb/one/ ddb/one/decoy /ddb//one/ x/../ddb/./one/ ../ddb/one/ ../backups/ddb/one/; do
		run -5 import closed --bucket backups --prefix "$prefix"
		assert_output --partial 'the cluster keeps its archive under this prefix'
	done
	run -5 ddb-archive export things --bucket backups --prefix ddb//one
	run -5 ddb-archive export things --bucket other --prefix ../backups/ddb/one
	run -0 exported '"S3Bucket":"backups","S3Prefix":"ddb/one"'
	jq -e '.ExportStatus == "FAILED" and .FailureCode == "S3AccessDenied"' <<<"$output"
	run -5 import closed --repo s3://whole --endpoint "http://127.0.0.1:$(<"$FAKE/port")" --bucket whole --prefix x
	assert_output --partial 'the cluster keeps its archive under this prefix'
	refute grep 'backups/.*AWSDynamoDB' "$FAKE/seen"
	run -0 import around --bucket backups
	assert_equal "$(ids around)" beside
}

@test "import: every key that S3 can have is read" {
	local i keys=(a//b x/_tmp/y /first ./dot up/../down folder/ tab%09key "$(printf %0300d 0)")
	for i in "${!keys[@]}"; do
		store "keys/${keys[i]}" "$i"
	done
	run -0 import keys --bucket keys
	assert_equal "$(ids keys)" "${!keys[*]}"
	run -0 import doubled --bucket keys --prefix a//
	assert_equal "$(ids doubled)" 0
}

# bats test_tags=long
@test "prune: says that nothing is freed where the bucket keeps versions" {
	ddb create pruned --key id # without recovery, so the agent stores nothing again that prune deletes
	ddb-archive push pruned
	ddb put pruned '{"id":"1"}'
	ddb-archive snapshot pruned
	fake_does 'versions locked'
	run -0 ddb-archive prune --keep-within 1ms pruned
	assert_line --regexp '^pruned: [1-9][0-9]* objects deleted, 0 freed$'
	assert_line --regexp 'the bucket keeps the versions of deleted objects .*AccessDenied.*s3:DeleteObjectVersion'
}

# bats test_tags=long
@test "agent: an AWS_ENDPOINT_URL that names the cluster itself is not taken for S3's" {
	own_cluster
	ddb down
	unset AWS_ENDPOINT_URL_DYNAMODB
	export AWS_CONFIG_FILE=$BATS_TEST_TMPDIR/config
	printf '[profile backups]\nservices = s\n[services s]\ns3 =\n  endpoint_url = http://127.0.0.1:%s\n' "$(<"$FAKE/port")" >"$AWS_CONFIG_FILE"
	echo "archive s3://configured profile backups" >>"$DDB_HOME/cluster"
	ddb up -d --port "$DDB_PORT" >/dev/null 3>&-
	ddb create things --key id
	run -0 ddb backup things
	assert_equal "$(sent PUT configured key)" '["ARCHIVEKEY"]'
}
