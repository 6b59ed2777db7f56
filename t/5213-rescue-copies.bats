#!/usr/bin/env bats
# ddb rescue goes by what the replicas really have, and uses every copy in the home.
# prepare: t/tools/earlier --all 8a0c43c8
load bash/helpers
load bash/versions

setup() {
	expect_faults
	temp_dir
	cd "$TEMP" || return
	little_log
	daemon_options ddb-autoadmin --one-partition
}

up() { # [OPTION...]
	ddb up -d --port "$DDB_PORT" --no-throttle "$@" 3>&-
}

# The values hardly compress, so each one can be found in the files.
put_round() { # ROUND
	head -c 450000 /dev/urandom | base64 -w 1000 | awk -v r="$1" '{ printf "{\"id\":%d,\"v\":\"R%dN%d-%s\"}\n", NR, r, NR, $0 }' |
		ddb load "${TABLE:-items}"
}

begin() {
	cluster_start
	ddb node balance off
	ddb create items --key id:N
	put_round 0
	wait_for stores_have_all
}

items() {
	ddb scan items --consistent | jq -Sc . | sort
}

has_trimmed() { # SEGMENT...
	local segment
	put_round 1
	for segment; do
		[ ! -e "$segment" ] || return
	done
}

# Afterwards these nodes have no entry that they have now.
trim_logs() { # NODE...
	local node segments=()
	for node; do
		segments+=("$(grep -l wlR1 "$DDB_HOME/node-$node"/wal/*.seg | tail -n 1)")
	done
	wait_for has_trimmed "${segments[@]}"
}

hurt() { # NODE ITEM
	grep -q "R[0-9]N$2-" "$DDB_HOME/node-$1"/store/*.run
	sed -i -E "s/(R[0-9])N$2-/\\1X$2-/g" "$DDB_HOME/node-$1"/store/*.run
}

crash() {
	local pid pids
	mapfile -t pids < <(cat "$DDB_HOME/ddb.pid" && pgrep -P "$(<"$DDB_HOME/ddb.pid")")
	kill -STOP "${pids[0]}"
	kill -KILL "${pids[@]}"
	for pid in "${pids[@]}"; do
		wait_for is_dead "$pid"
	done
}

nodes_of() { # PARTITIONS [CONDITION]: the nodes of their replicas, by filters of jq
	ddb status --json | jq -r "[$1 | .replicas[] | select(${2:-true}).node] | unique | join(\" \")"
}

FIRST_PARTITION='.cluster.tables[0].partitions[0]'

is_no_member() { # NODE
	ddb status --json | jq -e --arg n "$1" "$FIRST_PARTITION.replicas | any(.role == \"leader\") and all(.node != \$n or .voting == false)"
}

has_no_log_member() {
	ddb status --json | jq -e "$FIRST_PARTITION.replicas | all(.role != \"log\" or .voting == false)"
}

# That release replaces a draining member that pauses by one without rows, and then does the same to a second member.
# The delay of reads keeps the leader from filling them.  Then the leader's disk is lost.
# The directory `older` gets copies of the nodes that lack the item 0.
leave_two_members_without_rows() {
	local followers leader node
	cluster_start --nodes 3
	wait_for ddb upgrade finish
	ddb node balance off
	ddb create items --key id:N
	head -c 48000000 /dev/urandom | base64 -w 8000 | awk '{ print "{\"id\":" NR ",\"v\":\"" $0 "\"}" }' | ddb load items
	wait_for stores_have_all
	ddb down
	mkdir older
	cp -a "$DDB_HOME"/node-* older
	up
	seq -100 0 | sed 's/.*/{"id":&}/' | ddb load items
	wait_for stores_have_all
	ddb down
	DDB_FAULT=store.fetch:delay=1s up --memory 64K
	wait_for has_output -E . nodes_of "$FIRST_PARTITION" '.role == "leader"'
	leader=$(nodes_of "$FIRST_PARTITION" '.role == "leader"')
	read -ra followers < <(nodes_of "$FIRST_PARTITION" '.role != "leader"')
	for node in "${followers[@]}"; do
		wait_for ddb node drain --no-wait "$node"
	done
	for node in "${followers[@]}"; do
		kill -STOP "$(pid_of ddb-node "$node")"
		wait_for is_no_member "$node"
		kill -CONT "$(pid_of ddb-node "$node")"
		wait_for has_no_log_member
	done
	crash
	rm -r "$DDB_HOME/node-$leader"
	FORMER=("${followers[@]}")
}

has_count() { # N
	[ "$(ddb scan items --count --consistent)" = "$1" ]
}

