#!/usr/bin/env bats
# The file of ddb tail --state, and the requests that follow from it.  The server (t/fakes/endpoint) answers from a script.
load bash/helpers

ARN=arn:aws:dynamodb:eu-central-1:1:table/tab/stream/1
TABLE="200 {\"Table\":{\"StreamSpecification\":{},\"LatestStreamArn\":\"$ARN\"}}"
ITERATOR='200 {"ShardIterator":"i"}'

setup() {
	endpoint_start
	cd "$TEMP" || return
}

teardown() {
	cd / && endpoint_stop
}

listing() { # STATUS SHARDS
	echo "200 {\"StreamDescription\":{\"StreamStatus\":\"$1\",\"Shards\":[$2]}}"
}

any_answer() { # STATUS SHARDS: a listing, an iterator and an empty page in one
	listing "$@" | sed 's/{/{"ShardIterator":"i","Records":[],"NextShardIterator":"i",/'
}

last_page() { # SEQUENCE-NUMBER
	echo "200 {\"Records\":[{\"dynamodb\":{\"SequenceNumber\":\"$1\"}}]}"
}

state_of() { # SHARDS
	echo "{\"StreamArn\":\"$ARN\",\"Shards\":[$1]}"
}

iterators() { # that were asked for
	jq -r '.body | fromjson | select(.ShardId) | [.ShardId, .ShardIteratorType, .SequenceNumber // .Timestamp // empty] | join(" ")' seen
}

@test "tail: each kind of position is resumed, and written as it was" {
	local shards='{"ShardId":"a","Done":true},{"ShardId":"b","ParentShardId":"a","SequenceNumber":"7"},{"ShardId":"c","Timestamp":1798376340025},{"ShardId":"d"}'
	state_of "$shards" >state
	answers "$TABLE" "$(any_answer ENABLED '{"ShardId":"a"},{"ShardId":"b"},{"ShardId":"c"},{"ShardId":"d"}')"
	run -0 ddb tail tab --state state --once
	assert_equal "$(iterators)" $'b AFTER_SEQUENCE_NUMBER 7\nc AT_TIMESTAMP 1798376340.025\nd TRIM_HORIZON'
	assert_equal "$(<state)" "$(state_of "$shards")"
}

@test "tail: a first position that a router has given without asking a replica is searched again" {
	local id=shardId-00000001798376400000-00000005 trimmed='400 {"__type":"x#TrimmedDataAccessException"}'
	answers "$TABLE" "$(listing ENABLED "{\"ShardId\":\"$id\",\"SequenceNumberRange\":{\"StartingSequenceNumber\":\"100179837640000100000000\"}}")" \
		"$ITERATOR" "$ITERATOR" "$trimmed" "$ITERATOR" "$ITERATOR" '200 {"Records":[]}' "$ITERATOR" '400 {"__type":"x#AccessDeniedException"}'
	run -5 ddb tail tab --state state
	assert_equal "$(iterators | cut -d' ' -f2 | uniq -c | xargs)" '4 AFTER_SEQUENCE_NUMBER 1 LATEST'
}

@test "tail: a child of the state waits for its parent, and an expired iterator is replaced" {
	local shards
	shards=$(listing DISABLED '{"ShardId":"a","ParentShardId":"b"},{"ShardId":"b"}')
	state_of '{"ShardId":"a"},{"ShardId":"b","SequenceNumber":"1"}' >state
	answers "$TABLE" "$shards" "$ITERATOR" '400 {"__type":"x#ExpiredIteratorException"}' "$ITERATOR" "$(last_page 2)" \
		"$ITERATOR" "$(last_page 3)" "$shards"
	run -0 ddb tail tab --state state --quiet
	assert_equal "$(jq -r .dynamodb.SequenceNumber <<<"$output" | xargs)" '2 3'
	assert_equal "$(iterators)" $'b AFTER_SEQUENCE_NUMBER 1\nb AFTER_SEQUENCE_NUMBER 1\na TRIM_HORIZON'
	assert_equal "$(<state)" "$(state_of '{"ShardId":"a","ParentShardId":"b","Done":true},{"ShardId":"b","Done":true}')"
}

