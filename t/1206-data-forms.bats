#!/usr/bin/env bats
# load and put take items in the forms in which people have them, and say where they stopped.
# The server (t/fakes/endpoint) answers from a script and writes down what it was asked.  t/unit/ddb/data/ddb_input.c has the forms in detail.
load bash/helpers

TABLE='{"Table":{"TableName":"t","TableStatus":"ACTIVE","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}}'
ITEMS='[{"active":{"BOOL":true},"id":{"S":"1"},"name":{"S":"Zoë"},"score":{"N":"12.5"}},{"active":{"BOOL":false},"id":{"S":"2"},"name":{"S":"Bob \"Bo\" Lee"},"score":{"N":"12345678901234567890123456789012345678"}}]'

setup() {
	endpoint_start
	cd "$TEMP" || return 1
}

teardown() {
	endpoint_stop
	cd /
	temp_remove
}

written() { # what the last request wrote
	jq -cSs '.[-1].body | fromjson | .RequestItems.t | map(.PutRequest.Item)' "$TEMP/seen"
}

count() {
	jq -s length "$TEMP/seen"
}

is_seen() { # N
	[ "$(count)" -ge "$1" ]
}

@test "forms: the same items are the same from every file" {
	jq -c '.[]' <<<"$ITEMS" >typed.jsonl
	jq -c '{Items: ., Count: 2, ScannedCount: 2, ConsumedCapacity: null}' <<<"$ITEMS" | jq . >scan.json
	jq '{other: map({PutRequest: {Item: .}})}' <<<"$ITEMS" >batch.json
	jq -c '.[] | {Item: .}' <<<"$ITEMS" | gzip >export.json.gz
	zstd -q typed.jsonl
	cat >plain.json <<-'J'
		[
		  {"id": "1", "name": "Zoë", "score": 12.50, "active": true},
		  {"id": "2", "name": "Bob \"Bo\" Lee", "score": 12345678901234567890123456789012345678, "active": false}
		]
	J
	iconv -f utf-8 -t utf-16 plain.json >utf16.json
	iconv -f utf-8 -t cp1252 plain.json >cp1252.json
	printf 'Our people;;;\r\nID;name;score:N;active:BOOL\r\n1;Zoë;12.5;TRUE\r\n\r\n2;"Bob ""Bo"" Lee";12345678901234567890123456789012345678;false\r\n' >people.csv
	printf 'id\tname\tscore:N\tactive:BOOL\n1\tZoë\t12.5\ttrue\n2\tBob "Bo" Lee\t12345678901234567890123456789012345678\tfalse\n' >people.tsv
	for file in typed.jsonl typed.jsonl.zst scan.json batch.json export.json.gz plain.json utf16.json people.csv people.tsv; do
		answers "200 $TABLE" '200 {}'
		run -0 ddb load t "$file"
		assert_output ""
		assert_equal "$file $(written)" "$file $ITEMS"
	done
	answers "200 $TABLE" '200 {}'
	run -10 ddb load t cp1252.json
	assert_line --regexp '^ddb: t: cp1252.json: line 2: .*Windows-1252: --encoding cp1252 reads it$'
	answers "200 $TABLE" '200 {}'
	ddb load t cp1252.json --encoding cp1252
	assert_equal "$(written)" "$ITEMS"
}

@test "forms: put reads them, too, and asks for the table's key only if it must" {
	answers '200 {}'
	jq -c '{Items: .}' <<<"$ITEMS" | ddb put t
	assert_equal "$(jq -cSs 'map(.body | fromjson.Item)' seen)" "$ITEMS"
	answers "200 $TABLE" '200 {}'
	printf 'name,ID\nZoë,1\n' | ddb put t
	assert_equal "$(jq -cSs '.[-1].body | fromjson.Item' seen)" '{"id":{"S":"1"},"name":{"S":"Zoë"}}'
	answers "200 $TABLE"
	run -2 ddb put t <<<$'name,size\nZoë,1'
	assert_output --partial 'ddb: t: standard input: line 1: neither JSON nor a header row with the primary key of t, id (S)'
}

