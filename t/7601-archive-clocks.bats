#!/usr/bin/env bats
# Backups and transactions when one clock is far from the others, or all clocks step.
load bash/helpers

begin() { # [OPTION...]
	own_clocks
	cluster_start "$@"
	ddb create music --key id >/dev/null
}

# Eight items, so that each partition has some.
put_all() { # VALUE
	printf "{\"id\":\"%s\",\"v\":\"$1\"}\n" {1..8} | ddb put music -
}

backup_has() { # VALUE: a backup that is made now has all items, with this value
	local arn
	arn=$(ddb backup music)
	ddb restore "$arn" --as "copy-$1"
	assert_equal "$(ddb scan "copy-$1" --consistent | jq -r .v | uniq -c | xargs)" "8 $1"
}

# add TOKEN [AMOUNT]: one transaction adds to two items, signed by the router's clock.
add() {
	TEST_CLOCK=router post TransactWriteItems "$(jq -nc --arg token "$1" --arg amount "${2:-1}" '{ ClientRequestToken: $token, TransactItems: [
		("1", "2") | { Update: { TableName: "music", Key: { id: { S: . } }, UpdateExpression: "ADD n :n", ExpressionAttributeValues: { ":n": { N: $amount } } } }] }')"
}

sums() {
	TEST_CLOCK=router ddb scan music --consistent | jq '.n // empty' | xargs
}

step_ahead_and_back() {
	ddb recovery music on >/dev/null
	ddb-archive push music
	clock_set all +5m
	put_all old
	clock_set all 0
}

@test "clocks: a backup has the newest items after all clocks were five minutes ahead" {
	begin
	step_ahead_and_back
	put_all new
	backup_has new
}

# bats test_tags=long
@test "clocks: it has them also if everything was restarted after that" {
	expect_faults
	begin
	step_ahead_and_back
	ddb down
	cluster_start
	backup_has old
	put_all new
	backup_has new
}

# bats test_tags=long
@test "clocks: a backup keeps its items when all clocks step back after it" {
	local arn
	begin
	clock_set all +5m
	put_all old
	arn=$(ddb backup music)
	clock_set all -1h
	put_all new
	backup_has new
	ddb restore "$arn" --as before
	assert_equal "$(ddb scan before --consistent | jq -r .v | uniq -c | xargs)" "8 old"
}

@test "clocks: a router that is an hour ahead moves neither the times of entries nor those of commits" {
	local soon
	begin
	ddb-archive push music
	clock_set router +1h
	assert_equal "$(add first) $(add second)" '{} {}'
	clock_set router 0
	ddb put music '{"id":"1","v":"later"}'
	ddb-archive push music
	soon=$(date -u -d '+1 minute' +%FT%T)
	run -0 ddb-archive cat music
	[ "${#lines[@]}" -ge 5 ]
	assert_no_output awk -v soon="$soon" '$1 > soon' <<<"$output"
	run -0 ddb-archive restore music --print --offline
	assert_line '{"id":{"S":"2"},"n":{"N":"2"}}'
	[[ $(ddb-archive list music --json | jq -r .to) < $soon ]]
}

