#!/usr/bin/env bats
# ddb sync within one cluster: its phases, options and refusals, and the guide.  t/1221 and up have two clusters, writers and faults.
load bash/helpers
load bash/keys
shared_cluster
load bash/sync_within

@test "sync: a table is copied, followed and cut over, and that direction never resumes" {
	source_table --global by-n=n:N
	ddb ttl "$FROM" expires
	run -0 begin --enable --once
	assert_output --partial "not copied: resource policies"
	described "$TO" '.GlobalSecondaryIndexes[0].IndexName == "by-n"'
	run -1 ddb ttl "$TO"
	refute_output --partial expires
	ddb del "$FROM" 1
	ddb put "$FROM" '{"id":"2","changed":true}'
	cp state stale
	run -0 again --cut-over
	assert_output --partial "sync assumed that it has read all changes"
	assert_same_items
	status_is '.phase == "cut-over" and .copied == 60 and .changes == 2 and .repaired == 0 and .read_units > 60 and .lag_s == null'
	described "$TO" '.StreamSpecification.StreamViewType == "NEW_IMAGE"'
	assert_no_output ddb tail "$TO" --from start --once # so no trigger sees the writes of sync
	run -0 ddb ttl "$TO"
	assert_output --partial expires
	run -7 begin --repair --overwrite
	assert_output --partial "a cut-over has ended this direction"
	run -7 ddb sync --state stale
	assert_output --partial "so it may be in use"
	run -7 ddb sync "${SIDES[@]}" "$FROM=$TO" --state new --overwrite
	refute_regex "$(ddb dump "$TO" | head -1)" ddb-sync:
	run -0 again --cut-over
	assert_output --partial "complete already"
}

@test "sync: wrong command lines are refused, and leave no file" {
	local line words
	while IFS='|' read -r line words; do
		# shellcheck disable=SC2086
		run -2 ddb sync $line
		assert_output --partial "$words"
	done <<-END
		tab|--state FILE is needed
		--state s|s: No such file or directory
		--state s --status|s: No such file or directory
		--state s --back tab|s: No such file or directory
		--state s --verify tab|s: No such file or directory
		--state . tab|needs a regular file
		--state s --back --cut-over|give only one of
		--state s --disable-stream|needs --cut-over
		--verify --repair tab|--repair cannot be combined with
		--check|name the source, the target and the tables
		--check tab|name the source, with
		--check tab --from-home $DDB_HOME|name the target, with
		--check tab=|neither a table's name
		--check one=tab two=tab|named twice
		--check tab --from-endpoint ftp://x --to-home $DDB_HOME|the source cannot be used
	END
	assert_no_output ls
}

@test "sync: the checks refuse, and change nothing" {
	run -1 begin
	assert_output --partial "that error came from the source: $FROM at http://127.0.0.1:"
	source_table
	run -1 begin
	assert_output --partial "use --enable to turn it on"
	run -1 ddb sync "${SIDES[@]}" "$FROM" --state state --enable --overwrite
	assert_output --partial "are the same table"
	run -0 begin --enable --check
	assert_output --partial "which will be created"
	run -1 ddb desc "$TO"
	ddb create "$TO" --key id:N
	run -1 begin --enable
	assert_output --partial "the source has the primary key id (S), but the target $TO has id (N)"
	ddb index "$FROM" add by-n=n:N
	ddb create "$TO-2" --key id --global by-n=n:S
	TO=$TO-2 run -0 begin --enable --check
	assert_output --partial "the index by-n differs: at the source global, key n (N), projection all; at the target global, key n (S)"
	TO=$TO-2
	run -1 ddb sync "${SIDES[@]}" "$FROM=$TO" "$TO=$TO-3" --state state --enable
	assert_output --partial "$TO is a target and also a source"
	ddb put "$TO" '{"id":"mine"}'
	run -1 begin --enable
	assert_output --partial "the target has items"
	ddb create "$FROM-empty" --key id
	FROM=$FROM-empty run -1 begin --enable --overwrite
	assert_output --partial "may be swapped: the target $TO at $AWS_ENDPOINT_URL_DYNAMODB has 1 item, and the source"
	ddb ttl "$TO" expires
	run -1 begin --enable --overwrite
	assert_output --partial "the target uses attribute expires for time to live"
	described "$FROM" '.StreamSpecification == null'
	assert_file_not_exists state
}

