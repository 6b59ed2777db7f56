#!/usr/bin/env bats
# The tombstones of a global table: no client, backup or scrub takes them for items, and they go in the end.
load bash/helpers

A=us-east-1 B=eu-west-1

# So many tombstones in A that a node pauses its scan among them.
push_tombstones() {
	local version
	version="{\"time\":\"$(date -u +%FT%TZ)\",\"region\":\"$B\"}"
	seq 11 5010 | sed 's/.*/{"table":"notes","key":{"id":{"S":"p"},"n":{"N":"&"}},"deleted":true,"version":'"$version}/" >"$TEMP/rows"
	ddb-relay push "$TEMP/rows"
}

start_with_a_tombstone() {
	regions_start $A,$B
	ddb create notes --key id --sort n:N --local by-rank=rank:N
	ddb replica notes add $B
	{ seq 10 && seq 6001 6010; } | sed 's/.*/{"id":"p","n":&,"rank":-&}/' | ddb load notes
	ddb del notes p 1
}

has_items() { # COUNT DDB-ARGUMENT...
	[ "$(ddb "${@:2}" | wc -l)" = "$1" ]
}

has_counted() { # REGION METRIC COUNT
	[ "$(ddb metrics --region "$1" | awk -v m="$2" 'index($1, m) == 1 { n += $NF } END { print n + 0 }')" = "$3" ]
}

# bats test_tags=long
@test "tombstones: queries, backups and scrubs pass over them" {
	start_with_a_tombstone
	push_tombstones
	wait_for has_items 19 scan notes --region $B
	for region in $A $B; do
		has_items 19 scan notes --region "$region"
		has_items 19 query notes p --region "$region"
		has_items 19 query notes p --reverse --region "$region"
		has_items 19 query notes p --index by-rank --region "$region"
	done
	assert_equal "$(ddb-relay pull notes --all | jq -r 'select(.table) | .deleted // false' | sort | uniq -c | xargs)" '19 false 5001 true'

	ddb-archive push notes
	ddb del notes p 2
	ddb-archive snapshot notes
	ddb del notes p 3
	ddb-archive push notes
	ddb-archive verify notes
	ddb-scrub run --level reference
	ddb-archive restore notes --as copy
	assert_equal "$(ddb scan copy)" "$(ddb scan notes)"

	ddb down
	assert_equal "$(ddb-node --rows "$DDB_HOME/node-a/store" | jq -s '[map(select(.tombstone)), map(select(.item and .version_us))] | map(length)' -c)" \
		'[5003,17]'
}

# bats test_tags=long
@test "tombstones: they go when both regions have them" {
	temp_dir
	daemon_options ddb-node --lease 10s --sweep 100ms
	daemon_options ddb-relay --horizon 1s
	start_with_a_tombstone
	for region in $A $B; do
		wait_for has_counted "$region" ddb_node_tombstones_swept_total 1
		has_items 19 scan notes --region "$region"
	done
	ddb-scrub run --level regions
	ddb-scrub run --level sums
}
