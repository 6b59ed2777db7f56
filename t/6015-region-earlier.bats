#!/usr/bin/env bats
# A peer whose programs are from before format level 9.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/versions

A=us-east-1 B=eu-west-1

b() {
	DDB_HOME=$TEMP/b PATH=$OLD:$PATH "$OLD/ddb" "$@" 3>&-
}

teardown() {
	[ -z "${OLD:-}" ] || b down || true
	cluster_teardown
}

# bats test_tags=long
@test "earlier region: writes pass both ways, and its removal comes with a warning, an event and a note" {
	temp_dir
	need_release
	unset "${!AWS_@}"
	export HOME=$TEMP DDB_HOME=$TEMP/home
	ddb up -d --port 0 --replicas 1 --region $A 3>&-
	b up -d --port 0 --replicas 1 --region $B --credentials "$DDB_HOME/credentials"
	ddb region add $B "http://127.0.0.1:$(<"$TEMP/b/port")"
	b region add $A "http://127.0.0.1:$(<"$DDB_HOME/port")"
	ddb create notes --key id
	ddb replica notes add $B
	ddb put notes '{"id":"a"}'
	b put notes '{"id":"b"}'
	wait_for b get notes a
	wait_for ddb get notes b
	run -0 ddb replica notes remove $B
	assert_output --partial "region $B has programs from before format level 9"
	ddb events | grep 'was removed: .* may be lost'
	assert_equal "$(ddb events --json | jq -r '.lost // empty')" items
	wait_for sh -c "ddb status 2>&1 | grep 'note: the latest loss .* $B was removed: .* may be lost'"
	wait_for ddb status -q
}
