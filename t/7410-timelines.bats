#!/usr/bin/env bats
# Copies of a cluster that reach the archive of the original: clones, disk snapshots and rehearsals.
load bash/helpers

setup() {
	expect_faults
	temp_dir
	mkdir "$TEMP/repo"
}

teardown() {
	local home
	for home in "$TEMP"/*/cluster; do
		home=${home%/cluster}
		[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -v -n 15 "$home/log/archive.log" || :
		signal CONT "${home##*/}" || :
		ddb down --home "$home" || :
	done
	temp_remove
}

on() { # HOME COMMAND...
	DDB_HOME=$TEMP/$1 "${@:2}"
}

start() { # HOME
	on "$1" ddb up -d --port 0 --replicas 1 3>&-
}

try_signal() { # SIGNAL HOME
	pgrep -f -- "--home $TEMP/$2( |\$)" | xargs -r kill -"$1"
}

# A process may end between the search and the signal, as the agent does after a change of its settings.  The search is
# then repeated, so that it also finds the successor.
signal() { # SIGNAL HOME
	wait_for try_signal "$@"
}

new_cluster() { # HOME
	start "$1"
	on "$1" ddb config set archive-heartbeat 300ms
	on "$1" ddb config set archive "dir:$TEMP/repo"
}

# The cluster `real` has the folder OLD.  Its table and the backup ARN have the item "common".
production() {
	new_cluster real
	on real ddb create notes --key id --provisioned 100:100
	on real ddb recovery notes on
	put real common
	ARN=$(on real ddb backup notes)
	OLD=$(sed -n 's/^cluster //p' "$TEMP/real/cluster")
}

put() { # HOME ID
	on "$1" ddb put notes "{\"id\":\"$2\"}"
}

archived() { # HOME [OPTION...]
	on "$1" ddb-archive restore notes --print "${@:2}" | jq -r .id.S | sort | xargs
}

restored() { # HOME SOURCE
	local name=back$RANDOM
	on "$1" ddb restore "$2" --as "$name" >&2
	on "$1" ddb scan "$name" --consistent | jq -r .id | sort | xargs
}

says() { # HOME COMMAND TEXT
	has_output -F "$3" on "$1" ddb "$2"
}

has_forked() { # HOME
	says "$1" status "take-over --cluster $OLD" && on "$1" archive_rows origin/
}

objects() {
	find "$TEMP/repo/$OLD" -type f -exec cksum {} + | sort
}

is_stored() { # ARN [HOME that has the keys]
	on "${2:-real}" archive_rows --cluster "$OLD" "backup/${1##*/}/done"
}

lists_timelines() { # HOME IDS
	[ "$(on "$1" ddb backup --list --json | jq -r .OtherTimeline | xargs)" = "$2" ]
}

cold_copy() {
	on real ddb down
	cp -a "$TEMP/real" "$TEMP/copy"
}

@test "timeline: a rehearsal only reads its predecessor, until that is taken over" {
	local before
	production
	new_cluster drill
	on drill ddb-archive recover
	says drill status "take-over --cluster $OLD"
	run -1 on drill ddb-archive take-over --cluster "$OLD"
	assert_output --partial 'still runs'
	run -2 on drill ddb-archive take-over
	run -1 on real ddb-archive take-over --cluster "$(sed -n 's/^cluster //p' "$TEMP/drill/cluster")"
	assert_output --partial 'not a predecessor'

	on drill ddb-archive key
	on real ddb-archive snapshot notes # it needs no key for that

	on real ddb down # its silence proves nothing
	before=$(objects)
	on drill ddb backup --delete "$ARN"
	assert_no_output on drill ddb backup --list --json
	on drill ddb-archive prune --keep-within 1ms
	assert_equal "$(objects)" "$before"

	on drill ddb-archive take-over --cluster "$OLD"
	refute says drill status take-over
	on drill ddb-archive prune
	refute is_stored "$ARN" drill
	start real
	wait_for says real events 'another cluster has taken it over'
	assert_equal "$(archived real)" common
}

@test "timeline: a clone that wins the race mixes nothing, and neither copy erases until an operator decides" {
	production
	cold_copy
	start copy
	put copy cloned
	assert_equal "$(archived copy)" 'cloned common'
	start real
	put real original
	assert_equal "$(archived real)" 'common original'
	assert_equal "$(archived copy)" 'cloned common'

	on copy ddb backup --delete "$ARN"
	for home in copy real; do
		wait_for says $home status 'nobody can tell which is the original'
		run -1 on $home ddb status
		run -1 on $home ddb-archive prune --keep-within 1ms
	done
	wait_for has_forked real
	assert_equal "$(restored real "$ARN")" common

	on real ddb-archive take-over --cluster "$OLD" --force
	on real ddb-archive prune
	is_stored "$ARN"
	wait_for test -s "$TEMP/copy/timeline"
	refute says real status 'nobody can tell'
}

