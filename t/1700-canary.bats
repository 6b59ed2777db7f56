#!/usr/bin/env bats
# ddb-canary and ddb availability.
load bash/helpers

teardown() {
	[ -z "${CANARY_PID:-}" ] || kill "$CANARY_PID" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cat "$TEMP/canary.log"
	[ -z "${ENDPOINT_PID:-}" ] || kill "$ENDPOINT_PID" 2>/dev/null || :
	cluster_stop || return 1
	temp_remove
}

# In the background, and ready: $CANARY_PID, and its page at $PAGE.
canary_start() { # OPTION...
	PAGE=http://127.0.0.1:$(held_port)
	ddb-canary --home "$DDB_HOME" --zone paris --listen "${PAGE#http://}" --log-level debug "$@" 2>"$TEMP/canary.log" 3>&- &
	CANARY_PID=$!
	wait_for curl -fsS "$PAGE/"
}

status_is() { # JQ-CONDITION
	curl -fsS "$PAGE/status.json" | jq -e "$1"
}

# bats test_tags=long
@test "canary: it sees that requests fail, tells it, and notes it" {
	local router
	expect_faults
	cluster_start
	canary_start --alarm "cat >>$TEMP/alarms"
	wait_for status_is '.five_minutes.sent >= 12'
	# On a slow machine a request may take longer than the canary waits.
	wait_for status_is '.state == "ok"'
	assert status_is '.zone == "paris" and .five_minutes.wrong == 0'
	assert status_is ".cluster == $(ddb status --json | jq .cluster.cluster)"
	run -0 curl -fsS "$PAGE/metrics"
	assert_line --regexp '^ddb_canary_requests_total\{instance="canary-paris",op="put",result="ok"\} [0-9]'
	assert_line 'ddb_canary_wrong_total{instance="canary-paris"} 0'

	router=$(pgrep -P "$(<"$DDB_HOME/ddb.pid")" ddb-router)
	kill -STOP "$router"
	wait_for status_is '.state == "unavailable"'
	assert status_is '.days[-1].percent < 100'
	run -0 curl -fsS "$PAGE/"
	assert_output --partial '<h1 class="bad">Requests fail</h1>'
	assert_output --regexp '<rect class="bad" x="28[67]" width="1"'
	kill -CONT "$router"
	wait_for test -s "$TEMP/alarms"
	assert_equal "$(sed -n 1p "$TEMP/alarms" | cut -d '(' -f 1)" 'ddb paris: requests fail; `ddb status` says what is down '
	assert_equal "$(sed -n 2p "$TEMP/alarms" | jq -r '.state, .last' | sed 's/^[a-z]*: //')" $'unavailable\nno response in time'

	kill "$CANARY_PID"
	wait "$CANARY_PID"
	run -0 ddb availability --json
	assert_equal "$(jq -s 'length' <<<"$output")" 6
	assert_equal "$(jq -s 'map(.failed) | add > 0' <<<"$output")" true
	# The transactions that waited in the stopped router may conflict with the next one.
	assert_equal "$(jq -s 'map(.wrong + .refused) | add' <<<"$output")" "$(grep -c 'debug: transact: .*TransactionConflict' "$TEMP/canary.log")"
	run -1 ddb availability --below 99.99
	assert_output --partial paris
	run -1 ddb availability --day 2020-02-20
	assert_output --partial 'no canary has recorded anything'
}

@test "canary: an answer that is wrong is an alarm at once" {
	temp_dir
	ddb up --home "$TEMP/home" --port 0 -d 3>&- >/dev/null
	ddb down --home "$TEMP/home"
	endpoint_start
	export DDB_HOME=$TEMP/home
	answers '200 {"Item":{"n":{"N":"1"}},"Responses":[{"Item":{"n":{"N":"1"}}},{"Item":{"n":{"N":"2"}}}]}'
	canary_start --endpoint "$AWS_ENDPOINT_URL_DYNAMODB"
	wait_for status_is '.state == "wrong"'
	wait_for grep -q 'answers are WRONG' "$TEMP/canary.log"
	run -0 curl -fsS "$PAGE/"
	assert_output --partial 'Answers are wrong'
}

# bats test_tags=long
@test "canary: a profile's key is not fetched again for each connection" {
	has_reconnected() { [ "$(jq .connection "$TEMP/seen" | sort -u | wc -l)" -ge "$1" ]; }
	temp_dir
	ddb up --home "$TEMP/home" --port 0 -d 3>&- >/dev/null
	ddb down --home "$TEMP/home"
	endpoint_start
	export DDB_HOME=$TEMP/home AWS_CONFIG_FILE=$TEMP/config
	answers '200 {}'
	cat >"$AWS_CONFIG_FILE" <<-END
		[profile p]
		credential_process = echo >>$TEMP/runs; echo '{"Version":1,"AccessKeyId":"P","SecretAccessKey":"s"}'
	END
	canary_start --profile p --endpoint "$AWS_ENDPOINT_URL_DYNAMODB" --endpoint "$AWS_ENDPOINT_URL_DYNAMODB"
	wait_for has_reconnected 30
	[ "$(wc -l <"$TEMP/runs")" -lt 15 ] # once for each thread
}

