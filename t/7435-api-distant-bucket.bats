#!/usr/bin/env bats
# The operations that reach ddb-archive succeed at their first attempt while the bucket is 200 ms away.
load bash/helpers
load bash/bucket

once() { # OPERATION BODY: unlike `ddb call`, this never retries
	post_once "$1" "$2" --fail-with-body
}

shows() { # OPERATION BODY JQ-FILTER VALUE
	[ "$(ddb call "$1" "$2" | jq -r "$3")" = "$4" ]
}

# bats test_tags=long
@test "distant bucket: every operation on backups, recovery, exports and imports" {
	local table arn export_arn import_arn time
	bucket_start
	cluster_start --replicas 1
	bucket_use
	ddb create tab --key id
	ddb put tab '{"id":"1"}'
	table=$(ddb desc tab --json | jq -r .TableArn)
	bucket_set delay 200
	once UpdateContinuousBackups '{"TableName":"tab","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	wait_for shows DescribeContinuousBackups '{"TableName":"tab"}' '.[].PointInTimeRecoveryDescription | has("LatestRestorableDateTime")' true
	time=$(once DescribeContinuousBackups '{"TableName":"tab"}' | jq -e '.[].PointInTimeRecoveryDescription.LatestRestorableDateTime')
	arn=$(once CreateBackup '{"TableName":"tab","BackupName":"one"}' | jq -er .BackupDetails.BackupArn)
	once DescribeBackup "{\"BackupArn\":\"$arn\"}"
	once ListBackups '{}'
	once RestoreTableToPointInTime '{"SourceTableName":"tab","TargetTableName":"latest","UseLatestRestorableTime":true}'
	once RestoreTableToPointInTime "{\"SourceTableName\":\"tab\",\"TargetTableName\":\"then\",\"RestoreDateTime\":$time}"
	export_arn=$(once ExportTableToPointInTime "{\"TableArn\":\"$table\",\"S3Bucket\":\"test\",\"S3Prefix\":\"out\",\"ClientToken\":\"a\"}" | jq -er .ExportDescription.ExportArn)
	once ExportTableToPointInTime "{\"TableArn\":\"$table\",\"S3Bucket\":\"test\",\"S3Prefix\":\"out2\",\"ExportTime\":$time,\"ClientToken\":\"b\"}"
	once DescribeExport "{\"ExportArn\":\"$export_arn\"}"
	once ListExports '{}'
	import_arn=$(once ImportTable '{"ClientToken":"c","S3BucketSource":{"S3Bucket":"test","S3KeyPrefix":"none"},"InputFormat":"DYNAMODB_JSON","TableCreationParameters":{"TableName":"imported","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}}' | jq -er .ImportTableDescription.ImportArn)
	once DescribeImport "{\"ImportArn\":\"$import_arn\"}"
	once ListImports '{}'
	wait_for shows DescribeBackup "{\"BackupArn\":\"$arn\"}" .BackupDescription.BackupDetails.BackupStatus AVAILABLE
	once DescribeBackup "{\"BackupArn\":\"$arn\"}"
	once RestoreTableFromBackup "{\"BackupArn\":\"$arn\",\"TargetTableName\":\"copy\"}"
	ddb drop copy --yes
	once DeleteBackup "{\"BackupArn\":\"$arn\"}"
	once UpdateContinuousBackups '{"TableName":"tab","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false}}'
	once UpdateContinuousBackups '{"TableName":"tab","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	once DeleteTable '{"TableName":"tab"}'
}
