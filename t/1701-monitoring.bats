#!/usr/bin/env bats
# What contrib/ has for Prometheus and Grafana, held against the metrics that there are.
load bash/helpers

RULES=contrib/prometheus/ddb.rules.yml

setup() {
	cd "$DDB_ROOT" || return
}

# Debian's, without installing the server that comes with it.
promtool_get() {
	temp_dir
	cd "$TEMP" || return
	apt-get download -qq prometheus >apt.log 2>&1 || skip "promtool cannot be had: $(tail -n 1 apt.log)"
	dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/promtool
	cp "$DDB_ROOT/$RULES" "$DDB_ROOT/t/prometheus/ddb.test.yml" .
}

# bats test_tags=long
@test "monitoring: alarms rise when they should, and only then" {
	promtool_get
	run -0 usr/bin/promtool check rules ddb.rules.yml
	run -0 usr/bin/promtool test rules ddb.test.yml
}

# In $TEMP/there, a name a line.
metrics_are_there() {
	curl -fsS "http://$page/metrics" | sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' | sort -u >"$TEMP/there"
	[ "$(grep -cxE 'ddb_(node_requests_total|replication_failing|encrypted_bytes)' "$TEMP/there")" -eq 3 ]
}

@test "monitoring: every metric that a rule or the dashboard names exists" {
	local page canary
	temp_dir
	ddb encrypt new-key "$TEMP/key"
	regions_start us-east-1,eu-west-1 --replicas 1 --encryption-key "$TEMP/key"
	ddb create notes --key id
	ddb replica notes add eu-west-1
	page=127.0.0.1:$(held_port)
	ddb-canary --listen "$page" 2>"$TEMP/canary.log" 3>&- &
	canary=$!
	wait_for metrics_are_there
	kill "$canary"
	wait "$canary"
	{
		grep -v '^#' "$RULES"
		jq -r '.panels[].targets[].expr' contrib/grafana/ddb.json
	} | grep -oE '\b(ddb|process)_[a-z0-9_]+' | sed 's/_bucket$//' | sort -u >"$TEMP/named"
	assert [ "$(wc -l <"$TEMP/named")" -gt 15 ]
	sed -i '/^ddb_hostd_/d' "$TEMP/named" # 8004-join.bats looks for these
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
	run ! grep 'table="nosuch"' "$TEMP/metrics"
}
