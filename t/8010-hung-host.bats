# Commands, table operations and the archive while a host or a process hangs.  The hosts are loopback addresses of this machine.
load bash/helpers
load bash/homes
load bash/s3

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4)

setup() {
	temp_dir
	choose_net
	unset DDB_TOKEN DDB_SECRET
}

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/*/log/{ddb,router,autoadmin,archive}.log || true
	for host in "${!NUMBER[@]}"; do
		[ ! -s "$TEMP/$host/ddb.pid" ] || signal KILL "$host" || true
	done
	# shellcheck disable=SC2086
	[ -z "${PIDS:-}" ] || kill -KILL $PIDS 2>/dev/null || true
	fake_stop
	cluster_teardown
}

family() { # PID
	local child
	echo "$1"
	for child in $(pgrep -P "$1"); do
		family "$child"
	done
}

signal() { # SIGNAL HOST
	# shellcheck disable=SC2046
	kill "-$1" $(family "$(<"$TEMP/$2/ddb.pid")") 2>/dev/null || true
}

# Host a has the active autoadmin.
three_hosts() { # [LINE OF THE CLUSTER FILE]
	TOKEN=$(enrol a init --uses 0)
	if [ $# -gt 0 ]; then
		echo "$1" >>"$TEMP/a/cluster"
		at a down
		at a up -d --port 0
	fi
	enrol b join "$TOKEN"
	enrol c join "$TOKEN"
	at b create notes --key id
}

# Prints how many milliseconds the command takes.
timed() { # COMMAND...
	local began
	began=$(now_ms)
	"$@" >/dev/null || return 1
	echo $(($(now_ms) - began))
}

@test "a host hangs with the active autoadmin: tables are described and created, and commands work" {
	local began ms command
	three_hosts
	signal STOP a
	began=$(now_ms)
	wait_for at b desc notes
	wait_for at c create more --key id
	figure 'a table is created after' 10000 $(($(now_ms) - began))
	wait_for at b put more '{"id": "1"}'
	for command in 'get more 1' 'node list' 'token list' 'key list' events limits; do
		# shellcheck disable=SC2086
		ms=$(timed at c $command)
		figure "ddb $command" 1500 "$ms"
	done
}

# Prints how many connections come to that port of a host in so many seconds.
count_connections() { # HOST PORT SECONDS
	python3 - "$NET.${NUMBER[$1]}" "$2" "$3" <<-'END'
		import select, socket, sys, time
		s = socket.create_server((sys.argv[1], int(sys.argv[2])))
		end, n = time.monotonic() + int(sys.argv[3]), 0
		while (left := end - time.monotonic()) > 0 and select.select([s], [], [], left)[0]: n += 1; s.accept()[0].close()
		print(n)
	END
}

# bats test_tags=long
@test "a host is down: the others keep asking it, but back off" {
	local n
	three_hosts
	at c down
	n=$(count_connections c 7000 12)
	assert [ "$n" -gt 0 ]
	assert [ "$n" -le 32 ] # two hosts ask 8 times each; twice a second would be 48
}

# bats test_tags=long
@test "a host joins while another hangs, and all hear of it" {
	three_hosts
	TOKEN=$(at b token)
	signal STOP a
	wait_for at b token list
	enrol d join "$TOKEN" --no-wait
	wait_for grep -q '^host d ' "$TEMP/c/cluster"
	wait_for at d put notes '{"id": "1"}'
	signal CONT a
	wait_for grep -q '^host d ' "$TEMP/a/cluster"
}

# In seconds since 1970.
restorable() {
	date +%s -d "$(DDB_HOME=$TEMP/b ddb-archive status --json | jq -er 'select(.table == "notes").to')"
}

# Also notes the largest lag in $TEMP/lag.
is_restorable_after() { # SECONDS
	local to
	to=$(restorable) || return 1
	echo $((($(date +%s) - to) * 1000)) >>"$TEMP/lag"
	[ "$to" -gt "$1" ]
}

# A host hangs for longer than a push may stand still, and then its agent goes on where it was.
archives_while_a_hangs() {
	local i began before
	at b recovery notes on
	wait_for is_restorable_after "$(date +%s)"
	wait_for pgrep -f -- "ddb-archive push --home $TEMP/a .*--follow"
	signal STOP a
	began=$SECONDS
	: >"$TEMP/lag"
	for ((i = 1; i < 3 || SECONDS < began + 35; i++)); do
		wait_for at b put notes "{\"id\": \"$i\"}"
		wait_for is_restorable_after "$(date +%s)"
	done
	figure 'the archive lags' 30000 "$(sort -n "$TEMP/lag" | tail -n 1)"

	# Now only the agent of a can archive.
	PIDS=$(pgrep -f -- "ddb-archive push --home $TEMP/[bc] .*--follow" | xargs)
	# shellcheck disable=SC2086
	kill -STOP $PIDS
	before=$(restorable)
	signal CONT a
	wait_for at b put notes "{\"id\": \"$i\"}"
	: >"$TEMP/lag"
	wait_for is_never_before_and_after "$before" "$(date +%s)"
	assert_file_not_exist "$TEMP/went-back"
	# shellcheck disable=SC2086
	kill -CONT $PIDS
	DDB_HOME=$TEMP/b ddb-archive verify
	DDB_HOME=$TEMP/b assert_no_output ddb-archive list --gaps --json
	signal STOP c
	at b restore notes --as again
	assert_equal "$(at b scan again | wc -l)" "$i"
}

is_never_before_and_after() { # SECONDS SECONDS
	local to
	to=$(restorable) || return 1
	[ "$to" -ge "$1" ] || touch "$TEMP/went-back"
	[ "$to" -gt "$2" ]
}

# bats test_tags=long
@test "a host hangs: the others archive to a directory, and its agent does no harm when it wakes" {
	mkdir "$TEMP/repo"
	three_hosts "archive dir:$TEMP/repo"
	archives_while_a_hangs
}

# bats test_tags=long
@test "a host hangs: the others archive to a bucket, and its agent does no harm when it wakes" {
	fake_start
	three_hosts "archive s3://backups/ddb endpoint http://127.0.0.1:$(<"$FAKE/port") path-style"
	archives_while_a_hangs
}

time_stays_after_a_stall() { # DURATION
	local before
	expect_faults
	DDB_HOME_WANTED=$TEMP/b DDB_FAULT=push.floor:delay=$1:2+ cluster_start
	ddb create notes --key id
	ddb recovery notes on
	wait_for grep -q 'fault push.floor' "$DDB_HOME/log/archive.log"
	ddb-archive push --follow 3>&- &
	PIDS=$!
	wait_for is_restorable_after "$(date +%s)"
	kill "$PIDS"
	wait "$PIDS"
	PIDS=
	before=$(restorable)
	rm "$DDB_HOME/run/archived" # each round leaves this after its commit
	wait_for test -e "$DDB_HOME/run/archived"
	[ "$(restorable)" -ge "$before" ]
}

# bats test_tags=long
@test "a push that has stood still within a round does not set the restorable time back" {
	time_stays_after_a_stall 35s
}

# bats test_tags=long
@test "a push that has stalled too briefly to notice it does not set the restorable time back" {
	time_stays_after_a_stall 20s
}

status_says() { # TEXT
	local all
	all=$(ddb status 2>&1) && return 1
	grep -F "$1" <<<"$all"
}

# bats test_tags=long
@test "status names an archive whose push hangs" {
	expect_faults
	cluster_start
	ddb create notes --key id
	ddb recovery notes on
	wait_for pgrep -f -- "ddb-archive push --home $DDB_HOME .*--follow"
	PIDS=$(pgrep -f -- "ddb-archive push --home $DDB_HOME .*--follow")
	kill -STOP "$PIDS"
	wait_for status_says 'makes no progress'
	kill -CONT "$PIDS"
	wait_for ddb status
}

@test "on one host, commands wait for a process that stalls" {
	local pids command
	expect_faults
	cluster_start
	ddb create notes --key id
	pids="$(pid_of ddb-autoadmin) $(pid_of ddb-memds)"
	# shellcheck disable=SC2086
	kill -STOP $pids
	for command in 'node list' 'limits notes' events; do
		# shellcheck disable=SC2086
		ddb $command >/dev/null 3>&- &
		PIDS="${PIDS:-} $!"
	done
	refute ddb status -q # the stall lasts until status has given them up
	# shellcheck disable=SC2086
	kill -CONT $pids
	for command in $PIDS; do
		wait "$command"
	done
	PIDS=
}

# A home of the same cluster with these memds.
home_with() { # NAME SOCKET...
	mkdir -p "$TEMP/$1/run"
	cp "$DDB_HOME/credentials" "$TEMP/$1"
	sed -E "/^(memds|router) /d; s|unix:run/|unix:$DDB_HOME/run/|" "$DDB_HOME/cluster" >"$TEMP/$1/cluster"
	printf 'memds unix:%s\n' "${@:2}" >>"$TEMP/$1/cluster"
}

@test "a router and a command leave a memds that is cut off from the others, and find a new table" {
	local port
	expect_faults
	cluster_start
	ln -s "$DDB_HOME/run/memds.sock" "$TEMP/link"
	home_with stale "$TEMP/stale.sock" "$TEMP/link"
	ddb-memds --home "$TEMP/stale" 2>"$TEMP/stale.log" 3>&- &
	PIDS=$!
	wait_for grep -q 'the map is complete' "$TEMP/stale.log"
	rm "$TEMP/link"
	kill "$(pid_of ddb-memds)"
	wait_for ddb create late --key id
	wait_for ddb put late '{"id": "1"}'

	home_with near "$TEMP/stale.sock" "$DDB_HOME/run/memds.sock"
	ddb limits late --home "$TEMP/near"
	port=$(held_port)
	ddb-router --home "$TEMP/near" --listen "127.0.0.1:$port" 3>&- &
	PIDS="$PIDS $!"
	wait_for curl -sf "http://127.0.0.1:$port/ready"
	run -0 ddb get late 1 --endpoint "http://127.0.0.1:$port"
	assert_output --partial '"1"'
}
