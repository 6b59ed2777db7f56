#!/usr/bin/env bats
# The commands for tables and items, on a cluster that all tests here share.
load bash/helpers
shared_cluster

setup() {
	T=tab$BATS_TEST_NUMBER
	DIR=$BATS_TEST_TMPDIR
}

# Some items in a table of its own with both keys.
fill() {
	ddb create "$T" --key artist:S --sort song:S
	ddb put "$T" - <<-'J'
		{"artist":"Bach","song":"Air","year":1731,"status":"open","size":4}
		{"artist":"Bach","song":"Badinerie","year":1738,"status":"closed","size":2}
		{"artist":"Bach","song":"Fugue","year":1708,"odd name":"x","tags":["a","b"]}
		{"artist":"Holst","song":"Mars","year":1914}
	J
}

# bats test_tags=long
@test "data: ISO 639-3 goes in and comes back" {
	local file=/usr/share/iso-codes/json/iso_639-3.json
	[ -f "$file" ] || skip "needs ISO 639-3: apt-get install iso-codes"
	ddb create "$T" --key alpha_3:S
	jq -c '.["639-3"][]' "$file" >"$DIR/in"
	[ "$(wc -l <"$DIR/in")" -gt 7000 ]
	ddb load "$T" - <"$DIR/in"
	ddb dump "$T" --plain --no-schema >"$DIR/out"
	run -0 diff <(jq -cS . "$DIR/in" | sort) <(jq -cS . "$DIR/out" | sort)
	run -0 ddb query "$T" deu
	assert_equal "$(jq -r .name <<<"$output")" German
	run -0 ddb get "$T" deu
	assert_equal "$(jq -r .name <<<"$output")" German
	run -0 ddb scan "$T" --count --segments 3
	assert_output "$(wc -l <"$DIR/in")"
	run -0 ddb scan "$T" --filter "type = 'E' and begins_with(name, 'Old')" --count
	assert_output "$(jq -c 'select(.type == "E" and (.name | startswith("Old")))' "$DIR/in" | wc -l)"
	if [ -x /usr/bin/aws ]; then
		run -0 awscli dynamodb get-item --table-name "$T" --key '{"alpha_3":{"S":"deu"}}'
		assert_equal "$(jq -r .Item.name.S <<<"$output")" German
	fi
	# Typed, and into another table: not a byte is different.
	ddb dump "$T" | ddb load "$T-2"
	assert_equal "$(ddb dump "$T" --no-schema | sort)" "$(ddb dump "$T-2" --segments 4 --no-schema | sort)"
	# Only people are told how far it is.
	run -0 ddb load "$T-2" "$DIR/in"
	assert_output ""
	need script bsdutils
	run -0 script -qec "ddb load $T-2 '$DIR/in'" /dev/null
	assert_output --regexp '[0-9]+ items, [0-9]+/s'
	run -0 script -qec "ddb dump $T-2 '$DIR/again'" /dev/null
	assert_output --regexp '[0-9]+ items, [0-9]+/s'
}

@test "data: every type survives dump and load, and numbers keep their digits" {
	ddb create "$T" --key pk:N
	cat >"$DIR/in" <<-'J'
		{"b":{"B":"AP8="},"bs":{"BS":["AA==","/w=="]},"f":{"BOOL":false},"l":{"L":[{"N":"1"},{"L":[]},{"M":{}}]},"m":{"M":{"a b":{"S":"é\u0007\""}}},"n":{"N":"12345678901234567890.123456789012345678"},"ns":{"NS":["-1","0.5"]},"nul":{"NULL":true},"pk":{"N":"1"},"s":{"S":""},"ss":{"SS":["a","b"]},"t":{"BOOL":true}}
		{"n":{"N":"-0.0000000000000000000000000000000000000000000000000000000000000000000000001"},"pk":{"N":"-2.5"}}
	J
	ddb load "$T" --typed <"$DIR/in"
	ddb dump "$T" | tee "$DIR/dump" | ddb load "$T-2"
	run -0 diff <(sort "$DIR/in" | jq -cS .) <(ddb dump "$T-2" --no-schema | sort | jq -cS .)
	ddb get "$T-2" -2.5 --typed
	run -0 ddb get "$T" 1.0
	assert_output --partial '"n":12345678901234567890.123456789012345678,'
	# A file, by name, both ways.
	ddb dump "$T" "$DIR/file"
	diff "$DIR/dump" "$DIR/file"
	ddb load "$T-3" "$DIR/file"
	run -0 ddb scan "$T-3" --count
	assert_output 2
}

