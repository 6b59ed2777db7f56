# A cluster file with lines `host`: who is admitted, what running daemons follow, and the renewal of certificates.
# The test writes the files, in place of ddb-hostd.  The hosts a, b and c are 127.0.0.1, 127.0.0.2 and 127.0.0.3.
load bash/helpers

declare -gA ADDR=([a]=127.0.0.1 [b]=127.0.0.2 [c]=127.0.0.3) AT=() PID=()
HEAD=('format 7' 'cluster 000102030405060708090a0b0c0d0e0f' 'region us-east-1')

# Each host has the authority and a key.  Its first daemon issues its certificate.
setup() {
	local host
	temp_dir
	mkdir "$TEMP"/{a,b,c}
	printf '%s\n' "${HEAD[@]}" >"$TEMP/a/cluster"
	ddb cert --home "$TEMP/a" >/dev/null 2>&1
	for host in a b c; do
		[ $host = a ] || cp -r "$TEMP/a/tls" "$TEMP/$host"
		openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$TEMP/$host/tls/host.pem"
	done
}

teardown() {
	local pid
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "$TEMP"/*.log || true
	for pid in "${PID[@]}"; do
		kill -9 "$pid"
		wait "$pid" || true
	done 2>/dev/null
	cluster_stop
	temp_remove
}

host_line() { # HOST
	echo "host $1 addr ${ADDR[$1]} key $(openssl pkey -in "$TEMP/$1/tls/host.pem" -pubout -outform der | sha256sum | cut -c1-64)"
}

reserve() { # HOST.PROGRAM...
	local process
	for process; do
		AT[$process]=tls:${ADDR[${process%.*}]}:$(held_port "${ADDR[${process%.*}]}")
	done
}

write_file() { # HOSTS LINE...
	local host
	for host in $1; do
		printf '%s\n' "${HEAD[@]}" "${@:2}" >"$TEMP/$host/cluster.test"
		mv "$TEMP/$host"/cluster{.test,}
	done
}

serve() { # HOST PROGRAM OPTION...
	"ddb-$2" --home "$TEMP/$1" "${@:3}" --ready-fd 7 7>"$TEMP/$1.$2.ready" 2>>"$TEMP/$1.$2.log" 3>&- &
	PID[$1.$2]=$!
	wait_for test -s "$TEMP/$1.$2.ready"
	rm "$TEMP/$1.$2.ready"
}

stop() { # HOST.PROGRAM
	kill -9 "${PID[$1]}"
	wait "${PID[$1]}" 2>/dev/null || true
	unset "PID[$1]"
}

# Whose metrics a command on this host gets.
reaches() { # HOST COUNT
	[ "$(ddb metrics --home "$TEMP/$1" 2>/dev/null | grep -c '^ddb_net_accepted_total')" = "$2" ]
}

# Let the host's certificate end in so many days.  A newer openssl refuses an end before the start, so it signs two days ago.
redate() { # HOST DAYS
	local tls=$TEMP/$1/tls
	openssl x509 -in "$tls/host.pem" -key "$tls/host.pem" -x509toreq -copy_extensions copy | (
		own_clocks
		clock_set signer -48h
		TEST_CLOCK=signer openssl x509 -req -copy_extensions copy -CA "$tls/ca.pem" -CAkey "$tls/ca-key.pem" -set_serial 1 \
			-days $(($2 + 2)) -out "$tls/dated"
	)
	openssl pkey -in "$tls/host.pem" >>"$tls/dated"
	mv "$tls/dated" "$tls/host.pem"
}

lasts_a_year() { # HOST
	openssl x509 -in "$TEMP/$1/tls/host.pem" -noout -checkend $((364 * 86400))
}

@test "listed hosts: a host with the authority's key is admitted only while it is listed, and both sides say why not" {
	local both
	reserve a.memds b.memds
	both=("$(host_line a)" "memds ${AT[a.memds]}" "$(host_line b)" "memds ${AT[b.memds]}")
	write_file a "${both[@]:0:2}"
	write_file b "${both[@]}"
	serve a memds
	serve b memds
	wait_for grep -q "refused ddb-memds at .*: the host's key is not in the cluster file.*ddb join" "$TEMP/a.memds.log"
	wait_for grep -q "${AT[a.memds]}: cannot connect: refused: the host's key is not in" "$TEMP/b.memds.log"

	write_file a "${both[@]}"
	reaches b 2
	wait_for grep -q "${AT[a.memds]}: connected" "$TEMP/b.memds.log"

	write_file a "${both[@]:0:2}"
	refusals() { [ "$(grep -c 'cannot connect: refused' "$TEMP/b.memds.log")" -ge "$1" ]; }
	wait_for refusals 2
	assert_equal "$(grep -c 'refused ddb-memds' "$TEMP/a.memds.log")" 1
}

# bats test_tags=long
@test "listed hosts: a host that was down when its certificate expired renews it, with the same key" {
	reserve a.memds
	write_file a "$(host_line a)" "memds ${AT[a.memds]}"
	serve a memds
	stop a.memds
	redate a -1
	run -1 ddb cert --home "$TEMP/a" --list
	serve a memds
	lasts_a_year a
	reaches a 1
	grep -qxF "$(host_line a)" "$TEMP/a/cluster"
	run -2 ddb cert --home "$TEMP/a" host 127.0.0.1
	assert_output --partial 'issue and renew their own certificates'
}

@test "tcp: node add says who can read the tables" {
	cluster_start
	run -0 ddb node add d --zone zone-a --addr "tcp:127.0.0.1:$(held_port)" --no-wait
	assert_output --partial 'a tcp: address lets every user of this host read'
}

@test "tcp: a daemon that listens at such an address says who can read the tables" {
	write_file a "memds tcp:127.0.0.1:$(held_port)"
	serve a memds
	grep -q 'tcp:127.0.0.1:[0-9]*: a tcp: address lets every user of this host read' "$TEMP/a.memds.log"
}

# bats test_tags=long
@test "listed hosts: a running daemon renews a certificate that ends soon, and uses the new one" {
	local end
	reserve a.memds
	write_file a "$(host_line a)" "memds ${AT[a.memds]}"
	serve a memds
	redate a 5
	wait_for lasts_a_year a
	end=$(ddb metrics --home "$TEMP/a" | awk '/^ddb_net_certificate_end_seconds/ { print $NF }')
	assert [ "$end" -gt $((EPOCHSECONDS + 364 * 86400)) ]
}

# bats test_tags=long
@test "listed hosts: a router and a node that run go on with a memds and an autoadmin that came later" {
	local lines port
	reserve a.node {a,b}.memds {a,b}.autoadmin
	lines=("$(host_line a)" "$(host_line b)" "$(host_line c)" "node 1 a zone a addr ${AT[a.node]} incarnation 1"
		"memds ${AT[a.memds]}" "autoadmin ${AT[a.autoadmin]}")
	write_file 'a b c' "${lines[@]}"
	serve a node --node a --first-life
	serve a memds
	serve a autoadmin --lease 1s
	port=$(held_port)
	(umask 077 && printf '%s\n' '[default]' 'aws_access_key_id = key' 'aws_secret_access_key = secret' >"$TEMP/c/credentials")
	serve c router --listen "127.0.0.1:$port"
	client() { AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret ddb --endpoint "http://127.0.0.1:$port" --region us-east-1 "$@"; }
	wait_for client create early --key id
	client put early '{"id":"1"}'

	write_file 'a b c' "${lines[@]}" "memds ${AT[b.memds]}" "autoadmin ${AT[b.autoadmin]}"
	serve b memds
	serve b autoadmin --lease 1s
	# Both autoadmins, the node and the first memds stay connected to the new memds.
	clients() { [ "$(ss -Htn state established src "${AT[b.memds]#tls:}" | wc -l)" -ge 4 ]; }
	wait_for clients
	stop a.memds
	stop a.autoadmin
	wait_for client create late --key id
	wait_for client put late '{"id":"2"}'
	assert_equal "$(client get early 1 --consistent)" '{"id":"1"}'
}
