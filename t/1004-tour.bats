#!/usr/bin/env bats
# The tour of README.md, with the programs of the checkout.
load helpers
load tour

@test "tour: every line of README.md works" {
	THROTTLE=yes cluster_start
	cd "$BATS_TEST_TMPDIR"
	ln -s "$DDB_ROOT/bin" bin
	tour
}
