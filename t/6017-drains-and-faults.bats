#!/usr/bin/env bats
# Nodes pause or lose their disks while they are drained.  Delayed reads make each copy last as long as that of a large partition.
# bats file_tags=long
load bash/helpers

PAUSE_SECONDS=3 # after autoadmin has noticed: long enough to give the node's place to a log replica, and to promote that

teardown() {
	[ -z "${PAUSED:-}" ] || kill -CONT "$PAUSED" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# Three zones with so many nodes each.  GROUP is the partition of the table whose members all have names that match.
start() { # NODES PATTERN
	expect_faults
	cluster_start --nodes "$1"
	ddb node balance off
	ddb create notes --key id
	GROUP=$(ddb status --json | jq -e --arg names "$2" '[.cluster.tables[] | select(.name == "notes").partitions[] |
		select(all(.replicas[]; .node | test($names)))][0].group')
}

load_items() { # NUMBER KEYS
	head -c $(($1 * 6000)) /dev/urandom | base64 -w 8000 | awk -v keys="$2" '{ print "{\"id\":\"" NR % keys "\",\"v\":\"" $0 "\"}" }' |
		split -l "$2" --filter 'ddb load notes'
}

restart() { # [OPTION...]
	ddb down
	ddb up -d --port "$DDB_PORT" "$@" 3>&- >/dev/null
}

restart_with_slow_reads() {
	DDB_FAULT=store.fetch:delay=700ms restart --memory 64K
}

replicas() { # FILTER
	ddb status --json | jq -er ".cluster.tables[].partitions[] | select(.group == $GROUP).replicas | $1"
}

is_member() { # NODE
	replicas "any(.node == \"$1\" and .voting != false and .up)"
}

# The members' reports arrive one by one.  So just after a change of members, those with an older report seem to lack entries.
save_settled_members() { # FILE
	# shellcheck disable=SC2016 # a variable of jq
	replicas 'map(select(.voting != false)) | (map(.config_slot) | max) as $slot | if all(.applied >= $slot) then . else false end' >"$1"
}

has_nodes_down() { # NUMBER
	ddb node list --json | jq -se "map(select(.up | not)) | length == $1"
}

pause() { # NODE
	PAUSED=$(pid_of ddb-node "$1")
	kill -STOP "$PAUSED"
	wait_for has_nodes_down 1
	sleep "$PAUSE_SECONDS"
	kill -CONT "$PAUSED"
	wait_for has_nodes_down 0
}

prints_lines() { # NUMBER COMMAND...
	"${@:2}" >"$TEMP/lines" && [ "$(wc -l <"$TEMP/lines")" -eq "$1" ]
}

@test "drains and faults: a stream keeps its records if two draining nodes pause while the first new member copies it" {
	local zone
	start 2 '2$'
	ddb tail notes --enable --once
	load_items 1500 100
	restart_with_slow_reads
	ddb config set nodes 1
	wait_for replicas 'any(.voting != false and .lacks == "change log")'
	for zone in a b c; do
		is_member "$zone" || pause "${zone}2"
	done
	wait_for save_settled_members "$TEMP/members"
	jq -e 'any(.lacks == null)' "$TEMP/members"
	restart
	wait_for prints_lines 1500 ddb tail notes --from start --once
	wait_for -t 120 replicas 'map(.node) == ["a", "b", "c"]'
	prints_lines 1500 ddb tail notes --from start --once
}

@test "drains and faults: a partition outlives the disk of its leader after both followers were drained and have paused" {
	local leader followers node
	start 3 .
	load_items 6000 6000
	restart_with_slow_reads
	wait_for replicas 'any(.role == "leader")'
	read -r leader followers < <(replicas 'sort_by(.role != "leader") | map(.node) | join(" ")')
	for node in $followers; do
		wait_for ddb node drain "$node" --no-wait
	done
	for node in $followers; do
		pause "$node"
	done
	replicas 'map(select(.voting != false and .applied > 0)) | length >= 2'
	ddb down
	rm -r "$DDB_HOME/node-$leader"
	ddb up -d --port "$DDB_PORT" 3>&- >/dev/null
	wait_for prints_lines 6000 ddb scan notes --consistent --select id
	wait_for -t 120 ddb status -q
}
