#!/usr/bin/env bats
# Auto scaling from outside.  t/unit/ddb-autoadmin/scaling has the rules, and t/4910-terraform.bats Terraform.
load bash/helpers
load bash/keys
load bash/versions
shared_cluster

setup() {
	T=scaled-$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return 1
}

teardown() {
	[ -z "${LOAD:-}" ] || kill "$LOAD" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${OWN_CLUSTER:-}" ] || cluster_teardown
}

ask() { # SERVICE TARGET BODY
	curl -sS --aws-sigv4 "aws:amz:$AWS_REGION:$1" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
		-H 'Content-Type: application/x-amz-json-1.1' -H "X-Amz-Target: $2" --data-binary "$3" "http://127.0.0.1:$DDB_PORT/"
}

# The body is a jq filter on the key of the write capacity of $T.
scaling() { # OPERATION [FILTER]
	ask application-autoscaling "AnyScaleFrontendService.$1" "$(jq -nc --arg t "$T" '
		def bounds(a; b): . + {MinCapacity: a, MaxCapacity: b};
		def policy(name; v): . + {PolicyName: name, PolicyType: "TargetTrackingScaling", TargetTrackingScalingPolicyConfiguration:
			{TargetValue: v, PredefinedMetricSpecification: {PredefinedMetricType: "DynamoDBWriteCapacityUtilization"}}};
		{ServiceNamespace: "dynamodb", ResourceId: "table/\($t)", ScalableDimension: "dynamodb:table:WriteCapacityUnits"} | '"${2:-.}")"
}

fails() { # TYPE PART-OF-MESSAGE OPERATION [FILTER]
	run -0 scaling "${@:3}"
	assert_equal "$(jq -r '.__type | sub(".*#"; "")' <<<"$output")" "$1Exception"
	assert_output --partial "$2"
}

shows() { # FILTER [OPTION...]
	ddb "${@:2}" limits "$T" --json 2>/dev/null | jq -se "any(.[]; $1)"
}

@test "scaling: a target with a policy and tags is made, described and removed" {
	local arn
	ddb create "$T" --key id --provisioned 5:5
	arn=$(scaling RegisterScalableTarget 'bounds(8; 50) + {Tags: {a: "1", b: "2"}}' | jq -er .ScalableTargetARN)
	wait_for shows '.kind == "write" and .provisioned == 8 and .min == 8 and .max == 50 and .target == null'
	scaling PutScalingPolicy 'policy("p"; 62.5)' | jq -e '.PolicyARN | endswith(":policyName/p")'
	scaling RegisterScalableTarget '.MaxCapacity = 60'
	scaling DescribeScalableTargets '.ResourceIds = [.ResourceId]' |
		jq -e --arg arn "$arn" '.ScalableTargets | map([.MinCapacity, .MaxCapacity, .ScalableTargetARN]) == [[8, 60, $arn]]'
	scaling DescribeScalingPolicies | jq -e '.ScalingPolicies | map(.TargetTrackingScalingPolicyConfiguration.TargetValue) == [62.5]'
	scaling DescribeScalingActivities | jq -e '.ScalingActivities | map([.StatusCode, .Description]) == [["Successful", "Setting write capacity units to 8."]]'
	scaling TagResource "{ResourceARN: \"$arn\", Tags: {c: \"3\"}}"
	scaling UntagResource "{ResourceARN: \"$arn\", TagKeys: [\"a\", \"a\"]}"
	assert_equal "$(scaling ListTagsForResource "{ResourceARN: \"$arn\"}")" '{"Tags":{"b":"2","c":"3"}}'
	scaling TagResource "{ResourceARN: \"$arn\", Tags: {(\"語\" * 128): (\"é\" * 256)}}"
	scaling ListTagsForResource "{ResourceARN: \"$arn\"}" | jq -e '.Tags["語" * 128] == "é" * 256'
	scaling UntagResource "{ResourceARN: \"$arn\", TagKeys: [\"語\" * 128]}"
	fails Validation 'equal to 128' TagResource "{ResourceARN: \"$arn\", Tags: {(\"é\" * 129): \"\"}}"
	fails TooManyTags 'at most 50' TagResource "{ResourceARN: \"$arn\", Tags: ([range(49) | {key: \"k\(.)\", value: \"\"}] | from_entries)}"
	assert_equal "$(scaling DeleteScalingPolicy '.PolicyName = "p"') $(scaling DeregisterScalableTarget)" '{} {}'
	fails ObjectNotFound "No scalable target registered for service namespace: dynamodb, resource ID: table/$T," DeregisterScalableTarget
	fails ResourceNotFound 'No scalable target' ListTagsForResource "{ResourceARN: \"$arn\"}"
}

