#!/usr/bin/env bats
# Partitions that are split while clients use their table.  t/tools/splits.mjs writes, and knows what each item must be.
load bash/helpers

teardown() {
	[ -z "${LOAD:-}" ] || kill -KILL "$LOAD" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# load_begin TABLE [OPTION...]: sets LOAD.
load_begin() {
	rm -f "$TEMP/load"
	node "$DDB_ROOT/t/tools/splits.mjs" "$@" >"$TEMP/load" 2>&1 3>&- &
	LOAD=$!
	wait_for grep -qx loaded "$TEMP/load"
}

load_end() {
	kill -TERM "$LOAD" 2>/dev/null || :              # it may have ended by itself, and says why
	wait "$LOAD" || { cat "$TEMP/load"; return 1; }
	LOAD=
}

partitions() { # TABLE
	ddb status --json | jq ".cluster.tables[] | select(.name == \"$1\").partitions | length"
}

# All replicas are there, have the same rows, and the counts of their partitions add up to ITEMS.
is_whole() { # TABLE ITEMS
	ddb status --json | jq -e --argjson items "$2" "[.cluster.tables[] | select(.name == \"$1\").partitions[]] |
		([.[].items] | add) == \$items and ([.[].replicas | length] | unique) == [3] and ([.[].replicas[].up] | all)"
}

check_whole() { # TABLE ITEMS
	wait_for is_whole "$1" "$2"
	run -0 ddb-scrub run --limit-rate 1G
	run -0 ddb-scrub findings
	refute_output
}

leader_of() { # TABLE: the node that leads most of its partitions
	ddb status --json | jq -r "[.cluster.tables[] | select(.name == \"$1\").partitions[].replicas[] | select(.role == \"leader\").node] |
		group_by(.) | max_by(length)[0]"
}

# How long splits have kept requests, on average and at most (rounded up to a bucket of the histogram).
pauses() {
	ddb metrics | awk '
		/^ddb_node_split_pause_seconds_sum/ { sum += $NF }
		/^ddb_node_split_pause_seconds_count/ { n += $NF }
		/^ddb_log_sync_seconds_sum/ { syncing += $NF }
		/^ddb_log_sync_seconds_count/ { syncs += $NF }
		/^ddb_node_split_pause_seconds_bucket/ {
			instance = $0; sub(/.*instance="/, "", instance); sub(/".*/, "", instance)
			le = $0; sub(/.*le="/, "", le); sub(/".*/, "", le)
			if ($NF > before[instance] && le != "+Inf" && le + 0 > most) most = le + 0
			before[instance] = $NF
		}
		END {
			printf "%d splits kept requests for %.1f ms on average, for %.1f ms at most; a sync took %.1f ms\n",
				n, sum * 1000 / n, most * 1000, syncing * 1000 / syncs
		}'
}

# bats test_tags=long
@test "splits: under load no request fails" {
	local before
	cluster_start
	load_begin tab
	before=$(partitions tab)
	for _ in {1..8}; do
		run -0 ddb split tab
	done
	load_end
	cat "$TEMP/load"
	assert_equal "$(partitions tab)" $((before + 8))
	check_whole tab 2000
	echo "# $(pauses); $(grep ^put "$TEMP/load")" >&3
}

# bats test_tags=long
@test "splits: beside 500 puts a second no request fails" {
	cluster_start
	ddb bench --table tab --size 200 --items 2000 --load --duration 0
	ddb bench --table tab --size 200 --items 2000 --workload w --rate 500 --duration 6s --warmup 0 --json >"$TEMP/bench" 3>&- &
	LOAD=$!
	for _ in {1..8}; do
		run -0 ddb split tab
	done
	wait "$LOAD"
	LOAD=
	run -0 jq '.errors_total, .missing, .wrong' "$TEMP/bench"
	assert_output $'0\n0\n0'
	echo "# $(pauses); puts: $(jq -r '"p99 \(.p99_us / 1000) ms, the longest took \(.max_us / 1000) ms"' "$TEMP/bench")" >&3
}

has_split_into() { # TABLE PARTITIONS
	[ "$(partitions "$1")" -ge "$2" ]
}

is_empty() { # TABLE
	assert_no_output ddb scan "$1"
}

# bats test_tags=long
@test "splits: a table that grows is split by itself, and everything in it goes on" {
	local i end=$(($(date +%s) - 100))
	cluster_start --split-bytes 60K --sweep 50ms
	ddb create old --key id
	for i in {1..400}; do
		printf '{"id":"%s","end":%s,"text":"%01000d"}\n' "$i" "$end" 0
	done | ddb put old -
	load_begin tab --grow --patient
	wait_for has_split_into tab 10
	wait_for has_split_into old 6
	ddb ttl old end
	wait_for is_empty old
	load_end
	cat "$TEMP/load"
	check_whole tab "$(awk '$1 == "items" { print $2 }' "$TEMP/load")"
}

# bats test_tags=long
@test "splits: whoever dies meanwhile, each item is there once" {
	local victim i=0
	expect_faults
	cluster_start
	load_begin tab --patient
	for victim in leader follower autoadmin everybody; do
		ddb split tab --no-wait
		case $victim in
		leader) kill -KILL "$(pid_of ddb-node "$(leader_of tab)")" ;;
		follower) kill -KILL "$(pid_of ddb-node "$(leader_of tab | tr abc bca)")" ;;
		autoadmin) pkill -KILL -f -- "^([^ ]*/)?ddb-autoadmin --home $DDB_HOME " ;;
		everybody)
			kill -KILL "$(<"$DDB_HOME/ddb.pid")"
			wait_for is_dead "$(<"$DDB_HOME/ddb.pid")"
			cluster_start --port "$DDB_PORT"
			;;
		esac
		i=$((i + 1))
		wait_for eval "[ \"\$(partitions tab)\" = $((4 + i)) ]"
	done
	load_end
	cat "$TEMP/load"
	check_whole tab 2000
}

# bats test_tags=long
@test "splits: a node that was away gets both partitions, from the log or a snapshot" {
	local pid
	expect_faults
	cluster_start
	load_begin tab --patient --rate 300
	pid=$(pid_of ddb-node c)
	kill -STOP "$pid"
	run -0 ddb split tab
	run -0 ddb split tab
	kill -CONT "$pid"
	load_end
	check_whole tab 2000
}

# bats test_tags=long
@test "splits: readers of a stream get each change once, and in order" {
	need_npm @aws-sdk/client-dynamodb-streams
	cluster_start
	node --no-warnings "$DDB_ROOT/t/tools/streams.mjs" tab --items 40 --changes 300 >"$TEMP/load" 2>&1 3>&- &
	LOAD=$!
	for _ in {1..6}; do                              # as soon as a partition has two items
		wait_for ddb split tab
	done
	wait "$LOAD" || { cat "$TEMP/load"; return 1; }
	LOAD=
	echo "# $(<"$TEMP/load")" >&3
}

@test "splits: what cannot be split is refused, and the reason is told" {
	cluster_start
	run -1 ddb split nowhere
	assert_output --partial "there is no such table"
	ddb create tab --key id
	run -1 ddb split tab
	assert_output --partial "fewer than two different partition keys; --at KEY splits"
	ddb put tab '{"id":"a"}'
	run -0 ddb split tab --at b
	run -1 ddb split tab --at b
	assert_equal "$(partitions tab)" 5
}