# bats test_tags=long
@test "rescue: if only former members have rows, it is needed unless the logs of the members continue those" {
	local node
	need_release 8a0c43c8
	with "$OLD" leave_two_members_without_rows
	cp -a "$DDB_HOME" crashed
	run -1 ddb rescue --yes
	assert_output --partial 'nothing needs a rescue'
	up
	wait_for has_count 8101
	ddb down

	rm -r "$DDB_HOME"
	mv crashed "$DDB_HOME"
	for node in "${FORMER[@]}"; do
		rm -r "$DDB_HOME/node-$node"
		mv "older/node-$node" "$DDB_HOME"
	done
	ddb rescue --yes --json >report
	jq -e '.lost == []' report
	up
	wait_for ddb put items '{"id":0}'
	assert_equal "$(ddb scan items --consistent | jq 'select(.id > 0).id' | sort -n)" "$(seq 8000)"
}

# bats test_tags=long
@test "rescue: it is not needed if the second member only waits for a snapshot" {
	begin
	kill -STOP "$(pid_of ddb-node b)"
	trim_logs a
	items >before
	crash
	rm -r "$DDB_HOME/node-c"
	run -1 ddb rescue --yes
	assert_output --partial 'nothing needs a rescue'
	up
	wait_for ddb put items '{"id":0}'
	ddb del items 0
	items | cmp - before
}

# bats test_tags=long
@test "rescue: the store of a node without a log gives a range that is damaged in another zone" {
	begin
	trim_logs a
	put_round 2
	items >before
	wait_for stores_have_all
	ddb down
	rm -r "$DDB_HOME"/node-{b/wal,c}
	hurt a 300
	run -3 ddb rescue --yes
	assert_output --partial 'also reads the stores of nodes with an incomplete log'
	ddb rescue --yes --accept-loss --json >report
	jq -e '(.lost | all(.until)) and .lost_logs[0].node == "b"' report
	up
	wait_for active items
	items | cmp - before
}

# bats test_tags=long
@test "rescue: a replica that has missed a split gives the damaged ranges of both halves" {
	local id
	begin
	ddb down
	cp -a "$DDB_HOME/node-b" older
	up
	ddb split items
	trim_logs a
	wait_for stores_have_all
	ddb down
	rm -r "$DDB_HOME"/node-{b,c}
	mv older "$DDB_HOME/node-b"
	for id in $(seq 20); do # the chance that all are in one half is negligible
		hurt a "$id"
	done
	ddb rescue --yes --accept-loss --json >report
	jq -e '(.lost | length > 1 and all(.until)) and .tables[0].items == 600' report
	up
	wait_for active items
	assert_equal "$(items | jq -r .id | sort -n)" "$(seq 600)"
}

# bats test_tags=long
@test "rescue: of two replicas it keeps the one whose stream is whole" {
	local node
	begin
	ddb tail items --enable --once
	put_round 2
	ddb tail items --from start --once --quiet >before
	ddb create filler --key id:N
	TABLE=filler trim_logs a b
	ddb create doomed --key id
	ddb put doomed "{\"id\":\"x\",\"v\":\"R0N9999-$(head -c 9000 /dev/urandom | base64 -w 0)\"}"
	TABLE=filler trim_logs a b
	wait_for stores_have_all
	ddb down
	rm -r "$DDB_HOME/node-c"
	mv "$DDB_HOME" all
	for node in a b; do
		cp -a all "$DDB_HOME"
		hurt a 9999 # so that a rescue is needed
		hurt b 9999
		hurt $node 300
		assert_equal "$(ddb rescue --yes --accept-loss --json | jq -r '.tables[] | select(.name == "items").whole')" true
		up
		wait_for active items
		ddb tail items --from start --once --quiet | cmp - before
		ddb down
		rm -r "$DDB_HOME"
	done
}

# bats test_tags=long
@test "rescue: it is needed if only the partition of a global index is lost" {
	local node
	cluster_start
	ddb node balance off
	ddb create items --key id:N
	ddb put items '{"id":1,"v":"kept"}'
	for node in a b c; do
		ddb node add ${node}2 --zone zone-$node 3>&-
	done
	ddb index items add by-v=v:S
	assert_equal "$(nodes_of '.cluster.catalogue, .cluster.tables[0].partitions[]')" 'a b c'
	assert_equal "$(nodes_of '.cluster.tables[0].global_indexes[].partitions[]')" 'a2 b2 c2'
	ddb down
	rm -r "$DDB_HOME"/node-?2
	ddb rescue --yes
	up
	wait_for has_output -F kept ddb scan items --index by-v
}
