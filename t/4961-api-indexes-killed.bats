#!/usr/bin/env bats
# Secondary indexes that come and go while those who make them die: they come and go all the same, and are what the items say.
load bash/helpers
load bash/indexes

FILLED=(--pks 120 --sks 100)

teardown() {
	local pid
	for pid in ${WRITER:-} ${OTHERS:-}; do
		kill -KILL "$pid" 2>/dev/null || :
	done
	[ -z "${FIRST:-}" ] || kill -CONT "$FIRST" 2>/dev/null || :
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# Who is to die, looked up before it matters: sets DOOMED.
doom() { # autoadmin | node | leader | everything
	case $1 in
	autoadmin) DOOMED=$(pid_of ddb-autoadmin) ;;
	node) DOOMED=$(pid_of ddb-node b) ;;
	leader)
		DOOMED=$(pid_of ddb-node "$(ddb status --json | jq -r '[.cluster.tables[] | select(.name == "tab").partitions[].replicas[] |
			select(.role == "leader").node][0]')")
		;;
	everything) DOOMED="$(<"$DDB_HOME/ddb.pid") $(pgrep -f -- "--home $DDB_HOME --ready-fd" | xargs)" ;;
	esac
	[ -n "$DOOMED" ]
}

dead() {
	local pid
	for pid in $DOOMED; do
		is_dead "$pid" || return 1
	done
}

# Sets DIED, as the logs write times.
die() {
	# shellcheck disable=SC2086
	kill -9 $DOOMED
	DIED=$(date -u +%FT%T.%6NZ)
	wait_for dead
	[ "$(wc -w <<<"$DOOMED")" -eq 1 ] || cluster_start --port "$DDB_PORT"
}

# Did autoadmin say this after that death?
said_since() { # TEXT
	awk -v died="$DIED" -v text="$1" 'index($0, text) { at = $1 } END { exit !(at > died) }' "$DDB_HOME/log/autoadmin.log"
}

backfilling() {
	index_is tab "$1" '["UPDATING","CREATING",true]'
}

# On a busy machine it is filled before anybody looks: then somebody dies too late, which is counted.
backfilling_or_filled() {
	backfilling "$1" || index_is tab "$1" '["ACTIVE","ACTIVE",null]'
}

# bats test_tags=long
@test "indexes: whoever dies in the middle of a backfill, the index is made, and one that is dropped goes" {
	local victim adding rounds=0 middle=0
	expect_faults
	cluster_start
	indexes create tab local-all global-all
	indexes fill tab "${FILLED[@]}"
	for victim in node leader everything node leader everything; do        # t/6003 has autoadmin
		# Now and then somebody dies too late.
		[ "$rounds" -lt 3 ] || [ "$middle" -eq 0 ] || break
		rounds=$((rounds + 1))
		writing tab "${FILLED[@]}" --rate 200 --patient
		doom "$victim"
		indexes add tab global-some 3>&- &       # answered when the index is ACTIVE, or after a second
		adding=$!
		wait_for backfilling_or_filled global-some
		die
		wait "$adding" || :                      # the answer may have died, too
		follow tab global-some '["ACTIVE","ACTIVE",null]'
		! said_since 'index global-some is active' || middle=$((middle + 1))
		written
		run -0 equal tab --least 1000
		doom "$victim"
		indexes drop tab global-some
		die
		follow tab global-some '["ACTIVE"]'
	done
	echo "$middle of $rounds in the middle"
	[ "$middle" -ge 1 ]
	run -0 equal tab --least 1000
}

there_or_not() { # TABLE
	post DescribeTable "{\"TableName\":\"$1\"}" | jq -e '.Table.TableStatus == "ACTIVE" or (.__type // "" | endswith("ResourceNotFoundException"))'
}

ask_for() { # TABLE: sets TAB and ASKING
	TAB=$1
	indexes create "$TAB" >"$BATS_TEST_TMPDIR/created" &
	ASKING=$!
}

