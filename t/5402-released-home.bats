#!/usr/bin/env bats
# The programs of commit 97854d98 or 8a0c43c8 make a home with all that they can store.  Today's open it, and its archive.
# prepare: t/tools/earlier --all 97854d98
# prepare: t/tools/earlier --all 8a0c43c8
load bash/helpers
load bash/keys
load bash/versions

B=eu-west-1

setup() {
	RELEASE=97854d98 LEVEL=8
	[[ $BATS_TEST_DESCRIPTION != *8a0c43c8* ]] || RELEASE=8a0c43c8 LEVEL=10
	need_release $RELEASE
	expect_faults
	temp_dir
	cd "$TEMP" || return
}

put() { # ID [BYTES]
	printf '{"id":"%s","n":1,"town":"t-%s","year":"y","v":[1,%d],"pad":"%s"}\n' "$1" "$1" ${#1} "$(head -c "${2:-3}" /dev/urandom | base64 -w0)" |
		ddb put music -
}

items() { # TABLE [OPTION...]
	ddb scan "$@" | jq -Sc . | sort
}

has_items() { # FILE TABLE [OPTION...]
	items "${@:2}" | cmp - "$1"
}

has_with_indexes() { # FILE TABLE
	has_items "$@" --consistent
	has_items "$@" --index by-year --consistent
	wait_for has_items "$@" --index by-town
}

count_once() {
	post TransactWriteItems "$(jq -nc '{ ClientRequestToken: "once", TransactItems: [("a", "b") | { Update: { TableName: "music",
		Key: { id: { S: . }, n: { N: "1" } }, UpdateExpression: "ADD plays :n", ExpressionAttributeValues: { ":n": { N: "1" } } } }] }')" | grep -x '{}'
}

deliver() {
	ddb-trigger music --checkpoint checkpoint --starting-position TRIM_HORIZON --once -- cat | jq -r '.Records[].dynamodb.Keys.id.S' | sort | xargs
}

# The port stays the same, because the files of keys name it.
up() {
	ddb up -d --port "$DDB_PORT" --no-throttle 3>&-
	wait_for ddb status -q
}

make_tables() {
	ddb create music --key id --sort n:N --local by-year=year --global by-town=town
	ddb index music add near=v --vector --dimensions 2
	ddb tail music --enable --once
	ddb ttl music until
	ddb tag music team=red
	ddb recovery music on
	put a
	put b
	put gone
	put large 140000
	ddb backup music >backup
	items music --consistent >at-backup
	count_once
	ddb split music --at b
	ddb del music gone 1
	items music --consistent >between
	date +%s.%N >between.time
	deliver
	put undelivered 100000
	items music --consistent >at-end
	assert_equal "$(jq -r '.id + (.plays // "" | tostring)' at-end | xargs)" 'a1 b1 large undelivered'
	ddb create notes --key id
	ddb replica notes add $B
	ddb put notes '{"id":"deleted"}'
	wait_for ddb --region $B get notes deleted
}

# With 97854d98 the table's policy has an action that is no longer accepted there.
make_keys() {
	local more='[]'
	[ $RELEASE != 97854d98 ] || more='["dynamodb:GetRecords"]'
	ddb key create app --write music >app
	ddb role create reader --trust app --read music
	assume app reader >session
	policy Deny DeleteItem '"*"' | jq --argjson more "$more" '.Statement[0] |= (.Principal = "*" | .Action = [.Action] + $more)' |
		ddb policy put table/music --policy -
}

# What must not depend on the version.
picture() {
	ddb desc music --schema
	ddb ttl music
	ddb tag music
	ddb tail music --from start --once --quiet | jq -Sc . | sort
	ddb search music --index near '[1,5]'
	ddb key export
	ddb policy show table/music
}

make_home() {
	regions_start us-east-1,$B
	make_tables
	make_keys
	picture >picture
	ddb-archive push
}

keys_hold() {
	wait_for as app ddb get music a 1
	run -5 as app ddb del music a 1
	assert_output --partial 'explicit deny in a resource-based policy'
	as session ddb get music a 1
	run -5 as session ddb put music '{"id":"x","n":1}'
}

is_whole() {
	count_once
	has_with_indexes at-end music
	assert_no_output eval 'picture | diff picture - | cut -c -300'
	keys_hold
}

restores() { # SUFFIX
	ddb restore "$(<backup)" --as "at-backup$1"
	has_with_indexes at-backup "at-backup$1"
	ddb restore music --to-time "$(<between.time)" --as "between$1"
	has_with_indexes between "between$1"
	ddb-archive restore music --as "at-end$1"
	has_with_indexes at-end "at-end$1"
	ddb-archive verify
	run -0 ddb-archive list music --gaps
	refute_output
}

notes_are() { # IDS
	assert_equal "$(items notes | jq -r .id | xargs), $(items notes --region $B | jq -r .id | xargs)" "$1, $1"
}

kill_cluster() {
	local pid pids
	mapfile -t pids < <(find "$DDB_HOME" -name ddb.pid -exec cat {} + && pgrep -f -- "--home $DDB_HOME")
	kill -KILL "${pids[@]}" 2>/dev/null || :
	for pid in "${pids[@]}"; do
		wait_for is_dead "$pid"
	done
}

