#!/usr/bin/env bats
# SIGHUP to the supervisor: it reloads, unless the terminal has hung up.
load bash/helpers

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home
	cd "$TEMP" || return 1
}

certificate() { # NAME
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj "/CN=$1" -keyout key -out cert 2>/dev/null
}

serves_certificate() { # NAME
	openssl s_client -connect "127.0.0.1:$TLS_PORT" </dev/null 2>/dev/null | grep -qE "^subject=.*CN ?= ?$1"
}

daemons() {
	pgrep -f -- "--home $DDB_HOME(/regions/[^ ]*)? --ready-fd" | xargs
}

# Runs the command on a terminal.  That gets a SIGHUP for a reload, and then hangs up.  Prints the exit code.
on_terminal() { # COMMAND...
	python3 - "$@" 3>&- <<-'END'
		import os, pty, signal, sys
		pid, terminal = pty.fork()
		if pid == 0:
		    os.execvp(sys.argv[1], sys.argv[1:])
		def await_text(text):
		    seen = b""
		    while text not in seen:
		        seen += os.read(terminal, 4096)
		signal.alarm(120)
		await_text(b"stop it")
		os.kill(pid, signal.SIGHUP)
		await_text(b"reloading: SIGHUP")
		os.close(terminal)
		print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
	END
}

@test "reload: SIGHUP reads the certificate again, reopens the logs, and ends no process" {
	certificate old
	TLS_PORT=$(held_port)
	ddb config set port 0 tls-listen "127.0.0.1:$TLS_PORT" tls-cert cert tls-key key
	ddb up -d --replicas 1 3>&-
	serves_certificate old
	before=$(daemons)
	certificate new
	for log in "$DDB_HOME"/log/*.log; do mv "$log" "$log.1"; done
	kill -HUP "$(<"$DDB_HOME/ddb.pid")"
	wait_for serves_certificate new
	for name in ddb router node-a memds autoadmin gac archive; do
		wait_for grep -q 'reloading: SIGHUP' "$DDB_HOME/log/$name.log"
	done
	assert_equal "$(daemons)" "$before"
	ddb tables
}

@test "reload: the regions of a home share its file, and all get the signal" {
	ddb config set port 0 inflight 100
	ddb up -d --replicas 1 --regions us-east-1,eu-west-1 3>&-
	ddb metrics --region eu-west-1 | grep -F 'name="inflight",value="100",source="host"'
	before=$(daemons)
	kill -HUP "$(<"$DDB_HOME/ddb.pid")"
	for log in log/regions log/router regions/eu-west-1/log/router regions/eu-west-1/log/relay; do
		wait_for grep -q 'reloading: SIGHUP' "$DDB_HOME/$log.log"
	done
	assert_equal "$(daemons)" "$before"
}

@test "reload: in the foreground SIGHUP reloads, but a terminal that hangs up stops the cluster in order" {
	run -0 on_terminal ddb up --port 0 --replicas 1
	assert_output 0
	refute pgrep -f -- "--home $DDB_HOME(/regions/[^ ]*)? --ready-fd"
	assert [ ! -e "$DDB_HOME/port" ]
}

# bats test_tags=long
@test "reload: so it does with several regions" {
	run -0 on_terminal ddb up --port 0 --replicas 1 --regions us-east-1,eu-west-1
	assert_output 0
	refute pgrep -f -- "--home $DDB_HOME(/regions/[^ ]*)? --ready-fd"
}
