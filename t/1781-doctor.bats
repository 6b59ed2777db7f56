#!/usr/bin/env bats
# ddb doctor: the command that it names for a point mends that point.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/homes
load bash/bucket

setup() {
	temp_dir
	cd "$TEMP" || return
	choose_net
	export HOME=$TEMP AWS_EC2_METADATA_DISABLED=true
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || at a doctor || :
	homes_down
	bucket_stop
	temp_remove
}

is() { # POINT STATE
	at a doctor --json | jq -e --arg point "$1" --arg state "$2" 'select(.point == $point).state == $state'
}

# Runs the commands for a point that fails.  The sed script fills in what a user would.
follow() { # POINT [SCRIPT]
	wait_for is "$1" fail
	at a doctor --json | jq -r --arg point "$1" 'select(.point == $point).findings[].command // empty' | sed "${2:-}" >advice
	bash -ex advice 3>&-
}

mend() { # POINT [SCRIPT]
	follow "$@"
	wait_for is "$1" ok
}

all_but() { # POINT
	at a doctor --json | jq -r .point | grep -vx "$1" | paste -sd,
}

@test "doctor: the exit status tells a failure from an unknown point, and -q is silent if there is neither" {
	run -2 at a doctor
	at a up -d --port 0
	wait_for at a status -q
	run -1 at a doctor
	assert_line --index 0 --partial 'not ready for production: '
	assert_line --regexp '^fail +zones +all data is on one machine'
	assert_line --regexp '^fail +archive +the archive is in the home'
	assert_line --regexp '^fail +boot +ddb was started by hand'
	assert_line --regexp '^pending +drill +none yet'
	run -3 at a doctor -q --skip "$(all_but clocks)"
	assert_output --regexp '^unknown +clocks +there is no other host to compare with$'
	run -0 at a doctor -q --skip "$(all_but health)"
	assert_output ''
	run -2 at a doctor --skip tls,disk
	assert_output --partial '"disk" is no point; there are health, zones'
	run -2 at a doctor --json -q
	points=$(at a doctor --json | jq -er .point)
	for point in $points; do
		grep -qE "^\.It Li .*\<$point\>" "$DDB_ROOT/man/ddb-doctor.1"
		grep -A2 -e '--skip)' "$DDB_ROOT"/contrib/*completion*/ddb | grep -qw "$point"
	done
	at a down
	run -4 at a doctor
}

@test "doctor: its commands mend tables without recovery, and jobs that are overdue or have failed" {
	at a up -d --port 0 --replicas 1
	at a create ddb-canary --key id
	is recovery ok
	at a create one --key id
	mend recovery
	at a create two --key id
	at a create three --key id
	mend recovery
	at a archive push

	at a config set scrub 0
	follow scrub
	is scrub pending
	touch -d '9 days ago' a/started
	mend scrub
	rm -f a/archive-state/verify # the agent has checked the archive since
	mend verify
	mend drill
	sed -i 's/^exit 0/exit 1/' a/archive-state/drill
	mend drill
}

@test "doctor, config: their restart keeps the flags of the running start" {
	at a up -d --port 0 --replicas 1 --no-throttle --inflight 200
	cp a/last-flags flags
	mend metrics "s/0.0.0.0/$NET.1/"
	diff flags a/last-flags
	run -0 at a config set segment 8M
	assert_line --partial 'segment: waits for a restart; node-a still has the default'
	bash -ec "${lines[-1]#*to restart this host: }" 3>&-
	diff flags a/last-flags
	run -0 at a config set segment 8M
	refute_output --partial restart

	at a down
	at a up -d --port 0 --any-key --origin https://app.example.com
	run -0 at a config set segment 12M
	assert_output --partial 'waits for a restart'
	refute_output --partial 'ddb down'
}

# bats test_tags=long
@test "doctor: its commands bring three hosts to production, as seen from one of them" {
	own_clocks
	enrol a init >/dev/null
	follow zones >token
	(ulimit -n 2048 && enrol b join --token-file token)
	enrol c join --token-file token
	wait_for is zones ok
	mend files

	clock_set node-c +2s
	wait_for is clocks fail
	run -1 at a doctor
	assert_line --regexp "^fail +clocks +host c: the machine's clock is 2.0 s ahead"
	clock_set node-c 0
	wait_for is clocks ok

	at b config set metrics-listen "$NET.2:9470"
	run -1 at a doctor
	assert_line --regexp '^fail +metrics +host b: ' # until its restart

	# The hosts share a machine, so each needs its own address and its own key file.
	mend metrics "1s/0.0.0.0/$NET.1/; 2s/0.0.0.0/$NET.2/; 3s/0.0.0.0/$NET.3/"
	mend tls "1s/0.0.0.0/$NET.1/; 2s/0.0.0.0/$NET.2/; 3s/0.0.0.0/$NET.3/"
	mend encryption '2s/host.key/b.key/g; 3s/host.key/c.key/g'

	bucket_start
	follow archive "s|s3://BUCKET/ddb|${BUCKET_ARCHIVE[*]}|"
	wait_for is archive unknown # the bucket is on this machine
	mend kit
	wait_for at b doctor -q --skip boot,archive,space,sync # the last two are up to the machine
}
