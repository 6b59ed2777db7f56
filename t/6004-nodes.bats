#!/usr/bin/env bats
# Storage nodes come and go while a cluster is under load (t/kill): no request fails, no write is lost, and at the end every partition has
# three replicas in three zones.
load bash/helpers
load bash/load

status() {
	ddb status --json 9>&- | jq -e "$@" >/dev/null
}

nodes() { # FILTER
	ddb node --json 9>&- | jq -se "$1" >/dev/null
}

# Every partition has exactly three replicas, on nodes of three zones that are up, and a leader.
whole() {
	status '.cluster | (.nodes | map({ key: .name, value: .zone }) | from_entries) as $zone |
		[.catalogue, .tables[].partitions[]] | all((.replicas | length) == 3 and ([.replicas[] | select(.up) | $zone[.node]] | unique | length) == 3 and
			any(.replicas[]; .role == "leader"))'
}

# Nodes of one zone have about the same number of replicas, and nothing is left to do.
balanced() {
	nodes 'all(.to_move == 0) and (group_by(.zone) | all((map(.replicas) | max - min) <= 1))'
}

ended() { # NODE
	! pgrep -f -- "ddb-node --home $DDB_HOME .*--node $1 "
}

@test "nodes: one is added, an old one is drained and removed, and no request fails" {
	expect_faults
	cluster_start
	load_begin
	ddb node add d --zone zone-a 9>&-
	wait_for balanced
	nodes 'any(.name == "d" and .replicas > 0)'
	ddb node drain a 9>&-
	nodes 'any(.name == "a" and .wanted == "draining" and .replicas == 0 and .leads == 0)'
	ddb node remove a 9>&-
	refute grep '^node 1 a ' "$DDB_HOME/cluster"
	wait_for ended a
	wait_for whole
	load_end
	no_request_failed
	# The cluster file, and what was chosen, are enough for the next start; a name may come back.
	ddb down
	ddb up -d --port "$DDB_PORT" --replicas 3 3>&- >/dev/null
	wait_for whole
	ddb node add a --zone zone-a
	wait_for balanced
	wait_for whole
	run -0 ddb scan kill --count
}

# bats test_tags=long
@test "nodes: autoadmin dies at any step, and the next one goes on" {
	expect_faults
	cluster_start
	load_begin
	ddb node add d --zone zone-a --no-wait 9>&-
	ddb node add e --zone zone-b --no-wait 9>&-
	ddb node add f --zone zone-c --no-wait 9>&-
	for i in 1 2; do
		wait_for nodes "any(.name == \"d\" and .replicas >= $i)"
		kill -9 "$(pid_of ddb-autoadmin)"
	done
	wait_for balanced
	ddb node drain a --no-wait 9>&-
	ddb node drain b --no-wait 9>&-
	ddb node drain c --no-wait 9>&-
	for i in 1 2; do
		wait_for nodes "any(.name == \"a\" and .replicas <= 3 - $i)"
		kill -9 "$(pid_of ddb-autoadmin)"
	done
	wait_for nodes 'map(select(.wanted == "draining")) | length == 3 and all(.replicas == 0)'
	ddb node remove a 9>&-
	ddb node remove b 9>&-
	ddb node remove c 9>&-
	wait_for whole
	load_end
	no_request_failed
}

@test "nodes: one that has not reported to a new autoadmin does not look empty" {
	local node
	expect_faults
	cluster_start
	ddb create music --key id
	wait_for whole
	node=$(pid_of ddb-node c)
	kill -STOP "$node"
	kill -9 "$(pid_of ddb-autoadmin)"
	wait_for nodes 'map(.replicas) | .[0] > 0 and .[1] > 0 and .[2] == null'
	ddb node | grep -E '^c +zone-c +(up|down) +active +- '
	kill -CONT "$node"
	wait_for nodes 'map(.replicas) | .[0] > 0 and .[2] == .[0]'
}

