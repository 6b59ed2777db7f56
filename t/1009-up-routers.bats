#!/usr/bin/env bats
# ddb up --routers and --nodes: several routers behind one port, and several nodes in a zone.
load bash/helpers
load bash/hosts

setup() {
	CLIENTS=()
	temp_dir
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ ${#CLIENTS[@]} -eq 0 ] || kill -KILL "${CLIENTS[@]}" 2>/dev/null || true
	cluster_stop
	hosts_stop
	temp_remove
}

router() { # NUMBER: its pid
	pgrep -f -- "ddb-router --home $DDB_HOME .*--number $1 "
}

# The values of a metric, one for each router that answers.
of_routers() { # METRIC
	ddb metrics 2>/dev/null | awk -v m="$1" 'index($1, m "{instance=\"router-") == 1 { print $2 }' | paste -sd ' '
}

connections_are() { # N...
	[ "$(of_routers ddb_http_connections)" = "$*" ]
}

clients() { # PORT OPTION...
	"$DDB_ROOT/t/tools/shared-port" load "$@" --name "c${#CLIENTS[@]}" 3>&- &
	CLIENTS+=($!)
}

clients_lost_nothing() {
	local pid
	kill "${CLIENTS[@]}"
	for pid in "${CLIENTS[@]}"; do
		wait "$pid"
	done
	CLIENTS=()
}

has_served() { # NUMBER
	ddb metrics | grep -q "^ddb_requests_total{instance=\"router-$1\",op=\"UpdateItem\""
}

restart() { # NUMBER...
	local number pid pids=()
	for number; do
		pids+=("$(router "$number")")
	done
	kill "${pids[@]}"
	for pid in "${pids[@]}"; do
		wait_for is_dead "$pid"
	done
	for number; do
		wait_for has_served "$number"
	done
}

# Sets TLS, the options for a port with HTTPS, and TLS_PORT.
tls_options() {
	need openssl
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ddb -addext subjectAltName=IP:127.0.0.1 \
		-keyout "$TEMP/key.pem" -out "$TEMP/cert.pem" 2>/dev/null
	TLS_PORT=$(held_port)
	TLS=(--tls-listen "127.0.0.1:$TLS_PORT" --tls-cert "$TEMP/cert.pem" --tls-key "$TEMP/key.pem")
}

@test "routers: few connections are spread evenly, and all tools see all routers" {
	cluster_start --routers 3 --any-key
	ddb create counters --key id
	wait_for connections_are 0 0 0
	clients "$DDB_PORT" --connections 6
	wait_for connections_are 2 2 2
	wait_for has_served 3
	ddb top --json --reports 1 --interval 200ms | jq -se 'any(.kind == "cluster" and .requests > 0)'
	clients_lost_nothing
	run -0 ddb status
	assert_line --regexp '^router-3\s'
	run -0 ddb upgrade check
	assert_output --partial 'router unix:run/router-3.sock'
	# Each client has a key of its own, and has used only one router.
	run -0 ddb hot counters
	for i in {0..5}; do
		assert_output --partial "c0-$i"
	done
}

# bats test_tags=long
@test "routers: restarts lose no request, and the connections are spread again" {
	tls_options
	cluster_start --routers 2 --any-key --drain-wait 1s "${TLS[@]}"
	ddb create counters --key id
	clients "$DDB_PORT" --connections 4
	clients "$TLS_PORT" --connections 2 --cacert "$TEMP/cert.pem"
	wait_for connections_are 3 3
	restart 1
	wait_for connections_are 3 3
	clients "$DDB_PORT" --connections 2 --reconnect
	restart 2
	restart 1 2
	clients_lost_nothing
}

@test "routers: while all routers start, requests wait until one has read the users and keys" {
	expect_faults
	cluster_start --routers 2 --any-key
	ddb create counters --key id
	clients "$DDB_PORT" --connections 4
	wait_for connections_are 2 2
	local first second
	first=$(router 1)
	second=$(router 2)
	kill -STOP "$(pid_of ddb-autoadmin)"
	kill "$first" "$second"
	wait_for is_dead "$first"
	wait_for is_dead "$second"
	wait_for test -S "$DDB_HOME/run/router.sock" -a -S "$DDB_HOME/run/router-2.sock"
	kill -CONT "$(pid_of ddb-autoadmin)"
	wait_for connections_are 2 2
	wait_for has_served 1
	clients_lost_nothing
}

routers_are() { # NAME...
	[ "$(ddb metrics 2>/dev/null | sed -n 's/^ddb_up{instance="\(router.*\)"} 1/\1/p' | paste -sd ' ')" = "$*" ] &&
		[ "$(pgrep -cf -- "ddb-router --home $DDB_HOME .*--number")" = $(($# > 1 ? $# : 0)) ]
}

@test "routers: the setting changes their number, also from and to one, and no request fails" {
	tls_options
	cluster_start --replicas 1 --any-key --drain-wait 10ms "${TLS[@]}"
	ddb create counters --key id
	clients "$DDB_PORT" --connections 3
	clients "$DDB_PORT" --connections 2 --reconnect
	clients "$TLS_PORT" --connections 2 --cacert "$TEMP/cert.pem"
	for _ in 1 2; do
		ddb config set routers 3
		wait_for routers_are router-{1..3}
		wait_for has_served 3
		ddb config set routers 2
		wait_for routers_are router-{1,2}
		ddb config set routers 1
		wait_for routers_are router
	done
	for n in 4 1 2 1 3 1; do # each before the last is done
		ddb config set routers $n
	done
	wait_for routers_are router
	clients_lost_nothing
	wait_for ddb fault add --op PutItem --throttle 1
}

@test "routers: they accept by themselves while the supervisor hangs" {
	tls_options
	cluster_start --routers 2 --replicas 1 "${TLS[@]}"
	kill -STOP "$(<"$DDB_HOME/ddb.pid")"
	run curl -fsS --fail-early --max-time "$WAIT_SECONDS" --cacert "$TEMP/cert.pem" "http://127.0.0.1:$DDB_PORT/" "https://127.0.0.1:$TLS_PORT/"
	kill -CONT "$(<"$DDB_HOME/ddb.pid")"
	assert_success
}

@test "routers: one without a door, as in earlier versions, is restarted when the number changes" {
	cluster_start --replicas 1
	rm "$DDB_HOME/run/router-door.sock"
	ddb config set routers 2
	wait_for routers_are router-{1,2}
	ddb tables
}

# bats test_tags=long
@test "routers: their number changes between deployments" {
	mkdir "$TEMP/new"
	cp "$DDB_TEST_BIN"/ddb* "$TEMP/new"
	expect_faults
	cluster_start
	ddb config set routers 3
	wait_for routers_are router-{1..3}
	ddb deploy --watch 0 "$TEMP/new"
	ddb config set routers 1
	wait_for routers_are router
	ddb deploy --watch 0 "$DDB_TEST_BIN"
	ddb config set routers 2
	wait_for routers_are router-{1,2}
	assert_equal "$(readlink "/proc/$(router 2)/exe")" "$(realpath "$DDB_TEST_BIN/ddb-router")"
	ddb tables
}

memds_at_work() { # N
	[ "$(ddb metrics 2>/dev/null | grep -cE '^ddb_memds_lookups_total.*"found"} [0-9]{3}')" = "$1" ] &&
		[ "$(pgrep -cf -- "ddb-memds --home $DDB_HOME ")" = "$1" ]
}

# bats test_tags=long
@test "routers: many get a second memds, and do without it when it ends" {
	cluster_start --replicas 1 --any-key
	ddb create counters --key id
	clients "$DDB_PORT" --connections 13 --pause 0.05
	ddb config set routers 13
	wait_for memds_at_work 2
	"$DDB_ROOT/t/tools/shared-port" tables "$DDB_PORT"
	run -0 ddb upgrade check
	assert_output --partial 'memds unix:run/memds-2.sock'
	ddb status
	ddb config set routers 2
	wait_for memds_at_work 1
	clients_lost_nothing
	assert_not_exists "$DDB_HOME/memds"
	run -2 ddb-memds --number 2 --listen unix:x
	assert_output --partial 'cannot be used together'
}

@test "routers: an idle connection outlives its router" {
	local line pid
	cluster_start --routers 2 --replicas 1
	exec 7<>"/dev/tcp/127.0.0.1/$DDB_PORT"
	for i in 1 2; do
		pid=$(router $i)
		kill "$pid"
		wait_for is_dead "$pid"
		wait_for ddb status
	done
	printf 'GET / HTTP/1.1\r\nHost: localhost\r\n\r\n' >&7
	read -r -t "$WAIT_SECONDS" -u 7 line
	assert_equal "$line" $'HTTP/1.1 200 OK\r'
}

@test "routers: the others take the connections of one that hangs or is killed" {
	local pid
	expect_faults
	cluster_start --routers 2 --replicas 1
	pid=$(router 1)
	kill -STOP "$pid"
	for i in 1 2 3; do
		curl -fsS --max-time "$WAIT_SECONDS" "http://127.0.0.1:$DDB_PORT/"
	done
	kill -KILL "$pid"
	for i in 1 2 3; do
		curl -fsS --max-time "$WAIT_SECONDS" "http://127.0.0.1:$DDB_PORT/"
	done
	wait_for ddb status
}

@test "routers: a table that changes through one is known to the next request on another" {
	cluster_start --routers 2 --replicas 1 --any-key
	wait_for connections_are 0 0
	"$DDB_ROOT/t/tools/shared-port" tables "$DDB_PORT"
	assert_equal "$(ddb metrics | grep -cE '^ddb_requests_total.*op="(PutItem|CreateTable)"')" 2
	assert_equal "$(ddb metrics | grep -E '^ddb_requests_total.*op="(PutItem|CreateTable)"' | cut -d , -f 1 | uniq | wc -l)" 2
}

@test "routers: a port in use is refused, also that of other routers" {
	tls_options
	cluster_start --routers 2 --replicas 1 "${TLS[@]}"
	for routers in 1 2; do
		run -6 ddb up -d --home "$TEMP/other" --replicas 1 --port "$DDB_PORT" --routers $routers 3>&-
		assert_output --partial "port $DDB_PORT is in use"
	done
	run -6 ddb up -d --home "$TEMP/other" --port 0 --routers 2 "${TLS[@]}" 3>&-
	assert_output --partial "port $TLS_PORT is in use"
	run -2 ddb up --home "$TEMP/other" --routers 0
	run -2 ddb up --home "$TEMP/other" --routers 65
	run -2 ddb-router --share-fd 9
	assert_output --partial 'not a channel'
}

# bats test_tags=long
@test "routers: together they allow a table its provisioned capacity, and no more" {
	local began=$SECONDS puts
	THROTTLE=1 cluster_start --routers 3 --replicas 1
	ddb create bench --key pk:S --provisioned 5:5
	ddb bench --workload w --size 500 --connections 6 --warmup 0 --duration 4s >/dev/null || true
	puts=$(ddb metrics | awk '/^ddb_requests_total.*op="PutItem",status="2xx"/ { s += $2; n++ } END { print n == 3 ? s : -1 }')
	echo "$puts puts"
	# The burst is 300 s of 5 units.  A router may take one request more than it has units for.
	[ "$puts" -ge 1200 ]
	[ "$puts" -le $((1500 + 5 * (SECONDS - began + 1) + 3 * 6)) ]
}

# bats test_tags=long
@test "routers: in each region, and in memory" {
	regions_start us-east-1,eu-west-1 --routers 2 --nodes 2 --replicas 1
	ddb --region eu-west-1 create there --key id
	AWS_REGION=eu-west-1 wait_for active there
	run -0 ddb status --region eu-west-1
	assert_line --regexp '^router-2\s'
	assert_line --regexp '^node-a2\s'
	cluster_stop
	TMPDIR=$TEMP run -0 ddb up -d --in-memory --port 0 --routers 2 --nodes 2 3>&-
	DDB_HOME=$(awk '$1 == "home" { print $2 }' <<<"$output")
	eval "$(ddb env)"
	ddb create here --key id
	run -0 ddb status
	assert_line --regexp '^router-2\s'
}

# bats test_tags=long
@test "routers: ddb deploy replaces each, and refuses programs that cannot share a port" {
	mkdir "$TEMP/new" "$TEMP/old"
	cp "$DDB_TEST_BIN"/ddb* "$TEMP/new"
	ln -s "$DDB_TEST_BIN"/ddb* "$TEMP/old"
	rm "$TEMP/old/ddb-router"
	printf '#!/bin/sh\nexit 2\n' >"$TEMP/old/ddb-router"
	chmod +x "$TEMP/old/ddb-router"
	expect_faults
	cluster_start --routers 2
	run -2 ddb deploy "$TEMP/old"
	assert_output --partial 'cannot share a port'
	run -0 ddb deploy --watch 0 "$TEMP/new"
	for i in 1 2; do
		assert_line "router-$i restarts with the programs in $TEMP/new"
		assert_equal "$(readlink "/proc/$(router $i)/exe")" "$TEMP/new/ddb-router"
	done
}

@test "routers: they leave no trace in the home, so earlier versions open it" {
	cluster_start --replicas 1
	cluster_stop
	cp "$DDB_HOME/cluster" "$TEMP/before"
	cluster_start --routers 2
	cmp "$DDB_HOME/cluster" "$TEMP/before"
	cluster_stop
	assert_not_exists "$DDB_HOME/routers"
}

# bats test_tags=long
@test "routers: on several hosts each needs a line, and other hosts see it" {
	hosts_start a b
	mkdir -m 700 "$TEMP/a"
	printf '%s\n' "format $NEWEST_LEVEL" 'cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604' 'region eu-central-1' \
		'node 1 a zone a addr tls:10.77.0.1:7001 incarnation 1' 'memds tls:10.77.0.1:7002' 'autoadmin tls:10.77.0.1:7003' \
		'router tls:10.77.0.1:7004' 'router tls:10.77.0.1:7005' >"$TEMP/a/cluster"
	ddb cert host 10.77.0.1 --home "$TEMP/a"
	ddb cert host 10.77.0.2 --home "$TEMP/a" --out "$TEMP/b"
	DDB_HOME=$TEMP/a
	run -2 on a ddb up -d --routers 3 3>&-
	assert_output --partial 'too few routers on this host'
	on a ddb up -d --routers 2 3>&-
	run -0 on b ddb metrics
	assert_line 'ddb_up{instance="router-1"} 1'
	assert_line 'ddb_up{instance="router-2"} 1'
}

# bats test_tags=long
@test "nodes: each zone gets as many, all hold data, and another number is refused later" {
	cluster_start --nodes 2
	ddb create spread --key id --provisioned 1:8000
	ddb put spread '{"id":"x"}'
	ddb node --json | jq -se 'map(select(.up and .replicas > 0) | .zone + " " + .name) | sort ==
		["zone-a a", "zone-a a2", "zone-b b", "zone-b b2", "zone-c c", "zone-c c2"]'
	cluster_stop
	run -2 ddb up -d --port 0 --nodes 3 3>&-
	assert_output --partial 'is already 2; start the cluster without --nodes, and run `ddb config set nodes 3`'
	run -2 ddb up -d --port 0 --nodes 1 3>&-
	assert_output --partial 'ddb config set nodes 1'
	cluster_start --nodes 2
	ddb node --json | jq -se 'length == 6 and all(.up)'
	run -0 ddb get spread x
}
