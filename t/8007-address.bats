#!/usr/bin/env bats
# ddb address.  The hosts are loopback addresses of this machine: OLD.N at first, and NEW.N after a move.
load bash/helpers
load bash/homes

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4)

setup() {
	temp_dir
	OLD=127.$((RANDOM % 120 + 1)).$((RANDOM % 250 + 1))
	NEW=127.$((RANDOM % 120 + 130)).$((RANDOM % 250 + 1))
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 8 "$TEMP"/*/log/{ddb,hostd,autoadmin}.log || true
	homes_down
	temp_remove
}

up() { # HOST...
	local host pids=()
	for host; do
		at "$host" up -d --port 0 --archive-wait 0 &
		pids+=($!)
	done
	for host in "${pids[@]}"; do wait "$host"; done
}

hosts() { # HOST...
	local token host
	token=$(at a init --addr "$OLD.1" --zone a --port 0 --archive-wait 0)
	for host; do
		at "$host" join "$token" --addr "$OLD.${NUMBER[$host]}" --zone "$host" --port 0 --archive-wait 0
	done
	at a create music --key id
	at a put music '{"id":"before"}'
}

knows() { # HOST NAME NODE-ADDRESS
	grep -q "^node [0-9]* $2 .* addr tls:$3 " "$TEMP/$1/cluster"
}

# The file hosts is the catalogue's list.
is_listed() { # HOST NODE-ADDRESS
	grep -qaF "tls:$2" "$TEMP/$1/hosts"
}

# A router gets the list of nodes with the route of a table.
router_reaches() { # HOST NODE-ADDRESS
	at "$1" get later x || true
	ss -Htnp state established dst "$2" | grep -q "pid=$(pgrep -P "$(<"$TEMP/$1/ddb.pid")" ddb-router),"
}

serves() { # HOST
	wait_for at "$1" put music "{\"id\":\"$1\"}"
	wait_for at "$1" get music before --consistent
}

state() { # HOST
	cat "$TEMP/$1"/{cluster,tls/host.pem} | cksum
	ls "$TEMP/$1"
}

@test "address: a cluster of one host moves, also when it is killed in between, and bad addresses change nothing" {
	local before
	hosts
	run -6 at a address "$NEW.1"
	assert_output --partial 'a host must be down'
	at a down
	before=$(state a)
	run -2 at a address 192.0.2.77
	assert_output --partial 'this machine has no such address'
	run -2 at a address 0.0.0.0
	run -2 at a address "x=$NEW.1"
	assert_output --partial 'does not list a host with that name'
	run -2 at a address "$NEW.1" "a=$NEW.2"
	assert_output --partial 'is given twice'
	assert_equal "$(state a)" "$before"

	# The machine has lost its address.
	cp "$TEMP/a/cluster" "$TEMP/cluster"
	sed -i "s/$OLD.1/192.0.2.77/" "$TEMP/a/cluster"
	run -2 up a
	assert_output --partial "\`ddb address --home $TEMP/a NEW\` moves the host"
	cp "$TEMP/a/tls/host.pem" "$TEMP/host.pem"
	run -0 at a address "$NEW.1:7100"
	assert_line "Host a is at $NEW.1, port 7100."
	# As after a kill behind the first step.
	cp "$TEMP/cluster" "$TEMP/a"
	cp "$TEMP/host.pem" "$TEMP/a/tls"
	up a
	serves a
	wait_for is_listed a "$NEW.1:7101"
	run -0 at a address "$NEW.1"
	assert_output "Host a is at $NEW.1, port 7100."
	wait_for at a status
}

# bats test_tags=long
@test "address: it names the settings and flags that have the old address, and no start advises that" {
	at a init --addr "$OLD.1" --zone a --listen "$OLD.1:17108" --archive-wait 0
	at a down
	echo "tls-listen = $OLD.1:17109" >>"$TEMP/a/settings"
	run -0 at a address "$NEW.1"
	assert_line --regexp "the last start had --listen $OLD.1:17108, .* config set.* listen $NEW.1:17108\$"
	assert_line --regexp "the settings have tls-listen $OLD.1:17109, .* config set.* tls-listen $NEW.1:17109\$"
	rm "$TEMP/a/settings"
	at a config set listen "$NEW.1:17108"
	run -0 at a up -d --archive-wait 0
	refute_output --partial "$OLD.1"
	assert_output --partial "$NEW.1:17108"
}

# bats test_tags=long
@test "address: one host moves while the others serve, and one that is down follows later" {
	local before
	hosts b c d
	at d down
	at b down
	before=$(state b)
	run -1 at b address "$OLD.3:7100"
	assert_output --partial "$OLD.3 is the address of host c"
	assert_equal "$(state b)" "$before"
	up d
	wait_for at a put music '{"id":"meanwhile"}'
	run -0 at b address "$NEW.2"
	run -0 at b address "$NEW.2"
	wait_for knows c b "$NEW.2:7001"
	up b
	wait_for at a status
	at a create later --key id
	wait_for router_reaches a "$NEW.2:7001"
	at c down
	at d down
	run -0 at d address "$NEW.4:7200"
	up d
	knows c d "$OLD.4:7001"
	up c
	wait_for knows c d "$NEW.4:7201"
	wait_for at c status
	at c events | grep -F "host b has moved from tls:$OLD.2:7001 to tls:$NEW.2:7001"

	# Another autoadmin takes over.
	at a down
	serves c
	serves b
	wait_for at c create other --key id
}

# bats test_tags=long
@test "address: all hosts move at once, and two of them swap" {
	local host before moves=("a=$OLD.2" "b=$OLD.1" "c=$NEW.3")
	hosts b c
	for host in a b c; do at $host down; done
	before=$(state c)
	run -4 at c address "$NEW.3" --wait 100ms
	assert_output --partial "run \`ddb address c=$NEW.3:7000\` on every host"
	assert_equal "$(state c)" "$before"
	for host in a b c; do at $host address "${moves[@]}"; done
	up a c
	serves c
	up b
	for host in a b c; do
		wait_for is_listed $host "$NEW.3:7001"
		wait_for sh -c "test \$(wc -l <'$TEMP/$host/addresses') = 1"
	done
	wait_for at b status
	at d join "$(at b token)" --addr "$NEW.4" --zone d --port 0 --archive-wait 0
	knows d a "$OLD.2:7001"
	serves d
}

# bats test_tags=long
@test "address: a host that stays up is told of another's move, and a mistake is corrected" {
	hosts b
	at b down
	run -0 at a address "b=$NEW.9"
	knows a b "$NEW.9:7001"
	at a address "b=$NEW.2"
	at b address "b=$NEW.2"
	up b
	wait_for is_listed a "$NEW.2:7001"
	wait_for test ! -e "$TEMP/a/addresses"
	at a create later --key id
	wait_for router_reaches a "$NEW.2:7001"
	wait_for at a status

	# The only replica moves, so b cannot learn it from the cluster.
	at a down
	at a address "a=$NEW.1"
	at b address "a=$NEW.1"
	up a
	serves b
	wait_for at b status
}
