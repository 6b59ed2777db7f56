#!/usr/bin/env bats
# ddb top: what a cluster does at this moment.
load bash/helpers
shared_cluster

# Reports of ddb top while somebody puts items into a table, and tries one of them again under a condition.
busy() { # TABLE OPTION...
	local table=$1 top
	shift
	ddb top "$@" >"$BATS_TEST_TMPDIR/out" 3>&- &
	top=$!
	while kill -0 "$top" 2>/dev/null; do
		ddb put "$table" '{"k":"a"}'
		ddb put "$table" '{"k":"a"}' --if 'attribute_not_exists(k)' 2>/dev/null || :
	done
	wait "$top"
	cat "$BATS_TEST_TMPDIR/out"
}

# bats test_tags=long
@test "top: busy tables, their partitions, and nodes, as JSON" {
	ddb create music --key k:S
	ddb create idle --key k:S
	run -0 busy music -n 2 --interval 3s --json
	run -0 jq -es 'def of(k): map(select(.kind == k));
		(map(.time) | unique | length) == 2 and
		(of("cluster") | length == 2 and all(.[]; .requests > 0 and .p99_ms > 0)) and
		(of("table") | map(select(.table == "music")) | length == 2 and all(.[]; .requests > .refused and .refused > 0 and .failed == 0 and .mean_ms > 0)) and
		(of("table") | all(.[]; .table != "idle")) and
		(of("partition") | any(.[]; .table == "music" and .writes > 0 and .heat >= 0)) and
		(of("node") | length == 6 and all(.[]; .up and .free_bytes > 0 and .pressure >= 0 and .loop >= 0 and .syncs >= 0) and
			any(.[]; .leads > 0 and .requests > 0 and .pressure > 0))' <<<"$output"
}

# bats test_tags=long
@test "top: tables for people, one report after the other" {
	ddb create words --key k:S
	run -0 busy words -n 2 --interval 2s
	assert_equal "$(grep -cE '^[0-9T:-]+Z  [0-9.]+ requests/s, p99 [0-9.]+ ms, 0 throttled, 0 failed$' <<<"$output")" 2
	assert_line --regexp '^TABLE +REQUESTS +MEAN +REFUSED +THROTTLED +FAILED +RCU +WCU$'
	assert_line --regexp '^words +[0-9.]+ +[0-9.]+ ms +[0-9.]+ +0 +0 +0 +[0-9.]+$'
	assert_line --regexp '^OPERATION +REQUESTS +P50 +P99 +REFUSED +FAILED$'
	assert_line --regexp '^PutItem +[0-9.]+ +[0-9.]+ ms +[0-9.]+ ms +[0-9.]+ +0$'
	assert_line --regexp "^root/$AWS_ACCESS_KEY_ID +PutItem +words +[0-9.]+ +[0-9.]+ +-\$"
	assert_line --regexp '^PARTITION OF +NUMBER +READS +WRITES +HEAT$'
	assert_line --regexp '^NODE +ZONE +LEADS +REQUESTS +REFUSED +SYNC +BEHIND +FREE +CPU +PRESSURE$'
	assert_line --regexp '^a +zone-a .* % +[0-9]+ %$'
	assert [ "$(grep -E '^(NODE|[abc]) ' <<<"$output" | wc -L)" -le 80 ]
	refute_output --partial $'\e'
}

