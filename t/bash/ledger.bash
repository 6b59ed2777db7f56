# ledger.bash: transactions across splits of the ledger.  The tables `even` and `odd` are bank.bash's.

pay() { # KEY TOKEN [AMOUNT]: adds to that item in both tables, or in those of TABLES
	local table updates=
	for table in ${TABLES:-even odd}; do
		updates+=",{\"Update\":{\"TableName\":\"$table\",\"Key\":{\"pk\":{\"S\":\"$1\"}},\"UpdateExpression\":\"ADD v :x\",
			\"ExpressionAttributeValues\":{\":x\":{\"N\":\"${3:-1}\"}}}}"
	done
	post TransactWriteItems "{\"ClientRequestToken\":\"$2\",\"TransactItems\":[${updates#,}]}"
}

pays() { # KEY TOKEN
	[ "$(pay "$@")" = '{}' ]
}

paid() { # KEY: its values in both tables
	local table
	for table in even odd; do
		post GetItem "{\"TableName\":\"$table\",\"Key\":{\"pk\":{\"S\":\"$1\"}},\"ConsistentRead\":true}" | jq -r '.Item.v.N // "-"'
	done | xargs
}

has_paid() { # KEY VALUES
	[ "$(paid "$1")" = "$2" ]
}

is_absent_and_unlocked() { # TABLE KEY
	[ "$(post DeleteItem "{\"TableName\":\"$1\",\"Key\":{\"pk\":{\"S\":\"$2\"}},\"ConditionExpression\":\"attribute_not_exists(pk)\"}")" = '{}' ]
}

ledger() { # JQ-FILTER on its partitions
	ddb status --json | jq -e '.cluster.tables[] | select(.name == "#ledger").partitions | '"$1"
}

all_are_marked_done() {
	ddb metrics | grep '^ddb_router_transactions_behind.* 0$'
}

# The tokens PREFIX0, PREFIX1 and so on whose hashes (ddb-item(5)) begin with a byte from LOW to HIGH, in the order of their hashes.
tokens_within() { # PREFIX LOW HIGH COUNT
	python3 -c 'import hashlib, itertools, sys
prefix, (low, high, count) = sys.argv[1], map(int, sys.argv[2:])
names = (f"{prefix}{i}" for i in itertools.count())
def key_hash(name): return hashlib.md5(b"Outliers" + name.encode()).digest()
print(*sorted(itertools.islice((n for n in names if low <= key_hash(n)[0] <= high), count), key=key_hash))' "$@"
}

# Two coordinators stop with their items locked, before and after they have decided.  Their rows are at the end of the ledger's last
# partition, which is then split again and again.  So the locks name a group that no longer has those rows.
ledger_survives_splits() {
	local token stopped tokens
	expect_faults
	own_clocks
	read -ra stopped < <(tokens_within stopped 255 255 2)
	read -ra tokens < <(tokens_within token 192 254 24)
	daemon_options ddb-node --lease 10s --lock 10m
	DDB_FAULT=tx.prepared:EIO:2,tx.committed:EIO:2 cluster_start --split-bytes 800
	table_make even
	table_make odd
	pays first first
	ONCE=1 run -0 pay prepared "${stopped[1]}"
	assert_output --partial InternalServerError
	ONCE=1 run -0 pay committed "${stopped[0]}"
	assert_output --partial InternalServerError

	# Seven rows make a partition too large.  The rows come in key order, so however early the first split is, its upper part gets more.
	for token in "${tokens[@]}"; do
		pays many "$token"
	done
	wait_for ledger 'length >= 6 and .[-1].parent > .[3].group'

	# The router still has the four partitions of the beginning in its cache, or some of the later ones.
	for token in "${tokens[@]}"; do
		pays many "$token"
	done
	assert_equal "$(paid many)" '24 24'
	run -0 pay many "${tokens[23]}" 2
	assert_output --partial IdempotentParameterMismatchException
	assert_equal "$(paid prepared), $(paid committed)" '- -, - -'

	# No transaction runs while the locks are short: nodes would cancel a slow one, and leave a second fence.
	cluster_stop
	daemon_options ddb-node --lock 100ms
	cluster_start
	wait_for has_paid committed '1 1'
	wait_for is_absent_and_unlocked even prepared
	wait_for is_absent_and_unlocked odd prepared

	cluster_stop
	daemon_options ddb-node --lock 10m
	cluster_start --sweep 50ms
	pays prepared another
	pays committed "${stopped[0]}"
	pays prepared "${stopped[1]}"
	assert_equal "$(paid prepared), $(paid committed)" '2 2, 1 1'

	# Each new partition expires its tokens.  The fence of the cancelled attempt stays for a day.
	# A token gets its expiry after the response, and would outlast the step of the clocks if that came first.
	wait_for all_are_marked_done
	clock_set all +1h
	wait_for ledger 'map(.items) | add == 1 and .[-1] == 1'
	pays many "${tokens[23]}"
	assert_equal "$(paid many)" '25 25'
}
