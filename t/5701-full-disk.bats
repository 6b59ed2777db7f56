#!/usr/bin/env bats
# A disk that fills up: the warnings before, the deletes that it still takes, and their space.
# shellcheck disable=SC2317 # wait_for calls the inner functions
load bash/helpers

# on_disk SIZE FUNCTION [ARGUMENT...]: runs it in a mount namespace, with the home on a disk of that size.  No process may die.
on_disk() {
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	temp_dir
	mkdir "$TEMP/small" "$TEMP/log"
	export DDB_HOME=$TEMP/small/home TEMP WAIT_SECONDS
	export -f "${2?}" inside describe_failure start start_host leave items delete_items is_rejected is_full overload fill has_event has_note has_trouble \
		all_find_it_full has_short_logs shrink_disk_of_c pid_of post_once wait_for refute has_output
	run unshare -m bash -ec 'inside "$@"' - "$@" 3>&-
	assert_success
	run -1 grep -h 'ended with code\|killed by signal' "$TEMP/log/ddb.log"
}

inside() {
	mount -t tmpfs -o "size=$1" none "$TEMP/small"
	mkdir "$DDB_HOME"
	ln -s "$TEMP/log" "$DDB_HOME/log"
	trap '[ $? -eq 0 ] || describe_failure "$BASH_COMMAND"; ddb down' EXIT
	"${@:2}"
}