@test "scaling: what cannot be scaled is refused by its cause" {
	fails Validation 'table does not exist' RegisterScalableTarget 'bounds(1; 2)'
	ddb create "$T" --key id --provisioned 5:5
	ddb create "$T-free" --key id
	fails Validation PAY_PER_REQUEST RegisterScalableTarget 'bounds(1; 2) | .ResourceId += "-free"'
	fails Validation Unsupported RegisterScalableTarget 'bounds(1; 2) | .ResourceId += "/index/abc"'
	fails Validation Unsupported DescribeScalableTargets '.ServiceNamespace = "ecs"'
	fails Validation 'needs a minimum and a maximum' RegisterScalableTarget
	fails Validation 'cannot be less' RegisterScalableTarget 'bounds(3; 2)'
	fails Validation "at 'resourceId' failed" RegisterScalableTarget 'del(.ResourceId)'
	fails Serialization '' RegisterScalableTarget 'bounds("x"; 2)'
	fails ObjectNotFound 'No scalable target' PutScalingPolicy 'policy("p"; 70)'
	scaling RegisterScalableTarget 'bounds(1; 9)'
	fails Validation 'from 10 to 90' PutScalingPolicy 'policy("p"; 91)'
	fails Validation TargetTrackingScaling PutScalingPolicy 'policy("p"; 70) | .PolicyType = "StepScaling"'
	scaling PutScalingPolicy 'policy("p"; 70)'
	fails Validation 'Only one' PutScalingPolicy 'policy("q"; 70)'
	fails ObjectNotFound 'policy name: q' DeleteScalingPolicy '.PolicyName = "q"'
	fails InvalidNextToken NextToken DescribeScalingPolicies '.NextToken = "x"'
	fails UnknownOperation cron PutScheduledAction
	run -0 post application-autoscaling:DescribeScalableTargets '{"ServiceNamespace":"dynamodb"}'
	assert_output --partial UnknownOperationException
}

@test "scaling: a policy is changed without its type, and may aim at 10 %" {
	ddb create "$T" --key id --provisioned 5:5
	scaling RegisterScalableTarget 'bounds(1; 9)'
	fails Validation 'A new policy needs' PutScalingPolicy 'policy("p"; 70) | del(.PolicyType)'
	fails Validation 'from 10 to 90' PutScalingPolicy 'policy("p"; 9.9)'
	scaling PutScalingPolicy 'policy("p"; 70)'
	scaling PutScalingPolicy 'policy("p"; 15.5) | del(.PolicyType)'
	scaling PutScalingPolicy '.PolicyName = "p"' | jq -e .PolicyARN
	ddb limits "$T" --scale-writes 1:8
	scaling DescribeScalingPolicies |
		jq -e '.ScalingPolicies[0].TargetTrackingScalingPolicyConfiguration | del(.PredefinedMetricSpecification) == {TargetValue: 15.5}'
	ddb limits "$T" --scale-writes 1:8:10
	shows '.target == 10'
	ddb limits "$T" --scale-writes 1:8:20
	shows '.target == 20'
}

@test "scaling: KMS describes the key that DescribeTable shows, and nothing else" {
	local arn=arn:aws:kms:us-east-1:000000000000:alias/aws/dynamodb
	assert_equal "$(ask kms TrentService.DescribeKey '{"KeyId":"alias/aws/dynamodb"}' | jq -r .KeyMetadata.Arn)" $arn
	ask kms TrentService.DescribeKey '{"KeyId":"mine"}' | jq -e '.__type == "NotFoundException"'
	ask kms TrentService.CreateKey '{}' | jq -e '.message | contains("no key service")'
}