# bats test_tags=long
@test "canary: what was acknowledged is there after a crash of everything, and what is lost is found" {
	local file
	expect_faults
	cluster_start
	file=$DDB_HOME/acknowledged/paris
	canary_start --ledger
	wait_for awk 'NR > 1 && $1 > 0 { n++ } END { exit n < 3 }' "$file"
	pkill -KILL -P "$(<"$DDB_HOME/ddb.pid")"                 # the supervisor starts all of them again
	run -0 ddb-canary check
	assert_output --regexp 'ddb-canary: [0-9]+ items checked; no acknowledged write was lost'
	kill "$CANARY_PID"
	wait "$CANARY_PID"

	ddb put ddb-canary '{"id":"paris/0","n":5}'
	wait_for ddb del ddb-canary paris/b                     # a transaction of the canary may still be finished
	run -1 ddb-canary check --zone paris
	assert_line --regexp '^paris/0: [0-9]+ was acknowledged, and the item has the older number 5$'
	assert_line --partial 'items are older than what was acknowledged: writes were lost'
	run -1 --separate-stderr ddb-canary check --json
	assert_equal "$(jq -c 'select(.item == "paris/0") | .found, .acknowledged > 5' <<<"$output")" $'5\ntrue'
	ddb drop ddb-canary --yes
	run -1 ddb-canary check
	assert_line --regexp '^paris/0: [0-9]+ was acknowledged, and the item is gone$'

	run -2 ddb-canary check --zone rome
	assert_output --partial 'acknowledged/rome: No such file'
	echo nonsense >"$file"
	run -2 ddb-canary check
	assert_output --partial 'not written by ddb-canary, or damaged'
	rm "$file"
	run -2 ddb-canary check
	assert_output --partial 'no canary has run with --ledger'
}

metric_is() { # NAME-AND-LABELS AWK-CONDITION
	curl -fsS "$PAGE/metrics" | sed 's/instance="canary-paris",\?//' | awk -v name="$1" "\$1 == name && \$2 $2 { n++ } END { exit !n }"
}

# bats test_tags=long
@test "canary: it fails over to a peer and returns, sees the lag, and finds no wrong answer in a region that lacks writes" {
	local router before lag='ddb_canary_replication_lag_seconds{from="us-east-1",to="eu-west-1"}'
	expect_faults
	regions_start us-east-1,eu-west-1
	canary_start --peers --ledger
	wait_for ddb get ddb-canary paris@eu-west-1/beacon      # it has made the table, and its replica
	wait_for status_is '.regions | all(.healthy) and .[0].served > 0'
	ddb region cut eu-west-1
	wait_for metric_is "$lag" '> 3'
	run -1 ddb-canary check --region eu-west-1 --timeout 1s
	assert_line --regexp '^paris@us-east-1/[0-9]+: [0-9]+ was acknowledged'

	before=$(status_is '{failed: .hour.failed, served: .regions[1].served}')
	router=$(pid_of ddb-router)
	kill -STOP "$router"
	wait_for status_is "(.regions[0].healthy | not) and .regions[1].served >= $before.served + 12 and .failovers > 0"
	kill -CONT "$router"
	assert status_is ".hour.failed < $before.failed + 6"    # on a slow machine a few take longer than the canary waits
	wait_for grep -q 'us-east-1 is unhealthy' "$TEMP/canary.log"
	ddb region mend eu-west-1
	run -0 ddb-canary check --zone paris                    # it waits for what the peer has served
	wait_for status_is ".regions[0].served > $(status_is '.regions[0].served') + 3"
	wait_for metric_is "$lag" '< 3'
	assert status_is '.hour.wrong == 0'
}

@test "canary: mistakes are named" {
	temp_dir
	run -2 ddb-canary --zone 'a b'
	assert_output --partial '--zone: "a b" must have 1 to 63 letters, digits, -, _ or .'
	run -2 ddb-canary --objective 100
	assert_output --partial '--objective: "100" is not between 0 and 100'
	run -2 ddb-canary --listen nowhere --home "$TEMP"
	assert_output --partial 'no cluster here'
	run -2 ddb availability --day tomorrow
	assert_output --partial '--day: "tomorrow" is not a day; write it as 2026-12-23, yesterday or today'
	: >"$TEMP/canary.log"
}
