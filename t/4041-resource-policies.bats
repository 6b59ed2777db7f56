# Resource policies in backups and archives.  t/sdk/conformance has their operations, and t/sdk/access what they allow.
# bats file_tags=long
load bash/helpers

T=arn:aws:dynamodb:us-east-1:000000000000:table

policy_of() { # ARN
	post GetResourcePolicy "{\"ResourceArn\":\"$1\"}"
}

deny() { # ARN ACTION
	post PutResourcePolicy "$(jq -n --arg arn "$1" --arg action "dynamodb:$2" \
		'{ResourceArn: $arn, Policy: {Statement: {Effect: "Deny", Principal: "*", Action: $action, Resource: "*"}} | tojson}')" --fail
}

@test "resource policies: no restore copies them, but a recovered table has its own and its stream's" {
	cluster_start --replicas 1
	ddb create music --key id
	stream=$(post UpdateTable '{"TableName":"music","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}' |
		jq -r .TableDescription.LatestStreamArn)
	deny $T/music Scan
	deny "$stream" GetRecords
	before=$(policy_of $T/music && policy_of "$stream")
	ddb backup music
	ddb restore music --as copy
	ddb-archive restore music --as other
	for table in copy other; do
		run -0 policy_of $T/$table
		assert_output --partial '#PolicyNotFoundException'
	done
	cluster_stop
	mv "$DDB_HOME/archive" "$TEMP/archive"

	DDB_HOME_WANTED=$TEMP/new cluster_start --replicas 1
	ddb-archive recover --repo "dir:$TEMP/archive"
	assert_equal "$(policy_of $T/music && policy_of "$stream")" "$before"
	eval "$(ddb key create app --read music --sh)"
	run -0 post Scan '{"TableName":"music"}'
	assert_output --partial 'with an explicit deny in a resource-based policy'
}
