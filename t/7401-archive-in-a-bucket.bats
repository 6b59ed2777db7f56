#!/usr/bin/env bats
# One line in the cluster file moves the archive to an object store, and everything is archived there.
# bats file_tags=long
load bash/helpers
load bash/s3

setup_file() {
	s3_start
}

teardown_file() {
	s3_stop
	temp_remove
}

setup() {
	export HOME=$BATS_TEST_TMPDIR DDB_HOME=$BATS_TEST_TMPDIR/home
}

teardown() {
	ddb down
}

has_begun() { # TABLE
	ddb-archive restore "$1" --offline --print >/dev/null 2>&1
}

is_archived() { # TABLE TIME
	ddb-archive restore "$1" --offline --to-time "$2" --print >/dev/null 2>&1
}

@test "archive: in a bucket, every table can be restored to any time, without being asked" {
	ddb up -d --port 0 >/dev/null
	ddb down
	echo "archive s3://test/mine endpoint http://127.0.0.1:$(<"$S3/port") path-style" >>"$DDB_HOME/cluster"
	ddb up -d --port 0 >/dev/null
	ddb create things --key id >/dev/null
	ddb put things '{"id":"1","v":1}'
	wait_for has_begun things
	then=$(date +%s.%N)
	ddb put things '{"id":"1","v":2}'
	wait_for is_archived things "$(date +%s.%N)"
	run -0 ddb-archive restore things --offline --to-time "$then" --print
	assert_output '{"id":{"S":"1"},"v":{"N":"1"}}'
	run -0 ddb backup things
	ddb restore "$output" --as copy
	assert_equal "$(ddb get copy 1)" '{"id":"1","v":2}'
	assert_file_not_exists "$DDB_HOME/archive"
}

repo() {
	"$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$(<"$S3/port")" --path-style "s3://test/${folder:-emptied}" "$@"
}

is_followed() {
	archive_has followed
}

# The agent may commit again between the listing and the deletions, so callers repeat this.
delete_manifest() {
	local name
	for name in $(repo list | grep -oE '[0-9a-f]{32}/[^[:space:]]+' | grep -vE '^[0-9a-f]{32}/t/'); do
		repo delete "$name"
	done
	wait_for -t 15 eval 'ddb status -q 2>&1 | grep "the archive has vanished"'
}

@test "archive: a bucket that is emptied is a trouble, and is filled anew" {
	local name
	ddb up -d --port 0 >/dev/null
	ddb create things --key id >/dev/null
	ddb put things '{"id":"1","v":1}'
	ddb down
	echo "archive s3://test/emptied endpoint http://127.0.0.1:$(<"$S3/port") path-style" >>"$DDB_HOME/cluster"
	ddb up -d --port 0 >/dev/null
	wait_for is_followed
	for name in $(repo list | grep -oE '[0-9a-f]{32}/t/[^[:space:]]+'); do
		repo delete "$name"
	done
	wait_for delete_manifest
	wait_for has_begun things
	wait_for eval '! ddb status -q'
	run -1 ddb status -q
	assert_output --partial 'the archive has vanished'
	ddb restore "$(ddb backup things)" --as copy
	assert_equal "$(ddb get copy 1 --consistent)" '{"id":"1","v":1}'
}

@test "archive: a table is archived anew if its objects vanish after the agent has noticed the loss" {
	local name names folder=slowly
	ddb up -d --port 0 >/dev/null
	ddb create things --key id >/dev/null
	ddb put things '{"id":"1","v":1}'
	ddb down
	echo "archive s3://test/$folder endpoint http://127.0.0.1:$(<"$S3/port") path-style" >>"$DDB_HOME/cluster"
	ddb up -d --port 0 >/dev/null
	wait_for is_followed
	names=$(repo list | grep -oE '[0-9a-f]{32}/[^[:space:]]+')
	wait_for delete_manifest
	wait_for is_followed
	for name in $names; do
		[[ $name != */t/* ]] || repo delete "$name"
	done
	wait_for has_begun things
	ddb put things '{"id":"1","v":2}'
	wait_for is_archived things "$(date +%s.%N)"
	run -0 ddb-archive restore things --offline --print
	assert_output '{"id":{"S":"1"},"v":{"N":"2"}}'
}

@test "archive: a cluster that is recovered from its own bucket has the backups of the lost one" {
	local home arn
	for home in lost new; do
		export DDB_HOME=$BATS_TEST_TMPDIR/$home
		ddb up -d --port 0 --replicas 1 >/dev/null
		ddb down
		echo "archive s3://test/both endpoint http://127.0.0.1:$(<"$S3/port") path-style" >>"$DDB_HOME/cluster"
		ddb up -d --port 0 >/dev/null
		[ $home = lost ] || break
		ddb create things --key id
		ddb put things '{"id":"1"}'
		arn=$(ddb backup things)
		ddb del things 1
		ddb down
	done
	ddb-archive recover
	ddb-archive prune --keep-within 1ms
	ddb restore "$arn" --as copy
	assert_equal "$(ddb scan things -c) $(ddb scan copy -c)" '0 1'
}
