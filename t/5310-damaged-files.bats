#!/usr/bin/env bats
# The files of a node are damaged or deleted.  A cluster with one replica shows that the node needs no other to heal.
load bash/helpers
load bash/damage
load bash/versions

ITEMS=300

fill_new_cluster() { # OPTION...
	expect_faults
	worn_disks
	cluster_start "$@"
	A=$DDB_HOME/node-a
	ddb create items --key id:N
	seq "$ITEMS" | sed "s/.*/{\"id\":&,\"value\":\"$(printf '%01000d' 0)\"}/" | ddb load items -
}

has_redundancy() {
	ls "$A"/wal/{000000000001.parity,identity-backup} "$A"/store/*.db-backup
}

redundant_files() {
	search_with find "$DDB_HOME"/node-* -name '*.parity' -o -name '*-backup'
}

fill() { # OPTION...
	fill_new_cluster "$@"
	wait_for has_redundancy
}

starts_with_all_items() {
	cluster_start
	assert_equal "$(ddb scan items --count)" "$ITEMS"
	refute compgen -G "$A/lost-*"
}

@test "level: parity and backups begin at level 10, also for older segments" {
	fill_new_cluster --replicas 1 --format-level 9
	cluster_stop
	starts_with_all_items
	cluster_stop
	assert_no_output redundant_files
	cluster_start
	wait_for ddb upgrade finish
	wait_for has_redundancy
}

# bats test_tags=long
@test "level: a cluster that began at level 1 rises to 10 with 16 MB of items" {
	old_cluster_file a
	cluster_start --replicas 1
	A=$DDB_HOME/node-a
	ddb bench -t more -n 20000 -s 1000 --load --batch -d 0
	wait_for grep -x 'format 10' "$DDB_HOME/cluster"
	wait_for compgen -G "$A/store/*.db-backup"
}

manifest() {
	ls "$A"/store/*.db
}

last_segment() { # with records
	grep -l wlR1 "$A"/wal/*.seg | tail -n 1
}

# bats test_tags=long
@test "level: below 10 a damaged log or manifest heals by a copy" {
	local harm file
	expect_death 'node-a exit 9'
	fill_new_cluster --format-level 1
	for harm in bad_sector flip_bit; do
		for file in manifest last_segment; do
			wait_for applied
			cluster_stop
			rm -rf "$A"/lost-* "$DDB_HOME"/log/*
			"$harm" "$("$file")" 0
			cluster_start
			wait_for ddb status
			wait_for applied
			compgen -G "$A/lost-*-store"
			assert_equal "$(grep -cE 'abandons incarnation|the manifest is damaged' "$DDB_HOME/log/node-a.log")" 1
		done
	done
	cluster_stop
	assert_equal "$(ddb-node --rows "$A" | jq -s 'map(select(.item.id.N)) | length')" "$ITEMS"
	assert_no_output redundant_files
}

@test "log: a bad sector and a flipped bit cost nothing" {
	fill --replicas 1
	cluster_stop
	bad_sector "$A/wal/000000000001.seg" 16384
	flip_bit "$A/wal/000000000001.seg" 50
	starts_with_all_items
	grep 'seg is damaged: a sector cannot be read; no record is lost' "$DDB_HOME/log/node-a.log"
}

# bats test_tags=long
@test "log: a damaged encrypted segment is replaced, and so is a prepared one" {
	temp_dir
	ddb encrypt new-key "$TEMP/key"
	fill --replicas 1 --encryption-key "$TEMP/key"
	wait_for test -e "$A/wal/000000000002.seg"
	cluster_stop
	bad_sector "$A/wal/000000000001.seg" 0 32768
	bad_sector "$A/wal/000000000002.seg" 0
	starts_with_all_items
	wait_for test ! -e "$A/wal/000000000001.seg"
	assert_no_output search_with find "$A/wal" -perm -1000
	cluster_stop
	ddb-wal verify "$A/wal"
	starts_with_all_items
}

has_repair_event() {
	ddb events | grep 'node a has repaired damage'
}

@test "log: damage beyond the parity costs nothing if the store has its entries" {
	fill --replicas 1
	cluster_stop
	starts_with_all_items # and applies the last entries
	cluster_stop
	bad_sector "$A/wal/000000000001.seg" 4096 200000
	starts_with_all_items
	grep 'its parity data is not enough' "$DDB_HOME/log/node-a.log"
	wait_for has_repair_event
}

# bats test_tags=long
@test "log: an old segment that cannot be opened, and any that cannot be synced, is replaced" {
	local harm file
	temp_dir
	ddb encrypt new-key "$TEMP/key"
	fill --replicas 1 --encryption-key "$TEMP/key"
	for harm in open:0 fdatasync:-2 fdatasync:-1; do
		cluster_stop
		starts_with_all_items
		wait_for test ! -e "$A/wal/new.tmp"
		cluster_stop
		segments=("$A"/wal/*.seg)
		file=${segments[${harm#*:}]}
		bad_call "$file" "${harm%:*}"
		starts_with_all_items
		grep "$file is damaged: it cannot be" "$DDB_HOME/log/node-a.log"
		wait_for test ! -k "$file"
	done
}

# bats test_tags=long
@test "log: a node whose last segment cannot be opened joins anew" {
	expect_death 'node-a exit 9'
	fill
	cluster_stop
	bad_call "$A/wal/000000000001.seg" open
	cluster_start
	wait_for grep -x 'incarnation 4' "$A/identity"
	wait_for ddb status
}

@test "manifest: a bad sector costs nothing" {
	fill --replicas 1
	cluster_stop
	bad_sector "$A"/store/*.db 8192
	starts_with_all_items
	grep 'is rebuilt from the backup' "$DDB_HOME/log/node-a.log"
	wait_for has_repair_event
}

@test "manifest: a scrub has a flipped bit mended without a restart" {
	fill --replicas 1
	cluster_stop
	cluster_start
	pid=$(pid_of ddb-node a)
	at=$(grep -abo '[0-9a-f]\{16\}\.run' "$A"/store/*.db | head -n 1)
	flip_bit "$A"/store/*.db "${at%%:*}"
	ddb-scrub run
	wait_for has_repair_event
	assert_equal "$(pid_of ddb-node a)" "$pid"
	add_item
	cluster_stop
	starts_with_all_items
	assert_equal "$(grep -c 'is rebuilt from the backup' "$DDB_HOME/log/node-a.log")" 1
}

has_restored() { # TIMES
	[ "$(grep -cE 'has restored ([1-9][0-9]*) of \1 such files' "$DDB_HOME/log/node-a.log")" -eq "$1" ]
}

add_item() {
	ITEMS=$((ITEMS + 1))
	wait_for ddb put items "{\"id\":$ITEMS}"
}

@test "deleted: no write is acknowledged before the log is back" {
	expect_death 'node-a exit 9'
	fill --replicas 1
	rm "$A"/wal/*.seg
	add_item
	assert_file_exist "$A/wal/000000000001.seg"
	kill -KILL "$(pid_of ddb-node a)"
	cluster_stop
	starts_with_all_items
}

# The node is paused, because it may make new files while rm runs.
remove_node() {
	local pid
	pid=$(pid_of ddb-node a)
	kill -STOP "$pid" && wait_for rm -r "$A" && kill -CONT "$pid"
}

replace_segment() {
	cp "$A/wal/000000000001.seg" "$A/copy" && mv "$A/copy" "$A/wal/000000000001.seg"
}

# bats test_tags=long
@test "deleted: an idle node restores any file or directory" {
	local times=0 harm
	expect_death 'node-a exit 9'
	fill --replicas 1
	cluster_stop
	cluster_start
	for harm in "rm $A/store/*.run" "rm $A/store/*.db*" "rm $A/identity" "mv $A/store $TEMP" replace_segment remove_node; do
		$harm
		wait_for has_restored $((++times))
		add_item
	done
	rm "$A"/store/*
	cluster_stop
	starts_with_all_items
}

# bats test_tags=long
@test "deleted: a truncated log is replaced" {
	fill --replicas 1
	truncate -s 0 "$A"/wal/*.seg
	wait_for test ! -e "$A/wal/000000000001.seg"
	add_item
	cluster_stop
	starts_with_all_items
}

@test "identity: a flipped bit and a bad sector cost nothing" {
	temp_dir
	ddb encrypt new-key "$TEMP/key"
	fill --replicas 1 --encryption-key "$TEMP/key"
	cp "$A/identity" "$TEMP/identity"
	for harm in flip_bit bad_sector; do
		cluster_stop
		"$harm" "$A/identity" $(($(wc -c <"$TEMP/identity") - 3)) # in the id of the key
		starts_with_all_items
		cmp "$A/identity" "$TEMP/identity"
	done
}

@test "identity: below level 10 the log mends it" {
	fill_new_cluster --replicas 1 --format-level 1
	cp "$A/identity" "$TEMP/identity"
	for harm in flip_bit:7 flip_bit:20 flip_bit:55 flip_bit:69 bad_sector:0; do # format, cluster, node, incarnation
		cluster_stop
		"${harm%:*}" "$A/identity" "${harm#*:}"
		starts_with_all_items
		cmp "$A/identity" "$TEMP/identity"
	done
}

refuses_identity() { # EDIT MESSAGE
	sed "$1" "$TEMP/identity" | tee "$TEMP/edited" >"$A/identity"
	run timeout 20 ddb-node --home "$DDB_HOME" --node a
	assert_failure
	assert_output --partial "$2"
	cmp "$A/identity" "$TEMP/edited"
}

@test "identity: neither backup nor log overrules another incarnation or a newer format" {
	fill --replicas 1
	cluster_stop
	cp "$A/identity" "$TEMP/identity"
	for _ in backup log; do
		refuses_identity 's/^incarnation 1$/incarnation 4/' 'belongs to another replica'
		refuses_identity 's/^format 1$/format 3/' 'format 3 is newer'
		rm -f "$A/wal/identity-backup"
	done
}

# bats test_tags=long
@test "manifest: if its backup is gone too, the runs are kept, and status names them" {
	fill
	cluster_stop
	rm "$A"/store/*.db-backup
	bad_sector "$A"/store/*.db 0
	cluster_start
	wait_for ddb status
	compgen -G "$A/lost-1-store/*.run"
	run -0 ddb status
	assert_output --regexp 'note: node-a has set [0-9.]+[KM] of old files aside'
	assert_equal "$(ddb scan items --count)" "$ITEMS"
}

# bats test_tags=long
@test "rescue: bad sectors in the survivor's log and manifest cost nothing" {
	fill
	wait_for applied
	cluster_stop
	rm -r "$DDB_HOME"/node-{b,c}
	bad_sector "$A/wal/000000000001.seg" 16384
	bad_sector "$A"/store/*.db 8192
	ddb rescue --yes
	starts_with_all_items
}

# bats test_tags=long
@test "deleted: a node that cannot restore all of its log gives up its incarnation" {
	expect_death 'node-a exit 9'
	fill
	mkdir "$A/wal/000000000001.seg.new"
	rm "$A/wal/000000000001.seg"
	wait_for grep -x 'incarnation 4' "$A/identity"
	assert_file_exist "$A/lost-log-identity"
	cluster_stop
	cluster_start
	assert_equal "$(ddb scan items --count)" "$ITEMS"
}
