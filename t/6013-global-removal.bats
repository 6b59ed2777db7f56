#!/usr/bin/env bats
# Removing replicas of a global table: the last copy, the last writes, and the final backup.
load bash/helpers

A=us-east-1 B=eu-west-1

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP DDB_HOME=$TEMP/home
	ddb up -d --port 0 --replicas 1 --regions $A,$B >/dev/null 3>&-
	ddb create notes --key id
	ddb replica notes add $B
}

ids() { # REGION TABLE
	ddb --region "$1" scan "$2" --consistent | jq -r .id | sort | xargs
}

is_empty() { # REGION
	ddb --region "$1" call ListTables '{}' | jq -e '.TableNames == []'
}

drop() { # REGION
	ddb --region "$1" call DeleteTable '{"TableName":"notes"}'
}

cut_link() {
	ddb region cut $B
	wait_for sh -c "ddb region list --json | jq -se 'any(.cut and (.reachable | not))'"
}

# bats test_tags=long
@test "removal: a replica with recovery leaves a final backup with its last writes" {
	ddb --region $B recovery notes on
	ddb --region $B put notes '{"id":"last"}'
	ddb replica notes remove $B
	is_empty $B
	ddb --region $B call ListBackups '{"BackupType":"SYSTEM"}' >"$TEMP/list"
	assert_equal "$(jq -r '.BackupSummaries[] | .BackupName + " " + .BackupStatus' "$TEMP/list")" "notes\$DeletedTableBackup AVAILABLE"
	ddb --region $B restore "$(jq -r '.BackupSummaries[0].BackupArn' "$TEMP/list")" --as copy
	assert_equal "$(ids $B copy) $(ids $A notes)" 'last last'
}

# bats test_tags=long
@test "removal: a replica with recovery that is dropped in its own region leaves one final backup" {
	ddb --region $B recovery notes on
	ddb --region $B put notes '{"id":"last"}'
	ddb --region $B drop notes --yes
	assert_equal "$(ddb --region $B backup --list --system --json | jq -r .BackupStatus)" AVAILABLE
	ddb --region $B restore notes --backup --as copy
	assert_equal "$(ids $B copy) $(ids $A notes)" 'last last'
}

# bats test_tags=long
@test "removal: a replica whose final backup fails waits, and stays when it has become the last copy" {
	local archive=$DDB_HOME/regions/$B/archive
	ddb --region $B recovery notes on
	ddb --region $B put notes '{"id":"b"}'
	break_archive() {
		rm -r "$archive" && : >"$archive"
	}
	wait_for break_archive
	ddb replica notes remove $B --no-wait
	wait_for sh -c "ddb --region $B status 2>&1 | grep -F 'until its final backup is stored, which is delayed'"
	ddb put notes '{"id":"a"}'
	ddb drop notes --yes
	wait_for ddb --region $B put notes '{"id":"c"}'
	assert_equal "$(ids $B notes)" 'a b c'
	wait_for sh -c "ddb --region $B events | grep -F 'last copy'"
	ddb --region $B recovery notes off
	ddb --region $B replica notes add $A
	assert_equal "$(ids $A notes)" 'a b c'
}

# bats test_tags=long
@test "removal: a table that is dropped in every region is gone" {
	cut_link
	drop $A
	drop $B
	ddb region mend $B
	wait_for is_empty $A
	wait_for is_empty $B
}
