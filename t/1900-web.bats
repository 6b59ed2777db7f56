#!/usr/bin/env bats
# ddb web without a browser: its routes, and what it refuses.
load bash/helpers
load bash/web_api
shared_cluster

setup_file() {
	cluster_start --replicas 1
	ddb create music --key id
	ddb create private --key id
	ddb tail music --enable --once
	ddb tail private --enable --once
}

teardown() {
	unserve
}

code_of() { # CURL-ARGUMENT...
	curl -s -o /dev/null -w '%{http_code}' "$@"
}

item() { # ID
	echo "{\"TableName\":\"music\",\"Item\":{\"id\":{\"S\":\"$1\"}}}"
}

@test "web: it prints one address, listens only at 127.0.0.1, and serves each file of the page" {
	local file
	local -A types=([html]=text/html [js]=text/javascript [css]=text/css [svg]=image/svg)
	serve ddb web --ready-fd 7 7>"$BATS_TEST_TMPDIR/ready"
	wait_for test -s "$BATS_TEST_TMPDIR/ready"
	assert_regex "$(<"$BATS_TEST_TMPDIR/web.url")" '^http://127.0.0.1:[0-9]+/[0-9a-f]{32}/$'
	assert_equal "$(ss -Hltnp | awk -v p="pid=$PAGE_PID," 'index($0, p) { print $4 }')" "$(cut -d / -f 3 <<<"$PAGE")"
	cd "$DDB_ROOT/cmd/ddb-web/page"
	while read -r file; do
		assert_regex "$(curl -fsS -o "$BATS_TEST_TMPDIR/got" -w '%{content_type}' "$PAGE$file")" "^${types[${file##*.}]}"
		cmp "$BATS_TEST_TMPDIR/got" "$file"
	done < <(find . -regex '.*\.\(html\|js\|css\|svg\)' -printf '%P\n')
	curl -fsSL "${PAGE%/}" | cmp - index.html
	assert_equal "$(code_of "${PAGE}DESIGN") $(code_of --path-as-is "$PAGE../main.c") $(code_of -d x "$PAGE")" '404 404 405'
}

