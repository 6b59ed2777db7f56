#!/usr/bin/env bats
# Every operation with the longest, emptiest and deepest members that the service's model allows, and with more.
load bash/helpers

# bats test_tags=long
@test "extremes: no request ends a process, or gets another status than 200 and 400" {
	need /usr/bin/aws awscli
	cluster_start --any-key
	"$DDB_ROOT/t/tools/extremes.py" "$DDB_PORT" "${SEED:-1}" "$((${SOAK:-0} ? 100000 : 2000))"
	refute grep -rE 'Assertion|killed by signal' "$DDB_HOME/log"
}
