#!/usr/bin/env bats
# bats file_tags=long
# The backups and restores of one host, as the others see them.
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

@test "hosts: another host lists a pending backup, keeps its dropped table, and finishes the backup when its host is gone" {
	local lock on_a on_b on_c
	temp_dir
	choose_net
	enrol a init >"$TEMP/token"
	enrol b join --token-file "$TEMP/token"
	enrol c join --token-file "$TEMP/token"
	at a config set archive "dir:$TEMP/repo"
	at a create tab --key id
	at a put tab '{"id":"1"}'
	wait_for at a node safe c
	# As if another process took the first snapshot.  An agent that has just started resumes the pending backups of all
	# hosts, so a and b are held up, too.
	exec {on_a}>"$TEMP/a/run/push-tab.lock" {on_b}>"$TEMP/b/run/push-tab.lock" {on_c}>"$TEMP/c/run/push-tab.lock"
	for lock in "$on_a" "$on_b" "$on_c"; do
		flock "$lock"
	done
	at c backup tab --no-wait
	assert_equal "$(status_at a)" CREATING
	at a call DeleteTable '{"TableName":"tab"}'
	assert_equal "$(at b desc tab --json | jq -r .TableStatus)" DELETING
	at c down
	exec {on_a}>&- {on_b}>&-
	wait_for -t 120 is_available_at b
	wait_for refute at a desc tab
	at b restore tab --as copy
	assert_equal "$(at a scan copy --consistent)" '{"id":"1"}'
}

@test "hosts: the agents of three hosts make one final backup" {
	temp_dir
	choose_net
	enrol a init >"$TEMP/token"
	enrol b join --token-file "$TEMP/token"
	enrol c join --token-file "$TEMP/token"
	at a config set archive "dir:$TEMP/repo"
	at a create tab --key id
	wait_for at a recovery tab on
	at b put tab '{"id":"1"}'
	at c drop tab --yes
	assert_equal "$(at a backup --list --system --json | jq -r .BackupStatus)" AVAILABLE
	at b restore tab --as copy
	assert_equal "$(at a scan copy --consistent)" '{"id":"1"}'
}

# A process that makes a backup is blocked on a lock.
backup_waits_at() { # HOST
	local pids
	pids=$(pgrep -d '|' -f "ddb-archive backup --home $TEMP/$1 ") || return 1
	grep -E -- "-> FLOCK +ADVISORY +WRITE +($pids) " /proc/locks
}

# Both hosts run the final backup, as they do when an agent starts while it is pending.
@test "hosts: a final backup stays when a slower host finds its table gone" {
	local on_a on_b id host
	temp_dir
	choose_net
	enrol a init >"$TEMP/token"
	enrol b join --token-file "$TEMP/token"
	at a config set archive "dir:$TEMP/repo"
	at a create tab --key id
	wait_for at a recovery tab on
	at a put tab '{"id":"1"}'
	wait_for at b recovery tab on
	exec {on_a}>"$TEMP/a/run/push-tab.lock" {on_b}>"$TEMP/b/run/push-tab.lock"
	flock "$on_a"
	flock "$on_b"
	at a call DeleteTable '{"TableName":"tab"}'
	wait_for compgen -G "$TEMP/?/run/backup-*.lock"
	id=$(at a backup --list --system --json | jq -r '.BackupArn | sub(".*/"; "")')
	for host in a b; do # this exits with 6 where the agent runs the backup already
		ddb-archive backup --home "$TEMP/$host" --record "$id" 3>&- {on_a}>&- {on_b}>&- &
		wait_for backup_waits_at $host
	done
	exec {on_a}>&-
	wait_for refute at a desc tab
	exec {on_b}>&-
	wait_for test ! -e "$TEMP/b/run/backup-$id.lock"
	assert_equal "$(at a backup --list --system --json | jq -r .BackupStatus)" AVAILABLE
	at b restore tab --as copy
	assert_equal "$(at a scan copy --consistent)" '{"id":"1"}'
}

@test "hosts: a restore stays with its host, and one that has hung writes nothing after another host has finished it" {
	local restore agent
	temp_dir
	choose_net
	enrol a init >"$TEMP/token"
	enrol b join --token-file "$TEMP/token"
	at a config set archive "dir:$TEMP/repo"
	at a create tab --key id
	at a put tab '{"id":"1"}'
	wait_for at b backup tab
	DDB_HOME=$TEMP/a DDB_FAULT=restore.fill:delay=5s ddb-archive restore tab --as copy 2>"$TEMP/said" 3>&- &
	restore=$!
	wait_for grep 'fault restore.fill' "$TEMP/said"
	agent=$(pgrep -f "ddb-archive agent .*$TEMP/a")
	kill -STOP "$restore" "$agent"
	DDB_HOME=$TEMP/b run ddb-archive restore --fill copy
	wait_for -t 120 at b put copy '{"id":"1","v":"new"}' || :
	kill -CONT "$restore" "$agent"
	assert_output --partial 'another host is filling it'
	wait "$restore"
	assert_equal "$(at a scan copy --consistent)" '{"id":"1","v":"new"}'
}

# The original makes a key that its clone never gets.
clone_with_pending_backup() { # [COMMAND before the copy]
	local lock
	temp_dir
	at a up -d --port 0 --replicas 1 3>&-
	at a config set archive "dir:$TEMP/repo"
	"$@"
	at a create tab --key id
	exec {lock}>"$TEMP/a/run/push-tab.lock"
	flock "$lock"
	at a backup tab --no-wait
	at a down
	exec {lock}>&-
	cp -a "$TEMP/a" "$TEMP/b"
	at a up -d --port 0 3>&-
	wait_for is_available_at a
	make_key
	at a backup tab
	at a down
	at b up -d --port 0 3>&-
	wait_for -t 120 at b drop tab --yes
	run -0 at b events
	refute_output --partial 'has failed'
}

@test "hosts: a clone raises no alarm for a pending backup that the original has finished, and lists none whose key it lacks" {
	clone_with_pending_backup
	is_available_at b
}

make_key() {
	DDB_HOME=$TEMP/a ddb-archive key
}

@test "hosts: a clone lists the original's backups after the original has rotated the key" {
	clone_with_pending_backup make_key
	assert_equal "$(status_at b | xargs)" 'AVAILABLE AVAILABLE' # the manifest has kept its key
}
