#!/usr/bin/env bats
# ddb deploy: a running cluster gets the programs of another version, and goes back by itself when they are bad.  The load and its judge are t/kill's.
load bash/helpers
load bash/load

setup() {
	BESIDE=()
	load_setup
	temp_dir
	version one
	version two
}

teardown() {
	local pid
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cat "$TEMP/deploy"
	for pid in "${BESIDE[@]}"; do                    # none of its processes is left
		kill "$pid" 2>/dev/null || true
		wait "$pid" 2>/dev/null || true
	done
	load_teardown
}

# The same programs in a directory of their own.
version() { # NAME
	mkdir "$TEMP/$1"
	cp "$DDB_TEST_BIN"/ddb* "$TEMP/$1"
}

# A program of a version begins with these lines.
program_is() { # VERSION PROGRAM LINE...
	mv "$TEMP/$1/$2" "$TEMP/$1/really-$2"
	printf '%s\n' '#!/bin/bash' "${@:3}" "exec -a $2 '$TEMP/$1/really-$2' \"\$@\"" >"$TEMP/$1/$2"
	chmod +x "$TEMP/$1/$2"
}

up_with() { # VERSION
	PATH=$TEMP/$1:$PATH cluster_start
}

# All other processes have the programs of version two already.  The table of ddb bench is there.
up_with_old() { # PROCESS PROGRAM [NODE]
	local pid
	up_with two
	pid=$(pid_of "${@:2}")
	echo "$1 $TEMP/one" >"$DDB_HOME/programs"
	kill "$pid"
	wait_for is_dead "$pid"
	wait_for pid_of "${@:2}"
	wait_for all_up
	wait_for ddb bench --load --items 1000 --duration 0
}

deploy() { # VERSION [OPTION...]
	"$TEMP/two/ddb" deploy --watch 1s --wait "${WAIT_SECONDS}s" "${@:2}" "$TEMP/$1" 9>&- 2>&1 | tee "$TEMP/deploy"
	return "${PIPESTATUS[0]}"
}

# From version one to version two.  It watches until it finds a fault, however slow the machine is.  A deploy first measures for half of that time,
# unless it goes on with an interrupted one: so the note of one is laid there.
deploy_until_fault() { # [OPTION...]
	printf '%s\n' "to $TEMP/two" "from $TEMP/one" >"$DDB_HOME/deploying"
	deploy two --watch "${WAIT_SECONDS}s" "$@"
}

# Every process but `ddb up` itself runs from there.
all_run() { # VERSION
	local pid n=0
	for pid in $(pgrep -P "$(<"$DDB_HOME/ddb.pid")"); do
		[ "$(dirname "$(readlink "/proc/$pid/exe")")" = "$TEMP/$1" ] || return 1
		n=$((n + 1))
	done
	[ $n -ge 7 ]
}

all_up() {
	ddb node list --json | jq -se 'map(select(.up)) | length == 3'
}

# bats test_tags=long
@test "deploy: all processes go on with other programs under load, also if it is killed in between" {
	expect_faults
	up_with one
	load_begin
	deploy two &
	wait_for grep -q '^node-b ' "$DDB_HOME/programs"
	kill -9 "$(pgrep -f "^$TEMP/two/ddb deploy ")"
	wait $! || true
	refute all_run two
	run -0 deploy two
	refute_output --partial 'memds restarts'
	all_run two
	load_end
	ddb events | grep "node-c on .* restarts with the programs in $TEMP/two"
	run -0 ddb events --since 1h
	assert_line --regexp "deploy +node-c on .* restarts with the programs in $TEMP/two\$"
	run -0 deploy two
	assert_output "ddb: all processes of this host run the programs in $TEMP/two already"
}

# bats test_tags=long
@test "deploy: what does not start goes back, or with --stay by the command that it prints" {
	expect_faults
	up_with one
	ddb create music --key artist:S
	ddb put music '{"artist":"Bach"}'
	program_is two ddb-node 'exit 1'
	run -1 deploy two --wait 15s
	assert_output --partial 'node-a does not serve'
	assert_output --partial "all processes of this host run the programs in $TEMP/one again"
	refute_output --partial 'node-b'
	all_run one
	assert_file_not_exist "$DDB_HOME/deploying"

	run -1 deploy two --wait 3s --stay
	refute_output --partial 'rolling back'
	refute all_run one
	assert_equal "$(ddb get music Bach --consistent | jq -r .artist)" Bach
	bash -c "$(sed -n 's/.*to go back: //p' "$TEMP/deploy") --watch 0s" 3>&-
	wait_for all_run one
	wait_for all_up
}

