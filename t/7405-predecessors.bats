#!/usr/bin/env bats
# The backups and earlier times of a lost cluster, in the cluster that it was recovered into.
load bash/helpers

setup() {
	temp_dir
	mkdir "$TEMP/repo"
}

new_cluster() { # NAME [ARCHIVE]
	DDB_HOME_WANTED=$TEMP/$1 cluster_start --replicas 1
	[ $# -gt 1 ] || return 0
	ddb down
	echo "archive dir:$2" >>"$DDB_HOME/cluster"
	[ ! -f "$TEMP/key" ] || cp "$TEMP/key" "$DDB_HOME/archive.key"
	DDB_HOME_WANTED=$TEMP/$1 cluster_start
}

cluster_id() {
	sed -n 's/^cluster //p' "$DDB_HOME/cluster"
}

lose_cluster() {
	ddb down
	rm -r "$DDB_HOME"
}

ids() { # TABLE
	ddb scan "$1" | jq -r .id | sort | xargs
}

backups() {
	ddb call ListBackups '{}' | jq -r '.BackupSummaries[].BackupName' | xargs
}

has_gaps() { # N
	ddb call DescribeContinuousBackups '{"TableName":"notes"}' |
		jq -e ".ContinuousBackupsDescription.PointInTimeRecoveryDescription.Gaps | length == $1"
}

is_past() { # TIME
	jq -en "$EPOCHREALTIME > $1 + 0.01"
}

# Sets ARN, of a backup with the item 1, and EARLIER, when the table has 1 and 2.  It ends with 2 and 3.
first_life() {
	ddb create notes --key id
	ddb recovery notes on
	ddb put notes '{"id":"1"}'
	ARN=$(ddb backup notes --name first)
	for _ in 1 2; do # prune keeps the segment after a backup, too
		ddb put notes '{"id":"1"}'
		ddb-archive push notes
	done
	ddb put notes '{"id":"2"}'
	wait_for is_past "$EPOCHREALTIME"
	EARLIER=$EPOCHREALTIME
	wait_for is_past "$EARLIER"
	ddb del notes 1
	ddb put notes '{"id":"3"}'
	OLD=$(cluster_id)
}

@test "predecessor: backups and earlier times can be restored after recover" {
	new_cluster a "$TEMP/repo"
	first_life
	lose_cluster
	new_cluster b "$TEMP/repo"
	ddb-archive recover --dry-run
	assert_no_output backups
	run -0 --separate-stderr ddb-archive recover
	assert_empty "$stderr"
	ddb restore notes --to-time "$EARLIER" --as earlier # as a rule before this cluster has archived the table
	assert_equal "$(backups)" first
	ddb restore "$ARN" --as from-backup
	assert_equal "$(ids from-backup)" 1
	wait_for has_gaps 1
	assert_equal "$(ids earlier)" '1 2'
	assert_equal "$(ddb-archive restore notes --to-time "$EARLIER" --print | jq -r .id.S | sort | xargs)" '1 2'
	assert_equal "$(ddb-archive restore notes --print | jq -r .id.S | sort | xargs)" '2 3'
	run -2 ddb export notes s3://out --to-time "$EARLIER"
	assert_output --partial 'Restore the table to that time'
	run -2 ddb restore notes --to-time 1000 --as never
	ddb call DeleteBackup "{\"BackupArn\":\"$ARN\"}"
	assert_no_output backups
	run -1 ddb restore "$ARN" --as again
}

# bats test_tags=long
@test "predecessor: a second recovery, encrypted, and prune keeps what is needed" {
	local second later middle
	new_cluster a "$TEMP/repo"
	ddb-archive key
	cp "$DDB_HOME/archive.key" "$TEMP/key"
	first_life
	ddb create unrecovered --key id
	ddb put unrecovered '{"id":"only copy"}'
	ddb-archive push unrecovered
	ddb create idle --key id
	ddb-archive push idle
	lose_cluster
	new_cluster b "$TEMP/repo"
	ddb-archive recover notes idle
	wait_for has_gaps 1
	ddb put notes '{"id":"4"}'
	second=$(ddb backup notes --name second)
	later=$EPOCHREALTIME
	wait_for is_past "$later"
	ddb del notes 2
	middle=$(cluster_id)
	lose_cluster
	new_cluster c "$TEMP/repo"
	run -0 ddb-archive recover
	assert_output --partial "table idle: the lost cluster never archived it, so the table comes from the archive of cluster $OLD"
	assert_line --regexp "table unrecovered is not recovered, because it is only in the archive of a predecessor.* --cluster $OLD unrecovered"
	assert_equal "$(ids notes) / $(backups)" '3 4 / first second'
	run -0 ddb call ListBackups "{\"ExclusiveStartBackupArn\":\"$ARN\"}"
	assert_equal "$(jq -r '.BackupSummaries[].BackupArn' <<<"$output")" "$second"
	wait_for has_gaps 2
	ddb-archive prune
	ddb restore notes --to-time "$EARLIER" --as earlier
	ddb restore notes --to-time "$later" --as later
	assert_equal "$(ids earlier) / $(ids later)" '1 2 / 2 3 4'

	ddb-archive take-over --cluster "$OLD" --force
	ddb-archive take-over --cluster "$middle" --force
	ddb-archive prune --keep-within 1ms
	assert_equal "$(ddb-archive list --cluster "$OLD" -j | jq -r .table | sort | xargs)" 'notes unrecovered'
	run -8 ddb-archive restore notes --to-time "$EARLIER" --as pruned
	ddb restore "$ARN" --as first
	ddb restore "$second" --as second
	assert_equal "$(ids first) / $(ids second)" '1 / 2 3 4'
	ddb call DeleteBackup "{\"BackupArn\":\"$ARN\"}"
	ddb-archive prune --keep-within 1ms
	assert_equal "$(ddb-archive list --cluster "$OLD" -j | jq -r .table)" unrecovered
	assert_equal "$(ddb-archive restore unrecovered --print | jq -r .id.S)" 'only copy'
}

# bats test_tags=long
@test "predecessor: with another archive and key, recover says what stays behind, and its remedies work" {
	new_cluster a "$TEMP/repo"
	ddb-archive key
	cp "$DDB_HOME/archive.key" "$TEMP/old.key"
	first_life
	lose_cluster
	DDB_HOME_WANTED=$TEMP/b cluster_start --replicas 1 --format-level 10 # so that its links are objects
	ddb-archive key
	run -0 ddb-archive recover --repo "dir:$TEMP/repo" --key-file "$TEMP/old.key"
	assert_output --partial "so 1 backup and the point-in-time history of cluster $OLD stay behind in dir:$TEMP/repo"
	ddb-archive restore --repo "dir:$TEMP/repo" --key-file "$TEMP/old.key" --cluster "$OLD" --to-time "$EARLIER" --as earlier notes
	run -0 ddb-archive cat --repo "dir:$TEMP/repo" --key-file "$TEMP/old.key" --cluster "$OLD" notes
	assert_line --regexp 'put.*"id"'
	run -2 ddb-archive cat --cluster 12 notes
	assert_equal "$(ids earlier) / $(backups)" '1 2 / '
	run -1 ddb-archive adopt --cluster "$OLD"
	run -2 ddb-archive adopt --cluster "$(cluster_id)"
	run -2 ddb-archive adopt --cluster 12

	cp -a "$TEMP/repo/$OLD" "$DDB_HOME/archive"
	run ! ddb backup --list
	assert_output --partial key
	cat "$TEMP/old.key" >>"$DDB_HOME/archive.key"
	assert_equal "$(backups)" first
	ddb restore "$ARN" --as first
	assert_equal "$(ids first)" 1

	# An earlier version stores no links.
	rm -r "$DDB_HOME/archive/$(cluster_id)"/{predecessor,origin}
	assert_no_output backups
	run -0 ddb-archive adopt
	assert_output --partial 'the point-in-time history of 1 table'
	assert_equal "$(backups)" first
	wait_for has_gaps 1
}

# bats test_tags=long
@test "predecessor: one that goes on writing is not pruned" {
	local before
	new_cluster a "$TEMP/repo"
	first_life
	ddb down
	new_cluster b "$TEMP/repo"
	ddb-archive recover
	ddb down
	new_cluster a
	ddb put notes '{"id":"alive"}'
	ddb down
	new_cluster b
	before=$(find "$TEMP/repo/$OLD" -type f | sort)
	run -0 ddb-archive prune --keep-within 1ms
	assert_output --partial "the archive of cluster $OLD is read-only for this cluster"
	assert_equal "$(find "$TEMP/repo/$OLD" -type f | sort)" "$before"
}

# bats test_tags=long
@test "predecessor: a table whose only backup is two clusters old is recovered, or the exit status tells" {
	local name
	new_cluster a "$TEMP/repo"
	ddb create plain --key id
	ddb put plain '{"id":"1"}'
	ddb backup plain --name only
	OLD=$(cluster_id)
	lose_cluster
	new_cluster b "$TEMP/repo"
	ddb-archive recover
	ddb create newer --key id
	ddb backup newer
	lose_cluster
	for name in c d; do
		new_cluster "$name" "$TEMP/repo"
		mv "$TEMP/repo/$OLD" "$TEMP/away"
		run -3 ddb-archive recover --dry-run
		assert_output --partial "only cluster $OLD has archived them"
		mv "$TEMP/away" "$TEMP/repo/$OLD"
		run -0 ddb-archive recover --dry-run plain
		run -1 ddb-archive recover --dry-run absent
		run -0 ddb-archive recover
		assert_output --partial "table plain: the lost cluster never archived it"
		assert_equal "$(ids plain) / $(ids newer)" '1 / '
		lose_cluster
	done
}

# bats test_tags=long
@test "predecessor: one that has written again is listed with its successor, and its later times are a gap" {
	local new lost
	new_cluster a "$TEMP/repo"
	first_life
	ddb down
	lost=$EPOCHREALTIME
	# A time in the second in which a gap ends stands for that end.
	wait_for eval '[ "$EPOCHSECONDS" -gt $((${lost%.*} + 1)) ]'
	new_cluster b "$TEMP/repo"
	ddb-archive recover
	wait_for has_gaps 1
	new=$(cluster_id)
	ddb down
	new_cluster a
	ddb put notes '{"id":"stale"}'
	ddb down
	new_cluster b
	ddb call DescribeContinuousBackups '{"TableName":"notes"}' |
		jq -e "[.. | .Gaps? // empty | .[]] | length == 1 and .[0].FromDateTime <= $lost and .[0].ToDateTime > $lost"
	run -2 ddb restore notes --to-time "$lost" --as never
	lose_cluster
	new_cluster c "$TEMP/repo"
	run -2 ddb-archive recover --dry-run
	assert_line --regexp "$OLD: last archived 20[-0-9T:]+Z\$"
	assert_line --regexp "$new: last archived 20[-0-9T:]+Z; successor of $OLD\$"
	run -0 ddb-archive recover --dry-run --cluster "$OLD"
	assert_output --partial "has a successor, whose writes are not in this archive; unless the successor is a rehearsal, a clone or an abandoned attempt, give --cluster $new"
	run -0 --separate-stderr ddb-archive recover --cluster "$new"
	assert_equal "$stderr / $(ids notes)" ' / 2 3'
}

# bats test_tags=long
@test "predecessor: the order of ddb-operate(7) and the other one both give the old backups and exports" {
	local exported
	new_cluster a "$TEMP/repo"
	first_life
	ddb export notes s3://exports/one
	exported=$(ddb call ListExports '{}' | jq -er '.ExportSummaries[0].ExportArn')
	mv "$DDB_HOME/buckets" "$TEMP/repo" # where a cluster on several hosts has them
	ddb kit save "$TEMP/ddb.kit"
	lose_cluster

	new_cluster b
	run -0 ddb-archive recover --repo "dir:$TEMP/repo"
	assert_output --partial "ddb-archive adopt --cluster $OLD"
	run -0 ddb config set archive "dir:$TEMP/repo"
	assert_output --partial '`ddb-archive adopt` inherits its backups'
	ddb-archive adopt
	assert_equal "$(backups)" first
	lose_cluster

	new_cluster c
	run -0 bash -e < <(page_examples ddb-operate.7.md 'All hosts are lost' | sed -n "s,/mnt/safe,$TEMP,; s/^n\\$ //p")
	assert_output --partial "$ARN"
	assert_equal "$(ddb call ListExports '{}' | jq -r '.ExportSummaries[].ExportArn')" "$exported"
	assert_equal "$(ddb call DescribeExport "{\"ExportArn\":\"$exported\"}" | jq -r .ExportDescription.ExportStatus)" COMPLETED
	ddb import imported "s3://exports/one/AWSDynamoDB/${exported##*/}/data/" --key id --compression gzip
	assert_equal "$(ids imported)" '2 3'
}

# bats test_tags=long
@test "predecessor: a table whose only backup is from before a recovery and a rescue is recovered" {
	new_cluster a "$TEMP/repo"
	ddb create plain --key id
	ddb put plain '{"id":"1"}'
	ddb backup plain
	lose_cluster
	DDB_HOME_WANTED=$TEMP/b cluster_start
	ddb config set archive "dir:$TEMP/repo"
	ddb-archive recover
	ddb down
	rm -r "$DDB_HOME"/node-{b,c}
	ddb rescue --yes
	DDB_HOME_WANTED=$TEMP/b cluster_start
	wait_for test ! -e "$DDB_HOME/predecessor"
	lose_cluster
	new_cluster c "$TEMP/repo"
	ddb-archive recover
	assert_equal "$(ids plain)" 1
}
