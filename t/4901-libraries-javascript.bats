#!/usr/bin/env bats
# What people use above the AWS SDK for JavaScript, as its own documentation shows it: t/sdk/libraries.
# bats file_tags=long
load bash/helpers
shared_cluster

# Such programs read at once what they have written, and most ask for no consistent reads.
setup_file() {
	cluster_start --any-key
}

library() { # FILE PACKAGE
	need_npm "$2"
	run node --no-warnings --test "$DDB_ROOT/t/sdk/libraries/$1.test.mjs"
	echo "$output"
	assert_success
}

@test "dynamoose makes its tables, and keeps models in them" {
	library dynamoose dynamoose
}

@test "ElectroDB keeps several entities in one table" {
	library electrodb electrodb
}

@test "OneTable keeps attributes unique by transactions" {
	library onetable dynamodb-onetable
}

@test "connect-dynamodb keeps sessions" {
	library sessions connect-dynamodb
}

@test "npm's readers of streams see each change, in order" {
	library streams dynamodb-streams-readable
}
