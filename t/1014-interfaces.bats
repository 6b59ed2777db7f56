#!/usr/bin/env bats
# The launchers and interfaces of contrib/npm and contrib/python, with the programs of the checkout.
load bash/helpers
load bash/dist

setup() {
	need_node
	temp_dir
	cd "$TEMP" || return 1
	cp -r "$DDB_ROOT/t/dist/seed" .
	unset "${!AWS_@}"
	export TMPDIR=$TEMP DDB_BIN=$DDB_TEST_BIN NPM=$DDB_ROOT/contrib/npm PYTHONPATH=$DDB_ROOT/contrib/python PYTHONDONTWRITEBYTECODE=1
	echo 'require(process.env.NPM + "/lib/launch.js").launch("ddb", process.argv.slice(2))' >launch.js
	echo 'import sys, ddb_programs; sys.exit(ddb_programs.commands.ddb())' >launch.py
}

# The launchers run this script instead of ddb.
program_is() { # LINE...
	printf '%s\n' '#!/bin/bash' "$@" >ddb
	chmod +x ddb
	DDB_BIN=$TEMP
}

@test "interfaces: Node.js starts, resets and stops clusters" {
	node "$DDB_ROOT/t/dist/interface.mjs"
	ddb run -- node -e 'require(process.env.NPM).connect().reset()'
	no_cluster_is_left
}

@test "interfaces: Python starts, resets and stops clusters, also as fixtures" {
	need pytest-3 python3-pytest
	examples pytest.ini
	cp "$DDB_ROOT/t/dist/test_interface.py" .
	AWS_PROFILE=production PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 pytest-3 -q -W error -p ddb_testing.fixtures
	PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 ddb run --region eu-west-1 -- pytest-3 -q -W error -p ddb_testing.fixtures -k seed_alone
	no_cluster_is_left
}

@test "interfaces: a cluster ends with a parent that is killed, or forgets it" {
	run -137 node -e 'require(process.env.NPM).start().then((c) => { console.log(c.env.DDB_HOME); process.kill(process.pid, 9); })'
	assert_output --partial "$TMPDIR/ddb-"
	run -137 python3 -c 'import ddb_testing, os; ddb_testing.start(); os.kill(os.getpid(), 9)'
	run -0 timeout "$WAIT_SECONDS" node -e 'require(process.env.NPM).start()'
	run -0 timeout "$WAIT_SECONDS" python3 -c 'import ddb_testing; ddb_testing.start()'
	wait_for no_cluster_is_left
}

# bats test_tags=long
@test "interfaces: stop reports a cluster that has failed" {
	program_is "'$DDB_BIN/ddb' \"\$@\"" 'echo the reason >&2; exit 4'
	run -1 node -e 'require(process.env.NPM).start().then((c) => c.stop())'
	assert_output --partial $'the cluster failed (status 4):\nthe reason'
	run -1 python3 -c 'import ddb_testing; ddb_testing.start().stop()'
	assert_output --partial $'the cluster failed (status 4):\nthe reason'
}

@test "launchers: arguments, descriptors and the exit status pass" {
	local launcher
	for launcher in 'node launch.js' 'python3 launch.py'; do
		program_is 'echo "$1"; cat - "$2"; exit 7'
		run -7 $launcher 'a b' /dev/fd/5 <<<input 5<<<five
		assert_output $'a b\ninput\nfive'
		program_is 'kill -s "$1" $$'
		run -143 $launcher TERM
		run -141 $launcher PIPE
		DDB_BIN=$TEMP/seed run -2 $launcher
		assert_output "ddb: there is no $TEMP/seed/ddb; correct or unset DDB_BIN"
	done
}

relay_has_traps() { # LAUNCHER
	local relay caught
	relay=$(pgrep -P "$1" -x sh) || return
	caught=$(awk '/^SigCgt/ { print $2 }' "/proc/$relay/status")
	((0x$caught >> ($(kill -l USR2) - 1) & 1))
}

program_says() { # LINE
	local line
	read -rt "$WAIT_SECONDS" -u 5 line
	assert_equal "$line" "$1"
}

# Node.js sees the signals of one ^C in varying order, so one round shows little.
@test "launchers: the program gets each signal once, and ends with a launcher that is killed" {
	local pid
	cat >signals.py <<-EOF
		from signal import SIG_BLOCK, SIGINT, SIGTERM, SIGUSR2, Signals, pthread_sigmask, sigtimedwait
		wanted, got = {SIGINT, SIGUSR2, SIGTERM}, None
		pthread_sigmask(SIG_BLOCK, wanted)
		print("ready")
		while got != SIGTERM:
		    got = sigtimedwait(wanted, $WAIT_SECONDS).si_signo
		    print(Signals(got).name)
	EOF
	program_is 'exec python3 -u signals.py'
	mkfifo said
	setsid node launch.js >said 3>&- &
	pid=$!
	exec 5<said
	program_says ready
	wait_for relay_has_traps $pid
	for _ in {1..100}; do
		kill -INT -- -$pid # as ^C does
		program_says SIGINT
		kill -USR2 $pid
		program_says SIGUSR2
	done
	kill -KILL $pid
	program_says SIGTERM
}

# bats test_tags=long
@test "launchers: other systems are told of the image" {
	local system
	local -A pretend=(
		[macOS]='Object.defineProperty(process, "platform", { value: "darwin" })'
		[Windows]='Object.defineProperty(process, "platform", { value: "win32" })'
		[Linux on s390x]='Object.defineProperty(process, "arch", { value: "s390x" })'
		[Linux with musl]='const real = fs.readFileSync; fs.readFileSync = (f, o) => f === "/proc/self/maps" ? "/lib/ld-musl-x86_64.so.1" : real(f, o)'
	)
	unset DDB_BIN
	for system in "${!pretend[@]}"; do
		run -2 node -e "${pretend[$system]}; require('./launch.js')"
		assert_output --regexp "no programs for $system;.*docker run -p 127.0.0.1:8000:8000 ddb:"
	done
	run -2 python3 launch.py
	assert_output --regexp 'macOS, Windows.*docker run -p 127.0.0.1:8000:8000 ddb:'
}
