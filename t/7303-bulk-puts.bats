#!/usr/bin/env bats
# Bulk puts: StartBulkPutItems and ddb bulk, with buckets in directories and on a real S3 server (t/tools/s3-server).
load bash/helpers
load bash/examples
load bash/s3

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
	s3_stop
}

# A cluster with the table "things", and the bucket "files" at $IN.
begin() { # [OPTION...]
	cluster_start "$@"
	ddb create things --key id --global by-v=v:N
	IN=$DDB_HOME/buckets/files
	mkdir -p "$IN"
}

start_again() {
	cluster_stop
	ddb up -d --port "$DDB_PORT" 3>&-
}

# Records that put the ids 1 to COUNT unless they exist.
records() { # COUNT
	seq "$1" | sed 's/.*/{"Item":{"id":{"S":"&"},"n":{"N":"&"}},"ConditionExpression":"attribute_not_exists(id)"}/'
}

request() { # [JQ-FILTER]
	jq -nc '{TableName: "things", InputS3Configuration: {S3Bucket: "files", InputFormat: "DYNAMODB_JSON"},
		OutputS3Configuration: {S3Bucket: "out", OutputType: ["ERROR", "CONDITION_CHECK_FAILURE"]}} | '"${1:-.}"
}

sdk() { # [JQ-FILTER [cancel]]
	node --no-warnings "$DDB_ROOT/t/sdk/bulk.mjs" "$(request "${1:-}")" "${@:2}"
}

described() { # ARN JQ-CONDITION
	post DescribeBulkOperation "{\"BulkOperationArn\":\"$1\"}" | jq -e ".BulkOperationDescription | $2"
}

report() { # errors|condition-check-failures
	find "$DDB_HOME/buckets" -path "*/output/$1/*" -type f -print0 | sort -z | xargs -0r zcat
}

manifest() { # ARN
	cat "$DDB_HOME"/buckets/*/AWSDynamoDB/BulkOperation/*:"${1##*/}"/manifest-files.json
}

count() { # TABLE [OPTION...]
	ddb scan "$@" | wc -l
}

has_count() { # COUNT TABLE [OPTION...]
	[ "$(count "${@:2}")" -eq "$1" ]
}

@test "ddb-bulk(1): the example adds the new item, and reports the one that exists" {
	cluster_start
	run -0 --separate-stderr sh -ec "$(page_examples ddb-bulk.1 DESCRIPTION | sed -n 's/^[$>] //p')"
	assert_shown "$(page_examples ddb-bulk.1 DESCRIPTION | tail -n 1)" "$output"
	assert_equal "$(jq -c '[.s3Key, .line, .Item.id.S, .ExistingItem.count.N]' <<<"$output")" '["new.ion",2,"nut","7"]'
	assert_regex "$stderr" 'records processed: 2, of which rejected: 0'
	assert_file_exists "$DDB_HOME/buckets/${stderr##*report: s3://}"
	assert_equal "$(ddb scan stock | sort | xargs)" '{count:7,id:nut} {id:bolt}'
}

