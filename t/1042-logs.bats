#!/usr/bin/env bats
# Logs stop no process, and their files are bounded.
load bash/helpers

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home
}

node_pid() {
	pgrep -P "$(<"$DDB_HOME/ddb.pid")" -f -- '--node a'
}

has_lost_lines() { # INSTANCE
	ddb metrics | grep -qE "^ddb_log_lines_lost_total\{instance=\"$1\"\} [1-9]"
}

@test "logs: with a full pipe for its output a cluster starts, restarts a node, makes a backup, and stops" {
	mkfifo "$TEMP/pipe"
	exec 7<>"$TEMP/pipe"
	run dd if=/dev/zero of="$TEMP/pipe" bs=4096 oflag=nonblock
	ddb up --port 0 --log-level info &>"$TEMP/pipe" 3>&- 7<&- &
	wait_for ddb status -q
	ddb create things --key id
	pid=$(node_pid)
	kill -9 "$pid"
	wait_for is_dead "$pid"
	wait_for node_pid
	ddb put things '{"id":"1"}'
	wait_for ddb status -q
	ddb backup things
	ddb down
}

@test "logs: a metric counts the lines that a full disk has refused" {
	ddb up --port 0 --replicas 1 --log-level info >/dev/null 2>/dev/full 3>&- &
	wait_for has_lost_lines node-a
	wait_for has_lost_lines router
}

@test "logs: a running process rotates its file" {
	ddb up -d --port 0 --replicas 1 3>&-
	truncate -s 17M "$DDB_HOME"/log/{ddb,node-a,archive}.log
	kill -HUP "$(<"$DDB_HOME/ddb.pid")"
	for name in ddb node-a archive; do
		wait_for grep -q 'reloading: SIGHUP' "$DDB_HOME/log/$name.log"
		assert_file_exists "$DDB_HOME/log/$name.log.1"
		assert [ "$(stat -c %s "$DDB_HOME/log/$name.log")" -lt 100000 ]
	done
}
