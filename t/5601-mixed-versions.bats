#!/usr/bin/env bats
# The programs of commit 97854d98, 72cd8ac3 or 8a0c43c8 and today's, in one cluster and as peers.  The load and its judge are t/kill's.
# prepare: t/tools/earlier --all 97854d98
# prepare: t/tools/earlier --all 72cd8ac3
# prepare: t/tools/earlier --all 8a0c43c8
load bash/helpers
load bash/bank
load bash/keys
load bash/ledger
load bash/load
load bash/versions

A=us-east-1 B=eu-west-1

setup() {
	RELEASE=97854d98 LEVEL=8
	[[ $BATS_TEST_DESCRIPTION != *72cd8ac3* ]] || RELEASE=72cd8ac3 LEVEL=9
	[[ $BATS_TEST_DESCRIPTION != *8a0c43c8* ]] || RELEASE=8a0c43c8 LEVEL=10
	need_release $RELEASE
	load_setup
	temp_dir
	cd "$TEMP" || return
	: >written
}

teardown() {
	if [ -d "${TEMP:-}/peer" ]; then
		[ -n "${BATS_TEST_COMPLETED:-}" ] || DDB_HOME=$TEMP/peer cluster_logs
		DDB_HOME=$TEMP/peer cluster_stop
	fi
	load_teardown
}

# start MOST OTHER PROGRAM...: a home of the release, whose PROGRAMs are from the directory OTHER, and the rest from MOST.
start() {
	install_all "$1"
	install_from "${@:2}"
	with "$OLD" cluster_start
	wait_for "$OLD/ddb" upgrade finish
	cluster_stop
	with "$TEMP/bin" cluster_start
}

# A put and a transaction, whose ids go to the file `written`.
write() { # NAME [REGION]
	ddb --region "${2:-$A}" put notes "{\"id\":\"$1\"}"
	AWS_REGION=${2:-$A} post TransactWriteItems "$(jq -nc --arg id "$1" '{ ClientRequestToken: $id,
		TransactItems: [range(2) | { Put: { TableName: "notes", Item: { id: { S: "\($id)-\(.)" } } } }] }')" | grep -x '{}'
	printf '%s\n' "$1"{,-0,-1} >>written
}

is_all() {
	sort | diff <(sort written) -
}

has_all() { # TABLE [REGION]
	ddb --region "${2:-$A}" scan "$1" --consistent | jq -r .id | is_all
}

stream_has_all() {
	ddb tail notes --from start --once --quiet | jq -r .dynamodb.Keys.id.S | is_all
}

replace_node() { # NODE SUCCESSOR [OPTION]
	ddb node add "$2" --zone "zone-$1"
	ddb node drain "$1" "${@:3}"
	ddb node remove "$1"
}

begin_work() {
	ddb create notes --key id
	ddb tail notes --enable --once
	ddb recovery notes on
	ddb key create app --write notes >app
	write first
	ddb-archive push notes
	cd "$DDB_ROOT" || return
	load_begin --indexes
	cd "$TEMP" || return
}

nothing_is_lost() {
	local version
	write last
	load_end
	wait_for stream_has_all
	ddb restore "$(ddb backup notes)" --as copy
	has_all copy
	as app has_all notes
	run -5 as app ddb scan copy
	for version in "$OLD" "$NEW"; do
		"$version/ddb-archive" restore notes --print | jq -r .id.S | is_all
		"$version/ddb-archive" verify
		wait_for "$version/ddb" status
	done
	level ".level == $LEVEL"
}

drains() { # [OPTION]
	begin_work
	ddb split notes --at first
	write split
	with "$TEMP/bin" replace_node a d "$@"
	nothing_is_lost
}

# Any two of node, router, autoadmin and archive meet in both orders in the first four tests.

# bats test_tags=long
@test "mixed with 97854d98: its nodes and archive, today's router and autoadmin" {
	expect_faults
	start "$NEW" "$OLD" ddb-{node,archive}
	ddb create plain --key id
	ddb recovery plain on
	ddb put plain '{"id":"kept"}'
	replace_node a d
	ddb get plain kept --consistent
	begin_work
	ddb node add e --zone zone-b
	run ! ddb node drain b
	assert_output --partial 'upgrade the nodes first'
	nothing_is_lost
	run -1 ddb upgrade finish
	assert_output --partial 'node b supports only format level 8'
	assert_output --partial 'archive.sock supports only format level 8'
}

# bats test_tags=long
@test "mixed with 97854d98: its router and autoadmin, today's nodes and archive" {
	expect_faults
	start "$OLD" "$NEW" ddb-{node,archive}
	drains
}

