#!/usr/bin/env bats
# ddb tag, ddb ttl, and tables with their settings from templates and models, on a cluster that all tests here share.
load bash/helpers
shared_cluster

SCHEMA='{"DumpVersion":1,"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}'

setup() {
	T=tab$BATS_TEST_NUMBER
	SAMPLES=$DDB_ROOT/t/fuzz/corpus/template
	cd "$BATS_TEST_TMPDIR" || return
}

@test "tag: set, listed, changed, removed" {
	ddb create "$T" --key pk:S
	run -0 ddb tag "$T"
	assert_output ''
	run -0 ddb tag "$T" team=sound 'stage=a=b' empty=
	assert_output ''
	run -0 ddb tag "$T"
	assert_equal "$(sort <<<"$output")" $'empty=\nstage=a=b\nteam=sound'
	run -0 ddb tag "$T" team=light --remove empty --remove stage
	run -0 ddb tag "$T"
	assert_output team=light
}

@test "tag: refusals" {
	ddb create "$T" --key pk:S
	run -2 ddb tag "$T" nothing
	assert_output --partial 'KEY=VALUE'
	run -2 ddb tag "$T" =x
	run ! ddb tag "$T" aws:x=y
	run -1 ddb tag no-such-table
	run -2 ddb tag
}

@test "ttl: on, shown, not off at once" {
	ddb create "$T" --key pk:S
	run -1 ddb ttl "$T"
	assert_output ''
	run -0 ddb ttl "$T" --off
	run -0 ddb ttl "$T" expires
	run -0 ddb ttl "$T"
	assert_output expires
	# The service lets it be changed once an hour.
	run ! ddb ttl "$T" --off
	assert_output --partial 'modified multiple times'
	run -0 ddb ttl "$T"
	run -2 ddb ttl "$T" expires --off
	run -1 ddb ttl no-such-table
}

@test "template: all tables of a stack are made with their settings, from UTF-16 with CRLF" {
	sed 's/$/\r/' "$SAMPLES/stack.yaml" | iconv -t UTF-16 >stack.yaml
	run -0 ddb create stack.yaml
	assert_line 'ddb: Orders: stack.yaml: line 33: KMSMasterKeyId is left out'
	assert_line 'ddb: Sessions: table created'
	run -0 ddb desc test-orders
	assert_line 'units    2 read, 3 write'
	assert_line 'index    by-day: day (N); global, total,state; ACTIVE'
	assert_line --regexp '^stream   on, NEW_IMAGE; arn:.*/stream/'
	assert_line --regexp '^recovery on, 7 days'
	assert_line 'ttl      on, expires'
	assert_equal "$(ddb ttl test-orders) $(ddb tag test-orders)" 'expires year=2026'
	run -0 ddb desc Sessions
	assert_line 'stream   off'
	assert_line 'recovery off'
	assert_line 'ttl      off'
	assert_line 'deletion allowed'
	ddb call UpdateTable '{"TableName":"Sessions","DeletionProtectionEnabled":true}'
	run -0 ddb desc Sessions
	assert_line 'deletion protected'
	run -1 ddb create --all stack.yaml
	assert_equal "$(grep -c ResourceInUseException <<<"$output")" 3
}

@test "template: what cannot be resolved is named, and no table is made" {
	cp "$SAMPLES/stack.yaml" .
	before=$(ddb tables)
	run -2 ddb create --all stack.yaml -p Stage=live
	assert_output 'ddb: Orders: stack.yaml: line 29: index is an export of another stack; give it with --parameter index=VALUE'
	run -2 ddb load --all stack.yaml -p Stag=live
	assert_output 'ddb: stack.yaml: --parameter Stag=live: the file has no such parameter'
	run -2 ddb create "$T" stack.yaml
	assert_output --partial "defines no table $T, only Copy (test-orders-us), Orders (test-orders), Sessions."
	run -2 ddb load "$T" --stage live <<<'{"DumpVersion":1,"KeySchema":[],"AttributeDefinitions":[]}'
	assert_equal "$(ddb tables)" "$before"
	ddb create "$T" stack.yaml -p Stage=live --like Sessions
}

