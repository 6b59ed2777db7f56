#!/usr/bin/env bats
# What every command for data does at the wire: where it goes, how it signs, when it tries again, what it exits with.
# The server (t/fakes/endpoint) answers from a script and writes down what it was asked.
load bash/helpers

setup() {
	endpoint_start
}

teardown() {
	endpoint_stop
}

seen() { # JQ-FILTER: over the requests
	jq -s "$1" "$TEMP/seen"
}

@test "call: the body goes as it is and comes back as it is" {
	answers '200 {"n": 1.50, "s":"\u00e9"}'
	run -0 ddb call GetItem '{"TableName" : "t"}'
	assert_output '{"n": 1.50, "s":"\u00e9"}'
	assert_equal "$(seen '.[0].body')" '"{\"TableName\" : \"t\"}"'
	assert_equal "$(seen '.[0].headers["x-amz-target"]')" '"DynamoDB_20120810.GetItem"'
	assert_equal "$(seen '.[0].headers["content-type"]')" '"application/x-amz-json-1.0"'
	run -0 ddb call ListTables
	assert_equal "$(seen '.[1].body')" '"{}"'
	run -0 ddb call DynamoDBStreams_20120810.ListStreams - <<<'{"Limit":1}'
	assert_equal "$(seen '.[2].headers["x-amz-target"]')" '"DynamoDBStreams_20120810.ListStreams"'
	assert_equal "$(seen '.[2].body')" '"{\"Limit\":1}\n"'
}

@test "call: the signature is the one that another signer makes" {
	answers '200 {}'
	AWS_SESSION_TOKEN=to+ken= run -0 ddb call GetItem '{"TableName":"t"}'
	run -0 python3 - "$TEMP/seen" <<-'E'
		import hashlib, hmac, json, re, sys
		r = json.loads(open(sys.argv[1]).readline())
		h = r["headers"]
		auth = h["authorization"]
		signed = re.search("SignedHeaders=([^,]*)", auth).group(1).split(";")
		assert signed == sorted(signed) and set(signed) >= {"host", "x-amz-date", "x-amz-target", "x-amz-security-token"}
		canon = "\n".join(["POST", "/", ""] + [k + ":" + h[k].strip() for k in signed] +
		                  ["", ";".join(signed), hashlib.sha256(r["body"].encode()).hexdigest()])
		when = h["x-amz-date"]
		scope = when[:8] + "/eu-central-1/dynamodb/aws4_request"
		assert "Credential=AKIDEXAMPLE/" + scope in auth
		text = "\n".join(["AWS4-HMAC-SHA256", when, scope, hashlib.sha256(canon.encode()).hexdigest()])
		k = b"AWS4wJalrXUtnFEMI"
		for part in scope.split("/"):
		    k = hmac.new(k, part.encode(), hashlib.sha256).digest()
		assert auth.endswith("Signature=" + hmac.new(k, text.encode(), hashlib.sha256).hexdigest())
	E
}

@test "call: refusals are told in one line with a code for each kind" {
	local namespace=com.amazonaws.dynamodb.v20120810
	answers "400 {\"__type\":\"$namespace#ConditionalCheckFailedException\",\"message\":\"The conditional request failed\"}"
	run -1 --separate-stderr ddb call PutItem
	assert_empty "$output"
	assert_equal "${#stderr_lines[@]}" 1
	assert_regex "$stderr" 'ConditionalCheckFailedException: The conditional request failed$'
	answers "400 {\"__type\":\"$namespace#ResourceNotFoundException\",\"message\":\"no\"}"
	run -1 ddb call GetItem
	answers '400 {"__type":"com.amazon.coral.validate#ValidationException","message":"bad"}'
	run -2 ddb call GetItem
	answers '400 {"__type":"com.amazon.coral.service#UnrecognizedClientException","message":"who"}'
	run -5 ddb call GetItem
	answers '400 {"__type":"com.amazon.coral.service#AccessDeniedException","Message":"capital"}'
	run -5 ddb call GetItem
	assert_output --partial "AccessDeniedException: capital"
	answers '400 {"__type":"com.amazon.coral.service#UnknownOperationException"}'
	run -2 ddb call GetItm
	assert_output "ddb: UnknownOperationException"
	assert_equal "$(seen length)" 6
}

@test "call: throttling and server errors are tried again until it works" {
	answers '400 {"__type":"x#ProvisionedThroughputExceededException","message":"slow"}' \
		'500 {"__type":"x#InternalServerError","message":"oh"}' '503 not json' '429 {}' '200 {"ok":true}'
	run -0 ddb call GetItem
	assert_output '{"ok":true}'
	assert_equal "$(seen length)" 5
	# Each one is signed anew, on one connection.
	assert_equal "$(seen 'map(.connection) | unique | length')" 1
}

