#!/usr/bin/env bats
# ddb-trigger, on a cluster that all tests here share.
load bash/helpers
shared_cluster
load bash/trigger

# With one shard, the changes of different items have an order, too.
setup_file() {
	daemon_options ddb-node --lease 10s
	daemon_options ddb-autoadmin --table-wait 8s --one-partition
	cluster_start
}

@test "trigger: a command gets Lambda's event, with the changes since the start of a trigger that was killed" {
	has_old() { ddb tail "$T" --from start --once | grep -q old; }
	with_stream
	put old
	wait_for has_old
	trigger_start -- cat
	trigger_ends KILL 137
	put 1 2 3
	run -0 --separate-stderr ddb-trigger "$T" --checkpoint checkpoint --once --batch-size 2 --batch-window 5m -- cat
	assert_equal "$(ids <<<"$output")" '1 2,3'
	jq -e --arg table "$T" '.Records[0] | .eventSource == "aws:dynamodb" and .eventName == "INSERT" and
		(.eventSourceARN | contains(":table/\($table)/stream/"))' <<<"${lines[0]}"
}

@test "trigger: ddb-trigger(8) has an entry for each option of --help" {
	diff <(ddb-trigger --help | grep -oP '^ +(-., )?--\K[a-z-]+' | grep -vxE 'help|version' | sort) \
		<(grep '^\.It Fl' "$DDB_ROOT/man/ddb-trigger.8" | grep -oP 'Fl -\K[a-z-]+' | sort)
}

# bats test_tags=long
@test "trigger: mistakes are refused at the start, with their reasons" {
	refuses() { # STATUS TEXT ARGUMENT...
		run "-$1" ddb-trigger "${@:3}"
		assert_output --partial "$2"
	}
	refuses 1 'has no stream, or does not exist' "$T" -- cat
	with_stream
	refuses 2 'either a command after --, or --url' "$T"
	refuses 2 'either a command after --, or --url' "$T" --url http://127.0.0.1:1/ -- cat
	refuses 2 'nor the ARN of a stream' "arn:aws:dynamodb:us-east-1:000000000000:table/$T" -- cat
	refuses 2 '--empty-answer needs --url' "$T" --empty-answer failure -- cat
	refuses 2 'is not of the form' "$T" --url 127.0.0.1:1
	refuses 2 'no such command in PATH' "$T" -- no-such-handler
	refuses 2 'pass each word as a separate argument, or use sh -c' "$T" -- 'jq .'
	refuses 2 'need a file, and not -' "$T" --on-failure - -- cat
	refuses 2 'that is the checkpoint' "$T" --checkpoint checkpoint --on-failure ./checkpoint -- cat
	touch plain
	refuses 2 'not an executable file' "$T" -- ./plain
	refuses 2 'must be in a list' "$T" --filter '{"eventName":"INSERT"}' -- cat
	refuses 9 'none/failed: No such file' "$T" --on-failure none/failed -- cat
	refuses 9 'none/checkpoint.lock: No such file' "$T" --checkpoint none/checkpoint -- cat
	trigger_start -- cat
	refuses 6 'another ddb-trigger uses this checkpoint' "$T" --checkpoint checkpoint -- cat
	trigger_ends TERM 0
	refuses 2 'that is the checkpoint' "$T" --checkpoint checkpoint --on-failure ./checkpoint -- cat
	refuses 2 'belongs to another table' other --checkpoint checkpoint -- cat
	sed -i 's/written 1/written 2/' checkpoint
	cp checkpoint damaged
	refuses 2 'checkpoint: it is damaged' "$T" --checkpoint checkpoint -- cat
	cmp checkpoint damaged
	: >checkpoint
	refuses 2 'checkpoint: it is damaged' "$T" --checkpoint checkpoint -- cat
}

