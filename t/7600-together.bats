#!/usr/bin/env bats
# All features together, each process with its own clock: t/together/run.mjs.  SEED=n: another plan; BIN=DIR: other programs.
# The test that is tagged soak lasts TOGETHER_MINUTES (30) with SOAK=1.
load bash/helpers

SEED=${SEED:-${SOAK:+$RANDOM}}

together() { # OPTION...
	node "$DDB_ROOT/t/together/run.mjs" --seed "${SEED:-1}" ${BIN:+--bin "$BIN"} ${KEEP:+--keep} "$@" 3>&-
}

# bats test_tags=long
@test "together: restores, backups, exports and a recovery have whole transactions, whatever clocks, splits and kills do" {
	together
}

# bats test_tags=long
@test "together: so they have at many seconds of a longer run, while the host key is rotated" {
	together --encryption --rounds 2 --phase 2000 --seconds 20
}

# bats test_tags=long,soak
@test "together: no write, record or restorable second is lost while replicas come and go and all nodes are replaced" {
	local minutes=${TOGETHER_MINUTES:-30}
	if [ -n "${SOAK:-}" ]; then
		set -o pipefail
		together --regions --drains 3 --pause 200 --phase 7000 --minutes "$minutes" --seconds $((minutes * 7)) | sed -u 's/^/# /' >&3
	else
		together --regions --drains 3 --pause 100 --phase 3000 --seconds 20
	fi
}
