#!/usr/bin/env bats
# ddb reset, its POST, and seeds.
load bash/helpers
load bash/local
load bash/keys

setup() {
	temp_dir
	cd "$TEMP" || return 1
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_stop
	temp_remove
}

reset_post() { # QUERY [CURL-OPTION...]
	curl -sS -X POST "http://127.0.0.1:$DDB_PORT/_ddb/reset$1" "${@:2}"
}

fill() { # TABLE N
	seq "$2" | sed 's/.*/{"id":"&","n":&,"g":"x"}/' | ddb load "$1"
}

count() { # TABLE [OPTION...]
	ddb scan "$@" --count
}

is_restorable() { # TABLE TIME
	post DescribeContinuousBackups "{\"TableName\":\"$1\"}" | jq -e ".[].PointInTimeRecoveryDescription.LatestRestorableDateTime > $2"
}

definition() { # [TABLE]
	echo "{${1:+\"TableName\":\"$1\",}\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],
		\"AttributeDefinitions\":[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"}]}"
}

# bats test_tags=long
@test "reset: indexes are empty at once, the stream has each deletion, and a restore has the items" {
	cluster_start --any-key
	ddb create orders --key id --sort n:N --local by-g=g --global by-n=g/n:N
	ddb create other --key id
	post UpdateTable '{"TableName":"orders","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"OLD_IMAGE"}}' -f >/dev/null
	ddb recovery orders on
	fill orders 2500
	fill other 3
	wait_for is_restorable orders 0
	before=$(date +%s.%6N)
	run -0 ddb reset orders orders --json
	assert_output '{"TableNames":["orders"],"DeletedItems":2500}'
	assert_equal "$(count orders --index by-n) $(count orders --index by-g) $(count orders) $(count other)" '0 0 0 3'
	assert_equal "$(ddb tail orders --from start --once | grep -c REMOVE)" 2500
	wait_for is_restorable orders "$before"
	ddb restore orders --as past --to-time "$before"
	assert_equal "$(count past --index by-n)" 2500
}

# bats test_tags=long
@test "reset: large items with many indexes, and a table that splits meanwhile" {
	cluster_start --any-key
	mapfile -t indexes < <(seq 20 | sed 's/.*/--global=by&=g\/h=keys/')
	ddb create wide --key id --sort s "${indexes[@]}"
	jq -nc 'range(150) | {id: "\(.)\("i" * 2000)", s: ("s" * 1000), g: ("g" * 2000), h: ("h" * 1000)}' | ddb load wide
	ddb create long --key id
	fill long 10000
	ddb split long 3>&- &
	run -0 ddb reset --json
	wait $!
	assert_output '{"TableNames":["long","wide"],"DeletedItems":10150}'
	assert_equal "$(count long) $(count wide) $(count wide --index by20)" '0 0 0'
}

# bats test_tags=long
@test "reset: --drop frees the names at once, for all routers, and of more tables than one page lists" {
	cluster_start --any-key --routers 2
	for i in $(seq 101); do definition "table$i"; done >tables.json
	ddb create --all tables.json
	assert_equal "$(ddb reset --drop --json | jq '.TableNames | length')" 101
	assert_no_output ddb tables
	for type in S N S N; do
		ddb create table1 --key "id:$type"
		ddb scan table1
		ddb reset --drop
	done
}

# bats test_tags=long
@test "reset: a missing, protected or global table refuses it before anything is changed" {
	regions_start us-east-1,eu-west-1 --any-key
	for table in aaa kept world; do
		ddb create $table --key id
		fill $table 1
	done
	post UpdateTable '{"TableName":"kept","DeletionProtectionEnabled":true}' -f >/dev/null
	run -1 ddb reset aaa missing
	assert_output --partial 'Nothing was reset. Table missing: there is no such table'
	run -2 ddb reset --drop
	assert_output --partial 'Nothing was reset. Table kept: it is protected against deletion'
	ddb replica world add eu-west-1
	run -2 ddb reset
	assert_output --partial 'Nothing was reset. Table world: it is a global table'
	run -0 reset_post '?region=eu-west-1'
	assert_output --partial 'That region is a peer'
	assert_equal "$(count aaa) $(count kept) $(count world)" '1 1 1'
	ddb reset kept
	assert_equal "$(count aaa) $(count kept)" '1 0'
}

