#!/usr/bin/env bats
# The operations that reach ddb-archive succeed at their first attempt while the bucket is 200 ms away, and the jobs that they start finish.
load bash/helpers
load bash/bucket

once() { # OPERATION BODY: unlike `ddb call`, this never retries
	post_once "$1" "$2" --fail-with-body
}

shows() { # OPERATION BODY JQ-FILTER VALUE
	[ "$(ddb call "$1" "$2" | jq -r "$3")" = "$4" ]
}

# object KEY [CURL-OPTION...]: reads or writes an object of the bucket, without the delay.
object() {
	curl -sSf "${@:2}" "http://127.0.0.1:$BUCKET_SERVER_PORT/test/$1"
}

new_table_has() { # TABLE ITEM...
	wait_for active "$1"
	assert_equal "$(ddb scan "$1" --consistent | sort)" "$(printf '%s\n' "${@:2}")"
}

export_has() { # ARN LINE...
	local manifest key
	wait_for shows DescribeExport "{\"ExportArn\":\"$1\"}" .ExportDescription.ExportStatus COMPLETED
	manifest=$(once DescribeExport "{\"ExportArn\":\"$1\"}" | jq -er .ExportDescription.ExportManifest)
	for key in $(object "${manifest%/*}/manifest-files.json" | jq -r .dataFileS3Key); do
		object "$key" | gunzip
	done >"$TEMP/exported"
	assert_equal "$(sort "$TEMP/exported")" "$(printf '%s\n' "${@:2}")"
}

# bats test_tags=long
@test "distant bucket: every operation on backups, recovery, exports and imports" {
	local table arn export_arn earlier_export_arn import_arn time
	bucket_start
	cluster_start --replicas 1
	bucket_use
	ddb create tab --key id
	ddb put tab '{"id":"1"}'
	table=$(ddb desc tab --json | jq -r .TableArn)
	object in/items.json -X PUT --data-binary '{"Item":{"id":{"S":"from a file"}}}'
	bucket_set delay 200
	once UpdateContinuousBackups '{"TableName":"tab","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	wait_for shows DescribeContinuousBackups '{"TableName":"tab"}' '.[].PointInTimeRecoveryDescription | has("LatestRestorableDateTime")' true
	time=$(once DescribeContinuousBackups '{"TableName":"tab"}' | jq -e '.[].PointInTimeRecoveryDescription.LatestRestorableDateTime')
	ddb put tab '{"id":"2"}'
	wait_for shows DescribeContinuousBackups '{"TableName":"tab"}' ".[].PointInTimeRecoveryDescription.LatestRestorableDateTime > $EPOCHREALTIME" true
	arn=$(once CreateBackup '{"TableName":"tab","BackupName":"one"}' | jq -er .BackupDetails.BackupArn)
	once DescribeBackup "{\"BackupArn\":\"$arn\"}"
	once ListBackups '{}'
	once RestoreTableToPointInTime '{"SourceTableName":"tab","TargetTableName":"latest","UseLatestRestorableTime":true}'
	once RestoreTableToPointInTime "{\"SourceTableName\":\"tab\",\"TargetTableName\":\"then\",\"RestoreDateTime\":$time}"
	export_arn=$(once ExportTableToPointInTime "{\"TableArn\":\"$table\",\"S3Bucket\":\"test\",\"S3Prefix\":\"out\",\"ClientToken\":\"a\"}" | jq -er .ExportDescription.ExportArn)
	earlier_export_arn=$(once ExportTableToPointInTime "{\"TableArn\":\"$table\",\"S3Bucket\":\"test\",\"S3Prefix\":\"out2\",\"ExportTime\":$time,\"ClientToken\":\"b\"}" | jq -er .ExportDescription.ExportArn)
	once DescribeExport "{\"ExportArn\":\"$export_arn\"}"
	once ListExports '{}'
	import_arn=$(once ImportTable '{"ClientToken":"c","S3BucketSource":{"S3Bucket":"test","S3KeyPrefix":"in/"},"InputFormat":"DYNAMODB_JSON","TableCreationParameters":{"TableName":"imported","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}}' | jq -er .ImportTableDescription.ImportArn)
	once DescribeImport "{\"ImportArn\":\"$import_arn\"}"
	once ListImports '{}'
	wait_for shows DescribeBackup "{\"BackupArn\":\"$arn\"}" .BackupDescription.BackupDetails.BackupStatus AVAILABLE
	once DescribeBackup "{\"BackupArn\":\"$arn\"}"
	once RestoreTableFromBackup "{\"BackupArn\":\"$arn\",\"TargetTableName\":\"copy\"}"
	new_table_has latest '{"id":"1"}' '{"id":"2"}'
	new_table_has "then" '{"id":"1"}'
	new_table_has copy '{"id":"1"}' '{"id":"2"}'
	export_has "$export_arn" '{"Item":{"id":{"S":"1"}}}' '{"Item":{"id":{"S":"2"}}}'
	export_has "$earlier_export_arn" '{"Item":{"id":{"S":"1"}}}'
	wait_for shows DescribeImport "{\"ImportArn\":\"$import_arn\"}" .ImportTableDescription.ImportStatus COMPLETED
	new_table_has imported '{"id":"from a file"}'
	ddb drop copy --yes
	once DeleteBackup "{\"BackupArn\":\"$arn\"}"
	once UpdateContinuousBackups '{"TableName":"tab","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false}}'
	once UpdateContinuousBackups '{"TableName":"tab","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	once DeleteTable '{"TableName":"tab"}'
}
