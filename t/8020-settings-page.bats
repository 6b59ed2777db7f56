#!/usr/bin/env bats
# The sections of ddb-operate(7) on settings and lost hosts, word for word, on hosts that are network namespaces.  e is the other region.
load bash/helpers
load bash/hosts

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,router,archive,relay}.log || true
	for host in a b c d e; do
		[ ! -s "$TEMP/$host/ddb.pid" ] || at "$host" ddb down >/dev/null 2>&1 || true
	done
	hosts_stop
	temp_remove
}

# Each host has its own ~/.aws.
at() { # HOST COMMAND...
	HOME=$TEMP/user-$1 on "$@" </dev/null 3>&-
}

# Runs the commands of a section, which must have COUNT of them.  A test has no terminal on which to confirm a rescue.
follow() { # SECTION COUNT
	local host line n=0
	while read -r host line; do
		n=$((n + 1))
		echo "# $host $line"
		at "${host%\$}" bash -c "$line"
	done < <(page_examples ddb-operate.7.md "$1" | sed "s|/mnt/archive|$TEMP/archive|; s/OLD-KEY-ID/${OLD:-}/; s/ddb rescue/& --yes/")
	assert_equal "$n" "$2"
}

other_region() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=eu \
		-addext subjectAltName=IP:10.77.0.5 -keyout eu.key -out eu.pem 2>/dev/null
	at e ddb up -d --region eu-west-1 --replicas 1 --tls-listen 10.77.0.5:8443 --tls-cert eu.pem --tls-key eu.key
	at e ddb region add us-east-1 https://10.77.0.2:8443 || [ $? -eq 3 ] # only its calls to us fail
	mkdir -p user-a/.aws
	sed 's/^\[default\]/[eu]/' e/credentials >user-a/.aws/credentials
}

reaches_peer() { # HOST
	at "$1" ddb region list --json | jq -e '.region == "eu-west-1" and .reachable'
}

is_archived() { # HOST ID
	at "$1" ddb-archive restore notes --repo "dir:$TEMP/archive" --offline --print | grep "$2"
}

signed_by() { # HOST FILE
	# shellcheck disable=SC2016
	at "$1" bash -c 'url=$(ddb env | sed -n "s/.*\(http:[0-9.:\/]*\).*/\1/p" | head -n 1); . "./$0"; env -u DDB_HOME ddb --endpoint "$url" tables' "$2"
}

# bats test_tags=long
@test "ddb-operate(7): an archive, a peer and a root key outlive the host that has set them, and a restart of all" {
	local host n pids=()
	hosts_start a b c d e
	cd "$TEMP"
	unset "${!AWS_@}"
	mkdir archive
	other_region
	at a ddb init --addr 10.77.0.1 --zone a >token
	at b ddb join --token-file token --zone b
	at c ddb join --token-file token --zone c
	at a ddb env >old.env
	OLD=$(sed -n 's/^aws_access_key_id = //p' a/credentials)
	at a ddb create notes --key id
	signed_by c old.env

	follow 'A setting must change on all hosts' 7
	at a ddb down
	follow 'A host died' 3
	at b ddb down
	at b ddb up -d

	assert_file_not_exists d/credentials.before
	rm -r a user-a eu.pem
	for host in b c d; do
		at "$host" ddb down
	done
	for host in b c d; do
		at "$host" ddb up -d &
		pids+=($!)
	done
	for n in "${pids[@]}"; do
		wait "$n"
	done
	at d ddb recovery notes on
	for host in b c d; do
		signed_by "$host" root.env
		run -5 signed_by "$host" old.env
		wait_for reaches_peer "$host"
		at "$host" ddb put notes "{\"id\":\"from-$host\"}"
		assert_equal "$(at "$host" ddb config get audit-all)" on
	done
	for host in b c d; do
		wait_for is_archived "$host" "from-$host"
		wait_for at "$host" ddb status
	done
}

# bats test_tags=long
@test "ddb-operate(7): the host that is left of three serves again, and two new ones join it" {
	hosts_start a b c d e
	cd "$TEMP"
	unset "${!AWS_@}"
	at c ddb init --addr 10.77.0.3 --zone c >token
	at c ddb create notes --key id
	at c ddb put notes '{"id":"1"}'
	at a ddb join --token-file token --zone a
	at b ddb join --token-file token --zone b
	at a ddb down
	at b ddb down
	follow 'Two of three hosts are lost' 4
	at d ddb join --token-file token --zone a --name d
	at e ddb join --token-file token --zone b --name e
	assert_equal "$(at e ddb get notes 1 --consistent)" '{"id":"1"}'
	wait_for at c ddb status
}
