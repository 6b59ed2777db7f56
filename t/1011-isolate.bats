#!/usr/bin/env bats
# Tables by access key and region: `ddb up --isolate`, and `ddb local` without -sharedDb.
load bash/helpers
load bash/local

setup() {
	temp_dir
	cd "$TEMP" || return 1
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_stop
	temp_remove
}

as() { # KEY REGION COMMAND...
	AWS_ACCESS_KEY_ID=$1 AWS_REGION=$2 "${@:3}"
}

@test "isolate: each key and region has its own tables, and ddb tables says so when it finds none" {
	local_start -inMemory
	assert grep -qx $'SharedDb:\tfalse' up.log
	for owner in 'ann us-east-1' 'bob us-east-1' 'ann eu-west-1'; do
		read -r key region <<<"$owner"
		as "$key" "$region" ddb create orders --key id
		as "$key" "$region" ddb put orders "{\"id\":\"$owner\"}"
		assert_equal "$(as "$key" "$region" ddb scan orders)" "{\"id\":\"$owner\"}"
	done
	run -0 --separate-stderr as bob eu-west-1 ddb tables
	assert_output ''
	# shellcheck disable=SC2154
	assert_regex "$stderr" 'the access key bob has no tables in eu-west-1'
}

# bats test_tags=long
@test "isolate: a command says whose tables it uses, if they may not be those that the user means" {
	local_start -inMemory
	run -0 as ann "$AWS_REGION" ddb create orders --key id
	assert_output ''
	run -1 ddb scan orders
	assert_line --partial "the access key $AWS_ACCESS_KEY_ID was used in $AWS_REGION"
	run -0 ddb fault add --error 1 --op Query
	assert_line --partial "the access key $AWS_ACCESS_KEY_ID got this fault"
	as ann "$AWS_REGION" ddb dump orders >orders.jsonl
	for command in 'load orders orders.jsonl orders.jsonl' 'reset --seed orders.jsonl' 'call ListTables'; do
		# shellcheck disable=SC2086
		run -0 as ann "$AWS_REGION" ddb $command --home "$DDB_HOME"
		assert_equal "$(grep -c "uses the home's access key, not ann" <<<"$output")" 1
	done
	run -0 as "$AWS_ACCESS_KEY_ID" eu-west-3 ddb tables --home "$DDB_HOME"
	assert_line --partial 'give --region eu-west-3'
	run -0 ddb tables --home "$DDB_HOME"
	assert_output orders
}

# bats test_tags=long
@test "isolate: no operation shows a qualified name, or what another key has" {
	local_start
	"$DDB_ROOT/t/tools/namespaces.py" "$DDB_PORT" "$DDB_HOME"
}

# bats test_tags=long
@test "isolate: a home stays isolated, refuses to check signatures or have peers, and names its tables for operators" {
	cluster_start --isolate --replicas 1 --routers 2
	as ann eu-west-1 ddb create orders --key id
	grep -x isolate "$DDB_HOME/cluster"
	ddb events | grep 'created: .*ann@eu-west-1:orders'
	run -1 ddb hot orders
	assert_output --partial 'use the name KEY@REGION:TABLE'
	ddb-archive backup ann@eu-west-1:orders
	run ddb-archive restore ann@eu-west-1:orders --as copy
	assert_failure
	assert_output --partial 'name the table KEY@REGION:TABLE'
	ddb-archive restore ann@eu-west-1:orders --as cleo@eu-west-1:copy
	assert_equal "$(as cleo eu-west-1 ddb tables)" copy
	ddb split ann@eu-west-1:orders --at m
	run -2 ddb region add eu-west-1 http://127.0.0.1:"$DDB_PORT"
	assert_output --partial 'cannot have peers'
	ddb down
	run -2 ddb up -d --port 0
	assert_output --partial 'start it with --isolate'
	cluster_start --any-key
	assert_equal "$(as ann eu-west-1 ddb tables), $(as bob eu-west-1 ddb tables)" 'orders, '
}

