#!/usr/bin/env bats
# A home may have any path: its characters mean nothing to SQLite's URIs, shells, formats, globs or the lines of files.
load bash/helpers

ODD=$'C# what?a=b&c %2F%s%n \'"\\$x`y`*[é]\tline\nbreak'

# A cluster of one node in such a home, with 300 items in runs, started for the second time.
restarted() {
	temp_dir
	echo 'what a URI would name' >"$TEMP/C"
	export DDB_HOME_WANTED=$TEMP/$ODD
	cluster_start --replicas 1
	ddb create things --key id
	seq 300 | sed 's/.*/{"id":"&"}/' | ddb load things
	ddb down
	cluster_start
}

@test "paths: a home with the characters of URIs, shells and formats starts again with its items" {
	restarted
	assert_equal "$DDB_HOME" "$TEMP/$ODD"
	assert_equal "$(ddb scan things -c)" 300
	run -1 grep -h damaged "$DDB_HOME/log/node-a.log"
	ddb status --json | jq -e .cluster.active
	ddb down

	run -0 ddb-node --check "$DDB_HOME/node-a/store"
	cd "$TEMP"
	ln -s "$DDB_HOME/node-a/store" file:store
	run -0 ddb-node --rows file:store
	run -0 ddb-node --rows "/$DDB_HOME/node-a/store"
}

# bats test_tags=long
@test "paths: such a home is scrubbed, and archived in a directory with blanks" {
	restarted
	ddb down
	echo "archive \"dir:$TEMP/my archive #1\"" >>"$DDB_HOME/cluster"
	cluster_start
	ddb backup things
	[ -n "$(find "$TEMP/my archive #1" -type f)" ]
	run -0 ddb-archive verify
	run -0 ddb-scrub run
}

# bats test_tags=long
@test "paths: regions and several routers run in a path that no socket address holds" {
	temp_dir
	DDB_HOME_WANTED=$TEMP/$(printf '%0200d/%0200d' 0 0) regions_start us-east-1,eu-west-1 --replicas 1 --routers 2
	ddb down --region eu-west-1
	ddb up --region eu-west-1
	ddb create things --key id
	ddb put things '{"id":"1"}'
	ddb replica things add eu-west-1
	wait_for ddb --region eu-west-1 get things 1
	ddb down
	assert_no_output search_with find "$DDB_HOME" -type s
}

@test "paths: a router serves HTTP at a socket in a long path, and replaces no other kind of file" {
	local dir router code=0
	cluster_start --replicas 1
	ddb down
	dir=$TEMP/$(printf %0200d 0)
	mkdir "$dir"
	cd "$dir"
	echo precious >notes
	run timeout "$WAIT_SECONDS" ddb-router --listen "unix:$dir/notes"
	assert_output --partial 'address already in use'
	assert_equal "$(<notes)" precious
	ddb-router --listen "unix:$dir/http" 3>&- &
	router=$!
	wait_for curl --unix-socket http http://localhost/ || code=$?
	kill "$router"
	wait "$router"
	assert_equal "$code $(ls)" '0 notes'
}

@test "paths: advice quotes the program, and backups go on when the programs have been moved" {
	temp_dir
	cp -r "$DDB_TEST_BIN" "$TEMP/my bin"
	export DDB_HOME=$TEMP/home
	run -0 "$TEMP/my bin/ddb" up -d --replicas 1 --port 0
	assert_line "  stop it  '$TEMP/my bin/ddb' down --home $DDB_HOME"
	eval "$(sed -n 's/^  use it //p' <<<"$output")"
	assert_equal "$AWS_ENDPOINT_URL" "http://127.0.0.1:$(<"$DDB_HOME/port")"
	ddb create things --key id
	ddb backup things
	mv "$TEMP/my bin" "$TEMP/moved"
	timeout "$WAIT_SECONDS" ddb backup things
}
