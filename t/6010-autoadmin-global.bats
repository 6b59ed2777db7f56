#!/usr/bin/env bats
# Global tables from autoadmin's side: settings that two regions change at once, and what the archive makes of a replica.
load bash/helpers

A=us-east-1 B=eu-west-1

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP DDB_HOME=$TEMP/home
	up
}

up() {
	ddb up -d --port 0 --replicas 1 --regions $A,$B >/dev/null 3>&-
}

shown() { # REGION TABLE FILTER
	ddb --region "$1" call DescribeTable "{\"TableName\":\"$2\"}" | jq -cr ".Table | $3"
}

shows() { # REGION TABLE FILTER EXPECTED
	[ "$(shown "$1" "$2" "$3")" = "$4" ]
}

provision() { # REGION READ WRITE
	ddb --region "$1" call UpdateTable \
		"{\"TableName\":\"notes\",\"ProvisionedThroughput\":{\"ReadCapacityUnits\":$2,\"WriteCapacityUnits\":$3}}" >/dev/null
}

ids() { # REGION TABLE
	ddb --region "$1" scan "$2" --consistent | jq -r .id | sort | xargs
}

has_ids() { # REGION TABLE IDS
	[ "$(ids "$1" "$2")" = "$3" ]
}

# The disks of region B are lost, and a new cluster takes its name.  Its archive is in $TEMP/archive.
lose_b() {
	ddb down
	mv "$DDB_HOME/regions/$B/archive" "$TEMP/archive"
	rm -r "$DDB_HOME/regions/$B"
	up
}

recover_b() {
	ddb-archive recover --home "$DDB_HOME/regions/$B" --repo "dir:$TEMP/archive" "$@"
}

archived_replica() {
	ddb create notes --key id --global by-town=town
	ddb put notes '{"id":"kept","town":"x"}'
	ddb put notes '{"id":"gone"}'
	ddb replica notes add $B
	ddb --region $B tag notes team=blue
	ddb --region $B backup notes
	ddb del notes gone
	ddb put notes '{"id":"late","town":"x"}'
}

# bats test_tags=long
@test "global: settings that two regions change during a cut end up the same in both" {
	local region settings='[.ProvisionedThroughput | .ReadCapacityUnits, .WriteCapacityUnits] +
		([.GlobalSecondaryIndexes[] | "\(.IndexName):\(.KeySchema[0].AttributeName):\(.IndexStatus)"] | sort) | join(" ")'
	ddb create notes --key id --provisioned 100:100
	ddb put notes '{"id":"1","town":"x","street":"y","rank":"first"}'
	ddb replica notes add $B
	ddb region cut $B
	wait_for sh -c "ddb region list --json | jq -se 'any(.cut and (.reachable | not))'"
	provision $A 200 100
	ddb index notes add place=town:S
	ddb index notes add by-rank=rank:S
	ddb ttl notes until
	provision $B 100 300
	ddb --region $B index notes add place=street:S
	ddb --region $B index notes add by-number=rank:N

	ddb region mend $B
	for region in $A $B; do
		wait_for shows "$region" notes "$settings" '200 300 by-rank:rank:ACTIVE place:street:ACTIVE'
		assert_equal "$(ddb --region "$region" query notes --index place y | jq -r .id)" 1
		assert_equal "$(ddb --region "$region" query notes --index by-rank first | jq -r .id)" 1
	done
	wait_for sh -c "ddb events | grep -F 'table notes: the index place is replaced'"
	run -0 ddb --region $B ttl notes
	assert_output --partial until
}

# bats test_tags=long
@test "global: a recovered replica is filled from the other region, and a restored one is plain" {
	archived_replica
	ddb --region $B restore notes --backup --as copy
	assert_equal "$(ids $B copy) $(shown $B copy .Replicas)" 'gone kept null'
	lose_b

	run -0 recover_b --dry-run notes
	assert_line --regexp '^notes .* other regions +planned'
	run -0 recover_b notes
	assert_output --partial 'it was created empty, and is being filled from the other regions'
	wait_for shows $B notes .TableStatus ACTIVE
	assert_equal "$(ids $B notes)" 'kept late'
	run -0 ddb --region $B tag notes
	assert_output --partial blue
	ddb --region $B put notes '{"id":"new"}'
	wait_for ddb get notes new
}

# bats test_tags=long
@test "global: without its peers a replica is left out of a recovery, unless it is to be plain" {
	archived_replica
	lose_b
	ddb --region $B region remove $A
	run -3 recover_b
	assert_output --partial "run \`ddb region add $A URL\`"
	assert_no_output ddb --region $B tables
	run -0 recover_b --plain
	assert_equal "$(ids $B notes) $(shown $B notes .Replicas)" 'gone kept null'
}

# bats test_tags=long
@test "global: a replica that was given up is left out of a recovery, and can be added again" {
	archived_replica
	lose_b
	run -2 ddb replica notes add $B
	assert_output --partial "if that region has lost the table"
	ddb replica notes remove $B --lost
	run -3 recover_b
	assert_output --partial "the other regions have removed this replica"
	assert_no_output ddb --region $B tables
	ddb replica notes add $B
	assert_equal "$(ids $B notes)" 'kept late'
}

# bats test_tags=long
@test "global: during a cut, removing a replica says what it waits for" {
	ddb create notes --key id
	ddb replica notes add $B
	ddb region cut $B
	ddb drop notes --yes 2>"$TEMP/drop" 3>&- &
	wait_for grep -F "ddb replica notes remove $B --lost" "$TEMP/drop"
	grep -F 'has cut its link' "$TEMP/drop"
	ddb region mend $B
	wait $!
}

# bats test_tags=long
@test "global: the archive of a replica gives exports, and a restore after another region has deleted it" {
	local from home=$DDB_HOME/regions/$B
	archived_replica
	ddb --region $B call UpdateContinuousBackups \
		'{"TableName":"notes","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	wait_for ddb --region $B get notes late
	ddb-archive push --home "$home" notes
	from=$(date -u +%FT%T.%6NZ)
	ddb del notes never-there
	ddb del notes kept
	ddb put notes '{"id":"last"}'
	wait_for has_ids $B notes 'last late'
	mkdir -p "$home/buckets/out"
	ddb-archive push --home "$home" notes
	ddb-archive export --home "$home" notes --bucket out --incremental-from "$from"
	assert_equal "$(find "$home/buckets/out" -name '*.gz' -exec zcat {} + |
		jq -r '"\(.Keys.id.S):\(has("OldImage")):\(has("NewImage"))"' | sort | xargs)" 'kept:true:false last:false:true'

	ddb replica notes remove $B
	assert_no_output ddb --region $B tables
	ddb-archive restore --home "$home" notes --as copy
	assert_equal "$(ids $B copy) $(shown $B copy .Replicas)" 'last late null'
}
