#!/usr/bin/env bats
# Settings: ddb config, the file of a host, and the flags of a start.
load bash/helpers
load bash/versions

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home
	cd "$TEMP" || return 1
}

up() {
	ddb up -d --replicas 1 "$@" 3>&-
}

member() { # SETTING MEMBER...
	ddb config get -j "$1" | python3 -c 'import json, sys; r = json.load(sys.stdin); print(*(r[m] for m in sys.argv[1:]))' "${@:2}"
}

in_force() { # PROCESS SETTING VALUE SOURCE
	has_output -P "^ddb_setting_info(?=.*\\Qinstance=\"$1\"\\E).*\\Qname=\"$2\",value=\"$3\",source=\"$4\"" ddb metrics
}

certificate() { # NAME
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=test -keyout "$1.key" -out "$1.pem" 2>/dev/null
}

@test "settings: ddb-settings(5) has each setting with its scope, bounds and default" {
	ddb config list --json | python3 -c '
import json, sys
for r in map(json.loads, sys.stdin):
    facts = [r["scope"].capitalize(), "restart" if r["restart"] else "live"]
    if r["min"] is not None:
        facts.append("from " + r["min"] + (" to " + r["max"] if len(r["max"]) <= 12 else ""))
    if r["default"] is not None:
        facts.append("default " + r["default"])
    print(r["name"], "; ".join(facts) + ".")' | sort >table
	awk '/^\.It Ic / && $3 !~ /\.$/ { name = $3; getline; print name, $0 }' "$DDB_ROOT/man/ddb-settings.5" | sort >page
	assert [ "$(wc -l <table)" -ge 50 ]
	run -0 diff table page
	assert [ ! -e "$DDB_HOME" ]
}

@test "settings: ddb up --help begins with ten options" {
	run -0 awk '/^[A-Z].*:$/ { exit } /^ +-/ { n++ } END { print n }' <(ddb up --help)
	assert_output 10
}

@test "settings: the spellings of Docker, Kubernetes and systemd are stored as earlier versions read them" {
	while IFS='|' read -r name given stored; do
		ddb config set "$name" "$given"
		grep -qx "$name = $stored" "$DDB_HOME/settings"
	done <<-END
		memory|8GB|8G
		memory|512m|512M
		memory|1.5Gi|1536M
		sweep|5min|5m
		lease|1.5s|1500ms
		mend-every|1h 30min|90m
		log-level|error|err
		log-level|WARNING|warn
	END
	run -2 ddb config set sweep 5M
	assert_output --partial '"5M" is not a time'
	run -2 ddb config set sweep 1.5
	assert_output --partial 'needs a unit'
}

@test "settings: bad names, values and combinations are refused before anything changes" {
	certificate one
	certificate two
	run -2 ddb config set lease 2s memroy 1G
	assert_output --partial 'did you mean memory?'
	run -2 ddb config set lease 2s memory 1
	assert_output --partial 'memory: "1" is not a size from 64K to'
	run -2 ddb config set scrub 7
	assert_output --partial 'scrub: "7" needs a unit'
	run -2 ddb config set memory
	assert_output --partial 'the value is missing'
	for name in any-key open-to-network isolate; do
		run -2 ddb config set "$name" on
		assert_output --partial 'is never stored'
	done
	run -2 ddb config set lease 2s audit-all on
	assert_output --partial 'start the cluster'
	run -2 ddb config set port 1 listen 127.0.0.1:2
	assert_output --partial 'only one of port and listen'
	run -2 ddb config set lease 100ms
	assert_output --partial 'heartbeat (200ms) must be shorter than lease (100ms)'
	run -2 ddb up --heartbeat 1s
	run -2 ddb config set tls-cert one.pem
	assert_output --partial 'HTTPS needs all of'
	run -2 ddb config set tls-listen 127.0.0.1:8443 tls-cert one.pem tls-key two.key
	assert_output --partial 'could not use this certificate and key'
	run -2 ddb config set tls-listen 0.0.0.0:8000 tls-cert one.pem tls-key one.key
	assert_output --partial 'serves plain HTTP'
	assert [ ! -e "$DDB_HOME" ]
	ddb config set tls-listen=127.0.0.1:8443 tls-cert=one.pem tls-key=one.key
	assert_equal "$(member tls-cert value source)" "$(pwd -P)/one.pem host"
	run -2 ddb config unset tls-key
	ddb config unset tls-key tls-cert tls-listen
	run -1 ddb config get tls-key
}

@test "settings: a stored address does not open --any-key to the network" {
	mkdir "$DDB_HOME"
	echo 'listen = 192.0.2.1:0' >"$DDB_HOME/settings" # no machine has this address
	run -2 ddb up --any-key
	assert_output --partial --open-to-network
	assert_output --partial 'stored in the home: listen'
}

@test "settings: commands that run at once lose nothing" {
	local name pids=()
	for name in sweep lease access-stale election lock ahead horizon drain-wait archive-wait mend-every; do
		ddb config set "$name" 7s 3>&- &
		pids+=($!)
	done
	for name in "${pids[@]}"; do wait "$name"; done
	assert_equal "$(grep -c ' = 7s$' "$DDB_HOME/settings")" 10
}

