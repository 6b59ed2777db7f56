#!/usr/bin/env bats
# Keys of a credential_process and of roles, for ddb and ddb-trigger (t/fakes/endpoint, t/fakes/roles).
# The environment of every test points all three kinds of roles at the fake, so none of them can reach its default address.
load bash/helpers

EXPIRED='400 {"__type":"x#ExpiredTokenException","message":"expired"}'

setup() {
	local roles
	endpoint_start
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY DDB_AWS_ROLE
	cd "$HOME" || return
	mkdir .aws roles
	"$DDB_ROOT/t/fakes/roles" roles 3>&- &
	PIDS=($!)
	wait_for test -s roles/port
	roles=http://127.0.0.1:$(<roles/port)
	echo proof+1 >token
	export AWS_ENDPOINT_URL_STS=$roles AWS_ROLE_ARN=arn:aws:iam::1:role/app AWS_WEB_IDENTITY_TOKEN_FILE=$HOME/token
	export AWS_CONTAINER_CREDENTIALS_FULL_URI=$roles/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=$HOME/token
	export AWS_EC2_METADATA_SERVICE_ENDPOINT=$roles/
	answers '200 {}'
	cat >process <<-'END'
		echo >>runs
		printf '{"Version":1,"AccessKeyId":"PROCESS%d","SecretAccessKey":"s","SessionToken":"t"}' "$(wc -l <runs)"
	END
}

teardown() {
	kill "${PIDS[@]}"
	cd / && endpoint_stop
}

keys() { # of all requests since the last call
	grep -oP '(?<=Credential=)[^/]*' seen | xargs
	: >seen
}

@test "keys: a process and the file config count only where nothing else has a key" {
	printf '[default]\naws_access_key_id = CONFIG\naws_secret_access_key = s\n' >.aws/config
	ddb call ListTables
	echo 'credential_process = sh process' >>.aws/config
	ddb call ListTables
	mkdir -m 700 .ddb
	printf 'format 1\ncluster %032d\n' 1 >.ddb/cluster
	(umask 077 && printf '[default]\naws_access_key_id = HOME\naws_secret_access_key = s\n' >.ddb/credentials)
	ddb call ListTables
	AWS_PROFILE=default ddb call ListTables
	printf '[default]\naws_access_key_id = FILE\naws_secret_access_key = s\n' >.aws/credentials
	ddb --profile default call ListTables
	AWS_ACCESS_KEY_ID=ENVIRONMENT AWS_SECRET_ACCESS_KEY=s DDB_AWS_ROLE=container ddb call ListTables
	assert_equal "$(keys)" 'CONFIG PROCESS1 HOME PROCESS2 FILE ENVIRONMENT'
}

@test "keys: a refused key is renewed once for a request, and a failure names its cause" {
	printf '[default]\ncredential_process = sh process\n' >.aws/config
	answers "$EXPIRED" '200 {}'
	run -0 ddb call ListTables
	assert_equal "$(keys)" 'PROCESS1 PROCESS2'
	answers "$EXPIRED"
	run -5 ddb call ListTables
	assert_equal "$(keys)" 'PROCESS3 PROCESS4'
	answers '400 {"__type":"x#AccessDeniedException"}'
	run -5 ddb call ListTables
	assert_equal "$(keys)" 'PROCESS5'
	printf '[default]\ncredential_process = test -e process && sh process && rm process\n' >.aws/config
	answers "$EXPIRED"
	run -5 ddb call ListTables
	assert_output --partial 'expired; there is no new key: credential_process of the profile default: the command ended with code 1'
	run -5 ddb call ListTables
	assert_output --partial ': credential_process of the profile default: the command ended with code 1'
	assert_equal "$(keys)" 'PROCESS6'
}