# bats test_tags=long
@test "bulk put: the SDK gets counters, usage and reports; indexes, streams and recovery follow" {
	need_npm @aws-sdk/client-dynamodb
	begin
	ddb recovery things on
	ddb tail things --enable --once
	cat >"$IN/a.json" <<-'END'
		{"Item":{"id":{"S":"a"},"v":{"N":"1"}}}
		{"ExpressionAttributeValues":{":v":{"N":"2"}},"ExpressionAttributeNames":{"#v":"v"},"ConditionExpression":"#v < :v","Item":{"id":{"S":"a"},"v":{"N":"2"}}}
		{"Item":{"id":{"S":"a"},"v":{"N":"0"}},"ConditionExpression":"attribute_not_exists(id)"}
		{"Item":{"v":{"N":"1"}}}
		{"Item":{"id":{"S":"b"},"v":{"S":"text"}}}
		{"Item":{"id":{"S":"c"}},"ConditionExpression":"v <"}
		{"Item":{"id":{"S":"d"}},"Condition":"attribute_exists(id)"}
		{"Item":{"id":{"S":"e"}},"ExpressionAttributeNames":{"#v":"v"}}
		not JSON
		{"Item":{"id":{"S":"f"},"v":{"N":"3"}},"ConditionExpression":null}
	END
	run -0 sdk '.MaxWriteRequestUnits = 2000'
	jq -e --argjson asked "$(request)" --argjson bytes "$(stat -c %s "$IN/a.json")" '
		.BulkOperationStatus == "COMPLETED_WITH_ERRORS" and .ProcessedItemCount == 10 and .FailedItemCount == 6 and .FailureCode == null and
		.ProcessedInputBytes == $bytes and .TotalInputBytes == $bytes and .PerformanceTier == "STANDARD" and .MaxWriteRequestUnits == 2000 and
		.InputS3Configuration == $asked.InputS3Configuration + {InputCompressionType: "NONE"} and
		.OutputS3Configuration == $asked.OutputS3Configuration and .TableDetails[0].TableName == "things" and
		(.BulkOperationArn | test("^arn:aws:dynamodb:us-east-1:0{12}:bulk-operation/[0-9]{14}-[0-9a-f]{8}$")) and
		.BulkOperationUsage == [{TableName: "things", BulkPutBytes: 8192, Table: {BulkPutBytes: 4096},
			GlobalSecondaryIndexes: {"by-v": {BulkPutBytes: 4096}}}]' <<<"$output"
	assert_equal "$(manifest "$(jq -r .BulkOperationArn <<<"$output")" | jq -r '.status // .outputType' | xargs)" 'PROCESSED ERROR CONDITION_CHECK_FAILURE'
	run report errors
	assert_equal "$(jq .line <<<"$output" | xargs)" '4 5 6 7 8 9'
	assert_line --index 0 --partial 'the key id is missing'
	assert_line --index 1 --partial 'Type mismatch for Index Key'
	assert_line --index 2 --partial 'Invalid ConditionExpression'
	assert_equal "$(report condition-check-failures | jq -c '[.line, .ExistingItem.v.N]')" '[3,"2"]'
	assert_equal "$(ddb scan things | sort | xargs)" '{id:a,v:2} {id:f,v:3}'
	wait_for has_count 2 things --index by-v
	assert_equal "$(ddb tail things --from start --once | jq -r .eventName | sort | xargs)" 'INSERT INSERT MODIFY'
	ddb restore "$(ddb backup things)" --as copy
	has_count 2 copy
	has_event() { ddb events | grep -E "$1"; }
	has_event 'has completed: 10 records, 6 refused, 1 failed conditions'
	has_event 'table things: bulk put [-0-9a-f]+ has begun, by [A-Z0-9]+'
	jq -se 'any(tostring | test("StartBulkPutItems") and test("table/things"))' "$DDB_HOME"/log/audit*
}

# bats test_tags=long
@test "bulk put: Ion, compressed files and those of Windows are read; a cut file is not called processed" {
	begin
	records 3 | sed 's/$/\r/; 1s/^/\xef\xbb\xbf/' >"$IN/bom.json"
	records 6 | iconv -t utf-16 >"$IN/utf16.json"
	records 9 | gzip >"$IN/zipped.json.gz"
	ddb bulk things s3://files
	has_count 9 things
	ddb bulk things s3://files --json | jq -e '.ProcessedItemCount == 18'     # the first report is no input
	cat >"$IN/a.ion" <<-'END'
		$ion_1_0 {Item:{id:"1",n:5},ConditionExpression:"#n < :n",ExpressionAttributeNames:{'#n':"n"},ExpressionAttributeValues:{':n':5}}
		{ConditionExpression:"attribute_not_exists(id)",Item:{id:"2",n:0}}
		{Item:{id:"3"},Item:{id:"4"}}
	END
	run -10 ddb bulk things s3://files/a.ion
	assert_output --partial 'records processed: 3, of which rejected: 1'
	assert_equal "$(ddb scan things | jq -sc 'sort_by(.id) | map(.n)[:3]')" '[5,2,3]'
	records 5000 | gzip | head -c 9000 >"$IN/cut.gz"
	run -10 --separate-stderr ddb bulk things s3://files/cut.gz --json
	manifest "$(jq -r .BulkOperationArn <<<"$output")" | jq -se '.[0].status != "PROCESSED"'
	report errors | grep 'the rest of the file is left out'
}

