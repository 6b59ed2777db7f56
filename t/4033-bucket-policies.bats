#!/usr/bin/env bats
# Who may read and write which bucket: BUCKETS in ddb-policy(5).
load bash/helpers
load bash/keys

statement() { # EFFECT ACTION OBJECTS
	echo "{\"Statement\":{\"Effect\":\"$1\",\"Action\":\"s3:$2\",\"Resource\":\"arn:aws:s3:::$3\"}}"
}

exports() { # USER BUCKET PREFIX
	as "$1" ddb call ExportTableToPointInTime \
		"{\"TableArn\":\"arn:aws:dynamodb:us-east-1:000000000000:table/music\",\"S3Bucket\":\"$2\",\"S3Prefix\":\"$3\"}"
}

imports() { # USER BUCKET PREFIX
	as "$1" ddb call ImportTable '{"S3BucketSource":{"S3Bucket":"'"$2"'","S3KeyPrefix":"'"$3"'"},"InputFormat":"ION","TableCreationParameters":{
		"TableName":"copy","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}}'
}

bulk_puts() { # USER INPUT-PREFIX OUTPUT-PREFIX
	as "$1" ddb call StartBulkPutItems '{"TableName":"music","InputS3Configuration":{"S3Bucket":"team","S3KeyPrefix":"'"$2"'","InputFormat":"ION"},
		"OutputS3Configuration":{"S3Bucket":"team","S3KeyPrefix":"'"$3"'","OutputType":["ERROR"]}}'
}

@test "buckets: policies decide as soon as one names a bucket, and the audit log names it" {
	cluster_start --replicas 1
	cd "$TEMP"
	ddb create music --key id
	ddb call UpdateContinuousBackups '{"TableName":"music","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	policy Allow '*' '"*"' | ddb key create ann --policy - >ann
	policy Allow '*' '"*"' | ddb key create bob --policy - >bob
	exports bob team bob
	run -0 ddb policy check bob s3:PutObject team
	assert_line 'because no policy names this bucket'

	statement Allow '*Object' 'team/ann/*' | ddb policy put ann folder --policy -
	statement Deny GetObject 'team/ann/private/*' | ddb policy put ann private --policy -
	run -5 exports bob team bob
	assert_output --partial 's3:PutObject on resource: arn:aws:s3:::team/bob/AWSDynamoDB/* because'
	run -5 imports bob team ann/
	exports bob other bob
	exports ann team ann
	run -5 exports ann other ann
	run -5 exports ann team ann/../bob
	run -5 exports bob other ../team
	run -5 imports ann team ann/
	assert_output --partial 'explicit deny'
	run -5 imports ann team ann//private/
	imports ann team ann/public/
	run -5 bulk_puts ann bob/ ann/out
	run -5 bulk_puts ann ann/in/ bob
	bulk_puts ann ann/in/ ann/out
	run -1 ddb policy check ann s3:GetObject 'team/ann/*'
	ddb policy check ann s3:PutObject 'team/ann/*'
	run -1 ddb policy check ann s3:GetObject 'team/ann//private/*'
	run -1 ddb policy check ann s3:PutObject other
	run -1 ddb policy check bob s3:PutObject team
	assert_output --partial 'a policy of user/ann names the bucket'
	run -1 ddb policy check bob s3:PutObject 'other/../team/*'
	ddb policy check bob s3:PutObject other
	ddb policy check bob s3:ListBucket team
	wait_for jq -se '[.[].resources[1:][] | ltrimstr("arn:aws:s3:::")] ==
		["team/bob", "other/bob", "team/ann", "team/ann/public/", "team/ann/in/", "team/ann/out"]' "$DDB_HOME/log/audit-changes.jsonl"
}
