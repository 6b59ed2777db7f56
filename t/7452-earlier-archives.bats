#!/usr/bin/env bats
# Archives that the programs of released versions have written outside the home restore, and are continued in their folder.
# prepare: t/tools/earlier --all 8781f6b && t/tools/earlier --all 97854d98 && t/tools/earlier --all 72cd8ac3
# bats file_tags=long
load bash/helpers
load bash/bucket
load bash/versions

# All commands and daemons are those of this directory from now on.
switch_to() { # DIR
	cluster_stop
	PATH=$1:$PATH
	ddb up -d --port 0 3>&-
}

has_items() { # TABLE N
	assert_equal "$(ddb scan "$1" --consistent | jq .id | sort -n | xargs)" "$(seq "$2" | xargs)"
}

# Adds 18 items in a segment each, which is enough for a merge.  Notes a backup and a time under the number of items.
write() {
	local i
	for i in {1..18}; do
		ddb put things "{\"id\":$((ITEMS + i))}"
		ddb-archive push things
	done
	ITEMS=$((ITEMS + 18))
	TIMES[ITEMS]=$(date +%s%6N)
	BACKUPS[ITEMS]=$(ddb backup things)
}

# Each backup is listed, and each backup and time restores.
check() {
	local n
	ddb-archive verify
	ddb-archive drill things
	for n in "${!BACKUPS[@]}"; do
		ddb backup --list | grep -F "${BACKUPS[n]}"
		ddb restore "${BACKUPS[n]}" --as "copy$((++COPIES))"
		has_items "copy$COPIES" "$n"
		ddb restore things --to-time "${TIMES[n]}" --as "copy$((++COPIES))"
		has_items "copy$COPIES" "$n"
	done
	assert_equal "$(objects | grep -oE '[0-9a-f]{32}/' | sort -u | wc -l)" 1
	run -0 ddb-archive list --gaps
	assert_output ''
	wait_for ddb status
}

objects() {
	if [ -n "${BUCKET:-}" ]; then bucket_repo list; else find "$TEMP/repo" -type f; fi
}

has_merged() {
	ddb-archive list things --segments --json |
		jq -se 'group_by(.partition) | any(map(.slot) as $v | range(length - 1) | $v[. + 1] - $v[.] >= 16)'
}

is_continued() { # COMMIT ARCHIVE...
	need_release "$1"
	export DDB_HOME=$TEMP/home
	unset "${!AWS_@}"
	ITEMS=0 COPIES=0 TIMES=() BACKUPS=()
	switch_to "$OLD"
	cluster_stop
	echo "archive ${*:2}" >>"$DDB_HOME/cluster"
	switch_to "$OLD"
	ddb create things --key id:N --provisioned 500:500
	ddb recovery things on
	write

	switch_to "$DDB_TEST_BIN"
	check
	write
	ddb-archive snapshot things
	ddb-archive prune
	check
	refute has_merged

	switch_to "$OLD"
	write
	ddb-archive prune
	check

	switch_to "$DDB_TEST_BIN"
	check
	wait_for ddb upgrade finish
	write
	wait_for eval 'ddb-archive prune && has_merged'
	ddb-archive snapshot things
	switch_to "$DDB_TEST_BIN"
	check
}

in_directory() { # COMMIT
	temp_dir
	mkdir "$TEMP/repo"
	is_continued "$1" "dir:$TEMP/repo"
}

in_bucket() { # COMMIT
	bucket_start
	is_continued "$1" "${BUCKET_ARCHIVE[@]}"
}

@test "an archive of 8781f6b in a directory goes on through an upgrade, a rollback and the finished upgrade" {
	in_directory 8781f6b
}

@test "an archive of 97854d98 in a bucket goes on through an upgrade, a rollback and the finished upgrade" {
	in_bucket 97854d98
}

@test "an archive of 72cd8ac3 in a bucket goes on through an upgrade, a rollback and the finished upgrade" {
	in_bucket 72cd8ac3
}
