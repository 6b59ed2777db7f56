#!/usr/bin/env bats
# How relays reach each other: HTTPS, keys, failover, cut and delay.  Each failure has a message that names its cause.
load bash/helpers
load bash/peers

A=us-east-1 B=eu-west-1

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${STOPPED:-}" ] || kill -CONT "$STOPPED"
	extras_stop
	cluster_teardown
}

# What the relay of a region gets when it calls the other one.  The request is a global_edit that describes the table.
call_from() { # REGION PEER
	"$DDB_ROOT/build/rel/t/tools/say" "$(region_home "$1")" tool unix:run/relay.sock \
		"region_pass{to=\"$2\" requests=[region_request{name=\"notes\" type=1539 body=0000000000000000000000}]}"
}

reaches() { # REGION PEER
	local response
	response=$(call_from "$@") || return 2
	[[ $response == 'region_answer{result=0 '* ]]
}

# is_refused PATTERN: that is why the table cannot get a replica in B.
is_refused() {
	local answer
	answer=$(post_once UpdateTable "{\"TableName\":\"notes\",\"ReplicaUpdates\":[{\"Create\":{\"RegionName\":\"$B\"}}]}")
	echo "$answer"
	[[ $answer =~ $1 ]]
}

start() { # [OPTION...]
	regions_start $A,$B --replicas 1 "$@"
	ddb create notes --key id
}

has() { # REGION ID
	AWS_REGION=$1 has_output -F '"Item"' post_once GetItem "{\"TableName\":\"notes\",\"Key\":{\"id\":{\"S\":\"$2\"}}}" --fail
}

put() { # REGION ID
	AWS_REGION=$1 post PutItem "{\"TableName\":\"notes\",\"Item\":{\"id\":{\"S\":\"$2\"}}}" --fail
}

flows() { # FROM TO
	local id=$EPOCHREALTIME
	put "$1" "$id"
	wait_for has "$2" "$id"
}

certificate() { # NAME ADDRESS
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=$1" -addext "subjectAltName=IP:$2" \
		-keyout "$TEMP/$1.key" -out "$TEMP/$1.pem" 2>/dev/null
}

# https_start REGION CERTIFICATE: another router of that region, at HTTPS_URL.
https_start() {
	local port
	port=$(held_port)
	router_start "$1" --tls-listen "127.0.0.1:$port" --tls-cert "$TEMP/$2.pem" --tls-key "$TEMP/$2.key"
	HTTPS_URL=https://127.0.0.1:$port
}

# bats test_tags=long
@test "over HTTPS, writes flow both ways, requests are passed on, and a router with two ports drains" {
	start
	certificate ours 127.0.0.1
	https_start $B ours
	peer_set $A $B "$HTTPS_URL" cacert "$TEMP/ours.pem"
	https_start $A ours
	cp "$TEMP/ours.pem" "$(region_home $B)"
	peer_set $B $A "$HTTPS_URL" cacert ours.pem
	ddb replica notes add $B
	flows $A $B
	flows $B $A
	kill "$EXTRA_PID"
	wait "$EXTRA_PID"
}

# bats test_tags=long
@test "a certificate of another authority or for another host is refused" {
	start
	certificate ours 127.0.0.1
	certificate other 127.0.0.2
	https_start $B ours
	peer_set $A $B "$HTTPS_URL"
	is_refused "the certificate of region $B is not trusted \\($HTTPS_URL: .*self.signed"
	peer_set $A $B "$HTTPS_URL" cacert "$TEMP/other.pem"
	is_refused "the certificate of region $B is not trusted"
	https_start $B other
	peer_set $A $B "$HTTPS_URL" cacert "$TEMP/other.pem"
	is_refused "the certificate of region $B is not trusted .*127.0.0.1'"
	AWS_REGION=$B run -0 post_once ListTables '{}'
	assert_output --regexp "ServiceUnavailable.*Region $B is unreachable.*certificate"
}

# bats test_tags=long
@test "a key that the peer refuses is named, and the key of a profile is read when its file changes" {
	temp_dir
	export AWS_SHARED_CREDENTIALS_FILE=$TEMP/aws
	start
	printf '[eu]\naws_access_key_id = AKIAONLYTHERE\naws_secret_access_key = secret\n' >"$TEMP/key"
	credentials_set $B <"$TEMP/key"
	wait_for refute reaches $A $B
	is_refused "region $B refuses the access key $AWS_ACCESS_KEY_ID of region $A"
	peer_set $A $B "$(peer_urls $A $B)" profile eu
	is_refused "region $A has no access key for region $B \\(.*$TEMP/aws"
	cp "$TEMP/key" "$TEMP/aws"
	wait_for reaches $A $B
}

@test "a URL that is dead, or another region's, and a peer that does not know the caller, are told apart" {
	local url
	start
	url=$(peer_urls $A $B)
	peer_set $A $B "http://127.0.0.1:$(held_port)"
	is_refused "region $B is unreachable \\(.*Connection refused"
	peer_set $A $B "http://127.0.0.1:$DDB_PORT"
	is_refused "is not a router of region $B; correct the URL"
	peer_set $A $B "$url"
	peer_set $B far "http://127.0.0.1:$(held_port)"
	peer_set $B $A
	is_refused "region $A is not a peer of region $B; run .ddb region add $A URL. in $B"
}

