#!/usr/bin/env bats
# ddb rescue in one home, whose zones b and c are lost.  8005-rescue-hosts.bats has several hosts.
# prepare: t/tools/earlier --all 97854d98
load bash/helpers
load bash/keys
load bash/versions

setup() {
	expect_faults
	temp_dir
	cd "$TEMP" || return
}

up() {
	ddb up -d --port "$DDB_PORT" --no-throttle 3>&-
}

crash() {
	local pid pids
	mapfile -t pids < <(find "$DDB_HOME" -name ddb.pid -exec cat {} + && pgrep -f -- "--home $DDB_HOME")
	kill -KILL "${pids[@]}" 2>/dev/null || :
	for pid in "${pids[@]}"; do
		wait_for is_dead "$pid"
	done
}

lose() { # NODE...
	local node
	for node; do
		rm -r "$DDB_HOME/node-$node"
	done
}

items() { # TABLE [OPTION...]
	ddb scan "$@" | jq -Sc . | sort
}

has_items() { # FILE TABLE [OPTION...]
	items "${@:2}" | cmp - "$1"
}

files() {
	find "$DDB_HOME" -type f ! -name ddb.pid -exec cksum {} + | sort
}

put_many() { # TABLE FIRST LAST
	seq "$2" "$3" | jq -c '{ id: "k\(.)", n: ., town: "t\(. % 7)", year: "y\(.)", v: [1, .] }' | ddb put "$1" -
}

make_music() {
	ddb create music --key id --sort n:N --local by-year=year --global by-town=town
	ddb index music add near=v --vector --dimensions 2
	ddb tail music --enable --once
	put_many music 1 40
	ddb split music
	put_many music 41 60
	ddb del music k7 7
	ddb key create app --write music >app
	items music --consistent >music
	wait_for applied
	changes >changes
}

changes() {
	ddb tail music --from start --once --quiet | jq -Sc . | sort
}

has_music() {
	has_items music music --consistent
	has_items music music --index by-year --consistent
	wait_for has_items music music --index by-town
	wait_for ddb search music --index near '[1,5]'
	changes | diff changes -
	wait_for as app ddb get music k1 1
}

is_whole() {
	ddb status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && ddb status
}

# The node of zone a that has the first partition of a table.
node_of() { # TABLE
	ddb status --json | jq -r --arg t "$1" '.cluster.tables[] | select(.name == $t) | .partitions[0].replicas[].node | select(startswith("a"))'
}

# With two nodes in zone a, a survivor's partitions can be cut at different times.  A has a table on node a, and A2 one on node a2.
two_survivors() { # [OPTION OF THE NODES...]
	local i
	daemon_options ddb-node --lock 10m "$@"
	daemon_options ddb-autoadmin --one-partition
	cluster_start --nodes 2
	ddb node balance off
	for i in 1 2 3; do
		ddb create "table$i" --key id
		if [ "$(node_of "table$i")" = a ]; then A=table$i; else A2=table$i; fi
	done
	[ -n "$A" ]
	[ -n "$A2" ]
}

remember() { # NODE
	wait_for applied
	ddb down
	cp -a "$DDB_HOME/node-$1" older
}

# Only zone a is left, and one of its nodes has nothing since `remember`.
cut_back() { # NODE
	wait_for applied
	crash
	lose b c b2 c2 "$1"
	mv older "$DDB_HOME/node-$1"
}

put_both() { # ID
	post_once TransactWriteItems "$(jq -nc --arg id "$1" '{ ClientRequestToken: $id,
		TransactItems: [$ARGS.positional[] | { Put: { TableName: ., Item: { id: { S: $id } } } }] }' --args "$A" "$A2")"
}

has_logged() { # NODE TEXT [TIMES]
	[ "$(cat "$DDB_HOME/node-$1"/wal/*.seg | grep -ao "$2" | wc -l)" -ge "${3:-1}" ]
}

ids() { # TABLE
	ddb scan "$1" --consistent | jq -r .id | sort | xargs
}

