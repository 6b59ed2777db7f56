#!/usr/bin/env bats
# ddb sync keeps itself ready for a short and safe cut-over: limits, the owner of a target, others' writes, checks, idle shards.
load bash/helpers
load bash/keys
shared_cluster
load bash/sync_within

allow_all_but() { # ACTION [TABLE]
	jq -n --arg action "dynamodb:$1" --arg table "arn:aws:dynamodb:*:*:table/${2:-*}" '{Version: "2012-10-17", Statement: [
		{Effect: "Allow", Action: "dynamodb:*", Resource: "*"}, {Effect: "Deny", Action: $action, Resource: $table}]}' >policy.json
	[ -s "mover-$FROM" ] || ddb user create "mover-$FROM"
	[ -s "mover-$FROM" ] || ddb key create "mover-$FROM" >"mover-$FROM"
	ddb policy put "mover-$FROM" --policy policy.json
	SIDES=(--from-endpoint "$AWS_ENDPOINT_URL_DYNAMODB" --to-endpoint "$AWS_ENDPOINT_URL_DYNAMODB")
}

assert_background_ends() { # STATUS
	local code=0
	wait_for is_dead "$BACKGROUND"
	wait "$BACKGROUND" || code=$?
	assert_equal "$code" "$1"
}

@test "sync --cut-over: it undoes what others have done to the target without a verify, and keeps their items" {
	source_table
	run -0 begin --enable --once
	assert_line --regexp '^ddb: ready for the cut-over; the expected pause is [0-9]+ s$'
	status_is '.ready and .not_ready == null and .pause_s > 10'
	ddb del "$TO" 1
	printf '%s\n' '{"id":"2","by":"other"}' '{"id":"x"}' | ddb put "$TO" -
	run -0 again --cut-over
	refute_output --partial verifying
	assert_line "$(printf 'missing\t%s\t{"id":"1"}\trepaired' "$FROM")"
	assert_same_items
	status_is '.repaired == 3 and (.ready | not)'
	ddb load "$TO" "state.$TO.replaced"
	assert_equal "$(ddb get "$TO" 2 | jq -r .by) $(ddb get "$TO" x)" 'other {"id":"x"}'
}

@test "sync: the state keeps the limits, and the command that resumes has the other options" {
	source_table
	in_background "${SIDES[@]}" "$FROM=$TO" --enable --once --read-units 1 --parallel 2 --readers 3 --settle 2s
	wait_for status_is '.copied > 0'
	kill "$BACKGROUND"
	assert_background_ends 143
	grep -qF '`ddb sync --state state --once --settle 2s` resumes' background.log
	status_is '(.ready | not) and .pause_s == null and (.not_ready | test("not complete"))'
	in_background
	wait_for grep -q "in the phase" background.log
	grep -q "the limit of 1 read units per second still applies" background.log
	kill "$BACKGROUND"
	assert_background_ends 143
	jq -e '.Source.ReadUnits == 1 and .Parallel == 2 and .Readers == 3' state
	again --once --read-units 0
	jq -e '.Source.ReadUnits == 0' state
}

# bats test_tags=long
@test "sync: while it follows, it names others' writes and leaves them alone, also through a kill" {
	source_table
	begin --enable --once
	in_background
	wait_for grep -q "^ddb: ready for the cut-over" background.log
	printf '%s\n' '{"id":"1"}' '{"id":"2"}' '{"id":"x"}' | ddb put "$TO" -
	wait_for status_is '.differing == 3 and (.ready | not) and .pause_s > 0'
	grep -q "somebody else has written to the target" background.log
	ddb put "$FROM" '{"id":"1","v":"newer"}'
	ddb put "$TO" '{"id":"2","n":2}'
	wait_for status_is '.differing == 1'
	kill -9 "$BACKGROUND"
	run -0 again --once
	assert_output --partial 'where the item {"id":"x"} is extra'
	refute_output --partial "up to date"
	ddb get "$TO" x
	run -3 again --cut-over --check
	assert_output --partial "others have changed 1 item of the target"
	again --repair --once
	assert_equal "$(<"state.$TO.replaced")" '{"id":{"S":"x"}}'
	again --cut-over --check
	assert_same_items
	assert_file_empty state.keys
}

