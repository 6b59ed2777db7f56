#!/usr/bin/env bats
# What a real ddb-node says of its pressure, and of the heat of its partitions.

load bash/helpers

# Sets pressure to that of a node, and heat to the sum over its replicas, both in millionths; told is its answer.
ask() { # NODE
	told=$("$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$1.sock" 'pressure_ask{}' 3>&-)
	pressure=$(grep -oP '{pressure=\K\d+' <<<"$told")
	heat=$(grep -oP '(leading|following|reading)=\K\d+' <<<"$told" | awk '{ n += $1 } END { print n + 0 }')
}

# bats test_tags=long
@test "pressure: a slowed node is under pressure, its partitions account for it, and can be split" {
	DDB_FAULT=node.request:delay=1ms cluster_start
	ddb bench -t hot -w c --consistent -n 1000 -c 16 -d 3s --warmup 0s --json >"$TEMP/bench.json"
	# One node leads two of the four partitions, so it was saturated.
	most=0
	for node in a b c; do
		ask $node
		[ "$pressure" -le "$most" ] || most=$pressure busiest=$node
	done
	ask "$busiest"
	echo "$told"
	[ "$pressure" -gt 300000 ]
	[ "$heat" -le "$pressure" ]
	[ "$heat" -gt $((pressure * 8 / 10)) ]
	assert_regex "$told" 'disk_bytes=[1-9][0-9]* free_bytes=[1-9]'
	assert_regex "$told" 'advice=1 share=[45][0-9] key=[0-9a-f]{32}'
	ddb metrics | awk '/^ddb_node_pressure_ratio/ && $NF > 0.2 && $NF <= 1 { found = 1 } END { exit !found }'
}
