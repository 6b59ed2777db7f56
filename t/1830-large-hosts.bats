#!/usr/bin/env bats
# The operator's commands on joined hosts that have several nodes and routers.
# shellcheck disable=SC2030,SC2031,SC2153
load bash/helpers
load bash/homes
load bash/bank

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4 [e]=5)

setup() {
	temp_dir
	cd "$TEMP" || return
	choose_net
	unset DDB_TOKEN DDB_SECRET
	SIZE=(--nodes 2 --routers 2)
	ROUNDS=0
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 8 "$TEMP"/?/log/{ddb,autoadmin}.log || true
	die "${!NUMBER[@]}"
	temp_remove
}

processes_of() { # HOST [OPTION OF pgrep...]
	[ ! -s "$TEMP/$1/ddb.pid" ] || pgrep -P "$(<"$TEMP/$1/ddb.pid")" "${@:2}"
}

die() { # HOST...
	local host pid pids
	expect_faults
	mapfile -t pids < <(for host; do cat "$TEMP/$host/ddb.pid" 2>/dev/null || :; processes_of "$host" || :; done)
	kill -KILL "${pids[@]}" 2>/dev/null || :
	for pid in "${pids[@]}"; do
		wait_for is_dead "$pid"
	done
	for host; do
		rm -f "$TEMP/$host/ddb.pid"
	done
}

talk_to() { # HOST
	DDB_PORT=$(<"$TEMP/$1/port")
	export DDB_PORT DDB_HOME=$TEMP/$1
	eval "$(ddb env)"
}

is_whole() { # NODES
	ddb status --json | jq -e --argjson n "$1" '.cluster | (.nodes | length) == $n and .redundancy.replicas == 3 and .redundancy.short == 0' &&
		ddb status -q
}

nodes_of() { # HOST MEMBER
	ddb node --json | jq -rs --arg host "$1" "sort_by(.name)[] | select(.host == \$host) | .$2" | xargs
}

nodes_are() { # HOST MEMBER VALUES
	assert_equal "$(nodes_of "$1" "$2")" "$3"
}

three_hosts() {
	enrol_three "${SIZE[@]}"
	talk_to a
	wait_for is_whole $((3 * SIZE[1]))
}

make_data() {
	ddb create music --key id --global by-town=town
	ddb tail music --enable --once
	bank_open
	write_round
}

write_round() {
	seq $((ROUNDS * 40 + 1)) $((ROUNDS * 40 + 40)) | jq -c '{ id: "k\(.)", town: "t\(. % 7)" }' | ddb put music -
	bank_client "round$ROUNDS" 5 patient >/dev/null
	ROUNDS=$((ROUNDS + 1))
}

has_all() {
	local n=$((ROUNDS * 40))
	assert_equal "$(ddb scan music --consistent --count) $(ddb scan music --index by-town --count) $(
		ddb tail music --from start --once --quiet | wc -l) $(bank_read)" "$n $n $n $((ACCOUNTS * START)) $((ROUNDS * 5))"
}

still_works() {
	wait_for has_all
	write_round
	wait_for has_all
}

says() { # REGEX COMMAND...
	{ "${@:2}" 2>&1 || :; } | grep -E -- "$1"
}

@test "node: a host's name stands for all its nodes, and NAME.1 for the first" {
	three_hosts
	run -4 ddb node drain b
	assert_output --partial 'no other host of its zone can take its replicas'
	nodes_are b wanted 'active active'
	run -1 ddb node remove b
	assert_output --partial 'drain it first'
	run -1 ddb node remove --lost b
	assert_output --regexp 'its node b(\.2)? is up'
	run -1 ddb node safe b.3
	run -1 ddb node drain b.2.1
	assert_output --partial 'there is no node of this name'

	ddb node drain b.1
	nodes_are b wanted 'draining active'
	nodes_are b replicas '0 1'
	run -1 ddb node remove b.1
	assert_output --partial 'it is one of several nodes of host b'
	wait_for ddb node safe b

	die c
	wait_for nodes_are c up 'false false'
	ddb node safe b.1
	run -1 ddb node safe b
	assert_output --regexp 'c(\.2)? is down or behind'
	ddb node safe c
	ddb node drain --cancel b
	nodes_are b wanted 'active active'
	run -1 ddb status
	assert_line --index 0 --regexp '^problem: host c does not run ddb.* 2 routers'
	refute_output --partial 'more, listed at the end'
}

