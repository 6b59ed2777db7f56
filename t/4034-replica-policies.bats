#!/usr/bin/env bats
# Requests that touch a replica are judged by the policies of both regions, and logged in both.
load bash/helpers
load bash/keys

THERE=eu-west-1

replica() { # ACTION
	as team ddb call UpdateTable "{\"TableName\":\"music\",\"ReplicaUpdates\":[{\"$1\":{\"RegionName\":\"$THERE\"}}]}"
}

expire() {
	as team ddb call UpdateTimeToLive '{"TableName":"music","TimeToLiveSpecification":{"Enabled":true,"AttributeName":"t"}}'
}

there() {
	ddb --region $THERE "$@"
}

logged_there() { # FILTER
	find "$DDB_HOME" -path "*/$THERE/*" -name audit.jsonl -exec cat {} + | jq -se "any(.[]; (.caller | endswith(\"user/team\")) and $1)"
}

is_active() {
	ddb call DescribeTable '{"TableName":"music"}' | jq -e '.Table | .TableStatus == "ACTIVE" and .Replicas[0].ReplicaStatus == "ACTIVE"'
}

begin() {
	regions_start us-east-1,$THERE --replicas 1
	cd "$TEMP" || return
	ddb create music --key id
	policy Allow '*' '"*"' | ddb key create team --policy - >team
}

@test "replicas: a Create gets past no Deny of either region" {
	begin
	policy Deny CreateTable '"*"' | ddb policy put team no --policy -
	run -5 replica Create
	assert_output --partial "dynamodb:CreateTable on resource: arn:aws:dynamodb:$THERE:"
	policy Deny Scan '"arn:aws:dynamodb:us-east-1:*:table/music"' | ddb policy put team no --policy -
	run -5 replica Create
	ddb policy remove team no
	there user create team --read music
	run -5 replica Create
	wait_for logged_there '.kind == "refusal" and .action == "dynamodb:CreateTableReplica"'
	there user remove team
	replica Create
	wait_for logged_there '.kind == "change" and .detail == "created a replica; requested in us-east-1"'
}

# bats test_tags=long
@test "replicas: the replica's own policy, tags and mode decide about a Delete and time to live" {
	begin
	ddb replica music add $THERE
	policy Deny DisassociateTableReplica '"*"' | ddb policy put team no --policy -
	run -5 as team ddb replica music remove us-east-1 --keep
	assert_output --partial 'DisassociationProtectionEnabled stays off in us-east-1'
	there tag music stage=live
	policy Deny DeleteTable '"*"' '{"StringEquals":{"aws:ResourceTag/stage":"live"}}' | ddb policy put team no --policy -
	run -5 replica Delete
	ddb policy remove team no
	policy Deny DeleteTable '"*"' | jq '.Statement[0] |= (.Principal = "*" | .Action = [.Action, "dynamodb:UpdateTimeToLive"])' |
		there policy put table/music --policy -
	run -5 expire
	ddb policy mode log
	run -5 replica Delete
	assert_output --partial 'explicit deny in a resource-based policy'
	ddb policy mode enforce
	there policy mode log
	expire
	wait_for is_active
	replica Delete
	wait_for logged_there '.outcome == "would-refuse"'
	wait_for logged_there '.kind == "change" and .operation == "UpdateTimeToLive"'
	wait_for logged_there '.detail == "deleted a replica; requested in us-east-1"'
}

# bats test_tags=long
@test "regions: commands say where a Deny or a revocation does not hold" {
	begin
	policy Deny CreateBackup '"arn:aws:dynamodb:us-east-1:*:table/music"' >no.json
	run -0 ddb policy put team no --policy no.json
	refute_output --partial warning
	ddb key export >keys
	run -0 there key import keys
	assert_output --partial 'user/team, policy no: line 1: Statement 1: this Deny can match nothing'
	run -0 ddb key revoke team
	assert_output --partial 'applies only in region us-east-1'
}

# bats test_tags=long
@test "replicas: status tells of a line that has not reached the other region's audit log" {
	begin
	ddb replica music add $THERE
	ddb region cut $THERE
	wait_for sh -c "ddb region list --json | jq -se 'any(.cut and (.reachable | not))'"
	ddb ttl music until
	wait_for sh -c 'ddb status 2>&1 | grep "router has lost 1 of its lines"'
}
