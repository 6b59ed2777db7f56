#!/usr/bin/env bats
# What ddb-operate(7) tells its readers to type.
load bash/helpers

# The page's commands, a line each.  A test cannot wait for ten minutes, have port 8000, press Ctrl-C, or be asked whether it is sure.
commands() {
	page_examples ddb-operate.7.md | sed -n 's/^\$ //p' | sed 's/ --to-time "10 minutes ago"//; s/^ddb up -d$/ddb up -d --port 0/; s/^ddb drop .*/& --yes/
		s/^ddb trace/timeout --preserve-status 2 &/'
}

# bats test_tags=long
@test "ddb-operate(7): every command works" {
	local line n=0 canary
	expect_faults                                    # the page drains a node, and deploys
	temp_dir
	export HOME=$TEMP DDB_HOME_WANTED=$TEMP/.ddb
	cluster_start
	ddb call CreateTable '{"TableName":"music","KeySchema":[{"AttributeName":"artist","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"artist","AttributeType":"S"}],"ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":5}}' >/dev/null
	wait_for active music
	ddb create music-old --key artist:S
	ddb recovery music on
	ddb put music '{"artist":"Bach"}'
	ddb-canary --listen '' 2>"$TEMP/canary.log" 3>&- &
	canary=$!
	wait_for ddb get ddb-canary zone/1
	kill "$canary"
	wait "$canary"

	while read -r line; do
		n=$((n + 1))
		echo "# $line"
		bash -c "$line" </dev/null 3>&- >"$TEMP/out" 2>&1 || { cat "$TEMP/out" && return 1; }
	done < <(commands)
	assert [ "$n" -gt 18 ]
	eval "$(ddb env)"
	assert_equal "$(ddb get music-before Bach | jq -r .artist)" Bach
}
