#!/usr/bin/env bats
# The items, nested stacks and replicas that people's files name, in ddb create, ddb load and seeds.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/local
load bash/versions

setup() {
	temp_dir
	cd "$TEMP" || return 1
	SAMPLES=$DDB_ROOT/t/fuzz/corpus/template
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_stop
	temp_remove
}

ids() { # TABLE [OPTION...]
	ddb scan "$@" --consistent | jq -r .id | sort | xargs
}

batch() { # TABLE ID
	echo "\"$1\": [{\"PutRequest\": {\"Item\": {\"id\": {\"S\": \"$2\"}}}}]"
}

table() { # ID NAME
	echo "  $1: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: $2}}"
}

stack() { # ID FILE [PARAMETERS]
	echo "  $1: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: $2, Parameters: {${3-}}}}"
}

# The command makes the tables BEFORE with the released ddb, and NOW with this one.  $output is that of the latter.
makes() { # BEFORE NOW COMMAND...
	ddb reset --drop
	"$OLD/ddb" "${@:3}"
	assert_equal "$(ddb tables | xargs)" "$1"
	ddb reset --drop
	run -0 ddb "${@:3}"
	assert_equal "$(ddb tables | xargs)" "$2"
}

service() { # DIRECTORY
	mkdir "$1"
	cp "$SAMPLES/seeds.yml" "$1/serverless.yml"
	printf '\xef\xbb\xbf[\r\n{"id": "a", "from": "base"}\r\n]' >"$1/a.json"
	echo '{"id": "b"}' >"$1/b.json"
	echo '[{"id": {"S": "raw"}}]' >"$1/raw.json"
	echo '[{"id": "a", "from": "test"}, {"id": "t"}]' >"$1/test.json"
	echo '[{"id": "large"}]' >"$1/large.json"
}

@test "serverless.yml: a seed loads the files that it names, and not again by their own names" {
	service seed
	sed -i 's/, {table: elsewhere[^}]*}//' seed/serverless.yml
	cp "$SAMPLES/migration.json" seed
	local_start -inMemory --seed seed
	assert_equal "$(ddb tables | xargs)" 'Parts shop-dev-data things things-dev'
	assert_equal "$(ids things-dev) / $(ids Parts) / $(ids things)" 'a b raw t /  / 1 2'
	assert_equal "$(ddb get things-dev a)" '{"from":"base","id":"a"}'
	run -0 ddb reset --seed seed -p opt:seed=large
	assert_line --partial 'the seed base is left out'
	assert_equal "$(ids things-dev) / $(ids Parts)" ' / large'
}

# bats test_tags=long
@test "serverless.yml: a seed at the start keeps the file's region, and names a template that gives only a value" {
	mkdir seed
	cat >seed/serverless.yml <<-'END'
		service: shop
		provider: {region: eu-west-1}
		resources:
		  Resources:
		    T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: "${file(./shared.yml):custom.prefix}-${aws:region}"}}
	END
	printf 'custom: {prefix: orders}\nResources:\n%s\n' "$(table Other '!Ref Unknown')" >seed/shared.yml
	local_start -inMemory --seed seed
	assert_equal "$(ddb tables | xargs)" orders-eu-west-1
	run -0 ddb reset --seed seed
	assert_line --partial 'shared.yml: this file is read only where another file'
}

# bats test_tags=long
@test "load: all migrations of a table give their seeds, and opt:seed=false loads none of a serverless.yml" {
	local_start -inMemory -sharedDb
	mkdir migrations
	cp "$SAMPLES/migration.json" migrations/1.json
	jq '.Seeds = [{id: "3"}]' migrations/1.json >migrations/2.json
	ddb load things migrations
	assert_equal "$(ids things)" '1 2 3'
	service app
	ddb load --all app/serverless.yml -p opt:seed=false
	assert_no_output ids things-dev
}

# bats test_tags=long
@test "serverless.yml: create says that it loads nothing, and load names a seed that it cannot find" {
	local_start -inMemory -sharedDb
	service app
	run -0 ddb create app/serverless.yml
	assert_line --partial 'the seeds are not loaded; `ddb load` does that'
	run -0 ddb create "$SAMPLES/migration.json"
	assert_line --regexp '^ddb: things: the table.s items in .* are not loaded'
	mv app/raw.json .
	run -0 ddb load --all app/serverless.yml
	assert_line --partial 'the seed file app/raw.json of Things is not loaded: No such file'
	assert_line --partial 'elsewhere: this table is skipped'
	assert_equal "$(ids things-dev)" 'a b t'
	mv raw.json app
	run -2 ddb load --all app/serverless.yml -p opt:seed=lrage
	assert_output --partial 'there is no seed called lrage'
	ddb reset
	run -2 ddb load copy app/serverless.yml --like Things --from 2
	assert_line --partial 'names several data files'
	run -0 ddb load --all app/serverless.yml --stage live
	assert_line --partial '`stages` does not list live'
	assert_no_output ids things-dev
	assert_no_output ids things-live
	echo '{"di": "b"}' >app/b.json
	run -10 ddb load copy app/serverless.yml --like Things
	assert_line --partial 'app/b.json: line 1: no key attribute'
	assert_equal "$(ids copy)" 'a raw t'
	ddb load other "$SAMPLES/migration.json"
	assert_equal "$(ddb get other 1)" '{"id":"1","n":1.5}'
}