# bats test_tags=long
@test "trigger: filters come from files, also as Lambda's criteria; one that can match nothing is refused" {
	local filter
	with_stream
	put 1 2 3
	jq -n '{dynamodb: {Keys: {id: {S: ["1", "3"]}}}}' | sed 's/$/\r/' | iconv -t UTF-16 >pattern
	jq -n '{Filters: ["1", "3"] | map({Pattern: {dynamodb: {Keys: {id: {S: [.]}}}} | tojson})}' >criteria
	for filter in pattern file://criteria $'\xef\xbb\xbf'"$(<criteria)"; do
		run -0 --separate-stderr once --batch-window 5m --filter "$filter" -- cat
		assert_equal "$(ids <<<"$output")" '1 3'
		rm checkpoint
	done
	run -2 once --filter missing.json -- cat
	assert_output --partial 'a JSON object or a file: missing.json: No such file'
	run -2 once --filter pattern --filter '{"dynamodb":{"Keys":{"id":["1"]}}}' -- cat
	assert_output --partial 'number 2: no record can match it at "id": an attribute needs its type'
	run -2 once --filter '{"dynamodb":{"Keys":{"pk":{"S":["1"]}}}}' -- cat
	assert_output --partial "at \"pk\": the table's key has no such attribute"
	[ ! -e checkpoint ]
	trigger_start -- cat
	trigger_ends TERM 0
	put 4
	run -2 once --filter '{"dynamodb":{"Keys":{"pk":{"S":["4"]}}}}' -- cat
	once -- cat >out
	has_delivered 4
	run -2 once --filter '{"dynamodb":{"Keys":{"id":{"N":["4"]}}}}' -- cat
	assert_output --partial 'has another type'
	put 5
	run -0 once --filter '{"eventName":["UPDATE"]}' --filter '{"eventName":["INSERT","DELETE"]}' -- cat
	assert_output --regexp 'number 1: no record can match it at .*number 2: no record can match one of its alternatives.*"S":"5"'
}

# bats test_tags=long
@test "trigger: a filter that needs another view is refused until the table has a new stream" {
	local filter='{"dynamodb":{"NewImage":{"id":{"S":["2"]}}}}'
	stream() { # SPECIFICATION
		wait_for ddb call UpdateTable "{\"TableName\":\"$T\",\"StreamSpecification\":$1}"
	}
	ddb create "$T" --key id
	stream '{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}'
	once -- true
	put 1
	run -2 once --filter "$filter" -- cat
	stream '{"StreamEnabled":false}'
	wait_for ddb tail "$T" --enable --once
	put 2
	run -0 --separate-stderr once --filter "$filter" -- cat
	assert_equal "$(ids <<<"$output")" 2
}

# bats test_tags=long
@test "trigger: an empty answer is warned of, or counts as the option says" {
	calls() { # OPTION...: how many it makes if the first answer is empty
		rm -f checkpoint seen
		printf '%s\n' '200 ' "200 \"$*\"" >script
		once --log-level warn --url "http://127.0.0.1:$(<port)/2015-03-31/functions/f/invocations" "$@" 2>err
		wc -l <seen
	}
	with_stream
	put 1
	"$DDB_ROOT/t/fakes/endpoint" . 3>&- &
	SERVER=$!
	wait_for test -s port
	assert_equal "$(calls)" 1
	grep 'sent an empty response for SequenceNumber .* --empty-answer failure' err
	assert_equal "$(calls --empty-answer failure)" 2
	grep 'its response is empty' err
	assert_equal "$(calls --empty-answer success)" 1
	assert_no_output cat err
}

# bats test_tags=long
@test "trigger: with a stream's ARN it needs three actions on that ARN, and ends with the stream" {
	key() { # NAME ACTION RESOURCE: beside the three
		jq -n --arg arn "$arn" --arg action "$2" --arg resource "$3" '{Version: "2012-10-17", Statement: [
			{Effect: "Allow", Resource: $arn, Action: ["DescribeStream", "GetRecords", "GetShardIterator" | "dynamodb:" + .]},
			{Effect: "Allow", Resource: $resource, Action: "dynamodb:\($action)"}]}' | ddb key create "$1" --policy - >"$1"
	}
	as() { # KEY ARGUMENT...
		# shellcheck source=/dev/null
		(. "./$1" && ddb-trigger --endpoint "http://127.0.0.1:$DDB_PORT" --starting-position TRIM_HORIZON "${@:2}" -- cat)
	}
	with_stream
	put 1
	arn=$(ddb call DescribeTable "{\"TableName\":\"$T\"}" | jq -r .Table.LatestStreamArn)
	key narrow ListStreams "$arn"
	key wider DescribeTable "${arn%/stream/*}"
	assert_equal "$(as narrow "$arn" --once --checkpoint checkpoint | ids)" 1
	assert_equal "$(as wider "$T" --once | ids)" 1
	run -5 as narrow "$T" --once
	assert_output --partial 'give the ARN of the stream instead of the table'
	run -2 as narrow "${arn%/*}/2026-01-01T00:00:00.000" --checkpoint checkpoint
	assert_output --partial 'belongs to another stream'
	put 2
	post UpdateTable "{\"TableName\":\"$T\",\"StreamSpecification\":{\"StreamEnabled\":false}}"
	run -0 --separate-stderr as narrow "$arn" --checkpoint checkpoint
	assert_equal "$(ids <<<"$output")" 2
	run -5 as narrow "$T" --checkpoint checkpoint
	assert_output --partial 'so no new stream can be found'
}