@test "template: a serverless.yml includes files from its own directory" {
	mkdir app
	cp "$SAMPLES/serverless.yml" app
	run -2 ddb create app/serverless.yml
	assert_line --partial 'line 10: file(./more.yml) cannot be read'
	mkfifo app/more.yml
	run -2 ddb create app/serverless.yml
	assert_line --partial 'line 10: file(./more.yml) cannot be read'
	rm app/more.yml
	echo 'Resources: {More: {Type: AWS::Serverless::SimpleTable}}' >app/more.yml
	TEAM=red ddb create shop-carts-us-east-1 app/serverless.yml
	run -0 ddb tag shop-carts-us-east-1
	assert_line team=red
}

@test "template: a part of a serverless.yml takes --stage by itself" {
	echo "Resources: {A: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: '$T-\${opt:stage}'}}}" >part.yml
	run -0 ddb create part.yml --stage qa
	assert_output "ddb: $T-qa: table created"
}

@test "model: its table is made and filled, and a refused item has its line" {
	sed 's/"n": {"N": "2"}, //' "$SAMPLES/model.json" >broken.json
	run -10 ddb load "$T" broken.json
	assert_line --partial 'broken.json: line 5: no key attribute n (N)'
	ddb load "$T" <"$SAMPLES/model.json"
	assert_equal "$(ddb scan "$T" | sort)" $'{"kind":"cat","n":2,"tame":true}\n{"kind":"owl","n":1}'
}

@test "dynamodump: the tables of a directory are made, and get all their pages" {
	ddb create "$T" --key id:N --global by-name=name
	mkdir -p dump/a/data dump/b
	ddb call DescribeTable "{\"TableName\":\"$T\"}" | jq '.Table.TableName += "-a"' >dump/a/schema.json
	ddb desc "$T" --json | jq '.TableName += "-b"' >dump/b/schema.json
	echo '{"Items":[{"id":{"N":"1"}}],"Count":1,"ScannedCount":1,"LastEvaluatedKey":{"id":{"N":"1"}}}' >dump/a/data/0001.json
	echo '{"Items":[{"id":{"N":"2"}}],"Count":1,"ScannedCount":1}' >dump/a/data/0002.json
	run -0 ddb load --all dump
	assert_output "ddb: $T-b: table created; no items to load from dump"
	run -0 ddb load --all dump/b
	assert_output "ddb: $T-b: the table already exists; no items to load from dump/b"
	assert_equal "$(ddb scan "$T-a" --count)" 2
	assert_equal "$(ddb desc "$T-b" --schema | sed "s/$T-b/$T/")" "$(ddb desc "$T" --schema)"
	ddb load "$T" dump/a
	assert_equal "$(ddb scan "$T" --count)" 2
}

@test "create: --provisioned gives units to the global indexes of a table that was on demand" {
	ddb create "$T" --key id --global by-name=name
	ddb call DescribeTable "{\"TableName\":\"$T\"}" | ddb create "$T-2" - --provisioned 3:4
	run -0 ddb desc "$T-2" --json
	assert_equal "$(jq -c '[., .GlobalSecondaryIndexes[0]] | map(.ProvisionedThroughput.WriteCapacityUnits)' <<<"$output")" '[4,4]'
}

@test "template: a table of the CDK is found by the name of its construct" {
	cat >cdk.yaml <<-END
		Resources:
		  DbOrders0A1B2C3D: {Type: AWS::Serverless::SimpleTable, Properties: {Tags: {is: orders}}, Metadata: {"aws:cdk:path": Shop/Db/Orders/Resource}}
		  Carts4E5F6A7B: {Type: AWS::Serverless::SimpleTable, Properties: {Tags: {is: carts}}}
		  Logs00000001: {Type: AWS::Serverless::SimpleTable}
		  Logs00000002: {Type: AWS::Serverless::SimpleTable}
	END
	run -2 ddb create "$T" cdk.yaml --like Logs
	assert_output --partial 'Logs00000001, Logs00000002'
	ddb create "$T" cdk.yaml --like Orders
	ddb create "$T-2" cdk.yaml --like Carts
	assert_equal "$(ddb tag "$T") $(ddb tag "$T-2")" 'is=orders is=carts'
}

