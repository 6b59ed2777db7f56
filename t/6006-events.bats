#!/usr/bin/env bats
# ddb events: what has happened in a cluster, as autoadmin notes it in the catalogue.
load bash/helpers

events() { # FILTER: of jq, over all events as a list
	ddb events --since 1d --json | jq -se "$1"
}

noted() { # KIND TEXT
	events "any(.[]; .kind == \"$1\" and (.text | test(\"$2\")))"
}

# bats test_tags=long
@test "events: what happens to nodes, leaders and tables is noted, and survives a restart of everything" {
	local leader
	expect_faults
	THROTTLE=1 cluster_start
	ddb create music --key k:S --provisioned 1:1
	noted table '^created: table music$'
	wait_for noted version '^node a runs ddb '
	leader=$(ddb status --json | jq -r '.cluster.nodes | max_by(.leading).name')
	events 'any(.[]; .kind == "control")'
	kill -STOP "$(pid_of ddb-node "$leader")"
	wait_for noted away "^node $leader does not respond$"
	wait_for noted leader "^node [abc] leads .*partitions? .*in place of node $leader$"
	kill -CONT "$(pid_of ddb-node "$leader")"
	wait_for noted back "^node $leader responds again, after [0-9.]+ s$"

	seq 500 | sed 's/.*/{"k":"&"}/' >"$TEMP/items"
	timeout 10 ddb load music "$TEMP/items" 2>/dev/null || :
	wait_for noted limit '^table music: writes beyond 1 capacity unit per second are throttled$'
	ddb split music
	noted split '^table music: partition [0-9]+ was split; the new one is [0-9]+$'

	cluster_stop
	cluster_start
	noted control 'in epoch 2$'
	events 'map(.number) == [range(1; length + 1)] and (map(.time) | . == sort) and any(.[]; .kind == "split")'
	run -0 ddb events -n 1
	assert_output --regexp '^20[0-9T:-]+Z  [a-z]+ +[^ ].*$'
	run -0 ddb events --since 7d --json -n 2
	assert_equal "${#lines[@]}" 2
}

# bats test_tags=long
@test "events: those that follow are printed as they happen" {
	local pid code=0
	cluster_start
	ddb events --follow -n 1 >"$TEMP/out" 2>"$TEMP/err" 3>&- &
	pid=$!
	wait_for test -s "$TEMP/out"
	ddb create music --key k:S
	wait_for grep -q " table    created: table music, by $AWS_ACCESS_KEY_ID (root)$" "$TEMP/out"
	ddb drop music --yes
	wait_for grep -q " table    deleted: table music, by $AWS_ACCESS_KEY_ID (root)$" "$TEMP/out"
	kill -INT "$pid"
	wait "$pid" || code=$?
	assert_equal "$code" 130
	cut -c1-20 "$TEMP/out" | sort -c
}

@test "events: each change of a table, a scalable target, a user, a key or a host says what has changed" {
	update() { ddb call UpdateTable "{\"TableName\": \"music\", $1}" >/dev/null; }
	THROTTLE=1 cluster_start
	ddb create music --key k:S
	ddb tag music env=secret old=1
	ddb tag music env=hidden --remove old
	for on in true false true; do update "\"DeletionProtectionEnabled\": $on"; done
	update '"StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}'
	update '"TableClass": "STANDARD_INFREQUENT_ACCESS"'
	update '"OnDemandThroughput": {"MaxReadRequestUnits": 70}'
	update '"OnDemandThroughput": {"MaxReadRequestUnits": -1}'
	update '"SSESpecification": {"Enabled": true, "SSEType": "KMS"}'
	ddb warm music --write 4001 --no-wait
	ddb ttl music until
	ddb recovery music on --days 7
	ddb create units --key k:S --provisioned 5:5
	ddb limits units --scale-reads 5:50:60
	ddb index units add by-n=n:N
	ddb call UpdateTable '{"TableName": "units", "GlobalSecondaryIndexUpdates": [{"Update": {"IndexName": "by-n",
		"ProvisionedThroughput": {"ReadCapacityUnits": 9, "WriteCapacityUnits": 5}}}]}' >/dev/null
	ddb index units drop by-n
	ddb key create app --read music >/dev/null
	ddb policy put user/app more --write music
	ddb key rotate app >/dev/null
	ddb tag units {a..j}=1
	noted change 'and 2 more$'
	run -0 jq -r 'select(.kind == "change").text | sub("AKIA[0-9A-Z]+"; "KEY") | sub("[-0-9T:]+Z$"; "TIME")' \
		<(ddb events --since 1d --json)
	assert_output - <<-END
		table music: tag env added; tag old added
		table music: tag old removed
		table music: tag env changed
		table music: deletion protection off -> on
		table music: deletion protection on -> off
		table music: deletion protection off -> on
		table music: stream off -> KEYS_ONLY
		table music: table class STANDARD -> STANDARD_INFREQUENT_ACCESS
		table music: maximum read units none -> 70
		table music: maximum read units 70 -> none
		table music: KMS key none -> arn:aws:kms:us-east-1:000000000000:alias/aws/dynamodb
		table music: warm throughput 12000:4000 -> 12000:4001
		table music: time to live off -> on; TTL attribute none -> until
		table music: point-in-time recovery off -> on; days of recovery none -> 7
		table units: the scalable target for reads: minimum none -> 5; maximum none -> 50; policy none -> DynamoDBReadCapacityUtilization:table/units; target utilization none -> 60
		table units: index by-n added
		table units: read capacity of index by-n 5 -> 9; warm throughput of index by-n 5:5 -> 9:5
		table units: status of index by-n ACTIVE -> DELETING
		user app: policy more added
		key KEY: expiry never -> TIME
		table units: tag a added; tag b added; tag c added; tag d added; tag e added; tag f added; tag g added; tag h added; and 2 more
	END

	ddb config set memory 1Gi sweep 1min
	ddb config unset sweep
	ddb down
	cluster_start
	noted change '^settings of a host: sweep was unset, by [^ ]+@'
	noted change '^settings of a host: memory = 1G; sweep = 1m, by '
}

@test "events: those of a command are stored when it returns, and survive a kill of autoadmin" {
	local pid
	expect_faults
	cluster_start --replicas 1
	ddb create music --key k:S
	noted table '^created: table music$'
	pid=$(pid_of ddb-autoadmin)
	ddb drop music --yes
	kill -KILL "$pid"
	wait_for noted control 'in epoch 2$'
	noted table '^deleted: table music$'
}

@test "events: times that cannot be, and a cluster that is not there" {
	temp_dir
	run -2 ddb events --since lately
	assert_output --partial 'or 2h'
	run -2 ddb events --home "$TEMP"
	run -2 ddb events -n 0
	run -2 ddb events music
}
