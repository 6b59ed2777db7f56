# ddb init, join and token.  The hosts are loopback addresses of this machine; 8001-cluster-page.bats has real ones.
load bash/helpers
load bash/homes

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4 [e]=5 [old]=3)

setup() {
	temp_dir
	choose_net
	unset DDB_TOKEN DDB_SECRET
}

teardown() {
	local pid
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/*/log/{ddb,hostd,autoadmin}.log "$TEMP"/*.out || true
	for pid in ${PIDS:-}; do
		kill "$pid" 2>/dev/null || true
	done
	homes_down
	temp_remove
}

# The same in the foreground, as in a container.
contain() { # HOST init|join
	DDB_HOME=$TEMP/$1 ddb "$2" --foreground --addr "$NET.${NUMBER[$1]}" --zone "$1" --port 0 --via "$NET.1,$NET.2,$NET.3" \
		>"$TEMP/$1.out" 2>&1 3>&- &
	PIDS="${PIDS:-} $!"
}

tokens() { # HOST
	at "$1" token list --json | jq -r '"\(.state) \(.used)"' | sort | paste -sd,
}

lines() { # HOST KEYWORD
	awk -v k="$2" '$1 == k { print $2 }' "$TEMP/$1/cluster" | sed "s/tls:$NET.//" | xargs
}

has_lines() { # HOST KEYWORD WORDS
	[ "$(lines "$1" "$2")" = "$3" ]
}

is_whole() { # HOST
	at "$1" status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && at "$1" status
}

@test "init, join: wrong options and tokens are refused before anything is made" {
	run -2 at a init --zone a
	assert_output --partial '--addr is missing'
	run -2 at a init --addr "$NET.1"
	assert_output --partial '--zone is missing'
	for addr in 0.0.0.0 'a b' 10.0.0 "$NET.1:65535" "$NET.1:0" http://a; do
		run -2 at a init --addr "$addr" --zone a
		assert_output --partial 'an address is HOST or HOST:PORT'
	done
	run -2 at a init --addr "$NET.1" --zone "$(printf 'z%.0s' {1..56})"
	assert_output --partial 'zone and --name must have 1 to 55'
	run -2 at a init --addr 192.0.2.77 --zone a
	assert_output --partial '192.0.2.77: this machine has no such address'
	run -2 enrol a init --new-cluster
	run -2 enrol a init --via "$NET.2"
	assert_output --partial '--via needs a shared secret'
	DDB_SECRET=short run -2 enrol a init
	assert_output --partial 'openssl rand -hex 32'
	DDB_SECRET=$(printf '%064d' 7) run -2 enrol b join
	assert_output --partial 'add --via'
	run -2 enrol b join
	assert_output --partial 'a token is missing'
	run -2 enrol b join TOKEN
	assert_output --partial 'this is not a token'
	run -2 enrol b join ddb1-00ff
	assert_output --partial 'cut off or mistyped'
	run -2 enrol b join --token-file "$TEMP/none"
	assert_output --partial 'No such file'
	assert_no_output search_with find "$TEMP" -name cluster
}

# bats test_tags=long
@test "join: each refusal says why, a failed join costs no use, and the home needs no option afterwards" {
	local token revoked expired
	token=$(enrol a init --uses 1 --account 123456789012)
	revoked=$(at a token)
	expired=$(at a token --ttl 1ms)
	at a token revoke "$revoked"
	run -1 at a token revoke 0123456789ab

	run -5 enrol b join "$revoked"
	assert_output --partial 'is revoked; `ddb token`'
	DDB_TOKEN=$expired run -5 enrol b join
	assert_output --partial 'is expired'
	run -2 enrol b join "${token%????}"
	assert_output --partial 'cut off'
	DDB_SECRET=$(printf '%064d' 7) run -5 enrol b join --via "$NET.1"
	assert_output --partial 'does not know this token'
	run -4 enrol b join "$token" --via "$NET.5" --wait 100ms
	assert_output --partial "no host of the cluster can be reached: $NET.5:7000: Connection refused"
	run -1 enrol b join "$token" --name a
	assert_output --partial 'the name a belongs to the host at'
	run -1 enrol b join "$token" --addr "$NET.1:7100"
	assert_output --partial "$NET.1 is the address of host a"
	run -2 enrol b join "$token" --addr "$NET.1" --zone a
	assert_output --partial 'port 7000: Address already in use'
	assert_equal "$(tokens a)" 'expired 0,revoked 0,valid 0'

	# The host is admitted, but cannot store what it gets.
	mkdir "$TEMP/b/access.key"
	run -9 enrol b join "$token"
	assert_output --partial 'repeat the command'
	rmdir "$TEMP/b/access.key"
	run -1 enrol b join "$token" --zone c
	assert_output --partial 'has begun to join as host b in zone b'
	printf '\357\273\277%s\r\n%s\r\n' "${token:0:40}" "${token:40}" | enrol b join -
	assert_equal "$(tokens b)" 'expired 0,revoked 0,used up 1'
	run -5 enrol c join "$token"
	assert_output --partial 'is used up'
	assert_equal "$(ls "$TEMP/c/tls")" host.pem

	for file in credentials access.key tls/ca.pem tls/ca-key.pem; do
		cmp "$TEMP/a/$file" "$TEMP/b/$file"
		assert_equal "$(stat -c %a "$TEMP/b/$file")" 600
	done
	assert_equal "$(lines b account) $(lines b host) $(lines b autoadmin)" '123456789012 a b 1:7003 2:7003'
	refute any_file_has -F "${token:37:32}" "$TEMP"/{a,b} /proc/"$(<"$TEMP/b/ddb.pid")"/cmdline
	run -2 at b node add x --zone x
	assert_output --partial 'add a host with `ddb join`'

	# An edit of the lines that follow from the hosts is undone, and other lines stay.
	sed -i '/^router/d; $a archive s3://bucket endpoint http://127.0.0.1:1' "$TEMP/b/cluster"
	wait_for has_lines b router '1:7004 2:7004'
	assert_equal "$(lines b archive)" s3://bucket
	sed -i '/^archive/d' "$TEMP/b/cluster"
	rm "$TEMP/b/hosts"
	wait_for test -s "$TEMP/b/hosts"

	at b down
	run -2 at b up --new-cluster
	assert_output --partial '--new-cluster does not apply'
	run -2 enrol b join --zone c
	assert_output --partial 'already belongs to host b in zone b'
	enrol b join "$expired"
	at b tables
}

# Send bytes to the port of host a with a key that it does not know, and print its answer.
as_stranger() { # FORMAT
	[ -f "$TEMP/stranger.pem" ] ||
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=x -keyout "$TEMP/stranger.key" -out "$TEMP/stranger.pem" 2>/dev/null
	# shellcheck disable=SC2059
	printf "$1" | { openssl s_client -quiet -connect "$NET.1:7000" -cert "$TEMP/stranger.pem" -key "$TEMP/stranger.key" 2>/dev/null || true; }
}

@test "join: the next table uses the new host, even if the first report of its node is late" {
	local token
	token=$(enrol a init)
	at a node balance off
	DDB_FAULT=node.status:delay=1s:1 enrol b join "$token" --zone a
	at a create music --key id
	grep 'fault node.status' "$TEMP/b/log/node-a2.log"
	wait_for eval 'at a node --json | jq -se "any(.name == \"a2\" and .replicas > 0)"'
}

@test "hostd: a peer without a token learns nothing, and a first host alone is healthy" {
	enrol a init
	at a status
	# A message of a later version; one that is too long; the question for the list of hosts.
	assert_regex "$(as_stranger '\0\0\0\0\377\12' | tr -cd '[:print:]')" 'does not understand the request; use its version of ddb$'
	assert_no_output eval "as_stranger '\377\377\377\177\5\12' | od -An"
	assert_equal "$(as_stranger '\0\0\0\0\7\12' | wc -c)" $((6 + 8 + 1))
	# Connections that send nothing give way, also to one from their own address.
	for _ in {1..12}; do
		exec {silent}<>"/dev/tcp/$NET.1/7000"
	done
	assert_equal "$(as_stranger '\0\0\0\0\7\12' | wc -c)" $((6 + 8 + 1))
	exec {silent}>&-
	run curl -sS "http://$NET.1:7000/"
	assert_failure
	enrol b join "$(at a token)" --no-wait
	at a metrics >"$TEMP/metrics" || true # b may still be starting
	assert_file_contains "$TEMP/metrics" '^ddb_hostd_joins_total{instance="hostd",result="refused"} [1-9]'
	assert_file_contains "$TEMP/metrics" '^ddb_hostd_joins_total{instance="hostd",result="admitted"} [1-9]'
	assert_file_contains "$TEMP/metrics" "^$(grep -o 'ddb_hostd_[a-z_]*' "$DDB_ROOT/contrib/prometheus/ddb.rules.yml"){"
}

# bats test_tags=long
@test "join, token: another cluster is told apart" {
	local token
	token=$(enrol a init)
	enrol d init
	run -5 enrol b join "$token" --via "$NET.4"
	assert_output --partial 'the token is for a different cluster'
	at d down
	run -2 enrol d join "$token"
	assert_output --partial 'is the home of another cluster'
	# An address that leads astray does not keep the host from asking the next.
	run -0 --separate-stderr enrol d init
	assert_output --partial 'This is host d'
	refute_output --partial ddb1-
	enrol b join "$token" --via "$NET.4,$NET.1"

	mkdir "$TEMP/e"
	grep -v '^host' "$TEMP/a/cluster" >"$TEMP/e/cluster"
	run -2 at e token
	assert_output --partial 'was not made by `ddb init`'
	run -2 enrol e join "$token"
}

# bats test_tags=long
@test "join: two at once; a host that was down learns of new and removed ones; an old disk is refused" {
	local token
	token=$(enrol a init --uses 0)
	at a node balance off # else e may get replicas, and it is down together with c
	at a create early --key id
	at a put early '{"id": "1"}'
	enrol b join "$token" &
	enrol c join "$token"
	wait $!
	enrol e join "$token" --zone b
	wait_for is_whole e
	assert_equal "$(lines e host | tr ' ' '\n' | sort | xargs)" 'a b b2 c'
	at e down

	at c down
	mv "$TEMP/c" "$TEMP/old"
	enrol c join "$token" --no-wait
	at c down
	run -7 at old up --port 0
	assert_output --partial 'another has joined in its place'
	at c up -d --port 0

	enrol d join "$token" --zone a --no-wait
	at b node drain a
	expect_death '(hostd|supervisor) exit 7'
	at b node remove a
	wait_for test ! -s "$TEMP/a/ddb.pid"
	run -7 enrol a init
	wait_for test -s "$TEMP/d/log/autoadmin.log"

	at e up -d --port 0
	wait_for cmp "$TEMP/e/cluster" "$TEMP/d/cluster"
	wait_for is_whole e
	at e get early 1 --consistent
}

# bats test_tags=long
@test "init, join: containers with a shared secret start in any order, and the first makes no second cluster" {
	local cluster host
	export DDB_SECRET=0f3c9a51e2a7d3f1b6045e0c4d1b8a0f
	contain b join
	run -4 enrol a init --via "$NET.2,$NET.3" --wait 1s
	assert_output --partial 'a new cluster starts only when `ddb join` waits on all other hosts'
	contain a init
	contain c join
	wait_for is_whole c
	cluster=$(lines a cluster)
	at a create notes --key id
	at a put notes '{"id": "1"}'

	for host in a b c; do
		at "$host" down
	done
	rm -r "$TEMP/a"
	contain a init
	contain b join
	contain c join
	wait_for is_whole a
	assert_equal "$(lines a cluster) $(tokens a)" "$cluster valid 3"
	at a get notes 1 --consistent
	refute any_file_has -F "$DDB_SECRET" "$TEMP" /proc/"$(<"$TEMP/a/ddb.pid")"/environ
}

# bats test_tags=long
@test "join: a table that is asked for just after the first host has died is created, and its client is told so" {
	local token
	token=$(enrol a init)
	enrol b join "$token"
	enrol c join "$token"
	wait_for is_whole b
	# shellcheck disable=SC2046
	kill -9 $(<"$TEMP/a/ddb.pid") $(pgrep -P "$(<"$TEMP/a/ddb.pid")")
	at b create more --key id
	at c put more '{"id": "1"}'
}

# In a network without DNS, and with $TEMP/names as its /etc/hosts.
named() { # ARG...
	DDB_HOME=$TEMP/a nsenter -n -m -t "$ISLAND" ddb "$@" 3>&-
}

# bats test_tags=long
@test "up: daemons wait for their host's name, but not for ever; status misses ddb-hostd" {
	unshare -nm true || skip 'namespaces are for root'
	echo '127.0.0.2 late' >"$TEMP/names"
	unshare -nm sh -ec 'ip link set lo up; mount --bind "$0/names" /etc/hosts; : >"$0/island"; exec sleep infinity' "$TEMP" 3>&- &
	ISLAND=$! PIDS=$!
	wait_for test -f "$TEMP/island"
	named init --addr late --zone a --port 0
	named down

	: >"$TEMP/names"
	named up -d --port 0 &
	for log in hostd node-a; do
		wait_for grep 'tls:late:.*; trying again for 10 s' "$TEMP/a/log/$log.log"
	done
	echo '127.0.0.2 late' >"$TEMP/names"
	wait $!
	hostd=$(pgrep -P "$(<"$TEMP/a/ddb.pid")" -x ddb-hostd)
	kill -STOP "$hostd"
	run named status
	kill -CONT "$hostd"
	assert_failure 1
	assert_line --index 0 --partial 'problem: ddb-hostd of this host does not answer'
	named down

	: >"$TEMP/names"
	expect_death '.* exit 2'
	run -2 named up -d --port 0
	assert_output --regexp 'tls:late:700.: cannot listen: .*; check DNS or /etc/hosts'
}

# bats test_tags=long
@test "join: a removed host that runs from an old copy of its disk gets no host with an earlier token" {
	local token later
	enrol b join "$(enrol a init)"
	token=$(at a token) # names a, then b
	at a down
	cp -a "$TEMP/a" "$TEMP/old"
	at a up -d --port 0
	enrol c join "$token"
	at a down
	wait_for at b node remove --lost a
	later=$(at b token)

	# The copy has the only replica of its catalogue, and must not learn of its removal.
	at b down
	at old up -d --port 0
	kill -STOP "$(pgrep -P "$(pgrep -P "$(<"$TEMP/old/ddb.pid")" -x ddb-hostd)" | head -1)"
	at b up -d --port 0
	run -5 enrol d join "$token" --zone a --name d --no-wait
	assert_output --partial 'is revoked, because a host was removed'
	assert_equal "$(tokens old)" 'valid 1,valid 1'
	assert_equal "$(ls "$TEMP/d/tls")" host.pem
	enrol d join "$later" --zone a --no-wait
}

end_of() { # HOST
	openssl x509 -noout -enddate -in "$TEMP/$1/tls/host.pem"
}

# bats test_tags=long
@test "join: hosts whose clocks are an hour behind and ahead join, and renew their certificates" {
	local token before
	own_clocks
	clock_set b -1h
	clock_set c +1h
	token=$(TEST_CLOCK=a enrol a init --ttl 10m)
	TEST_CLOCK=b enrol b join "$token"
	TEST_CLOCK=c enrol c join "$token"
	TEST_CLOCK=a at a create notes --key id
	wait_for eval 'at a status 2>&1 | grep "the clock of node-. agrees with no majority"'

	for host in b c; do
		before=$(end_of $host)
		at $host down
		clock_set all +6000h # 250 days
		TEST_CLOCK=$host at $host up -d --port 0
		assert_not_equal "$(end_of $host)" "$before"
		TEST_CLOCK=$host at $host put notes '{"id": "'$host'"}'
	done
	TEST_CLOCK=a at a get notes c --consistent
}
