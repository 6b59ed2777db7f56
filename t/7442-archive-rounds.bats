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

# bats test_tags=long
@test "rounds: a checkpoint that is outdated or damaged loses no write" {
	local name
	flushed_tables
	ddb put one '{"id":"1"}'
	in_bucket snapshot one
	ddb put one '{"id":"2"}'
	in_bucket flush
	name=$(bucket_repo list | grep -oE '[0-9a-f]{32}/chains/[0-9a-f]+')
	bucket_repo delete "$name"
	echo damaged | bucket_repo put "$name"
	ddb put one '{"id":"3"}'
	in_bucket flush
	assert_equal "$(ids_of one)" '1 2 3'
	in_bucket verify
}

has_published() { # COUNT
	[ "$(bucket_count '^PUT .*/[0-9a-f]{32}/reach/')" -ge "$1" ]
}

# From one round to the next nothing is read or listed.  Nor does any host publish in between: 10 s is the product's timer.
is_quiet() {
	local began=$SECONDS
	bucket_forget
	wait_for has_published 2 || return
	[ $((SECONDS - began)) -ge 9 ] && ! bucket_saw '/t/|/chains/|/intent/|/gap/|^(GET|LIST) .*/reach/'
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
