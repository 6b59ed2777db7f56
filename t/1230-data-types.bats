#!/usr/bin/env bats
# Types on their way out of a table and back in, and aligned tables, on a cluster that all tests here share.
# shellcheck disable=SC2154  # run sets stderr
load bash/helpers
shared_cluster

setup() {
	T=tab$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return
	ddb create "$T" --key id
}

warns() { # PATTERN ARGUMENT...: ddb succeeds, with one line on standard error
	run -0 --separate-stderr ddb "${@:2}"
	assert_regex "$stderr" "$1"
	assert_equal "${#stderr_lines[@]}" 1
}

silent() { # ARGUMENT...
	run -0 --separate-stderr ddb "$@"
	assert_empty "$stderr"
}

stored() { # KEY ATTRIBUTES: the item without its key, typed
	assert_equal "$(ddb get "$T" "$1" --typed | jq -c 'del(.id)')" "$2"
}

@test "types: random items come back from each form, or the warning names exactly what does not" {
	"$DDB_ROOT/t/tools/round_trip.py" "${SEED:-1}" "${ROUNDS:-8}"
}

@test "types: each command that prints plain JSON warns of sets and binary" {
	local lost='b \(B\), m \(SS\); --typed'
	ddb tail "$T" --enable --once
	ddb put "$T" '{"id":{"S":"a"},"b":{"B":"AQ=="},"m":{"M":{"k":{"SS":["x"]}}},"v":{"L":[{"N":"1"}]}}'
	warns "$lost" get "$T" a
	assert_output '{"b":"AQ==","id":"a","m":{"k":["x"]},"v":[1]}'
	silent get "$T" a --typed
	silent get "$T" a --select v
	silent scan "$T" --count
	warns "$lost" update "$T" a --set n=1 --return
	warns "$lost" transact <<<"{\"get\":\"$T\",\"key\":{\"id\":\"a\"}}"
	warns 'm \(SS\); omit --plain' tail "$T" --plain --from start --once
	ddb index "$T" add near=v --vector
	warns "$lost" search "$T" 1
	silent search "$T" 1 --csv --select id
	warns "$lost" del "$T" a --return
}

@test "types: many pages give one warning, also if the reader leaves early" {
	jq -nc 'range(12) | {id: {S: tostring}, s: {SS: ["x" * 300000]}}' | ddb load "$T"
	ddb scan "$T" --segments 4 2>said >/dev/null
	assert_equal "$(wc -l <said)" 1
	run -0 sh -c "ddb scan $T | head -c 1"
	assert_output --partial 's (SS)'
}

@test "types: typed CSV has types in its header, and the rest in its last column" {
	silent sql "SELECT id, n FROM $T" --csv=typed
	assert_output 'id,n,*:REST'
	ddb put "$T" '{"id":"a","n":-1.5,"f":"=1","z":null}'
	silent get "$T" a --csv=typed
	assert_output $'id:S,f:S,n:N,z,*:REST\na,\'=1,-1.5,,"{""z"":{""NULL"":true}}"'
	run -10 ddb load "$T" <<<$'id,n:N,*:REST\nb,1,"{""n"":{""S"":""x""}}"\nc,1,oops'
	assert_line --partial 'line 2: an attribute is both in its own column and in *:REST'
	assert_line --partial 'line 3: column *:REST: "oops" is not DynamoDB JSON'
	run -2 ddb scan "$T" --csv --typed
	assert_output --partial '--csv=typed prints'
	run -2 ddb scan "$T" --csv=raw --csv=typed
}

@test "types: cells that become strings are named once, the time to live first" {
	ddb ttl "$T" expires
	printf 'id,open,expires\na,true,4000000000\nb,false,never\nc,true,never\n' >rows.csv
	warns 'expires \(N\), open \(BOOL\); expires is the time to live.*--infer-types.*expires:N' load "$T" rows.csv rows.csv
	stored a '{"expires":{"S":"4000000000"},"open":{"S":"true"}}'
	warns 'never expire' put "$T" rows.csv
	warns 'price \(N\)' load "$T" <<<$'id;price\na;12,5'
	warns 'DynamoDB JSON were read as plain JSON.*: l;' load "$T" <<<$'id,l:L\na,"[{""S"":""x""}]"'
	silent load "$T" <<<$'id,zip,title,n:S\n1,53111,1984,1\n2,01067,Emma,2\n3,80331,[sic],3'
}