@test "data: get finds, or exits with 1 and no output" {
	fill
	run -0 ddb get "$T" Bach Air --select year,status
	assert_output '{"status":"open","year":1731}'
	run -0 ddb get "$T" Bach Air --typed --select year
	assert_output '{"year":{"N":"1731"}}'
	run -1 ddb get "$T" Bach Nothing
	assert_output ""
	run -2 ddb get "$T" Bach
	assert_output "ddb: the key of $T is artist and song: two values expected"
	run -1 ddb get "$T-none" Bach
	assert_output --partial ResourceNotFoundException
}

@test "data: keys are what the table says they are" {
	ddb create "$T" --key n:N --sort b:B
	ddb put "$T" '{"n":{"N":"-1.50"},"b":{"B":"AP8="},"x":{"S":"y"}}' --typed
	run -0 --separate-stderr ddb get "$T" -1.5 AP8=
	assert_output '{"b":"AP8=","n":-1.5,"x":"y"}'
	run -2 ddb get "$T" one AP8=
	assert_output 'ddb: key n (N): "one" is not a number'
	run -2 ddb get "$T" 1 'AP8'
	assert_output 'ddb: key b (B): "AP8" is not base64'
	run -0 --separate-stderr ddb del "$T" -1.5 AP8= --return
	assert_output '{"b":"AP8=","n":-1.5,"x":"y"}'
}

@test "data: query takes every condition on the sort key" {
	fill
	songs() {
		ddb query "$T" Bach "$@" --select song | jq -r .song | paste -sd' '
	}
	assert_equal "$(songs)" "Air Badinerie Fugue"
	assert_equal "$(songs --reverse)" "Fugue Badinerie Air"
	assert_equal "$(songs --reverse --limit 1)" "Fugue"
	assert_equal "$(songs Air)" "Air"
	assert_equal "$(songs '= Air')" "Air"
	assert_equal "$(songs '> Air')" "Badinerie Fugue"
	assert_equal "$(songs '<=' Badinerie)" "Air Badinerie"
	assert_equal "$(songs begins_with B)" "Badinerie"
	assert_equal "$(songs 'begins_with B')" "Badinerie"
	assert_equal "$(songs between Air B)" "Air"
	assert_equal "$(songs 'between B and G')" "Badinerie Fugue"
	run -0 ddb query "$T" Bach --count
	assert_output 3
	run -0 ddb query "$T" Nobody
	assert_output ""
	run -2 ddb query "$T" Bach near Air
	assert_output --partial "between A B"
}

@test "data: filters and conditions know reserved words, odd names and literals" {
	fill
	run -0 ddb scan "$T" --filter "status = 'open' and size > 3"
	assert_equal "$(jq -r .song <<<"$output")" Air
	run -0 ddb scan "$T" --filter '`odd name` = "x" and contains(tags, "b")' --select song
	assert_output '{"song":"Fugue"}'
	run -0 ddb scan "$T" --filter '#y in (:a, 1914)' --name '#y=year' --value :a=1708 --count
	assert_output 2
	run -0 ddb query "$T" Bach --filter 'year between 1700 and 1732 and not status = "open"' --select song
	assert_output '{"song":"Fugue"}'
	run -2 ddb scan "$T" --filter "status = 'open"
	assert_output "ddb: unterminated quote: 'open"
	run -2 ddb scan "$T" --filter 'status ='
	assert_output --partial "ValidationException"
	run -2 ddb scan "$T" --filter 'a = :nobody'
}

@test "data: update sets, counts and removes" {
	fill
	run -0 ddb update "$T" Holst Mars --set year=1915 --set name=Ares --set 'parts=[1,"x"]' --return
	assert_output '{"artist":"Holst","name":"Ares","parts":[1,"x"],"song":"Mars","year":1915}'
	run -0 ddb update "$T" Holst Mars 'SET year = year - 1 REMOVE parts ADD plays 2' --set size=null --return
	assert_output '{"artist":"Holst","name":"Ares","plays":2,"size":null,"song":"Mars","year":1914}'
	run -1 ddb update "$T" Holst Mars 'ADD plays -3' --if 'plays > 2'
	assert_output --partial ConditionalCheckFailedException
	run -2 ddb update "$T" Holst Mars 'SET plays = = 1'
	assert_output --partial 'ValidationException: Invalid UpdateExpression: Syntax error'
	ddb update "$T" Holst Mars 'ADD plays -3' --if 'plays = :p' --value :p=2
	run -0 ddb get "$T" Holst Mars --select plays
	assert_output '{"plays":-1}'
	ddb update "$T" Holst Mars 'ADD tags :t' --typed --value ':t={"SS":["a"]}'
	run -0 ddb get "$T" Holst Mars --select tags --typed
	assert_output '{"tags":{"SS":["a"]}}'
	run -2 ddb update "$T" Holst Mars
	assert_output --partial "nothing to change"
	# With one key only, the second operand is the expression.
	ddb create "$T-h" --key pk:S
	ddb update "$T-h" a 'SET n = 1'
	run -0 ddb get "$T-h" a
	assert_output '{"n":1,"pk":"a"}'
}

