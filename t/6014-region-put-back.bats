#!/usr/bin/env bats
# A region that is put back from an older copy of its home.
load bash/helpers

A=us-east-1 B=eu-west-1 C=ap-south-1

up() {
	ddb up -d --port 0 --replicas 1 --regions $A,$B,$C >/dev/null 3>&-
}

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP DDB_HOME=$TEMP/home
}

begin() { # REGION...
	local region
	up
	ddb create notes --key id
	for region; do
		ddb replica notes add "$region"
	done
}

put() { # REGION ID...
	printf '{"id":"%s"}\n' "${@:2}" | ddb load notes --region "$1"
}

have() { # IDS REGION...
	local region
	for region in "${@:2}"; do
		assert_equal "$(ddb --region "$region" scan notes --consistent | jq -r .id | sort | xargs)" "$1" || return 1
	done
}

says() { # REGION COMMAND TEXT
	has_output -F "$3" ddb --region "$1" "$2"
}

copy_b() {
	ddb down
	cp -a "$(region_home $B)" "$TEMP/copy"
	up
}

put_b_back() {
	ddb down
	rm -r "$DDB_HOME/regions/$B"
	mv "$TEMP/copy" "$DDB_HOME/regions/$B"
	up
}

is_swept() { # REGION
	"$DDB_TEST_BIN/ddb-relay" pull notes --all --from "$1" | jq -se 'any(.end) and all(.deleted | not)'
}

heals() { # IDS REGION...
	local region
	wait_for have "$@"
	for region in "${@:2}"; do
		wait_for says "$region" events "region $B was put back from an older copy"
		wait_for ddb --region "$region" status -q
	done
	wait_for ddb-scrub --level regions --limit-rate 1G
	have "$@"
}

cut_b() { # REGION
	ddb --region "$1" region cut $B
	wait_for sh -c "ddb --region $1 region list --json | jq -se 'any(.cut and (.reachable | not))'"
}

# bats test_tags=long
@test "put back: lost writes and deletes reach all regions, also after splits and new writes" {
	begin $B $C
	put $B deleted kept
	wait_for have 'deleted kept' $A $C
	copy_b
	cut_b $C
	ddb --region $B split notes --at lost
	ddb --region $B del notes deleted
	put $B lost
	wait_for have 'kept lost' $A
	cut_b $A
	put_b_back
	ddb --region $B split notes --at n1
	put $B n{1..8}
	ddb region mend $B
	wait_for says $A status "$B, which was put back from an older copy"
	refute ddb status -q
	ddb --region $C region mend $B
	heals "$(echo kept lost n{1..8})" $A $B $C
	wait_for says $B status 'repeat revocations; see ddb-regions(7)'
	refute says $A status 'repeat revocations'
}

# bats test_tags=long
@test "put back: an item whose tombstone is gone does not return, not even in a replica that the copy does not know" {
	daemon_options ddb-relay --horizon 200ms
	begin $B
	put $A gone-a kept
	put $B gone-b
	wait_for have 'gone-a gone-b kept' $A $B
	put $B marker
	ddb --region $B del notes marker
	wait_for is_swept $B
	copy_b
	ddb del notes gone-b
	ddb --region $B del notes gone-a
	put $B lost
	wait_for have 'kept lost' $A $B
	wait_for is_swept $A
	ddb replica notes add $C
	put_b_back
	put $B new
	wait_for says $B status '--repair --trust REGION'
	wait_for have 'kept lost new' $A $C
	wait_for ddb-scrub --region $B --level regions --limit-rate 1G --repair --trust $A
	heals 'kept lost new' $A $B $C
}

# bats test_tags=long
@test "put back: a copy keeps an old item that no other region has ever had" {
	daemon_options ddb-relay --horizon 200ms
	begin $B
	put $B marker
	ddb --region $B del notes marker
	wait_for is_swept $B
	echo '{"table":"notes","item":{"id":{"S":"only"}},"version":{"time":"2020-01-01T00:00:00Z","region":1}}' |
		"$DDB_TEST_BIN/ddb-relay" push --repair --home "$(region_home $B)"
	copy_b
	put $B lost marker
	wait_for have 'lost marker' $A
	ddb del notes marker
	wait_for is_swept $A
	put_b_back
	wait_for says $B status '--repair --trust REGION'
	wait_for refute ddb status -q
	have 'lost only' $B
	have lost $A
	wait_for ddb-scrub --level regions --limit-rate 1G --repair --trust $B
	heals 'lost only' $A $B
}

