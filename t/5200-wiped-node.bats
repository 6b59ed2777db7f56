#!/usr/bin/env bats
# A node that loses its disk, or part of it, while a cluster is under load: it must come back as somebody else, catch up,
# and nobody may miss anything.  The load and its judge are t/kill's.
load bash/helpers
load bash/load

# About 1 KB each, in a table of their own.
fill() { # ITEMS
	ddb bench --table filled --workload w --items "$1" --size 1000 --load --duration 0 --connections 16 >/dev/null 2>&1 3>&- 9>&-
}

snapshots_got() { # NODE
	ddb metrics 9>&- | grep '^ddb_node_snapshots_total{' | grep "\"node-$1\"" | grep '"got"' | sed 's/.* //'
}

# The others have given back log that a node has not seen.
collected() { # NODE...
	local n
	for n; do
		ddb metrics 9>&- | grep '^ddb_node_log_collected_bytes_total{' | grep "\"node-$n\"" | grep -qv ' 0$' || return 1
	done
}

states() { # NODE
	"$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$1.sock" 'node_status{}'
}

groups() { # NODE
	states "$1" | grep '^group_state{'
}

incarnation() { # NODE
	states "$1" | grep -o 'incarnation=[0-9]*' | head -1 | cut -d= -f2
}

# Every group of node a has NEW among its members and OLD no more, and the node has them all.
replaced() { # NODE OLD NEW
	local groups
	[ "$(incarnation "$1")" = "$3" ] || return 1
	groups=$(groups a) || return 1
	refute grep -v "member{replica=$3 " <<<"$groups" || return 1
	refute grep "member{replica=$2 " <<<"$groups" || return 1
	[ "$(groups "$1" | wc -l)" -eq "$(wc -l <<<"$groups")" ]
}

equal() {
	run "$DDB_ROOT/t/kill/converged" "$DDB_HOME" "$WAIT_SECONDS"
	[ "$status" -eq 0 ]
}

