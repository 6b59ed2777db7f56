#!/usr/bin/env bats
# The data follows the traffic.  Each node sleeps 2 ms for a request, so a few hundred requests a second saturate it on any machine.
load bash/helpers
load bash/bank

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { ddb node balance --dry-run; ddb events; cluster_logs; } || :
	cool_down || :
	cluster_teardown
}

# A cluster of slow nodes, and its table `bench` of four partitions.
slow_cluster() { # [UP-OPTION...]
	expect_faults
	# A machine that stands still must move no leadership.
	DDB_FAULT=node.request:delay=2ms cluster_start --lease 10s "$@"
	ddb create bench --key pk:S ${INDEX:+--global "$INDEX"}
}

# Requests for the table `bench` until cool_down.  Strong reads, which only a leader answers, unless the options say otherwise.
heat() { # BENCH-OPTION...
	ddb bench --workload c --consistent --items 2000 --size 100 --connections 8 --warmup 0 --duration 1h "$@" >>"$TEMP/bench.out" 2>&1 3>&- &
	HEATERS+=($!)
}

cool_down() {
	[ -n "${HEATERS[*]}" ] || return 0
	kill "${HEATERS[@]}"
	wait "${HEATERS[@]}" || :
	HEATERS=()
}

# FILTER is applied to the table's partitions, in the order of their keys, each with the members `leader` and `nodes`.
partitions() { # TABLE FILTER
	ddb status --json | jq -erc --arg table "$1" '.cluster.tables[] | select(.name == $table).partitions |
		map({ group, parent, leader: (.replicas | map(select(.role == "leader").node)[0]), nodes: (.replicas | map(.node) | sort) }) | '"$2"
}

plan() { # FILTER
	ddb node balance --dry-run --json | jq -erc "$1"
}

events() { # KIND FILTER
	ddb events --last 1000 --json | jq -serc --arg kind "$1" 'map(select(.kind == $kind)) | '"$2"
}

is_busy() { # NODE
	ddb status --json | jq -e --arg node "$1" '.cluster.nodes[] | select(.name == $node).pressure > 60'
}

# Of four partitions on three nodes, two have the same leader.  Heat both.  Sets HOT to that node, and FIRST and SECOND to their positions.
heat_one_leader() {
	local i
	wait_for partitions bench 'all(.leader)'
	read -r HOT FIRST SECOND < <(partitions bench 'to_entries | group_by(.value.leader) | max_by(length) | "\(.[0].value.leader) \(.[0].key) \(.[1].key)"')
	for i in "$FIRST" "$SECOND"; do
		heat --hot $((25 * i + 1))-$((25 * i + 24))
	done
	wait_for is_busy "$HOT"
}

are_parted() {
	partitions bench "[.[$FIRST, $SECOND].leader] | all and .[0] != .[1]"
}

reads_served() {
	ddb metrics | awk '/^ddb_node_requests_total.*kind="get"/ { n += $2 } END { print n + 0 }'
}

has_served() { # READS
	[ "$(reads_served)" -ge "$1" ]
}

# One slowed node needs 8 s for so many reads.  With --split-hot 4s autoadmin acts on a hot node sooner.
outlast_patience() {
	wait_for has_served $(($(reads_served) + 4000))
}