# bats test_tags=long
@test "trigger: a handler that hangs or floods is killed with its children; one that reads nothing succeeds" {
	killed_for() { # TEXT TIMEOUT SCRIPT
		rm -f checkpoint failed
		once --max-retries 0 --on-failure failed --function-timeout "$2" -- sh -c "tail -f /dev/null & echo \$! >child; $3" >out 2>err || :
		assert_regex "$(jq -r .responseContext.errorMessage failed)" "$1"
		wait_for is_gone "$(<child)"
	}
	is_gone() { [[ $(ps -o stat= -p "$1") != [^Z]* ]]; }
	with_stream
	printf '{"id":"$(touch injected)","text":"%0300000d"}\n' 0 | ddb load "$T"
	killed_for 'because it ran for 1 s' 1s 'trap "" TERM; wait'
	killed_for 'because it printed more than 6 MB' 1m yes
	killed_for 'because it printed more than 6 MB' 1m 'yes >&2'
	killed_for 'exited with status 7' 1m 'exit 7'
	killed_for 'ended by signal 9' 1m 'kill -9 $$'
	rm checkpoint
	run -0 --separate-stderr once -- sh -c 'env; echo "arguments: $#"'
	assert_line 'arguments: 0'
	refute_output --partial injected
}

# bats test_tags=long
@test "trigger: what is given up is in the file before the checkpoint moves" {
	with_stream
	put 1 bad 3
	run -9 once --max-retries 0 --on-failure /dev/full -- false
	run -3 --separate-stderr once --bisect --max-retries 1 --on-failure failed -- grep -v bad
	assert_equal "$(ids <<<"$output")" 1,3
	assert_equal "$(jq -r .payload failed | ids)" bad
	jq -e '.version == "1.0" and .requestContext.condition == "RetryAttemptsExhausted" and .requestContext.approximateInvokeCount == 2 and
		.DDBStreamBatchInfo.batchSize == 1 and .DDBStreamBatchInfo.startSequenceNumber == (.payload | fromjson | .Records[0].dynamodb.SequenceNumber)' failed
	put late
	printf '{"cut' >failed
	run -3 once --max-record-age 1s --on-failure failed -- false
	assert_equal "$(tail -n 1 failed | jq -r .requestContext.condition)" RecordAgeExceeded
	run -0 --separate-stderr once -- cat
	assert_output ''
}

# bats test_tags=long
@test "trigger: SIGTERM lets a call finish; after kill -9 no old handler runs beside a new one" {
	with_stream
	mkfifo gate
	trigger_start -- sh -c 'touch called; read -r _ <gate; cat'
	put 1
	wait_for test -e called
	kill -TERM "$TRIGGER"
	wait_for grep -q 'shutting down' err
	echo >gate
	wait "$TRIGGER"
	assert_equal "$(ids <out)" 1

	# One child stays in the handler's process group, and holds the lock `busy`.  Another leaves the group.
	trigger_start -- sh -c 'setsid sh -c "touch left; read -r _ <gate" & flock busy sh -c "touch locked; exec tail -f /dev/null" & wait'
	put 2
	wait_for test -e left -a -e locked
	trigger_ends KILL 137
	wait_for flock -n busy true
	run -6 once --function-timeout 200ms -- cat
	assert_output --partial 'waiting for commands that a killed ddb-trigger has left running'
	echo >gate
	run -0 --separate-stderr once -- cat
	assert_equal "$(ids <<<"$output")" 2
}

