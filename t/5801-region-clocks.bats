#!/usr/bin/env bats
# A global table when the clocks of one region are ahead for a while.
load bash/helpers

a() { DDB_HOME=$TEMP/a ddb "$@"; }
b() { DDB_HOME=$TEMP/b TEST_CLOCK=b ddb "$@"; }

setup() {
	local port_a port_b
	own_clocks
	daemon_options ddb-relay --horizon 200ms
	port_a=$(held_port) port_b=$(held_port)
	a up -d -p "$port_a" --region us-east-1 --replicas 1 3>&-
	b up -d -p "$port_b" --region eu-west-1 --replicas 1 --credentials "$TEMP/a/credentials" 3>&-
	a region add eu-west-1 "http://127.0.0.1:$port_b"
	b region add us-east-1 "http://127.0.0.1:$port_a"
	a create notes --key id
	a replica notes add eu-west-1
}

teardown() {
	DDB_HOME=$TEMP/a cluster_stop
	DDB_HOME=$TEMP/b cluster_stop
	temp_remove
}

has() { # REGION VALUE
	has_output -F "\"v\":\"$2\"" "$1" get notes 1
}

reports() { # REGION TEXT
	has_output -F "$2" "$1" status
}

is_archived_ahead() {
	local window
	window=$(b recovery notes) || return 2
	[[ $(cut -d ' ' -f 3 <<<"$window") > $(date -u -d '+5 minutes' +%FT%T) ]]
}

# bats test_tags=long
@test "region clocks: after they were ahead while nothing was written, the later put wins" {
	b recovery notes on
	clock_set b +10m
	wait_for is_archived_ahead
	clock_set b 0
	wait_for refute is_archived_ahead
	a region cut eu-west-1
	b put notes '{"id":"1","v":"earlier"}'
	a put notes '{"id":"1","v":"later"}'
	a region mend eu-west-1
	wait_for has b later
	has a later
	wait_for b status
}

# bats test_tags=long
@test "region clocks: writes wait only while their clock is ahead, and status names each cause" {
	clock_set b +10m
	b put notes '{"id":"1","v":"ahead"}'
	wait_for reports a 'its clocks are far ahead'
	refute reports a --lost
	refute has a ahead
	clock_set b 0
	wait_for has a ahead
	a put notes '{"id":"1","v":"answer"}'
	wait_for has b answer
	wait_for reports a 'the versions of table notes are ahead of the clocks'
	wait_for reports b 'the versions of table notes are ahead of the clocks'
	a replica notes remove eu-west-1
	a replica notes add eu-west-1
	has b answer
}
