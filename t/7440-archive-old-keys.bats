#!/usr/bin/env bats
# Plain objects and old keys leave the archive without `key --rewrite`, also those of idle tables.
load bash/helpers
load bash/bucket

idle_table() {
	ddb create music --key id
	ddb put music '{"id":"1"}'
	ddb-archive push music
}

age_keys() {
	touch -d '1 hour ago' "$DDB_HOME/archive.key"
}

is_pruned_to() { # STATES, of the keys
	ddb-archive prune --keep-within 1ms
	[ "$(ddb-archive key --count --json | jq -r .state | xargs)" = "$1" ]
}

is_sound() {
	assert_equal "$(ddb-archive restore music --print --offline)" '{"id":{"S":"1"}}'
	ddb-archive verify
}

snapshots() {
	ddb-archive list music --snapshots --json
}

@test "old keys: a snapshot and a prune leave nothing plain" {
	local before
	cluster_start --replicas 1
	idle_table
	ddb-archive key
	ddb-archive snapshot music
	wait_for is_pruned_to current
	is_sound
	before=$(snapshots)
	ddb-archive snapshot music
	ddb-archive snapshot --old-keys
	assert_equal "$(snapshots)" "$before"
	run -2 ddb-archive snapshot --old-keys music
}

@test "old keys: a key leaves while a later old key is still needed, but not while a backup of an empty table is" {
	local backup
	cluster_start --replicas 1
	ddb-archive key
	ddb create empty --key id
	backup=$(ddb backup empty)
	idle_table
	ddb-archive key
	ddb-archive snapshot --old-keys
	ddb-archive key
	age_keys
	is_pruned_to 'current old old'
	is_pruned_to 'current old old'
	ddb backup --delete "$backup"
	wait_for is_pruned_to 'current old unused'
	sed -i 3d "$DDB_HOME/archive.key"
	is_sound
}

# bats test_tags=long
@test "old keys: the agent frees a key in a bucket" {
	local old
	expect_faults
	bucket_start
	cluster_start --replicas 1
	bucket_use
	old=$(ddb-archive key | cut -d' ' -f2)
	ddb user create ann
	idle_table
	ddb-archive flush
	ddb-archive key
	ddb down
	age_keys
	wait_for is_pruned_to 'current old'
	cluster_start
	wait_for is_pruned_to 'current unused'
	ddb-archive key --remove "$old"
	is_sound
}
