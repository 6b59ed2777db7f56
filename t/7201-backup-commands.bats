#!/usr/bin/env bats
# ddb backup, ddb recovery and ddb restore, as ddb-backup(1) describes them.
load bash/helpers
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

class_of() { # TABLE
	ddb call DescribeTable "{\"TableName\":\"$1\"}" | jq -r .Table.TableClassSummary.TableClass
}

# bats test_tags=long
@test "restore: the new table does not get the class of its source" {
	table_with_item cold
	ddb call UpdateTable '{"TableName":"cold","TableClass":"STANDARD_INFREQUENT_ACCESS"}'
	ddb recovery cold on
	ddb restore "$(ddb backup cold)" --as cold-1
	ddb restore cold --as cold-2
	ddb-archive restore cold --as cold-3
	assert_equal "$(class_of cold) $(class_of cold-1) $(class_of cold-2) $(class_of cold-3)" 'STANDARD_INFREQUENT_ACCESS null null null'
}

@test "backup: a table that is missing and wrong arguments are refused" {
	run -1 ddb backup missing
	assert_output --partial missing
	run -2 ddb backup
	assert_output --partial 'no table given'
	run -2 ddb backup --delete missing
	assert_output --partial 'needs the ARN of a backup'
}

# bats test_tags=long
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

@test "the first example of ddb-backup(1) brings back a deleted item with its types, and changes no other item" {
	local id good expected
	ddb create orders --key id
	ddb recovery orders on
	for id in lost kept paid; do
		ddb put orders --typed '{"id":{"S":"'$id'"},"state":{"S":"open"},"tags":{"SS":["a","b"]},"pdf":{"B":"AAEC"}}'
	done
	wait_for can_restore_after orders "$((EPOCHSECONDS + 1))"
	read -r _ _ good < <(ddb recovery orders)
	ddb update orders paid --set state=paid
	ddb put orders '{"id":"new"}'
	expected=$(ddb scan orders --typed --consistent | sort)
	ddb del orders lost
	run -1 bash -e <(page_examples ddb-backup.1 EXAMPLES | sed "s/^\$ //; s/10 minutes ago/$good/")
	assert_equal "$(ddb scan orders --typed --consistent | sort)" "$expected"
}

@test "restore: without recovery it takes the newest backup, with it the latest time or --backup, and it says which" {
	local arn
	table_with_item tour
	run -2 ddb restore tour --as none
	assert_output --partial 'point-in-time recovery is off, and it has no backup'
	ddb backup tour
	ddb put tour '{"id":"1","v":"kept"}'
	arn=$(ddb backup tour)
	ddb put tour '{"id":"1","v":"new"}'
	run -0 --separate-stderr ddb restore tour --as tour-off
	assert_output ''
	assert_regex "$stderr" "table tour-off is restored from the backup $arn, as of 2[0-9T:.-]+Z"
	ddb recovery tour on
	run -0 ddb restore tour --as tour-on
	assert_output --partial 'is restored from table tour, as of 2'
	ddb restore tour --backup --as tour-backup
	assert_equal "$(for t in off on backup; do ddb get "tour-$t" 1 --consistent; done | jq -r .v | xargs)" 'kept new kept'
	run -2 ddb restore tour --backup --to-time now --as none
}

# bats test_tags=long
@test "restore: the new table needs a valid name, which may be the longest" {
	local name
	table_with_item named
	ddb backup named
	for name in r5 '#ledger' 'a/b' "$(printf 'x%.0s' {1..256})"; do
		run -2 ddb restore named --as "$name"
		run -2 ddb-archive restore named --as "$name"
		run -2 ddb create "$name" --key id
		jq -n --arg name "$name" '{TableName: $name, BillingMode: "PAY_PER_REQUEST", KeySchema: [{AttributeName: "id", KeyType: "HASH"}],
			AttributeDefinitions: [{AttributeName: "id", AttributeType: "S"}]}' >"$BATS_TEST_TMPDIR/table"
		run -2 ddb-archive import --bucket none --format CSV --table "$BATS_TEST_TMPDIR/table"
		assert_output --partial TableName
	done
	name=$(printf 'x%.0s' {1..255})
	ddb restore named --as "$name"
	assert_equal "$(ddb get "$name" 1 --consistent | jq -r .v)" old
}

