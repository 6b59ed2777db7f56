#!/usr/bin/env bats
# A command for a home refuses --endpoint and --profile that name another server.
load bash/helpers

setup() {
	temp_dir
	cd "$TEMP" || return
	export AWS_CONFIG_FILE=$TEMP/config DDB_HOME=$TEMP/home
	OTHER=http://127.0.0.1:$(held_port)
	printf '[profile staging]\nendpoint_url = %s\n[profile bare]\nregion = us-east-1\n' "$OTHER" >config
}

teardown() {
	cluster_teardown
}

refused() { # OPTION VALUE COMMAND...
	run -2 --separate-stderr timeout "$WAIT_SECONDS" ddb "$@" </dev/null 3>&-
	assert_output ''
	assert_regex "$stderr" "^ddb.$3[a-z ]*: $1 names another server"
}

@test "every command without an --endpoint of its own refuses that of another server" {
	local -A operands=([run]=true [join]=token [address]=127.0.0.1 [split]=music [hot]=music [upgrade]=check)
	local seen=0 c
	for c in $(ddb help | awk '/^Commands/ { on = 1; next } on && /^ / { print $1 }'); do
		[[ $c != sync && $(ddb "$c" --help) != *'--endpoint '* ]] || continue
		refused --endpoint "$OTHER" "$c" ${operands[$c]:+"${operands[$c]}"}
		seen=$((seen + 1))
	done
	assert [ $seen -ge 30 ]
	refused --profile staging scrub run
	assert_not_exist home
}

@test "another server's profile changes nothing here; the home's own router, and variables, are accepted" {
	cluster_start --replicas 1
	ddb user add app
	refused --profile staging user remove app
	refused --profile staging down --home home
	run -2 ddb --profile staging admin user remove app
	assert_output --partial 'unknown command "admin"'
	run -2 ddb --profile stagin user remove app
	assert_output --regexp 'ddb user: --profile: .*stagin'

	printf '[profile own]\nendpoint_url = http://localhost:%s/\n' "$DDB_PORT" >>config
	run -0 --separate-stderr ddb --profile own user show app
	assert_equal "$stderr" ''
	run -0 --separate-stderr ddb --profile bare user show app
	assert_regex "$stderr" 'the profile bare has no endpoint'
	AWS_PROFILE=staging AWS_ENDPOINT_URL_DYNAMODB=$OTHER ddb user show app

	DDB_HOME=$TEMP/none ddb --endpoint "http://127.0.0.1:$DDB_PORT" user show app --home home
	refused --endpoint "http://127.0.0.1:$DDB_PORT" status --home none
	refused --endpoint "http://127.0.0.2:$DDB_PORT" status
}

@test "a home that is down has the addresses that a start gives it" {
	local port=${OTHER##*:}
	ddb --endpoint "$OTHER" up -d --replicas 1 --port "$port" 3>&-
	ddb --profile staging down
	run -4 ddb --profile staging status
	rm home/last-flags
	refused --profile staging config
	for line in "port = $port" "listen = 0.0.0.0:$port" "tls-listen = 127.0.0.1:$port"; do
		echo "$line" >home/settings
		ddb --profile staging config get port
	done
}

@test "the router of a region counts only for that region, and the first one for all" {
	regions_start us-east-1,eu-west-1 --replicas 1
	local west
	west=http://127.0.0.1:$(<"$DDB_HOME/regions/eu-west-1/port")
	refused --endpoint "$west" user
	ddb --endpoint "$west" user --region eu-west-1
	ddb --endpoint "http://127.0.0.1:$DDB_PORT" --region eu-west-1 user
}
