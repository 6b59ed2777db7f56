#!/usr/bin/env bats
# The sizing of joined hosts, and where their replicas are.  The hosts are loopback addresses of this machine.
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/homes
load bash/versions

setup() {
	temp_dir
	choose_net
}

teardown() {
	homes_down
	temp_remove
}

in_force() { # HOST SETTING
	at "$1" config get -j "$2" | jq -r .in_force
}

partitions() { # FILTER
	at a status --json | jq -e '[.cluster.tables[].partitions[]] | '"$1"
}

is_on_three_hosts() {
	partitions 'all(.replicas | map(.node[:1]) | sort == ["a", "b", "c"])'
}

status_says() { # TEXT
	[[ $(at a status 2>&1) == *"$1"* ]]
}

runs() { # HOST PROGRAM COUNT
	[ "$(pgrep -c -P "$(<"$TEMP/$1/ddb.pid")" "ddb-$2")" = "$3" ]
}

# bats test_tags=long
@test "sizing: a small new host at level 9 opens in 72cd8ac3, and keeps the size that it was given" {
	need_release 72cd8ac3
	enrol a init --cores 1 --host-memory 2G --format-level 9
	at a create music --key id
	at a down
	PATH=$OLD:$PATH at a up -d --port 0
	PATH=$OLD:$PATH at a scan music
	at a down
	DDB_CORES=64 run -0 at a up -d --port 0
	refute_output --partial 'last start'
	assert_equal "$(at a config get nodes 2>/dev/null) $(in_force a nodes) $(in_force a memory)" 'auto 1 256M'
}

# bats test_tags=long
@test "sizing: a host that 72cd8ac3 has made keeps one router and one node on a large machine" {
	need_release 72cd8ac3
	PATH=$OLD:$PATH enrol a init
	at a down
	at a up -d --port 0 --cores 64 --host-memory 128G
	run -5 at a config set routers auto
	assert_output --partial 'run `ddb upgrade finish` first'
	run -1 at a doctor
	assert_line --regexp 'ddb upgrade finish.* && ddb config set routers auto nodes auto'
	at a upgrade finish
	assert_equal "$(in_force a routers) $(in_force a nodes) $(in_force a memory)" '1 1 16G'
}

@test "sizing: a setting replaces an option of init at once, also after a deploy" {
	enrol a init --segment 8M --cores 2 --host-memory 4G --routers 1 --nodes 1
	run -0 at a config set cores 3 routers 2
	refute_output --partial restart
	wait_for runs a router 2
	cp -r "$DDB_TEST_BIN" "$TEMP/new"
	at a deploy --force "$TEMP/new"
	assert_equal "$(readlink "/proc/$(<"$TEMP/a/ddb.pid")/exe")" "$TEMP/new/ddb-up"
	assert_equal "$(in_force a cores) $(in_force a routers) $(in_force a memory)" '3 2 512M'
	run -0 at a config set host-memory 8G nodes 2
	refute_output --partial restart
	wait_for has_nodes a 'a a.2'
}

@test "sizing: status says that a change of the nodes waits for a drain" {
	enrol a init --segment 8M --nodes 3
	at a node drain a.2
	run -0 at a config set nodes 2
	assert_line --partial '`ddb status` shows the progress'
	wait_for status_says 'the setting nodes of host a cannot become 2: node a.2 is draining'
	at a node drain --cancel a.2
	wait_for has_nodes a 'a a.2'
	wait_for at a status
}

@test "sizing: init and join name their options, and a host that is named like a node gets a warning" {
	for command in init join; do
		run -0 ddb $command --help
		assert_output --regexp ' --routers .* --nodes .* --cores .* --host-memory '
	done
	token=$(enrol a init)
	run -0 enrol b join "$token" --name a.2
	assert_line --partial 'the name a.2 looks like that of a node of host a'
}

# bats test_tags=long
@test "sizing: a table spreads over hosts of different sizes, with one replica on each" {
	token=$(enrol a init --segment 8M --nodes 4 --host-memory 8G)
	enrol b join "$token" --segment 8M --nodes 2
	enrol c join "$token" --segment 8M
	wait_for has_nodes a 'a a.2 a.3 a.4 b b.2 c'
	assert_equal "$(in_force a memory)" 768M
	at a create music --key id
	wait_for partitions 'length == 7 and ([.[].replicas[].node] | unique | length == 7)'
	wait_for is_on_three_hosts
	at c config set nodes 2
	wait_for partitions '[.[].replicas[] | select(.node == "c.2")] | length >= 3'
	wait_for is_on_three_hosts
}

# bats test_tags=long
@test "sizing: three hosts of 64 cores run all their routers and memds" {
	enrol_three --cores 64 --host-memory 128G --nodes 1
	for host in a b c; do
		wait_for runs $host router 24
		wait_for runs $host memds 2
		at $host bench -n 200 --load -c 48 --warmup 0 -d 500ms
	done
	wait_for at a status
}