# bats test_tags=long
@test "sync --cut-over: it does not end while somebody writes to the target" {
	source_table
	begin --enable --once
	(while ddb update "$TO" early 'ADD n 1'; do :; done) >/dev/null 3>&- &
	BACKGROUND=$!
	run -3 ddb sync --state state --cut-over --settle 5s --timeout 3s
	assert_output --partial "stop all writers of the target"
	status_is '.repaired == 0 and .phase == "follow"'
}

# bats test_tags=long
@test "sync --cut-over: it reads no item, whatever has changed since the verify, and although both streams have the whole fill" {
	local units
	ddb create "$FROM" --key id
	ddb create "$TO" --key id
	set_stream "$FROM" NEW_IMAGE
	set_stream "$TO" NEW_IMAGE
	seq 5000 | jq -c '{id: tostring}' | ddb load "$FROM"
	begin --once
	again --once
	units=$(status_is 'select(.changes == 0) | .read_units')
	seq 5000 | jq -c '{id: tostring, v: (if . == 5000 then "x" * 390000 else 1 end)}' | ddb load "$FROM"
	again --once
	seq 5000 | jq -c '{id: tostring, v: 2}' | ddb load "$FROM"
	again --cut-over
	assert_equal "$(status_is .changes) $(status_is .read_units)" "10000 $units"
	assert_same_items
}

# bats test_tags=long
@test "sync: if the target's stream has only keys, the changed keys are looked up while it follows" {
	local units
	source_table
	ddb create "$TO" --key id
	set_stream "$TO" KEYS_ONLY
	begin --enable --once
	units=$(status_is .read_units)
	seq 500 | jq -c '{id: tostring, v: 1}' | ddb load "$FROM"
	again --once
	status_is ".ready and .read_units == $units + 500"
	assert_file_empty state.keys
	again --cut-over
	status_is ".read_units == $units + 500 and .repaired == 0"
	described "$TO" '.StreamSpecification.StreamViewType == "KEYS_ONLY"'
}

# bats test_tags=long
@test "sync: without the target's stream it goes on, is not ready, and a cut-over verifies; a stream of the user stays" {
	source_table
	begin --enable --once
	set_stream "$TO"
	run -3 again --cut-over --check --quiet
	assert_output --partial "would have to compare all items"
	run -0 again --once
	assert_output --partial "stream for other writers: it was disabled"
	status_is '(.ready | not) and .pause_s == null'
	again --repair --once
	status_is .ready
	set_stream "$TO"
	ddb del "$TO" 1
	set_stream "$TO" OLD_IMAGE
	run -0 again --cut-over
	assert_output --partial verifying
	assert_same_items
	described "$TO" '.StreamSpecification.StreamViewType == "OLD_IMAGE"'
}

# bats test_tags=long
@test "sync: one that was stopped while another cut over writes nothing when it wakes" {
	source_table
	begin --enable --once
	in_background
	ddb del "$FROM" 1
	wait_for status_is '.changes == 1'
	kill -STOP "$BACKGROUND"
	ddb sync "${SIDES[@]}" "$FROM=$TO" --state new --overwrite --cut-over --settle 0
	ddb put "$TO" '{"id":"2","renewed":true}'
	ddb del "$FROM" 2
	kill -CONT "$BACKGROUND"
	assert_background_ends 7
	ddb get "$TO" 2
}

# bats test_tags=long
@test "sync: a write that is being retried ends when another state claims the target; --overwrite takes it back" {
	source_table
	aws_start aws --cluster-shards
	ddb sync --from-home "$DDB_HOME" --to-profile aws "$FROM=$TO" --state state --enable --once
	in_background
	aws_do aws 'set?late=1'
	ddb del "$FROM" 1
	wait_for aws_counts aws '.held > 1'
	run -0 ddb sync "${SIDES[@]}" "$FROM=$TO" --state new --overwrite --once
	assert_output --partial "with a different state file, has been writing to this target; this sync takes over"
	assert_background_ends 7
	status_is '.not_ready | test("another sync owns")'
	aws_do aws 'set?late=0'
	run -7 again --once
	assert_output --partial "another ddb sync has claimed the target"
	run -7 again --cut-over
	again --once --overwrite
	run -7 ddb sync --state new --once
	allow_all_but TagResource
	run -7 as "mover-$FROM" ddb sync "${SIDES[@]}" "$FROM=$TO" --state third --overwrite --once
	assert_output --partial "the other sync would keep running"
}