@test "call: the end of patience is exit 4 with the last reason" {
	answers '500 {"__type":"x#InternalServerError","message":"oh"}'
	run -4 ddb call PutItem --timeout 300ms
	assert_output --partial "InternalServerError: oh (a write may have happened)"
	[ "$(seen length)" -gt 1 ]
	[ "$(seen length)" -le 10 ]
}

restore_meets() { # SUMMARY: the first attempt has an unknown outcome, and the second finds a restore under way
	local table='"TableName":"new","KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]'
	answers '500 {}' '400 {"__type":"x#TableInUseException","message":"Table is being created or restored: new"}' \
		"200 {\"Table\":{$table,\"TableStatus\":\"CREATING\",\"RestoreSummary\":$1}}" \
		"200 {\"Table\":{$table,\"TableStatus\":\"ACTIVE\"}}"
}

@test "restore: a repeated request recognizes the restore that its first attempt has begun, and no other" {
	local old=arn:aws:dynamodb:us-east-1:000000000000:table/old
	restore_meets "{\"SourceTableArn\":\"$old\",\"RestoreDateTime\":1700000000}"
	run -0 ddb restore old --as new
	assert_output --partial 'table new is restored from table old, as of 2023-11-14'
	restore_meets "{\"SourceTableArn\":\"$old\",\"RestoreDateTime\":1700000000}"
	run -0 ddb restore old --as new --to-time 1700000000
	restore_meets "{\"SourceBackupArn\":\"$old/backup/1\"}"
	run -0 ddb restore "$old/backup/1" --as new

	restore_meets "{\"SourceTableArn\":\"$old\",\"RestoreDateTime\":1700000000}"
	run -4 ddb restore old --as new --to-time 1700000005
	assert_output --partial 'TableInUseException: Table is being created or restored: new (a write may have happened)'
	restore_meets "{\"SourceTableArn\":\"${old}er\"}"
	run -4 ddb restore old --as new
	assert_output --partial TableInUseException
	restore_meets "{\"SourceBackupArn\":\"$old/backup/2\",\"SourceTableArn\":\"$old\"}"
	run -4 ddb restore old --as new
	assert_output --partial TableInUseException
}

# bats test_tags=long
@test "call: an attempt that the timeout cuts short does not hide the server's reason" {
	answers '400 {"__type":"x#ThrottlingException","message":"slow"}' hang
	run -4 ddb call PutItem --timeout 5s
	assert_output --partial "; an earlier attempt got ThrottlingException: slow (a write may have happened)"
}

@test "call: --once is one attempt" {
	answers '500 {"__type":"x#InternalServerError","message":"oh"}'
	run -4 ddb call PutItem --once
	assert_equal "$(seen length)" 1
}

@test "call: a server that hangs is given up in time" {
	answers hang
	run -4 timeout 20 ddb call GetItem --timeout 300ms
	assert_output --regexp "no response in time$"
	run -4 timeout 20 ddb call PutItem --timeout 300ms
	assert_output --regexp "no response in time \(a write may have happened\)$"
}

@test "call: closed, cut off and damaged answers are tried again" {
	answers close cut '200crc {"damaged":1}' nonsense '200 {"ok":1}'
	run -0 ddb call GetItem
	assert_output '{"ok":1}'
	assert_equal "$(seen length)" 5
}

@test "call: chunked answers, answers without a length, and a 100 before the answer" {
	answers 'chunked {"a":1}'
	run -0 ddb call GetItem
	assert_output '{"a":1}'
	answers 'eof {"a":2}'
	run -0 ddb call GetItem
	assert_output '{"a":2}'
	answers 'continue {"a":3}'
	run -0 ddb call GetItem
	assert_output '{"a":3}'
}

@test "call: an answer that outgrows the bound is refused" {
	answers huge
	run -4 ddb call GetItem --once
	assert_output --partial "the response is too large"
}

# bats test_tags=long
@test "call: nobody listening is exit 4 within a few seconds" {
	run -4 timeout 20 ddb call GetItem --endpoint "http://127.0.0.1:$(held_port)"
	assert_output --regexp "^ddb: http://127.0.0.1:[0-9]+: Connection refused$"
}

@test "call: endpoints that make no sense are refused by name" {
	for e in ftp://x http:// 'http://127.0.0.1/?a' http://a:0 http://a:65536 'http://a b' http://u@h 'http://[::1' 'http://[::1]x' x; do
		run -2 ddb call GetItem --endpoint "$e"
		assert_output --partial "--endpoint: \"$e\""
	done
	AWS_ENDPOINT_URL_DYNAMODB=nonsense run -2 ddb call GetItem
	assert_output --partial "AWS_ENDPOINT_URL_DYNAMODB"
}

