#!/usr/bin/env bats
# What contrib/ has for Prometheus and Grafana, held against the metrics that there are.
load bash/helpers

RULES=contrib/prometheus/ddb.rules.yml

setup() {
	cd "$DDB_ROOT" || return
}

need_promtool() {
	local debian
	need_installed debian tools/debian prometheus
	PATH+=:$debian/usr/bin
}

# bats test_tags=long
@test "monitoring: alarms rise when they should, and only then" {
	need_promtool
	temp_dir
	cp "$RULES" t/prometheus/ddb.test.yml "$TEMP"
	run -0 promtool check rules "$RULES"
	run -0 promtool test rules "$TEMP/ddb.test.yml"
}

# In $TEMP/metrics; their names are in $TEMP/there.
metrics_are_there() { # ADDRESS
	curl -fsS "http://$1/metrics" | tee "$TEMP/metrics" | sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' | sort -u >"$TEMP/there"
	[ "$(grep -cxE 'ddb_(node_requests_total|replication_failing|encrypted_bytes|canary_wrong_total)' "$TEMP/there")" -eq 4 ]
}

# A cluster with all that alerts are about, and one scrape of it.
everything_start() {
	local at canary
	temp_dir
	at=127.0.0.1:$(held_port)
	ddb encrypt new-key "$TEMP/key"
	THROTTLE=yes regions_start us-east-1,eu-west-1 --replicas 1 --encryption-key "$TEMP/key" --metrics-listen "$at"
	ddb create notes --key id
	ddb replica notes add eu-west-1
	ddb-canary --listen '' 2>"$TEMP/canary.log" 3>&- &
	canary=$!
	run wait_for metrics_are_there "$at"
	kill "$canary"
	wait "$canary"
	assert_success
}

# bats test_tags=long
@test "monitoring: promtool accepts a host's metrics, and the configuration that ddb prints" {
	need_promtool
	everything_start
	run -0 promtool check metrics <"$TEMP/metrics"
	bin/ddb metrics --prometheus >"$TEMP/prometheus.yml"
	run -0 promtool check config "$TEMP/prometheus.yml"
	assert_output --partial '1 rule files found'
}

@test "monitoring: every alert advises a command, and each of them works" {
	assert_equal "$(grep -c '^ *action: .*`ddb' "$RULES")" "$(grep -c '^ *- alert: ' "$RULES")"
	everything_start
	wait_for ddb status -q
	t/prometheus/advice <"$RULES"
}

@test "monitoring: every metric that a rule or the dashboard names is at the host's address" {
	everything_start
	{
		grep -v '^#' "$RULES"
		jq -r '.panels[].targets[].expr' contrib/grafana/ddb.json
	} | grep -oE '\b(ddb|process)_[a-z0-9_]+' | sed 's/_bucket$//' | sort -u >"$TEMP/named"
	assert [ "$(wc -l <"$TEMP/named")" -gt 15 ]
	sed -i '/^ddb_hostd_/d' "$TEMP/named" # 1771-exporter-hosts.bats looks for these
	run -0 comm -23 "$TEMP/named" "$TEMP/there"
	assert_output ''
}

@test "monitoring: requests count for each table that they name" {
	cluster_start
	ddb create music --key k:S
	ddb create books --key k:S
	ddb put music '{"k":"a"}'
	post BatchWriteItem '{"RequestItems":{"music":[{"PutRequest":{"Item":{"k":{"S":"b"}}}}],"books":[{"PutRequest":{"Item":{"k":{"S":"b"}}}}]}}'
	post TransactGetItems '{"TransactItems":[{"Get":{"TableName":"music","Key":{"k":{"S":"a"}}}},{"Get":{"TableName":"music","Key":{"k":{"S":"b"}}}}]}'
	post ExecuteStatement "{\"Statement\":\"SELECT * FROM books\"}"
	run -1 ddb put music '{"k":"a"}' --if 'attribute_not_exists(k)'
	ddb metrics >"$TEMP/metrics"
	assert_file_contains "$TEMP/metrics" 'table="music",status="2xx"} 3$'
	assert_file_contains "$TEMP/metrics" 'table="music",status="4xx"} 1$'
	assert_file_contains "$TEMP/metrics" 'table="books",status="2xx"} 2$'
	refute grep 'table="nosuch"' "$TEMP/metrics"
}
