#!/usr/bin/env bats
# The format level at which a cluster starts, and the option --format-level.
# prepare: t/tools/earlier --all 97854d98
# prepare: t/tools/earlier --all 72cd8ac3
# prepare: t/tools/earlier --all 8a0c43c8
load bash/helpers
load bash/homes
load bash/versions

setup() {
	temp_dir
	choose_net
	cd "$TEMP" || return
	unset "${!AWS_@}"
	export DDB_HOME=$TEMP/home TMPDIR=$TEMP
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	homes_down
	cluster_teardown
}

up() {
	ddb up -d --port 0 --replicas 1 "$@" 3>&-
}

# The catalogue and the cluster file have this level, and it has never been raised.
has_begun_at() { # LEVEL [HOME]
	local home=${2:-$DDB_HOME}
	assert_equal "$(head -n 1 "$home/cluster")" "format $1"
	ddb status --json --home "$home" | jq -e ".cluster.level == $1"
	run -1 grep 'format level .* from now on' "$home/log/autoadmin.log"
}

# The first start writes the cluster file, and is killed when it starts its node.
crash_in_first_start() { # PROGRAMS OPTION...
	expect_death 'supervisor vanished'
	install_all "$1"
	printf '%s\n' '#!/bin/sh' 'kill -KILL $PPID' >bin/ddb-node
	run -137 bin/ddb up --port 0 --replicas 1 "${@:2}" 3>&-
	wait_for nobody
	assert_file_exists home/cluster
	assert_not_exists home/started
}

# ddb.pid and port only describe a running supervisor, and any start replaces those that a crash has left.
checksums() { # DIR
	find "$1" -type f ! -name ddb.pid ! -name port -exec cksum {} + | sort
}

@test "first level: a new cluster has the newest level, and parity for the first segment of its log" {
	run -0 up
	refute_output --partial 'format level'
	assert_file_exists home/node-a/wal/000000000001.parity
	assert_file_exists home/node-a/wal/identity-backup
	has_begun_at $NEWEST_LEVEL
	run -0 ddb upgrade check
	assert_output --partial "at format level $NEWEST_LEVEL, the highest that this version supports"
}

@test "first level: ddb run, ddb local and ddb init start at the newest level, or at that of the option" {
	local report='ddb status --json | jq .cluster.level'
	run -0 --separate-stderr ddb run -- sh -c "$report" 3>&-
	assert_output $NEWEST_LEVEL
	run -0 --separate-stderr ddb run --format-level 3 -- sh -c "$report" 3>&-
	assert_output 3
	mkdir new old
	DDB_HOME=$TEMP/new/ddb-local
	ddb local -d -port 0 -dbPath new 3>&-
	has_begun_at $NEWEST_LEVEL
	ddb down
	DDB_HOME=$TEMP/old/ddb-local
	ddb local -d -port 0 -dbPath old -sharedDb -format-level 1 3>&-
	has_begun_at 1
	enrol a init
	has_begun_at $NEWEST_LEVEL a
	enrol b init --format-level 7
	has_begun_at 7 b
}

@test "first level: a chosen level stays until the upgrade is finished, also after a crash in the first start" {
	crash_in_first_start "$DDB_TEST_BIN" --format-level 6
	up
	run -1 ddb user create ann
	assert_output --partial 'ddb upgrade finish'
	has_begun_at 6
	assert_not_exists home/node-a/wal/000000000001.parity
	ddb upgrade finish
	ddb user create ann
	wait_for test -e home/node-a/wal/000000000001.parity
}

@test "first level: a chosen level applies to all regions" {
	up --regions us-east-1,eu-west-1 --format-level 5
	run -1 ddb --region eu-west-1 user create ann
	assert_output --partial 'ddb upgrade finish'
	has_begun_at 5
	has_begun_at 5 home/regions/eu-west-1
}

@test "first level: a bad value, or one that is too low for another option, creates no cluster" {
	local value
	for value in 0 $((NEWEST_LEVEL + 1)) newest ''; do
		run -2 up --format-level "$value"
		assert_output --partial '--format-level'
	done
	too_low() { # LEVEL FEATURE COMMAND...
		run -2 "${@:3}" --format-level $(($1 - 1))
		assert_output --partial "$2 needs format level $1;"
	}
	ddb encrypt new-key key
	too_low 5 --regions up --regions us-east-1,eu-west-1
	too_low 7 --account up --account 123456789012
	too_low 7 '`ddb init`' enrol a init
	too_low 8 --isolate up --isolate
	too_low 8 'without -sharedDb' ddb local -d -port 0
	too_low 9 encryption up --encryption-key key
	too_low 10 '(see --nodes and --routers)' enrol a init --nodes 2
	run -2 enrol a join --format-level 9 token
	assert_output --partial '--format-level'
	run -0 find . -name cluster -o -name encryption -o -name keep-level
	assert_output ''
}

