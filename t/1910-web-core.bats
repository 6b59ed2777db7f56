#!/usr/bin/env bats
# The core of ddb web's page, in Node.js.  t/web/README describes the tests.
load bash/helpers

setup() {
	need_node
}

@test "page: its core keeps items as they are, refuses damaged input, compares, merges and quotes" {
	node "$DDB_ROOT/t/web/core.test.mjs"
}

@test "page: its requests and its commands do the same" {
	cluster_start --replicas 1
	node "$DDB_ROOT/t/web/commands.test.mjs"
}

# bats test_tags=long
@test "page: its requests and its commands do the same with every awkward text" {
	cluster_start --replicas 1
	EVERY=1 node "$DDB_ROOT/t/web/commands.test.mjs"
}
