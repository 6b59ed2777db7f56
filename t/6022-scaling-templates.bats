#!/usr/bin/env bats
# The auto scaling of templates.  t/unit/ddb/template/template.c has what is left out.
load bash/helpers
load bash/aws
load bash/keys

setup() {
	cd "$BATS_TEST_TMPDIR" || return 1
	mkdir seed
	cat >seed/t.yaml <<-'END'
		Parameters: {Mode: {Type: String, Default: PROVISIONED}}
		Resources:
		  Orders:
		    Type: AWS::DynamoDB::Table
		    Properties:
		      BillingMode: !Ref Mode
		      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
		      KeySchema: [{AttributeName: id, KeyType: HASH}]
		      ProvisionedThroughput: {ReadCapacityUnits: 5, WriteCapacityUnits: 5}
		  Writes:
		    Type: AWS::ApplicationAutoScaling::ScalableTarget
		    Properties:
		      ServiceNamespace: dynamodb
		      ResourceId: !Sub table/${Orders}
		      ScalableDimension: dynamodb:table:WriteCapacityUnits
		      MinCapacity: 5
		      MaxCapacity: 50
		      RoleARN: !GetAtt Role.Arn
		  Policy:
		    Type: AWS::ApplicationAutoScaling::ScalingPolicy
		    Properties:
		      PolicyName: writes
		      PolicyType: TargetTrackingScaling
		      ScalingTargetId: !Ref Writes
		      TargetTrackingScalingPolicyConfiguration:
		        TargetValue: 60.0
		        PredefinedMetricSpecification: {PredefinedMetricType: DynamoDBWriteCapacityUtilization}
	END
}