# bats test_tags=long
@test "sync --verify: it prints what is missing, extra and changed; --repair and --overwrite mend that" {
	source_table
	ddb ttl "$FROM" expires
	ddb put "$FROM" '{"id":"old","aws:rep:updateregion":"us-east-1"}'
	begin --enable --once
	assert_equal "$(ddb get "$TO" old)" '{"id":"old"}'
	ddb del "$FROM" old
	again --once
	ddb del "$TO" 1
	printf '%s\n' '{"id":"2"}' '{"id":"x"}' "{\"id\":\"gone\",\"expires\":$((EPOCHSECONDS - 9))}" | ddb put "$TO" -
	local lines_wanted
	lines_wanted=$(printf '%s\t%s\t%s\n' changed "$FROM" '{"id":"2"}' extra "$FROM" '{"id":"x"}' missing "$FROM" '{"id":"1"}')
	run -1 --separate-stderr ddb sync "${SIDES[@]}" "$FROM=$TO" --verify --settle 0
	assert_equal "$(sort <<<"$output")" "$lines_wanted"
	run -1 --separate-stderr again --verify --json
	assert_line "{\"difference\":\"extra\",\"table\":\"$FROM\",\"key\":{\"id\":{\"S\":\"x\"}},\"repaired\":false}"
	run -0 --separate-stderr again --repair --once
	assert_equal "$(sort <<<"$output")" "${lines_wanted//\}/\}$'\t'repaired}"
	status_is '.repaired == 3'
	assert_same_items
	run -0 ddb sync "${SIDES[@]}" "$FROM=$TO" --verify --quiet
	assert_output ""
	: >state
	ddb put "$TO" '{"id":"x"}'
	begin --overwrite --once
	assert_same_items
}

# bats test_tags=long
@test "sync: one process uses a state; SIGTERM ends it; the state must fit the command" {
	source_table
	begin --enable --once
	in_background
	wait_for status_is .running
	run -6 again --cut-over
	assert_output --partial "(kill $BACKGROUND)"
	ddb put "$FROM" '{"id":"new"}'
	wait_for ddb get "$TO" new
	run -0 again --verify
	kill "$BACKGROUND"
	wait "$BACKGROUND" || assert_equal $? 143
	status_is '.changes == 1 and (.running | not)'
	run -2 again --back
	assert_output --partial "there has been none"
	run -2 ddb sync --state state "$FROM"
	assert_output --partial "differ from those in state file state"
	run -0 again --verify "$FROM"
	run -2 again --status other
	ln -s state link
	ddb sync --state link --once
	assert_link_exists link
	assert_file_not_exists link.lock
	cp state good
	{ printf '\357\273\277' && jq . good | sed 's/$/\r/'; } >state
	again --once
	head -c 200 good >state
	run -2 begin
	assert_output --partial "state: it is damaged"
	assert_equal "$(wc -c <state)" 200
	sed 's/"SyncVersion":1/"SyncVersion":2/' good >state
	run -2 again
	assert_output --partial "newer ddb"
	cp good state
	in_background
	wait_for status_is .running
	ddb drop "$TO" --yes
	ddb create "$TO" --key id
	wait "$BACKGROUND" || assert_equal $? 1
	run -1 again --repair
	assert_output --partial "is not the one recorded in state file state"
}

# bats test_tags=long
@test "sync: a gap in the stream is loud, and --repair also deletes what was deleted in it" {
	source_table
	begin --enable --once
	in_background
	wait_for grep -q "in the phase follow" background.log
	set_stream "$FROM"
	wait_for is_dead "$BACKGROUND"
	wait "$BACKGROUND" || assert_equal $? 8
	grep -q "was disabled or replaced" background.log
	ddb del "$FROM" 1
	run -8 again --status
	run -8 again --cut-over
	run -1 again --repair --once
	assert_output --partial "use --enable to turn it on"
	set_stream "$FROM" KEYS_ONLY
	run -8 again --once
	again --repair --once
	assert_same_items
	ddb put "$FROM" '{"id":"2","read":"from the source"}'
	ddb del "$FROM" 3
	again --once
	assert_same_items
	status_is '.repaired == 1'
	edit_state '.Tables[0].Applied -= 25 * 3600000'
	run -8 again --once
	assert_output --partial "stopped for 25 hours"
	again --repair --once
	again --once
}

# bats test_tags=long
@test "sync: an item that the target refuses blocks the cut-over, and leaves the stream on" {
	source_table
	ddb put "$FROM" '{"id":"odd","n":"text"}'
	ddb index "$FROM" add by-n=n:N
	run -10 begin --enable --once
	assert_output --partial 'the target rejects the item {"id":"odd"}'
	run -10 again --cut-over --disable-stream
	described "$FROM" .StreamSpecification.StreamEnabled
	status_is '.phase == "follow" and .refused == 1'
	ddb index "$TO" drop by-n
	run -0 again --cut-over --disable-stream
	assert_output --partial "the target is missing the index by-n"
	refute_output --partial assumed
	described "$FROM" '.StreamSpecification.StreamEnabled | not'
	assert_same_items
	ddb index "$FROM" drop by-n
	ddb put "$FROM" '{"id":"unseen"}'
	run -8 again --strays
	again --back --once
	run -0 again --cut-over
	assert_line --regexp '^extra.*"unseen"'
	assert_same_items
}

