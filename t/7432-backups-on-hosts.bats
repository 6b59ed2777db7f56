#!/usr/bin/env bats
# bats file_tags=long
# The pending backup of one host, as the others see it.
load bash/helpers
load bash/homes

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/*/log/archive.log || true
	homes_down
	temp_remove
}

status_at() { # HOST
	at "$1" backup --list --json | jq -r .BackupStatus
}

is_available_at() { # HOST
	[ "$(status_at "$1")" = AVAILABLE ]
}

@test "hosts: another host lists a pending backup, refuses the drop, and finishes the backup when its host is gone" {
	local lock
	temp_dir
	choose_net
	enrol a init >"$TEMP/token"
	enrol b join --token-file "$TEMP/token"
	enrol c join --token-file "$TEMP/token"
	at a config set archive "dir:$TEMP/repo"
	at a create tab --key id
	at a put tab '{"id":"1"}'
	wait_for at a node safe c
	exec {lock}>"$TEMP/c/run/push-tab.lock" # as if another process took the first snapshot
	flock "$lock"
	at c backup tab --no-wait
	assert_equal "$(status_at a)" CREATING
	run -1 at a call DeleteTable '{"TableName":"tab"}'
	assert_output --partial 'Table is being backed up: tab'
	at c down
	wait_for -t 120 is_available_at b
	at a drop tab --yes
	at b restore tab --as copy
	assert_equal "$(at a scan copy --consistent)" '{"id":"1"}'
}