# bats test_tags=long
@test "reset: the door refuses other pages, names, methods, users and malformed requests" {
	cluster_start --any-key
	ddb create orders --key id
	fill orders 1
	assert_equal "$(status_of /_ddb/reset -d '' -H 'Origin: https://example.com')" 403
	assert_equal "$(status_of /_ddb/reset -d '' -H 'Origin: null')" 403
	assert_equal "$(status_of /_ddb/reset -d '' -H 'Host: example.com')" 403
	assert_equal "$(status_of /_ddb/reset)" 405
	assert_equal "$(status_of /_ddb/resets -d '')" 404
	assert_equal "$(status_of '/_ddb/reset?table=other' -d '')" 400
	assert_equal "$(status_of / -d '{}' -H 'X-Amz-Target: DynamoDB_20120810.ddb_Testing.Reset')" 400
	for body in '{"Tables":["other"]}' '{"TableNames":[]}' '{"TableNames":null}' '{"TableNames":"orders"}' '{"TableNames":["orders",1]}' \
		'{"TableNames":["#ledger"]}' '{"Drop":"yes"}' '[]' '{' 'a=b'; do
		assert_equal "$(reset_post '' -d "$body" | jq -r .__type)" com.amazon.coral.validate#ValidationException
	done
	ddb key create app --write orders >app
	run -5 as app ddb reset
	assert_output --partial "needs a key of the account's root"
	assert_equal "$(count orders)" 1
	assert_equal "$(status_of /_ddb/reset -d '' -H 'Origin: http://localhost:3000')" 200
	assert_equal "$(count orders)" 0
}

# bats test_tags=long
@test "reset: a cluster that checks signatures refuses resets and seeds" {
	definition orders >orders.json
	run -2 ddb up --in-memory --port 0 --seed orders.json
	assert_output --partial 'needs --any-key'
	cluster_start
	run -5 ddb reset
	assert_output --partial 'this cluster checks signatures'
	run -0 reset_post ''
	assert_output --partial 'this cluster checks signatures'
	run -5 ddb reset --seed orders.json orders
	assert_no_output ddb tables
}

# bats test_tags=long
@test "reset: under isolation it and its seed touch only the caller's tables, and a POST must name the caller" {
	mkdir seed
	definition >seed/orders.json
	echo '{"id":"1"}' >seed/orders.jsonl
	local_start -inMemory
	for key in ann bob; do AWS_ACCESS_KEY_ID=$key ddb reset --seed seed; done
	assert_equal "$(status_of "/_ddb/reset?key=ann&region=$AWS_REGION")" 405
	for query in '' '?key=ann'; do
		run -0 reset_post "$query"
		assert_output --partial 'Name both'
	done
	assert_equal "$(reset_post "?key=ann&region=$AWS_REGION")" '{"TableNames":["orders"],"DeletedItems":1}'
	AWS_ACCESS_KEY_ID=ann ddb reset --drop
	AWS_ACCESS_KEY_ID=ann run -0 ddb reset
	assert_output --partial 'the access key ann has no tables'
	assert_equal "$(AWS_ACCESS_KEY_ID=bob count orders)" 1
}

