#!/usr/bin/env bats
# A home that commit 8781f6b made opens, and its archive restores.  t/golden/make-home-v2 says how they came about.
# So does an archive of commit 8a0c43c8, from t/golden/make-archive-v10.
load bash/helpers
load bash/history
load bash/keys

AT_BACKUP='a99 b101 c100 d100 e100 f100 g100 h100'
BETWEEN='a99 b101 c98 d102 e100 f100 g100 h100'
ARCHIVED='a99 b101 c98 d102 e97 f103 h100'
AT_END='a103 b101 c98 d102 e97 f103 h96'

# The clocks go on from the time when the home was stopped: streams and points in time are not kept for ever.
setup() {
	local tarball=golden/home-v2.tar.xz
	[[ $BATS_TEST_DESCRIPTION != *8a0c43c8* ]] || tarball=golden/archive-v10.tar.xz
	own_clocks
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/$tarball"
	clock_set all "$(printf '%+dms' $(($(<"$TEMP/end") / 1000 + 60000 - $(now_ms))))"
}

has() { # MONEY TABLE [OPTION...]
	assert_equal "$(ddb scan "${@:2}" | jq -r '"\(.id)\(.money)"' | sort | xargs)" "$1"
}

has_with_indexes() { # MONEY TABLE
	has "$1" "$2" --consistent
	has "$1" "$2" --index by-money --consistent
	wait_for has "$1" "$2" --index by-town
}

printed() { # [OPTION...]
	ddb-archive restore bank --print "$@" | jq -r '.id.S + .money.N' | sort | xargs
}

@test "a home of 8781f6b: it opens with its indexes, stream and last transaction, and its backup and earlier times restore" {
	expect_faults
	cluster_start
	wait_for has "$AT_END" bank --consistent
	has_with_indexes "$AT_END" bank
	assert_equal "$(ddb ttl bank)" until
	assert_equal "$(ddb tail bank --from start --once --quiet | jq -r '.dynamodb.NewImage | select(.id.S == "a").money.N' | xargs)" '100 99 103'
	ddb restore "$(<"$TEMP/backup")" --as at-backup
	has_with_indexes "$AT_BACKUP" at-backup
	assert_equal "$(printed --to-time "$(<"$TEMP/between")")" "$BETWEEN"
	assert_equal "$(printed)" "$AT_END"
	ddb-archive verify
}

# bats test_tags=long
@test "a home of 8781f6b: at the newest level its archive goes on, and all earlier times stay restorable" {
	local arn later='a103 b96 c103 d102 e97 f103 h96'
	expect_faults
	cluster_start
	wait_for eval "ddb status 2>&1 | grep 'note: below format level 3.*a part of a transaction'"
	wait_for ddb upgrade finish                      # refused until all nodes have answered
	run -0 -1 ddb status
	refute_output --partial 'below format level'
	wait_for has "$AT_END" bank --consistent
	run -0 post TransactWriteItems "$(jq -nc '{ ClientRequestToken: "later", TransactItems: [(["b", "-5"], ["c", "5"]) | { Update: { TableName: "bank",
		Key: { id: { S: .[0] }, kind: { S: "account" } }, UpdateExpression: "ADD money :n", ExpressionAttributeValues: { ":n": { N: .[1] } } } }] }')"
	assert_output '{}'
	arn=$(ddb backup bank)
	ddb-archive snapshot bank
	ddb-archive prune --quiet
	ddb restore "$arn" --as later
	has_with_indexes "$later" later
	ddb restore bank --to-time "$(<"$TEMP/between")" --as between
	has_with_indexes "$BETWEEN" between
	ddb restore "$(<"$TEMP/backup")" --as at-backup
	has "$AT_BACKUP" at-backup --consistent
	ddb restore "$(<"$TEMP/backup-notes")" --as old-notes
	assert_equal "$(ddb scan old-notes --consistent)" '{"id":"1","text":"kept"}'
	assert_equal "$(printed)" "$later"
	ddb-archive verify
	ddb-archive drill bank
}

# bats test_tags=long
@test "an archive of 8781f6b: a new cluster recovers all its tables" {
	DDB_HOME_WANTED=$TEMP/new cluster_start
	ddb-archive recover --repo "dir:$TEMP/home/archive"
	has_with_indexes "$ARCHIVED" bank
	assert_equal "$(ddb scan notes --consistent)" '{"id":"1","text":"kept"}'
}

# bats test_tags=long
@test "a home of 8781f6b: it is told to finish the upgrade before a replica, and then gets one" {
	expect_faults
	cluster_start
	run -2 ddb replica bank add eu-west-1
	assert_output --partial "Run \`ddb upgrade finish\`"
	wait_for ddb upgrade finish
	run -2 ddb replica bank add eu-west-1
	assert_output --partial 'Region eu-west-1 is not supported'
	cluster_stop
	regions_start us-east-1,eu-west-1
	wait_for has "$AT_END" bank --consistent
	ddb replica bank add eu-west-1
	has "$AT_END" bank --consistent --region eu-west-1
	wait_for has "$AT_END" bank --index by-town --region eu-west-1
	ddb --region eu-west-1 del bank h account
	wait_for has "${AT_END% h96}" bank --consistent
}

@test "an archive of 8a0c43c8: with its kit a new cluster lists, verifies and recovers it, and every backup and time restores" {
	local lost
	cd "$TEMP"
	export MODEL=$TEMP/model
	lost=$(awk '$1 == "cluster" { print $2 }' kit)
	find repo -type f -exec sha256sum {} + >sums
	cluster_start --replicas 1
	ddb-archive key
	ddb config set archive "dir:$TEMP/repo"
	ddb kit load kit
	run -0 ddb-archive list --cluster "$lost" --json
	assert_equal "$(jq -r .table <<<"$output" | sed 's/-.*//' | sort | xargs)" 'audit bank gone notes short torn'
	assert_no_output ddb-archive verify --cluster "$lost"
	assert_no_output ddb-archive list --cluster "$lost" --gaps bank
	run -0 ddb-archive list --cluster "$lost" --gaps torn
	assert_output --partial torn
	prints_model_items <(model_items bank) bank --cluster "$lost"

	ddb-archive recover
	history_check
	wait_for as app ddb get bank a
	run -5 as app ddb get audit a
	sha256sum --check --quiet sums
}