@test "rescue: it refuses until it is needed and confirmed; then one node has all, and grows to three" {
	cluster_start
	make_music
	run -6 ddb rescue --yes
	assert_output --partial 'stop it with `ddb down` first'
	crash
	lose c
	files >before
	run -1 ddb rescue --yes
	assert_output --partial 'have a quorum and the rows of every partition'
	files | diff before -

	lose b
	files >before
	run -2 ddb rescue </dev/null
	assert_line --partial 'music: 59 items, may lack writes after'
	assert_line --partial 'a rescue needs a confirmation; give --yes'
	assert_line --partial 'Keys that will be valid; `ddb key revoke ID` revokes one (2)'
	assert_line "  $AWS_ACCESS_KEY_ID of root"
	assert_line --regexp '^  [A-Z0-9]+ of user app$'
	refute_output --partial 'OLD HOSTS'
	assert_equal "$(ddb rescue --dry-run --json | jq -c '[.nodes, (.tables[] | .name, .items, .whole, .rebuilt), .lost, .transactions]')" \
		'[["a"],"music",59,true,["by-town","near"],[],[]]'
	files | diff before -
	run -4 up
	assert_output --partial '`ddb rescue`'

	cp -a "$DDB_HOME/node-a" node-a
	ddb rescue --yes
	diff -r node-a/wal "$DDB_HOME"/node-a/before-rescue-*/wal
	run -1 ddb rescue --yes
	up
	has_music
	ddb node add b --zone zone-b
	ddb node add c --zone zone-c
	put_many music 61 65
	items music --consistent >music
	wait_for is_whole
	wait_for has_items music music --index by-town
	diff -r node-a/store "$DDB_HOME"/node-a/before-rescue-*/store
}

# bats test_tags=long
@test "rescue: killed at any step it leaves a home that starts as before, or not at all, and is finished by the next" {
	local step=1
	cluster_start
	make_music
	crash
	lose c
	rm "$DDB_HOME"/node-b/wal/*1.parity # it would repair the following damage
	dd if=/dev/zero of="$(echo "$DDB_HOME"/node-b/wal/*1.seg)" bs=4096 seek=4 count=4 conv=notrunc status=none
	DDB_FAULT=rescue.step:kill:1 run -137 ddb rescue --yes
	assert_line --partial 'node b is left out of the rescue: its log is missing, or has lost records'
	assert_equal "$(grep -c '^node ' "$DDB_HOME/cluster")" 3
	DDB_FAULT=rescue.step:kill:2 run -137 ddb rescue --yes
	until [ "$status" -eq 0 ]; do
		run -2 up
		assert_output --partial 'a rescue was interrupted; run `ddb rescue` again'
		run -2 ddb rescue --dry-run
		run ! ddb status
		assert_output --partial 'a rescue was interrupted'
		DDB_FAULT=rescue.step:kill:2 run -0 -137 ddb rescue </dev/null # one rename each time
		[ $((++step)) -lt 30 ]
	done
	[ $step -gt 8 ]
	assert_line --partial 'music: 59 items'
	up
	has_music
}

# bats test_tags=long
@test "rescue: open transactions are settled by the ledger, and a partition that lags has them listed" {
	local lags has
	two_survivors
	put_both first
	if [ "$(node_of '#ledger')" = a ]; then lags=a2 has=$A; else lags=a has=$A2; fi
	wait_for applied
	ddb down
	DDB_FAULT=tx.prepared:EIO:1,tx.committed:EIO:1 up
	put_both undecided | grep InternalServerError
	put_both decided | grep InternalServerError
	remember $lags
	DDB_FAULT=tx.committed:EIO:1 up
	put_both half-open | grep InternalServerError
	put_both half-done | grep -x '{}'
	cut_back $lags

	ddb rescue --yes --json >report
	cmp report "$DDB_HOME"/before-rescue-*/report.json
	assert_equal "$(jq -r '.transactions[] | select(.token == "undecided") | .state' report)" cancelled
	assert_equal "$(jq -c '.transactions | sort_by(.token)[] | select(.token | startswith("half")) | [.state != "cancelled", .items]' report | xargs)" \
		"[true,[{table:$has,key:{id:{S:half-done}}}]] [true,[{table:$has,key:{id:{S:half-open}}}]]"
	grep -q 'half-open at' "$DDB_HOME"/before-rescue-*/report.txt
	up
	assert_equal "$(printf '%s\n' "$(ids "$A")" "$(ids "$A2")" | sort | paste -sd,)" 'decided first,decided first half-done half-open'
	ddb put "$A" '{"id":"undecided"}'
	ddb put "$A2" '{"id":"undecided"}'
}

