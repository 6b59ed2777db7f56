#!/usr/bin/env bats
# --seed with --isolate: each access key gets a copy of the seed.  t/1020-reset.bats has the files of seeds.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/local
load bash/versions

setup() {
	temp_dir
	cd "$TEMP" || return 1
	mkdir seed
	cat >seed/template.yaml <<-'END'
		Parameters:
		  Name: { Type: String, Default: notes }
		Resources:
		  Orders: { Type: AWS::Serverless::SimpleTable, Properties: { TableName: orders } }
		  Notes: { Type: AWS::Serverless::SimpleTable, Properties: { TableName: !Ref Name } }
	END
	items 3 >seed/orders.jsonl
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || [ -z "${DDB_HOME:-}" ] || cluster_logs
	cluster_stop
	temp_remove
}

items() { # N
	seq -f '{"id":"%g"}' "$1"
}

by() { # KEY COMMAND...
	AWS_ACCESS_KEY_ID=$1 "${@:2}"
}

count() { # KEY [TABLE]
	by "$1" ddb scan "${2:-orders}" --count --consistent
}

tables_of() { # KEY
	by "$1" post ListTables '{}' | jq -r '.TableNames | join(" ")'
}

# The only child of the supervisor that is called ddb.
seeder() {
	pgrep -x -P "$(<"$DDB_HOME/ddb.pid")" ddb
}

has_no_seeder() {
	! seeder
}

# A bad file stops the seed of KEY after its orders.  Then the seed gets N other orders.
seed_half() { # KEY N
	mkdir seed/zzz
	jq -n '{KeySchema: [{AttributeName: "id", KeyType: "HASH"}], AttributeDefinitions: [{AttributeName: "id", AttributeType: "S"}],
		BillingMode: "PAY_PER_REQUEST"}' >seed/zzz/table.json
	echo '{"id":' >seed/zzz/items.jsonl
	by "$1" post ListTables '{}' | grep 'zzz/items.jsonl: the seed stops at this file'
	rm -r seed/zzz
	items "$2" | sed "s/\"}/ of $2\"}/" >seed/orders.jsonl
}

# Send a request of KEY, and stop its seeder, which cannot end before that without autoadmin.  The answer will be in the file `held`.
catch_seeder() { # KEY
	local autoadmin
	autoadmin=$(pid_of ddb-autoadmin)
	wait_for has_no_seeder
	kill -STOP "$autoadmin"
	ONCE=1 by "$1" post ListTables '{}' >held 2>&1 3>&- &
	HELD=$!
	wait_for seeder
	SEEDER=$(seeder)
	kill -STOP "$SEEDER"
	kill -CONT "$autoadmin"
}

@test "seed for each key: a key finds it at its first request and after a reset, and changes only its own copy" {
	local_start -inMemory --isolate --seed seed --parameter Name=memos
	assert_equal "$(tables_of ann), $(count bob), $(AWS_REGION=ap-south-1 count bob)" 'memos orders, 3, 3'
	by ann ddb del orders 1
	by ann ddb drop memos --yes
	assert_equal "$(tables_of ann), $(count ann), $(count bob)" 'orders, 2, 3'
	by bob ddb put orders '{"id":"more"}'
	by ann ddb reset
	assert_equal "$(tables_of ann), $(count ann), $(count bob)" 'memos orders, 3, 4'
	run -0 curl -sS -X POST "http://127.0.0.1:$DDB_PORT/_ddb/reset?key=bob&region=$AWS_REGION" -d '{"Drop":true}'
	assert_equal "$output, $(count bob)" '{"TableNames":["memos","orders"]}, 3'
}

