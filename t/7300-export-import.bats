#!/usr/bin/env bats
# ddb-archive export and import: with the archive and the buckets in directories, and on a real S3 server (t/tools/s3-server).
load bash/helpers
load bash/s3

setup_file() {
	cluster_start
	cluster=("$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" "$AWS_REGION")
	s3_start_unless_quick
	export AWS_ACCESS_KEY_ID=${cluster[0]} AWS_SECRET_ACCESS_KEY=${cluster[1]} AWS_REGION=${cluster[2]}
	export AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:$DDB_PORT
}

teardown_file() {
	s3_stop
	cluster_teardown
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
}

# on KIND: where `archive` keeps the archive, and which bucket `bucket` copies to $FILES.
on() {
	echo "on $1" >&2
	KIND=$1
	case $1 in
	dir)
		OPTIONS=()
		BUCKET=test-$BATS_TEST_NUMBER
		FILES=$DDB_HOME/buckets/$BUCKET
		;;
	s3)
		OPTIONS=(--repo "s3://test/archive/$BATS_TEST_NUMBER" --endpoint "http://127.0.0.1:$(<"$S3/port")" --path-style)
		BUCKET="test"
		FILES=$BATS_TEST_TMPDIR/bucket
		;;
	esac
	PREFIX=$BATS_TEST_NUMBER/files
}

# The key is that of the S3 server; the cluster is asked without one.
archive() ( # COMMAND [OPTION...]
	s3_env
	ddb-archive "$1" "${OPTIONS[@]}" "${@:2}"
)

repo() (
	s3_env
	"$DDB_ROOT/build/rel/t/tools/repo" "${OPTIONS[@]:2}" s3://test "$@"
)

fetch() {
	local name
	[ "$KIND" = s3 ] || return 0
	repo list "$PREFIX/" | while read -r _ name; do
		mkdir -p "$FILES/$(dirname "$name")"
		repo get "$name" >"$FILES/$name"
	done
}

read_export() {
	fetch
	"$DDB_ROOT/t/tools/read-export" "$FILES" "$@"
}

# Items with all types.
items() {
	cat <<-'END'
		{"b":{"B":"AAEC/w=="},"bs":{"BS":["AA==","AQ=="]},"empty":{"S":""},"id":{"S":"a"},"n":{"N":"12345678901234567890123456789012345678"},"none":{"B":""}}
		{"id":{"S":"b"},"l":{"L":[{"NULL":true},{"BOOL":false},{"BOOL":true},{"M":{}},{"L":[]}]},"n":{"N":"-0.5"},"ns":{"NS":["-3","0.25","600"]}}
		{"a b":{"S":"\"q\\ \u0001 \n'é€😀"},"id":{"S":"b"},"m":{"M":{"$1":{"S":"x"},"null":{"M":{"ss":{"SS":["","x","é"]}}}}},"n":{"N":"0"}}
	END
}

make_table() { # NAME
	ddb create "$1" --key id:S --sort n:N
	items | ddb put "$1" - --typed
}

@test "export: the files are as DynamoDB's documentation describes them" {
	make_table full
	for kind in $KINDS; do
		on $kind
		run -0 --separate-stderr archive export full --bucket "$BUCKET" --prefix "$PREFIX"
		assert_empty "$stderr"
		assert_regex "$output" "^$PREFIX/AWSDynamoDB/[0-9]{14}-[0-9a-f]{8}/manifest-summary.json\$"
		manifest=$output
		run -0 read_export "$manifest"
		assert_equal "$output" "$(items | sed 's/.*/{"Item":&}/' | LC_ALL=C sort)"
		run -0 read_export "$manifest" summary
		id=$(basename "$(dirname "$manifest")")
		jq -e --arg id "$id" --arg bucket "$BUCKET" --arg prefix "$PREFIX" --argjson table "$(post DescribeTable '{"TableName":"full"}')" '
			.exportArn == $table.Table.TableArn + "/export/" + $id and .tableArn == $table.Table.TableArn and
			.tableId == $table.Table.TableId and .s3Bucket == $bucket and .s3Prefix == $prefix and .itemCount == 3 and
			.outputFormat == "DYNAMODB_JSON" and .exportType == "FULL_EXPORT" and
			([.startTime, .exportTime, .endTime] | all(test("^2[0-9-]{9}T[0-9:]{8}[.][0-9]{3}Z$")) and sort == .)' <<<"$output"
	done
}

