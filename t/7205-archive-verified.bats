#!/usr/bin/env bats
# The agent verifies the archive by itself, and what any check finds reaches status, events and metrics.
load bash/helpers
load bash/bucket

# Sets ARN to a backup of the table notes, which has one item.
back_up() {
	ddb create notes --key id --provisioned 5:5
	ddb put notes '{"id":"1","v":1}'
	ARN=$(ddb backup notes --name yearly)
	ddb put notes '{"id":"1","v":2}' # or a new snapshot would serve the backup, too
}

parts() {
	find "${1:-$DDB_HOME/archive}" -type f -path '*/snap/*/00000000*'
}

has_state() { # STATE
	[ "$(ddb call DescribeBackup "{\"BackupArn\":\"$ARN\"}" | jq -r .BackupDescription.BackupDetails.BackupStatus)" = "$1" ]
}

has_problem() { # REGEX
	ddb status -q 2>&1 | grep -E -- "$1"
}

has_event() { # TEXT
	ddb events | grep -F -- "$1"
}

metric() { # NAME
	ddb metrics | awk -v name="^ddb_archive_$1" '$1 ~ name { print $2 }'
}

has_metric() { # NAME TEST NUMBER
	test "$(metric "$1")" "$2" "$3"
}

has_snapshots() { # N
	[ "$(ddb-archive list --snapshots --json notes | jq -s 'group_by(.partition) | map(length) | max')" = "$1" ]
}

@test "verified: the agent notices that the only backup of a table has lost an object, and that it is back" {
	local part
	cluster_start --replicas 1 --mend-every 1s
	back_up
	wait_for has_metric 'verified_seconds.*listing' -gt 0
	wait_for has_metric 'verified_seconds.*reading' -gt 0
	run -0 ddb status
	assert_line --regexp '^summary: verify: passed [0-9]+s ago$'
	ddb-archive status --json | jq -e '.verified != null'
	part=$(parts)
	mv "$part" "$TEMP/part"
	wait_for has_problem "table notes.*1 backup is lost: yearly \(${ARN##*/}\), because .*${part##*/} is missing.*acknowledge"
	has_state DELETED
	ddb events | grep 'the archive is damaged: table notes'
	assert_equal "$(metric damaged_objects) $(metric lost_backups) $(metric unacknowledged_losses)" '1 1 1'
	wait_for has_snapshots 2
	mv "$TEMP/part" "$part"
	wait_for ddb status -q
	has_state AVAILABLE
	wait_for has_event "table notes: 1 backup is restorable again: yearly (${ARN##*/})"
	assert_equal "$(metric damaged_objects) $(metric lost_backups) $(metric unacknowledged_losses)" '0 0 0'
	ddb restore "$ARN" --as back
	assert_equal "$(ddb get back 1 --consistent)" '{"id":"1","v":1}'
}

@test "verified: a verify that fails reaches status, which recovers when the backup is deleted" {
	cluster_start --replicas 1
	back_up
	ddb drop notes --yes
	rm "$(parts)"
	run -1 ddb-archive verify --quick
	assert_line --regexp '^ddb-archive: verify: table notes: .* is missing$'
	has_state DELETED
	wait_for has_problem 'the archive is damaged: table notes'
	ddb backup --delete "$ARN"
	wait_for ddb status -q
}

@test "verified: a loss is found after a start, and is reported until it is acknowledged" {
	cluster_start --replicas 1
	back_up
	cluster_stop
	printf XXXX | dd of="$(parts)" bs=1 seek=40 conv=notrunc status=none
	cluster_start --replicas 1
	wait_for has_problem 'table notes.* is damaged'
	run -0 ddb-archive status
	assert_line --regexp '^ddb-archive: .*the archive is damaged: table notes'
	ddb-archive acknowledge notes
	wait_for ddb status -q
	run -0 ddb-archive status
	refute_output --partial damaged
	has_state DELETED
	assert_equal "$(metric lost_backups) $(metric unacknowledged_losses)" '1 0'
	wait_for has_event 'nothing is left to do about the losses of the archive'
	refute has_output -F 'works again' ddb events
}

@test "verified: a second copy is checked without a change to it or to the cluster" {
	local before
	cluster_start --replicas 1
	back_up
	cp -a "$DDB_HOME/archive" "$TEMP/copy"
	echo 'a foreign file' | tee "$(dirname "$(parts "$TEMP/copy")")/README" >/dev/null
	ddb-archive verify --repo "dir:$TEMP/copy"
	ddb-archive verify --repo "dir:$TEMP/copy" --checksums
	rm "$(parts "$TEMP/copy")"
	before=$(find "$TEMP/copy" -type f | sort)
	run -1 ddb-archive verify --repo "dir:$TEMP/copy"
	assert_output --partial '1 backup is lost'
	assert_equal "$(find "$TEMP/copy" -type f | sort)" "$before"
	has_state AVAILABLE
}

@test "verified: a copy is checked while the archive is pruned, and its result is not taken for the archive's" {
	local before
	cluster_start --replicas 1
	back_up
	ddb-archive verify
	cluster_stop
	cp -a "$DDB_HOME/archive" "$TEMP/copy"
	while_pruned() { # COMMAND...
		python3 -c 'import fcntl, subprocess, sys
lock = open(sys.argv[1], "w")
fcntl.lockf(lock, fcntl.LOCK_EX, 1, 2)
sys.exit(subprocess.call(sys.argv[2:]))' "$DDB_HOME/archive-state/lock" "$@"
	}
	run -6 while_pruned ddb-archive verify
	run -0 while_pruned ddb-archive verify --repo "dir:$TEMP/copy"
	before=$(<"$DDB_HOME/archive-state/verify")
	rm -r "${TEMP:?}"/copy/*
	run -1 ddb-archive verify --repo "dir:$TEMP/copy"
	run -1 ddb-archive verify --repo "dir:$TEMP/copy" --checksums
	assert_equal "$(<"$DDB_HOME/archive-state/verify")" "$before"
}

# Sets OLD to the folder of a lost cluster in $TEMP/repo, and starts another cluster with that archive.
lose_cluster() {
	ddb down
	OLD=$(dirname "$TEMP"/repo/*/t)
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1 "$@"
	ddb config set archive "dir:$TEMP/repo"
}