# bats test_tags=long
@test "seed for each key: a reset seeds only the tables that it names, and --seed or --no-seed replaces the cluster's seed" {
	items 2 >seed/notes.jsonl
	cluster_start --isolate --seed seed
	by ann ddb reset notes # as its first request
	by ann ddb del orders 1
	by ann ddb del notes 1
	by ann ddb reset notes
	assert_equal "$(count ann) $(count ann notes)" '2 2'
	by ann ddb reset --no-seed
	assert_equal "$(count ann) $(count ann notes)" '0 0'
	by ann ddb reset --drop --seed seed/template.yaml -p Name=other
	assert_equal "$(tables_of ann), $(count ann)" 'orders other, 0'
	by bob ddb reset --drop --no-seed
	assert_no_output tables_of bob
	run -2 ddb reset --no-seed --seed seed
	assert_output --partial 'cannot be combined'
	run -0 curl -sS "http://127.0.0.1:$DDB_PORT/_ddb/reset?key=bob&region=$AWS_REGION" -d '{"Seed":"no"}'
	assert_output --partial 'Seed must be true or false'
}

# bats test_tags=long
@test "seed for each key: many first requests at two routers all find the whole seed, and faults do not hit it" {
	local i pids=()
	items 2000 >seed/orders.jsonl
	cluster_start --isolate --seed seed --routers 2
	for i in $(seq 24); do
		by "key$((i % 4))" post Scan '{"TableName":"orders","Select":"COUNT","ConsistentRead":true}' >"answer.$i" 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	assert_equal "$(jq -sc 'map(.Count) | [length, unique]' answer.*)" '[24,[2000]]'
	assert_equal "$(grep -c 'key[0-3]@.*:orders: active' "$DDB_HOME/log/autoadmin.log")" 4
	ddb down

	cluster_start --isolate --seed seed
	by ann ddb fault add --op BatchWriteItem --error 1
	by ann ddb reset
	assert_equal "$(count ann)" 2000
	assert_equal "$(by ann ddb fault --json | jq .hits)" 0
}

# bats test_tags=long
@test "seed for each key: a dropped table stays away when the router restarts or the supervisor is replaced, and is back after a start" {
	local router
	expect_faults
	cluster_start --isolate --seed seed
	by ann ddb drop notes --yes
	by ann ddb del orders 1
	mkdir next
	cp "$DDB_TEST_BIN"/ddb* next
	ddb deploy --force "$TEMP/next"
	router=$(pid_of ddb-router)
	kill -KILL "$router"
	wait_for is_dead "$router"
	wait_for ddb tables
	assert_equal "$(tables_of ann), $(count ann), $(count bob)" 'orders, 2, 3'
	ddb down
	cluster_start --isolate --seed seed
	assert_equal "$(tables_of ann), $(count ann)" 'notes orders, 2'
}

# bats test_tags=long
@test "seed for each key: after the end of seeder, router or cluster a half seed is made anew, and other keys are served meanwhile" {
	local router
	expect_faults
	cluster_start --isolate --seed seed
	assert_equal "$(count bob)" 3
	seed_half ann 5
	catch_seeder ann
	assert_equal "$(count bob)" 3
	kill -KILL "$SEEDER"
	wait "$HELD"
	grep 'ServiceUnavailable.*the seeder was interrupted' held
	assert_equal "$(count ann)" 5

	catch_seeder eve
	router=$(pid_of ddb-router)
	kill -KILL "$router"
	wait_for is_dead "$router"
	wait_for ddb tables
	kill -CONT "$SEEDER"
	assert_equal "$(count eve)" 5

	seed_half cat 6
	catch_seeder cat
	ddb down
	wait "$HELD"
	is_dead "$SEEDER"
	grep ServiceUnavailable held
	cluster_start --isolate --seed seed
	assert_equal "$(count cat) $(count ann)" '6 5'

	seed_half dan 7
	ddb down
	cluster_start --isolate
	grep 'loading the seed data of .* did not finish' "$TEMP/up.log"
	[ ! -e "$DDB_HOME/seeding-keys" ]
}

# bats test_tags=long
@test "seed for each key: a seeder that hangs is ended after --wait, and the next keys get their seed" {
	expect_faults
	cluster_start --isolate --seed seed --wait 10s
	catch_seeder ann
	assert_equal "$(count bob)" 3
	wait "$HELD"
	grep ServiceUnavailable held
	grep "loading an access key's seed data timed out" "$DDB_HOME/log/ddb.log"
	assert_equal "$(count ann)" 3
}