teardown() {
	aws_stop
	[ -z "${ENDPOINT_PID:-}" ] || endpoint_stop
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

global_table() {
	cat <<-'END'
		Resources:
		  Users:
		    Type: AWS::DynamoDB::GlobalTable
		    Properties:
		      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
		      KeySchema: [{AttributeName: id, KeyType: HASH}]
		      WriteProvisionedThroughputSettings: {WriteCapacityAutoScalingSettings: &scaling
		        {MinCapacity: 2, MaxCapacity: 9, TargetTrackingScalingPolicyConfiguration: {TargetValue: 70}}}
		      GlobalSecondaryIndexes:
		        - IndexName: all
		          KeySchema: [{AttributeName: id, KeyType: HASH}]
		          Projection: {ProjectionType: ALL}
		          WriteProvisionedThroughputSettings: {WriteCapacityAutoScalingSettings: *scaling}
		      Replicas:
		        - Region: !Ref AWS::Region
		          ReadProvisionedThroughputSettings: {ReadCapacityAutoScalingSettings: *scaling}
		          GlobalSecondaryIndexes: [{IndexName: all, ReadProvisionedThroughputSettings: {ReadCapacityUnits: 1}}]
	END
}

targets() { # TABLE [OPTION...]
	ddb "${@:2}" limits "$1" --json | jq -sc 'map(select(.max != null) | [.kind, .min, .max, .target]) | sort'
}

# bats test_tags=long
@test "scaling: a table from a template gets its targets, under any name, or a warning" {
	global_table >global.yaml
	cat >model.json <<-'END'
		{"ModelName": "zoo", "DataModel": [{"TableName": "animals", "TableData": [{"id": {"S": "owl"}}],
		 "KeyAttributes": {"PartitionKey": {"AttributeName": "id", "AttributeType": "S"}}, "BillingMode": "PROVISIONED",
		 "ProvisionedCapacitySettings": {"ProvisionedThroughput": {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5},
		  "AutoScalingRead": {"ScalableTargetRequest": {"MinCapacity": 1, "MaxCapacity": 10, "ServiceRole": "role"},
		   "ScalingPolicyConfiguration": {"TargetValue": 70}}}}]}
	END
	cluster_start
	run -0 ddb create renamed seed/t.yaml --no-wait
	refute_output --regexp 'left out|was not created'
	assert_equal "$(targets renamed)" '[["write",5,50,60]]'
	run -0 ddb create free seed/t.yaml --parameter Mode=PAY_PER_REQUEST
	assert_output --regexp 'line 10: Writes is left out: .*PAY_PER_REQUEST'
	ddb create users global.yaml
	assert_equal "$(targets users)" '[["read",2,9,70],["write",2,9,70],["write",2,9,70]]'
	ddb load --all model.json
	assert_equal "$(targets animals)" '[["read",1,10,70]]'
}

# bats test_tags=long
@test "scaling: a table of a seed gets its targets" {
	cluster_start --any-key --seed "$PWD/seed"
	assert_equal "$(targets Orders)" '[["write",5,50,60]]'
}

# bats test_tags=long
@test "scaling: without the rights a table is made, and a warning names what it lacks" {
	cluster_start --replicas 1
	policy Allow '*' '"*"' >tables.json
	jq '.Statement[0].Action |= [., "application-autoscaling:RegisterScalableTarget"]' tables.json >register.json
	ddb key create tables --policy tables.json --sh >tables
	ddb key create register --policy register.json --sh >register
	run -0 as tables ddb create first seed/t.yaml
	assert_output --regexp 'line 10: Writes is left out: AccessDenied.*application-autoscaling:RegisterScalableTarget'
	assert_equal "$(targets first)" '[]'
	run -0 as register ddb create second seed/t.yaml
	assert_output --regexp 'line 10: Writes gets no policy: AccessDenied.*application-autoscaling:PutScalingPolicy'
	assert_equal "$(targets second)" '[["write",5,50,null]]'
}

# bats test_tags=long
@test "scaling: the replicas of a template share its targets for writes, and a warning names those for their reads" {
	{
		global_table
		echo '        - {Region: eu-west-1, ReadProvisionedThroughputSettings: {ReadCapacityAutoScalingSettings: *scaling}}'
	} >global.yaml
	regions_start us-east-1,eu-west-1 --replicas 1
	run -0 ddb create users global.yaml
	assert_output --partial 'the replica in eu-west-1 was created without its own ReadProvisionedThroughputSettings'
	assert_equal "$(targets users)" '[["read",2,9,70],["write",2,9,70],["write",2,9,70]]'
	wait_for eval '[ "$(targets users --region eu-west-1)" = "[[\"write\",2,9,70],[\"write\",2,9,70]]" ]'
}

# bats test_tags=long
@test "scaling: a table is made behind an endpoint that has only DynamoDB" {
	cluster_start --replicas 1
	aws_start aws --documented
	aws_use aws
	run -0 ddb create orders seed/t.yaml
	assert_output --partial 'line 10: Writes is left out: UnknownOperationException'
	assert_equal "$(targets orders)" '[]'
}

@test "scaling: create --no-wait registers the targets of a table that is still being created" {
	endpoint_start
	answers '200 {"TableDescription":{"TableStatus":"CREATING"}}' '200 {}'
	ddb create orders seed/t.yaml --no-wait
	assert_equal "$(grep -oE '(20120810|Service)\.[A-Za-z]+' "$TEMP/seen" | cut -d. -f2 | xargs)" 'CreateTable RegisterScalableTarget PutScalingPolicy'
}

@test "scaling: a serverless.yml gives the targets of its plugin, and warnings name what is left out" {
	cp "$DDB_ROOT/t/fuzz/corpus/template/capacities" serverless.yml
	cluster_start --replicas 1
	run -0 ddb create orders serverless.yml
	assert_line --partial 'the plugin serverless-dynamodb-ttl is not run'
	assert_line --regexp 'line 8: .* does not name the logical ID'
	assert_line --regexp 'line 9: .write. of capacities is left out'
	refute_output --partial serverless-offline
	assert_equal "$(targets orders)" '[["read",20,400,57],["write",5,200,75]]'
	sed -i /^plugins/d serverless.yml
	run -0 ddb create plain serverless.yml
	assert_output --partial 'lacks serverless-dynamodb-autoscaling'
	assert_equal "$(targets plain)" '[]'
}
