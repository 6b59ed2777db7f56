#!/usr/bin/env bats
# bats file_tags=long
# Gaps in the archive of a table with recovery: what stays restorable, and what operators are told.
load bash/helpers

teardown() {
	[ -z "${FOLLOWER:-}" ] || kill -CONT "$FOLLOWER" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

begin() { # [OPTION...]
	little_log --keep-unarchived 1M
	daemon_options ddb-autoadmin --table-wait 8s
	cluster_start --replicas 1 "$@"
	ddb create tab --key pk:S
	ddb put tab '{"pk":"first"}'
}

follower() {
	pgrep -f "ddb-archive push --home $DDB_HOME .*--follow"
}

collected() {
	ddb metrics | awk '/^ddb_node_log_collected_bytes_total/ { nodes++; idle += $NF == 0 } END { exit nodes == 0 || idle > 0 }'
}

overrun_log() {
	ddb bench -t tab -n 20000 --load -d 0 >/dev/null
	wait_for collected
}

window() { # FILTER
	ddb call DescribeContinuousBackups '{"TableName":"tab"}' | jq -e ".ContinuousBackupsDescription.PointInTimeRecoveryDescription | $1"
}

is_second_over() { # SECONDS
	[ "$EPOCHSECONDS" -gt "${1%.*}" ]
}

is_pruned() {
	ddb-archive prune --keep-within 1s
	window '.Gaps == null'
}

is_reported() {
	ddb status -q 2>&1 | grep 'the archive of table tab has a gap after .*ddb-archive acknowledge'
}

@test "gap: earlier times stay restorable until they are pruned, and status fails until it is acknowledged" {
	local earliest before within
	expect_faults
	begin
	ddb recovery tab on
	wait_for archive_has followed
	earliest=$(window .EarliestRestorableDateTime)
	FOLLOWER=$(follower)
	kill -STOP "$FOLLOWER"
	before=$EPOCHREALTIME
	ddb-archive push tab
	overrun_log
	within=$EPOCHREALTIME
	wait_for is_second_over "$within"
	kill -CONT "$FOLLOWER"
	wait_for window '.Gaps | length == 1'
	assert_equal "$(window .EarliestRestorableDateTime)" "$earliest"
	ddb restore tab --as before --to-time "$before"
	assert_equal "$(ddb scan before --consistent)" '{"pk":"first"}'
	ddb export tab s3://exports --to-time "$before"
	run -2 ddb restore tab --as within --to-time "$within"
	assert_output --regexp 'InvalidRestoreTimeException.*has a gap between 20.* and 20'
	ddb restore tab --as after --to-time "$(window '.Gaps[0].ToDateTime')"
	assert_equal "$(ddb scan after --consistent | wc -l)" 20001
	run -0 ddb recovery tab
	assert_output --partial 'the archive has a gap: the times between'
	run -8 ddb-archive restore tab --print --to-time "$within"
	assert_output --partial 'in between its archive has a gap'
	run -3 sh -c 'ddb-archive cat tab >/dev/null'
	assert_output --regexp 'writes after 20.* are missing, because the archive has a gap'
	ddb-archive cat tab --to-time "$before"
	wait_for sh -c "ddb events | grep 'table tab, partition .*: the archive has a gap after'"
	ddb-archive verify
	ddb down

	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	ddb-archive recover --repo "dir:$TEMP/home/archive" --to-time "$before"
	assert_equal "$(ddb scan tab --consistent)" '{"pk":"first"}'
	ddb down
	DDB_HOME_WANTED=$TEMP/third cluster_start --replicas 1
	run -0 ddb-archive recover --repo "dir:$TEMP/home/archive" --to-time "$within"
	assert_output --partial 'lies in a gap of its archive'
	assert_equal "$(ddb scan tab --consistent)" '{"pk":"first"}'
	ddb down

	cluster_start
	wait_for is_reported
	run -1 ddb status -q
	run -1 ddb-archive acknowledge other
	run -0 ddb-archive acknowledge tab
	assert_output --partial '1 gap is acknowledged'
	wait_for ddb status -q
	window '.Gaps | length == 1'
	ddb put tab '{"pk":"later"}'
	ddb-archive snapshot tab
	wait_for is_pruned
	window ".EarliestRestorableDateTime > $within"
}

@test "gap: one from before recovery was turned on is not reported" {
	begin
	ddb backup tab
	overrun_log
	ddb recovery tab on
	wait_for window .EarliestRestorableDateTime
	ddb-archive list --gaps | grep tab
	window '.Gaps == null'
	run -0 ddb-archive acknowledge
	assert_output --partial 'there is no new gap'
}

@test "gap: damage makes one too, which is reported until it is acknowledged" {
	local before v part
	begin
	ddb recovery tab on
	for v in 1 2 3 4; do
		ddb put tab "{\"pk\":\"first\",\"v\":$v}"
		ddb-archive push tab
		before=${before:-$EPOCHREALTIME}
	done
	part=$(find "$DDB_HOME/archive" -name '00000000*' -path '*/snap/*/*')
	find "${part%/snap/*}/log" -type f | sort | tail -n 2 | head -n 1 | xargs rm
	ddb-archive mend tab
	wait_for has_output -E 'the archive is damaged: .*tab.*ddb-archive acknowledge' ddb status
	ddb restore tab --as before --to-time "$before"
	assert_equal "$(ddb get tab first | jq .v) $(ddb get before first --consistent | jq .v)" '4 1'
	ddb-archive acknowledge tab
	wait_for ddb status -q
}

@test "gap: turning recovery off ends its report" {
	report_ends_with_recovery
}

@test "gap: in format 1, turning recovery off ends its report" {
	report_ends_with_recovery --format-level 10
}

report_ends_with_recovery() { # [OPTION...]
	expect_faults
	begin "$@"
	ddb recovery tab on
	wait_for archive_has followed
	FOLLOWER=$(follower)
	kill -STOP "$FOLLOWER"
	overrun_log
	kill -CONT "$FOLLOWER"
	wait_for is_reported
	ddb recovery tab off
	wait_for ddb status -q
	wait_for sh -c "ddb events | grep 'nothing is left to do about the losses of the archive'"
}

trimmed_bytes() {
	ddb metrics | awk '/^ddb_node_log_collected_bytes_total/ { print $NF }'
}

items_at() { # TIME
	ddb-archive restore tab --offline --print --to-time "$1" | wc -l
}

@test "gap: after two, with a split in the second, all times that the API offers can be restored, and no export spans one" {
	local first between trimmed time push
	expect_faults
	begin
	ddb recovery tab on
	wait_for archive_has followed
	FOLLOWER=$(follower)
	kill -STOP "$FOLLOWER"
	first=$EPOCHREALTIME
	ddb-archive push tab
	overrun_log
	ddb-archive push tab
	between=$EPOCHREALTIME
	ddb-archive push tab
	trimmed=$(trimmed_bytes)
	overrun_log
	wait_for differs "$trimmed" trimmed_bytes
	ddb split tab --at first
	ddb-archive push tab 3>&- &
	push=$!
	while kill -0 "$push" 2>/dev/null; do # so that the child's snapshot is later than its parent's
		ddb put tab '{"pk":"first"}'
	done
	wait "$push"
	ddb-archive push tab
	window '.Gaps | length == 2'
	assert_equal "$(items_at "$first")" 1
	for time in "$between" $(window '.Gaps[1].FromDateTime, .Gaps[].ToDateTime + 0.001'); do # the API cuts to milliseconds
		assert_equal "$time: $(items_at "$time")" "$time: 20001"
	done
	run -8 ddb-archive export tab --bucket exports --incremental-from "$first" --to-time "$between"
	run -8 ddb-archive export tab --bucket exports --incremental-from "$between"
	ddb-archive verify
	ddb put tab '{"pk":"later"}'
	ddb-archive snapshot tab
	wait_for is_pruned
	ddb-archive verify
	assert_equal "$(items_at "$(window .LatestRestorableDateTime)")" 20002
}

@test "gap: a short retention period makes none while the agent is behind a snapshot" {
	expect_faults
	begin
	ddb recovery tab on
	wait_for archive_has followed
	FOLLOWER=$(follower)
	kill -STOP "$FOLLOWER"
	ddb update tab first --set a=1
	ddb-archive push tab
	ddb update tab first --set b=2
	ddb-archive snapshot tab
	ddb-archive prune --keep-within 1ms
	ddb update tab first --set c=3
	kill -CONT "$FOLLOWER"
	wait_for -t 60 window ".LatestRestorableDateTime > $EPOCHREALTIME"
	ddb-archive prune --keep-within 1ms
	ddb-archive verify
	assert_equal "$(ddb-archive restore tab --print --offline | jq -c keys)" '["a","b","c","pk"]'

	ddb-archive snapshot tab
	ddb down
	ddb-archive prune --keep-within 1ms
	assert_equal "$(ddb-archive restore tab --print --offline | jq -c keys)" '["a","b","c","pk"]'
	run -0 ddb-archive cat tab
	assert_output ''
	ddb-archive verify
}