# bats test_tags=long
@test "drain: all replicas of a host go to another host, and then it is removed" {
	three_hosts
	make_data
	ddb node balance off
	enrol d join "$TOKEN" --zone b --name d --nodes 3
	wait_for is_whole 9
	ddb node drain --no-wait b
	nodes_are b wanted 'draining draining'
	write_round
	ddb node drain b
	nodes_are b replicas '0 0'
	ddb events -n 1000 | sed -n '/node b.*: draining/,$p' >moves
	grep 'node d[.0-9]* has .* in place of node b' moves
	refute grep 'node b[.0-9]* has .* in place of node b' moves
	expect_death '(hostd|supervisor) exit 7'
	ddb node remove b
	wait_for test -e b/removed
	wait_for is_whole 7
	wait_for ddb node safe c
	die c
	still_works
}

# bats test_tags=long
@test "replacement: a host rejoins without its disk, and another takes the place of one that is lost" {
	three_hosts
	make_data
	die b
	rm -r b
	wait_for nodes_are b up 'false false'
	write_round
	enrol b join "$TOKEN" "${SIZE[@]}"
	wait_for is_whole 6

	die c
	wait_for nodes_are c up 'false false'
	run -1 ddb node remove c
	assert_output --partial 'use --lost'
	ddb node remove --lost c
	assert_no_output nodes_of c name
	enrol d join "$(ddb token)" --zone c --name d --nodes 3
	wait_for is_whole 7
	wait_for ddb node safe a
	die a
	talk_to d
	still_works
}

has_log_replicas_on() { # REGEX
	ddb status --json | jq -e --arg on "$1" '[.cluster.tables[].partitions[].replicas[] | select(.role == "log") | .node | test($on)] | length > 0 and all'
}

# bats test_tags=long
@test "replacement: another host keeps the log of a node that hangs, and gets the replicas of a host that stays down" {
	local pid
	three_hosts
	make_data
	ddb node balance off
	enrol d join "$TOKEN" --zone c --name d "${SIZE[@]}"
	wait_for is_whole 8
	pid=$(processes_of c -f -- '--node c\.2')
	kill -STOP "$pid"
	wait_for has_log_replicas_on '^d'
	wait_for says "node-c.2 does not answer.*kill -9 $pid" at c status
	wait_for says 'node c.2 does not answer' curl -s "http://127.0.0.1:$(<c/port)/ready"
	pid=$(processes_of c -f -- 'ddb-router.*--number 1')
	kill -STOP "$pid"
	wait_for says "router.* does not answer.*kill -9 $pid" at c status
	die c
	ddb config set replace-after 5s
	wait_for nodes_are c wanted 'lost lost'
	wait_for says '"short": ?0' ddb status --json
	wait_for ddb node safe b
	die b
	still_works
}

all_run() { # HOST VERSION NUMBER
	assert_equal "$(processes_of "$1" | sed 's|.*|/proc/&/exe|' | xargs readlink | xargs dirname | uniq -c | xargs)" "$3 $TEMP/$2"
}

# bats test_tags=long
@test "deploy: each process of a host is replaced, or all go back; those that have left since are not missed" {
	local n version
	expect_faults
	for version in two bad; do
		mkdir $version
		cp "$DDB_TEST_BIN"/ddb* $version
	done
	mv bad/ddb-node bad/really
	printf '%s\n' '#!/bin/bash' '[[ $* != *b.3* ]] || exit 1' "exec -a ddb-node '$TEMP/bad/really' \"\$@\"" >bad/ddb-node
	chmod +x bad/ddb-node
	three_hosts
	at b down # its flags would win over the settings
	at b up -d --port 0
	at b config set nodes 3
	at b config set routers 3
	wait_for is_whole 7
	wait_for processes_of b -f -- 'ddb-router.*--number 3'
	make_data
	n=$(processes_of b -c)

	at b deploy --watch 0 "$TEMP/two" >deployed &
	write_round
	wait $!
	assert_equal "$(grep -oE '^(node|router)[^ ]*' deployed | xargs)" 'node-b node-b.2 node-b.3 router-1 router-2 router-3'
	all_run b two "$n"

	run -1 at b deploy --watch 0 --wait 10s "$TEMP/bad"
	assert_line --partial 'node-b.3 does not serve'
	all_run b two "$n"
	wait_for is_whole 7

	run -1 at b deploy --watch 0 --wait 10s --stay "$TEMP/bad"
	wait_for says 'node-b.3 does not answer at .*/3: it does not run' ddb status
	at b deploy --watch 0 "$TEMP/two"

	at b config set nodes 2
	at b config set routers 1
	wait_for all_run b two $((n - 3))
	wait_for is_whole 6
	run -0 at b deploy --watch 0 "$TEMP/bad"
	refute_output --regexp 'router-|node-b.3'
	all_run b bad $((n - 3))
	at b config set routers 2
	wait_for processes_of b -f -- 'ddb-router.*--number 1'
	wait_for grep '^host b .* routers 2' b/cluster
	run -0 at b deploy --watch 0 "$TEMP/two"
	refute_output --partial 'router restarts'
	ddb upgrade check
	still_works
}

