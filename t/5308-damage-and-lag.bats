#!/usr/bin/env bats
# A block is damaged on the only replica that is up to date, or on one that must apply a very large entry.
# prepare: t/tools/earlier --all 8a0c43c8
# bats file_tags=long
load bash/helpers
load bash/damage
load bash/versions

MARK=q7Zk2xW9vB4nM6tY
STOPPED=()

teardown() {
	resume_all || true
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# One item has a mark by which to find it in a run.
start_with_items() { # [OPTION...]
	expect_faults
	little_log
	daemon_options ddb-autoadmin --one-partition
	cluster_start "$@"
	ddb node balance off
	ddb create notes --key id
	random_items old 1000 600 | ddb load notes
	ddb put notes "{\"id\":\"marked\",\"value\":\"$MARK\"}"
	wait_for applied
}

random_items() { # PREFIX COUNT BYTES
	head -c $(($2 * $3 * 3 / 4)) /dev/urandom | base64 -w "$3" | awk -v prefix="$1" '{ printf "{\"id\":\"%s%d\",\"value\":\"%s\"}\n", prefix, NR, $0 }'
}

# The node hangs, and so misses what is written.  The supervisor would restart a node that is killed.
hang() { # NODE
	STOPPED+=("$(pid_of ddb-node "$1")")
	kill -STOP "${STOPPED[-1]}"
}

resume_all() {
	[ ${#STOPPED[@]} -eq 0 ] || kill -CONT "${STOPPED[@]}"
	STOPPED=()
}

writes_have_removed() { # SEGMENT
	random_items new 40 100000 | ddb load notes && [ ! -e "$1" ]
}

write_until_trimmed() { # NODE
	local segments=("$DDB_HOME/node-$1"/wal/*.seg)
	wait_for writes_have_removed "${segments[-1]}"
}

flip_marked_item() { # NODE
	local run
	run=$(grep -l "$MARK" "$DDB_HOME/node-$1"/store/*.run)
	flip_bit "$run" "$(grep -abo "$MARK" "$run" | cut -d : -f 1)"
}

replicas() { # FILTER
	ddb status --json | jq -e "[.cluster.tables[].partitions[].replicas] | all($1)" >/dev/null
}

# The damaged block has a few of 1,000 items, so one of these keys may be in its range.
takes_writes() {
	local i written=0
	for i in {1..5}; do
		if ddb put notes "{\"id\":\"probe$i\"}" --timeout 3s; then written=$((written + 1)); fi
	done
	[ "$written" -ge 4 ]
}

has_marked_item() {
	ddb get notes marked --consistent --timeout 3s | grep -q "$MARK"
}

status_says() { # PATTERN
	! ddb status >"$TEMP/status" 2>&1 && grep "$1" "$TEMP/status"
}

damage_the_only_current_replica() {
	ddb node add b2 --zone "$(ddb node list --json | jq -r 'select(.name == "b").zone')"
	hang b
	wait_for replicas 'any(.role == "log" and .voting != false)'
	hang c
	write_until_trimmed a
	flip_marked_item a
	resume_all
}

@test "the entries of a log replica and the rows of a replica that lags repair the only one that is up to date" {
	start_with_items
	damage_the_only_current_replica
	wait_for has_marked_item
	wait_for replicas 'map(.node) | sort == ["a", "b", "c"]'
	wait_for ddb status -q
	grep -q 'repaired, with' "$DDB_HOME/log/node-a.log"
	ddb-scrub run --level sums --limit-rate 1G
	assert_equal "$(ddb scan notes --count --consistent)" 1041
}

@test "at format level 10 that repair waits, and status advises finishing the upgrade" {
	start_with_items --format-level 10
	damage_the_only_current_replica
	wait_for status_says 'if its repair does not end, run .ddb upgrade finish.'
	refute grep 'repaired, with' "$DDB_HOME/log/node-a.log"
	wait_for ddb upgrade finish
	wait_for has_marked_item
	wait_for ddb status -q
}

items_and_records() {
	ddb scan notes --consistent | sort
	ddb tail notes --from start --once
}

is_unchanged() {
	items_and_records | cmp - "$TEMP/before"
}

@test "after a snapshot, a stream's copy and a repair at format level 10, 8a0c43c8 has all items and records" {
	local snapshots
	need_release 8a0c43c8
	start_with_items --format-level 10
	ddb tail notes --enable --once
	random_items early 100 600 | ddb load notes
	wait_for applied
	hang c
	write_until_trimmed a
	write_until_trimmed b
	resume_all
	wait_for grep -q 'installed a snapshot' "$DDB_HOME/log/node-c.log"
	wait_for grep -q 'copying changes' "$DDB_HOME/log/node-c.log"
	flip_marked_item a
	run ! ddb-scrub run --level disk --limit-rate 1G
	wait_for grep -q 'repaired, with' "$DDB_HOME/log/node-a.log"
	random_items late 100 600 | ddb load notes
	wait_for applied
	wait_for replicas 'all(has("lacks") | not)'
	items_and_records >"$TEMP/before"
	[ "$(wc -l <"$TEMP/before")" -ge $((1241 + 280)) ]
	ddb down
	snapshots=$(grep -c 'installed a snapshot' "$DDB_HOME/log/node-c.log")

	export PATH=$OLD:$PATH
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for is_unchanged
	wait_for ddb status -q
	ddb-scrub run --level sums --limit-rate 1G
	# Every node has kept what it had, and has not just fetched it again.
	refute grep 'copied its change log' "$DDB_HOME"/log/node-?.log
	assert_equal "$(grep -c 'installed a snapshot' "$DDB_HOME/log/node-c.log")" "$snapshots"
}

damage_both_current_replicas() {
	hang c
	write_until_trimmed a
	write_until_trimmed b
	flip_marked_item a
	flip_marked_item b
	resume_all
}

@test "at format level 10 no snapshot has holes, and status advises finishing the upgrade before a rescue" {
	start_with_items --format-level 10
	damage_both_current_replicas
	wait_for status_says 'damaged on every replica.*first run .ddb upgrade finish.'
	refute grep 'without the rows that are damaged' "$DDB_HOME"/log/node-?.log
	wait_for ddb upgrade finish
	wait_for status_says 'node c has an older copy of them'
	refute grep 'upgrade finish' "$TEMP/status"
}

@test "without such a log the replica that lags inherits the hole, and a rescue keeps its older copy of the items" {
	start_with_items
	damage_both_current_replicas
	wait_for status_says 'node c has an older copy of them'
	run ! ddb get notes marked --consistent
	assert_output --partial 'damaged on the disks of all replicas'
	hang b
	wait_for takes_writes
	resume_all
	ddb down
	ddb rescue --yes --accept-loss
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_marked_item
	assert_equal "$(ddb scan notes --consistent --select id | grep -c '"old')" 1000
}

lose_marked_item() {
	local node
	start_with_items
	for node in a b c; do write_until_trimmed "$node"; done
	ddb down
	for node in a b c; do flip_marked_item "$node"; done
	ddb up -d --port "$DDB_PORT" 3>&-
	run ! ddb get notes marked --consistent
	wait_for status_says 'some items of table notes are damaged on every replica'
}

@test "a transaction on a lost item says that it is damaged, and not that it should be repeated" {
	local others
	lose_marked_item
	for others in 0 8; do
		run ! ddb call TransactWriteItems "$(jq -cn --argjson n "$others" \
			'{ TransactItems: [("marked", (range($n) | "new\(.)")) | { Put: { TableName: "notes", Item: { id: { S: . } } } }] }')"
		assert_output --partial 'damaged on the disks of all replicas'
	done
}

add_stuck_index() {
	ddb call UpdateTable '{"TableName":"notes","AttributeDefinitions":[{"AttributeName":"kind","AttributeType":"S"}],
		"GlobalSecondaryIndexUpdates":[{"Create":{"IndexName":"kinds","Projection":{"ProjectionType":"KEYS_ONLY"},
		"KeySchema":[{"AttributeName":"kind","KeyType":"HASH"}]}}]}' >/dev/null
	wait_for status_says 'backfill of an index cannot advance: partition 2 of table notes is waiting for items.*delete the index or'
}

@test "status reports a backfill over lost items, and both the index and the table can be deleted" {
	lose_marked_item
	add_stuck_index
	ddb index notes drop kinds
	status_says 'damaged on every replica'
	refute grep 'cannot advance' "$TEMP/status"
	add_stuck_index
	ddb call DeleteTable '{"TableName":"notes"}' >/dev/null
	wait_for ddb status
}

@test "status reports a backup over lost items, and the rescue that it advises lets a backfill end" {
	lose_marked_item
	ddb call CreateBackup '{"TableName":"notes","BackupName":"stuck"}' >/dev/null
	wait_for status_says 'a backup or an export cannot advance: partition 2 of table notes is waiting for items'
	ddb-archive backup --abandon notes
	add_stuck_index
	ddb down
	ddb rescue --yes --accept-loss
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_output -F ACTIVE ddb index notes
}

# A list of zeros takes twice as many bytes in a store as DynamoDB counts, so the old images of the batch exceed a frame.
@test "a replica borrows 20 MB of change records for one entry whose old image it has lost" {
	local blob n
	expect_faults
	cluster_start
	ddb create grids --key id --sort n:N
	ddb tail grids --enable --once
	for n in {1..25}; do
		jq -cn --argjson n "$n" '{ id: "x", n: $n, cells: [range(200000) | 0] }' | ddb put grids -
	done
	wait_for stores_have_all
	ddb down
	blob=$(find "$DDB_HOME/node-c/store" -name '*.blob' -size +100k | head -n 1)
	flip_bit "$blob" $(($(stat -c %s "$blob") / 2))
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb call BatchWriteItem "$(jq -cn '{ RequestItems: { grids: [range(1; 26) | { PutRequest: { Item: { id: { S: "x" }, n: { N: tostring } } } }] } }')"
	wait_for grep -q 'repaired, with' "$DDB_HOME/log/node-c.log"
	wait_for applied
	wait_for ddb status -q
	ddb-scrub run --level sums --limit-rate 1G
}
