#!/usr/bin/env bats
# Reads without ConsistentRead lack no old items while nodes die and start again.
load bash/helpers

setup() {
	expect_faults
	cluster_start
	ddb call CreateTable '{"TableName":"tab","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
		"GlobalSecondaryIndexes":[{"IndexName":"by-g","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
		"Projection":{"ProjectionType":"KEYS_ONLY"}}]}' >/dev/null
	wait_for ddb scan tab --index by-g
}

none_lacks_an_item() { # AGE KILLS EVERY
	export -f pid_of
	run -0 timeout 300 node "$DDB_ROOT/t/tools/fresh.mjs" tab by-g "$@" 'kill -KILL "$(pid_of ddb-node "$1")"'
	printf '# reads, stale ones, ms of the oldest item lacked: %s\n' "${lines[@]}" >&3
	assert_equal "$(grep -cE '^[A-Za-z]+ [1-9][0-9]* 0 ' <<<"$output")" 3
}

items() { # COUNT [OPTION...]
	[ "$(ddb scan tab --eventual "${@:2}" | wc -l)" = "$1" ]
}

# The node's log says of the last entry of each partition that it is chosen.  The catalogue, group 1, is always written to.
is_noted() { # NODE
	ddb-wal cat --json "$DDB_HOME/node-$1/wal" | jq -se 'map(select(.group > 1)) | group_by(.group) |
		all((map(select(.kind == "entry").slot) | max) == (map(select(.kind == "chosen").slot) | max))'
}

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "${stopped[@]}"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# bats test_tags=long
@test "no read lacks an item that is two seconds old when a node starts again" {
	none_lacks_an_item 2 1 3
}

# bats test_tags=long
@test "no read lacks an item that is five seconds old while a node is killed every nine seconds" {
	none_lacks_an_item 5 "${KILLS:-4}" 9
}

# bats test_tags=long
@test "without a quorum, a node that has crashed answers with what it knew" {
	local i
	for ((i = 0; i < 20; i++)); do
		post PutItem "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"k$i\"},\"g\":{\"S\":\"g$i\"}}}" >/dev/null
	done
	wait_for items 20 --index by-g
	"$DDB_ROOT/t/kill/converged" "$DDB_HOME"
	wait_for is_noted a
	stopped=("$(pid_of ddb-node b)" "$(pid_of ddb-node c)")
	kill -STOP "${stopped[@]}"
	kill -KILL "$(pid_of ddb-node a)"
	items 20
	items 20 --index by-g
}