# bats test_tags=long
@test "mixed with 97854d98: its nodes and autoadmin, today's router and archive" {
	expect_faults
	start "$OLD" "$NEW" ddb ddb-{up,admin,bench,router,archive}
	drains --force
}

# bats test_tags=long
@test "mixed with 97854d98: its router and archive, today's nodes and autoadmin" {
	expect_faults
	start "$NEW" "$OLD" ddb ddb-{router,archive}
	drains
}

# bats test_tags=long
@test "mixed with 97854d98: its nodes and router go on when today's autoadmin splits the ledger" {
	install_all "$OLD"
	install_from "$NEW" ddb-autoadmin
	with "$OLD" cluster_start
	wait_for "$OLD/ddb" upgrade finish
	cluster_stop
	rm -r "$TEMP/with-options"
	PATH=$TEMP/bin:$PATH
	ledger_survives_splits
}

moves_between_versions() {
	expect_faults
	start "$NEW" "$OLD" ddb-node
	begin_work
	install_from "$NEW" ddb-node
	replace_node a d
	write second
	replace "$NEW" ddb-node b
	install_from "$OLD" ddb-node
	replace_node b e
	write third
	install_from "$NEW" ddb-node
	replace_node c f
	nothing_is_lost
}

# bats test_tags=long
@test "mixed with 97854d98: replicas move between nodes of both versions, and keep their stream" {
	moves_between_versions
}

note_time() {
	sort written >"written-at-$(date +%s%6N)"
}

deploys_there_and_back() {
	local file
	expect_faults
	start "$OLD" "$OLD"
	begin_work
	note_time
	ddb deploy --watch 0 "$NEW"
	write upgraded
	note_time
	ddb deploy --watch 0 "$OLD"
	write back
	note_time
	"$OLD/ddb" deploy --watch 0 "$NEW"
	nothing_is_lost
	note_time
	wait_for ddb upgrade finish
	write finished
	note_time
	for file in written-at-*; do
		ddb-archive restore notes --print --to-time "${file##*-}" | jq -r .id.S | sort | diff "$file" -
	done
	assert_no_output ddb-archive list --gaps notes
	run -2 ddb deploy --watch 0 "$OLD"
	assert_output --partial 'cannot read'
}

# bats test_tags=long
@test "mixed with 97854d98: ddb deploy goes there and back under load, but not after the upgrade is finished" {
	deploys_there_and_back
}

# What protocol 9 has in texts and metrics: why a write is invalid, and the state of each process.
facts_arrive() {
	local version
	ddb create typed --key id
	ddb index typed add by-colour=colour
	ddb put typed '{"id":"a","word":"x"}'
	run post UpdateItem '{"TableName":"typed","Key":{"id":{"S":"a"}},"AttributeUpdates":{"word":{"Action":"ADD","Value":{"N":"1"}}}}'
	assert_output --partial 'Type mismatch for attribute to update'
	run post TransactWriteItems '{"TransactItems":[{"Update":{"TableName":"typed","Key":{"id":{"S":"a"}},
		"UpdateExpression":"SET colour = if_not_exists(absent, :n)","ExpressionAttributeValues":{":n":{"N":"1"}}}}]}'
	assert_output --partial 'update the secondary index key to unsupported type'
	for version in "$OLD" "$NEW"; do
		"$version/ddb" status --json | jq -e '.processes | all(.resident_bytes > 0 and .started > 0) and (map(.version) | unique | length == 2)'
	done
}

# bats test_tags=long
@test "mixed with 72cd8ac3: its nodes, today's router, autoadmin and archive" {
	expect_faults
	start "$NEW" "$OLD" ddb-node
	facts_arrive
	drains
}

# bats test_tags=long
@test "mixed with 72cd8ac3: its router, autoadmin and archive, today's nodes" {
	expect_faults
	start "$OLD" "$NEW" ddb-node
	facts_arrive
	drains
}

# bats test_tags=long
@test "mixed with 8a0c43c8: its nodes, today's router, autoadmin and archive" {
	expect_faults
	start "$NEW" "$OLD" ddb-node
	facts_arrive
	drains
}

# bats test_tags=long
@test "mixed with 8a0c43c8: its router, autoadmin and archive, today's nodes" {
	expect_faults
	start "$OLD" "$NEW" ddb-node
	facts_arrive
	drains
}

# bats test_tags=long
@test "mixed with 8a0c43c8: replicas move between nodes of both versions, and keep their stream" {
	moves_between_versions
}

