#!/usr/bin/env bats
# Restores from a distant bucket: what the API's requests cost, and objects that cannot be read or are replaced meanwhile.
load bash/helpers
load bash/bucket

DATA='/g/[0-9a-f]+/(log|snap)/'

begin() {
	bucket_start
	cluster_start --replicas 1
	bucket_use
	ddb create tab --key id --sort n:N
}

window() { # NAME
	ddb call DescribeContinuousBackups '{"TableName":"tab"}' | jq -e ".ContinuousBackupsDescription.PointInTimeRecoveryDescription.$1"
}

has_items() { # TABLE NUMBER
	[ "$(ddb scan "$1" | wc -l)" -eq "$2" ]
}

@test "window: it is described, and a restore is accepted, without reading a snapshot or a segment" {
	local time restore
	begin
	ddb put tab '{"id":"a","n":1}'
	ddb recovery tab on
	ddb-archive push tab
	bucket_set hold "^GET .*$DATA"
	bucket_set delay 200
	bucket_forget
	time=$(window LatestRestorableDateTime)
	restore=$(jq -cn --argjson time "$time" '{SourceTableName: "tab", TargetTableName: "copy", RestoreDateTime: $time}')
	assert_equal "$(bucket_count "$DATA|/t/")" 0
	ddb call RestoreTableToPointInTime "$restore"
	bucket_set hold
	bucket_set delay
	wait_for has_items copy 1
}

@test "restore: an object in a cold storage class is named" {
	begin
	ddb-archive push tab
	ddb put tab '{"id":"a","n":1}'
	ddb-archive push tab
	fake_is 'cold /log/'
	run -5 ddb-archive restore tab --as copy --offline
	assert_output --regexp '/log/[0-9a-f-]+: '
	wait_for has_output -x tab ddb tables
	refute ddb scan copy
}

# bats test_tags=long
@test "restore: it goes on if prune merges the segments that it is about to read" {
	local n restore
	begin
	ddb-archive push tab
	for n in {1..80}; do # more than a reader fetches at first
		ddb put tab "{\"id\":\"a\",\"n\":$n}"
		ddb-archive push tab
	done
	bucket_forget
	bucket_set hold "^GET .*$DATA"
	ddb-archive restore tab --print --offline >"$TEMP/items" 3>&- &
	restore=$!
	wait_for bucket_saw "^GET .*$DATA"
	kill -STOP "$restore"
	bucket_set hold
	ddb-archive prune
	[ "$(ddb-archive list tab --segments | wc -l)" -lt 20 ]
	bucket_forget
	kill -CONT "$restore"
	wait "$restore"
	bucket_saw 'commit'
	assert_equal "$(jq -r .n.N "$TEMP/items" | sort -n | xargs)" "$(echo {1..80})"
}
