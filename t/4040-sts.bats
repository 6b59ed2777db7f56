# Sessions of roles, as clients get and use them, and keys and sessions in other regions.  t/unit/ddb-router/auth/sts has the rules.
# prepare: t/tools/packages awscli awscli=2
load bash/helpers
load bash/peers

ROLES=arn:aws:iam::000000000000:role

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	extras_stop
	cluster_teardown
}

# The user ann has no rights, but may assume the role reader, which may read the table music.  Sets ANN, the commands that take her key.
team() { # [OPTION...]
	ddb "$@" create music --key id
	ANN=$(ddb "$@" key create ann --sh)
	ddb "$@" role create reader --trust ann --read music
}

as() { # KEY COMMAND...
	(
		region=$AWS_REGION
		eval "$1"
		AWS_REGION=$region "${@:2}"
	)
}

sts() { # FORM [CURL-OPTION...]
	curl -sS --aws-sigv4 "aws:amz:$AWS_REGION:sts" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
		${AWS_SESSION_TOKEN:+-H "X-Amz-Security-Token: $AWS_SESSION_TOKEN"} -d "$@" "http://127.0.0.1:$DDB_PORT/"
}

# Prints the commands that take the key of a new session.
assume() { # [CURL-OPTION...]
	[[ $(sts "Action=AssumeRole&RoleArn=$ROLES/reader&RoleSessionName=me" "$@") =~ AccessKeyId\>([^\<]*).*\<SecretAccessKey\>([^\<]*).*\<SessionToken\>([^\<]*) ]] || return 1
	echo "export AWS_ACCESS_KEY_ID=${BASH_REMATCH[1]} AWS_SECRET_ACCESS_KEY=${BASH_REMATCH[2]} AWS_SESSION_TOKEN=${BASH_REMATCH[3]}"
}

get() { # [CURL-OPTION...]
	post GetItem '{"TableName":"music","Key":{"id":{"S":"1"}}}' ${AWS_SESSION_TOKEN:+-H "X-Amz-Security-Token: $AWS_SESSION_TOKEN"} "$@"
}

@test "sts: a session has its role's rights, less what its policy leaves out, on every router, until the role is deleted" {
	cluster_start --replicas 1
	team
	session=$(as "$ANN" assume)
	narrowed=$(as "$ANN" assume --data-urlencode 'Policy={"Statement":{"Effect":"Allow","Action":"dynamodb:*Query","Resource":"*"}}')
	router_start us-east-1
	DDB_PORT=${ROUTER_URL##*:}
	run -0 as "$ANN" get
	assert_output --partial 'user/ann is not authorized to perform: dynamodb:GetItem'
	run -0 as "$session" get
	assert_output '{}'
	run as "$session" ddb put music '{"id":"1"}'
	assert_failure
	assert_output --partial 'assumed-role/reader/me is not authorized to perform: dynamodb:PutItem'
	run -0 as "$narrowed" get
	assert_output --partial 'because no session policy allows the dynamodb:GetItem action'
	ddb role remove reader
	ddb role create reader --trust ann --read music
	run -0 as "$session" get
	assert_output --partial '#UnrecognizedClientException'
}

# bats test_tags=long
@test "sts: a Deny by aws:TokenIssueTime revokes the older sessions, and no later one" {
	cluster_start --replicas 1
	team
	old=$(as "$ANN" assume)
	jq -n --arg now "$(date -u +%FT%T.%6NZ)" '{Statement: {Effect: "Deny", Action: "*", Resource: "*",
		Condition: {DateLessThan: {"aws:TokenIssueTime": $now}}}}' | ddb policy put role/reader revoke --policy -
	run -0 as "$old" get
	assert_output --partial 'explicit deny'
	as "$(as "$ANN" assume)" get --fail
	run -1 ddb policy check role/reader GetItem music --context aws:TokenIssueTime=2020-01-01T00:00:00Z
}

# bats test_tags=long
@test "sts: a session expires by the router's clock, and ends with the key that began it" {
	own_clocks
	cluster_start --replicas 1
	team
	short=$(as "$ANN" assume -d DurationSeconds=900)
	long=$(as "$ANN" assume)
	as "$short" get --fail
	clock_set router +15m
	export TEST_CLOCK=router
	run -0 as "$short" get
	refused ExpiredTokenException 'The security token included in the request is expired'
	run -0 as "$short" sts Action=GetCallerIdentity -w '%{http_code}'
	assert_output --regexp '<Code>ExpiredToken</Code>.*403$'
	as "$long" get --fail
	ddb key revoke ann
	run -0 as "$long" get
	assert_output --partial '#UnrecognizedClientException'
}

# Debian's AWS CLI knows no AWS_ENDPOINT_URL, so it would ask AWS for the role.  The proxy, where nobody listens, makes sure that this one does not.
# bats test_tags=long
@test "sts: the AWS CLI assumes the role of a profile" {
	need_installed cli tools/packages awscli awscli=2
	cluster_start --replicas 1
	team
	ddb put music '{"id":"1"}'
	eval "$ANN"
	cat >"$TEMP/config" <<-END
		[profile ann]
		aws_access_key_id = $AWS_ACCESS_KEY_ID
		aws_secret_access_key = $AWS_SECRET_ACCESS_KEY
		[profile reader]
		role_arn = $ROLES/reader
		source_profile = ann
	END
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	https_proxy=http://127.0.0.1:$(held_port)
	export https_proxy HOME=$TEMP AWS_CONFIG_FILE=$TEMP/config AWS_EC2_METADATA_DISABLED=true
	run -0 "$cli/bin/aws" --profile reader dynamodb scan --table-name music --consistent-read --query 'Items[].id.S' --output text
	assert_output 1
	run -254 "$cli/bin/aws" --profile reader dynamodb delete-table --table-name music
	assert_output --regexp 'AccessDeniedException.*assumed-role/reader/botocore-session-[0-9]+ is not authorized'
}

# bats test_tags=long
@test "regions: a peer judges keys and sessions by its own records, and by the client's address" {
	regions_start us-east-1,eu-west-1 --replicas 1
	team
	ddb --region eu-west-1 create music --key id
	session=$(as "$ANN" assume)
	export AWS_REGION=eu-west-1
	run -0 as "$ANN" get
	assert_output --regexp 'UnrecognizedClientException.*each region has its own users'
	run -0 as "$session" get
	assert_output --partial UnrecognizedClientException

	ddb --region us-east-1 key export | ddb --region eu-west-1 key import
	run -0 as "$ANN" get
	assert_output --partial 'user/ann is not authorized to perform: dynamodb:GetItem on resource: arn:aws:dynamodb:eu-west-1:'
	jq -n '{Statement: {Effect: "Allow", Action: "dynamodb:GetItem", Resource: "*", Condition: {IpAddress: {"aws:SourceIp": "127.0.0.2"}}}}' >"$TEMP/policy"
	ddb --region eu-west-1 policy put role/reader there --policy "$TEMP/policy"
	ddb --region eu-west-1 policy put user/ann there --policy "$TEMP/policy"
	as "$session" get --fail --interface 127.0.0.2
	as "$(as "$ANN" assume)" get --fail --interface 127.0.0.2
	as "$ANN" get --fail --interface 127.0.0.2
	run -0 as "$ANN" get
	assert_output --partial 'user/ann is not authorized'
	run -22 as "$ANN" get --fail -H "x-ddb-source: 00000000000000000000ffff7f000002;plain;$AWS_ACCESS_KEY_ID;00"
}
