#!/usr/bin/env bats
# Partitions get another leader without waiting for the leases of the old one.
load bash/helpers
load bash/load

# The partitions, with their leaders where there is one.
leaders() { # FILTER
	ddb status --json 9>&- | jq -e "[.cluster.catalogue, .cluster.tables[].partitions[]] |
		map([.replicas[] | select(.role == \"leader\" and .up).node][0]) | $1" >/dev/null
}

restarted() { # NODE PID
	local pid
	pid=$(pid_of ddb-node "$1") && [ "$pid" != "$2" ] && ddb status --json 9>&- | jq -e 'all(.cluster.nodes[]; .up)' >/dev/null
}

@test "leaders: a node that is stopped hands over what it leads, and no request fails" {
	local node pid
	expect_faults
	cluster_start
	load_begin
	for node in a b c; do
		wait_for leaders 'all'
		pid=$(pid_of ddb-node "$node")
		kill -TERM "$pid"
		wait_for restarted "$node" "$pid"
	done
	load_end
	no_request_failed
}

# bats test_tags=long
@test "leaders: a node whose disk has become slow leads nothing soon, and no request fails" {
	expect_faults
	temp_dir
	mkdir "$TEMP/bin"
	cp "$DDB_TEST_BIN"/ddb* "$TEMP/bin"
	mv "$TEMP/bin/ddb-node" "$TEMP/bin/really-ddb-node"
	cat >"$TEMP/bin/ddb-node" <<-END
		#!/bin/bash
		[[ " \$* " != *" --node a "* ]] || export DDB_FAULT=wal.sync:delay=150ms:100+
		exec -a ddb-node "$TEMP/bin/really-ddb-node" "\$@"
	END
	chmod +x "$TEMP/bin/ddb-node"
	PATH=$TEMP/bin:$PATH
	cluster_start
	load_begin
	wait_for leaders 'all(. != null and . != "a")'
	wait_for grep -q 'the disk is slow' "$DDB_HOME/log/node-a.log"
	load_end
	no_request_failed
}

# The leases outlast the wait, so only their release can bring new leaders.
# bats test_tags=long
@test "leaders: a killed node releases its leases when it starts again, and what clients see is linearizable" {
	expect_faults
	cluster_start --lease 60s
	load_begin
	wait_for leaders 'any(. == "a")'
	kill -KILL "$(pid_of ddb-node a)"
	wait_for -t 40 leaders 'all(. == "b" or . == "c")'
	load_end
}

@test "leaders: the only replica, killed, serves again before a lease has passed" {
	expect_faults
	cluster_start --lease 60s --replicas 1
	ddb create kept --key pk
	ddb put kept '{"pk":"k","v":1}'
	local pid
	pid=$(pid_of ddb-node a)
	kill -KILL "$pid"
	wait_for is_dead "$pid"
	[ "$(ddb call GetItem '{"TableName":"kept","Key":{"pk":{"S":"k"}},"ConsistentRead":true}' --timeout 40s | jq -r .Item.v.N)" = 1 ]
}