@test "template: a table whose condition is false is not made like the other one" {
	echo "Resources: {$T: {Type: AWS::Serverless::SimpleTable, Condition: C}, Other: {Type: AWS::Serverless::SimpleTable}}" >t.yaml
	echo 'Conditions: {C: !Equals [a, b]}' >>t.yaml
	run -2 ddb create "$T" t.yaml
	assert_line --partial "$T is left out: its condition C is false"
	run -1 ddb desc "$T"
}

@test "model: a name that no table can have is told before anything is made, with the way out" {
	jq --arg t "$T" '.DataModel |= [(.[0] | .TableName = $t), (.[0] | .TableName = "My pets")]' "$SAMPLES/model.json" >m.json
	run -2 ddb load --all m.json
	assert_output --regexp "^ddb: m.json: \"My pets\" cannot be the name of a table.* --like 'My pets'$"
	run -1 ddb desc "$T"
	ddb load "$T" m.json --like 'My pets'
	assert_equal "$(ddb scan "$T" --count)" 2
}

@test "load: a table gets all of its dumps in a directory" {
	mkdir parts
	for id in a b; do
		{ jq -c --arg t "$T" '.TableName = $t' <<<"$SCHEMA"; echo "{\"id\":\"$id\"}"; } >"parts/$id.jsonl"
	done
	ddb create parts
	ddb load "$T" parts
	assert_equal "$(ddb scan "$T" --count)" 2
}

@test "create: a file that is cut off is a wrong argument" {
	gzip <<<"$SCHEMA" | head -c 40 >cut.gz
	run -2 ddb create "$T" cut.gz
	assert_output --partial 'cut off'
}

@test "load: several files, in their order; a missing one is told first" {
	ddb create "$T" --key id
	printf 'id,v\na,1\n,2\n' >1.csv
	echo '{"id":"a","v":"3"}' >2.json
	run -2 ddb load "$T" 2.json gone.json
	run -2 ddb load "$T" 1.csv 2.json --rejects bad
	assert_equal "$(ddb scan "$T" --count)" 0
	run -10 ddb load "$T" 1.csv 2.json
	assert_equal "$(ddb scan "$T")" '{"id":"a","v":"3"}'
}

@test "load: the directory of an export, if it is whole" {
	ddb create "$T" --key id
	mkdir -p e/data
	touch e/_started
	for id in a b; do
		echo "{\"Item\":{\"id\":{\"S\":\"$id\"}}}" | gzip >"e/data/$id.json.gz"
	done
	run -2 ddb load "$T" e
	assert_output --partial 'cannot find manifest-summary.json'
	printf '{"dataFileS3Key":"p/AWSDynamoDB/1/data/%s.json.gz"}\n' a empty b >e/manifest-files.json
	for wrong in 'outputFormat":"ION' 'exportType":"INCREMENTAL_EXPORT'; do
		echo "{\"$wrong\"}" >e/manifest-summary.json
		run -2 ddb load "$T" e
		assert_output --regexp 'in Ion|incremental'
	done
	echo '{"outputFormat":"DYNAMODB_JSON"}' >e/manifest-summary.json
	run -2 ddb load "$T" e/data/
	assert_output 'ddb: e: the export is incomplete: it has no data/empty.json.gz'
	assert_equal "$(ddb scan "$T" --count)" 0
	gzip </dev/null >e/data/empty.json.gz
	run -2 ddb load --all e
	ddb load "$T" e/
	assert_equal "$(ddb scan "$T" --count)" 2
}
