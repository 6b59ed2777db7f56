#!/usr/bin/env bats
# A state of ddb sync goes from 72cd8ac3 to this version, and back.
# bats file_tags=long
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/versions
shared_cluster
load bash/sync_within

setup_file() {
	cluster_start --format-level 9 # the release reads the cluster file
}

@test "sync: a state of 72cd8ac3 has not watched its target, so the cut-over verifies" {
	need_release 72cd8ac3
	source_table
	with "$OLD" begin --enable --once
	ddb del "$TO" 1
	ddb del "$FROM" 2
	run -0 again --once
	assert_output --partial "run --repair to do that in advance"
	again --cut-over
	assert_same_items
	ddb del "$TO" 3
	with "$OLD" again --back --once
	assert_same_items
}

@test "sync: 72cd8ac3 cuts over with a state of this version, and the way back is ready at once" {
	need_release 72cd8ac3
	source_table
	begin --enable --once
	ddb del "$FROM" 1
	with "$OLD" again --cut-over
	ddb del "$TO" 2
	again --back --once
	assert_same_items
	status_is .ready
}
