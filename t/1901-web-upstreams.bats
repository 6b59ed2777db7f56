#!/usr/bin/env bats
# ddb web with servers of each kind, and with servers that fail, restart, or revoke its key; and the lives of its children.
load bash/helpers
load bash/local
load bash/web_api

setup() {
	temp_dir
	cd "$TEMP" || return 1
	unset "${!AWS_@}"
	export HOME=$TEMP TMPDIR=$TEMP
}

teardown() {
	local rc=0
	unserve || rc=1
	cluster_teardown || rc=1
	[ -z "${ENDPOINT_PID:-}" ] || endpoint_stop
	return $rc
}

has_seen() { # NUMBER
	[ "$(wc -l <seen)" -eq "$1" ]
}

has_children() { # NUMBER
	[ "$(pgrep -c -P "$PAGE_PID")" -eq "$1" ]
}

@test "web: it finds a running ddb local, shows whose tables there are, and acts as each owner" {
	local as=as=app%2Feu-west-1
	local_start -inMemory
	export AWS_ACCESS_KEY_ID=app AWS_REGION=eu-west-1
	ddb create music --key id
	ddb tail music --enable --once
	ddb put music '{"id": "a"}'
	serve env -i "${DEATHS_ENV[@]}" PATH="$PATH" HOME="$HOME" TMPDIR="$TMPDIR" ddb web
	api_has session '.local == "separate" and .cluster and .options == ["--home", env.DDB_HOME]'
	api_has owners '. == [{access_key: "app", region: "eu-west-1", tables: 1, exact: true, own: false}]'
	api_has "call/ListTables?$as" '.TableNames == ["music"]' -d '{}'
	api_has call/ListTables '.TableNames == []' -d '{}'
	api_has "report/hot?table=music&$as" '.code == 0'
	wait_for api_has "feed/tail?table=music&from=start&$as" '.lines | length == 1'
	api_refuses 400 BadRequest 'call/ListTables?as=a%0d%0ab/c' -d '{}'
	serve env -u DDB_HOME ddb web
	api_has owners '.[0].own'
	api_has 'report/hot?table=music' '.code == 0'
}

@test "web: a server may start later, and a cluster in memory may be replaced" {
	local port
	port=$(held_port)
	AWS_ACCESS_KEY_ID=app AWS_SECRET_ACCESS_KEY=any serve ddb web --endpoint "http://localhost:$port"
	for _ in 1 2; do
		api_has call/PutItem '.__type == "Unreachable" and .unknown == null' -d '{}'
		ddb local -inMemory -sharedDb -port "$port" -d >up.log 2>&1 3>&-
		DDB_HOME=$(awk '$1 == "home" { print $2 }' up.log)
		wait_for api_has session ".local == \"shared\" and .home == \"$DDB_HOME\""
		api_has call/ListTables .TableNames -d '{}'
		cluster_stop
	done
}

@test "web: it says that a cluster is down, and follows it to another port" {
	cluster_start --replicas 1
	serve ddb web --home home
	ddb down
	api_refuses 502 Unreachable call/ListTables -d '{}'
	api_has report/status '.code == 4'
	run -4 ddb web --home home --port 0
	cluster_start --replicas 1
	wait_for api_has session ".cluster and (.endpoint | endswith(\":$DDB_PORT\"))"
	api_has call/ListTables .TableNames -d '{}'
}

@test "web: any key sees the cluster only while that takes any key" {
	cluster_start --replicas 1 --any-key
	AWS_ACCESS_KEY_ID=app serve
	api_has session .cluster
	ddb down
	ddb up -d --port "$DDB_PORT" 3>&-
	wait_for api_refuses 403 NotOperator feed/trace
}

@test "web: a revoked root key loses the cluster, and a home's key gives way to its successor" {
	local first
	cluster_start --replicas 1
	first=$AWS_ACCESS_KEY_ID
	eval "$(ddb key create --root)"
	serve
	wait_for api_has feed/trace .ready
	ddb key revoke "$AWS_ACCESS_KEY_ID"
	wait_for api_refuses 403 NotOperator feed/trace
	serve ddb web --home home
	eval "$(ddb key create --root)"
	ddb key revoke "$first"
	wait_for -t 30 api_has session '.cluster and .access_key == env.AWS_ACCESS_KEY_ID'
}

@test "web: the cluster is that of the region that gets the calls" {
	regions_start us-east-1,eu-west-1 --replicas 1
	ddb --region eu-west-1 create western --key id
	for how in 'ddb --region eu-west-1 web' 'ddb web --home home --region eu-west-1' 'env AWS_REGION=eu-west-1 ddb web'; do
		# shellcheck disable=SC2086
		serve $how
		api_has call/ListTables '.TableNames == ["western"]' -d '{}'
		api_has report/status '.lines[0] | fromjson.home | endswith("/regions/eu-west-1")'
	done
}