# bats test_tags=long
@test "timeline: the owner settles a dispute for both" {
	production
	cold_copy
	start real
	put real original
	on real ddb-archive push
	start copy
	wait_for says copy status 'nobody can tell'
	on real ddb-archive take-over --cluster "$OLD"
	wait_for on real ddb status
	wait_for on copy ddb status
	put real last
	assert_equal "$(restored real notes)" 'common last original'
	on real ddb-archive prune
}

# bats test_tags=long
@test "timeline: a cluster that has run since before the copy is the original" {
	production
	signal STOP real
	cp -a "$TEMP/real" "$TEMP/copy"
	signal CONT real
	put real original
	on real ddb-archive push
	start copy
	wait_for has_forked copy
	wait_for archive_rows --home "$TEMP/real" "rival/$(<"$TEMP/copy/timeline")-settled"
	wait_for on real ddb status
	wait_for on copy ddb status
	assert_equal "$(archived real) / $(archived copy)" 'common original / common'
}

# bats test_tags=long
@test "timeline: a cluster that is put back has the common times, all backups, and no later time" {
	local common later undone before
	production
	on real ddb-archive push
	common=$EPOCHREALTIME
	put real second
	cold_copy
	start real
	put real undone
	later=$EPOCHREALTIME
	undone=$(on real ddb backup notes)
	on real ddb down
	before=$(objects)
	run -5 on copy ddb-archive prune --keep-within 1ms
	assert_output --partial 'since this home last ran'

	start copy
	put copy third
	assert_equal "$(restored copy "$(on copy ddb backup notes)")" 'common second third'
	wait_for has_forked copy
	wait_for says copy events 'has begun the timeline'
	wait_for on copy ddb status
	assert_equal "$(archived copy --to-time "$common") / $(archived copy --offline)" 'common / common second third'
	run -8 on copy ddb-archive restore notes --print --to-time "$later"
	run -2 on copy ddb restore notes --as never --to-time "$later"
	assert_equal "$(archived copy --to-time "$later" --cluster "$OLD")" 'common second undone'
	assert_equal "$(restored copy "$undone")" 'common second undone'
	on copy ddb-archive verify
	assert_equal "$(objects)" "$before"

	new_cluster third
	run -2 on third ddb-archive recover
	on copy ddb-archive take-over --cluster "$OLD"
	on copy ddb down
	on third ddb-archive recover notes
	assert_equal "$(archived third)" 'common second third'
	new_cluster fourth
	run -3 on fourth ddb-archive recover --cluster "$(<"$TEMP/copy/timeline")" --to-time "$later" notes
	assert_output --partial 'no snapshot or backup of it that is early enough'
	on fourth ddb-archive recover --cluster "$(<"$TEMP/copy/timeline")" --to-time "$common" notes
	assert_equal "$(archived fourth)" common
}

# bats test_tags=long
@test "timeline: after a start a deleted backup is only hidden, until a rival has had time to object" {
	production
	on real ddb config unset archive-heartbeat
	on real ddb down
	start real
	on real ddb backup --delete "$ARN"
	assert_no_output on real ddb backup --list --json
	run -3 on real timeout --preserve-status 5 ddb-archive prune
	is_stored "$ARN"
	on real ddb-archive prune
	refute is_stored "$ARN"
}

# bats test_tags=long
@test "timeline: kills, concurrent writers and another spelling of the repository begin none" {
	local i pids=()
	production
	for i in 1 2 3; do
		put real "$i"
		DDB_FAULT=heartbeat.drawn:kill:1 run -137 on real ddb-archive snapshot notes
		on real ddb-archive push notes --repo "dir:$TEMP/repo/."
		kill -KILL "$(<"$TEMP/real/ddb.pid")"
		signal KILL real || :
		wait_for start real
	done
	for i in {1..8}; do
		on real ddb-archive backup notes &
		pids+=($!)
	done
	for i in "${pids[@]}"; do
		wait "$i"
	done
	assert_equal "$(archived real)" '1 2 3 common'
	refute test -e "$TEMP/real/timeline"
}

