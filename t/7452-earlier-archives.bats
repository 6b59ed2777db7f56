#!/usr/bin/env bats
# Archives that the programs of released versions have written outside the home restore whole, and are continued in their folder.
# t/bash/history.bash has what they write, and the model.
# prepare: t/tools/earlier --all 8781f6b && t/tools/earlier --all 97854d98 && t/tools/earlier --all 72cd8ac3
# prepare: t/tools/earlier --all 8a0c43c8
# bats file_tags=long
load bash/helpers
load bash/bucket
load bash/history
load bash/homes
load bash/versions

teardown() {
	local rc=0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${WRITER:-}" ] || kill "$WRITER" 2>/dev/null || :
	[ -z "${TEMP:-}" ] || excuse_released_agents
	homes_down
	cluster_stop || rc=1
	bucket_stop
	temp_remove
	return $rc
}

# All commands and daemons are those of this directory from now on.
switch_to() { # DIR
	history_stop
	PATH=$1:$PATH
	history_start
}

# The release in the name of the test writes a history, to the kind of repository in that name.
write_with_release() {
	local -A features=([8781f6b]='' [97854d98]='' [72cd8ac3]='predecessors acknowledge' [8a0c43c8]='predecessors acknowledge timelines')
	[[ $BATS_TEST_DESCRIPTION =~ of\ ([0-9a-f]+)\ in ]]
	RELEASE=${BASH_REMATCH[1]}
	need_release "$RELEASE"
	temp_dir
	if [[ $BATS_TEST_DESCRIPTION == *bucket* ]]; then
		bucket_start
		ARCHIVE=("${BUCKET_ARCHIVE[@]}")
	else
		mkdir "$TEMP/repo"
		ARCHIVE=("dir:$TEMP/repo")
	fi
	export DDB_HOME=$TEMP/home
	unset "${!AWS_@}"
	PATH=$OLD:$PATH
	history_write "${features[$RELEASE]}"
}

# The folders of timelines, as ddb-timelines(7) describes them.
timelines() {
	if [ -n "${BUCKET:-}" ]; then bucket_repo list | cut -d ' ' -f 2; else find "$TEMP/repo" -type f -printf '%P\n'; fi |
		grep -oE '^[0-9a-f]{32}/' | sort -u
}

check() {
	history_check
	ddb-archive verify
	ddb-archive drill bank
	assert_no_output ddb-archive list --gaps bank audit short
	assert_equal "$(timelines)" "$TIMELINES"
	wait_for ddb status
}

segments() {
	ddb-archive list --segments bank | wc -l
}

has_merged() { # SEGMENTS-BEFORE
	ddb-archive prune
	[ "$(segments)" -lt "$1" ]
}

# A new cluster of today's programs takes the place of the running one.
recover_elsewhere() {
	ddb-archive push bank audit notes short torn
	history_stop
	mv "$DDB_HOME" "$TEMP/lost"
	PATH=$DDB_TEST_BIN:$PATH
	history_start
	history_stop
	echo "archive ${ARCHIVE[*]}" >>"$DDB_HOME/cluster"
	cp -p "$TEMP/lost/archive.key" "$DDB_HOME"
	history_start
	ddb-archive recover
	history_check
	history_transact
	history_backup bank
	restores_model_items <(model_items bank) bank
	ddb-archive verify
}

is_recovered() {
	write_with_release
	recover_elsewhere
}

is_continued() {
	local before
	write_with_release
	TIMELINES=$(timelines)

	switch_to "$DDB_TEST_BIN"
	ddb-archive acknowledge
	check
	history_round
	check

	switch_to "$OLD"
	check
	history_round

	switch_to "$DDB_TEST_BIN"
	check
	history_transact
	history_time bank audit
	wait_for ddb upgrade finish
	history_transact
	history_time bank audit
	history_hurry
	history_round
	history_segments
	before=$(segments)
	wait_for has_merged "$before"
	switch_to "$DDB_TEST_BIN"
	check
	recover_elsewhere
}

@test "an archive of 8781f6b in a directory is recovered by a new cluster" {
	is_recovered
}

@test "an archive of 8781f6b in a directory goes on through an upgrade, a rollback and the finished upgrade" {
	is_continued
}

@test "an archive of 97854d98 in a bucket is recovered by a new cluster" {
	is_recovered
}

@test "an archive of 97854d98 in a bucket goes on through an upgrade, a rollback and the finished upgrade" {
	is_continued
}

@test "an archive of 72cd8ac3 in a bucket is recovered by a new cluster" {
	is_recovered
}

@test "an archive of 72cd8ac3 in a bucket goes on through an upgrade, a rollback and the finished upgrade" {
	is_continued
}

