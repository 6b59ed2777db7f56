#!/usr/bin/env bats
# All features together, each process with its own clock: t/together/run.mjs.  SEED=n: another plan; BIN=DIR: other programs.
load helpers

SEED=${SEED:-${SOAK:+$RANDOM}}

together() { # OPTION...
	node "$DDB_ROOT/t/together/run.mjs" --seed "${SEED:-1}" ${BIN:+--bin "$BIN"} ${KEEP:+--keep} "$@" 3>&-
}

# bats test_tags=long
@test "together: restores, backups, exports and a recovery have whole transactions, whatever clocks, splits and kills do" {
	together
}

# bats test_tags=long
@test "together: so they have at many seconds of a longer run, and at 200 in a soak" {
	if [ -n "${SOAK:-}" ]; then
		together --rounds 5 --phase 7000 --seconds 200
	else
		together --rounds 2 --phase 2000 --seconds 20
	fi
}