@test "keys: a session's token that the server quotes is not shown" {
	printf '[default]\ncredential_process = sh process\n' >.aws/config
	answers '400 {"__type":"x#InvalidSignatureException","message":"The Canonical String: x-amz-security-token:hush"}'
	run -5 ddb call ListTables
	assert_output --partial 'The Canonical String'
	refute_output --partial hush
}

@test "keys: a role is used only on request" {
	local role
	run -5 ddb call ListTables
	assert_output --partial 'only if the profile has ddb_aws_role = web-identity'
	AWS_WEB_IDENTITY_TOKEN_FILE='' run -5 ddb call ListTables
	DDB_AWS_ROLE=container run -5 ddb --profile other call ListTables
	DDB_AWS_ROLE=other run -5 ddb call ListTables
	assert_output --partial 'the role must be web-identity, container or instance'
	assert_file_not_exists roles/seen
	for role in web-identity container instance; do
		DDB_AWS_ROLE=$role ddb call ListTables
		printf '[profile app]\nddb_aws_role = %s\n' $role >.aws/config
		ddb --profile app call ListTables
	done
	assert_equal "$(keys)" 'ROLE1 ROLE2 ROLE3 ROLE4 ROLE5 ROLE6'
	touch roles/busy
	DDB_AWS_ROLE=container run -4 ddb call ListTables
	assert_output --partial 503
}

@test "keys: the threads of ddb-trigger share a key, and its renewal" {
	local stream='"Streams":[{"StreamArn":"arn:table/tab/stream/1"}],"StreamDescription":{"StreamStatus":"ENABLED","Shards":[{"ShardId":"a"}]}'
	local all="200 {$stream,\"ShardIterator\":\"i\",\"Records\":[],\"NextShardIterator\":\"i\"}"
	printf '[profile app]\ncredential_process = sh process\n' >.aws/config
	answers "$all" "$all" "$all" "$EXPIRED" "$all"
	run -0 ddb-trigger tab --profile app --checkpoint checkpoint --starting-position TRIM_HORIZON --once -- cat
	refute_output --partial expired
	assert_equal "$(wc -l <runs)" 2
	assert_regex "$(keys)" '^PROCESS1 .* PROCESS2$'
}

role() { # NAME SETTING...
	printf '[profile %s]\nrole_arn = arn:%s\n' "$1" "$1"
	printf '%s\n' "${@:2}"
}

assumed() {
	cat roles/assumed
	: >roles/assumed
}

@test "keys: role_arn follows source_profile, and a refused session is renewed" {
	{
		printf '[profile base]\ncredential_process = sh process\n'
		role middle 'source_profile = base'
		role top 'source_profile = middle' 'role_session_name = me' 'external_id = a&b=c' 'duration_seconds = 900'
		role own 'source_profile = own'
		role web "web_identity_token_file = $HOME/token"
		role after-web 'source_profile = web'
	} >.aws/config
	printf '[own]\naws_access_key_id = OWN\naws_secret_access_key = s\n' >.aws/credentials
	ddb --profile top call ListTables
	assert_equal "$(assumed)" $'PROCESS1 t arn:middle ddb\nROLE1 token-of-ROLE1 arn:top me 900 a&b=c'
	answers "$EXPIRED" '200 {}'
	AWS_PROFILE=own ddb call ListTables
	assert_equal "$(assumed)" $'OWN - arn:own ddb\nOWN - arn:own ddb'
	ddb call ListTables --profile after-web
	assert_equal "$(assumed)" 'ROLE5 token-of-ROLE5 arn:after-web ddb'
	assert_equal "$(keys)" 'ROLE2 ROLE3 ROLE4 ROLE6'
}