@test "web: a request without the token, or with another Origin or Host, is refused and does nothing" {
	local base path header
	serve
	base=${PAGE%/*/}
	for path in "$base/" "${PAGE%?/}/" "${PAGE%?/}x/" "${PAGE%/}0/"; do
		assert_equal "$(code_of "$path") $(code_of "${path}api/call/PutItem" -d "$(item stranger)")" '403 403'
	done
	for header in 'Origin: http://other.example' 'Origin: http://127.0.0.1:1' 'Origin: null' 'Host: other.example' 'Sec-Fetch-Site: same-site'; do
		assert_equal "$(code_of -H "$header" "${PAGE}api/call/PutItem" -d "$(item stranger)")" 403
	done
	run -1 ddb get music stranger
	api_has session .version -H 'Host: localhost:9' -H 'Origin: http://localhost:9' -H 'Sec-Fetch-Site: same-origin'
	for path in "$base/" "$PAGE" "${PAGE%/}" "${PAGE}api/session"; do
		run -0 curl -sI -H "Origin: $base" "$path"
		assert_line --partial "Content-Security-Policy: default-src 'none'; script-src 'self';"
		assert_line --partial 'Cache-Control: no-store'
		refute_output --partial Access-Control
	done
}

@test "web: a call passes unchanged, and an error keeps its details" {
	local exact='{"id":{"S":"exact"},"n":{"N":"12345678901234567890123456789012345678"}}'
	serve
	api_has call/PutItem '. == {}' -d "{\"TableName\":\"music\",\"Item\":$exact}"
	assert_equal "$(api call/GetItem -d '{"TableName":"music","Key":{"id":{"S":"exact"}},"ConsistentRead":true}')" "{\"Item\":$exact}"
	api_has call/PutItem ".__type == \"ConditionalCheckFailedException\" and .Item == $exact and .unknown == null" \
		-d "$(item exact | jq '.ConditionExpression = "attribute_not_exists(id)" | .ReturnValuesOnConditionCheckFailure = "ALL_OLD"')"
	api_refuses 400 ResourceNotFoundException call/Scan -d '{"TableName":"none"}'
}

@test "web: wrong paths, methods and parameters are refused, and no parameter becomes an option" {
	local path
	serve
	api_refuses 404 NotFound report/down
	api_refuses 405 BadRequest call/ListTables
	api_refuses 405 BadRequest report/status -d '{}'
	api_refuses 400 BadRequest 'call/Scan%0d%0aX' -d '{}'
	for path in owners 'session?as=a/b' 'feed/tail?table=music&enable=1' 'feed/trace?op=a&op=b' 'feed/trace?op=a%00--help' 'feed/trace?op=%ff'; do
		api_refuses 400 BadRequest "$path"
	done
	api_has 'report/hot?table=--help' '.lines == [] and .code == 1 and (.messages | test("--help: there is no such table"))'
}

@test "web: --read-only refuses writes, also in PartiQL" {
	local op insert="INSERT INTO music VALUE {'id':'unwanted'}" select="SELECT * FROM music WHERE id = 'a'"
	serve ddb web --read-only
	api_has session '.read_only and .cluster'
	for op in PutItem DeleteTable DynamoDB_20120810.PutItem GetItem.PutItem ddb_Testing.Reset; do
		api_refuses 403 ReadOnly call/$op -d "$(item unwanted)"
	done
	api_refuses 403 ReadOnly call/ExecuteStatement -d "{\"Statement\":\"/* SELECT */ $insert\"}"
	api_refuses 403 ReadOnly call/BatchExecuteStatement -d "{\"Statements\":[{\"Statement\":\"$select\"},{\"Statement\":\"$insert\"}]}"
	api_refuses 403 ReadOnly call/ExecuteTransaction -d "{\"Statement\":\"$select\",\"TransactStatements\":[{\"Statement\":\"$insert\"}]}"
	run -1 ddb get music unwanted
	api_has call/ExecuteStatement .Items -d "{\"Statement\":\"$select\"}"
	api_has call/Scan .Items -d '{"TableName":"music"}'
}

@test "web: a user who may only read changes nothing, sees no more than the commands show, and is in the audit log" {
	local path
	eval "$(ddb key create reader --read music)"
	wait_for ddb scan music
	serve
	api_has session ".access_key == \"$AWS_ACCESS_KEY_ID\" and .cluster == false and .home == null and (.cluster_why | test(\"root key\"))"
	api_has call/Scan .Items -d '{"TableName":"music"}'
	api_refuses 400 AccessDeniedException call/PutItem -d "$(item reader)"
	api_refuses 400 AccessDeniedException call/Scan -d '{"TableName":"private"}'
	for path in report/{status,hot} feed/{trace,top,events}; do
		api_refuses 403 NotOperator "$path"
	done
	wait_for api_has 'feed/tail?table=private&from=start&after=0' '.code == 5 and .lines == [] and .ready == false'
	wait_for jq -se 'any(tostring | test("PutItem") and test("user/reader") and test("AccessDenied"))' "$DDB_HOME/log/audit.jsonl"
}

@test "web: the id of a root key is not enough" {
	AWS_SECRET_ACCESS_KEY=wrong serve
	api_refuses 403 NotOperator report/status
}

@test "web: reports and feeds have the lines of the commands, and the secret is nowhere" {
	local path
	serve ddb --home "$DDB_HOME" web --region us-east-1
	api_has session '.home == env.DDB_HOME and .local == null and .options == ["--home", env.DDB_HOME, "--region", "us-east-1"]'
	api_has feed/top '.code == null'
	wait_for api_has 'feed/tail?table=music' .ready
	wait_for api_has 'feed/trace?table=music&op=PutItem' .ready
	ddb put music '{"id": "live"}'
	wait_for api_has 'feed/tail?table=music' '.lines | map(fromjson.dynamodb.Keys.id.S) == ["live"]'
	wait_for api_has 'feed/trace?table=music&op=PutItem' '.lines | map(fromjson.operation) == ["PutItem"]'
	wait_for api_has feed/events 'any(.lines[]; test("created: table music"))'
	wait_for api_has feed/top '.lines[0] | fromjson.kind == "cluster"'
	api_has 'report/hot?table=music' '.code == 0'
	api_has report/status '.lines[0] | fromjson | ([.processes[].host] | unique) == [.hosts[].host]'
	for path in session report/status feed/{trace,top,events,'tail?table=music'}; do
		api "$path" -i
	done >"$BATS_TEST_TMPDIR/seen"
	ps -ww -o args --ppid "$PAGE_PID" >>"$BATS_TEST_TMPDIR/seen"
	grep -q '^ddb tail' "$BATS_TEST_TMPDIR/seen"
	refute any_file_has -F -e "$AWS_SECRET_ACCESS_KEY" "$BATS_TEST_TMPDIR"
}

@test "web: --token-file keeps the address; a weak or open file and a taken port are refused" {
	local first
	cd "$BATS_TEST_TMPDIR"
	PAGE_PORT=$(held_port)
	serve ddb web --token-file token
	first=$PAGE
	assert_equal "$(stat -c %a token)" 600
	printf '\xef\xbb\xbf%s\r\n' "$(<token)" >saved
	cat saved >token
	serve ddb web --token-file token
	assert_equal "$PAGE" "$first"
	run -6 ddb web --port "$PAGE_PORT"
	assert_output --partial 'give another --port'
	chmod 644 token
	run -2 ddb web --port 0 --token-file token
	assert_output --partial 'mode 0600'
	chmod 600 token
	echo short >token
	run -2 ddb web --port 0 --token-file token
	assert_output --partial 'a token has 22 to 128'
}

@test "web: it finds the programs beside it after an upgrade has replaced its file" {
	local bin
	bin=$(dirname "$(command -v ddb-web)")
	cd "$BATS_TEST_TMPDIR"
	mkdir bin
	cp "$bin"/ddb{,-web,-admin} bin
	serve bin/ddb web
	cp --remove-destination "$bin/ddb-web" bin
	api_has report/status '.lines[0] | fromjson | .processes[0].up'
}
