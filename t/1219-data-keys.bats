#!/usr/bin/env bats
# ddb get --stdin and ddb del --stdin.
# shellcheck disable=SC2154
load bash/helpers
shared_cluster

setup_file() {
	cluster_start --any-key --replicas 1
}

setup() {
	T=tab$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return 1
}

numbered() { # COUNT
	ddb create "$T" --key id
	seq "$1" | sed 's/.*/{"id":"&","n":&}/' | ddb load "$T"
}

piped() { # TEXT COMMAND [OPTION...]
	printf %b "$1" | ddb "$2" "$T" --stdin "${@:3}"
}

left() { # IDS
	assert_equal "$(ddb scan "$T" | jq -r .id | sort -n | xargs)" "$1"
}

@test "keys: each form that ddb prints names the same items, with binary keys and 38 digits" {
	local n=1234567890123456789012345678901234567
	ddb create "$T" --key b:B --sort n:N --local by-g=g
	printf '{"b":{"B":"+/8="},"g":{"S":"%s"},"n":{"N":"%s"}}\n' go "${n}1" stay "${n}2" go -0.5 >items
	for form in --consistent --typed --csv --csv=typed --csv=raw --tsv; do
		ddb load "$T" items
		ddb query "$T" +/8= go --index by-g "$form" | ddb del "$T" --stdin
		assert_equal "$(ddb scan "$T" --typed)" "$(grep stay items)"
	done
	printf '{"b":{"B":"AA=="},"n":{"N":"1"},"x":{"B":"%s"}}' "$(head -c 350000 /dev/zero | base64 -w 0)" | ddb put "$T"
	ddb query "$T" AA== | ddb del "$T" --stdin
	assert_equal "$(ddb call Scan "{\"TableName\":\"$T\"}" | ddb get "$T" --stdin --typed)" "$(grep stay items)"
	ddb dump "$T" | gzip | ddb del "$T" --stdin
	assert_no_output ddb scan "$T"
}

@test "keys: awkward strings come back as they are" {
	ddb create "$T" --key id
	printf '{"id":"%s","x":"y"}\n' a ' a' 'a\t' 'a\u00a0' '\"a\"' 'a,b' 'a\\tb' 'a\nb' '=a' "'=a" - null id '{' '#a' 12.0 total | ddb load "$T"
	ddb scan "$T" >all
	ddb scan "$T" | ddb get "$T" --stdin | diff all -
	ddb scan "$T" --csv | ddb get "$T" --stdin | diff all -
	ddb scan "$T" --csv=typed | ddb get "$T" --stdin | diff all -
	for form in csv tsv; do
		ddb scan "$T" "--$form" --select id | ddb get "$T" --stdin --format "$form" | diff all -
	done
	grep -vF 'a\nb' all >lines
	jq -r .id lines | ddb get "$T" --stdin=raw | diff lines -
	run -0 --separate-stderr ddb del "$T" - --return <<<a
	assert_regex "$stderr" 'is read as a key; --stdin'
	assert_output '{"id":"-","x":"y"}'
}

@test "keys: bare values, and files as people save them" {
	ddb create "$T" --key id --sort n:N
	ddb put "$T" '{"id":"a b","n":1}'
	for text in 'a b\t1.0\n\n' '\xef\xbb\xbfa b\t1\r\n' 'sep=;\nN;x;ID\n1;;a b\nN;x;ID\n' '[{"id":"a b","n":"1"}]'; do
		run -0 piped "$text" get
		assert_output '{"id":"a b","n":1}'
	done
	piped '"a b",1\n' get --format csv
	piped 'a b|1\n' get --separator '|'
	run -2 piped 'a b,1\n' del
	assert_output --partial '1 value, but the key is id (S), n (N)'
	run -2 piped 'id\tother\na b\t1\n' del
	assert_output --partial 'name all key attributes'
	run -2 piped 'a b\t1.2E+18\n' del
	assert_output --partial 'may have been rounded'
	printf 'id,n\r\na b,1' | iconv -t UTF-16 >saved
	ddb del "$T" --stdin <saved
	assert_no_output ddb scan "$T"
}

@test "keys: get keeps the order and the repetitions, also if keys stay unprocessed" {
	numbered 200
	{ seq 200 -1 1 && seq 3 && seq 3; } >keys
	ddb fault add --table "$T" --unprocessed 0.3 --count 40
	assert_equal "$(ddb get "$T" --stdin --select n <keys)" "$(sed 's/.*/{"n":&}/' keys)"
	assert_equal "$(piped '2\n1\n' get --select n,id --tsv 2>/dev/null)" $'n\tid\n2\t2\n1\t1'
	ddb fault add --table "$T" --unprocessed 0.3 --count 40
	run -0 ddb del "$T" --stdin <keys
	assert_output ''
	assert_no_output ddb scan "$T"
}

