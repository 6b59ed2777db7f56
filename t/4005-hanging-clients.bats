#!/usr/bin/env bats
# Clients that send nothing, or do not read.  t/unit/common/http/http_budget.c has the order in which they give way.
load bash/helpers

teardown() {
	[ -z "${HANGING:-}" ] || kill -KILL "$HANGING" 2>/dev/null || true
	cluster_teardown
}

# Both ports, and a table with large items.
start() { # OPTION...
	need openssl
	temp_dir
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ddb -addext subjectAltName=IP:127.0.0.1 \
		-keyout "$TEMP/key.pem" -out "$TEMP/cert.pem" 2>/dev/null
	TLS_PORT=$(held_port)
	cluster_start --replicas 1 --any-key --tls-listen "127.0.0.1:$TLS_PORT" --tls-cert "$TEMP/cert.pem" --tls-key "$TEMP/key.pem" "$@"
	ddb create large --key id
	"$DDB_ROOT/t/tools/hanging-clients" fill "$DDB_PORT"
}

hang() { # KIND OPTION...
	: >"$TEMP/hanging"
	"$DDB_ROOT/t/tools/hanging-clients" "$1" "$DDB_PORT" --tls-port "$TLS_PORT" --cacert "$TEMP/cert.pem" "${@:2}" >"$TEMP/hanging" 3>&- &
	HANGING=$!
	wait_for grep -q hanging "$TEMP/hanging"
}

# Sets GOOD: how the good client has fared.
release() {
	kill "$HANGING"
	wait "$HANGING"
	HANGING=
	GOOD=$(tail -1 "$TEMP/hanging")
}

# The sum over all routers.
metric() { # NAME LABEL
	ddb metrics | awk -v name="$1{" -v label="$2" 'index($1, name) == 1 && index($1, label) { n += $2 } END { print n + 0 }'
}

has_risen() { # NAME LABEL
	[ "$(metric "$@")" -gt 0 ]
}

status_says() { # TEXT
	local said
	said=$(ddb status -q 2>&1) && return 1
	[[ $said == *"$1"* ]]
}

has_event() { # PATTERN
	ddb events --json | jq -se --arg text "$1" 'any(.kind == "router" and (.text | test($text)))'
}

peak_mb() {
	awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$(pid_of ddb-router)/status"
}

@test "hanging: silent connections at two ports give way, leave descriptors for the audit log, and fail the status" {
	ulimit -n 256
	start
	hang silent --clients 220 --alone
	wait_for has_risen ddb_http_evicted_total connections
	run -0 post DeleteTable '{"TableName":"large"}'
	assert_output --partial DELETING
	run -0 curl -sS --cacert "$TEMP/cert.pem" "https://127.0.0.1:$TLS_PORT/"
	assert_output --partial healthy
	wait_for grep -q DeleteTable "$DDB_HOME/log/audit.jsonl"
	refute grep 'open files' "$DDB_HOME/log/router.log"
	wait_for status_says 'is full.  It is short of connections'
	wait_for has_event '^router of .* is full'
	assert_equal "$(metric ddb_router_full connections) $(metric ddb_router_full answers)" '1 0'
}

# bats test_tags=long
@test "hanging: unread answers stay within --answer-memory, while small and then large reads are served" {
	start --answer-memory 64M
	hang batch --clients 40
	wait_for has_risen ddb_http_evicted_total answers
	wait_for status_says 'short of memory for answers'
	release
	jq -e '.gets > 0 and .failed == 0' <<<"$GOOD"
	[ "$(peak_mb)" -lt 200 ]
	assert_equal "$(curl -sS --cacert "$TEMP/cert.pem" -H 'X-Amz-Target: DynamoDB_20120810.GetItem' "https://127.0.0.1:$TLS_PORT/" \
		-d '{"TableName":"large","Key":{"id":{"S":"1"}}}' | jq '.Item.text.S | length')" 390000
}

# bats test_tags=long
@test "hanging: 4,200 silent connections lock nobody out, and the status passes again when they have gone" {
	[ "$(ulimit -Hn)" -ge 8192 ] || skip "too few files may be open"
	start
	TLS_PORT=$DDB_PORT hang silent --clients 4200
	wait_for status_says 'short of connections'
	release
	jq -e '.gets > 0 and .failed == 0' <<<"$GOOD"
	wait_for ddb status -q
	wait_for has_event '^there is room for clients again in router of '
	assert_equal "$(metric ddb_router_full connections)" 0
}

# bats test_tags=long
@test "hanging: a burst of large reads does not make the node drop answers" {
	start
	hang transaction --clients 60 --gets 20
	release
	hang scan --clients 300 --gets 20
	release
	echo "# $GOOD" >&3
	ddb metrics | grep -q '^ddb_net_overflows_total{instance="node'
	assert_equal "$(metric ddb_net_overflows_total node)" 0
}

both_are_full() {
	[ "$(ddb status -q 2>&1 | grep -c 'router-[12] of .* is full')" = 2 ]
}

# bats test_tags=long
@test "hanging: each of several routers makes room and reports, and they restart while they are full" {
	local before
	expect_faults
	start --routers 2 --connections 50 --table-wait 8s
	hang silent --clients 600 --alone
	wait_for both_are_full
	run -0 ddb get large small
	mapfile -t before < <(pgrep -P "$(head -1 "$DDB_HOME/ddb.pid")" -x ddb-router)
	kill "${before[@]}"
	wait_for is_dead "${before[0]}"
	wait_for is_dead "${before[1]}"
	run -0 ddb get large small
}

# bats test_tags=long
@test "hanging: the router's memory is bounded, whatever 1,500 clients leave unread or 200 leave unsent, and gets go on" {
	# The budget is 256 MB.  Connections and free gaps of the heap add about as much, varying from run to run.
	# Without the budget the answers would take gigabytes.
	local kind clients=1500 most_mb=700
	[ "$(ulimit -Hn)" -ge 4096 ] || skip "too few files may be open"
	start
	for kind in batch 'batch --pipeline 16' transaction statements scan 'get --pipeline 16' update upload; do
		[ "$kind" != upload ] || clients=200 most_mb=800 # each sends 9 MB
		# shellcheck disable=SC2086
		hang $kind --clients $clients --gets 100
		release
		echo "# $kind: peak $(peak_mb) MB, $GOOD" >&3
		[ "$(peak_mb)" -lt $most_mb ]
		wait_for ddb status -q
	done
}