@test "first level: the option never changes the level of an existing home, and says if it differs" {
	crash_in_first_start "$DDB_TEST_BIN"
	run -2 up --format-level 9
	assert_output --partial "already has a cluster at format level $NEWEST_LEVEL"
	up
	has_begun_at $NEWEST_LEVEL
	ddb down
	rm -r home

	up --format-level 8
	ddb down
	run -2 up --format-level 9
	assert_output --partial 'already has a cluster at format level 8; start it without the option, and run `ddb upgrade finish`'
	run -0 up --format-level 8
	refute_output --partial 'format level'
	has_begun_at 8
	ddb upgrade finish
	ddb down
	run -0 up --format-level 8
	assert_output --partial "--format-level 8 is ignored: $DDB_HOME is at format level $NEWEST_LEVEL"
}

@test "first level: a cluster file of level 1 starts there with a warning, and rises unless the option is given" {
	old_cluster_file a
	run -0 up
	assert_output --partial 'the cluster starts at format level 1'
	has_begun_at 1
	ddb user create ann
	# The agent raises the level further as soon as it archives the user.
	assert_regex "$(grep -m 1 'format level .* from now on' home/log/autoadmin.log)" 'format level 7 from now on'
	ddb down
	rm -r home

	old_cluster_file a
	run -0 up --format-level 1
	refute_output --partial 'format level'
	run -1 ddb user create ann
	has_begun_at 1
}

# bats test_tags=long
@test "first level: earlier versions reject a new home, also after a crash in its first start, and change nothing" {
	local release program
	is_rejected() {
		checksums home >before
		for release in 97854d98 72cd8ac3 8a0c43c8; do
			need_release $release
			for program in 'ddb up -d --port 0' 'ddb-node --node a' ddb-router ddb-autoadmin ddb-memds 'ddb-archive push'; do
				# shellcheck disable=SC2086
				run -2 timeout "$WAIT_SECONDS" "$OLD"/$program 3>&-
				assert_output --partial 'made by a newer version of ddb'
			done
		done
		checksums home | diff before -
	}
	crash_in_first_start "$DDB_TEST_BIN"
	is_rejected
	up
	ddb create notes --key id
	ddb put notes '{"id":"kept"}'
	ddb down
	is_rejected
	up
	ddb get notes kept
}

# bats test_tags=long
@test "first level: an earlier version cannot join a new cluster, and does not use up the token" {
	local token release
	token=$(enrol a init --uses 1)
	for release in 97854d98 72cd8ac3 8a0c43c8; do
		need_release $release
		run -2 with "$OLD" enrol b join "$token"
		assert_output --partial "the cluster is at format level $NEWEST_LEVEL, and this version of ddb supports only"
		assert_not_exists b/cluster
		has_nodes a a
	done
	enrol b join "$token"
	assert_equal "$(head -n 1 b/cluster)" "format $NEWEST_LEVEL"
	wait_for has_nodes a 'a b'
}

# bats test_tags=long
@test "first level: 72cd8ac3 joins a cluster of level 9, and can be deployed to the host that had the option" {
	local token
	need_release 72cd8ac3
	token=$(enrol a init --format-level 9)
	with "$OLD" enrol b join "$token"
	at a create notes --key id
	at a put notes '{"id":"kept"}'
	at a deploy --force --watch 0 "$OLD"
	assert [ "/proc/$(<a/ddb.pid)/exe" -ef "$OLD/ddb" ]
	wait_for with "$OLD" at a get notes kept --consistent
	has_begun_at 9 a
}

# bats test_tags=long
@test "first level: a home whose first start by 72cd8ac3 did not finish keeps level 1, and its way back" {
	need_release 72cd8ac3
	crash_in_first_start "$OLD"
	up
	has_begun_at 1
	ddb create notes --key id
	ddb put notes '{"id":"kept"}'
	ddb down
	with "$OLD" up
	with "$OLD" ddb get notes kept
}