@test "nodes: the first table after a start or an addition uses a node whose first report is late" {
	local node
	daemon_options ddb-node --lease 10s
	# The wrapper delays the first report of the nodes a2 and b2, and of no others.
	sed -i '1a case " $* " in *" --node "[ab]2" "*) export DDB_FAULT=node.status:delay=1s:1 ;; esac' "$TEMP/with-options/ddb-node"
	cluster_start
	ddb node balance off
	ddb node add a2 --zone zone-a --no-wait
	wait_for nodes 'any(.name == "a2" and .up)'
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb create first --key id
	ddb node add b2 --zone zone-b
	ddb create second --key id
	for node in a2 b2; do
		grep 'fault node.status' "$DDB_HOME/log/node-$node.log"
	done
	wait_for whole
	status '.cluster.tables[] | select(.name == "first") | any(.partitions[].replicas[]; .node == "a2")'
	status '.cluster.tables[] | select(.name == "second") | any(.partitions[].replicas[]; .node == "b2")'
}

# bats test_tags=long
@test "nodes: what cannot be is refused, and changes nothing" {
	expect_faults
	cluster_start
	touch "$TEMP/load.out"
	cp "$DDB_HOME/cluster" "$TEMP/cluster"
	run -4 ddb node drain a
	assert_output --partial 'a disk that hangs, repair it; otherwise add a node first'
	run -1 ddb node remove a
	assert_output --partial 'drain it first'
	run -1 ddb node add a --zone zone-b
	assert_output --partial 'a node of this name already exists'
	run -1 ddb node drain nobody
	run -2 ddb node add d
	run -2 ddb node add 'd d' --zone zone-a
	run -2 ddb node list --lost
	cmp "$DDB_HOME/cluster" "$TEMP/cluster"
	mkdir "$TEMP/full"
	ln -s "$DDB_HOME/run" "$TEMP/full"
	seq 4 1000 | awk '{ print "node", $1, "n" $1, "zone z addr unix:n" $1, "incarnation", $1 }' | cat "$TEMP/cluster" - >"$TEMP/full/cluster"
	run -1 ddb node add d --zone zone-a --home "$TEMP/full"
	assert_output --partial 'its limit of nodes, which is 1000'
	nodes 'length == 3 and all(.wanted == "active")'
	# A zone of its own can take over for any other one.
	ddb node add d --zone zone-d
	ddb node drain a
	wait_for whole
	run -1 ddb node remove --lost d
	assert_output --partial 'the node is up'
	ddb node drain a --cancel
	nodes 'all(.wanted == "active")'
	# Its disk is gone for good; what it had is made anew on the node that is left for it.
	pid=$(pid_of ddb-node d)
	kill -STOP "$pid"
	wait_for nodes 'any(.name == "d" and (.up | not))'
	run -1 ddb node remove d
	assert_output --partial 'use --lost'
	ddb node remove d --lost --no-wait
	wait_for is_dead_or_gone "$pid"
	wait_for whole
}

# bats test_tags=long
@test "nodes: one that stays down is replaced, and gets replicas again when it is back" {
	expect_faults
	cluster_start --replace-after 1s
	load_begin
	ddb node add d --zone zone-a 9>&-
	wait_for balanced
	pid=$(pid_of ddb-node a)
	kill -STOP "$pid"
	wait_for nodes 'any(.name == "a" and .wanted == "lost")'
	wait_for nodes 'any(.name == "d" and .replicas == ([.replicas] | max) and .replicas >= 5)'
	wait_for status '[.cluster.tables[].partitions[].replicas | map(select(.up)) | length] | all(. == 3)'
	# It is back, and has nothing any more that it must keep; then it gets replicas again.
	kill -CONT "$pid"
	wait_for nodes 'any(.name == "a" and .wanted == "active")'
	wait_for balanced
	wait_for whole
	load_end
}

# The supervisor ends it, but a process that is stopped hears of that later.
is_dead_or_gone() {
	kill -CONT "$1" 2>/dev/null
	is_dead "$1"
}

# bats test_tags=long
@test "nodes: a node may stop unless another one is away" {
	local b
	expect_faults
	cluster_start
	ddb create music --key artist:S
	wait_for ddb node safe a
	b=$(pgrep -f -P "$(<"$DDB_HOME/ddb.pid")" 'ddb-node.* b( |$)')
	kill -STOP "$b"
	wait_for eval '! ddb node safe a'
	run -1 ddb node safe a
	assert_output --regexp '^ddb: a: if it stops, [0-9]+ partitions would not serve: b is down or behind$'
	run -0 ddb node safe b
	assert_output ''
	kill -CONT "$b"
	run -1 ddb node safe z
	assert_output 'ddb: z: there is no such node'
}
