#!/usr/bin/env bats
# Runs the example in the --help of each command, and checks its result.  A new command needs a call of `example` in this file.
load bash/helpers
load bash/homes
load bash/commands

# The examples that no test runs, with the reason.
not_run() {
	cat <<-'END'
		ddb-archive agent: the supervisor already runs the one agent that a home can have
	END
}

setup() {
	temp_dir
	mkdir "$TEMP/work"
	cd "$TEMP/work" || return
	unset XDG_STATE_HOME
	export HOME=$TEMP DDB_HOME_WANTED=$TEMP/.ddb
}

teardown() {
	local home
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${JOB:-}" ] || end_job || :
	for home in "$TEMP"/{a,b,work/new,work/ddb-local}; do
		DDB_HOME=$home cluster_stop
	done
	cluster_teardown
}

all_commands() {
	local program
	printf '%s\n' ddb ddb-{admin,trigger,canary} 'ddb-canary check' 'ddb-relay '{pull,push}
	commands_built_in | sed 's/^/ddb /'
	for program in archive scrub wal; do
		echo "ddb-$program"
		commands_verbs $program | sed "s/^/ddb-$program /"
	done
}

example_text() { # COMMAND...
	"$@" --help </dev/null | sed -n '/^example: /,/^$/p' | cut -c 10- | grep .
}

# EDIT is a script for sed.  It replaces only what a test cannot use: fixed ports, addresses of other machines, IDs and long waits.
example_script() { # COMMAND...
	example_text "$@" | sed "${EDIT:-}"
}

# Runs the example as `run` does, and expects the exit status 0, or that of the option.  THEN is a further line for the same shell.
example() { # [-STATUS] COMMAND...
	local expected=-0 script
	[[ $1 != -* ]] || { expected=$1 && shift; }
	script=$(example_script "$@" | grep .)
	echo "$script"
	run bash -eo pipefail -c "$script"$'\n'"${THEN:-}" </dev/null 3>&-
	[ "$status" -eq "${expected#-}" ] || fail "exit status $status: $output"
}

# For an example that keeps running.  Its output is in the file job.out.
example_job() { # COMMAND...
	local script
	script=$(example_script "$@")
	bash -c "exec $script" </dev/null >job.out 2>&1 3>&- &
	JOB=$!
}

end_job() {
	local job=$JOB
	JOB=
	kill "$job"
	wait "$job"
}

music() {
	ddb create music --key song
	ddb put music '{"song": "Help", "year": 1965}'
	ddb put music '{"song": "Because", "year": 1969}'
}

has_music() { # TABLE [OPTION...]
	[ "$(ddb scan "$@" | jq -r .song | sort | xargs)" = 'Because Help' ]
}

bucket_files() {
	mkdir -p "$DDB_HOME"/buckets/{imports,exports}
	printf 'song,year\nGirl,1965\n' | tee songs.csv >"$DDB_HOME/buckets/imports/songs.csv"
	echo '{"Item": {"song": {"S": "Rain"}}}' >"$DDB_HOME/buckets/imports/songs.json"
}

@test "help examples: every command has one, which this file runs" {
	local command text seen=0
	while read -ra command; do
		text=$(example_text "${command[@]}") || fail "${command[*]} has no example"
		[[ $text == *"${command[*]/ddb-admin/ddb}"* ]] || fail "the example of ${command[*]} does not use it"
		[ "$(wc -L <<<"$text")" -le 71 ] || fail "the example of ${command[*]} goes beyond column 80"
		grep -qE "\\bexample(_job)? (-[0-9] )?${command[*]}\$" "$BATS_TEST_FILENAME" || not_run | grep -q "^${command[*]}: " ||
			fail "no test runs the example of ${command[*]}"
		seen=$((seen + 1))
	done < <(all_commands)
	assert [ $seen -ge 100 ]
}

