#!/usr/bin/env bats
# Hosts that differ in their settings, or miss a change.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/homes
load bash/s3

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4)

setup() {
	local host
	temp_dir
	cd "$TEMP" || return
	choose_net
	at a init --addr "$NET.1" --zone a --port 0 >token
	for host in b c; do
		at "$host" join --token-file token --addr "$NET.${NUMBER[$host]}" --zone "$host" --port 0
	done
	wait_for at a status
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,router,archive}.log "$TEMP/said" || true
	homes_down
	s3_stop
	temp_remove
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
	assert_output --partial 'would lose some keys'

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
	run -1 at c config unset archive
	assert_output --partial 'table notes has point-in-time recovery'
	assert_equal "$(at a config get archive)" "dir:$TEMP/repo"
	at c config unset archive --force
	fails_with a 'table notes has point-in-time recovery, but no host has an archive'
	at c config set archive "dir:$TEMP/repo"
	wait_for at a status
	at b recovery notes off
	at c config unset archive
	wait_for at a status
}

# bats test_tags=long
@test "a directory that one host does not share is named by the command, and fails the status" {
	mkdir repo own
	unshare -m mount --bind own repo 2>/dev/null || skip 'mount namespaces are for root'
	at c down
	DDB_HOME=$TEMP/c unshare -m sh -c 'mount --bind own repo && ddb up -d --port 0' 3>&-
	wait_for at c status
	run -3 at a config set archive "dir:$TEMP/repo"
	assert_output --regexp 'hosts (. and c|c and .) see different directories'
	wait_for fails_with b 'see different directories'

	at c down
	at c up -d --port 0
	wait_for fails_with b 'the archive has vanished or was replaced'
	rm c/archive-state/vanished-*
	wait_for at b status
}

# A later commit has a lower name.
has_later_commit() { # DIRECTORY OTHER
	local commits=("$1"/*/commit/*) others=("$2"/*/commit/*)
	[[ ${commits[0]##*/} < ${others[0]##*/} ]]
}

# bats test_tags=long
@test "a host notices that its archive was replaced by a longer one that began at the same time" {
	mkdir repo own
	unshare -m mount --bind own repo 2>/dev/null || skip 'mount namespaces are for root'
	# With this delay, all hosts draw their first heartbeat before any of them has stored one.
	local fault=heartbeat.drawn:delay=3s:1 host
	for host in a b; do
		at "$host" down
		DDB_FAULT=$fault at "$host" up -d --port 0
	done
	at c down
	DDB_FAULT=$fault DDB_HOME=$TEMP/c unshare -m sh -c 'mount --bind own repo && ddb up -d --port 0' 3>&-
	wait_for at c status
	run -3 at a config set archive "dir:$TEMP/repo"
	wait_for fails_with b 'see different directories'
	# The loss of the first commit is ignored, because it has no contents.  This is the third.
	wait_for compgen -G 'own/*/commit/fffffffffffffffc'

	at c down
	wait_for has_later_commit repo own
	at c up -d --port 0
	wait_for fails_with b 'the archive has vanished or was replaced'
}

# bats test_tags=long
@test "the keys of an encrypted archive go to all hosts, no host loses one, and a difference fails the status" {
	local host first
	mkdir repo
	DDB_HOME=$TEMP/a ddb-archive key
	first=$(<a/archive.key)
	run -0 at a config set archive "dir:$TEMP/repo"
	assert_output --partial 'keep a copy outside the cluster'
	DDB_HOME=$TEMP/b ddb-archive key
	at d join --token-file token --addr "$NET.4" --zone a --name d --port 0
	wait_for test -s d/archive.key
	for host in a c d; do
		cmp b/archive.key "$host/archive.key"
		assert_equal "$(stat -c %a "$host/archive.key") $(sed 1d "$host/archive.key")" "600 $first"
	done
	assert_equal "$(grep -rlaF "$first" a b c d repo | xargs)" "$(echo {a,b,c,d}/archive.key)"
	at c create notes --key id
	at c put notes '{"id":"1"}'
	at d restore "$(at c backup notes)" --as copy
	assert_equal "$(at a scan copy | jq -r .id)" 1
	assert_no_output search_with grep -rLa '^ddb sealed 1$' repo

	rm c/archive.key
	wait_for fails_with a 'differ in their archive.key.*ddb key adopt --archive'
	run -2 at c key adopt --archive
	echo nonsense >c/archive.key
	run -3 at a key adopt --archive
	assert_output --partial 'c/archive.key must have 64 hexadecimal digits a line'
	assert_equal "$(<c/archive.key)" nonsense
	# A slow editor has emptied the file, and writes to it only after the host has looked at it.
	{
		wait_for grep -q 'c/archive.key is empty; remove that file' c/log/router.log >&2
		printf '%064d\r\n' 7
	} >c/archive.key
	wait_for grep -q "$first" c/archive.key
	at c key adopt --archive
	assert_equal "$(cat {a,b,c,d}/archive.key | sort | uniq -c | awk '{ print $1 }' | xargs)" '4 4 4'

	sed -i '/^0*7$/d' {a,b,c,d}/archive.key
	at b key adopt --archive
	run -1 grep -x '0*7' {a,b,c,d}/archive.key
	wait_for at a status
}

# bats test_tags=long
@test "a host that was down has the changes when it serves; one with another access.key or a flag says so" {
	local old
	old=$(sed -n 's/^aws_access_key_id = //p' a/credentials)
	at c down
	run -0 at a key create --root
	assert_output --partial 'the host of node c is unreachable'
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
@test "the key of a bucket goes to hosts that have none, and one imports what another has exported" {
	s3_start
	at a config set archive "s3://test/shared endpoint http://127.0.0.1:$(<"$S3/port") path-style"
	unset "${!AWS_@}"
	at c create notes --key id
	at c backup notes
	DDB_HOME=$TEMP/b ddb-archive list | grep notes
	at a put notes '{"id":"1"}'
	at a recovery notes on
	at b export notes s3://test/out
	at c import copy s3://test/out --key id
	assert_equal "$(at a scan copy | jq -r .id)" 1
	assert_equal "$(at c export --list | grep -c COMPLETED) $(at b import --list | grep -c COMPLETED)" '1 1'
	run -0 find a b c -name 'manifest-*'
	assert_output ''
	wait_for at b status
}