# bats test_tags=long
@test "sync --cut-over: an action that a key lacks stops it before any stream of the source is disabled" {
	local denied
	source_table
	ddb create "$FROM-b" --key id
	ddb ttl "$FROM-b" expires
	allow_all_but UpdateTimeToLive
	as "mover-$FROM" begin "$FROM-b=$TO-b" --enable --once
	status_is '.not_ready | test("needs UpdateTimeToLive at the target")'
	run -0 as "mover-$FROM" again --check
	assert_output --partial "needs UpdateTimeToLive"
	for denied in "UpdateTimeToLive $TO-b" "UpdateTable $TO-b" "UpdateTable $FROM-b"; do
		allow_all_but "${denied% *}" "${denied#* }"
		run -5 as "mover-$FROM" again --cut-over --disable-stream --check
		run -5 as "mover-$FROM" again --cut-over --disable-stream
		assert_output --partial "dynamodb:${denied% *}"
		refute_output --partial "making sure"
		described "$FROM" .StreamSpecification.StreamEnabled
	done
	allow_all_but DescribeStream "$TO-b/*"
	run -5 as "mover-$FROM" again --cut-over --disable-stream
	described "$FROM" .StreamSpecification.StreamEnabled
	allow_all_but ListTables
	as "mover-$FROM" again --cut-over --disable-stream
	assert_same_items
}

# bats test_tags=long
@test "sync: a target is on demand until the cut-over gives it the source's capacity, also after the state was lost" {
	source_table --provisioned 50:70 --global by-n=n:N
	begin --enable --once
	described "$TO" '.BillingModeSummary.BillingMode == "PAY_PER_REQUEST"'
	ddb call UpdateTable "{\"TableName\":\"$FROM\",\"ProvisionedThroughput\":{\"ReadCapacityUnits\":80,\"WriteCapacityUnits\":90}}"
	rm state
	begin --overwrite --cut-over --settle 0
	described "$TO" '[., .GlobalSecondaryIndexes[0] | .ProvisionedThroughput | .ReadCapacityUnits, .WriteCapacityUnits] == [80, 90, 50, 70]'
	described "$TO" '.StreamSpecification.StreamViewType == "NEW_IMAGE"'
}

# bats test_tags=long
@test "sync: the expiries of a global table are no writes, with old images and without" {
	local view
	own_cluster --sweep 200ms
	aws_start aws --global-tables
	SIDES=(--from-profile aws --to-home "$DDB_HOME")
	for view in NEW_AND_OLD_IMAGES KEYS_ONLY; do
		FROM=from-$view TO=to-$view
		source_table
		ddb ttl "$FROM" expires
		seq 600 | jq -c "{id: \"session-\(.)\", expires: ($EPOCHSECONDS + .)}" | ddb load "$FROM"
		set_stream "$FROM" $view
		run -2 begin --cut-over --disable-stream --check
		begin --cut-over --settle 3s --timeout 10s
		status_is '.changes > 0'
		ddb del "$FROM" 1
		run -1 --separate-stderr again --strays
		assert_output "$(printf 'stray\t%s\t{"id":"1"}' "$FROM")"
		rm state
	done
}

# bats test_tags=long
@test "sync --cut-over: shards are read at once, and a change behind 99 empty pages is found" {
	local pages
	source_table
	aws_start aws --idle-shards 40
	SIDES=(--from-profile aws --to-home "$DDB_HOME")
	begin --enable --once
	ddb del "$FROM" 1
	pages=$(aws_counts aws .calls.GetRecords)
	aws_do aws 'set?empty-pages=99&away-seconds=0.02'
	in_background --cut-over --settle 0
	wait_for aws_counts aws '.connections > 40'
	assert_background_ends 0
	aws_counts aws ".calls.GetRecords >= $pages + 41 * 100"
	assert_same_items
}