# bats test_tags=long
@test "seed: each form of file reaches its table, for any key, before the port answers" {
	mkdir -p seed/parts seed/dumped/data seed/.hidden
	cat >seed/template.yaml <<-'END'
		Resources:
		  Orders:
		    Type: AWS::Serverless::SimpleTable
		    Properties: { TableName: my.orders }
		  Parts:
		    Type: AWS::Serverless::SimpleTable
		    Properties: { TableName: parts }
	END
	printf 'id,n\r\n1,2\r\n' | iconv -t UTF-16 >seed/my.orders.csv
	seq 20000 | sed 's/.*/{"id":"&"}/' | gzip >seed/parts/1.jsonl.gz
	echo '[{"id":{"S":"typed"}}]' >seed/parts/2.json
	{ definition saved | jq -c '. + {DumpVersion: 1}'; echo '{"id":"1"}'; } >seed/any-name.jsonl
	echo "{\"Table\":$(definition dumped)}" >seed/dumped/schema.json
	echo '{"Items":[{"id":{"S":"1"}}],"Count":1}' >seed/dumped/data/0001.json
	echo words | tee seed/{README,ReadMe.txt,notes.md,Thumbs.db,desktop.ini,'~$parts.csv',a.csv:Zone.Identifier} >seed/.hidden/file
	echo '{"id":"outdated"}' >seed/parts/2.json.bak
	echo '{"id":"2"}' | gzip >seed/saved.JSON.GZ
	DDB_PORT=$(held_port)
	ddb local -port "$DDB_PORT" --seed seed -d >up.log 2>&1 3>&- &
	export DDB_HOME=$TEMP/ddb-local AWS_ENDPOINT_URL=http://127.0.0.1:$DDB_PORT AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any AWS_REGION=eu-west-3
	wait_for status_of /ready
	assert_equal "$(count parts) $(count my.orders) $(count saved) $(count dumped)" '20001 1 2 1'
	wait $!
}

# bats test_tags=long
@test "seed: a bad file ends the start with its line; the next start completes the table, and later ones keep changes" {
	mkdir seed
	run -2 ddb local -inMemory -port 0 --seed seed
	assert_output --partial 'no files with seed data found'
	printf '{"id":"1"}\n{"id":"stray"}\n{"di":"2"}\n' >seed/orders.jsonl
	run -2 ddb local -port 0 --seed seed
	assert_output --partial 'seed/orders.jsonl: the file describes no table, so its items are for the table orders, which does not exist'
	definition orders >seed/table.json
	run -10 ddb local -port 0 --seed seed
	assert_output --partial 'seed/orders.jsonl: line 3: '
	printf '{"id":"1"}\n{"id":"2"}\n' >seed/orders.jsonl
	local_start --seed seed
	assert_equal "$(count orders)" 2
	ddb del orders 1
	ddb put orders '{"id":"2","changed":true}'
	ddb down
	definition later >seed/later.json
	local_start --seed seed
	assert_equal "$(ddb scan orders)" '{"changed":true,"id":"2"}'
	assert_equal "$(ddb tables | xargs)" 'later orders'
	ddb reset --drop --seed seed orders
	assert_equal "$(ddb scan orders | sort | xargs)" '{id:1} {id:2}'
}

# bats test_tags=long
@test "seed: a definition may have comments, and one with a mistake is not taken for items" {
	local_start -inMemory -sharedDb
	mkdir seed
	{ echo '// for tests'; definition orders | sed 's/"HASH"/&,/'; } >seed/table.json
	echo '{"id":"1","KeySchema":[]}' >seed/orders.json
	ddb reset --seed seed
	assert_equal "$(count orders)" 1
	mv seed/orders.json seed/Orders.json
	run -2 ddb reset --seed seed
	assert_output --regexp 'for the table Orders, .*The seed describes orders$'
	rm seed/Orders.json
	definition orders | sed '$s/}$//' >seed/table.json
	run -2 ddb reset --seed seed
	assert_output --regexp 'seed/table.json: line [0-9]: malformed JSON'
	echo 'Resource: {' >typo.yaml
	run -2 ddb reset --seed typo.yaml
	assert_output --partial 'malformed YAML'
	assert_equal "$(count orders)" 1
}