@test "recovery: the earliest time that is announced stays, and can be restored" {
	local earliest
	table_with_item early
	earliest=$(ddb call UpdateContinuousBackups '{"TableName":"early","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}' |
		jq -e .ContinuousBackupsDescription.PointInTimeRecoveryDescription.EarliestRestorableDateTime)
	ddb put early '{"id":"1","v":"new"}'
	ddb-archive push early
	assert_equal "$(ddb call DescribeContinuousBackups '{"TableName":"early"}' | jq '.[].PointInTimeRecoveryDescription.EarliestRestorableDateTime')" \
		"$earliest"
	ddb restore early --to-time "$earliest" --as earliest
	assert_equal "$(ddb get earliest 1 --consistent | jq -r .v)" old
}

@test "restore: a dropped table comes back from the backup that it left, and an earlier one of a name by its time" {
	local time
	table_with_item twice
	ddb recovery twice on
	ddb drop twice --yes
	time=$(ddb-archive list --json twice | jq -r .to)
	ddb restore twice --as undropped
	assert_equal "$(ddb get undropped 1 --consistent | jq -r .v)" old
	ddb create twice --key id
	ddb put twice '{"id":"1","v":"second"}'
	assert_equal "$(ddb-archive restore twice --print | jq -r .v.S)" second
	assert_equal "$(ddb-archive restore twice --print --to-time "$time" | jq -r .v.S)" old
}

@test "backup: the one that a dropped table leaves is listed only with --system" {
	table_with_item dropped
	ddb recovery dropped on
	ddb drop dropped --yes
	run -0 ddb backup --list dropped
	assert_output ''
	run -0 ddb backup --list --system dropped
	assert_line --regexp '^dropped .* AVAILABLE '
	run -2 ddb backup --system dropped
	run -1 ddb restore dropped --to-time '1 second ago' --as never
	assert_output --partial 'ddb-archive restore'
}

@test "backup: the one that a dropped table leaves can be deleted, and its other backups stay whole" {
	local arn
	table_with_item erased
	arn=$(ddb backup erased)
	ddb recovery erased on
	ddb put erased '{"id":"1","v":"new"}'
	ddb drop erased --yes
	ddb backup --delete "$(ddb call ListBackups '{"TableName":"erased","BackupType":"SYSTEM"}' | jq -r '.BackupSummaries[0].BackupArn')"
	assert_equal "$(ddb-archive restore erased --print | jq -r .v.S)" new
	ddb-archive prune --quiet --keep-within 1s erased
	ddb restore erased --as not-erased
	assert_equal "$(ddb get not-erased 1 --consistent | jq -r .v)" old
}

@test "restore: its late end deletes no table that has the name by then" {
	table_with_item heir
	run -0 "$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool unix:run/autoadmin.sock 'admin{verb="delete" name="heir" body=00}'
	assert_output --partial 'not found'
	ddb get heir 1
}

@test "restore: items that do not fit the key of a later index come back, and stay out of it" {
	ddb create misfits --key id
	printf '%s\n' '{"id":"fits","q":"x"}' '{"id":"number","q":1}' '{"id":"empty","q":""}' \
		"{\"id\":\"long\",\"q\":\"$(printf %3000s x)\"}" | ddb load misfits
	ddb index misfits add by-q=q:S
	ddb backup misfits
	ddb restore misfits --backup --as misfits-again
	assert_equal "$(ddb scan misfits-again --consistent | jq -r .id | sort | xargs)" 'empty fits long number'
	wait_for sh -c 'ddb scan misfits-again --index by-q | grep -q fits'
	assert_equal "$(ddb scan misfits-again --index by-q | jq -r .id)" fits
	run ! ddb put misfits-again '{"id":"new","q":1}'
	assert_output --partial 'Type mismatch for Index Key q'
	run ! sh -c 'ddb dump misfits | ddb load misfits-loaded'
	assert_output --partial 'load again, and then add the index'
}
