#!/usr/bin/env bats
# All disks of a cluster are lost, and only its archive survives.
load bash/helpers

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP
}

begin() { # HOME
	export DDB_HOME=$1
	ddb up -d --port 0 --log-level info >/dev/null
}

recover() { # TABLE
	ddb call UpdateContinuousBackups \
		"{\"TableName\":\"$1\",\"PointInTimeRecoverySpecification\":{\"PointInTimeRecoveryEnabled\":true}}" >/dev/null
}

latest() { # TABLE
	ddb call DescribeContinuousBackups "{\"TableName\":\"$1\"}" |
		jq '.ContinuousBackupsDescription.PointInTimeRecoveryDescription.LatestRestorableDateTime // 0'
}

is_archived() { # TABLE TIME
	jq -en "$(latest "$1") > $2"
}

@test "archive: another cluster gets all tables of a lost one, with indexes and settings" {
	local t before earlier
	begin "$TEMP/lost"
	ddb create people --key id --global by-town=town >/dev/null
	ddb create notes --key id --sort at:N >/dev/null
	recover people
	recover notes
	ddb tag people team=blue
	ddb call UpdateContributorInsights '{"TableName":"people","ContributorInsightsAction":"ENABLE"}'
	ddb call UpdateContributorInsights '{"TableName":"people","IndexName":"by-town","ContributorInsightsAction":"ENABLE"}'
	ddb create kept --key id
	ddb put kept '{"id":"first"}'
	ddb backup kept
	ddb drop kept --yes
	ddb create kept --key id
	ddb put kept '{"id":"second"}'
	ddb backup kept
	for i in 1 2 3 4 5; do
		ddb put people "{\"id\":\"$i\",\"town\":\"t$((i % 2))\"}"
		ddb put notes "{\"id\":\"$i\",\"at\":$i}"
	done
	before=$(date +%s.%N)
	ddb del people 5
	t=$(date +%s.%N)
	wait_for is_archived people "$t"
	wait_for is_archived notes "$t"
	ddb put people '{"id":"late","town":"t0"}'
	ddb down
	mv "$TEMP/lost/archive" "$TEMP/archive"
	rm -r "$TEMP/lost"

	begin "$TEMP/new"
	run -0 ddb-archive recover --repo "dir:$TEMP/archive" --dry-run
	assert_line --regexp '^people +followed .* common time +planned'
	assert_no_output ddb tables
	run -8 ddb-archive recover --repo "dir:$TEMP/archive" --to-time now
	assert_line --partial 'the latest time to which all tables can be restored is'
	run -0 ddb-archive recover --repo "dir:$TEMP/archive" --dry-run
	assert_line --regexp '^kept +dropped .* not needed'
	ddb-archive recover --repo "dir:$TEMP/archive" --dropped --json >"$TEMP/list"
	assert_equal "$(jq -r 'select(.state == "followed").time' "$TEMP/list" | uniq -c | awk '{ print $1 }')" 2
	earlier=$(jq -r 'select(.state == "dropped").as' "$TEMP/list")
	assert_equal "$(ddb tables | xargs)" "kept $earlier notes people"
	assert_equal "$(ddb scan kept --consistent) $(ddb scan "$earlier" --consistent)" '{"id":"second"} {"id":"first"}'
	assert_equal "$(ddb scan people | jq -r .id | sort | xargs)" "1 2 3 4 late"
	assert_equal "$(ddb query people --index by-town t1 | jq -r .id | sort | xargs)" "1 3"
	assert_equal "$(ddb scan notes | wc -l)" 5
	run -0 ddb tag people
	assert_output --partial blue
	assert_equal "$(ddb call ListContributorInsights '{}' | jq -c '[.ContributorInsightsSummaries[].IndexName]')" '[null,"by-town"]'
	ddb put people '{"id":"6","town":"t1"}'
	run -1 ddb-archive recover --repo "dir:$TEMP/new/archive"

	# If a table is left out, the command fails, and the other tables are still restored.
	ddb recovery people off
	ddb drop people --yes
	ddb drop kept --yes
	find "$TEMP/archive" -path '*/snap/*' -name '00000000*' -type f | sort | tail -n 1 | xargs rm
	run -3 ddb-archive recover --repo "dir:$TEMP/archive" --to-time "$before" kept notes people
	assert_output --partial 'table notes is not recovered: this cluster already has a table of that name'
	assert_line --regexp '^kept +not followed .* left out'
	assert_equal "$(ddb scan people --consistent | jq -r .id | sort | xargs)" "1 2 3 4 5"
}
