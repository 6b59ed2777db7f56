#!/usr/bin/env bats
# Encryption on several hosts, and the cluster's switch.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/versions
load bash/homes

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4)

setup() {
	local host
	temp_dir
	cd "$TEMP" || return
	choose_net
	for host in "${!NUMBER[@]}"; do
		ddb encrypt new-key "$host.key" >/dev/null
	done
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,hostd,archive}.log "$TEMP/said" || true
	homes_down
	temp_remove
}

fails_with() { # HOST PATTERN
	! at "$1" status >said 2>&1 && grep -e "$2" said
}

has_plain() { # DIR...
	any_file_has -F -e marked-value -e aws_secret_access_key -e 'PRIVATE KEY' "$@"
}

three_hosts() {
	enrol a init >token
	enrol b join --token-file token
	enrol c join --token-file token
	at a create notes --key id
	at a put notes '{"id":"first","text":"marked-value"}'
}

# bats test_tags=long
@test "on: hosts get their keys in turn, the archive goes on, and the last one sets the switch" {
	three_hosts
	mkdir repo
	at a config set archive "dir:$TEMP/repo"
	at a recovery notes on

	run -0 at a encrypt on --key-file a.key
	assert_output --partial 'has run on these hosts, too: b, c'
	refute has_plain a
	has_plain b
	at a backup notes
	run -1 at b encrypt status
	assert_output --partial 'partial; host b does not encrypt'
	wait_for at a status

	at c down
	run -4 at c encrypt on --key-file c.key
	assert_output --partial 'is not running on this host'
	assert [ ! -e c/encryption ]
	run -0 at b encrypt on --key-file b.key
	assert_output --partial 'too: c (it does not respond)'
	assert_equal "$(at a config get encryption)" off
	at c up -d --port 0 --encryption-key c.key
	assert_equal "$(at a config get encryption)" on
	at c encrypt on
	refute has_plain a b c
	assert_equal "$(at b encrypt cat archive.key)" "$(at a encrypt cat archive.key)"
	assert_equal "$(at c encrypt cat archive.key | wc -l)" 1

	DDB_HOME=$TEMP/a ddb-archive key --rewrite
	wait_for at a encrypt status
	at a encrypt status --json | jq -e '.hosts | map(.host) == ["a", "b", "c"] and (map(.key) | unique | length) == 3'
	at c restore notes --backup --as restored
	assert_equal "$(at b get restored first | jq -r .text)" marked-value
	wait_for at b status
}

# bats test_tags=long
@test "on: hosts that share a key file do it at once, and its old key stays until the last has rotated" {
	local host old pids=()
	three_hosts
	for host in a b c; do
		at "$host" encrypt on --key-file a.key &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
	wait_for at b encrypt status
	assert_equal "$(at c encrypt cat archive.key | wc -l)" 1

	old=$(sed -n 's/^key //p' a/encryption)
	ddb encrypt new-key a.key
	run -0 at a encrypt rotate
	refute_output --partial 'may go'
	run -1 at a encrypt drop-key "$old" --yes
	assert_output --partial 'encrypts the new files of host b'
	at b encrypt rotate
	at c down
	run -4 at a encrypt drop-key "$old" --yes
	assert_output --partial 'node-c does not answer'
	at c up -d --port 0
	at c encrypt on
	wait_for at a encrypt drop-key "$old" --yes
}

# bats test_tags=long
@test "init, join: a cluster that demands encryption admits and starts only hosts with a key" {
	enrol a init --uses 2 --encryption-key a.key >token
	assert_equal "$(at a config get encryption)" on
	run -2 enrol b join --token-file token
	assert_output --partial 'the cluster demands encryption'
	at a token list --json | jq -e '.used == 0'
	enrol b join --token-file token --encryption-key b.key
	enrol c join --token-file token --encryption-key-command "cat $TEMP/c.key"
	at b create notes --key id
	at b put notes '{"id":"first","text":"marked-value"}'
	refute has_plain a b c
	wait_for at c encrypt status

	mv c/encryption saved
	wait_for fails_with a 'host c lacks a setting.*demands encryption'
	at c encrypt on --key-file c.key
	wait_for at a status

	# Nothing in this home shows that it had a key, but for the cluster's settings.
	at c down
	mkdir -p d/run
	cp c/cluster c/settings.cluster d
	run -2 at d up -d
	assert_output --partial 'the cluster demands encryption, but this host has no key'
	assert [ ! -e d/ddb.pid ]
}

# bats test_tags=long
@test "join: a host with a key raises a cluster that does not encrypt from level 7" {
	old_init a >token
	run -0 enrol b join --token-file token --encryption-key b.key
	assert_output --partial 'on these hosts, too: a'
	wait_for grep -qx 'format 10' b/cluster
	refute has_plain b
	enrol c join --token-file token
	run -1 at c encrypt status
	wait_for at c status
}

# bats test_tags=long
@test "a node does not start without a key if the cluster demands one" {
	at a up -d --port 0 --replicas 1
	at a down
	echo 'encryption = on' >a/settings.cluster
	DDB_HOME=$TEMP/a run -2 ddb-node --node a
	assert_output --partial 'the cluster demands encryption'
}

# bats test_tags=long
@test "rescue: the last host keeps its items, its scaling targets, and the key of its old backups" {
	local old
	enrol a init --encryption-key a.key >token
	enrol b join --token-file token --encryption-key b.key
	enrol c join --token-file token --encryption-key c.key
	mkdir repo
	at c config set archive "dir:$TEMP/repo"
	at c create notes --key id --provisioned 5:5
	at c limits notes --scale-writes 5:200:50
	at c put notes '{"id":"first","text":"marked-value"}'
	at c backup notes
	old=$(at c archive key --count | grep -oEm1 '[0-9a-f]{16}')
	at c archive key
	at c config set archive-wait 1s
	DDB_HOME=$TEMP/c wait_for applied
	at a down
	at b down
	at c down
	at c rescue --yes

	run -6 at c archive key --remove "$old"
	assert_output --partial 'has not adopted its old archive'
	at c up -d --port 0
	wait_for at c encrypt status
	run -1 at c archive key --remove "$old"
	assert_output --partial 'some objects are still encrypted with it'
	at c get notes first | grep marked-value
	at c limits notes --json | jq -se 'any(.kind == "write" and .max == 200 and .target == 50)'
	at c token create >token
	run -2 enrol d join --token-file token
	enrol d join --token-file token --encryption-key d.key
	refute has_plain c d repo
}
