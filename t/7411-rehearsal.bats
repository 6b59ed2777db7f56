#!/usr/bin/env bats
# The section of ddb-operate(7) on rehearsals, word for word.  Production has the hosts a, b and c.  The machine t is a network
# namespace that reaches only the bucket, through a proxy of its own.
# bats file_tags=long
load bash/helpers
load bash/bucket
load bash/homes

setup() {
	unshare -n true 2>/dev/null || skip 'network namespaces are for root'
	expect_faults
	bucket_start
	unset "${!AWS_@}"
	choose_net
	cd "$TEMP" || return
	mkdir a b c t safe drill
	cp -a ~/.aws a
	start_spare_machine
}

teardown() {
	local host
	[ -n "${BUCKET:-}" ] || return 0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "$TEMP"/[at]/.ddb/log/archive.log || :
	stop_load || :
	for host in t a b c; do
		on $host ddb down >/dev/null 2>&1 || :
	done
	kill "$SPARE" "$SPARE_PROXY"
	bucket_stop
	temp_remove
}

on() { # HOST COMMAND...
	local enter=()
	[ "$1" != t ] || enter=(nsenter -t "$SPARE" -n)
	HOME=$TEMP/$1 "${enter[@]}" "${@:2}" </dev/null 3>&-
}

# A function of bucket.bash, for the requests of t.
drill() {
	BUCKET=$TEMP/drill "$@"
}

start_spare_machine() {
	local port
	port=$(<"$BUCKET/port")
	unshare -n sh -c 'ip link set lo up && touch t/ready && exec sleep infinity' 3>&- &
	SPARE=$!
	wait_for test -e t/ready
	"$DDB_ROOT/t/tools/s3-proxy" drill "$BUCKET_SERVER_PORT" "$SPARE" "$port" 3>&- &
	SPARE_PROXY=$!
	wait_for test -s drill/port
	cp -a ~/.aws t
	sed -i 's/^\[bucket\]/[drill]/' t/.aws/credentials
	printf '[profile drill]\nregion = us-east-1\nendpoint_url = http://127.0.0.1:%s\n' "$port" >t/.aws/config
}

start_production() { # [OPTION...]
	local host
	on a ddb init --addr "$NET.1" --zone a --name a --port 0 "$@" >token
	for host in b c; do
		on $host ddb join --token-file token --addr "$NET.${NUMBER[$host]}" --zone $host --name $host --port 0 "$@"
	done
	on c ddb config set port 0
	on a ddb config set archive-heartbeat 1s
	on a ddb config set archive "${BUCKET_ARCHIVE[@]}"
	on a ddb create music --key id
	on a ddb recovery music on
	on a ddb put music '{"id":"first"}'
	on a ddb backup music
	ARN=$(on a ddb call ListBackups '{}' | jq -er '.BackupSummaries[0].BackupArn')
	FOLDER=$(bucket_repo list | grep -oE -m 1 '[0-9a-f]{32}/')
	wait_for on a ddb status
}

write_until_stopped() {
	local i
	echo first >written
	for ((i = 0; ; i++)); do
		[ ! -e stop ] || return 0
		seq -f "$i-%g" 5 | tee -a written | sed 's/.*/{"id":"&"}/' >items
		HOME=$TEMP/a ddb put music - <items || return
	done
}

stop_load() {
	touch "$TEMP/stop"
	[ -z "${LOAD:-}" ] || wait "$LOAD"
}

# What is typed on HOST in the section's Nth example.
commands() { # N HOST
	awk -v n="$1" '/^## / { on = /Rehearsing/ } on && /^```console/ { i++ } on && i == n' "$DDB_ROOT/man/ddb-operate.7.md" |
		sed -n "s|/mnt/safe|$TEMP/safe|; s|s3://backups/ddb|$BUCKET_URL|; s/^$2\\$ //p" |
		if [ -e safe/archive.key ]; then cat; else sed '/# if encrypted/d'; fi
}

type_on() { # HOST COMMANDS
	run on "$1" bash -exc "$2"
	assert_success
}

rehearse() {
	write_until_stopped 3>&- &
	LOAD=$!

	drill bucket_set refuse '^(PUT|DELETE|POST)'
	type_on t "$(commands 1 t)"
	assert_line '{"id":"first"}'
	assert_equal "$(drill bucket_count '^(PUT|DELETE|POST)')" 0

	drill bucket_set refuse
	type_on t "$(commands 2 t && commands 3 t | sed '/--delete/a ddb backup --list --json >listed')"
	assert_line '{"id":"first"}'
	refute grep -F "$ARN" listed

	type_on c "$(commands 4 c)"
	assert_file_exists safe/home.tar
	type_on t "$(commands 4 t | sed '/^ddb down/,$d')"
	assert_line '{"id":"first"}'
	wait_for test ! -e t/.ddb/predecessor # the agent has had its chance to fence
	type_on t "$(commands 4 t | sed -n '/^ddb down/,$p')"
	assert_no_output commands 5 .
	stop_load
}

production_is_unharmed() {
	drill bucket_saw "^GET .*/$FOLDER"
	run -1 grep -E "^(PUT|DELETE) .*/($FOLDER|fork/)|^DELETE .*/key/|^POST" drill/requests
	wait_for on a ddb status
	assert_file_not_exists a/.ddb/timeline
	on a ddb-archive restore music --print | jq -r '.. | .id?.S? // empty' | sort | diff - <(sort written)
	on a ddb-archive verify
	on a ddb restore "$ARN" --as music-then
	assert_equal "$(on a ddb scan music-then --consistent)" '{"id":"first"}'
}

@test "ddb-operate(7): a rehearsal beside a cluster under load changes none of its objects" {
	start_production
	rehearse
	production_is_unharmed
}

@test "ddb-operate(7): a rehearsal beside a cluster that encrypts changes none of its objects" {
	ddb encrypt new-key safe/host.key
	start_production --encryption-key "$TEMP/safe/host.key"
	(umask 077 && on a ddb encrypt cat archive.key >safe/archive.key)
	rehearse
	production_is_unharmed
}