refuses() { # JQ-FILTER TYPE PART-OF-MESSAGE
	run post StartBulkPutItems "$(request "$1")"
	assert_output --partial "#$2\""
	assert_output --partial "$3"
}

# bats test_tags=long
@test "bulk put: wrong requests are refused, and a token starts one only once" {
	local arn
	begin
	records 1 >"$IN/a"
	refuses '.TableName = "absent"' ResourceNotFoundException absent
	refuses '.InputS3Configuration.InputFormat = "CSV"' ValidationException "at 'inputS3Configuration.inputFormat'"
	refuses 'del(.InputS3Configuration)' ValidationException "at 'inputS3Configuration'"
	refuses 'del(.OutputS3Configuration.S3Bucket)' ValidationException "at 'outputS3Configuration.s3Bucket'"
	refuses '.OutputS3Configuration.S3BucketOwner = "me"' ValidationException "at 'outputS3Configuration.s3BucketOwner'"
	refuses '.OutputS3Configuration.OutputType = []' ValidationException 'greater than or equal to 1'
	refuses '.OutputS3Configuration.OutputType = ["ALL"]' ValidationException 'enum value set'
	refuses '.OutputS3Configuration += {S3SseAlgorithm: "AES256", S3SseKmsKeyId: "k"}' ValidationException S3SseKmsKeyId
	refuses '.MaxWriteRequestUnits = 1023' ValidationException 'greater than or equal to 1024'
	refuses '.PerformanceTier = "FAST"' ValidationException '[STANDARD, ACCELERATED]'
	assert_no_output ddb bulk --list --json
	arn=$(post StartBulkPutItems "$(request '.ClientToken = "t" | .MaxWriteRequestUnits = 1024')" | jq -r '.[].BulkOperationArn')
	ddb bulk "$arn"
	post StartBulkPutItems "$(request '.ClientToken = "t" | .MaxWriteRequestUnits = 1024')" | jq -e ".[].BulkOperationArn == \"$arn\""
	refuses '.ClientToken = "t"' IdempotentParameterMismatchException ClientToken
	run -2 ddb bulk --cancel "$arn"
	assert_output --partial 'has ended, and cannot be cancelled'
	run -1 ddb bulk "${arn%/*}/1-2"
	assert_output --partial 'Bulk operation not found'
	run post DescribeBulkOperation '{"BulkOperationArn":"arn:aws:dynamodb:us-east-1:000000000000:table/things"}'
	assert_output --partial 'Invalid BulkOperationArn'
	run -2 ddb bulk things s3://files --format csv
	run -2 ddb bulk things file.json
	run -2 ddb bulk things "$IN/a"
	assert_output --partial "for a local file use \`ddb load things $IN/a\`"
	run -2 ddb bulk things s3://files/a.csv.gz
	assert_output --partial '`ddb load things FILE` reads CSV'
	run -1 ddb bulk things 's3://files/*'
	assert_output --partial 'a prefix has no wildcards'
	echo '{"id":"plain"}' >"$IN/plain"
	run -10 ddb bulk things s3://files/plain
	assert_output --partial 'all records were rejected.  They were read as DynamoDB JSON'
}

fails_with() { # CODE URL [OPTION...]
	run -1 ddb bulk things "${@:2}"
	assert_output --partial "the bulk put has failed: $1: "
}