@test "an archive of 8a0c43c8 in a directory is recovered by a new cluster" {
	is_recovered
}

@test "an archive of 8a0c43c8 in a directory goes on through an upgrade, a rollback and the finished upgrade" {
	is_continued
}

@test "an archive of 8a0c43c8 in a bucket is recovered by a new cluster" {
	is_recovered
}

@test "an archive of 8a0c43c8 in a bucket goes on through an upgrade, a rollback and the finished upgrade" {
	is_continued
}

# --- a rolling upgrade

# Keeps the archive busy with a table of its own, through whichever host responds, until the file `stop` exists.
keep_writing() {
	local n=0 host
	until [ -e "$TEMP/stop" ]; do
		n=$((n + 1))
		for host in a b c; do
			at $host put busy "{\"id\":\"$n\"}" --timeout 2s 2>/dev/null || continue
			echo $n >>"$TEMP/acknowledged"
			break
		done
		sleep "0.$((RANDOM % 4))" # paces the load, so that writes meet all moments of a round
	done
}

recovery_of() { # TABLE FILTER
	ddb call DescribeContinuousBackups "{\"TableName\":\"$1\"}" | jq -e ".ContinuousBackupsDescription.PointInTimeRecoveryDescription | $2"
}

# Each host takes part, and the agents archive that without a push.
write_through_all() {
	local host
	for host in a b c; do
		DDB_HOME=$TEMP/$host history_transact
		history_time bank audit
	done
	history_backup bank
	wait_for recovery_of bank ".LatestRestorableDateTime > $((EPOCHSECONDS + 1))"
}

restart_host() { # HOST DIR
	wait_for ddb node safe "$1"
	excuse_released_agents
	at "$1" down
	with "$2" at "$1" up -d --port 0 >/dev/null
	wait_for ddb status
}

begin_three_hosts() {
	need_release 8a0c43c8
	bucket_start
	choose_net
	export DDB_HOME=$TEMP/a
	unset "${!AWS_@}"
	PATH=$OLD:$PATH
	enrol_three
	bucket_use
	history_hurry
	ddb-archive key
	history_begin
	history_create bank on
	history_create audit on
	history_create short on
	ddb create busy --key id
	ddb recovery busy on
	keep_writing 3>&- &
	WRITER=$!
	write_through_all
	EARLIEST=$(recovery_of bank .EarliestRestorableDateTime)
}

# Each version prunes what the other one has written, and has left.
#
# The agent of 8a0c43c8 continues from its own position in the log.  If a push and a prune have both happened since its last round, it
# stores the pruned entries again, as one long segment.  A backup needs some of them, so later prunes keep that segment.  Together with the
# snapshot of the first backup, it makes the second pruned time restorable again.  The items must then be right.
prune_with_both() { # NEW-HOST OLD-HOST
	DDB_HOME=$TEMP/$1 with "$NEW" history_prune
	DDB_HOME=$TEMP/$2 with "$OLD" history_prune maybe-pruned
}

has_lost_nothing() {
	local table
	touch "$TEMP/stop"
	wait "$WRITER"
	assert_no_output ddb-archive list --gaps
	for table in bank audit short busy; do
		recovery_of $table '.Gaps == null'
	done
	assert_equal "$(recovery_of bank .EarliestRestorableDateTime)" "$EARLIEST"
	DDB_HOME=$TEMP/b history_check
	ddb-archive restore busy --print | jq -r .id.S | sort >"$TEMP/restored"
	assert [ -s "$TEMP/acknowledged" ]
	assert_no_output comm -13 "$TEMP/restored" <(sort "$TEMP/acknowledged")
	ddb-archive verify
	assert_equal "$(timelines | wc -l)" 1
	wait_for ddb status
}

@test "three hosts of 8a0c43c8 with one bucket are upgraded one by one, and every time stays restorable" {
	local host
	begin_three_hosts
	for host in c b a; do
		restart_host $host "$NEW"
		write_through_all
		[ $host != c ] || prune_with_both c a
	done
	refute has_output -F /commit/ bucket_repo list
	PATH=$NEW:$PATH
	wait_for ddb upgrade finish
	write_through_all
	has_output -F /commit/ bucket_repo list
	history_prune
	has_lost_nothing
}

@test "three hosts of 8a0c43c8 with one bucket are upgraded and rolled back one by one, and that version restores every time" {
	local host
	begin_three_hosts
	for host in c b a; do
		restart_host $host "$NEW"
	done
	with "$NEW" write_through_all
	with "$NEW" history_create late on
	with "$NEW" history_time late
	with "$NEW" history_drop
	for host in a b c; do
		restart_host $host "$OLD"
		write_through_all
		[ $host != a ] || prune_with_both c a
	done
	has_lost_nothing
}