# bats test_tags=long
@test "forms: what is no text of items is named" {
	answers "200 $TABLE"
	printf 'PK\003\004xxxxxxxxxxxxxxxx' >book.xlsx
	run -9 ddb load t book.xlsx
	assert_output --partial 'book.xlsx: near line 1: this is an Excel workbook'
	answers "200 $TABLE"
	run -2 ddb load t <<<$'name\nZoë\nBob'
	assert_output --partial 'standard input: line 1: neither JSON nor a header row with the primary key of t, id (S)'
	for i in $(seq 9999); do echo "{\"id\":\"$i\"}"; done | gzip | head -c 9999 >cut.gz
	answers "200 $TABLE" '200 {}'
	run -9 ddb load t cut.gz
	assert_output --partial 'the gzip data is cut off'
	assert_output --regexp 'stopped near line [0-9]+; --from [0-9]+ resumes the load'
	zcat cut.gz 2>/dev/null | zstd | head -c 1500 >cut.zst
	answers "200 $TABLE" '200 {}'
	run -9 ddb load t cut.zst
	assert_output --partial 'the zstd data is cut off'
	run -2 ddb load t book.xlsx --encoding none
	assert_output --partial 'iconv -l'
}

@test "forms: what was left out or had to be decided is told" {
	answers "200 $TABLE" '200 {}'
	run -0 ddb load t <<<$';id;n:N\n0;a;3.400\n1;b;0,5'
	assert_line --partial 'the first column has no name and contains row numbers, so it is skipped'
	assert_line --partial 'numbers like 1.200 were read as 1200, since others have a decimal comma'
	assert_equal "$(written)" '[{"id":{"S":"a"},"n":{"N":"3400"}},{"id":{"S":"b"},"n":{"N":"0.5"}}]'
	answers "200 $TABLE" '200 {}'
	run -0 ddb load t --decimal-point <<<$'id;n:N\na;3.400'
	assert_output ''
	assert_equal "$(written)" '[{"id":{"S":"a"},"n":{"N":"3.4"}}]'
	run -2 ddb load t --decimal-point --decimal-comma </dev/null
}

@test "forms: items that PutItem refuses, and that an earlier import has stored, can be dumped and read" {
	item=$(jq -cn '{"": {N: "1"}, deep: (reduce range(32) as $_ ({S: "x"}; {L: [.]})), id: {S: "a"}}')
	answers "200 $TABLE" "200 {\"Items\":[$item]}"
	run -0 ddb dump t --no-schema
	assert_output "$item"
	answers "200 $TABLE" "200 {\"Item\":$item}"
	run -0 ddb get t a --typed
	assert_output "$item"
}

@test "forms: refused rows can be mended and loaded, for their header is there" {
	answers "200 $TABLE" '200 {}'
	run -10 ddb load t --rejects bad.csv <<<$'id,n:N\n1,x\n2,2\n,3'
	assert_line 'ddb: t: standard input: line 2: column n: "x" is not a number'
	assert_line 'ddb: t: standard input: line 4: no key attribute id (S)'
	assert_equal "$(<bad.csv)" $'id,n:N\n1,x\n,3'
}

@test "forms: items of one file that have the same key are counted" {
	answers "200 $TABLE" '200 {}'
	run -0 ddb load t <<<$'{"id":"1"}\n{"id":"2"}\n{"id":"1"}'
	assert_output 'ddb: t: 1 items of standard input had duplicate keys, and overwrote other items of this load'
}

@test "forms: an interrupted load says where to go on, and does" {
	answers "200 $TABLE" '200 {}'
	mkfifo fifo
	ddb load t fifo 2>err 3>&- &
	pid=$!
	exec 7>fifo
	{
		echo id
		seq 30
	} >&7
	wait_for is_seen 3
	kill -TERM "$pid"
	refute -143 wait "$pid"
	exec 7>&-
	wait_for grep -q from err
	run -0 cat err
	assert_output 'ddb: t: interrupted: 30 items written, 0 lines rejected; --from 32 resumes the load'
	answers "200 $TABLE" '200 {}'
	{
		echo id
		seq 32
	} | ddb load t --from 32
	assert_equal "$(written)" '[{"id":{"S":"31"}},{"id":{"S":"32"}}]'
	answers "200 $TABLE"
	run -0 ddb load t --from 99 <<<$'id\n1'
	assert_output 'ddb: t: standard input has no items from line 99 on'
}
