#!/usr/bin/env bats
# Somebody who knows only `ddb --help` finds each of four troubles with the next command.
load bash/helpers

teardown() {
	[ -z "${LOAD:-}" ] || { kill "$LOAD" && wait "$LOAD"; } 2>/dev/null || :
	[ -z "${SMALL:-}" ] || { cluster_stop; umount -l "$SMALL"; }
	cluster_teardown
}

# Runs the one command whose summary has these words.
finds() { # WORDS REGEXP [OPTION...]
	ddb "$(ddb --help | awk -v words="$1" 'index($0, words) { print $1 }')" "${@:3}" >"$TEMP/found" || return 2
	cat "$TEMP/found"
	grep -qE "$2" "$TEMP/found"
}

keep_busy() { # OPTION...
	ddb bench --load --connections 4 --rate 300 --duration 10m "$@" >/dev/null 2>&1 3>&- &
	LOAD=$!
}

@test "on call: a slow disk" {
	expect_faults
	daemon_options ddb-node
	sed -i '2i case "$*" in *"--node b"*) export DDB_FAULT=wal.sync:delay=100ms ;; esac' "$TEMP/with-options/ddb-node"
	cluster_start
	keep_busy --items 20 --workload w --rate 20
	wait_for finds 'slow disk' '^slow disk: node b takes about [0-9]{2,3} ms' -n 1 --interval 1s
}

@test "on call: a wasteful scan and its caller, within 80 columns" {
	local table=orders-of-all-customers-in-all-the-years-since-the-shop-was-opened
	need script bsdutils
	cluster_start --replicas 1
	ddb create $table --key id:N
	seq -f '{"id":%g}' 4000 | ddb load $table -
	ddb scan $table >/dev/null
	refute finds 'wasteful scan' '^wasteful' -n 1 --interval 100ms
	(
		eval "$(ddb key create report --read $table)"
		wait_for ddb scan $table --filter 'id <= 4'
		ddb sql "SELECT * FROM \"$table\" WHERE absent = 1"
		ddb scan $table --filter 'id <= 4'
	)
	finds 'wasteful scan' '^wasteful Scan by user/report:' -n 1 --interval 100ms
	grep -E "^user/report +Scan +$table .* 0.1 %$" "$TEMP/found"
	run -0 ddb top -n 1 --interval 100ms --json
	assert_equal "$(jq -r 'select(.wasteful) | .caller, .operation' <<<"$output" | xargs)" 'user/report Scan user/report ExecuteStatement'
	run -0 script -qec 'stty cols 80; NO_COLOR=1 ddb top -n 1 --interval 100ms' /dev/null </dev/null
	assert_line --regexp '^user/report +Scan +orders-'
	assert [ "$(wc -L <<<"$output")" -le 80 ]
	grep "items/s of $table, and" "$TEMP/found"
	grep 'query an index' "$TEMP/found"
}

@test "on call: 80 columns keep long names apart" {
	local prefix=orders-of-all-customers-in-all-the-years-since-the-shop-was-opened-in-the end command
	need script bsdutils
	cluster_start --replicas 1
	for end in east west; do
		ddb create $prefix-$end --key id
		ddb put $prefix-$end "{\"id\": \"$prefix\"}"
	done
	for command in du hot 'top -n 1 --interval 100ms'; do
		run -0 script -qec "stty cols 80; NO_COLOR=1 ddb $command" /dev/null </dev/null
		assert_line --regexp 'orders[a-z-]*\.\.[a-z-]*east '
		assert_line --regexp 'orders[a-z-]*\.\.[a-z-]*west '
		assert [ "$(grep -vF "$DDB_HOME" <<<"$output" | wc -L)" -le 80 ]
	done
	assert_line --partial ' SYNC-P99 '
	assert_line --regexp '^a .* [0-9.]+[MGT] '
}

@test "on call: status leads to a table that is throttled" {
	THROTTLE=yes cluster_start --replicas 1
	ddb create carts --key k --provisioned 1:1
	keep_busy --table carts --items 1 -s 20000 --workload w
	wait_for finds 'load and callers' '^throttled: .* of carts; see `ddb limits`' -n 1 --interval 200ms
	ddb status | grep -F 'throttled (see `ddb top`)'
	ddb limits | grep carts
}

@test "on call: a node that hangs does not inflate the first rates" {
	local node
	expect_faults
	cluster_start
	while :; do post DescribeLimits '{}'; done >/dev/null 3>&- &
	LOAD=$!
	node=$(pid_of ddb-node c)
	counted() { ddb metrics | awk '/^ddb_requests_total/ { n += $NF } END { print n + 0 }'; }
	kill -STOP "$node"
	run ddb top -n 1 --interval 1s --json
	kill -CONT "$node"
	# A second cannot have had more requests than there ever were.
	jq -e --argjson all "$(counted)" 'select(.kind == "cluster").requests | . > 0 and . <= $all' <<<"$output"
}

@test "on call: a hot key" {
	cluster_start --replicas 1
	keep_busy --table carts --items 1 --workload c
	wait_for finds 'hot key' '^carts +\{.*\} .* 100 %$'
	wait_for finds 'load and callers' '^hot key: .* 100 % .* carts; see `ddb hot`' -n 1 --interval 200ms
	grep 'cache its reads' "$TEMP/found"
	wait_for finds 'hot key' 'cache its reads'
}

@test "on call: a partition key that is hot by queries, of a table and of its indexes" {
	cluster_start --replicas 1
	ddb create posts --key topic:S --sort at:N --global by-author=author --local by-votes=votes:N
	ddb put posts '{"topic": "cats", "at": 1, "author": "ann", "votes": 3}'
	ddb query posts cats --reverse
	ddb query posts dogs --index by-votes
	ddb sql "SELECT * FROM posts WHERE topic = 'fish' AND \"at\" > 5"
	ddb query posts ann --index by-author
	run -0 jq -c 'select(.key and .reads > 0) | [.table, .key]' <(ddb hot --json)
	assert_line '["posts",{"topic":"cats"}]'
	assert_line '["posts",{"topic":"dogs"}]'
	assert_line '["posts",{"topic":"fish"}]'
	assert_line '["posts/by-author",{"author":"ann"}]'
}

@test "on call: a disk that fills, to the last byte" {
	need_root
	temp_dir
	mkdir "$TEMP/small"
	mount -t tmpfs -o size=200m none "$TEMP/small" || skip "needs to mount a tmpfs"
	SMALL=$TEMP/small
	DDB_HOME_WANTED=$SMALL/home cluster_start --replicas 1
	fallocate -l 120M "$DDB_HOME/dump.tar"
	finds 'fills the disk' 'of 200M free: LOW$'
	assert_regex "$(sed -n 3p "$TEMP/found")" '^foreign +120M '
	grep -F "$DDB_HOME/dump.tar" "$TEMP/found"
	wait_for finds 'load and callers' '^filling disk: node a .*`ddb du`' -n 1 --interval 100ms
	refute cp /dev/zero "$SMALL/filler"
	finds 'fills the disk' 'free: FULL$'
	grep -E '^outside +[3-7][0-9]M ' "$TEMP/found"
}
