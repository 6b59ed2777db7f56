#!/usr/bin/env bats
# The overview of ddb status.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/homes

setup() {
	need script bsdutils
	temp_dir
	cd "$TEMP" || return
	choose_net
}

teardown() {
	homes_down
	[ -z "${DAEMONS:-}" ] || kill "${DAEMONS[@]}"
	temp_remove
}

on_terminal() { # HOST ARGUMENTS
	DDB_HOME=$TEMP/$1 NO_COLOR=1 script -qefc "ddb $2" /dev/null </dev/null | tr -d '\r'
	return "${PIPESTATUS[0]}"
}

shows() { # HOST FILTER
	at "$1" status --json | jq -e "$2"
}

assert_fits() {
	refute_line --regexp '^.{81}'
}

@test "overview: a terminal gets one screen, and the tables only with -v" {
	at a up -d --port 0 --replicas 1
	at a create notes --key id
	at a recovery notes on
	at a put notes '{"id": "1"}'
	refute at a get missing 1
	at a scrub run --limit-rate 1G
	wait_for shows a '.archive.lag_seconds != null and .hosts[0].sync_ms > 0'

	run -0 on_terminal a status
	assert_fits
	assert_line --index 0 --regexp '^healthy: '
	assert_line --regexp '^localhost +up +[0-9.]+[MGT] +[0-9]+% +[0-9.]+m?s +[0-9.]+ +0 +[0-9.]+m?s$'
	assert_line --regexp '^requests +[0-9.]+/s in the last minute$'
	assert_line --regexp '^errors +[0-9] refused in the last minute$'
	assert_line --regexp '^latency +p50 .*, p99 '
	assert_line --regexp '^archive +[0-9]+s behind, in the home$'
	assert_line --regexp '^scrub +passed [0-9]+s ago$'
	refute_output --regexp 'INCARNATION|SLOT'
	run -0 on_terminal a 'status -v'
	assert_output --regexp 'FREE.*INCARNATION.*SLOT'
	run -0 at a status
	assert_output --regexp 'INCARNATION.*SLOT.*summary: scrub: passed'
	shows a '.requests.per_second > 0 and .requests.p99_ms > 0 and .scrub.exit_code == 0 and .drill.exit_code == null'
	run -2 at a status -v -q

	for _ in {1..10}; do refute at a get missing 1; done
	run -0 at a status
	assert_line --regexp '^summary: errors: [0-9.]+/s refused \(see `ddb trace --errors`\)$'

	at a recovery notes off
	wait_for shows a '.archive.lag_seconds == null'

	rm -r a/run
	run -4 at a status
	assert_line --index 0 --partial "problem: $TEMP/a has lost its directory"
	refute_output --partial 'is down'
}

@test "overview: any host shows the slow disk of another, and a host that is down" {
	enrol a init >token
	enrol b join --token-file token
	DDB_FAULT=wal.sync:delay=30ms enrol c join --token-file token
	at a create notes --key id
	is_slow() { at a put notes '{"id": "1"}' && shows a '.hosts[2].sync_ms >= 30 and .verdict == null'; }
	wait_for is_slow
	run -0 on_terminal a status
	assert_fits
	assert_line --partial 'warning: the disk of node-c is slow'
	assert_output --partial '`ddb top'
	run -1 on_terminal b doctor
	assert_fits
	assert_line --regexp '^fail +sync +the disk of node-c '

	at c down
	run -1 on_terminal a status
	assert_fits
	assert_line --index 0 --partial 'problem: host c does not run ddb'
	assert_line --regexp '^c +down +- +- +- '
	assert_line --regexp '^requests .*, at 2 of 3 routers$'
	run -1 at a doctor
	assert_line --regexp '^unknown +files +host c: a node does not answer$'
}

@test "overview: a host belongs to another cluster even if only one of its processes says so in time" {
	local slow
	expect_faults
	enrol_three
	at c down
	rm -r c
	enrol c init
	mapfile -t slow < <(pgrep -f -- "ddb-(memds|autoadmin|gac|router) --home $TEMP/c ")
	assert_equal ${#slow[@]} 4
	kill -STOP "${slow[@]}"
	wait_for has_output -F 'host c belongs to another cluster' at a status
	kill -CONT "${slow[@]}"
}

@test "archive: a cluster without an agent is not healthy" {
	enrol a init >token
	mkdir repo
	at a config set archive "dir:$TEMP/repo"
	at a status
	at a down
	start() {
		"$@" --home "$TEMP/a" >>log 2>&1 3>&- &
		DAEMONS+=($!)
	}
	start ddb-memds
	start ddb-node --node a
	start ddb-autoadmin
	start ddb-gac
	start ddb-hostd
	start ddb-router --listen 127.0.0.1:0
	wait_for shows a '.verdict | test("^problem: the cluster has an archive, but no host runs its agent")'
	run -1 at a status -q
	start ddb-archive agent
	wait_for at a status -q
}

@test "overview: a false condition is no error, alone or in a transaction" {
	local put='{"TableName":"notes","Item":{"id":{"S":"1"}},"ConditionExpression":"attribute_exists(id)"}'
	at a up -d --port 0 --replicas 1
	at a create notes --key id
	refute at a call PutItem "$put"
	refute at a call TransactWriteItems "{\"TransactItems\":[{\"Put\":$put}]}"
	shows a '.requests.refused_per_second == 0'
	refute at a call PutItem "${put/notes/missing}"
	shows a '.requests.refused_per_second > 0'
}