# bats test_tags=long
@test "batch-write files go to the tables in them" {
	local_start -inMemory -sharedDb
	ddb create things --key id
	run -1 ddb load --all "$SAMPLES/batch.json"
	assert_output --partial 'parts: no such table here'
	ddb create parts --key id
	sed 's/$/\r/' "$SAMPLES/batch.json" | iconv -t UTF-16 | gzip | ddb load --all -
	assert_equal "$(ids things) / $(ids parts)" '1 3 / 2'
	printf '{%s,\n"parts": [\n{"DeleteRequest": {"Key": {"id": {"S": "2"}}}}]}' "$(batch things 4)" >delete.json
	run -10 ddb load --all delete.json
	assert_line --regexp '^ddb: parts: delete.json: line 3: .*a DeleteRequest'
	head -c 60 "$SAMPLES/batch.json" >cut.json
	run -2 ddb load --all cut.json
	assert_output --regexp '^ddb: cut.json: line 2: malformed JSON'
	mkdir seed
	echo "{$(batch things a), $(batch parts b)}" >seed/all.json
	echo "[{$(batch things c)}, {$(batch things d)}]" >seed/parts.json
	echo "{$(batch things-live e)}" >seed/things.json
	run -0 ddb reset --seed seed
	assert_line 'ddb: seed/parts.json: loading into table things, which is named inside the file, not into parts'
	assert_line 'ddb: seed/things.json: there is no table things-live, so the file is loaded into table things'
	assert_equal "$(ids things) / $(ids parts)" 'a c d e / b'
	mv seed/things.json seed/more.json
	run -2 ddb reset --seed seed
	assert_output --partial 'seed/more.json: it has items for the table things-live, which does not exist'
}

# bats test_tags=long
@test "nested stacks, Amplify's tables and plain maps are made; a seed reads a nested stack through its parent" {
	local_start -inMemory -sharedDb
	mkdir -p seed/stacks
	echo 'Resources: {Db: {Type: AWS::Serverless::Application, Properties: {Location: stacks/db.yaml, Parameters: {Name: !Ref AWS::StackName}}}}' >seed/template.yaml
	cat >seed/stacks/db.yaml <<-'END'
		Parameters: {Name: {Type: String}}
		Resources:
		  Orders: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Sub '${Name}-orders'}}
		  Data: {Type: AWS::CloudFormation::Stack, Metadata: {"aws:asset:path": ../amplify.json}, Properties: {Parameters: {Api: !Ref Name}}}
	END
	cp "$SAMPLES"/{amplify,plain-maps}.json seed
	run -0 ddb reset --seed seed
	assert_line --partial 'AWS::StackName is assumed to be local'
	assert_equal "$(ddb tables | xargs)" 'Todo-local-NONE local-orders things'
	assert_equal "$(ddb ttl Todo-local-NONE)" _ttl
	assert_equal "$(ddb scan things)" '{"box":{"open":true,"size":{"L":[1.5,"2",null,3],"M":4}},"id":"1","twice":{"a":4}}'
	ddb create one seed/template.yaml --like TodoTable
	ddb create two seed/template.yaml --like Db/Orders
	ddb reset --drop
	cp seed/stacks/db.yaml seed/off.yaml
	sed -i 's/}$/, Off: {Type: AWS::CloudFormation::Stack, Condition: Never, Properties: {TemplateURL: off.yaml}}}/' seed/template.yaml
	echo 'Conditions: {Never: false}' >>seed/template.yaml
	ddb reset --seed seed
	assert_equal "$(ddb tables | xargs)" 'Todo-local-NONE local-orders things'
	echo '  Up: {Type: AWS::Serverless::Application, Properties: {Location: ../template.yaml}}' >>seed/stacks/db.yaml
	run -2 ddb reset --seed seed
	assert_output --partial 'contains itself, or is nested'
}