@test "call: operations and regions that would break out of a header are refused" {
	run -2 ddb call $'GetItem\r\nX-Evil: 1'
	run -2 ddb call ''
	run -2 ddb call GetItem --region $'us-east-1\r\nX-Evil: 1'
	run -2 ddb call GetItem --region 'x@evil.example/'
	AWS_REGION='x/y' run -2 ddb call GetItem
	assert_equal "$(seen length)" 0
}

@test "call: localhost and a slash at the end are fine" {
	answers '200 {}'
	run -0 ddb call GetItem --endpoint "http://localhost:$(<"$TEMP/port")/"
	assert_equal "$(seen '.[0].headers.host')" "\"localhost:$(<"$TEMP/port")\""
}

@test "call: what stands before the command counts as well" {
	answers '200 {}'
	unset AWS_ENDPOINT_URL_DYNAMODB
	run -0 ddb --endpoint "http://127.0.0.1:$(<"$TEMP/port")" --region us-west-2 call GetItem
	run -0 grep -c us-west-2/dynamodb "$TEMP/seen"
	mkdir "$TEMP/.aws"
	printf '[other]\naws_access_key_id = OTHER\naws_secret_access_key = s\n' >"$TEMP/.aws/credentials"
	run -0 ddb --endpoint "http://127.0.0.1:$(<"$TEMP/port")" --profile other call GetItem
	run -0 grep -c Credential=OTHER/ "$TEMP/seen"
	run -5 ddb --endpoint "http://127.0.0.1:$(<"$TEMP/port")" --profile another call GetItem
	assert_output --partial "no profile [another]"
}

@test "call: AWS_ENDPOINT_URL is used where the one for DynamoDB is not set" {
	answers '200 {}'
	AWS_ENDPOINT_URL=$AWS_ENDPOINT_URL_DYNAMODB
	export AWS_ENDPOINT_URL
	unset AWS_ENDPOINT_URL_DYNAMODB
	run -0 ddb call GetItem
	AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:1 run -4 ddb call GetItem --once
}

@test "call: no key is exit 5, and what to do is said" {
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	run -5 ddb call GetItem
	assert_output --partial .aws/credentials
	unset AWS_ENDPOINT_URL_DYNAMODB
	run -5 ddb call GetItem
	assert_output --partial "ddb up"
}

@test "call: a home that is named is not taken for AWS" {
	unset AWS_ENDPOINT_URL_DYNAMODB
	run -2 ddb call GetItem --home "$TEMP/none"
	assert_output --partial "no cluster here"
	DDB_HOME=$TEMP/none run -2 ddb call GetItem
	mkdir "$TEMP/home"
	printf 'format 1\ncluster 000102030405060708090a0b0c0d0e0f\n' >"$TEMP/home/cluster"
	run -4 timeout 20 ddb call GetItem --home "$TEMP/home"
	assert_output --partial "is not running"
	# A shell with what ddb env said before it was stopped.
	AWS_ENDPOINT_URL=http://127.0.0.1:$(held_port) DDB_HOME=$TEMP/home run -4 ddb call GetItem
	assert_line --partial "Connection refused"
	assert_line --partial "is not running; \`ddb up --home $TEMP/home\` starts it"
}

@test "call: a named home wins over what ddb env left in the shell" {
	answers '200 {}'
	mkdir "$TEMP/home"
	printf 'format 1\ncluster 000102030405060708090a0b0c0d0e0f\nregion ap-south-1\n' >"$TEMP/home/cluster"
	install -m 600 /dev/null "$TEMP/home/credentials"
	printf '[default]\naws_access_key_id = HOMES\naws_secret_access_key = s\n' >"$TEMP/home/credentials"
	cp "$TEMP/port" "$TEMP/home/port"
	export AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:1
	run -0 ddb call GetItem --home "$TEMP/home"
	run -0 ddb --home "$TEMP/home" call GetItem
	run -0 grep -c Credential=HOMES/.*/ap-south-1/ "$TEMP/seen"
	assert_output 2
}

@test "call: https needs a certificate that can be trusted" {
	need openssl
	openssl req -x509 -newkey rsa:2048 -nodes -keyout "$TEMP/key" -out "$TEMP/cert" -days 2 -subj /CN=localhost \
		-addext subjectAltName=DNS:localhost 2>/dev/null
	"$DDB_ROOT/t/fakes/endpoint" "$TEMP" tls 3>&- &
	TLS=$!
	wait_for test -s "$TEMP/port-tls"
	answers '500 {}' '200crc {"damaged":1}' '200 {"secret":1}'
	run -5 ddb call GetItem --endpoint "https://localhost:$(<"$TEMP/port-tls")"
	assert_equal "$(seen length)" 0
	AWS_CA_BUNDLE=$TEMP/cert run -0 ddb call GetItem '{"a":"é"}' --endpoint "https://localhost:$(<"$TEMP/port-tls")"
	assert_output '{"secret":1}'
	assert_equal "$(seen '.[2].body')" '"{\"a\":\"é\"}"'

	# A kept connection breaks: libcurl must not repeat the write.
	answers '200 {"Table":{"TableName":"t","KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]}}' close '200 {}'
	AWS_CA_BUNDLE=$TEMP/cert run -4 ddb update t a 'ADD n 1' --once --endpoint "https://localhost:$(<"$TEMP/port-tls")"
	assert_output --partial 'a write may have happened'
	assert_equal "$(seen length)" 5
	kill $TLS
}

