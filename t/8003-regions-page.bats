#!/usr/bin/env bats
# What ddb-tour(7) and ddb-regions(7) tell their readers to type, word for word, on hosts that are network namespaces.
load bash/helpers
load bash/hosts
load bash/tour

setup() {
	hosts_start a b
	mkdir -p "$TEMP"/{bin,a,b}
	# The hosts have no sshd, but all their files are here.
	cat >"$TEMP/bin/scp" <<-'END'
		#!/bin/bash -eu
		# scp -p FILE 10.77.0.N:PATH
		hosts=(- a b)
		to=${3%%:*}
		cp -p "$2" "$HOME/../${hosts[${to##*.}]}/${3#*:}"
	END
	chmod +x "$TEMP/bin/scp"
	unset "${!AWS_@}"
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "${TEMP:-/nowhere}"/?/.ddb/log/*.log || true
	for host in a b; do
		typed "$host" 'ddb down' >/dev/null 2>&1 || true
	done
	hosts_stop
	temp_remove
}

# In a shell on this host, in the user's directory.
typed() { # HOST COMMAND
	env -u DDB_HOME HOME="$TEMP/$1" PATH="$TEMP/bin:$PATH" \
		nsenter -n -t "$(<"$TEMP/pids/$1")" bash -c 'cd ~ && eval "$1"' bash "$2" 3>&- </dev/null
}

# A reader takes longer to type a line than a write takes to reach the other region.
typed_slowly() { # HOST COMMAND
	[[ $2 != *' get '* ]] || wait_for typed "$@"
	typed "$@"
}

follow() { # SECTION
	local line n=0
	while read -r line; do
		n=$((n + 1))
		echo "# $line"
		typed_slowly "${line%%\$ *}" "${line#*\$ }" || return 1
	done < <(page_examples ddb-regions.7.md "$1" | grep '^[ab]\$ ')
	[ "$n" -gt 0 ]
}

ids_at() { # HOST
	typed "$1" 'ddb scan notes --consistent' | jq -r .id | sort | xargs
}

@test "ddb-tour(7): the lines about global tables work" {
	local line lines
	mapfile -t lines < <(page_lines 'Global tables')
	assert_equal "${#lines[@]}" 5
	for line in "${lines[@]}"; do
		typed_slowly a "$line" >"$TEMP/out"
	done
	assert_equal "$(<"$TEMP/out")" '{"id":"1"}'
}

@test "regions: plain HTTP between them stays on loopback" {
	run -2 typed a 'ddb up -d --regions us-east-1,eu-west-1 --listen 10.77.0.1:8000'
	assert_output --partial 'give 0.0.0.0, not 10.77.0.1'
	typed a 'ddb up -d --regions us-east-1,eu-west-1 --replicas 1 --listen 0.0.0.0:8000'
	typed a 'ddb --region eu-west-1 region list --json' | jq -e '.reachable and .urls == ["http://127.0.0.1:8000"]'
	run -2 typed a 'ddb region add ap-south-1 http://10.77.0.2:8000'
	assert_output --partial 'use https://'
}

# bats test_tags=long
@test "ddb-regions(7): two sites replicate over HTTPS; one has an outage, is given up, returns, and loses its disks" {
	follow Certificates
	follow 'Start the clusters'
	run -0 follow 'Connect the regions'
	assert_output --partial 'does not know this one yet'
	assert_line --regexp '^eu-west-1 +https://10.77.0.2:8443 +yes'
	run -0 follow 'Add a replica'
	assert_output --partial 'from b'
	run -0 follow 'Watch the lag'
	assert_line --regexp '^ddb_replication_lag_seconds\{.*table="notes",from="eu-west-1"'
	follow 'Verify the replicas'
	follow 'A short outage'
	assert_equal "$(ids_at b)" '1 2 3'
	follow 'Give up a site'
	typed a 'ddb replica notes --json' | jq -se 'length <= 1'
	follow 'The site returns'
	assert_equal "$(grep -c '"text"' "$TEMP/b/notes-of-b")" 3
	assert_equal "$(ids_at b)" '1 2 3 4'
	follow 'All disks of a site are lost'
	assert_equal "$(ids_at b)" '1 2 3 4'
	wait_for typed a 'ddb status'
	wait_for typed b 'ddb status'
	wait_for typed a 'ddb-scrub --level regions'
	typed b "ddb put notes '{\"id\": \"5\"}'"
	wait_for typed a 'ddb get notes 5'
}
