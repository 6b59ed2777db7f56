#!/usr/bin/env bats
# The language of policies, without a cluster: t/tools/decide asks common/iam.
load bash/helpers

DECIDE=$DDB_ROOT/build/rel/t/tools/decide

# What the Nth policy in ddb-policy(5) says of a request by the user ann, of the team red.
example() { # N ACTION TABLE [CONTEXT]
	sed -n '/^{$/,/^}$/p' "$DDB_ROOT/man/ddb-policy.5" |
		jq -sc --argjson n "$1" --arg action "$2" --arg table "$3" --argjson context "{${4:-}}" '{identity: [.[$n - 1] | tojson],
			user: "ann", tags: {team: "red"}, $action, arn: "arn:aws:dynamodb:r:111122223333:table/\($table)", $context}' |
		"$DECIDE" | cut -d' ' -f1
}

agree() { # SEED CASES
	run -0 "$DDB_ROOT/t/tools/policies.py" "$DECIDE" "$1" "$2"
	assert_equal "${#lines[@]}" 7 # every outcome has come
}

@test "policies: random ones are judged as by an evaluator that shares no code" {
	agree 1 4000
}

# bats test_tags=long
@test "policies: so are many more, of a new seed" {
	agree "${SEED:-$RANDOM}" 30000
}

@test "policies: the examples of the manual do what it says" {
	assert_equal "$(example 1 Query music/index/i)" allowed
	assert_equal "$(example 1 PutItem music)" no-identity-allow

	assert_equal "$(example 2 BatchGetItem playlists '"dynamodb:LeadingKeys": ["ann"]')" allowed
	assert_equal "$(example 2 BatchGetItem playlists '"dynamodb:LeadingKeys": ["ann", "bob"]')" no-identity-allow
	assert_equal "$(example 2 PartiQLSelect playlists)" no-identity-allow

	assert_equal "$(example 3 GetItem songs '"dynamodb:Attributes": ["id", "plays"], "dynamodb:Select": ["SPECIFIC_ATTRIBUTES"]')" allowed
	assert_equal "$(example 3 GetItem songs '"dynamodb:Attributes": ["id"], "dynamodb:Select": ["ALL_ATTRIBUTES"]')" no-identity-allow
	assert_equal "$(example 3 UpdateItem songs '"dynamodb:Attributes": ["id", "price"], "dynamodb:ReturnValues": ["NONE"]')" no-identity-allow

	assert_equal "$(example 4 Scan songs '"aws:ResourceTag/team": ["red"]')" allowed
	assert_equal "$(example 4 Scan songs)" no-identity-allow
	assert_equal "$(example 4 DeleteTable songs '"aws:ResourceTag/team": ["red"]')" identity-deny
}
