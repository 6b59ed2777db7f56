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

# The commands of the table with this target.
commands() { # TARGET
	awk -F '"' "/^COMMAND.* $1,/"' { print $2 }' "$DDB_ROOT/common/grammar/commands.def"
}

@test "every command of the table refuses another server, or has options for one, or warns" {
	local -A operands=([run]=true [join]=token [address]=127.0.0.1 [split]=music [hot]=music [upgrade]=check)
	local c
	assert_equal "$(commands 'ON_(HOME|SERVER|PAIR)')" "$(commands 'ON_[A-Z]*')"
	assert [ "$(commands ON_HOME | wc -l)" -ge 30 ]
	for c in $(commands ON_HOME); do
		refused --endpoint "$OTHER" "$c" ${operands[$c]:+"${operands[$c]}"}
		refused --profile staging "$c" ${operands[$c]:+"${operands[$c]}"}
	done
	for c in $(commands ON_SERVER); do
		assert_regex "$(ddb "$c" --help)" '--endpoint URL +send requests to this server'
	done
	for c in $(commands ON_PAIR); do
		run -2 ddb --profile staging "$c"
		assert_line --index 0 --partial '--profile are ignored by this command'
	done
	assert_not_exist home
}

@test "every other program refuses another server for each of its commands, or is its client" {
	local p c subcommands
	for p in "$DDB_TEST_BIN"/ddb-*; do
		p=${p##*/ddb-}
		[[ ! $p =~ ^(up|admin|sync|bench|web|trigger)$ ]] || continue
		refused --endpoint "$OTHER" "$p"
		run -0 ddb --profile staging "$p" --help
		subcommands=$(awk '/^Commands/ { on = 1; next } on { print $1 }' <<<"$output")
		for c in $subcommands; do
			refused --profile staging "$p" "$c"
		done
	done
	refused --profile staging relay push
	run -2 ddb --endpoint nowhere canary check
	assert_output --regexp '^ddb-canary.*"nowhere" is not of the form'
	run -2 ddb --endpoint nowhere trigger music -- true
	assert_output --regexp 'ddb-trigger.*"nowhere" is not of the form'
	assert_not_exist home
}

@test "an empty option, and an endpoint without a scheme, are told what is wrong" {
	for c in user up archive; do
		for option in --endpoint --profile; do
			run -2 timeout "$WAIT_SECONDS" ddb $option '' $c 3>&-
			assert_output --partial "$option is empty"
		done
		run -2 timeout "$WAIT_SECONDS" ddb --endpoint "${OTHER#*//}" $c 3>&-
		assert_output --partial 'is not of the form http://host:port'
	done
}

@test "a profile may name the server of the archive's bucket" {
	cluster_start --replicas 1
	ddb down
	cp "$DDB_TEST_BIN/ddb" .
	ln -s /bin/echo ddb-archive
	./ddb --profile staging archive list --repo s3://bucket
	./ddb --profile staging archive list --repo s3://bucket --endpoint="$OTHER"
	run -2 ddb archive prune --profile staging
	assert_output --partial "--profile names another server"
	run -2 ddb archive prune --endpoint "$OTHER"
	assert_output --partial "--endpoint names another server"
	PATH=$PWD:$PATH refused --profile staging archive list --repo s3://bucket --endpoint http://127.0.0.2:1
	PATH=$PWD:$PATH refused --endpoint "$OTHER" archive list --repo s3://bucket
	refused --profile staging archive list --repo dir:repo
	sed -i '/^archive /d' home/cluster
	echo "archive s3://bucket endpoint $OTHER" >>home/cluster
	./ddb --profile staging archive prune
	./ddb archive prune --endpoint http://127.0.0.2:1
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
	assert_empty "$stderr"
	run -0 --separate-stderr ddb --profile bare user show app
	assert_regex "$stderr" 'the profile bare has no endpoint'
	AWS_PROFILE=staging AWS_ENDPOINT_URL_DYNAMODB=$OTHER ddb user show app

	DDB_HOME=$TEMP/none ddb --endpoint "http://127.0.0.1:$DDB_PORT" user show app --home home
	refused --endpoint "http://127.0.0.1:$DDB_PORT" status --home none
	refused --endpoint "http://127.0.0.2:$DDB_PORT" status
	DDB_HOME=$TEMP/none ddb --profile own archive list --home=home
	refused --profile own archive prune --home none

	ddb --profile own run true 3>&-
	refused --profile staging up --in-memory --port 0
	refused --profile own local -port 0
	ddb --profile staging run --port "${OTHER##*:}" true 3>&-
}

@test "a home that is down has the addresses that a start gives it" {
	local port=${OTHER##*:}
	ddb --endpoint "$OTHER" up -d --replicas 1 --port "$port" 3>&-
	ddb --profile staging down
	run -4 ddb --profile staging status
	refused --profile staging up
	rm home/last-flags
	refused --profile staging config
	for line in "port = $port" "listen = 0.0.0.0:$port" "tls-listen = 127.0.0.1:$port"; do
		echo "$line" >home/settings
		ddb --profile staging config get port
	done
	echo "port = $port" >home/settings
	refused --profile staging up --port 0
	ddb --profile staging up -d 3>&-
}

@test "the router of a region counts only for that region, and the first one for all" {
	regions_start us-east-1,eu-west-1 --replicas 1
	local west
	west=http://127.0.0.1:$(<"$DDB_HOME/regions/eu-west-1/port")
	refused --endpoint "$west" user
	ddb --endpoint "$west" user --region eu-west-1
	ddb --endpoint "http://127.0.0.1:$DDB_PORT" --region eu-west-1 user
}
