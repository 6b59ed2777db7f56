#!/usr/bin/env bats
# A clock that was wrong leaves no mark on the restorable times, unless it has given writes their timestamps.
load bash/helpers
load bash/bucket

begin() {
	own_clocks
	cluster_start --replicas 1
	ddb create music --key id
}

# bats test_tags=long
@test "wrong clocks: a table is restorable though the router was a year off when recovery was turned on" {
	local offset time
	begin
	for offset in +8760h -8760h; do
		clock_set router $offset
		TEST_CLOCK=router ddb recovery music on
		clock_set router 0
		ddb put music '{"id":"1","v":"old"}'
		time=$EPOCHREALTIME
		ddb put music '{"id":"1","v":"new"}'
		ddb-archive push music
		ddb restore music --as "copy${offset#+}" --to-time "$time"
		assert_equal "$(ddb scan "copy${offset#+}" --consistent | jq -r .v)" old
		ddb recovery music off
	done
}

restorable_until() { # TABLE
	ddb-archive list "$1" --json | jq -r .to
}

is_flushed_after() { # TABLE TIME
	ddb-archive flush
	[[ $(restorable_until "$1") > $2 ]]
}

@test "wrong clocks: a flush that is a year ahead costs a dropped table no time, and moves no other time ahead" {
	local time
	bucket_start
	begin
	bucket_use
	ddb create dropped --key id
	ddb-archive flush
	wait_for is_flushed_after dropped "$(restorable_until dropped)"
	time=$(restorable_until dropped)
	ddb drop dropped --yes
	clock_set cron +8760h
	TEST_CLOCK=cron ddb-archive flush
	run -0 restorable_until dropped
	refute [ "$output" \< "${time:?}" ]
	ddb down
	[[ $(restorable_until music) < $(date -u -d '+1 minute' +%FT%T) ]]
}

latest_restorable() {
	post DescribeContinuousBackups '{"TableName":"music"}' | grep -oP 'LatestRestorableDateTime":\K[0-9]+'
}

# bats test_tags=long
@test "wrong clocks: after a write that was a year ahead, backups stay exact, and a copy of the table has exact times again" {
	local backup time
	begin
	ddb recovery music on
	ddb-archive push music
	clock_set all +8760h
	ddb put music '{"id":"1","v":"ahead"}'
	clock_set all 0
	ddb put music '{"id":"1","v":"old"}'
	time=$EPOCHREALTIME
	backup=$(ddb backup music)
	ddb put music '{"id":"1","v":"new"}'
	ddb-archive snapshot music
	run -0 ddb-archive prune --keep-within 1ms
	refute_output --partial deleted
	assert [ "$(latest_restorable)" -gt $((EPOCHSECONDS + 364 * 86400)) ]
	run -8 ddb-archive restore music --print --to-time "$time"
	assert_equal "$(ddb-archive restore music --print | jq -r .v.S)" new

	ddb recovery music off
	ddb restore "$backup" --as copy
	ddb recovery copy on
	ddb-archive flush
	time=$EPOCHREALTIME
	ddb put copy '{"id":"1","v":"new"}'
	assert_equal "$(ddb-archive restore copy --print --to-time "$time" | jq -r .v.S)" old
}