# bats test_tags=long
@test "top: a node that does not answer is away" {
	local home=$BATS_TEST_TMPDIR/home
	mkdir "$home"
	ln -s "$DDB_HOME"/* "$home"
	rm "$home/cluster"
	{
		cat "$DDB_HOME/cluster"
		echo 'node 9 x zone zone-a addr unix:run/nobody.sock incarnation 9'
	} >"$home/cluster"
	run -0 ddb top -n 1 --interval 100ms --home "$home"
	assert_line 'no answer from node-x'
	assert_line --regexp '^x +zone-a +away *$'
	run -0 ddb top -n 1 --interval 100ms --home "$home" --json
	assert_equal "$(jq -c 'select(.node == "x") | del(.time)' <<<"$output")" '{"kind":"node","node":"x","zone":"zone-a","up":false}'
}

connections() { # PID
	find "/proc/$1/fd" -lname 'socket:*' -printf '%l\n' | sort
}

has_reports() { # N
	[ "$(jq -s 'map(select(.kind == "cluster")) | length' "$BATS_TEST_TMPDIR/out")" -ge "$1" ]
}

last_says() { # NODE true|false
	jq -es --arg node "$1" --argjson up "$2" 'map(select(.node == $node)) | last.up == $up' "$BATS_TEST_TMPDIR/out" >/dev/null
}

# bats test_tags=long
@test "top: connections stay open between two looks, and a node that was started again is seen again" {
	local top before node
	expect_faults
	own_cluster
	ddb top --interval 200ms --json >"$BATS_TEST_TMPDIR/out" 3>&- &
	top=$!
	wait_for has_reports 1
	before=$(connections "$top")
	[ "$(wc -l <<<"$before")" -ge 7 ]
	wait_for has_reports 4
	assert_equal "$(connections "$top")" "$before"
	node=$(pid_of ddb-node b)
	kill -STOP "$node"
	wait_for last_says b false
	kill -KILL "$node"
	wait_for last_says b true
	kill "$top"
	wait "$top" || :
}

all_listen() { # FILE LINES
	[ "$(grep -c ready "$1")" = "$2" ]
}

# bats test_tags=long
@test "top: of a thousand nodes none is away, though fewer files may be open" {
	local home=$TEMP/crowd crowd i
	mkdir -p "$home/run"
	ln -s "$DDB_HOME"/run/* "$home/run"
	{
		sed '/^node/d' "$DDB_HOME/cluster"
		for ((i = 1; i <= 1000; i++)); do
			echo "node $i n$i zone zone-a addr unix:run/n$i.sock incarnation $i"
		done
	} >"$home/cluster"
	"$DDB_ROOT/build/rel/t/tools/crowd" "$home" >"$home/listen" 3>&- &
	crowd=$!
	wait_for all_listen "$home/listen" 20
	ulimit -Sn 200
	run -0 --separate-stderr ddb top -n 1 --interval 100ms --home "$home" --json
	kill "$crowd"
	assert_equal "$(jq -c 'select(.kind == "node") | .up' <<<"$output" | sort | uniq -c | xargs)" '1000 true'
}

# What a terminal gets from ddb top until somebody presses a key.
pressed() { # KEY
	local out=$BATS_TEST_TMPDIR/screen
	: >"$out"
	{
		wait_for grep -q '^NODE' "$out"
		printf '%b' "$1"
		wait_for grep -q '1049l' "$out"
	} | script -qefc 'ddb top --interval 200ms' "$out" >/dev/null
}

@test "top: on a terminal it has a screen of its own, and leaves it at q and at Ctrl-C" {
	need script bsdutils
	for key in q '\x03'; do
		run -0 pressed "$key"
		run -0 sed 1d "$BATS_TEST_TMPDIR/screen"                 # without what script says itself
		assert_output --partial $'\e[H'
		assert_equal "$(grep -oa $'\e\\[?1049[hl]' "$BATS_TEST_TMPDIR/screen" | tr -d '\033\n')" '[?1049h[?1049l'
	done
}

@test "top: a signal ends it, and the terminal is as before" {
	need script bsdutils
	local out=$BATS_TEST_TMPDIR/screen code=0
	: >"$out"
	script -qefc 'echo $$ >"$BATS_TEST_TMPDIR/pid"; exec ddb top --interval 200ms' "$out" >/dev/null </dev/null 3>&- &
	wait_for grep -q '^NODE' "$out"
	kill -TERM "$(<"$BATS_TEST_TMPDIR/pid")"
	wait $! || code=$?
	assert_equal "$code" 143
	assert_file_contains "$out" '1049l'
}

@test "top: without a cluster, and with options that cannot be" {
	run -2 ddb top --home "$BATS_TEST_TMPDIR"
	run -2 ddb top --interval 1ms
	run -2 ddb top -n 0
	run -2 ddb top music
}
