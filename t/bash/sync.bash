# sync.bash: for the long tests of ddb sync.  They have two servers, the sides old and new, and work in $TEMP.
load bash/aws

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP AWS_EC2_METADATA_DISABLED=true
	cd "$TEMP" || return
}

teardown() {
	local rc=0 side
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 100 "$TEMP"/*.err 2>/dev/null || :
	[ -z "${PIDS:-}" ] || kill -KILL "${PIDS[@]}" 2>/dev/null || :
	aws_stop
	cd /
	for side in old new; do
		DDB_HOME=$TEMP/$side-home cluster_stop || rc=1
	done
	temp_remove
	return $rc
}

side_env() { # SIDE PORT KEY SECRET
	echo "export DDB_PORT=$2 AWS_ENDPOINT_URL=http://127.0.0.1:$2 AWS_ACCESS_KEY_ID=$3 AWS_SECRET_ACCESS_KEY=$4 AWS_REGION=us-east-1" >>"$1.env"
}

# side_start SIDE [OPTION...]: a cluster in SIDE-home.  SIDE.env has its variables; the test's environment has none of them.
side_start() {
	DDB_HOME_WANTED=$TEMP/$1-home cluster_start --sweep 500ms "${@:2}"
	echo "export DDB_HOME=$DDB_HOME" >"$1.env"
	side_env "$1" "$DDB_PORT" "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY"
	unset DDB_HOME DDB_PORT AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_REGION AWS_DEFAULT_REGION "${!AWS_ENDPOINT_URL@}"
}

# dynoxide_start SIDE: the same with Dynoxide, in memory.
dynoxide_start() {
	local program port
	need_installed program tools/dynoxide
	port=$(held_port)
	rm -f dynoxide.err
	"$program" --host 127.0.0.1 --port "$port" >dynoxide.err 2>&1 3>&- &
	PIDS+=($!)
	wait_for grep -q listening dynoxide.err
	side_env "$1" "$port" any any
}

# proxy_start SIDE [OPTION...]: t/fakes/aws before that side.  Its profile has the side's name.
proxy_start() {
	local -x DDB_HOME DDB_PORT AWS_ENDPOINT_URL AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_REGION
	# shellcheck source=/dev/null
	. "$TEMP/$1.env"
	aws_start "$@"
}

# on SIDE ARG...: a command of ddb that goes to the server itself.
on() {
	(
		# shellcheck source=/dev/null
		. "$TEMP/$1.env"
		exec ddb "${@:2}"
	)
}

# sync_start ARG...: ddb sync in the background, with the state file `state`.  Sets SYNC.
sync_start() {
	ddb sync --state state "$@" 2>>sync.err 3>&- &
	SYNC=$!
	PIDS+=("$SYNC")
}

sync_stop() {
	local rc=0
	kill -TERM "$SYNC"
	wait "$SYNC" || rc=$?
	assert_equal "$rc" 143
}

status_is() { # FILTER
	ddb sync --state state --status --json | jq -e "$1"
}

# Compares the dumps of a table, without ddb sync.
are_equal() { # TABLE
	local side
	for side in old new; do
		on "$side" dump "$1" --no-schema >"$side.dump" || return 2
		jq -cS 'walk(if type == "object" then with_entries(if .key | test("^[SNB]S$") then .value |= sort else . end) else . end)' "$side.dump" |
			sort >"$side.sorted"
	done
	[ -s old.sorted ] && diff old.sorted new.sorted
}

# shellcheck disable=SC2034
FAULTS_OF_AWS=(--throttle 0.02 --unprocessed 0.1 --errors 0.01 --lose 0.01 --lose-first --key-seconds 20)

# trial VIEW-TYPE [CUT-OVER-OPTION...]: t/sync/run.mjs, through proxies with those faults.  SEED=n: other writes, faults and kills.
trial() {
	need_node
	node "$DDB_ROOT/t/sync/run.mjs" "$TEMP" "${SEED:-1}" "$@" 2>trial.err 3>&- | sed -u 's/^/# /' >&3
	[ "${PIPESTATUS[0]}" = 0 ]
	have_met throttle unprocessed errors lose expired_key
}

have_met() { # TRAIT...
	local side trait
	for side in old new; do
		for trait; do
			aws_counts "$side" ".hits.$trait > 0" >/dev/null || fail "sync has not met $trait at the side $side"
		done
	done
}
