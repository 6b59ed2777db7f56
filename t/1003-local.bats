#!/usr/bin/env bats
# ddb local: DynamoDB Local's arguments, and what programs expect of it.  Its container is in 9000-packages.bats.
load bash/helpers
load bash/local
shared_cluster

setup_file() {
	temp_dir
	mkdir "$TEMP/data"
	echo tables | tee "$TEMP/data/shared-local-instance.db" >"$TEMP/data/fake_us-east-1.db"
	local_start -Xmx1G --add-opens java.base/java.lang=ALL-UNNAMED -Djava.library.path=./DynamoDBLocal_lib \
		-jar DynamoDBLocal.jar -sharedDb true -inMemory false --dbPath "\"$TEMP/data\"" stray -disableTelemetry \
		-delayTransientStatuses -optimizeDbBeforeStartup -cors 'https://app.test/, shop.test:3000'
}

@test "local: GET / is refused as DynamoDB Local refuses it, and /ready is answered" {
	assert_equal "$(status_of /) $(status_of / -I) $(status_of /shell/) $(status_of /ready)" '400 400 400 200'
	run -0 curl -si "http://127.0.0.1:$DDB_PORT/"
	assert_line $'Connection: close\r'
	assert_output --partial '#MissingAuthenticationToken"'
}

@test "local: it listens on loopback only, and says so in the lines that scripts wait for" {
	run -0 ss -Hltn "sport = $DDB_PORT"
	assert_output --partial "127.0.0.1:$DDB_PORT"
	refute_output --regexp "(0\.0\.0\.0|\*|\[::\]):$DDB_PORT"
	run -0 cat "$TEMP/up.log"
	assert_line 'Initializing DynamoDB Local with the following configuration:'
	assert_line $'Port:\t'"$DDB_PORT"
}

@test "local: DynamoDB Local's files stay as they are, and the user is told" {
	assert_equal "$(cat "$TEMP"/data/*.db)" $'tables\ntables'
	assert_equal "$(ls "$TEMP/data")" $'ddb-local\nfake_us-east-1.db\nshared-local-instance.db'
	run -0 grep -c '\.db looks like a file of DynamoDB Local: .* does not serve its tables' "$TEMP/up.log"
	assert_output 2
}