@test "scaling: ddb limits sets an index's target, keeps its policy's name, and turns it off" {
	ddb create "$T" --key id --provisioned 5:5
	ddb index "$T" add by-n=n:N --provisioned 5:5
	ddb limits "$T" --index by-n --scale-reads 7:9 --scale-writes 1:3:55
	wait_for shows '.index == "by-n" and .kind == "read" and .provisioned == 7 and .target == 70'
	wait_for shows '.index == "by-n" and .kind == "write" and .provisioned == 3 and .target == 55'
	scaling RegisterScalableTarget 'bounds(1; 9)'
	scaling PutScalingPolicy 'policy("mine"; 40)'
	ddb limits "$T" --scale-writes 2:20
	scaling DescribeScalingPolicies | jq -e '.ScalingPolicies | map([.PolicyName, .TargetTrackingScalingPolicyConfiguration.TargetValue]) == [["mine", 40]]'
	ddb limits "$T" --scale-writes off
	shows '.index == null and .kind == "write" and .min == null'
	run -2 ddb limits "$T" --scale-reads 9:7
	run -1 ddb limits "$T" --index other --scale-reads 1:2
	assert_output --partial 'index does not exist'
	run -1 ddb limits "$T" --index other --scale-reads off
	ddb limits "$T" --scale-reads off
	ddb drop "$T" -y
	run -1 --separate-stderr ddb limits "$T" --json
	assert_equal "$(jq -sc 'map([.index, .kind, .max, .rests])' <<<"$output")" '[["by-n","read",9,"table deleted"],["by-n","write",3,"table deleted"]]'
	ddb limits | grep -E "^$T +by-n +read .* 70% +table deleted$"
	ddb limits "$T" --index by-n --scale-reads off
	run -1 ddb limits "$T" --index by-n --scale-reads off
}

# bats test_tags=long
@test "scaling: ddb limits lists the targets of a deleted index, a table on demand and an earlier table" {
	rests() {
		[ "$(ddb limits "$T" --json | jq -sc 'map(select(.max != null) | .rests)')" = "$1" ]
	}
	ddb create "$T" --key id --provisioned 5:5
	ddb index "$T" add by-n=n:N --provisioned 5:5
	ddb limits "$T" --index by-n --scale-reads 1:9
	assert_equal "$(ddb limits "$T" --scale-reads 1:7 --scale-writes 1:8 --json | jq -sc 'map(.max)')" '[7,8,9,null]'
	post UpdateTable "{\"TableName\":\"$T\",\"GlobalSecondaryIndexUpdates\":[{\"Delete\":{\"IndexName\":\"by-n\"}}]}" | jq -e .TableDescription
	rests '[null,null,"index deleted"]'
	wait_for eval "post UpdateTable '{\"TableName\":\"$T\",\"BillingMode\":\"PAY_PER_REQUEST\"}' | jq -e .TableDescription"
	wait_for rests '["on demand","on demand","on demand"]'
	ddb drop "$T" -y
	ddb create "$T" --key id --provisioned 5:5
	wait_for rests '[null,null,"index deleted"]'
}

# bats test_tags=long
@test "scaling: a split keeps the targets acting, and a restored table has none" {
	ddb create "$T" --key id --provisioned 5:5
	jq -nc 'range(50) | {id: tostring}' | ddb load "$T"
	ddb limits "$T" --scale-writes 6:50
	ddb split "$T" --at 25
	shows '.kind == "write" and .max == 50 and .rests == null'
	ddb limits "$T" --scale-writes 30:50
	wait_for shows '.kind == "write" and .provisioned == 30'
	ddb restore "$(ddb backup "$T")" --as "$T-copy"
	assert_equal "$(ddb limits "$T-copy" --json | jq -sc 'map([.provisioned, .max])')" '[[5,null],[30,null]]'
	scaling DescribeScalableTargets '.ResourceIds = [.ResourceId + "-copy"]' | jq -e '.ScalableTargets == []'
	assert_equal "$(ddb scan "$T" --consistent | wc -l) $(ddb scan "$T-copy" --consistent | wc -l)" '50 50'
}

# bats test_tags=long
@test "scaling: the AWS CLI pages through the policies that ddb limits has set" {
	ddb create orders --key id --provisioned 5:5
	ddb limits orders --scale-reads 5:1000 --scale-writes 5:200:60
	run -0 awscli application-autoscaling describe-scaling-policies --service-namespace dynamodb --resource-id table/orders --page-size 1
	assert_equal "$(jq -c '[.ScalingPolicies[].TargetTrackingScalingPolicyConfiguration.TargetValue | floor]' <<<"$output")" '[70,60]'
}

