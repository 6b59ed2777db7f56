#!/usr/bin/env bats
# All of ddb-archive's operations against the S3 servers that t/tools/s3-server-of starts.  If a server can be neither found nor
# installed, its test is skipped.  `make soak ONLY=s3` runs all other tests with a bucket over each of them, too.
# prepare: t/tools/conda minio-server minio && t/tools/conda garage garage && t/tools/conda seaweedfs weed
# bats file_tags=long
load bash/helpers
load bash/s3

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	ddb down
	s3_stop
	temp_remove
}

# A cluster whose archive is in the bucket; the host name names the bucket.
up_over() { # SERVER
	S3_SERVER=$1 s3_start
	export HOME=$TEMP DDB_HOME=$TEMP/home
	ddb up -d --port 0 >/dev/null
	ddb down
	echo "archive s3://test/mine endpoint http://localhost:$(<"$S3/port")" >>"$DDB_HOME/cluster"
	ddb up -d --port 0 >/dev/null
	ddb create things --key id:N
	seq 1000 | sed 's/.*/{"id":&,"v":1}/' | ddb load things
}

items() { # TABLE
	ddb scan "$1" | sort
}

quiet() { # COMMAND...: succeeds without a word
	run "$@"
	assert_success
	assert_output ''
}

server_answers() {
	ddb-archive probe || [ $? -ne 4 ]
}

archive_restore_export() {
	local before at
	ddb-archive push things
	before=$(items things)
	at=$(date +%s.%N)
	seq 500 | sed 's/.*/{"id":&,"v":2}/' | ddb load things
	ddb-archive snapshot things
	run -0 ddb-archive list things
	assert_output --partial things
	quiet ddb-archive verify things
	quiet ddb-scrub run --level reference
	ddb-archive restore things --as now
	assert_equal "$(items now)" "$(items things)"
	ddb-archive restore things --to-time "$at" --as past
	assert_equal "$(items past)" "$before"
	quiet ddb-archive drill things
	run -0 ddb-archive export things --bucket test --prefix out
	printf '{"TableName":"back","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"N"}],"BillingMode":"PAY_PER_REQUEST"}' >"$TEMP/in.json"
	ddb-archive import --bucket test --prefix out/ --table "$TEMP/in.json"
	assert_equal "$(items back)" "$(items things)"
	run -0 ddb-archive prune --keep-within 1s
	quiet ddb-archive verify things
}

refusals() {
	AWS_SECRET_ACCESS_KEY=wrong run -5 ddb-archive list
	AWS_ACCESS_KEY_ID=GK000000000000000000000002 run -5 ddb-archive push things
	run ! ddb-archive list --repo s3://nothing-here --endpoint "http://127.0.0.1:$(<"$S3/port")" --path-style
	assert_output --partial 'NoSuchBucket'
}

# Objects that the server acknowledged survive its restart, and the push waits for it.
server_dies() {
	head -c 2M /dev/urandom | base64 -w 10000 | awk '{ printf "{\"id\":%d,\"v\":\"%s\"}\n", 10000 + NR, $0 }' | ddb load things
	ddb-archive push things &
	kill -KILL "$(<"$S3/pid")"
	wait $!
	quiet ddb-archive verify things
	assert_equal "$(ddb-archive restore things --print | wc -l)" "$(ddb scan things | wc -l)"
}

rewrite() {
	ddb-archive key
	ddb-archive key --rewrite
	quiet ddb-archive verify things
	assert_equal "$(ddb-archive restore things --print | wc -l)" "$(ddb scan things | wc -l)"
}

@test "archive: in MinIO" {
	up_over minio
	run -0 ddb-archive probe
	archive_restore_export
	refusals
	server_dies
	rewrite
}

@test "archive: in SeaweedFS" {
	up_over seaweedfs
	# A probe gives the server 2 s, which one that has just started may need on a busy machine.
	wait_for server_answers
	run -0 ddb-archive probe --sse AES256
	refute_output --partial 'does not confirm'
	archive_restore_export
	refusals
	rewrite
	# It needs 20 s to come back.
	[ -z "${SOAK:-}" ] || server_dies
}

garage() {
	"$("$DDB_ROOT/t/tools/conda" garage garage)" -c "$S3/garage.toml" "$@" >/dev/null 2>&1
}

# Garage has no conditional PUT, so the agent and the commands share a lock file.
@test "archive: in Garage, for a cluster on one host" {
	up_over garage
	run -9 ddb-archive probe
	assert_output --partial 'can be overwritten: only writers with the same home'
	archive_restore_export
	refusals
	server_dies
	garage bucket set-quotas --max-objects 1 test
	ddb put things '{"id":0}'
	run -5 ddb-archive push things
	assert_output --partial 'quota is reached'
	garage bucket set-quotas --max-objects none test
	garage bucket deny --write test --key "$AWS_ACCESS_KEY_ID"
	run -5 ddb-archive push things
	assert_output --partial 'not allowed for this key'
	quiet ddb-archive verify things
	garage bucket allow --write test --key "$AWS_ACCESS_KEY_ID"
	ddb-archive push things
	quiet ddb-archive verify things
	# With a node on another host.
	ddb down
	sed -i '/^node .* c /s/addr [^ ]*/addr tcp:127.0.0.1:9/' "$DDB_HOME/cluster"
	run -9 ddb-archive key
	assert_output --partial 'the cluster has several hosts'
}