@test "types: --infer-types reads what cells look like" {
	silent load "$T" --infer-types <<-'C'
		id,a,b,c,d,e,f,g,h:S,i
		1,-1.50,TRUE,null,"[1,{""S"":""x"",""XL"":""y""}]",007,12e3,'-1,5,+49
	C
	assert_equal "$(ddb get "$T" 1)" \
		'{"a":-1.5,"b":true,"c":null,"d":[1,{"S":"x","XL":"y"}],"e":"007","f":"12e3","g":"-1","h":"5","i":"+49","id":"1"}'
	silent put "$T" --infer-types <<<$'id;n\na;1.234,5'
	stored a '{"n":{"N":"1234.5"}}'
	run -10 ddb load "$T" --infer-types <<<$'id;n\na;1.200'
	assert_output --partial '--decimal-comma'
	warns 'both strings and other types: zip \(N\); zip:S' load "$T" --infer-types <<<$'id,zip\na,53111\nb,01067'
}

@test "types: --format console reads lists, maps and sets, and leaves strings of JSON alone" {
	cat >results.csv <<-'C'
		"id","l","m","n","ns","ss","text","z"
		"a","[{""S"":""red""}]","{""k"":{""BS"":[""AQ==""]}}","1e-7","","","1.10","null"
		"b","[]","","'-2.5","{1,2}","{""x"",""y""}","{""k"":1}","true"
	C
	warns 'l \(L\), m \(M\).*--format console' load "$T" results.csv
	silent load "$T" results.csv --format console
	silent get "$T" --stdin --format console --select id <results.csv
	assert_equal "${#lines[@]}" 2
	stored a '{"l":{"L":[{"S":"red"}]},"m":{"M":{"k":{"BS":["AQ=="]}}},"n":{"N":"0.0000001"},"text":{"S":"1.10"},"z":{"NULL":true}}'
	stored b '{"l":{"L":[]},"n":{"N":"-2.5"},"ns":{"NS":["1","2"]},"ss":{"SS":["x","y"]},"text":{"S":"{\"k\":1}"},"z":{"BOOL":true}}'
}

@test "types: the typed JSON of EMR and of Node.js loads" {
	silent load "$T" <<-'J'
		{"id":{"s":"a"},"m":{"m":{"s":{"l":[{"n":"1"},{"bOOL":false},{"nULLValue":true},{"sS":["x"],"n":null}]}}}}
		{"Items":[{"id":{"S":"b"},"b":{"B":{"type":"Buffer","data":[1,2]}},"s":{"BS":[{"0":1,"1":2}]}}]}
		{"m":{"s":"x"},"id":"c"}
	J
	stored a '{"m":{"M":{"s":{"L":[{"N":"1"},{"BOOL":false},{"NULL":true},{"SS":["x"]}]}}}}'
	stored b '{"b":{"B":"AQI="},"s":{"BS":["AQI="]}}'
	stored c '{"m":{"M":{"s":{"S":"x"}}}}'
	silent transact <<<"{\"put\":\"$T\",\"item\":{\"id\":{\"s\":\"d\"},\"n\":{\"n\":\"1\"}}}"
	stored d '{"n":{"N":"1"}}'
	run -10 ddb load "$T" <<-'J'
		{"id":{"s":"e"},"n":{"n":"one"}}
		{"id":{"S":"e"},"b":{"B":{"type":"Buffer","data":[256]}}}
		{"id":{"S":"e"},"b":{"B":{"1":1,"0":2}}}
		{"id":{"s":"e"},"n":{"n":"1","s":"x"}}
	J
	assert_output --partial '0 items written, 4 lines rejected'
	run -2 ddb load "$T" <<<$'id\003{"s":"a"}\002n\003{"n":"1"}'
	assert_output --partial 'older form of EMR'
}

@test "types: a Buffer in a plain item is a map with a warning, or binary by option" {
	local item='{"id":"a","l":[{"type":"Buffer","data":[1]}]}'
	warns 'Buffers of Node.js were read as maps: l;.*--infer-types' put "$T" "$item"
	ddb get "$T" a --typed >typed
	grep -q Buffer typed
	silent load "$T" typed
	silent put "$T" "$item" --infer-types
	stored a '{"l":{"L":[{"B":"AQ=="}]}}'
	run -10 ddb load "$T" <<<'{"n":1,"id":{"type":"Buffer","data":[1]}}'
	assert_output --partial 'Buffers of Node.js were read as maps: id'
}

@test "types: an import and a seed of CSV warn, too" {
	mkdir -p "$DDB_HOME/buckets/files" seed
	printf 'id,price,name\n1,12.5,x\n' | tee "seed/$T.csv" >"$DDB_HOME/buckets/files/a.csv"
	run -0 ddb import "$T-2" s3://files/a.csv --key id
	assert_output --partial 'as strings, including: price (N);'
	run -0 ddb import "$T-3" "seed/$T.csv" --key id
	assert_output --partial 'as strings: price (N);'
	ddb dump "$T" seed/schema.jsonl
	run -0 ddb run --seed seed -- true
	assert_output --partial 'as strings: price (N);'
}