@test "export: as the table was at an earlier time, in Ion" {
	make_table earlier
	on dir
	archive push earlier
	time=$(date +%s.%N)
	time=${time%???}
	ddb del earlier a 12345678901234567890123456789012345678
	run -0 archive export earlier --bucket "$BUCKET" --to-time "$time" --format ION
	run -0 read_export "$output"
	assert_output - <<-'END'
		$ion_1_0 {Item:{'a b':"\"q\\ \x01 \n'é€😀",id:"b",m:{'$1':"x",'null':{ss:$dynamodb_SS::["","x","é"]}},n:0.}}
		$ion_1_0 {Item:{b:{{AAEC/w==}},bs:$dynamodb_BS::[{{AA==}},{{AQ==}}],empty:"",id:"a",n:12345678901234567890123456789012345678.,none:{{}}}}
		$ion_1_0 {Item:{id:"b",l:[null,false,true,{},[]],n:-0.5,ns:$dynamodb_NS::[-3.,0.25,6d2]}}
	END
}

exported() { # ARN: its manifest
	post DescribeExport "{\"ExportArn\":\"$1\"}" | jq -re '.ExportDescription | select(.ExportStatus == "COMPLETED") | .ExportManifest'
}

filtered() { # MEMBERS VALUES: export what these expressions say, and print it
	local arn
	arn=$(post ExportTableToPointInTime "{\"TableArn\":\"$table\",\"S3Bucket\":\"$BUCKET\",\"FilterSpecification\":
		{$1,\"ExpressionAttributeValues\":{$2}}}" | jq -r .ExportDescription.ExportArn)
	wait_for exported "$arn"
	read_export "$(exported "$arn")"
}

@test "export: only what a filter asks for" {
	make_table filtered
	on dir
	ddb recovery filtered on
	table=$(post DescribeTable '{"TableName":"filtered"}' | jq -r .Table.TableArn)
	run -0 filtered '"KeyConditionExpression":"id = :id AND n < :n","ProjectionExpression":"id, ns"' '":id":{"S":"b"},":n":{"N":"0"}'
	assert_output '{"Item":{"id":{"S":"b"},"ns":{"NS":["-3","0.25","600"]}}}'
	run -0 filtered '"FilterExpression":"attribute_exists(m) OR id = :id","ProjectionExpression":"n"' '":id":{"S":"a"}'
	assert_output - <<-'END'
		{"Item":{"n":{"N":"0"}}}
		{"Item":{"n":{"N":"12345678901234567890123456789012345678"}}}
	END
}

@test "export: what has changed between two times" {
	local begin from
	ddb create changes --key id
	printf '%s\n' '{"id":"same","v":1}' '{"id":"new","v":1}' '{"id":"gone","v":1}' '{"id":"touched","v":1}' | ddb put changes -
	on dir
	archive push changes
	from=$(date +%s.%6N)
	begin=${from/./}
	printf '%s\n' '{"id":"new","v":2}' '{"id":"came","v":1}' '{"id":"went","v":1}' '{"id":"touched","v":1}' | ddb put changes -
	ddb put changes '{"id":"new","v":3}'
	ddb del changes gone
	ddb del changes went
	run -0 archive export changes --bucket "$BUCKET" --incremental-from "$from"
	manifest=$output
	run -0 read_export "$manifest"
	jq -e --argjson from "$begin" --argjson to "$(date +%s%6N)" '.Metadata.WriteTimestampMicros.N | tonumber | . > $from and . < $to' <<<"$output"
	assert_equal "$(jq -c 'del(.Metadata)' <<<"$output" | sort)" "$(sort <<-'END'
		{"Keys":{"id":{"S":"came"}},"NewImage":{"id":{"S":"came"},"v":{"N":"1"}}}
		{"Keys":{"id":{"S":"gone"}},"OldImage":{"id":{"S":"gone"},"v":{"N":"1"}}}
		{"Keys":{"id":{"S":"new"}},"OldImage":{"id":{"S":"new"},"v":{"N":"1"}},"NewImage":{"id":{"S":"new"},"v":{"N":"3"}}}
	END
	)"
	run -0 read_export "$manifest" summary
	jq -e '.exportType == "INCREMENTAL_EXPORT" and .outputView == "NEW_AND_OLD_IMAGES" and .exportFromTime < .exportToTime and
		.itemCount == 3' <<<"$output"
	run -0 archive export changes --bucket "$BUCKET" --incremental-from "$from" --view NEW_IMAGE --format ION
	run -0 read_export "$output"
	assert_equal "$(sed -E 's/Micros:[0-9]+([.]|d[0-9])/Micros:T/' <<<"$output" | sort)" "$(sort <<-'END'
		$ion_1_0 {Record:{Metadata:{WriteTimestampMicros:T},Keys:{id:"came"},NewImage:{id:"came",v:1.}}}
		$ion_1_0 {Record:{Metadata:{WriteTimestampMicros:T},Keys:{id:"gone"}}}
		$ion_1_0 {Record:{Metadata:{WriteTimestampMicros:T},Keys:{id:"new"},NewImage:{id:"new",v:3.}}}
	END
	)"
	run -8 archive export changes --bucket "$BUCKET" --incremental-from 2000-01-01
}

