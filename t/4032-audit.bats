#!/usr/bin/env bats
# The audit log: ddb-audit(5).
load bash/helpers
load bash/keys

logged() { # FILTER: of jq, for one line
	jq -se "any(.[]; $1)" "$DDB_HOME/log/audit.jsonl"
}

@test "audit: changes and refusals say who, and a flood of refusals is limited" {
	cluster_start
	cd "$TEMP"
	ddb create music --key k:S
	ddb key create app --read music --sh >app
	post PutItem '{"TableName":"music","Item":{"k":{"S":"private"}}}'
	as app post DeleteTable '{"TableName":"music"}'
	curl -sS -d '{}' -H $'X-Amz-Target: x"},{"kind":"change' "http://127.0.0.1:$DDB_PORT/?[1-400]" >/dev/null
	post DeleteTable '{"TableName":"music"}'
	wait_for logged ".operation == \"DeleteTable\" and .kind == \"change\" and .key == \"$AWS_ACCESS_KEY_ID\" and .source == \"127.0.0.1\""
	logged '.kind == "refusal" and .action == "dynamodb:DeleteTable" and (.caller | endswith(":user/app"))'
	logged '.source == "command" and .operation == "put" and .resources == ["user/app"] and .detail == "put policy default"'
	wait_for jq -se 'map(select(.caller == null) | .count // 1) | add == 400 and length < 400' "$DDB_HOME/log/audit.jsonl"
	jq -se 'map(.operation) == ["CreateTable", "put", "put", "DeleteTable"]' "$DDB_HOME/log/audit-changes.jsonl"
	refute grep -F -e PutItem -e "$AWS_SECRET_ACCESS_KEY" "$DDB_HOME/log/audit.jsonl"
	ddb events | grep -F "deleted: table music, by $AWS_ACCESS_KEY_ID (root)"
	ddb events --json | jq -se "any(.text == \"deleted: table music\" and .by == \"$AWS_ACCESS_KEY_ID (root)\")"
	ddb policy put app more --read orders
	ddb policy remove app default
	ddb role create reader --trust app
	jq -se 'map(.detail)[-3:] == ["put policy more", "removed policy default", "put the trust policy"]' "$DDB_HOME/log/audit-changes.jsonl"
}

@test "audit: items on request, without their contents; a log that cannot be written stops nothing" {
	local put='{"TableName":"music","Item":{"k":{"S":"private"}}}'
	cluster_start --audit-all
	ddb create music --key k:S
	post PutItem "$put"
	wait_for logged '.kind == "request" and .operation == "PutItem" and (.resources[0] | endswith(":table/music"))'
	refute grep private "$DDB_HOME/log/audit.jsonl"
	rm "$DDB_HOME/log/audit.jsonl"
	mkdir "$DDB_HOME/log/audit.jsonl"
	assert_equal "$(post PutItem "$put")" '{}'
	wait_for grep -r 'audit records are lost until this file' "$DDB_HOME/log"
	rmdir "$DDB_HOME/log/audit.jsonl"
	post PutItem "$put"
	wait_for logged '.kind == "gap" and .outcome == "lost" and .count == 1'
}

# bats test_tags=long
@test "audit: status fails while lines are lost, and has a note afterwards" {
	cluster_start --replicas 1
	mkdir "$DDB_HOME/log/audit.jsonl"
	ddb create music --key k:S
	wait_for sh -c 'ddb status | grep "^problem: router cannot write the audit log"'
	rmdir "$DDB_HOME/log/audit.jsonl"
	wait_for ddb status
	logged '.kind == "gap" and .count == 1'
	run -0 ddb status
	assert_output --partial 'router has lost 1 of its lines'
}

# bats test_tags=long
@test "audit: the file of changes is synced" {
	need strace
	cluster_start --replicas 1
	run -0 strace -y -e trace=fsync ddb policy mode log
	assert_line --regexp 'fsync.*/audit-changes.jsonl>\) += 0'
}

@test "audit: resets, modes and exports of keys are changes" {
	cluster_start --any-key --replicas 1
	ddb create music --key k:S
	ddb reset
	ddb reset --drop
	ddb policy mode log
	ddb key export >/dev/null
	wait_for logged '.kind == "change" and .detail == "dropped the tables" and (.resources[0] | endswith(":table/music"))'
	logged '.operation == "ddb_Testing.Reset" and .detail == "deleted all items"'
	logged '.detail == "set to log"'
	logged '.operation == "export" and .source == "command"'
}

@test "audit: a full file is rotated" {
	cluster_start
	truncate -s 16M "$DDB_HOME/log/audit.jsonl"
	echo older >"$DDB_HOME/log/audit.jsonl.1"
	ddb create music --key k:S
	wait_for test -e "$DDB_HOME/log/audit.jsonl.2"
	wait_for logged '.operation == "CreateTable"'
	assert_equal "$(stat -c %s "$DDB_HOME/log/audit.jsonl.1")" $((16 << 20))
}

# bats test_tags=long
@test "audit: while the log hangs, requests go on, lost lines are counted, and SIGTERM ends the router" {
	local name lock router
	cluster_start --audit-all
	ddb create music --key k:S
	wait_for logged '.operation == "CreateTable"'
	exec {lock}<"$DDB_HOME/log/audit.jsonl"
	flock "$lock" # the router's next append waits in the kernel, as on a disk that hangs
	name=$(printf 'n%.0s' {1..255})
	post Query "{\"TableName\":\"$name\",\"IndexName\":\"$name\"}" "http://127.0.0.1:$DDB_PORT/#[1-7000]" >/dev/null
	assert_equal "$(post PutItem '{"TableName":"music","Item":{"k":{"S":"1"}}}')" '{}'
	ddb metrics | grep -E '^ddb_router_audit_lost_total.* [1-9][0-9]*$'
	router=$(pid_of ddb-router)
	kill -TERM "$router"
	wait_for is_dead "$router"
	grep -r 'the last lines of the audit log may be lost' "$DDB_HOME/log"
	exec {lock}<&-
}

# bats test_tags=long
@test "audit: a crash of a router leaves a gap line and a note, and a clean stop neither" {
	expect_faults
	cluster_start --replicas 1
	kill -KILL "$(pid_of ddb-router)"
	wait_for logged '.kind == "gap" and .outcome == "crash"'
	wait_for ddb status
	run -0 ddb status
	assert_output --partial 'note: the audit log may lack the last lines before the start of router'
	cluster_stop
	cluster_start
	run -0 ddb status
	refute_output --partial 'audit log'
	cluster_stop
	jq -se 'map(select(.kind == "gap")) | length == 1' "$DDB_HOME/log/audit.jsonl"
}
