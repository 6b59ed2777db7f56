#!/usr/bin/env bats
# A named profile, where there is also a cluster in ~/.ddb.  t/unit/common/client/client_find has the order of the settings.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/versions

teardown() {
	cluster_teardown
}

# Makes the cluster that of ~/.ddb, in a shell that knows nothing else.  A request for AWS would end at a closed port.
as_usual_home() {
	mkdir -p "$TEMP/user/.aws"
	ln -s "$DDB_HOME" "$TEMP/user/.ddb"
	CONFIG=$TEMP/user/.aws/config
	CLOSED=http://127.0.0.1:$(held_port)
	printf '[profile prod]\nregion = eu-west-1\naws_access_key_id = PROD\naws_secret_access_key = s\n' >"$CONFIG"
}

user() { # [VARIABLE=VALUE...] COMMAND...
	env -i "${DEATHS_ENV[@]}" PATH="$PATH" HOME="$TEMP/user" https_proxy="$CLOSED" "$@"
}

@test "profiles: a cluster that takes any key is never used silently in place of a profile's server" {
	cluster_start --replicas 1 --any-key
	as_usual_home
	printf '[profile far]\nendpoint_url = %s\naws_access_key_id = FAR\naws_secret_access_key = s\n' "$CLOSED" >>"$CONFIG"
	for command in 'ddb --profile prod tables' 'ddb tables --profile prod' 'AWS_PROFILE=prod ddb tables'; do
		# shellcheck disable=SC2086
		run -0 user $command
		assert_output --regexp '^[^'$'\n'']*prod has no endpoint_url.*/\.ddb.*--endpoint https://dynamodb.eu-west-1.amazonaws.com for AWS$'
	done
	run -4 user AWS_PROFILE=far ddb call ListTables --once
	assert_output "ddb: $CLOSED: Connection refused"
	AWS_CONFIG_FILE=$CONFIG run -0 ddb --profile prod tables
	assert_output --partial 'prod has no endpoint_url'
	AWS_CONFIG_FILE=$CONFIG run -0 ddb --profile far tables
	assert_output --partial "far has the endpoint $CLOSED, but AWS_ENDPOINT_URL_DYNAMODB takes precedence"
	run -0 user ddb --home "$DDB_HOME" --profile far tables
	assert_output ''
	run -0 user ddb tables
	assert_output ''
	run -0 user AWS_PROFILE=prud ddb tables
	assert_output --regexp 'there is no profile \[prud\] in .*/config or .*/credentials; using the local cluster in '
	run -0 user AWS_ENDPOINT_URL="$CLOSED" AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true ddb tables
	assert_output --partial 'AWS_ENDPOINT_URL is ignored'
	printf '[default]\nendpoint_url = %s\n' "$CLOSED" >>"$CONFIG"
	run -0 user ddb tables
	assert_output --partial "the profile default has the endpoint $CLOSED, but $TEMP/user/.ddb takes precedence"
	run -0 user DDB_HOME="$DDB_HOME" ddb tables
	assert_output ''
}

# bats test_tags=long
@test "profiles: a user's key and a role of the cluster work without a word, in workers too, and a key of AWS is refused" {
	cluster_start --replicas 1
	as_usual_home
	ddb create music --key id
	ddb put music '{"id":"1"}'
	ddb key create ann --sh | sed -nE "s/^export (AWS_ACCESS_KEY_ID|AWS_SECRET_ACCESS_KEY)='(.*)'/\L\1\E = \2/p" >"$TEMP/ann"
	ddb role create reader --trust ann --read music
	printf '[profile ann]\n%s\n[profile reader]\nsource_profile = ann\nrole_arn = arn:aws:iam::000000000000:role/reader\n' \
		"$(<"$TEMP/ann")" >>"$CONFIG"
	run -5 user ddb --profile ann get music 1
	assert_output --regexp '^ddb: AccessDeniedException: [^ ]* [^ ]*user/ann is not authorized'
	run -0 user ddb --profile reader get music 1 --consistent
	assert_output '{"id":"1"}'
	run -5 user ddb --profile reader load music <<<'{"id":"2"}'
	assert_output --partial 'assumed-role/reader/ddb is not authorized'
	AWS_CONFIG_FILE=$CONFIG run -0 ddb get music 1 --consistent --profile reader
	assert_output '{"id":"1"}'
	run -0 user ddb --profile reader get music 1 --consistent --endpoint "$AWS_ENDPOINT_URL"
	assert_output '{"id":"1"}'
	printf '[profile imported]\nregion = us-east-1\n%s\n' "$(<"$TEMP/ann")" >>"$CONFIG"
	run -5 user ddb --profile imported get music 1
	assert_line --index 0 --partial 'imported has no endpoint_url'
	sed -i '/^region = eu-west-1/d' "$CONFIG"
	for command in 'get music 1' 'tail music --once'; do
		# shellcheck disable=SC2086
		run -5 user ddb --profile prod $command
		assert_line --index 0 --partial 'prod has no endpoint_url'
		assert_line --index 1 --partial 'security token'
	done
}

# bats test_tags=long
@test "profiles: a trigger goes on with the default checkpoint of a version that signed with the root key" {
	local id=0 profile
	need_release
	cluster_start --replicas 1 --any-key --format-level 8
	as_usual_home
	printf '[profile near]\nregion = eu-west-1\nendpoint_url = http://localhost:%s\n' "$DDB_PORT" >>"$CONFIG"
	printf '[near]\naws_access_key_id = NEAR\naws_secret_access_key = s\n' >"$TEMP/user/.aws/credentials"
	ddb create music --key id
	ddb tail music --enable --once
	delivers() { # DDB PROFILE: it gets the next item, and no other
		ddb put music "{\"id\":\"$((++id))\"}"
		run -0 --separate-stderr user "$1" --profile "$2" trigger music --starting-position TRIM_HORIZON --once -- cat
		assert_equal "$(jq -r '.Records[].dynamodb.Keys.id.S' <<<"$output")" $id
	}
	delivers "$OLD/ddb" prod
	for profile in prod near; do
		delivers ddb $profile
	done
	delivers "$OLD/ddb" near
}

# bats test_tags=long
@test "profiles: the endpoint of AWS wins over a home and its variables, for Streams too" {
	local url=https://dynamodb.eu-west-1.amazonaws.com
	cluster_start --replicas 1 --any-key
	as_usual_home
	export AWS_CONFIG_FILE=$CONFIG AWS_ENDPOINT_URL_DYNAMODB_STREAMS=$AWS_ENDPOINT_URL https_proxy=$CLOSED no_proxy='' NO_PROXY=''
	run -4 ddb call DynamoDBStreams_20120810.ListStreams --once --profile prod --endpoint $url
	assert_output --partial 'https://streams.dynamodb.eu-west-1.amazonaws.com: '
	run -4 ddb --profile prod --endpoint $url call DynamoDBStreams_20120810.ListStreams --once
	assert_output --partial 'https://streams.dynamodb.eu-west-1.amazonaws.com: '
}
