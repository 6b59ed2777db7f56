#!/usr/bin/env bats
# ddb backup, ddb recovery and ddb restore, as ddb-backup(1) describes them.
load helpers
shared_cluster

table_with_item() { # TABLE
	ddb create "$1" --key id >/dev/null
	ddb put "$1" '{"id":"1","v":"old"}'
}

# TIME is in seconds since 1970.
can_restore_after() { # TABLE TIME
	local state last
	read -r state _ last < <(ddb recovery "$1")
	[ "$state" = on ] && [ -n "$last" ] && [ "$(date -d "$last" +%s)" -gt "$2" ]
}

@test "backup: it is listed, outlives its table, is restored, and goes when it is deleted" {
	table_with_item kept
	table_with_item other
	arn=$(ddb backup kept --name before)
	ddb put kept '{"id":"1","v":"new"}'
	run -0 ddb backup --list
	assert_line --regexp "kept.*$arn"
	assert_output --partial before
	run -0 ddb backup --list other
	refute_output --partial "$arn"
	run -1 ddb restore "$arn" --as other
	ddb drop kept --yes
	ddb restore "$arn" --as kept-again
	assert_equal "$(ddb get kept-again 1 --consistent)" '{"id":"1","v":"old"}'
	ddb backup --delete "$arn"
	run -0 ddb backup --list
	refute_output --partial "$arn"
	run -1 ddb restore "$arn" --as never
	assert_output --partial BackupNotFoundException
	run -1 ddb backup --delete "$arn"
}

@test "backup: a table that is missing and wrong arguments are refused" {
	run -1 ddb backup missing
	assert_output --partial missing
	run -2 ddb backup
	assert_output --partial 'a table is missing'
	run -2 ddb backup --delete missing
	assert_output --partial 'wants the ARN of a backup'
}

@test "recovery: while it is on, a table is restored to a time in the range that it prints" {
	table_with_item timed
	run -0 ddb recovery timed
	assert_output off
	ddb recovery timed on --days 7
	wait_for can_restore_after timed "$((EPOCHSECONDS + 1))"
	read -r _ _ before < <(ddb recovery timed)
	ddb put timed '{"id":"1","v":"new"}'
	wait_for can_restore_after timed "$((EPOCHSECONDS + 1))"
	ddb restore timed --to-time "$before" --as earlier
	ddb restore timed --as latest
	assert_equal "$(ddb get earlier 1 --consistent)" '{"id":"1","v":"old"}'
	assert_equal "$(ddb get latest 1 --consistent)" '{"id":"1","v":"new"}'
	run -2 ddb restore timed --to-time 2001-01-01T00:00:00Z --as too-early
	ddb recovery timed off
	run -0 ddb recovery timed
	assert_output off
}