start_with_repo() {
	temp_dir
	mkdir "$TEMP/repo"
	cluster_start --replicas 1
	ddb config set archive "dir:$TEMP/repo"
}

is_second_over() { # TIME
	[ "$EPOCHSECONDS" -gt "${1%.*}" ]
}

earliest_time() {
	ddb call DescribeContinuousBackups '{"TableName":"notes"}' |
		jq -e .ContinuousBackupsDescription.PointInTimeRecoveryDescription.EarliestRestorableDateTime
}

@test "verified: what a copy lacks of a predecessor is not offered after a recovery, and verify reports it" {
	local part early
	start_with_repo
	back_up
	part=$(parts "$TEMP/repo")
	ddb recovery notes on
	ddb-archive push notes
	early=$EPOCHREALTIME
	wait_for is_second_over "$early" # the API rounds a time up to a restorable one in the same second
	ddb put notes '{"id":"1","v":3}'
	ddb-archive snapshot notes
	lose_cluster
	mv "$part" "$TEMP/part"
	run -0 ddb-archive recover
	has_state DELETED
	earliest_time | jq -e ". > $early"
	run -2 ddb restore notes --to-time "$early" --as never
	wait_for has_problem "table notes of the predecessor ${OLD##*/}.* are lost, and 1 backup is lost"
	run -1 ddb-archive verify --quick
	assert_output --partial "${part##*/} is missing"

	mv "$TEMP/part" "$part"
	ddb-archive verify
	has_state AVAILABLE
	ddb restore notes --to-time "$early" --as early
	assert_equal "$(ddb get early 1 --consistent | jq .v)" 2

	ddb down
	cp -a "$TEMP/repo" "$TEMP/copy"
	ddb-archive verify --repo "dir:$TEMP/copy"
	rm -r "${TEMP:?}/copy/${OLD##*/}"
	run -1 ddb-archive verify --repo "dir:$TEMP/copy"
	assert_output --partial "the folder ${OLD##*/} is missing its manifest"
}

