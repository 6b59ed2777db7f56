#!/usr/bin/env bats
# Three hosts with a real systemd follow ddb-production(7) word for word, with Debian's Prometheus and Ceph's S3 server.
# Each test goes on from the one before it.
# prepare: t/tools/apt-source prometheus
# bats file_tags=long,alone
load bash/helpers
load bash/boxes
load bash/s3

declare -gA ADDRESS=([a]=10.77.0.1 [b]=10.77.0.2 [c]=10.77.0.3)

what_is_missing() {
	BOXES=$TEMP/boxes box probe 2>&1 || return 0
	hash radosgw script 2>/dev/null || echo 'needs radosgw and script'
}

# bats 1.8 cannot skip here.
setup_file() {
	temp_dir
	MISSING=$(what_is_missing | head -n 1)
	export MISSING
	[ -z "$MISSING" ] || return 0
	boxes_start a b c
	boxes_install
	prometheus=$("$DDB_ROOT/t/tools/apt-source" prometheus)
	cp -r "$prometheus" "$BOXES/shared/apt"
	s3_env
	export S3=$TEMP/s3
	mkdir "$S3"
	S3_TLS_LISTEN=10.77.0.254:443 S3_NAME=s3.example.com S3_BUCKET=backups \
		"$DDB_ROOT/t/boxes/box" switch "$DDB_ROOT/t/tools/s3-server" "$S3" >"$S3/log" 2>&1 3>&- 4>&- &
	wait_for s3_says port
}

setup() {
	[ -z "$MISSING" ] || skip "$MISSING"
	cd "$TEMP" || return
	[ ! -e failed ] || skip 'an earlier step has failed'
}

teardown() {
	boxes_deaths || return 1
	[ -z "${BATS_TEST_COMPLETED:-}" ] || return 0
	touch "$TEMP/failed"
	at a ddb status || :
	at a curl -s localhost:9090/api/v1/alerts || :
	boxes_logs
}

teardown_file() {
	boxes_stop
}

# --- the page

# Prints "HOST# COMMAND", one a line.
commands_of() { # SECTION
	page_examples ddb-production.7.md "$1" | sed -z 's/ \\\n */ /g'
}

# Runs a command on a terminal, and answers its questions for the bucket's key.
type_key() { # HOST COMMAND
	{
		echo "$AWS_ACCESS_KEY_ID"
		wait_for grep -qs 'Secret access key' "$BOXES/shared/screen"
		echo "$AWS_SECRET_ACCESS_KEY"
	} | at "$1" script -qefc "$2" /shared/screen
}

# This machine's disk may be slow, or nearly full.
passes_doctor() { # HOST
	at "$1" ddb doctor --quiet --skip sync,space
}

# Runs the commands of stdin, and keeps of their output what the page says.
follow() {
	local host command
	while IFS='#' read -r host command; do
		echo "$host#$command"
		case $command in
		*'ddb init'*) at "$host" bash -c "$command" >token ;;
		*'ddb join'*) at "$host" bash -c "${command/TOKEN/$(<token)}" ;;
		*'archive s3:'*) type_key "$host" "$command" ;;
		*'key create'*) at "$host" bash -c "$command" >app.json ;;
		*'kit save'*) at "$host" bash -c "$command" >kit ;;
		*'apt install'*) at "$host" bash -c "$command" >/dev/null ;;
		*'ddb doctor') at "$host" bash -c "$command" || passes_doctor "$host" ;;
		*'ddb deploy'*) at "$host" bash -c "$command --watch 1s" ;; # the default takes 8 minutes a host
		*) at "$host" bash -c "$command" ;;
		esac </dev/null
	done
}

