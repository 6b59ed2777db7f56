#!/usr/bin/env bats
# A cluster whose file alone names a bucket of a real S3 server: Ceph's, with versioning, and with session tokens that last for seconds.
# bats file_tags=long
load bash/helpers
load bash/s3

# admin SERVICE METHOD PATH [BODY]: a request with the key of the bucket's owner.
admin() (
	s3_env
	curl -sSf -X "$2" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" --aws-sigv4 "aws:amz:us-east-1:$1" --data-binary "${4:-}" \
		-H "x-amz-content-sha256: $(printf %s "${4:-}" | sha256sum | cut -c-64)" "http://127.0.0.1:$(<"$S3/port")/$3"
)

# What a credential_process prints: a session of six seconds.
session() {
	admin sts POST '' 'Action=AssumeRole&RoleArn=arn%3Aaws%3Aiam%3A%3A%3Arole%2Fbackups&RoleSessionName=ddb&DurationSeconds=6' |
		jq -R '. as $xml | [("AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration") |
			{(.): (. as $name | $xml | capture("<\($name)>(?<v>[^<]*)").v)}] | add + {Version: 1}'
}

setup_file() {
	S3_SERVER=ceph S3_STS=true s3_start
	radosgw-admin -c "$S3/ceph.conf" role create --role-name backups --assume-role-policy-doc '{"Version":"2012-10-17","Statement":
		[{"Effect":"Allow","Principal":{"AWS":["arn:aws:iam:::user/test"]},"Action":["sts:AssumeRole"]}]}' >/dev/null
	radosgw-admin -c "$S3/ceph.conf" role-policy put --role-name backups --policy-name all --policy-doc '{"Version":"2012-10-17","Statement":
		[{"Effect":"Allow","Action":["s3:*"],"Resource":"arn:aws:s3:::*"}]}' >/dev/null
	admin s3 PUT 'test?versioning=' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
	admin s3 PUT my.exports
	export HOME=$TEMP
	mkdir "$HOME/.aws"
	{ declare -f s3_env admin session && echo session; } >"$HOME/session"
	printf '[profile backups]\ncredential_process = bash %s\n' "$HOME/session" >"$HOME/.aws/config"
}

teardown_file() {
	s3_stop
	temp_remove
}

setup() {
	own_cluster
	ddb down
	PREFIX=test$BATS_TEST_NUMBER
	echo "archive s3://test/$PREFIX endpoint https://localhost:$(<"$S3/port-tls") cacert $S3/ca.pem profile backups" >>"$DDB_HOME/cluster"
	ddb up -d --port "$DDB_PORT" >/dev/null 3>&-
	ddb create things --key id:N
	seq 100 | sed 's/.*/{"id":&}/' | ddb load things
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

is_completed() { # Export|Import ARN
	post "Describe$1" "{\"$1Arn\":\"$2\"}" | jq -e ".[].$1Status == \"COMPLETED\""
}

@test "real S3: the API exports to a bucket with a dot over TLS, and imports from there" {
	local arn
	ddb recovery things on
	arn=$(post ExportTableToPointInTime '{"TableArn":"arn:aws:dynamodb:us-east-1:000000000000:table/things","S3Bucket":"my.exports",
		"S3Prefix":"a//b"}' | jq -r .ExportDescription.ExportArn)
	wait_for is_completed Export "$arn"
	run -0 admin s3 GET my.exports
	assert_output --partial "<Key>a//b/AWSDynamoDB/${arn##*/}/manifest-summary.md5</Key>"
	arn=$(post ImportTable '{"S3BucketSource":{"S3Bucket":"my.exports"},"InputFormat":"DYNAMODB_JSON","TableCreationParameters":{
		"TableName":"back","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],"BillingMode":"PAY_PER_REQUEST",
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"N"}]}}' | jq -r .ImportTableDescription.ImportArn)
	wait_for is_completed Import "$arn"
	assert_equal "$(ddb scan back | sort)" "$(ddb scan things | sort)"
	assert_file_not_exists "$DDB_HOME/buckets"
}

is_refused() { # SESSION
	local id secret token
	read -r id secret token < <(jq -r '"\(.AccessKeyId) \(.SecretAccessKey) \(.SessionToken)"' <<<"$1")
	AWS_ACCESS_KEY_ID=$id AWS_SECRET_ACCESS_KEY=$secret AWS_SESSION_TOKEN=$token \
		"$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$(<"$S3/port")" s3://test list none 2>&1 | grep 403
}

is_archived() { # ID
	ddb-archive restore things --offline --print 2>/dev/null | grep "\"$1\""
}

follower() {
	pgrep -f -- "ddb-archive push .*--home $DDB_HOME( |\$)"
}

@test "real S3: the same process goes on archiving when its token has expired" {
	local before newer
	wait_for follower
	wait_for is_archived 100
	before=$(follower)
	newer=$(session)
	wait_for is_refused "$newer"
	ddb put things '{"id":1000}'
	wait_for is_archived 1000
	assert_equal "$(follower)" "$before"
	run -0 ddb backup things --name late
}

# The keys that have a delete marker.
marked() {
	admin s3 GET "test?prefix=$PREFIX&versions=" | search_with grep -oP '(?<=<DeleteMarker><Key>)[^<]*' | sort -u
}

stored() { # PATTERN: how many versions have such a key
	admin s3 GET "test?prefix=$PREFIX&versions=" | grep -oP '(?<=<Version><Key>)[^<]*' | grep -c "$1"
}

@test "real S3: in a versioned bucket prune frees space and markers, and keeps the versions that others have deleted" {
	local table first
	ddb create pruned --key id
	ddb put pruned '{"id":"1"}'
	ddb-archive push pruned
	ddb update pruned 1 --set v=1
	ddb-archive push pruned
	ddb update pruned 1 --set v=2
	ddb-archive snapshot pruned
	ddb down
	first=$PREFIX/$(ddb-archive prune --dry-run --keep-within 1ms pruned | grep -m 1 /snap/)
	table=${first%/g/*}
	run -0 stored "^$first"
	# A run that is stopped between a deletion and that of the versions, and somebody's mistake.
	run -3 ddb-archive prune --keep-within 1ms --max-delete 1 pruned
	run -0 stored "^$first"
	admin s3 DELETE "test/$first"
	admin s3 PUT "test/$table/notes" old
	admin s3 DELETE "test/$table/notes"
	run -0 ddb-archive prune --keep-within 1ms pruned
	assert_output --partial 'objects deleted'
	refute_output --partial ' 0 freed'
	run -1 stored "^$first"
	assert_equal "$(marked | grep -v /_tmp/)" "$table/notes"
	run -0 ddb-archive verify pruned
	assert_equal "$(ddb-archive restore pruned --offline --print | jq -r .v.N)" 2
}
