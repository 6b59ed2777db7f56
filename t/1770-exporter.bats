#!/usr/bin/env bats
# ddb-exporter: one address with the metrics of a host's processes.  t/1771-exporter-hosts.bats has several hosts.
load bash/helpers

setup() {
	temp_dir
	AT=127.0.0.1:$(held_port)
}

teardown() {
	[ -z "${OWN:-}" ] || kill -KILL "$OWN" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

scrape() {
	curl -fsS --max-time "$WAIT_SECONDS" "http://$AT/metrics"
}

shows() { # LINE
	scrape | grep -xF -- "$1"
}

processes_are() { # 0|1 NAME...
	assert_equal "$(scrape | sed -n "s/^ddb_up{process=\"\(.*\)\"} $1\$/\1/p" | sort | xargs)" "${*:2}"
}

all_are_up() {
	assert_equal "$(scrape | awk '/^ddb_up\{/ { print $2 }' | sort -u)" 1
}

canary_start() {
	ddb-canary --zone paris --listen '' 2>"$TEMP/canary.log" 3>&- &
	OWN=$!
	wait_for shows 'ddb_canary_wrong_total{process="canary-paris"} 0'
}

@test "exporter: all processes are at one address, and no sample has a label that Prometheus sets" {
	THROTTLE=yes cluster_start --metrics-listen "$AT" --routers 2
	canary_start
	wait_for processes_are 1 archive autoadmin canary-paris gac memds node-{a,b,c} router-{1,2} supervisor
	scrape >"$TEMP/all"
	refute grep -E '[{,](instance|job)=' "$TEMP/all"
	assert_no_output eval 'sed "/^#/!s/ [^ ]*\$//" "$TEMP/all" | sort | uniq -d'
	kill "$OWN"
	wait_for processes_are 1 archive autoadmin gac memds node-{a,b,c} router-{1,2} supervisor
	wait_for all_are_up
}

@test "exporter: the size of a table counts one replica, and goes with the table" {
	cluster_start --metrics-listen "$AT"
	ddb create music --key k:S
	ddb index music add by-year=y:N
	ddb put music '{"k":"a","y":1}'
	ddb put music '{"k":"b"}'
	wait_for shows 'ddb_table_items{process="autoadmin",table="music"} 2'
	wait_for shows 'ddb_table_items{process="autoadmin",table="music",index="by-year"} 1'
	shows "ddb_table_size_bytes{process=\"autoadmin\",table=\"music\"} $(post DescribeTable '{"TableName":"music"}' | jq .Table.TableSizeBytes)"
	assert_equal "$(scrape | grep -c ^ddb_table_size_bytes)" 2
	post DeleteTable '{"TableName":"music"}'
	wait_for eval '! scrape | grep ^ddb_table_size_bytes'
}

# bats test_tags=long
@test "exporter: of more than 1,000 tables the smallest are summed" {
	local n
	cluster_start --replicas 1 --metrics-listen "$AT"
	for n in {1..1002}; do
		ddb create "table$n" --key k:S
		ddb put "table$n" "{\"k\":\"$n\"}"
	done
	wait_for shows 'ddb_table_items{process="autoadmin",table="(others)"} 2'
	shows 'ddb_table_items{process="autoadmin",table="table1002"} 1'
	assert_equal "$(scrape | grep -c ^ddb_table_items)" 1001
}

@test "exporter: processes that hang or were killed show as down, and the others still answer" {
	local hung
	expect_faults
	cluster_start --metrics-listen "$AT"
	canary_start
	hung=("$(pid_of ddb-node b)" "$(pid_of ddb-router)" "$(<"$DDB_HOME/ddb.pid")")
	kill -KILL "$OWN"
	kill -STOP "${hung[@]}"
	run wait_for processes_are 0 canary-paris node-b router supervisor
	kill -CONT "${hung[@]}"
	assert_success
	canary_start
	wait_for all_are_up
}

@test "exporter: without a supervisor it takes the setting, and answers while all others are down" {
	expect_death 'exporter exit 6'
	cluster_start --replicas 1
	run -2 ddb-exporter
	assert_output --partial 'ddb config set metrics-listen'
	run -2 ddb-exporter --listen 9470
	run -2 ddb config set metrics-listen 9470
	ddb config set metrics-listen "$AT"
	ddb down
	ddb-exporter 3>&- &
	OWN=$!
	wait_for processes_are 0 archive autoadmin memds node-a router
	run -0 curl -sS -w '%{http_code}' "http://$AT/"
	assert_output $'ddb-exporter serves only GET /metrics\n404'
	run -0 curl -sS -w '%{http_code}' -d x "http://$AT/metrics"
	assert_line 405
	run -0 curl -fsSi -H 'Origin: https://example.org' "http://$AT/metrics?any"
	refute_output --partial Access-Control-Allow-Origin

	# Its port is taken now.  That must not keep the tables from serving.
	run ! ddb up -d --port "$DDB_PORT" 3>&-
	assert_output --partial 'exporter did not start, but the other processes keep running'
	ddb tables
	kill "$OWN"
	wait "$OWN"
	wait_for shows 'ddb_up{process="router"} 1'
}

@test "exporter: ddb deploy replaces it, and refuses programs without one" {
	expect_faults
	cluster_start --replicas 1 --metrics-listen "$AT"
	cp -RL "$DDB_TEST_BIN" "$TEMP/next"
	mv "$TEMP/next/ddb-exporter" "$TEMP"
	run -2 ddb deploy --force "$TEMP/next"
	assert_output --partial 'has no ddb-exporter, so nothing was changed'
	mv "$TEMP/ddb-exporter" "$TEMP/next"
	ddb deploy --force "$TEMP/next"
	assert_equal "$(readlink "/proc/$(pid_of ddb-exporter)/exe")" "$TEMP/next/ddb-exporter"
	wait_for shows 'ddb_up{process="supervisor"} 1'
}

@test "metrics --prometheus: names the address and the rules, or the setting that is missing" {
	cluster_start --replicas 1
	run -2 ddb metrics --prometheus
	assert_output --partial 'metrics-listen 0.0.0.0:9470'
	ddb config set metrics-listen '[::]:9470'
	run -0 ddb metrics --prometheus
	assert_line --regexp '^ +- "(\[::1\]|127.0.0.1):9470"$'
	assert_line --regexp '^  - "/.*/ddb.rules.yml"$'
}