# Is it still being made when it is first seen?
in_creation() { # TABLE
	local seen=$BATS_TEST_TMPDIR/seen
	wait_for eval "post DescribeTable '{\"TableName\":\"$1\"}' >$seen; grep -q TableStatus $seen"
	grep -q CREATING "$seen"
}

# bats test_tags=long
@test "indexes: autoadmin dies while a table with indexes is made, which is there with all of them, or not at all" {
	local n made=0
	expect_faults
	cluster_start
	for n in 1 2; do
		ask_for "tab$n"
		# Now and then one is ready before anybody looks: then another one is asked for.
		until [ "$n" -eq 2 ] || in_creation "$TAB"; do
			wait "$ASKING"
			ask_for "${TAB}x"
		done
		doom autoadmin
		die
		wait "$ASKING" || true
		wait_for there_or_not "$TAB"
		! active "$TAB" || made=$((made + 1))
		active "$TAB" || indexes create "$TAB"
		indexes write "$TAB" --count 60
		run -0 equal "$TAB"
		assert_equal "${#lines[@]}" 7
	done
	echo "$made of 2 were made"
	# Nothing is left of what was not made.
	assert_equal "$(groups_on_nodes | wc -l)" "$(ddb status --json | jq '1 + ([.cluster.tables[] | ., (.global_indexes // [])[] | .partitions[]] | length)')"
}

only_catalogue() { # GROUPS: nothing but these is left
	[ "$(groups_on_nodes)" = "$1" ]
}

# bats test_tags=long
@test "indexes: a table that is deleted takes the groups of its indexes along, though nodes die meanwhile" {
	local before
	expect_faults
	cluster_start
	before=$(groups_on_nodes)
	indexes create tab
	indexes fill tab
	[ "$(groups_on_nodes | wc -l)" -ge "$(($(wc -l <<<"$before") + 20))" ]
	indexes drop tab global-many
	follow tab global-many '["ACTIVE"]'
	kill -9 "$(pid_of ddb-node c)"
	post DeleteTable '{"TableName":"tab"}' >/dev/null
	doom autoadmin
	die
	wait_for only_catalogue "$before"
	run -0 ddb status --json
	refute grep -q '"#' <<<"$output"
}

admin_active() { # SOCKET
	"$SAY" "$DDB_HOME" router "unix:run/$1.sock" 'admin{verb="list"}' | grep -q 'admin_done{result=0 '
}

# bats test_tags=long
@test "indexes: of three autoadmins another one finishes what the active one began" {
	local socket adding late=0
	expect_faults
	cluster_start
	FIRST=$(pid_of ddb-autoadmin)
	for socket in second third; do
		ddb-autoadmin --home "$DDB_HOME" --listen "unix:run/$socket.sock" --lease 1s 2>"$BATS_TEST_TMPDIR/$socket.log" 3>&- &
		OTHERS="${OTHERS:-} $!"
	done
	indexes create tab local-all
	indexes fill tab "${FILLED[@]}"
	while
		indexes add tab global-all 3>&- &
		adding=$!
		wait_for backfilling_or_filled global-all
		kill -STOP "$FIRST"
		[ "$(grep -c 'index global-all is active' "$DDB_HOME/log/autoadmin.log")" -gt "$late" ]
	do                                               # it has finished before it was stopped
		late=$((late + 1))
		kill -CONT "$FIRST"
		wait "$adding"
		indexes drop tab global-all
		follow tab global-all '["ACTIVE"]'
	done
	wait_for grep -q 'index global-all is active' "$BATS_TEST_TMPDIR"/second.log "$BATS_TEST_TMPDIR"/third.log
	kill -CONT "$FIRST"
	wait "$adding" || :
	# shellcheck disable=SC2086
	kill -TERM $OTHERS
	wait_for index_is tab global-all '["ACTIVE","ACTIVE",null]'
	run -0 equal tab --least 1000
}
