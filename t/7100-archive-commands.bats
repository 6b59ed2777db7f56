#!/usr/bin/env bats
# ddb-archive's commands for operators.
load bash/helpers
load bash/music
load bash/s3
shared_cluster

setup_file() {
	make_music
}

setup() {
	copy_music
}

@test "list: tables with their window, for people and as JSON" {
	run -0 ddb-archive list
	assert_line --index 0 --regexp '^TABLE +FROM +TO +SIZE'
	assert_line --index 1 --regexp '^music 20[0-9T:-]+Z 20[0-9T:-]+Z +[0-9.]+K'
	assert_line --index 2 --regexp '^plain '
	run -0 jq -se 'map(select(.table == "music")) | length == 1 and .[0].from < .[0].to and .[0].snapshots == 5' <(ddb-archive list --json)
	run -0 ddb-archive list plain
	assert_equal "${#lines[@]}" 2
	run -1 ddb-archive list none
	assert_output --partial 'table none: the archive has no table of this name'
}

@test "prune: reads the golden file of its clock, and a dry run accepts no leap" {
	local clock=$DDB_HOME/archive-state/clock
	mkdir "${clock%/*}"
	basenc --base16 -d "$DDB_ROOT/t/golden/prune-clock-v9.txt" >"$clock" # it stands in the year 2020
	ddb-archive prune --dry-run --trust-clock
	run -0 ddb-archive prune --dry-run
	assert_output --regexp 'the clock has jumped [0-9]{4} days ahead'
}

@test "list: segments, snapshots and gaps" {
	run -0 jq -se 'group_by(.partition) | max_by(length) | length >= 5 and (map(.slot) | . == sort)' <(ddb-archive list music --segments --json)
	run -0 jq -se 'map(select(.items == 5 and .state == "whole")) | length == 1' <(ddb-archive list music --snapshots --json)
	run -0 ddb-archive list --gaps
	assert_output ''
	run -2 ddb-archive list --gaps --segments
}

@test "status: a table with point-in-time recovery that lags is a failure, and only with --max-lag" {
	on_cluster ddb call UpdateContinuousBackups '{"TableName":"plain","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	run -0 on_cluster ddb-archive status
	assert_line --regexp '^music +off '
	assert_line --regexp '^plain +on '
	run -1 --separate-stderr on_cluster ddb-archive status --quiet --max-lag 1ms
	assert_empty "$output"
	[[ $stderr =~ ^"ddb-archive: table plain: the archive lags by "[0-9]+" s, but --max-lag allows only 0 s"$ ]]
	run -0 on_cluster ddb-archive status --quiet --max-lag 1h
	assert_output ''
}

@test "a memds and an autoadmin that are away do not matter while there are others" {
	ln -s "$CLUSTER_HOME/run" "$DDB_HOME/run"
	cp "$CLUSTER_HOME/credentials" "$DDB_HOME"
	sed -i -e '/^memds /i memds unix:run/away.sock' -e '/^autoadmin /i autoadmin unix:run/away.sock' "$DDB_HOME/cluster"
	assert_equal "$(grep -c away "$DDB_HOME/cluster")" 2
	on_cluster ddb call UpdateContinuousBackups '{"TableName":"plain","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	run -0 ddb-archive status
	assert_line --regexp '^plain +on '
	on_cluster ddb put plain '{"k":"late"}'
	run -0 ddb-archive restore plain --print
	assert_line --partial late
}

@test "verify: a sound archive is passed over in silence" {
	for how in --full --quick '--sample 1/3'; do
		# shellcheck disable=SC2086
		run -0 ddb-archive verify $how
		assert_output ''
	done
}

# bats test_tags=long
@test "verify: finds each object that is damaged" {
	with_each flip
}

# bats test_tags=long
@test "verify: finds each object that is missing" {
	with_each rm
}

