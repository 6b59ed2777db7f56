#!/usr/bin/env bats
# The units of contrib/systemd that run each process by itself.  systemd is not needed: their commands are typed here.
load bash/helpers

units=("$DDB_ROOT"/contrib/systemd/ddb-{memds,autoadmin,gac,hostd,node@,relay,router}.service)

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

@test "systemd: the units of single processes are right" {
	need systemd-analyze systemd
	temp_dir
	cp "${units[@]}" "$DDB_ROOT/contrib/systemd/ddb.service" "$TEMP"
	sed -i "s#/usr/local/bin#$DDB_ROOT/bin#" "$TEMP"/*.service
	mv "$TEMP/ddb-node@.service" "$TEMP/ddb-node@a.service"
	run -0 systemd-analyze verify --man=no "$TEMP"/*.service
	assert_output ''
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
	for unit in ddb-{memds,autoadmin,gac,node@,relay,canary}; do
		assert [ "$(setting_of "$unit" TimeoutStopSec)" -gt "$drain" ]
	done
}

@test "systemd: their commands run a cluster that ddb up has made" {
	local n
	expect_faults
	cluster_start
	ddb create music --key artist:S
	ddb down
	begin "$(command_of ddb-memds)"
	begin "$(command_of ddb-autoadmin)"
	begin "$(command_of ddb-gac)"
	begin "$(command_of ddb-relay)"
	for n in a b c; do
		begin "$(command_of ddb-node@ $n)"
	done
	begin "$(command_of ddb-router | sed "s/:8000/:$DDB_PORT/")"
	wait_for lists_tables
	run -0 post PutItem '{"TableName":"music","Item":{"artist":{"S":"Bach"}}}'
	assert_output '{}'
}
