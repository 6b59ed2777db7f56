#!/usr/bin/env bats
# Vector indexes have the rows that follow from their table, whatever happens to it.  t/tools/vector_rows.mjs compares them.
load bash/helpers
load bash/indexes

teardown() {
	[ -z "${WRITER:-}" ] || kill -KILL "$WRITER" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

rows() {
	node "$DDB_ROOT/t/tools/vector_rows.mjs" "$@"
}

create() { # TABLE [INDEX...]
	ddb call CreateTable "$(rows define "$@")" >/dev/null
	wait_for active "$1"
}

# agrees TABLE INDEX...: the table has just these vector indexes, and they are what its items say.
agrees() {
	run rows check "$1" --within "$WAIT_SECONDS"
	assert_success
	assert_equal "[$(cut -d' ' -f1 <<<"$output" | xargs)]" "[${*:2}]"
}

begin_writes() { # TABLE
	rm -f "$TEMP/written"
	node "$DDB_ROOT/t/tools/vector_rows.mjs" write "$1" >"$TEMP/written" 2>&1 3>&- &
	WRITER=$!
	wait_for grep -qx writing "$TEMP/written"
}

end_writes() {
	kill -TERM "$WRITER"
	wait "$WRITER" || { cat "$TEMP/written"; return 1; }
	WRITER=
}

# A new table or index has fewer partitions.
have_split() {
	ddb status --json | jq -e '.cluster.tables[] | select(.name == "tab") | [., .global_indexes[] | .partitions | length] | length == 3 and min >= 6'
}

index_groups() {
	ddb status --json | jq '.cluster.tables[] | select(.name == "tab").global_indexes[].partitions[].group'
}

are_gone() { # GROUPS
	groups_on_nodes >"$TEMP/groups" || return 2
	refute has_output -Fx "$1" cut -d' ' -f1 "$TEMP/groups"
}

# bats test_tags=long
@test "vector rows: they follow through backfills, splits and a killed leader, and go with their table" {
	local name groups leader
	expect_faults
	cluster_start --split-bytes 3K
	create tab
	rows fill tab --spoilt
	begin_writes tab
	for name in hashed filtered; do
		rows add tab "$name"
		wait_for active tab
	done
	wait_for have_split
	leader=$(ddb status --json | jq -r '[.cluster.tables[] | select(.name == "tab").global_indexes[].partitions[].replicas[] |
		select(.role == "leader").node][0]')
	kill -9 "$(pid_of ddb-node "$leader")"
	wait_for ddb split tab
	end_writes
	agrees tab hashed filtered
	wait_for applied
	run -0 ddb-scrub run --limit-rate 1G
	run -0 ddb-scrub findings
	refute_output
	groups=$(index_groups)
	refute are_gone "$groups"
	ddb drop tab --yes
	wait_for are_gone "$groups"
}

restore() { # ARN TABLE [JQ-MEMBERS]; in these, . is the list of the backup's indexes
	post RestoreTableFromBackup "$(jq -c "{BackupArn: \"$1\", TargetTableName: \"$2\", ${3:-}}" <<<"$LISTED")"
}

# bats test_tags=long
@test "vector rows: restores and imports make them again" {
	local arn url name provisioned='BillingModeOverride: "PROVISIONED", ProvisionedThroughputOverride: {ReadCapacityUnits: 900, WriteCapacityUnits: 900}'
	cluster_start
	create tab
	rows fill tab --spoilt
	rows add tab hashed
	wait_for active tab
	rows add tab filtered
	wait_for active tab
	ddb recovery tab on
	arn=$(ddb backup tab)
	LISTED=$(post DescribeBackup "{\"BackupArn\":\"$arn\"}" | jq -S .BackupDescription.SourceTableFeatureDetails.VectorIndexes)
	assert_equal "$LISTED" "$(rows define tab hashed filtered | jq -S .VectorIndexes)"

	run -0 restore "$arn" other 'VectorIndexOverride: [.[0] | .Dimensions = 5]'
	refused ValidationException 'One or more parameter values were invalid: The VectorIndexes provided should match existing secondary indexes'
	run -0 restore "$arn" other "$provisioned"
	refused ValidationException 'One or more parameter values were invalid: Vector indexes are only supported for PAY_PER_REQUEST tables'
	restore "$arn" all
	restore "$arn" none "$provisioned, VectorIndexOverride: []"
	url=$(ddb export tab s3://trip)
	post RestoreTableToPointInTime "$(jq -c '{SourceTableName: "tab", TargetTableName: "some", UseLatestRestorableTime: true,
		VectorIndexOverride: .[1:]}' <<<"$LISTED")"
	url=${url#s3://trip/}
	run -0 post ImportTable "{\"S3BucketSource\":{\"S3Bucket\":\"trip\",\"S3KeyPrefix\":\"${url%/*}/data/\"},\"InputFormat\":\"DYNAMODB_JSON\",
		\"InputCompressionType\":\"GZIP\",\"TableCreationParameters\":$(rows define imported hashed filtered)}"
	assert_equal "$(jq -S .ImportTableDescription.TableCreationParameters.VectorIndexes <<<"$output")" "$LISTED"
	for name in all none some imported; do
		wait_for active "$name"
	done
	agrees all hashed filtered
	agrees none
	agrees some filtered
	agrees imported hashed filtered
	# A restore keeps the items whose vectors are older than the indexes.  An import refuses them.
	assert_equal "$(ddb scan all --consistent | wc -l) $(ddb scan imported --consistent | wc -l)" '600 480'

	ddb down
	mv "$DDB_HOME/archive" "$TEMP/archive"
	rm -r "$DDB_HOME"
	cluster_start
	ddb-archive recover --repo "dir:$TEMP/archive" tab
	agrees tab hashed filtered
}

has_indexes() { # TABLE NAMES
	[ "$(post DescribeTable "{\"TableName\":\"$1\"}" | jq -r '.Table | .TableStatus, .VectorIndexes[]?.IndexName' | xargs)" = "ACTIVE $2" ]
}

has_items() { # TABLE NUMBER
	[ "$(ddb scan "$1" --consistent | wc -l)" -eq "$2" ]
}

# bats test_tags=long
@test "vector rows: every region has them, and takes its peers' items whatever their vectors are" {
	regions_start us-east-1,eu-west-1
	create tab
	rows fill tab --spoilt
	rows add tab hashed
	wait_for active tab
	ddb replica tab add eu-west-1
	AWS_REGION=eu-west-1 wait_for has_items tab 600
	begin_writes tab
	AWS_REGION=eu-west-1 rows add tab filtered
	wait_for has_indexes tab 'hashed filtered'
	end_writes
	agrees tab hashed filtered
	AWS_REGION=eu-west-1 agrees tab hashed filtered
	post UpdateTable '{"TableName":"tab","VectorIndexUpdates":[{"Delete":{"IndexName":"hashed"}}]}'
	AWS_REGION=eu-west-1 wait_for has_indexes tab filtered
}