@test "data: del with a condition, and of what is not there" {
	fill
	run -1 ddb del "$T" Bach Air --if "status = 'closed'"
	ddb del "$T" Bach Air --if "status = 'open'"
	run -1 ddb get "$T" Bach Air
	run -0 ddb del "$T" Bach Air
	run -1 ddb del "$T" Bach Air --return
	assert_output ""
}

@test "data: put takes lines, documents and lists, and stops at what it cannot read" {
	ddb create "$T" --key pk:S
	printf '\357\273\277{\n  "pk": "a",\n  "s": "{["\n}\n\n[{"pk":"b"}, {"pk":"c"}]\n{"pk":"d"}' >"$DIR/in"
	ddb put "$T" "$DIR/in"
	run -0 ddb scan "$T" --count
	assert_output 4
	run -2 ddb put "$T" - <<<$'{"pk":"e"}\n{"pk":\n{"pk":"f"}'
	assert_output --partial "line 2: byte"
	ddb get "$T" e
	run -1 ddb get "$T" f
	run -1 ddb put "$T" --if 'attribute_not_exists(pk)' <<<$'{"pk":"a","n":1}\n{"pk":"g"}'
	assert_output --partial "line 1: The conditional request failed"
	ddb get "$T" g
	run -2 ddb put "$T" '{"other":"a"}'
	assert_output "ddb: ValidationException: One or more parameter values were invalid: Missing the key pk in the item"
	run -2 ddb put "$T" <<<$'{"pk":"h"}\n{"other":"a"}'
	assert_output --regexp $'^ddb: ValidationException: .*\nddb: '"$T"': standard input: line 2 and the lines after it were not put$'
	run -2 ddb put "$T" '{"pk":"a"} x'
	run -2 ddb put "$T" "$DIR/no such file"
}

@test "data: load tells bad lines, keeps them, and writes all others" {
	ddb create "$T" --key pk:S --sort n:N
	{
		echo '{"pk":"a","n":1}'
		echo '{"pk":"a"}'
		echo '{"pk":"a","n":"1"}'
		echo 'nonsense'
		echo '{"pk":"","n":1}'
		printf '{"pk":"big","n":1,"x":"%s"}\n' "$(head -c 410000 /dev/zero | tr '\0' x)"
		echo '{"pk":"b","n":2}'
	} >"$DIR/in"
	run -10 ddb load "$T" "$DIR/in" --rejects "$DIR/bad"
	assert_line "ddb: $T: $DIR/in: line 2: no key attribute n (N)"
	assert_line "ddb: $T: $DIR/in: line 3: wrong type for the key attribute n (N)"
	assert_line --partial "line 4: byte 0"
	assert_line --partial "line 5: empty value for the key attribute pk"
	assert_line --partial "line 6: an item of 4100"
	assert_line "ddb: $T: 2 items written, 5 lines rejected"
	diff <(sed -n 2,6p "$DIR/in") "$DIR/bad"
	run -0 ddb scan "$T" --count
	assert_output 2
	run -0 ddb load "$T" /dev/null
	run -1 ddb load "$T-none" "$DIR/in"
	assert_output --partial "no such table"
}

@test "data: of lines with one key the last one wins" {
	ddb create "$T" --key pk:S
	for i in $(seq 400); do echo "{\"pk\":\"k$((i % 3))\",\"n\":$i}"; done | ddb load "$T" --parallel 8
	run -0 ddb get "$T" k1
	assert_output '{"n":400,"pk":"k1"}'
	run -0 ddb get "$T" k0
	assert_output '{"n":399,"pk":"k0"}'
}

# bats test_tags=long
@test "data: items of all sizes, up to the greatest" {
	ddb create "$T" --key pk:S
	for i in $(seq 60); do
		printf '{"pk":"k%d","x":"%s"}\n' "$i" "$(head -c $((i * 6600)) /dev/zero | tr '\0' x)"
	done >"$DIR/in"
	ddb load "$T" "$DIR/in"
	run -0 diff <(jq -cS . "$DIR/in" | sort) <(ddb dump "$T" --plain --no-schema | jq -cS . | sort)
	run -0 ddb scan "$T" --limit 7 --select pk
	assert_equal "${#lines[@]}" 7
	# More than one page, counted and cut.
	run -0 ddb scan "$T" --count
	assert_output 60
	run -0 ddb scan "$T" --filter 'size(x) > 300000' --limit 5 --segments 2 --select pk
	assert_equal "${#lines[@]}" 5
}

