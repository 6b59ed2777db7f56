#!/usr/bin/env bats
# A cluster for tests that were written for emulators: any key, any region, any signature or none; but not any web page.
load bash/helpers
shared_cluster

setup_file() {
	cluster_start --any-key --origin https://app.test --host-name db.test
}

# As an SDK with made-up settings would ask: as KEY REGION TARGET BODY [CURL-OPTION...]
as() {
	local key=$1 region=$2 target=$3 body=$4
	shift 4
	curl -sS --aws-sigv4 "aws:amz:$region:dynamodb" --user "$key:secret" -H 'Content-Type: application/x-amz-json-1.0' \
		-H "X-Amz-Target: DynamoDB_20120810.$target" -d "$body" "$@" "http://127.0.0.1:$DDB_PORT/"
}

# Without any signature: bare TARGET BODY [CURL-OPTION...]
bare() {
	local target=$1 body=$2
	shift 2
	curl -sS -H 'Content-Type: application/x-amz-json-1.0' -H "X-Amz-Target: DynamoDB_20120810.$target" -d "$body" "$@" \
		"http://127.0.0.1:$DDB_PORT/"
}

health() { # [CURL-OPTION...]
	curl -sS "$@" "http://127.0.0.1:$DDB_PORT/"
}

preflight() { # ORIGIN [CURL-OPTION...]
	local origin=$1
	shift
	curl -sS -i -X OPTIONS -H "Origin: $origin" -H 'Access-Control-Request-Method: POST' \
		-H 'Access-Control-Request-Headers: x-amz-target,content-type' "$@" "http://127.0.0.1:$DDB_PORT/"
}

make_table() { # TABLE [MORE-MEMBERS]
	bare CreateTable "{\"TableName\":\"$1\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],
		\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}]${2:-}}"
	wait_for is_there "$1"
}

is_there() {
	bare DescribeTable "{\"TableName\":\"$1\"}" | jq -e '.Table.TableStatus == "ACTIVE"'
}

@test "any key: tables are the same for every key and region, and with no signature at all" {
	make_table shared
	run -0 as fake us-east-1 PutItem '{"TableName":"shared","Item":{"pk":{"S":"a"},"n":{"N":"1"}}}'
	assert_output '{}'
	for region in eu-west-1 ap-southeast-2 local ddblocal nowhere-9; do
		run -0 as "AKIA$region" "$region" GetItem '{"TableName":"shared","Key":{"pk":{"S":"a"}},"ConsistentRead":true}'
		assert_equal "$(jq -r .Item.n.N <<<"$output")" 1
	done
	run -0 bare GetItem '{"TableName":"shared","Key":{"pk":{"S":"a"}},"ConsistentRead":true}'
	assert_equal "$(jq -r .Item.n.N <<<"$output")" 1
	run -0 env AWS_ACCESS_KEY_ID=x AWS_SECRET_ACCESS_KEY=y AWS_REGION=sa-east-1 ddb get shared a
	assert_output '{"n":1,"pk":"a"}'
	AWS_ACCESS_KEY_ID=x AWS_SECRET_ACCESS_KEY=y AWS_REGION=sa-east-1 run -0 awscli dynamodb list-tables
	assert_output --partial '"shared"'
}

@test "any key: malformed, foreign and presigned credentials are taken, and so are old signatures" {
	local auth
	for auth in 'garbage' 'Basic eDp5' 'Bearer x' 'AWS4-HMAC-SHA256' 'AWS4-HMAC-SHA256 Credential=' 'AWS4-HMAC-SHA256 Credential=a/b, Signature=' \
		'AWS4-HMAC-SHA256 Credential=a/20010101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=00' 'AWS fake:abc='; do
		run -0 bare ListTables '{}' -H "Authorization: $auth"
		assert_output --partial '{"TableNames":['
	done
	run -0 curl -sS -H 'X-Amz-Target: DynamoDB_20120810.ListTables' -d '{}' \
		"http://127.0.0.1:$DDB_PORT/?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=a%2F20010101%2Fus-east-1%2Fdynamodb%2Faws4_request&X-Amz-Signature=0"
	assert_output --partial '{"TableNames":['
}