# bats test_tags=long
@test "sync --cut-over: it brings back what a time to live of the target alone has deleted; its verify saves items, too" {
	is_empty() { [ "$(ddb scan "$TO" --count)" = 0 ]; }
	own_cluster --sweep 200ms --ttl-change 0
	SIDES=(--from-home "$DDB_HOME" --to-home "$DDB_HOME")
	ddb create "$FROM" --key id
	seq 20 | jq -c "{id: tostring, made: ($EPOCHSECONDS - 9)}" | ddb load "$FROM"
	begin --enable --once
	ddb ttl "$TO" made
	wait_for is_empty
	ddb ttl "$TO" --off
	again --cut-over
	assert_same_items
	again --back --once
	ddb put "$FROM" '{"id":"x"}'
	again --cut-over --repair
	assert_equal "$(<"state.$FROM.replaced")" '{"id":{"S":"x"}}'
}

# bats test_tags=long
@test "sync: of two that start at once, only the one whose claim lands last goes on" {
	local claim
	source_table
	begin --enable --once
	claim=$(jq -r '"\(.Owner) \(.Released + 1) 2000"' state)
	in_background
	wait_for grep -q "in the phase follow" background.log
	ddb tag "$TO" "ddb-sync:owner=$claim"
	ddb del "$FROM" 1
	assert_background_ends 7
	ddb get "$TO" 1
}

# bats test_tags=long
@test "sync --cut-over: a kill before the target's stream is disabled costs no verify, and a write during that step is applied" {
	source_table
	aws_start aws --cluster-shards
	ddb sync --from-home "$DDB_HOME" --to-profile aws "$FROM=$TO" --state state --enable --once
	aws_do aws 'hang?UpdateTable=-2'
	in_background --cut-over --settle 0
	wait_for aws_counts aws '.hanging == 1'
	kill -9 "$BACKGROUND"
	aws_do aws 'hang?UpdateTable=-2'
	wait_for aws_counts aws '.hanging == 0'
	in_background --cut-over --settle 0
	wait_for aws_counts aws '.hanging == 1' # until the client tries again
	ddb put "$FROM" '{"id":"last"}'
	assert_background_ends 0
	refute grep -q verifying background.log
	assert_same_items
}

# bats test_tags=long
@test "sync: a key that loses the right to read the owner's tag writes no more" {
	source_table
	allow_all_but ListTables
	as "mover-$FROM" begin --enable --once
	sh -c ". ./mover-$FROM && exec ddb sync --state state" 2>background.log 3>&- &
	BACKGROUND=$!
	wait_for grep -q "in the phase follow" background.log
	allow_all_but ListTagsOfResource
	assert_background_ends 5
	grep -q dynamodb:ListTagsOfResource background.log
	run -0 as "mover-$FROM" again --once
	assert_output --partial "tags cannot show whether it is in use"
	run -0 as "mover-$FROM" again --cut-over
	assert_equal "$(grep -c "tags cannot show whether it is in use" <<<"$output")" 1
}

# bats test_tags=long
@test "sync --cut-over: after the target's settings it reads each shard, however slow, and checks the owner again" {
	local pages
	source_table
	aws_start slow --idle-shards 20
	aws_start aws --cluster-shards
	ddb sync --from-profile slow --to-profile aws "$FROM=$TO" --state state --enable --once --readers 1
	aws_do aws 'hang?UpdateTable=-2'
	in_background --cut-over --settle 0 --disable-stream
	wait_for aws_counts aws '.hanging == 1' # until the client tries again
	aws_do slow 'set?away-seconds=0.25'
	pages=$(aws_counts slow .calls.GetRecords)
	wait_for aws_counts slow ".calls.GetRecords >= $pages + 14"
	ddb tag "$TO" "ddb-sync:owner=${EPOCHSECONDS}999 ${EPOCHSECONDS}999 2000"
	assert_background_ends 7
	described "$FROM" .StreamSpecification.StreamEnabled
}