# bats test_tags=long
@test "balance: --dry-run shows the plan and changes nothing; without it the plan is carried out, though balancing is off" {
	local before
	slow_cluster --split-hot 0
	run -0 ddb node balance off
	assert_output ''
	heat_one_leader
	before=$(partitions bench .)
	wait_for plan "(.enabled | not) and (.nodes[] | select(.node == \"$HOT\") | .planned < .pressure) and
		any(.steps[]; .action == \"lead\" and .table == \"bench\" and .from == \"$HOT\" and .reason == \"heat\" and .state == \"planned\")"
	run -0 ddb node balance --dry-run
	assert_line --regexp "^$HOT +zone-$HOT +[0-9]+ % +[0-9]+ % +[0-9]+ +[0-9]+\$"
	assert_line --regexp "^lead +bench +[0-9]+ $HOT +[abc] +planned +.*pressure"
	assert_line --partial 'Balancing is off'
	run -0 ddb top -n 1 --interval 500ms --json
	jq -es --arg hot "$HOT" 'any(.node == $hot and .pressure > 30) and (map(select(.heat > 10)) | length == 2)' <<<"$output"
	assert_equal "$(partitions bench .)" "$before"

	run -0 ddb node balance
	assert_line --regexp "^lead +bench +[0-9]+ $HOT "
	assert_line --partial 'The planned steps begin now'
	wait_for are_parted
	wait_for events balance 'any(.text | test("pressure"))'
	plan '.enabled | not'
}

@test "balance: ddb status notes that it is off, which is no problem" {
	cluster_start
	run -0 ddb node balance
	assert_line 'There is nothing to do.'
	refute_output --partial 'is off'
	run -0 ddb node balance off --json
	assert_output '{"enabled":false}'
	run -0 --separate-stderr ddb status
	assert_line --index 0 --regexp '^healthy: '
	refute_output --partial balancing
	# shellcheck disable=SC2154  # run sets it
	assert_regex "$stderr" 'note: balancing is off'
	run -0 ddb status --quiet
	assert_output ''
	ddb node balance on
	run -0 ddb status
	refute_output --partial balancing

	run -2 ddb node balance maybe
	run -2 ddb node balance off --dry-run
	run -2 ddb node list --dry-run
	plan .enabled
}

# bats test_tags=long
@test "balance: a hot leadership moves by itself, and an event says why" {
	slow_cluster --split-hot 0
	heat_one_leader
	wait_for are_parted
	wait_for events balance "any(.text | test(\"bench\") and test(\"pressure\") and test(\"\\\\b$HOT\\\\b\"))"
}

# bats test_tags=long
@test "balance: a partition on demand is split for its heat, and its parts get different leaders" {
	slow_cluster --split-hot 4s
	heat --hot 1-24
	wait_for partitions bench 'length > 4'
	wait_for partitions bench '.[:-3] | all(.leader) and (map(.leader) | unique | length > 1)'
	wait_for events split 'any(.text | test("too hot for one node"))'
	wait_for events balance 'any(.text | test("is split, because node . has a pressure")) and any(.text | test("both parts of a split"))'
}

# bats test_tags=long
@test "balance: the parts of a split that an operator's plan has made are parted, though balancing is off" {
	slow_cluster
	ddb node balance off
	heat --hot 1-24
	wait_for plan 'any(.steps[]; .action == "split")'
	ddb node balance
	wait_for partitions bench 'length == 5 and (.[:2] | all(.leader) and .[0].leader != .[1].leader)'
	events balance 'any((.text | test("is split")) and (.partitions | length == 1))'
}

# bats test_tags=long
@test "balance: one hot item is neither split nor moved about, and a new table avoids its node" {
	local hot before
	slow_cluster --split-hot 4s
	heat --items 1
	wait_for plan '.nodes | any(.pressure > 60)'
	hot=$(plan '.nodes | max_by(.pressure).node')
	before=$(partitions bench .)
	wait_for events hot 'any(.text | test("a split would not help"))'
	outlast_patience
	assert_equal "$(partitions bench .)" "$before"
	plan '.steps == [] and (.unsplit | length == 1 and all(.table == "bench" and .heat >= 40 and (.why | startswith("one item"))))'
	run -0 ddb node balance --dry-run
	assert_line --regexp '^Partition [0-9]+ of bench takes [0-9]+ % of a node.  A split would not help: one item has'
	refute_output --partial 'nothing to do'
	run -0 ddb hot bench
	assert_line --regexp '^Partition [0-9]+ takes [0-9]+ % of a node.  A split would not help: one item has'
	ddb hot bench --json | jq -es 'any(.no_split // "" | startswith("one item"))'

	# With balancing off the new node stays empty, and the heat stays where it is.  So many partitions would need both nodes of the zone.
	ddb node balance off
	ddb node add d --zone "zone-$hot"
	is_busy "$hot"
	ddb create fresh --key pk:S --provisioned 1:32000
	partitions fresh "length >= 32 and all(.nodes | index(\"$hot\") | not)"
}

# bats test_tags=long
@test "balance: off holds through a restart of autoadmin; nothing moves then, but a drain works" {
	local before autoadmin cold
	slow_cluster --split-hot 4s
	ddb node balance off
	heat_one_leader
	cold=$(plan '.nodes | min_by(.pressure).node')
	ddb node add d --zone "zone-$cold"
	before=$(partitions bench .)
	autoadmin=$(pid_of ddb-autoadmin)
	kill -KILL "$autoadmin"
	wait_for is_dead "$autoadmin"
	wait_for plan '(.enabled | not) and any(.steps[]; .reason == "heat")'
	outlast_patience
	assert_equal "$(partitions bench .)" "$before"
	ddb node --json | jq -es 'all(.to_move == 0) and any(.name == "d" and .replicas == 0)'

	ddb node drain "$cold"
	wait_for partitions bench "all(.nodes | index(\"d\") and length == 3)"
	ddb node balance on
	wait_for events balance 'any(.text | test("pressure"))'
}

# The accounts of bank.bash are among the hot items.
bank_table() {
	echo bench
}

# Transfers until the file `end` is there; prints a line for each.
transfers() { # NAME
	local i=0
	until [ -e "$TEMP/end" ]; do
		bank_client "$1-$((i++))" 1 patient
	done
}

counters() { # SCAN-OPTION...: a line "KEY N" for each item that ddb bench has updated
	ddb scan bench "$@" | jq -r 'select(.g1) | "\(.pk) \(.n)"' | sort
}

index_has_all() {
	counters --index by-g1 | cmp - "$TEMP/counters"
}

# Each update is in the stream once, and in order.
stream_has_all() {
	ddb tail bench --from start --once | jq -rs 'map(.dynamodb.NewImage | select(.g1)) | group_by(.pk.S)[] |
		select(map(.n.N | tonumber) == [range(1; length + 1)]) | "\(.[0].pk.S) \(length)"' | sort | cmp - "$TEMP/counters"
}

# bats test_tags=long
@test "balance: a table, its global index, its stream and its transactions lose nothing while it is split and moved" {
	local zone payer auditor
	INDEX=by-g1=g1:S slow_cluster --split-hot 4s
	ddb tail bench --enable --once
	bank_open
	transfers payer >"$TEMP/transfers" 3>&- &
	payer=$!
	bank_auditor "$TEMP/end" 3>&- &
	auditor=$!
	heat --workload a --hot 1-24:95 --indexes 1 --connections 32 --audit "$TEMP/acknowledged"
	wait_for partitions bench 'length > 4'
	for zone in a b c; do
		ddb node add "${zone}2" --zone "zone-$zone"
	done
	wait_for partitions bench 'any(.parent and (.leader // "" | endswith("2")))'
	touch "$TEMP/end"
	wait "$payer"
	wait "$auditor"
	cool_down

	assert_equal "$(bank_read)" "$((ACCOUNTS * START)) $(wc -l <"$TEMP/transfers")"
	counters >"$TEMP/counters"
	assert [ "$(wc -l <"$TEMP/acknowledged")" -gt 100 ]
	assert_no_output awk 'NR == FNR { n[$1] = $2; next } --n[$1] < 0 { print "lost:", $1 }' "$TEMP/counters" "$TEMP/acknowledged"
	wait_for index_has_all
	wait_for stream_has_all
}