# bats test_tags=long
@test "timeline: recover does not prefer a rehearsal to an idle cluster that has outlived it" {
	new_cluster real
	on real ddb create notes --key id
	on real ddb backup notes
	new_cluster drill
	on drill ddb-archive recover
	on drill ddb down
	new_cluster third
	wait_for refute -2 on third ddb-archive recover --dry-run
	run -2 on third ddb-archive recover
	assert_output --partial 'name one with --cluster'
}

# bats test_tags=long
@test "timeline: recover warns when it prefers a successor that has not taken over" {
	production
	on real ddb down
	new_cluster drill
	on drill ddb-archive recover
	new_cluster third
	run -0 on third ddb-archive recover --dry-run
	assert_output --partial "if that recovery was a rehearsal, give --cluster $OLD"
	on drill ddb-archive take-over --cluster "$OLD"
	run -0 on third ddb-archive recover --dry-run
	refute_output --partial rehearsal
}

# bats test_tags=long
@test "timeline: neither restore nor recover picks a backup that the other copy has made after the fork" {
	production
	on real ddb recovery notes off
	cold_copy
	start copy
	put copy cloned
	on copy ddb backup notes
	on copy ddb down
	start real
	wait_for has_forked real
	assert_equal "$(on real ddb backup --list --json | jq -r .OtherTimeline | xargs)" "null $OLD"
	assert_equal "$(restored real notes)" common
	on real ddb down
	new_cluster third
	on third ddb-archive recover --cluster "$(<"$TEMP/real/timeline")"
	assert_equal "$(archived third)" common
}

# bats test_tags=long
@test "timeline: a cluster that is put back twice from one copy has the backups of the timeline in between" {
	local between
	production
	cold_copy
	cp -a "$TEMP/copy" "$TEMP/again"
	start real
	on real ddb backup notes
	on real ddb down
	start copy
	wait_for has_forked copy
	put copy undone
	between=$(on copy ddb backup notes)
	on copy ddb down

	start again
	wait_for says again status take-over
	assert_equal "$(on again ddb backup --list --json | jq -r .OtherTimeline | xargs)" "null $OLD $(<"$TEMP/copy/timeline")"
	assert_equal "$(restored again "$between") / $(restored again notes)" 'common undone / common'
	on again ddb-archive take-over --cluster "$OLD"
	says again status "take-over --cluster $(<"$TEMP/copy/timeline")"
}

# bats test_tags=long
@test "timeline: the successor of a rehearsal erases no backup that the rehearsal has hidden" {
	production
	on real ddb down
	new_cluster drill
	on drill ddb-archive recover
	on drill ddb backup --delete "$ARN"
	on drill ddb down
	new_cluster third
	on third ddb-archive recover
	on third ddb-archive take-over --cluster "$OLD"
	on third ddb-archive prune
	assert_equal "$(restored third "$ARN")" common
}

# bats test_tags=long
@test "timeline: a key that the other copy has made is not needed for the backups from before the fork" {
	production
	cold_copy
	start copy
	on copy ddb-archive key
	put copy cloned
	on copy ddb ttl notes expires
	on copy ddb-archive snapshot notes
	on copy ddb backup notes
	for _ in {1..20}; do # more commits than prune keeps in any case
		on copy ddb-archive push
	done
	on copy ddb-archive prune
	on copy ddb down
	start real
	wait_for has_forked real
	assert_equal "$(restored real "$ARN")" common
	wait_for on real ddb status
}

# bats test_tags=long
@test "timeline: verify covers a predecessor, before and after the take-over" {
	local part
	production
	on real ddb down
	new_cluster drill
	on drill ddb-archive recover
	on drill ddb-archive verify --cluster "$OLD"
	part=$(find "$TEMP/repo/$OLD" -type f -path '*/log/*' | sort | tail -n 1)
	truncate -s 20 "$part"
	run -1 on drill ddb-archive verify
	run -1 on drill ddb-archive verify --cluster "$OLD"
	on drill ddb-archive take-over --cluster "$OLD"
	run -1 on drill ddb-archive verify
	assert_output --partial "${part#"$TEMP/repo/"}"
	run -1 on drill ddb-archive verify --checksums
}

# bats test_tags=long
@test "timeline: a recovered cluster does not take the later backups of a living predecessor for its own" {
	production
	new_cluster drill
	on drill ddb-archive recover
	on drill ddb recovery notes off
	put real later
	on real ddb backup notes
	on real ddb-archive key
	on real ddb backup notes
	on real ddb down
	wait_for lists_timelines drill "null $OLD"
	assert_equal "$(restored drill notes)" common
}
