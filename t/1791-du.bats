#!/usr/bin/env bats
# ddb du: what fills the disks.
load bash/helpers
load bash/homes

teardown() {
	[ -z "${NET:-}" ] || homes_down
	cluster_teardown
}

megabytes() { # KIND
	ddb du --json 2>/dev/null | jq -s --arg kind "$1" 'map(select(.kind == $kind).bytes) | (add // 0) / 1048576 | floor'
}

has() { # KIND LEAST MOST
	local mb
	mb=$(megabytes "$1")
	echo "$1: $mb MB"
	((mb >= $2 && mb <= $3))
}

adds_up() { # DIR...
	local bytes
	bytes=$(du -scB1 "$@" | tail -n 1 | cut -f 1)
	assert_equal "$(ddb du --json | jq -sc '[map(select(.kind == "total").bytes),
		map(select(.kind | IN("total", "outside", "free") | not).bytes)] | map(add)')" "[$bytes,$bytes]"
}

plant() { # MEGABYTES PATH
	mkdir -p "$(dirname "$2")"
	head -c "$1M" /dev/urandom >"$2"
}

fill() { # MEGABYTES
	head -c "$(($1 * 768))K" /dev/urandom | base64 -w 4096 | awk '{ print "{\"k\":" NR ",\"v\":\"" $0 "\"}" }' | ddb load music -
}

@test "du: in a stopped home each file has its kind, and the kinds add up to what du(1) says" {
	cluster_start --replicas 1
	ddb down
	cd "$DDB_HOME"
	plant 3 $'core\e\xff'
	plant 2 node-a/store/dump.tar
	plant 1 node-a.tar
	plant 2 node-a/wal/new.tmp
	plant 2 node-a/lost-1-store/0000000000000001.run
	ln node-a/lost-1-store/0000000000000001.run node-a/store/0000000000000001.run.damaged
	plant 1 node-gone/store/0000000000000001.run
	plant 4 log/router.log.1
	plant 2 archive/c/t/1/g/1/snap/1/0
	plant 1 archive/c/t/1/g/1/log/1
	truncate -s 1G sparse
	ln -s .. loop
	has foreign 6 6
	has set-aside 3 3
	has text-logs 4 4
	has snapshots 2 2
	has archive 1 1
	has state 0 0
	adds_up .
	run -0 ddb du
	assert_line "largest of foreign: $DDB_HOME/core??, 3.0M"
	assert_line --partial 'no response from node a'
	assert [ "$(grep -E '^[a-z-]+ +[0-9]' <<<"$output" | wc -L)" -le 80 ]

	mv node-a/wal archive "$TEMP"
	ln -s "$TEMP/wal" node-a/wal
	echo "archive dir:$TEMP/archive" >>cluster
	adds_up . "$TEMP/wal" "$TEMP/archive"
	mkdir -p "$(printf 'deep/%.0s' {1..40})"
	run -3 ddb du
	assert_line --partial 'unreadable files are counted in the row `outside`'
	run -2 ddb du music
	run -2 ddb du --home "$TEMP/wal"
}

@test "du: a running node tells tables, streams and obsolete items apart" {
	cluster_start --replicas 1
	has log 0 0
	has preallocated 7 24
	ddb create music --key k:N
	ddb call UpdateTable '{"TableName":"music","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_IMAGE"}}'
	for _ in 1 2; do
		fill 4
		wait_for stores_are_idle
		ddb down
		cluster_start
	done
	has tables 3 5
	has streams 9 15                                 # the second changes have the old items, too
	has obsolete 3 5
	run -0 ddb du
	assert_line --regexp '^preallocated .* fixed overhead'
	ddb config set stream-bytes 1M
	ddb down
	cluster_start
	wait_for has streams 0 2
}

@test "du: the log says for whom it is kept, and tables count their replicas" {
	expect_faults
	cluster_start
	ddb create music --key k:N --global by-n=n:N
	node=$(pid_of ddb-node c)
	kill -STOP "$node"
	fill 10 || { kill -CONT "$node" && false; }
	run ddb du
	kill -CONT "$node"
	assert_success
	assert_line --regexp '^lagging +[0-9.]+M '
	assert_line --partial 'no response from node c'
	lists() { ddb du | grep -E '^music +- +2560 +10M +30M$'; }
	wait_for lists
	ddb du | grep -E '^music +by-n +0 '
	post TransactWriteItems '{"ClientRequestToken":"t","TransactItems":[{"Delete":{"TableName":"music","Key":{"k":{"N":"1"}}}}]}'
	ddb du | grep '#ledger has recent transactions'
	wait_for has lagging 0 0
}

@test "du: a broken archive holds the log" {
	cluster_start --replicas 1
	ddb create music --key k:N
	ddb recovery music on
	wait_for break_archive
	fill 10
	wait_for has unarchived 7 10
}

# bats test_tags=long
@test "du: any host shows all hosts, and names one that is down" {
	temp_dir
	choose_net
	token=$(enrol a init --name a)
	enrol b join "$token" --name b
	enrol c join "$token" --name c
	plant 2 "$TEMP/b/core"
	run -0 --separate-stderr at c du --json
	assert_equal "$(jq -r 'select(.kind == "total").host' <<<"$output" | xargs)" 'c a b'
	assert_equal "$(jq -r 'select(.kind == "foreign") | .host, .bytes, .largest' <<<"$output" | xargs)" "b 2097152 $TEMP/b/core"
	at b down
	run -3 at c du
	assert_line --regexp 'node b does not respond.*run `ddb du` on b$'
	run -0 at b du
	assert_equal "$(grep -c '^total' <<<"$output")" 3
}