@test "help examples: starting and stopping a cluster" {
	export DDB_HOME=$DDB_HOME_WANTED
	EDIT="s/up -d/& --port $(held_port)/" example ddb
	assert_line '{"song":"Help","year":1965}'
	THEN='echo "$AWS_ENDPOINT_URL"' example ddb env
	assert_output "http://127.0.0.1:$(<"$DDB_HOME/port")"
	wait_for applied
	example ddb down
	assert nobody
	EDIT="s/up -d/& --port $(held_port)/" THEN='ddb get music Help' example ddb up
	assert_line '{"song":"Help","year":1965}'
	ddb down
	rm -r "$DDB_HOME"/node-[bc]
	example ddb rescue
	assert_output --partial 'music: 1 items'
}

@test "help examples: clusters for tests" {
	local port
	port=$(held_port)
	EDIT="s/8000/$port/" example ddb local
	assert_equal "$(<ddb-local/port)" "$port"
	ddb down --home ddb-local
	mkdir path
	printf '#!/bin/sh\nddb create "npm-$1" --key id && ddb tables\n' >path/npm
	chmod +x path/npm
	TMPDIR=$TEMP PATH=$PWD/path:$PATH example ddb run
	assert_line npm-test
}

@test "help examples: several hosts" {
	choose_net
	DDB_HOME=$TEMP/a EDIT="s/10.0.0.1/$NET.1 --port 0/" example ddb init
	DDB_HOME=$TEMP/a EDIT='s/$/ >token.txt/' example ddb token
	DDB_HOME=$TEMP/b EDIT="s/\$/ --addr $NET.2 --port 0/" example ddb join
	assert_equal "$(at a node list -j | jq -r .zone | xargs)" 'a b'
	at b down
	DDB_HOME=$TEMP/b EDIT="s/10.0.0.7/$NET.7/" example ddb address
	assert_file_contains "$TEMP/b/cluster" "$NET.7:"
}

@test "help examples: tables" {
	cluster_start --replicas 1
	music
	example ddb create
	assert_equal "$(ddb desc orders -j | jq -r '.KeySchema[].AttributeName' | xargs)" 'customer number'
	example ddb tables
	assert_line --regexp '^orders +ACTIVE '
	example ddb desc
	assert_output --partial song
	example ddb index
	wait_for has_output -F Because ddb query music 1969 --index by-year
	example ddb ttl
	has_output -F expires ddb ttl music
	example ddb tag
	assert_equal "$(ddb tag music list)" team=web
	example ddb warm
	assert_equal "$(ddb warm music -j | jq .WriteUnitsPerSecond)" 5000
	example ddb drop
	assert_equal "$(ddb tables)" orders
	EDIT='s/$/ --port 0/' example_job ddb web
	wait_for grep -q '^http://' job.out
	has_output -i '<!doctype html' curl -sf "$(grep '^http://' job.out)"
}

@test "help examples: items" {
	cluster_start --replicas 1
	music
	example ddb get
	assert_output '{"year":1965}'
	example ddb scan
	assert_line --regexp '^Help +1965$'
	refute_output --partial Because
	example ddb sql
	assert_output '{"song":"Help"}'
	example ddb call
	assert_equal "$(jq -r .Table.TableName <<<"$output")" music
	ddb tail music --enable --once
	example ddb update
	assert_equal "$(jq -cS . <<<"$output")" '{"plays":1,"song":"Help","year":1965}'
	example ddb transact
	assert_equal "$(ddb get music Girl)" '{"song":"Girl"}'
	example ddb put
	assert_equal "$(ddb get music Girl)" '{"song":"Girl","year":1965}'
	example ddb del
	run -1 ddb get music Help
	example ddb tail
	assert_equal "$(grep -oE 'INSERT|MODIFY|REMOVE' <<<"$output" | sort | xargs)" 'INSERT MODIFY MODIFY REMOVE'
	example ddb-trigger
	assert_equal "$(grep -oE 'INSERT|MODIFY|REMOVE' <<<"$output" | sort | xargs)" 'INSERT MODIFY MODIFY REMOVE'

	ddb create orders --key customer --sort number:N
	seq -f '{"customer": "ann", "number": %g}' 100 102 | ddb load orders
	example ddb query
	assert_equal "$(jq .number <<<"$output" | xargs)" '102 101'
	ddb create books --key title
	printf '{"title": "%s", "plot": %s}\n' Emma '[1, 0]' Dracula '[0, 1]' | ddb load books
	ddb index books add similar=plot --vector
	example ddb search
	assert_equal "$(jq -r .title <<<"$output" | xargs)" 'Emma Dracula'
}