# bats test_tags=long
@test "replication fails over from a router that dies, and from one that hangs" {
	local first second urls
	start
	router_start $B
	first=$EXTRA_PID urls=$ROUTER_URL
	router_start $B
	second=$EXTRA_PID urls+=,$ROUTER_URL,$(peer_urls $A $B)
	peer_set $A $B "${urls%%,*}" # or the relay would stay with the URL that it has
	ddb replica notes add $B
	peer_set $A $B "$urls"
	kill -KILL "$first"
	ddb --region $B put notes '{"id":"early"}'
	wait_for has $A early
	kill -STOP "$second"
	ddb --region $B put notes '{"id":"late"}'
	wait_for has $A late
}

denied() {
	[ "$(metric $A relay ddb_relay_denied_total)" -gt 0 ]
}

# bats test_tags=long
@test "cut in one file stops both directions, but not the requests of clients" {
	local url
	start
	ddb replica notes add $B
	url=$(peer_urls $A $B)
	peer_set $A $B "$url" cut
	wait_for denied
	refute reaches $A $B
	refute reaches $B $A
	put $A a
	put $B b
	wait_for eval "ddb status --json | jq -e '.cluster.links[0].error | test(\"has cut its link\")'"
	refute has $B a
	refute has $A b
	peer_set $A $B "$url"
	wait_for has $B a
	wait_for has $A b
}

# lag_ms FROM TO: until a write is seen there.
lag_ms() {
	local start
	start=$(now_ms)
	flows "$1" "$2" >/dev/null
	echo $(($(now_ms) - start))
}

call_ms() { # REGION PEER
	local start
	start=$(now_ms)
	reaches "$@" || return 1
	echo $(($(now_ms) - start))
}

# bats test_tags=long,figure
@test "delay in one file holds back both directions" {
	start
	ddb replica notes add $B
	peer_set $A $B "$(peer_urls $A $B)" delay 600ms
	assert [ "$(call_ms $A $B)" -ge 600 ]
	assert [ "$(lag_ms $A $B)" -ge 600 ]
	peer_set $B $A "$(peer_urls $B $A)" delay 600ms
	figure "a call with a delay of 600 ms in both files" 900 "$(call_ms $A $B)"
}

is_active() { # HOME
	[ "$(home_metric "$1" relay ddb_relay_active)" -eq 1 ]
}

# bats test_tags=long
@test "a standby takes the lease of a relay that hangs, and releases it when it drains" {
	expect_faults
	start
	ddb replica notes add $B
	# As on a second host: a home of its own, whose sockets lead to the same processes.
	mkdir -p "$TEMP/second/run"
	install -m 600 "$DDB_HOME"/{cluster,credentials} "$TEMP/second"
	ln -s "$DDB_HOME"/run/{autoadmin,memds,node-a}.sock "$TEMP/second/run"
	extra_start ddb-relay --home "$TEMP/second"
	wait_for test -S "$TEMP/second/run/relay.sock"
	is_active "$DDB_HOME"
	refute is_active "$TEMP/second"
	STOPPED=$(pid_of ddb-relay)
	kill -STOP "$STOPPED"
	flows $B $A
	is_active "$TEMP/second"
	kill -CONT "$STOPPED"
	wait_for refute is_active "$DDB_HOME"
	kill "$EXTRA_PID"
	wait "$EXTRA_PID"
	assert_file_not_exist "$TEMP/second/run/relay.sock"
	flows $B $A
	flows $A $B
}

# bats test_tags=long
@test "writes arrive although calls and answers are lost" {
	expect_faults
	DDB_FAULT=relay.peer.send:EIO:/7,relay.peer.answer:EIO:/5,relay.local.send:EIO:/11,relay.local.answer:EIO:/13 start
	wait_for eval "ddb replica notes add $B --no-wait || ddb --region $B desc notes"
	put $A 1
	wait_for has $B 1
	flows $B $A
	assert_equal "$(grep -c 'fault relay\.' "$DDB_HOME/log/relay.log")" 4
}

no_burst_left() {
	ddb --region $B limits notes --json | jq -se 'any(.[]; .kind == "write" and .burst == 0)'
}

is_throttled() {
	AWS_REGION=$B post_once PutItem '{"TableName":"notes","Item":{"id":{"S":"own"}}}' | grep -q ProvisionedThroughputExceeded
}

# bats test_tags=long
@test "replicated writes use the receiver's capacity and throttle its clients, but are never refused" {
	THROTTLE=1 regions_start $A,$B --replicas 1
	ddb create notes --key id --provisioned 100:2
	ddb replica notes add $B
	# A router that does not throttle, so that far more is written than the 600 units of the burst capacity.
	router_start $A --no-throttle
	for id in 1 2 3 4 5; do
		jq -nc --arg id $id '{TableName: "notes", Item: {id: {S: $id}, text: {S: ("x" * 390000)}}}' >"$TEMP/put"
		DDB_PORT=${ROUTER_URL##*:} post PutItem "@$TEMP/put" --fail
	done
	wait_for no_burst_left
	wait_for -t 20 is_throttled
	for id in 1 2 3 4 5; do
		wait_for has $B $id
	done
}
