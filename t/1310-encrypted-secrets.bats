#!/usr/bin/env bats
# The secrets of a home that encrypts: none lies plain, all work across a change of the host key, and none is replaced when that key is missing.
load bash/helpers
load bash/homes

setup() {
	temp_dir
	cd "$TEMP" || return
	ddb encrypt new-key keys >/dev/null
}

teardown() {
	homes_down
	cluster_teardown
}

with_key() { # FILE COMMAND...
	AWS_ACCESS_KEY_ID=$(jq -r .access_key_id "$1") AWS_SECRET_ACCESS_KEY=$(jq -r .secret_access_key "$1") \
		env -u DDB_HOME ddb --endpoint "$(jq -r .endpoint "$1")" "${@:2}"
}

# Without what `ddb env` has set, so the key is read from the home.
by_home() { # COMMAND...
	env -i "${DEATHS_ENV[@]}" PATH="$PATH" DDB_HOME="$DDB_HOME" ddb "$@"
}

no_file_has() { # DIRECTORY TEXT...
	run -1 grep -rlaF -D skip -f <(printf '%s\n' "${@:2}") "$1"
}

# The old key leaves the file, so whatever still has it cannot be read after a restart.
rotate() { # HOME KEY-FILE
	ddb encrypt new-key "$2" >/dev/null
	ddb encrypt rotate --home "$1" 3>&-
	sed -i 2d "$2"
}

dumps_no_core() { # PID
	grep -Eq '^Max core file size +0 +0 ' "/proc/$1/limits" && grep -qx 00000000 "/proc/$1/coredump_filter"
}

# bats test_tags=long
@test "secrets: none lies plain after the switch, and all keys work after a rotation and a restart" {
	local secrets pid
	cluster_start --replicas 1
	ddb create music --key id
	ddb key create app --read music --json >app.json
	ddb key create --root --json >root
	secrets=("$AWS_SECRET_ACCESS_KEY" "$(jq -r .secret_access_key root)" "$(<"$DDB_HOME/access.key")")
	refute dumps_no_core "$(pid_of ddb-memds)"
	ddb encrypt on --key-file keys
	no_file_has "$DDB_HOME" "${secrets[@]}" "$(ddb encrypt cat archive.key)"
	for pid in "$(<"$DDB_HOME/ddb.pid")" $(pgrep -P "$(<"$DDB_HOME/ddb.pid")"); do
		wait_for dumps_no_core "$pid"
	done

	rotate "$DDB_HOME" keys
	with_key app.json scan music
	ddb key create --root --json >late
	ddb down
	ddb up -d --no-throttle --port "$DDB_PORT" >/dev/null 2>&1 3>&-
	wait_for with_key app.json scan music
	with_key root tables
	with_key late tables
	AWS_SHARED_CREDENTIALS_FILE=$DDB_HOME/credentials ddb --profile default --endpoint "http://127.0.0.1:$DDB_PORT" tables
	no_file_has "$DDB_HOME" "${secrets[@]}" "$(jq -r .secret_access_key late)"
}

@test "secrets: without the host key, commands and daemons name it, and no secret is made anew" {
	local before
	cluster_start --replicas 1 --encryption-key keys
	ddb key create app --read music >/dev/null
	before=$(cksum "$DDB_HOME"/{credentials,access.key})
	no_file_has "$DDB_HOME" "$AWS_SECRET_ACCESS_KEY" "$(ddb encrypt cat access.key)"
	mv keys away
	for command in tables env 'key list' 'key create app' 'key create --root' 'cert host b.example --out b'; do
		# shellcheck disable=SC2086
		run ! by_home $command
		assert_output --partial "the key file $TEMP/keys cannot be read"
	done
	AWS_SHARED_CREDENTIALS_FILE=$DDB_HOME/credentials run -5 ddb --profile default --endpoint "http://127.0.0.1:$DDB_PORT" tables
	assert_output --partial "the key file $TEMP/keys cannot be read"
	post ListTables '{}' | jq -e '.TableNames == []'
	run -3 ddb down
	assert_output --partial 'the last writes could not be archived'
	for program in 'ddb-router --listen 127.0.0.1:0' ddb-canary 'ddb-scrub run' 'ddb up --port 0'; do
		# shellcheck disable=SC2086
		run -2 timeout "$WAIT_SECONDS" $program 3>&-
		assert_output --partial "the key file $TEMP/keys cannot be read"
	done
	assert_equal "$(cksum "$DDB_HOME"/{credentials,access.key})" "$before"
}

# bats test_tags=long
@test "secrets: a plain file that was put there by hand works at once, and is encrypted later" {
	cluster_start --replicas 1 --encryption-key keys
	(
		umask 077
		ddb encrypt cat credentials >edited
	)
	printf '[more]\naws_access_key_id = AKIAMORE\naws_secret_access_key = one-more-secret\n' >>edited
	jq -n '{access_key_id: "AKIAMORE", secret_access_key: "one-more-secret", endpoint: "http://127.0.0.1:\(env.DDB_PORT)"}' >more.json
	mv edited "$DDB_HOME/credentials"
	wait_for with_key more.json tables
	ddb encrypt on
	no_file_has "$DDB_HOME" one-more-secret

	echo '[appended]' >>"$DDB_HOME/credentials"
	run -5 by_home tables
	assert_output --regexp 'text was appended to it; undo that with .truncate -s [0-9]+'
	with_key more.json tables
	truncate -s -11 "$DDB_HOME/credentials"
	by_home tables
}

