#!/usr/bin/env bats
# ddb hot: what requests are for.
load bash/helpers
shared_cluster

@test "hot: the hottest keys and partitions come first, however they are read and written" {
	ddb create music --key artist:S --sort song:N
	for _ in {1..5}; do
		ddb put music '{"artist":"Bach","song":1}'
	done
	ddb put music '{"artist":"Holst","song":2}'
	ddb get music Bach 1
	post BatchGetItem '{"RequestItems":{"music":{"Keys":[{"artist":{"S":"Bach"},"song":{"N":"1"}},{"artist":{"S":"Satie"},"song":{"N":"3"}}]}}}'
	post TransactWriteItems '{"TransactItems":[{"Delete":{"TableName":"music","Key":{"artist":{"S":"Holst"},"song":{"N":"2"}}}},
		{"Put":{"TableName":"music","Item":{"artist":{"S":"Ravel"},"song":{"N":"4"}}}}]}'
	run -0 ddb hot music --json
	assert_equal "$(jq -sc 'map(select(.key)) | .[0].key, (map(.key.artist) | sort)' <<<"$output")" '{"artist":"Bach","song":1}
["Bach","Holst","Ravel","Satie"]'
	jq -se 'map(select(.key))[0] | .writes > .reads and .reads > 0' <<<"$output"
	jq -se '(map(select(.key | not)) | map(.partition)) as $p | all(.[]; .partition | IN($p[]))' <<<"$output"
	run -0 ddb hot music -n 1
	assert_line --index 0 --regexp '^KEY +PARTITION +READS +WRITES +SHARE$'
	assert_line --index 1 --regexp '^\{"artist":"Bach","song":1\} +[0-9]+ +[0-9.]+ +[0-9.]+ +[0-9]+ %$'
	assert_line --index 2 --regexp '^PARTITION +READS +WRITES +SHARE$'
}

@test "hot: a scan is for partitions, and for no key" {
	ddb create quiet --key k:S
	run -0 ddb hot quiet
	assert_output --partial "no recent requests"
	ddb scan quiet
	run -0 ddb hot quiet --json
	assert_equal "$(jq -sc 'map([has("key"), .reads > 0]) | unique' <<<"$output")" '[[false,true]]'
}

@test "hot: without a table it compares the keys of all tables, and names indexes" {
	ddb create carts --key k:S --global by-n=n:N
	ddb create users --key id:N
	ddb put users '{"id":7}'
	ddb scan carts --index by-n
	for _ in {1..30}; do
		post GetItem '{"TableName":"carts","Key":{"k":{"S":"big"}}}'
	done
	run -0 ddb hot -n 1
	assert_line --index 0 --regexp '^TABLE +KEY +PARTITION +READS +WRITES +SHARE$'
	assert_line --index 1 --regexp '^carts +\{"k":"big"\} .* 100 %$'
	assert_line --index 2 --regexp '^TABLE +PARTITION '
	run -0 ddb hot --json
	assert_line --partial '{"table":"users","key":{"id":7},'
	assert_line --partial '{"table":"carts/by-n","partition":'
	refute_output --partial '#'
}

@test "hot: an index has no count of writes, but its heat shows them" {
	own_cluster
	run -0 ddb hot
	assert_output --regexp 'no recent requests$'
	ddb create posts --key k:N --sort s:N --global by-g=g --local by-l=l
	is_warm() {
		seq -f '{"k":%g,"s":1,"g":"'$RANDOM'"}' 500 | ddb load posts -
		ddb hot posts/by-g --json | jq -es 'all(.writes == null) and any(.heat > 0)'
	}
	wait_for is_warm
	ddb query posts x --index by-g
	run -0 ddb hot posts/by-g
	assert_line --regexp '^\{"g":"x"\} +[0-9]+ +[0-9.]+ +- +100 %$'
	assert_line --partial 'Writes to an index are not counted'
	run -1 ddb hot posts/by-l
	assert_output --partial 'run `ddb hot posts`'
	run -1 ddb hot posts/nosuch
	run -1 ddb hot nosuch/by-g
	run -2 ddb hot posts/
}

@test "hot: tables that are not there, and names that cannot be" {
	run -1 ddb hot nosuch
	assert_output --partial "no such table"
	run -2 ddb hot x
	run -2 ddb hot music words
}

# bats test_tags=long
@test "hot, limits: they answer while the first ddb-memds is down" {
	local home=$BATS_TEST_TMPDIR/home
	ddb create words --key k:S --provisioned 5:5
	ddb put words '{"k":"a"}'
	mkdir "$home"
	ln -s "$DDB_HOME"/* "$home"
	rm "$home/cluster"
	sed 's#^memds .*#memds unix:run/nobody.sock\n&#' "$DDB_HOME/cluster" >"$home/cluster"
	run -0 --separate-stderr ddb hot words --json --home "$home"
	assert_line --partial '"key":{"k":"a"}'
	run -0 --separate-stderr ddb limits words --json --home "$home"
	assert_line --partial '"kind":"write","provisioned":5'
}

@test "limits, split: a cluster file without autoadmin, or without memds, is named as the cause" {
	local home=$BATS_TEST_TMPDIR/home program
	mkdir "$home"
	ln -s "$DDB_HOME"/* "$home"
	for program in autoadmin memds; do
		rm "$home/cluster"
		sed "/^$program /d" "$DDB_HOME/cluster" >"$home/cluster"
		run -4 ddb limits --home "$home"
		assert_line --partial "the cluster file has no line \"$program ADDRESS\""
		run -4 ddb split words --home "$home"
		assert_line --partial "the cluster file has no line \"$program ADDRESS\""
	done
}
