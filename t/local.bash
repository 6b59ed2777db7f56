# local.bash: what the tests of `ddb local` share.

# As cluster_start: local_start ARGUMENT...
local_start() {
	TMPDIR=$TEMP ddb local "$@" -port "$(held_port)" -d >"$TEMP/up.log" 2>&1 3>&-
	DDB_HOME=$(awk '$1 == "home" { print $2 }' "$TEMP/up.log")
	DDB_PORT=$(<"$DDB_HOME/port")
	export DDB_HOME DDB_PORT
	eval "$(ddb env)"
}

status_of() { # PATH [CURL-OPTION...]
	curl -s -o /dev/null -w '%{http_code}' "${@:2}" "http://127.0.0.1:$DDB_PORT$1"
}

status_for_page() { # ORIGIN
	status_of / -H "Origin: $1" -H 'X-Amz-Target: DynamoDB_20120810.ListTables' -d '{}'
}
