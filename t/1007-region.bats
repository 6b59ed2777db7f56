#!/usr/bin/env bats
# ddb region, and what the operator's commands show of links.
load bash/helpers
load bash/versions

A=us-east-1 B=eu-west-1

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ ! -d "$TEMP/other" ] || ddb down --home "$TEMP/other"
	cluster_teardown
}

other() {
	ddb --home "$TEMP/other" "$@" 3>&-
}

no_relay() {
	! pid_of ddb-relay
}

has_event() { # TEXT
	ddb events | grep -F "$1"
}

link_is() { # STATE
	ddb status --json | jq -e --arg s "$1" '.cluster.links == [.cluster.links[0]] and .cluster.links[0].state == $s'
}

@test "region: two clusters become peers while they run, and the relay comes and goes with them" {
	cluster_start --replicas 1
	other up -d --port 0 --replicas 1 --region $B --credentials "$DDB_HOME/credentials"
	no_relay
	run -0 ddb region add $B "http://127.0.0.1:$(<"$TEMP/other/port")"
	assert_output --partial "does not know this one yet; run \`ddb region add $A URL\` there"
	pid_of ddb-relay
	run -0 other region add $A "http://127.0.0.1:$DDB_PORT"
	assert_output ''
	run -0 ddb region
	assert_line --regexp "^$B +http://127.0.0.1:[0-9]+ +yes +no +0ms\$"
	other region cut $A
	run -0 ddb region mend $B
	assert_output --partial "run \`ddb region mend $A\` there"
	other region mend $A
	other create there --key id
	assert_equal "$(ddb --home "$DDB_HOME" --region $B tables)" there
	run -2 ddb status --region $B
	assert_output --partial 'is a remote region, which does not run in'
	ddb region remove $B
	wait_for no_relay
	ddb status
	run -1 ddb region remove $B
	run -0 ddb region add $B "http://127.0.0.1:$(<"$TEMP/other/port")" --delay 10ms
	assert_equal "$(ddb region --json | jq -c '[.reachable, .delay_ms]')" '[true,10]'
}

# bats test_tags=long
@test "region: a wrong peer changes nothing, and one that fails the test is entered with a reason" {
	local nobody
	old_cluster_file a # an accepted peer would raise its level
	cluster_start --replicas 1
	nobody=127.0.0.1:$(held_port)
	run -2 ddb region add $A "https://$nobody"
	run -2 ddb region add $B "$nobody"
	run -2 ddb region add $B "https://$nobody" --cacert "$TEMP/missing"
	run -2 ddb region add $B "https://$nobody" --cacert "$DDB_HOME/cluster"
	assert_output --partial 'has no certificate'
	run -2 ddb region add $B
	assert_equal "$(ddb status --json | jq .cluster.level)" 1
	run -3 ddb region add $B "http://$nobody"
	assert_output --partial "region $B is unreachable"
	has_event 'raised to 5 automatically'
	assert_output --partial 'the region stays in the cluster file'
	other up -d --port 0 --replicas 1 --region $B
	run -3 ddb region add $B "http://127.0.0.1:$(<"$TEMP/other/port")"
	assert_output --partial 'refuses the access key'
	ddb region --json | jq -se 'length == 1 and (.[0] | .reachable == false and (.error | contains("refuses")))'
	ddb down
	assert_equal "$(ddb region --json | jq .reachable)" null
}

# bats test_tags=long
@test "region: a cut holds writes back in both directions and shows, and a peer with a replica cannot be removed" {
	regions_start $A,$B --replicas 1
	ddb create notes --key id
	ddb replica notes add $B --no-wait
	run -1 ddb region remove $B
	assert_output --partial "table notes has a replica in $B"
	wait_for active notes
	wait_for link_is following
	run -0 ddb status
	assert_output --partial $'\n\nrelay: yes\n'
	assert_line --regexp "^notes +$B +following +[0-9]+\$"
	run -0 ddb top -n 1 --interval 200ms
	assert_line --regexp "^notes +$B +[0-9]+ m?s +no\$"
	ddb region cut $B
	ddb --region $B region --json | jq -e '.cut and (.reachable | not)'
	ddb put notes '{"id": "a"}'
	ddb --region $B put notes '{"id": "b"}'
	wait_for link_is failing
	ddb top -n 1 --interval 200ms --json | jq -se "any(.[]; .kind == \"link\" and .from == \"$B\" and .failing)"
	run -1 ddb get notes b --consistent
	run -1 ddb --region $B get notes a --consistent
	ddb --region $B region mend $A
	wait_for ddb get notes b
	wait_for ddb --region $B get notes a
	wait_for ddb status
}

# bats test_tags=long
@test "region: a deployment replaces the relay, and is not held up by one that has stopped" {
	expect_faults
	regions_start $A,$B --replicas 1
	mkdir "$TEMP/new"
	cp -l "$DDB_TEST_BIN"/* "$TEMP/new" 2>/dev/null || cp "$DDB_TEST_BIN"/* "$TEMP/new"
	run -0 ddb deploy --force "$TEMP/new"
	assert_line "relay restarts with the programs in $TEMP/new"
	assert_equal "$(readlink "/proc/$(pid_of ddb-relay)/exe")" "$TEMP/new/ddb-relay"
	ddb region remove $B
	wait_for no_relay
	run -0 ddb deploy --force "$DDB_TEST_BIN"
	refute_output --partial relay
}