begin_in_doubt() {
	daemon_options ddb-relay --horizon 200ms
	begin $B
	cut_b $A
	put $B gone kept
	copy_b
	ddb region mend $B
	wait_for have 'gone kept' $A
	ddb del notes gone
	wait_for is_swept $A
	put_b_back
	ddb region mend $B
	wait_for says $B status '--repair --trust REGION'
}

# bats test_tags=long
@test "put back: a removal that waits for the resync does not block the repair" {
	begin_in_doubt
	put $B new
	ddb replica notes remove $B --no-wait
	wait_for says $B events "the replica in $B is being deleted"
	wait_for ddb-scrub --level regions --limit-rate 1G --repair --trust $B
	wait_for says $A events 'it is a plain table from now on'
	have 'gone kept new' $A
}

# bats test_tags=long
@test "put back: a new replica blocks the repair, which says what to do" {
	begin_in_doubt
	ddb replica notes add $C --no-wait
	run -4 ddb-scrub --level regions --repair --trust $A
	assert_output --partial 'remove that replica with --lost, and add it after the repair'
	ddb replica notes remove $C --lost
	wait_for ddb-scrub --level regions --limit-rate 1G --repair --trust $A
	heals kept $A $B
	wait_for ddb replica notes add $C
	have kept $C
}

# bats test_tags=long
@test "put back: a copy keeps an item that its peer may never have had, until the region that is right is named" {
	begin_in_doubt
	have 'gone kept' $B
	have kept $A
	ddb-scrub --level regions --limit-rate 1G --repair --trust $A
	heals kept $A $B
}

# bats test_tags=long
@test "put back: a sound region drops no item, and asks for the region that is right" {
	daemon_options ddb-relay --horizon 200ms
	begin $B
	put $A gone
	ddb del notes gone
	wait_for is_swept $A
	echo '{"table":"notes","item":{"id":{"S":"odd"}},"version":{"time":"2020-01-01T00:00:00Z","region":1}}' |
		"$DDB_TEST_BIN/ddb-relay" push --repair
	put $B kept gone
	ddb --region $B del notes gone
	wait_for is_swept $B
	copy_b
	put $B lost
	wait_for have 'kept lost odd' $A
	put_b_back
	wait_for says $A status '--repair --trust REGION'
	refute ddb --region $B status -q
	have 'kept lost odd' $A
	ddb-scrub --level regions --limit-rate 1G --repair --trust $A
	heals 'kept lost odd' $A $B
}

# bats test_tags=long
@test "put back: a copy of a replica that was removed since keeps its items, as a plain table" {
	daemon_options ddb-relay --horizon 200ms
	begin $B $C
	put $B old
	copy_b
	ddb replica notes remove $B
	ddb del notes old
	wait_for is_swept $A
	put_b_back
	wait_for says $B events 'it is a plain table from now on'
	have old $B
	assert_no_output ddb --region $A scan notes --consistent
	assert_no_output ddb --region $C scan notes --consistent
}

# bats test_tags=long
@test "put back: a copy from before its replica fails the status, which says what to do" {
	begin
	put $A kept
	copy_b
	ddb replica notes add $B
	put_b_back
	wait_for says $A status "if it was put back from an older copy, run \`ddb replica notes remove $B --lost"
	wait_for refute ddb status -q
	ddb replica notes remove $B --lost
	grep -rh lose-replica "$DDB_HOME/log" | grep -F $B
	ddb replica notes add $B
	have kept $A $B
}

# bats test_tags=long
@test "put back: a copy that is older than all other replicas changes none of them" {
	begin $B
	put $B deleted
	copy_b
	ddb --region $B replica notes remove $A
	ddb --region $B del notes deleted
	put $B plain
	ddb --region $B replica notes add $A
	put_b_back
	wait_for says $A status "remove $B --lost"
	wait_for says $B status 'older than all other replicas'
	ddb replica notes remove $B --lost
	wait_for says $B events 'it is a plain table from now on'
	have plain $A
	have deleted $B
}
