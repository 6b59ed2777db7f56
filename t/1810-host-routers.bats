# Joined hosts with several routers and memds, which share their ports.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/homes

setup() {
	temp_dir
	choose_net
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 8 "$TEMP"/*/log/{ddb,hostd}.log || true
	[ -z "${CLIENT:-}" ] || kill -KILL "$CLIENT" 2>/dev/null || true
	[ -z "${STOPPED:-}" ] || kill -CONT "${STOPPED[@]}" 2>/dev/null || true
	homes_down
	temp_remove
}

reaches() { # HOST KIND NUMBER...: exactly these answer
	[ "$(at "$1" metrics 2>/dev/null | sed -n "s/^ddb_up{instance=\"$2-\([0-9.]*\)\".* 1$/\1/p" | paste -sd ' ')" = "${*:3}" ]
}

pid_of() { # HOST KIND NUMBER
	pgrep -P "$(<"$TEMP/$1/ddb.pid")" -f -- "^ddb-$2 .*--number $3( |\$)"
}

load_on() { # HOST OPTION...
	"$DDB_ROOT/t/tools/shared-port" load "$(<"$TEMP/$1/port")" "${@:2}" 3>&- &
	CLIENT=$!
}

load_lost_nothing() {
	kill "$CLIENT"
	wait "$CLIENT"
	CLIENT=
}

@test "host routers: ddb init starts as many as it is told" {
	enrol a init --routers 2
	pid_of a router 2
	wait_for reaches a router 1 2
}

# bats test_tags=long
@test "host routers: another host's tools reach each at one port, also beside a stopped supervisor and first router" {
	enrol b join "$(enrol a init --routers 3)" --routers 2
	wait_for reaches b router 1 1.2 1.3 2 2.2
	run -0 at b upgrade check
	assert_output --regexp "router tls:$NET.1:[0-9]+/3"
	[ "$(ss -Hltn src "$NET.1" | grep -vc ":$(<"$TEMP/a/port") ")" -le 6 ]

	STOPPED=("$(<"$TEMP/a/ddb.pid")" "$(pid_of a router 1)")
	kill -STOP "${STOPPED[@]}"
	wait_for reaches b router 1.2 1.3 2 2.2
	kill -KILL "${STOPPED[1]}" "$(pid_of a router 2)"
	wait_for reaches b router 1.3 2 2.2
	at a tables
	kill -CONT "${STOPPED[0]}"
	wait_for reaches b router 1 1.2 1.3 2 2.2
}

# bats test_tags=long
@test "host routers: each serves HTTPS, obeys a new and a deleted key, and writes to the audit log" {
	local key
	enrol b join "$(enrol a init --routers 3 --tls-listen "$NET.1:8443" --audit-all)"
	wait_for reaches b router 1 1.2 1.3 2
	at b create music --key id
	key=$(at b key create app --read music --sh)
	scan() (
		eval "$key"
		AWS_REGION=us-east-1 AWS_CA_BUNDLE=$TEMP/a/tls/ca.pem env -u DDB_HOME ddb --endpoint "https://$NET.1:8443" scan music
	)
	all_have_scanned() {
		scan && [ "$(at b metrics | grep -c '^ddb_requests_total.*op="Scan",status="2xx"')" = 3 ]
	}
	all_are_logged() {
		[ "$(jq -s 'map(select(.operation == "Scan")) | length' "$TEMP/a/log/audit.jsonl")" = \
			"$(at b metrics | awk '/^ddb_requests_total.*op="Scan"/ { n += $2 } END { print n }')" ]
	}
	for _ in 1 2 3; do scan; done
	wait_for all_have_scanned
	wait_for all_are_logged
	at b key delete app
	for _ in 1 2 3; do
		run ! scan
		assert_output --partial UnrecognizedClient
	done
}

# bats test_tags=long
@test "host routers: one that starts takes no connections from the others before it has the keys" {
	enrol a init --routers 2 --any-key
	at a create counters --key id
	load_on a --connections 2 --reconnect
	STOPPED=("$(pgrep -P "$(<"$TEMP/a/ddb.pid")" -f ^ddb-autoadmin)")
	kill -STOP "${STOPPED[0]}"
	kill "$(pid_of a router 2)"
	has_waited() {
		at a metrics 2>/dev/null | grep -F 'instance="router-2"' |
			awk '/^ddb_router_access_age/ { age = $2 } /^ddb_router_access_usable/ { usable = $2 } END { exit usable || age < 3 }'
	}
	wait_for has_waited
	load_lost_nothing
}

# bats test_tags=long
@test "host routers: the setting adds and removes routers and memds under load" {
	enrol b join "$(enrol a init --any-key)"
	at a create counters --key id
	load_on a --connections 13 --pause 0.05
	at a config set routers 13
	wait_for reaches b router 1 1.{2..13} 2
	wait_for reaches b memds 1 1.2 2
	has_lookups() {
		at b metrics | grep -E '^ddb_memds_lookups_total.instance="memds-1.2".*"found"} [0-9]{3}'
	}
	wait_for has_lookups
	at a config set routers 1
	wait_for reaches b router 1 2
	wait_for reaches b memds 1 2
	load_lost_nothing
	refute grep -E '^host a .*(routers|memds)' "$TEMP/b/cluster"
}

@test "init: a host whose routers do not throttle runs the gac that the cluster lists" {
	enrol a init --any-key
	wait_for at a status
	at a down
	at a up -d --port 0 --no-throttle
	wait_for at a status
}
