#!/usr/bin/env bats
# What one ddb-node process is like.

load bash/helpers

node_pids() {
	pgrep -f "ddb-node --home $DDB_HOME "
}

# Format version and minimum reader version 99, and the checksum made right (ddb-wal(5)).
make_newer() { # SEGMENT
	python3 - "$1" <<-'E'
		import struct, sys, zlib
		with open(sys.argv[1], "r+b") as f:
		    h = bytearray(f.read(68))
		    h[8:16] = struct.pack("<II", 99, 99)
		    f.seek(0)
		    f.write(bytes(h) + struct.pack("<I", zlib.crc32(bytes(h))))
	E
}

# bats test_tags=long
@test "node: the loop and two helper threads, and no others, also under load" {
	cluster_start
	ddb bench -t threads -w a -n 100 -c 8 -d 1s --warmup 0s --json >"$TEMP/bench.json"
	[ "$(node_pids | wc -l)" -eq 3 ]
	for pid in $(node_pids); do
		assert_equal "$(find "/proc/$pid/task" -mindepth 1 -maxdepth 1 | wc -l)" 3
	done
	# All others are one loop, but the router's audit log has a thread that waits for the disk.
	for name in memds:1 autoadmin:1 router:2; do
		assert_equal "$(find "/proc/$(pgrep -f "ddb-${name%:*} --home $DDB_HOME ")/task" -mindepth 1 -maxdepth 1 | wc -l)" "${name#*:}"
	done
}

@test "node: an unknown name, and a directory in use, are refused" {
	cluster_start
	run ddb-node --home "$DDB_HOME" --node zebra
	assert_equal "$status" 2
	assert_output --partial "node zebra is not listed in the cluster file"
	run ddb-node --home "$DDB_HOME" --node a
	assert_equal "$status" 6
	assert_output --partial "another process uses this directory"
}

@test "node: a size of segments that the log cannot have is refused" {
	for size in 65M 10000000; do
		run -2 ddb-node --home "$TEMP" --node a --segment "$size"
		assert_output --partial "--segment"
	done
}

