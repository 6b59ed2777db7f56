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
	find "$DDB_HOME/archive" -name end | sort
}

@test "old keys: a snapshot and a prune leave nothing plain in a directory that cannot swap files" {
	local before
	cluster_start --replicas 1
	idle_table
	ddb-archive key
	export DDB_FAULT=repo.swap:EIO
	run -2 ddb-archive key --rewrite
	ddb-archive snapshot music
	wait_for is_pruned_to current
	is_sound
	before=$(snapshots)
	ddb-archive snapshot music
	ddb-archive snapshot --old-keys
	assert_equal "$(snapshots)" "$before"
	run -2 ddb-archive snapshot --old-keys music
}

# bats test_tags=long
@test "old keys: the agent frees a key in a bucket that ignores If-Match" {
	local old
	expect_faults
	bucket_start
	fake_does revives
	cluster_start --replicas 1
	bucket_use
	old=$(ddb-archive key | cut -d' ' -f2)
	ddb user create ann
	idle_table
	ddb-archive flush
	ddb-archive key
	run -2 ddb-archive key --rewrite
	ddb down
	age_keys
	is_pruned_to 'current old'
	cluster_start
	wait_for is_pruned_to 'current unused'
	ddb-archive key --remove "$old"
	is_sound
}
