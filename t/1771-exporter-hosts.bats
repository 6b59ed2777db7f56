#!/usr/bin/env bats
# ddb-exporter on three hosts that start as the pods of the Helm chart do.
load bash/helpers
load bash/homes

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail "$TEMP"/*.out
	kill "${PIDS[@]}"
	wait "${PIDS[@]}" || :
	temp_remove
}

pod_start() { # HOST init|join
	local address=$NET.${NUMBER[$1]}
	ddb "$2" --home "$TEMP/$1" --foreground --addr "$address" --zone "$1" --port 0 --via "$NET.1,$NET.2,$NET.3" \
		--secret-file "$TEMP/secret" --encryption-key "$TEMP/key" --metrics-listen "$address:9470" &>"$TEMP/$1.out" 3>&- &
	PIDS+=($!)
}

has_own_processes() { # HOST
	assert_equal "$(curl -fsS "http://$NET.${NUMBER[$1]}:9470/metrics" | sed -n 's/^ddb_up{process="\(.*\)"} 1$/\1/p' | sort | xargs)" \
		"autoadmin gac hostd memds node-$1 router supervisor"
}

# Over the hosts that `ddb metrics --prometheus` names.
sums_to() { # REGEX 'SAMPLES SUM'
	assert_equal "$(at b metrics --prometheus | sed -n 's|^ *- "\(.*:9470\)"$|http://\1/metrics|p' | xargs curl -fsS |
		awk -v name="^$1" '$1 ~ name { n++; sum += $2 } END { print n, sum }')" "$2"
}

@test "exporter: hosts that encrypt found a cluster, each shows its own processes, and their sums count a table once" {
	local host name
	temp_dir
	choose_net
	openssl rand -hex 32 >"$TEMP/secret"
	ddb encrypt new-key "$TEMP/key"
	pod_start a init
	pod_start b join
	pod_start c join
	for host in a b c; do
		wait_for has_own_processes $host
		wait_for at $host tables
	done
	at a doctor | grep -E '^unknown +boot .*foreground'
	at a create notes --key id
	for host in a b c; do
		at $host put notes "{\"id\":\"$host\"}"
	done
	wait_for sums_to 'ddb_table_items.*"notes"' '1 3'
	wait_for sums_to 'ddb_table_consumed_units_total.*"notes".*"write"' '3 3'
	grep -oh 'ddb_hostd_[a-z_]*' "$DDB_ROOT"/contrib/{prometheus,grafana}/* | while read -r name; do
		curl -fsS "http://$NET.1:9470/metrics" | grep "^$name{"
	done
}