# bats test_tags=long
@test "mixed with 8a0c43c8: ddb deploy goes there and back under load, but not after the upgrade is finished" {
	deploys_there_and_back
}

# --- regions

peer_start() { # DIR
	"$1/ddb" up -d --home "$TEMP/peer" --port "$(held_port)" --replicas 1 --region $B --credentials "$DDB_HOME/credentials" 3>&-
	ddb region add $B "http://127.0.0.1:$(<peer/port)"
	"$1/ddb" --home "$TEMP/peer" region add $A "http://127.0.0.1:$DDB_PORT"
}

has_no_table() { # REGION
	ddb --region "$1" call ListTables '{}' | jq -e '.TableNames == []'
}

both_have_all() {
	wait_for has_all notes $A
	wait_for has_all notes $B
}

# Each region adds the other, and removes it.  In the first one a user does that.
replicas_come_and_go() {
	policy Allow '*' '"*"' | ddb key create team --policy - >team
	ddb create notes --key id
	ddb recovery notes on
	write alone
	as team ddb replica notes add $B
	ddb put notes '{"id":"deleted"}'
	wait_for ddb --region $B get notes deleted
	ddb --region $B del notes deleted
	write here
	write there $B
	both_have_all
	ddb-scrub --level regions
	write leaving $B
	as team ddb replica notes remove $B
	wait_for has_no_table $B
	has_all notes
	ddb replica notes add $B
	write again
	ddb --region $B replica notes remove $A
	wait_for has_no_table $A
	has_all notes $B
	ddb --region $B replica notes add $A
	write back
	both_have_all
	wait_for ddb status
	write dropped $B
	ddb --region $B drop notes --yes
	wait_for has_no_table $B
	has_all notes
}

# bats test_tags=long
@test "peers: a new region and one of 97854d98 add and remove each other's replicas" {
	cluster_start
	peer_start "$OLD"
	replicas_come_and_go
}

# bats test_tags=long
@test "peers: a new region and one of 8a0c43c8 add and remove each other's replicas" {
	cluster_start
	peer_start "$OLD"
	replicas_come_and_go
}

# bats test_tags=long
@test "peers: replicas come and go in a region that has only the relay of 97854d98" {
	expect_faults
	start "$NEW" "$OLD" ddb-relay
	peer_start "$NEW"
	replicas_come_and_go
}

# bats test_tags=long
@test "peers: replicas come and go in a region of 97854d98 that has only today's relay" {
	expect_faults
	start "$OLD" "$NEW" ddb-relay
	peer_start "$NEW"
	replicas_come_and_go
}

# bats test_tags=long
@test "peers: replicas come and go in a region that has only the nodes of 97854d98" {
	expect_faults
	start "$NEW" "$OLD" ddb-node
	peer_start "$OLD"
	replicas_come_and_go
}

# bats test_tags=long
@test "peers: replicas come and go in a region that has only the relay of 72cd8ac3" {
	expect_faults
	start "$NEW" "$OLD" ddb-relay
	peer_start "$NEW"
	replicas_come_and_go
}

# bats test_tags=long
@test "peers: replicas come and go between regions of 72cd8ac3, of which one has today's relay" {
	expect_faults
	start "$OLD" "$NEW" ddb-relay
	peer_start "$OLD"
	replicas_come_and_go
}

# bats test_tags=long
@test "mixed with 97854d98: its router and autoadmin, and a rollback, keep the targets of auto scaling" {
	writes() { # FILTER
		"$NEW/ddb" limits notes --json 2>/dev/null | jq -se "any(.[]; .kind == \"write\" and $1)"
	}
	expect_faults
	start "$NEW" "$OLD" ddb-router
	ddb create notes --key id --provisioned 5:5
	ddb limits notes --scale-writes 8:50:60
	wait_for writes '.provisioned == 8'
	write beside-router
	replace "$OLD" ddb-autoadmin
	wait_for eval 'ddb limits notes --scale-writes 9:50 2>&1 | grep "a version without auto scaling"'
	write beside-autoadmin
	cluster_stop
	with "$OLD" cluster_start
	post UpdateTable '{"TableName":"notes","ProvisionedThroughput":{"ReadCapacityUnits":6,"WriteCapacityUnits":9}}' | jq -e .TableDescription
	write rolled-back
	wait_for "$OLD/ddb" status
	cluster_stop
	with "$NEW" cluster_start
	wait_for writes '.provisioned == 9 and [.min, .max, .target, .rests] == [8, 50, 60, null]'
	ddb limits notes --scale-writes 20:50
	wait_for writes '.provisioned == 20 and .target == 60'
	has_all notes
}
