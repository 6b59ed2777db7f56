#!/usr/bin/env bats
# ddb-trigger while its cluster fails, splits, or drops changes.
load bash/helpers
load bash/trigger

export OWN_CLUSTER=yes

# bats test_tags=long
@test "trigger: 100,000 changes through splits, killed nodes, a killed trigger and a handler that fails one call in ten" {
	write() { seq 2000 | sed "s/.*/{\"id\":\"&\",\"v\":$1}/" | ddb load "$T"; }
	expect_faults
	cluster_start
	with_stream
	mkdir calls
	cat >handle <<-'END'
		#!/bin/bash
		echo >>count
		(($(stat -c %s count) % 10 != 0)) || exit 1
		cat >"part.$$"
		mv "part.$$" "calls/$EPOCHREALTIME.$$"
	END
	chmod +x handle
	options=(--batch-size 500 --parallelization-factor 2 -- ./handle)
	trigger_start "${options[@]}"
	for round in $(seq 50); do
		wait_for write "$round"
		case $round in
		5 | 20 | 35) wait_for ddb split "$T" --at "$round" --no-wait ;;
		12) kill -KILL "$(pid_of ddb-node a)" ;;
		30) kill -KILL "$(pid_of ddb-node b)" ;;
		8 | 21 | 31 | 42) trigger_ends KILL 137 && trigger_start "${options[@]}" ;;
		esac
	done
	trigger_ends KILL 137
	once "${options[@]}" 2>>err
	ddb tail "$T" --from start --once >records
	[ "$(wc -l <records)" -ge 100000 ]
	[ "$(grep -c ' done$' checkpoint)" -ge 3 ]
	run -1 grep LOST err
	[ "$(grep -c 'exited with status 1' err)" -ge 10 ]
	run -0 python3 "$DDB_ROOT/t/tools/trigger-order.py" records calls/*
	echo "# $output" >&3
}

# bats test_tags=long
@test "trigger: it goes on when the cluster is back, and when its iterators have expired" {
	expect_faults
	own_clocks
	cluster_start
	with_stream
	trigger_start -- cat
	clock_set all +16m
	put 1
	wait_for has_delivered 1
	refute grep -q Expired err
	ddb down
	wait_for grep -q 'trying again' err
	run -4 once --checkpoint other -- cat
	ddb up -d --port "$DDB_PORT" 3>&-
	put 2
	wait_for has_delivered 2
	trigger_ends TERM 0
	assert_equal "$(ids <out)" 1,2
	clock_set all +25h
	run -8 once -- cat
	assert_output --partial 'may be LOST: the checkpoint is older than the 24 hours'
}

# bats test_tags=long
@test "trigger: it says that changes were trimmed, and goes on with the oldest" {
	is_trimmed() { refute has_output -F '"S":"lost"' ddb tail "$T" --from start --once; }
	daemon_options ddb-node --lease 10s --stream-bytes 1M
	daemon_options ddb-autoadmin --table-wait 8s --one-partition
	cluster_start
	with_stream
	put first
	once -- cat
	put lost
	for i in $(seq 20); do printf '{"id":"%s","text":"%0100000d"}\n' "$i" 0; done | ddb load "$T"
	wait_for is_trimmed
	put last
	rc=0
	once -- cat >out 2>err || rc=$?
	assert_equal "$rc" 8
	grep -q 'may be LOST: the next records are no longer in the stream' err
	has_delivered last
}

# bats test_tags=long
@test "trigger: each key of a server that isolates has its own checkpoint, and that of another is refused" {
	local key
	cluster_start --isolate --replicas 1
	for key in first second; do
		export AWS_ACCESS_KEY_ID=$key
		with_stream
		put "$key"
		run -0 --separate-stderr ddb-trigger "$T" --starting-position TRIM_HORIZON --once -- cat
		assert_equal "$(ids <<<"$output")" "$key"
	done
	export AWS_ACCESS_KEY_ID=first
	run -0 ddb-trigger "$T" --starting-position TRIM_HORIZON --once -- cat
	assert_output --regexp '^[^{]*resuming from [^{]*TRIM_HORIZON applies only if you delete that file$'
	once -- true
	cp checkpoint before
	AWS_ACCESS_KEY_ID=second run -2 once -- cat
	assert_output --partial 'If it belongs to another server, region or access key, give another --checkpoint'
	cmp checkpoint before
}

# bats test_tags=long
@test "trigger: with the default checkpoint it starts anew when the server has been replaced by an empty one" {
	local id
	cluster_start --any-key --replicas 1
	export AWS_ACCESS_KEY_ID=mine
	for id in 1 2; do
		with_stream
		put "$id"
		ddb-trigger "$T" --starting-position TRIM_HORIZON --once -- cat >>out 2>>err
		[ "$id" = 1 ] || break
		ddb down
		rm -r "$DDB_HOME"
		ddb up -d --any-key --replicas 1 --port "$DDB_PORT" 3>&-
	done
	assert_equal "$(ids <out)" 1,2
	grep 'no longer has the stream .*starting over' err
	run -1 grep LOST err
}
