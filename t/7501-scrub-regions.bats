#!/usr/bin/env bats
# ddb-scrub --level regions: what is planted in one region is found, explained and repaired, and nothing else is found.
load bash/helpers

A=us-east-1 B=eu-west-1 C=ap-south-1

# A horizon that passed a planted item would put its repair in doubt.
setup() {
	daemon_options ddb-relay --horizon 24h
	daemon_options ddb-node --lease 10s
	daemon_options ddb-autoadmin --table-wait 8s
}

ddb-relay() { # without those options
	"$DDB_TEST_BIN/ddb-relay" "$@"
}

global_notes() { # ITEMS REGION...
	local region
	ddb create notes --key id
	seq "$1" | sed 's/.*/{"id":"&","v":"old"}/' | ddb load notes
	for region in "${@:2}"; do
		ddb replica notes add "$region"
	done
}

# A push is not handed on, so only this region gets the row.
plant() { # REGION ID VALUE|deleted [TIME]
	jq -nc --arg region "$1" --arg id "$2" --arg v "$3" --arg time "${4:-$(date -u +%FT%T.%6NZ)}" '
		{table: "notes", key: {id: {S: $id}}, version: {$time, $region}}
		+ if $v == "deleted" then {deleted: true} else {item: {id: {S: $id}, v: {S: $v}}} end' |
		ddb-relay push --region "$1" --json | jq -e '.applied == 1'
}

scrub() {
	ddb-scrub --level regions --limit-rate 1G "$@"
}

findings() {
	ddb-scrub findings --json | jq -r '"\(.key.id) \(.verdict) \(.region)"' | sort | paste -sd ,
}

rows() { # REGION
	ddb-relay pull notes --all --from "$1" | grep '"item"' | sort
}

# bats test_tags=long
@test "scrub regions: a missing, an older and a deleted item are found, explained and repaired" {
	local id
	temp_dir
	regions_start $A,$B
	global_notes 2000 $B
	ddb split notes --region $B
	run -0 ddb-scrub run --level regions --limit-rate 1G
	assert_output ''

	plant $A new planted
	plant $B 7 planted
	plant $A 8 deleted
	run -1 scrub --metrics "$TEMP/metrics"
	assert_line --partial "table notes, {\"id\":\"new\"}: region $B lacks the item"
	assert_equal "$(findings)" "7 older $A,8 undeleted $B,new missing $B"
	grep -qx 'ddb_scrub_open_findings 3' "$TEMP/metrics"
	id=$(ddb-scrub findings --json | jq -r 'select(.verdict == "older").id')
	run -0 ddb-scrub explain "$id"
	assert_line --partial 'One region has missed a write'
	assert_line --regexp "\"v\":\\{\"S\":\"old\"\\}.*\"region\":\"$A\""
	assert_line --regexp "\"v\":\\{\"S\":\"planted\"\\}.*\"region\":\"$B\""

	# Neither another level nor a split makes a finding go away, or come twice.
	ddb-scrub run --level sums --limit-rate 1G
	ddb split notes
	run -1 scrub
	assert_equal "$(ddb-scrub findings --all | wc -l)" 3
	assert_equal "$(findings)" "7 older $A,8 undeleted $B,new missing $B"

	run -0 scrub --repair
	assert_no_output findings
	assert_equal "$(rows $A)" "$(rows $B)"
	assert_equal "$(ddb get notes 7 | jq -r .v)" planted
	run -1 ddb --region $B get notes 8
	run -0 scrub
	assert_output ''
	ddb-scrub status --level regions --json | jq -e '.parts > 1 and .verified_parts == .parts and .findings == 0'
}

# bats test_tags=long
@test "scrub regions: an item that may have been deleted is repaired only by the word of a trusted region" {
	local relay=$DDB_TEST_BIN/ddb-relay
	temp_dir
	daemon_options ddb-relay --horizon 200ms
	regions_start $A,$B --replicas 1
	global_notes 1 $B
	ddb-relay pull notes --all >"$TEMP/rows"
	ddb del notes 1
	wait_for sh -c "{ '$relay' pull notes --all; '$relay' pull notes --all --from $B; } | jq -se 'map(.rows // empty) == [0, 0]'"
	ddb-relay push --region $B --json "$TEMP/rows" | jq -e '.applied == 0'
	ddb-relay push --repair --region $B "$TEMP/rows"
	run -1 scrub --repair
	assert_line --partial 'cannot know whether 1 item was deleted or lost'
	run -2 scrub --repair --trust nowhere
	run -2 scrub --trust $A
	run -2 scrub --repair --trust $A --trust $B
	run -1 ddb get notes 1
	run -0 scrub --repair --trust $A
	assert_line --partial "1 of these repairs deleted an item, because region $A does not have it"
	run -1 ddb --region $B get notes 1
	assert_no_output findings
}

# bats test_tags=long
@test "scrub regions: two items under one version stay a finding until somebody writes the item" {
	temp_dir
	regions_start $A,$B
	global_notes 1 $B
	plant $A x one
	ddb-relay pull notes | sed 's/"one"/"other"/' | ddb-relay push --region $B
	run -1 scrub --repair
	assert_line --partial 'cannot choose between two different items with the same version'
	assert_equal "$(findings)" "x conflict $B"
	ddb put notes '{"id": "x", "v": "right"}'
	run -0 scrub
	assert_no_output findings
}

