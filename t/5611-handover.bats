#!/usr/bin/env bats
# ddb deploy replaces the supervisor in its own process, and status tells of a supervisor or a scrub that cannot do its job.
load bash/helpers
load bash/homes
load bash/versions

setup() {
	local v
	temp_dir
	for v in one two; do
		mkdir "$TEMP/$v"
		ln "$DDB_TEST_BIN"/ddb* "$TEMP/$v" 2>/dev/null || cp "$DDB_TEST_BIN"/ddb* "$TEMP/$v"
	done
	expect_faults
}

teardown() {
	local pid host
	for pid in ${PAUSED:-}; do kill -CONT "$pid" 2>/dev/null || true; done
	for host in "$TEMP"/host-?; do
		[ ! -s "$host/ddb.pid" ] || ddb down --home "$host" >/dev/null 2>&1 || true
	done
	cluster_teardown
}

supervisor() {
	cat "$DDB_HOME/ddb.pid"
}

runs_from() { # VERSION PID
	assert_equal "$(dirname "$(readlink "/proc/$2/exe")")" "$TEMP/$1"
}

daemons() {
	pgrep -P "$(supervisor)" -f -- --ready-fd | sort | xargs
}

# Only the supervisor is left to replace: the daemons of version one pass for those of version two.
deploy_daemons_only() {
	mv "$TEMP/two/ddb" "$TEMP/ddb-two"
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ "$1" = status ]' >"$TEMP/two/ddb"
	chmod +x "$TEMP/two/ddb"
	run -0 ddb deploy --force "$TEMP/two"
	assert_output --partial 'the supervisor keeps its version, because the programs in'
	mv "$TEMP/ddb-two" "$TEMP/two/ddb"
}

status_says() { # TEXT
	! ddb status >"$TEMP/status" 2>&1 && grep -qF -- "$1" "$TEMP/status"
}

@test "handover: the supervisor keeps its pid, daemons, lock, flags and waiting connections" {
	local pid before routers conn line
	with "$TEMP/one" cluster_start --replicas 1 --routers 2 --audit-all
	ddb create music --key id
	pid=$(supervisor)
	deploy_daemons_only
	runs_from one "$pid"

	# No router can start, so a connection waits in the supervisor.
	mv "$TEMP/two/ddb-router" "$TEMP/router"
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ "$3" = --version ]' >"$TEMP/two/ddb-router"
	chmod +x "$TEMP/two/ddb-router"
	routers=$(pgrep -P "$pid" ddb-router)
	# shellcheck disable=SC2086
	kill -9 $routers
	for line in $routers; do wait_for is_dead "$line"; done
	exec {conn}<>"/dev/tcp/127.0.0.1/$DDB_PORT"
	printf 'GET / HTTP/1.0\r\n\r\n' >&"$conn"
	before=$(pgrep -P "$pid" '^ddb-(node|memds|autoadmin|archive)' | xargs)
	run -0 ddb deploy --force "$TEMP/two"
	assert_output "the supervisor now runs the programs in $TEMP/two"
	assert_equal "$(supervisor)" "$pid"
	runs_from two "$pid"
	assert_equal "$(pgrep -P "$pid" '^ddb-(node|memds|autoadmin|archive)' | xargs)" "$before"
	mv "$TEMP/router" "$TEMP/two/ddb-router"
	read -r -t "$WAIT_SECONDS" line <&"$conn"
	assert_regex "$line" '^HTTP/1.[01] 200'
	exec {conn}<&-

	wait_for ddb status
	assert_equal "$(pgrep -c -P "$pid" -f -- 'ddb-router.*--audit-all')" 2
	run -6 ddb up -d
	ddb put music '{"id":"a"}'
	run -0 --separate-stderr ddb deploy "$TEMP/two"
	assert_output ''
	assert_regex "$stderr" "all processes of this host run the programs in $TEMP/two already"
	ddb down
	wait_for is_dead "$pid"
	assert_no_output search_with find "$DDB_HOME/run" -name '*.sock'
}

@test "handover: a program that fails its trial changes nothing, and a scrub that cannot start fails status" {
	local before
	rm "$TEMP/one/ddb-scrub"
	with "$TEMP/one" cluster_start --replicas 1 --scrub 1m
	wait_for status_says 'no data is verified: ddb-scrub could not start'
	before=$(daemons)
	mv "$TEMP/two/ddb-up" "$TEMP"
	run -2 ddb deploy "$TEMP/two"
	assert_output --partial "nothing was changed: ddb: $TEMP/two/ddb-up: No such file"
	mv "$TEMP/ddb-up" "$TEMP/two"
	mv "$TEMP/two/ddb" "$TEMP/two/really"
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ "$1" != up ] || { echo "unknown option --scrub" >&2; exit 2; }' "exec '$TEMP/two/really' \"\$@\"" >"$TEMP/two/ddb"
	chmod +x "$TEMP/two/ddb"
	run -2 ddb deploy "$TEMP/two"
	assert_output --partial 'cannot take over as the supervisor, so nothing was changed: unknown option --scrub'
	assert_equal "$(daemons)" "$before"
	runs_from one "$(supervisor)"

	# The supervisor stays, and takes the scrub of the deployed version.
	mv "$TEMP/two/really" "$TEMP/two/ddb"
	deploy_daemons_only
	wait_for ddb status
	ddb node add d --zone zone-a
	wait_for pid_of ddb-node d
	runs_from two "$(pid_of ddb-node d)"
	DDB_HANDOVER=0 run -2 ddb up
	assert_output --partial 'DDB_HANDOVER is set, but this is not a handover'
}

