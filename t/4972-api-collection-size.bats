#!/usr/bin/env bats
# The items of one partition key have a limit where a table has local indexes.
load bash/helpers

call() { # OPERATION JSON
	ddb call "$1" "$2"
}

put() { # PARTITION SORT
	call PutItem "{\"TableName\":\"games\",\"Item\":{\"pk\":{\"S\":\"$1\"},\"sk\":{\"N\":\"$2\"},\"a\":{\"S\":\"x\"},\"v\":{\"S\":\"$(printf 'x%.0s' {1..4000})\"}}}"
}

fill() { # up to the limit; says how many items there are
	local i n=0
	for i in {1..200}; do
		put big "$i" >/dev/null 2>"$TEMP/why" || break
		n=$i
	done
	echo "$n"
}

@test "collections: what would add to one that is full is refused, and everything else goes on" {
	cluster_start --collection-size 200K
	ddb create games -k pk --sort sk:N --local by-a=a:S
	n=$(fill)
	assert [ "$n" -ge 20 ]
	assert [ "$n" -lt 200 ]
	run -0 cat "$TEMP/why"
	assert_output --partial 'ItemCollectionSizeLimitExceededException'
	assert_output --partial 'Collection size exceeded.'

	run -2 call UpdateItem '{"TableName":"games","Key":{"pk":{"S":"big"},"sk":{"N":"1"}},"UpdateExpression":"SET more = :m","ExpressionAttributeValues":{":m":{"S":"m"}}}'
	assert_output --partial 'ItemCollectionSizeLimitExceededException'
	run -1 call TransactWriteItems "{\"TransactItems\":[{\"Put\":{\"TableName\":\"games\",\"Item\":{\"pk\":{\"S\":\"big\"},\"sk\":{\"N\":\"999\"}}}}]}"
	assert_output --partial 'TransactionCanceledException'
	assert_output --partial 'ItemCollectionSizeLimitExceeded'

	call UpdateItem '{"TableName":"games","Key":{"pk":{"S":"big"},"sk":{"N":"1"}},"UpdateExpression":"SET v = :m","ExpressionAttributeValues":{":m":{"S":"short"}}}'
	call DeleteItem '{"TableName":"games","Key":{"pk":{"S":"big"},"sk":{"N":"2"}}}'
	run -0 call Query '{"TableName":"games","Select":"COUNT","KeyConditionExpression":"pk = :p","ExpressionAttributeValues":{":p":{"S":"big"}}}'
	assert_equal "$(jq .Count <<<"$output")" "$((n - 1))"
}

# bats test_tags=long
@test "collections: tables without local indexes have no such limit" {
	cluster_start --collection-size 50K
	ddb create games -k pk --sort sk:N
	assert_equal "$(fill)" 200
}

is_refused() { # one more item, in a new place each time
	SORT=$((SORT + 1))
	! put big "$SORT" >/dev/null 2>"$TEMP/why"
}

# bats test_tags=long
@test "collections: one that shares its partition with others is parted from them first" {
	local i
	cluster_start --collection-size 200K --split-bytes 200K
	ddb create games -k pk --sort sk:N --local by-a=a:S
	for i in {1..20}; do
		printf '{"pk":"p%s","sk":1,"a":"x"}\n' "$i"
	done | ddb put games -
	SORT=0
	wait_for is_refused
	run -0 cat "$TEMP/why"
	assert_output --partial 'ItemCollectionSizeLimitExceededException'
	for i in {1..20}; do
		run -0 put "p$i" 2
	done
}
