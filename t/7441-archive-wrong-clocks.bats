#!/usr/bin/env bats
# A clock that was wrong leaves no mark on the restorable times.
load bash/helpers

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
