#!/usr/bin/env bats
# ddb kit, and the bucket of ddb config.  9020-production-page.bats has both with a real S3 server.
load bash/helpers
load bash/homes
load bash/s3

setup() {
	temp_dir
	cd "$TEMP" || return
	choose_net
	fake_start
	unset "${!AWS_@}"
	export HOME=$TEMP AWS_EC2_METADATA_DISABLED=true
	SERVER=http://127.0.0.1:$(<"$FAKE/port")
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,archive}.log || true
	homes_down
	fake_stop
	s3_stop
	temp_remove
}

start() { # HOST [OPTION...]
	at "$1" up -d --port 0 --replicas 1 "${@:2}" >/dev/null
}

use_bucket() { # HOST KEY-ID
	AWS_ACCESS_KEY_ID=$2 AWS_SECRET_ACCESS_KEY=hidden at "$1" config set archive s3://test/ddb endpoint "$SERVER"
}

lose() { # HOST
	at "$1" archive flush
	at "$1" down
	rm -r "$1"
}

reads_as_app() { # HOST
	(
		eval "$(<app.env)"
		ddb get notes 1 --consistent --endpoint "http://127.0.0.1:$(<"$1/port")" | grep kept
	)
}

fill() { # HOST
	at "$1" create notes --key id
	at "$1" put notes '{"id":"1","text":"kept"}'
	at "$1" recovery notes on
	at "$1" key create app --read notes >app.env
}

@test "the kit alone recovers an encrypted cluster from its bucket, and so does the kit of its successor" {
	ddb encrypt new-key key
	enrol a init --encryption-key key
	use_bucket a BUCKETKEY
	at a kit save first.kit
	assert_equal "$(stat -c %a first.kit)" 600
	fill a
	at a create ddb-canary --key id
	backup=$(at a backup notes)
	at a kit check first.kit
	lose a
	rm key

	ddb encrypt new-key key
	enrol b init --encryption-key key
	run -1 at b archive recover
	assert_output --partial '`ddb kit load`'
	use_bucket b BUCKETKEY
	run ! at b archive recover
	assert_output --partial '`ddb kit load`'
	at b kit load first.kit
	at b kit load first.kit
	refute any_file_has -F -e "$(sed -n 's/^a.*-key \(.*\) .*/\1/p' first.kit)" -e '= hidden' b
	at b create ddb-canary --key id
	run -0 at b archive recover
	assert_line --regexp '^ddb-canary .* not needed'
	wait_for reads_as_app b
	at b kit save - >second.kit
	refute grep "$(grep -m 1 ^archive-key second.kit)" first.kit
	lose b

	start c
	sed 's/-key \(.*\)/-key  \U\1/; s/^/\t/; s/$/\r/' second.kit | at c kit load -
	at c archive recover
	wait_for reads_as_app c
	wait_for at c restore "$backup" --as earlier
}

@test "every host tells a stale kit from a current one" {
	enrol a init >token
	enrol b join --token-file token
	run -1 at a kit save kit
	assert_output --partial 'ddb config set archive'
	use_bucket a FIRST
	run -1 at b kit
	assert_output --partial 'no recovery kit was saved'
	at a kit save kit
	at b kit
	use_bucket b FIRST
	at b kit check kit
	use_bucket b SECOND
	run -1 at a kit check kit
	assert_output --partial 'has a different bucket-key-id'
	at b kit save kit
	run -0 at a archive key
	assert_output --partial 'ddb kit save'
	run -1 at b kit
	assert_output --partial 'is stale'
	at b kit save kit
	at a kit
	grep -rq 'the recovery kit, to kit' b/log b/audit*
}

@test "save: replaces no other file, writes no kit with a wrong key, and works on a stopped host" {
	start a
	use_bucket a FIRST
	cp "$DDB_ROOT/t/golden/kit-v1.txt" other.kit
	echo text >notes
	ln -s nowhere link
	at a kit save - | gzip >kit.gz
	at a kit save - | head -n -1 >cut.kit
	use_bucket a SECOND
	for file in other.kit notes link a kit.gz cut.kit; do
		run -2 at a kit save $file
		assert_output --partial 'choose another name'
	done
	cmp other.kit "$DDB_ROOT/t/golden/kit-v1.txt"
	run -1 at a kit check other.kit
	assert_output --partial 'of another cluster'
	run -9 at a kit save missing/kit
	run -1 at a kit
	at a down
	run -3 at a kit save kit
	at a kit check kit
	rm a/access.key
	run -2 at a kit save kit
	assert_output --partial 'access.key is missing'
}

archive_keys() { # KIT
	awk '$1 == "archive-key" { print $2 }' "$1"
}

