#!/usr/bin/env bats
# Where the credentials for a bucket come from, and how they are renewed (t/fakes/s3, t/fakes/roles).
# The environment of every test points all three kinds of roles at the fake, so none of them can reach its default address.
load bash/helpers
load bash/s3

REFUSED=3

setup() {
	local roles
	fake_start
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	export HOME=$BATS_TEST_TMPDIR
	ROLES=$HOME/roles
	mkdir "$HOME/.aws" "$ROLES"
	"$DDB_ROOT/t/fakes/roles" "$ROLES" 3>&- &
	ROLES_PID=$!
	wait_for test -s "$ROLES/port"
	roles=http://127.0.0.1:$(<"$ROLES/port")
	echo proof+1 >"$HOME/token"
	export AWS_ENDPOINT_URL_STS=$roles AWS_ROLE_ARN=arn:aws:iam::1:role/backups AWS_WEB_IDENTITY_TOKEN_FILE=$HOME/token
	export AWS_CONTAINER_CREDENTIALS_FULL_URI=$roles/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=$HOME/token
	export AWS_EC2_METADATA_SERVICE_ENDPOINT=$roles/
}

teardown() {
	kill "$ROLES_PID"
	fake_stop
}

repo() {
	"$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$(<"$FAKE/port")" s3://test "$@"
}

# The keys of all requests since the last call.
keys() {
	grep -oP '(?<=Credential=)[^/]*' "$FAKE/seen" | xargs
	: >"$FAKE/seen"
}

# A credential_process whose keys are PROCESS1, PROCESS2 and so on.
process() {
	cat >"$HOME/my keys" <<-'END'
		echo >>"$HOME/runs"
		printf '{"Version": 1, "AccessKeyId": "PROCESS%d", "SecretAccessKey": "s", "SessionToken": "t"}' "$(wc -l <"$HOME/runs")"
	END
	echo "credential_process = sh \"$HOME/my keys\""
}

@test "keys: the environment, the file of credentials, credential_process and the file config, in this order" {
	printf '[default]\naws_access_key_id = CONFIG\naws_secret_access_key = s\n' >"$HOME/.aws/config"
	repo list
	process >>"$HOME/.aws/config"
	repo list
	printf '[default]\naws_access_key_id = FILE\naws_secret_access_key = s\n' >"$HOME/.aws/credentials"
	repo list
	export AWS_ACCESS_KEY_ID=ENVIRONMENT AWS_SECRET_ACCESS_KEY=s
	repo list
	repo --profile default list
	assert_equal "$(keys)" 'CONFIG PROCESS1 FILE ENVIRONMENT FILE'
}

@test "keys: one that has expired is renewed, once for a request" {
	{ echo '[default]' && process; } >"$HOME/.aws/config"
	fake_does ok 'expired PROCESS1'
	run -0 repo put a b c <<<one
	assert_equal "$(keys)" 'PROCESS1 PROCESS1 PROCESS2 PROCESS2'
	fake_does '403 AccessDenied'
	run -$REFUSED repo list
	assert_equal "$(keys)" 'PROCESS3 PROCESS4'
}

@test "keys: a credential_process that fails, and a profile of another kind, say what to do" {
	printf '[profile fails]\ncredential_process = exit 7\n[profile old]\ncredential_process = echo hush\n' >"$HOME/.aws/config"
	printf '[profile sso]\nsso_session = work\n' >>"$HOME/.aws/config"
	run -$REFUSED repo --profile fails list
	assert_output 'repo: credential_process of the profile fails: the command ended with code 7'
	run -$REFUSED repo --profile old list
	assert_output 'repo: credential_process of the profile old: the response is not a JSON object'
	AWS_WEB_IDENTITY_TOKEN_FILE='' run -$REFUSED repo --profile sso list
	assert_output --partial 'credential_process = aws configure export-credentials --profile sso'
}

@test "keys: a role is used only where the cluster file asks for it" {
	local line role
	line="archive s3://test/a endpoint http://127.0.0.1:$(<"$FAKE/port")"
	printf 'format 1\ncluster %032d\n%s\n' 1 "$line" >"$HOME/cluster"
	run -5 ddb-archive probe --home "$HOME"
	assert_output --partial 'only if the archive line of the cluster file says: role web-identity'
	assert_file_not_exists "$ROLES/seen"
	for role in web-identity container instance; do
		printf 'format 1\ncluster %032d\n%s\n' 1 "$line role $role" >"$HOME/cluster"
		AWS_ACCESS_KEY_ID=ENVIRONMENT AWS_SECRET_ACCESS_KEY=s run -0 ddb-archive probe --home "$HOME"
		assert_line --regexp "^key ROLE. \(role $role\)"
	done
	assert_equal "$(jq -r '."x-amz-security-token"' "$FAKE/headers" | uniq | xargs)" 'token-of-ROLE1 token-of-ROLE2 token-of-ROLE3'
	assert_equal "$(head -n 1 "$ROLES/seen")" "POST / $AWS_ROLE_ARN"
}

@test "keys: a role's key is renewed, also when its source is busy at first" {
	fake_does 'expired ROLE1 ROLE3 ROLE5'
	for role in web-identity container instance; do
		touch "$ROLES/busy"
		run -0 repo --role $role list
	done
	assert_equal "$(keys)" 'ROLE1 ROLE2 ROLE3 ROLE4 ROLE5 ROLE6'
}

@test "keys: a role that cannot be had is refused with the reason" {
	echo forged >"$HOME/token"
	run -$REFUSED repo --role web-identity list
	assert_output --partial '400 InvalidIdentityToken: not yours'
	run -$REFUSED repo --role container list
	assert_output --partial '/container: 401'
	printf 'two\nlines\n' >"$HOME/token"
	run -$REFUSED repo --role container list
	assert_output --partial 'the token must be one line of text'
	AWS_EC2_METADATA_DISABLED=true run -$REFUSED repo --role instance list
	assert_output --partial 'AWS_EC2_METADATA_DISABLED is true'
	assert_equal "$(wc -l <"$ROLES/seen")" 2
	assert_file_not_exists "$FAKE/seen"
}

# bats test_tags=long
@test "keys: a profile's role is assumed, from a metadata address only if that role is asked for" {
	{
		printf '[profile base]\n%s\n' "$(process)"
		printf '[profile backups]\nrole_arn = arn:backups\nsource_profile = base\n'
		printf '[profile ec2]\nrole_arn = arn:ec2\ncredential_source = Ec2InstanceMetadata\nddb_aws_role = instance\n'
	} >"$HOME/.aws/config"
	run -$REFUSED repo --profile ec2 list
	assert_output --partial 'only if the archive line of the cluster file says: role instance'
	assert_file_not_exists "$ROLES/seen"
	repo --profile backups list
	repo --profile ec2 --role instance list
	assert_equal "$(<"$ROLES/assumed")" $'PROCESS1 t arn:backups ddb-archive\nROLE2 token-of-ROLE2 arn:ec2 ddb-archive'
	assert_equal "$(keys)" 'ROLE1 ROLE3'
}