# bats test_tags=long
@test "seed: where a file needs an option of ddb load, the message has a way that works" {
	local_start -inMemory -sharedDb
	printf 'Parameters: {Name: {Type: String}}\nResources:\n  T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref Name}}\n' >t.yaml
	run -2 ddb reset --seed t.yaml
	assert_output --regexp 'give it with --parameter Name=VALUE$'
	ddb reset --seed t.yaml --parameter Name=orders
	printf 'id\ncaf\xe9\n' >orders.csv
	run -10 ddb reset --seed orders.csv
	assert_line --partial 'the option suggested above is not available for seed data'
	for text in 'id,n:N\na,"1,000.5"\nb,"1,5"' 'id,a,b\n1,2' 'id\ta\n1\t"b"' 'id,caf\xe9\n1,2' '{"id":"caf\xe9"}' 'Resources:\n  caf\xe9: 1'; do
		printf '%b\n' "$text" >orders.txt
		run ! ddb reset --seed orders.txt
		assert_output --regexp ' --[a-z].*the option suggested above is not available for seed data'
	done
	for text in 'id,n:N\na,many' 'id,id\n1,2' '{"id":' '{"name":"no key"}' 'id,n:N\na,1 --2'; do
		printf '%b\n' "$text" >orders.txt
		run ! ddb reset --seed orders.txt
		assert_line --partial 'the seed stops at this file'
		refute_output --partial option
	done
	seq 9000 | sed 's/.*/{"id":"&"}/' | gzip | head -c 9000 >orders.json.gz
	run -9 ddb reset --seed orders.json.gz
	refute_output --regexp 'option|--from'
	ddb reset
	ddb load orders orders.csv --encoding cp1252
	ddb dump --all seed
	ddb reset --drop --seed seed
	assert_equal "$(ddb scan orders)" '{"id":"café"}'
}

# bats test_tags=long
@test "seed: up, local, run and reset take parameters and a stage, each for the files that have it" {
	local given=(--seed seed --parameter Name=orders --stage qa)
	mkdir seed
	printf 'Parameters: {Name: {Type: String}}\nResources:\n  T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref Name}}\n' >seed/t.yaml
	echo "resources: {Resources: {T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: 'carts-\${sls:stage}'}}}}" >seed/serverless.yml
	echo '{"id":"1"}' >seed/orders.json
	run -0 ddb run "${given[@]}" -- sh -c 'ddb tables; ddb scan orders'
	assert_output $'carts-qa\norders\n{"id":"1"}'
	local_start -inMemory "${given[@]}"
	assert_equal "$(ddb tables | xargs) $(count orders)" 'carts-qa orders 1'
	run -2 ddb reset --drop "${given[@]}" -p Nmae=x
	assert_output 'ddb: seed: --parameter Nmae=x: the seed has no such parameter'
	run -2 ddb reset --drop --seed seed/t.yaml -p Name=orders --stage qa
	assert_output --partial 'stage is for a serverless.yml'
	for command in reset up local; do
		run -2 ddb "$command" --stage qa
		assert_output --partial 'need --seed'
	done
	run -2 ddb run --parameter a=b true
	assert_output --partial 'need --seed'
	assert_equal "$(count orders)" 1
	ddb reset --drop --seed seed -p Name=orders
	assert_equal "$(ddb tables | xargs)" 'carts-dev orders'
	cluster_stop
	cluster_start --any-key "${given[@]}"
	assert_equal "$(ddb tables | xargs)" 'carts-qa orders'
}

# bats test_tags=long
@test "seed: with several routers, and in the first of several regions" {
	definition orders >orders.json
	regions_start us-east-1,eu-west-1 --any-key --routers 2 --seed orders.json
	assert_equal "$(ddb tables)" orders
	assert_no_output ddb --region eu-west-1 tables
}

# bats test_tags=long
@test "reset: it meets no fault, and empties a vector index" {
	local_start -inMemory -sharedDb
	definition orders | jq '.VectorIndexes = [{IndexName: "near", VectorAttribute: {AttributeName: "v"}, Dimensions: 2,
		DistanceFunction: "EUCLIDEAN", Projection: {ProjectionType: "ALL"}}]' | ddb call CreateTable -
	ddb put orders '{"id":"1","v":[1,2]}'
	found() { post SearchVectors '{"TableName":"orders","IndexName":"near","SearchVector":[{"N":"1"},{"N":"1"}],"TopK":5}' | jq '.SearchResults | arrays | length'; }
	assert_equal "$(found)" 1
	ddb fault add --error 1
	ddb reset
	ddb fault clear
	assert_equal "$(found)" 0
}
