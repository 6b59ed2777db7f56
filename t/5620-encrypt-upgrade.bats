#!/usr/bin/env bats
# A home of commit 97854d98 is upgraded and encrypted.  The load and its judge are t/kill's.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/load
load bash/versions

setup() {
	need_release
	load_setup
	temp_dir
	ddb encrypt new-key "$TEMP/key"
}

contents() {
	find "$DDB_HOME" -type f ! -name ddb.pid -exec cksum {} + | sort
}

# bats test_tags=long
@test "a home of 97854d98 is upgraded, encrypted and rotated under load, and that version then refuses it" {
	expect_faults
	with "$OLD" cluster_start
	wait_for "$OLD/ddb" upgrade finish
	"$OLD/ddb" create notes --key id
	"$OLD/ddb" put notes '{"id":"old","text":"marked-value"}'
	cluster_stop
	with "$OLD" cluster_start
	load_begin --indexes
	run -1 ddb encrypt on --key-file "$TEMP/key"
	assert_output --partial 'ddb upgrade finish'
	ddb deploy --watch 0 "$NEW"
	run -1 ddb encrypt on --key-file "$TEMP/key"
	assert [ ! -e "$DDB_HOME/encryption" ]

	wait_for ddb upgrade finish
	ddb encrypt on --key-file "$TEMP/key"
	refute any_file_has -F -e marked-value -e aws_secret_access_key "$DDB_HOME"
	run -2 ddb deploy --watch 0 "$OLD"
	assert_output --partial 'cannot read encrypted files'
	ddb encrypt new-key "$TEMP/key"
	ddb encrypt rotate
	load_end
	cluster_stop

	contents >"$TEMP/before"
	run -2 "$OLD/ddb" up -d --port 0
	assert_output --partial 'made by a newer version'
	run -2 "$OLD/ddb-node" --node a
	contents | diff "$TEMP/before" -
	sed -i 2d "$TEMP/key"
	cluster_start
	assert_equal "$(ddb get notes old --consistent | jq -r .text)" marked-value
}

# bats test_tags=long
@test "a start with a key fails until the upgrade is finished, and leaves the way back" {
	with "$OLD" cluster_start --replicas 1
	cluster_stop
	run -1 ddb up -d --port 0 --encryption-key "$TEMP/key"
	assert_output --partial 'ddb upgrade finish'
	assert [ ! -e "$DDB_HOME/encryption" ]
	with "$OLD" cluster_start
}