# bats test_tags=long
@test "seed for each key: a write whose client has stopped waiting for the seed is not carried out" {
	expect_faults
	cluster_start --isolate --seed seed
	catch_seeder ann
	run -4 by ann ddb call --timeout 1s PutItem '{"TableName":"orders","Item":{"id":{"S":"ghost"}}}'
	kill -CONT "$SEEDER"
	wait "$HELD"
	by ann ddb put orders '{"id":"later"}'
	run -1 by ann ddb get orders ghost --consistent
}

# bats test_tags=long
@test "seed for each key: a table that was left without its time to live gets it" {
	cluster_start --isolate --seed seed
	seed_half ann 2
	sed -i 's/TableName: orders/&, TimeToLiveSpecification: {AttributeName: ends, Enabled: true}/' seed/template.yaml
	seed_half ann 3 # sets it, and fails later
	assert_equal "$(count ann) $(by ann ddb ttl orders)" '3 ends'
}

# bats test_tags=long
@test "seed for each key: a bad file ends the start, and later fails the request until it is mended" {
	echo '{"id":' >seed/notes.jsonl
	run ! ddb run --isolate --seed seed true
	assert_output --partial 'seed/notes.jsonl: the seed stops at this file'
	run -2 ddb local -inMemory -sharedDb --isolate --seed seed
	assert_output --partial 'cannot be combined with -sharedDb'
	rm seed/notes.jsonl
	cluster_start --isolate --seed seed
	assert_equal "$(count bob)" 3
	echo '{"id":' >seed/notes.jsonl
	run -0 by ann post ListTables '{}'
	assert_output --regexp 'ValidationException.*The seed was not loaded for this access key: seed/notes.jsonl'
	run -2 by bob ddb reset
	assert_output --partial 'The reset is incomplete'
	grep "cannot load the seed data for the access key ann@$AWS_REGION" "$DDB_HOME/log/ddb.log"
	run -2 count bob
	assert_output --partial 'The seed was not loaded'
	rm seed/notes.jsonl
	assert_equal "$(count ann) $(count bob)" '3 3'

	echo 'Resources: [' >seed/broken.yaml
	run -2 by bob ddb reset orders
	assert_output --partial seed/broken.yaml
	run -2 by ann ddb reset
	rm seed/broken.yaml
	ddb down
	cluster_start --isolate --seed seed
	assert_equal "$(count ann) $(count bob)" '3 3'
}

# bats test_tags=long
@test "seed for each key: without the directory of the start, a request gets an error that clients do not retry" {
	mkdir work
	mv seed work
	cd work
	cluster_start --isolate --seed seed
	cd ..
	rm -r work
	run -0 by ann post ListTables '{}'
	assert_output --regexp 'ValidationException.*The seed was not loaded'
	assert_file_contains "$DDB_HOME/log/ddb.log" 'work/seed: No such file'
}

# bats test_tags=long
@test "seed for each key: ddb run passes it on with its parameters, also for a request without a key" {
	# shellcheck disable=SC2016
	run -0 --separate-stderr ddb run --isolate --seed seed --parameter Name=memos -- sh -c '
		AWS_ACCESS_KEY_ID=a+b=c@d:e ddb scan orders --count
		curl -sS "$AWS_ENDPOINT_URL" -H "X-Amz-Target: DynamoDB_20120810.ListTables" -d {}'
	assert_output $'3\n{"TableNames":["memos","orders"]}'
}

# bats test_tags=long
@test "reset: --seed and --no-seed work with a server of 97854d98, which does not know the member Seed" {
	need_release
	with "$OLD" cluster_start --any-key
	ddb reset --seed seed
	assert_equal "$(ddb scan orders --count)" 3
	ddb reset --no-seed
	assert_equal "$(ddb scan orders --count)" 0
}
