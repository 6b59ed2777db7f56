#!/usr/bin/env bats
# bats file_tags=long
# The agent's queues of backups, restores, exports and imports: their order, their limits, and jobs that keep dying.
load bash/helpers

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# A cluster whose bucket has a file of two items.
begin() { # [OPTION...]
	cluster_start "$@"
	mkdir -p "$DDB_HOME/buckets/files"
	printf 'id\n1\n2\n' >"$DDB_HOME/buckets/files/a.csv"
}

import() { # TABLE [OPTION...]
	ddb import "$1" s3://files/a.csv --key id "${@:2}"
}

start_again() {
	cluster_stop
	ddb up -d --port "$DDB_PORT" "$@" 3>&-
}

@test "jobs: 50 imports wait with their tables, the next is refused, and after a restart they run in their order" {
	local i
	DDB_FAULT=import.item:delay=600s begin --archive-jobs 1
	for i in {10..59}; do
		import "table-$i" --no-wait
	done
	run import table-60 --no-wait --timeout 1s
	assert_failure
	assert_output --partial 'LimitExceededException: Subscriber limit exceeded: Only 50 imports'
	run -1 ddb desc table-60
	run -1 import table-59
	assert_output --partial ResourceInUseException
	assert_equal "$(post DescribeTable '{"TableName":"table-59"}' | jq -r .Table.TableStatus)" CREATING
	assert_equal "$(pgrep -fc "ddb-archive (import|restore) --home $DDB_HOME")" 1
	start_again --archive-jobs 1
	ddb import "$(ddb import --list --json table-59 | jq -r .ImportArn)"
	ddb import --list --json | jq -se 'length == 50 and all(.ImportStatus == "COMPLETED") and sort_by(.EndTime) == sort_by(.TableArn)'
}

@test "jobs: an import and a restore that keep dying fail, and leave no table that cannot be dropped" {
	local arn
	DDB_FAULT=import.item:kill:2,restore.fill:kill:1 begin
	ddb create source --key id
	arn=$(import dying --no-wait)
	run -1 ddb restore "$(ddb backup source)" --as restored
	assert_output --partial 'has given up after 5 attempts (Killed)'
	run -1 ddb import "$arn"
	assert_output --partial 'InternalError: ddb-archive has given up after 5 attempts (Killed)'
	assert_equal "$(ddb tables | xargs)" source
}

@test "jobs: an export that has waited has its own table, though another one has the name by then" {
	local arn
	DDB_FAULT=export.part:delay=600s begin
	ddb create twice --key id
	ddb put twice '{"id":"first"}'
	ddb recovery twice on
	for _ in 1 2 3; do
		arn=$(ddb export twice s3://exports --no-wait)
	done
	ddb drop twice --yes
	ddb create twice --key id
	ddb put twice '{"id":"second"}'
	ddb recovery twice on
	start_again
	ddb import copy "$(ddb export "$arn")" --key id
	assert_equal "$(ddb scan copy)" '{"id":"first"}'
}

has_time() { # KIND ARN
	"$DDB_ROOT/build/rel/t/tools/rows" "$1/${2##*/}/step/"
}

is_available() { # ARN
	has_output -F AVAILABLE ddb call DescribeBackup "{\"BackupArn\":\"$1\"}"
}

@test "jobs: a backup that waits for its turn or for its table is as of its request, also after a restart" {
	local table lock arn arns=()
	begin --archive-jobs 1
	for table in busy unarchived; do
		ddb create $table --key id
		ddb put $table '{"id":"1","v":"old"}'
	done
	ddb backup busy
	ddb put busy '{"id":"1","v":"asked"}'
	ddb put unarchived '{"id":"1","v":"asked"}'
	exec {lock}>"$DDB_HOME/run/push-busy.lock"       # as if another process read its archive
	flock "$lock"
	for table in busy busy unarchived; do
		arns+=("$(ddb backup $table --no-wait)")
		wait_for has_time backup "${arns[-1]}"
		refute is_available "${arns[-1]}"
	done
	ddb del busy 1
	ddb del unarchived 1
	start_again
	exec {lock}>&-
	for arn in "${arns[@]}"; do
		wait_for is_available "$arn"
		ddb restore "$arn" --as "${arn##*/}"
		assert_equal "$(ddb scan "${arn##*/}" --consistent)" '{"id":"1","v":"asked"}'
		ddb backup --delete "$arn"
		refute has_time backup "$arn"
	done
}

has_event() { # TEXT
	ddb events | grep -F "$1"
}

@test "jobs: a backup whose first snapshot is late is an event, and status counts it as a loss" {
	local lock arn
	own_clocks
	begin
	ddb create tab --key id
	exec {lock}>"$DDB_HOME/run/push-tab.lock"        # as if another process took that snapshot
	flock "$lock"
	arn=$(ddb backup tab --no-wait)
	clock_set archive +2m
	exec {lock}>&-
	wait_for has_event "the backup $arn also has the writes of up to"
	run -0 ddb status
	assert_output --regexp "note: the latest loss in .*$arn"
	ddb create second --key id
	exec {lock}>"$DDB_HOME/run/push-second.lock"
	flock "$lock"
	arn=$(ddb backup second --no-wait)
	clock_set archive +4m
	exec {lock}>&-
	wait_for has_event "the backup $arn also"
	run -0 ddb status
	assert_output --regexp "note: the latest loss of 2 within a day .*$arn"
}

@test "jobs: an export that waits for its turn is as of its request" {
	local arn
	DDB_FAULT=export.part:delay=600s begin --archive-jobs 1
	ddb create tab --key id
	ddb recovery tab on
	ddb export tab s3://exports --no-wait
	ddb put tab '{"id":"asked"}'
	arn=$(ddb export tab s3://exports --no-wait)
	wait_for has_time export "$arn"
	ddb del tab asked
	ddb put tab '{"id":"later"}'
	start_again
	ddb import copy "$(ddb export "$arn")" --key id
	assert_equal "$(ddb scan copy --consistent)" '{"id":"asked"}'
}
