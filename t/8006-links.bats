#!/usr/bin/env bats
# What ddb status, ddb node safe and ddb events say of links, and of other hosts.  The hosts are network namespaces.
load bash/helpers
load bash/hosts

setup() {
	local token host
	hosts_start a b c
	token=$(on a ddb init --addr 10.77.0.1 --zone a 3>&-)
	for host in b c; do
		on $host ddb join "$token" --zone $host 3>&-
	done
	wait_for on a ddb status -q
}

teardown() {
	local host
	[ -z "${STOPPED:-}" ] || kill -CONT "${STOPPED[@]}" || true
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cat "${TEMP:-/nowhere}/said" || true
	for host in a b c; do
		[ ! -s "${TEMP:-/nowhere}/$host/ddb.pid" ] || kill -9 "$(<"$TEMP/$host/ddb.pid")" || true
	done
	hosts_stop
	wait_for temp_remove
}

# The status fails, with this one problem.
says() { # HOST REGEXP
	! on "$1" ddb status --json >"$TEMP/said" &&
		jq -e --arg text "$2" '.verdict | test("^problem: " + $text) and (test("listed at the end") | not)' "$TEMP/said"
}

noted() { # REGEXP
	on a ddb events --json | jq -se --arg text "$1" 'any(.[]; .kind == "link" and (.text | test($text)))'
}

stop() { # PID...
	STOPPED=("$@")
	kill -STOP "$@"
}

go_on() {
	kill -CONT "${STOPPED[@]}"
	STOPPED=()
	wait_for on a ddb status -q
}

hostd_count() { # METRIC RESULT
	on a ddb metrics | awk -v m="^ddb_hostd_$1_total.*\"$2\"" '$0 ~ m { print $NF }'
}

has_polled() { # TIMES
	[ "$(hostd_count polls answered)" -ge "$1" ]
}

# Each question to a ddb-hostd costs a TLS handshake.
is_left_alone() {
	local before
	before=$(hostd_count connections served)
	wait_for has_polled $(($(hostd_count polls answered) + 28)) && [ "$(hostd_count connections served)" -eq "$before" ]
}

# bats test_tags=long
@test "links: the hosts of a healthy cluster do not question each other" {
	wait_for is_left_alone
}

# bats test_tags=long
@test "links: a broken one is a problem and an event, and its carrier may not stop" {
	hosts_cut b c
	for host in a b; do
		wait_for says $host 'the link between hosts b and c is broken for [0-9]+ s; node a carries the traffic;'
	done
	run -1 on a ddb node safe a
	assert_output --regexp 'would not serve: [bc] reaches [bc] only through a$'
	wait_for on a ddb node safe b
	wait_for noted '^the link from host b to host c is broken, and host a carries'
	hosts_mend b c
	wait_for on b ddb status -q
	wait_for on a ddb node safe a
	wait_for noted 'work again'
}

# bats test_tags=long
@test "links: an idle one that drops large packets is a problem, an event and a metric, and its carrier may not stop" {
	need nft nftables
	on b nft 'table ip hole { chain input { type filter hook input priority 0; ip saddr 10.77.0.3 meta length > 1400 drop; }; }'
	wait_for says a 'the link between hosts b and c drops large packets; node a carries the traffic;'
	wait_for noted '^the link from host b to host c drops large packets'
	run -1 on a ddb node safe a
	assert_output --regexp 'would not serve: [bc] (reaches [bc] only through a|does not reach [bc])$'
	run -0 on a ddb metrics
	assert_line --regexp '^ddb_net_link_degraded.*"node-b".*to="tls:10.77.0.3:7001",fault="black_hole". 1$'
	on b nft delete table ip hole
	wait_for on b ddb status -q
	wait_for on a ddb node safe a
}

# bats test_tags=long
@test "links: a fault that changes its kind gets a second event" {
	need nft nftables
	is_last() { on a ddb events | grep 'the link from host c ' | tail -n 1 | grep "$1"; }
	on b nft 'table ip loss { chain input { type filter hook input priority 0; ip saddr 10.77.0.3 numgen inc mod 10 == 0 drop; }; }'
	wait_for is_last 'loses'
	hosts_cut b c
	wait_for is_last 'is broken\|flaps'
	hosts_mend b c
	on b nft delete table ip loss
	wait_for -t 120 on a ddb status -q
}

# bats test_tags=long
@test "links: one that loses packets is a problem, wherever they are dropped" {
	need nft nftables
	for hook in input output; do
		on b nft "table ip loss { chain $hook { type filter hook $hook priority 0; ip saddr . ip daddr { 10.77.0.3 . 10.77.0.2, 10.77.0.2 . 10.77.0.3 } numgen inc mod 10 == 0 drop; }; }"
		wait_for says a 'the link between hosts b and c loses [0-9]+ % of its packets'
		on b nft delete table ip loss
		wait_for on a ddb status -q
	done
}

# bats test_tags=long
@test "status: names what hangs on another host, also if it has no port" {
	local supervisor
	supervisor=$(<"$TEMP/c/ddb.pid")
	stop "$(pgrep -P "$supervisor" -x ddb-hostd)"
	wait_for says a 'hostd on host c hangs;'
	go_on
	stop "$(pgrep -P "$supervisor" -x ddb-gac)"
	wait_for says a 'gac-3 does not answer at tls:10.77.0.3:7005: it hangs;'
	wait_for says c "gac-3 does not answer at tls:10.77.0.3:7005: it hangs; .kill -9 ${STOPPED[0]}. restarts it"
	go_on
	# shellcheck disable=SC2046
	stop "$supervisor" $(pgrep -P "$supervisor")
	wait_for says a 'host c hangs: node-c does not answer at '
	go_on
	on c ddb down
	wait_for says a 'host c does not run ddb: '
}