# bats test_tags=long
@test "replicas are made in the regions that the cluster has, and the others are named" {
	regions_start us-east-1,eu-west-1 --any-key
	cat >t.yaml <<-'END'
		Resources:
		  Global:
		    Type: AWS::DynamoDB::GlobalTable
		    Properties:
		      TableName: global
		      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
		      KeySchema: [{AttributeName: id, KeyType: HASH}]
		      Replicas: [{Region: us-east-1}, {Region: ap-south-1}, {Region: eu-west-1, Tags: []}]
		  Plain: {Type: AWS::Serverless::SimpleTable}
		  Far: {Type: Custom::DynamoDBReplica, Properties: {TableName: !Ref Plain, Region: eu-west-1}}
	END
	run -0 ddb reset --seed t.yaml
	assert_line 'ddb: Plain: seeding does not create the replica in eu-west-1; `ddb replica Plain add eu-west-1` adds it'
	ddb reset --drop
	run -0 ddb create t.yaml --no-wait
	assert_line --partial 'global: the replica in ap-south-1 was not created: the cluster has no such region'
	assert_line 'ddb: global: the replica in eu-west-1 was created without its own Tags'
	assert_line 'ddb: Plain: the replica in eu-west-1 was created'
	assert_equal "$(ddb --region eu-west-1 tables | xargs)" 'Plain global'
	ddb load loaded t.yaml --like Plain
	ddb put loaded '{"id":"1"}'
	wait_for ddb --region eu-west-1 get loaded 1
	ddb --region eu-west-1 create taken --key id
	sed -i 's/TableName: global/TableName: taken/' t.yaml
	run -0 ddb load taken t.yaml
	assert_line --partial 'taken: the table was created, but has no usable replica in eu-west-1'
}

# bats test_tags=long
@test "a server that isolates keys makes the table without its replicas" {
	local_start -inMemory
	run -0 ddb create "$SAMPLES/nested.yaml" --all
	assert_line --regexp '^ddb: local-things: the replica in eu-west-1 was not created: .*cannot have replicas'
	assert_line --partial 'the key DelaySeconds occurs twice'
}

# bats test_tags=long
@test "a template that worked in 97854d98 still does, whatever its nested stacks and Amplify's tables lack" {
	local command
	need_release
	local_start -inMemory -sharedDb --format-level 8
	{
		echo 'Resources:'
		stack A broken.yaml
		stack B child.yaml 'Name: !GetAtt Queue.Name'
		table Own own
		echo '  Todo: {Type: Custom::AmplifyDynamoDBTable, Properties: {tableName: todo}}'
	} >t.yaml
	echo 'Resources: [' >broken.yaml
	{
		printf 'Parameters: {Name: {Type: String}}\nResources:\n  Fn::Transform: {}\n'
		table Unknown '!Ref Name'
		table Twin own
		table Own fine
		echo '  Refused: {Type: AWS::Serverless::SimpleTable, Properties: {ProvisionedThroughput: {ReadCapacityUnits: 0, WriteCapacityUnits: 0}}}'
	} >child.yaml
	for command in create 'load --all' 'reset --seed'; do
		# shellcheck disable=SC2086
		makes own 'fine own' $command t.yaml
		assert_line --partial 'tables of the stack A may be left out'
		assert_line --partial 'tables of the stack B may be left out'
		assert_line --partial 'give it with --parameter Queue.Name=VALUE'
		assert_line --partial 'the table B/Twin is skipped'
		assert_line --partial 'the table Todo is skipped'
		assert_line --partial 'Refused: this table is skipped'
	done
	makes other other create other t.yaml
	run -0 ddb create t.yaml -p Queue.Name=other
	assert_line --partial 'other: this table is skipped'
	run -2 ddb create one t.yaml --like Todo
	sed -i '/Own:/d; /B:/d' t.yaml
	run -2 ddb create t.yaml
	assert_line 'ddb: t.yaml: none of its tables can be created'
}

