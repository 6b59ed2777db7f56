#!/usr/bin/env bats
# ddb local: where it keeps its data, and @shelf/jest-dynamodb as npm has it.
# bats file_tags=long
load bash/helpers
load bash/hosts
load bash/local

setup() {
	temp_dir
	cd "$TEMP" || return 1
}

teardown() {
	cluster_stop
	hosts_stop
	temp_remove
}

@test "local: without options the data is in the current directory and lasts, and no other page is let in" {
	local_start
	assert_equal "$DDB_HOME" "$TEMP/ddb-local"
	assert_equal "$(status_for_page https://app.test)" 403
	ddb create things --key id
	ddb put things '{"id":"kept"}'
	ddb down
	local_start -dbPath .
	assert_equal "$(ddb scan things)" '{"id":"kept"}'
}

@test "local: -inMemory runs one node that splits nothing and leaves nothing, and -cors * lets every page in, with a warning" {
	local_start -inMemory true -cors '*'
	assert_equal "$(status_for_page https://app.test)" 200
	assert_equal "$(status_of /ready -H 'Host: app.test')" 403
	assert grep -q 'every web page' "$TEMP/up.log"
	run -0 ps -o args= "$(pid_of ddb-autoadmin)"
	assert_output --partial '--split-bytes 0 --split-hot 0ms'
	assert_equal "$(ls -d "$DDB_HOME"/node-*)" "$DDB_HOME/node-a"
	ddb down
	assert [ ! -e "$DDB_HOME" ]
	assert_equal "$(ls)" up.log
}

@test "local: a table with an unused attribute definition is like any other, and only ddb local makes it" {
	local item='{"id":"a","spare":1}' table
	local_start -sharedDb
	post CreateTable "$(with_spare things)"
	ddb put things "$item"
	ddb dump things things.dump
	ddb backup things
	ddb restore things --as restored
	ddb index things add by-spare=spare:N
	assert_equal "$(ddb scan things --index by-spare)" "$item"
	ddb index things drop by-spare
	mkdir -p "$DDB_HOME/buckets/files"
	echo '{"Item":{"id":{"S":"a"},"spare":{"N":"1"}}}' >"$DDB_HOME/buckets/files/items.json"
	run -0 post ImportTable "$(with_spare imported |
		jq '{TableCreationParameters: del(.StreamSpecification), InputFormat: "DYNAMODB_JSON", S3BucketSource: {S3Bucket: "files"}}')"
	ddb import "$(jq -er .ImportTableDescription.ImportArn <<<"$output")"
	assert grep -q 'table imported: no key schema uses' "$DDB_HOME/log/router.log"
	ddb down

	DDB_HOME_WANTED=$DDB_HOME cluster_start --any-key
	ddb load loaded things.dump
	for table in things restored imported loaded; do
		assert_equal "$(ddb scan $table)" "$item"
	done
	run -0 post CreateTable "$(with_spare refused)"
	assert_output --partial 'does not exactly match number of attributes'
	assert_regex "$(AWS_REGION=local stream_of things)" '^arn:aws:dynamodb:local:'
}

tailed() {
	ddb tail things --endpoint "$AWS_ENDPOINT_URL_DYNAMODB" --once --from start --state state | jq -r .dynamodb.Keys.id.S
}

triggered() {
	: >events
	ddb-trigger things --endpoint "$AWS_ENDPOINT_URL_DYNAMODB" --once --starting-position TRIM_HORIZON --checkpoint checkpoint -- sh -c 'cat >>events'
	jq -r '.Records[].dynamodb.Keys.id.S' events
}

put_thing() { # ID
	post PutItem '{"TableName":"things","Item":{"id":{"S":"'"$1"'"}}}' -f
}

# `ddb up` gives the ARN the region of the request.
readers_resume() { # OPTION-OF-UP [OPTION-OF-LOCAL]
	DDB_HOME_WANTED=$TEMP/ddb-local cluster_start --replicas 1 --table-wait 8s "$1"
	export AWS_REGION=local
	post CreateTable "$(with_spare things | jq '.AttributeDefinitions |= .[1:]')" -f
	put_thing a
	assert_equal "$(tailed) $(triggered)" 'a a'
	assert_equal "$(grep -l dynamodb:local: state checkpoint)" $'state\ncheckpoint'
	ddb down

	local_start "${@:2}"
	export AWS_REGION=local
	put_thing b
	assert_equal "$(tailed) $(triggered)" 'b b'
	post UpdateTable '{"TableName":"things","StreamSpecification":{"StreamEnabled":false}}' -f
	wait_for post UpdateTable "$(with_spare things | jq '{TableName, StreamSpecification}')" -f
	wait_for eval 'triggered && grep -F "$(stream_of things)" checkpoint'
}

@test "local: readers resume from an ARN with the region of the request, and find the next stream" {
	readers_resume --any-key -sharedDb
}

@test "local: readers resume from such an ARN under isolation, too" {
	readers_resume --isolate
}

# The host has no way out, so the package cannot fetch DynamoDB Local instead.
@test "local: @shelf/jest-dynamodb makes its tables, runs a test, and drops them" {
	need npm
	hosts_start a
	mkdir "$TEMP/project"
	cp "$DDB_ROOT"/t/sdk/jest/{.npmrc,*.js,*.json} "$TEMP/project"
	cd "$TEMP/project"
	npm ci --ignore-scripts --prefer-offline --silent
	export DDB_HOME=$TEMP/ddb-local
	on a ddb local -jar DynamoDBLocal.jar -sharedDb -dbPath "$TEMP" -d 3>&-

	TMPDIR=$TEMP run -0 on a timeout "$WAIT_SECONDS" node_modules/.bin/jest --testTimeout "${WAIT_SECONDS}000"
	assert_line --regexp '^Tests: +1 passed, 1 total'
	refute_output --partial 'did not exit'
	run -0 on a ddb tables --home "$DDB_HOME"
	assert_output ''
}
