# trigger.bash: for the tests of ddb-trigger.  Each works in its own directory, on the table $T.

setup() {
	T=tab$BATS_TEST_NUMBER
	export XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	local pid
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { tail -n 20 err 2>/dev/null; cluster_logs; }
	for pid in ${TRIGGER:-} ${SERVER:-}; do
		kill -KILL "$pid" 2>/dev/null || :
	done
	[ -z "${OWN_CLUSTER:-}" ] || cluster_teardown
}

with_stream() {
	ddb create "$T" --key id
	ddb tail "$T" --enable --once
}

put() { # ID...
	local id
	for id; do
		ddb put "$T" "{\"id\":\"$id\"}"
	done
}

once() { # OPTION... -- COMMAND...
	ddb-trigger "$T" --checkpoint checkpoint --starting-position TRIM_HORIZON --once "$@"
}

# Starts a trigger in the background, and waits until it is ready.  Its output is appended to the files out and err.
trigger_start() { # OPTION... -- COMMAND...
	rm -f ready
	ddb-trigger "$T" --checkpoint checkpoint --ready-fd 7 "$@" >>out 2>>err 7>ready 3>&- &
	TRIGGER=$!
	wait_for test -s ready
}

trigger_ends() { # SIGNAL STATUS
	local rc=0
	kill -"$1" "$TRIGGER"
	wait "$TRIGGER" || rc=$?
	TRIGGER=
	assert_equal "$rc" "$2"
}

ids() { # of the events on standard input: "1 2,3" for two of them
	jq -r '[.Records[].dynamodb.Keys.id.S] | join(" ")' | paste -sd ,
}

has_delivered() { # ID
	grep -qF "\"id\":{\"S\":\"$1\"}" out
}