is_gone() { # ID
	[ "$(TEST_CLOCK=router post GetItem "{\"TableName\":\"music\",\"Key\":{\"id\":{\"S\":\"$1\"}},\"ConsistentRead\":true}")" = '{}' ]
}

# bats test_tags=long
@test "clocks: a router that is an hour behind commits, and its tokens outlast the sweeps for expired items" {
	begin --sweep 1s
	ddb ttl music until
	put_all old
	clock_set router -1h
	assert_equal "$(add token)" '{}'
	for _ in 1 2 3; do
		TEST_CLOCK=router ddb put music "{\"id\":\"brief\",\"until\":$((EPOCHSECONDS - 1))}"
		wait_for is_gone brief
	done
	assert_equal "$(add token)" '{}'
	assert_equal "$(sums)" '1 1'
	run -0 add token 5
	assert_output --partial IdempotentParameterMismatchException
	clock_set router 0
	assert_equal "$(add token) $(add other)" '{} {}'
	assert_equal "$(sums)" '2 2'
}

# bats test_tags=long
@test "clocks: a token holds when the router's clock leaps ahead, also in a new router" {
	expect_faults
	begin --replicas 1
	assert_equal "$(add token)" '{}'
	clock_set router +1h
	assert_equal "$(add token)" '{}'
	ddb down
	cluster_start
	assert_equal "$(add token) $(sums)" '{} 1 1'
}

# bats test_tags=long
@test "clocks: an agent that is an hour ahead or behind makes whole backups" {
	local offset
	begin
	for offset in -1h +1h 0; do
		clock_set archive "$offset"
		put_all "at${offset#+}"
		backup_has "at${offset#+}"
	done
	[[ $(ddb-archive list music --json | jq -r .to) < $(date -u -d '+1 minute' +%FT%T) ]]
}

# bats test_tags=long
@test "clocks: prune deletes nothing by a clock that is a year ahead" {
	begin
	ddb recovery music on >/dev/null
	put_all old
	ddb-archive push music
	put_all new
	ddb-archive snapshot music
	wait_for archive_has followed
	clock_set cron +8760h
	TEST_CLOCK=cron run -0 ddb-archive prune --dry-run
	assert_output --partial "the archive ends 365 days before this host's clock"
	refute_output --partial 'would be deleted'
}

values_of() { # TABLE
	ddb scan "$1" --consistent | jq -r .v | uniq -c | xargs
}

is_restorable_until() { # TIME, as date takes it
	local window
	window=$(ddb recovery music) || return 2
	[[ $(cut -d ' ' -f 3 <<<"$window") > $(date -u -d "$1" +%FT%TZ) ]]
}

# bats test_tags=long
@test "clocks: after they were ahead while nothing was written, a restore is as of its time" {
	local time
	begin --replicas 1
	ddb recovery music on >/dev/null
	clock_set all +10m
	wait_for is_restorable_until '-1 minute'
	ddb-archive mend
	ddb-scrub run
	clock_set all 0
	put_all old
	time=$EPOCHREALTIME
	put_all new
	ddb restore music --as copy --to-time "$time"
	assert_equal "$(values_of copy)" '8 old'
	wait_for refute is_restorable_until '+1 minute'
	wait_for ddb status
}

archive_has_leapt() {
	archive_has followed && refute has_output -F 'the archive ends' ddb-archive prune --dry-run
}

system_backups() {
	ddb call ListBackups '{"BackupType":"SYSTEM"}' | jq '.BackupSummaries | length'
}

# bats test_tags=long
@test "clocks: prune keeps history and system backups when all clocks are 50 days ahead, also from the start" {
	local time
	expect_faults
	begin --replicas 1
	ddb create dropped --key id
	ddb recovery dropped on
	ddb drop dropped --yes
	ddb recovery music on
	put_all old
	ddb-archive push music
	time=$EPOCHREALTIME
	put_all new
	ddb-archive snapshot music
	clock_set all +1200h
	wait_for archive_has_leapt
	ddb-archive prune
	assert_equal "$(system_backups)" 1
	ddb down
	ddb-archive prune
	cluster_start
	run -0 ddb-archive prune --dry-run --trust-clock
	assert_output --partial 'would be deleted'
	run -0 ddb-archive prune
	assert_output --partial 'the clock has jumped 50 days ahead'
	echo damaged >"$DDB_HOME/archive-state/clock"
	ddb-archive prune
	clock_set all 0
	wait_for refute is_restorable_until '+1 minute'
	run -0 ddb-archive prune
	assert_output ''
	assert_equal "$(ddb-archive restore music --print --to-time "$time" | jq -r .v.S | uniq -c | xargs)" '8 old'

	clock_set all +1200h
	put_all later
	wait_for archive_has_leapt
	run -0 ddb-archive prune --max-bytes 1
	assert_output --regexp 'music: [0-9]+ objects deleted'
	assert_equal "$(system_backups)" 1
	ddb-archive prune --trust-clock
	assert_equal "$(system_backups)" 0
	run -0 ddb-archive prune
	refute_output --partial jumped
}

status_says() { # TEXT
	has_output -F "$1" ddb status
}

# bats test_tags=long
@test "clocks: a time at which timestamps were ahead is refused, with the times that are possible" {
	local time possible='can be restored to times up to ([^ ]+) and from ([^ ]+) on' from to
	begin --replicas 1
	put_all first
	step_ahead_and_back
	put_all new
	time=$EPOCHREALTIME
	run ! ddb-archive restore music --print --to-time "$time"
	[[ $output =~ $possible ]]
	from=${BASH_REMATCH[1]} to=${BASH_REMATCH[2]}
	run ! ddb restore music --as copy --to-time "$time"
	assert_output --regexp "$possible"
	run ! ddb-archive export music --bucket exports --to-time "$time"
	assert_output --regexp "$possible"
	run ! ddb-archive export music --bucket exports --incremental-from "$time"
	assert_output --regexp "$possible"
	wait_for status_says 'its timestamps are ahead'
	refute ddb status

	ddb-archive restore music --as until --to-time "$from"
	ddb-archive restore music --as inexact --to-time "$time" --inexact
	ddb restore music --as latest
	assert_equal "$(values_of until), $(values_of inexact), $(values_of latest)" '8 first, 8 first, 8 new'
	ddb-archive restore music --as since --to-time "$to"
	assert_equal "$(values_of since)" '8 new'
	ddb-archive verify music
	ddb recovery music off
	wait_for ddb status
}

# recovered ARCHIVE: the ids that a new cluster gets of both tables.
recovered() {
	ddb-archive recover --repo "dir:$TEMP/$1" >&2
	{ ddb scan music --consistent && ddb scan other --consistent; } | jq -r .id | xargs
	ddb drop music --yes >&2
	ddb drop other --yes >&2
}

# bats test_tags=long
@test "clocks: a recovery has all or nothing of a transaction that commits before the restorable time of one of its tables" {
	local follower
	begin --replicas 1
	ddb create other --key id
	ddb recovery music on
	ddb recovery other on
	wait_for archive_has followed 2
	follower=$(pgrep -f "ddb-archive push --home $DDB_HOME .*--follow")
	kill -STOP "$follower"
	clock_set all +10m
	ddb-archive push other
	clock_set all 0
	post TransactWriteItems "$(jq -nc '{ TransactItems: [("music", "other") | { Put: { TableName: ., Item: { id: { S: . } } } }] }')"
	ddb-archive push music
	cp -r "$DDB_HOME/archive" "$TEMP/half"
	ddb-archive push other
	cp -r "$DDB_HOME/archive" "$TEMP/whole"
	kill -CONT "$follower"
	ddb down
	archive_has intents 0
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	assert_no_output recovered half
	assert_equal "$(recovered whole)" 'music other'
}

# bats test_tags=long
@test "recover: has all or nothing of a transaction with a table that the last round has left out" {
	local follower
	begin --replicas 1
	ddb create other --key id
	ddb recovery music on
	wait_for archive_has followed
	follower=$(pgrep -f "ddb-archive push --home $DDB_HOME .*--follow")
	kill -STOP "$follower"
	ddb recovery other on
	ddb-archive push other
	post TransactWriteItems "$(jq -nc '{ TransactItems: [("music", "other") | { Put: { TableName: ., Item: { id: { S: . } } } }] }')"
	ddb-archive push music
	cp -r "$DDB_HOME/archive" "$TEMP/half"
	kill -CONT "$follower"
	ddb down
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	assert_no_output recovered half
}

# bats test_tags=long
@test "clocks: status tells of the correction of clocks that were behind from the start" {
	own_clocks
	clock_set all -5m
	cluster_start --replicas 1
	ddb create music --key id
	ddb recovery music on
	wait_for archive_has followed
	refute status_says leapt
	clock_set all 0
	wait_for status_says 'if they were behind, a restore to an earlier time has writes'
	wait_for ddb status
}

# A token gets its expiry shortly after the answer, so a single step of the clocks may come too early.
has_expired() {
	clock_set all "+$((SECONDS + 1))h"
	ddb metrics | grep '^ddb_node_expired_items_total.* [1-9]'
}

# bats test_tags=long
@test "clocks: status tells of tokens that have expired while all clocks were ahead" {
	begin --replicas 1 --sweep 1s
	assert_equal "$(add token)" '{}'
	wait_for has_expired
	clock_set all 0
	wait_for status_says 'tokens of transactions may have expired early'
}
