#!/usr/bin/env bats
# The client commands against another server than ddb: Dynoxide.
# bats file_tags=long
# prepare: t/tools/dynoxide
load bash/helpers
load bash/sync

use_dynoxide() {
	dynoxide_start old
	. old.env
}

changes() {
	jq -r '.eventName + " " + .dynamodb.Keys.id.S' | paste -sd ,
}

@test "Dynoxide: the commands for tables and items" {
	use_dynoxide
	ddb create music --key artist --sort song --global by-year=year:N
	assert_equal "$(ddb tables)" music
	ddb put music '{"artist":"Simone","song":"Sinnerman","year":1965}'
	ddb sql "INSERT INTO music VALUE {'artist':'Simone','song':'Four Women','year':1966}"
	ddb update music Simone Sinnerman 'ADD plays 2'
	assert_equal "$(ddb get music Simone Sinnerman | jq -cS .)" '{"artist":"Simone","plays":2,"song":"Sinnerman","year":1965}'
	assert_equal "$(ddb query music Simone | jq -r .song | paste -sd ,)" 'Four Women,Sinnerman'
	assert_equal "$(ddb query music 1966 --index by-year | jq -r .song)" 'Four Women'
	assert_equal "$(ddb sql 'SELECT song FROM music WHERE plays = 2')" '{"song":"Sinnerman"}'
	ddb del music Simone Sinnerman
	run -1 ddb get music Simone Sinnerman
	assert_equal "$(ddb scan music --count)" 1
	ddb tag music owner=me
	assert_equal "$(ddb tag music --json)" '{"Key":"owner","Value":"me"}'
	ddb ttl music expires --yes
	run -0 ddb ttl music
	assert_output --partial expires
	ddb index music add by-song=song
	assert_equal "$(ddb desc music --json | jq -r '[.GlobalSecondaryIndexes[].IndexName] | sort | join(",")')" by-song,by-year
	ddb drop music --yes
	assert_no_output ddb tables
}

@test "Dynoxide: ddb tail and ddb-trigger read its stream, and resume" {
	use_dynoxide
	ddb create tab --key id
	ddb tail tab --enable --once
	for id in $(seq 9); do
		ddb put tab "{\"id\":\"$id\"}"
	done
	assert_equal "$(ddb tail tab --from start --once --state start | grep -c INSERT)" 9
	assert_no_output ddb tail tab --once --state now
	ddb-trigger tab --once --starting-position TRIM_HORIZON --checkpoint checkpoint -- true
	ddb put tab '{"id":"10"}'
	ddb del tab 1
	assert_equal "$(ddb tail tab --once --state start | changes)" 'INSERT 10,REMOVE 1'
	assert_equal "$(ddb tail tab --once --state now | changes)" 'INSERT 10,REMOVE 1'
	assert_equal "$(ddb-trigger tab --once --checkpoint checkpoint -- cat | jq -c '.Records[]' | changes)" 'INSERT 10,REMOVE 1'
	ddb tail tab --state now >followed 2>tail.err 3>&- &
	PIDS+=($!)
	for id in 11 12; do
		ddb put tab "{\"id\":\"$id\"}"
		wait_for grep -q "\"S\":\"$id\"" followed
	done
	assert_equal "$(changes <followed)" 'INSERT 11,INSERT 12'
}

@test "Dynoxide: a table goes to ddb by dump and load, and by ddb sync, and its changes come back" {
	side_start new --replicas 1
	use_dynoxide
	ddb create tab --key id
	seq 3000 | sed 's/.*/{"id":{"S":"&"},"n":{"N":"&.50"},"s":{"SS":["b","a"]}}/' | ddb load tab
	ddb dump tab --segments 3 | on new load tab
	are_equal tab
	on new drop tab --yes
	ddb sync --state state --from-endpoint "$AWS_ENDPOINT_URL" --from-region us-east-1 --to-home new-home tab --enable --once
	ddb del tab 1
	ddb sync --state state --cut-over --settle 1s
	are_equal tab
	on new del tab 2
	on new put tab '{"id":"new"}'
	ddb sync --state state --back --once
	are_equal tab
	assert_equal "$(ddb scan tab --count)" 2999
	status_is '.repaired == 0'
}

# A parallel scan of Dynoxide 1.2.1 ends its segment if the item of ExclusiveStartKey is gone.
@test "Dynoxide: ddb sync copies the items behind one that is deleted while a scan stands at it" {
	side_start new --replicas 1
	use_dynoxide
	proxy_start old --cluster-shards --scan-seconds 0.2 --short-scans 3
	ddb create tab --key id
	seq 3000 | sed 's/.*/{"id":"&"}/' | ddb load tab
	sync_start --from-profile old --to-home new-home tab --enable
	wait_for status_is '.copied > 0'
	sync_stop
	status_is '.phase == "copy"'
	for id in $(jq -er '.Segments[].After.id.S // empty' state); do
		ddb del tab "$id"
	done
	[ "$(ddb scan tab --count)" -lt 3000 ]
	aws_do old 'set?scan-seconds=0&short-scans=0'
	ddb sync --state state --once >repaired
	assert_equal "$(wc -l <repaired)" 0
	are_equal tab
}
