#!/usr/bin/env bats
# The follower of shards, through ddb tail and ddb-trigger: at a server that behaves as AWS documents, and when records are trimmed.
load bash/helpers
load bash/trigger
load bash/aws

teardown() {
	aws_stop
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 err 2>/dev/null
	[ -z "${TRIGGER:-}" ] || kill -KILL "$TRIGGER"
	cluster_teardown
}

start() { # OPTION... of the nodes
	daemon_options ddb-node --lease 10s "$@"
	daemon_options ddb-autoadmin --table-wait 8s --one-partition
	cluster_start --replicas 1
	with_stream
}

# Both followers go on from their files.  They must exit with this status, and, if it is 0, deliver these items.
both() { # STATUS [IDS]
	run "-$1" --separate-stderr ddb tail "$T" --state position --once
	[ "$1" != 0 ] || assert_equal "[$(jq -r .dynamodb.Keys.id.S <<<"$output" | xargs)]" "[${2:-}]"
	run "-$1" --separate-stderr ddb-trigger "$T" --checkpoint checkpoint --once -- cat
	[ "$1" != 0 ] || assert_equal "[$(ids <<<"$output" | tr , ' ')]" "[${2:-}]"
}

has_record() { # ID
	ddb tail "$T" --from start --once >records && grep -q "\"S\":\"$1\"" records
}

trim() { # ID [N]: puts this item, and then so many others that ddb trims it
	is_trimmed() { ! has_record "$1"; }
	put "$1"
	for i in $(seq "${2:-20}"); do printf '{"id":"%s","text":"%0100000d"}\n' "$1$i" 0; done | ddb load "$T"
	wait_for is_trimmed "$1"
}

# bats test_tags=long
@test "follow: both get past long runs of empty pages, closing shards and throttling, without AT_TIMESTAMP" {
	start
	aws_start aws --documented --empty-pages 60 --empty-between 0.5 --short-pages 3 --shard-records 7 --shard-seconds 0 --listing-page 2
	aws_use aws
	both 0
	seq 30 | while read -r id; do put "$id"; done
	aws_do aws 'set?throttle=0.01'
	both 0 "$(seq 30 | xargs)"
	both 0
	aws_counts aws '.hits.empty_page > 600 and .hits.closed_shard >= 4'
	ddb tail "$T" --from start --once >all
	ddb tail "$T" --from "$(jq -r .dynamodb.SequenceNumber all | sed -n 27p)" --once >rest
	assert_equal "$(jq -r .dynamodb.Keys.id.S rest | xargs)" '28 29 30'
}

# bats test_tags=long
@test "follow: LATEST passes over changes behind empty pages; a listing keeps ten requests a second, and repeats only one page" {
	start
	aws_start aws --four-iterators --empty-pages 8 --shard-records 2 --listing-page 1 --listings 10
	seq 49 | sed 's/.*/{"id":"old&"}/' | ddb load "$T"
	wait_for has_record old49
	aws_use aws
	trigger_start -- cat
	aws_counts aws '.calls.DescribeStream <= 26 and .hits.rate_exceeded == null'
	aws_do aws 'set?listings=7'
	put new1 new2
	wait_for has_delivered new2
	assert_equal "$(ids <out | tr , ' ')" 'new1 new2'
	aws_counts aws '.hits.rate_exceeded > 0'
}

# bats test_tags=long
@test "follow: a listing begins anew when the shard at which it stands has expired, but not for ever" {
	start
	aws_start aws --shard-records 2 --listing-page 1
	aws_use aws
	both 0
	put 1 2 3 4 5
	aws_do aws 'set?lost-cursors=2'
	run -0 --separate-stderr ddb tail "$T" --state position --once
	assert_equal "$(jq -r .dynamodb.Keys.id.S <<<"$output" | xargs)" '1 2 3 4 5'
	aws_do aws 'set?lost-cursors=2'
	run -0 --separate-stderr ddb-trigger "$T" --checkpoint checkpoint --once -- cat
	assert_equal "$(ids <<<"$output" | tr , ' ')" '1 2 3 4 5'
	aws_counts aws '.hits.lost_cursors == 4'
	aws_do aws 'set?lost-cursors=1000'
	run -4 ddb tail "$T" --from start --once
	assert_output --partial 'keeps rejecting the shards'
}

# bats test_tags=long
@test "follow: a trim is noticed in a shard that was never read, and so is a generation of shards that is gone" {
	start
	aws_start aws --four-iterators --expired-parents
	aws_use aws
	put 1
	ddb tail "$T" --from start --state position --once >/dev/null
	once -- true
	aws_do aws close
	both 0
	cp position position.child
	cp checkpoint checkpoint.child
	aws_do aws trim
	both 0
	aws_do aws close
	both 0
	put 2
	wait_for has_record 2
	aws_do aws trim
	both 8
	aws_do aws close
	aws_do aws trim
	# Only the parent of the open shard is unknown, and all that the files name is done.
	jq '.Shards[].Done = true' position.child >position
	run -8 ddb tail "$T" --state position --once
	cp checkpoint.child checkpoint
	run -8 once -- cat
	assert_output --partial 'shards have left the stream'
}

# bats test_tags=long
@test "follow: ddb's early trim is a gap from a time on and in a new shard, but not if it is before the position" {
	start --stream-bytes 1M
	trim before
	both 0
	put next
	both 0 next
	rm position checkpoint
	ddb drop "$T" --yes
	with_stream
	both 0
	trim unread
	both 8
	rm position checkpoint
	both 0
	ddb split "$T" --at m
	both 0
	assert_equal "$(grep -c ' at 1' checkpoint)" 2
	trim child 80
	both 8
}

# bats test_tags=long
@test "follow: a table that is idle for days is no gap, whether or not a shard has had a record or a split" {
	is_empty() { ddb tail "$T" --from start --once >records && [ ! -s records ]; }
	own_clocks
	start
	put unread
	both 0
	for hours in 13 26; do
		clock_set all "+${hours}h"
		both 0
	done
	wait_for is_empty
	both 0
	put 1
	both 0 1
	ddb split "$T" --at m
	for hours in 27 40 53; do
		clock_set all "+${hours}h"
		both 0
	done
	wait_for is_empty
	both 0
	put 2
	both 0 2
}
