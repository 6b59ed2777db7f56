# An account id that is set with `ddb up --account`.
load bash/helpers

ID=123456789012

# bats test_tags=long
@test "ARNs have the account of the cluster, and those of another account are refused" {
	cluster_start --replicas 1 --account $ID
	arn=arn:aws:dynamodb:us-east-1:$ID:table/orders
	run -0 post CreateTable '{"TableName":"orders","AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],
		"KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"BillingMode":"PAY_PER_REQUEST","SSESpecification":{"Enabled":true},
		"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}'
	assert_equal "$(jq -r .TableDescription.TableArn <<<"$output")" "$arn"
	assert_output --partial "arn:aws:kms:us-east-1:$ID:alias/aws/dynamodb"
	assert_output --partial "$arn/stream/"
	refute_output --partial 000000000000
	run -0 post GetItem "{\"TableName\":\"$arn\",\"Key\":{\"pk\":{\"S\":\"1\"}}}"
	assert_output '{}'
	run post GetItem "{\"TableName\":\"${arn/$ID/000000000000}\",\"Key\":{\"pk\":{\"S\":\"1\"}}}"
	assert_output --partial AccessDeniedException
	run -0 post CreateBackup '{"TableName":"orders","BackupName":"first"}'
	assert_output --partial "$arn/backup/"
	run -0 awscli sts get-caller-identity --query Account --output text
	assert_output $ID

	cat >"$TEMP/template.json" <<-'END'
		{"Resources": {"T": {"Type": "AWS::DynamoDB::Table", "Properties": {"TableName": {"Fn::Sub": "of-${AWS::AccountId}"},
		"BillingMode": "PAY_PER_REQUEST", "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
		"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}}}}
	END
	run -0 ddb create --all "$TEMP/template.json"
	wait_for active of-$ID

	cluster_stop
	run -2 ddb up -d --account 210987654321
	assert_output --partial "has the account $ID, which is fixed at the first start"
}

@test "an account id of other than 12 digits is refused, and fixes nothing" {
	temp_dir
	for id in 12345678901 1234567890123 1234-5678-9012 ''; do
		run -2 ddb up -d --home "$TEMP/home" --port 0 --account "$id"
		assert_output --partial 'an account id has 12 digits'
		refute test -e "$TEMP/home/cluster"
	done
}
