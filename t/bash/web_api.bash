# web_api.bash: starts `ddb web`, and asks it as its page does.

# serve [COMMAND...]: `ddb web` unless a COMMAND is given.  Sets PAGE, its address, and PAGE_PID.  unserve belongs in teardown.
serve() {
	local dir=$BATS_TEST_TMPDIR
	[ $# -gt 0 ] || set -- ddb web
	unserve
	rm -f "$dir/web.url"
	"$@" --port "${PAGE_PORT:-0}" >"$dir/web.url" 2>"$dir/web.log" 3>&- &
	PAGE_PID=$!
	wait_for has_begun_or_ended
	PAGE=$(grep ^http "$dir/web.url") || fail "$(<"$dir/web.log")"
}

has_begun_or_ended() {
	[ -s "$BATS_TEST_TMPDIR/web.url" ] || is_dead "$PAGE_PID"
}

# Fails unless the program ends with 0, so a sanitizer's finding fails the test.
unserve() {
	local pid=${PAGE_PID:-}
	[ -n "$pid" ] || return 0
	PAGE_PID=
	kill "$pid"
	wait "$pid" || fail "ddb web has ended with $?: $(<"$BATS_TEST_TMPDIR/web.log")"
}

api() { # PATH [CURL-OPTION...]
	curl -sS "${@:2}" "${PAGE}api/$1"
}

api_has() { # PATH FILTER [CURL-OPTION...]
	local answer
	answer=$(api "$1" "${@:3}") || return 1
	jq -e "$2" <<<"$answer" >/dev/null || fail "$1: not $2: ${answer:0:2000}"
}

api_refuses() { # STATUS TYPE PATH [CURL-OPTION...]
	assert_regex "$(api "${@:3}" -w ' %{http_code}')" "^\{\"__type\":\"$2\",\"message\":\".* $1\$"
}

# For the tests of packages: this `ddb web` has its page, reaches the running cluster, and finds the programs beside it.
serves_page() { # [COMMAND...]
	local rc=0
	serve "$@" || return 1
	curl -fsS "$PAGE" | cmp - "$DDB_ROOT/cmd/ddb-web/page/index.html" || rc=1
	api_has call/ListTables .TableNames -d '{}' || rc=1
	api_has report/status '.lines[0] | fromjson | .processes[0].up' || rc=1
	unserve || rc=1
	return $rc
}