# bats test_tags=long
@test "secrets: a router whose key command hangs serves with the keys that it has, and catches up" {
	local router
	cat >source <<-END
		#!/bin/sh
		[ "\$(cat /proc/\$1/comm)" != ddb-router ] || [ ! -p $TEMP/hang ] || timeout 60 cat $TEMP/hang
		cat $TEMP/keys
	END
	cluster_start --replicas 1 --encryption-key-command "sh $TEMP/source \$PPID"
	router=$(pid_of ddb-router)
	ddb create music --key id
	ddb key create app --read music --json >app.json
	mkfifo hang
	rotate "$DDB_HOME" keys
	wait_for grep -q 'has not ended yet.*keeping the old access keys' "$DDB_HOME/log/router.log"
	ddb scan music
	with_key app.json scan music
	mv hang released
	: <>released
	wait_for bash -c "ddb metrics | grep -q '^ddb_router_credentials_stale.* 0$'"
	ddb key create --root --json >root
	with_key root tables
	wait_for ddb status
	assert_equal "$(pid_of ddb-router)" "$router"
}

# bats test_tags=long
@test "secrets: each host encrypts what it gets with its own key, and admits others after a rotation" {
	local token host
	choose_net
	for host in a b c; do
		ddb encrypt new-key $host.keys >/dev/null
	done
	token=$(enrol a init --encryption-key a.keys)
	rotate a a.keys
	enrol b join "$token" --encryption-key b.keys
	enrol c join "$token" --encryption-key c.keys
	at a create music --key id
	at b key create app --read music --json >app.json
	rotate b b.keys
	at b cert --list | grep -q tls/host.pem
	at c down
	at c up -d --port 0
	at b down
	at b up -d --port 0
	jq ".endpoint = \"http://127.0.0.1:$(<c/port)\"" app.json >app-at-c
	wait_for with_key app-at-c scan music
	for host in a b c; do
		wait_for at $host status
		assert_equal "$(at $host encrypt cat access.key)" "$(at a encrypt cat access.key)"
		no_file_has $host 'PRIVATE KEY' aws_secret_access_key "$(at a encrypt cat access.key)" "$(at a encrypt cat archive.key)"
	done

	mv c.keys away
	for command in status 'node list' token metrics; do
		# shellcheck disable=SC2086
		run -2 at c $command
		assert_output --partial 'c.keys cannot be read'
		assert_equal "${#lines[@]}" 1
	done
	run at c down
	assert [ ! -s c/ddb.pid ]
	for program in ddb-memds ddb-autoadmin ddb-hostd; do
		run -2 timeout "$WAIT_SECONDS" $program --home c 3>&-
		assert_output --regexp 'host.pem is encrypted with the key .*c.keys cannot be read'
		assert_equal "${#lines[@]}" 1
	done
}

# bats test_tags=long
@test "secrets: cert --out gives plain files to a host that has another key, and says so" {
	cluster_start --replicas 1 --encryption-key keys
	ddb key create app --read music >/dev/null
	ddb cert host 127.0.0.1 2>/dev/null
	run -0 ddb cert host b.example --out b
	assert_output --partial 'are not encrypted until that host has a host key'
	no_file_has "$DDB_HOME" 'PRIVATE KEY'
	openssl verify -CAfile b/tls/ca.pem b/tls/host.pem
	ddb encrypt cat credentials | cmp - b/credentials
	ddb encrypt cat access.key | cmp - b/access.key
	mv keys away
	run -2 ddb cert --list
	assert_output --partial 'host.pem is encrypted with the key'
}

# bats test_tags=long
@test "secrets: a finding of the scrub tells its key only to one who has the host key" {
	local id
	daemon_options ddb-relay --horizon 24h
	regions_start us-east-1,eu-west-1 --replicas 1 --encryption-key keys
	ddb create notes --key id
	ddb replica notes add eu-west-1
	jq -nc --arg time "$(date -u +%FT%T.%6NZ)" '{table: "notes", key: {id: {S: "MARKED"}}, version: {$time, region: "us-east-1"}, item: {id: {S: "MARKED"}}}' |
		"$DDB_TEST_BIN/ddb-relay" push --json | jq -e '.applied == 1'
	run -1 ddb-scrub run --level regions --limit-rate 1G
	assert_line --partial 'table notes: region eu-west-1 lacks the item'
	refute_output --partial MARKED
	id=$(ddb-scrub findings --json | jq -r 'select(.key.id == "MARKED").id')
	no_file_has "$DDB_HOME" MARKED 4d41524b4544

	rotate "$DDB_HOME" keys
	run -1 ddb-scrub run --level regions --limit-rate 1G
	assert_equal "$(ddb-scrub findings --all --json | jq -r .id)" "$id"
	run -0 ddb-scrub explain "$id"
	assert_output --partial MARKED
	mv keys away
	run -2 ddb-scrub findings
	mv away keys
	truncate -s 80 "$DDB_HOME/scrub/state-regions"
	run -0 ddb-scrub run --level regions --limit-rate 1G --repair
	assert_output --partial 'is damaged, so the scrub verifies everything again'
	assert_no_output ddb-scrub findings
	no_file_has "$DDB_HOME" MARKED 4d41524b4544
}
