# More hosts join than a cluster has routers.
# bats file_tags=long,alone
load bash/helpers
load bash/homes

setup() {
	temp_dir
	choose_net
	unset DDB_TOKEN DDB_SECRET
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/*/log/{ddb,hostd,autoadmin}.log || true
	homes_down
	temp_remove
}

@test "join: the 65th host has a node, and is told that it has no router" {
	local n token
	enrol a init
	token=$(at a token --uses 64)
	for n in {2..65}; do
		# shellcheck disable=SC2034 # homes.bash reads it
		NUMBER[h$n]=$n
		run -0 enrol "h$n" join "$token" --zone a --no-wait
		[ "$n" -lt 65 ] || break
		refute_output --partial 'no router'
		at "h$n" down
		rm -r "${TEMP:?}/h$n"
	done
	assert_output --partial 'has no router: a cluster has at most 64'
	assert_equal "$(grep -c '^node ' "$TEMP/h65/cluster") $(grep -c '^router ' "$TEMP/h65/cluster")" '65 64'
	is_up() {
		{ at a node list --json || :; } | jq -se 'any(.name == "a65" and .up)'
	}
	wait_for is_up
}
