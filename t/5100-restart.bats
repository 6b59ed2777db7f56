#!/usr/bin/env bats
# How soon a cluster serves: a strong write and a strong read of it work, counted from the start of `ddb up`.
# Each is measured ROUNDS times.
load bash/helpers

ROUNDS=${ROUNDS:-3}
LEASE_MS=1000                                # ddb-node's default
SCHEMA='"KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"BillingMode":"PAY_PER_REQUEST"'

# The AWS_* of a former home would be refused by another one.
up() {
	unset "${!AWS_@}"
	ddb up -d --home "$DDB_HOME" --port "${DDB_PORT:-0}" >>"$TEMP/up.log" 2>&1 3>&-
}

works() { # VALUE
	ddb call PutItem "{\"TableName\":\"kept\",\"Item\":{\"pk\":{\"S\":\"k\"},\"v\":{\"N\":\"$1\"}}}" --timeout 10s >/dev/null &&
		[ "$(ddb call GetItem '{"TableName":"kept","Key":{"pk":{"S":"k"}},"ConsistentRead":true}' | jq -r .Item.v.N)" = "$1" ]
}

serves() { # VALUE
	until works "$1" 2>/dev/null; do
		[ $(($(now_ms) - began)) -lt $((WAIT_SECONDS * 1000)) ] || return 1
	done
}

create() {
	ddb call CreateTable "{\"TableName\":\"kept\",$SCHEMA}" >/dev/null
}

# measure WHAT LIMIT-MS COMMAND...: COMMAND takes the number of the round.
measure() {
	local what=$1 limit=$2 i took=()
	shift 2
	for ((i = 1; i <= ROUNDS; i++)); do
		"$@" "$i"
		took+=("$(($(now_ms) - began))")
	done
	figure "$what serves" "$limit" "${took[@]}"
}

fresh() {
	cluster_stop
	export DDB_HOME=$TEMP/fresh-$1
	unset DDB_PORT
	began=$(now_ms)
	up
	create
	serves "$1"
}

clean() {
	ddb down
	began=$(now_ms)
	up
	serves "$1"
}

killed() {
	# shellcheck disable=SC2046
	kill -9 "$(<"$DDB_HOME/ddb.pid")" $(pgrep -f -- "--home $DDB_HOME --ready-fd")
	wait_for nobody
	began=$(now_ms)
	up
	serves "$1"
}

# bats test_tags=figure,long
@test "restart: a fresh home serves, its first table included" {
	temp_dir
	measure "a fresh home" 1000 fresh
}

# bats test_tags=figure,long
@test "restart: after ddb down a cluster serves again" {
	expect_faults
	cluster_start
	create
	began=$(now_ms)
	serves 100
	measure "a clean restart" 1000 clean
}

# bats test_tags=figure
@test "restart: after kill -9 of everything a cluster serves again" {
	expect_faults
	cluster_start
	create
	began=$(now_ms)
	serves 100
	measure "a cluster killed with -9" $((LEASE_MS + 1000)) killed
}
