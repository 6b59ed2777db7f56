# Hosts with several nodes, and the setting `nodes`.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/homes
load bash/versions

# shellcheck disable=SC2034
declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4 [old]=3)

setup() {
	temp_dir
	choose_net
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/*/log/{ddb,hostd,autoadmin}.log || true
	homes_down
	temp_remove
}

fill() { # HOST
	at "$1" create music --key id
	seq 200 | sed 's/.*/{"id":"&"}/' | at "$1" put music
}

has_items() { # HOST
	[ "$(at "$1" scan music --consistent | wc -l)" = 200 ]
}

is_whole() { # HOST
	at "$1" status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && at "$1" status
}

all_have_replicas() { # HOST
	at "$1" node list --json | jq -es 'all(.replicas > 0)'
}

is_draining() { # HOST NODE
	at "$1" node list --json | jq -es --arg n "$2" 'any(.name == $n and .wanted == "draining")'
}

folders() { # HOST
	(cd "$TEMP/$1" && echo node-*)
}

node_pid() { # HOST NODE
	pgrep -P "$(<"$TEMP/$1/ddb.pid")" -f -- "--node $2( |\$)"
}

crash() { # HOST
	local pid
	pid=$(<"$TEMP/$1/ddb.pid")
	kill -KILL "$pid"
	wait_for is_dead "$pid"
}

@test "init: a small host has one node, and a large one is sized by default" {
	run -0 enrol b init --cores 2
	refute_output --partial 'It runs'
	assert_equal "$(head -n 1 "$TEMP/b/cluster") $(folders b)" "format $NEWEST_LEVEL node-b"

	run -0 enrol a init --cores 6 --host-memory 8G
	assert_output --partial 'It runs 2 nodes and 2 routers'
	refute_output --regexp 'wiped|waits'
	assert_equal "$(head -n 1 "$TEMP/a/cluster")" "format $NEWEST_LEVEL"
	has_nodes a 'a a.2'
	fill a
	at a down
	at a up -d --port 0
	wait_for has_nodes a 'a a.2'
	has_items a
}