# bats test_tags=long
@test "sync --cut-over: it waits for the writers, and repairs a write that landed late, also without its journal" {
	local round
	source_table
	ddb create "$TO" --key id
	set_stream "$TO" NEW_IMAGE # a cut-over keeps it, so each round can begin with the same state
	begin --enable --once
	(while ddb update "$FROM" 1 'ADD n 1'; do :; done) >/dev/null 3>&- &
	BACKGROUND=$!
	run -3 ddb sync --state state --cut-over --settle 2 --timeout 3
	assert_output --partial "nothing was cut over"
	kill "$BACKGROUND"
	ddb put "$FROM" '{"id":"2","v":"new"}'
	again --once
	ddb put "$TO" '{"id":"2","v":"old"}'
	again --once
	cp state before
	cp state.keys keys
	for round in whole missing damaged; do
		cp before state
		ddb tag "$TO" --remove ddb-sync:took-over
		case $round in
		missing) rm state.keys ;;
		damaged) tr '{' '?' <keys >state.keys ;;
		esac
		ddb put "$TO" '{"id":"2","v":"old"}'
		run -0 again --cut-over
		assert_line "$(printf 'changed\t%s\t{"id":"2"}\trepaired' "$FROM")"
		[ $round = whole ] || assert_output --partial "the cut-over will verify everything"
		[ $round != whole ] || refute_output --partial verifying
		assert_same_items
	done
}

# bats test_tags=long
@test "sync --back: stray writes to the old table are shown first, and no old state undoes a return" {
	source_table
	set_stream "$FROM" NEW_IMAGE
	ddb del "$FROM" 9
	begin --cut-over --settle 0
	again --strays
	cp state first
	ddb del "$TO" 1
	ddb put "$FROM" '{"id":"straggler"}'
	run -1 again --strays
	assert_line "$(printf 'stray\t%s\t{"id":"straggler"}' "$FROM")"
	run -1 again --back --once
	assert_output --partial "--back --repair, which discards the rest"
	run -1 ddb get "$TO" straggler
	ddb sync "${SIDES[@]}" "$TO=$FROM" --state state --back --repair --once
	run -2 again --strays
	run -0 again --cut-over
	assert_output --partial "the cut-over is complete; the table to use: $FROM at $DDB_HOME"
	assert_same_items
	run -7 ddb sync --state first --back --repair
	ddb del "$FROM" 2
	again --back --once
	assert_same_items
}

# bats test_tags=long
@test "sync: a stream is disabled only on request" {
	source_table
	begin --enable --once
	edit_state '.Disabling = true' # as if UpdateTable had been refused
	run -0 again --cut-over
	refute_output --partial verifying
	described "$FROM" .StreamSpecification.StreamEnabled
}

# bats test_tags=long
@test "sync: the actions that the guide lists are enough, and --check finds one that is missing" {
	local all=(DescribeTable DescribeTimeToLive ListTagsOfResource Scan BatchGetItem DescribeStream GetShardIterator GetRecords) action
	allow() {
		jq -n '{Version: "2012-10-17", Statement: [{Effect: "Allow", Resource: "*", Action: ($ARGS.positional | map("dynamodb:" + .))}]}' \
			--args "$@" >policy.json
		ddb policy put reader --policy policy.json
	}
	source_table
	set_stream "$FROM" NEW_IMAGE
	ddb user create reader
	ddb key create reader >reader
	SIDES=(--from-endpoint "$AWS_ENDPOINT_URL_DYNAMODB" --to-home "$DDB_HOME")
	for action in Scan BatchGetItem GetRecords; do
		allow "${all[@]/#$action/ListTables}"
		run -5 as reader begin --check
		assert_output --partial "dynamodb:$action"
	done
	allow "${all[@]}"
	as reader begin --once
	run -5 as reader again --cut-over --disable-stream
	assert_output --partial "nothing was cut over"
	as reader again --cut-over
	assert_same_items
}

# bats test_tags=long
@test "sync: it ends, and does not wait for ever, when a home's cluster has moved to another port" {
	expect_faults
	own_cluster
	SIDES=(--from-home "$DDB_HOME" --to-home "$DDB_HOME")
	source_table
	begin --enable --once
	in_background
	wait_for grep -q "in the phase follow" background.log
	ddb down
	ddb up -d --port 0 3>&-
	wait_for is_dead "$BACKGROUND"
	wait "$BACKGROUND" || assert_equal $? 4
	grep -q "has another address now" background.log
	again --once
}

# bats test_tags=long
@test "sync: one that runs with a copy of the state ends when another cuts over" {
	source_table
	begin --enable --once
	cp state other
	in_background
	wait_for grep -q "in the phase follow" background.log
	ddb sync --state other --cut-over --settle 0
	wait_for is_dead "$BACKGROUND"
	wait "$BACKGROUND" || assert_equal $? 7
	grep -q "so it may be in use" background.log
}