current_key() { # HOST
	at "$1" archive key --count --json | jq -er 'select(.state == "current").key'
}

# Host a gets an encrypted archive in a directory, with one backup.
start_encrypted() {
	start a
	at a config set archive-heartbeat 1s archive "dir:$TEMP/repo"
	at a archive key
	fill a
	BACKUP=$(at a backup notes)
}

@test "save: keeps the keys of every kind that the replaced or merged kit has, and the kit is current" {
	start a
	use_bucket a FIRST
	at a kit save new.kit
	grep -v '^end' new.kit | sed 's/^access-key/# &/' >kit
	grep -E '^(archive-key|access-key|end)' "$DDB_ROOT/t/golden/kit-v1.txt" >>kit
	cp kit earlier.kit
	use_bucket a SECOND
	run -0 at a kit save kit
	assert_output --partial 'keeps 2 archive keys'
	assert_equal "$(archive_keys kit)" "$(archive_keys earlier.kit)"
	grep -x "#earlier-$(grep ^access-key earlier.kit)" kit
	grep -x "$(grep ^access-key new.kit)" kit
	grep -x '#earlier-bucket-key FIRST hidden' kit
	grep -x 'bucket-key-id SECOND' kit
	at a kit check kit
	at a kit

	cp kit once.kit
	at a kit save kit
	cmp kit once.kit
	at a kit save - --merge - <earlier.kit | cmp - kit
	run -0 at a kit save -
	assert_output --partial 'do not discard earlier kits'
	run -2 at a kit save kit --merge "$DDB_ROOT/t/golden/kit-v1.txt"
	assert_output --partial 'of another cluster'
	cmp kit once.kit
}

@test "a cluster that is restored from a snapshot gets its newer key back from its own kit, and no command loses that key" {
	local key settings
	start_encrypted
	key=$(current_key a)
	at a down
	cp -a a snapshot
	start a
	at a archive key
	at a put notes '{"id":"2"}'
	at a backup notes
	at a kit save kit
	at a down
	cp kit newest.kit
	rm -r a
	mv snapshot a
	start a
	wait_for eval 'at a status 2>&1 | grep take-over' # it has begun a new timeline
	wait_for eval 'at a archive key --count | grep missing'

	run -1 at a kit check kit
	assert_output --partial 'run `ddb kit load kit`'
	run -1 at a kit
	assert_output --partial 'ddb kit load FILE'
	run -2 at a archive key --add kit
	assert_output --partial '`ddb kit load kit`'
	run -1 at a kit save kit --drop-unused
	cmp kit newest.kit
	run -0 at a kit save -
	assert_output --partial 'keep all kits'
	at a kit save kit
	assert_equal "$(archive_keys kit | sort)" "$(archive_keys newest.kit | sort)"

	settings=$(at a config list)
	at a kit load newest.kit
	assert_equal "$(current_key a)" "$key"
	assert_equal "$(at a config list)" "$settings"
	assert [ ! -e a/settings.d/key-of-predecessor ]
	refute has_output -F missing at a archive key --count
	at a kit check kit
	wait_for at a restore "$BACKUP" --as earlier
	at a get earlier 1
}

@test "load: its own kit brings back archive.key and access.key that a host has lost" {
	local key
	start_encrypted
	at a archive key
	key=$(current_key a)
	at a kit save kit
	at a down
	rm a/archive.key a/access.key
	start a
	run -0 at a kit load kit
	assert_output --partial 'access.key was missing'
	assert_equal "$(current_key a)" "$key"
	at a kit check kit
	wait_for reads_as_app a
	wait_for at a restore "$BACKUP" --as earlier
}

@test "load: its own kit gives all hosts the missing keys, also from a host whose key file is out of date" {
	local key host
	enrol a init >token
	enrol b join --token-file token
	at a config set archive "dir:$TEMP/repo"
	at a archive key
	cp -p b/archive.key first.key
	at a archive key
	key=$(current_key a)
	at a kit save - | grep -v '^end' >kit
	grep -E '^(archive-key|end)' "$DDB_ROOT/t/golden/kit-v1.txt" >>kit
	cp -p first.key b/archive.key
	at b kit load kit
	for host in a b; do
		assert_equal "$(current_key $host)" "$key"
		assert_equal "$(sort $host/archive.key)" "$(archive_keys kit | sort)"
	done
}

@test "save --drop-unused: drops a key that neither the cluster nor its archive has, but not while the archive is away" {
	start_encrypted
	at a kit save own.kit
	grep -v '^end' own.kit >kit
	grep -E '^(archive-key|end)' "$DDB_ROOT/t/golden/kit-v1.txt" >>kit
	cp kit before.kit
	at a kit save kit --drop-unused
	cmp kit own.kit
	cp before.kit kit
	at a down
	mv repo away
	mkdir repo
	run -1 at a kit save kit --drop-unused
	assert_output --partial 'no kit was written'
	cmp kit before.kit
}