# bats test_tags=long
@test "scaling: each call needs its action, a target also UpdateTable, and changes are audited" {
	local arn op
	ddb create "$T" --key id --provisioned 5:5
	arn=$(scaling RegisterScalableTarget 'bounds(1; 9)' | jq -er .ScalableTargetARN)
	jq -n --arg arn "$arn" '{Statement: {Effect: "Allow", Action: "application-autoscaling:*", Resource: $arn}}' >one.json
	jq -n '{Statement: [{Effect: "Allow", Action: "*", Resource: "*"},
		{Effect: "Deny", Action: "*", Resource: "*", Condition: {StringEquals: {"aws:RequestTag/a": "b"}}}]}' >all.json
	ddb key create nobody --sh >nobody.sh
	ddb key create one --policy one.json --sh >one.sh
	ddb key create all --policy all.json --sh >all.sh
	. ./nobody.sh
	for op in {Register,Deregister}ScalableTarget {Put,Delete}ScalingPolicy {Tag,Untag}Resource ListTagsForResource \
		Describe{ScalableTargets,ScalingPolicies,ScalingActivities,ScheduledActions}; do
		fails AccessDenied "perform: application-autoscaling:$op on" $op "policy(\"p\"; 70) + {ResourceARN: \"$arn\", Tags: {}, TagKeys: []}"
	done
	. ./one.sh
	scaling PutScalingPolicy 'policy("p"; 70)' | jq -e .PolicyARN
	fails AccessDenied dynamodb:UpdateTable RegisterScalableTarget
	fails AccessDenied DeregisterScalableTarget DeregisterScalableTarget '.ScalableDimension |= sub("Write"; "Read")'
	. ./all.sh
	fails AccessDenied 'explicit deny' RegisterScalableTarget '.Tags.a = "b"'
	scaling RegisterScalableTarget '.Tags.a = "c"' | jq -e .ScalableTargetARN
	eval "$(ddb env)"
	jq -n '{Statement: [{Effect: "Allow", Action: "*", Resource: "*"}, {Effect: "Deny", Action: "dynamodb:UpdateTable", Resource: "*"}]}' >but.json
	ddb key create but --policy but.json --sh >but.sh
	. ./but.sh
	post UpdateTableReplicaAutoScaling "{\"TableName\":\"$T\"}" | grep 'dynamodb:UpdateTable on .* explicit deny'
	wait_for eval "grep application-autoscaling:PutScalingPolicy '$DDB_HOME/log/audit.jsonl' | grep user/one | grep -F '$arn'"
}

