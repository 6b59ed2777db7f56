# load.bash: the load of t/kill beside a test that has a cluster of its own.  SEED repeats its dice.
# A file with a setup or teardown of its own calls load_setup and load_teardown there.

load_setup() {
	SEED=${SEED:-$(od -An -N3 -tu4 /dev/urandom | tr -d ' ')}
	echo "seed $SEED"
}

# PAUSED is a process that the test has stopped, if there is one.
load_teardown() {
	[ -z "${PAUSED:-}" ] || kill -CONT "$PAUSED" 2>/dev/null || true
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { cat "$TEMP/load.out"; cluster_logs; }
	load_stop
	cluster_teardown
}

setup() {
	load_setup
}

teardown() {
	load_teardown
}

# Until load_end.  What it finds wrong is printed there.
load_begin() { # [OPTION...]
	rm -f "$TEMP/load.out"
	mkfifo "$TEMP/in"
	"$DDB_ROOT/build/rel/t/kill/kill" --attach "$DDB_HOME" --rate 300 --connections 24 --floor 5 --seed "$SEED" \
		--history "$TEMP/hist" "$@" <"$TEMP/in" >"$TEMP/load.out" 2>&1 3>&- &
	LOAD=$!
	exec 9>"$TEMP/in"
	wait_for grep -q '^# loading' "$TEMP/load.out"
	# Something must be there that can be lost.
	wait_for rows_at_least 40
}

load_end() {
	local rc=0
	exec 9>&-
	wait "$LOAD" || rc=$?
	LOAD=
	[ $rc -eq 0 ] && ! grep -q '^not ok' "$TEMP/load.out" && grep -q '^ok kill: .* linearizable' "$TEMP/load.out"
}

# By what load_end has found.
no_request_failed() {
	grep -E '^# (put|cas|get|eventual|append|list|query|scan)' "$TEMP/load.out" | grep -vE ' 0 maybe +(0 no|[0-9]+ no \(conditions\))$' && return 1
	[ "$(grep -c '^# put .* ok ' "$TEMP/load.out")" -eq 1 ]
}

load_stop() {
	exec 9>&-
	[ -z "${LOAD:-}" ] || wait "$LOAD" || true
}

rows_at_least() {
	[ "$(ddb call Scan '{"TableName":"kill","Select":"COUNT","ConsistentRead":true}' 9>&- | jq .Count)" -ge "$1" ]
}
