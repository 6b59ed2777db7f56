#!/usr/bin/env bats
# ddb encrypt, and the host key of ddb up, on one host.  8030-encrypt-hosts.bats has several.
load bash/helpers
load bash/versions

setup() {
	temp_dir
	cd "$TEMP" || return
	export DDB_HOME=$TEMP/home
	ddb encrypt new-key key >made
}

teardown() {
	[ -z "${PAUSED:-}" ] || kill -CONT "$PAUSED"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

id_of() { # KEY-FILE [LINE]
	printf id | openssl mac -digest sha256 -macopt "hexkey:$(sed -n "${2:-1}p" "$1")" hmac | cut -c 1-16 | tr A-F a-f
}

current() { # [HOME]
	sed -n 's/^key //p' "${1:-$DDB_HOME}/encryption"
}

state() { # JQ-FILTER
	{ ddb encrypt status --json 2>/dev/null || true; } | jq -e "$1" >/dev/null
}

# Names, times and contents.
snapshot() {
	find "$DDB_HOME" -printf '%p %T@ %m\n' | sort
	find "$DDB_HOME" -type f -exec cksum {} + | sort
}

fill() {
	ddb create notes --key id
	ddb put notes '{"id":"first","text":"marked-value"}'
}

has_item() {
	[ "$(ddb get notes first --consistent | jq -r .text)" = marked-value ]
}

has_plain() {
	any_file_has -F -e marked-value -e aws_secret_access_key "$DDB_HOME"
}

@test "new-key: makes a private file, and puts a later key first, also through a link" {
	assert_equal "$(stat -c %a key)" 600
	grep -F "key has the new key $(id_of key)" made
	grep 'Keep a copy' made
	cp key before
	chmod 640 key
	ln -s key link
	run -0 ddb encrypt new-key link
	assert_output --partial "the new key $(id_of key), and keeps 1 older one."
	assert [ -L link ]
	assert_equal "$(stat -c %a key)" 640
	assert_equal "$(sed 1d key)" "$(<before)"
	run -0 ddb encrypt new-key -
	assert_output --regexp '^[0-9a-f]{64}$'
	assert [ ! -e "$DDB_HOME" ]
}

@test "new-key: ignores slashes at the end of a new file's name" {
	run -0 ddb encrypt new-key second//
	assert_output --partial "second"
	assert_equal "$(stat -c '%F %a' second)" 'regular file 600'
}

@test "new-key: changes nothing that is no private key file, and loses no key to a second command" {
	local i pids=() made=0
	(umask 077 && echo 'root:x:0:0' >other)
	run -2 ddb encrypt new-key other
	assert_output --partial 'must give 1 to 100 keys'
	assert_equal "$(<other)" root:x:0:0
	install -m 644 key open
	run -2 ddb encrypt new-key open
	assert_output --partial 'others may read'
	run -2 ddb encrypt new-key .
	run -2 ddb encrypt new-key none/key
	mkdir home
	run -2 ddb encrypt new-key home/key
	assert_output --partial 'is inside the home'
	(umask 077 && printf '%064d\n' {1..100} >full)
	run -2 ddb encrypt new-key full
	assert_output --partial 'has 100 keys'
	assert_no_output search_with find . -name '*.new'

	for i in 1 2 3 4 5 6; do
		ddb encrypt new-key key >/dev/null 3>&- &
		pids[i]=$!
	done
	for i in "${pids[@]}"; do
		if wait "$i"; then made=$((made + 1)); else assert_equal $? 6; fi
	done
	assert_equal "$(wc -l <key)" $((made + 1))
}

@test "up: a source that gives no key is refused before a home is made" {
	run -2 ddb up --encryption-key none
	assert_output --partial '`ddb encrypt new-key FILE` creates one'
	run -2 ddb up --encryption-key key --encryption-key-command 'cat key'
	assert_output --partial 'not both'
	run -2 ddb up --encryption-key /dev/null
	assert_output --partial 'is not a regular file'
	run -2 ddb up --encryption-key-command 'exit 7'
	assert_output --partial 'ended with code 7'
	run -2 ddb up --encryption-key-command 'echo secret-text | rev'
	assert_output --partial 'must give 1 to 100 keys'
	refute_output --partial txet-terces
	run -2 ddb up --encryption-key-command $'true\ntrue'
	assert_output --partial 'one line'
	run -2 ddb up --encryption-key-command ' '
	run -2 ddb up --encryption-key-command 'cat key' # the daemons have another directory
	run -2 ddb init --addr 127.0.0.1 --zone a --encryption-key none
	run -2 ddb encrypt on --key-file key
	assert_output --partial 'no cluster here'
	run -2 ddb encrypt off
	assert_output --partial 'cannot be turned off'
	run -2 ddb encrypt drop-key old
	run -2 ddb encrypt rotate --key-file key
	assert [ ! -e "$DDB_HOME" ]
}

@test "up: a key file in a home is refused, also behind a link" {
	mkdir -p home/below other/{run,log}
	touch other/cluster
	cp -p key home/below/key
	cp -p key other/key
	ln -s home/below/key soft
	ln home/below/key hard
	for file in home/below/key soft hard other/key; do
		run -2 ddb up --encryption-key "$file"
		assert_output --partial 'every copy of that home would have the key'
	done
	assert_equal "$(ls home)" below
}

@test "up: a new home is encrypted, and a start without its key changes no byte" {
	expect_faults
	cluster_start --replicas 1 --encryption-key key
	grep "encrypted with the key $(id_of key)" up.log
	grep 'same file system' up.log
	assert_equal "$(ddb config get encryption)" on
	fill
	refute has_plain
	assert_equal "$(head -c 13 home/archive.key)" 'ddb encrypted'
	run -0 ddb encrypt cat archive.key
	assert_output --regexp '^[0-9a-f]{64}$'
	run -1 ddb encrypt cat none
	run -2 ddb config set encryption off
	run -2 ddb config unset encryption
	assert_output --partial 'cannot be turned off'
	ddb status --json | jq -e --arg id "$(id_of key)" '.encryption | .required and .hosts[0].key == $id'
	cluster_stop

	ddb encrypt new-key wrong
	mv key moved
	snapshot >before
	run -2 ddb up -d
	assert_equal "${#lines[@]}" 1
	assert_output --partial "is encrypted with the key $(id_of moved)"
	run -2 ddb up -d --encryption-key wrong
	assert_output --partial "$TEMP/wrong does not contain that key"
	cp -p wrong key
	run -2 ddb up
	run -2 ddb encrypt cat archive.key
	run -2 ddb encrypt status
	snapshot | diff before -

	rm home/encryption
	snapshot >before
	run -2 ddb up -d
	assert_output --partial 'encryption is missing; restore it with `ddb up --encryption-key FILE`'
	run -2 ddb up -d --encryption-key wrong
	assert_output --partial "node-a is encrypted with the key $(id_of moved)"
	snapshot | diff before -
	cluster_start --encryption-key moved
	has_item
}

@test "on, rotate: with --no-wait the secrets have the key when the command returns" {
	cluster_start --replicas 1
	run -0 ddb encrypt on --key-file key --no-wait
	assert_output --partial "New files are encrypted with the key $(id_of key)."
	refute grep -a aws_secret_access_key home/credentials
	ddb encrypt new-key key
	ddb encrypt rotate --no-wait
	(umask 077 && head -n 1 key >only-new)
	cp -p home/credentials copy
	DDB_ENCRYPTION_KEY=only-new ddb encrypt cat ./copy | grep aws_secret_access_key
}

# bats test_tags=long
@test "on, rotate, drop-key: a cluster that serves gets a key, and then another" {
	local old
	old=$(id_of key)
	cluster_start --replicas 1
	fill
	has_plain
	run -1 ddb encrypt status
	assert_output --partial 'encryption: off'
	ddb status --json | jq -e 'has("encryption") | not'
	run -0 ddb status
	refute_output --partial 'encryption:'
	run -2 ddb encrypt rotate
	assert_output --partial 'has no host key'

	run -0 ddb encrypt on --key-file key
	assert_output --partial 'ddb encrypt cat archive.key'
	refute has_plain
	wait_for ddb encrypt status
	ddb status | grep -E "^local +$old +yes"
	ddb encrypt cat archive.key >archive.before
	ddb encrypt on --key-file key
	run -1 ddb encrypt rotate
	assert_output --partial 'first run `ddb encrypt new-key'

	ddb encrypt new-key key
	state '.keys | map(.state) == ["new", "current"]'
	run -1 ddb encrypt drop-key "$old" --yes
	run -1 ddb encrypt drop-key "$(id_of key)" --yes
	run -0 ddb encrypt rotate
	assert_output --partial "The key $old may go"
	run -0 bash --norc -c 'source "$1"; COMP_WORDS=(ddb encrypt drop-key "") COMP_CWORD=3; _ddb; echo "${COMPREPLY[*]}"' - "$DDB_ROOT/contrib/completion/ddb"
	assert_output "$old"
	assert_equal "$(current)" "$(id_of key)"
	run -2 ddb encrypt drop-key "$old" </dev/null
	assert_output --partial 'give --yes'
	ddb encrypt drop-key "$old" --yes
	assert_equal "$(wc -l <key)" 1
	run -1 ddb encrypt drop-key "$old" --yes

	cluster_stop
	run -4 ddb encrypt status
	assert_output --regexp "local +$(id_of key) +yes +\?"
	run -4 ddb encrypt on
	assert_output --partial 'is not running'
	cluster_start
	has_item
	ddb encrypt cat archive.key | diff archive.before -
}

# bats test_tags=long
@test "on: the source changes only to one that has every key, and the status fails without it" {
	cluster_start --replicas 1 --encryption-key key
	fill
	ddb encrypt new-key other
	cp home/encryption before
	run -2 ddb encrypt on --key-file other
	assert_output --partial 'does not contain that key'
	diff before home/encryption

	mv key moved
	run -1 ddb status
	assert_output --partial 'this host would not start again'
	ddb encrypt on --key-file moved
	wait_for ddb status
	cp -p moved key
	mv other key
	run -0 ddb encrypt on --key-command "cat $TEMP/key $TEMP/moved"
	assert_output --partial "The key $(id_of moved) may go"
	run -2 ddb encrypt drop-key "$(id_of moved)" --yes
	assert_output --partial 'key number 2 of a key command'
	run -1 ddb encrypt rotate
	assert_output --partial 'have the key command print the new key first'
	: >moved
	cluster_stop
	cluster_start
	has_item
}

# bats test_tags=long
@test "on: if the daemons cannot get the key, the secrets stay readable and the cluster serves" {
	cluster_start --replicas 1
	fill
	ONLY_HERE=$TEMP/key run -3 ddb encrypt on --key-command 'cat "$ONLY_HERE"'
	assert_output --partial 'the nodes have not loaded the key'
	grep aws_secret_access_key home/credentials
	has_item
	assert_equal "$(ddb config get encryption)" off
	ddb encrypt on --key-file key
	refute has_plain
	wait_for ddb status
}

# bats test_tags=long
@test "up: the option encrypts a home that has served at level 1, and a start adopts a new first key" {
	old_cluster_file a b c
	cluster_start
	fill
	cluster_stop
	assert_equal "$(head -n 1 home/cluster)" 'format 1'
	cluster_start --encryption-key key
	assert_equal "$(ddb config get encryption)" on
	wait_for ddb encrypt status
	refute has_plain
	cluster_stop
	ddb encrypt new-key key
	cluster_start
	assert_equal "$(current)" "$(id_of key)"
	wait_for state '.state == "complete" and .keys[1].state == "unused"'
	has_item
}

# bats test_tags=long
@test "rotate: a node that is away keeps the old key, and is never taken for done" {
	local old
	old=$(id_of key)
	expect_faults
	cluster_start --encryption-key key
	fill
	PAUSED=$(pid_of ddb-node c)
	kill -STOP "$PAUSED"
	run -1 ddb encrypt rotate
	assert_output --partial 'is already in use, so there is no new host key'
	ddb encrypt new-key key
	run -3 ddb encrypt rotate --wait 1s
	assert_output --partial 'node-c does not answer'
	run -4 ddb encrypt status
	refute_output --partial 'may go'
	run ! ddb encrypt drop-key "$old" --yes
	sed 2d key >only-new
	chmod 600 only-new
	run -2 ddb encrypt on --key-file only-new
	kill -CONT "$PAUSED"
	PAUSED=
	run -0 ddb encrypt on
	assert_output --partial "The key $old may go"
}

# bats test_tags=long
@test "on: commands that run at once, or are killed, end in one state" {
	local delay pids=()
	cluster_start
	fill
	for delay in 0.01 0.02 0.05 0.1 0.3 0.6; do
		timeout -s KILL "$delay" ddb encrypt on --key-file key || true
		has_item
	done
	for _ in 1 2 3; do
		ddb encrypt on --key-file key 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
	refute has_plain
	assert_equal "$(ddb encrypt cat archive.key | wc -l)" 1
	wait_for ddb encrypt status
}

# bats test_tags=long
@test "rotate: a new node encrypts, and the directory of a removed one is a leftover" {
	local old part
	old=$(id_of key)
	expect_faults
	cluster_start --encryption-key key
	fill
	ddb node add d --zone zone-a
	ddb node drain a
	ddb node remove a
	grep -x "keys $old" home/node-d/identity
	ddb encrypt new-key key
	run -3 ddb encrypt rotate
	assert_output --partial "delete $DDB_HOME/node-a, whose node was removed"
	run -3 ddb encrypt status
	assert_output --regexp "The key $old is still needed by .* of the leftovers"
	run -1 ddb encrypt drop-key "$old" --yes
	for part in identity wal store; do # as if it had given up its incarnation
		mv "home/node-a/$part" "home/node-a/lost-1-$part"
	done
	run -1 ddb encrypt drop-key "$old" --yes
	rm home/node-a/lost-1-identity
	run -4 ddb encrypt drop-key "$old" --yes
	assert_output --partial 'their key is unknown'
	rm -r home/node-a
	ddb encrypt drop-key "$old" --yes
	refute has_plain
}

# bats test_tags=long
@test "the steps of a backup and a rotation cannot replace a good copy of a key by a bad one" {
	cluster_start --replicas 1 --encryption-key key
	mkdir safe
	(cd safe && ddb encrypt cat archive.key >archive.key)
	grep -xE '[0-9a-f]{64}' safe/archive.key
	mv key unmounted
	run -2 ddb encrypt new-key key
	assert_output --partial 'restore the file from your copy first'
	[ ! -e key ]
	ddb encrypt new-key - | install -m 600 /dev/stdin key
	run -2 ddb encrypt new-key key
	mv unmounted key
}

# bats test_tags=long
@test "on: a key command that makes up its keys, or has a relative path, is refused at once" {
	cluster_start --replicas 1
	run -2 ddb encrypt on --key-command "$(command -v ddb) encrypt new-key -"
	assert_output --partial 'prints a different key each time'
	run -2 ddb encrypt on --key-command keys/print
	assert_output --partial 'its path must be absolute'
	[ ! -e home/encryption ]
}

# bats test_tags=long
@test "status: is not complete while the home has an earlier plain archive, or the archive lacks its key" {
	cluster_start --replicas 1
	fill
	ddb backup notes
	mkdir repo
	ddb config set archive "dir:$TEMP/repo"
	ddb encrypt on --key-file key
	ddb-archive key --rewrite
	wait_for state '.state == "incomplete" and (.reason | contains("/archive is an earlier archive"))'
	rm -r home/archive
	wait_for state '.state == "complete"'

	ddb backup notes
	mv home/archive.key old.key
	wait_for state '.state == "incomplete" and (.reason | contains("archive.key is missing"))'
	ddb-archive key
	wait_for state '.state == "incomplete" and (.reason | contains("ddb-archive key --add"))'
	DDB_ENCRYPTION_KEY=key ddb-archive key --add old.key
	wait_for state '.state == "complete"'
}

# bats test_tags=long
@test "a node whose directory is a link to another disk finds its keys" {
	cluster_start --encryption-key key
	fill
	ddb down
	mv home/node-a disk
	ln -s "$TEMP/disk" home/node-a
	ddb-node --rows home/node-a/store | grep marked-value
	cluster_start
	has_item
}

# The second block of 4 KB begins with the first record of a segment.
alter_log() { # SEGMENT
	python3 - "$1" <<-'END'
		import struct, sys, zlib
		with open(sys.argv[1], 'r+b') as f:
		    raw = bytearray(f.read(1 << 20))
		    chain, at, first = struct.unpack_from('<I', raw, 64)[0], 4096, True
		    while raw[at:at + 4] == b'wlR1':
		        n = struct.unpack_from('<I', raw, at + 8)[0]
		        if first:
		            raw[at + 72] ^= 1
		            struct.pack_into('<I', raw, at + 12, zlib.crc32(raw[at + 72:at + 72 + n]))
		        chain = zlib.crc32(raw[at:at + 64], chain)
		        struct.pack_into('<I', raw, at + 64, chain)
		        struct.pack_into('<I', raw, at + 68, zlib.crc32(raw[at:at + 68]))
		        at, first = at + 72 + (n + 7) // 8 * 8, False
		    f.seek(0)
		    f.write(raw)
	END
}

# bats test_tags=long
@test "a file that does not decrypt stops its node, which the advice of ddb-encryption(7) brings back" {
	expect_faults
	cluster_start --encryption-key key
	fill
	ddb down
	alter_log "$(find home/node-a/wal -name '*.seg' | sort | head -1)"
	run -9 ddb-node --node a
	assert_output --partial 'ddb-encryption(7)'
	refute compgen -G 'home/node-a/lost-*'
	mv home/node-a altered
	cluster_start
	wait_for ddb status
	has_item
}

# bats test_tags=long
@test "a secret under a key that is gone is named, and a cluster whose key is lost can be copied and stopped" {
	cluster_start --replicas 1 --encryption-key key
	fill
	cp -p home/archive.key old-secret
	ddb encrypt new-key key
	script -qec 'ddb encrypt rotate' /dev/null </dev/null >terminal
	grep -aE 'rewriting .*: .* of .* \([0-9]+%\)' terminal
	ddb encrypt drop-key "$(id_of key 2)" --yes
	mv key moved
	DDB_HOME=$TEMP/none ddb dump notes --endpoint "http://127.0.0.1:$DDB_PORT" | grep marked-value
	run -3 ddb down # nothing can be archived without the key
	mv moved key
	cp -p old-secret home/archive.key
	run -2 ddb up -d
	assert_output --partial "$DDB_HOME/archive.key is encrypted with the key"
}

# bats test_tags=long
@test "deploy: the supervisor hands over, although the key file of its command line has moved" {
	expect_faults
	cluster_start --encryption-key key
	fill
	mv key moved
	ddb encrypt on --key-file moved
	mkdir next
	cp "$DDB_TEST_BIN"/ddb* next
	ddb deploy --watch 0 "$TEMP/next"
	assert_equal "$(readlink "/proc/$(<home/ddb.pid)/exe")" "$TEMP/next/ddb-up"
	has_item
	wait_for ddb encrypt status
}

# bats test_tags=long
@test "autoadmin refuses settings that drop the switch" {
	local change
	cluster_start --replicas 1 --encryption-key key
	# The stamp that is replaced, no event, and the next version of the document, without any setting.
	change=$(python3 -c 'import struct, sys
version, stamp = struct.unpack("<QQ", sys.stdin.buffer.read(16))
print(struct.pack("<QBQQ", stamp, 0, version + 1, 1).hex())' <home/settings.d/document)
	run -0 "$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool unix:run/autoadmin.sock "admin{verb=\"settings-change\" body=$change}"
	assert_output --partial 'encryption cannot be turned off'
	assert_equal "$(ddb config get encryption)" on
}

# bats test_tags=long
@test "regions: all of a home share the keys, also one that is stopped or added later" {
	local old
	old=$(id_of key)
	expect_faults
	regions_start us-east-1,eu-west-1 --replicas 1
	ddb --region eu-west-1 create notes --key id
	ddb --region eu-west-1 put notes '{"id":"first","text":"marked-value"}'
	ddb --region eu-west-1 backup notes
	ddb encrypt on --key-file key
	assert_equal "$(ddb --region eu-west-1 config get encryption)" on
	ddb-archive key --rewrite
	wait_for state ".reason | contains(\"--rewrite --home $DDB_HOME/regions/eu-west-1\")"
	ddb-archive key --rewrite --home home/regions/eu-west-1
	refute has_plain

	ddb down --region eu-west-1
	ddb encrypt new-key key
	run -3 ddb encrypt rotate
	assert_output --partial 'region eu-west-1 is not running'
	run ! ddb encrypt drop-key "$old" --yes
	ddb up --region eu-west-1
	ddb encrypt on
	assert_equal "$(current home/regions/eu-west-1)" "$(id_of key)"
	ddb encrypt drop-key "$old" --yes

	cluster_stop
	regions_start us-east-1,eu-west-1,ap-south-1
	wait_for state '.state == "complete" and (.hosts | map(.host)) == ["us-east-1", "ap-south-1", "eu-west-1"]'
	assert_equal "$(ddb --region eu-west-1 get notes first | jq -r .text)" marked-value
}

# bats test_tags=long
@test "up: the option encrypts all regions of a home that has served" {
	regions_start us-east-1,eu-west-1 --replicas 1
	fill
	cluster_stop
	cluster_start --encryption-key key
	wait_for ddb encrypt status
	refute has_plain
}

# bats test_tags=long
@test "up: a home in memory is encrypted, and stays so after a reset" {
	ddb up -d --in-memory --any-key --port 0 --encryption-key key >up.log 3>&-
	DDB_HOME=$(awk '$1 == "home" { print $2 }' up.log)
	fill
	ddb reset
	ddb put notes '{"id":"first","text":"marked-value"}'
	refute has_plain
	wait_for ddb encrypt status
}

# bats test_tags=long
@test "a key file in a Secret of Kubernetes is followed to its next version" {
	mkdir -p keys/..1 keys/..2
	mv key keys/..1/host.key
	ln -s ..1 keys/..data
	ln -s ..data/host.key keys/host.key
	cluster_start --replicas 1 --encryption-key keys/host.key
	cp -p keys/host.key keys/..2
	ddb encrypt new-key keys/..2/host.key
	ln -sfn ..2 keys/..data
	rm -r keys/..1
	ddb encrypt rotate
	assert_equal "$(current)" "$(id_of keys/host.key)"
}

# bats test_tags=long
@test "ddb-encryption(7): every command works, and the old backup is encrypted at the end" {
	local line n=0
	cluster_start
	fill
	ddb backup notes
	mkdir etc safe
	while read -r line; do
		n=$((n + 1))
		echo "# $line"
		bash -ec "$line" </dev/null 3>&-
	done < <(for heading in 'Turning encryption on' 'Rotating the key'; do page_examples ddb-encryption.7.md "$heading"; done |
		sed -n "s|/etc/ddb|$TEMP/etc|g; s|/mnt/safe|$TEMP/safe|g; s/^\\$ //p")
	assert_equal "$n" 8
	state '.archive | length == 1 and .[0].current and .[0].bytes > 0'
	refute has_plain
}
