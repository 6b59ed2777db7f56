#!/usr/bin/env bats
# The log, the manifest and the identity of a node are damaged.  A cluster with one replica shows that the node needs no other to heal.
load bash/helpers
load bash/damage

ITEMS=300

fill() { # OPTION...
	expect_faults
	worn_disks
	cluster_start "$@"
	A=$DDB_HOME/node-a
	ddb create items --key id:N
	seq "$ITEMS" | sed "s/.*/{\"id\":&,\"value\":\"$(printf '%01000d' 0)\"}/" | ddb load items -
}

starts_with_all_items() {
	cluster_start
	assert_equal "$(ddb scan items --count)" "$ITEMS"
	refute compgen -G "$A/lost-*"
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
	assert_equal "$(find "$A/wal" -perm -1000)" ''
	cluster_stop
	ddb-wal verify "$A/wal"
	starts_with_all_items
}

@test "manifest: a bad sector costs nothing" {
	fill --replicas 1
	cluster_stop
	bad_sector "$A"/store/*.db 8192
	starts_with_all_items
	grep 'is made anew from that' "$DDB_HOME/log/node-a.log"
}
