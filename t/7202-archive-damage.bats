#!/usr/bin/env bats
# Objects are damaged or missing, or the archive is unusable: what is repaired, and what clients and operators are told.
load bash/helpers
shared_cluster

# The agent checks the archive after its start and after each sign of damage, at moments that a test cannot know.  If it
# found the damage first, the command under test would meet a backup that is marked as lost, or a repaired table.
without_checks() { # COMMAND...
	DDB_FAULT=verifier.check:EIO "$@"
}

setup_file() {
	without_checks cluster_start
}

# Sets TABLE, and DIR to its directory in the archive.  Its item 1 has v = 0 in a snapshot, and ARN is a backup of that.
backed_up() { # TABLE
	TABLE=$1
	ddb create "$TABLE" --key id
	ddb put "$TABLE" '{"id":"1","v":0}'
	ARN=$(ddb backup "$TABLE")
	DIR=$(printf '%s\n' "$DDB_HOME"/archive/*/t/* | tail -n 1)
}

# One more segment.
write() { # V
	ddb put "$TABLE" "{\"id\":\"1\",\"v\":$1}"
	ddb-archive push "$TABLE"
}

damage() { # FILE...
	local file
	for file; do
		printf XXXX | dd of="$file" bs=1 seek=40 conv=notrunc status=none
	done
}

# The segment that write made so many times before the last.
segment() { # BACK
	local part
	part=$(find "$DIR" -name '00000000*' -path '*/snap/*/*' | head -n 1)
	find "${part%/snap/*}/log" -type f | sort | tail -n $(($1 + 1)) | head -n 1
}

state() { # ARN
	ddb call DescribeBackup "{\"BackupArn\":\"$1\"}" | jq -r .BackupDescription.BackupDetails.BackupStatus
}

is_deleted() { # ARN
	[ "$(state "$1")" = DELETED ]
}

restores() { # ARN V
	local copy=$TABLE-$((++COPIES))
	ddb restore "$1" --as "$copy"
	assert_equal "$(ddb get "$copy" 1 --consistent | jq .v)" "$2"
}

gaps() {
	ddb-archive list --gaps --json "$TABLE"
}

has_gap() {
	gaps | grep .
}

drills() {
	local seed
	for seed in 1 2 3; do
		ddb-archive drill --seed "$seed" "$TABLE"
	done
}

has_event() { # TEXT
	ddb events | grep -F "$1"
}

window_begins() {
	ddb-archive list --json "$TABLE" | jq -r .from
}

# An object that is too large to be read gives the same result as EIO, every time.
unreadable() { # FILE
	cp "$1" "$BATS_TEST_TMPDIR/sound"
	truncate -s 65M "$1"
}

@test "damage: in format 1, a definition is written again" {
	without_checks own_cluster --format-level 10
	backed_up idle
	damage "$DIR"/def/*
	restores "$(ddb backup idle)" 0
	restores "$ARN" 0
	run -0 gaps
	assert_output ''
	ddb-archive verify idle
}

@test "damage: in format 1, mend writes a definition again, although the table's name is lost with it" {
	without_checks own_cluster --format-level 10
	backed_up nameless
	damage "$DIR"/def/*
	run -1 ddb-archive verify
	assert_equal "$(state "$ARN")" DELETED
	ddb-archive mend
	assert_equal "$(state "$ARN")" AVAILABLE
	restores "$ARN" 0
	assert_no_output gaps
	ddb-archive verify
}

@test "damage: in format 1, prune keeps the newest state of a table whose name is lost, until the table is dropped" {
	local parts
	without_checks own_cluster --format-level 10
	ddb create nameless --key id
	ddb put nameless '{"id":"1","v":0}'
	ddb-archive push nameless
	DIR=$(echo "$DDB_HOME"/archive/*/t/*)
	parts=$(find "$DIR" -type f -path '*/snap/*' | sort | grep .)
	damage "$DIR"/def/*
	ddb-archive prune --keep-within 1ms
	assert_equal "$(find "$DIR" -type f -path '*/snap/*' | sort)" "$parts"
	ddb drop nameless --yes
	wait_for refute ddb desc nameless
	ddb-archive prune --keep-within 1ms
	assert_no_output find "$DDB_HOME/archive" -type f -path '*/t/*/snap/*'
}

@test "damage: a restore that fails tells why, and its backup is not AVAILABLE until the object is back" {
	local part
	backed_up rotten
	ddb drop rotten --yes
	part=$(find "$DIR" -name '00000000*' -path '*/snap/*/*')
	cp "$part" "$BATS_TEST_TMPDIR/sound"
	damage "$part"
	run -1 ddb restore "$ARN" --as never
	assert_output --regexp 'restore of table never has failed.*/00000000[-0-9a-f]* is damaged'
	run -1 ddb call DescribeTable '{"TableName":"never"}'
	assert_output --regexp '/00000000[-0-9a-f]* is damaged'
	has_event 'table never: the restore has failed'
	assert_equal "$(state "$ARN")" DELETED
	run -1 ddb restore "$ARN" --as never
	assert_output --regexp 'The backup cannot be restored: .*/00000000[-0-9a-f]* is damaged'
	run -1 ddb-archive mend --backups rotten
	cp "$BATS_TEST_TMPDIR/sound" "$part"
	ddb-archive mend --backups rotten
	assert_equal "$(state "$ARN")" AVAILABLE
	restores "$ARN" 0
}

@test "damage: an export that fails names the object, on stderr and in its record" {
	local part cause
	backed_up spoilt
	part=$(find "$DIR" -name '00000000*' -path '*/snap/*/*' | sort | tail -n 1)
	cause="${part#"$DDB_HOME"/archive/} is damaged"
	damage "$part"
	run -1 ddb-archive export spoilt --bucket test --record first
	assert_output --partial "$cause"
	run -1 ddb-archive export --record first
	assert_output --partial "first failed: $cause"
}

@test "damage: a backup whose segment is missing is not restored without it, though none follows" {
	local arn missing
	backed_up holes
	write 1
	missing=$(segment 0)
	arn=$(ddb backup holes)
	ddb drop holes --yes
	rm "$missing"
	run -1 ddb restore "$arn" --as never
	assert_output --regexp 'is missing|no such object|a missing segment'
	find "${missing%/*}" -type f -delete
	run -8 ddb-archive restore holes --print
}

# bats test_tags=long
@test "damage: a backup behind a damaged or missing segment can be restored, and the lost times are told" {
	local how lost sound from
	for how in damage rm; do
		backed_up "after-$how"
		write 1
		sound=$(ddb backup "$TABLE")
		write 2
		write 3
		write 4
		"$how" "$(segment 1)"
		lost=$(ddb-archive list --json "$TABLE" | jq -r .to)
		restores "$(ddb backup "$TABLE")" 4
		restores "$sound" 1
		wait_for has_event "table $TABLE, partition"
		from=$(gaps | jq -r .from)
		run -0 ddb-archive restore "$TABLE" --print --to-time "$from"
		assert_output --partial '"v":{"N":"2"}'
		refute -1 -8 ddb-archive restore "$TABLE" --print --to-time "$lost"
		assert_equal "$(ddb-archive list --json "$TABLE" | jq .from)" "$(gaps | jq .to)"
		drills
	done
}

# bats test_tags=long
@test "damage: in format 1, a snapshot with a missing part or a damaged end is replaced, and backups that need it are DELETED" {
	own_cluster --format-level 10
	backed_up part
	write 1
	rm "$DIR"/g/*/snap/*/00000000*
	restores "$(ddb backup part)" 1
	drills
	assert_equal "$(state "$ARN")" DELETED
	backed_up end
	damage "$DIR"/g/*/snap/*/end
	restores "$(ddb backup end)" 0
	drills
	wait_for is_deleted "$ARN"
	has_gap
}

# bats test_tags=long
@test "damage: mending takes its snapshot though another process archives meanwhile, and leaves the damaged part alone" {
	local part pid
	backed_up busy
	part=$(find "$DIR" -name '00000000*' -path '*/snap/*/*')
	cp "$part" "$BATS_TEST_TMPDIR/sound"
	damage "$part"
	cp "$part" "$BATS_TEST_TMPDIR/damaged"
	DDB_FAULT=mend.snapshot:delay=3s ddb-archive backup busy >/dev/null 2>"$BATS_TEST_TMPDIR/log" 3>&- &
	pid=$!
	wait_for grep 'fault mend.snapshot' "$BATS_TEST_TMPDIR/log"
	ddb put busy '{"id":"1","v":1}'
	run -8 ddb-archive restore busy --print          # it appends a segment, and takes no lock, as the agent does
	wait "$pid"
	has_gap
	restores "$(ddb backup busy)" 1
	assert_equal "$(state "$ARN")" DELETED
	cmp "$part" "$BATS_TEST_TMPDIR/damaged"
	cp "$BATS_TEST_TMPDIR/sound" "$part"
	ddb-archive mend --backups busy
	restores "$ARN" 0
}

# bats test_tags=long
@test "damage: no single read that fails costs a time, an object or a backup" {
	no_single_read_costs
}

# shellcheck disable=SC2030
# bats test_tags=long
@test "damage: in format 1, no single read that fails costs a time, an object or a backup" {
	no_single_read_costs --format-level 10
}

no_single_read_costs() { # [OPTION...]
	local begins objects n
	without_checks own_cluster "$@"                  # the definitions of other tables would be read first
	backed_up passing
	write 1
	begins=$(window_begins)
	objects=$(find "$DIR"/g/*/snap -type f -printf '%p %T@\n')
	for ((n = 1; ; n++)); do                         # until a run makes fewer reads
		DDB_FAULT=repo.read:EIO:$n run ddb-archive mend --backups passing
		assert_equal "$(state "$ARN")" AVAILABLE
		# shellcheck disable=SC2031
		[[ $output == *'fault repo.read'* ]] || break
	done
	assert_success
	assert [ "$n" -gt "$(find "$DIR" -type f | wc -l)" ]
	assert_equal "$(window_begins)" "$begins"
	assert_equal "$(find "$DIR"/g/*/snap -type f -printf '%p %T@\n')" "$objects"
	assert_no_output gaps
	restores "$ARN" 0
}

# bats test_tags=long
@test "damage: an object that stays unreadable costs a new snapshot, and its backup until it is back" {
	local begins part
	backed_up stuck
	begins=$(window_begins)
	part=$(find "$DIR" -name '00000000*' -path '*/snap/*/*')
	unreadable "$part"
	run -1 ddb restore "$ARN" --as never
	assert_output --partial 'the object is too large'
	restores "$(ddb backup stuck)" 0
	assert_equal "$(state "$ARN")" DELETED
	run -1 ddb-archive mend --backups stuck
	assert_output --partial 'the object is too large'
	cp "$BATS_TEST_TMPDIR/sound" "$part"
	ddb-archive mend --backups stuck
	restores "$ARN" 0
	assert_equal "$(window_begins)" "$begins"
	assert_no_output gaps
}

# bats test_tags=long
@test "damage: in format 1, a definition that stays unreadable fails a new backup" {
	without_checks own_cluster --format-level 10
	backed_up undefined
	unreadable "$(find "$DIR/def" -type f | sort | tail -n 1)"
	run -1 ddb backup undefined
	assert_output --partial 'the object is too large'
	has_event 'table undefined: backup/' | grep 'has failed: .*the object is too large'
}

# bats test_tags=long
@test "damage: an encrypted archive is mended, too" {
	without_checks own_cluster
	ddb-archive key --quiet
	backed_up sealed
	write 1
	damage "$DIR"/g/*/snap/*/00000000*
	restores "$(ddb backup sealed)" 1
	assert_equal "$(state "$ARN")" DELETED
	has_gap
}

# bats test_tags=long
@test "damage: the agent mends a table with recovery by itself" {
	unset TEMP
	daemon_options ddb-archive
	# shellcheck disable=SC2016
	sed -i 's/^exec/[ "$1" != agent ] || set -- "$@" --mend-every 1s\nexec/' "$TEMP/with-options/ddb-archive"
	export OWN_CLUSTER=yes
	cluster_start
	backed_up followed
	ddb recovery followed on
	write 1
	damage "$DIR"/g/*/snap/*/00000000*
	wait_for has_gap
	restores followed 1
}

earliest() {
	ddb call DescribeContinuousBackups "{\"TableName\":\"$TABLE\"}" |
		jq -e .ContinuousBackupsDescription.PointInTimeRecoveryDescription.EarliestRestorableDateTime
}

begins_after() { # TIME
	earliest | jq -e ". > $1"
}

# bats test_tags=long
@test "archive: one that vanishes is a trouble, and begins anew with times that can be restored" {
	local time
	own_cluster
	backed_up moved
	ddb recovery moved on
	wait_for archive_has followed
	ddb put moved '{"id":"1","v":1}'
	time=$(date +%s.%N)
	mv "$DDB_HOME/archive" "$DDB_HOME/away"
	wait_for has_event 'the archive has vanished'
	run -1 ddb status -q
	assert_output --regexp 'its backups are lost.*delete .*/vanished-'
	run -1 ddb-archive verify
	run -1 ddb restore "$ARN" --as never
	assert_output --partial 'Backup not found'
	wait_for begins_after "$time"
	ddb restore moved --to-time "$(earliest)" --as moved-then
	assert_equal "$(ddb get moved-then 1 --consistent | jq .v)" 1
	ddb put moved '{"id":"1","v":2}'
	time=$(date +%s.%N)
	wait_for ddb-archive restore moved --offline --print --to-time "$time"           # the follower goes on
	restores "$(ddb backup moved)" 2
	rm "$DDB_HOME"/archive-state/vanished-*
	wait_for ddb status -q
	ddb-archive verify
	drills
}

@test "archive: one that had vanished is copied over the new one, and then has the backups and times of both" {
	local before after new part
	need rsync
	own_cluster
	backed_up both
	ddb recovery both on
	wait_for archive_has followed
	write 1
	before=$(date +%s.%N)
	write 2
	mv "$DDB_HOME/archive" "$DDB_HOME/away"
	wait_for has_event 'the archive has vanished'
	write 3
	new=$(ddb backup both)
	write 4
	after=$(date +%s.%N)
	write 5

	part=$(cd "$DDB_HOME/away" && find . -name '00000000*' -path '*/snap/*/*' | head -n 1)
	rsync -a --exclude "${part##*/}" "$DDB_HOME/away/" "$DDB_HOME/archive/"
	run -3 ddb-archive mend
	assert_output --partial "${part##*/} is missing or damaged; the folder"
	rm "$DDB_HOME"/archive-state/vanished-*
	ddb-archive acknowledge
	run -1 ddb-archive verify
	wait_for eval 'ddb status -q 2>&1 | grep "also has an archive that had vanished"'
	run -0 ddb-archive prune
	assert_output --partial 'no objects are deleted'
	restores "$new" 3

	cp -a "$DDB_HOME/away/$part" "$DDB_HOME/archive/$part"
	ddb-archive mend
	has_event 'the archive that had vanished is back'
	restores "$ARN" 0
	restores "$new" 3
	assert_equal "$(ddb-archive restore both --print --to-time "$before" | jq -r .v.N)" 1
	assert_equal "$(ddb-archive restore both --print --to-time "$after" | jq -r .v.N)" 4
	ddb-archive verify
	wait_for ddb status -q
}

# bats test_tags=long
@test "archive: one that is emptied is missed, though it has only backups" {
	own_cluster
	backed_up emptied
	rm -r "$DDB_HOME"/archive/*
	wait_for has_event 'the archive has vanished'
	restores "$(ddb backup emptied)" 0
}

@test "archive: a repository that is named must be there, and have this cluster" {
	local command repo=$BATS_TEST_TMPDIR/repo other=0123456789abcdef0123456789abcdef
	for command in list verify drill recover; do
		run -1 ddb-archive "$command" --repo "dir:$repo"
		assert_output --partial 'there is no such directory'
	done
	mkdir "$repo"
	run -1 ddb-archive verify --repo "dir:$repo"
	assert_output --partial 'nothing of this cluster can be restored from it'
	run -1 ddb-archive recover --repo "dir:$repo"
	assert_output --partial 'contains no lost cluster'
	mkdir -p "$repo/$other/access"
	touch "$repo/0" "$repo/$other/access/0000000000000001"
	for command in list verify drill; do
		run -1 ddb-archive "$command" --repo "dir:$repo"
		assert_output --partial "no archive of this cluster, only of $other"
	done
}

@test "archive: one that cannot be written is named at once, with the remedy" {
	local command
	own_cluster
	ddb create tab --key id
	wait_for break_archive
	for command in 'backup tab' 'recovery tab on'; do
		# shellcheck disable=SC2086
		run -4 ddb $command
		assert_output --regexp 'ContinuousBackupsUnavailableException: The archive cannot be used: .*Not a directory.*name another archive'
		refute_output --partial 'may have happened'
	done
}

@test "restore: while it is under way, its backup and its name are in use, and dropping its table ends it" {
	local lock
	backed_up slow
	exec {lock}>"$DDB_HOME/run/restore-held.lock"    # as if another process filled the table
	flock "$lock"
	ddb restore "$ARN" --as held --no-wait
	run -1 ddb restore "$ARN" --as held
	assert_output --partial TableInUseException
	run -1 ddb backup --delete "$ARN"
	assert_output --partial 'BackupInUseException: Backup is being used to restore table: held'
	ddb drop held --yes
	exec {lock}>&-
	run -1 ddb desc held
	ddb backup --delete "$ARN"
}

# bats test_tags=long
@test "archive: an older copy in its place is a trouble, and keeps the backups that it has" {
	own_cluster
	backed_up older
	cp -a "$DDB_HOME/archive" "$DDB_HOME/copy"
	ddb put older '{"id":"1","v":1}'
	ddb-archive backup older
	ddb down
	rm -r "$DDB_HOME/archive"
	mv "$DDB_HOME/copy" "$DDB_HOME/archive"
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for has_event 'the archive has vanished or was replaced'
	run -1 ddb status -q
	restores "$ARN" 0
	rm "$DDB_HOME"/archive-state/vanished-*
	restores "$(ddb backup older)" 1
	wait_for ddb status -q
}
