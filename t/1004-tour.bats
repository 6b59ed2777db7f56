#!/usr/bin/env bats
# The tour of README.md, with the programs of the checkout.
load bash/helpers
load bash/tour

@test "tour: every line of README.md works" {
	THROTTLE=yes cluster_start
	cd "$BATS_TEST_TMPDIR"
	ln -s "$DDB_ROOT/bin" bin
	tour
}