@test "web: pages share a feed, which goes on after a cursor, counts what is missed, and reports its end" {
	local feed='feed/trace?op=DescribeLimits' cursor
	local_start -inMemory
	serve
	wait_for api_has "$feed" .ready
	cursor=$(api "$feed" | jq -r .cursor)
	has_children 1
	api 'call/DescribeLimits#[1-1010]' -d '{}' >/dev/null
	wait_for api_has "$feed&after=$cursor" '(.lines | length) == 1000 and .missed == 10 and .restarted == false'
	cursor=$(api "$feed" | jq -r .cursor)
	kill -KILL "$(pgrep -P "$PAGE_PID")"
	wait_for api_has "$feed&after=$cursor" '.code == 137 and .lines == [] and .missed == 0'
	api_has "$feed" '.code == null'
	api_has "$feed&after=$cursor" .restarted
}

@test "web: children are limited, and none outlives the program, even after SIGKILL" {
	local signal children pid
	local_start -inMemory
	for signal in TERM KILL; do
		serve
		run -0 api 'feed/trace?table=t[1-20]' --parallel --parallel-immediate
		assert_output --partial '"Busy"'
		children=$(pgrep -P "$PAGE_PID")
		assert_equal "$(wc -l <<<"$children")" 16
		[ $signal = TERM ] || { kill -KILL "$PAGE_PID" && PAGE_PID=; }
		unserve
		for pid in $children; do
			wait_for is_dead "$pid"
		done
	done
}

# bats test_tags=long
@test "web: a feed that nobody polls ends" {
	local_start -inMemory
	serve
	api_has feed/events '.code == null'
	has_children 1
	wait_for has_children 0
}

@test "web: root shows the cluster of another user, and its children die with it" {
	local child
	need_root
	mkdir home
	chmod 755 .
	chown 65534:65534 home
	cluster_start --replicas 1
	serve ddb web --home home
	wait_for api_has feed/trace .ready
	child=$(pgrep -P "$PAGE_PID")
	assert_equal "$(ps -o uid= -p "$child" | xargs)" 65534
	kill -KILL "$PAGE_PID"
	PAGE_PID=
	wait_for is_dead "$child"
}

@test "web: a home's root key shows no cluster at another endpoint, and tail goes there, too" {
	endpoint_start
	answers '400 {"__type":"ResourceNotFoundException","message":"from the other server"}'
	cluster_start --replicas 1
	serve ddb web --home home --endpoint "http://127.0.0.1:$(<port)"
	api_refuses 403 NotOperator report/status
	wait_for api_has 'feed/tail?table=music&after=0' '.code == 1'
	grep -q "$AWS_ACCESS_KEY_ID" seen
}

@test "web: a write with an unknown outcome is sent once, and every failure has one form" {
	endpoint_start
	AWS_SESSION_TOKEN=sesame serve
	answers close '500 {"__type":"a#InternalServerError","Message":"oh"}' close '301 <html>' \
		'400 {"__type":"InvalidSignatureException","message":"expected\nx-amz-security-token:sesame"}'
	api_has call/PutItem '.__type == "Unreachable" and .unknown' -d '{}'
	api_has call/PutItem '. == {__type: "InternalServerError", message: "oh", unknown: true}' -d '{}'
	api_has call/ExecuteStatement '.__type == "Unreachable" and .unknown == null' -d '{"Statement": "SELECT 1"}'
	api_refuses 502 Unreachable call/Scan -d '{}'
	has_seen 4
	api_has call/Scan '.message | test("expected") and (test("sesame") | not)' -d '{}'
}

@test "web: calls that hang are limited, and block neither other requests nor the end" {
	endpoint_start
	answers hang
	serve
	api 'call/Scan#[1-73]' -d '{}' --parallel --parallel-immediate --parallel-max 73 -N >got 2>&1 3>&- &
	wait_for grep -q '"Busy"' got
	wait_for has_seen 8
	api_has session .version
	unserve
	grep -q 'got no response' "$BATS_TEST_TMPDIR/web.log"
}

@test "web: without --port it takes 8800 or a free one, and --open-to-network listens at every address" {
	unshare -rn true || skip 'needs network namespaces'
	export AWS_ACCESS_KEY_ID=app AWS_SECRET_ACCESS_KEY=any AWS_ENDPOINT_URL=http://127.0.0.1:1
	run -0 unshare -rn bash -ec 'ip link set lo up
		read -r _ < <(exec ddb web) && first=$!
		read -r _ < <(exec ddb web --open-to-network)
		ss -Hltn
		kill $first $!' 3>&-
	assert_output --partial ' 127.0.0.1:8800 '
	assert_output --regexp ' 0\.0\.0\.0:[0-9]{5} '
}
