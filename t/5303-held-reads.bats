#!/usr/bin/env bats
# The nodes' reads of their runs are held up for good.  What a node has cached is served all the same, by the same leaders.
load bash/helpers

# So many reads of a node pass.  That is enough for its start and the table `hot`, and a fraction of the table `cold`.
READS_THAT_PASS=150

# A node would wait for its reader threads when it stops.
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	kill -KILL "$(<"$DDB_HOME/ddb.pid")" "$(pid_of ddb-node a)" "$(pid_of ddb-node b)" "$(pid_of ddb-node c)" || :
	wait_for nobody
	temp_remove
}

hot() { # OPTION...
	ddb bench --table hot --items 40 --size 100 --connections 4 --warmup 0 --verify --json "$@"
}

cold() { # OPTION...
	ddb bench --table cold --items 12000 --connections 16 --warmup 0 --json "$@"
}

nodes_held_up() {
	cat "$DDB_HOME"/log/node-?.log | grep -c 'fault store.fetch' || :
}

# Routers send eventually consistent reads to the nodes that still answer.
hold_up_all_nodes() {
	cold --workload c --duration 300ms --timeout 500ms || :
	[ "$(nodes_held_up)" -eq 3 ]
}

elections() {
	ddb metrics | grep -E '^ddb_node_(elections|stepdowns)_total' | sort
}

all_succeeded() { # REQUESTS, of the report in $output
	jq -e --argjson n "$1" '.requests == $n and .errors_total == 0 and .missing == 0 and .wrong == 0' <<<"$output"
}

serves_while_held_up() { # SECONDS
	local before key
	cluster_start --memory 64M --scrub 0
	ddb node balance off
	hot --load --duration 0
	cold --load --batch --duration 0
	DDB_FAULT=store.fetch:delay=1h:$((READS_THAT_PASS + 1))+ restart_with_runs --memory 64M --scrub 0
	for key in $(seq -f 'user%012g' 0 39); do
		post GetItem "{\"TableName\":\"hot\",\"ConsistentRead\":true,\"Key\":{\"pk\":{\"S\":\"$key\"}}}" | grep -q "$key:"
	done
	assert_equal "$(nodes_held_up)" 0
	before=$(elections)

	wait_for hold_up_all_nodes
	run -0 --separate-stderr hot --workload c --consistent --rate 100 --duration "$1s"
	all_succeeded $((100 * $1))
	run -0 --separate-stderr hot --workload a --consistent --update --condition --rate 100 --duration 1s
	all_succeeded 100

	run --separate-stderr cold --workload c --consistent --rate 100 --duration 100ms --timeout 500ms
	jq -e '.errors.timeout > 0 and .missing == 0' <<<"$output"
	assert_equal "$(elections)" "$before"
}

# bats test_tags=long
@test "held reads: a cached table is read and written while no node can read its runs" {
	serves_while_held_up 1
}

# Leases last 10 s here.
# bats test_tags=long
@test "held reads: no leader changes, although they outlast a lease" {
	serves_while_held_up 15
}
