#!/usr/bin/env bats
# Hosts that differ in their settings, or miss a change.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/s3

setup() {
	local host n=1
	temp_dir
	cd "$TEMP" || return
	NET=127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1))
	at a init --addr "$NET.1" --zone a --port 0 >token
	for host in b c; do
		at "$host" join --token-file token --addr "$NET.$((++n))" --zone "$host" --port 0
	done
	wait_for at a status
}

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,router,archive}.log "$TEMP/said" || true
	for host in a b c; do
		[ ! -s "$TEMP/$host/ddb.pid" ] || at "$host" down >/dev/null 2>&1 || true
	done
	s3_stop
	temp_remove
}

at() { # HOST ARG...
	DDB_HOME=$TEMP/$1 ddb "${@:2}" 3>&-
}

fails_with() { # HOST PATTERN
	! at "$1" status >said 2>&1 && grep -e "$2" said
}

# bats test_tags=long
@test "hosts that differ in archive, peers or root keys fail the status, and its commands mend that" {
	mkdir repo
	printf '%s\n' "archive dir:$TEMP/repo" 'peer eu-west-1 http://127.0.0.1:1' >>a/cluster
	printf '[more]\naws_access_key_id = MORE\naws_secret_access_key = secret\n' >>b/credentials
	wait_for fails_with c 'differ in their archive; .ddb config set archive'
	wait_for fails_with c 'differ in their peers; .ddb region add'
	wait_for fails_with c 'differ in their root keys; .ddb key adopt'
	at b metrics | grep 'ddb_autoadmin_troubles.*kind="settings"} 3'
	run -1 at c key create --root
	assert_output --partial 'some would be lost'

	at b key adopt
	grep MORE c/credentials
	at c config set archive "dir:$TEMP/repo"
	at a region cut eu-west-1
	grep -x 'peer eu-west-1 http://127.0.0.1:1 cut' b/cluster
	at b region remove eu-west-1
	run -1 grep ^peer a/cluster b/cluster c/cluster
	wait_for at c status

	at a create notes --key id
	at b recovery notes on
	at c config unset archive
	wait_for fails_with a 'table notes has point-in-time recovery, but no host has an archive'
	at c config set archive "dir:$TEMP/repo"
	wait_for at a status
}

# bats test_tags=long
@test "a host that was down has the changes when it serves; one with another access.key or a flag says so" {
	local old
	old=$(sed -n 's/^aws_access_key_id = //p' a/credentials)
	at c down
	run -0 at a key create --root
	assert_output --partial 'the host of node c is away'
	at b key revoke "$old"
	at b config set scrub 2d
	at b config set audit-all off
	at c up -d --port 0 --scrub 3d --audit-all
	run -1 grep "$old" c/credentials
	wait_for fails_with a 'scrub = 3d, but the cluster.s is 2d'
	fails_with a 'audit-all = on, but the cluster.s is off'
	at a config set scrub 3d audit-all on
	wait_for at a status

	mv c/access.key right
	(umask 077 && printf '%064d\n' 7 >c/access.key)
	wait_for fails_with b 'host c lacks a setting.*another access.key'
	at c tables
	mv right c/access.key
	wait_for at b status
}

# bats test_tags=long
@test "the key of a bucket goes to hosts that have none" {
	s3_start
	at a config set archive "s3://test/shared endpoint http://127.0.0.1:$(<"$S3/port") path-style"
	unset "${!AWS_@}"
	at c create notes --key id
	at c backup notes
	DDB_HOME=$TEMP/b ddb-archive list | grep notes
	wait_for at b status
}
