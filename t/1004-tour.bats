#!/usr/bin/env bats
# The first section of ddb-tour(7), with the programs of the checkout.  The tests of the packages run it too.
load bash/helpers
load bash/tour

@test "tour: every line of ddb-tour(7) about a table and its cluster works" {
	THROTTLE=yes cluster_start
	cd "$BATS_TEST_TMPDIR"
	QUICK=1 tour
}
