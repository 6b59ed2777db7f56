#!/usr/bin/env bats
# ddb up --regions: several regions in one home, and the option --region of the other commands.
# prepare: t/tools/earlier --all 8781f6b
load bash/helpers
load bash/versions

A=us-east-1 B=eu-west-1 C=ap-south-1

setup() {
	temp_dir
	unset "${!AWS_@}"
	export HOME=$TEMP DDB_HOME=$TEMP/home
}

up() {
	ddb up -d --port 0 --replicas 1 "$@" 3>&-
}

supervisor_of() { # REGION
	ddb status --json --region "$1" | jq -e .supervisor
}

port_of() { # REGION
	cat "$(region_home "$1")/port"
}

no_daemon_is_left() {
	! pgrep -f -- "--home $DDB_HOME(/regions/[^ ]*)? --ready-fd"
}

all_peers_answer() { # REGION COUNT
	ddb --region "$1" region list --json | jq -se --argjson n "$2" 'length == $n and all(.[]; .reachable)'
}

@test "regions: each is a cluster with its own tables, and all are behind the first one's port" {
	run -0 up --regions $A,$B
	assert_line --index 0 --regexp "^DynamoDB at http://127.0.0.1:$(port_of $A), regions $A, $B, 1 replica, ready"
	ddb create here --key id
	ddb --region $B create there --key id
	assert_equal "$(ddb tables) $(ddb tables --region $A) $(ddb tables --region $B)" 'here here there'
	assert_equal "$(ddb --endpoint "http://127.0.0.1:$(port_of $A)" --region $B tables)" there
	for region in $A $B; do
		ddb --region "$region" status --json |
			jq -e --arg r "$region" --argjson level "$NEWEST_LEVEL" \
				'.cluster.region == $r and .cluster.level == $level and any(.processes[]; .name == "relay" and .up)'
		all_peers_answer "$region" 1
	done
	run -0 ddb status
	assert_line --regexp "^$B +up +http://127.0.0.1:$(port_of $B) +$DDB_HOME/regions/$B\$"
	run -0 ddb upgrade check
	assert_line --regexp "^relay .* $NEWEST_LEVEL\$"
	run -0 ddb metrics
	assert_line 'ddb_up{instance="relay"} 1'
	ddb --region $B backup there
	assert_equal "$(ddb --region $B backup --list | grep -c there) $(ddb backup --list | grep -c there)" '1 0'
	printf '#!/bin/sh\necho "$DDB_HOME"\n' >"$TEMP/ddb-external"
	chmod +x "$TEMP/ddb-external"
	assert_equal "$(PATH=$TEMP:$PATH ddb --region $B external)" "$DDB_HOME/regions/$B"
	run -2 ddb status --region nowhere
	assert_output --partial 'has no region nowhere'
	ddb down
	no_daemon_is_left
}

# bats test_tags=long
@test "regions: any one can be stopped or killed alone, and comes back with its port and its options" {
	local ports
	up --regions $A,$B --any-key
	ports="$(port_of $A) $(port_of $B)"
	ddb --region $B create there --key id
	eval "$(ddb env)"
	ddb down --region $A
	assert_equal "$(ddb --region $B tables)" there
	run -4 ddb status
	assert_output --partial "region $B runs"
	ddb up --region $A 3>&-
	kill -9 "$(supervisor_of $B)"
	wait_for test ! -e "$DDB_HOME/regions/$B/port"
	ddb status --json | jq -e '.regions[0].state == "down"'
	run -0 ddb up 3>&-
	assert_output --partial "Region $B is ready"
	assert_equal "$(port_of $A) $(port_of $B)" "$ports"
	assert_equal "$(AWS_ACCESS_KEY_ID=any AWS_REGION=$B ddb tables)" there
	AWS_ACCESS_KEY_ID=any AWS_REGION=elsewhere assert_no_output ddb tables
	run -6 ddb up --port 0
	run -0 sh -c "$(ddb env --region $B)"'
		echo "$AWS_REGION $AWS_ENDPOINT_URL" && ddb tables && ddb status --json --region us-east-1 | jq -r .home'
	assert_output "$B http://127.0.0.1:$(port_of $B)"$'\nthere\n'"$DDB_HOME"
}

# bats test_tags=long
@test "regions: a later start has them all, after kill -9 too, and --regions adds one" {
	local port
	up --regions $A,$B --region-delay 20ms
	port=$(port_of $B)
	kill -9 "$(<"$DDB_HOME/ddb.pid")"
	wait_for no_daemon_is_left
	up
	assert_equal "$(port_of $B)" "$port"
	all_peers_answer $B 1
	assert_equal "$(ddb region list --json | jq .delay_ms)" 20
	ddb down
	run -2 up --regions $B,$A
	assert_output --partial "--regions must begin with $A"
	up --regions $A,$C --region-delay 0
	all_peers_answer $C 2
	assert_equal "$(ddb region list --json | jq .delay_ms | xargs)" '0 0'
	ddb down
	run -0 up --region $B
	assert_line --index 0 --partial ":$port, region $B,"
	run -4 ddb tables
}

