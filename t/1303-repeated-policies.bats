#!/usr/bin/env bats
# Of repeated policies, the last one's Allows and all Denies count.
# shellcheck disable=SC2016 # ${...} is a variable of a policy
load bash/helpers
load bash/keys
shared_cluster

# policy EFFECT ACTION [MEMBERS]
policy() {
	echo '{"Version":"2012-10-17","Statement":{"Sid":"S","Effect":"'"$1"'","Action":"'"$2"'",'"${3:-\"Resource\":\"*\"}}}"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return 1
	policy Allow 'dynamodb:*' >all
	policy Allow dynamodb:Query >query
	policy Deny dynamodb:Scan >deny
}

@test "key create: an earlier Deny holds, although its Sid is taken" {
	ddb create music --key id
	ddb key create app --policy deny --policy all >key 2>said
	grep -q -e '--policy is repeated: only the Deny statements of deny apply' said
	run -5 as key ddb scan music
	as key ddb query music 1
	ddb user create app --policy - --policy all <deny
}

@test "policy check: earlier Allows do not count, and the verdict names the statement in its own file" {
	jq -s '{Statement: map(.Statement | del(.Sid))}' all query deny >mixed
	run -1 ddb policy check --policy mixed --policy query GetItem music
	run -1 ddb policy check --policy mixed --policy query Scan music
	assert_line 'by statement 3 of mixed'
	run -0 ddb policy check --policy mixed --policy query Query music
	assert_line 'by statement 1 (S) of query'
}

@test "policy check: equal policies get no warning" {
	jq . all >same
	run -0 ddb policy check --policy - --policy same --policy - Scan music <all
	refute_output --partial repeated
}

@test "policy put, role create: resource policies and trust policies keep their Denies" {
	local effect who='"Principal":{"AWS":"arn:aws:iam::000000000000:user/ann"}'
	ddb user create ann
	ddb create orders --key id
	for effect in Allow Deny; do
		policy "$effect" dynamodb:Scan "$who"',"Resource":"*"' >"table-$effect"
		policy "$effect" sts:AssumeRole "$who" >"trust-$effect"
	done
	ddb policy put table/orders --policy table-Deny --policy table-Allow
	assert_equal "$(ddb policy show table/orders | jq -c '[.Statement[].Effect]')" '["Allow","Deny"]'
	ddb role create reader --trust-policy trust-Deny --trust-policy trust-Allow
	run -1 ddb policy check ann sts:AssumeRole role/reader
	assert_output --partial 'explicit deny'
}

@test "user create: a Deny keeps its variables, or is refused" {
	policy Deny dynamodb:Scan '"Resource":"arn:aws:dynamodb:*:*:table/${aws:username}"' >own
	jq 'del(.Version)' all >old
	ddb user create bob --policy own --policy old
	assert_equal "$(ddb policy show bob | jq -r .Version)" 2012-10-17
	jq 'del(.Version)' own >plain
	run -2 ddb user create cy --policy own --policy plain
	assert_output --partial 'a variable in own, but plain text in plain'
}

@test "user create: a Deny that cannot be read or does not fit is refused" {
	run -2 ddb user create dan --policy missing --policy all
	assert_output --partial 'missing: No such file'
	jq '.Statement |= [del(.Sid) as $s | range(256) | $s]' deny >many
	run -2 ddb user create dan --policy deny --policy many
	assert_output --partial 'together these files exceed'
	run -1 ddb user show dan
}
