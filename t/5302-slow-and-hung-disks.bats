#!/usr/bin/env bats
# Node b is slow, or its disk hangs for good.  The other two go on without it.
load bash/helpers

# Node b takes its DDB_FAULT from $TEMP/fault at each start.
setup() {
	expect_faults
	temp_dir
	: >"$TEMP/fault"
	daemon_options ddb-node
	sed -i "2i case \" \$* \" in *' --node b '*) export DDB_FAULT=\"\$(cat '$TEMP/fault')\" ;; esac" "$TEMP/with-options/ddb-node"
}

teardown() {
	[ -z "${DISK:-}" ] || fsfreeze -u "$DISK" 2>/dev/null || true
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	: >"$TEMP/fault"
	kill -KILL "$(pid_of ddb-node b)" 2>/dev/null || true
	cluster_teardown
}

bench() { # OPTION...
	ddb bench -t tab -n 2000 -c 8 --warmup 0 --json "$@" >"$TEMP/bench.json"
}

leaders() { # FILTER, of the leaders' names
	ddb status --json | jq -e "[.cluster.catalogue, .cluster.tables[].partitions[]] |
		map([.replicas[] | select(.role == \"leader\" and .up).node][0]) | $1" >/dev/null
}

start_with_items() {
	cluster_start
	bench --load -d 0
}

restart_b() { # FAULT
	local pid
	echo "$1" >"$TEMP/fault"
	pid=$(pid_of ddb-node b)
	kill "$pid"
	wait_for is_dead "$pid"
	wait_for ddb status -q
}

# New tables go to the node that leads the fewest.
b_leads_again() {
	ddb create "more$RANDOM" --key id
	leaders 'any(. == "b")'
}

names_the_disk() {
	ddb status --json | jq -e 'any(.troubles[]?; .kind == "disk" and (.text | startswith("the disk of node b hangs")))'
}

# COMMAND is repeated until the hang has begun, and may fail.
others_take_over() { # COMMAND...
	until_named() {
		"$@" || true
		names_the_disk
	}
	wait_for until_named "$@"
	wait_for leaders 'all(. == "a" or . == "c")'
	wait_for bench -w a -d 500ms
	ddb node balance >/dev/null || true
	bench -w a --consistent -d 500ms
	leaders 'all(. == "a" or . == "c")'
}

gets_of() { # NODE
	ddb metrics | awk -v node="node-$1" '/^ddb_node_requests_total.*kind="get"/ && index($0, "\"" node "\"") { print $2 }'
}

b_gets_percent() { # FROM TO, of the gets that nodes serve
	local a b c
	a=$(gets_of a) b=$(gets_of b) c=$(gets_of c)
	bench -w c -d 1s
	a=$(($(gets_of a) - a)) b=$(($(gets_of b) - b)) c=$(($(gets_of c) - c))
	echo "gets: $a $b $c"
	[ $((b * 100 / (a + b + c))) -ge "$1" ] && [ $((b * 100 / (a + b + c))) -le "$2" ]
}

# bats test_tags=long
@test "slow replica: eventually consistent reads avoid it, and return when it has recovered" {
	start_with_items
	wait_for b_gets_percent 25 42
	restart_b node.request:delay=50ms
	wait_for b_gets_percent 0 3
	restart_b ''
	wait_for b_gets_percent 25 42
}

# The first rule makes every sync so slow that it is left to the thread.
# bats test_tags=long
@test "hung disk: the log's thread hangs" {
	start_with_items
	restart_b wal.sync:delay=1ms,wal.sync:delay=1h:1000+
	wait_for b_leads_again
	others_take_over bench -w w -d 1s
	grep -q 'the disk hangs; transferring leadership' "$DDB_HOME/log/node-b.log"
}

# The first load fills the overlays, and the second finds them full.
# bats test_tags=long
@test "hung disk: the store's thread hangs in a flush, and the node's memory stays bounded" {
	local rss
	start_with_items
	restart_b store.publish:delay=1h
	wait_for b_leads_again
	others_take_over bench -w w -n 400 -s 100K -r 200 -d 1s
	bench -n 1800 -s 100K --load -d 0
	rss=$(ps -o rss= -p "$(pid_of ddb-node b)")
	bench -n 1200 -s 100K --load -d 0
	echo "# node b: $rss KB, then $(ps -o rss= -p "$(pid_of ddb-node b)") KB" >&3
	[ "$(ps -o rss= -p "$(pid_of ddb-node b)")" -lt $((rss + 40000)) ]
}

# bats test_tags=long
@test "hung disk: the event loop hangs in a read, and the supervisor names the disk until the node is back" {
	start_with_items
	restart_b store.read:delay=1h:500+
	wait_for b_leads_again
	others_take_over bench -w c -d 1s
	: >"$TEMP/fault"
	kill -KILL "$(pid_of ddb-node b)"
	wait_for ddb status -q
}

# The node has no writes but its probes once autoadmin is stopped.
# bats test_tags=long
@test "hung disk: an idle node finds out by itself" {
	local admin
	start_with_items
	restart_b wal.probe:delay=1h
	wait_for b_leads_again
	admin=$(pid_of ddb-autoadmin)
	kill -STOP "$admin"
	wait_for grep -q 'the disk hangs; transferring leadership' "$DDB_HOME/log/node-b.log" || { kill -CONT "$admin"; false; }
	kill -CONT "$admin"
	others_take_over true
}

router_has_missed_a_ping() {
	bench -w c -d 500ms || true
	ddb metrics | awk '/^ddb_net_silences_total.*"router"/ { n += $NF } END { exit !n }'
}

# The disk is mounted in a namespace that ends with the cluster.  Node b may still answer pings, so it is stopped: then the router has a line to log.
# bats test_tags=long
@test "hung disk: a frozen file system with node b and the router's log stops neither the router nor the others" {
	need_root
	need mkfs.ext4
	need fsfreeze
	start_with_items
	ddb down
	truncate -s 1G "$TEMP/disk.img"
	mkfs.ext4 -q "$TEMP/disk.img"
	mkdir "$TEMP/disk"
	unshare -m mount -o loop "$TEMP/disk.img" "$TEMP/disk" || skip 'needs to mount a loop device'
	unshare -m sh -ec "cd '$DDB_HOME'; mount -o loop '$TEMP/disk.img' '$TEMP/disk'
		cp -a node-b '$TEMP/disk'; mount --bind '$TEMP/disk/node-b' node-b
		for f in router node-b; do : >'$TEMP/disk/'\$f.log; mount --bind '$TEMP/disk/'\$f.log log/\$f.log; done
		exec ddb up -d --no-throttle --port $DDB_PORT" 3>&-
	DISK=/proc/$(<"$DDB_HOME/ddb.pid")/root$TEMP/disk
	wait_for b_leads_again
	fsfreeze -f "$DISK"
	others_take_over bench -w a -d 1s
	kill -STOP "$(pid_of ddb-node b)"
	wait_for router_has_missed_a_ping
	bench -w a -d 500ms
	kill -CONT "$(pid_of ddb-node b)"
	fsfreeze -u "$DISK"
	wait_for ddb status -q
	wait_for grep -q 'no response to a ping' "$DISK/router.log"
}