# bats test_tags=long
@test "rescue: a transaction is committed if one partition has finished it, although the ledger lags; torn ones are proven" {
	local lags other i
	two_survivors
	put_both first
	lags=$(node_of '#ledger')
	if [ "$lags" = a ]; then other=$A2; else other=$A; fi
	wait_for applied
	ddb down
	# The router waits between the locks and the commit, while the ledger's node is copied.
	DDB_FAULT=tx.prepared:delay=8s up
	put_both late >late 3>&- &
	wait_for grep -q 'fault tx.prepared' "$DDB_HOME/log/router.log"
	wait_for has_logged "$lags" late 5 # twice in the ledger's row, thrice in the locked one
	kill -STOP "$(pid_of ddb-node "$lags")"
	cp -a "$DDB_HOME/node-$lags" older
	kill -CONT "$(pid_of ddb-node "$lags")"
	wait $!
	grep -x '{}' late
	ddb down
	up
	for i in {1..30}; do
		put_both "t$i" | grep -x '{}'
		read -r A A2 <<<"$A2 $A"
	done
	cut_back "$lags"

	ddb rescue --yes --json >report
	jq -e '[.transactions[] | select(.token == "late" and .state == "cancelled")] == []' report
	# Those are proven to be torn whose lost item was locked last.
	jq -e 'any(.transactions[]; .state == "torn") and all(.transactions[] | select(.state == "torn"); (.items | length) == 1)' report
	up
	ddb get "$A" late --consistent
	ddb get "$A2" late --consistent
	assert_equal "$(ddb scan "$other" --count --consistent)" 32
}

# bats test_tags=long
@test "rescue: entries that only the survivor has accepted are kept, as are large items and the streams of deleted tables" {
	local i leader others
	daemon_options ddb-node --lease 20s
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb create notes --key id
	printf '{"id":"large","pad":"%s"}\n' "$(head -c 100000 /dev/urandom | base64 -w0)" | ddb put notes -
	ddb get notes large --consistent >large
	ddb create gone --key id
	ddb tail gone --enable --once
	ddb put gone '{"id":"1"}'
	ddb call DynamoDBStreams_20120810.ListStreams '{}' | jq -r '.Streams[0].StreamArn' >arn
	ddb drop gone --yes
	restart_with_runs --no-throttle
	wait_for ddb status
	ddb get notes large --consistent | cmp - large
	wait_for applied
	leader=$(ddb status --json | jq -r '.cluster.tables[] | select(.name == "notes") | .partitions[0].replicas[] | select(.role == "leader") | .node')
	mapfile -t others < <(printf '%s\n' a b c | grep -vx "$leader")
	kill -STOP "$(pid_of ddb-node "${others[0]}")" "$(pid_of ddb-node "${others[1]}")"
	for i in {1..20}; do
		ddb put notes "{\"id\":\"unacknowledged-$i\"}" >/dev/null 2>&1 3>&- &
		echo $! >>clients
	done
	wait_for has_logged "$leader" unacknowledged
	crash
	xargs kill <clients || :
	lose "${others[@]}"
	ddb rescue --yes
	up
	assert_equal "$(ids notes | grep -o 'unacknowledged-[0-9]*' | sort)" \
		"$(cat "$DDB_HOME/node-$leader"/before-rescue-*/wal/*.seg | grep -ao 'unacknowledged-[0-9]*' | sort -u)"
	ddb get notes large --consistent | cmp - large
	ddb call DynamoDBStreams_20120810.DescribeStream "{\"StreamArn\":\"$(<arn)\"}" | jq -e '.StreamDescription.Shards | length > 0'
}

# bats test_tags=long
@test "rescue: a partition that has not seen a split keeps all its keys" {
	two_survivors
	ddb index "$A2" add by-town=town
	ddb tail "$A2" --enable --once
	put_many "$A2" 1 40
	items "$A2" --consistent >wanted
	remember a2
	up
	ddb split "$A2"
	put_many "$A2" 41 50
	cut_back a2
	ddb rescue --yes
	up
	has_items wanted "$A2" --consistent
	wait_for has_items wanted "$A2" --index by-town
	assert_equal "$(ddb tail "$A2" --from start --once --quiet | wc -l)" 40
	ddb split "$A2"
	has_items wanted "$A2" --consistent
}