@test "data: a reader that leaves ends scan without a word" {
	ddb create "$T" --key pk:S
	for i in $(seq 1000); do printf '{"pk":"%d","x":"%01000d"}\n' "$i" 0; done | ddb load "$T"
	run -0 --separate-stderr bash -c "ddb scan $T --segments 2 | head -1 | wc -l"
	assert_output 1
	assert_empty "$stderr"
	# Where SIGPIPE is ignored too.
	run -0 --separate-stderr bash -c "trap '' PIPE; ddb scan $T | head -1 | wc -l"
	assert_output 1
	assert_empty "$stderr"
}

@test "data: a full disk is told, and a standard output that is closed" {
	[ -c /dev/full ] || skip "needs /dev/full"
	fill
	run -9 bash -c "ddb scan $T >&-"
	assert_output --partial "standard output: Bad file descriptor"
	run -9 bash -c "ddb scan $T >/dev/full"
	assert_output --partial "standard output: No space left on device"
	run -9 ddb dump "$T" "$DIR/no/such/directory"
	run -9 ddb load "$T" --rejects "$DIR/no/such/directory" </dev/null
}

@test "data: create, desc and drop" {
	ddb create "$T" --key pk:S --sort sk:N --provisioned 5:7
	run -0 ddb desc "$T"
	assert_line --regexp "^status +ACTIVE$"
	assert_line --regexp "^key +pk \(S\), sk \(N\)$"
	assert_line --regexp "^units +5 read, 7 write$"
	run -0 ddb desc "$T" --json
	assert_equal "$(jq -r .TableName <<<"$output")" "$T"
	ddb desc "$T" --schema | ddb create "$T-2" -
	assert_equal "$(ddb desc "$T" | sed "s/$T//g; /^created/d")" "$(ddb desc "$T-2" | sed "s/$T-2//g; /^created/d")"
	run -0 ddb desc "$T-2" --json
	assert_equal "$(jq -r .ProvisionedThroughput.WriteCapacityUnits <<<"$output")" 7
	run -1 ddb create "$T" --key pk:S
	assert_output --partial ResourceInUseException
	run -2 ddb create "$T-3"
	run -2 ddb create "$T-3" --key pk:S --provisioned 5
	run -2 ddb create "$T-3" --key pk:s
	assert_output "ddb: pk:s: the type after the colon must be S, N or B"
	run -2 ddb create "$T-3" - <<<'{"a":'
	run -2 ddb create "$T-3" - <<<'{"DumpVersion":2,"KeySchema":[]}'
	assert_output --partial "later version"
	run -2 ddb drop "$T" </dev/null
	assert_output --partial "confirm with --yes"
	ddb drop "$T" --yes
	run -1 ddb desc "$T"
	run -1 ddb drop "$T" --yes
	ddb create "$T" --key other:N
}

@test "data: drop asks on a terminal" {
	need script bsdutils
	ddb create "$T" --key pk:S
	run script -qec "ddb drop $T" /dev/null <<<n
	ddb desc "$T"
	script -qec "ddb drop $T" /dev/null <<<y
	run -1 ddb desc "$T"
}

@test "data: tables are listed with and without details" {
	ddb create "$T" --key clé:B --provisioned 1:2
	run -0 ddb tables
	assert_line "$T"
	run -0 ddb tables --long
	assert_line --regexp "^TABLE +STATUS +KEY +UNITS +INDEXES +ITEMS +BYTES"
	assert_line --regexp "^$T +ACTIVE +clé \(B\) +1 read, 2 write +0 +0 +0"
	run -0 ddb tables --json
	assert_equal "$(jq -r "select(.TableName == \"$T\").TableStatus" <<<"$output")" ACTIVE
}

# bats test_tags=figure
@test "data: get gives the same answer each time" {
	local began took=()
	fill
	for _ in {1..9}; do
		began=$(now_ms)
		ddb get "$T" Bach Air >>"$BATS_TEST_TMPDIR/answers"
		took+=($(($(now_ms) - began)))
	done
	assert_equal "$(uniq -c "$BATS_TEST_TMPDIR/answers" | awk '/"Air"/ { print $1 }')" 9
	figure 'ddb get' 15 "${took[@]}"
}