@test "keys: credential_source asks a metadata address only on request" {
	{
		role env 'credential_source = Environment'
		role ec2 'credential_source = Ec2InstanceMetadata'
		role ecs 'credential_source = EcsContainer' 'ddb_aws_role = container'
	} >.aws/config
	run -5 ddb --profile env call ListTables
	assert_output --partial 'AWS_ACCESS_KEY_ID is not set'
	AWS_PROFILE=ec2 DDB_AWS_ROLE=container run -5 ddb call ListTables
	assert_output --partial 'only if the profile has ddb_aws_role = instance'
	assert_file_not_exists roles/seen
	AWS_PROFILE=ec2 DDB_AWS_ROLE=instance ddb call ListTables
	ddb --profile ecs call ListTables
	AWS_ACCESS_KEY_ID=ENVIRONMENT AWS_SECRET_ACCESS_KEY=s ddb --profile env call ListTables
	assert_equal "$(assumed | cut -d ' ' -f 1,3 | xargs)" 'ROLE1 arn:ec2 ROLE3 arn:ecs ENVIRONMENT arn:env'
	assert_equal "$(keys)" 'ROLE2 ROLE4 ROLE5'
}

@test "keys: a profile that gives no key is refused with the way out, and nothing is sent" {
	local name why i
	{
		role a 'source_profile = b'
		role b 'source_profile = a'
		role mfa 'source_profile = a' 'mfa_serial = arn:device'
		printf '[profile sso]\nsso_session = work\n[profile half]\nsource_profile = a\n'
		role after-sso 'source_profile = sso'
		role alone 'region = here'
		role both 'source_profile = a' 'credential_source = Environment'
		role typo 'credential_source = Ec2'
		role lost 'source_profile = nobody'
		role long 'source_profile = a' 'duration_seconds = 1h'
		for i in {0..9}; do role "deep$i" "source_profile = deep$((i + 1))"; done
	} >.aws/config
	: >.aws/credentials
	while read -r name why; do
		run -5 ddb --profile "$name" call ListTables
		[[ $output == *"$why"* ]] || fail "$name: $output"
	done <<-'END'
		a a -> b -> a
		mfa (mfa_serial), which ddb leaves to the AWS CLI
		after-sso credential_process = aws configure export-credentials --profile after-sso
		half but no role_arn
		alone neither source_profile
		both both source_profile and credential_source
		typo not "Ec2"
		lost no profile [nobody]
		long duration_seconds must be a number
		deep0 more than 8 roles
	END
	assert_file_not_exists roles/seen
	refute grep Credential= seen
}

# bats test_tags=long
@test "keys: STS may have another time, or be busy when the key expires" {
	{ printf '[profile base]\ncredential_process = sh process\n' && role top 'source_profile = base'; } >.aws/config
	echo 1000000000 >roles/time
	ddb --profile top call ListTables
	assert_equal "$(wc -l <roles/seen) $(keys)" '2 ROLE1'
	rm roles/time runs
	cat >>process <<-'END'
		[ "$(wc -l <runs)" != 2 ] || touch roles/busy
	END
	answers "$EXPIRED" "$EXPIRED" '200 {}'
	ddb --profile top call PutItem
	assert_equal "$(keys)" 'ROLE2 ROLE2 ROLE3'
}

# bats test_tags=long
@test "keys: a connection that the server has closed during a renewal is replaced, also with TLS and a profile's ca_bundle" {
	local url
	need openssl
	openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -days 2 -subj /CN=localhost \
		-addext subjectAltName=DNS:localhost 2>/dev/null
	"$DDB_ROOT/t/fakes/endpoint" "$HOME" tls 3>&- &
	PIDS+=($!)
	wait_for test -s port-tls
	printf '[default]\ncredential_process = sh process\nca_bundle = %s\n' "$HOME/cert" >.aws/config
	echo 'until [ ! -s seen ] || [ -e closed ]; do :; done' >>process
	for url in "$AWS_ENDPOINT_URL_DYNAMODB" "https://localhost:$(<port-tls)"; do
		rm -f closed
		: >seen
		answers "${EXPIRED/400/400bye}" '200 {}'
		run -0 ddb call PutItem --once --endpoint "$url"
		assert_equal "$(jq .connection seen | xargs)" '1 2'
	done
}
