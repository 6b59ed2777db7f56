#!/usr/bin/env bats
# The agent's index of backups: what it spares the bucket, how it stays current, and the order of backups.
load bash/helpers
load bash/bucket

begin() {
	cluster_start --replicas 1
	[ -z "${BUCKET:-}" ] || bucket_use
	ddb create tab --key id
}

names() {
	ddb backup --list --json | jq -r .BackupName | xargs
}

@test "index: neither a start nor a listing waits for the bucket, even behind a request that does" {
	local arn describe
	bucket_start
	begin
	arn=$(ddb backup tab --name first)
	assert_equal "$(names)" first
	cluster_stop
	bucket_set hold .
	bucket_forget
	cluster_start
	ddb call DescribeBackup "{\"BackupArn\":\"$arn\"}" 3>&- &
	describe=$!
	wait_for bucket_saw '^GET .*/backup/'
	assert_equal "$(names)" first
	bucket_set hold
	wait "$describe"
}

# bats test_tags=long
@test "index: the changes of other processes are listed at once, without a scan, and no record is read twice" {
	local arn
	bucket_start
	begin
	arn=$(ddb backup tab --name first)
	assert_equal "$(names)" first
	bucket_set hold '^LIST .*/lost/( |$)'
	ddb-archive backup tab --name second
	assert_equal "$(names)" 'first second'
	ddb backup --delete "$arn"
	assert_equal "$(names)" second
	bucket_set hold
	assert_equal "$(names)" second
	cluster_stop
	bucket_forget
	cluster_start
	wait_for bucket_saw '^LIST .*/hidden/'
	assert_equal "$(names) $(bucket_count '^GET .*/backup/')" 'second 0'
}

lists() { # NAMES
	[ "$(names)" = "$1" ]
}

@test "index: it is rebuilt if it is damaged, and follows changes that nobody has announced" {
	local record
	begin
	record=$(echo "$DDB_HOME"/archive/*/backup/"$(ddb-archive backup tab --name first)")
	ddb backup tab --name second
	cluster_stop
	sed -i s/first/wrong/ "$DDB_HOME/archive-state/index-backup"
	cluster_start
	assert_equal "$(names)" 'first second'
	mv "$record" "$TEMP/record"
	wait_for lists second
	mv "$TEMP/record" "$record"
	wait_for lists 'first second'
}

# bats test_tags=long
@test "index: its file is encrypted with the home" {
	begin
	ddb backup tab --name telltale
	wait_for grep -q telltale "$DDB_HOME/archive-state/index-backup"
	ddb encrypt new-key "$TEMP/key"
	ddb encrypt on --key-file "$TEMP/key"
	refute any_file_has telltale "$DDB_HOME/archive-state"
	assert_equal "$(names)" telltale
}

# bats test_tags=long
@test "index: an inherited backup is listed, and deleting it only hides it" {
	local arn
	cluster_start --replicas 1
	ddb config set archive "dir:$TEMP/repo"
	ddb create tab --key id
	arn=$(ddb backup tab --name old)
	cluster_stop
	mv "$DDB_HOME" "$TEMP/lost"
	cluster_start --replicas 1
	ddb config set archive "dir:$TEMP/repo"
	ddb-archive recover
	ddb backup tab --name new
	assert_equal "$(names)" 'old new'
	ddb backup --delete "$arn"
	assert_equal "$(names)" new
	run -1 ddb restore "$arn" --as never
	assert_output --partial BackupNotFoundException
	run -1 ddb backup --delete "$arn"
	compgen -G "$TEMP/repo/*/backup/${arn##*/}/done"
}

backup_at() { # CLOCK OFFSET NAME
	clock_set "$1" "$2"
	ddb put tab "{\"id\":\"1\",\"v\":\"$3\"}"
	ddb backup tab --name "$3"
	clock_set "$1" 0
}

newest_is() { # NAME
	ddb restore tab --backup --as "$1"
	assert_equal "$(ddb get "$1" 1 --consistent | jq -r .v)" "$1"
}

@test "order: the last backup is the newest, whatever the agent's clock said" {
	own_clocks
	begin
	backup_at archive +8760h ahead
	backup_at archive 0 right
	newest_is right
	ddb backup --list --json | jq -se 'length == 2 and all(.BackupCreationDateTime <= now)'
	backup_at archive -8760h behind
	newest_is behind
	assert_equal "$(names)" 'ahead right behind'
}

# bats test_tags=long
@test "order: it is the newest for recover too, after all clocks were ahead" {
	own_clocks
	expect_faults
	begin
	backup_at all +8760h ahead
	backup_at all 0 right
	newest_is right
	cluster_stop
	mv "$DDB_HOME" "$TEMP/lost"
	rm -r "$TEMP"/lost/archive/*/t/*/reach
	cluster_start --replicas 1
	run -0 ddb-archive recover --repo "dir:$TEMP/lost/archive" tab
	assert_output --partial backup
	assert_equal "$(ddb get tab 1 --consistent | jq -r .v)" right
}

# bats test_tags=long
@test "order: the backup of a dropped table does not expire early because the agent's clock was behind" {
	own_clocks
	begin
	ddb recovery tab on
	clock_set archive -8760h
	ddb drop tab --yes
	clock_set archive 0
	ddb-archive prune --trust-clock
	ddb backup --list --system | grep AVAILABLE
}

@test "index: the agent answers and stops while its look at the directory hangs" {
	DDB_FAULT=agent.look:delay=600s cluster_start --replicas 1
	wait_for grep 'fault agent.look' "$DDB_HOME/log/archive.log"
	ddb backup --list
	cluster_stop
}
