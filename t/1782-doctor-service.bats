#!/usr/bin/env bats
# The advice of ddb doctor and ddb status to root, on hosts with a real systemd.  The commands are taken from a terminal.
# bats file_tags=long
load bash/helpers
load bash/boxes

is() { # POINT STATE
	at a ddb doctor --json | jq -e --arg point "$1" --arg state "$2" 'select(.point == $point).state == $state'
}

mend() { # POINT HOST...
	local others advice host report
	wait_for is "$1" fail
	others=$(at a ddb doctor --json | jq -r .point | grep -vx "$1" | paste -sd,)
	report=$(at a script -qec "NO_COLOR=1 ddb doctor -q --skip $others" /dev/null </dev/null | tr -d '\r')
	refute grep '^.\{81\}' <<<"$report"
	for host in "${@:2}"; do
		advice=$(awk -v of="hosts? [a-z, ]*${host}[a-z, ]*:" '/^[a-z]/ { mine = $0 ~ of || !/ hosts? [a-z, ]*:/ } mine' <<<"$report" |
			sed -n '/^ \{23\}/,$p')
		[ -n "$advice" ] || fail "no command for $host in: $report"
		at "$host" sh -xc "$advice"
		wait_for at a ddb status -q
	done
	wait_for is "$1" ok
}

@test "doctor: root pastes its commands, and the points go" {
	local token
	need script bsdutils
	boxes_start a b c
	boxes_install a b c
	at b mkdir /etc/systemd/system/ddb.service.d
	at b sh -c 'printf "[Service]\nLimitNOFILE=2048\n" >/etc/systemd/system/ddb.service.d/override.conf && systemctl daemon-reload'
	token=$(at a ddb init --service --addr 10.77.0.1 --zone a)
	at b ddb join "$token" --service --addr 10.77.0.2 --zone b
	at c ddb join "$token" --service --addr 10.77.0.3 --zone c
	wait_for at a ddb status -q
	mend files b
	at c systemctl disable ddb
	mend boot c

	at b systemctl disable --now ddb
	at b sh -c 'cd /etc/systemd/system && mkdir ddb-node@.service.d && cp ddb.service.d/override.conf ddb-node@.service.d'
	at b systemctl enable --now ddb-{node@b,router,hostd,memds,autoadmin,gac}
	mend files b
	wait_for is boot ok
	mend tls a b c
	mend metrics a b c
	refute -3 -4 at b systemctl is-active ddb
	at a curl -fsS -o /dev/null http://b:9470/metrics
	mend encryption a b c
	at a touch -d '9 days ago' /var/lib/ddb/started
	mend scrub a

	at c systemctl stop ddb
	run -1 at a ddb status
	assert_output --regexp 'host c does not run ddb.*start it there with .systemctl start ddb., unless its disk is lost'
}
