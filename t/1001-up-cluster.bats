#!/usr/bin/env bats
# ddb up with the real daemons: fresh and second starts, deaths, wiped disks.
load bash/helpers

SCHEMA='"KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"BillingMode":"PAY_PER_REQUEST"'

create() { # TABLE
	ddb call CreateTable "{\"TableName\":\"$1\",$SCHEMA}" >/dev/null
	wait_for is_active "$1"
}

is_active() {
	[ "$(ddb call DescribeTable "{\"TableName\":\"$1\"}" | jq -r .Table.TableStatus)" = ACTIVE ]
}

put() { # TABLE KEY
	ddb call PutItem "{\"TableName\":\"$1\",\"Item\":{\"pk\":{\"S\":\"$2\"},\"n\":{\"N\":\"1\"}}}"
}

has() { # TABLE KEY
	ddb call GetItem "{\"TableName\":\"$1\",\"Key\":{\"pk\":{\"S\":\"$2\"}},\"ConsistentRead\":true}" | jq -e .Item.n.N
}

again() {
	run -0 ddb up -d --home "$DDB_HOME" --port 0
	eval "$(ddb env)"
	DDB_PORT=$(<"$DDB_HOME/port")
}

all_up() {
	ddb status
}

children() {
	pgrep -f -- "--home $DDB_HOME --ready-fd"
}

no_children() {
	! children
}

@test "cluster: a fresh home serves a write at once" {
	cluster_start
	create first
	put first a
	has first a
	assert_equal "$(ddb call ListTables)" '{"TableNames":["first"]}'
}

# bats test_tags=figure
@test "cluster: a clean restart keeps what was written" {
	cluster_start
	create kept
	for i in 1 2 3 4 5 6 7 8; do put kept "k$i"; done
	ddb down
	again
	seconds=$(sed -n 's/.*ready in \(.*\) s\.$/\1/p' <<<"$output")
	for i in 1 2 3 4 5 6 7 8; do has kept "k$i"; done
	figure 'a clean restart' 1000 "$(bc <<<"$seconds * 1000 / 1")"
}

# bats test_tags=long
@test "cluster: kill -9 of the supervisor ends all, and the next start has every write" {
	expect_faults
	cluster_start
	create kept
	for i in 1 2 3 4 5 6 7 8; do put kept "k$i"; done
	kill -9 "$(<"$DDB_HOME/ddb.pid")"
	wait_for no_children
	run -4 timeout 20 ddb call ListTables --home "$DDB_HOME"
	again
	for i in 1 2 3 4 5 6 7 8; do has kept "k$i"; done
}

@test "cluster: every daemon that is killed comes back, and the cluster with it" {
	expect_faults
	cluster_start
	create kept
	put kept before
	for what in 'ddb-memds .' 'ddb-node --node a' 'ddb-autoadmin .' 'ddb-router .' 'ddb-node --node b' 'ddb-node --node c'; do
		pid=$(pgrep -f -- "${what%% *} --home $DDB_HOME .*${what#* }" | head -1)
		kill -9 "$pid"
		put kept "after-$pid"
		wait_for all_up
	done
	has kept before
}

# bats test_tags=long
@test "cluster: a wiped node comes back as another replica, and the data is whole" {
	expect_faults
	cluster_start
	create kept
	for i in 1 2 3 4 5 6 7 8; do put kept "k$i"; done
	ddb down
	rm -r "$DDB_HOME/node-b"
	again
	assert_line --partial 'node-b was wiped'
	wait_for caught_up
	assert_equal "$(ddb status --json | jq '.cluster.nodes[] | select(.name == "b").incarnation')" 4
	for i in 1 2 3 4 5 6 7 8; do has kept "k$i"; done
}

caught_up() {
	[ "$(ddb status --json | jq '[.cluster.tables[].partitions[].replicas[] | select(.node == "b" and .incarnation == 4)] | length')" -eq 4 ]
}

# The node is not up, and all groups have one leader each, among the others.
led_without() { # NODE
	ddb status --json | jq -e --arg node "$1" '.cluster | (.nodes[] | select(.name == $node) | (.up | not) and .leading == 0) and
		([.catalogue, .tables[].partitions[]] | all([.replicas[] | select(.role == "leader")] | length == 1)) and
		([.nodes[].leading] | add) == ([.catalogue, .tables[].partitions[]] | length)'
}

@test "cluster: a load balancer hears that the router leaves while requests still succeed" {
	local pid
	cluster_start --drain-wait 15s
	create kept
	health() {
		curl -sS -o /dev/null -w '%{http_code}' "http://127.0.0.1:$DDB_PORT/"
	}
	leaves() {
		[ "$(health)" = 503 ]
	}
	assert_equal "$(health)" 200
	ddb down 3>&- &
	pid=$!
	wait_for leaves
	assert_equal "$(curl -sS -w '%{http_code}' "http://127.0.0.1:$DDB_PORT/ready")" $'not ready: this router is leaving\n503'
	put kept a
	has kept a
	kill "$(pgrep -P "$(<"$DDB_HOME/ddb.pid")" ddb-router)"          # a second signal does not wait
	wait "$pid"
	run ! health
}

# bats test_tags=long
@test "cluster: status -q prints nothing, and says how the cluster is" {
	local node
	expect_faults
	cluster_start
	wait_for ddb status -q
	run -0 ddb status -q
	refute_output
	node=$(pgrep -f -- "ddb-node --home $DDB_HOME .*--node b")
	kill -STOP "$node"
	run -1 ddb status -q
	refute_output
	kill -CONT "$node"
	ddb down
	run -4 ddb status -q
	refute_output
	run -2 ddb status -q --json
	run -2 ddb status -q --home "$TEMP"
	refute_output
}

@test "cluster: status shows processes, nodes and tables, and is negative when one is down" {
	expect_faults
	cluster_start
	create shown
	wait_for all_up
	run -0 ddb status
	assert_line --regexp '^router +up '
	assert_line --regexp '^a +zone-a +1 +yes '
	assert_line --regexp '^shown +ACTIVE +0 +4 '
	run -0 --separate-stderr ddb status --json
	assert_equal "$(jq -c '[.processes[] | select(.up)] | length' <<<"$output")" 7
	assert_equal "$(jq -r .home <<<"$output")" "$DDB_HOME"
	assert_equal "$(jq -r .endpoint <<<"$output")" "http://127.0.0.1:$DDB_PORT"
	assert_equal "$(jq -r .supervisor <<<"$output")" "$(<"$DDB_HOME/ddb.pid")"
	pid=$(pgrep -f "ddb-node --home $DDB_HOME .*--node c")
	kill -STOP "$pid"
	run -1 ddb status
	assert_line --regexp '^node-c +hangs'
	assert_line "ddb: node-c does not answer; \`kill -9 $pid\` restarts it"
	assert_line --index 0 --partial "problem: node-c does not answer; \`kill -9 $pid\` restarts it"
	# What it said of itself before does not count: others lead now.
	wait_for led_without c
	kill -CONT "$pid"
	wait_for all_up
	ddb down
	run -4 ddb status
	assert_output --partial "is not running"
	for command in 'ddb events' 'ddb upgrade check' 'ddb-scrub run'; do
		run -4 bash -c "$command"
		assert_output --regexp '^ddb[a-z-]*: the cluster of .* is not running; [^;]* starts it$'
	done
	run -4 --separate-stderr ddb status --json
	assert_equal "$(jq -c '[.supervisor, .endpoint, .cluster]' <<<"$output")" '[null,null,null]'
}

@test "cluster: status begins with its verdict, which in a pipe moves no line" {
	local verdict='healthy: all 7 processes answer, no problems'
	need script bsdutils
	cluster_start
	wait_for ddb status -q
	run -0 script -qefc 'NO_COLOR=1 ddb status 2>/dev/null' /dev/null </dev/null
	assert_line --index 0 "$verdict"$'\r'
	run -0 --separate-stderr ddb status
	# shellcheck disable=SC2154
	assert_empty "$stderr"
	assert_line --index 0 "$verdict; http://127.0.0.1:$DDB_PORT, home $DDB_HOME"
	assert_line --index 1 --regexp '^PROCESS +STATE +CPU +MEMORY +AGE +VERSION'
	assert_no_output eval 'ddb status -q 2>&1; ddb status --json 2>&1 >/dev/null'
}

# bats test_tags=long
@test "cluster: metrics are of every process, each family once" {
	cluster_start
	run -0 --separate-stderr ddb metrics
	assert_equal "$(grep -c '^process_resident_memory_bytes{instance="' <<<"$output")" 7
	assert_line --regexp '^process_start_time_seconds\{instance="node-b"\} [0-9.]+$'
	assert_no_output eval 'grep "^# TYPE" <<<"$output" | cut -d " " -f 3 | sort | uniq -d'
	assert_line 'ddb_up{instance="node-b"} 1'
	# Every sample belongs to the family above it.
	run -0 awk '/^# TYPE/ { family = $3; next } /^#/ { next } index($0, family) != 1 { print; bad = 1 } END { exit bad }' <<<"$output"
	ddb down
	run -4 ddb metrics
}

@test "cluster: wrong keys are exit 5" {
	cluster_start
	AWS_SECRET_ACCESS_KEY=wrong run -5 ddb call ListTables
	AWS_ACCESS_KEY_ID=NOBODY run -5 ddb call ListTables
}

@test "cluster: one replica works as well, and so does another region than the shell's" {
	AWS_REGION=us-west-1 cluster_start --replicas 1 --region eu-west-3
	assert_equal "$AWS_REGION" eu-west-3
	AWS_REGION=us-west-1 run -0 ddb --home "$DDB_HOME" --endpoint "http://127.0.0.1:$DDB_PORT" tables
	create one
	put one a
	ddb down
	AWS_REGION=us-west-1 again
	has one a
}

# bats test_tags=memory
@test "cluster: all processes together idle in little memory" {
	cluster_start
	sum=$(ps -o rss= -p "$(children | paste -sd,),$(<"$DDB_HOME/ddb.pid")" | awk '{ s += $1 } END { print s }')
	echo "$sum KB"
	[ "$sum" -le 81920 ]
}

@test "cluster: a full disk is said, and nothing is left running" {
	expect_death '.* exit 9'
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	temp_dir
	for size in 4k 16k 64k 2m; do
		run -9 unshare -m sh -c "mkdir -p '$TEMP/small' && mount -t tmpfs -o size=$size none '$TEMP/small' && exec ddb up --home '$TEMP/small/home' --port 0"
		assert_output --partial "No space left on device"
	done
	assert_output --regexp "node-. ended with code 9 .* MB are left on the disk of $TEMP/small/home"
	run -1 pgrep -f -- "--home $TEMP/small"
}

# In a mount namespace of its own, where $TEMP/small is a small disk: with blocks smaller than a page, as mkfs makes them there, so that
# mapped memory may be without room, too.
fill_and_make_room() {
	mount -o loop "$TEMP/disk" "$TEMP/small" || mount -t tmpfs -o size=300m none "$TEMP/small"
	mkdir "$DDB_HOME" "$TEMP/log"
	ln -s "$TEMP/log" "$DDB_HOME/log"                # which would be full as well
	ddb up -d --port 0 3>&-
	trap 'ddb down' EXIT                             # teardown does not see this home
	eval "$(ddb env)"
	ddb create kept --key pk
	ddb create doomed --key pk
	ddb put kept '{"pk":"before"}'
	refute cat /dev/zero >"$DDB_HOME/filler"
	wait_for refuses_writes
	grep -F 'The disks are full, so writes are refused until there is room' "$TEMP/why"
	ddb status 2>&1 | grep -E ' [0-9]+ MB are left on the disk of .*: writes are refused'
	refute ddb status -q 2>"$TEMP/why"
	grep -E 'on the disk of node-.: writes are refused' "$TEMP/why"
	wait_for sh -c 'ddb events | grep "the disk of node . is full"'
	[ "$(ddb get kept before)" = '{"pk":"before"}' ]
	ddb drop doomed --yes
	refute ddb get doomed before
	rm "$DDB_HOME/filler"
	wait_for ddb put kept '{"pk":"after"}' --timeout 2s
	[ "$(ddb scan kept | wc -l)" = 2 ]
	wait_for ddb status -q
	wait_for sh -c 'ddb events | grep "the disk of node . works again"'
}

refuses_writes() {
	! ddb put kept '{"pk":"before"}' --timeout 1s 2>"$TEMP/why"
}

# bats test_tags=long
@test "cluster: a disk that fills up ends writes; reads, and deletes of tables, go on" {
	need_root
	need mkfs.ext4 e2fsprogs
	unshare -m true 2>/dev/null || skip "needs to mount"
	temp_dir
	mkdir "$TEMP/small"
	truncate -s 300M "$TEMP/disk"
	mkfs.ext4 -q -b 1024 -m 0 "$TEMP/disk"
	export DDB_HOME=$TEMP/small/home TEMP WAIT_SECONDS
	export -f fill_and_make_room refuses_writes wait_for refute
	run -0 unshare -m bash -ec fill_and_make_room
	run -1 grep -h 'ended with code\|killed by signal' "$TEMP/log/ddb.log"
	run -0 grep -h 'the disk is full, writes are rejected' "$TEMP"/log/node-?.log
}

@test "cluster: a start warns of an access.key that others may read" {
	cluster_start --replicas 1
	ddb key create app --read things
	ddb down
	chmod 444 "$DDB_HOME/access.key"
	cluster_start
	grep 'the access keys of users and sessions will be rejected: .*others may read this key file' "$TEMP/up.log"
}