# bats test_tags=long
@test "export: a bucket that does not exist, a table that does not, and a time to come fail, and the record says why" {
	[ "${S3_SERVER:-}" != seaweedfs ] || skip "it refuses who writes to a bucket that does not exist"
	make_table fails
	on s3
	run -1 archive export fails --bucket nothing-here --record no-bucket
	assert_output --partial NoSuchBucket
	run -1 archive export --record no-bucket
	assert_output --partial NoSuchBucket
	run -1 archive export no-table --bucket test
	run -8 archive export fails --bucket test --to-time 2999-01-01
	run -2 archive export fails --bucket test --to-time yesterday
	run -2 archive export fails
	run -1 archive export --record nothing
	assert_output --partial 'there is no export nothing'
}

# describe NAME [INDEX]: a description of a table with the key id (S), n (N), for --table.
describe() {
	jq -n --arg name "$1" --arg index "${2:-}" '{TableName: $name, BillingMode: "PAY_PER_REQUEST",
		KeySchema: [{AttributeName: "id", KeyType: "HASH"}, {AttributeName: "n", KeyType: "RANGE"}],
		AttributeDefinitions: [{AttributeName: "id", AttributeType: "S"}, {AttributeName: "n", AttributeType: "N"}]} +
		if $index == "" then {} else {GlobalSecondaryIndexes: [{IndexName: $index, Projection: {ProjectionType: "ALL"},
			KeySchema: [{AttributeName: $index, KeyType: "HASH"}]}]} end |
		if $index == "" then . else .AttributeDefinitions += [{AttributeName: $index, AttributeType: "N"}] end' >"$BATS_TEST_TMPDIR/$1.json"
	echo "$BATS_TEST_TMPDIR/$1.json"
}

# store NAME: what stdin has, as a file of the bucket.
store() {
	if [ "$KIND" = s3 ]; then
		repo put "$PREFIX/$1"
	else
		mkdir -p "$FILES/$PREFIX"
		cat >"$FILES/$PREFIX/$1"
	fi
}