# What the page says that a machine needs.  A box has no mirror and no DNS, and cannot add to most folders of /usr/share.
# Its chfn does not work, with which the package of Prometheus would make its user.
provide() { # HOST PACKAGES
	at "$1" sh -ec "
		cp /shared/$2/*.deb .
		cat >/etc/ssl/certs/ca-certificates.crt
		echo 10.77.0.254 s3.example.com >>/etc/hosts
		systemd-sysusers --inline 'u prometheus - - /var/lib/prometheus'
		mkdir -p /etc/dpkg
		printf 'path-exclude /usr/share/%s*\n' fonts javascript nodejs sass doc-base >/etc/dpkg/dpkg.cfg
		echo 'deb [trusted=yes] file:/shared/apt ./' >/etc/apt/sources.list
		apt-get -qq update" <"$S3/ca.pem"
}

# --- an application, and the person on call

copy_authority() {
	at a cat /var/lib/ddb/tls/ca.pem >ca.pem
}

request() { # HOST OPERATION JSON [KEY-FILE]
	box switch curl -sS --fail-with-body --max-time 20 --cacert ca.pem --resolve "ddb.example.com:8443:${ADDRESS[$1]}" \
		--aws-sigv4 aws:amz:us-east-1:dynamodb --user "$(jq -r '"\(.access_key_id):\(.secret_access_key)"' "${4:-app.json}")" \
		-H "X-Amz-Target: DynamoDB_20120810.$2" -H 'Content-Type: application/x-amz-json-1.0' -d "$3" https://ddb.example.com:8443/
}

# The file `orders` lists the writes that were acknowledged.
order() { # HOST ID [KEY-FILE]
	request "$1" PutItem '{"TableName":"orders","Item":{"id":{"S":"'"$2"'"},"customer":{"S":"marked-value"}}}' "${@:3}" || return
	echo "$2" >>orders
}

lists_all_orders() { # COMMAND...
	diff <(sort orders) <("$@" | jq -r '.. | .id?.S? // empty' | sort -u)
}

all_serve_all_orders() {
	local host
	for host in a b c; do
		wait_for at $host ddb status
		lists_all_orders request $host Scan '{"TableName":"orders","ConsistentRead":true}'
	done
	wait_for lists_all_orders request b Scan '{"TableName":"orders","IndexName":"by-customer"}'
}

prometheus_finds() { # QUERY
	box switch curl -sS --data-urlencode "query=$1" http://10.77.0.1:9090/api/v1/query | jq -e '.data.result != []'
}

@test "at most twelve commands, and no chains of them, lead to a cluster that ddb doctor accepts" {
	commands_of 'Setting up' >steps
	assert_equal "$(wc -l <steps)" 12
	refute grep -E '[;&|`]|\$\(' steps
	assert_equal "$(tail -n 1 steps)" 'a# ddb doctor'
	for host in a b c; do
		provide $host deb
	done
	follow <steps
	for host in a b c; do
		passes_doctor $host
		assert_no_output search_with at $host find /var/lib/ddb ! -user ddb
	done
}

@test "an application works over TLS, no disk has its data or a secret in plain text, and Prometheus sees all hosts" {
	assert_equal "$(jq -r .tls_endpoint app.json)" https://ddb.example.com:8443
	copy_authority
	ddb_at a create orders --key id
	ddb_at a tail orders --enable --once
	ddb_at a index orders add by-customer=customer
	ddb_at a recovery orders on
	ddb_at a key create reader --read orders --json >reader.json
	for host in a b c; do
		order $host "first-$host"
	done
	all_serve_all_orders
	ddb_at a backup orders >backup
	wait_for ddb_at a encrypt status
	run -1 grep -rlaF -e marked-value -e "$(sed -En 's/^(.*-key|bucket-secret) ([^ ]*).*/\2/p' kit)" "$BOXES"/[abc]/{etc,var/lib/ddb,var/log}
	wait_for prometheus_finds 'sum(up{job="ddb"}) == 3'
	wait_for prometheus_finds 'absent(ALERTS{alertname!~".*Disk.*"})'
}

@test "a restart of each host is no outage to its canary, and misleads no doctor" {
	for host in a b c; do
		at $host systemctl stop ddb
		at $host systemctl start ddb &
		while kill -0 $! 2>/dev/null; do
			# 3 means that a point is unknown, and 4 that no process responds yet.
			run -0 -3 -4 at $host ddb doctor -q --skip health,sync,space
			echo "$output" >>findings
		done
		wait $!
		wait_for at $host ddb status
		run -0 at $host cat /var/lib/ddb/run/canary-$host
		echo "# canary of $host: ${lines[*]}" >&3
		refute_output --partial 'Connection refused'
	done
	refute grep -B 8 ^fail findings
	prometheus_finds 'absent(ALERTS{alertname=~"DdbUnavailable.*"})'
}

@test "a host whose address comes late raises an alert, and then returns by itself" {
	expect_death 'ddb(-canary)?.service exit 4' # until the address is there
	box halt b
	box boot b --no-address
	wait_for order a without-b
	wait_for prometheus_finds 'ALERTS{alertname="DdbHostDown"}'
	wait_for unit_has b ddb NRestarts '[1-9].*'
	at b ip address add "${ADDRESS[b]}/24" dev eth0
	all_serve_all_orders
}

