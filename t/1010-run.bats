#!/usr/bin/env bats
# ddb run: a command with a temporary cluster.
# shellcheck disable=SC2016 # the command expands its own variables
load bash/helpers

setup() {
	temp_dir
	cd "$TEMP" || return 1
	mkdir homes
	export TMPDIR=$TEMP/homes
}

teardown() {
	[[ -z ${runner-} ]] || is_dead "$runner" || kill "$runner"
	temp_remove
}

no_homes() {
	assert_no_output ls -A "$TMPDIR"
}

# The command creates the file `started`, and waits for a signal.  It answers SIGTERM with a request.
start_waiting() { # OPTION...
	mkfifo never
	ddb run "$@" -- bash -c 'trap "ddb create last --key id && ddb tables >tables; kill \$!; exit 3" TERM; read -r -t 300 <>never & echo $$ >started; wait' 3>&- &
	runner=$!
	wait_for test -s started
}

@test "run: the command gets a cluster, the input and the output; its exit code is passed on, and nothing is left" {
	export AWS_PROFILE=production AWS_SESSION_TOKEN=old AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:1
	run -42 --separate-stderr ddb run sh -c 'ddb create things --key id >&2 && ddb put things && ddb scan things; exit 42' <<<'{"id":"a"}'
	assert_output '{"id":"a"}'
	no_homes
}

# bats test_tags=long
@test "run: the examples of its page work, with the SDK's own configuration" {
	need_npm @aws-sdk
	ln -s "$DDB_ROOT/t/sdk/node_modules" .
	echo '{"scripts": {"test": "node test.js"}}' >package.json
	cat >test.js <<-'END'
		new (require("@aws-sdk/client-dynamodb").DynamoDB)().listTables().then((out) => console.log(`${out.TableNames.length} tables`));
	END
	run -0 bash -ec "$(page_examples ddb-run.1 | sed -n 's/^\$ //p')"
	assert_line '0 tables'
	assert_line things
}

# bats test_tags=long
@test "run: options choose replicas, regions, isolation and seeds" {
	run -0 ddb run --replicated sh -c 'ls "$DDB_HOME"'
	assert_line node-c
	run -0 ddb run --regions eu-west-1,us-west-2 sh -c 'echo "$AWS_REGION"; ddb create things --key id; ddb replica things add us-west-2'
	assert_line eu-west-1
	run -0 --separate-stderr ddb run --isolate sh -c 'ddb create things --key id >&2 && AWS_ACCESS_KEY_ID=other ddb tables'
	assert_output ''
	mkdir seed
	ddb run sh -c 'ddb create things --key id && ddb put things "{\"id\":\"a\"}" && ddb dump things >seed/things.dump'
	run -0 --separate-stderr ddb run --seed seed ddb scan things
	assert_output '{"id":"a"}'
	no_homes
}

# bats test_tags=long
@test "run: a command that cannot run, and a cluster that cannot start" {
	run -127 ddb run ./missing
	assert_output --partial './missing: No such file'
	run -126 ddb run "$TEMP"
	run -2 ddb run
	run -2 ddb run --port http touch ran
	assert_output --partial 'the command was not run'
	run -6 ddb run sh -c 'ddb run --port "${AWS_ENDPOINT_URL##*:}" touch ran'
	assert [ ! -e ran ]
	no_homes
}

# bats test_tags=long
@test "run: a signal reaches the command while the cluster serves, and one that ends the command ends ddb run" {
	start_waiting
	kill -TERM "$runner"
	wait "$runner" || status=$?
	assert_equal "$status" 3
	assert_equal "$(cat tables)" last
	no_homes
	run -0 /usr/bin/python3 -c 'import subprocess; print(subprocess.call(["ddb", "run", "sh", "-c", "kill -INT $$"]))'
	assert_output -2
	no_homes
}

# bats test_tags=long
@test "run: after kill -9 neither the command nor the cluster stays, and a cluster that dies fails the run" {
	expect_death 'supervisor SIGKILL'
	start_waiting --replicated
	kill -KILL "$runner"
	wait_for no_homes
	wait_for is_dead "$(cat started)"
	run -4 ddb run sh -c 'pid=$(cat "$DDB_HOME/ddb.pid"); kill -KILL "$pid"; while kill -0 "$pid"; do :; done 2>/dev/null'
	assert_output --partial 'the cluster failed while sh ran'
	wait_for no_homes
}