# bats test_tags=long
@test "rescue: so it does without a log, although only another store has the catalogue" {
	two_survivors
	put_many "$A2" 1 40
	ddb split "$A2"
	items "$A2" --consistent >wanted
	remember a2
	up
	ddb split "$A2"
	ddb split "$A2"
	wait_for applied
	ddb down
	lose b c b2 c2 a2
	mv older "$DDB_HOME/node-a2"
	rm -r "$DDB_HOME"/node-{a,a2}/wal
	mv "$DDB_HOME/node-a/store" store
	run -4 ddb rescue --yes --accept-loss
	assert_line --partial 'node a2 is left out'
	mv store "$DDB_HOME/node-a"
	ddb rescue --yes --accept-loss --json | jq -e '.lost == []'
	up
	has_items wanted "$A2" --consistent
	ddb split "$A2"
	has_items wanted "$A2" --consistent
}

# Node a2 has table A2 as it was before its splits.  The partitions have then moved to other nodes of the zone.
# bats test_tags=long
@test "rescue: a node that has missed splits gives the keys that no other node has" {
	local kept
	two_survivors
	ddb index "$A2" add by-town=town
	ddb tail "$A2" --enable --once
	put_many "$A2" 1 40
	remember a2
	up
	ddb split "$A2"
	ddb split "$A2"
	ddb split "$A2"
	put_many "$A2" 41 80
	ddb node add a3 --zone zone-a
	ddb node add a4 --zone zone-a
	ddb node drain a2
	cut_back a2
	mv "$DDB_HOME" all
	for kept in a3 a4 'a3 a4'; do
		cp -a all "$DDB_HOME"
		[[ $kept == *a3* ]] || lose a3
		[[ $kept == *a4* ]] || lose a4
		ddb rescue --yes
		up
		items "$A2" --consistent >left
		assert_equal "$(jq -s 'map(select(.n <= 40)) | length' left)" 40
		[ "$(wc -l <left)" -gt 40 ]
		[ "$kept" != 'a3 a4' ] || assert_equal "$(wc -l <left)" 80
		put_many "$A2" 81 120
		items "$A2" --consistent >left
		wait_for has_items left "$A2" --index by-town
		assert_equal "$(ddb tail "$A2" --from start --once --quiet | wc -l)" "$(wc -l <left)"
		ddb down
		rm -r "$DDB_HOME"
	done
}

# bats test_tags=long
@test "rescue: a node without its log gives its store, although another node of its zone has a log" {
	local node
	two_survivors
	put_many "$A" 1 20
	put_many "$A2" 1 20
	wait_for applied
	ddb down
	lose b c b2 c2
	mv "$DDB_HOME" all
	for node in a a2; do
		cp -a all "$DDB_HOME"
		rm -r "$DDB_HOME/node-$node/wal"
		run -3 ddb rescue --yes
		assert_equal "$(ddb rescue --yes --accept-loss --json | jq -r '.lost_logs[].node, .lost[]')" $node
		up
		assert_equal "$(ddb scan "$A" --count --consistent) $(ddb scan "$A2" --count --consistent)" '20 20'
		ddb down
		rm -r "$DDB_HOME"
	done
}

# bats test_tags=long
@test "rescue: splits and indexes that the catalogue has not seen do no harm, and a table that it lacks is a loss" {
	local i
	two_survivors
	ddb tail "$A2" --enable --once
	put_many "$A2" 1 20
	remember a
	up
	ddb split "$A2"
	ddb split "$A2"
	ddb index "$A2" add by-year=year
	put_many "$A2" 21 40
	items "$A2" --consistent >wanted
	for i in 1 2 3 4 5 6; do
		ddb create "new$i" --key id
		put_many "new$i" 1 5
		[ "$(node_of "new$i")" = a ] || break
	done
	cut_back a

	run -3 ddb rescue --yes
	assert_line --partial 'LOST partitions of tables that are newer than the surviving catalogue'
	ddb rescue --yes --accept-loss
	up
	has_items wanted "$A2" --consistent
	assert_equal "$(ddb tail "$A2" --from start --once --quiet | wc -l)" 40
	ddb index "$A2" add by-town=town
	wait_for has_items wanted "$A2" --index by-town
	ddb create "new$i" --key id
	assert_equal "$(ddb scan "new$i" --count)" 0
}

