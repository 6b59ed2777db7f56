#!/usr/bin/env bats
# GET /ready at the start, and on hosts with a node of their own.  1704-health.bats has more, as does t/unit/ddb-router/ready.c.
load bash/helpers
load bash/homes
load bash/hosts

setup() {
	temp_dir
	choose_net
	unset DDB_TOKEN DDB_SECRET
}

teardown() {
	[ -z "${PID:-}" ] || { kill "$PID" && wait "$PID"; } 2>/dev/null || true
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 8 "$TEMP"/*/log/{router,autoadmin}.log || true
	homes_down
	hosts_stop
	temp_remove
}

says() { # HOST PATH TEXT
	[ "$(curl -sS -m 30 "http://127.0.0.1:$(<"$TEMP/$1/port")$2")" = "$3" ]
}

is_whole() {
	at a status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && at a status
}

@test "ready: a refusal from before the start is not repeated after it" {
	local port i
	port=$(held_port)
	for i in 1 2 3; do
		mkfifo "$TEMP/out.$i"
		DDB_HOME=$TEMP/home ddb local -inMemory -port "$port" >"$TEMP/out.$i" 2>"$TEMP/err" 3>&- &
		PID=$!
		exec 8<"$TEMP/out.$i"
		until read -r -t 0 -u 8; do
			curl -s -m 30 -o /dev/null "http://127.0.0.1:$port/ready" || true
		done
		read -r -u 8 _
		assert_equal "$(curl -sS -m 30 "http://127.0.0.1:$port/ready")" ready
		kill "$PID"
		wait "$PID"
		exec 8<&-
	done
	PID=
}

# bats test_tags=long
@test "ready: a joined host is ready only with its node, unless a balancer asks for the router alone" {
	local token node away='not ready: node c of this host does not answer'
	token=$(enrol a init)
	wait_for says a /ready ready
	enrol b join "$token"
	enrol c join "$token"
	wait_for is_whole
	at a create tab --key id
	wait_for says c /ready ready

	node=$(DDB_HOME=$TEMP/c pid_of ddb-node c)
	kill -STOP "$node"
	wait_for says c /ready "$away" || { kill -CONT "$node"; false; }
	wait_for says c '/ready?router' ready
	wait_for says a /ready ready
	kill -CONT "$node"
	wait_for says c /ready ready

	at c down
	expect_death 'node-c exit 9'
	DDB_FAULT=wal.read:EIO DDB_HOME=$TEMP/c ddb up --port 0 >"$TEMP/c.out" 2>&1 3>&- &
	PID=$!
	wait_for says c '/ready?router' ready
	wait_for says c /ready "$away"
	kill "$PID"
	wait "$PID" || true
	PID=

	# With a new disk the host is ready only when the others can do without each other.
	rm -r "$TEMP/c/node-c"
	at c up -d --port 0
	wait_for says c /ready ready
	at c status --json | jq -e '.cluster.tables[].partitions[] | any(.replicas[]; .node == "c" and .up)'
	at a down
	wait_for at c put tab '{"id":"1"}'
}

says_on() { # HOST PATTERN
	on "$1" curl -sS -m 30 'http://127.0.0.1:8000/ready?router' | grep -x "$2"
}

# Routers know the leaders of the partitions that they have used.
uses_leader_c() {
	local table=t$RANDOM$RANDOM
	on b ddb create "$table" --key id
	on b ddb scan "$table"
	on a ddb status --json | jq -e --arg t "$table" '.cluster.tables[] | select(.name == $t) |
		any(.partitions[].replicas[]; .role == "leader" and .node == "c")'
}

# bats test_tags=long
@test "ready: a router that reaches a living leader by no way is not ready until the link is back" {
	local token
	hosts_start a b c
	export DDB_FAULT=net.detour:EIO
	token=$(on a ddb init --addr 10.77.0.1 --zone a 3>&-)
	on b ddb join "$token" --addr 10.77.0.2 --zone b 3>&-
	on c ddb join "$token" --addr 10.77.0.3 --zone c 3>&-
	wait_for on a bash -c 'ddb status --json | jq -e ".cluster.redundancy | .replicas == 3 and .short == 0"'
	wait_for uses_leader_c
	wait_for says_on b ready
	hosts_cut b c
	wait_for says_on b 'not ready: this router cannot reach the node at tls:10.77.0.3:.*, which leads partitions'
	wait_for says_on a ready
	hosts_mend b c
	wait_for says_on b ready
}
