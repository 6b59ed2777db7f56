#!/usr/bin/env bats
# From one version to the next and back, one process after the other, while clients go on.  The load and its judge are t/kill's.
# prepare: t/tools/earlier 6ad2515 && t/tools/earlier --all 8781f6b
load bash/helpers
load bash/load
load bash/versions

EARLIER=6ad2515                                  # the last version of level 1
RELEASED=8781f6b                                 # 0.1.1027, of level 2

# OLD has the programs of the earlier version.  A cluster can run from $TEMP/bin, where programs are replaced.
two_versions() { # [--all COMMIT]
	need_installed EARLIER_BIN tools/earlier "${@:-$EARLIER}"
	temp_dir
	OLD=$TEMP/old
	mkdir "$OLD" "$TEMP/bin"
	cp "$EARLIER_BIN"/ddb* "$OLD"
	cp "$DDB_TEST_BIN/ddb-archive" "$OLD"
}

# bats test_tags=long
@test "upgrade: nodes of two versions are mixed in every way under load, and nothing is lost" {
	local new=$DDB_TEST_BIN
	expect_faults
	two_versions
	install_from "$OLD" ddb ddb-{node,router,memds,autoadmin,archive}
	PATH=$TEMP/bin:$PATH THROTTLE=1 cluster_start
	load_begin --indexes
	# Of a, b and c these are new: a, ab, b, bc, abc, ac, c, none.
	replace "$new" ddb-memds
	replace "$new" ddb-node a
	replace "$new" ddb-autoadmin
	replace "$new" ddb-node b
	replace "$OLD" ddb-node a
	replace "$new" ddb-router
	replace "$new" ddb-node c
	replace "$new" ddb-node a
	wait_for level '.level == 1 and .safe'
	replace "$OLD" ddb-node b
	replace "$OLD" ddb-autoadmin
	replace "$OLD" ddb-node a
	replace "$OLD" ddb-router
	replace "$OLD" ddb-node c
	replace "$OLD" ddb-memds
	wait_for level '.level == 1 and (.safe | not)'
	run -1 "$new/ddb" upgrade finish
	assert_output --partial 'node a supports only format level 1'
	load_end
}

# A table comes, splits and goes, and all replicas of a node move to a new one.
administer() { # OLD-NODE NEW-NODE ZONE
	local ddb=$DDB_TEST_BIN/ddb
	"$ddb" create "on-$2" --key id:S
	"$ddb" put "on-$2" '{"id":"kept"}'
	"$ddb" split "on-$2" --at kept
	"$ddb" node add "$2" --zone "$3"
	"$ddb" node drain "$1"
	"$ddb" node remove "$1"
	assert_equal "$("$ddb" get "on-$2" kept --consistent | jq -r .id)" kept
	"$ddb" drop "on-$2" --yes
}

# bats test_tags=long
@test "upgrade: the autoadmin of 0.1.1027 and today's each administer the other's nodes, under load" {
	local new=$DDB_TEST_BIN
	expect_faults
	two_versions --all $RELEASED
	cp "$new/ddb-gac" "$OLD"
	install_from "$OLD" ddb ddb-{node,router,memds,autoadmin,archive,gac}
	PATH=$TEMP/bin:$PATH THROTTLE=1 cluster_start
	load_begin --indexes
	replace "$new" ddb-autoadmin
	administer a d zone-a
	replace "$new" ddb-router
	replace "$new" ddb-node b
	replace "$new" ddb-node d
	replace "$new" ddb-memds
	replace "$OLD" ddb-autoadmin
	administer c e zone-c
	load_end
}

