# ddb bench: on a cluster, and on servers that misbehave (t/bench/fake-server).  With --rate it sends the same number of requests on any machine.
load bash/helpers
shared_cluster

setup() {
	FAKE=
}

teardown() {
	[ -z "$FAKE" ] || kill "$FAKE"
}

# fake MODE: sets ENDPOINT.
fake() {
	local out=$BATS_TEST_TMPDIR/fake
	rm -f "$out"
	"$DDB_ROOT/t/bench/fake-server" "$1" >"$out" 2>&1 3>&- &
	FAKE=$!
	wait_for grep -q . "$out"
	ENDPOINT=http://127.0.0.1:$(head -1 "$out")
}

# says JQ: the report in $output fulfils it.
says() {
	jq -e "$1" <<<"$output" >/dev/null || {
		echo "not so: $1"
		echo "$output"
		return 1
	}
}

@test "bench: loads a table it makes, measures a mix, and finds every value in its place" {
	run -0 --separate-stderr ddb bench --table mixed --load --items 500 --workload a --consistent --verify \
		--warmup 0 --duration 1s --connections 8 --json
	says '.throughput > 0 and .errors_total == 0 and .errors == {} and .missing == 0 and .wrong == 0'
	says '.requests == .operations.get.requests + .operations.put.requests'
	says '.p50_us > 0 and .p50_us <= .p99_us and .p99_us <= .p999_us and .p999_us <= .max_us'
	says '.operations.get.requests / .requests | . > 0.25 and . < 0.75'
	assert_empty "$stderr"
	run -0 ddb bench --table mixed --items 500 --workload b --keys zipf --duration 200ms --warmup 0
	assert_output --partial 'requests/s'
}

@test "bench: --duration 0 only loads" {
	run -0 ddb bench --table only --load --items 100 --size 64 --duration 0
	assert_output ""
	post Scan '{"TableName":"only","Select":"COUNT","ConsistentRead":true}' | jq -e '.Count == 100'
}

@test "bench: --batch loads every item, and --compressible ones shrink to about a half" {
	local packed
	ddb bench --table halves --load --batch --compressible --items 260 --indexes 1 --duration 0
	ddb scan halves | jq -j .v >"$BATS_TEST_TMPDIR/values"
	assert_equal "$(ddb scan halves --count)" 260
	packed=$((100 * $(zstd -c "$BATS_TEST_TMPDIR/values" | wc -c) / $(wc -c <"$BATS_TEST_TMPDIR/values")))
	assert [ "$packed" -ge 43 ]
	assert [ "$packed" -le 52 ]
	run -0 ddb bench --table halves --compressible --items 260 --indexes 1 --workload a --verify --rate 500 --warmup 0 --duration 200ms --json
	says '.compressible and .requests == 100 and .errors_total == 0 and .missing == 0 and .wrong == 0'
	run -2 ddb bench --table halves --batch
	assert_output --partial '--batch needs --load'
}

@test "bench: a batch with unprocessed items is sent again" {
	(
		unset TEMP                                   # of the cluster
		endpoint_start
		trap endpoint_stop EXIT
		answers '200 {"Table":{"TableStatus":"ACTIVE","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}]}}' \
			'200 {"UnprocessedItems":{"bench":[{"PutRequest":{"Item":{}}}]}}' '200 {"UnprocessedItems":{}}'
		run -0 ddb bench --load --batch --items 30 --connections 1 --duration 0
		assert_equal "$(jq -cs '.[1:] | map(.body | fromjson | .RequestItems.bench | length)' "$TEMP/seen")" '[25,25,5]'
	)
}

@test "bench: an open loop sends as many as it was told" {
	run -0 ddb bench --table open --rate 200 --warmup 0 --duration 1s --workload w --json
	says '.requests == 200 and .overruns == 0 and .rate == 200'
}

@test "bench: reads of what is not there are counted, and are no errors" {
	run -0 ddb bench --table empty --workload c --warmup 0 --duration 200ms --json
	says '.missing == .requests and .requests > 0 and .errors_total == 0'
}

@test "bench: --verify notices a value that belongs to another key" {
	ddb bench --table swapped --load --items 10 --duration 0
	post PutItem '{"TableName":"swapped","Item":{"pk":{"S":"user000000000003"},"v":{"S":"user000000000004:0:"}}}'
	run -1 ddb bench --table swapped --items 10 --workload c --verify --consistent --rate 400 --warmup 0 --duration 300ms --json
	says '.wrong > 0 and .wrong < .requests'
	run -0 ddb bench --table swapped --items 10 --workload c --consistent --warmup 0 --duration 300ms --json
	says '.wrong == 0'
}

