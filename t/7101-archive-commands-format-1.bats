#!/usr/bin/env bats
# ddb-archive's commands on an archive of format 1, in which the names of the objects are the state.
load bash/helpers
load bash/music
shared_cluster

setup_file() {
	make_music --format-level 10
}

setup() {
	copy_music
}

@test "list: the window ends before a transaction that may be archived in part, and restore takes that time" {
	local time table
	time=$(date -d "$(cat "$TEMP/fourth")" +%s%6N)
	for table in "$BASE"/*; do
		mkdir -p "$table/../../intent"
		touch "$table/../../intent/${table##*/}$(printf -- -%016x "$time" "$time" $((time + 1)) 1)"
	done
	assert_equal "$(ddb-archive list --json music | jq -r .to)" "$(cat "$TEMP/fourth")"
	run -0 ddb-archive restore music --print --offline --to-time "$time"
	assert_equal "${#lines[@]}" 4
	run -8 ddb-archive restore music --print --offline --to-time $((time + 1))
}

@test "verify: an archive whose first snapshot is under way is sound, but one that has lost its snapshots is not" {
	local table
	table=$(dirname "$(dirname "$(partition)")")
	find "$table" -path '*/snap/*' -name end -delete
	run -1 ddb-archive verify
	assert_output --partial 'there is no snapshot'
	rm -r "$table/floor" "$table/reach"
	run -1 ddb-archive verify
	assert_output --partial '1 backup is lost'
	rm -r "$BASE/../backup"
	run -0 ddb-archive verify
	assert_output ''
}

other_table() { # DIRECTORY BEFORE: that is only in the first one
	comm -23 <(ls "$1") <(ls "$2") | grep .
}

@test "verify: while the first push of a table has not yet stored its times, the archive is sound" {
	local dir table push
	on_cluster ddb create first --key k:S
	dir=$(echo "$CLUSTER_HOME"/archive/*/t)
	cp -r "$dir" "$BATS_TEST_TMPDIR/before"
	DDB_FAULT=push.floor:delay=1s on_cluster ddb-archive push first 2>"$BATS_TEST_TMPDIR/push" 3>&- &
	push=$!
	wait_for grep -q 'fault push.floor' "$BATS_TEST_TMPDIR/push"
	table=$dir/$(other_table "$dir" "$BATS_TEST_TMPDIR/before")
	[ ! -e "$table/floor" ]
	run -0 on_cluster ddb-archive verify first
	assert_output ''
	wait "$push"
	assert_dir_exists "$table/floor"
}

# bats test_tags=long
@test "verify: finds each object that is there twice, under the name of the next one" {
	local object last next
	while read -r object; do
		last=${object##*/}
		[ "$last" != end ] || last=0000ffff
		next=${object%/*}/$(printf '%0*x' ${#last} $((0x$last + 1)))
		[ ! -e "$next" ] || mv "$next" "$BATS_TEST_TMPDIR/next"
		cp "$object" "$next"
		verify 1 "$object as $next"
		rm "$next"
		[ ! -e "$BATS_TEST_TMPDIR/next" ] || mv "$BATS_TEST_TMPDIR/next" "$next"
	done < <(objects)
	verify 0 'as before'
}

# A restore prefers a snapshot that is 5 s older than its time, so the window is made a minute longer.
@test "restore: in place of a snapshot whose parts have the wrong size, it reads the previous one" {
	local part reach seed
	reach=$(objects | grep /reach/)
	mv "$reach" "$(printf '%s/%016x' "${reach%/*}" $((16#${reach##*/} + 60000000)))"
	part=$(partition)
	cp "$(find "$part/snap" -name 00000000 | sort | head -n 1)" "$(find "$part/snap" -name 00000000 | sort | tail -n 1)"
	run -0 ddb-archive list music --snapshots
	assert_line --regexp ' damaged$'
	assert_equal "$(ddb-archive restore music --print --offline | jq -r .song.S | sort | tr -d '\n')" 123456
	for seed in 1 2 3 4 5 6; do
		run -0 ddb-archive drill --seed $seed
		assert_output ''
	done
}

# The second writer takes its snapshot between two entries that the first one stores in one segment, and then stops.
@test "restore: two processes that began to archive a table at once lose nothing" {
	local time
	on_cluster ddb create both --key k:S --sort s:N
	on_cluster ddb-archive push both
	on_cluster ddb put both '{"k":"a","s":1}'
	on_cluster ddb-archive push both --repo "dir:$BATS_TEST_TMPDIR/second"
	on_cluster ddb put both '{"k":"a","s":2}'
	on_cluster ddb-archive push both
	time=$(date +%s%6N)
	cp -r "$BATS_TEST_TMPDIR/second/." "$CLUSTER_HOME/archive/"
	run -0 jq -s 'group_by(.partition) | map(length) | max' <(on_cluster ddb-archive list both --snapshots --json)
	assert_output 2
	run -0 on_cluster ddb-archive restore both --offline --print
	assert_equal "${#lines[@]}" 2
	on_cluster ddb put both '{"k":"a","s":3}'
	on_cluster ddb-archive push both
	run -0 on_cluster ddb-archive restore both --offline --print --to-time "$time"
	assert_equal "${#lines[@]}" 2
	run -0 on_cluster ddb-archive verify both
	assert_output ''
	run -0 on_cluster ddb-archive drill both
	assert_output ''
}

# The second writer stops after one more entry.  The entry after that is in a segment that began before its snapshot.
@test "drill: two processes that began to archive a table at once are no fault" {
	local second="dir:$BATS_TEST_TMPDIR/second"
	on_cluster ddb create twice --key k:S --sort s:N
	on_cluster ddb-archive push twice
	on_cluster ddb put twice '{"k":"a","s":1}'
	on_cluster ddb-archive push twice --repo "$second"
	on_cluster ddb put twice '{"k":"a","s":2}'
	on_cluster ddb-archive push twice --repo "$second"
	on_cluster ddb put twice '{"k":"a","s":3}'
	on_cluster ddb-archive push twice
	cp -r "${second#dir:}/." "$CLUSTER_HOME/archive/"
	run -0 on_cluster ddb-archive restore twice --offline --print
	assert_equal "${#lines[@]}" 3
	for seed in {1..10}; do
		run -0 on_cluster ddb-archive drill twice --seed "$seed"
		assert_output ''
	done
}
