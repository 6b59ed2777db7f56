#!/usr/bin/env bats
# ddb replica and ddb get against a scripted server: what they send, and when they stop waiting.  t/4602-api-replicas.bats has real regions.
load bash/helpers

setup() {
	endpoint_start
}

teardown() {
	endpoint_stop
}

table() { # MEMBER [REPLICA-STATUS]: an answer with a table, whose replica in eu-west-1 has this status
	echo "200 {\"$1\":{\"TableName\":\"notes\",\"TableStatus\":\"ACTIVE\",\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],\
\"AttributeDefinitions\":[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"}]\
${2:+,\"Replicas\":[{\"RegionName\":\"eu-west-1\",\"ReplicaStatus\":\"$2\"\}]}}}"
}

requests() {
	wc -l <"$TEMP/seen"
}

@test "replica: add waits for an entry that appears late, as that of AWS does, and then asks the new region" {
	answers "$(table TableDescription)" "$(table Table)" "$(table Table CREATING)" "$(table Table ACTIVE)"
	run -0 ddb replica notes add eu-west-1
	assert_output ''
	assert_equal "$(requests)" 5
	tail -n 1 "$TEMP/seen" | grep -F /eu-west-1/dynamodb/
}

@test "replica: add fails if the entry vanishes" {
	answers "$(table TableDescription CREATING)" "$(table Table)"
	run -1 ddb replica notes add eu-west-1
	assert_output --partial 'notes: the replica in eu-west-1 was not created'
}

@test "replica: without a home there is no lag, and no --lost" {
	answers "$(table Table ACTIVE)"
	run -0 ddb replica notes --json
	assert_line --index 1 '{"region":"eu-west-1","status":"ACTIVE","local":false,"lag_ms":null,"link":null}'
	run -2 ddb replica notes remove eu-west-1 --lost
	assert_output --partial 'lost needs the home of a remaining region'
}

@test "replica: wrong operands send nothing" {
	run -2 ddb replica notes add
	run -2 ddb replica notes list eu-west-1
	run -2 ddb replica notes add eu-west-1 --lost
	run -2 ddb replica notes remove eu-west-1 --lost --keep
	assert_equal "$(requests)" 0
}

@test "get: a missing item of a global table is looked for again" {
	answers "$(table Table ACTIVE)" '200 {}' '200 {"Item":{"id":{"S":"1"}}}'
	run -0 ddb get notes 1
	assert_output '{"id":"1"}'
	answers "$(table Table ACTIVE)" '200 {}'
	run -1 ddb get notes 1
}

@test "get: one look is all in a plain table, and with --wait 0" {
	answers "$(table Table)" '200 {}' '200 {"Item":{"id":{"S":"1"}}}'
	run -1 ddb get notes 1
	answers "$(table Table ACTIVE)" '200 {}' '200 {"Item":{"id":{"S":"1"}}}'
	run -1 ddb get notes 1 --wait 0
	assert_equal "$(requests)" 4
}

@test "replica: removing that of the region which is asked points to ddb drop" {
	run -2 ddb replica notes remove eu-west-1 --region eu-west-1
	assert_output --partial 'ddb drop notes'
	run -2 ddb replica notes remove eu-west-1 --region eu-west-1 --lost
	assert_output --partial 'ddb drop notes'
	assert_equal "$(requests)" 0
}

@test "replica: add says where a table of that name is in the way" {
	answers '400 {"__type":"x#ValidationException","message":"one or more replicas already existed as tables."}' "$(table Table)"
	run -2 ddb replica notes add eu-west-1
	assert_output --partial 'ddb --region eu-west-1 drop notes'
}

@test "replica: remove says so if the replica that was asked goes instead" {
	answers "$(table TableDescription DELETING)" '400 {"__type":"x#ResourceNotFoundException","message":"not found"}'
	run -1 ddb replica notes remove eu-west-1
	assert_output --partial 'the one in eu-west-1 may stay as the last copy'
}

@test "drop: a replica that is kept as the last copy ends the wait with an error" {
	local leaving
	leaving=$(table Table DELETING)
	answers "$(table TableDescription)" "${leaving/ACTIVE/DELETING}" "$(table Table)"
	run -1 ddb drop notes --yes
	assert_output --partial 'ddb kept it as the last copy'
}