# bats test_tags=long
@test "isolate: a shared home stays shared; ddb up refuses to isolate it, and ddb local warns" {
	local_start -sharedDb
	as ann eu-west-1 ddb create orders --key id
	ddb down
	run -2 ddb up --isolate -d --port 0
	assert_output --partial 'was created with tables that all access keys and regions share'
	run -2 ddb up --isolate --regions a,b --ephemeral
	assert_output --partial 'cannot be combined with --isolate'
	local_start
	assert grep -q 'so all access keys and regions share its tables' up.log
	assert grep -qx $'SharedDb:\ttrue' up.log
	assert_equal "$(as bob us-east-1 ddb tables)" orders
}

# bats test_tags=long
@test "isolate: -sharedDb in an isolated home serves further tables, and keeps the others" {
	local_start
	as ann eu-west-1 ddb create own --key id
	ddb down
	local_start -sharedDb
	assert grep -q 'are hidden, but not deleted' up.log
	as ann eu-west-1 ddb create common --key id
	assert_equal "$(as bob us-east-1 ddb tables)" common
	ddb down
	local_start
	assert_equal "$(as ann eu-west-1 ddb tables)" own
}

# bats test_tags=long
@test "isolate: a session has the tables of the key that assumed its role, and policies name them plainly" {
	local session
	local_start -inMemory
	as ann us-east-1 ddb create orders --key id
	as ann us-east-1 ddb put orders '{"id":"1"}'
	ddb role create reader --read orders --trust-policy - <<<'{"Version":"2012-10-17",
		"Statement":[{"Effect":"Allow","Principal":{"AWS":"000000000000"},"Action":"sts:AssumeRole"}]}'
	assume() {
		curl -sSf --aws-sigv4 aws:amz:us-east-1:sts --user ann:any "$AWS_ENDPOINT_URL" \
			-d 'Action=AssumeRole&Version=2011-06-15&RoleSessionName=test&RoleArn=arn:aws:iam::000000000000:role/reader' >session
	}
	wait_for assume
	mapfile -t session < <(for name in AccessKeyId SessionToken; do grep -oP "(?<=<$name>)[^<]*" session; done)
	export AWS_ACCESS_KEY_ID=${session[0]} AWS_SESSION_TOKEN=${session[1]} AWS_REGION=us-east-1
	assert_equal "$(ddb scan orders)" '{"id":"1"}'
	run ddb put orders '{"id":"2"}'
	assert_failure
	assert_output --partial 'dynamodb:PutItem on resource: arn:aws:dynamodb:us-east-1:000000000000:table/orders '
}

# bats test_tags=long
@test "isolate: four workers of Jest share a server and table names, and reset between tests" {
	need npm
	local_start -inMemory
	cp "$DDB_ROOT"/t/sdk/jest/{.npmrc,package*.json} .
	npm ci --ignore-scripts --prefer-offline --silent
	for n in 1 2 3 4; do cp "$DDB_ROOT/t/sdk/jest/workers/orders.test.js" "$n.test.js"; done
	TMPDIR=$TEMP run -0 node_modules/.bin/jest --config '{"testMatch":["<rootDir>/*.test.js"],"transform":{}}' --maxWorkers 4 \
		--testTimeout "${WAIT_SECONDS}000"
	assert_line --regexp '^Tests: +20 passed, 20 total'
}

# bats test_tags=long
@test "isolate: four workers of pytest share a server and table names, and reset between tests" {
	/usr/bin/python3 -c 'import boto3, xdist' 2>/dev/null || skip 'needs pytest-xdist and boto3: apt-get install python3-pytest-xdist python3-boto3'
	local_start -inMemory
	cp "$DDB_ROOT/t/sdk/python/test_workers.py" .
	run -0 timeout "$WAIT_SECONDS" /usr/bin/python3 -m pytest -q -n 4 --dist each test_workers.py
	assert_output --partial '20 passed'
}