# bats test_tags=long
@test "verify: finds any two objects that have changed places" {
	local all k
	mapfile -t all < <(objects)
	for ((k = 1; k < ${#all[@]}; k++)); do
		mv "${all[k - 1]}" "$BATS_TEST_TMPDIR/one"
		mv "${all[k]}" "${all[k - 1]}"
		mv "$BATS_TEST_TMPDIR/one" "${all[k]}"
		verify 1 "${all[k - 1]} and ${all[k]}"
		mv "${all[k - 1]}" "$BATS_TEST_TMPDIR/one"
		mv "${all[k]}" "${all[k - 1]}"
		mv "$BATS_TEST_TMPDIR/one" "${all[k]}"
	done
}

songs() { # RESTORE-OPTION...
	ddb-archive restore music --print --offline "$@" | jq -r .song.S | sort | tr -d '\n'
}

# bats test_tags=long
@test "prune: what is as old as the limit goes, but for what a backup needs" {
	local before
	before=$(objects | wc -l)
	assert_equal "$(songs --to-time "$(<"$TEMP/fourth")")" 1234
	run -0 ddb-archive prune --dry-run --keep-within 1ms
	assert_line --partial '/log/'
	assert_line --regexp '^music: [0-9]+ objects would be deleted, [0-9.]+K? would be free$'
	assert_equal "$(objects | wc -l)" "$before"
	run -0 --separate-stderr ddb-archive prune --keep-within 1ms
	assert_line --regexp '^music: [0-9]+ objects deleted, [0-9.]+K? freed$'
	assert_empty "$stderr"
	[ "$(objects | wc -l)" -lt "$before" ]
	verify 0 'after prune'
	assert_equal "$(songs)" 123456
	run -8 ddb-archive restore music --print --offline --to-time "$(<"$TEMP/fourth")"
	run -0 ddb-archive prune --keep-within 1ms
	assert_output ''
}

restored() { # TABLE
	[ "$(ddb scan "$1" | jq -r .song | sort | tr -d '\n')" = 12 ]
}

names_key() { # TABLE
	[ "$(ddb events | grep -cE "(created|restored): table $1, by $AWS_ACCESS_KEY_ID ")" = 2 ]
}

@test "prune: a backup can be restored afterwards" {
	local arn
	run -0 on_cluster ddb-archive prune --keep-within 1ms music
	assert_output --partial 'objects deleted'
	run -0 on_cluster ddb-archive verify
	arn=$(on_cluster ddb call ListBackups '{"TableName":"music"}' | jq -r '.BackupSummaries[0].BackupArn')
	on_cluster ddb call RestoreTableFromBackup "{\"TargetTableName\":\"second\",\"BackupArn\":\"$arn\"}"
	on_cluster wait_for restored second
	on_cluster wait_for names_key second
}

# bats test_tags=long
@test "prune: deletes nothing for a snapshot that is damaged" {
	local part before
	part=$(find "$(partition)/snap" -name '00000000*' -type f | sort | tail -n 1)
	before=$(objects)
	flip "$part"
	run -1 ddb-archive prune --keep-within 1ms
	assert_output --partial 'nothing is deleted, because'
	assert_equal "$(objects)" "$before"
	# A snapshot with a missing part does not count.
	rm "$part"
	run -0 ddb-archive prune --keep-within 1ms
	assert_equal "$(objects)" "$(grep -vxF "$part" <<<"$before")"
}

@test "prune: ends after --max-delete objects with 3, and goes on the next time" {
	run -3 ddb-archive prune --keep-within 1ms --max-delete 1
	verify 0 'after a part of prune'
	run -0 ddb-archive prune --keep-within 1ms
	assert_output --partial 'objects deleted'
	verify 0 'after the rest'
}

@test "prune: --max-bytes never takes what the last hour needs, nor backups" {
	local before
	before=$(objects)
	run -0 ddb-archive prune --max-bytes 1
	assert_output --regexp 'the archive takes 0 MB, over the limit of 0 MB: backups and the last hour are always kept$'
	assert_equal "$(objects)" "$before"
	run -0 ddb-archive prune --max-bytes 1G
	assert_output ''
}

@test "prune: of a table that was dropped nothing stays, and of one that is there the newest state does" {
	local table
	on_cluster ddb create gone --key k:S
	on_cluster ddb put gone '{"k":"a"}'
	on_cluster ddb-archive push gone
	table=$(on_cluster ddb-archive prune --dry-run --keep-within 1ms gone)
	assert_empty "$table"
	on_cluster ddb drop gone --yes
	run -0 on_cluster ddb-archive prune --keep-within 1ms gone
	assert_output --partial 'objects deleted'
	run -1 on_cluster ddb-archive list gone
}

@test "restore: of an expired table it offers no time after the last backup" {
	local k
	on_cluster ddb create expired --key k:S
	on_cluster ddb put expired '{"k":"a"}'
	on_cluster ddb-archive backup expired --name kept
	for k in b c; do
		on_cluster ddb put expired "{\"k\":\"$k\"}"
		on_cluster ddb-archive push expired
	done
	on_cluster ddb drop expired --yes
	on_cluster wait_for refute ddb desc expired
	on_cluster ddb-archive prune --keep-within 1ms expired
	run -0 --separate-stderr on_cluster ddb-archive restore expired --print --offline
	assert_output '{"k":{"S":"a"}}'
	[[ $stderr == *'only its backups are left'* ]]
	run -8 on_cluster ddb-archive restore expired --print --offline --to-time "$(date +%s%6N)"
	run -0 on_cluster ddb-archive restore expired --print --offline --to-time "${output##*the archive ends at }"
	assert_output '{"k":{"S":"a"}}'
}

@test "cat: what was written, for people and as entries" {
	run -0 ddb-archive cat music
	assert_line --index 0 --regexp '^20[0-9T:.-]+Z [0-9]+ [0-9]+ put \{"artist":"Bach","song":"2","year":1722\}$'
	assert_equal "${#lines[@]}" 5
	run -0 ddb-archive cat music --to-time "$(<"$TEMP/fourth")"
	assert_equal "${#lines[@]}" 3
	run -0 ddb-archive cat music --from-time "$(<"$TEMP/fourth")"
	assert_equal "${#lines[@]}" 2
	run -0 jq -se 'map(select(.entry.type != "noop")) | length == 5 and all(.entry.type == "write" and .slot > 0)' <(ddb-archive cat music --json)
	run -2 ddb-archive cat music --from-time yesterday
}

@test "cat: a deleted item is shown by its key" {
	on_cluster ddb create less --key k:S
	on_cluster ddb-archive push less
	on_cluster ddb put less '{"k":"a","v":1}'
	on_cluster ddb del less a
	on_cluster ddb-archive push less
	run -0 on_cluster ddb-archive cat less
	assert_line --regexp ' put \{"k":"a","v":1\}$'
	assert_line --regexp ' delete \{"k":"a"\}$'
}

# bats test_tags=long
@test "probe: says whether the repository can be used, with which key, and whether the clocks agree" {
	local s3
	run -0 ddb-archive probe
	assert_output "directory $DDB_HOME/archive"
	run -2 ddb-archive probe --repo /somewhere
	fake_start
	s3=(--endpoint "http://127.0.0.1:$(<"$FAKE/port")" --path-style --repo s3://test)
	run -0 ddb-archive probe "${s3[@]}"
	assert_line "key $AWS_ACCESS_KEY_ID (environment)"
	fake_does '403 AccessDenied'
	run -5 ddb-archive probe "${s3[@]}"
	fake_does '503 SlowDown'
	run -4 ddb-archive probe "${s3[@]}"
	fake_does overwrite
	run -9 ddb-archive probe "${s3[@]}"
	assert_output --partial 'can be overwritten'
	fake_stop
}

@test "sums: a time before the first snapshot is no error, but there are none" {
	local group
	group=$((16#$(basename "$(partition)")))
	run -0 on_cluster ddb-archive sums music --partition "$group" --time "${EPOCHREALTIME/[^0-9]/}"
	assert_output --regexp '^[0-9]+ [0-9]+ '
	run -8 on_cluster ddb-archive sums music --partition "$group" --time 1
	assert_output ''
}

@test "drill: is quiet when a restore gives what the log says" {
	local seed
	for seed in 1 2 3 4 5 6; do
		run -0 ddb-archive drill --seed $seed
		assert_output ''
	done
}

@test "restore: an object that is missing or damaged is named, and earlier times are restored" {
	local last
	last=$(find "$(partition)/log" -type f | sort | tail -n 1)
	flip "$last"
	run -1 ddb-archive restore music --print --offline
	assert_output --partial "${last#"$DDB_HOME"/archive/} is damaged"
	rm "$last"
	run -1 ddb-archive restore music --print --offline
	assert_output --partial "${last#"$DDB_HOME"/archive/}: the object is missing"
	assert_equal "$(songs --to-time "$(<"$TEMP/fourth")")" 1234
}

# hold BYTE: lock a byte of HOME/archive-state/lock, as another run does, until `let_go`.
hold() {
	mkdir -p "$DDB_HOME/archive-state"
	rm -f "$BATS_TEST_TMPDIR/held"
	python3 -c 'import fcntl, sys
f = open(sys.argv[1], "w")
fcntl.lockf(f, fcntl.LOCK_EX, 1, int(sys.argv[2]))
print(flush=True)
sys.stdin.read()' "$DDB_HOME/archive-state/lock" "$1" < <(exec tail -f /dev/null --pid=$$) >"$BATS_TEST_TMPDIR/held" 3>&- &
	HOLDER=$!
	wait_for test -s "$BATS_TEST_TMPDIR/held"
}

let_go() {
	kill "$HOLDER"
	wait_for is_dead "$HOLDER"
}

@test "commands: two that would meet do not run at once" {
	hold 2
	for command in verify prune drill; do
		run -6 ddb-archive $command
		assert_output --partial 'is under way'
	done
	let_go
	hold 1
	run -6 ddb-archive verify
	run -0 ddb-archive drill
	let_go
	run -0 ddb-archive verify
}

waits() { # PID: and ends in order if it gets SIGTERM
	find "/proc/$1/fd" -lname '*signalfd*' | grep -q .
}

@test "commands: SIGTERM ends them in order with 3, and --metrics tells how they ended" {
	local pid code=0
	run -0 ddb-archive drill
	ddb-archive verify --jitter 1d 3>&- &
	pid=$!
	wait_for waits "$pid"
	kill "$pid"
	wait "$pid" || code=$?
	assert_equal "$code" 3
	run -0 ddb-archive status --quiet --metrics "$BATS_TEST_TMPDIR/metrics"
	run -0 cat "$BATS_TEST_TMPDIR/metrics"
	assert_line 'ddb_archive_last_exit_code{command="verify"} 3'
	assert_line 'ddb_archive_last_exit_code{command="drill"} 0'
	assert_line 'ddb_archive_last_success_seconds{command="verify"} 0'
	assert_line --regexp '^ddb_archive_bytes\{table="music"\} [0-9]+$'
	assert_line --regexp '^ddb_archive_oldest_seconds\{table="music"\} [0-9.]+$'
}

@test "verify: goes on where its time was over, and finds what comes then" {
	local runs=0
	flip "$(objects | grep /snap/ | tail -n 1)"
	until run ddb-archive verify --max-time 1ms && [ "$status" -ne 3 ]; do
		runs=$((runs + 1))
		[ "$runs" -lt 1000 ]
	done
	assert_equal "$status" 1
}

# bats test_tags=long
@test "contrib: what cron and systemd run works, and says nothing" {
	local line n=0
	while read -r line; do
		# shellcheck disable=SC2086
		run -0 on_cluster $line
		assert_output ''
		n=$((n + 1))
	done < <(sed -nE 's/ --jitter [0-9a-z]+//; s/^[^#].* ddb  (ddb-(archive|scrub) .*)/\1/p; s,^ExecStart=/usr/local/bin/,,p' "$DDB_ROOT"/contrib/{cron.d/*,systemd/ddb-archive-*.service})
	assert_equal "$n" 12
}