# bats test_tags=long
@test "bulk put: missing and oversized input fails before anything is written; the list has pages of 10" {
	begin
	records 1 | tee "$IN/big-0" >"$IN/sum-0"
	truncate -s $((5 * 2 ** 30 + 1)) "$IN/big-1"
	truncate -s 5G "$IN"/sum-{1..20}
	(cd "$IN" && mkdir many && seq -f many/%g 50001 | xargs truncate -s 1)
	fails_with InputObjectTooLarge s3://files/big
	fails_with SizeLimitExceeded s3://files/sum
	fails_with S3ObjectsCountLimitExceeded s3://files/many/
	rm -r "$IN/many"
	fails_with S3NoSuchBucket s3://absent
	ln -s "$DDB_HOME/archive" "$DDB_HOME/buckets/closed"
	fails_with S3AccessDenied s3://closed
	fails_with S3AccessDenied s3://files/big-0 --report s3://closed
	for _ in {1..5}; do
		fails_with ValidationException s3://files/nothing
	done
	has_count 0 things
	post ListBulkOperations '{}' | jq -e '(.BulkOperationsSummaryList | length) == 10 and .NextToken'
	ddb bulk --list --json | jq -se 'map(.BulkOperationArn) | length == 11 and . == (unique | reverse)'
}