@test "any key: ARNs carry the region that was asked for, and are taken from any region and account" {
	make_table named
	for region in eu-west-3 us-gov-west-1; do
		run -0 as x "$region" DescribeTable '{"TableName":"named"}'
		assert_equal "$(jq -r .Table.TableArn <<<"$output")" "arn:aws:dynamodb:$region:000000000000:table/named"
	done
	# Without a signature, and from one that names no region, it is the cluster's.
	for auth in '' garbage 'AWS4-HMAC-SHA256 Credential=a/b/c:d/e/f'; do
		run -0 bare DescribeTable '{"TableName":"named"}' -H "Authorization: $auth"
		assert_equal "$(jq -r .Table.TableArn <<<"$output")" "arn:aws:dynamodb:us-east-1:000000000000:table/named"
	done
	run -0 curl -sS -H 'X-Amz-Target: DynamoDB_20120810.DescribeTable' -d '{"TableName":"named"}' \
		"http://127.0.0.1:$DDB_PORT/?X-Amz-Credential=a%2F20010101%2Fca-central-1%2Fdynamodb%2Faws4_request&X-Amz-Signature=0"
	assert_equal "$(jq -r .Table.TableArn <<<"$output")" "arn:aws:dynamodb:ca-central-1:000000000000:table/named"
	for arn in arn:aws:dynamodb:eu-west-3:000000000000:table/named arn:aws:dynamodb:us-east-1:123456789012:table/named \
		arn:aws-cn:dynamodb:cn-north-1:000000000000:table/named arn:aws:dynamodb:ddblocal:000000000000:table/named; do
		run -0 as x eu-west-1 TagResource "{\"ResourceArn\":\"$arn\",\"Tags\":[{\"Key\":\"k\",\"Value\":\"$arn\"}]}" -w '%{http_code}'
		assert_output --partial 200
		run -0 bare ListTagsOfResource "{\"ResourceArn\":\"$arn\"}"
		assert_equal "$(jq -r '.Tags[0].Value' <<<"$output")" "$arn"
		run -0 bare DescribeTable "{\"TableName\":\"$arn\"}"
		assert_equal "$(jq -r .Table.TableName <<<"$output")" named
	done
	run -0 bare DescribeTable '{"TableName":"arn:aws:s3:us-east-1:000000000000:table/named"}'
	assert_output --partial ValidationException
}

@test "any key: requests are as strictly read as ever" {
	run -0 bare PutItem '{"TableName":"none-such","Item":{"pk":{"S":"a"}}}' -w '%{http_code}'
	assert_output --partial ResourceNotFoundException
	run -0 bare GetItem '{"TableName":5}' -w '%{http_code}'
	assert_output --partial SerializationException
	run -0 bare Nonsense '{}'
	assert_output --partial UnknownOperationException
}

@test "any key: health checks and a browser's plain GET are answered" {
	run -0 health
	assert_output --partial healthy
	run -0 health -H 'Host: localhost'
	assert_output --partial healthy
	run -0 health --http1.0 -H 'Host:'
	assert_output --partial healthy
	run -0 health -I
	assert_line --partial '200 OK'
}

@test "any key: another name of this server is refused, whatever is asked, unless --host-name gives it" {
	for name in evil.example "evil.example:$DDB_PORT" localhost.evil.example 127.0.0.1.evil.example; do
		for how in 'bare ListTables {}' 'as fake us-east-1 ListTables {}' health 'preflight http://localhost'; do
			run -0 $how -H "Host: $name" -w '\n%{http_code}'
			assert_line 403
			assert_output --partial AccessDeniedException
			assert_output --partial --host-name
			refute_output --partial TableNames
			refute_output --partial healthy
		done
	done
	for name in db.test "DB.test:$DDB_PORT" "localhost:$DDB_PORT" 10.0.0.7 '[::1]:1'; do
		run -0 bare ListTables '{}' -H "Host: $name"
		assert_output --partial TableNames
	done
	run -0 grep -c 'Refused a request .*--host-name' "$DDB_HOME/log/router.log"
	assert_output 1
}

@test "any key: the names of containers are served, but not pages of those names" {
	for name in dynamodb-local:8000 host.docker.internal db.shop.svc db.shop.svc.cluster.local:8000; do
		run -0 bare ListTables '{}' -H "Host: $name"
		assert_output --partial TableNames
		run -0 bare ListTables '{}' -i -H "Host: $name" -H "Origin: http://$name"
		assert_line --partial 403
		assert_output --partial "Refused a request from a web page at http://$name"
		refute_output --partial Access-Control
	done
}