# bats test_tags=long
@test "upgrade: once it is finished the version before refuses the home" {
	expect_faults
	two_versions
	PATH=$DDB_TEST_BIN:$PATH cluster_start --format-level 1
	ddb create music --key artist:S
	ddb put music '{"artist":"Bach"}'
	ddb down

	# At level 1 a home has nothing that the version before cannot read.
	"$OLD/ddb" up -d --port 0 3>&-
	eval "$(ddb env)"
	assert_equal "$(ddb get music Bach | jq -r .artist)" Bach
	ddb down

	cluster_start
	ddb upgrade finish
	assert_equal "$(head -1 "$DDB_HOME/cluster")" "format $NEWEST_LEVEL"
	run -0 ddb upgrade check
	assert_output --partial "The cluster is at format level $NEWEST_LEVEL"
	refute_output --partial 0.1.0
	ddb down
	run -2 "$OLD/ddb" up -d --port 0
	assert_output --partial 'made by a newer version of ddb'
	cluster_start
	assert_equal "$(ddb get music Bach | jq -r .artist)" Bach
}

add_to_all() {
	post TransactWriteItems "$(jq -nc '{ TransactItems: [range(8) | { Update: { TableName: "music", Key: { id: { S: tostring } },
		UpdateExpression: "ADD n :n", ExpressionAttributeValues: { ":n": { N: "1" } } } }] }')"
}

# One transaction adds 1 to eight items, which the archive then has.
transact_and_restore() { # N
	add_to_all
	assert_equal "$("$DDB_TEST_BIN/ddb-archive" restore music --print | jq -r .n.N | uniq -c | xargs)" "8 $1"
}

takes_one_phase() {
	post TransactWriteItems '{"TransactItems":[{"Put":{"TableName":"music","Item":{"id":{"S":"alone"}}}}]}'
	"$DDB_TEST_BIN/ddb" metrics | grep -q '^ddb_node_transactions_one_phase_total.* [1-9]'
}

commit_timestamps() {
	"$DDB_TEST_BIN/ddb-archive" cat music --json | jq -s 'map(.entry.commit // empty) | unique | length'
}

# bats test_tags=long
@test "upgrade: mixed versions commit and archive transactions, which have commit timestamps once it is finished" {
	local new=$DDB_TEST_BIN
	expect_faults
	two_versions
	install_from "$OLD" ddb ddb-{node,router,memds,autoadmin,archive}
	PATH=$TEMP/bin:$PATH THROTTLE=1 cluster_start
	ddb create music --key id:S
	transact_and_restore 1
	replace "$new" ddb-node a
	replace "$new" ddb-node b
	transact_and_restore 2
	replace "$new" ddb-router
	transact_and_restore 3
	replace "$new" ddb-node c
	replace "$new" ddb-memds
	replace "$new" ddb-autoadmin
	transact_and_restore 4
	assert_equal "$(commit_timestamps)" 0
	wait_for "$new/ddb" upgrade finish
	transact_and_restore 5
	assert_equal "$(commit_timestamps)" 1
	wait_for takes_one_phase
}

@test "upgrade: a cluster that began at level 1 goes to 6 with its first transaction, although the cluster file is locked" {
	local lock
	old_cluster_file a b c
	cluster_start
	ddb create music --key id:S
	level '.level == 1'
	run -0 ddb upgrade check
	assert_output --partial 'It has no upgrade to finish'
	exec {lock}<"$DDB_HOME"
	flock "$lock"
	add_to_all
	assert_equal "$(for n in a b c; do ddb-wal cat --json "$DDB_HOME/node-$n/wal"; done | jq -s 'map(.entry.commit? // empty) | unique | length')" 1
	level '.level == 6'
	exec {lock}<&-
	wait_for grep -qx 'format 6' "$DDB_HOME/cluster"
	transact_and_restore 2
	level '.level == 11' # the archive has got a manifest
}

# bats test_tags=long
@test "upgrade: it is not finished while a process does not answer" {
	expect_faults
	cluster_start --format-level 1
	PAUSED=$(pgrep -f -- "ddb-node --home $DDB_HOME .*--node b")
	kill -STOP "$PAUSED"
	run -1 ddb upgrade check
	assert_line --regexp '^node b +away$'
	assert_line 'node b is down or does not respond, so it cannot be checked.'
	assert_output --partial 'no way back to version 0.1.0'
	run -1 ddb upgrade finish
	assert_output --partial 'node b does not respond'
	assert_equal "$(head -1 "$DDB_HOME/cluster")" 'format 1'
	kill -CONT "$PAUSED"
	wait_for ddb upgrade finish
}
