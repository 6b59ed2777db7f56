#!/usr/bin/env bats
# ddb-service(7) on three hosts, under a real systemd.
# bats file_tags=long
load bash/helpers
load bash/boxes

setup() {
	local token
	boxes_start a b c
	boxes_install a b c
	token=$(at a ddb init --service --addr 10.77.0.1 --zone a)
	at b ddb join "$token" --service --zone b &
	at c ddb join "$token" --service --zone c
	wait $!
	ddb_at a config set archive dir:/shared/archive
	ddb_at a create notes --key id
	ddb_at a recovery notes on
	ddb_at a put notes '{"id":"1"}'
}

@test "hosts: the status line follows the quorum, and all return after a crash, one with a late address" {
	expect_death 'ddb(-canary)?.service exit 4' # until the address is there
	wait_for unit_has a ddb StatusText '^serving .*one of 3 hosts'
	box crash b
	box crash c
	wait_for unit_has a ddb StatusText '^not ready: '
	box crash a
	box boot a
	box boot b --no-address
	wait_for unit_has a ddb StatusText '^starting: waiting for'
	wait_for unit_has b ddb StatusText '^waiting for the address 10.77.0.2,.*`ddb address'
	at b ip address add 10.77.0.2/24 dev eth0
	box boot c
	began=$(now_ms)
	for host in a b c; do
		wait_for unit_has $host ddb StatusText ^serving
		wait_for ddb_at $host status -q
		wait_for unit_has $host ddb-canary ActiveState ^active
	done
	echo "# healthy after $(($(now_ms) - began)) ms" >&3
	ddb_at b get notes 1 --consistent
}

@test "hosts: one with an empty home makes no cluster, but waits for its disk, or joins again" {
	expect_death 'ddb.service exit 4' 'ddb-canary.service exit 2' # while the home is empty
	at c sh -ec 'systemctl stop ddb ddb-canary; mv /var/lib/ddb /srv/disk; mkdir /var/lib/ddb'
	box halt c
	box boot c
	wait_for unit_has c ddb StatusText 'mount its disk.*ddb join TOKEN --service'
	run -2 at c ddb status
	assert_output --partial 'mount its disk'
	assert_no_output at c ls /var/lib/ddb
	at c mount --bind /srv/disk /var/lib/ddb
	wait_for unit_has c ddb StatusText '^serving .*one of 3 hosts'

	box halt c
	box boot c
	wait_for unit_has c ddb StatusText 'mount its disk'
	at c ddb join "$(ddb_at a token)" --service --zone c
	wait_for ddb_at c status -q
	ddb_at c get notes 1 --consistent
}

# Starts the job on these hosts, and prints those that have not skipped it.
doers_of() { # UNIT HOST...
	local host
	for host in "${@:2}"; do
		at "$host" systemctl start "$1".{timer,service} || echo "$host has failed"
		[ "$(unit_property "$host" "$1" ExecMainPID)" = 0 ] || echo "$host"
	done
}

@test "timers: each job runs on the first host that is up, or on any host that does not share them" {
	for job in ddb-archive-{push,verify,drill,prune} ddb-scrub; do
		assert_equal "$job: $(doers_of "$job" a b c)" "$job: a"
	done
	box halt a
	has_moved() { ddb_at b timer--helper || ddb_at c timer--helper; }
	wait_for has_moved
	assert_regex "$(doers_of ddb-archive-drill b c)" '^[bc]$'
	for host in b c; do
		at $host rm /var/lib/ddb/shared-timers
	done
	assert_equal "$(doers_of ddb-archive-verify b c | xargs)" 'b c'
}

@test "units by process: they obey the settings, archive, and wait for a late address" {
	local units=(ddb-{node@b,router,hostd,memds,autoadmin,gac,archive,exporter})
	expect_death 'ddb-exporter.service exit 6' # it cannot listen until the address is there, and its unit tries again
	at b runuser -u ddb -- openssl req -x509 -newkey ed25519 -nodes -subj /CN=b -keyout /shared/key -out /shared/cert
	ddb_at b config set listen 10.77.0.2:8100 metrics-listen 10.77.0.2:9470 tls-listen 0.0.0.0:8443 tls-cert /shared/cert tls-key /shared/key
	at b systemctl disable --now ddb
	at b systemctl enable --now "${units[@]}"
	box halt b
	box boot b --no-address
	wait_for unit_has b ddb-node@b StatusText '^waiting for the address'
	at b ip address add 10.77.0.2/24 dev eth0
	for unit in "${units[@]}" ddb-canary; do
		wait_for unit_has b "$unit" StatusText '^running; version'
	done
	at b systemctl reload "${units[@]}" ddb-canary
	wait_for at a curl -fsS http://b:8100/ready
	at a curl -fsS --cacert /shared/cert https://b:8443/ready
	at a curl -fsS -o /dev/null http://b:9470/metrics
	ddb_at b backup notes
	wait_for ddb_at b status -q
	run -0 at b journalctl -u 'ddb*'
	refute_output --regexp 'notification message|not permitted|ordering cycle'
	# The daemons say "timed out", too, when they reconnect.
	run -0 at b journalctl -u 'ddb*' -t systemd
	assert_output --partial 'Started'
	refute_output --partial 'timed out'
	pid=$(unit_property b ddb-archive MainPID)
	ddb_at a config set archive dir:/shared/other --force
	has_new_agent() { ! unit_has b ddb-archive MainPID "^(0|$pid)$"; }
	wait_for has_new_agent
}
