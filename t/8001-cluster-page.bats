# What ddb-cluster(7) and the pages of its commands tell their readers to type, word for word, on hosts that are network namespaces.
load bash/helpers
load bash/hosts

setup() {
	hosts_start
	mkdir -p "$TEMP/bin"
	# The hosts have no sshd, but all their files are here.
	cat >"$TEMP/bin/scp" <<-'END'
		#!/bin/bash -eu
		# scp -r DIR 10.77.0.N:PATH
		hosts=(- a b c d)
		to=${3%%:*}
		cp -r "$2" "$HOME/../${hosts[${to##*.}]}/${3#*:}"
	END
	chmod +x "$TEMP/bin/scp"
	mkdir -p "$TEMP"/{a/.ddb,b,c,d}
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "${TEMP:-/nowhere}"/?/.ddb/log/*.log || true
	for host in a b c d; do
		typed "$host" 'ddb down' >/dev/null 2>&1 || true
	done
	hosts_stop
	temp_remove
}

# In a shell on this host, in the user's directory.
typed() { # HOST COMMAND
	env -u DDB_HOME HOME="$TEMP/$1" PATH="$TEMP/bin:$PATH" \
		nsenter -n -t "$(<"$TEMP/pids/$1")" bash -c 'cd ~ && eval "$1"' bash "$2" 3>&-
}

# What the section of the page has in its displays.
examples() { # SECTION
	page_examples "${PAGE:-ddb-cluster.7.md}" "$1"
}

# Type the section's commands.  TOKEN is the last one that was printed.  Those with --new-cluster are typed on all hosts at once.
follow() { # SECTION
	local line pids=() pid n=0
	while read -r line; do
		n=$((n + 1))
		echo "# $line"
		line=${line/TOKEN/${TOKEN:-}}
		if [[ $line == *--foreground* ]]; then
			typed "${line%%\$ *}" "${line#*\$ }" </dev/null >>"$TEMP/foreground.log" 2>&1 3>&- &
		elif [[ $line == *'$ ddb '@(init *|token|token --*) ]]; then
			TOKEN=$(typed "${line%%\$ *}" "${line#*\$ }" </dev/null) || return 1
		elif [[ $line == *--new-cluster ]]; then
			typed "${line%%\$ *}" "${line#*\$ }" </dev/null &
			pids+=($!)
		else
			typed "${line%%\$ *}" "${line#*\$ }" </dev/null || return 1
		fi
	done < <(examples "$1" | grep '^[a-d]\$ ')
	for pid in "${pids[@]}"; do
		wait "$pid" || return 1
	done
	[ "$n" -gt 0 ]
}

node_is_whole() { # NODE
	typed a 'ddb node --json' | jq -se --arg n "$1" 'any(.[]; .name == $n and .up and .replicas > 0) and all(.[]; .up)'
}

forgotten_on_b() { # NODE
	! grep -q "^node [0-9]* $1 " "$TEMP/b/.ddb/cluster"
}

node_is_down() { # NODE
	typed b 'ddb node --json' | jq -se --arg n "$1" 'any(.[]; .name == $n and (.up | not))'
}

is_whole() { # HOST
	typed "$1" 'ddb status --json' | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && typed "$1" 'ddb status'
}

# The hosts that run autoadmin, according to this one's file.
has_autoadmins() { # HOST NUMBERS
	[ "$(sed -n 's/^autoadmin tls:10.77.0.\(.\):7003$/\1/p' "$TEMP/$1/.ddb/cluster" | xargs)" = "$2" ]
}

# Write items through this host until $TEMP/enough exists.  Those that were acknowledged are listed in $TEMP/acked.
keep_writing() { # HOST
	local n=0
	until [ -e "$TEMP/enough" ] || [ ! -d "$TEMP" ]; do
		n=$((n + 1))
		if typed "$1" "ddb put notes '{\"id\": \"load-$n\"}'" 2>>"$TEMP/refused"; then
			echo "load-$n" >>"$TEMP/acked"
		fi
	done
}

has_acked() { # COUNT
	[ "$(wc -l <"$TEMP/acked")" -ge "$1" ]
}

more_is_written() {
	wait_for has_acked $(($(wc -l <"$TEMP/acked") + 5))
}

# bats test_tags=long
@test "ddb-cluster(7): three commands make a cluster, and two make it whole when its first host has died under load" {
	local writer host
	expect_death '(hostd|supervisor) exit 7' # on the hosts that are removed
	run -0 follow 'Create the cluster'
	assert_output --partial 'The data has one replica until hosts of 1 more zone have joined'
	assert_output --partial 'all data has three replicas'
	run -0 follow 'Use the cluster'
	assert_output --partial 'from b'
	: >"$TEMP/acked"
	keep_writing c 3>&- &
	writer=$!
	more_is_written

	# Nothing that a has sent arrives any more, and nothing tells the others that its processes have ended.
	hosts_cut a b c d
	kill -9 "$(<"$TEMP/a/.ddb/ddb.pid")"
	wait_for node_is_down a
	typed c 'ddb create meanwhile --key id'
	typed b "ddb put meanwhile '{\"id\": \"1\"}'"
	run -0 follow 'A host dies for good'
	assert_output --partial 'host a is down, so not all data has three replicas'
	for host in b c d; do
		wait_for is_whole "$host"
		has_autoadmins "$host" '2 3 4'
	done
	more_is_written
	touch "$TEMP/enough"
	wait "$writer"

	# Without b, every quorum needs d.
	typed b 'ddb down'
	typed d 'ddb scan notes --consistent' | jq -r .id | sort >"$TEMP/found"
	assert_no_output eval 'sort "$TEMP/acked" | comm -23 - "$TEMP/found"'
	typed d 'ddb get meanwhile 1 --consistent'
	typed b 'ddb up -d'

	hosts_mend a b c d
	run -7 typed a 'ddb up'
	assert_output --partial 'this host was removed from the cluster'
	run -7 typed a 'ddb up -d'

	follow 'A host is retired'
	wait_for test ! -s "$TEMP/c/.ddb/ddb.pid"
	wait_for is_whole a
	has_autoadmins a '2 4 1'
	typed a 'ddb get meanwhile 1 --consistent'
}

# bats test_tags=long
@test "ddb join: an address that the others cannot reach is reported" {
	local token
	token=$(typed a 'ddb init --addr 10.77.0.1 --zone a')
	run -2 typed b "ddb join $token --zone b --addr localhost"
	assert_output --partial 'a loopback address, which other machines cannot reach; try 10.77.0.2'
	on b ip addr add 10.99.0.2/32 dev lo
	run -4 typed b "ddb join $token --zone b --addr 10.99.0.2 --wait 5s"
	assert_output --partial 'the cluster cannot reach it at tls:10.99.0.2:7001'
	expect_death '(hostd|supervisor) exit 7'
	typed b 'ddb node remove --lost b'
	wait_for test ! -s "$TEMP/b/.ddb/ddb.pid"
	token=$(typed a 'ddb token')
	typed b "rm -r .ddb && ddb join $token --zone b"
}

is_refused() { # HOST
	! typed "$1" '. ../key && ddb --endpoint http://127.0.0.1:8000 get notes 1' 2>"$TEMP/refusal" && grep -q UnrecognizedClient "$TEMP/refusal"
}

# bats test_tags=long,figure
@test "ddb-cluster(7): a host restarts, one loses its disk, and a revoked key is refused on all" {
	local host began
	follow 'Create the cluster'
	follow 'Use the cluster'
	follow 'A host restarts'
	cp "$TEMP/c/.ddb/cluster" "$TEMP/before"
	run -0 follow 'A disk is lost'
	assert_output --partial 'all data has three replicas'
	run -0 grep '^host c ' "$TEMP/b/.ddb/cluster"
	refute grep -xF "$output" "$TEMP/before"
	wait_for is_whole c

	typed a 'ddb key create app --read notes --sh' | grep -E 'ACCESS_KEY' >"$TEMP/key"
	for host in a b c; do
		wait_for typed "$host" '. ../key && ddb --endpoint http://127.0.0.1:8000 get notes 1'
	done
	began=$(now_ms)
	typed b 'ddb key revoke app'
	for host in a b c; do
		wait_for -t 2 is_refused "$host"
	done
	figure 'a revoked key is refused on all hosts' 2000 $(($(now_ms) - began))
}

# bats test_tags=long
@test "ddb-cluster(7): with a file written by hand, three hosts start, restart, lose a disk, and one gives way to a fourth" {
	examples 'Start by hand' | grep -v '^[a-d]\$ ' >"$TEMP/a/.ddb/cluster"
	follow 'Start by hand'
	run -0 follow 'Use the cluster'
	assert_output --partial 'from b'
	assert_output --partial 'router-3'
	follow 'A host restarts'
	typed b "ddb put notes '{\"id\": \"2\"}'"
	follow 'Replace a disk by hand'
	wait_for node_is_whole c
	follow 'Replace a host by hand'
	wait_for node_is_whole d
	typed a 'ddb node' | awk '$1 == "c" { exit 1 }'
	assert_equal "$(typed b 'ddb scan notes' | jq -r .id | sort | xargs)" '1 2'
	# The other autoadmin notes who came and went, because the catalogue may be led by a node that its file did not have.
	wait_for grep -q '^node 4 d ' "$TEMP/b/.ddb/cluster"
	wait_for forgotten_on_b c
	# The host that had the first one dies.
	kill -9 "$(<"$TEMP/a/.ddb/ddb.pid")"
	wait_for node_is_down a
	typed b 'ddb get notes 2 --consistent'
}

@test "ddb up: a new cluster is refused where one has served, and a host that has no part in it says so" {
	examples 'Start by hand' | grep -v '^[a-d]\$ ' >"$TEMP/a/.ddb/cluster"
	typed a 'ddb cert host 10.77.0.1'
	touch "$TEMP/a/.ddb/started"
	run -2 typed a 'ddb up --new-cluster'
	assert_output --partial "--new-cluster: the cluster of $TEMP/a/.ddb has served already"
	typed a 'ddb cert host 10.77.0.2 --out b && scp -r b 10.77.0.4:.ddb'
	run -2 typed d 'ddb up'
	assert_output --partial 'none of its addresses belongs to this host; see ddb-cluster(7)'
}

# bats test_tags=long
@test "ddb-init(1), ddb-join(1), ddb-token(1) and ddb-address(1): a cluster is made, and its hosts move" {
	local host pids=()
	PAGE=ddb-init.1 follow DESCRIPTION
	run -0 eval 'PAGE=ddb-join.1 follow DESCRIPTION'
	assert_output --partial 'all data has three replicas'
	PAGE=ddb-token.1 follow DESCRIPTION
	run -5 typed d "ddb join $TOKEN --zone a"

	on b ip addr add 10.77.0.12/24 dev eth0
	PAGE=ddb-address.1 follow DESCRIPTION
	wait_for grep -q '^node .* tls:10.77.0.12:7001 ' "$TEMP/a/.ddb/cluster"

	for host in a b c; do
		on "$host" ip addr add "10.88.0.${HOST_NUMBER[$host]}/24" dev eth0
	done
	PAGE=ddb-address.1 follow 'MOVING SEVERAL HOSTS'
	for host in a b c; do
		typed "$host" 'ddb up -d' 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	wait_for is_whole a
	wait_for has_lines 3 '^node .* tls:10.88.0.' "$TEMP/a/.ddb/cluster"
}

has_lines() { # COUNT PATTERN FILE
	[ "$(grep -c "$2" "$3")" -eq "$1" ]
}

# bats test_tags=long
@test "ddb-init(1): three hosts with a shared secret make a cluster" {
	export DDB_SECRET=0123456789abcdefghijklmnopqrstuvwxyz
	PAGE=ddb-init.1 follow 'SHARED SECRETS'
	wait_for is_whole c
}
