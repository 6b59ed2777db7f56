#!/usr/bin/env bats
# Users, roles and keys get from the catalogue to every router, also when autoadmin fails.
load bash/helpers
load bash/access_feed

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { cluster_logs; tail -n 20 "$TEMP"/*.log; }
	[ -z "${STOPPED:-}" ] || kill -CONT "$STOPPED" 2>/dev/null || :
	[ -z "${OURS:-}" ] || kill -TERM "${OURS[@]}" 2>/dev/null || :
	cluster_teardown
}

begin() {
	cluster_start
	ddb create music --key id
	ROOT=$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY
}

# One more router, as on another host.  Sets OTHER to its port.
other_router() { # OPTION...
	OTHER=$(held_port)
	ddb-router --home "$DDB_HOME" --listen "127.0.0.1:$OTHER" --port-file "$TEMP/port" --number 2 "$@" 2>"$TEMP/router-$OTHER.log" 3>&- &
	OURS+=($!)
	wait_for grep -q 'serving at' "$TEMP/router-$OTHER.log"
}

lookups() {
	"$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" router unix:run/router.sock 'metrics{}' | awk '$1 == "ddb_router_lookups_total" { print $2 }'
}

has_looked_up() { # SINCE
	[ "$(lookups)" -gt "$1" ]
}

# bats test_tags=figure
@test "access: a new key, its revocation and a table's policy reach two routers, and no file has the secret" {
	local key before begun
	begin
	other_router
	key=$(new_key app --read music)
	wait_for gets OK "$key" "$OTHER"
	wait_for gets OK "$key"

	# The first router is idle, and has the table in its cache.
	before=$(lookups)
	DDB_PORT=$OTHER post PutResourcePolicy "$(jq -n --arg p "$(deny_reading app)" \
		'{ResourceArn: "arn:aws:dynamodb:us-east-1:000000000000:table/music", Policy: $p}')" | jq -e .RevisionId
	wait_for has_looked_up "$before"
	wait_for gets AccessDeniedException "$key"

	begun=$(now_ms)
	ddb key revoke "${key%%:*}"
	wait_for gets UnrecognizedClientException "$key" "$OTHER"
	wait_for gets UnrecognizedClientException "$key"
	figure 'from `ddb key revoke` to a refusal by both routers' 2000 $(($(now_ms) - begun))
	ddb events | grep -E " access .*$(id -un)@.* revoked key ${key%%:*} of user app"
	run -1 grep -rqF "${key#*:}" "$DDB_HOME"
}

# bats test_tags=long
@test "access: a router that is cut off keeps its keys for --access-stale, and a new one never calls them unknown" {
	local key
	expect_faults
	begin
	key=$(new_key app --read music)
	other_router --access-stale 3s
	wait_for gets OK "$key" "$OTHER"
	STOPPED=$(pid_of ddb-autoadmin)
	kill -STOP "$STOPPED"
	wait_for gets ServiceUnavailable "$key" "$OTHER"
	gets OK "$ROOT" "$OTHER"
	gets OK "$key"
	other_router
	gets ServiceUnavailable "$key" "$OTHER"
	gets OK "$ROOT" "$OTHER"
	kill -CONT "$STOPPED"
	wait_for gets OK "$key" "$OTHER"
}

# bats test_tags=long,figure
@test "access: keys outlast a restart, and a router follows the next autoadmin while the former one hangs" {
	local key kept begun
	expect_faults
	daemon_options ddb-autoadmin --lease 2s
	begin
	key=$(new_key app --read music)
	kept=$(new_key web --read music)
	cluster_stop
	cluster_start
	wait_for gets OK "$key"

	STOPPED=$(pid_of ddb-autoadmin)
	echo 'autoadmin unix:run/second.sock' >>"$DDB_HOME/cluster"
	ddb-autoadmin --home "$DDB_HOME" --listen unix:run/second.sock 2>"$TEMP/second.log" 3>&- &
	OURS+=($!)
	other_router
	kill -STOP "$STOPPED"
	wait_for grep -q 'catalogue read' "$TEMP/second.log"
	sed -i '/^autoadmin unix:run\/autoadmin.sock/d' "$DDB_HOME/cluster" # so that the command does not wait for that one
	begun=$(now_ms)
	ddb key revoke "${key%%:*}"
	wait_for gets UnrecognizedClientException "$key" "$OTHER"
	figure 'the same just after a failover' 2000 $(($(now_ms) - begun))
	gets OK "$kept" "$OTHER"
}

# bats test_tags=long
@test "access: a router without access.key refuses keys, says so in ddb status, and recovers when the file is back" {
	local key
	expect_faults
	begin
	key=$(new_key app --read music)
	mv "$DDB_HOME/access.key" "$TEMP"
	kill -KILL "$(pid_of ddb-router)"
	wait_for eval 'ddb status 2>&1 | grep "access.key is missing; copy it"'
	gets ServiceUnavailable "$key"
	gets OK "$ROOT"
	mv "$TEMP/access.key" "$DDB_HOME"
	wait_for gets OK "$key"
	wait_for ddb status
}

# bats test_tags=long
@test "access: a user's request for a cached table does not wait for memds" {
	local key
	expect_faults
	begin
	key=$(new_key app --read music)
	wait_for gets OK "$key"
	STOPPED=$(pid_of ddb-memds)
	kill -STOP "$STOPPED"
	ddb key create web --read music >/dev/null
	gets OK "$key"
}

# bats test_tags=long
@test "access: a cluster of an earlier version refuses keys until its upgrade is finished" {
	expect_faults
	temp_dir
	tar -C "$TEMP" -xJf "$DDB_ROOT/t/golden/home-v2.tar.xz"
	begin
	run ! ddb key create app --read music
	assert_output --partial 'ddb upgrade finish'
	run -0 ddb user list --json
	assert_output ''
	wait_for ddb upgrade finish
	wait_for gets OK "$(new_key app --read music)"
}

# bats test_tags=long
@test "access: status reports a router that may accept revoked keys" {
	expect_faults
	begin
	new_key app --read music
	cp "$DDB_HOME/credentials" "$TEMP"
	: >"$DDB_HOME/credentials"
	wait_for sh -c 'ddb status | grep "^problem: .*root keys that were deleted there still work"'
	cp "$TEMP/credentials" "$DDB_HOME"
	wait_for ddb status
	STOPPED=$(pid_of ddb-autoadmin)
	kill -STOP "$STOPPED"
	wait_for sh -c 'ddb status 2>&1 | grep "does not learn of revoked keys"'
	kill -CONT "$STOPPED"
	wait_for ddb status
}
