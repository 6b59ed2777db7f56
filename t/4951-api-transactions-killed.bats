# Transactions whose coordinator, or whose partitions' leaders, die: all or nothing all the same, and no lock stays.
load bash/helpers
load bash/bank

plain() { # TABLE KEY: a plain write to an item
	post UpdateItem "{\"TableName\":\"$1\",\"Key\":{\"pk\":{\"S\":\"$2\"}},\"UpdateExpression\":\"SET touched = :t\",
		\"ExpressionAttributeValues\":{\":t\":{\"N\":\"1\"}}}"
}

writable() {
	plain "$1" "$2" | grep -qx '{}'
}

value() { # TABLE KEY
	post GetItem "{\"TableName\":\"$1\",\"Key\":{\"pk\":{\"S\":\"$2\"}},\"ConsistentRead\":true}" | jq -r '.Item.v.N // "-"'
}

both() { # KEY TOKEN [EXPRESSION]: changes two items, adding 1 if nothing else is said
	local change=${3:-ADD v :x}
	post TransactWriteItems "{\"ClientRequestToken\":\"$2\",\"TransactItems\":[
		{\"Update\":{\"TableName\":\"even\",\"Key\":{\"pk\":{\"S\":\"$1\"}},\"UpdateExpression\":\"$change\",
			\"ExpressionAttributeValues\":{\":x\":{\"N\":\"1\"}}}},
		{\"Update\":{\"TableName\":\"odd\",\"Key\":{\"pk\":{\"S\":\"$1\"}},\"UpdateExpression\":\"$change\",
			\"ExpressionAttributeValues\":{\":x\":{\"N\":\"1\"}}}}]}"
}

succeeds() {
	[ "$(both "$1" "$2")" = '{}' ]
}

# Until a plain write to both items is taken: ms.
locked_for() { # KEY
	local began
	began=$(now_ms)
	wait_for writable even "$1"
	wait_for writable odd "$1"
	echo $(($(now_ms) - began))
}

bank_with() { # NUISANCE [TIMES]: clients work while it runs, again and again
	local i times=${2:-20} pids=()
	bank_auditor "$BATS_TEST_TMPDIR/end" >"$BATS_TEST_TMPDIR/audit" &
	local auditor=$!
	for i in 1 2 3 4 5 6 7 8; do
		bank_client "bank-$i" "$times" patient >"$BATS_TEST_TMPDIR/client-$i" &
		pids[i]=$!
	done
	"$1"
	for i in 1 2 3 4 5 6 7 8; do
		wait "${pids[i]}"
	done
	touch "$BATS_TEST_TMPDIR/end"
	wait $auditor
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/client-* | grep -cxF '{}')" $((8 * times))
	settled() {
		[ "$(bank_read)" = "$((ACCOUNTS * START)) $((8 * times))" ]
	}
	wait_for settled
}

@test "transactions: until one whose coordinator stopped is decided, its items refuse writes and keep their values" {
	local step
	for step in prepared committed; do
		export DDB_FAULT=tx.$step:EIO:2              # the second transaction gets so far and no further
		daemon_options ddb-node --lease 10s --lock 10m       # no node asks the ledger about it while this test runs
		cluster_start
		table_make even
		table_make odd
		succeeds first first
		run -0 both k token
		assert_output --partial InternalServerError
		run -0 plain even k
		refused TransactionConflictException 'Transaction is ongoing for the item'
		run -0 both k another 'SET touched = :x'
		assert_output --partial '[TransactionConflict, TransactionConflict]'
		assert_equal "$(value even k) $(value odd k)" '- -'
		cluster_teardown
	done
}

# bats test_tags=long,figure
@test "transactions: a coordinator that stops between two steps leaves nothing half done, and its locks go" {
	local step
	expect_faults
	for step in begun prepared committed finished; do
		export DDB_FAULT=tx.$step:EIO:2              # the second transaction gets so far and no further
		cluster_start
		table_make even
		table_make odd
		succeeds first first
		run -0 both k token
		assert_output --partial InternalServerError
		run -0 locked_for k
		figure "$step: locked" 5000 "$output"
		case $step in
		begun | prepared) assert_equal "$(value even k) $(value odd k)" '- -' ;;
		*) assert_equal "$(value even k) $(value odd k)" '1 1' ;;
		esac
		# Whoever has no answer asks again, under the same token.
		wait_for succeeds k token
		assert_equal "$(value even k) $(value odd k)" '1 1'
		run -0 both k token
		assert_output '{}'
		assert_equal "$(value even k) $(value odd k)" '1 1'
		cluster_stop
		temp_remove
	done
}

