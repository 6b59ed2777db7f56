# The rows of a BatchWriteItem share log entries, and are independent all the same.
load bash/helpers

# Writes the keys 0 to 24; item N has about N times BYTES.
write_batch() { # TABLE BYTES
	post BatchWriteItem "$(jq -nc --arg table "$1" --argjson bytes "$2" '{ReturnConsumedCapacity: "INDEXES",
		RequestItems: {($table): [range(25) | {PutRequest: {Item:
			{pk: {S: "\(.)"}, sk: {S: "s"}, x: {S: "\(. * $bytes)"}, pad: {S: ("p" * (. * $bytes + 1))}}}}]}}')"
}

units_of_batch() { # TABLE BYTES
	write_batch "$@" | jq -ce 'select(.UnprocessedItems == {}).ConsumedCapacity[] | del(.TableName)'
}

index_has() { # TABLE COUNT
	[ "$(ddb scan "$1" --index global --count)" = "$2" ]
}

@test "batch entries: rows that go together cost what single ones do, and reach indexes and streams, also after a split" {
	local bytes schema=(--key pk --sort sk --local local=x:S --global global=x:S)
	cluster_start
	ddb create together "${schema[@]}"
	ddb create single "${schema[@]}" --provisioned 1000:1000
	ddb tail together --enable --once
	for bytes in 100 1; do
		run -0 units_of_batch single $bytes
		assert_equal "$(units_of_batch together $bytes)" "$output"
		ddb split together --at $bytes
	done
	assert_equal "$(ddb scan together --consistent | sort)" "$(ddb scan single --consistent | sort)"
	wait_for index_has together 25
	assert_equal "$(ddb tail together --from start --once | wc -l)" 49 # item 0 has not changed
}

@test "batch entries: a partition's rows are one entry" {
	cluster_start
	ddb create few --key pk
	units_of_batch few 1
	ddb down
	run -0 ddb-wal cat --json "$DDB_HOME/node-a/wal"
	run -0 grep -c 03706164 <<<"$output" # the attribute "pad"
	assert [ "$output" -le 4 ]
}

@test "batch entries: only the row of a locked item is handed back" {
	export DDB_FAULT=tx.prepared:EIO
	daemon_options ddb-node --lease 10s --lock 10m
	cluster_start
	ddb create one --key pk
	ddb create two --key pk
	run -0 post TransactWriteItems "$(jq -nc '{TransactItems: [{Put: {TableName: ("one", "two"), Item: {pk: {S: "7"}}}}]}')"
	assert_output --partial InternalServerError
	run -0 write_batch one 1
	assert_equal "$(jq -c '.UnprocessedItems.one | map(.PutRequest.Item.pk.S)' <<<"$output")" '["7"]'
	assert_equal "$(ddb scan one --consistent --count)" 24
}
