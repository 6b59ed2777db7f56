#!/usr/bin/env bats
# What ddb meets in containers: it is process 1, its home is shared between PID namespaces and users, and Kubernetes sets the modes of files.
# t/9000-packages.bats runs the image.
load bash/helpers
load bash/kubelet

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home TMPDIR=$TEMP
	cd "$TEMP" || return
}

# ddb.pid may have a pid of another namespace, so cluster_stop must not read it.
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cat "$TEMP/log" || :
	[ -z "${job:-}" ] || { kill -KILL "$job" && wait "$job"; } 2>/dev/null || :
	wait_for eval 'ddb down || [ ! -e "$DDB_HOME/cluster" ]'
	temp_remove
}

CONTAINED=(unshare --pid --kill-child --mount-proc)

need_namespaces() {
	"${CONTAINED[@]}" true 2>/dev/null || skip 'needs root and namespaces'
}

in_background() { # COMMAND...
	: >log
	"$@" >>log 2>&1 3>&- &
	job=$!
}

ends_with() { # STATUS
	local code=0
	wait_for is_dead "$job"
	wait "$job" || code=$?
	job=
	assert_equal "$code" "$1"
}

# Start a command as process 1, and wait until it has printed TEXT.  $one is its pid here.
as_process_1() { # TEXT COMMAND...
	need_namespaces
	in_background "${CONTAINED[@]}" "${@:2}"
	wait_for grep -q "$1" log
	one=$(pgrep -P "$job")
}

inside() { # COMMAND...
	nsenter --target "$one" --pid --mount "$@"
}

reaps_and_ends_with() { # STATUS
	local orphan
	orphan=$(inside sh -c 'sleep infinity >&- 2>&- 3>&- & echo $!')
	inside kill "$orphan"
	wait_for inside test ! -e "/proc/$orphan"
	kill -TERM "$one"
	ends_with "$1"
}

@test "process 1: up and run reap orphans, obey SIGTERM and keep their exit codes" {
	as_process_1 'stop it' ddb up --in-memory --port 0
	reaps_and_ends_with 0
	as_process_1 begun ddb run sh -c 'echo begun; exec sleep infinity'
	reaps_and_ends_with 143
	run -42 "${CONTAINED[@]}" ddb run sh -c 'exit 42'
}

# bats test_tags=long
@test "process 1: regions and local reap orphans and obey SIGTERM" {
	as_process_1 'stop it' ddb up --replicas 1 --regions us-east-1,eu-west-1 --port 0
	reaps_and_ends_with 0
	as_process_1 'stop it' ddb local -inMemory -port "$(held_port)"
	reaps_and_ends_with 0
}

# bats test_tags=long
@test "process 1: init and join do so while they wait for other hosts, and do not show their secret" {
	local verb secret=0123456789abcdef0123456789abcdef
	for verb in init join; do
		DDB_SECRET=$secret as_process_1 wait unshare --net sh -ec 'ip link set lo up; exec "$@"' - \
			ddb $verb --foreground --zone a --addr 127.0.0.1 --via 127.0.0.2:7100
		refute grep -q $secret "/proc/$one/environ"
		reaps_and_ends_with 3
	done
}

# bats test_tags=long
@test "process 1: a trigger reaps what its commands leave" {
	cluster_start --replicas 1
	ddb create notes --key id
	ddb tail notes --enable --once
	ddb put notes '{"id":"one"}'
	as_process_1 called ddb-trigger notes --checkpoint checkpoint --starting-position TRIM_HORIZON -- \
		sh -c 'sleep infinity & echo $! >orphan; echo called >&2'
	wait_for inside test ! -e "/proc/$(<orphan)"
	reaps_and_ends_with 0
}

refuses_foreign() { # [PREFIX...]
	run -2 "$@" ddb down
	assert_output --partial 'runs in another PID namespace'
	run -2 "$@" ddb deploy "$DDB_TEST_BIN"
	assert_output --partial 'are in another PID namespace'
	run -0 --separate-stderr "$@" ddb status --json
	assert_equal "$(jq .supervisor <<<"$output")" null
}

# Run a command in a new namespace, whose process 2 is a stranger that has ddb.pid open.  Exits 99 if that got SIGTERM.
beside_stranger() { # COMMAND...
	# shellcheck disable=SC2016
	"${CONTAINED[@]}" sh -c 'sleep infinity 4<>"$DDB_HOME/ddb.pid" & "$@"; code=$?; kill -9 $!; wait $!; [ $? = 137 ] || code=99; exit $code' - "$@"
}

@test "down: a container's cluster is stopped inside it, but neither from a sibling nor from outside" {
	# The host is a namespace too, so that a wrong signal can reach only the test's processes.  Its process 2 is a stranger.
	as_process_1 'stop it' sh -c 'sleep infinity & "$@"; exit' - "${CONTAINED[@]}" ddb up --replicas 1 --port 0
	assert_equal "$(<"$DDB_HOME/ddb.pid")" 2
	refuses_foreign beside_stranger
	refuses_foreign inside
	inside pgrep --runstates S -x sleep
	run -6 ddb up --port 0
	assert_output --partial 'perhaps in another container'
	one=$(pgrep -P "$(pgrep -P "$one" -x unshare)")
	run -0 -137 inside ddb down                         # the end of the container may kill it
	ends_with 0
}

@test "down: the host's cluster is not stopped from a container, and stopping it needs no /proc" {
	expect_death 'supervisor exit 0' # without /proc, t/deaths cannot tell to which process `ddb down` sends its signal
	need_namespaces
	cluster_start --replicas 1
	refuses_foreign beside_stranger
	run -2 unshare --pid --fork ddb down             # with the host's /proc
	unshare --mount sh -ec 'mount -t tmpfs none /proc; "$0" down' "$PLAIN_BIN/ddb" # a program with sanitizers needs /proc
	nobody
}

@test "down: a supervisor with only the flock of earlier versions is stopped, but not from another namespace" {
	mkdir home
	# shellcheck disable=SC2016
	local earlier=(flock --no-fork home/ddb.pid sh -c 'echo $$ >home/ddb.pid; echo locked; exec sleep infinity')
	in_background "${earlier[@]}"
	wait_for grep -q locked log
	ddb down
	ends_with 143
	as_process_1 locked sh -c '"$@" & wait' - "${earlier[@]}"
	run -2 beside_stranger ddb down
	assert_output --partial 'runs in another PID namespace'
}

@test "down: it fails while daemons run whose ddb.pid is gone, or that were started by hand" {
	cluster_start --replicas 1
	mv home/ddb.pid away
	run ddb down --wait 0
	mv away home/ddb.pid
	assert_failure 3
	assert_output --partial 'no supervisor holds its ddb.pid'
	ddb down
	in_background ddb-node --node a --ready-fd 7 7>ready
	wait_for test -s ready
	run -3 ddb down
}

# bats test_tags=long
@test "kubernetes: keys in a Secret volume follow its updates, and a home starts after fsGroup" {
	credentials_of FIRST >keys
	secret_volume secret "$(id -g)" 444 keys
	run -2 ddb up --replicas 1 --port 0 --credentials secret/keys
	assert_output --partial 'defaultMode 0440'
	secret_volume secret "$(id -g)" 440 keys
	cluster_start --credentials secret/keys
	ddb key create app
	credentials_of SECOND >keys
	secret_volume secret "$(id -g)" 440 keys
	wait_for eval 'AWS_ACCESS_KEY_ID=SECOND post ListTables {} --fail'
	ddb down
	fs_group home "$(id -g)"
	cluster_start
	ddb key create other
}