# The disk disappears with the namespace.
describe_failure() { # COMMAND
	echo "last: $1"
	df -m "$DDB_HOME"
	du -sm "$DDB_HOME"/node-*/* || : # compaction may delete a file meanwhile
	ddb status || :
	tail -n 20 "$TEMP"/log/node-*.log || :
}

start() { # REPLICAS [encrypted]; at the format level $LEVEL, if that is set
	[ $# = 1 ] || ddb encrypt new-key "$TEMP/keys"
	ddb up -d --port 0 --no-throttle --replicas "$1" ${2:+--encryption-key "$TEMP/keys"} ${LEVEL:+--format-level "$LEVEL"}
}

start_host() { # NODES OPTION...
	ddb init --addr "127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1)).1" --zone a --port 0 "${@:2}"
	wait_for eval "ddb node list --json | jq -es 'length == $1 and all(.up)'"
}

leave() { # MB [DIR]: another file takes the rest of the disk
	local dir=${2:-$TEMP/small}
	touch "$dir/filler"
	local size=$(($(stat -c %s "$dir/filler") + $(stat -f -c '%a * %S' "$dir") - ($1 << 20)))
	truncate -s $size "$dir/filler"
	fallocate -l $size "$dir/filler"
}

items() { # MB BYTES: items of that size, which hardly compress
	head -c $(($1 * 3 << 18)) /dev/urandom | base64 -w "$2" | awk '{ print "{\"id\":\"" NR "\",\"v\":\"" $0 "\"}" }'
}

delete_items() { # those whose ids are on standard input
	ddb del notes --stdin=raw
}

# The request is sent once, because ddb would retry it until a timeout.
is_rejected() { # OPERATION BODY
	(eval "$(ddb env)" && DDB_PORT=$(<"$DDB_HOME/port") post_once "$@") | tee /dev/stderr |
		grep -q 'The disks are full.*Delete items or tables, or add disk space'
}

is_full() {
	is_rejected PutItem '{"TableName":"notes","Item":{"id":{"S":"probe"},"n":{"N":"0"}}}'
}

overload() { # BYTES: loads new items of that size until they are rejected
	items 1400 "$1" | sed "s/\"id\":\"/&$EPOCHSECONDS-/" | refute -4 ddb load notes --timeout 3s
}

# A full disk gets space back from logs and compactions.  This fills that, too, until no more is to come.
# A node looks at its disk only every 250 ms or so.  Just after a log has been trimmed, the log is short and the node still
# reports a full disk, although it will accept the next put.  So the reports count only if they are of the present free space.
fill() { # BYTES
	is_idle() { ddb metrics | awk '/^ddb_store_merging/ { n++; busy += $2 } END { exit busy || !n }'; }
	is_full_at_present() {
		local metrics
		metrics=$(ddb metrics) && awk -v free=$(($(stat -f -c '%a * %S' "$DDB_HOME"))) '
			/^ddb_node_disk_free_bytes/ { n++; differs += $2 != free }
			/^ddb_node_disk_full/ { differs += $2 == 0 }
			END { exit differs || !n }' <<<"$metrics"
	}
	overload "$1"
	wait_for -t 300 eval "all_find_it_full || overload $1; is_idle && has_short_logs && is_full_at_present"
}

has_event() {
	ddb events | grep "$1"
}

has_note() {
	has_output -G "note: $1" ddb status
}

all_find_it_full() {
	local nodes=("$DDB_HOME"/node-*/)
	[ "$(ddb metrics | grep -c '^ddb_node_disk_full{.*} [1-9]')" = ${#nodes[@]} ]
}

has_short_logs() {
	local sizes
	all_find_it_full && sizes=$(du -sm "$DDB_HOME"/node-*/wal) && awk '{ print } $1 > 40 { exit 1 }' <<<"$sizes"
}

has_trouble() {
	ddb status 2>&1 | grep "MB are left on the disk of $1"
}

warn_and_recover() {
	start 1
	ddb create notes --key id
	ddb backup notes
	refute has_note '.*disk space'
	leave 45
	wait_for has_note 'node-a is low on disk space: 4. MB are left for .*/node-a/store'
	wait_for has_note 'archive is low on disk space.*; see .ddb du'
	ddb doctor | grep -E '^fail +space +node-a is low'
	ddb status -q
	ddb status --json | jq -e '.processes[] | select(.name == "node-a") | (.disk_low | endswith("store")) and .disk_free_bytes > 4e7'
	[ "$(ddb metrics | grep -cE '^ddb_(node|archive)_disk_low.* 1$')" = 2 ]
	ddb put notes '{"id":"1"}'
	wait_for has_event 'node a is low on disk space'
	ddb down
	rm "$TEMP/small/filler"
	start 1
	wait_for has_event 'node a has enough disk space again'
	refute has_note '.*disk space'
}

@test "full disk: status, an event and a metric warn while writes still succeed" {
	on_disk 160m warn_and_recover
}

fill_one_directory() { # wal | store
	local dir=$DDB_HOME/node-a/$1
	start 1
	ddb create notes --key id
	ddb put notes '{"id":"1"}'
	ddb down
	mv "$dir" "$TEMP/moved"
	mkdir "$dir"
	mount -t tmpfs -o size=160m,mode=700 none "$dir"
	cp -a "$TEMP/moved/." "$dir"
	start 1
	leave 45 "$dir"
	wait_for has_note "node-a is low on disk space: .* for $dir;"
	leave 15 "$dir"
	wait_for is_full
	ddb del notes 1 --return
	rm "$dir/filler"
	wait_for ddb put notes '{"id":"2"}'
}

@test "full disk: the log has a file system of its own" {
	on_disk 1g fill_one_directory wal
}

@test "full disk: the store has a file system of its own" {
	on_disk 1g fill_one_directory store
}

# The floor is 128 MB, and a disk that was full needs 160 MB.  Node c is stopped while less than the floor is free.
miss_the_low_point() {
	local pid
	is_full_for() { grep 'the disk is full' "$TEMP/log/node-$1.log"; }
	start 3
	ddb create notes --key id
	pid=$(pid_of ddb-node c)
	kill -STOP "$pid"
	leave 100
	wait_for is_full_for a
	wait_for is_full_for b
	leave 150
	kill -CONT "$pid"
	wait_for all_find_it_full
	leave 300
	wait_for eval "ddb metrics | grep -c '^ddb_node_disk_full.* 0$' | grep -x 3"
}

@test "full disk: nodes that share a disk agree that it is full, also one that has not seen it below the floor" {
	on_disk 1g miss_the_low_point
}

delete_in_every_way() {
	local table
	key() { echo "\"Key\":{\"id\":{\"S\":\"$1\"},\"n\":{\"N\":\"0\"}}"; }
	op() { echo "{\"$1\":{\"TableName\":\"$2\",$(key "$3"),\"ConditionExpression\":\"attribute_exists(id)\"${4:-}}}"; }
	has_left() { [ "$(ddb scan notes "${@:2}" | jq -r .id)" = "$1" ]; }
	start 3
	for table in notes other; do
		ddb create $table --key id --sort n:N --local near=v --global far=v
		seq 9 | sed 's/.*/{"id":"&","n":0,"v":"x"}/' | ddb load $table
	done
	ddb put notes "{\"id\":\"8\",\"n\":0,\"v\":\"x\",\"until\":$((EPOCHSECONDS - 60))}"
	ddb tail notes --enable --once
	ddb recovery notes on
	leave 25
	wait_for eval "ddb metrics | grep -c '^ddb_node_disk_full.* 1$' | grep -x 3"
	wait_for is_full
	ddb del notes probe 0
	ddb del notes 1 0
	ddb del notes 2 0 --if 'attribute_exists(v)'
	ddb call BatchWriteItem "{\"RequestItems\":{\"notes\":[{\"DeleteRequest\":{$(key 3)}}]}}"
	ddb sql "DELETE FROM notes WHERE id = '4' AND n = 0"
	ddb call TransactWriteItems "{\"TransactItems\":[$(op Delete notes 5),$(op ConditionCheck other 1),$(op Delete other 2)]}"
	ddb call TransactWriteItems "{\"TransactItems\":[$(op Delete notes 6)]}"
	ddb call TransactWriteItems "{\"TransactItems\":[$(op Delete notes 7)],\"ClientRequestToken\":\"once\"}"
	is_rejected TransactWriteItems "{\"TransactItems\":[$(op Delete notes 9),$(op Update other 9 ',"UpdateExpression":"SET w = v"')]}"
	ddb ttl notes until
	wait_for has_left 9
	wait_for has_left 9 --index near
	wait_for has_left 9 --index far
	is_full
}

@test "full disk: deletes of every kind succeed, with indexes, a stream and recovery" {
	on_disk 300m delete_in_every_way
}

# In the end an item may take a 32nd more space than it did on the full disk.  The manifest is measured apart from the
# rows, because each purge adds to its SQLite log, up to about 4 MB.
fill_and_delete() { # REPLICAS BYTES [encrypted]
	local before live limit
	total_kb() { du -sck "$@" | tail -n 1 | cut -f 1; }
	rows_kb() { total_kb --exclude='*.db*' "$DDB_HOME"/node-*/store; }
	has_shrunk() { rows_kb | awk -v limit="$limit" '{ print $1 " KB, limit " limit; exit $1 > limit }'; }
	start "$1" "${@:3}"
	ddb create notes --key id
	fill "$2"
	is_full
	has_short_logs
	before=$(rows_kb)
	ddb scan notes --consistent --select id | jq -r .id | sort >"$TEMP/ids"
	sed -n '1~3p' "$TEMP/ids" | delete_items
	wait_for ddb put notes '{"id":"probe"}'
	ddb del notes probe
	ddb scan notes --consistent --select id | jq -r .id | sort | cmp - <(sed '1~3d' "$TEMP/ids")
	items 8 "$2" | sed 's/"id":"/&new-/' | ddb load notes
	live=$(ddb scan notes --consistent --select id | wc -l)
	limit=$((before * live * 33 / 32 / $(wc -l <"$TEMP/ids")))
	wait_for has_shrunk
	[ "$(total_kb "$DDB_HOME"/node-*/store/*.db*)" -le $((5 * 1024 * $1)) ]
}

# bats test_tags=long
@test "full disk: deletes of small items make room for puts, with one replica" {
	on_disk 160m fill_and_delete 1 1000
}

# bats test_tags=long
@test "full disk: deletes of small items make room for puts, with three replicas" {
	on_disk 600m fill_and_delete 3 2000
}

# bats test_tags=long
@test "full disk: deletes of large items make room for puts, with one replica" {
	on_disk 160m fill_and_delete 1 100000
}

# bats test_tags=long
@test "full disk: deletes of large items make room for puts, with three replicas" {
	on_disk 600m fill_and_delete 3 100000
}

# bats test_tags=long
@test "full disk: deletes of small items make room for puts, with encryption" {
	on_disk 160m fill_and_delete 1 1000 encrypted
}

# bats test_tags=long
@test "full disk: deletes of large items make room for puts, with encryption" {
	on_disk 600m fill_and_delete 3 100000 encrypted
}

# bats test_tags=long
@test "full disk: deletes of small items make room for puts, at format level 1" {
	LEVEL=1 on_disk 600m fill_and_delete 3 2000
}

size_by_the_disk() {
	start_host 4 --cores 64 --host-memory 128G --routers 1 --keep-unarchived 2G
	wait_for ddb status -q
	refute has_note '.*disk space'
	ddb config get -j stream-bytes | jq -e '.in_force == "300M"'
	ddb config get -j keep-unarchived | jq -e '.in_force == "2G"'
}

@test "full disk: a new host with many cores runs the nodes that its disk has room for" {
	on_disk 4800m size_by_the_disk
}

fill_many_nodes() { # NODES BYTES
	ids() { ddb scan notes --consistent --select id | jq -r .id | sort; }
	start_host "$1" --nodes "$1" --no-throttle
	ddb create notes --key id
	items 50 "$2" | sed 's/"id":"/&first-/' | ddb load notes
	ids >"$TEMP/acknowledged"
	leave 1400
	fill "$2"
	leave 300 # the floor is an eighth of the disk
	is_full
	ddb du | grep FULL
	ddb down
	rm -f "$DDB_HOME"/node-*/wal/new.tmp
	refute cp /dev/zero "$TEMP/small/rest"
	ddb up -d --port 0 --no-throttle 2>>"$TEMP/log/ddb.log"
	wait_for is_full
	ids | grep -v first- | delete_items
	wait_for -t 120 ddb put notes '{"id":"probe"}'
	ddb del notes probe
	ids | cmp - "$TEMP/acknowledged"
}

# bats test_tags=long
@test "full disk: a joined host with 20 nodes refuses puts, starts at the last byte, and recovers by deletes" {
	on_disk 3g fill_many_nodes 20 100000
}

shrink_disk_of_c() { # [encrypted]
	start 3 "$@"
	ddb create notes --key id
	ddb down
	mv "$DDB_HOME/node-c" "$TEMP/moved"
	mkdir "$DDB_HOME/node-c"
	mount -t tmpfs -o size=200m,mode=700 none "$DDB_HOME/node-c"
	cp -a "$TEMP/moved/." "$DDB_HOME/node-c"
	start 3
}

outgrow_one_disk() { # MB delete|grow [encrypted]
	shrink_disk_of_c "${@:3}"
	items "$1" 50000 | ddb load notes
	wait_for has_trouble 'node-c: .*has paused . of its replicas'
	ddb down
	start 3
	ddb put notes '{"id":"probe"}'
	wait_for has_trouble 'node-c: .*has paused . of its replicas'
	refute ddb node safe b
	ddb node safe b 2>&1 | grep 'the disk of c is full'
	ddb node safe c
	if [ "$2" = delete ]; then
		seq 500 $(($1 * 21)) | delete_items
	else
		has_stall() { ddb status 2>&1 | grep 'node c has made no progress for a minute .* waiting for free disk space on node c'; }
		wait_for -t 180 has_stall
		mount -o remount,size=1g "$DDB_HOME/node-c"
	fi
	wait_for -t 120 ddb status -q
	wait_for ddb node safe a
	ddb scrub run --limit-rate 1G
}

# bats test_tags=long
@test "full disk: one of three pauses its replicas, and catches up when the disk has grown" {
	on_disk 3g outgrow_one_disk 250 grow
}

# bats test_tags=long
@test "full disk: one of three recovers when items are deleted" {
	on_disk 3g outgrow_one_disk 250 delete
}

# bats test_tags=long
@test "full disk: one of three recovers when items are deleted, with encryption, and far behind" {
	on_disk 4g outgrow_one_disk 500 delete encrypted
}

delete_at_the_last_byte() {
	start 1
	ddb create notes --key id
	items 250 8000 | ddb load notes
	ddb down
	start 1
	refute cp /dev/zero "$TEMP/small/filler"
	wait_for is_full
	seq 30000 | delete_items
	wait_for ddb put notes '{"id":"1"}'
}

# bats test_tags=long
@test "full disk: the reserve serves deletes when another file has taken the last byte" {
	on_disk 800m delete_at_the_last_byte
}

# A node that stops early, or on a full disk, has prepared no segment.  The three reserves are smaller than three new ones.
start_at_the_last_byte() {
	local id
	start 3
	ddb create notes --key id
	seq 3 | sed 's/.*/{"id":"&"}/' | ddb load notes
	ddb down
	rm -f "$DDB_HOME"/node-?/wal/{000000000002.seg,new.tmp}
	refute cp /dev/zero "$TEMP/small/filler"
	for id in 1 2 3; do
		start 3 2>>"$TEMP/log/ddb.log"
		ddb del notes $id --if 'attribute_exists(id)'
		ddb down
	done
}

@test "full disk: nodes without a prepared segment start after another file has taken the last byte" {
	on_disk 240m start_at_the_last_byte
}

# The stream gets a copy of each deleted item, so these deletes free nothing.
delete_into_a_stream() {
	refill() { leave 50 && "$@"; } # the nodes give back their spare segments
	empty() {
		ddb scan notes --consistent --select id >"$TEMP/left" || return 1
		[ -s "$TEMP/left" ] || return 0
		jq -r .id "$TEMP/left" | delete_items
		return 1
	}
	start 3
	ddb create notes --key id
	items 100 300000 | ddb load notes
	ddb tail notes --enable --once
	wait_for refill has_short_logs
	wait_for refill is_full
	wait_for -t 120 empty
	wait_for refill has_trouble 'node-a: .* MB are changes of streams .* stream-bytes'
}

# bats test_tags=long
@test "full disk: deletes that write much wait for room, and end no node" {
	on_disk 800m delete_into_a_stream
}

delete_and_rest() {
	is_small() { [ "$(du -sm "$DDB_HOME/node-a/store" | cut -f1)" -le 10 ]; }
	start 1
	ddb create notes --key id
	items 80 8000 | ddb load notes
	seq 9500 | delete_items
	ddb down
	start 1
	refute is_small
	wait_for -t 120 is_small
}

# bats test_tags=long
@test "full disk: an idle node gives the space of deletes back before that, also after a restart" {
	on_disk 3g delete_and_rest
}