@test "bench: --hot writes to one partition, and --audit lists each write that its item has counted" {
	local audit=$BATS_TEST_TMPDIR/audit
	run -0 ddb bench --table heated --items 200 --workload w --hot 25-50 --audit "$audit" --rate 500 --warmup 100ms --duration 200ms --json
	says '.errors_total == 0 and .write == "update" and .hot.share == 100'
	assert_equal "$(wc -l <"$audit")" 150
	assert_equal "$(ddb scan heated | jq -r '"\(.n) \(.pk)"' | sort -k 2)" "$(sort "$audit" | uniq -c | sed 's/^ *//')"
	# The second of four segments of a scan is the second quarter of the key space.
	post Scan '{"TableName":"heated","Select":"COUNT","ConsistentRead":true,"Segment":1,"TotalSegments":4}' |
		jq -e ".Count == $(sort -u "$audit" | wc -l)"

	run -2 ddb bench --hot 50-25
	assert_output --partial 'give FROM-TO or FROM-TO:SHARE'
	assert_output --partial 'FROM must be below TO'
	run -2 ddb bench --hot 0-1 --items 1
	assert_output --partial 'no item falls into this range'
	run -9 ddb bench --table heated --audit "$audit/below"
	run -9 ddb bench --table heated --audit /dev/full --workload w --rate 100 --warmup 0 --duration 50ms
	assert_output --partial 'some keys are missing from the file'
}

@test "bench: a table with a sort key is refused" {
	post CreateTable '{"TableName":"sorted","BillingMode":"PAY_PER_REQUEST",
		"KeySchema":[{"AttributeName":"a","KeyType":"HASH"},{"AttributeName":"b","KeyType":"RANGE"}],
		"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"},{"AttributeName":"b","AttributeType":"S"}]}'
	run -2 ddb bench --table sorted --duration 100ms
	assert_output --partial "must be one attribute, a string"
}

@test "bench: updates, and writes with a condition, of what --load has put" {
	run -0 ddb bench --table forms --load --items 50 --workload a --consistent --verify --update --condition --rate 400 --warmup 0 --duration 300ms \
		--json
	says '.errors_total == 0 and .missing == 0 and .wrong == 0 and .write == "update-if"'
	says '(.operations | keys) == ["get", "update-if"] and .requests == ([.operations[].requests] | add)'
	run -0 ddb bench --table forms --items 50 --workload w --condition --warmup 0 --duration 200ms --json
	says '.errors_total == 0 and (.operations | keys) == ["put-if"]'
	run -0 ddb bench --table forms --items 50 --workload w --update --warmup 0 --duration 200ms --json
	says '.errors_total == 0 and (.operations | keys) == ["update"]'
	run -0 ddb bench --table forms --items 50 --workload c --consistent --verify --warmup 0 --duration 200ms --json
	says '.missing == 0 and .wrong == 0'
}

@test "bench: a condition on what is not there fails, and is counted" {
	run -4 --separate-stderr ddb bench --table forms-none --items 50 --workload w --update --condition --warmup 0 --duration 200ms --json
	says '.errors | keys == ["ConditionalCheckFailedException"]'
	post Scan '{"TableName":"forms-none","Select":"COUNT","ConsistentRead":true}' | jq -e '.Count == 0'
}

@test "bench: a table of other indexes is refused, and one that is made has them" {
	run -2 ddb bench --table mixed-none --indexes 21
	ddb bench --table plain --load --items 1 --duration 0
	run -2 ddb bench --table plain --indexes 2 --duration 0
	assert_output --partial 'has 0 global indexes, but --indexes is 2'
	(
		unset TEMP                                   # of the cluster
		endpoint_start
		index() {
			echo "{\"IndexName\":\"by-g$1\",\"KeySchema\":[{\"AttributeName\":\"g$1\",\"KeyType\":\"HASH\"}],\"Projection\":{\"ProjectionType\":\"ALL\"}}"
		}
		answers '400 {"__type":"x#ResourceNotFoundException","message":""}' '200 {}' \
			'200 {"Table":{"TableStatus":"ACTIVE","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"GlobalSecondaryIndexes":[{"IndexName":"a"},{"IndexName":"b"}]}}'
		run -0 ddb bench --table two --indexes 2 --load --items 1 --size 150 --connections 1 --duration 0
		jq -cs '.[1].body | fromjson' "$TEMP/seen" >"$TEMP/made"
		run jq -c .GlobalSecondaryIndexes "$TEMP/made"
		assert_output "[$(index 1),$(index 2)]"
		run jq -c '.AttributeDefinitions | map(.AttributeName + .AttributeType)' "$TEMP/made"
		assert_output '["pkS","g1S","g2S"]'
		run jq -cs '.[3].body | fromjson | .Item | [.pk.S, .g1.S, .g2.S, (to_entries | map((.key + .value.S) | length) | add)]' "$TEMP/seen"
		assert_output '["user000000000000","user000000000000","user000000000000",150]'
		endpoint_stop
	)
}

