#!/usr/bin/env bats
# ddb down archives the last writes, or says that it could not.
load bash/helpers

followed() { # TABLE...
	local table
	for table; do
		ddb create "$table" --key id
		ddb recovery "$table" on
	done
}

is_archived() { # TABLE
	assert_equal "$(ddb-archive restore "$1" --offline --print)" '{"id":{"S":"last"}}'
}

@test "down: archives the last write" {
	cluster_start --replicas 1 --archive-wait 2m
	followed tab
	ddb put tab '{"id":"last"}'
	run -0 ddb down --wait 3m
	assert_output ''
	is_archived tab
	ddb-archive verify
}

# bats test_tags=long
@test "down: a recovery has the last writes and users, though tables have just got and lost their recovery" {
	local table
	cluster_start
	followed former old
	wait_for archive_has followed
	ddb recovery former off
	followed new
	ddb put old '{"id":"last"}'
	ddb put new '{"id":"last"}'
	ddb user create ann
	ddb down
	DDB_HOME_WANTED=$TEMP/second cluster_start
	run -0 ddb-archive recover --repo "dir:$TEMP/home/archive"
	for table in old new; do
		assert_line --regexp "^$table +followed .* common time +recovered"
		assert_equal "$(ddb scan $table --consistent)" '{"id":"last"}'
	done
	ddb user list | grep ann
}

# bats test_tags=long
@test "down: says that the archive cannot be written, and the next run makes up for it" {
	cluster_start --replicas 1
	followed tab
	wait_for archive_has followed
	ddb put tab '{"id":"last"}'
	mv "$DDB_HOME/archive" "$TEMP/away"
	wait_for break_archive
	run -3 ddb down
	assert_output --regexp 'the last writes could not be archived: .*log/archive.log'
	nobody
	rm "$DDB_HOME/archive"
	mv "$TEMP/away" "$DDB_HOME/archive"
	cluster_start
	run -0 ddb down
	assert_output ''
	is_archived tab
}

# bats test_tags=long
@test "down: waits for the archive no longer than --archive-wait, and names the region" {
	DDB_FAULT=flush.tables:delay=600s regions_start us-east-1,eu-west-1 --replicas 1 --archive-wait 1s
	AWS_REGION=eu-west-1 followed tab
	run -3 ddb down
	assert_output --regexp 'could not be archived: .*--archive-wait.* keep .*/regions/eu-west-1'
	refute pgrep -f "ddb-archive flush --home $DDB_HOME"
}

# bats test_tags=long
@test "down: a second signal does not wait for the archive" {
	DDB_FAULT=flush.tables:delay=600s cluster_start --replicas 1 --archive-wait 1h
	followed tab
	run -3 ddb down --wait 0
	wait_for grep 'fault flush.tables' "$DDB_HOME/log/archive.log"
	run -3 ddb down
	assert_output --partial 'could not be archived: a second signal'
}

# bats test_tags=long
@test "down: SIGTERM to the supervisor archives the last write, too" {
	cluster_start --replicas 1
	followed tab
	ddb put tab '{"id":"last"}'
	kill -TERM "$(<"$DDB_HOME/ddb.pid")"
	wait_for nobody
	is_archived tab
}

# bats test_tags=long
@test "down: leaves no job behind, even one that hangs" {
	local follower
	expect_faults
	cluster_start --replicas 1
	followed tab
	ddb put tab '{"id":"last"}'
	wait_for is_archived tab
	follower=$(pgrep -f "ddb-archive push --home $DDB_HOME .*--follow")
	kill -STOP "$follower"
	ddb down
	is_dead "$follower"
}

has_definitions() { # COUNT
	[ "$(archive_rows t/ | grep -c /def/)" -eq "$1" ]
}

# bats test_tags=long
@test "recovery off: the last write is archived, and so is the setting" {
	cluster_start --replicas 1
	followed tab
	wait_for archive_has followed
	ddb put tab '{"id":"last"}'
	ddb recovery tab off
	wait_for has_definitions 2
	wait_for is_archived tab
	ddb down
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	run -0 ddb-archive recover --repo "dir:$TEMP/home/archive"
	assert_output --partial 'not followed'
	assert_equal "$(ddb recovery tab)" off
}

# bats test_tags=long
@test "recovery off: the shutdown finishes a last push that it has cut off" {
	DDB_FAULT=push.last:delay=600s cluster_start --replicas 1
	followed tab
	wait_for archive_has followed
	ddb put tab '{"id":"last"}'
	ddb recovery tab off
	wait_for grep 'fault push.last' "$DDB_HOME/log/archive.log"
	kill -KILL "$(<"$DDB_HOME/ddb.pid")"
	wait_for nobody
	has_definitions 1
	cluster_start --archive-wait 2m
	run -0 ddb down --wait 3m
	has_definitions 2
	is_archived tab
}

# bats test_tags=long
@test "recovery off: a shutdown right after it loses no write" {
	cluster_start --replicas 1
	followed tab dropped
	ddb drop dropped --yes
	ddb put tab '{"id":"last"}'
	ddb recovery tab off
	run -0 ddb down
	assert_output ''
	is_archived tab
}

@test "drop: a shutdown right after it leaves the table marked as dropped, though it only has backups" {
	cluster_start --replicas 1
	ddb create tab --key id
	ddb create other --key id
	ddb backup tab
	ddb backup other
	ddb drop tab --yes
	ddb down
	archive_has dropped 1
	archive_has followed 0
}

# bats test_tags=long
@test "drop, recovery off: the archive learns of both while no table is followed" {
	cluster_start --replicas 1
	followed tab
	wait_for archive_has followed
	ddb recovery tab off
	wait_for archive_has followed 0
	archive_has dropped 0
	ddb drop tab --yes
	wait_for archive_has dropped 1
}

# bats test_tags=long
@test "drop: below level 11 the final backup has what was written while it was checked" {
	local drop
	DDB_FAULT=backup.read:delay=3s cluster_start --replicas 1 --format-level 10
	followed tab
	ddb drop tab --yes 3>&- &
	drop=$!
	wait_for grep 'fault backup.read' "$DDB_HOME/log/archive.log"
	ddb put tab '{"id":"last"}'
	wait "$drop"
	ddb restore tab --backup --as back
	assert_equal "$(ddb scan back --consistent)" '{"id":"last"}'
}

# bats test_tags=long
@test "export: of a cluster that was reset to an older copy never gives the other history" {
	expect_faults
	cluster_start --replicas 1
	followed tab
	ddb down
	cp -a "$DDB_HOME/node-a" "$TEMP/older"
	cluster_start
	for _ in 1 2 3; do
		ddb put tab '{"id":"undone"}'
	done
	ddb down
	rm -r "$DDB_HOME/node-a"
	mv "$TEMP/older" "$DDB_HOME/node-a"
	cluster_start --archive-wait 0
	wait_for ddb-archive export tab --bucket exports
	[ -s "$DDB_HOME/timeline" ]
	run -0 find "$DDB_HOME/buckets/exports" -name '*.gz' -exec zcat {} +
	refute_output --partial undone
	wait_for sh -c 'ddb events | grep "was reset to an older copy"'
}