# bats test_tags=long
@test "a seed that worked in 97854d98 still makes its tables and loads its items" {
	need_release
	local_start -inMemory -sharedDb --format-level 8
	mkdir seed data
	{
		echo 'Resources:'
		table Top top
		stack Db db.yaml 'Stage: live'
	} >seed/app.yaml
	{
		printf 'Parameters: {Stage: {Type: String, Default: dev}}\nResources:\n'
		table Logs "!Sub 'logs-\${Stage}'"
	} >seed/db.yaml
	cat >seed/serverless.yml <<-END
		service: shop
		custom:
		  additionalStacks: \${file(stacks.js)}
		  dynamodb:
		    start: {seed: 'base, gone'}
		    seed:
		      base:
		        sources:
		          - {table: orders, sources: [../data/a.json, ../data/bad.json, ../data/notes.txt, missing.json]}
		          - {table: nowhere, sources: [../data/a.json]}
		          - {table: '\${env:NOT_SET}', sources: [../data/a.json]}
		      other: {sources: [{table: parts, sources: [parts.json]}]}
		resources:
		  Resources:
		  $(table Orders orders)
		  $(table Parts parts)
		    Users: {Type: AWS::DynamoDB::Table, Properties: '\${file(users.json)}'}
	END
	echo '[{"id": "1", "from": "named"}, {"id": "2"}]' >data/a.json
	echo '[{"di": "3"}, {"id": "4"}]' >data/bad.json
	jq '.Table | .TableName = "users"' "$SAMPLES/migration.json" >seed/users.json
	echo 'no items' >data/notes.txt
	printf 'id,from\n1,own\n' >seed/orders.csv
	echo '{"id": "p"}' >seed/parts.json
	echo "{$(batch top t)}" >seed/top.json
	makes 'logs-dev orders parts top users' 'logs-dev logs-live orders parts top users' reset --seed seed
	assert_line --partial 'additionalStacks is left out'
	assert_line --partial 'there is no seed called gone'
	assert_line --partial 'give it with --parameter env:NOT_SET=VALUE'
	assert_line --partial 'seed/missing.json of Orders is not loaded'
	assert_line --partial 'the items for table nowhere are not loaded'
	assert_line --partial 'bad.json: seeding continues without the rejected items'
	assert_line --partial 'notes.txt: seeding continues without'
	assert_equal "$(ids orders) / $(ids parts) / $(ids top)" '1 2 4 / p / t'
	assert_equal "$(ddb get orders 1)" '{"from":"own","id":"1"}'
	ddb reset --drop --seed seed
	run -0 --separate-stderr ddb run --seed seed -- ddb scan orders --count
	assert_output 3
	run -10 ddb load --all seed/serverless.yml
}

# bats test_tags=long
@test "the Buffers of Node.js in the seeds of a serverless.yml become binary, and only there" {
	local_start -inMemory -sharedDb
	service app
	jq -nc '{type: "Buffer", data: [0, 255]} as $b | {id: "b", b: $b, in: [$b], empty: ($b | .data = []), large: ($b | .data = [256])}' >app/b.json
	ddb load things app/serverless.yml --like Things
	assert_equal "$(ddb get things b --typed | jq -c '[.b, .empty, (.in.L[0], .large | keys[0])]')" '[{"B":"AP8="},{"B":""},"M","M"]'
	ddb load things app/b.json
	assert_equal "$(ddb get things b --typed | jq -c '.b | keys')" '["M"]'
}

# bats test_tags=long
@test "create and load take a directory of migrations" {
	local_start -inMemory -sharedDb
	mkdir migrations
	cp "$SAMPLES/migration.json" migrations/a.json
	jq '.Table.TableName = "parts" | .Seeds = [{id: "p"}, {di: 1}, 2]' "$SAMPLES/migration.json" >migrations/b.json
	touch migrations/index.js
	run -0 ddb create migrations
	assert_line --partial "parts: the table's items in migrations/b.json are not loaded"
	assert_line --partial 'an item of Seeds is not an object, so it is left out'
	assert_line --partial 'migrations/index.js is skipped'
	ddb reset --drop
	run -10 ddb load --all migrations
	assert_line --regexp '^ddb: parts: migrations/b.json: line [0-9]+: no key attribute'
	ddb load copy migrations --like things
	assert_equal "$(ids things) / $(ids parts) / $(ids copy)" '1 2 / p / 1 2'
	echo '{"id": "1"}' >migrations/c.json
	run -2 ddb load --all migrations
	assert_line --partial 'migrations/c.json: line 1: no schema'
	rm migrations/[ab].json
	run -2 ddb load --all migrations
	assert_output --regexp '^ddb: migrations: no dumps'
}

# bats test_tags=long
@test "a file of a seed may be named like a table's resource or construct, unless a table has that name" {
	local_start -inMemory -sharedDb
	mkdir seed
	{
		echo 'Resources:'
		table OrdersA9B65338 '!Ref AWS::NoValue'
		table Parts parts-dev
		table Notes notes-dev
	} >seed/app.yaml
	for name in Orders Parts Notes; do echo "{\"id\": \"$name\"}" >"seed/$name.json"; done
	ddb create Notes --key id
	ddb reset --seed seed
	assert_equal "$(ids OrdersA9B65338) / $(ids parts-dev) / $(ids Notes) / $(ids notes-dev)" 'Orders / Parts / Notes / '
	sed 's/-dev/-live/' seed/app.yaml >seed/live.yaml
	run -2 ddb reset --seed seed
	assert_line --partial 'for the table Parts, which does not exist'
}
