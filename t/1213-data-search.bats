#!/usr/bin/env bats
# Vector indexes from the command line: ddb search, and the commands that make, show and copy such indexes.
load bash/helpers
shared_cluster

# With --any-key a write returns when the indexes have it.
setup_file() {
	cluster_start --any-key
}

setup() {
	T=tab$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return 1
}

fill() {
	ddb create "$T" --key id
	ddb put "$T" - <<-'J'
		{"id":"a","shop":1,"kind":"x","v":[1,0,0]}
		{"id":"b","shop":1,"kind":"y","v":[0,-2,0.5]}
		{"id":"c","shop":2,"kind":"x","v":[3,0,0]}
	J
}

@test "search: the consumed capacity has the bytes under both of DynamoDB's names" {
	fill
	ddb index "$T" add near=v --vector
	run -0 post SearchVectors "$(jq -cn --arg t "$T" '{TableName: $t, IndexName: "near", TopK: 1, ReturnConsumedCapacity: "TOTAL",
		SearchVector: [{N: "3"}, {N: "0"}, {N: "0"}]}')"
	assert_equal "$(jq -c .ConsumedCapacity <<<"$output")" '{"VectorSearchRequestBytes":1024,"VectorSearchUnits":1024}'
}

# bats test_tags=long
@test "search: the vector comes as people have it, and what is none is refused" {
	local text best='{"_score":0,"id":"b"}'
	fill
	ddb index "$T" add near=v=keys --vector --distance euclidean
	for text in '[0, -2, 0.5]' '0,-2,5e-1' $'0\n-2\n.5\n' '[[ 0.  -2.   0.5]]' '(0, -2, 0.5,)' "-0 -2 0.5$(printf '%050d' 1)"; do
		assert_equal "$(ddb search "$T" -n 1 "$text")" "$best"
		assert_equal "$(ddb search "$T" -n 1 <<<"$text")" "$best"
	done
	for text in '0;-2; 0.5;' '"0","-2","0.5"' '[{"N":"0"}, {"N":"-2"}, {"N":"0.5"}]' "$(ddb get "$T" b --typed | jq .v)"; do
		assert_equal "$(ddb search "$T" -n 1 <<<"$text")" "$best"
	done
	assert_equal "$(ddb search "$T" 0 -2 0.5 -n 1)" "$best"
	printf '\xef\xbb\xbf0\r\n-2\r\n0.5\r\n' >bom
	printf '0, -2, 0.5\r\n' | iconv -t UTF-16 >wide
	gzip -k bom
	for text in bom wide bom.gz <(echo 0 -2 0.5); do
		assert_equal "$(ddb search "$T" -n 1 "$text")" "$best"
	done
	while IFS='|' read -r text message; do
		run -2 ddb search "$T" "$text"
		assert_output --partial "$message"
	done <<-END
		1,,2|element 2, "", is not a number
		[1, nan, 2]|element 2, "nan", is not a number
		[1,2,3|element 1, "[1", is not a number
		1 2 1e39|element 3, "1e39", is too large for a 32-bit float
		1,5;2|element 1, "1,5", is not a number
		"1,5",2|element 1, "1,5", is not a number
		[{"N":"1"},{"S":"2"}]|element 2, "{"S":"2"}", is not a number
		{"embedding":[1,2,3]}|it is an object: pick its vector
		[]|it has no numbers
		missing.json|neither a file nor a vector
		$(seq -s , 4097)|more than 4096 numbers
		1 2|dimension 2 does not match vector index dimension 3
	END
}

# bats test_tags=long
@test "search: the index, its HASH value, filters and the forms of output" {
	fill
	run -2 ddb search "$T" 1,0,0
	assert_output --partial "$T has no vector index"
	ddb index "$T" add all=v --vector
	ddb index "$T" add shops=v --vector --distance dot-product --hash shop --filter kind
	run -2 ddb search "$T" 1,0,0
	assert_output --partial 'with --index: "all", "shops"'
	run -2 ddb search "$T" 1,0,0 -i shop
	assert_output --partial 'has no vector index shop; its vector indexes are: "all", "shops"'
	run -2 ddb search "$T" 1,0,0 -i shops
	assert_output --partial 'give a value for attribute shop with --hash'
	run -2 ddb search "$T" 1,0,0 -i all --hash 1
	assert_output --partial 'the index has no HASH attribute'
	for filter in "kind = 'y' or kind = 'x'" "(kind <> 'z')" "(kind = 'y') or (kind = 'x')"; do
		run -0 ddb search "$T" 2,0,0 -i shops --hash 1 -f "$filter" -s id --tsv
		assert_output $'_score\tid\n2\ta\n0\tb'
	done
	run -0 ddb search "$T" 2,0,0 -i shops --hash 1 -f "kind = 'z'" -f "kind = 'y' or kind = 'x'"
	assert_output ''
	run -0 ddb search "$T" 2,0,0 -i shops --hash 2 -s v --typed --score s
	assert_output '{"s":{"N":"6"},"v":{"L":[{"N":"3"},{"N":"0"},{"N":"0"}]}}'
	run -0 ddb search "$T" 2,0,0 -i shops --hash 3
	assert_output ''
	run -2 ddb search "$T" 2,0,0 -i all --score kind
	assert_output --partial 'an item already has an attribute kind; give the score another name'
	run -2 ddb scan "$T" -i all
	assert_output --partial 'all is a vector index'
}

# bats test_tags=long
@test "index: a vector index takes its dimensions and types from the items, is listed, and can be dropped" {
	fill
	run -2 ddb index "$T" add near=w --vector
	assert_output --partial 'no item has a list w yet: to create an empty index, give the vector length with --dimensions'
	run -2 ddb index "$T" add near=v --hash shop
	assert_output --partial 'apply only to add with --vector'
	run -2 ddb index "$T" add near --vector
	assert_output --partial 'is not NAME=VECTOR'
	ddb put "$T" '{"id":"other","text":"[1,2]","words":["1","2"],"map":{"v":[1]}}'
	run -2 ddb index "$T" add near=text --vector
	assert_output --partial 'text is S in 1 item, and a list of numbers in none'
	run -2 ddb index "$T" add near=words --vector
	assert_output --partial 'words is L in 1 item, and a list of numbers in none'
	run -0 ddb index "$T" add nested=map.v --vector --dimensions 1
	assert_output --partial 'and not nested): the index begins empty'
	ddb index "$T" drop nested
	ddb put "$T" '{"id":"short","shop":1,"v":[1]}'
	run -2 ddb index "$T" add near=v --vector
	assert_output --partial 'v has 1 to 3 elements'
	run -0 ddb index "$T" add near=v=keys --vector --dimensions 3 --hash shop --filter kind,more:B
	assert_output --partial 'in some items, attribute v is not a list of 3 numbers'
	run -0 ddb desc "$T"
	assert_line 'index    near: v (3, COSINE), hash shop (N), filter kind (S), filter more (B); vector, keys; ACTIVE'
	run -0 ddb index "$T"
	assert_line --regexp '^near +vector +v \(3, COSINE\)'
	assert_equal "$(ddb search "$T" 1,0,0 --hash 1 | jq -r .id | xargs)" 'a b'
	ddb index "$T" drop near
	assert_no_output ddb index "$T" --json
}

# bats test_tags=long
@test "vector indexes are kept by dump and load, by create from a description or a template, and by restore" {
	local copy
	fill
	ddb index "$T" add near=v=kind --vector --distance euclidean --hash shop
	ddb dump "$T" dump
	ddb load "$T-loaded" dump
	ddb backup "$T" --name first
	ddb restore "$T" --backup --as "$T-restored"
	ddb call DescribeTable "{\"TableName\":\"$T\"}" | ddb create "$T-described" -
	ddb create "$T-template" - <<-'END'
		Resources:
		  Table:
		    Type: AWS::DynamoDB::Table
		    Properties:
		      BillingMode: PAY_PER_REQUEST
		      AttributeDefinitions: [{AttributeName: id, AttributeType: S}, {AttributeName: shop, AttributeType: N}]
		      KeySchema: [{AttributeName: id, KeyType: HASH}]
		      VectorIndexes:
		        - IndexName: near
		          VectorAttribute: {AttributeName: v}
		          Dimensions: "3"
		          DistanceFunction: EUCLIDEAN
		          SearchSchema: [{AttributeName: shop, SearchSchemaElementType: HASH}]
		          Projection: {ProjectionType: INCLUDE, NonKeyAttributes: [kind]}
	END
	for copy in loaded restored described template; do
		assert_equal "$(ddb desc "$T-$copy" | grep ^index)" 'index    near: v (3, EUCLIDEAN), hash shop (N); vector, kind; ACTIVE'
	done
	for copy in loaded restored; do
		assert_equal "$(ddb search "$T-$copy" 1,0,0 --hash 2)" '{"_score":2,"id":"c","kind":"x","shop":2}'
	done
}

# bats test_tags=long
@test "load: a column of CSV is a list if a vector index has it" {
	ddb create "$T" --key id
	ddb index "$T" add near=v=keys --vector --dimensions 2
	printf 'id,v\r\na,"[1, 0]"\r\nb,"[0,2.5e-1]"\r\nnone,\r\n' | ddb load "$T" -
	ddb scan "$T" --csv | ddb load "$T" -
	assert_equal "$(ddb search "$T" 0 1 | jq -r .id | xargs)" 'b a'
	run -2 ddb load "$T" - <<<$'id,v:S\nc,text'
	assert_output --partial "of type L in the table's vector index"
}

# bats test_tags=long
@test "search: a fault can throttle it, and an index of the same name can take the place of one that the router knows" {
	local request="{\"TableName\":\"$T\",\"IndexName\":\"near\",\"TopK\":1,\"SearchVector\":[{\"N\":\"3\"},{\"N\":\"0\"},{\"N\":\"0\"}]}"
	fill
	ddb index "$T" add near=v=keys --vector --distance euclidean
	ddb fault add --table "$T" --op SearchVectors --throttle 1 --count 1
	assert_regex "$(post SearchVectors "$request")" '#ThrottlingException"'
	assert_equal "$(post SearchVectors "$request")" '{"SearchResults":[{"Item":{"id":{"S":"c"}},"Score":0}]}'
	ddb index "$T" drop near
	run -0 post SearchVectors "$request"
	refused ValidationException 'The table does not have the specified index: near'
	ddb index "$T" add near=v=keys --vector --distance dot-product
	assert_equal "$(post SearchVectors "$request")" '{"SearchResults":[{"Item":{"id":{"S":"c"}},"Score":9}]}'
}

# bats test_tags=long
@test "search: results that are too large for an answer are refused with advice" {
	ddb create "$T" --key id
	ddb index "$T" add near=v --vector --dimensions 1
	jq -nc 'range(60) | {id: tostring, v: [1], text: ("x" * 390000)}' | ddb load "$T" -
	run -2 ddb search "$T" 1 --top 60
	assert_output --partial ProjectionExpression
	assert_equal "$(ddb search "$T" 1 --top 60 --select id,v | wc -l)" 60
}

@test "search: the conditions that DynamoDB refuses work, as the manual lists them" {
	local wanted value condition
	ddb create lenient --key id
	ddb put lenient --typed '{"id":{"S":"1"},"h":{"S":"a"},"s":{"S":"a"},"b":{"B":"AQ=="},"v":{"L":[{"N":"1"}]}}'
	ddb put lenient --typed '{"id":{"S":"2"},"h":{"S":"a"},"s":{"S":"m"},"b":{"B":"Aw=="},"v":{"L":[{"N":"2"}]}}'
	ddb index lenient add near=v --vector --distance euclidean --hash h --filter s,b
	while read -r wanted value condition; do
		run -0 post SearchVectors '{"TableName":"lenient","IndexName":"near","TopK":9,"SearchVector":[{"N":"0"}],
			"SearchConditionExpression":"h = :h AND '"$condition"'","ExpressionAttributeValues":{":h":{"S":"a"},":v":'"$value"'}}'
		assert_equal "$condition $(jq -c '[.SearchResults[].Item.id.S | tonumber]' <<<"$output")" "$condition $wanted"
	done <<-'END'
		[2]    {"S":"c"}      s > :v
		[1]    {"S":"c"}      s BETWEEN :h AND :v
		[1]    {"B":"Ag=="}   b <= :v
		[]     {"N":"1"}      s = :v
		[1,2]  {"BOOL":true}  s <> :v
		[1]    {"S":"c"}      s = h AND :v <> :h
		[2]    {"S":"m"}      (h = :v OR s = :v) AND NOT h > :v
	END
}

@test "search: a filter tells a number of 19 digits from its neighbours" {
	local n=123456789012345678 condition
	ddb create exact --key id
	printf '{"id":"%s","n":%s,"v":[1]}\n' a ${n}1 b ${n}2 c ${n}3 | ddb load exact
	ddb index exact add near=v --vector --filter n
	for condition in "n = ${n}2" "n IN (${n}2)" "n > ${n}1 AND n < ${n}3" "n BETWEEN ${n}2 AND ${n}2"; do
		assert_equal "$(ddb search exact 1 --filter "$condition" | jq -r '.. | .id? // empty')" b
	done
}
