#!/usr/bin/env bats
# ddb events: what has happened in a cluster, as autoadmin notes it in the catalogue.
load bash/helpers

events() { # FILTER: of jq, over all events as a list
	ddb events --since 1d --json | jq -se "$1"
}

noted() { # KIND TEXT
	events "any(.[]; .kind == \"$1\" and (.text | test(\"$2\")))"
}

# bats test_tags=long
@test "events: what happens to nodes, leaders and tables is noted, and survives a restart of everything" {
	local leader
	expect_faults
	THROTTLE=1 cluster_start
	ddb create music --key k:S --provisioned 1:1
	wait_for noted table '^created: table music$'
	wait_for noted version '^node a runs ddb '
	leader=$(ddb status --json | jq -r '.cluster.nodes | max_by(.leading).name')
	wait_for events 'any(.[]; .kind == "control")'
	kill -STOP "$(pid_of ddb-node "$leader")"
	wait_for noted away "^node $leader does not answer$"
	wait_for noted leader "^node [abc] leads .*partitions? .*in place of node $leader$"
	kill -CONT "$(pid_of ddb-node "$leader")"
	wait_for noted back "^node $leader answers again, after [0-9.]+ s$"

	seq 500 | sed 's/.*/{"k":"&"}/' >"$TEMP/items"
	timeout 10 ddb load music "$TEMP/items" 2>/dev/null || :
	wait_for noted limit '^table music: writes beyond 1 capacity unit a second are throttled$'
	ddb split music
	wait_for noted split '^table music: partition [0-9]+ was split; the new one is [0-9]+$'

	cluster_stop
	cluster_start
	wait_for noted control 'in epoch 2$'
	events 'map(.number) == [range(1; length + 1)] and (map(.time) | . == sort) and any(.[]; .kind == "split")'
	run -0 ddb events -n 1
	assert_output --regexp '^20[0-9T:-]+Z  [a-z]+ +[^ ].*$'
	run -0 ddb events --since 7d --json -n 2
	assert_equal "${#lines[@]}" 2
}

# bats test_tags=long
@test "events: those that follow are printed as they happen" {
	local pid code=0
	cluster_start
	ddb events --follow -n 1 >"$TEMP/out" 2>"$TEMP/err" 3>&- &
	pid=$!
	wait_for test -s "$TEMP/out"
	ddb create music --key k:S
	wait_for grep -q " table    created: table music, by $AWS_ACCESS_KEY_ID (root)$" "$TEMP/out"
	ddb drop music --yes
	wait_for grep -q " table    deleted: table music, by $AWS_ACCESS_KEY_ID (root)$" "$TEMP/out"
	kill -INT "$pid"
	wait "$pid" || code=$?
	assert_equal "$code" 130
	cut -c1-20 "$TEMP/out" | sort -c
}

@test "events: times that cannot be, and a cluster that is not there" {
	temp_dir
	run -2 ddb events --since lately
	assert_output --partial 'or 2h'
	run -2 ddb events --home "$TEMP"
	run -2 ddb events -n 0
	run -2 ddb events music
}