# bats test_tags=long
@test "deploy: it stops when requests fail, and --force goes back even if nothing works" {
	expect_faults
	up_with_old router ddb-router
	load_begin
	# A router that loses a connection to a node does not know what became of its writes.  With this load some are always under way.
	ddb bench --workload w --items 1000 --size 100 --connections 32 --duration 10m >/dev/null 3>&- 9>&- &
	BESIDE+=($!)
	# The faults never end, because nobody knows when deploy begins to watch.
	program_is two ddb-router 'export DDB_FAULT=net.recv:ECONNRESET:/211'
	run -1 deploy_until_fault --stay
	assert_output --regexp 'of [0-9]+ requests since it restarted, [0-9]+ failed'
	assert_output --partial 'add --force to that `ddb deploy` command'
	kill "${BESIDE[0]}"
	run -0 deploy one --force
	all_run one
	load_end
}

# bats test_tags=long
@test "deploy: it goes back when requests take much longer than before" {
	expect_faults
	up_with_old router ddb-router
	ddb bench --workload c --items 1000 --connections 128 --rate 300 --duration 10m >/dev/null 3>&- &
	BESIDE+=($!)
	program_is two ddb-router 'export DDB_FAULT=net.recv:delay=20ms'
	run -1 deploy two --watch 8s
	assert_output --regexp 'router: since its start 99 % of GetItem take up to [0-9.]+ ms, and took [0-9.]+ ms before'
	assert_equal "$(dirname "$(readlink "/proc/$(pgrep -P "$(<"$DDB_HOME/ddb.pid")" ddb-router)/exe")")" "$TEMP/one"
}

# bats test_tags=long
@test "deploy: it goes back when a canary gets wrong answers" {
	local home
	expect_faults
	up_with one
	home=$DDB_HOME
	# This canary does not ask the cluster, but somebody who is always wrong.
	endpoint_start
	BESIDE+=("$ENDPOINT_PID")
	export DDB_HOME=$home
	answers '200 {"Item":{"n":{"N":"1"}},"Responses":[{"Item":{"n":{"N":"1"}}},{"Item":{"n":{"N":"2"}}}]}'
	ddb-canary --zone paris --listen '' --endpoint "$AWS_ENDPOINT_URL_DYNAMODB" 3>&- 2>"$TEMP/canary.log" &
	BESIDE+=($!)
	wait_for awk 'NR == 1 { exit $4 == 0 }' "$DDB_HOME/run/canary-paris"
	run -1 deploy_until_fault
	assert_output --regexp 'memds: canaries got [0-9]+ incorrect responses since it started: '
	refute_output --partial 'autoadmin'
	all_run one
}

# bats test_tags=long
@test "deploy: no node stops while another one is away" {
	local old paused
	expect_faults
	up_with_old node-a ddb-node a
	old=$(pid_of ddb-node a)
	paused=$(pid_of ddb-node b)
	kill -STOP "$paused"
	run -1 deploy two --wait 3s
	kill -CONT "$paused"
	assert_output --partial 'cannot restart node a, '
	assert_equal "$(pid_of ddb-node a)" "$old"
}

@test "deploy: one replica is refused before anything changes, except with --force" {
	local old
	expect_faults
	PATH=$TEMP/one:$PATH cluster_start --replicas 1
	old=$(pid_of ddb-memds)
	run -1 ddb node safe a
	assert_output --partial 'there are too few other replicas'
	run -1 ddb deploy "$TEMP/two"
	assert_output --partial 'this cluster has one replica'
	assert_equal "$(pid_of ddb-memds)" "$old"
	run -0 ddb deploy --force "$TEMP/two"
	assert_equal "$(readlink "/proc/$(pid_of ddb-node a)/exe")" "$TEMP/two/ddb-node"
	run -0 ddb deploy "$TEMP/two"
}

@test "deploy: what cannot work is refused before anything changes" {
	expect_faults
	export DDB_HOME=$TEMP/home
	run -2 ddb deploy "$TEMP"
	assert_output --partial 'the programs of ddb were not found there'
	run -2 ddb deploy 99.99.99
	assert_output --partial '/usr/lib/ddb/99.99.99: the programs of ddb were not found'
	up_with one
	printf '#!/bin/bash\nexit 2\n' >"$TEMP/two/ddb"
	run -2 ddb deploy "$TEMP/two"
	assert_output --partial 'nothing was changed'
	rm "$DDB_HOME/programs"
	run -2 ddb deploy "$DDB_TEST_BIN"
	assert_output --partial 'is of an earlier version'
	ddb down
	run -4 ddb deploy
}
