#!/usr/bin/env bats
# ddb-relay pull and push: the rows of a global table as lines of JSON.
load bash/helpers

A=us-east-1 B=eu-west-1

setup() {
	temp_dir
	regions_start $A,$B
	ddb create notes --key id
	ddb put notes '{"id": "before"}'
	ddb replica notes add $B
}

ids() {
	jq -r 'select(.table) | .key.id.S + if .deleted then "-" else "" end' | sort | paste -sd ' '
}

row() { # ID [TIME]
	printf '{"table":"notes","item":{"id":{"S":"%s"}},"version":{"time":"%s","region":"%s"}}\n' "$1" "${2:-$(date -u +%FT%TZ)}" $B
}

# bats test_tags=long
@test "pipe: pull carries a region's writes over a cut link, and push counts them" {
	local since
	since=$(ddb-relay pull notes --region $B | jq -r 'select(.end).until')
	ddb region cut $B
	wait_for grep -q 'has cut its link' "$DDB_HOME/log/relay.log"
	ddb --region $B put notes '{"id": "1", "v": 1}'
	ddb --region $B put notes '{"id": "1", "v": 2}'
	wait_for ddb split notes --region $B # until the sizes are reported, an empty partition counts as the largest
	ddb --region $B put notes '{"id": "2"}'
	ddb --region $B del notes before
	assert_equal "$(ddb-relay pull notes --region $B | ids)" '1 2 before-'
	assert_equal "$(ddb-relay pull notes --all | ids)" before
	ddb-relay pull notes --region $B --since "$since" >"$TEMP/rows"
	assert_equal "$(ids <"$TEMP/rows")" '1 1 2 before-'
	assert_equal "$(jq -r '.version.region // empty' "$TEMP/rows" | uniq)" $B
	run -0 --separate-stderr ddb-relay pull notes --region $B --since 2001-01-01
	assert_equal "$(ids <<<"$output")" '1 2 before-'
	assert_regex "$stderr" 'does not reach back to the requested time'

	ddb split notes --at 2
	run -0 ddb-relay push "$TEMP/rows"
	assert_output '3 applied, 1 obsolete, 0 refused'
	assert_equal "$(ddb get notes 1 | jq .v)" 2
	run -1 ddb get notes before
	{ printf '\xef\xbb\xbf' && sed 's/$/\r/' "$TEMP/rows"; } >"$TEMP/saved"
	run -0 ddb-relay push --json - <"$TEMP/saved"
	assert_output '{"applied":0,"obsolete":4,"refused":0}'

	run -4 ddb-relay pull notes --from $B --timeout 100ms
	assert_output --partial $B
	run -2 ddb-relay pull notes --from nowhere
	run -1 ddb-relay pull other
}

# bats test_tags=long
@test "pipe: pull --follow goes on through a split, and ends its output at a signal" {
	local pull
	ddb-relay pull notes --from $B --all --follow >"$TEMP/rows" 3>&- &
	pull=$!
	wait_for grep -q before "$TEMP/rows"
	seq 100 | sed 's/.*/{"id":"a&"}/' | ddb load notes --region $B
	ddb split notes --region $B
	seq 100 | sed 's/.*/{"id":"b&"}/' | ddb load notes --region $B
	wait_for eval '[ "$(grep -c item "$TEMP/rows")" -ge 201 ]'
	kill "$pull"
	wait "$pull"
	assert_equal "$(jq -r '.key.id.S // empty' "$TEMP/rows" | sort -u | wc -l)" 201
	assert_equal "$(tail -1 "$TEMP/rows" | jq .rows)" 201
}

@test "pipe: push writes a row while its input stays open" {
	local push
	mkfifo "$TEMP/pipe"
	ddb-relay push "$TEMP/pipe" >"$TEMP/counts" 3>&- &
	push=$!
	{
		row 1
		wait_for ddb get notes 1
	} >"$TEMP/pipe"
	wait "$push"
	assert_equal "$(<"$TEMP/counts")" '1 applied, 0 obsolete, 0 refused'
}

# bats test_tags=long
@test "pipe: the tombstone of an expired item is written later than in its region, whose clock may be ahead" {
	local ahead written
	ahead=$(date -u -d '+5 seconds' +%FT%T.000000Z)
	row 1 | jq -c --arg at "$ahead" '{table, key: .item, deleted: true, version, written: $at}' | ddb-relay push
	written=$(ddb-relay pull notes --all | jq -r 'select(.deleted).written')
	assert [ "$written" \> "$ahead" ]
}

# bats test_tags=long
@test "pipe: push names bad lines, writes the others, and takes no cut-off input for whole" {
	{ row 1 && echo '{"table": "notes"' && echo && row 2 2100-01-01 && row 3 | sed 's/"S"/"N"/' && row 4; } >"$TEMP/rows"
	run -10 ddb-relay push --timeout 300ms <"$TEMP/rows"
	assert_line --partial 'standard input, line 2: not JSON'
	assert_line --partial 'line 4: the version is too far ahead'
	assert_line --partial 'line 5: "item" must have the key attribute id, of type S'
	assert_line '2 applied, 0 obsolete, 3 refused'

	ddb-relay pull notes --all >"$TEMP/rows"
	run -3 ddb-relay push < <(head -n -1 "$TEMP/rows")
	assert_line --partial 'is cut off'
	run -3 ddb-relay push </dev/null
	assert_line --partial 'is empty'
	run -9 ddb-relay push < <(gzip <"$TEMP/rows" | head -c -10)
}