@test "bench: a stall of the server shows in an open loop as long as it lasted for those who came meanwhile" {
	fake stall
	run -0 ddb bench --endpoint "$ENDPOINT" --rate 200 --connections 4 --warmup 0 --duration 2s --workload w --json
	# A hundred of 400 came during the half second.
	says '.requests == 400 and .max_us >= 450000 and .p90_us >= 150000'
}

@test "bench: what cannot be sent in time is counted" {
	fake stall
	run -0 ddb bench --endpoint "$ENDPOINT" --rate 1000000 --connections 1 --timeout 1s --warmup 0 --duration 300ms \
		--workload w --json
	says '.overruns > 0 and .overruns + .requests == 300000 and .late_max <= 100000'
}

@test "bench: refusals are counted by type" {
	fake throttle
	run -0 ddb bench --endpoint "$ENDPOINT" --connections 2 --rate 400 --warmup 0 --duration 500ms --workload w --json
	says '(.errors | keys) == ["ProvisionedThroughputExceededException"] and .errors_total / .requests > 0.2'
	says '.errors_total == .errors.ProvisionedThroughputExceededException'
	says '.operations.put.requests == .requests - .errors_total'
}

@test "bench: lost connections are counted, and made anew" {
	fake drop
	run -0 ddb bench --endpoint "$ENDPOINT" --connections 2 --rate 400 --warmup 0 --duration 500ms --workload w --json
	says '.errors["connection lost"] > 1 and .requests > .errors_total'
}

@test "bench: a server that closes after each answer is served all the same" {
	fake close
	run -0 ddb bench --endpoint "$ENDPOINT" --connections 2 --rate 400 --warmup 0 --duration 500ms --workload w --json
	says '.errors_total == 0 and .requests > 10'
}

@test "bench: SIGINT ends it with a report" {
	fake close
	ddb bench --endpoint "$ENDPOINT" --connections 2 --warmup 0 --duration 1h --json >"$BATS_TEST_TMPDIR/out" 3>&- &
	local pid=$! rc=0
	wait_for grep -q asked "$BATS_TEST_TMPDIR/fake"
	kill -INT "$pid"
	wait "$pid" || rc=$?
	assert_equal "$rc" 3
	jq -e '.interrupted' "$BATS_TEST_TMPDIR/out"
}

# bats test_tags=long
@test "bench: a sweep measures seven steps of the rate that it finds, and draws them" {
	cd "$BATS_TEST_TMPDIR"
	run -0 --separate-stderr ddb bench --table swept --load --items 100 --workload c --connections 2 --sweep --warmup 0 --duration 200ms --json
	says '[.steps[].percent] == [10, 20, 30, 40, 50, 60, 70] and .interrupted == false'
	says '.sustainable as $all | all(.steps[]; .rate == ($all * .percent / 100 | floor) and .requests + .overruns == (.rate / 5 | ceil))'
	says '.p99_ratio - .steps[6].p99_us / .steps[0].p99_us | fabs < 0.01'
	assert_equal "$stderr" "ddb: the chart is in ddb-sweep.svg"
	grep -q "Latency from 10 % to 70 % of $(jq .sustainable <<<"$output") requests per second<" ddb-sweep.svg
	rm ddb-sweep.svg
	run -0 ddb bench --table swept --items 100 --sweep --rate 1000 --no-chart --warmup 0 --duration 20ms
	assert_line --regexp '^70 % +700 '
	assert_line --partial 'last step over first'
	[ ! -e ddb-sweep.svg ]
}

@test "bench: a sweep that cannot be done is refused, and one that fails has no ratios" {
	local options
	cd "$BATS_TEST_TMPDIR"
	for options in '--chart x' --no-chart '--sweep --duration 0' '--sweep --rate 9' '--sweep --chart x --no-chart' \
		'--sweep --chart -' '--sweep --chart t.png'; do
		# shellcheck disable=SC2086
		run -2 ddb bench --table swept $options
	done
	run -9 ddb bench --table swept --sweep --duration 1h --chart .
	run -9 ddb bench --table swept --sweep --duration 1h --chart missing/x.svg
	assert_output --partial 'cannot write the chart missing/x.svg: No such file'
	run -4 --separate-stderr ddb bench --table swept-none --workload w --condition --sweep --rate 100 --warmup 0 --duration 20ms --json
	says '.steps == [] and .p50_ratio == null and .interrupted == false'
	[ ! -e ddb-sweep.svg ] && [ ! -e ddb-sweep.svg.new ]
}