@test "local: a table has one shard, whatever its throughput" {
	local billing name=table arn
	for billing in '"BillingMode":"PAY_PER_REQUEST"' '"ProvisionedThroughput":{"ReadCapacityUnits":9000,"WriteCapacityUnits":9000}'; do
		name+=s
		arn=$(post CreateTable '{"TableName":"'$name'",'"$billing"',"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
			"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],
			"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}' | jq -er .TableDescription.LatestStreamArn)
		run -0 curl -s -H 'X-Amz-Target: DynamoDBStreams_20120810.DescribeStream' -d "{\"StreamArn\":\"$arn\"}" "http://127.0.0.1:$DDB_PORT/"
		assert_equal "$(jq '.StreamDescription.Shards | length' <<<"$output")" 1
	done
}

@test "local: -cors lets in the pages that it names, and no others" {
	for origin in https://app.test http://shop.test:3000 https://shop.test:3000 http://localhost:5173; do
		assert_equal "$origin $(status_for_page "$origin")" "$origin 200"
	done
	for origin in http://app.test http://shop.test https://other.test; do
		assert_equal "$origin $(status_for_page "$origin")" "$origin 403"
	done
}

@test "local: wrong arguments are refused before anything is made" {
	mkdir "$BATS_TEST_TMPDIR/empty"
	cd "$BATS_TEST_TMPDIR/empty"
	while IFS='|' read -r arguments message; do
		read -ra arguments <<<"$arguments"
		run -2 ddb local "${arguments[@]}"
		assert_output --partial "$message"
	done <<-END
		-inMemory -dbPath .|it cannot be combined with -dbPath
		-optimizeDbBeforeStartup|needs -dbPath
		-dbPath=|-dbPath is empty
		-dbPath|needs a value
		-port 65536|port
		-sharedDB|did you mean --sharedDb
		-inMemory true -dbPath .|it cannot be combined with -dbPath
		--open-to-network false|takes no value
		-cors *.test|-cors *.test: not of the form
		-cors /|-cors /: not of the form
		-cors $(seq -s , -f 'host%g' 33)|more than 64 origins
	END
	assert_no_output ls
}

@test "local: -help and -version are answered behind java's arguments" {
	run -0 ddb local -Xrs -jar DynamoDBLocal.jar -help
	assert_output --partial -dbPath
	run -0 ddb local -jar DynamoDBLocal.jar -version
	assert_output "$(ddb --version | sed 's/^ddb/ddb local/')"
}

@test "local: each ignored word gets a warning, and -inMemory false keeps the data" {
	assert_equal "$DDB_HOME" "$TEMP/data/ddb-local"
	run -0 cat "$TEMP/up.log"
	assert_output --partial '"true" is ignored: -sharedDb takes no value'
	assert_output --partial '"stray" is ignored'
	assert_output --partial '-inMemory false: ddb keeps the data on disk'
}

@test "local: an integer may be a string of digits" {
	local limit
	post CreateTable '{"TableName":"quoted","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],"ProvisionedThroughput":{"ReadCapacityUnits":"3","WriteCapacityUnits":"4"}}' |
		jq -e '.TableDescription.ProvisionedThroughput | [.ReadCapacityUnits, .WriteCapacityUnits] == [3, 4]'
	post ListTables '{"Limit":"1"}' | jq -e '.TableNames | length == 1'
	run -0 post Scan '{"TableName":"quoted","Limit":"-1"}'
	assert_output --partial ValidationException
	for limit in '' - 1x; do
		run -0 post ListTables "{\"Limit\":\"$limit\"}"
		assert_output --partial SerializationException
	done
	ddb drop quoted -y
}

@test "local: an unused attribute definition gets a warning, and a wrong one is refused" {
	local update='{"TableName":"spared","DeletionProtectionEnabled":false,"AttributeDefinitions":[{"AttributeName":"NAME","AttributeType":"N"}]}'
	post CreateTable "$(with_spare spared)" | jq -e '.TableDescription.AttributeDefinitions | map(.AttributeName) == ["id"]'
	post UpdateTable "${update/NAME/other}" | jq -e .TableDescription
	run -0 grep -cE 'table spared: no key schema uses the attribute "(spare|other)".* DynamoDB would reject' "$DDB_HOME/log/router.log"
	assert_output 2
	assert grep -qF "$DDB_HOME/log/router.log" "$TEMP/up.log"
	run ddb status
	assert_output --partial 'note: requests had unused attribute definitions'

	run -0 post UpdateTable "${update/NAME/id}"
	assert_output --partial ValidationException
	run -0 post CreateTable "$(with_spare wrong | jq '.AttributeDefinitions |= . + .[:1]')"
	assert_output --partial 'Attribute Name is duplicated: spare'
	run -0 post CreateTable "$(with_spare wrong | jq '.AttributeDefinitions |= .[:1]')"
	assert_output --partial 'not defined in AttributeDefinitions'
}

@test "local: the ARN of a stream has a region of AWS, or ddblocal" {
	local pair arn
	post CreateTable "$(with_spare regional)"
	for pair in eu-west-1:eu-west-1 local:ddblocal us-fake-1:ddblocal LOCAL:ddblocal; do
		AWS_REGION=${pair%:*}
		arn=$(stream_of regional)
		assert_regex "$arn" "^arn:aws:dynamodb:${pair#*:}:[0-9]{12}:table/regional/stream/[^_]+$"
		assert_equal "$(streams ListStreams '{"TableName":"regional"}' | jq -r '.Streams[].StreamArn')" "$arn"
		for arn in "$arn" "${arn/ddblocal/$AWS_REGION}"; do
			assert_equal "$(streams DescribeStream "{\"StreamArn\":\"$arn\"}" | jq -r .StreamDescription.StreamArn)" "$arn"
		done
	done
}

# What DescribeStream answers a new user who has these statements.
described_for() ( # USER ARN STATEMENTS
	eval "$(jq -n "{Version: \"2012-10-17\", Statement: [$3 | .Action = \"dynamodb:*\"]}" | ddb key create "$1" --policy - 2>/dev/null)"
	AWS_REGION=local streams DescribeStream "{\"StreamArn\":\"$2\"}"
)

@test "local: a policy may name a stream with ddblocal or with the region of the request" {
	local arn region
	post CreateTable "$(with_spare guarded)"
	arn=$(AWS_REGION=local stream_of guarded)
	for region in local ddblocal; do
		run -0 described_for "allowed-$region" "$arn" "{Effect: \"Allow\", Resource: \"${arn/ddblocal/$region}\"}"
		assert_output --partial StreamDescription
		run -0 described_for "denied-$region" "$arn" "{Effect: \"Allow\", Resource: \"*\"}, {Effect: \"Deny\", Resource: \"${arn/ddblocal/$region*}\"}"
		assert_output --partial 'explicit deny'
	done
	run -0 described_for elsewhere "$arn" "{Effect: \"Allow\", Resource: \"${arn/ddblocal/eu-west-1}\"}"
	assert_output --partial AccessDeniedException
}

# Where the functions of the image's entry point expect the data, and the arguments with its seed.
entered() { # ARGUMENT...
	bash -c "$(sed '/^program=/,$d' "$DDB_ROOT/contrib/container/enter")"'
		args=("$@") command=${COMMAND:-local} seed=/
		find_local_home
		! given inMemory || home=memory
		add_seed
		echo "$home: ${args[*]}"' enter "$@"
}

@test "local: the image's entry point reads -inMemory and -dbPath as ddb local does" {
	assert_equal "$(entered -inMemory true)" 'memory: -inMemory true --seed /'
	assert_equal "$(entered --inMemory=true '')" 'memory: --inMemory=true  --seed /'
	assert_equal "$(entered -inMemory False -dbPath '"d"')" 'd/ddb-local: -inMemory False -dbPath "d" --seed /'
	assert_equal "$(entered -- -inMemory -dbPath d)" './ddb-local: --seed / -- -inMemory -dbPath d'
	assert_regex "$(COMMAND=up entered --isolate)" ': --isolate --seed /$'
	assert_regex "$(COMMAND=up entered --replicas 1)" ': --replicas 1$'
}
