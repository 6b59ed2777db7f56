#!/usr/bin/env bats
# ddb key, ddb user, ddb role and ddb policy, on a running cluster.  Each test has users and tables of its own.
load bash/helpers
load bash/keys
shared_cluster

setup_file() {
	cluster_start
	ddb create music --key id
	ddb create orders --key id
	ddb create secret --key id
	ddb put music '{"id":"1","by":"Ann"}'
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return 1
}

@test "key create: the key works in the next line, with its rights and no others, until it is revoked" {
	ddb key create app --read music --write orders >app
	assert_equal "$(grep -v ACCESS_KEY app)" "$(ddb env | grep -v ACCESS_KEY)"
	run -0 as app ddb get music 1
	assert_output '{"by":"Ann","id":"1"}'
	as app ddb put orders '{"id":"1"}'
	run -5 as app ddb put music '{"id":"2"}'
	assert_output --partial 'user/app is not authorized to perform: dynamodb:PutItem on resource: arn:aws:dynamodb:us-east-1:000000000000:table/music'
	run -5 as app ddb scan secret
	run -1 grep -rqF "$(as app printenv AWS_SECRET_ACCESS_KEY)" "$DDB_HOME"
	ddb key revoke "$(as app printenv AWS_ACCESS_KEY_ID)"
	run -5 as app ddb get music 1
	assert_output --regexp 'UnrecognizedClientException.*may have been revoked.*ddb key list.*--any-key'
	assert_equal "$(stat -c %a "$DDB_HOME/access.key")" 600
}

@test "key create: a second one adds a key, and never changes rights" {
	ddb key create twice --read music --read orders --tag team=a --json >first
	jq -e '.user == "twice" and .expires == null and .endpoint == env.AWS_ENDPOINT_URL and .region == "us-east-1"' first
	ddb key create twice --read orders --read music --fish | grep -q '^set -gx AWS_SECRET_ACCESS_KEY '
	run -1 --separate-stderr ddb key create twice --write music
	assert_output ''
	assert_regex "$stderr" 'user twice exists with other policies'
	run -1 ddb key create twice --read music
	run -1 ddb key create twice --tag team=b
	ddb user show twice --json | jq -e '(.keys | length) == 2 and .tags == {team: "a"} and (.policies.default.Statement | length) == 1'
	run -0 ddb key list
	assert_line --index 1 --regexp "^$AWS_ACCESS_KEY_ID +- +root "
	assert_line --regexp "^$(jq -r .access_key_id first) +twice +active "
	refute_output --partial "$(jq -r .secret_access_key first)"
}

@test "key rotate: the old key works for the grace period" {
	ddb key create turns --read music >old
	ddb key rotate turns >new
	as old ddb get music 1
	as new ddb get music 1
	ddb key list turns --json | jq -se 'map(.expires != null) | sort == [false, true]'
	run -2 ddb key rotate "$(as old printenv AWS_ACCESS_KEY_ID)"
	assert_output --partial 'say when the new one expires'
	ddb key rotate turns --grace 1ms >newer
	run -5 as new ddb get music 1
	ddb key list turns --json | jq -se 'map(.state) | sort == ["active", "active", "expired"]'
	ddb key rotate turns --grace 0 >newest
	run -5 as newer ddb get music 1
	ddb key list turns --json | jq -se 'map(.state) == ["active", "active"]'
	ddb key revoke turns
	run -5 as newest ddb get music 1
	run -1 ddb key revoke turns
	run -2 ddb key revoke "$AWS_ACCESS_KEY_ID"
	assert_output --partial 'is a root key'
}

@test "mistakes in a command line are refused, and change nothing" {
	local words why
	echo '{"Statement":{"Effect":"Allow","Action":"*","Resource":"*","Condition":{"StringEqual":{"a":"b"}}}}' >bad.json
	policy Allow GetItem '"*"' '{"ForAllValues:StringEquals":{"aws:Other":"a","dynamodb:LeadingKey":"a"}}' >misspelt.json
	while IFS='|' read -r words why; do
		eval "run -2 ddb $words </dev/null"
		assert_output --partial "$why"
	done <<-'END'
		key make x|must be list, create, rotate, revoke, export, import, adopt or new-seal
		key create|create takes USER
		key create 'n o'|is not the name of a user
		key create no --read a,b|repeat the option
		key create no --read '*-prod'|the only wildcard is a * at the end
		key create no --read ''|is not the name of a table
		key create no --read music --policy bad.json|give either --policy
		key create no --policy bad.json|bad.json: line 1
		key create no --policy misspelt.json|no condition key "dynamodb:LeadingKey"; did you mean dynamodb:LeadingKeys?
		key create no --policy missing.json|missing.json: No such file
		key create no --policy /dev/zero|has more than 1 MB
		key create no --policy '{}'|the name of a file
		key create no --tag team|is not KEY=VALUE
		key create no --json --fish|only one of
		key revoke no --read music|--read does not apply to revoke
		key export --out .|is not a regular file
		key import|standard input: it is empty
		user update no|needs an option
		role create no|specify who may assume the role
		role create no --trust a --max-session 13h|--max-session
		policy put no|put needs --policy
		policy put table/music --read music|must name its principals; use --policy
		policy show table/music default|has no name
		policy mode off|enforce or log
		policy check no GetItem music|there is no caller no
		policy check no TransactWriteItems music|is not a policy action
		policy check no GetItem|needs a resource
		policy check no GetRecords music|table/NAME/stream/LABEL
		policy check no GetItem music --context aws:Nothing=1|is not a condition key
	END
	run -1 ddb user show no
	run -1 ddb role create no --trust nobody
	assert_output --partial 'there is no user nobody'
}