has_log_replicas() { # TABLE
	ddb status --json | jq -e --arg t "$1" '[.cluster.tables[] | select(.name == $t) | .partitions[].replicas |
		select(any(.[]; .node == "a")) | any(.[]; .role == "log")] | length > 0 and all'
}

# bats test_tags=long
@test "rescue: the writes that only a log replica has are kept, or reported if a local index rules that out" {
	local i
	cluster_start --nodes 2
	ddb node balance off
	ddb create notes --key id
	ddb create music --key id --sort n:N --local by-year=year
	wait_for applied
	remember a
	up
	put_many notes 1 30 # after the end of node a, and before the beginning of the log replicas
	put_many music 1 30
	kill -STOP "$(pid_of ddb-node a)"
	wait_for has_log_replicas notes
	wait_for has_log_replicas music
	put_many notes 101 130
	put_many music 101 130
	for i in {101..130}; do
		wait_for has_logged a2 "y$i" 3 # the item of each table, and the row of the index
	done
	crash
	lose a b c b2 c2
	mv older "$DDB_HOME/node-a"
	run -3 ddb rescue --yes
	assert_line --partial 'LOST entries that only a log replica has'
	assert_equal "$(ddb rescue --yes --accept-loss --json | jq -c '[.left_out[].table] | unique')" '["music"]'
	up
	assert_equal "$(ddb scan notes --consistent | jq -s 'map(select(.n > 100)) | length')" 30
	items music --consistent >music
	has_items music music --index by-year --consistent
}

# bats test_tags=long
@test "rescue: the log replica of a child is reported if only its parent has the rows" {
	two_survivors
	put_many "$A" 1 30
	remember a
	up
	ddb split "$A"
	kill -STOP "$(pid_of ddb-node a)"
	wait_for has_log_replicas "$A"
	put_many "$A" 101 130
	wait_for has_logged a2 'y1[0-3][0-9]' 30
	crash
	lose a b c b2 c2
	mv older "$DDB_HOME/node-a"
	run -3 ddb rescue --yes
	assert_equal "$(ddb rescue --yes --accept-loss --json | jq -r '.left_out[].table, .lost[]')" "$A"
}

# bats test_tags=long
@test "rescue: without the catalogue it refuses; key ranges that are missing are named, and must be accepted" {
	local kept
	cluster_start --nodes 2
	ddb node balance off
	ddb create music --key id --sort n:N --local by-year=year --global by-town=town
	put_many music 1 100
	wait_for applied
	ddb down
	lose b c b2 c2
	mv "$DDB_HOME/node-a" node-a
	run -4 ddb rescue --yes --accept-loss
	assert_output --partial 'has an intact replica of the catalogue'
	mv node-a "$DDB_HOME"
	lose a2

	files >before
	run -3 ddb rescue --yes
	assert_line --partial 'music: INCOMPLETE'
	assert_line --partial 'table music: the keys whose hashes are from'
	assert_line --partial 'To continue without that data, use --accept-loss'
	files | diff before -
	kept=$(ddb rescue --yes --accept-loss --json | jq '.tables[] | select(.whole | not) | .items')
	[ "$kept" -lt 100 ]
	up
	wait_for active music
	assert_equal "$(ddb scan music --count --consistent)" "$kept"
	put_many music 1 100
	items music --consistent >music
	assert_equal "$(wc -l <music)" 100
	has_items music music --index by-year --consistent
	wait_for has_items music music --index by-town
}