@test "help examples: backups and bulk data" {
	cluster_start --replicas 1
	music
	bucket_files
	example ddb backup
	has_output -F before-cleanup ddb backup --list
	example ddb restore
	has_music music-restored
	example ddb recovery
	has_output -F '"RecoveryPeriodInDays":7' ddb recovery music -j
	example ddb export
	has_output -F Because zcat "$DDB_HOME"/buckets/exports/today/AWSDynamoDB/*/data/*.gz
	example ddb dump
	ddb load dumped music.json.gz
	has_music dumped
	ln -s "$DDB_HOME" old
	ddb up -d --home new --port 0 --replicas 1 3>&-
	example_job ddb sync
	(eval "$(ddb env --home new)" && wait_for has_music music)
	end_job || :
	example ddb load
	assert_equal "$(ddb get music Girl)" '{"song":"Girl","year":1965}'
	example ddb import
	assert_equal "$(ddb scan songs)" '{"song":"Girl","year":"1965"}'
	example ddb bulk
	ddb get music Rain
}

@test "help examples: testing an application" {
	cluster_start --replicas 1 --any-key
	music
	example_job ddb trace
	wait_for grep -q tracing job.out
	ddb scan music
	wait "$JOB"
	JOB=
	assert_file_contains job.out ' music'
	example ddb reset
	assert_no_output ddb scan music
	example ddb fault
	has_output -E 'throttle.*PutItem' ddb fault list
}

@test "help examples: access control" {
	cluster_start --replicas 1
	music
	ddb create orders --key id
	THEN='ddb get music Help; ddb put orders "{\"id\": \"1\"}"; ddb del music Help || echo denied' example ddb key
	assert_line '{"song":"Help","year":1965}'
	assert_line denied
	example ddb user
	ddb policy check alice GetItem music
	example ddb role
	ddb policy check role/analyst Scan orders
	example ddb policy
	has_output -F reports ddb policy list user/app
	example ddb cert
	assert_file_exists b/tls/host.pem
}

@test "help examples: monitoring" {
	cluster_start --replicas 1
	music
	example ddb bench
	assert_equal "$(ddb scan bench --count)" 1000
	example ddb status
	assert_output --partial music
	example ddb-admin
	assert_output --partial music
	example -1 ddb doctor
	assert_line --regexp '^fail +zones '
	assert_line --regexp '^skipped +tls '
	example ddb top
	assert_line --regexp '^NODE +ZONE '
	ddb get music Help
	example ddb hot
	assert_line --partial '{"song":"Help"}'
	example ddb du
	assert_output --partial bench
	example ddb events
	assert_output --partial music
	example ddb metrics
	assert_line --regexp '^ddb_requests_total.*PutItem'
	ddb create orders --key id --provisioned 5:5
	example ddb limits
	has_output -E '5[^0-9]+100' ddb limits orders
	EDIT="s/\$/ --listen ''/" example_job ddb-canary
	wait_for has_output -E '[1-9][0-9]* items' ddb-canary check
	end_job
	example ddb-canary check
	assert_output --regexp '[1-9][0-9]* items'
	example ddb availability
	assert_line --regexp '^a +put +[1-9]'
}

@test "help examples: changing a cluster" {
	cluster_start --replicas 1
	music
	example ddb config
	assert_equal "$(ddb config get log-level)" debug
	ddb config unset log-level
	partitions() { ddb status -j | jq '.cluster.tables[] | select(.name == "music").partitions | length'; }
	before=$(partitions)
	example ddb split
	assert_equal "$(partitions)" $((before + 1))
	example ddb node
	has_output -E '^d +a ' ddb node list
	example ddb upgrade
	assert_output --partial "level $NEWEST_LEVEL"
	example ddb encrypt
	ddb encrypt status
	ddb config set archive "dir:$TEMP/archive"
	example ddb kit
	assert_file_exists ddb.kit
}

@test "help examples: deploy" {
	local node
	expect_faults
	cluster_start
	node=$(pid_of ddb-node a)
	mkdir installed
	cp "$DDB_TEST_BIN"/ddb* installed
	PATH=$PWD/installed:$PATH EDIT='s/10s/0/' example ddb deploy
	differs "$node" pid_of ddb-node a
}

@test "help examples: regions" {
	regions_start us-east-1,eu-west-1 --replicas 1
	music
	example ddb region
	assert_line --regexp '^eu-west-1 '
	example ddb replica
	wait_for has_music music --region eu-west-1
	ddb put music '{"song": "Rain"}' --region eu-west-1
	example ddb-relay pull
	assert_file_contains music.jsonl Rain
	example ddb-relay push
	ddb get music Rain
}

@test "help examples: ddb-archive" {
	cluster_start --replicas 1
	music
	bucket_files
	commands_files
	example ddb-archive probe
	assert_dir_exists new-archive
	example ddb-archive
	assert_line --regexp '^music '
	ddb recovery music on
	ddb put music '{"song": "Help", "plays": 77}'
	example ddb-archive push
	example ddb-archive cat
	assert_output --partial plays
	example ddb-archive snapshot
	assert [ "$(ddb-archive list --snapshots -j | wc -l)" -ge 2 ]
	example ddb-archive list
	assert_line --regexp '^music '
	example ddb-archive status
	assert_line --regexp '^music '
	example ddb-archive restore
	has_music music-restored
	example ddb-archive backup
	has_output -F before-cleanup ddb backup --list
	example ddb-archive export
	has_output -F Because zcat "$DDB_HOME"/buckets/exports/today/AWSDynamoDB/*/data/*.gz
	rm "$DDB_HOME/buckets/imports/songs.csv"
	example ddb-archive import
	ddb get filed Rain
	example ddb-archive drill
	assert_output --partial music
	example ddb-archive key
	assert_file_exists "$DDB_HOME/archive.key"
	# The archive is intact and recent, so these find nothing to do.  Their exit status is the result.
	example ddb-archive verify
	example ddb-archive mend
	example ddb-archive acknowledge
	example ddb-archive prune
	example ddb-archive flush
	ddb-archive restore music --print --offline | grep plays
}

@test "help examples: ddb-archive after a cluster is lost" {
	local lost
	cluster_start --replicas 1
	ddb config set archive "dir:$PWD/lost-archive"
	ddb config set archive-heartbeat 100ms
	music
	ddb backup music --name inherited
	ddb recovery music on
	ddb-archive push
	lost=$(sed -n 's/^cluster //p' "$DDB_HOME/cluster")
	ddb down
	DDB_HOME_WANTED=$TEMP/second cluster_start --replicas 1
	ddb config set archive "dir:$PWD/lost-archive"
	ddb config set archive-heartbeat 100ms
	example ddb-archive adopt
	wait_for has_output -F inherited ddb backup --list
	example ddb-archive recover
	has_music music
	EDIT="s/ID/$lost/" example ddb-archive take-over
	assert_output --partial "$lost"
}

@test "help examples: ddb-scrub and ddb-wal" {
	local id
	cluster_start
	music
	example ddb-wal cat
	assert_equal "$(jq -s 'length > 2 and all(has("kind"))' <<<"$output")" true
	example ddb-wal verify
	assert_empty "$output"
	example ddb-wal
	assert_empty "$output"
	example ddb-scrub pause
	example ddb-scrub status
	assert_output --partial paused
	example ddb-scrub resume
	example ddb-scrub run
	example ddb-scrub
	refute_output --partial paused

	ddb put music '{"song": "Rain", "album": "GOODVALUE"}'
	restart_with_runs
	ddb down
	"$DDB_ROOT/build/rel/t/tools/plant_row" "$DDB_HOME/node-b/store" GOODVALUE BAD_VALUE
	cluster_start
	run -1 ddb-scrub run
	id=$(ddb-scrub findings -j | jq -r .id)
	example ddb-scrub findings
	assert_output --partial "$id"
	EDIT="s/ID/$id/" example ddb-scrub explain
	assert_output --partial 'node b differs from the other replicas'
}
