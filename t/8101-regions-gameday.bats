#!/usr/bin/env bats
# The game day of regions: the preferred region of a client is lost in three ways, and returns each time.
# SOAK=1: 200,000 requests, and longer outages.  REQUESTS, RATE and DOWN_SECONDS set these one by one.
load bash/helpers
load bash/hosts
load bash/sites

if [ -n "${SOAK:-}" ]; then
	REQUESTS=${REQUESTS:-200000} RATE=${RATE:-450} DOWN_SECONDS=${DOWN_SECONDS:-60}
else
	REQUESTS=${REQUESTS:-10000} RATE=${RATE:-250} DOWN_SECONDS=${DOWN_SECONDS:-3}
fi

uses_a() {
	[ "$(grep '^uses ' "$TEMP/client" | tail -1)" = "uses ${REGION[a]}" ]
}

has_left_a() {
	! uses_a
}

canary_is() { # JQ-CONDITION
	on d curl -fsS http://127.0.0.1:8001/status.json | jq -e "$1"
}

outage() {
	wait_for has_left_a
	sleep "$DOWN_SECONDS"
}

both_are_back() {
	wait_for uses_a
	wait_for canary_is '.regions[0].healthy'
}

sorted() { # JQ-FILTER FILE
	jq -cS "$1" "$TEMP/$2" | sort
}

# bats test_tags=long,figure
@test "regions: a client that fails over loses at most one request in 100,000 and no write, while a region dies and returns" {
	local counts canary host
	sites_start
	global_table day --key id
	run_on d ddb-canary --peers --endpoint http://10.77.0.1:8000 --ledger
	wait_for canary_is '.regions | all(.healthy) and .[0].served > 0'
	canary=$(canary_is .hour)
	client_start failover.mjs day "$TEMP/ledger" "$REQUESTS" "$RATE"
	both_are_back

	site_dies a                                      # connections are refused
	outage
	site_up a
	both_are_back

	hosts_cut a b c d                                # it goes on, but nobody hears of it
	outage
	hosts_mend a b c d
	both_are_back

	hosts_cut a b c d                                # a power cut: no connection is closed
	site_dies a
	outage
	hosts_mend a b c d
	site_up a
	both_are_back

	client_stop
	counts=$(tail -1 "$TEMP/client")
	echo "# the client: $counts" >&3
	echo "# the canary: $(canary_is '{sent: .hour.sent, failed: .hour.failed, failovers}' | jq -c .)" >&3
	jq -e --argjson n "$REQUESTS" '.requests >= $n and .failed <= ($n / 100000 | floor) and .wrong == 0 and .failovers > 0' <<<"$counts"
	# The canary waits only 0.9 s, which a busy machine may need.
	canary_is ".hour.wrong == 0 and .regions[1].served > 0 ${JUDGE_FIGURES:+and .hour.failed == $(jq .failed <<<"$canary")}"

	on d node "$DDB_ROOT/t/sites/equal.mjs" day >"$TEMP/items"
	jq -e 'all(.present, .absent; length > 100)' "$TEMP/ledger"
	assert_no_output eval "sorted '.present[]' ledger | comm -23 - <(sorted '.[]' items) | head"
	sorted '.[].id.S' items >"$TEMP/ids"
	[ -s "$TEMP/ids" ]
	assert_no_output eval 'sorted ".absent[]" ledger | comm -12 - "$TEMP/ids" | head'
	for host in a b c; do
		on d ddb-canary check --home "$TEMP/d" --region "${REGION[$host]}" --endpoint "http://10.77.0.${HOST_NUMBER[$host]}:8000"
	done
}
