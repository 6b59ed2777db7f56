#!/usr/bin/env bats
# The units of contrib/systemd.  No systemd runs: their commands are typed here.  t/9011 and t/9012 have a real one.
load bash/helpers

teardown() {
	local pid
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "$TEMP"/*.log
	for pid in ${PIDS:-}; do
		kill "$pid" 2>/dev/null || :
	done
	for pid in ${PIDS:-}; do
		wait_for is_dead "$pid"
	done
	cluster_stop
	temp_remove
}

# What a unit starts: its ExecStart, for the instance %i.
command_of() { # UNIT [INSTANCE]
	sed -n "s/%i/${2:-}/; s,^ExecStart=/usr/local/bin/,,p" "$DDB_ROOT/contrib/systemd/$1.service"
}

begin() { # COMMAND...
	# shellcheck disable=SC2294
	eval "exec $*" >"$TEMP/$(tr -c 'a-z\n' _ <<<"$1").log" 2>&1 3>&- &
	PIDS="${PIDS:-} $!"
}

lists_tables() {
	post ListTables '{}' | jq -e '.TableNames == ["music"]'
}

@test "systemd: the units are right, and have one sandbox with an exposure of at most 3" {
	local unit
	need systemd-analyze systemd
	temp_dir
	for unit in "$DDB_ROOT"/contrib/systemd/*; do
		sed "s#/usr/local/bin#$DDB_TEST_BIN#" "$unit" >"$TEMP/$(basename "${unit/@./@a.}")"
	done
	run -0 systemd-analyze verify --man=no "$TEMP"/*.{service,timer}
	assert_output ''
	for unit in "$TEMP"/*.service; do
		run -0 systemd-analyze security --offline=true --threshold=30 "$unit"
		assert_equal "$(sed -n '/^# SANDBOX/,/^$/p' "$unit")" "$(sed -n '/^# SANDBOX/,/^$/p' "$TEMP/ddb.service")"
	done
}

@test "systemd: no unit gives an option that is a setting" {
	run -1 grep -wFf <(sed -n 's/^SETTING([A-Z_]*, "\([^"]*\)".*/--\1/p' "$DDB_ROOT/common/settings/settings.def") \
		<(grep -v '^#' "$DDB_ROOT"/contrib/systemd/*)
}

setting_of() { # UNIT NAME
	sed -n "s/^$2=//p" "$DDB_ROOT/contrib/systemd/$1.service"
}

seconds_of() { # FILE MACRO
	echo $(($(awk -v name="$2" '$1 == "#define" && $2 == name { print $3 }' "$DDB_ROOT/$1") / 1000))
}

@test "systemd: ddb up alone is told to stop, and every unit has time for its slowest stop" {
	local step drain unit phases=5 drain_wait=30
	step=$(seconds_of cmd/ddb-up/up/up.h UP_STOP_MS_MAX)
	drain=$(seconds_of common/daemon/daemon.h DAEMON_DRAIN_MS_MAX)
	assert_equal "$(setting_of ddb KillMode) $(setting_of ddb OOMPolicy)" 'mixed continue'
	assert [ "$(setting_of ddb TimeoutStopSec)" -gt $((phases * step + drain_wait)) ]
	assert [ "$(setting_of ddb-router TimeoutStopSec)" -gt $((drain + drain_wait)) ]
	for unit in ddb-{memds,autoadmin,gac,node@,relay,canary,archive,exporter}; do
		assert [ "$(setting_of "$unit" TimeoutStopSec)" -gt "$drain" ]
	done
}

@test "systemd: their commands run a cluster that ddb up has made, with its settings and its archive" {
	local n
	expect_faults
	cluster_start
	ddb create music --key artist:S
	ddb config set port "$DDB_PORT"
	ddb down
	begin "$(command_of ddb-memds)"
	begin "$(command_of ddb-autoadmin)"
	begin "$(command_of ddb-gac)"
	begin "$(command_of ddb-relay)"
	for n in a b c; do
		begin "$(command_of ddb-node@ $n)"
	done
	begin "$(command_of ddb-router)"
	wait_for lists_tables
	run -0 post PutItem '{"TableName":"music","Item":{"artist":{"S":"Bach"}}}'
	assert_output '{}'
	begin "$(command_of ddb-archive)"
	wait_for ddb backup --list
}

@test "systemd: the scrub's unit takes the time of a pass from the setting" {
	local script
	cluster_start --replicas 1
	script=$(grep -m 1 -A 1 ^ExecStart= "$DDB_ROOT/contrib/systemd/ddb-scrub.service" | sed 's/ExecStart=//; s/\$\$/$/g; s,/usr/local/bin/,,; s/exec/echo/')
	ddb config set scrub 30d
	assert_regex "$(eval "$script")" ' --target-interval 30d '
	ddb config set scrub 0
	assert_regex "$(eval "$script")" ' --target-interval 7d '
}

# Plays systemd's end of NOTIFY_SOCKET.  Each message becomes "PID TEXT" in $TEMP/notify.log.
listen_to_service() {
	temp_dir
	export DDB_HOME=$TEMP/home
	python3 -u - "$TEMP/notify" >"$TEMP/notify.log" 3>&- <<-'END' &
		import socket, sys
		s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
		s.bind(sys.argv[1])
		while message := s.recvmsg(4096, 64):
		    print(int.from_bytes(message[1][0][2][:4], sys.byteorder), *message[0].decode().splitlines())
	END
	PIDS=$!
	wait_for test -S "$TEMP/notify"
}

last_told() { # REGEX
	tail -n 1 "$TEMP/notify.log" | grep -E "$1"
}

@test "service: only the supervisor notifies, with a status line and the time that its shutdown needs" {
	listen_to_service
	NOTIFY_SOCKET=$TEMP/notify begin ddb up --port 0 --replicas 1 --archive-wait 10m
	wait_for last_told 'STATUS=serving http://localhost:[0-9]+; version '
	refute grep -z ^NOTIFY_SOCKET= "/proc/$(pid_of ddb-node)/environ"
	ddb down
	wait_for grep 'STOPPING=1 EXTEND_TIMEOUT_USEC=605000000' "$TEMP/notify.log"
	assert_equal "$(cut -d ' ' -f 1 "$TEMP/notify.log" | uniq)" "${PIDS##* }"
	refute grep -F ^C "$TEMP/ddb.log"
}

@test "service: the status line of several regions says which are down" {
	listen_to_service
	NOTIFY_SOCKET=$TEMP/notify begin ddb up --port 0 --replicas 1 --regions east,west
	wait_for last_told 'STATUS=east runs; west runs; version'
	ddb down --region west
	wait_for last_told 'STATUS=east runs; west is down; version'
	assert_equal "$(cut -d ' ' -f 1 "$TEMP/notify.log" | uniq)" "${PIDS##* }"
}

@test "service: a missing key exits with 4 so that the unit tries again, a wrong setting with 2, and the status line says why" {
	listen_to_service
	run -2 ddb up --port 0 --encryption-key "$TEMP/key"
	NOTIFY_SOCKET=$TEMP/notify run -4 ddb up --port 0 --encryption-key "$TEMP/key"
	wait_for last_told "STATUS=.*$TEMP/key"
	mkdir -p "$DDB_HOME"
	echo 'memory = much' >"$DDB_HOME/settings"
	NOTIFY_SOCKET=$TEMP/notify run -2 ddb up --port 0
	wait_for last_told 'STATUS=.*much'
}