# A directory of a live node vanishes at once, and the node with it: by our hand, or because it has noticed.
wipe() { # node-NAME[/DIRECTORY]
	local node=${1%%/*} pid
	pid=$(pid_of ddb-node "${node#node-}")
	kill -STOP "$pid" # or it would restore the files
	mv "$DDB_HOME/$1" "$(mktemp -d -p "$DDB_HOME/..")"
	kill -9 "$pid" 2>/dev/null || :
}

kill_all() {
	# shellcheck disable=SC2046
	kill -9 "$(<"$DDB_HOME/ddb.pid")" $(pgrep -f -- "--home $DDB_HOME --ready-fd")
	wait_for nobody
}

again() {
	run -0 ddb up -d --home "$DDB_HOME" --port "$DDB_PORT" 3>&- 9>&-
}

# bats test_tags=long
@test "wiped: a node whose directory vanishes under load rejoins as another replica and catches up" {
	expect_faults
	cluster_start
	load_begin
	wipe node-b
	wait_for replaced b 2 4
	run -0 grep -c 'node-b was wiped' "$DDB_HOME/log/ddb.log"
	load_end
	equal
}

# bats test_tags=long
@test "wiped: a node whose log alone vanishes does the same" {
	expect_faults
	cluster_start
	load_begin
	wipe node-b/wal
	wait_for replaced b 2 4
	run -0 grep -c 'node-b was wiped' "$DDB_HOME/log/ddb.log"
	# And once more, with what the first time has left behind.
	wipe node-b/wal
	wait_for replaced b 4 5
	load_end
	equal
}

# bats test_tags=long
@test "wiped: a node whose stores alone vanish does the same" {
	expect_faults
	cluster_start
	load_begin
	wipe node-b/store
	# Its log may still hold everything; then it is the same replica as before, and has everything.
	wait_for incarnation b
	load_end
	equal
}

# bats test_tags=long
@test "wiped: a directory that vanishes between kill -9 of everything and ddb up" {
	expect_faults
	cluster_start
	load_begin
	kill_all
	rm -r "$DDB_HOME/node-b"
	again
	assert_line --partial 'node-b was wiped'
	wait_for replaced b 2 4
	load_end
	equal
}

# bats test_tags=long
@test "wiped: one node after the other, and what the first ones knew is still there" {
	expect_faults
	cluster_start
	load_begin
	wipe node-b
	wait_for replaced b 2 4
	equal_under_load 4
	wipe node-c
	wait_for replaced c 3 5
	equal_under_load 5
	wipe node-a
	wait_for replaced_in_b 1 6
	load_end
	equal
}

# Every replica of that incarnation has applied something.
equal_under_load() { # INCARNATION
	wait_for has_applied "$1"
}

has_applied() {
	local n
	for n in a b c; do
		differs "$1" incarnation $n || refute has_output -v 'applied=[1-9]' groups $n || return 1
	done
}

replaced_in_b() { # OLD NEW
	local groups
	groups=$(groups b) && [ "$(grep -c "member{replica=$2 " <<<"$groups")" -eq 5 ] && refute grep "member{replica=$1 " <<<"$groups"
}

@test "wiped: a node gets what is no longer in anybody's log as snapshots, under load" {
	expect_faults
	temp_dir
	little_log
	cluster_start
	fill 8000
	wait_for collected a c
	load_begin
	wipe node-b
	wait_for replaced b 2 4
	wait_for has_applied 4
	echo "snapshots: $(snapshots_got b)"
	[ "$(snapshots_got b)" -ge 4 ]
	load_end
	equal
}

# bats test_tags=long
@test "wiped: a node that stood still for too long gets snapshots, and stays who it is" {
	expect_faults
	temp_dir
	little_log
	cluster_start
	load_begin
	pid=$(pid_of ddb-node b)
	kill -STOP "$pid"
	fill 10000
	wait_for collected a c
	kill -CONT "$pid"
	load_end
	equal
	[ "$(incarnation b)" -eq 2 ]
	echo "snapshots: $(snapshots_got b)"
	[ "$(snapshots_got b)" -ge 1 ]
}

# --- damaged logs, found when the node starts again

# The file and the offset of a position in a node's log.
place_of() { # NODE POSITION
	python3 - "$DDB_HOME/node-$1/wal" "$2" <<-'END'
		import glob, struct, sys
		dir, position = sys.argv[1], int(sys.argv[2])
		best = None
		for name in glob.glob(dir + "/*.seg"):
		    with open(name, "rb") as f:
		        head = f.read(64)
		    first = struct.unpack_from("<Q", head, 48)[0]
		    if head[:7] == b"ddbwal1" and first <= position and (best is None or first > best[0]):
		        best = (first, name)
		print(best[1], 4096 + position - best[0])
	END
}

# The position, group and slot of the Nth last entry that a node's log proves synced.  Damage to a later one is a torn tail.
entry_at() { # NODE N
	local records file offset durable
	records=$(ddb-wal cat --json "$DDB_HOME/node-$1/wal" 2>/dev/null || :)
	read -r file offset < <(place_of "$1" "$(tail -n 1 <<<"$records" | jq .position)")
	durable=$(od -An -tu8 -N8 -j $((offset + 56)) "$file")
	jq -r --argjson durable "$durable" 'select(.kind == "entry" and .position < $durable) | "\(.position) \(.group) \(.slot)"' <<<"$records" |
		tail -n "$2" | head -1
}

# Flip a bit of the record at a position: of its header (20: the position it says) or of its body (80).
flip() { # NODE POSITION OFFSET
	local file offset
	read -r file offset < <(place_of "$1" "$2")
	rm -f "${file%.seg}.parity" # if it already covers this record, it would repair the damage
	python3 - "$file" "$offset" "$3" <<-'END'
		import sys
		record, offset = int(sys.argv[2]), int(sys.argv[3])
		with open(sys.argv[1], "r+b") as f:
		    f.seek(record)
		    assert f.read(4) != b"\0\0\0\0"
		    f.seek(record + offset)
		    byte = f.read(1)[0]
		    f.seek(-1, 1)
		    f.write(bytes([byte ^ 1]))
	END
}

# Entries stay unapplied for a while, so that what is damaged is not in the store already.
slow_apply() {
	export DDB_FAULT=store.commit:delay=500ms
}

# bats test_tags=long
@test "damaged: bodies of synced entries are fetched from the other replicas" {
	expect_faults
	slow_apply
	cluster_start
	unset DDB_FAULT
	load_begin --rate 1000
	wait_for rows_at_least 46
	kill_all
	for n in 20 40 60 80; do
		read -r position group slot < <(entry_at b $n)
		echo "damaged: slot $slot of group $group"
		flip b "$position" 80
	done
	run -1 ddb-wal verify "$DDB_HOME/node-b/wal"
	again
	run -0 grep -c 'are damaged; fetching them' "$DDB_HOME/log/node-b.log"
	load_end
	equal
	[ "$(incarnation b)" -eq 2 ]
}

# bats test_tags=long
@test "damaged: a record of which nobody knows what it was costs the node its identity, and nothing else" {
	expect_death 'node-[ab] exit 9'
	expect_faults
	slow_apply
	cluster_start
	unset DDB_FAULT
	load_begin --rate 1000
	wait_for rows_at_least 46
	kill_all
	read -r position group slot < <(entry_at b 30)
	flip b "$position" 20
	again
	wait_for replaced b 2 4
	run -0 grep -c 'has lost records' "$DDB_HOME/log/node-b.log"
	load_end
	equal
	most_are_lost
}

put_back() { # NAME...
	local name
	for name; do mv "$DDB_HOME/node-a/lost-1-$name" "$DDB_HOME/node-a/$name"; done
}

# The cluster has lost node b before.  Now its log and that of node a are damaged at once, and then that of a turns out to be whole.
most_are_lost() {
	local n rows
	rows=$(ddb scan kill --count)
	kill_all # after a clean stop no node would need that record
	cp -a "$DDB_HOME/node-a/wal" "$TEMP/whole"
	for n in a b; do
		read -r position group slot < <(entry_at $n 30)
		flip $n "$position" 20
	done
	run -4 ddb up -d --home "$DDB_HOME" --port "$DDB_PORT"
	assert_line --partial 'node-a, node-b: the log was damaged or wiped; with fewer than 2 of 3 nodes intact'
	assert_line --partial "copy $DDB_HOME before you do anything else"
	assert_equal "$(grep -c 'LOST NODES' <<<"$output")" 1
	# Nor does it begin to try again.
	run -4 ddb up --home "$DDB_HOME" --port "$DDB_PORT"
	assert_line --partial 'then read LOST NODES in ddb-up(1)'
	# As the manual says.
	put_back identity wal store
	# It is still damaged: no harm is done.
	run -4 ddb up -d --home "$DDB_HOME" --port "$DDB_PORT"
	put_back identity store
	mv "$TEMP/whole" "$DDB_HOME/node-a/wal"
	again
	assert_equal "$(ddb scan kill --count)" "$rows"
	wait_for replaced b 4 5
	equal
}

# bats test_tags=long
@test "damaged: the logs of two nodes at different places" {
	expect_faults
	slow_apply
	cluster_start
	unset DDB_FAULT
	load_begin --rate 1000
	wait_for rows_at_least 46
	kill_all
	# Different entries, far apart: every one of them is whole on two nodes.
	read -r position group slot < <(entry_at b 40)
	flip b "$position" 80
	read -r position group slot < <(entry_at c 120)
	flip c "$position" 80
	again
	load_end
	equal
	[ "$(incarnation b)" -eq 2 ]
	[ "$(incarnation c)" -eq 3 ]
}
