#!/usr/bin/env bats
# What commands say beside a running `ddb local` that they were not told of.
# shellcheck disable=SC2030,SC2031
load bash/helpers
load bash/local

setup() {
	temp_dir
	mkdir "$TEMP/user" "$TEMP/my app"
	cd "$TEMP/my app" || return 1
}

# A shell in another directory that has no settings, and no key with which to ask any other server.
elsewhere() { # COMMAND...
	env -i -C "$TEMP/user" "${DEATHS_ENV[@]}" PATH="$PATH" HOME="$TEMP/user" TMPDIR="$TEMP" AWS_EC2_METADATA_DISABLED=true "$@"
}

create_as() { # KEY TABLE
	AWS_ACCESS_KEY_ID=$1 ddb create "$2" --key id --region eu-west-1
}

advice_lists() { # TABLES
	assert_equal "$(elsewhere sh -ec "$(sed -n 's/.*; try: //p' <<<"$output")" | xargs)" "$1"
}

@test "nearby: a command that finds no cluster names ddb local, and the keys that have its tables" {
	local_start -inMemory
	create_as ann orders
	create_as ann users
	create_as bob stock
	run ! elsewhere ddb tables
	assert_output --partial "give --home $DDB_HOME"
	advice_lists 'orders users stock'
	run -0 elsewhere ddb tables --home "$DDB_HOME"
	advice_lists 'orders users stock'
	run -0 elsewhere ddb dump --all saved --home "$DDB_HOME"
	advice_lists 'orders users stock'
	run -5 elsewhere ddb tables --endpoint "http://localhost:$DDB_PORT"
	advice_lists 'orders users stock'
	for command in 'scan stock' 'get stock 1' 'load stock /dev/null'; do
		# shellcheck disable=SC2086
		run -1 elsewhere AWS_ACCESS_KEY_ID=bob AWS_SECRET_ACCESS_KEY=x ddb $command --endpoint "http://localhost:$DDB_PORT"
		assert_output --partial 'the access key bob has the table stock in eu-west-1'
		advice_lists stock
	done
	run -1 ddb scan nowhere
	refute_output --partial 'has the table'
	create_as 'a+b' odd
	run -1 ddb scan odd
	assert_output --partial 'an access key like a_b has'
}

@test "nearby: a home on a disk is found from any directory while it runs" {
	export DDB_HOME=$PWD/ddb-local
	TMPDIR=$TEMP ddb local -sharedDb -port 0 -d 3>&-
	ddb create orders --key id --home "$DDB_HOME"
	run ! elsewhere ddb scan orders
	advice_lists orders
	for command in status env down; do
		run -2 elsewhere ddb "$command"
		assert_output --partial "\`ddb local\` runs; to use that cluster, give --home '$DDB_HOME'"
	done
	ddb down
	run -2 elsewhere ddb status
	refute_output --partial 'ddb local'
	assert_no_output search_with find "$TEMP" -name 'ddb-local-at-*'
}

@test "nearby: a table that -sharedDb hides is named with that reason, and a stale link goes" {
	ln -s "$TEMP/gone" "$TEMP/ddb-local-at-0123456789abcdef"
	local_start -dbPath "$TEMP/data"
	assert_equal "$(readlink "$TEMP"/ddb-local-at-*)" "$DDB_HOME"
	create_as ann orders
	ddb down
	local_start -dbPath "$TEMP/data" -sharedDb
	run -1 ddb scan orders
	assert_output --regexp 'ann has the table orders .* without -sharedDb'
}

# bats test_tags=long
@test "nearby: the owner is found among many tables, also by a command that has reached the usual cluster" {
	local_start -inMemory
	for i in {100..204}; do
		create_as ann "tab$i"
	done
	create_as bob tab204
	elsewhere ddb up -d --replicas 1 --port 0 3>&-
	run elsewhere sh -c 'ddb scan tab204; ddb scan nowhere; ddb down'
	assert_equal "$(grep -o 'key .* has the table [a-z0-9]*' <<<"$output" | xargs)" 'key ann has the table tab204 key bob has the table tab204'
}
