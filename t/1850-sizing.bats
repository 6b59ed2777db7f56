#!/usr/bin/env bats
# Sizing: the processes and memory budgets that a host derives.  --cores and --host-memory play other machines.
load bash/helpers
load bash/versions

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home
	cd "$TEMP" || return 1
}

up() {
	ddb up -d --port 0 --segment 8M "$@" 3>&-
}

in_force() { # SETTING...
	local name
	for name; do
		ddb config get -j "$name" | jq -r .in_force
	done | paste -sd ' '
}

running() { # PROGRAM
	pgrep -c -P "$(<"$DDB_HOME/ddb.pid")" "ddb-$1"
}

caches_less_than() { # KB
	ddb metrics | awk -v kb="$1" '/^ddb_store_cache_bytes/ { n += $NF } END { exit n == "" ? 2 : n >= kb * 1024 }'
}

@test "sizing: a plain start stays light on a large host, and suggests what auto would give" {
	run -0 up --cores 64 --host-memory 128G
	assert_line --regexp '^  faster   to use more of the 64 cores, give --routers 24(, and for a new home --nodes [2-6])?$' # by the disk
	assert_equal "$(running router) $(running node)" '1 3'
	assert_equal "$(in_force memory vector-memory answer-memory request-memory)" '16G 16128M 256M 512M'
	run -0 ddb config list
	assert_line --regexp '^memory.*16G for each node'
	run -1 ddb config get memory
	assert_output 'ddb: memory is not set, so it is derived: 16G for each node'
	run -1 --separate-stderr ddb config get memory
	assert_output ''
	ddb down
	run -0 up --cores 64 --host-memory 1G
	refute_output --partial faster
}

@test "sizing: the shares follow a new node and a new limit, and a given size stays" {
	ddb config set host-memory 12G vector-memory 1M
	up
	assert_equal "$(in_force memory vector-memory)" '1536M 1M'
	ddb node add a2 --zone zone-a
	assert_equal "$(in_force memory vector-memory)" '1152M 1M'
	ddb config set host-memory 768M
	run -0 ddb config list
	assert_line --regexp '^answer-memory.*64M for each router'
	assert_equal "$(in_force memory answer-memory request-memory)" '72M 64M 128M'
	ddb down
	assert_equal "$(in_force memory answer-memory request-memory)" '72M 64M 128M'
}

@test "sizing: a cache shrinks while its node serves" {
	ddb config set host-memory 512M
	up --replicas 1
	ddb bench -n 500 -s 4000 -l --batch -c 2 -d 0
	ddb down
	up
	ddb bench -n 500 -s 4000 -c 4 -w c --warmup 0 -r 2000 -d 500ms
	refute caches_less_than 256
	ddb config set memory 256K
	wait_for caches_less_than 256
	ddb bench -n 500 -s 4000 -c 4 -w c --warmup 0 -d 200ms
	caches_less_than 256
}

@test "sizing: with fewer cores, auto runs fewer routers and keeps the nodes" {
	ddb config set routers auto nodes auto host-memory 16G
	DDB_CORES=8 up --replicas 1
	assert_equal "$(running router) $(running node)" '3 2'
	assert_equal "$(in_force routers nodes cores)" '3 2 8'
	ddb down
	DDB_CORES=1 run -0 up
	assert_line --partial 'this host keeps its 2 nodes per zone, although its cores and memory are enough for only 1'
	assert_equal "$(running router) $(running node) $(in_force nodes)" '1 2 2'
}

@test "sizing: the regions of a home share its cores and memory" {
	up --regions eu-west-1,us-east-1 --replicas 1 --nodes auto --cores 16 --host-memory 32G
	assert_equal "$(cat home/cluster home/regions/*/cluster | grep -c '^node')" 4
	assert_equal "$(in_force memory)" 3G
}

@test "sizing: bad numbers are refused, and sizes beyond the memory get a warning" {
	run -2 up --nodes 33
	assert_output --partial 'auto fits the number to the host'
	run -2 up --cores auto
	run -2 ddb config set routers many
	run -0 up --replicas 1 --host-memory 4G --memory 8G
	assert_line --partial 'may take 9472 MB, but it has 4096 MB'
}

@test "sizing: a value that an earlier version would refuse raises a home from level 1 while it runs" {
	old_cluster_file a
	up --replicas 1
	run -2 ddb config set cores 2 port 1 listen 127.0.0.1:2
	ddb down
	for pair in nodes=1 routers=auto cores=8 host-memory=8G; do
		run -5 ddb config set "$pair"
		assert_output --partial 'needs format level 10; repeat the command while the cluster runs'
	done
	assert [ ! -e home/settings ]
	up
	ddb config set routers auto cores 2
	assert_equal "$(head -n 1 home/cluster)" 'format 10'
}

@test "sizing: a change says what follows from it, and doctor counts host-memory" {
	up --replicas 1 --cores 8
	run -0 ddb config set routers auto host-memory 8G
	assert_line --regexp 'sized for 3 routers and 1 node, whose .* may take 4.[23]G of its 8(.0)?G$'
	refute_output --partial 'limits the automatic sizing'
	run -0 ddb config set memory 4G
	assert_line --partial 'sized for 1 router and 1 node'
	assert_line --partial 'memory limits the automatic sizing; with more memory, the cores are enough for routers = 3'
	run -0 ddb config set host-memory 8M
	assert_line --partial 'may take more memory than the host has'
	run -1 ddb doctor
	assert_line --regexp 'ddb may use 8(.0)?M of memory.*host-memory'
}
