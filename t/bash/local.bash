# local.bash: what the tests of `ddb local` share.

# As cluster_start: local_start ARGUMENT...
local_start() {
	TMPDIR=$TEMP ddb local "$@" -port "$(held_port)" -d >"$TEMP/up.log" 2>&1 3>&-
	DDB_HOME=$(awk '$1 == "home" { print $2 }' "$TEMP/up.log")
	DDB_PORT=$(<"$DDB_HOME/port")
	export DDB_HOME DDB_PORT
	eval "$(ddb env)"
}

status_of() { # PATH [CURL-OPTION...]
	curl -s -o /dev/null -w '%{http_code}' "${@:2}" "http://127.0.0.1:$DDB_PORT$1"
}

status_for_page() { # ORIGIN
	status_of / -H "Origin: $1" -H 'X-Amz-Target: DynamoDB_20120810.ListTables' -d '{}'
}

streams() { # OPERATION BODY
	curl -sS --aws-sigv4 "aws:amz:$AWS_REGION:dynamodb" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
		-H "X-Amz-Target: DynamoDBStreams_20120810.$1" -d "$2" "http://127.0.0.1:$DDB_PORT/"
}

stream_of() { # TABLE
	post DescribeTable "{\"TableName\":\"$1\"}" | jq -er .Table.LatestStreamArn
}

# The body of a CreateTable with a stream, and with a definition that no key uses.
with_spare() { # TABLE
	jq -cn --arg name "$1" '{TableName: $name, BillingMode: "PAY_PER_REQUEST", KeySchema: [{AttributeName: "id", KeyType: "HASH"}],
		AttributeDefinitions: [{AttributeName: ("spare", "id"), AttributeType: "S"}],
		StreamSpecification: {StreamEnabled: true, StreamViewType: "KEYS_ONLY"}}'
}