@test "user, policy: policies are put, listed, shown and removed, and hold at once" {
	ddb key create carol >carol
	run -5 as carol ddb scan music
	ddb policy put carol --read 'mus*'
	as carol ddb scan music
	policy Deny Scan '"*"' | sed 's/$/\r/' | iconv -t UTF-16 | ddb policy put user/carol no-scan --policy -
	run -5 as carol ddb scan music
	assert_output --partial 'explicit deny'
	assert_equal "$(ddb policy list carol | awk 'NR > 1 { print $1, $2 }' | xargs)" 'user/carol default user/carol no-scan'
	assert_equal "$(ddb policy show carol no-scan)" "$(policy Deny Scan '"*"' | command jq .)"
	ddb policy remove carol no-scan
	as carol ddb scan music
	run -1 ddb policy remove carol no-scan
	ddb user update carol --tag a=1 --tag B=0
	ddb user update carol --untag a --tag b=2=3
	run -0 ddb user list
	assert_line --regexp '^carol +[-0-9T:]+Z +1 +default +b=2=3$'
	ddb user remove carol
	run -5 as carol ddb scan music
	run -1 ddb key list carol
}

@test "policy: a resource that can match nothing here gets a warning" {
	local arn why n=0
	while IFS='|' read -r arn why; do
		policy Deny Scan "[\"*\",\"$arn\"]" >stray.json
		run -0 ddb user create "stray$((++n))" --policy stray.json
		if [ -n "$why" ]; then assert_output --partial "\"$arn\" matches nothing here: $why"; else refute_output --partial warning; fi
	done <<-'END'
		arn:aws:dynamodb:us-east-1:123456789012:table/music|this cluster's account is 000000000000
		arn:aws:iam::123456789012:role/reader|this cluster's account is 000000000000
		arn:aws:dynamodb:table/music|this cluster's region is us-east-1
		arn:aws:dynamodb:*:*:music|its last field must begin with table/
		arn:aws:dynamodb:us-*:0000*:t*|
		arn:aws:dynamodb::000000000000:global-table/music|
		arn:aws:s3:::bucket/*|
	END
	policy Deny Scan '"arn:aws:dynamodb:*:1:*"' >stray.json
	run -0 ddb policy put stray1 --policy stray.json
	assert_output --partial 'matches nothing here'
}

@test "policy: the output of get-policy-version is taken, with all its warnings, and white space does not count" {
	jq -n --indent 7 '{PolicyVersion: {VersionId: "v1", Document: {Statement: [
		{Effect: "Allow", Action: "iam:PassRole", Resource: "arn:aws:iam::1:role/a", Condition: {StringLike: {"iam:PassedToService": "a"}}},
		{Effect: "Deny", Action: ["dynamodb:DeleteTables", "dynamodb:Scans"], Resource: "*"},
		{Effect: "Deny", Action: "dynamodb:GetRecords", Resource: "arn:aws:dynamodb:*:*:table/music"},
		{Effect: "Allow", Action: "dynamodb:Scan", Resource: [range(500) | "arn:aws:dynamodb:*:*:table/t\(.)"]}]}}}' >version.json
	run -0 ddb user create wrapped --policy version.json
	assert_equal "$(grep -c warning: <<<"$output")" 3
	assert_output --regexp "DeleteTables.*line $(grep -n Scans version.json | cut -d: -f1): .*Statement 3: this Deny can match nothing"
	ddb user create wrapped --policy version.json
	ddb policy check wrapped Scan t499
	jq '.PolicyVersion.Document |= (tojson | @uri)' version.json | ddb policy check --policy - Scan t499
	run -2 ddb policy put wrapped --policy <(cat version.json version.json)
	run -2 ddb policy put wrapped --policy <(jq '.PolicyVersion.Document.Statement |= . + .' version.json)
	assert_output --partial 'bytes without white space'
}

@test "role: create is repeatable, and update changes only what it names" {
	ddb user create dave
	ddb role create reader --trust dave --read music
	ddb role create reader --trust dave --read music
	run -1 ddb role create reader --trust dave --max-session 2h
	assert_output --partial 'a different maximum session duration'
	ddb role update reader --max-session 2h --tag team=data
	ddb role list --json | jq -e 'select(.role == "reader") | .max_session_s == 7200 and .tags.team == "data" and .policies.default and
		.trust_policy.Statement[0].Principal.AWS == ["arn:aws:iam::000000000000:user/dave"]'
	run -0 ddb policy check dave sts:AssumeRole role/reader
	assert_line 'by statement 1 of the trust policy of role/reader'
	run -1 ddb policy check dave sts:TagSession role/reader
	ddb role show reader --json | jq '.trust_policy | .Statement[0].Principal.AWS[0] += "x"' >trust.json
	run -2 ddb role update reader --trust-policy trust.json
	assert_output --partial davex
	ddb role remove reader
	run -1 ddb role show reader
}

@test "policy check: names the statement, and needs no cluster for a file" {
	ddb user create erin --write orders
	run -0 ddb policy check erin PutItem orders
	assert_output "allowed: dynamodb:PutItem on arn:aws:dynamodb:us-east-1:000000000000:table/orders
by statement 2 (Write) of policy default of user/erin"
	ddb policy check erin Query orders --index by-day --json |
		jq -e '.allowed and .holder == "user/erin" and .policy == "default" and .statement == 1 and .sid == "Read"'
	run -1 ddb policy check erin ListTables
	assert_line 'because no identity-based policy allows the dynamodb:ListTables action'
	ddb policy check "$AWS_ACCESS_KEY_ID" DeleteTable orders
	policy Allow GetItem '"*"' '{"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":"${aws:username}"}}' >own.json
	check() { ddb --home "$PWD/nowhere" policy check --policy own.json GetItem scores --context aws:username=erin "$@"; }
	check --key erin
	run -1 check --key erin --key frank
	run -0 check
	assert_output --partial 'a policy tests dynamodb:LeadingKeys, which is not set in this request'
}

@test "key import: AWS's files as people save them; the same import again changes nothing" {
	printf '[default]\nregion = x\n\n[shop]\naws_access_key_id = AKIASHOP\naws_secret_access_key = a/b+c\n' >credentials
	ddb key import credentials --read music
	AWS_ACCESS_KEY_ID=AKIASHOP AWS_SECRET_ACCESS_KEY=a/b+c ddb get music 1
	run -0 ddb key import --read music <credentials
	assert_output --partial '0 added, 0 replaced, 1 unchanged'
	printf '\xef\xbb\xbfAccess key ID,Secret access key\r\nAKIASHOP,other\r\n' >keys.csv
	run -2 ddb key import keys.csv
	assert_output --partial 'give one with --user'
	run -1 ddb key import keys.csv --user shop
	assert_output --partial 'line 2: key AKIASHOP exists with another secret'
	ddb key import keys.csv --user shop --replace
	AWS_ACCESS_KEY_ID=AKIASHOP AWS_SECRET_ACCESS_KEY=other ddb get music 1
	cat credentials "$DDB_HOME/credentials" | sed s/SHOP/NEW/ >with-root
	run -2 ddb key import with-root
	assert_output --partial 'is a root key'
	refute_output --partial "$AWS_SECRET_ACCESS_KEY"
	assert_equal "$(ddb key list shop --json | jq -r .access_key_id)" AKIASHOP
}

@test "key import: a command may go on in a second line, but a secret may not" {
	printf '[tool]\ncredential_process = get\n  key\n  now\n[wrapped]\naws_access_key_id = AKIAWRAPPED\naws_secret_access_key = first\n  second\n' >credentials
	run -2 ddb key import credentials
	assert_output --partial 'line 8: this is neither'
}

@test "key import: the export of format 1" {
	ddb key import "$DDB_ROOT/t/golden/access-export-v1.jsonl"
	run -2 ddb key import <(sed 's/"Effect"/"Condition":{"Null":{"dynamodb:Atributes":"true"}},&/' "$DDB_ROOT/t/golden/access-export-v1.jsonl")
	assert_output --partial 'did you mean dynamodb:Attributes?'
	AWS_ACCESS_KEY_ID=AKIAGOLDEN AWS_SECRET_ACCESS_KEY=not/a/secret ddb get music 1
	assert_equal "$(ddb key export | grep -i golden)" "$(grep -i golden "$DDB_ROOT/t/golden/access-export-v1.jsonl")"
}

# bats test_tags=long
@test "policy: a table's resource policy, and check with it and with the table's tags" {
	ddb create shared --key id
	ddb key create gina >gina
	run -1 ddb policy show table/shared
	policy Allow Scan '"*"' '{"StringEquals":{"aws:ResourceTag/open":"yes"}}' |
		jq '.Statement[0].Principal.AWS = "arn:aws:iam::000000000000:user/gina"' >shared.json
	ddb policy put table/shared --policy shared.json
	assert_equal "$(ddb policy show table/shared | jq -S .)" "$(jq -S . shared.json)"
	ddb policy list table/shared --json | jq -e '.holder == "table/shared" and .name == null'
	run -1 ddb policy check gina Scan shared
	run -5 as gina ddb call Scan '{"TableName":"shared"}'
	ddb tag shared open=yes
	run -0 ddb policy check gina Scan shared
	assert_line 'by statement 1 of the resource policy of table/shared'
	wait_for as gina ddb call Scan '{"TableName":"shared"}'
	ddb policy remove table/shared
	run -1 ddb policy check gina Scan shared
	run -1 ddb policy remove table/shared
	run -1 ddb policy put table/missing --policy shared.json
}

# bats test_tags=long
@test "commands that run at once lose none of each other's changes" {
	local i pids=()
	for i in 1 2 3 4 5 6; do
		{ ddb key create crowd --read music && ddb policy put crowd "p$i" --read orders; } >/dev/null 3>&- &
		pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i"; done
	ddb user show crowd --json | jq -e '(.keys | length) == 6 and (.policies | length) == 7'
}

# bats test_tags=long
@test "more keys than fit into one change are imported and removed" {
	{
		echo 'User name;Access key ID;Secret access key'
		seq -f 'many;AKIAMANY%g;secret' 300
	} | ddb key import --read music
	AWS_ACCESS_KEY_ID=AKIAMANY300 AWS_SECRET_ACCESS_KEY=secret ddb get music 1
	run -2 ddb key rotate many
	assert_output --partial 'has several keys'
	ddb user remove many
	run -0 ddb key list
	refute_output --partial AKIAMANY
}

# bats test_tags=long
@test "policy mode: log lets everything through, and status says so" {
	own_cluster
	assert_equal "$(ddb policy mode)" enforce
	assert_equal "$(ddb policy mode -j)$(ddb policy mode enforce --json)" '{"mode":"enforce"}{"mode":"enforce"}'
	ddb key create nobody >nobody
	ddb policy mode log
	assert_equal "$(ddb policy mode)" log
	as nobody ddb tables
	run -0 ddb status
	assert_output --partial 'policies are not enforced'
	ddb policy mode enforce
	run -5 as nobody ddb tables
	run -0 ddb status
	refute_output --partial 'policies are not enforced'
}

# bats test_tags=long
@test "access.key: a host without the cluster's is told so; new-seal replaces it" {
	own_cluster
	ddb create things --key id
	ddb key create app --read things >app
	run -2 script -qec 'ddb key export' /dev/null
	assert_output --partial 'secrets in plain text'
	ddb key export --out export
	assert_equal "$(stat -c %a export)" 600
	rm "$DDB_HOME/access.key"
	run -2 ddb key create app
	assert_output --partial access.key
	assert_file_not_exists "$DDB_HOME/access.key"
	run -1 ddb key new-seal
	ddb key revoke app
	ddb key new-seal
	run -2 ddb key import <(head -n -1 export)
	assert_output --partial 'cut off'
	ddb key import export
	as app ddb scan things
	ddb down
	run -4 ddb key list
}

@test "policy: a Deny on a key of sessions gets a warning for a user, and none for a role" {
	policy Deny '*' '"*"' '{"Bool":{"aws:MultiFactorAuthPresent":"false"}}' >mfa.json
	run -0 ddb user create mfa --policy mfa.json
	assert_output --partial 'no caller to whom it applies meets its condition on aws:MultiFactorAuthPresent'
	run -0 ddb policy put mfa --policy mfa.json
	assert_output --partial 'can match nothing'
	run -0 ddb role create mfa --trust mfa --policy mfa.json
	refute_output --partial warning
}

@test "policy check: as in a router, a role's tags count, a table's not for CreateTable, and nothing for DescribeEndpoints" {
	ddb create tagged-live --key id
	ddb tag tagged-live stage=live
	policy Allow '*' '"*"' | ddb user create staged --policy -
	policy Deny '*' '"*"' '{"StringEquals":{"aws:ResourceTag/stage":"live"}}' | jq '.Statement[0].Action = "*"' | ddb policy put staged no --policy -
	ddb role create live --trust staged --tag stage=live
	run -1 ddb policy check staged sts:AssumeRole role/live
	run -1 ddb policy check staged DeleteTable tagged-live
	ddb policy check staged CreateTable tagged-live
	ddb policy check staged ListBackups tagged-live
	ddb policy check role/live DescribeEndpoints
}
