#!/usr/bin/env bats
# On saturated nodes tables take turns, and background work yields.  t/bench/neighbour measures the latencies.
load bash/helpers

CONNECTIONS=200

total() { # METRIC: its sum over all nodes
	ddb metrics | awk -v pattern="^$1" '$0 ~ pattern { sum += $NF } END { print sum + 0 }'
}

is_zero() { # METRIC
	[ "$(total "$1")" = 0 ]
}

above() { # METRIC NUMBER
	[ "$(total "$1")" -gt "$2" ]
}

@test "fair queueing: beside a flood a quiet table is served first, a restore ends, and nothing is refused" {
	local flood quiet
	need jq
	DDB_FAULT=node.request:delay=5ms cluster_start
	ddb bench --table quiet --items 20 --load --duration 0
	ddb backup quiet
	ddb bench --table flood --workload c --consistent --connections $CONNECTIONS --warmup 0 --duration 10m --json \
		>"$TEMP/flood.json" 3>&- &
	flood=$!
	wait_for above 'ddb_node_queued[{ ]' $((CONNECTIONS / 2))

	quiet=$(ddb bench --table quiet --items 20 --workload a --connections 1 --warmup 0 --duration 2s --json)
	ddb restore quiet --backup --as restored
	kill -INT $flood
	wait $flood || [ $? = 3 ]

	# In the order of arrival each connection would be answered equally often.
	cat "$TEMP/flood.json" - <<<"$quiet" | tee /dev/stderr | jq -se --argjson connections $CONNECTIONS '
		all(.errors_total == 0) and .[1].throughput > 3 * .[0].throughput / $connections'
	[ "$(ddb scan restored | wc -l)" = 20 ]
	above 'ddb_node_queued_total{.*kind="background"' 0
	wait_for is_zero 'ddb_node_queued[{ ]'
}

# bats test_tags=long
@test "backpressure: beside a flood of large items the puts of a quiet table pass, and no write is refused" {
	local flood quiet writers=128
	need jq
	DDB_FAULT=wal.sync:delay=20ms cluster_start --replicas 1
	ddb bench --table quiet --items 10 --load --duration 0
	ddb bench --table flood --items 10 --load --duration 0
	ddb bench --table flood --items 10 --workload w --size 300000 --connections $writers --warmup 0 --duration 10m --json \
		>"$TEMP/flood.json" 3>&- &
	flood=$!
	wait_for above ddb_router_held_writes_total 0

	quiet=$(ddb bench --table quiet --items 10 --workload w --connections 1 --warmup 0 --duration 2s --json)
	kill -INT $flood
	wait $flood || [ $? = 3 ]

	# In the order of arrival each connection would be answered equally often.
	cat "$TEMP/flood.json" - <<<"$quiet" | tee /dev/stderr | jq -se --argjson writers $writers '
		all(.errors_total == 0) and .[1].throughput > 2 * .[0].throughput / $writers'
	above ddb_node_held_writes_total 0
	is_zero ddb_node_held_refused_total
	wait_for is_zero ddb_node_held_bytes
}
