#!/usr/bin/env bats
# The audit log: ddb-audit(5).
load helpers
load keys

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
	logged '.source == "command" and .operation == "put" and .resources == ["user/app"]'
	wait_for jq -se 'map(select(.caller == null) | .count // 1) | add == 400 and length < 400' "$DDB_HOME/log/audit.jsonl"
	jq -se 'map(.operation) == ["CreateTable", "put", "put", "DeleteTable"]' "$DDB_HOME/log/audit-changes.jsonl"
	refute grep -F -e PutItem -e "$AWS_SECRET_ACCESS_KEY" "$DDB_HOME/log/audit.jsonl"
	told() { ddb events | grep -F "deleted: table music, by $AWS_ACCESS_KEY_ID (root)"; }
	wait_for told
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
	wait_for grep -r 'lines of the audit log are lost' "$DDB_HOME/log"
	rmdir "$DDB_HOME/log/audit.jsonl"
	post PutItem "$put"
	wait_for logged '.kind == "gap" and .outcome == "lost" and .count == 1'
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