# bats test_tags=long
@test "scaling: policies see a target's own tags, its namespace and its dimension" {
	local arn reads='.ScalableDimension |= sub("Write"; "Read")'
	ddb create "$T" --key id --provisioned 5:5
	arn=$(scaling RegisterScalableTarget 'bounds(1; 9) + {Tags: {team: "red"}}' | jq -er .ScalableTargetARN)
	key() { # NAME STATEMENTS
		jq -n "def on(e; k; v): {Effect: e, Action: \"application-autoscaling:*\", Resource: \"*\", Condition: {StringEquals: {(k): v}}};
			def all(a): {Effect: \"Allow\", Action: a, Resource: \"*\"}; {Statement: [$2]}" >"$1.json"
		ddb key create "$1" --policy "$1.json" --sh >"$1"
	}
	key red 'on("Allow"; "aws:ResourceTag/team"; "red")'
	key not-red 'all("*"), on("Deny"; "aws:ResourceTag/team"; "red")'
	key reader 'all("dynamodb:*"), on("Allow"; "application-autoscaling:scalable-dimension"; "dynamodb:table:ReadCapacityUnits")'
	key tables 'on("Allow"; "application-autoscaling:service-namespace"; "dynamodb")'
	as red scaling PutScalingPolicy 'policy("p"; 70)' | jq -e .PolicyARN
	as not-red fails AccessDenied 'explicit deny' DeregisterScalableTarget
	as not-red fails AccessDenied 'explicit deny' UntagResource "{ResourceARN: \"$arn\", TagKeys: [\"team\"]}"
	as not-red scaling RegisterScalableTarget "bounds(1; 9) | $reads" | jq -e .ScalableTargetARN
	as red fails AccessDenied DeregisterScalableTarget DeregisterScalableTarget "$reads"
	as reader scaling RegisterScalableTarget "bounds(2; 9) | $reads" | jq -e .ScalableTargetARN
	as reader fails AccessDenied RegisterScalableTarget RegisterScalableTarget
	as tables fails AccessDenied ListTagsForResource ListTagsForResource "{ResourceARN: \"$arn\"}"
	assert_equal "$(as tables scaling DeleteScalingPolicy '.PolicyName = "p"')" '{}'
	assert_equal "$(as red scaling TagResource "{ResourceARN: \"$arn\", Tags: {team: \"blue\"}}")" '{}'
	as red fails AccessDenied DeregisterScalableTarget DeregisterScalableTarget
	assert_equal "$(as not-red scaling DeregisterScalableTarget)" '{}'
}

# bats test_tags=long
@test "scaling: with --isolate each key has its own targets" {
	own_cluster --isolate --replicas 1
	for key in ann bob; do
		AWS_ACCESS_KEY_ID=$key ddb create "$T" --key id --provisioned 5:5
	done
	AWS_ACCESS_KEY_ID=ann scaling RegisterScalableTarget 'bounds(8; 9)' | jq -e .ScalableTargetARN
	AWS_ACCESS_KEY_ID=bob scaling DescribeScalableTargets | jq -e '.ScalableTargets == []'
	AWS_ACCESS_KEY_ID=bob fails ObjectNotFound "table/$T," DeregisterScalableTarget
	AWS_ACCESS_KEY_ID=bob fails Validation 'exist: table/absent"' RegisterScalableTarget 'bounds(8; 9) | .ResourceId = "table/absent"'
	T=ann@us-east-1:$T wait_for shows '.provisioned == 8 and .max == 9'
	AWS_ACCESS_KEY_ID=ann ddb drop "$T" -y
	ddb limits --json | jq -se --arg t "ann@us-east-1:$T" 'map(select(.rests) | .table) == [$t]'
}

# bats test_tags=long
@test "scaling: a throttled table gets more capacity, and gives it back" {
	THROTTLE=1 own_cluster --replicas 1 --scaling-minute 1s
	ddb create "$T" --key id --provisioned 1:1
	jq -nc 'range(100000) | {id: tostring, v: ("x" * 900)}' >items
	ddb load "$T" items >/dev/null 2>&1 3>&- &
	LOAD=$!
	wait_for shows '.refused > 0'
	ddb limits "$T" --scale-writes 1:40:20
	wait_for shows '.kind == "write" and .provisioned == 40'
	kill "$LOAD"
	wait_for shows '.kind == "write" and .provisioned == 1'
	ddb events | grep 'write capacity goes from .* to 1: utilization was 20 points'
}

# bats test_tags=long
@test "scaling: a router that does not throttle keeps tables from being scaled down" {
	THROTTLE=1 own_cluster --replicas 1 --scaling-minute 1s
	ddb create "$T" --key id --provisioned 20:20
	daemon_options ddb-router --no-throttle
	restart ddb-router
	ddb limits "$T" --scale-writes 1:40
	wait_for eval 'ddb events | grep "no capacity is scaled down while a router"'
	run -1 wait_for -t 20 shows '.kind == "write" and .provisioned < 20'
	daemon_options ddb-router
	restart ddb-router
	wait_for -t 90 shows '.kind == "write" and .provisioned == 1'
}

# bats test_tags=long
@test "scaling: UpdateTableReplicaAutoScaling asks the policies of the regions whose targets it sets" {
	local on='{MinimumUnits: 8, MaximumUnits: 20, ScalingPolicyUpdate: {TargetTrackingScalingPolicyConfiguration: {TargetValue: 70}}}'
	local writes="{ProvisionedWriteCapacityAutoScalingUpdate: $on}" user
	reads() { # REGION
		echo "{ReplicaUpdates: [{RegionName: \"$1\", ReplicaProvisionedReadCapacityAutoScalingUpdate: $on}]}"
	}
	update() { # USER MEMBERS
		as "$1" post UpdateTableReplicaAutoScaling "$(jq -nc --arg t "$T" "{TableName: \$t} + $2")"
	}
	own_cluster --regions us-east-1,eu-west-1 --replicas 1
	ddb create "$T" --key id --provisioned 5:5
	ddb replica "$T" add eu-west-1
	wait_for active "$T"
	policy Allow UpdateTableReplicaAutoScaling '"*"' >scale.json
	policy Deny UpdateTable '"*"' | jq -s '.[0].Statement += .[1].Statement | .[0]' scale.json - >deny.json
	for user in both here denied; do
		ddb key create $user --policy scale.json --sh >$user
	done
	ddb --region eu-west-1 key create both --policy scale.json
	ddb --region eu-west-1 key create here --read "$T"
	ddb --region eu-west-1 key create denied --policy deny.json
	update here "$writes" | grep 'dynamodb:UpdateTableReplicaAutoScaling on resource: arn:aws:dynamodb:eu-west-1'
	update here "$(reads eu-west-1)" | grep AccessDenied
	update denied "$(reads eu-west-1)" | grep 'dynamodb:UpdateTable on resource: arn:aws:dynamodb:eu-west-1.*explicit deny'
	post DescribeTableReplicaAutoScaling "{\"TableName\":\"$T\"}" | jq -e '[.. | .MinimumUnits? | numbers] == []'
	update here "$(reads us-east-1)" | jq -e .TableAutoScalingDescription
	update both "$writes + $(reads eu-west-1)" | jq -e .TableAutoScalingDescription
	wait_for shows '.kind == "read" and .provisioned == 8' --region eu-west-1
	wait_for eval "grep 'changed auto scaling; requested in us-east-1' '$(region_home eu-west-1)/log/audit.jsonl' | grep user/both"
	ddb down --region eu-west-1
	update both "$writes" | grep 'Cannot check the policies of region eu-west-1'
	update both "$(reads us-east-1)" | jq -e .TableAutoScalingDescription
}

# bats test_tags=long
@test "scaling: UpdateTableReplicaAutoScaling reaches the other region" {
	local request on='{MinimumUnits: 8, MaximumUnits: 20, ScalingPolicyUpdate: {TargetTrackingScalingPolicyConfiguration: {TargetValue: 70}}}'
	update() {
		post UpdateTableReplicaAutoScaling "$(jq -nc --arg t "$T" "{TableName: \$t} + $1")"
	}
	own_cluster --regions us-east-1,eu-west-1 --replicas 1
	ddb create "$T" --key id --provisioned 5:5
	ddb replica "$T" add eu-west-1
	wait_for active "$T"
	request="{ProvisionedWriteCapacityAutoScalingUpdate: $on, ReplicaUpdates: [{RegionName: \"eu-west-1\", ReplicaProvisionedReadCapacityAutoScalingUpdate: $on}]}"
	update "$request" | jq -e '.TableAutoScalingDescription.Replicas | map([.ReplicaProvisionedReadCapacityAutoScalingSettings,
		.ReplicaProvisionedWriteCapacityAutoScalingSettings] | map(.MinimumUnits)) == [[null, 8], [8, 8]]'
	wait_for shows '.kind == "read" and .provisioned == 8' --region eu-west-1
	wait_for shows '.kind == "write" and .provisioned == 8 and .max == 20'
	shows '.kind == "read" and .provisioned == 5'
	AWS_REGION=eu-west-1 scaling DescribeScalingPolicies | jq -e --arg t "$T" '.ScalingPolicies[0].PolicyName == "DynamoDBWriteCapacityUtilization:table/\($t)"'
	run -0 update '{ProvisionedWriteCapacityAutoScalingUpdate: {MinimumUnits: 1}}'
	assert_output --partial "Parameters 'ScalingPolicyUpdate' are required"
	update '{ProvisionedWriteCapacityAutoScalingUpdate: {AutoScalingDisabled: true}}'
	wait_for shows '.kind == "write" and .max == null' --region eu-west-1
}

# bats test_tags=long
@test "scaling: a region without writers of its own tracks the writes of the other, and gives the capacity back" {
	THROTTLE=1 own_cluster --regions us-east-1,eu-west-1 --replicas 1 --scaling-minute 1s
	ddb create "$T" --key id --provisioned 20:20
	ddb replica "$T" add eu-west-1
	wait_for active "$T"
	scaling RegisterScalableTarget 'bounds(1; 30) + {SuspendedState: {DynamicScalingInSuspended: true, DynamicScalingOutSuspended: true}}'
	jq -nc 'range(100000) | {id: tostring}' >items
	ddb load "$T" items >/dev/null 2>&1 3>&- &
	LOAD=$!
	scaling PutScalingPolicy 'policy("p"; 20)'
	wait_for shows '.kind == "write" and .provisioned == 30'
	kill "$LOAD"
	wait_for shows '.kind == "write" and .provisioned == 1'
	scaling DescribeScalingActivities | jq -e '.ScalingActivities == []'
}