@test "call: errors are understood in all the forms that AWS gives them" {
	answers '400 {"__type":"com.amazon.coral.validate#ValidationException:http://internal.test/#x","message":"bad"}'
	run -2 ddb call GetItem
	assert_output 'ddb: ValidationException: bad'
	answers '400 {"code":"ResourceNotFoundException"}'
	run -1 ddb call GetItem
	echo 'x-amzn-ErrorType: AccessDeniedException:http://internal.test/' >"$TEMP/headers"
	answers '400 {"Message":"no"}'
	run -5 ddb call GetItem
	assert_output 'ddb: AccessDeniedException: no'
	echo 'Location: https://elsewhere.test/' >"$TEMP/headers"
	answers 307
	run -2 ddb call PutItem
	assert_output --partial 'the server redirects to https://elsewhere.test/ (HTTP status 307)'
	assert_equal "$(seen length)" 4
}

# bats test_tags=long
@test "call: a limit is waited for if it is one of rate" {
	local limit='400 {"__type":"x#LimitExceededException","message":'
	answers "$limit\"Too many operations for a given subscriber.\"}" '409 {"__type":"x#ReplicatedWriteConflictException"}' '200 {}'
	run -0 ddb call UpdateTable
	answers "$limit\"a limit\"}" '200 {}'
	run -4 ddb call CreateTable
	answers "$limit\"a limit\"}" '200 {}'
	run -0 ddb call DynamoDBStreams_20120810.GetRecords
	assert_equal "$(seen length)" 6
}

@test "call: a wrong clock is reported, and the server's is used" {
	local refusal='400 {"__type":"x#InvalidSignatureException","message":"Signature not yet current"}'
	echo 'Date: Sun, 09 Sep 2001 01:46:40 GMT' >"$TEMP/headers"
	answers "$refusal" '200 {}'
	run -0 ddb call PutItem --once
	assert_output --regexp 'the clock of this machine is [0-9]+ s ahead of that of http://127'
	assert_regex "$(seen '.[1].headers["x-amz-date"]')" '^"20010909T01'
	answers "$refusal"
	run -5 ddb call PutItem
	assert_equal "$(seen length)" 4
}

# bats test_tags=long
@test "call: https goes through HTTPS_PROXY, and a proxy's refusal is told at once" {
	local url
	url=https://127.0.0.1:$(held_port)
	unset https_proxy no_proxy NO_PROXY
	answers 407
	HTTPS_PROXY=$AWS_ENDPOINT_URL_DYNAMODB run -5 ddb call PutItem --endpoint "$url"
	assert_output "ddb: $url: the proxy responded with HTTP status 407; see HTTPS_PROXY and NO_PROXY"
	answers close
	HTTPS_PROXY=$AWS_ENDPOINT_URL_DYNAMODB run -4 ddb call PutItem --once --endpoint "$url"
	refute_output --partial 'a write may have happened'
	HTTPS_PROXY=$AWS_ENDPOINT_URL_DYNAMODB NO_PROXY=127.0.0.1 run -4 ddb call PutItem --once --endpoint "$url"
	assert_equal "$(seen 'map(.headers.host)' | jq -c .)" "[\"${url#*//}\",\"${url#*//}\"]"
}

@test "call: requests for Streams go to their own endpoint, unless an option names the server" {
	local tables=$AWS_ENDPOINT_URL_DYNAMODB port
	port=$(<"$TEMP/port")
	answers '200 {}'
	export AWS_ENDPOINT_URL_DYNAMODB_STREAMS=http://localhost:$port
	ddb call ListTables
	ddb call DynamoDBStreams_20120810.ListStreams
	ddb --endpoint "$tables" call DynamoDBStreams_20120810.ListStreams
	assert_equal "$(seen '.[].headers.host' | xargs)" "127.0.0.1:$port localhost:$port 127.0.0.1:$port"
	AWS_ENDPOINT_URL_DYNAMODB_STREAMS=http://127.0.0.1:$(held_port)
	run -4 ddb call DynamoDBStreams_20120810.ListStreams --once
	assert_output "ddb: $AWS_ENDPOINT_URL_DYNAMODB_STREAMS: Connection refused"
}
