#!/usr/bin/env bats
# The advice of the alerts as the person on call types it: as root, on a host with the package, and without naming a home.
# bats file_tags=long
load bash/helpers
load bash/boxes

@test "alerts: root can run each advice against the installed service" {
	boxes_start a
	boxes_install a
	cp "$DDB_ROOT/t/prometheus/advice" "$BOXES/shared"
	at a ddb init --service --addr 10.77.0.1 --zone a --encryption-key /etc/ddb/host.key --metrics-listen 0.0.0.0:9470
	at a ddb create notes --key id --home /var/lib/ddb
	wait_for at a sh -c 'curl -fsS localhost:9470/metrics | grep "^ddb_canary_requests_total.*\"ok\"} [1-9]"'
	at a systemctl restart ddb-canary    # it records what it has seen
	wait_for at a ddb status -q
	at a sh -c '/shared/advice </usr/share/doc/ddb/ddb.rules.yml'
}