# bats test_tags=long
@test "bench: SIGINT ends a sweep with the steps that it has finished" {
	local audit=$BATS_TEST_TMPDIR/audit pid rc=0
	cd "$BATS_TEST_TMPDIR"
	ddb bench --table swept-half --workload w --audit "$audit" --sweep --rate 1000 --warmup 0 --duration 1s --json >out 3>&- &
	pid=$!
	past_first_step() {
		[ "$(wc -l <"$audit")" -gt 100 ]
	}
	wait_for past_first_step
	kill -INT "$pid"
	wait "$pid" || rc=$?
	assert_equal "$rc" 3
	jq -e '.interrupted and .p50_ratio == null and (.steps | length > 0 and all(.requests == .rate))' out
	grep -q incomplete ddb-sweep.svg

	echo earlier >ddb-sweep.svg
	: >"$audit"
	ddb bench --table swept-half --workload w --audit "$audit" --sweep --rate 1000 --warmup 0 --duration 1s >out 2>err 3>&- &
	pid=$!
	wait_for past_first_step
	kill -INT "$pid"
	wait "$pid" || :
	assert_equal "$(cat ddb-sweep.svg)" earlier
	grep 'the earlier chart in ddb-sweep.svg is kept' err
}

@test "bench: nobody listens: exit 4; https: exit 2" {
	run -4 ddb bench --endpoint "http://127.0.0.1:$(held_port)" --timeout 500ms
	run -2 ddb bench --endpoint https://127.0.0.1:1
	assert_output --partial "plain HTTP only"
}

# bats test_tags=long
@test "bench: the model of the physical limit serves reads and writes of any size" {
	local model=$DDB_ROOT/build/rel/t/bench/model out=$BATS_TEST_TMPDIR/model size
	[ -x "$model" ] || "${MAKE:-make}" -s -C "$DDB_ROOT" build/rel/t/bench/model
	"$model" --dir "$TEMP" >"$out" 3>&- &
	FAKE=$!
	wait_for grep -q listening "$out"
	ENDPOINT=http://127.0.0.1:$(sed -n 's/^listening on //p' "$out")
	for size in 100 102400; do
		run -0 ddb bench --endpoint "$ENDPOINT" --load --items 200 --size "$size" --workload a --consistent --rate 400 --warmup 0 --duration 300ms --json
		says '.errors_total == 0 and .operations.get.requests > 10 and .operations.put.requests > 10'
	done
}

@test "lone: a refused request is an error, and never a sample" {
	run -1 --separate-stderr "$DDB_ROOT/t/bench/lone" --rounds 1 --turns 1 "strict=$(<"$DDB_HOME/port")"
	assert_output ""
	[[ $stderr == "lone: strict: CreateTable: HTTP 400: "* ]]
}

@test "large: a wrong step and too little disk are refused before anything is loaded" {
	run -2 "$DDB_ROOT/t/bench/large" --dir "$BATS_TEST_TMPDIR/large" --steps cold,warm
	assert_output --partial 'there is no step "warm"'
	run -2 "$DDB_ROOT/t/bench/large" --dir "$BATS_TEST_TMPDIR/large" --items 1000000000000
	assert_line --index 0 --regexp 'need about [0-9.]+ GB .* GB are free$'
	assert_line --index 1 --partial 'that is too little'
	assert_no_output ls -A "$BATS_TEST_TMPDIR/large"
}

# bats test_tags=long
@test "large: a kept home is used again, and each target of the steps gets a verdict" {
	local large=("$DDB_ROOT/t/bench/large" --items 4000 --rounds 1 --seconds 0.2 --json --dir "$TEMP/large")
	run -0 --separate-stderr "${large[@]}" --keep --steps restart
	[[ $stderr == *'loading 4,000 items'* ]]
	run -0 --separate-stderr "${large[@]}" --steps orders,overwrites --sustained 0.4
	[[ $stderr != *loading* ]]
	assert_dir_exists "$TEMP/large/home-1x4000"
	assert_dir_not_exists "$TEMP/large/home-1x1000"
	printf '%s\n' '{"machine": {"version": "1", "busy": 0, "memory": 0}}' "$output" '{"took_s": 1}' >"$BATS_TEST_TMPDIR/large.jsonl"
	run -0 jq -nr -L "$DDB_ROOT/t/bench" -f "$DDB_ROOT/t/bench/verdicts.jq" "$BATS_TEST_TMPDIR/large.jsonl"
	assert_line --regexp '^\| large: size of a table of orders .* \| <= 0.7 \| 0\.[5-7][0-9] \| (PASS|FAIL) \|$'
	assert_line --regexp '^\| large: rate of sustained overwrites .* \| >= 0.6 \| [0-9.]+ \| (PASS|FAIL) \|$'
	assert_line --regexp '^\| large: requests that failed.* \| 0.00 \| PASS \|$'
	run -0 jq -nr -L "$DDB_ROOT/t/bench" -f "$DDB_ROOT/t/bench/report.jq" "$BATS_TEST_TMPDIR/large.jsonl"
	assert_line --regexp '^- Sustained overwrites ran at [0-9]+ % '
}
