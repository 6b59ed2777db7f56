#!/usr/bin/env bats
# Recovery from a copy of the archive that was made in any order, without deletions, only in part, or with foreign files.
load bash/helpers

setup() {
	temp_dir
	mkdir "$TEMP/repo" "$TEMP/copy"
}

new_cluster() { # NAME [ARCHIVE [OPTION...]]
	DDB_HOME_WANTED=$TEMP/$1 cluster_start --replicas 1 "${@:3}"
	[ $# -eq 1 ] || ddb config set archive "dir:$2"
}

ids() { # TABLE
	ddb scan "$1" --consistent | jq -r .id | sort | xargs
}

put_both() { # ID
	ddb call TransactWriteItems "$(jq -n --arg id "$1" '{TransactItems: [{Put: {TableName: ("east", "west"), Item: {id: {S: $id}}}}]}')"
}

# Two tables get the item 1, and then 2.  $TEMP/early is a copy of the archive from in between.  Sets OLD and WEST, the folders.
two_states() { # [OPTION...]
	local table
	new_cluster a "$TEMP/repo" "$@"
	for table in east west; do
		ddb create $table --key id
		ddb put $table '{"id":"0"}' # an empty snapshot would need no object
		ddb recovery $table on
		ddb-archive push $table
		ddb del $table 0
	done
	put_both 1
	ddb user create alice
	ddb down
	cp -a "$TEMP/repo" "$TEMP/early"
	new_cluster a
	# After the follower's first round its uploads are named after a commit that the early state lacks.
	wait_for ddb-archive restore east --offline --print --to-time "$EPOCHREALTIME"
	put_both 2
	ddb user create bob
	ddb down
	OLD=$(sed -n 's/^cluster //p' "$DDB_HOME/cluster")
	WEST=$(cd "$TEMP/repo" && find "$OLD/t" -mindepth 1 -maxdepth 1 | sort | tail -n 1)
}

copy_all() {
	rm -rf "$TEMP/copy"
	cp -a "$TEMP/repo" "$TEMP/copy"
}

# The objects under this folder of the copy that the early state lacks.
later_objects() { # FOLDER
	comm -23 <(cd "$TEMP/copy" && find "$1" -type f | sort) <(cd "$TEMP/early" && find "$1" -type f | sort) | sed "s,^,$TEMP/copy/,"
}

recover_copy() { # STATUS [OPTION...]
	run "-$1" --separate-stderr ddb-archive recover --repo "dir:$TEMP/copy" --json "${@:2}"
}

column() { # FIELD
	jq -r ".$1" <<<"$output" | paste -sd,
}

@test "copy: verify fails for a copy that has no manifest" {
	new_cluster a "$TEMP/repo"
	ddb create east --key id
	ddb put east '{"id":"1"}'
	ddb backup east
	ddb down
	copy_all
	ddb-archive verify --quick --repo "dir:$TEMP/copy"
	rm -r "$TEMP"/copy/*/commit
	run -1 ddb-archive verify --quick --repo "dir:$TEMP/copy"
	assert_output --partial 'has data objects, but no manifest'
}

@test "copy: recover restores the newest complete state at one time, says what is missing, and exits with 3" {
	local newest planned
	two_states
	new_cluster b
	copy_all
	touch "$TEMP/copy/$OLD"/{.DS_Store,commit/.partial,t/x} "$TEMP/copy/$WEST/notes.txt"
	mkdir "$TEMP/copy/$(printf %032d 7)" && touch "$TEMP/copy/$(printf %032d 7)/README"
	cp -an "$TEMP/early/." "$TEMP/copy" || : # what was deleted since
	recover_copy 0 --dry-run
	newest=$(column time)

	# Commits are missing.  The older users could be those from before a revocation.
	later_objects "$OLD/commit" | xargs rm
	recover_copy 3 --dry-run
	assert_regex "$stderr" 'commit [0-9]+ of its manifest is damaged or missing'
	assert_regex "$stderr" 'the users, roles and access keys are not recovered'
	assert_not_equal "$(column time)" "$newest"

	copy_all
	truncate -s 40 "$(find "$TEMP/copy/$OLD/commit" -type f | sort | head -n 1)"
	recover_copy 3 --dry-run
	assert_equal "$(column result)" planned,planned

	copy_all
	later_objects "$OLD/access" | xargs rm
	recover_copy 3 --dry-run
	assert_regex "$stderr" 'so the users, roles and access keys are not recovered'
	assert_equal "$(column time)" "$newest"

	# One table has nothing but the newest commit.
	copy_all
	find "$TEMP/copy/$WEST" -type f -delete
	find "$TEMP/copy/$OLD/commit" -type f | sort | tail -n +2 | xargs rm
	recover_copy 3 --dry-run
	assert_equal "$(column result) $(column time | cut -d , -f 2)" "planned,left out null"
	# The other table has its own latest time, which is the common one or a moment later.
	[[ ! $(column time | cut -d , -f 1) < ${newest%,*} ]]

	copy_all
	later_objects "$WEST" | xargs truncate -s 10
	recover_copy 3 --dry-run
	planned=$(column time)
	recover_copy 3
	assert_regex "$stderr" 'table west: the archive [0-9a-f]+ is incomplete'
	assert_regex "$stderr" 'intact tables .1 in all, 0 with a later backup. are also restored .* again with --apart'
	assert_equal "$(column result)" 'recovered in part,recovered in part'
	assert_equal "$(column time) $(column source)" "$planned common time,common time"
	assert_equal "${planned%,*}" "${planned#*,}"
	assert_equal "$(ids east) / $(ids west)" '1 / 1'
	run -0 ddb user list
	assert_output --partial bob
}

@test "copy: the advice about a damaged object names the copy, and works as printed" {
	local object advice
	two_states
	copy_all
	for object in $(later_objects "$WEST"); do
		printf XXXX | dd of="$object" bs=1 seek=40 conv=notrunc status=none
	done
	new_cluster b
	recover_copy 3
	advice=$(grep -o "ddb-archive verify --cluster $OLD --repo [^\`]*" <<<"$stderr")
	run -1 sh -c "$advice"
	assert_output --regexp 'table west.* is damaged'
}

@test "copy: --apart keeps the writes of an intact table, whose later backup can be restored in any case" {
	local backup table
	two_states
	new_cluster a
	backup=$(ddb backup east)
	ddb down
	copy_all
	later_objects "$WEST" | xargs truncate -s 10
	new_cluster b "$TEMP/copy"
	recover_copy 3
	assert_regex "$stderr" '1 in all, 1 with a later backup'
	ddb restore "$backup" --as back
	assert_equal "$(ids east) / $(ids back)" '1 / 1 2'
	for table in east west; do
		ddb recovery $table off
		ddb drop $table --yes
	done
	recover_copy 3 --apart --cluster "$OLD"
	refute_regex "$stderr" 'intact tables'
	assert_equal "$(column result) / $(ids east) / $(ids west)" 'recovered,recovered in part / 1 2 / 1'
}

last_inherited() { # TABLE
	ddb call DescribeContinuousBackups "{\"TableName\":\"$1\"}" | jq -er '[.. | .Gaps? // empty | .[]] | .[0].FromDateTime'
}

# bats test_tags=long
@test "copy: the new cluster offers only the times that the copy has, until it is completed and adopted" {
	local time
	two_states
	copy_all
	later_objects "$WEST" | xargs rm
	new_cluster b "$TEMP/copy"
	run -3 --separate-stderr ddb-archive recover --json
	time=$(date -d "$(column time | cut -d, -f1)" +%s.%N)
	wait_for last_inherited east
	last_inherited east | jq -e ". <= $time + 0.001"
	ddb backup west
	if last_inherited west; then # the newest manifest may need a missing segment for times that an earlier one restores
		last_inherited west | jq -e ". <= $time + 0.001"
		ddb restore west --to-time "$(last_inherited west)" --as inherited
	else
		refute ddb-archive restore west --cluster "$OLD" --print --offline --to-time "$time"
	fi
	cp -a "$TEMP/repo/." "$TEMP/copy"
	last_inherited east | jq -e ". <= $time + 0.001"
	ddb-archive adopt
	last_inherited west | jq -e ". > $time + 0.001"
	ddb down
	new_cluster c "$TEMP/copy"
	run -0 ddb-archive recover
	assert_equal "$(ids east) / $(ids west)" '1 / 1'
}

@test "copy: an attempt that had an incomplete copy does not pass for the whole cluster" {
	two_states
	copy_all
	later_objects "$WEST" | xargs rm
	new_cluster b "$TEMP/copy"
	run -3 ddb-archive recover
	ddb down
	cp -a "$TEMP/repo/." "$TEMP/copy"
	new_cluster c
	recover_copy 3 --dry-run
	assert_regex "$stderr" "recovered from an incomplete copy of the archive of $OLD, .* --cluster $OLD"
	recover_copy 0 --cluster "$OLD"
	assert_equal "$(ids east) / $(ids west)" '1 2 / 1 2'
}

@test "copy: a table without a complete state comes from the cluster from which it was recovered" {
	local middle
	two_states
	new_cluster b "$TEMP/repo"
	ddb-archive recover
	put_both 3
	ddb-archive push east west
	ddb down
	middle=$(sed -n 's/^cluster //p' "$DDB_HOME/cluster")
	copy_all
	find "$(find "$TEMP/copy/$middle/t" -mindepth 1 -maxdepth 1 | sort | tail -n 1)" -type f -delete
	new_cluster c
	recover_copy 3
	assert_regex "$stderr" "table west: the lost cluster has no complete archive of it, so the table comes from .* $OLD"
	assert_equal "$(column table) $(column result)" 'west,east recovered in part,recovered'
	assert_equal "$(ids east) / $(ids west)" '1 2 3 / 1 2'
}

# bats test_tags=long
@test "copy: a cluster with another key in the same repository hinders no recovery" {
	two_states
	DDB_HOME_WANTED=$TEMP/other cluster_start --replicas 1
	ddb-archive key
	ddb config set archive "dir:$TEMP/repo"
	ddb create secret --key id
	ddb backup secret
	ddb down
	new_cluster b
	run -2 ddb-archive recover --repo "dir:$TEMP/repo"
	assert_line --regexp '[0-9a-f]{32}: cannot be read: .* key'
	ddb-archive recover --repo "dir:$TEMP/repo" --cluster "$OLD"
	assert_equal "$(ids east) / $(ids west)" '1 2 / 1 2'
}

# bats test_tags=long
@test "copy: the commands of ddb-backups(7) make copies under load that verify and recover" {
	local tool i
	{ command -v rsync && command -v rclone; } >/dev/null || skip 'rsync or rclone is missing'
	two_states
	new_cluster a
	for tool in rsync rclone; do
		mkdir "$TEMP/$tool"
		for i in 3 4 5; do
			put_both "$i"
			ddb-archive push east west 3>&- &
			copy_with $tool || : # files may vanish meanwhile
			wait $!
		done
		ddb-archive flush
		wait_for copy_with $tool
		ddb-archive verify --repo "dir:$TEMP/$tool"
	done
	ddb down
	for tool in rsync rclone; do
		new_cluster "from-$tool"
		ddb-archive recover --repo "dir:$TEMP/$tool" east west
		assert_equal "$(ids east) / $(ids west)" '1 2 3 4 5 / 1 2 3 4 5'
		ddb down
	done
}

copy_with() { # TOOL
	page_examples ddb-backups.7.md 'Keeping a second copy' | cut -c 3- | grep "^$1 " |
		sed -E "s,/mnt/archive|main:[^ ]*,$TEMP/repo,; s,/mnt/copy|other:[^ ]*,$TEMP/$1," |
		RCLONE_CONFIG=$TEMP/rclone.conf bash -e
}

# bats test_tags=long
@test "copy: without a manifest, recover reports missing segments, missing times, and obsolete intents" {
	two_states --format-level 10
	new_cluster b
	copy_all
	recover_copy 0 --dry-run east west

	find "$TEMP/copy/$WEST" -path '*/log/*' -type f | sort | tail -n 1 | xargs rm
	recover_copy 3 --dry-run east west
	assert_regex "$stderr" 'table west: its newest segments are missing'

	copy_all
	truncate -s 20 "$TEMP/copy/$OLD"/reach/*
	recover_copy 3 --dry-run east west
	assert_regex "$stderr" 'is damaged, or its archive key is missing: tables may be restored without their latest writes'
	rm -r "$TEMP/copy/$OLD/reach"
	recover_copy 3 --dry-run east west
	assert_regex "$stderr" 'table west: its log continues past the listed time'

	copy_all
	cp -a "$TEMP/early/$OLD/reach" "$TEMP/copy/$OLD"
	mkdir -p "$TEMP/copy/$OLD/intent"
	set -- "$(basename "$TEMP/early/$OLD"/reach/*)"
	touch "$TEMP/copy/$OLD/intent/${WEST##*/}-$1-$1-$(printf %016x $((0x$1 + 1)))-0000000000000001"
	recover_copy 3 --dry-run east west
	assert_regex "$stderr" 'table west: records of unfinished transactions .* --inexact ignores them'
	recover_copy 0 --dry-run --inexact east west
	touch "$TEMP/copy/$OLD"/owner/000000000000000{1..9} "$TEMP/copy/$OLD"/owner/000000000000000{a..f} # no doubt is left
	recover_copy 0 east west
	assert_equal "$(ids east) / $(ids west)" '1 2 / 1 2'
}
