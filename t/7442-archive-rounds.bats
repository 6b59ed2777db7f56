#!/usr/bin/env bats
# What rounds and flushes ask of a distant bucket, and which host runs them.
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/bucket
load bash/homes
load bash/versions

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${STOPPED:-}" ] || kill -CONT "$STOPPED" || :
	homes_down
	cluster_stop
	bucket_stop
	temp_remove
}

# The agent keeps to the home's directory, so the bucket sees only these commands.
in_bucket() { # COMMAND [ARGUMENT...]
	ddb-archive "$@" --repo "$BUCKET_URL" --endpoint "http://127.0.0.1:$(<"$BUCKET/port")" --region us-east-1 --profile bucket --path-style
}

flushed_tables() {
	local table
	bucket_start
	cluster_start --replicas 1
	for table in one two three; do
		ddb create $table --key id
	done
	in_bucket flush
	bucket_forget
}

touched() { # t|g: the number of tables, or of partitions, that requests have named
	grep -oE "/$1/[0-9a-f]{16}" "$BUCKET/requests" | sort -u | wc -l
}

ids_of() { # TABLE
	in_bucket restore "$1" --offline --print | jq -r .id.S | sort | xargs
}

@test "rounds: a flush touches only the partition that was written, also after a start" {
	expect_faults
	flushed_tables
	ddb down
	cluster_start
	ddb put two '{"id":"last"}'
	in_bucket flush
	assert_equal "$(touched t) $(touched g)" '1 1'
	assert_equal "$(ids_of two)" last
	in_bucket verify
}

# bats test_tags=long
@test "rounds: tables and partitions are flushed concurrently" {
	local table
	flushed_tables
	for table in one two three; do
		printf '{"id":"%s"}\n' {1..50} | ddb put $table -
	done
	bucket_set delay 300
	in_bucket flush
	[ "$(bucket_at_once /g/)" -gt 4 ]
}

@test "rounds: the first flush of several tables takes one commit, and so does one without writes" {
	local table
	flushed_tables
	for table in four five six; do
		ddb create $table --key id
		ddb put $table '{"id":"1"}'
	done
	for _ in first idle; do
		bucket_forget
		in_bucket flush
		assert_equal "$(bucket_count '^PUT .*/commit/')" 1
	done
	assert_equal "$(touched t) $(ids_of six)" '0 1'
}

# bats test_tags=long
@test "rounds: the partitions of a wide table are archived concurrently, and share their commit" {
	flushed_tables
	ddb create wide --key id --provisioned 1:64000
	printf '{"id":"%s"}\n' {1..2000} | ddb put wide -
	bucket_set delay 200
	in_bucket push wide
	[ "$(bucket_count '^PUT .*/snap/')" -ge 64 ]
	[ "$(bucket_at_once /snap/)" -gt 8 ]
	assert_equal "$(bucket_count '^PUT .*/commit/')" 2 # the second has the proof across tables
}

# bats test_tags=long
@test "rounds: a flush continues the snapshot of another process, also without a manifest" {
	local level
	bucket_start
	for level in 10 11; do
		DDB_HOME_WANTED=$TEMP/$level cluster_start --replicas 1 --format-level $level
		ddb create one --key id
		in_bucket flush
		ddb put one '{"id":"1"}'
		in_bucket snapshot one
		ddb put one '{"id":"2"}'
		in_bucket flush
		ddb put one '{"id":"3"}'
		in_bucket flush
		assert_equal "$(ids_of one)" '1 2 3'
		in_bucket verify
		ddb down
	done
}

has_published() { # COUNT
	[ "$(bucket_count '^PUT .*/commit/')" -ge "$1" ]
}

# No host commits between two rounds, 10 s being the product's timer.  Together they make less than one request per second.
is_quiet() {
	local began
	bucket_forget
	wait_for has_published 1 || return
	began=$SECONDS
	bucket_forget
	wait_for has_published 2 || return
	[ $((SECONDS - began)) -ge 19 ] && [ "$(bucket_count)" -lt $((SECONDS - began)) ] && ! bucket_saw /t/
}

has_archived() { # ID
	ddb-archive restore notes --offline --print | grep "$1"
}

# bats test_tags=long
@test "rounds: one of three hosts archives, and another takes over when it hangs" {
	local token
	bucket_start
	choose_net
	token=$(enrol a init --uses 0)
	DDB_HOME=$TEMP/a bucket_use
	at a create notes --key id
	wait_for has_published 1
	enrol b join "$token"
	enrol c join "$token"
	wait_for -t 240 is_quiet
	STOPPED=$(pgrep -f "ddb-archive push --home $TEMP/a .*--follow")
	kill -STOP "$STOPPED"
	at b put notes '{"id":"meanwhile"}'
	DDB_HOME=$TEMP/b wait_for has_archived meanwhile
	kill -CONT "$STOPPED"
	wait_for -t 240 is_quiet
	DDB_HOME=$TEMP/b ddb-archive verify
}

# bats test_tags=long
@test "rounds: they need no lease from an autoadmin of 72cd8ac3" {
	local id
	need_release 72cd8ac3
	bucket_start
	install_all "$OLD"
	install_from "$DDB_TEST_BIN" ddb-archive
	PATH=$TEMP/bin:$PATH
	cluster_start --replicas 1
	bucket_use
	ddb create notes --key id
	for id in first second; do
		ddb put notes "{\"id\":\"$id\"}"
		wait_for has_archived $id
	done
	wait_for ddb status
}