@test "any key: pages of this machine and of --origin may ask, and read the answers" {
	for origin in http://localhost:3000 http://127.0.0.1:8080 'http://[::1]' https://app.test; do
		run -0 preflight "$origin"
		assert_line --partial '200 OK'
		assert_output --regexp 'Access-Control-Allow-Origin: '
		assert_output --regexp 'Access-Control-Allow-Headers: x-amz-target,content-type'
		run -0 bare ListTables '{}' -i -H "Origin: $origin"
		assert_output --partial TableNames
		assert_output --regexp 'Access-Control-Allow-Origin: '
	done
}

@test "any key: other pages are refused before and after a preflight, and hear nothing" {
	make_table kept
	for origin in https://evil.example http://app.test https://app.test:444 http://localhost.evil.example null file://; do
		run -0 preflight "$origin"
		assert_line --partial 403
		refute_output --partial Access-Control
		# A browser may remember a preflight that another server at this port has allowed.
		run -0 bare DeleteTable '{"TableName":"kept"}' -i -H "Origin: $origin"
		assert_line --partial 403
		assert_output --partial --origin
		refute_output --partial Access-Control
	done
	is_there kept
}

@test "any key: what was written is in global indexes, and in every read, when the write is answered" {
	bare CreateTable '{"TableName":"fresh","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"},{"AttributeName":"colour","AttributeType":"S"}],
		"GlobalSecondaryIndexes":[{"IndexName":"by-colour","KeySchema":[{"AttributeName":"colour","KeyType":"HASH"}],"Projection":{"ProjectionType":"ALL"}}]}'
	wait_for is_there fresh
	run -0 python3 - "$DDB_PORT" <<-'END'
		import http.client, json, sys
		c = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]), timeout=30)
		def ask(op, **members):
		    c.request("POST", "/", json.dumps(members), {"X-Amz-Target": "DynamoDB_20120810." + op})
		    r = c.getresponse()
		    answer = json.loads(r.read())
		    assert r.status == 200, answer
		    return answer
		def of(colour):
		    return sorted(i["pk"]["S"] for i in ask("Query", TableName="fresh", IndexName="by-colour", KeyConditionExpression="colour = :c",
		                                            ExpressionAttributeValues={":c": {"S": colour}})["Items"])
		def item(key, colour):
		    return {"pk": {"S": key}, "colour": {"S": colour}}
		stale = []
		def check(what, colour, wanted):
		    if of(colour) != wanted:
		        stale.append((what, colour))
		for n in range(40):
		    red, blue, key = f"red{n}", f"blue{n}", {"pk": {"S": f"k{n}"}}
		    ask("PutItem", TableName="fresh", Item=item(f"k{n}", red))
		    check("put", red, [f"k{n}"])
		    if "Item" not in ask("GetItem", TableName="fresh", Key=key):
		        stale.append(("get", n))
		    ask("UpdateItem", TableName="fresh", Key=key, UpdateExpression="SET colour = :c", ExpressionAttributeValues={":c": {"S": blue}})
		    check("update", red, [])
		    check("update", blue, [f"k{n}"])
		    ask("BatchWriteItem", RequestItems={"fresh": [{"PutRequest": {"Item": item(f"b{n}-{i}", red)}} for i in range(5)]})
		    check("batch", red, [f"b{n}-{i}" for i in range(5)])
		    ask("TransactWriteItems", TransactItems=[{"Put": {"TableName": "fresh", "Item": item(f"t{n}-{i}", blue)}} for i in range(3)])
		    check("transaction", blue, [f"k{n}"] + [f"t{n}-{i}" for i in range(3)])
		    ask("DeleteItem", TableName="fresh", Key=key)
		    check("delete", blue, [f"t{n}-{i}" for i in range(3)])
		print(len(stale), "of 280 stale:", stale[:10])
		assert not stale
	END
	echo "$output"
}

@test "any key: status, its JSON, the metrics and the log say that it is on" {
	run -0 ddb status
	assert_line --index 0 --partial "http://127.0.0.1:$DDB_PORT, any key and region (--any-key), "
	run -0 --separate-stderr ddb status --json
	assert_equal "$(jq .any_key <<<"$output")" true
	run -0 ddb metrics
	assert_line 'ddb_router_any_key{instance="router"} 1'
	run -0 grep -- '--any-key' "$DDB_HOME/log/router.log"
}