# bats test_tags=long
@test "sync: one that runs ends when another state cuts over its second table" {
	source_table
	ddb create "$FROM-b" --key id
	begin "$FROM-b=$TO-b" --enable --once
	in_background
	wait_for grep -q "in the phase follow" background.log
	ddb sync "${SIDES[@]}" "$FROM-b=$TO-b" --state other --cut-over --settle 0
	wait_for is_dead "$BACKGROUND"
	wait "$BACKGROUND" || assert_equal $? 7
	grep -q -E "$TO-b: (the target has taken over|another ddb sync has claimed)" background.log
}

# bats test_tags=long
@test "sync: the way back does not resume after a new state has returned" {
	source_table
	begin --enable --cut-over --settle 0
	again --back --once
	ddb del "$TO" 1
	ddb sync "${SIDES[@]}" "$TO=$FROM" --state new --overwrite --cut-over --settle 0
	ddb put "$FROM" '{"id":"1"}'
	run -7 again --once
	ddb get "$FROM" 1
}

# bats test_tags=long
@test "sync --overwrite: a copy does not replace its source, until its tag is removed" {
	source_table
	begin --enable --once
	ddb put "$FROM" '{"id":"newest"}'
	run -1 ddb sync "${SIDES[@]}" "$TO=$FROM" --state new --overwrite --enable --once
	assert_output --partial "the source is a copy of the target $FROM, and there has been no cut-over"
	ddb get "$FROM" newest
	ddb tag "$TO" --remove ddb-sync:copy-of
	run -0 ddb sync "${SIDES[@]}" "$TO=$FROM" --state new --overwrite --enable --check
}

# bats test_tags=long
@test "sync --check: a state whose stream is disabled fails, and the advice of the next run works" {
	source_table
	begin --enable --once
	again --check
	set_stream "$FROM"
	run -8 again --check
	assert_output --partial "was disabled or replaced"
	run -8 again --once
	assert_output --partial '`ddb sync --state state --repair --enable`'
	again --repair --enable --once
}

# bats test_tags=long
@test "sync: it waits for a table that is in use, and lists anew when a shard expires in a listing" {
	source_table
	aws_start aws --in-use 2 --shard-records 1 --listing-page 1
	SIDES=(--from-profile aws --to-profile aws)
	run -0 begin --enable --once
	ddb del "$FROM" 1
	ddb del "$FROM" 2
	aws_do aws 'set?in-use=2&lost-cursors=2'
	run -0 again --cut-over
	assert_same_items
	status_is '.phase == "cut-over" and .changes == 2 and .repaired == 0'
	aws_counts aws '.hits.in_use == 4 and .hits.lost_cursors == 2'
}

# bats test_tags=long
@test "sync: a clock that is far off is refused" {
	own_clocks
	own_cluster
	SIDES=(--from-home "$DDB_HOME" --to-home "$DDB_HOME")
	source_table
	clock_set mine +1h
	TEST_CLOCK=mine run -1 begin --enable --once
	assert_output --regexp "is 3[56][0-9]+ s ahead of that of the source, so changes could be missed"
}

# bats test_tags=long
@test "sync: a terminal shows progress, lag and read units" {
	need script bsdutils
	source_table
	run -0 script -qec "ddb sync ${SIDES[*]} $FROM=$TO --state state --enable --once --read-units 40" /dev/null
	assert_output --regexp "verify $FROM: [0-9]+ of 120 items, [0-9]+/s \([0-9]+%\), [0-9]+s left; lag [0-9.]+ s; [0-9]+ read units, [0-9]+/s"
}

# bats test_tags=long
@test "ddb-migrate(7): the commands work, through a proxy that behaves as AWS documents" {
	local table
	own_cluster
	ddb create orders --key id
	ddb create stock --key id
	for table in orders stock; do
		seq 50 | jq -c '{id: tostring}' | ddb load $table
	done
	aws_start aws --documented
	export HOME=$BATS_TEST_TMPDIR
	ddb up -d --home "$HOME/.ddb" --port 0 3>&-
	BACKGROUND=$(<"$HOME/.ddb/ddb.pid")
	page_examples ddb-migrate.7.md | sed -n 's/--cut-over$/& --settle 1/; s/^[$>] //p' >page
	assert_equal "$(grep -c '^ddb sync ' page)" 8
	run -1 grep -E 'amazonaws|-region' page # nothing may go to AWS
	sed -i "/--back --once/i ddb del --home ~/.ddb stock 1" page
	# shellcheck source=/dev/null
	. ./page
	assert_equal "$(ddb scan stock --count) $(ddb scan --home ~/.ddb orders --count)" "49 50"
	ddb down --home ~/.ddb
	BACKGROUND=
}