# bats test_tags=long
@test "scrub regions: of many differences the first are findings, and all are repaired" {
	temp_dir
	regions_start $A,$B --replicas 1
	global_notes 1 $B
	seq 2000 | jq -c --arg time "$(date -u +%FT%TZ)" '{table: "notes", item: {id: {S: "n\(.)"}}, version: {$time, region: 1}}' |
		ddb-relay push --region $B
	run -1 scrub
	assert_line --partial 'only the first ones are recorded as findings'
	assert_equal "$(ddb-scrub findings | wc -l)" "$(ddb-scrub status --level regions --json | jq '64 * .parts')"
	run -0 scrub --repair
	assert_line --partial 'differences are repaired'
	assert_no_output findings
	assert_equal "$(rows $A)" "$(rows $B)"
}

# bats test_tags=long
@test "scrub regions: a cut link is no finding and no success, also between two other regions" {
	temp_dir
	regions_start $A,$B,$C --replicas 1
	global_notes 10 $B $C
	plant $C new planted
	run -1 scrub
	assert_equal "$(findings)" "new missing $B,new missing $A"

	ddb region cut $B
	run -4 scrub --repair
	assert_line --regexp "table notes is not verified against its other regions: .*$B"
	assert_equal "$(findings)" "new missing $B,new missing $A"
	ddb region mend $B
	wait_for scrub --repair

	ddb --region $B region cut $C
	wait_for grep -q 'has cut its link' "$DDB_HOME/regions/$C/log/relay.log"
	ddb --region $B put notes '{"id": "late"}'
	wait_for ddb get notes late # or this region could equal C before the item arrives, and B afterwards
	run -4 scrub
	assert_line --regexp "the link from ($B to $C|$C to $B) is cut"
	assert_no_output findings
	ddb --region $B region mend $C
	run -0 scrub
}

# bats test_tags=long
@test "scrub regions: a replica that is not ACTIVE leaves the table unverified" {
	temp_dir
	regions_start $A,$B,$C --replicas 1
	ddb --region $B region cut $C # so the fill cannot end
	global_notes 10 $B
	ddb replica notes add $C --no-wait
	run -4 scrub
	assert_output "ddb-scrub: table notes is not verified against its other regions: its replica in region $C is CREATING"
	assert_equal "$(ddb-scrub status --level regions --json | jq '.verified_parts + .findings')" 0
}

# Until $TEMP/busy is gone: puts of items that expire at once, deletes and transactions, on few keys.
writes() { # REGION
	while [ -e "$TEMP/busy" ]; do
		shuf -i 1-300 -n 100 | sed "s/.*/{\"id\":\"&\",\"v\":\"$RANDOM\",\"ttl\":$((EPOCHSECONDS + RANDOM % 3))}/" |
			ddb load notes --region "$1"
		ddb del notes $((RANDOM % 300)) --region "$1"
		AWS_REGION=$1 post_once TransactWriteItems "{\"TransactItems\": [
			{\"Put\": {\"TableName\": \"notes\", \"Item\": {\"id\": {\"S\": \"$((RANDOM % 5))\"}}}},
			{\"Delete\": {\"TableName\": \"notes\", \"Key\": {\"id\": {\"S\": \"$((5 + RANDOM % 5))\"}}}}]}" >/dev/null
	done
}

# bats test_tags=long
@test "scrub regions: writes that are under way are no findings, whatever expires or splits" {
	local writers=() region round waits=0
	temp_dir
	daemon_options ddb-relay --horizon 200ms # tombstones go meanwhile
	regions_start $A,$B,$C --replicas 1 --region-delay 50ms
	global_notes 2000 $B $C
	post UpdateTimeToLive '{"TableName": "notes", "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "ttl"}}'
	touch "$TEMP/busy"
	for region in $A $B $C; do
		writes "$region" 3>&- &
		writers+=($!)
	done
	for region in $A $B $C; do
		ddb split notes --region "$region" 3>&- &
		round=$!
		run -0 scrub --verbose --region "$region"
		[[ $output != *'waiting for the writes under way'* ]] || waits=$((waits + 1))
		wait "$round"
		assert_no_output ddb-scrub findings --all --region "$region"
	done
	rm "$TEMP/busy"
	wait "${writers[@]}"
	[ "$waits" -gt 0 ]
}

# bats test_tags=long
@test "scrub regions: ddb up runs it, and a finding is a trouble" {
	temp_dir
	regions_start $A,$B --replicas 1 --scrub 1s
	global_notes 10 $B
	plant $B new planted
	wait_for eval '[ -n "$(findings)" ]'
	assert_equal "$(findings)" "new missing $A"
	run ddb status
	assert_output --partial 'the scrub has 1 open finding'
}

# bats test_tags=long
@test "scrub regions: after a repair from another region, status says how to close the findings" {
	temp_dir
	regions_start $A,$B --replicas 1
	global_notes 10 $B
	plant $B new planted
	run -1 scrub
	scrub --region $B --repair
	run -1 ddb status -q
	assert_output --partial 'run `ddb-scrub --level regions` here'
	scrub
	wait_for ddb status -q
}

@test "scrub regions: without a global table there is nothing to verify, and other levels do not repair" {
	temp_dir
	cluster_start
	ddb create notes --key id
	run -0 ddb-scrub --level=regions
	assert_output --partial 'there is no global table'
	run -2 ddb-scrub run --repair
	assert_line --partial '--repair works only with --level regions'
	run -2 ddb-scrub --repair
	assert_line --partial 'run `ddb-scrub --level regions --repair`'
	run -2 ddb-scrub --trust=$A
	assert_line --partial 'run `ddb-scrub --level regions --repair --trust REGION`'
}