# bats test_tags=long
@test "bulk put: it can be cancelled while it runs and while it waits; a table has one, a cluster 50" {
	local running waiting i
	need_npm @aws-sdk/client-dynamodb
	begin --archive-jobs 1
	records 200000 >"$IN/a"
	for i in {10..59}; do
		ddb create "table-$i" --key id
	done
	running=$(ddb bulk things s3://files --rate 1024 --no-wait)
	refuses . ResourceInUseException "$running"
	sdk '.TableName = "table-10"' cancel | jq -e '[.BulkOperationStatus, .FailureCode, .ProcessedItemCount] == ["CANCELLED", "RequestCancelled", 0]'
	for i in {10..58}; do
		waiting=$(ddb bulk "table-$i" s3://files --rate 1024 --no-wait)
	done
	refuses '.TableName = "table-59"' LimitExceededException 'Only 50 bulk puts'
	ddb bulk --cancel "$waiting"
	manifest "$waiting" | jq -e '.status == "NOT_PROCESSED"'
	wait_for described "$running" '.ProcessedItemCount > 0'
	ddb bulk --cancel "$running"
	described "$running" ".ProcessedItemCount == $(count things) and .ProcessedItemCount <= (.EndTime - .StartTime) * 1024 + 256"
	manifest "$running" | jq -e ".processedRanges == [{firstLine: 1, lastLine: $(count things)}]"
	run -1 ddb bulk "$running"
	assert_output --partial RequestCancelled
}

# bats test_tags=long
@test "bulk put: after kills of its worker, a node and the agent, and a split, each record is counted and reported once" {
	local arn
	expect_faults
	DDB_FAULT=bulk.step:kill:2 begin
	records 5000 | sed '0~100s/"id"/"other"/' >"$IN/a"
	ddb put things '[{"id":"1"},{"id":"4999"}]'
	arn=$(ddb bulk things s3://files --rate 1024 --no-wait)
	wait_for grep -q 'fault bulk.step' "$DDB_HOME/log/archive.log"
	start_again
	ddb split things
	kill -KILL "$(pid_of ddb-node a)"
	wait_for described "$arn" '.ProcessedItemCount > 2000'
	kill -KILL "$(pgrep -f "ddb-archive agent.* $DDB_HOME")"
	wait_for described "$arn" '.EndTime'
	described "$arn" '[.BulkOperationStatus, .ProcessedItemCount, .FailedItemCount] == ["COMPLETED_WITH_ERRORS", 5000, 50]'
	assert_equal "$(report errors | jq .line)" "$(seq 100 100 5000)"
	assert_equal "$(report condition-check-failures | jq .line | xargs)" '1 4999'
	assert_equal "$(manifest "$arn" | grep -c output-)" "$(find "$IN" -name 'output-*' | wc -l)"
	has_count 4950 things --consistent
	ddb events | grep 'was interrupted, and may repeat'
	ddb status 2>&1 | grep 'note: the latest loss .*was interrupted'
}

# bats test_tags=long
@test "bulk put: neither another host's job nor changed files are resumed, and a table that was made again is not written" {
	local arn
	begin
	records 200000 >"$IN/a"
	arn=$(ddb bulk things s3://files --rate 1024 --no-wait)
	wait_for described "$arn" '.ProcessedItemCount > 0'
	cluster_stop
	mkdir -p "$TEMP/other/run"
	cp "$DDB_HOME/cluster" "$TEMP/other"
	run -6 ddb-archive bulk --home "$TEMP/other" --repo "dir:$DDB_HOME/archive" --record "${arn##*/}"
	assert_output --partial 'another host is running it'
	records 1 >>"$IN/a"
	start_again
	run -1 ddb bulk "$arn"
	assert_output --partial ObjectModifiedInS3DuringImport
	arn=$(ddb bulk things s3://files --rate 1024 --no-wait)
	wait_for described "$arn" '.ProcessedItemCount > 0'
	ddb drop things --yes
	ddb create things --key id
	run -1 ddb bulk "$arn"
	assert_output --partial 'DynamoDBResourceNotFoundException: table things was deleted'
	has_count 0 things
}

# bats test_tags=long
@test "bulk put: it stops when its table becomes global, and the other region gets what it has written" {
	local arn
	begin --regions us-east-1,eu-west-1
	records 200000 >"$IN/a"
	arn=$(ddb bulk things s3://files --rate 1024 --no-wait)
	wait_for described "$arn" '.ProcessedItemCount > 0'
	ddb replica things add eu-west-1
	run -1 ddb bulk "$arn"
	assert_output --partial 'ResourceInUseException: table things has become a global table'
	wait_for has_count "$(count things --consistent)" things --region eu-west-1
	refuses . ValidationException 'is a global table'
}

# bats test_tags=long
@test "bulk put: a record waits for the transaction that has locked its item" {
	daemon_options ddb-node --lease 10s --lock 2s
	DDB_FAULT=tx.committed:EIO:1 begin
	ddb create other --key id
	echo '{"Item":{"id":{"S":"k"},"by":{"S":"bulk"}},"ConditionExpression":"attribute_exists(id)"}' >"$IN/a"
	run post TransactWriteItems "$(jq -nc '{TransactItems: [{Put: {TableName: ("things", "other"), Item: {id: {S: "k"}}}}]}')"
	assert_output --partial InternalServerError
	ddb bulk things s3://files
	assert_equal "$(ddb scan things --consistent | xargs)" '{by:bulk,id:k}'
}

# bats test_tags=long
@test "bulk put: a vector index follows, refuses what does not fit it, and rules out ACCELERATED" {
	begin
	post CreateTable '{"TableName":"vectors","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],"VectorIndexes":[{"IndexName":"near","Dimensions":2,
		"VectorAttribute":{"AttributeName":"v"},"DistanceFunction":"EUCLIDEAN","Projection":{"ProjectionType":"ALL"}}]}'
	wait_for active vectors
	printf '{Item:{id:"fits",v:[1,2]}}\n{Item:{id:"short",v:[1]}}\n' >"$IN/a.ion"
	refuses '.TableName = "vectors" | .PerformanceTier = "ACCELERATED"' ValidationException 'has a vector index'
	run -10 --separate-stderr ddb bulk vectors s3://files/a.ion --json
	jq -e '.BulkOperationUsage[0] | .BulkPutBytes == 1024 and .VectorIndexes == {near: {BulkPutVectorBytes: 1024}}' <<<"$output"
	report errors | jq -e '.line == 2 and (.errorMessage | test("Invalid size for parameter v"))'
	is_found() {
		post SearchVectors '{"TableName":"vectors","IndexName":"near","TopK":5,"SearchVector":[{"N":"0"},{"N":"0"}]}' | grep fits
	}
	wait_for is_found
}

# bats test_tags=long
@test "bulk put: a stored record is described and resumed as it was written, and pruned 90 days after its end" {
	local name bytes folder arn
	begin --format-level 10
	records 2000 | sed '2s/"id"/"other"/' >"$IN/a"
	folder=$DDB_HOME/archive/$(awk '$1 == "cluster" { print $2 }' "$DDB_HOME/cluster")/bulk
	while read -r name bytes; do
		base64 -d <<<"$bytes" | install -D /dev/stdin "$folder/$name"
	done < <(grep -v '^#' "$DDB_ROOT/t/golden/archive-bulk-v8.txt")
	arn=$(ddb bulk --list --json | jq -r .BulkOperationArn)
	described "$arn" '[.BulkOperationStatus, .ProcessedItemCount, .FailedItemCount, .MaxWriteRequestUnits, .InputS3Configuration.S3Bucket] ==
		["IN_PROGRESS", 768, 1, 1024, "files"]'
	ddb bulk --cancel "$arn" --json | jq -e '.ProcessedItemCount == 768 and .BulkOperationUsage[0].BulkPutBytes == (768 - 1) * 1024'
	manifest "$arn" | jq -se '.[0].processedRanges[0].lastLine == 768 and .[1].outputType == "ERROR"'
	own_clocks
	clock_set later +$((89 * 24))h
	TEST_CLOCK=later ddb-archive prune --trust-clock
	described "$arn" .EndTime
	clock_set later +$((91 * 24))h
	TEST_CLOCK=later ddb-archive prune
	described "$arn" .EndTime
	TEST_CLOCK=later ddb-archive prune --trust-clock
	assert_no_output search_with find "$DDB_HOME/archive" -path "$folder/*" -type f
}

# bats test_tags=long
@test "bulk put: files and reports on an S3 server" {
	local endpoint
	need_npm @aws-sdk/client-dynamodb
	s3_start
	endpoint=http://127.0.0.1:$(<"$S3/port")
	repo() { "$DDB_ROOT/build/rel/t/tools/repo" --endpoint "$endpoint" --path-style s3://test "$@"; }
	export HOME=$TEMP
	mkdir "$HOME/.aws"
	printf '[s3]\naws_access_key_id = %s\naws_secret_access_key = %s\n' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >"$HOME/.aws/credentials"
	{ records 1000 && echo wrong; } | gzip | repo put in/a.json.gz
	begin
	echo "archive s3://test/archive endpoint $endpoint profile s3 path-style" >>"$DDB_HOME/cluster"
	start_again
	sdk '.InputS3Configuration += {S3Bucket: "test", S3KeyPrefix: "in/"}' | jq -e '.FailureCode == "S3NoSuchBucket" and .ProcessedItemCount == 0'
	sdk '.InputS3Configuration += {S3Bucket: "test", S3KeyPrefix: "in/"} | .OutputS3Configuration += {S3Bucket: "test", S3KeyPrefix: "out/"}' |
		jq -e '[.BulkOperationStatus, .ProcessedItemCount, .FailedItemCount] == ["COMPLETED_WITH_ERRORS", 1001, 1]'
	has_count 1000 things
	s3_env
	repo get "$(repo list out/ | grep -o 'out/AWSDynamoDB/BulkOperation/.*/errors/.*')" | zcat | jq -e '.line == 1001'
}

# bats test_tags=long
@test "bulk put: an orderly restart repeats no record" {
	local arn
	expect_faults
	begin --replicas 1
	ddb recovery things on
	seq 6000 | sed 's/.*/{"Item":{"id":{"S":"&"}}}/' >"$IN/a"
	arn=$(ddb bulk things s3://files --rate 1024 --no-wait)
	wait_for ddb get things 300 --consistent
	start_again
	wait_for described "$arn" '.EndTime'
	ddb-archive push things
	assert_equal "$(ddb-archive cat things | wc -l)" 6000
	run -0 ddb events
	refute_output --partial 'was interrupted'
	run -0 -1 ddb status
	refute_output --partial 'latest loss'
}