# bats test_tags=long
@test "rescue: a home of 97854d98, whose archive and peer region have seen more than the survivor" {
	local backup
	need_release
	with "$OLD" regions_start us-east-1,eu-west-1
	with "$OLD" make_music
	ddb recovery music on
	backup=$(ddb backup music)
	ddb create notes --key id
	ddb replica notes add eu-west-1
	ddb put notes '{"id":"early"}'
	remember a
	with "$OLD" up
	ddb put notes '{"id":"ours"}'
	ddb --region eu-west-1 put notes '{"id":"theirs"}'
	wait_for ddb get notes theirs
	wait_for ddb --region eu-west-1 get notes ours
	put_many music 100 110
	ddb-archive push
	crash
	lose a b c
	mv older "$DDB_HOME/node-a"

	ddb rescue --yes
	up
	has_music
	wait_for ddb get notes ours
	wait_for ddb get notes theirs
	ddb put notes '{"id":"late"}'
	wait_for ddb --region eu-west-1 get notes late
	put_many music 200 210
	items music --consistent >music.new
	wait_for ddb-archive push
	ddb-archive restore music --as again
	has_items music.new again --consistent
	ddb-archive verify
	wait_for ddb restore "$backup" --as earlier
	has_items music earlier --consistent
	wait_for test ! -e "$DDB_HOME/predecessor"
	wait_for ddb status
}

flip() { # FILE [OFFSET]: one bit, by default in the middle
	local at byte
	at=${2:-$(($(stat -c %s "$1") / 2))}
	byte=$(od -An -tu1 -j "$at" -N 1 "$1")
	printf '%b' "\\x$(printf %02x $((byte ^ 16)))" | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
}

has_trimmed() { # NODE
	ddb metrics | grep -E "^ddb_node_log_collected_bytes_total\{.*[\"-]$1\".*\} [1-9]"
}

has_change() { # TABLE TEXT
	ddb tail "$1" --state position --once --quiet | grep -c "$2"
}

put_large() { # TABLE FIRST LAST
	local i
	for i in $(seq "$2" "$3"); do
		printf '{"id":"large%s","n":0,"pad":"%s"}\n' "$i" "$(head -c 225000 /dev/urandom | base64 -w0)"
	done | ddb put "$1" -
}