# bats test_tags=long
@test "trigger: a URL that is unreachable uses up no retries; the request of a killed trigger is waited for" {
	metric_is() { curl -s "http://127.0.0.1:$metrics/metrics" | grep -qE "^ddb_trigger_$1\$"; }
	with_stream
	put 1
	run -4 once --max-retries 0 --timeout 300ms --url "http://127.0.0.1:$(held_port)/f"
	assert_output --partial 'Connection refused'
	printf '%s\n' '429 {}' '404 {}' '200 {"errorType":"Error"}' '500 {}' '200 null' hang '200 {}' >script
	"$DDB_ROOT/t/fakes/endpoint" . 3>&- &
	SERVER=$!
	wait_for test -s port
	metrics=$(held_port)
	trigger_start --max-retries 2 --function-timeout 10m --listen "127.0.0.1:$metrics" --url "http://127.0.0.1:$(<port)/f"
	wait_for metric_is 'records_total\{result="delivered"\} 1'
	metric_is 'calls_total\{result="unreached"\} 2'
	metric_is 'calls_total\{result="failed"\} 2'
	metric_is 'iterator_age_seconds [0.]+'
	put 2
	wait_for metric_is 'iterator_age_seconds .*[1-9].*'
	wait_for grep -q 'S[\\":]*2' seen
	trigger_ends KILL 137
	run -0 once --function-timeout 1s --url "http://127.0.0.1:$(<port)/f"
	assert_output --partial 'until the requests of a killed ddb-trigger have timed out'
	assert_regex "$(jq -r .body seen | ids)" '^1,1,1,1,1,2(,2)+$'
}

# bats test_tags=long
@test "trigger: a function at an https URL needs a trusted certificate" {
	need openssl
	with_stream
	put 1
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=localhost 2>/dev/null
	echo '200 {}' >script
	"$DDB_ROOT/t/fakes/endpoint" . tls 3>&- &
	SERVER=$!
	wait_for test -s port-tls
	run -4 once --timeout 100ms --url "https://localhost:$(<port-tls)/f"
	AWS_CA_BUNDLE=cert once --url "https://localhost:$(<port-tls)/f"
	assert_equal "$(jq -r .body seen | ids)" 1
}

# bats test_tags=long
@test "trigger: it finishes a stream that has ended, and follows the next" {
	with_stream
	trigger_start -- cat
	put 1
	post UpdateTable "{\"TableName\":\"$T\",\"StreamSpecification\":{\"StreamEnabled\":false}}"
	wait_for grep -q 'waiting for a new stream' err
	ddb tail "$T" --enable --once
	put 2
	wait_for has_delivered 2
	trigger_ends TERM 0
	put 3
	ddb drop "$T" --yes
	with_stream
	put 4
	once -- cat >>out
	assert_equal "$(ids <out)" 1,2,3,4
}

# bats test_tags=long
@test "trigger: a new one does not take the stream of a dropped table for that of its successor" {
	with_stream
	put old
	ddb drop "$T" --yes
	ddb create "$T" --key id
	run -1 once -- cat
	assert_output --partial 'has no stream'
	[ ! -e checkpoint ]
}

# bats test_tags=long
@test "trigger: a handler with the batch processor of Lambda Powertools runs as a command and at a URL" {
	works() { # OPTION...
		rm -f checkpoint failed failed-once handled
		run -3 once --report-batch-item-failures --max-retries 2 --on-failure failed "$@"
		assert_equal "$(xargs <handled)" '1 3 2 3'
		assert_equal "$(jq -r .payload failed | ids)" 4
		assert_output --partial 'All records failed processing'
	}
	need_npm @aws-lambda-powertools/batch
	runtime=(node "$DDB_ROOT"/t/sdk/trigger/{runtime,orders}.mjs)
	with_stream
	for order in 1:good 2:flaky 3:good 4:bad; do
		ddb put "$T" "{\"id\":\"${order%:*}\",\"kind\":\"${order#*:}\"}"
	done
	works --batch-window 5m -- "${runtime[@]}"
	port=$(held_port)
	"${runtime[@]}" "$port" 2>err 3>&- &
	export SERVER=$!
	works --batch-window 5m --url "http://127.0.0.1:$port/2015-03-31/functions/f/invocations"
	rm checkpoint failed-once
	run -0 once --batch-window 5m --url "http://127.0.0.1:$port/"
	assert_output --partial 'ignored without --report-batch-item-failures'
}

# bats test_tags=long
@test "trigger: its unit for systemd is right" {
	need systemd-analyze systemd
	sed "s#/usr/local/bin#$DDB_TEST_BIN#" "$DDB_ROOT/contrib/systemd/ddb-trigger@.service" >ddb-trigger@orders.service
	run -0 systemd-analyze verify --man=no ./ddb-trigger@orders.service
	assert_output ''
}
