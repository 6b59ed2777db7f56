#!/usr/bin/env bats
# For a command that ddb does not have, such as copy, it prints a pipeline that does the job.
load bash/helpers
shared_cluster

# The keys are binary values and numbers that differ only in their 38th digit.  The attributes have every type.
setup() {
	T=table$BATS_TEST_NUMBER
	ddb create "$T" --key id:B --sort n:N --global by-s=s
	for n in 1 2 3; do
		echo '{"id": {"B": "AP8K"}, "n": {"N": "1234567890123456789012345678901234567'$n'"}, "s": {"S": "007"},
			"ss": {"SS": ["a", "b"]}, "ns": {"NS": ["1", "0.12345678901234567890123456789012345678"]}, "bs": {"BS": ["AA==", "/w=="]},
			"l": {"L": [{"B": ""}, {"NULL": true}, {"BOOL": false}]}, "m": {"M": {"S": {"S": "not a type"}}}}'
	done | ddb load "$T" --typed
	BEFORE=$(items "$T")
	assert_equal "$(wc -l <<<"$BEFORE")" 3
}

items() { # TABLE
	ddb call Scan "{\"TableName\": \"$1\", \"ConsistentRead\": true}" | jq -cS '.Items[]'
}

# Sets PIPELINE to what ddb suggests, and checks that ddb has done nothing else.
suggest() { # ARGUMENT...
	local tables
	tables=$(ddb tables)
	run -2 --separate-stderr ddb "$@"
	assert_empty "$output"
	assert_regex "${stderr_lines[0]}" '^ddb: unknown command "[a-z]+"; nothing was done$'
	PIPELINE=${stderr_lines[-1]#  }
	assert_equal "$(ddb tables)" "$tables"
	assert_equal "$(items "$T")" "$BEFORE"
}

@test "pipelines: copy and rename keep the schema and all types" {
	for word in copy cp clone duplicate rename move mv; do
		suggest $word "$T" "$T-$word"
		sh -ec "$PIPELINE"
		assert_equal "$(items "$T-$word")" "$BEFORE"
		assert_equal "$(ddb index "$T-$word" list -j | jq -r .IndexName)" by-s
	done
	assert_regex "$stderr" 'delete the old table with `ddb drop`'
}

@test "pipelines: count prints the number of items" {
	suggest count "$T"
	run -0 sh -ec "$PIPELINE"
	assert_output 3
}

@test "pipelines: truncate deletes every item, and keeps the table" {
	for word in truncate clear empty purge wipe; do
		suggest $word "$T"
		sh -ec "$PIPELINE"
		assert_no_output ddb scan "$T"
		ddb load "$T" --typed <<<"$BEFORE"
	done
}

@test "pipelines: each command gets the global options, wherever they were given" {
	local url=$AWS_ENDPOINT_URL
	suggest --endpoint "$url" truncate "$T" --region us-east-1
	assert_equal "$PIPELINE" \
		"ddb --endpoint $url --region us-east-1 scan $T --typed | ddb --endpoint $url --region us-east-1 del $T --stdin --typed"
	suggest count --home "$DDB_HOME" "$T"
	run -0 env -u DDB_HOME -u AWS_ENDPOINT_URL -u AWS_ENDPOINT_URL_DYNAMODB HOME="$TEMP" sh -ec "$PIPELINE"
	assert_output 3
}

@test "pipelines: names are quoted, and placeholders stand for a line that is not understood" {
	suggest count 'a; b'
	assert_equal "$PIPELINE" "ddb scan 'a; b' --count"
	for line in copy "copy $T" 'copy a b c' 'copy -- -a b' 'copy --help' 'help copy'; do
		read -ra words <<<"$line"
		suggest "${words[@]}"
		assert_equal "$PIPELINE" 'ddb dump TABLE | ddb load NEW-TABLE'
	done
	suggest truncate "$T" --filter 'n > 1'
	assert_equal "$PIPELINE" 'ddb scan TABLE --typed | ddb del TABLE --stdin --typed'
}

@test "pipelines: a program of that name is run instead" {
	printf '#!/bin/sh\necho "mine $*"\n' >"$BATS_TEST_TMPDIR/ddb-copy"
	chmod +x "$BATS_TEST_TMPDIR/ddb-copy"
	PATH=$PATH:$BATS_TEST_TMPDIR run -0 ddb copy a b
	assert_output 'mine a b'
}