@test "node: a log of a newer version is refused, and nothing is touched" {
	cluster_start
	ddb down
	for segment in "$DDB_HOME"/node-a/wal/*.seg; do
		make_newer "$segment"
	done
	before=$(cat "$DDB_HOME"/node-a/wal/*.seg | sha256sum)
	run timeout 60 ddb-node --home "$DDB_HOME" --node a
	assert_failure
	assert_output --partial "format version 99"
	assert_equal "$(cat "$DDB_HOME"/node-a/wal/*.seg | sha256sum)" "$before"
	assert_file_exist "$DDB_HOME/node-a/identity"
}

@test "node: with few descriptors more tables than fit are served all the same, and too few are refused" {
	expect_death '.* exit 2'
	temp_dir
	run -2 bash -c "ulimit -n 100 && ddb up --home '$TEMP/none' --port 0"
	assert_output --partial 'the limit on open files is 100, but 128 are needed'
	ulimit -n 128                                    # for 12 stores
	cluster_start
	for table in one two three four five; do
		ddb create "$table" --key pk
		printf '{"pk":"%s"}\n' {1..20} | ddb load "$table"
	done
	for table in one two three four five; do
		assert_equal "$(ddb scan "$table" --count)" 20
	done
	run -1 grep -r 'Too many open files' "$DDB_HOME/log"
	assert_equal "$(cat "$DDB_HOME"/log/node-?.log | grep -c 'serves as incarnation')" 3
}

# bats test_tags=long
@test "node: --rows prints what a stopped node has stored, and changes nothing" {
	local store run
	temp_dir
	cluster_start
	ddb create items --key id:N
	seq 30 | sed 's/.*/{"id":&,"v":"GOODVALUE"}/' | ddb load items
	run -9 ddb-node --rows "$DDB_HOME/node-a/store"
	assert_output --partial 'locked'
	ddb down
	store=$DDB_HOME/node-a/store
	# What was written last may be in the log only; another start applies it.
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for stores_have_all
	ddb down
	ddb-node --rows "$store" >"$TEMP/rows"
	assert_equal "$(jq -r 'select(.item.v.S == "GOODVALUE") | .item.id.N' "$TEMP/rows" | sort -n)" "$(seq 30)"
	run=$(grep -l GOODVALUE "$store"/*.run | head -1)
	assert_equal "$(ddb-node --rows "$run" | jq -c 'select(.item.v.S == "GOODVALUE") | has("space")' | sort -u)" true
	sed -i s/GOODVALUE/BAD_VALUE/ "$run"
	run -9 ddb-node --rows "$run"
	assert_output --partial 'is damaged'
	assert_file_exist "$run"
}

flip() { # FILE BYTE
	local byte
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	printf "\\x$(printf %02x $((byte ^ 16)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# bats test_tags=long
@test "node: --check finds damaged files of a node that runs, and their keys" {
	local store run at
	temp_dir
	cluster_start --format-level 8 # its runs are not compressed, so the test can find a row in one
	ddb create items --key id:N
	seq 3000 | sed "s/.*/{\"id\":&,\"v\":\"GOODVALUE $(printf '%0100d' 0)\"}/" | ddb load items
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&-
	store=$DDB_HOME/node-a/store
	ddb-node --check "$store" >"$TEMP/good"
	assert_equal "$(jq -c '[.damaged, .keys]' "$TEMP/good" | sort -u)" '[[],[]]'
	run=$(grep -l GOODVALUE "$store"/*.run | head -1)
	at=$(grep -abo GOODVALUE "$run" | sed -n '300s/:.*//p') # well inside the first of four partitions
	flip "$run" "$at"
	run -1 ddb-node --check "$store"
	assert_equal "$(jq -r 'select(.damaged != []) | .file' <<<"$output")" "$run"
	run -1 ddb-node --check "$run"
	assert_equal "$(jq -r --argjson at "$at" '.damaged[] | .[0] <= $at and $at < .[1]' <<<"$output")" true
	assert_equal "$(jq '.keys | length' <<<"$output")" 1
	assert_equal "$(jq -r '.keys[0][0] < .keys[0][1]' <<<"$output")" true
	run -2 ddb-node --check "$TEMP/nothing"
}

@test "node: --rows leaves alone what is no store" {
	temp_dir
	mkdir "$TEMP/dir"
	echo 'my own text' >"$TEMP/dir/0123456789abcdef.txt"
	run -9 ddb-node --rows "$TEMP/dir/0123456789abcdef.txt"
	assert_output --partial 'or this file is not part of a store'
	run -9 ddb-node --rows "$TEMP/dir"
	assert_output --partial 'no store'
	assert_equal "$(ls "$TEMP/dir")" 0123456789abcdef.txt
	assert_equal "$(cat "$TEMP/dir/0123456789abcdef.txt")" 'my own text'
}

# Flips a bit so far into the last batch of node a's log (ddb-wal(5)).
damage_last_batch() { # OFFSET
	python3 - "$(grep -l wlR1 "$DDB_HOME"/node-a/wal/*.seg | tail -1)" "$1" <<-'END'
		import sys
		with open(sys.argv[1], "r+b") as f:
		    b = f.read()
		    at = max(i for i in range(0, len(b), 4096) if b[i:i + 4] == b"wlR1" and b[i + 5] == 1) + int(sys.argv[2])
		    f.seek(at)
		    f.write(bytes([b[at] ^ 1]))
	END
}

restart_for_status() { # COMMAND..., which runs while the cluster is down
	cluster_stop
	"$@"
	cluster_start
	wait_for ddb status
	run -0 ddb status
}

# bats test_tags=long
@test "node: status tells of a damaged last batch in the only replica's log" {
	local offset
	expect_faults
	cluster_start --replicas 1 --format-level 9 # from level 10 on, parity repairs the bit
	for offset in 0 72; do # the first header, and what follows it
		restart_for_status damage_last_batch "$offset"
		assert_output --partial 'note: node-a has cut a torn tail off its log'
	done
	restart_for_status true
	refute_output --partial 'torn tail'
}

# bats test_tags=long
@test "node: with three replicas status names the node whose tail was torn" {
	expect_faults
	cluster_start --format-level 9
	restart_for_status damage_last_batch 0
	assert_equal "$(grep -o 'node-. has cut a torn tail' <<<"$output")" 'node-a has cut a torn tail'
	ddb metrics | grep '^ddb_node_log_torn_tail.*node-a.* 1$'
}