@test "after a crash of all three, they serve all acknowledged writes" {
	order c before-the-crash
	for host in a b c; do
		box crash $host
	done
	for host in a b c; do
		box boot $host
	done
	all_serve_all_orders
}

# As behind a load balancer, with the retries of an SDK.
keep_ordering() {
	local n=0
	while [ ! -e upgraded ] && [ ! -e failed ]; do
		n=$((n + 1))
		order a "load-$n" || order b "load-$n" || order c "load-$n" || return
	done
}

@test "an upgrade fails no write, and leaves no process of the old version" {
	"$DDB_ROOT/t/boxes/packages" --next "$BOXES/shared/next"
	version=$(dpkg-deb --field "$BOXES"/shared/next/ddb_*.deb Version)
	keep_ordering >/dev/null 3>&- &
	load=$!
	for host in a b c; do
		at $host sh -ec 'rm ./*.deb; cp /shared/next/*.deb .'
		follow < <(commands_of Upgrading | sed -n "s/VERSION/$version/; s/^each/$host/p") 2> >(tee said >&2)
		grep 'this takes about' said
		grep 'systemctl restart ddb-canary' said
		[ $host = c ] || at a ddb doctor | grep -E "^fail +version .*$version"
	done
	follow < <(commands_of Upgrading | grep -v ^each)
	touch upgraded
	wait $load
	all_serve_all_orders
	for host in a b c; do
		run at $host sh -c 'readlink /proc/[0-9]*/exe'
		assert_equal "$(grep -o '^/usr/lib/ddb/[^/]*' <<<"$output" | sort -u)" "/usr/lib/ddb/$version"
	done
}

has_ended() { # HOST SERVICE
	at "$1" journalctl -q -u "$2" JOB_RESULT=done | grep -q .
}

jobs_have_passed() {
	[ "$(at c ddb doctor --json | jq -r 'select(.point | test("verify|drill|scrub")).state' | xargs)" = 'ok ok ok' ]
}

@test "every timer starts its service, which one host runs and the others skip" {
	for host in a b c; do
		for timer in ddb-archive-{drill,verify}.timer; do
			at $host systemctl is-active $timer
		done
		timers=$(at $host systemctl list-unit-files --no-legend 'ddb*.timer' | grep -o '^[^ ]*')
		for timer in $timers; do
			printf '%s\n' '[Timer]' OnActiveSec=0 RandomizedDelaySec=0 AccuracySec=1ms |
				at $host sh -ec "mkdir /run/systemd/system/$timer.d; cat >/run/systemd/system/$timer.d/now.conf"
			at $host systemctl daemon-reload
			at $host systemctl restart "$timer"
			wait_for has_ended $host "${timer%.timer}.service"
		done
		assert_no_output at $host systemctl list-units --failed --no-legend 'ddb*'
	done
	wait_for passes_doctor c
	wait_for jobs_have_passed
}

@test "empty hosts recover tables, indexes, streams, backups, users and keys from the bucket and the kit" {
	stream=$(request a DescribeTable '{"TableName":"orders"}' | jq -er .Table.LatestStreamArn)
	# The recovery goes to a time that the archive has of both tables.
	wait_for ddb_at a archive restore ddb-canary --offline --print --to-time "$(date +%s.%N)"
	wait_for lists_all_orders ddb_at a archive restore orders --offline --print
	for host in a b c; do
		box wipe $host
	done
	for host in a b c; do
		box boot $host
		provide $host next
	done
	follow < <(head -n 6 steps)
	at a sh -c 'umask 077; cat >ddb.kit' <kit
	follow < <(commands_of Recovering)
	follow < <(tail -n 4 steps)

	copy_authority
	order c after-the-recovery
	all_serve_all_orders
	lists_all_orders request a Scan '{"TableName":"orders","ConsistentRead":true}' reader.json
	run -22 order a refused reader.json
	assert_output --partial AccessDenied
	assert_equal "$(request a DescribeTable '{"TableName":"orders"}' | jq -r .Table.LatestStreamArn)" "$stream"
	wait_for lists_all_orders ddb_at a tail orders --from start --once
	ddb_at a restore "$(<backup)" --as earlier
	assert_equal "$(ddb_at a scan earlier | wc -l)" 3
	take_over=$(at a ddb status 2>&1 | grep -om 1 'ddb-archive take-over[^`]*')
	at a sh -c "$take_over --home /var/lib/ddb"
	ddb_at a archive verify
}
