#!/usr/bin/env bats
# A higher warm throughput splits a table, or a global index, ahead of its load.
load bash/helpers

teardown() {
	[ -z "${LOAD:-}" ] || kill -KILL "$LOAD" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

partitions() { # TABLE
	ddb status --json | jq ".cluster.tables[] | select(.name == \"$1\").partitions | length"
}

has_more_than() { # TABLE PARTITIONS
	[ "$(partitions "$1")" -gt "$2" ]
}

warm_status() { # TABLE
	ddb desc "$1" --json | jq -r '"\(.TableStatus) \(.WarmThroughput.Status)"'
}

is_warm() { # TABLE
	[ "$(warm_status "$1")" = "ACTIVE ACTIVE" ]
}

has_event() { # TEXT
	ddb events | grep -F "$1"
}

# bats test_tags=long
@test "warm: a table, its index and its restored copy get the partitions, and no item or change is lost" {
	cluster_start
	ddb create tab --key id --global by-g=g
	post UpdateTable '{"TableName":"tab","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}'
	seq 200 | jq -c '{id: "a\(.)", g: "\(.)"}' | ddb load tab
	ddb warm tab --index by-g --read 23000 --no-wait
	post UpdateTable '{"TableName":"tab","GlobalSecondaryIndexUpdates":[{"Update":{"IndexName":"by-g","WarmThroughput":{"ReadUnitsPerSecond":24000}}}]}' |
		jq -e '.TableDescription.TableStatus == "UPDATING"'
	is_warm tab
	ddb warm tab --write 12000 --no-wait
	seq 200 | jq -c '{id: "b\(.)", g: "\(.)"}' | ddb load tab --rate 200
	ddb warm tab --write 12000
	assert_equal "$(partitions tab)" 12
	run -0 ddb warm tab
	assert_output --partial '12000 12000 ACTIVE'
	has_event 'table tab: index by-g has 8 partitions for its warm throughput'
	run -0 ddb warm tab --index by-g
	assert_output --partial '24000  4000 ACTIVE'
	assert_equal "$(ddb scan tab | wc -l)" 400
	wait_for eval '[ "$(ddb scan tab --index by-g | wc -l)" = 400 ]'
	assert_equal "$(ddb tail tab --from start --once | wc -l)" 400
	run ! ddb warm tab --write 11999
	assert_output --partial 'decreasing WarmThroughput is not supported'
	run -1 ddb warm tab --index other
	run -1 ddb warm tab --index other --write 9000
	assert_output --partial 'has no global index other;'
	ddb warm tab --json | jq -e '.WriteUnitsPerSecond == 12000 and .Status == "ACTIVE"'
	ddb-archive push tab
	ddb-archive restore tab --as copy
	assert_equal "$(partitions copy)" 12
}

@test "warm: more provisioned throughput splits an empty table, but the defaults of on-demand do not" {
	cluster_start
	ddb create tab --key id --provisioned 5:5
	post UpdateTable '{"TableName":"tab","ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":3000}}'
	wait_for is_warm tab
	assert_equal "$(partitions tab)" 3
	post UpdateTable '{"TableName":"tab","BillingMode":"PAY_PER_REQUEST"}'
	is_warm tab
	assert_equal "$(partitions tab)" 3
}

catches_signals() { # PID
	find "/proc/$1/fd" -lname '*signalfd*' | grep -q .
}

@test "warm: a signal ends the waiting, and the command says that the partitions are still being split" {
	local pid rc=0
	cluster_start
	ddb create tab --key id
	ddb warm tab --write 200000 2>"$TEMP/err" 3>&- &
	pid=$!
	wait_for catches_signals "$pid"
	kill -TERM "$pid"
	wait "$pid" || rc=$?
	assert_equal "$rc" 143
	grep 'the partitions are still being split' "$TEMP/err"
	assert_equal "$(warm_status tab)" "ACTIVE UPDATING"
}

# bats test_tags=long
@test "warm: autoadmin dies midway under load, and the next one goes on" {
	expect_faults
	cluster_start
	node "$DDB_ROOT/t/tools/splits.mjs" tab --patient --rate 200 >"$TEMP/load" 2>&1 3>&- &
	LOAD=$!
	wait_for grep -qx loaded "$TEMP/load"
	ddb warm tab --write 48000 --no-wait
	wait_for has_more_than tab 4
	assert_equal "$(warm_status tab)" "ACTIVE UPDATING"
	kill -KILL "$(pid_of ddb-autoadmin)"
	wait_for is_warm tab
	assert_equal "$(partitions tab)" 48
	kill -TERM "$LOAD"
	wait "$LOAD" || { cat "$TEMP/load"; return 1; }
	LOAD=
}
