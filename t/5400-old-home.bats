#!/usr/bin/env bats
# Homes that commit 843bfbd made open whole, with the transactions that were under way: t/golden/make-home says how they came about, and
# t/golden/home-v1.json what is in them.
# prepare: t/tools/earlier 843bfbd
load bash/helpers

WHAT=$DDB_ROOT/t/golden/home-v1.json

# normal FILTER: what FILTER makes of the input, with sets and lists of items in one order
normal() {
	jq -S "[$1] | map(walk(if type == \"object\" then with_entries(if .key | IN(\"SS\", \"NS\", \"BS\") then .value |= sort else . end) else . end)) | sort_by([.pk, .sk] | tojson)"
}

# What the table must hold: every transaction that was decided has added 1 to v.
wanted() { # TABLE
	jq --arg table "$1" '.items[$table][] |
		if "decided" == (.name // .pk).S or ($table == "letters" and .pk.S == "every type") then .v.N |= ((. // "0" | tonumber) + 1 | tostring) else . end' "$WHAT"
}

found() { # TABLE
	ddb call Scan "{\"TableName\":\"$1\",\"ConsistentRead\":true}"
}

same_items() { # TABLE
	diff <(wanted "$1" | jq -s . | normal '.[]') <(found "$1" | normal '.Items[]')
}

# A definition as it was asked for.
shape='{TableName, AttributeDefinitions: (.AttributeDefinitions | sort_by(.AttributeName)), KeySchema,
	units: (.ProvisionedThroughput // {} | [.ReadCapacityUnits // 0, .WriteCapacityUnits // 0]),
	protected: (.DeletionProtectionEnabled // false),
	indexes: [(.LocalSecondaryIndexes // [])[], (.GlobalSecondaryIndexes // [])[] |
		{IndexName, KeySchema, Projection, units: (.ProvisionedThroughput // {} | [.ReadCapacityUnits // 0, .WriteCapacityUnits // 0])}]}'

same_definition() { # TABLE
	diff <(jq --arg table "$1" ".tables[] | select(.TableName == \$table)" "$WHAT" | jq -S "$shape") \
		<(ddb call DescribeTable "{\"TableName\":\"$1\"}" | jq -S ".Table | $shape")
}

unlocked() { # TABLE KEY: a plain write is taken
	ddb call --once UpdateItem "{\"TableName\":\"$1\",\"Key\":$2,\"UpdateExpression\":\"REMOVE never\"}"
}

team() { # NAME...: what the global index has of the red team
	ddb call Query '{"TableName":"numbers","IndexName":"by-team","KeyConditionExpression":"team = :t","ExpressionAttributeValues":{":t":{"S":"red"}}}' |
		jq -c '[.Items[] | [.name.S, .v.N]]'
}

team_is() {
	[ "$(team)" = "$1" ]
}

opens() { # HOW IT WAS STOPPED
	local table
	expect_faults
	temp_dir
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/golden/home-v1-$1.tar.xz"
	DDB_HOME_WANTED="$TEMP/C#?%2F"                   # old stores, too, open under any path
	mv "$TEMP/home" "$DDB_HOME_WANTED"
	cluster_start
	for table in letters numbers bytes; do
		same_definition "$table"
	done
	# Nodes ask for the outcome of the transactions, whose coordinators are gone, and carry it out.
	for table in letters numbers bytes; do
		wait_for same_items "$table"
	done
	for table in undecided decided; do
		wait_for unlocked letters "{\"pk\":{\"S\":\"$table\"}}"
	done
	wait_for unlocked numbers '{"pk":{"N":"7"},"sk":{"B":"AQ=="}}'
	wait_for unlocked numbers '{"pk":{"N":"8"},"sk":{"B":"AQ=="}}'
	for table in letters numbers bytes; do
		same_items "$table"
	done
	wait_for team_is '[["Ada","1"],["Grace",null],["decided","2"],["undecided","1"]]'
	assert_equal "$(ddb call Query '{"TableName":"numbers","IndexName":"by-name","ConsistentRead":true,"KeyConditionExpression":"pk = :p",
		"ExpressionAttributeValues":{":p":{"N":"1"}}}' | jq -c '[.Items[].name.S]')" '["Ada","Alan"]'
	assert_equal "$(ddb call DescribeTimeToLive '{"TableName":"letters"}' | jq -Sc .TimeToLiveDescription)" \
		'{"AttributeName":"until","TimeToLiveStatus":"ENABLED"}'
	assert_equal "$(ddb call ListTagsOfResource '{"ResourceArn":"arn:aws:dynamodb:us-east-1:000000000000:table/letters"}' | jq -Sc '.Tags | sort_by(.Key)')" \
		"$(jq -Sc '.tables[0].Tags | sort_by(.Key)' "$WHAT")"
	# The home goes on to live: it takes new items, and a new table.
	ddb call PutItem '{"TableName":"bytes","Item":{"pk":{"B":"bmV3"}}}'
	assert_equal "$(found bytes | jq .Count)" 4
	ddb create newer --key pk:S
	ddb put newer '{"pk":"a"}'
}

@test "an old home: one that was stopped opens with all items, indexes, settings and open transactions" {
	opens clean
}

# bats test_tags=long
@test "an old home: one that was killed does, too" {
	opens killed
}

# bats test_tags=long
@test "an old home: ddb up says that there is no way back, and the old nodes refuse the new stores without harm" {
	local old
	need_installed old tools/earlier 843bfbd
	expect_faults
	temp_dir
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/golden/home-v1-clean.tar.xz"
	cluster_start
	grep -F 'its data files now get a new format, which that version cannot open' "$TEMP/up.log"
	wait_for same_items letters
	run -0 ddb upgrade check
	assert_output --partial 'The cluster is at format level 1.'
	assert_output --partial 'there is no way back to version 0.1.0'
	cluster_stop
	sums() { cksum "$DDB_HOME"/node-a/wal/* "$DDB_HOME"/node-a/store/*.{db,run}; }
	sums >"$TEMP/before"
	run -9 timeout 120 "$old/ddb-node" --home "$DDB_HOME" --node a
	assert_output --partial 'it was written by a newer ddb'
	sums | diff "$TEMP/before" -
	cluster_start
	refute grep -F 'a new format' "$TEMP/up.log"
	same_items letters
}

# bats test_tags=long
@test "an old home: tables have no limits, until it is started with --throttle" {
	expect_faults
	temp_dir
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/golden/home-v1-clean.tar.xz"
	THROTTLE=1 cluster_start
	ddb create small --key k:S --provisioned 1:1     # 300 units at once, and then one a second
	head -c 400000 /dev/zero | tr '\0' x | jq -Rc '{ TableName: "small", Item: { k: { S: "1" }, v: { S: . } } }' >"$TEMP/put"
	for _ in {1..4}; do
		run -0 post PutItem "@$TEMP/put"
		assert_output '{}'
	done
	run -0 ddb limits small
	assert_output --partial 'ddb up --throttle'
	cluster_stop
	ddb up -d --port "$DDB_PORT" --throttle 3>&- 2>/dev/null
	is_refused() {
		post PutItem "@$TEMP/put" | grep -q TableWriteProvisionedThroughputExceeded
	}
	wait_for is_refused
	wait_for eval 'ddb limits small --json | jq -se "any(.[]; .refused > 0)"'
}
