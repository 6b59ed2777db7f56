#!/usr/bin/env bats
# ddb local: DynamoDB Local's arguments, and what programs expect of it.  Its container is in 9000-packages.bats.
load helpers
load local
shared_cluster

setup_file() {
	temp_dir
	mkdir "$TEMP/data"
	echo tables | tee "$TEMP/data/shared-local-instance.db" >"$TEMP/data/fake_us-east-1.db"
	local_start -Xmx1G --add-opens java.base/java.lang=ALL-UNNAMED -Djava.library.path=./DynamoDBLocal_lib \
		-jar DynamoDBLocal.jar -sharedDb --dbPath "$TEMP/data" -disableTelemetry \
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
		-jar DynamoDBLocal.jar sharedDb|unexpected "sharedDb"
		-cors *.test|-cors *.test: not of the form
		-cors /|-cors /: not of the form
		-cors $(seq -s , -f 'host%g' 33)|more than 64 origins
	END
	assert_equal "$(ls)" ''
}

@test "local: -help and -version are answered behind java's arguments" {
	run -0 ddb local -Xrs -jar DynamoDBLocal.jar -help
	assert_output --partial -dbPath
	run -0 ddb local -jar DynamoDBLocal.jar -version
	assert_output "$(ddb --version | sed 's/^ddb/ddb local/')"
}
