#!/usr/bin/env bats
# bats file_tags=long
# What the jobs of the archive show on a terminal, and how long `ddb backup` waits.
load bash/helpers
load bash/bucket

setup() {
	bucket_start
	cluster_start --replicas 1
	bucket_use
	ddb create tab --key id
	seq -f '{"id":"%g"}' 1000 | ddb load tab
	ddb-archive snapshot tab
}

# The job has done a part when it comes to wait for the request.
shows_progress() { # REQUEST COMMAND [PATTERN]
	local pid
	bucket_set hold "$1"
	: >"$TEMP/screen"
	TERM=xterm script -qefc "$2" /dev/null </dev/null >"$TEMP/screen" 3>&- &
	pid=$!
	wait_for grep -E "${3:-[0-9.]+K of [0-9.]+K} \([0-9]+%\)" "$TEMP/screen"
	bucket_set hold
	wait "$pid"
}

@test "progress: backups and restores show bytes and total on a terminal, and nothing in a pipe" {
	local part
	part=$(bucket_repo list | grep -oE '/g/[0-9a-f]+/snap/[0-9a-f]+/00000000' | tail -n 1)
	shows_progress "^GET .*$part" 'ddb backup tab'
	shows_progress "^GET .*$part" 'ddb-archive backup tab'
	shows_progress "^GET .*$part" 'ddb restore tab --backup --as first'
	shows_progress "^GET .*$part" 'ddb-archive restore tab --as second'
	run -0 --separate-stderr ddb backup tab
	assert_empty "$stderr"
}

@test "progress: ddb backup waits for over a minute while the work before it goes on" {
	local lock backup end=$((SECONDS + 65))
	exec {lock}>"$DDB_HOME/run/push-tab.lock" # as if another process read the table's archive
	flock "$lock"
	ddb create other --key id
	ddb backup tab 3>&- &
	backup=$!
	bucket_set delay 100
	while ((SECONDS < end)); do
		ddb backup other
	done
	bucket_set delay
	flock -u "$lock"
	wait "$backup"
}

@test "progress: an export counts its items on a terminal" {
	seq -f '{"id":"%g"}' 10000 | ddb load tab
	TERM=xterm run -0 script -qefc 'ddb-archive export tab --bucket test --prefix out' /dev/null </dev/null
	assert_output --regexp '000 items, [0-9.]+K of [0-9.]+K'
}

@test "progress: ddb export, import and bulk show the totals of the server's jobs" {
	cluster_stop
	DDB_FAULT=job.done:delay=8s cluster_start # each job waits before it stores its result
	ddb recovery tab on
	shows_progress '' 'ddb export tab s3://test/out' '[1-9] of [1-9] partitions'
	shows_progress '' 'ddb import copy s3://test/out --key id --compression gzip'
	shows_progress '' 'ddb bulk copy s3://test/out --compression gzip' ' of [0-9.]+K'
	ddb export --list --json | jq -e 'has("Progress") | not'
}
