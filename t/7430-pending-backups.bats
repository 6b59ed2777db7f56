#!/usr/bin/env bats
# Backups and exports while they are pending: the drops that wait for them, their progress, and their failure.
load bash/helpers
load bash/bucket

begin() { # [OPTION...]
	cluster_start --replicas 1 "$@"
	ddb create tab --key id
	ddb put tab '{"id":"1"}'
}

# As if another process took the table's first snapshot.
stall_backups() {
	exec {LOCK}>"$DDB_HOME/run/push-tab.lock"
	flock "$LOCK"
}

resume_backups() {
	flock -u "$LOCK"
}

ask_autoadmin() { # VERB
	"$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool unix:run/autoadmin.sock "admin{verb=\"$1\" name=\"tab\"}"
}

is_held() {
	has_output -F more=1 ask_autoadmin describe
}

is_deleting() {
	[ "$(ddb desc tab --json | jq -r .TableStatus)" = DELETING ]
}

backup_is_whole() {
	ddb restore tab --backup --as copy
	assert_equal "$(ddb scan copy --consistent)" '{"id":"1"}'
}

has_event() { # TEXT
	ddb events | grep -F "$1"
}

@test "pending: a drop waits for the backup of a command, of which no agent knows" {
	local backup
	begin
	stall_backups
	ddb-archive backup tab 3>&- &
	backup=$!
	wait_for is_held
	ddb drop tab --yes --no-wait
	is_deleting
	resume_backups
	wait "$backup"
	wait_for refute ddb desc tab
	backup_is_whole
}

# bats test_tags=long
@test "pending: a dropped table stays DELETING while the agent hangs, and other tables still go" {
	local agent
	begin
	ddb create other --key id
	stall_backups
	ddb backup tab --no-wait
	agent=$(pgrep -f "ddb-archive agent .*$DDB_HOME")
	kill -STOP "$agent"
	ddb drop other --yes
	run ddb drop tab --yes --no-wait
	kill -CONT "$agent"
	assert_success
	is_deleting
	resume_backups
	wait_for refute ddb desc tab
	backup_is_whole
}

# bats test_tags=long
@test "pending: below level 11 a drop is refused in the end while the agent hangs, and other tables still go" {
	local agent
	begin --format-level 10
	ddb create other --key id
	stall_backups
	ddb backup tab --no-wait
	agent=$(pgrep -f "ddb-archive agent .*$DDB_HOME")
	kill -STOP "$agent"
	ddb drop other --yes
	run ddb call DeleteTable '{"TableName":"tab"}'
	kill -CONT "$agent"
	assert_output --regexp 'ResourceInUseException.*backup --abandon tab'
	resume_backups
	wait_for ddb drop tab --yes
	backup_is_whole
}

# bats test_tags=long
@test "pending: a reset waits for a backup" {
	begin --any-key
	stall_backups
	ddb backup tab --no-wait
	run ! ddb reset tab --timeout 500ms
	resume_backups
	wait_for ddb reset tab
	backup_is_whole
}

# bats test_tags=long
@test "pending: a drop waits for the first step of an export" {
	local pid
	begin
	DDB_FAULT=push.floor:delay=2s ddb-archive export tab --bucket out 3>&- &
	pid=$!
	wait_for is_held
	wait_for ddb drop tab --yes
	wait "$pid"
	assert_equal "$(zcat "$DDB_HOME"/buckets/out/AWSDynamoDB/*/data/*.gz)" '{"Item":{"id":{"S":"1"}}}'
}

@test "pending: deleting a backup frees its table, and so does --abandon" {
	begin
	stall_backups
	run -1 ddb-archive backup --abandon tab
	assert_output --partial 'has no pending backup'
	ddb backup --delete "$(ddb backup tab --no-wait)"
	refute is_held
	run ! ddb backup tab --timeout 1s
	assert_output --partial 'still CREATING'
	is_held
	ddb-archive backup --abandon tab
	ddb drop tab --yes
	ddb status
}

# bats test_tags=long
@test "pending: --abandon works while the bucket refuses everything" {
	bucket_start
	begin
	bucket_use
	stall_backups
	ddb backup tab --no-wait
	bucket_set refuse .
	is_held
	ddb-archive backup --abandon tab
	ddb drop tab --yes
}

# bats test_tags=long
@test "pending: a table with recovery can be dropped while the bucket is 100 ms away" {
	bucket_start
	begin
	bucket_use
	ddb recovery tab on
	bucket_set delay 100
	ddb drop tab --yes --timeout 2m
	bucket_set delay
	backup_is_whole
}

has_record() { # DIRECTORY
	"$DDB_ROOT/build/rel/t/tools/rows" --repo "dir:$1" backup/
}

# bats test_tags=long
@test "pending: the agent finishes the backup of a killed command, and reports one whose record it lacks" {
	local here elsewhere
	begin
	stall_backups
	ddb-archive backup tab 3>&- &
	here=$!
	ddb-archive backup --repo "dir:$TEMP/other" tab 3>&- &
	elsewhere=$!
	wait_for has_record "$DDB_HOME/archive"
	wait_for has_record "$TEMP/other"
	kill -KILL "$here" "$elsewhere"
	resume_backups
	wait_for refute is_held
	wait_for has_event 'has no record from which to resume it'
	backup_is_whole
}

# bats test_tags=long
@test "pending: a backup that fails is an event and an alarm, also after a restart, until it is acknowledged" {
	local arn
	begin
	install -D /dev/null "$DDB_HOME/archive/$(awk '$1 == "cluster" { print $2 }' "$DDB_HOME/cluster")/t" # where a directory must be
	arn=$(ddb backup tab --no-wait)
	wait_for has_event "table tab: backup/${arn##*/} has failed"
	wait_for sh -c 'ddb backup --list | grep DELETED'
	refute is_held
	cluster_stop
	cluster_start
	wait_for sh -c 'ddb status 2>&1 | grep "the last backup of 1 table has failed"'
	run -1 ddb status
	ddb metrics | grep -E '^ddb_autoadmin_troubles.*kind="backup".* 1$'
	run -0 ddb-archive acknowledge tab
	assert_output --partial '1 failed backup is acknowledged'
	ddb status
}