@test "keys: missing items are named and counted, and an empty input is no error" {
	numbered 2
	run -1 --separate-stderr ddb get "$T" --stdin < <(seq 30)
	assert_equal "${#lines[@]} ${#stderr_lines[@]}" '2 11'
	assert_equal "${stderr_lines[0]}" "ddb: $T: line 3: {\"id\":\"3\"}: no such item"
	assert_equal "${stderr_lines[10]}" "ddb: $T: 30 keys: 2 read, 28 without an item"
	for text in '' '\n' 'id,n\n' 'id,n\nidle,idea\nid,n\n' '[]' '9\n'; do
		run -0 piped "$text" del
		assert_output ''
	done
	left '1 2'
}

@test "keys: --if holds for each key, and --return prints each old item once, in order" {
	numbered 6
	run -2 piped '1\n' del --value :n=3
	run -1 --separate-stderr piped '6\n5\n4\n1\n' del --if 'n > 1' --if 'n < 6' --return
	assert_output $'{"id":"5","n":5}\n{"id":"4","n":4}'
	assert_regex "$stderr" '4 keys: 2 deleted, 2 skipped by the condition'
	run -1 --separate-stderr piped '2\n2\n' del --return
	assert_output '{"id":"2","n":2}'
	assert_regex "$stderr" 'line 2: .* no such item'
	ddb fault add --table "$T" --op DeleteItem --lose-answer 1 --count 1
	run -4 piped '3\n' del --return
	assert_output --partial '1 with an unknown outcome'
	left '1 6'
}

@test "keys: a line that is cut off, bad or ambiguous ends the command, and deletes nothing" {
	numbered 2
	while IFS='|' read -r text message; do
		run -2 piped "$text" del
		assert_output --partial "$message"
	done <<-'CASES'
		9\n1|line 2: the last line has no newline
		n,id\n9,1|the last line has no newline
		id,n\n1|the header has 2 cells, and this row has 1
		n,id\n9,"1\n|a quote that is not closed
		{"id":"1|line 1: byte
		{"id":"9","parent":\n{"id":"1"}\n|line 1: byte
		{"children":[{"id":"1"}]}\n|the key id (S) is missing
		{"id":1}\n|has the wrong type
		{"id":""}\n{"id":"1"}\n|is empty
		n, id\n9, 1\n|the spaces around the key
		"1"\n|--format csv to remove it
		a\\tb\n1\n|may begin an escape
		null\n1\n|what jq prints
		name,n\n1\n|several columns
		1\t2\n|2 values, but the key is
		id,n\n9,9\nn,id\n1,9\n|line 3: this row names the key
		id,n\n9,9\nother,"ID:S"\n1,9\n|the header of another file
		id,n\n9,9\nN,ID\n1,9\n|the header of another file
		ID,n\n9,9\nother,ID\n1,9\n|the header of another file
		id,n\n9,9\nn:N,ID\n1,9\n|the header of another file
		id,n\n9,9\nother,ID\n1,9\n|the header of another file
		title\nid\n1\n|looks like a header
		warning\n{"id":"1"}\n|looks like JSON
		abcd\xff\n1\n|is not UTF-8
	CASES
	run -2 piped '["1","2"]\n' del
	refute_output --partial raw
	run -2 piped '{3f-a1}\n' del
	assert_output --partial 'use --stdin=raw'
	printf '%0510d\n1' 0 >sector
	run -2 ddb del "$T" --stdin <sector
	left '1 2'
	run -2 piped "1\n$(printf %03000d 0)\n2\n" del
	assert_output --partial 'line 2: the key id (S) is empty or too long'
	left 2
}

@test "keys: a slow producer's keys are done at once, and a signal gets a summary" {
	local pid pipe code=0
	numbered 2
	mkfifo keys
	ddb del "$T" --stdin <keys 2>log 3>&- &
	pid=$!
	exec {pipe}>keys
	echo 1 >&"$pipe"
	wait_for left 2
	printf 2 >&"$pipe"
	kill "$pid"
	wait "$pid" || code=$?
	assert_equal "$code" 143
	assert grep -q 'may not have been deleted' log
	left 2
}

@test "keys: a server that takes nothing ends the command, which names the first open line" {
	numbered 1
	ddb fault add --table "$T" --throttle 1
	for command in get del; do
		run -4 piped 'id\n1\n' "$command" --patience 50ms --timeout 200ms
		assert_output --partial 'from line 2 on may not have been'
	done
}

@test "keys: options that do not fit are refused" {
	for words in '' 'a --stdin' 'a --format csv' '--stdin=raw --format csv' '--stdin --wait 1s'; do
		# shellcheck disable=SC2086
		run -2 ddb get "$T" $words </dev/null
		assert_output --partial -- --stdin
	done
}

@test "keys: del says how far it has come if its output fails" {
	ddb create "$T" --key id
	jq -nc 'range(100) | {id: tostring, s: ("x" * 50000)}' | ddb load "$T"
	run -141 bash -o pipefail -c "seq 0 99 | ddb del $T --stdin --return --parallel 4 | true"
	assert_line --index 1 --partial 'may not have been deleted'
	assert_line --index 2 --partial ": $((100 - $(ddb scan "$T" -c))) deleted"
	run -9 sh -c "seq 60 99 | ddb get $T --stdin >/dev/full"
	assert_output 'ddb: standard output: No space left on device'
}