@test "regions: a start waits for a router of the last run that still has a region's port" {
	local port starting
	up --regions $A,$B
	port=$(port_of $B)
	ddb down
	coproc flock -s "$(region_home $B)/run" python3 -c "import socket, sys
s = socket.create_server(('127.0.0.1', $port)); print(flush=True); sys.stdin.readline()" 3>&-
	read -r -u "${COPROC[0]}"
	up &
	starting=$!
	wait_for test -s "$DDB_HOME/ddb.pid"
	echo >&"${COPROC[1]}"
	wait $starting
	assert_equal "$(port_of $B)" "$port"
}

@test "regions: in the foreground a signal stops all, and an ephemeral home is removed" {
	local pid home
	TMPDIR=$TEMP ddb up --ephemeral --port 0 --replicas 1 --regions $A,$B >"$TEMP/out" 3>&- &
	pid=$!
	wait_for grep -q 'stop it' "$TEMP/out"
	home=$(awk '$1 == "home" { print $2 }' "$TEMP/out")
	DDB_HOME=$home
	all_peers_answer $B 1
	kill "$pid"
	wait "$pid"
	no_daemon_is_left
	assert_not_exists "$home"
}

@test "regions: a home that has served alone at level 1 gets a second one, and keeps its tables" {
	old_cluster_file a
	up
	ddb create here --key id
	ddb --region $B tables # ignored without peers, as before
	ddb down
	up --regions $A,$B
	assert_equal "$(ddb tables)" here
	all_peers_answer $A 1
	assert_equal "$(ddb status --json | jq .cluster.level) $(ddb status --json --region $B | jq .cluster.level)" '5 5'
}

@test "regions: all take the keys of --credentials, and only the first has the port for HTTPS" {
	local tls
	tls=127.0.0.1:$(held_port)
	cd "$TEMP"
	(umask 077 && printf '[default]\naws_access_key_id = mine\naws_secret_access_key = secret\n' >keys)
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
		-keyout key.pem -out cert.pem 2>/dev/null
	up --regions $A,$B --credentials keys --tls-listen "$tls" --tls-cert cert.pem --tls-key key.pem
	ddb --region $B create there --key id
	ddb down --region $A
	ddb up --region $A 3>&-
	run -0 env AWS_CA_BUNDLE=cert.pem AWS_ACCESS_KEY_ID=mine AWS_SECRET_ACCESS_KEY=secret ddb tables --endpoint "https://$tls" --region $B
	assert_output there
}

@test "regions: mistakes are refused before anything is made" {
	run -2 up --regions $A,$A
	assert_output --partial "names $A twice"
	run -2 up --regions $A,,$B
	run -2 up --regions $A,../x
	run -2 up --regions $A,$B --region $A
	run -2 up --region-delay 1s
	run -2 up --tls-listen "127.0.0.1:$(held_port)"
	assert_output --partial 'needs tls-cert and tls-key'
	assert_not_exists "$DDB_HOME"
}

@test "regions: if one cannot start, none stays" {
	up --regions $A,$B
	ddb down
	rm -r "$DDB_HOME/regions/$B/node-a"
	run -4 up
	assert_output --partial "region $B has not started"
	wait_for no_daemon_is_left
}

# bats test_tags=long
@test "regions: a home of an earlier version is told to finish its upgrade, and is unchanged until then" {
	need_release 8781f6b
	cp -r "$OLD" "$TEMP/old"
	"$TEMP/old/ddb" up -d --port 0 --replicas 1 3>&-
	ddb down
	run -1 up --regions $A,$B
	assert_output --partial 'run `ddb upgrade finish'
	assert_not_exists "$DDB_HOME/regions"
	assert_equal "$(head -n 1 "$DDB_HOME/cluster")" 'format 1'
	up
	run -1 ddb region add $B https://127.0.0.1:"$(held_port)"
	assert_output --partial 'run `ddb upgrade finish'
	ddb upgrade finish
	ddb down
	up --regions $A,$B
	all_peers_answer $A 1
}

# bats test_tags=long
@test "up: a relay reports to ddb-gac only where that runs" {
	up --regions $A,$B --any-key
	pgrep -f -- "ddb-relay --home $DDB_HOME .*--no-throttle"
	ddb down
	up
	pgrep -f -- "ddb-relay --home $DDB_HOME "
	run -1 pgrep -f -- "ddb-relay --home $DDB_HOME .*--no-throttle"
}