# bats test_tags=long
@test "verified: the objects of a new predecessor are read at once" {
	local part
	start_with_repo
	back_up
	part=$(parts "$TEMP/repo")
	lose_cluster
	printf XXXX | dd of="$part" bs=1 seek=40 conv=notrunc status=none
	ddb create other --key id
	ddb-archive push other
	ddb-archive mend
	ddb-archive adopt
	wait_for has_problem "table notes of the predecessor .* is damaged"
	has_state DELETED
}

@test "verified: status fails while the archive needs a key that the cluster lacks" {
	local old
	cluster_start --replicas 1
	ddb-archive key --quiet
	ddb create first --key id
	ddb-archive push first
	ddb-archive key --quiet
	back_up
	cp -p "$DDB_HOME/archive.key" "$TEMP/both"
	old=$(tail -n 1 "$TEMP/both")
	cluster_stop
	echo "$old" >"$DDB_HOME/archive.key"
	run -5 ddb-archive verify --quick
	cluster_start --replicas 1
	wait_for has_problem 'the archive needs the key [0-9a-f]+, which this cluster does not have'
	wait_for refute has_output -F 'verify: passed' ddb status
	has_state AVAILABLE
	cp "$TEMP/both" "$DDB_HOME/archive.key"
	wait_for ddb status -q
}

# bats test_tags=long
@test "verified: objects in a cold storage class are noticed, and a failing bucket costs no backup" {
	bucket_start
	cluster_start --replicas 1 --mend-every 1s
	bucket_use
	back_up
	bucket_set refuse 'GET .*/snap/'
	wait_for has_problem 'the archive fails'
	has_state AVAILABLE
	bucket_set refuse
	fake_is "cold $(bucket_repo list | grep -o '[^ ]*/snap/.*')"
	wait_for has_problem 'table notes.*storage class'
	has_state DELETED
	wait_for has_snapshots 2
	fake_is
	wait_for has_state AVAILABLE
}

# bats test_tags=long
@test "verified: verify works with a key that may only read" {
	bucket_start
	cluster_start --replicas 1
	bucket_use
	back_up
	cluster_stop
	bucket_set refuse '^(PUT|DELETE) '
	run -0 ddb-archive verify
	assert_output ''
	bucket_repo delete "$(bucket_repo list | grep -o '[^ ]*/snap/.*')"
	run -1 ddb-archive verify
	assert_output --regexp '1 backup is lost.*the result cannot be stored'
}

# bats test_tags=long
@test "verified: damaged users and keys are stored again" {
	cluster_start --replicas 1 --mend-every 1s
	back_up
	ddb key create web --read notes
	wait_for compgen -G "$DDB_HOME/archive/*/access/*"
	truncate -s -1 "$DDB_HOME"/archive/*/access/*
	wait_for eval 'ddb events | grep "users, roles and keys cannot be recovered"'
	wait_for ddb-archive verify
	wait_for ddb status -q
}

# bats test_tags=long
@test "verified: the backups of a predecessor are checked, and its folder is missed when it expires" {
	local part before
	start_with_repo
	back_up
	lose_cluster --mend-every 1s
	ddb-archive recover
	wait_for has_state AVAILABLE
	part=$(parts "$OLD")
	mv "$part" "$TEMP/part"
	before=$(find "$OLD" -type f | sort)
	wait_for has_problem "table notes of the predecessor ${OLD##*/}.* 1 backup is lost"
	has_state DELETED
	assert_equal "$(find "$OLD" -type f | sort)" "$before"
	mv "$TEMP/part" "$part"
	wait_for has_state AVAILABLE
	wait_for ddb status -q
	mv "$OLD" "$TEMP/expired"
	wait_for has_problem "the folder ${OLD##*/} is missing its manifest"
	mv "$TEMP/expired" "$OLD"
	wait_for ddb status -q
}

# bats test_tags=long
@test "verified: an archive too large for one check is read completely within the scrub interval" {
	local i part
	cluster_start --replicas 1 --mend-every 1s --scrub 10s
	back_up
	part=$(parts)
	for i in {1..300}; do # abandoned uploads make the listing long
		: >"$(printf '%s/%08x-%016x-%016x' "${part%/*}" "$i" 1 1)"
	done
	printf XXXX | dd of="$part" bs=1 seek=40 conv=notrunc status=none
	wait_for -t 60 has_problem 'table notes.* is damaged'
	wait_for has_metric 'verified_seconds.*reading' -gt "$(date +%s)"
}
