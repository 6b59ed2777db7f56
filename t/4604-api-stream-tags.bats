#!/usr/bin/env bats
# The tags of streams.  t/unit/ddb-autoadmin/tables/tables_policy.c has their format level, and global tables.
load bash/helpers
load bash/keys
shared_cluster

setup() {
	T=tagged-$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return 1
	ddb create "$T" --key id
}

switch_stream() { # MEMBERS
	post UpdateTable "{\"TableName\":\"$T\",\"StreamSpecification\":{$1}}" | jq -er .TableDescription.LatestStreamArn >arn
}

new_stream() {
	[ -z "${ARN:-}" ] || wait_for switch_stream '"StreamEnabled":false'
	wait_for switch_stream '"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"'
	ARN=$(<arn)
}

@test "stream tags: they are apart from those of the table and of other streams" {
	local first operation
	run -1 ddb tag "$T" --stream
	assert_output --partial 'has no stream'
	new_stream
	first=$ARN
	ddb tag "$T" a=table b=table
	ddb tag "$T" --stream a=1 b=2 c=3
	ddb tag "$T" --stream --remove b c=4
	assert_equal "$(ddb tag "$T" --stream | xargs), $(ddb tag "$T" | xargs)" 'a=1 c=4, a=table b=table'
	new_stream
	assert_no_output ddb tag "$T" --stream
	ddb tag "$T" --stream d=5
	ddb call UntagResource "{\"ResourceArn\":\"$first\",\"TagKeys\":[\"a\",\"d\"]}"
	assert_equal "$(post ListTagsOfResource "{\"ResourceArn\":\"$first\"}") $(ddb tag "$T" --stream)" '{"Tags":[{"Key":"c","Value":"4"}]} d=5'
	for operation in TagResource UntagResource ListTagsOfResource; do
		run -0 post $operation '{"ResourceArn":"'"${ARN%/*}"'/2020-01-01T00:00:00.000","Tags":[{"Key":"a","Value":""}],"TagKeys":["a"]}'
		assert_output --partial ResourceNotFoundException
	done
}

@test "stream tags: a stream has 50, and all streams of a table 48 KB" {
	local tags
	mapfile -t tags < <(jq -nr 'range(50) | "\(.)=\("é" * 256)"')
	new_stream
	ddb tag "$T" of=table
	ddb tag "$T" --stream "${tags[@]}"
	run ! ddb tag "$T" --stream one=more
	assert_output --partial 'Number of Tags exceed'
	new_stream
	run -0 post TagResource "$(jq -nc --arg arn "$ARN" '{ResourceArn: $arn, Tags: [range(50) | {Key: tostring, Value: ("é" * 256)}]}')"
	assert_output --regexp 'LimitExceededException.*disabled streams'
}

@test "stream tags: for policies they override the table's key by key, also after the table is deleted" {
	gets() { # PART-OF-ANSWER
		[[ $(as reader.sh ddb call DynamoDBStreams_20120810.DescribeStream "{\"StreamArn\":\"$ARN\"}" 2>&1) == *$1* ]]
	}
	new_stream
	policy Allow 'Describe*' '"*"' '{"StringEquals":{"aws:ResourceTag/team":"shop","aws:ResourceTag/stage":"test"}}' >policy.json
	ddb key create reader --policy policy.json --sh >reader.sh
	ddb tag "$T" team=shop stage=test
	wait_for gets Shards
	ddb tag "$T" --stream team=bank
	wait_for gets AccessDenied
	run -1 ddb policy check reader DescribeStream "$ARN"
	as reader.sh ddb call DescribeTable "{\"TableName\":\"$T\"}"
	ddb tag "$T" team=bank
	ddb tag "$T" --stream --remove team TEAM=shop
	wait_for gets Shards
	ddb policy check reader DescribeStream "$ARN"
	ddb drop "$T" -y
	gets Shards
}

@test "stream tags: policies see the tags of the request" {
	new_stream
	policy Allow TagResource "\"$ARN\"" '{"StringEquals":{"aws:RequestTag/team":"shop"}}' >policy.json
	ddb key create tagger --policy policy.json --sh >tagger.sh
	wait_for as tagger.sh ddb call TagResource '{"ResourceArn":"'"$ARN"'","Tags":[{"Key":"team","Value":"shop"}]}'
	run -5 as tagger.sh ddb call TagResource '{"ResourceArn":"'"$ARN"'","Tags":[{"Key":"team","Value":"bank"}]}'
}

@test "stream tags: a template sets them, or a warning says that they are left out" {
	cat >t.yaml <<-'END'
		Parameters: {Key: {Type: String}}
		Resources:
		  Plain:
		    Type: AWS::DynamoDB::Table
		    Properties: &table
		      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
		      KeySchema: [{AttributeName: id, KeyType: HASH}]
		      StreamSpecification: {StreamViewType: KEYS_ONLY, Tags: [{Key: !Ref Key, Value: 1}]}
		  Global:
		    Type: AWS::DynamoDB::GlobalTable
		    Properties:
		      <<: *table
		      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
		      Replicas: [{Region: us-east-1, ReplicaStreamSpecification: {Tags: [{Key: b, Value: 2}]}}]
	END
	run -0 ddb create t.yaml --parameter Key=a --no-wait
	refute_output --regexp 'left out|was not created|tags were not set'
	assert_equal "$(ddb tag Plain --stream) $(ddb tag Global --stream) $(ddb tag Plain)" 'a=1 b=2 '
	run -0 ddb create unresolved t.yaml --like Plain
	assert_output --partial 'the tags of the stream are left out'
	run -0 ddb create refused t.yaml --like Plain --parameter Key=aws:a
	assert_output --partial "the stream's tags were not set"
}
