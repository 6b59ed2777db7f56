#!/usr/bin/env bats
# Joined hosts, which are loopback addresses: what one has exported or backed up on another, and reads without a quorum.
load bash/helpers
load bash/homes

setup() {
	temp_dir
	choose_net
	unset DDB_TOKEN DDB_SECRET "${!AWS_@}"
}

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/*/log/{ddb,archive}.log || true
	for host in "${!NUMBER[@]}"; do
		[ ! -s "$TEMP/$host/ddb.pid" ] || dies "$host"
	done
	temp_remove
}

dies() { # HOST
	local pid children
	pid=$(<"$TEMP/$1/ddb.pid")
	rm "$TEMP/$1/ddb.pid"
	kill -STOP "$pid" 2>/dev/null || return 0
	children=$(ps -o pid= --ppid "$pid")
	# shellcheck disable=SC2086
	kill -KILL "$pid" $children 2>/dev/null || true
	for pid in $pid $children; do
		wait_for is_dead "$pid"
	done
}

ids() { # HOST TABLE
	at "$1" scan "$2" | jq -r .id | sort | xargs
}

is_from_map() {
	at a dump notes --eventual 2>&1 >/dev/null | grep "the schema comes from the routing map"
}

# bats test_tags=long
@test "hosts: with a shared directory, the exports, reports and backups of one host are those of all" {
	local arn
	enrol a init >"$TEMP/token"
	at a create notes --key id
	at a put notes '{"id":"1"}'
	run -4 at a backup --list
	assert_output --partial 'This cluster has no archive'
	run -4 at a import early s3://out --key id
	assert_output --partial 'This cluster has no archive'
	DDB_HOME=$TEMP/a run -0 ddb-archive backup notes
	assert_output --partial "the backup is only in this host's home"
	at a down
	echo "archive dir:$TEMP/repo" >>"$TEMP/a/cluster"
	at a up -d
	enrol b join --token-file "$TEMP/token"
	at a recovery notes on
	run -0 at a export notes s3://out/first
	assert_output --partial "the bucket is the directory $TEMP/repo/buckets/out"
	assert_dir_exists "$TEMP/a/buckets/out/first"
	at b import copy s3://out/first --key id
	assert_equal "$(ids b copy)" 1
	assert_equal "$(at b export --list | grep -c COMPLETED) $(at a import --list | grep -c COMPLETED)" '1 1'
	at b export notes s3://out/second
	at a import again s3://out/second --key id
	assert_equal "$(ids a again)" 1
	echo '{"Item":{"id":{"S":"2"}}}' >"$TEMP/repo/buckets/out/more.json"
	at b bulk copy s3://out/more.json --report s3://reports
	assert_equal "$(ids a copy)" '1 2'
	assert_dir_exists "$TEMP/repo/buckets/reports"
	arn=$(at a backup notes)
	at b restore "$arn" --as restored
	assert_equal "$(ids a restored)" 1
	DDB_HOME=$TEMP/a run ! ddb-archive export notes --bucket out --prefix ../../in-the-archive
	assert_file_not_exists "$TEMP/repo/in-the-archive"

	# A bucket that a home already has stays in use there.
	mkdir "$TEMP/a/buckets/own"
	run -0 at a export notes s3://own
	assert_output --partial 'only this host has the bucket'
	at a import here s3://own --key id
	run ! at b import there s3://own --key id
	assert_output --partial 'if another host has this bucket in its home, move it there'
	mv "$TEMP/a/buckets/own" "$TEMP/repo/buckets"
	at b import there s3://own --key id
	assert_equal "$(ids b here) $(ids b there)" '1 1'
}

# bats test_tags=long
@test "hosts: the last of three answers dump, scan and query with --eventual" {
	enrol a init >"$TEMP/token"
	enrol b join --token-file "$TEMP/token"
	enrol c join --token-file "$TEMP/token"
	at a create notes --key id --global by-town=town
	at a ttl notes expires
	at a tag notes team=blue
	seq 50 | sed 's/.*/{"id":"&","town":"t"}/' | at a load notes
	at a dump notes | sort >"$TEMP/before"
	DDB_HOME=$TEMP/a wait_for applied
	wait_for sh -c "[ \$(ddb query --home '$TEMP/a' notes --index by-town t -c) = 50 ]"
	run -0 --separate-stderr at a dump notes --eventual
	assert_empty "$stderr"
	DDB_HOME=$TEMP/a wait_for applied
	dies b
	dies c
	wait_for is_from_map
	run -0 --separate-stderr at a dump notes --eventual
	assert_regex "$stderr" 'the latest acknowledged writes may be missing'
	assert_equal "$(sort <<<"$output")" "$(<"$TEMP/before")"
	assert_equal "$(at a dump notes --eventual --no-schema | wc -l)" 50
	assert_equal "$(at a scan notes --eventual --csv | wc -l)" 51
	assert_equal "$(at a query notes 7 --eventual | jq -r .id)" 7
	assert_equal "$(at a query notes --index by-town t --eventual -c)" 50
	run -1 at a dump nothing --eventual
	run -4 at a dump notes --timeout 2s
	assert_output --partial 'ddb dump --eventual TABLE'
	run -4 at a dump --all "$TEMP/all" --eventual --timeout 2s
	assert_file_not_exists "$TEMP/all"
}