opens_after_crash() {
	with "$OLD" make_home
	with "$OLD" ddb region cut $B
	ddb put notes '{"id":"here"}'
	ddb --region $B put notes '{"id":"there"}'
	ddb --region $B del notes deleted
	kill_cluster
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb region mend $B
	wait_for notes_are 'here there'
	wait_for ddb status -q
	is_whole
	assert_equal "$(deliver)" undelivered
	restores 1
	ddb-scrub run --quiet --target-interval 1s
	level ".level == $LEVEL"
}

rolls_back_until_finished() {
	with "$OLD" make_home
	with "$OLD" ddb down
	up
	is_whole
	ddb node add d --zone zone-a
	ddb node drain a
	ddb node remove a
	ddb replica notes remove $B
	ddb replica notes add $B
	ddb put notes '{"id":"new"}'
	assert_equal "$(deliver)" undelivered
	put newer 100000
	assume app reader >session
	ddb backup music >backup
	items music --consistent | tee at-backup >at-end
	picture >picture
	ddb down

	with "$OLD" up
	with "$OLD" is_whole
	assert_equal "$(with "$OLD" deliver)" newer
	with "$OLD" restores 1
	ddb --region $B del notes deleted
	wait_for notes_are new
	with "$OLD" ddb down

	up
	wait_for ddb upgrade finish
	ddb down
	sums() { find "$DDB_HOME"/{cluster,node-?} -type f -exec cksum {} + | sort; }
	sums >before
	run -2 "$OLD/ddb" up -d --port 0
	assert_output --partial 'made by a newer version of ddb'
	for program in 'node --node b' router autoadmin relay 'archive push'; do
		# shellcheck disable=SC2086
		run -2 timeout "$WAIT_SECONDS" "$OLD"/ddb-$program --home "$DDB_HOME"
		assert_output --partial 'made by a newer version of ddb'
	done
	sums | diff before -
	up
	is_whole
	restores 2
	ddb put notes '{"id":"nine"}'
	wait_for notes_are 'new nine'
}

# bats test_tags=long
@test "a home of 97854d98: it opens whole after a crash, and its trigger, archive and replication go on" {
	opens_after_crash
}

# bats test_tags=long
@test "a home of 97854d98: that version opens it again until the upgrade is finished, and refuses it afterwards" {
	rolls_back_until_finished
}

# bats test_tags=long
@test "a home of 8a0c43c8: it opens whole after a crash, and its trigger, archive and replication go on" {
	opens_after_crash
}

# bats test_tags=long
@test "a home of 8a0c43c8: that version opens it again until the upgrade is finished, and refuses it afterwards" {
	rolls_back_until_finished
}

runs_in_format() { # 1|2: prints their number
	local magic=('' SQLite ddbrun2)
	find "$DDB_HOME"/node-?/store -name '*.run' -exec head -qc 7 {} + 2>/dev/null | grep -ao "${magic[$1]}" | wc -l
}

has_runs_in_format() {
	[ "$(runs_in_format "$1")" -gt 0 ]
}

all_are_rewritten() {
	! has_runs_in_format 1
}

counts() { # TABLE ITEMS
	ddb status --json | jq -e --arg table "$1" --argjson n "$2" '[.cluster.tables[] | select(.name == $table).partitions[].items] | add == $n'
}

sums_of_tables() {
	local table
	for table in small large; do
		ddb scan $table --consistent | cksum
	done
}

# The old runs overlap, and have overwritten rows, tombstones and references to blob files.
# bats test_tags=long
@test "a home of 97854d98: its runs are rewritten in format 2, also through a kill, and keep every item" {
	local small=(--table small --items 120000 --warmup 0) key
	with "$OLD" cluster_start
	wait_for "$OLD/ddb" upgrade finish
	ddb bench "${small[@]}" --load --batch --connections 8 --duration 0
	ddb bench --table large --items 100 --size 50000 --load --connections 4 --duration 0
	with "$OLD" restart_with_runs
	ddb bench "${small[@]}" --workload w --duration 1s
	for key in $(seq -f 'user%012g' 0 5000 119999); do
		ddb del small "$key"
	done
	sums_of_tables >sums
	wait_for stores_have_all
	with "$OLD" ddb down

	up
	assert [ "$(runs_in_format 1)" -ge 12 ]
	refute has_runs_in_format 2
	wait_for ddb upgrade finish
	wait_for has_runs_in_format 2
	kill_cluster
	up
	sums_of_tables | diff sums -
	wait_for all_are_rewritten
	sums_of_tables | diff sums -
	wait_for counts small $((120000 - 24))
	run -0 ddb-scrub run --level disk --limit-rate 10G
}

recovers_from_archive() {
	with "$OLD" make_home
	with "$OLD" ddb down
	mv "$DDB_HOME" lost
	ddb up -d --port "$DDB_PORT" --credentials lost/credentials 3>&-
	ddb-archive recover --repo "dir:$TEMP/lost/archive" --access-key lost/access.key
	has_with_indexes at-end music
	assume app reader >session
	keys_hold
}

# bats test_tags=long
@test "an archive of 97854d98: a new cluster recovers its tables, keys and policies" {
	recovers_from_archive
}

# bats test_tags=long
@test "an archive of 8a0c43c8: a new cluster recovers its tables, keys and policies" {
	recovers_from_archive
}