@test "table: columns are aligned by the width of characters, in any locale" {
	ddb create "$T-2" --key id --sort n:N
	ddb put "$T-2" '[{"id":"a","n":1,"t":"日本語","z":null},{"id":"a","n":20,"t":"a\nb\u001b","z":""},{"id":"a","n":300}]'
	LC_ALL=C silent query "$T-2" a --table
	assert_output - <<-'T'
		id    n  t           z
		a     1  日本語      null
		a    20  a\nb\u001b  ""
		a   300
	T
	silent sql "SELECT n, id FROM \"$T-2\"" --table -n 1
	assert_output $'n  id\n1  a'
	silent scan "$T" --table
	assert_output ''
	run -1 ddb get "$T" a --table
	assert_output ''
	run -2 ddb scan "$T" --table --csv
	assert_output --partial 'give only one of'
}

@test "table: a long cell pads no other line, and a late attribute gets a new header" {
	ddb create "$T-2" --key id --sort n:N
	jq -nc '(range(30) | {id: "a", n: ., big: ("x" * 390000)}), {id: "a", n: 99, late: 1}' | ddb load "$T-2"
	ddb query "$T-2" a --table >table
	assert_equal "$(grep -v xxx table | tr -s ' ')" $'id n big\n\nid n big late\na 99 1'
	assert_equal "$(awk 'length > 390000' table | wc -l)" 30
	assert_equal "$(awk 'length > 300' table | wc -l)" 30
}

@test "a terminal gets a table that fits, and no warning of types" {
	need script bsdutils
	ddb put "$T" '{"id":{"S":"a"},"n":{"N":"1234567890123"},"s":{"SS":["日本語日本語日本語日本語"]}}'
	run -0 script -qefc "stty cols 30; ddb get $T a --table; ddb get $T a" /dev/null </dev/null
	assert_line --index 1 $'a   1234567890123  ["日本語..\r'
	assert_equal "${#lines[@]}" 3
}

@test "types: a typed value among plain ones is a map with a warning" {
	local item='{"id":"a","n":{"N":"1"},"ok":{"BOOL":false},"s":{"SS":["x"]}}' maps='read as maps: n, ok, s;'
	warns "$maps" put "$T" "[$item,$item]"
	warns "$maps" load "$T" <<<"$item"
	warns "$maps" transact <<<"{\"put\":\"$T\",\"item\":$item}"
	silent put "$T" "$(ddb get "$T" a --typed)"
	silent del "$T" --stdin <<<"$item"
	silent put "$T" '{"id":"a","stock":{"M":3},"sizes":{"S":"x","L":"y"},"m":{"s":"x"}}'
	warns 'read as a map: ."SS".*--typed' update "$T" a --set 's={"SS":["x"]}'
	silent update "$T" a --set 's={"SS":["x"]}' --typed
	warns 'read as a map' sql "SELECT id FROM $T WHERE v = ?" '{"S":"x"}'
	warns 'read as a map' del "$T" a --if 'v <> :v' --value ':v={"S":"x"}'
	run -2 ddb put "$T" '{"id":{"S":"a"},"n":{"N":1}}'
	assert_output --partial 'are written as {"N":"1"}'
}

@test "types: typed CSV that a spreadsheet has saved, or that is joined" {
	silent load "$T" <<<$'id:S;s:S;n:N;*:REST\na ; x;1,5;\nid:S;s:S;n:N;*:REST\nb;1.5E+3;;'
	stored 'a ' '{"n":{"N":"1.5"},"s":{"S":" x"}}'
	warns 'may have rounded: id, n;' load "$T" <<<$'id:S,n:N,*:REST\n1.23457E+18,1.2E+22,'
	warns 'as strings: new \(N\)' load "$T" <<<$'id:S,*:REST,new\nc,,5'
	silent load "$T" --infer-types <<<$'id:S,*:REST,new\nc,,5'
	stored c '{"new":{"N":"5"}}'
	run -10 ddb load "$T" <<<$'id:S,p:S,*:REST\nid:S,q:S,*:REST\nx,1,\nid:S,p:S,*:REST\ny,2,'
	assert_line --partial 'line 3: the header in line 2 differs'
	assert_line --partial '1 items written'
	warns 'line 3 repeats the header' load "$T" <<<$'id,v\na,x\nid,v\nb,y'
}

@test "types: one odd value does not decide the type of a column" {
	ddb put "$T" '[{"id":"1","n":"none"},{"id":"2","n":2},{"id":"3","n":3}]'
	silent get "$T" --stdin --csv=typed < <(seq 3)
	assert_line --index 0 'id:S,n:N,*:REST'
}
