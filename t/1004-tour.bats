#!/usr/bin/env bats
# The tours of README.md and ddb-tour(7), with the programs of the checkout.
load bash/helpers
load bash/tour

setup() {
	THROTTLE=yes cluster_start
	cd "$BATS_TEST_TMPDIR" || return
	ln -s "$DDB_TEST_BIN" bin
}

@test "tour: every line of README.md works" {
	tour readme_lines
}

# bats test_tags=long
@test "tour: every line of ddb-tour(7) about a table and its cluster works" {
	QUICK=1 tour
}

@test "tour: the pipelines of ddb-tour(7) work" {
	ddb create music --key artist --sort song
	ddb put music '{"artist":"Bach","song":"Air","year":1731}'
	run -0 bash -eo pipefail -c "$(page_lines Pipelines | sed 's/\\e/\\/g')"
	assert_equal "${lines[-1]}" 1
	assert grep -q 1731 gone
}