# bats test_tags=long
@test "rescue: damaged runs and blobs are found and rebuilt from the log, with indexes, stream and split; then backups work" {
	local file backup damaged
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb create music --key id --sort n:N --local by-year=year --global by-town=town
	ddb tail music --enable --once
	put_many music 1 40
	put_large music 1 3
	items music --consistent >music
	items music --index by-town >by-town
	items music --index by-year --consistent >by-year
	wait_for stores_have_all
	changes >changes
	ddb down
	lose b c
	cd "$DDB_HOME/node-a"
	damaged=(store/*.run store/*.blob)
	cd "$TEMP"
	for file in "${damaged[@]}"; do
		flip "$DDB_HOME/node-a/$file"
	done
	files >before
	run -0 ddb rescue --dry-run
	assert_line --partial 'DAMAGED files'
	assert_line "  node-a/${damaged[0]}"
	files | diff before -
	ddb rescue --yes --json >report
	assert_equal "$(jq -r '.damaged[].file' report | sort)" "$(printf '%s\n' "${damaged[@]}" | sort)"
	jq -e '.lost == [] and .tables[0].items == 43' report
	ddb-node --check "$DDB_HOME/node-a/store"
	up
	has_items music music --consistent
	has_items by-year music --index by-year --consistent
	changes | diff changes -

	# A second rescue has all of it at once, and a split.
	ddb node add b --zone zone-b
	ddb node add c --zone zone-c
	wait_for is_whole
	ddb split music
	put_large music 4 6
	items music --consistent >music
	wait_for applied
	changes >changes
	crash
	lose b c
	ddb rescue --yes --json | jq -e '.damaged == [] and .lost == []'
	up
	has_items music music --consistent
	changes | diff changes -
	wait_for has_items by-town music --index by-town
	backup=$(ddb backup music)
	ddb restore "$backup" --as again
	has_items music again --consistent
	has_items by-year again --index by-year --consistent
	wait_for has_items by-town again --index by-town
}

# bats test_tags=long
@test "rescue: a store larger than memtable and cache has its locks settled; with a damaged catalogue it refuses" {
	local A=one A2=two sound=240 blob file
	daemon_options ddb-node --lock 10m --collect 1M
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb create one --key id
	ddb create two --key id
	ddb create large --key id
	put_both first
	ddb down
	DDB_FAULT=tx.prepared:EIO:1,tx.committed:EIO:1 up
	put_both undecided | grep InternalServerError
	put_both decided | grep InternalServerError
	put_large large 1 240
	wait_for has_trimmed a
	wait_for stores_have_all
	ddb down
	lose b c
	cp -a "$DDB_HOME" sound
	ddb rescue --yes --json >report
	assert_equal "$(jq -c '[.transactions[] | select(.state == "cancelled") | .token], .damaged' report | xargs)" '[undecided] []'
	up
	assert_equal "$(ids one), $(ids two)" 'decided first, decided first'
	ddb put one '{"id":"undecided"}'
	assert_equal "$(ddb scan large --count --consistent)" 240
	ddb down

	# The log is trimmed.  A damaged blob costs one item.
	rm -r "$DDB_HOME"
	mv sound "$DDB_HOME"
	for blob in "$DDB_HOME"/node-a/store/*.blob; do
		flip "$blob"
		sound=$((sound - 1))
	done
	assert_equal "$(ddb rescue --dry-run --accept-loss --json | jq '.tables[] | select(.name == "large") | .items')" $sound
	[ "$({ ddb-node --rows "$DDB_HOME/node-a" || :; } | grep -c '"large[0-9]')" -ge $sound ]
	for file in "$DDB_HOME"/node-a/store/*.run; do
		flip "$file" 20 # the catalogue's rows come first
	done
	files >before
	run -4 ddb rescue --yes --accept-loss
	assert_line --partial "$blob is damaged"
	assert_line --partial "\`ddb-archive recover\`; \`ddb-node --rows $DDB_HOME/node-NAME\`"
	files | diff before -
}

# bats test_tags=long
@test "rescue: damage that the log cannot mend is a loss, and the cluster works without those rows" {
	local file quarter lost=0
	two_survivors --collect 1M --segment 8M
	ddb tail "$A2" --enable --once
	put_many "$A" 1 5
	put_many "$A2" 1 5
	put_large "$A2" 1 60
	wait_for has_trimmed a2
	wait_for stores_have_all
	ddb down
	lose b c b2 c2
	mv "$DDB_HOME" sound
	for file in sound/node-a2/store/*.run; do
		rm -rf "$DDB_HOME"
		cp -a sound "$DDB_HOME"
		for quarter in 1 2 3; do # a run may have items in one half, and their stream in the other
			flip "$DDB_HOME/${file#sound/}" $(($(stat -c %s "$file") * quarter / 4))
		done
		run ddb rescue --dry-run
		assert_line "  ${file#sound/}"
		if [ "$status" -ne 0 ]; then
			assert_equal "$status" 3
			assert_line --partial 'LOST key ranges'
			lost=$((lost + 1))
		fi
		ddb rescue --yes --accept-loss --json >report
		up
		wait_for active "$A2"
		assert_equal "$(ddb scan "$A" --count --consistent)" 5
		assert_equal "$(ddb scan "$A2" --count --consistent)" "$(jq --arg t "$A2" '.tables[] | select(.name == $t) | .items' report)"
		rm -f position
		ddb tail "$A2" --state position --once --quiet
		ddb put "$A2" '{"id":"afterwards"}'
		wait_for has_change "$A2" afterwards
		ddb down
	done
	[ $lost -gt 0 ]
}

# bats test_tags=long
@test "rescue: the entries from a damaged one on are reported as lost" {
	local log at
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb create notes --key id
	ddb put notes '{"id":"early"}'
	ddb put notes '{"id":"middle","mark":"to-be-damaged"}'
	ddb put notes '{"id":"late"}'
	ddb put notes '{"id":"last"}'
	wait_for applied
	crash
	lose b c
	log=$(grep -l to-be-damaged "$DDB_HOME"/node-a/wal/*.seg)
	at=$(grep -abo to-be-damaged "$log" | tail -n 1)
	rm "${log%.seg}.parity" # it would repair the damage
	flip "$log" "${at%%:*}"
	run -3 ddb rescue --yes
	assert_line --partial 'or that begin at a damaged one'
	ddb rescue --yes --accept-loss --json | jq -e '.left_out | length == 1 and .[0].table == "notes" and .[0].entries >= 3'
	up
	assert_equal "$(ids notes)" early
}