@test "tail: a position that the server cannot give is an error, and stays in the state" {
	local shard='{"ShardId":"a","Timestamp":1000}'
	state_of "$shard" >state
	answers "$TABLE" "$(listing ENABLED '')" '400 {"__type":"x#ResourceNotFoundException","message":"Shard does not exist"}'
	run -8 ddb tail tab --state state
	assert_output --partial 'the stream no longer has the changes to resume from'
	answers "$TABLE" "$(listing ENABLED '{"ShardId":"a"}')" '400 {"__type":"x#ValidationException","message":"no such type"}'
	run -2 ddb tail tab --state state
	assert_output --partial 'no such type'
	answers "$TABLE" "$(listing ENABLED '{"ShardId":"a"}')" "$ITERATOR" '200 {}'
	run -4 ddb tail tab --state state
	assert_output --partial 'GetRecords: malformed response'
	assert_equal "$(<state)" "$(state_of "$shard")"
	state_of '{"ShardId":"a","SequenceNumber":7}' >state
	answers "$TABLE"
	run -2 ddb tail tab --state state
	assert_output --partial 'not a file that --state has written'
}

@test "tail: without AT_TIMESTAMP it reads from the oldest record, and leaves out those that are surely older" {
	record() { echo "{\"dynamodb\":{\"SequenceNumber\":\"$1\",\"ApproximateCreationDateTime\":$1}}"; }
	state_of '{"ShardId":"a","Timestamp":130500}' >state
	answers "$TABLE" "$(listing DISABLED '{"ShardId":"a"}')" '400 {"__type":"x#ValidationException"}' "$ITERATOR" \
		"200 {\"Records\":[$(record 59),$(record 60)],\"NextShardIterator\":\"i\"}" \
		"200 {\"Records\":[$(record 119),$(record 120),$(record 131)]}" "$(listing DISABLED '{"ShardId":"a"}')"
	run -0 ddb tail tab --state state --quiet
	assert_equal "$(jq -r .dynamodb.SequenceNumber <<<"$output" | xargs)" '120 131'
	assert_equal "$(iterators)" $'a AT_TIMESTAMP 130.5\na TRIM_HORIZON'
}

@test "tail: a time more than a day ago is a gap if the shard's first record is trimmed" {
	state_of '{"ShardId":"a","Timestamp":1000}' >state
	answers "$TABLE" "$(listing ENABLED '{"ShardId":"a","SequenceNumberRange":{"StartingSequenceNumber":"5"}}')" \
		'400 {"__type":"x#TrimmedDataAccessException"}'
	run -8 ddb tail tab --state state
	assert_equal "$(iterators)" 'a AT_SEQUENCE_NUMBER 5'
}

@test "tail: the state of another table or stream is refused and kept, and its ARN gives the rest" {
	local shard='{"ShardId":"a","SequenceNumber":"1"}'
	state_of "$shard" >state
	answers "${TABLE/\/tab\//\/other\/}"
	run -2 ddb tail other --state state
	assert_output --partial "state belongs to another table ($ARN)"
	run -2 ddb tail "${ARN}2" --state state
	assert_output --partial 'state belongs to another stream'
	run -2 ddb tail "$ARN" --enable
	answers "${TABLE/stream\/1/stream\/2}"
	run -8 ddb tail tab --state state
	assert_output --partial "ddb tail $ARN --state state"
	assert_equal "$(<state)" "$(state_of "$shard")"
	answers "$(listing DISABLED '{"ShardId":"a"}')" "$ITERATOR" "$(last_page 2)" "$(listing DISABLED '{"ShardId":"a"}')"
	run -0 ddb tail "$ARN" --state state --quiet
	assert_equal "$(jq -r .dynamodb.SequenceNumber <<<"$output")" 2
	assert_equal "$(iterators)" 'a AFTER_SEQUENCE_NUMBER 1'
}

@test "tail: the state does not pass a line that could not be written" {
	local shard='{"ShardId":"a","SequenceNumber":"1"}'
	state_of "$shard" >state
	answers "$TABLE" "$(listing DISABLED '{"ShardId":"a"}')" "$ITERATOR" "$(last_page 2)"
	run -9 sh -c 'ddb tail tab --state state >/dev/full'
	assert_equal "$(<state)" "$(state_of "$shard")"
}

@test "tail: a change whose line was torn comes again in a line of its own" {
	state_of '{"ShardId":"a","SequenceNumber":"1"}' >state
	printf '{"dynamodb":{"Seq' >changes
	answers "$TABLE" "$(listing DISABLED '{"ShardId":"a"}')" "$ITERATOR" "$(last_page 2)" "$(listing DISABLED '{"ShardId":"a"}')"
	run -0 sh -c 'ddb tail tab --state state >>changes'
	assert_output --partial 'ends with an incomplete line'
	assert_equal "$(sed 1d changes | jq -r .dynamodb.SequenceNumber)" 2
}