@test "load: a malformed kit, or one of another region changes nothing" {
	start a --region eu-west-1
	use_bucket a FIRST
	at a kit save kit
	start b
	while IFS='|' read -r edit reason; do
		run -2 at b kit load <(sed "$edit" kit)
		assert_output --partial "$reason"
		refute_output --partial hidden
	done <<-'END'
		d|not what `ddb kit save` writes
		s/^ddb-kit 1/ddb-kit 2/|a later version
		$d|cut off
		$p|after the end
		/^archive /d|`archive` is missing
		/^bucket-secret/d|`bucket-secret` is missing
		/^bucket-secret/p|line 9 repeats
		s/^bucket-secret //|line 8 begins with an unknown word
		s/hidden/hidden too/|line 8 has a malformed value
		/^access-key/s/ ./ /|64 hexadecimal digits
		s/^access-key 0/access-key 1/; t; s/^access-key ./access-key 0/|does not match the checksum
		/^access-key/s/ [^ ]*$//|does not match the checksum
		|--region eu-west-1 --account
	END
	assert [ ! -e b/settings.d/key-of-predecessor ]
	fake_does '403 InvalidAccessKeyId'
	run -5 at b kit load kit --force
	assert_output --partial 'ddb config set archive'
	fake_does ok
	at b kit load kit --force
}

# bats test_tags=long
@test "load: a cluster keeps its archive, so one that has moved is recovered; a new seal leaves no trouble" {
	mkdir old
	start a
	at a config set archive "dir:$TEMP/old"
	fill a
	at a kit save kit
	lose a
	mv old new
	start b
	at b config set archive "dir:$TEMP/new"
	at b kit load kit
	at b archive recover
	wait_for reads_as_app b
	at b key revoke app
	rm b/access.key
	at b key new-seal
	at b config set audit-all on
}

# bats test_tags=long
@test "root's profile, certificates and kit work for a user's home, and the kit has those certificates" {
	need_root
	chmod 755 "$TEMP"
	setpriv --reuid 54321 test -x "$TEMP" || skip "needs a second user who can reach $TEMP"
	install -Dt bin "$DDB_TEST_BIN"/*
	PATH=$TEMP/bin:$PATH
	install -d -o 54321 -g 54321 a b
	start a
	start b
	s3_start
	mkdir -m 700 .aws
	cp "$S3/ca.pem" .aws
	printf '%s\n' '[profile work]' "ca_bundle = $TEMP/.aws/ca.pem" "aws_access_key_id = $AWS_ACCESS_KEY_ID" \
		"aws_secret_access_key = $AWS_SECRET_ACCESS_KEY" >.aws/config
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	at a config set archive s3://test/ddb endpoint "https://127.0.0.1:$(<"$S3/port-tls")" profile work
	rm -r .aws
	fill a
	at a kit save kit
	assert_equal "$(stat -c '%u %a' kit)" '0 600'
	lose a
	at b kit load kit
	at b archive recover
	wait_for reads_as_app b
}

@test "bucket: the server and the key of a profile that the daemons lack become the cluster's" {
	AWS_ENDPOINT_URL_S3=http://127.0.0.1:1 enrol a init # so that no mistake leads to AWS
	printf '%s\n' '[profile work]' "endpoint_url = $SERVER" 'region = eu-north-1' 'aws_access_key_id = WORK' \
		'aws_secret_access_key = hidden' 's3 =' '  addressing_style = path' >config
	AWS_CONFIG_FILE=$TEMP/config at a config set archive s3://test/ddb profile work
	assert_equal "$(at a config get archive)" "s3://test/ddb endpoint $SERVER region eu-north-1 profile work path-style"
	run -0 at a archive probe
	assert_output --partial 'key WORK'
	run -0 at a kit save -
	assert_line "archive s3://test/ddb endpoint $SERVER region eu-north-1 path-style"
}

type_key() { # SECRET-AND-ITS-END
	rm -f screen
	{
		echo TYPED
		wait_for grep -qs 'Secret access key' screen
		printf %b "$1"
	} | script -qefc "ddb config set archive s3://test/ddb endpoint $SERVER --home a" screen
}

@test "bucket: a terminal is asked for the key, and does not show the secret" {
	need script
	start a
	run -2 type_key 'hid\003'
	run -2 type_key '\n'
	run -1 at a config get archive
	run -0 type_key 'hidden\n'
	refute_output --partial hidden
	run -0 at a kit save -
	assert_line 'bucket-key-id TYPED'
	assert_line 'bucket-secret hidden'
}