# bats test_tags=long
@test "handover: no request fails, in the foreground, there and back" {
	local pid bench before v
	export DDB_HOME=$TEMP/home
	"$TEMP/one/ddb" up --port "$(held_port)" --routers 2 --no-throttle >"$TEMP/up.log" 2>&1 3>&- &
	pid=$!
	wait_for test -s "$DDB_HOME/port"
	eval "$(ddb env)"
	ddb bench --load --items 100 --duration 0
	deploy_daemons_only
	wait_for ddb status
	before=$(daemons)
	(while [ ! -e "$TEMP/enough" ]; do curl -fsS -o /dev/null "$AWS_ENDPOINT_URL_DYNAMODB/" || exit 1; done) 3>&- &
	bench=$!
	run -0 ddb deploy --watch 0 "$TEMP/two"
	assert_equal "$(daemons)" "$before"
	for v in one two; do
		run -0 ddb deploy --watch 0 "$TEMP/$v"
		runs_from $v "$pid"
	done
	touch "$TEMP/enough"
	wait "$bench"
	kill "$pid"
	wait "$pid"
}

# bats test_tags=long
@test "handover: the regions of a home and their parent, whose regions start again with its flags" {
	local pid port
	with "$TEMP/one" regions_start us-east-1,eu-west-1 --replicas 1 --audit-all
	pid=$(supervisor)
	port=$(<"$DDB_HOME/regions/eu-west-1/port")
	run -0 ddb deploy --force --region eu-west-1 "$TEMP/two"
	assert_line "the supervisor of all regions now runs the programs in $TEMP/two"
	runs_from two "$pid"
	runs_from two "$(<"$DDB_HOME/regions/eu-west-1/ddb.pid")"
	runs_from one "$(<"$DDB_HOME/regions/first.pid")"
	run -0 ddb deploy --force "$TEMP/two"
	runs_from two "$(<"$DDB_HOME/regions/first.pid")"
	ddb down --region eu-west-1
	ddb up --region eu-west-1
	assert_equal "$(<"$DDB_HOME/regions/eu-west-1/port")" "$port"
	pgrep -f -- "ddb-router --home $DDB_HOME/regions/eu-west-1 .*--audit-all"
	wait_for ddb status --region eu-west-1
	wait_for ddb status
	ddb down
	wait_for is_dead "$pid"
}

# bats test_tags=long
@test "handover: ddb local in memory still removes its home" {
	local home pid
	home=$("$TEMP/one/ddb" local -inMemory -port 0 -d 3>&- | awk '$1 == "home" { print $2 }')
	export DDB_HOME=$home
	pid=$(supervisor)
	run -0 ddb deploy --force "$TEMP/two"
	runs_from two "$pid"
	wait_for ddb tables
	kill "$pid"
	wait_for is_dead "$pid"
	assert_not_exist "$home"
}

# bats test_tags=long
@test "handover: on joined hosts; one of 97854d98 stays, and every host says what to do" {
	local a=$TEMP/host-a b=$TEMP/host-b token pid
	need_release
	choose_net
	token=$("$OLD/ddb" init --home "$a" --addr "$NET.1" --zone a --port 0 3>&-)
	"$TEMP/one/ddb" join "$token" --home "$b" --addr "$NET.2" --zone b --port 0 3>&-
	pid=$(<"$b/ddb.pid")
	run -0 ddb deploy --force --home "$b" "$TEMP/two"
	runs_from two "$pid"
	runs_from two "$(pgrep -P "$pid" ddb-hostd)"
	run -0 ddb deploy --force --home "$a" "$TEMP/two"
	assert_output --partial 'the supervisor is of an earlier version, which cannot be replaced'
	export DDB_HOME=$b
	wait_for ddb status
	run -0 ddb status
	assert_output --partial 'note: the supervisor of host a is of an earlier version'
	run -0 ddb upgrade check
	assert_output --partial 'The supervisor of host a is of an earlier version'
	level "[.supervisors[].level] | sort == [8, $NEWEST_LEVEL]"
	run -0 ddb upgrade finish
	assert_output --partial 'the supervisor of host a is of an earlier version'
	wait_for status_says 'the supervisor of host a is of an earlier version and cannot read the cluster file'
	DDB_HOME=$a wait_for status_says 'the supervisor of this host is of an earlier version'
	ddb down --home "$a"
	ddb up -d --home "$a" --port 0 3>&-
	wait_for ddb status
}