@test "settings: a file as editors save it is read, its mistakes are named, and its comments stay" {
	mkdir "$DDB_HOME"
	printf '\xef\xbb\xbf# ours\r\nmemory = 2048M # why\r\nleese 2s' >"$DDB_HOME/settings"
	for command in 'config list' 'config set lock 1s' 'config unset memory' up; do
		# shellcheck disable=SC2086
		run -2 ddb $command
		assert_output --partial 'settings, line 3: unknown setting "leese"'
	done
	printf '\nlock = 3\n' >>"$DDB_HOME/settings"
	run -3 ddb config unset leese
	assert_output --partial 'line 3: lock: "3" needs a unit'
	ddb config unset lock
	assert_equal "$(ddb config get memory)" 2G
	ddb config set memory 1G
	assert_equal "$(<"$DDB_HOME/settings")" $'# ours\nmemory = 1G # why'
	run -0 ddb config set vector-memory 10 drain-wait 0
	assert_output --partial '10 means bytes'
}

@test "settings: stored values hold for every start, flags for one, and a start names the flags that it lacks" {
	port=$(held_port)
	ddb config set port "$port" watermark 32M inflight 100
	up --inflight 200 --keep-unarchived 2G --any-key
	assert_equal "$(<"$DDB_HOME/port")" "$port"
	in_force node-a watermark 32M host
	in_force node-a keep-unarchived 2G flag
	run -0 ddb config set inflight 300 watermark 48M log-level debug
	assert_line --partial 'the flag --inflight overrides the stored 300'
	assert_line --partial 'watermark: waits for a restart; node-a still has 32M'
	refute_output --partial log-level
	assert_equal "$(member inflight value source stored)" '200 flag 300'
	assert_equal "$(member watermark value source pending in_force)" '48M host True 32M'
	in_force router log-level debug host
	ddb down
	run -0 up
	assert_line --partial 'the last start had --inflight 200 --keep-unarchived 2G, and this one does not'
	assert_line --partial "config set --home $DDB_HOME inflight 200 keep-unarchived 2G"
	assert_line --partial 'the last start had --any-key'
	assert_equal "$(member watermark value pending)" '48M False'
	in_force router inflight 300 host
	ddb down
	run -0 up
	refute_output --partial 'last start'
}

@test "settings: after a mistake in the file the daemons keep their values, also one that is restarted" {
	ddb config set port 0 inflight 100 log-level debug
	up
	echo 'lease = soon' >>"$DDB_HOME/settings"
	wait_for grep -q 'settings, line 4: lease' "$DDB_HOME/log/node-a.log"
	run -1 ddb status
	assert_output --regexp 'would not start again.*line 4: lease'
	in_force node-a log-level debug host
	old=$(pid_of ddb-router)
	kill -9 "$old"
	wait_for differs "$old" pid_of ddb-router
	wait_for in_force router inflight 100 host
	ddb config unset lease log-level
	refute in_force router log-level debug host
}

@test "settings: audit, quotas and scrub change while the cluster runs, unless a flag wins" {
	up --port 0 --table-wait 8s --table-write-units 50
	eval "$(ddb env)"
	ddb create things --key id
	ddb put things '{"id": "1"}'
	ddb config set audit-all on table-read-units 7 table-write-units 9 account-read-units 5 scrub 1s
	ddb get things 1
	wait_for grep -q GetItem "$DDB_HOME/log/audit.jsonl"
	refute grep -q PutItem "$DDB_HOME/log/audit.jsonl"
	run -0 ddb call DescribeLimits '{}'
	assert_output --regexp '"TableMaxReadCapacityUnits": ?7[,}]'
	assert_output --regexp '"TableMaxWriteCapacityUnits": ?50[,}]'
	run ! ddb call UpdateTable '{"TableName": "things", "BillingMode": "PROVISIONED",
		"ProvisionedThroughput": {"ReadCapacityUnits": 6, "WriteCapacityUnits": 1}}'
	assert_output --partial LimitExceeded
	wait_for test -e "$DDB_HOME/log/scrub.log"
	ddb down
	assert_equal "$(member audit-all value source)" 'on cluster'
	up --port 0 --audit-all=off
	in_force router audit-all off flag
	in_force router table-write-units 9 cluster
}

# bats test_tags=long
@test "settings: a deployment keeps the ports of the start" {
	certificate one
	mkdir two
	cp "$DDB_TEST_BIN"/ddb* two
	tls=127.0.0.1:$(held_port)
	ddb config set port 0 tls-listen "$tls" tls-cert one.pem tls-key one.key
	up
	ddb config unset tls-listen tls-cert tls-key
	ddb deploy --force "$TEMP/two"
	assert_equal "$(readlink "/proc/$(<"$DDB_HOME/ddb.pid")/exe")" "$(pwd -P)/two/ddb-up"
	assert_equal "$(member tls-listen pending in_force)" "True $tls"
	restart ddb-router
	run -0 ps -ww -o args= "$(pid_of ddb-router)"
	assert_output --partial "--tls-listen $tls "
}

# bats test_tags=long
@test "settings: a daemon of 97854d98 gets the stored values as options" {
	need_release
	with "$OLD" up --port 0
	ddb down
	ddb config set port 0 inflight 100
	install_all "$NEW"
	with "$TEMP/bin" up
	replace "$OLD" ddb-router
	wait_for ddb tables
	run -0 ps -ww -o args= "$(pid_of ddb-router)"
	assert_output --partial ' --inflight 100'
	run -0 ddb config get inflight
	assert_line --partial 'earlier version, and keep their old settings until restarted: router'
}
