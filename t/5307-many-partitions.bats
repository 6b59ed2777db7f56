#!/usr/bin/env bats
# A cluster whose report, whose nodes' status and whose routing map each take several pages.
load bash/helpers
load bash/versions

TABLES=6
PARTITIONS=512

create_wide_tables() {
	local i
	ddb node balance off >/dev/null # a healthy status may show no leader during a transfer
	for ((i = 1; i <= TABLES; i++)); do
		ddb call CreateTable '{"TableName":"tab'"$i"'","BillingMode":"PAY_PER_REQUEST",
			"WarmThroughput":{"WriteUnitsPerSecond":'"$PARTITIONS"'000},"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
			"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}' >/dev/null
	done
	for ((i = 1; i <= TABLES; i++)); do
		wait_for ddb put "tab$i" '{"id":"first"}'
	done
}

save_healthy_status() { # DDB
	"$1" status --json >"$TEMP/status.json"
}

assert_all_are_led() { # DDB
	wait_for save_healthy_status "$1"
	run -0 jq -c '.cluster.tables | [length, ([.[].partitions[] | select(any(.replicas[]; .role == "leader"))] | length)]' "$TEMP/status.json"
	assert_output "[$TABLES,$((TABLES * PARTITIONS))]"
}

@test "many partitions: after a restart, a healthy status shows each with its leader" {
	expect_faults
	cluster_start
	create_wide_tables
	ddb down
	ddb up -d --home "$DDB_HOME" --port "$DDB_PORT" >>"$TEMP/up.log" 2>&1 3>&-
	assert_all_are_led ddb
	run -0 ddb get "tab$TABLES" first
	assert_output '{"id":"first"}'
}

# bats test_tags=long
@test "many partitions: the last release and this version read each other's reports" {
	need_release 72cd8ac3
	expect_faults
	with "$OLD" cluster_start
	create_wide_tables
	wait_for save_healthy_status ddb
	run -0 jq '[.cluster.tables[].partitions[]] | length' "$TEMP/status.json"
	assert_output $((TABLES * PARTITIONS))
	ddb down
	ddb up -d --home "$DDB_HOME" --port "$DDB_PORT" >>"$TEMP/up.log" 2>&1 3>&-
	assert_all_are_led "$OLD/ddb"
}

# bats test_tags=long
@test "many partitions: the links of global tables come with the pages" {
	has_links() { ddb status --json | jq -e '[.cluster.links[] | select(.state == "following") | .table] == ["early", "late"]'; }
	cluster_start --replicas 1 --regions us-east-1,eu-west-1
	ddb create early --key id
	create_wide_tables
	ddb create late --key id
	ddb replica early add eu-west-1
	ddb replica late add eu-west-1
	wait_for has_links
	run -0 ddb replica late --json
	assert_output --partial '"link":"following"'
}