# bats test_tags=long
@test "nodes: a single host grows and shrinks with its only replicas, and reuses the names" {
	enrol a init --cores 2
	fill a
	at a config set nodes 3
	wait_for has_nodes a 'a a.2 a.3'
	wait_for -t 60 all_have_replicas a
	mkdir "$TEMP/a/node-a.3/lost-9-store"
	at a config set nodes 1
	wait_for -t 60 has_nodes a a
	has_items a
	assert_equal "$(folders a) $(ls "$TEMP/a/node-a.3")" 'node-a node-a.3 lost-9-store'
	run -0 at a events
	assert_output --regexp 'a.3: added, by the setting nodes.*a.3: draining, by.*a.3: removed, by'
	at a config set nodes 3
	wait_for has_nodes a 'a a.2 a.3'
	refute grep wiped "$TEMP"/a/log/*.log
}

# bats test_tags=long
@test "nodes: a plain home changes each zone; a change survives a kill, and is turned back" {
	at a up -d --port 0
	fill a
	at a config set nodes 2
	wait_for has_nodes a 'a a2 b b2 c c2'
	wait_for -t 60 all_have_replicas a

	# A node that is stopped cannot finish its drain.
	kill -STOP "$(node_pid a c2)"
	at a config set nodes 1
	wait_for is_draining a c2
	run -1 at a node drain --cancel c2
	assert_output --partial 'it is draining because the setting `nodes` was lowered'
	run -1 at a node add x --zone zone-a
	assert_output --partial 'the setting nodes is 1, and decides'
	run -1 at a node remove c2
	assert_output --partial 'config unset nodes'
	crash a
	at a config set nodes 2
	at a up -d --port 0
	wait_for has_nodes a 'a a2 b b2 c c2'
	run -0 at a events
	assert_output --partial 'node c2: active, by the setting nodes'

	at a config set nodes 1
	wait_for -t 60 has_nodes a 'a b c'
	assert_equal "$(folders a)" 'node-a node-b node-c'
	has_items a
	wait_for is_whole a
}

# bats test_tags=long
@test "nodes: three hosts get three replicas, and serve without any one of them during a change" {
	TOKEN=$(enrol a init --nodes 2)
	fill a
	enrol b join "$TOKEN" --cores 2
	at b config set nodes 3
	wait_for has_nodes b 'a a.2 b b.2 b.3'
	run -0 enrol c join "$TOKEN" --nodes 2
	assert_output --partial 'It runs 2 nodes and 1 router;'
	assert_output --partial 'all data has three replicas'
	has_nodes c 'a a.2 b b.2 b.3 c c.2'
	wait_for -t 60 all_have_replicas a
	run -1 enrol d join "$(at a token)" --name b.2
	assert_output --partial 'the name b.2 belongs to the host at'

	at b config set nodes 1
	wait_for is_draining a b.2
	for pair in b:c c:a a:b; do
		crash "${pair%:*}"
		wait_for has_items "${pair#*:}"
		at "${pair%:*}" up -d --port 0
	done
	wait_for -t 90 has_nodes b 'a a.2 b c c.2'
	assert_equal "$(folders b)" node-b
	wait_for is_whole b
}

# bats test_tags=long
@test "nodes: a host outlives the folder of its first node, a new address, and its disk" {
	enrol_three --nodes 2
	fill a
	at c down
	rm -r "$TEMP/c/node-c"
	at c up -d --port 0
	wait_for has_nodes c 'a a.2 b b.2 c c.2'
	wait_for is_whole a

	# A copy of the home cannot take the host over while any of its nodes is up.
	mkdir "$TEMP/old"
	cp -a "$TEMP"/c/{cluster,hosts,started,tls,credentials} "$TEMP/old"
	run -1 at old address "$NET.9" --wait 1s
	assert_output --partial 'host c is still up'
	rm -r "$TEMP/old"

	at c down
	run -2 at c address "c.2=$NET.9"
	assert_output --partial 'does not list a host with that name'
	at c address "$NET.9"
	at c up -d --port 0
	wait_for has_nodes a 'a a.2 b b.2 c c.2'
	grep -q " c.2 zone c addr tls:$NET.9:7001/2 " "$TEMP/a/cluster"

	for nodes in '3:c c.2 c.3' 1:c; do
		at c down
		rm -rf "$TEMP/old"
		mv "$TEMP/c" "$TEMP/old"
		enrol c join "$(at a token)" --addr "$NET.9" --nodes "${nodes%:*}"
		wait_for -t 60 has_nodes c "a a.2 b b.2 ${nodes#*:}"
		wait_for is_whole c
	done
	at c down
	run ! at old up -d --port 0
	assert_output --partial 'another has joined in its place'
	has_items a
}

# bats test_tags=long
@test "nodes: a large host raises a cluster from level 7, does not grow while it drains, and is removed" {
	TOKEN=$(old_init a --cores 2)
	fill a
	run -0 enrol b join "$TOKEN" --zone a --name b --cores 6 --host-memory 8G
	assert_output --partial 'It runs 2 nodes and 2 routers'
	refute_output --partial 'upgrade finish'
	wait_for grep -q '^host b .* routers 2$' "$TEMP/a/cluster"
	at a node drain b
	at b config set nodes 3
	wait_for grep -q 'cannot change its number of nodes or routers yet: node b is draining' "$TEMP/b/log/ddb.log"
	expect_death '(hostd|supervisor) exit 7'
	at a node remove b
	wait_for test ! -s "$TEMP/b/ddb.pid"
	has_nodes a a
	has_items a
}

# bats test_tags=long
@test "init, join: a first start that is killed while the host grows is repeated" {
	local step host
	export DDB_SECRET=0123456789abcdef0123456789abcdef
	for step in 'a init' "b join --via $NET.1"; do
		host=${step%% *}
		# shellcheck disable=SC2086
		enrol $step --nodes 3 --foreground >/dev/null 2>&1 3>&- &
		wait_for grep -q " $host.2 " "$TEMP/$host/cluster"
		crash "$host"
		# shellcheck disable=SC2086
		enrol $step --nodes 3
	done
	wait_for has_nodes b 'a a.2 a.3 b b.2 b.3'
	fill b
	has_items a
}

# bats test_tags=long
@test "nodes: the files of a removed node are deleted after a crash, also behind a link, and no others" {
	at a up -d --port 0 --replicas 1 --nodes 2
	fill a
	at a down
	mkdir -p "$TEMP/a/node-a3/store" "$TEMP/a/node-a4/store" "$TEMP/disk"
	ln -s "$TEMP/disk" "$TEMP/a/node-a3/wal"
	touch "$TEMP"/a/node-a3/{identity,wal/1.seg,store/manifest}
	for name in a2 ../.. a3; do
		echo "$name" >"$TEMP/a/resizing"
		at a up -d --port 0
		wait_for has_nodes a 'a a2'
		has_items a
		at a down
	done
	assert_equal "$(folders a) $(ls "$TEMP/a/node-a3")$(ls "$TEMP/disk")" 'node-a node-a2 node-a3 node-a4 wal'
}

# bats test_tags=long
@test "join: a host says that it waits for the upgrade of an earlier cluster, and grows after it" {
	need_release
	TOKEN=$(with "$OLD" enrol a init)
	run -0 enrol b join "$TOKEN" --nodes 2 --routers 2
	assert_output --regexp 'this host cannot change .* `ddb upgrade finish`'
	assert_equal "$(folders b)" node-b
	fill b
	at a down
	at a up -d --port 0
	wait_for grep -q 'need format level 10, and the cluster is at level' "$TEMP/b/log/ddb.log"
	wait_for at a upgrade finish
	wait_for has_nodes b 'a b b.2'
	wait_for grep -q '^host b .* routers 2$' "$TEMP/a/cluster"
	has_items b
}

# The voting replicas of each partition are on different hosts.
votes_are_apart() { # HOST
	at "$1" status --json | jq -e '[.. | objects | .replicas? | arrays | map(select(.voting != false) | .node[:1])] |
		length > 0 and all(length == (unique | length))'
}

# bats test_tags=long
@test "nodes: no acknowledged write is lost while hosts change their numbers and are killed" {
	local hosts=(a b c) host victim other round moment id seed=${SEED:-20676}
	echo "SEED=$seed"
	enrol_three --cores 2
	fill a
	RANDOM=$seed
	for round in {1..10}; do
		host=${hosts[RANDOM % 3]} victim=$((RANDOM % 3))
		other=${hosts[(victim + 1) % 3]}
		wait_for at "$host" config set nodes $((RANDOM % 4 + 1))
		moment=$((RANDOM % 80 + 1))
		for id in "$round"-{1..100}; do
			[ "$id" != "$round-$moment" ] || crash "${hosts[victim]}"
			wait_for at "$other" put music "{\"id\":\"$id\"}"
		done
		wait_for votes_are_apart "$other"
		at "${hosts[victim]}" up -d --port 0
	done
	for host in a b c; do
		at "$host" config set nodes 1
	done
	for host in a b c; do
		wait_for has_nodes "$host" 'a b c'
		assert_equal "$(folders "$host")" "node-$host"
	done
	wait_for is_whole a
	assert_equal "$(at a scan music --consistent | wc -l)" 1200
}