rescue_c() {
	at c rescue --yes
	at c up -d --port 0
	talk_to c
	still_works
	TOKEN=$(ddb token)
	enrol d join "$TOKEN" "${SIZE[@]}"
	enrol e join "$TOKEN" "${SIZE[@]}"
	wait_for is_whole $((3 * SIZE[1]))
	wait_for ddb node safe c
	die c
	talk_to d
	still_works
}

# Without host b, a write is acknowledged only when host c has it.
write_to_c() {
	at b down
	write_round
	at b up -d --port 0
	wait_for is_whole $((3 * SIZE[1]))
}

# bats test_tags=long
@test "rescue: the hosts die while replicas move within the survivor, and partitions split" {
	local seed=${SEED:-$RANDOM}
	echo "seed $seed"
	SIZE=(--nodes 3 --routers 2)
	three_hosts
	make_data
	write_to_c
	ddb node drain --no-wait c.1
	while ddb split music; do :; done >/dev/null 2>&1 3>&- &
	sleep "$((seed % 2)).$((seed / 2 % 10))"
	die a b c
	kill $! || :
	rescue_c
}

# bats test_tags=long
@test "rescue: the survivor's first node has lost its files, and another has the catalogue" {
	three_hosts
	make_data
	ddb node drain c.1
	write_to_c
	die a c
	run -1 at c rescue --yes
	assert_equal "$(grep -c 'is still reachable at' <<<"$output")" 1
	die b
	rm -r c/node-c
	rescue_c
}

far_clocks_are() { # NODES
	assert_equal "$(ddb status --json | jq -r '.cluster.nodes[] | select(.clock != "good") | .name' | sort | xargs)" "$1"
}

# bats test_tags=long
@test "clocks: a host with most of the nodes does not outvote the others" {
	local node
	own_clocks
	TOKEN=$(enrol a init --nodes 1)
	enrol b join "$TOKEN" --nodes 1
	enrol c join "$TOKEN" --nodes 3
	talk_to a
	wait_for is_whole 5
	for node in c c.2 c.3; do
		clock_set "node-$node" +1h
	done
	wait_for far_clocks_are 'c c.2 c.3'
	wait_for says 'the clock of node-c .*likewise 2 more' ddb status
}

exports() { # HOST PROCESSES
	assert_equal "$(curl -fsS "http://$NET.${NUMBER[$1]}:9470/metrics" | sed -n 's/^ddb_up{process="\(.*\)"} 1$/\1/p' | grep -E 'node|router' |
		sort | xargs)" "$2"
}

# bats test_tags=long
@test "du, top, exporter, scrub and doctor see each node, and each disk once" {
	three_hosts
	make_data
	ddb du --json >usage
	assert_equal "$(jq -r 'select(.kind == "total" or .kind == "set-aside") | .host' usage | xargs)" 'a b c'
	assert_equal "$(ddb top -n 1 --json | jq -r 'select(.kind == "node" and .up) | .node' | sort | xargs)" 'a a.2 b b.2 c c.2'
	ddb-scrub run --limit-rate 1G
	at b config set metrics-listen "$NET.2:9470"
	at b down
	at b up -d --port 0
	wait_for exports b 'node-b node-b.2 router router-2'

	at b config set host-memory 64G
	at b config set cores 14
	wait_for says '^fail +cores +host b: 2 routers and 2 nodes cannot use 14 cores' ddb doctor
	eval "$(ddb doctor | grep -o 'ddb config set routers auto.*')"
	wait_for says '^ok +cores' ddb doctor
	at b config set memory 1000G
	wait_for says '^fail +memory +host b: the caches' ddb doctor
}

# bats test_tags=long
@test "encrypt, kit, archive: all nodes change their key, and a new cluster recovers the tables" {
	local host
	three_hosts
	make_data
	ddb config set archive "dir:$TEMP/archive"
	ddb recovery music on
	for host in a b c; do
		ddb encrypt new-key "$TEMP/$host.key"
		at $host encrypt on --key-file "$TEMP/$host.key"
	done
	ddb encrypt new-key "$TEMP/b.key"
	at b encrypt rotate
	still_works
	wait_for refute any_file_has by-town b/node-b{,.2}
	wait_for ddb-archive push
	ddb kit save kit
	die a b c
	enrol d init "${SIZE[@]}" --encryption-key "$TEMP/a.key"
	talk_to d
	wait_for nodes_are d up 'true true'
	ddb kit load kit
	ddb-archive recover
	assert_equal "$(ddb scan music --count)" 80
}
