#!/usr/bin/env bats
# recover brings back the tables that the cluster had at the chosen time.
load bash/helpers

setup() {
	temp_dir
	mkdir "$TEMP/repo"
}

new_cluster() { # NAME [OPTION...]
	DDB_HOME_WANTED=$TEMP/$1 cluster_start --replicas 1 "${@:2}"
	ddb config set archive "dir:$TEMP/repo"
}

# Each table with the id of its item.
contents() {
	local table
	for table in $(ddb tables); do
		echo "$table=$(ddb scan "$table" --consistent | jq -r .id | sort | paste -sd,)"
	done | xargs
}

fill() { # TABLE ID [on]
	ddb create "$1" --key id
	[ $# -eq 2 ] || ddb recovery "$1" on
	ddb put "$1" "{\"id\":\"$2\"}"
	ddb-archive push "$1"
}

is_past() { # TIME
	jq -en "$EPOCHREALTIME > $1 + 0.01"
}

take_time() {
	wait_for is_past "$EPOCHREALTIME"
	TIME=$EPOCHREALTIME
	wait_for is_past "$TIME"
}

# At TIME the cluster has kept=1, prices=old and private=1.  In the end it has kept=1,2, prices=new and young=1.
first_life() {
	fill kept 1 on
	fill prices old on
	fill private 1
	take_time
	ddb put kept '{"id":"2"}'
	ddb drop private --yes
	ddb drop prices --yes
	fill prices new on
	fill young 1
	ddb down
}

@test "recover: dropped tables are listed, and come back by name, or for a time at which they existed" {
	local earlier
	new_cluster a
	first_life
	new_cluster b
	earlier=$(ddb-archive recover --dropped --dry-run --json prices | jq -r 'select(.state == "dropped").as')
	run -0 --separate-stderr ddb-archive recover --json
	assert_equal "$(jq -r 'select(.state == "dropped") | .table, .result' <<<"$output" | xargs)" 'prices not needed private not needed'
	assert_regex "$stderr" '2 dropped tables are not recovered'
	assert_equal "$(contents)" 'kept=1,2 prices=new young=1'
	ddb-archive recover private "$earlier"
	assert_equal "$(contents)" "kept=1,2 prices=new $earlier=old private=1 young=1"
	ddb down
	DDB_HOME_WANTED=$TEMP/c cluster_start --replicas 1
	ddb-archive recover --repo "dir:$TEMP/repo" --cluster "$(sed -n 's/^cluster //p' "$TEMP/a/cluster")" --to-time "$TIME"
	assert_equal "$(contents)" 'kept=1 prices=old private=1'
}

@test "recover: a table with recovery counts as dropped from its final backup on" {
	new_cluster a
	fill kept 1 on
	fill prices old on
	ddb drop prices --yes
	take_time
	ddb down
	new_cluster b
	ddb-archive recover --to-time "$TIME"
	assert_equal "$(contents)" 'kept=1'
}

# bats test_tags=long
@test "recover: a time of a predecessor gives the tables of that time, and a later drop of an inherited table counts" {
	new_cluster a
	first_life
	new_cluster b
	ddb-archive recover
	ddb drop young --yes # this cluster has never archived it
	fill own 1
	ddb backup own
	ddb down
	DDB_HOME_WANTED=$TEMP/c cluster_start --replicas 1
	ddb-archive recover --repo "dir:$TEMP/repo" --to-time "$TIME"
	assert_equal "$(contents)" 'kept=1 prices=old private=1'
	ddb down
	new_cluster d
	ddb-archive recover
	assert_equal "$(contents)" 'kept=1,2 own=1 prices=new'
}

# bats test_tags=long
@test "recover: abandoned attempts cost no table and no user" {
	new_cluster a
	ddb user create alice
	first_life
	new_cluster never-began
	ddb down
	new_cluster only-linked
	ddb-archive adopt
	ddb down
	new_cluster in-part
	ddb-archive recover kept
	ddb put kept '{"id":"3"}'
	ddb down
	new_cluster last
	ddb-archive recover
	assert_equal "$(contents)" 'kept=1,2,3 prices=new young=1'
	run -0 ddb user list
	assert_output --partial alice
}

# bats test_tags=long
@test "recover: without a record of the drop, only a proof counts" {
	new_cluster a --format-level 10
	fill final 1 on
	ddb drop final --yes
	first_life
	rm -r "$TEMP"/repo/*/dropped # earlier versions do not store these
	new_cluster b
	ddb-archive recover
	assert_equal "$(contents)" 'kept=1,2 prices=new private=1 young=1'
}

@test "recover: a time just after a drop does not bring the table back, however long its final backup took" {
	local lock
	new_cluster a
	fill kept 1 on
	fill private 1
	fill quick 1 on
	fill slow 1 on
	exec {lock}>"$DDB_HOME/run/push-slow.lock"
	flock "$lock"
	ddb drop slow --yes --no-wait
	flock -u "$lock"
	wait_for refute has_output -x slow ddb tables
	ddb drop quick --yes
	ddb drop private --yes
	take_time
	ddb put kept '{"id":"2"}'
	ddb down
	new_cluster b
	ddb-archive recover --to-time "$TIME"
	assert_equal "$(contents)" kept=1
}

@test "recover: a table that only a vanished archive has is reported, and comes back after a take-over and mend" {
	local old
	new_cluster lost
	fill cold 1
	old=$(basename "$(dirname "$TEMP"/repo/*/commit)")
	ddb down
	mv "$TEMP/repo/$old" "$TEMP/away"
	DDB_HOME_WANTED=$TEMP/lost cluster_start
	fill warm 2
	ddb down
	cp -a "$TEMP/away/." "$TEMP/repo/$old"

	new_cluster new
	run -3 ddb-archive recover
	assert_output --partial 'also has an archive that had vanished'
	assert_equal "$(contents)" warm=2
	ddb-archive take-over --force --cluster "$old"
	ddb-archive mend
	ddb-archive recover cold
	assert_equal "$(contents)" 'cold=1 warm=2'
}