alone() { # TOKEN [AMOUNT]: adds to one item
	post TransactWriteItems "{\"ClientRequestToken\":\"$1\",\"TransactItems\":[{\"Update\":{\"TableName\":\"even\",
		\"Key\":{\"pk\":{\"S\":\"k\"}},\"UpdateExpression\":\"ADD v :x\",\"ExpressionAttributeValues\":{\":x\":{\"N\":\"${2:-1}\"}}}}]}"
}

succeeds_alone() {
	[ "$(alone "$1")" = '{}' ]
}

# bats test_tags=long
@test "transactions: one in a single partition happens once, wherever its coordinator dies, also through a split" {
	local step
	expect_faults
	for step in begun committed; do
		export DDB_FAULT=tx.$step:kill:3
		cluster_start
		table_make even
		succeeds_alone first
		succeeds_alone second
		run ! alone token
		refute_output '{}'
		wait_for writable even k                     # by the next router; nothing is locked
		assert_equal "$(value even k)" "$([ $step = begun ] && echo 2 || echo 3)"
		run -0 alone token 2
		assert_output --partial IdempotentParameterMismatchException
		ddb split even --at k
		wait_for succeeds_alone token
		succeeds_alone token
		assert_equal "$(value even k)" 3
		assert_equal "$(ddb metrics | awk '/^ddb_node_transactions_one_phase_total/ { n += $NF } END { print n }')" 3
		cluster_teardown
	done
}

# bats test_tags=figure,long
@test "transactions: locks outlive kill -9 of everything, and are decided as the ledger says" {
	local step
	expect_faults
	for step in prepared committed; do
		export DDB_FAULT=tx.$step:EIO:2
		cluster_start
		table_make even
		table_make odd
		succeeds first first
		run -0 both k token
		assert_output --partial InternalServerError
		# shellcheck disable=SC2046
		kill -9 "$(<"$DDB_HOME/ddb.pid")" $(pgrep -f -- "--home $DDB_HOME --ready-fd")
		wait_for nobody
		unset DDB_FAULT
		cluster_start
		wait_for value even first
		run -0 locked_for k
		figure "$step: locked" 5000 "$output"
		case $step in
		prepared) assert_equal "$(value even k) $(value odd k)" '- -' ;;
		*) assert_equal "$(value even k) $(value odd k)" '1 1' ;;
		esac
		wait_for succeeds k token
		assert_equal "$(value even k) $(value odd k)" '1 1'
		cluster_stop
		temp_remove
	done
}

# bats test_tags=long
@test "transactions: routers die between two phases under load, and every transfer happens once" {
	expect_faults
	# The seventeenth commit of each life is its last.
	export DDB_FAULT=tx.prepared:kill:23,tx.committed:kill:17
	cluster_start
	bank_open
	bank_with true
	run -0 grep -c 'fault tx' "$DDB_HOME/log/router.log"
	echo "# killed $output times" >&3
	[ "$output" -ge 3 ]
}

moved() { # TRANSFERS
	[ "$(cat "$BATS_TEST_TMPDIR"/client-* | grep -cxF '{}')" -ge "$1" ]
}

kill_leaders() {
	local i node
	for i in 1 2 3; do
		wait_for moved $((i * 30))
		node=$(ddb status --json | jq -r '[.cluster.tables[].partitions[].replicas[] | select(.role == "leader").node] | group_by(.) | max_by(length)[0]')
		kill -9 "$(pgrep -f -- "ddb-node --home $DDB_HOME .*--node $node")"
	done
}

# bats test_tags=long
@test "transactions: leaders die under load, and the total never changes" {
	expect_faults
	cluster_start
	bank_open
	bank_with kill_leaders
}