import() { # TABLE [OPTION...]
	archive import --bucket "$BUCKET" --prefix "$PREFIX/" --table "$(describe "$1")" "${@:2}"
}

@test "import: what was exported comes back as it was, in either format" {
	make_table source
	for kind in $KINDS; do
		on $kind
		for format in DYNAMODB_JSON ION; do
			run -0 archive export source --bucket "$BUCKET" --prefix "$PREFIX/$format" --format $format
			run -0 --separate-stderr archive import --bucket "$BUCKET" --prefix "$PREFIX/$format/" --format $format --table "$(describe "$kind-$format")"
			assert_empty "$output$stderr"
			assert_equal "$(ddb scan "$kind-$format" --typed | jq -cS . | sort)" "$(items | jq -cS . | sort)"
		done
	done
}

@test "import: an export with a changed or missing file is refused, also in another place, until its manifest is deleted" {
	local data
	on dir
	make_table summed
	run -0 archive export summed --bucket "$BUCKET"
	mkdir -p "$FILES/${PREFIX%/*}"
	mv "$FILES/${output%/*}" "$FILES/$PREFIX"
	data=$(find "$FILES/$PREFIX/data" -type f | head -n 1)
	mv "$data" "$FILES/$PREFIX/data/renamed"
	run -1 import unsummed
	assert_output --partial "${data##*/} is missing"
	gzip </dev/null | cat "$FILES/$PREFIX/data/renamed" - >"$data"
	run -1 import unsummed
	assert_output --partial "${data##*/} does not have the MD5"
	: >"$data"
	run -1 import unsummed
	assert_output --partial "${data##*/} does not have the MD5"
	echo >>"$FILES/$PREFIX/manifest-files.json"
	run -1 import unsummed
	assert_output --partial 'manifest-files.json does not have the MD5'
	run -1 ddb desc unsummed
	rm "$FILES/$PREFIX/manifest-files.json"
	import unsummed
}

@test "import: rows of CSV, whose attributes are strings but for keys; of equal keys the last counts" {
	on "${KINDS##* }"                                # a bucket, but in the quick check
	printf '\xef\xbb\xbfid,n,year,by-year,note\r\na,1,1999,1999,"x, ""y""\r\nz"\r\n\r\na,1.0,2000,2000,\r\nb,-2,,,é' | store 1.csv
	printf 'id,n,note\nb,-2,last' | gzip | store 2.csv.gz
	printf 'id,n\nc,3\n' | iconv -t utf-16 | zstd | store 3.csv.zst
	run -0 archive import --bucket "$BUCKET" --prefix "$PREFIX" --format CSV --table "$(describe csv by-year)" --compression GZIP
	run -0 ddb scan csv --typed
	assert_equal "$(sort <<<"$output")" "$(sort <<-'END'
		{"by-year":{"N":"2000"},"id":{"S":"a"},"n":{"N":"1"},"year":{"S":"2000"}}
		{"id":{"S":"b"},"n":{"N":"-2"},"note":{"S":"last"}}
		{"id":{"S":"c"},"n":{"N":"3"}}
	END
	)"
	wait_for eval '[ "$(ddb query csv 2000 --index by-year | wc -l)" -eq 1 ]'
	printf 'id;n\na;1\nb;1\n' | store 4.csv
	run -10 import semicolons --format CSV
	assert_line --partial '/4.csv, line 1: the header does not name the key id; perhaps it has another delimiter'
	assert_line --partial ' 1 of 6 items were refused'
	PREFIX=$PREFIX/more
	printf 'a;1;x\nid;2;n\n' | store rows
	run -0 import headers --format CSV --delimiter ';' --header id,n,c
	run -0 ddb scan headers
	assert_equal "$(sort <<<"$output")" $'{"c":"n","id":"id","n":2}\n{"c":"x","id":"a","n":1}'
}

