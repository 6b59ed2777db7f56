# The ledger splits like any table, and transactions go on.  5601-mixed-versions.bats has the same with an earlier version.
load bash/helpers
load bash/bank
load bash/ledger

teardown() {
	[ -z "${PAYERS[*]}" ] || kill "${PAYERS[@]}"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { ddb events; cluster_logs; } || :
	cluster_teardown
}

# bats test_tags=long
@test "ledger: it is split for its size; locks are resolved, tokens hold and expire, and a backup is whole" {
	ledger_survives_splits
	ddb restore "$(ddb backup even)" --as copy
	assert_equal "$(ddb scan copy | sort)" "$(ddb scan even --consistent | sort)"
	run -0 ddb-scrub run --limit-rate 1G
	run -0 ddb-scrub findings
	refute_output
}

# Each node sleeps 20 ms for a request.  A transaction in one partition that is repeated with its token reaches only the ledger.
# bats test_tags=long
@test "ledger: it is split for its heat, and its parts get different leaders" {
	local token tokens i
	export TABLES=even
	expect_faults
	DDB_FAULT=node.request:delay=20ms cluster_start --lease 10s --split-hot 4s
	table_make even
	table_make odd
	read -ra tokens < <(tokens_within token 0 63 32)
	for token in "${tokens[@]}"; do
		wait_for pays many "$token"
	done
	for i in 0 1 2 3; do
		while pay many "${tokens[RANDOM % 32]}" || :; do :; done >/dev/null 2>&1 3>&- &
		PAYERS[i]=$!
	done
	wait_for ledger 'length > 4 and (.[:-3] | map(.replicas[] | select(.role == "leader").node) | unique | length > 1)'
	ddb events --last 1000 | grep 'table #ledger: partition .* was split.*too hot for one node'
	assert_equal "$(paid many)" '32 -'
}