@test "import: items that no table can have are told with their line, and the others are there" {
	local long
	on dir
	long=$(head -c 2049 /dev/zero | tr '\0' x)
	store 1.json <<-END
		{"Item":{"id":{"S":"a"},"n":{"N":"1"}}}
		{"Item":{"id":{"S":"a"}}}
		{"Item":{"id":{"N":"1"},"n":{"N":"1"}}}
		{"Item":{"id":{"S":""},"n":{"N":"1"}}}

		{"Item":{"id":{"S":"$long"},"n":{"N":"1"}}}
		{"Item":{"id":{"S":"b"},"n":{"N":"1"}}
		{"id":{"S":"b"},"n":{"N":"1"}}
		{"Item":{"id":{"S":"c"},"n":{"N":"1"},"by":{"S":"x"}}}
		{"Item":{"id":{"S":"c"},"n":{"N":"x"}}}
		{"Item":{"id":{"S":"d"},"n":{"N":"1"}}}
	END
	printf 'no gzip' | gzip | head -c 20 | store 2.json.gz
	run -10 archive import --bucket "$BUCKET" --prefix "$PREFIX" --record bad --table "$(describe bad by)"
	assert_output - <<-END
		ddb-archive: $PREFIX/1.json, line 2: the key n is missing
		ddb-archive: $PREFIX/1.json, line 3: the key id has another type
		ddb-archive: $PREFIX/1.json, line 4: the key id is empty
		ddb-archive: $PREFIX/1.json, line 6: the key id is too long
		ddb-archive: $PREFIX/1.json, line 7: unexpected end
		ddb-archive: $PREFIX/1.json, line 8: an object whose only member is Item is needed, as {"Item":{"id":{"S":"1"}}}
		ddb-archive: $PREFIX/1.json, line 9: One or more parameter values were invalid: Type mismatch for Index Key by Expected: N Actual: S IndexName: by
		ddb-archive: $PREFIX/1.json, line 10: The parameter cannot be converted to a numeric value: x
		ddb-archive: $PREFIX/2.json.gz, line 1: the gzip data is cut off
		ddb-archive: 9 of 11 items were refused; the first: $PREFIX/1.json, line 2: the key n is missing
	END
	run -0 ddb scan bad
	assert_equal "$(sort <<<"$output")" $'{"id":"a","n":1}\n{"id":"d","n":1}'
	run -1 archive import --record bad
	assert_output --partial '9 of 11 items were refused'
}

# bats test_tags=long
@test "import: without a bucket, without files or over a table that exists nothing is made" {
	[ "${S3_SERVER:-}" != seaweedfs ] || skip "it refuses who writes to a bucket that does not exist"
	ddb create exists --key id
	on s3
	run -1 archive import --bucket nothing-here --table "$(describe nothing)"
	assert_output --partial NoSuchBucket
	run -1 import nothing
	assert_output --partial 'the bucket has no files whose names begin with'
	on dir
	run -1 import nothing
	assert_output --partial 'No such file or directory'
	run -1 ddb desc nothing
	store x <<<'{"Item":{"id":{"S":"a"},"n":{"N":"1"}}}'
	run -1 import exists
	assert_output --partial 'Table already exists'
	run -0 ddb scan exists
	assert_output ''
	run -2 archive import --bucket "$BUCKET" --table /dev/null
}

@test "import: from a directory, with a folder _tmp, and with the manifests of an export at the top" {
	on dir
	PREFIX=x/_tmp store y <<<'{"Item":{"id":{"S":"deep"},"n":{"N":"1"}}}'
	PREFIX=_tmp store y <<<'{"Item":{"id":{"S":"top"},"n":{"N":"1"}}}'
	PREFIX=_tmp store 0123456789abcdef <<<'what a killed export has left'
	PREFIX=. store manifest-summary.md5 <<<'1B2M2Y8AsgTpgAmY7PhCfg=='
	run -0 archive import --bucket "$BUCKET" --table "$(describe temporary)"
	assert_equal "$(ddb scan temporary | jq -r .id | sort | xargs)" 'deep top'
}

@test "import: an archive in a directory is closed, too, if it lies in a bucket" {
	on dir
	mkdir -p "$FILES"
	run -5 archive import --repo "dir:$FILES/../$BUCKET/kept" --bucket "$BUCKET" --prefix kept/ --table "$(describe closed)"
	assert_output --partial 'the cluster keeps its archive under this prefix'
}

# repo.link is hit once for each object that is written to the archive or the bucket.
# bats test_tags=long
@test "export: killed at any step and started again, it writes the same" {
	local n
	make_table kill
	on dir
	for n in 1 2 3 4 9 13 16; do
		DDB_FAULT=repo.link:kill:$n run -137 archive export kill --bucket "$BUCKET" --record "kill-$n"
		run -0 archive export kill --bucket "$BUCKET" --record "kill-$n"
		assert_output "AWSDynamoDB/kill-$n/manifest-summary.json"
		run -0 read_export "$output"
		assert_equal "$output" "$(items | sed 's/.*/{"Item":&}/' | LC_ALL=C sort)"
	done
}

# Each key occurs three times, and the third item wins.  The cluster's agent also resumes the killed import.
# bats test_tags=long
@test "import: killed at any step and started again, it makes the same table" {
	local fault
	on dir
	python3 -c '
for v in range(3):
    for i in range(1000):
        print("{\"Item\":{\"id\":{\"S\":\"%d\"},\"n\":{\"N\":\"0\"},\"v\":{\"N\":\"%d\"},\"x\":{\"S\":\"%s\"}}}" % (i, v, "x" * 6000))' | store big.json
	for fault in import.item:kill:1 import.item:kill:1900 import.item:kill:300 repo.link:kill:1; do
		DDB_FAULT=$fault run -0 -6 -137 archive import --bucket "$BUCKET" --prefix "$PREFIX" --table "$(describe killed)" --record killed
	done
	run -0 awscli dynamodb describe-import --import-arn arn:aws:dynamodb:us-east-1:000000000000:table/killed/import/killed
	jq -e '.ImportTableDescription | .ProcessedItemCount >= 1000 and .ErrorCount == 0' <<<"$output"
	wait_for archive import --record killed
	run -0 ddb scan killed
	assert_equal "$(jq -s 'length, (map(.v) | add)' <<<"$output" | tr '\n' ' ')" '1000 2000 '
	run -0 ddb call DescribeImport '{"ImportArn":"arn:aws:dynamodb:us-east-1:000000000000:table/killed/import/killed"}'
	assert_equal "$(jq .ImportTableDescription.ProcessedSizeBytes <<<"$output")" "$(wc -c <"$FILES/$PREFIX/big.json")"
}

@test "ddb export, ddb import: a table goes to a bucket and comes back, and both are listed" {
	local url
	make_table there
	run -2 ddb export there s3://trip
	assert_output --partial 'ddb recovery there on'
	ddb recovery there on
	url=$(ddb export there s3://trip/a/b)
	assert_regex "$url" '^s3://trip/a/b/AWSDynamoDB/[0-9a-f-]+/manifest-summary.json$'
	run -0 ddb import back "$url" --key id --sort n:N
	assert_output --partial 'items imported: 3'
	assert_equal "$(ddb scan back --typed | jq -cS . | sort)" "$(items | jq -cS . | sort)"
	run -0 ddb import --list back
	assert_line --regexp '^back +COMPLETED +arn:.*:table/back/import/'
	assert_equal "$(ddb export "$(ddb export --list there --json | jq -r .ExportArn)" --json | jq -c '[.ItemCount, .S3Prefix]')" '[3,"a/b"]'
	run -1 ddb import back "$url" --key id
	assert_output --partial 'an import creates a new table'
}

# count_jobs OPERATION TABLE: how many it lists by the ARN of that table.
count_jobs() {
	ddb call "$1" "{\"TableArn\":\"arn:aws:dynamodb:$AWS_REGION:000000000000:table/$2\"}" | jq '.ExportSummaries // .ImportSummaryList | length'
}

@test "ListExports: the ARN of a deleted table has no exports, also when its name is used again; ListImports still has the import" {
	local url arn
	make_table gone
	ddb recovery gone on
	url=$(ddb export gone s3://trip/gone)
	ddb import gone-too "$url" --key id --sort n:N
	assert_equal "$(count_jobs ListExports gone)" 1
	ddb drop gone --yes
	ddb drop gone-too --yes
	assert_equal "$(count_jobs ListExports gone) $(count_jobs ListImports gone-too)" '0 1'
	ddb create gone --key id
	assert_equal "$(count_jobs ListExports gone)" 0
	arn=$(ddb export --list gone --json | jq -er .ExportArn)
	assert_equal "$(ddb export "$arn" --json | jq .ItemCount)" 3
}

@test "ListImports: the import of a command is listed under its table" {
	on dir
	store 1.json <<<'{"Item":{"id":{"S":"1"},"n":{"N":"1"}}}'
	ddb-archive import --bucket "$BUCKET" --prefix "$PREFIX" --table "$(describe commanded)"
	assert_equal "$(count_jobs ListImports commanded)" 1
}

@test "import: ProcessedSizeBytes counts the bytes of the files after decompression" {
	on dir
	seq -f '{"Item":{"id":{"S":"%g"},"n":{"N":"0"}}}' 2000 >"$BATS_TEST_TMPDIR/items"
	store 1.json <"$BATS_TEST_TMPDIR/items"
	gzip <"$BATS_TEST_TMPDIR/items" | store 2.json.gz
	zstd <"$BATS_TEST_TMPDIR/items" | store 3.json.zst
	run -0 --separate-stderr ddb import sized "s3://$BUCKET/$PREFIX" --key id --sort n:N --json
	assert_equal "$(jq .ProcessedSizeBytes <<<"$output")" $((3 * $(wc -c <"$BATS_TEST_TMPDIR/items")))
}

@test "ddb import: the name tells the format, and a failure is told with its reason" {
	on dir
	printf 'id\tn\na\t1\n\t2\n' | store rows.tsv
	run -10 ddb import tabs "s3://$BUCKET/$PREFIX/rows.tsv" --key id --global by-n=n:N
	assert_output --partial 'ItemValidationError: 1 of 2 items were refused'
	assert_equal "$(ddb scan tabs)" '{"id":"a","n":1}'
	run -1 ddb import nowhere s3://nowhere --key id
	assert_output --partial S3NoSuchBucket
	run -1 ddb import nowhere "s3://$BUCKET//$(printf 'é%.0s' {1..200})" --key id
	assert_output --partial 'the import has failed: S3'
	run -1 ddb desc nowhere
}

@test "ddb export, ddb import: local files go through dump and load, and wrong arguments are refused" {
	make_table local
	ddb export local >"$BATS_TEST_TMPDIR/file"
	ddb import local-2 "$BATS_TEST_TMPDIR/file"
	assert_equal "$(ddb scan local-2 | wc -l)" 3
	ddb export local "$BATS_TEST_TMPDIR"
	cmp "$BATS_TEST_TMPDIR/local.jsonl" "$BATS_TEST_TMPDIR/file"
	printf 'id,v\n1,x\n' >"$BATS_TEST_TMPDIR/rows.csv"
	ddb import local-3 "$BATS_TEST_TMPDIR/rows.csv" --key id:N
	assert_equal "$(ddb scan local-3)" '{"id":1,"v":"x"}'
	run -2 ddb import new s3://bucket/prefix
	assert_output --partial 'key is missing'
	run -2 ddb import s3://bucket/prefix new --key id
	run -2 ddb export local s3://
	run -2 ddb export local s3://bucket --format csv
	run -2 ddb export local s3://bucket --incremental-from yesterday
}
