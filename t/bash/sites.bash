# sites.bash: three regions on the hosts a, b and c of hosts.bash, each a whole cluster.  They talk to each other over HTTPS.
# Host d is for clients, which use plain HTTP.  It has a copy of a's cluster file, keys, and certificates of peers.
#
#	load bash/helpers
#	load bash/hosts
#	load bash/sites
#
# After own_clocks, all processes of a region share a clock, which has the name of their host.

declare -gA REGION=([a]=us-east-1 [b]=eu-west-1 [c]=ap-south-1)

site_up() { # HOST
	local address=10.77.0.${HOST_NUMBER[$1]}
	TEST_CLOCK=$1 on "$1" ddb up -d --region "${REGION[$1]}" --credentials "$TEMP/credentials" --no-throttle --wait "${WAIT_SECONDS}s" \
		--listen "$address:8000" --tls-listen "$address:8443" --tls-cert "$TEMP/cert" --tls-key "$TEMP/key" >>"$TEMP/$1.up" 2>&1 3>&-
}

# The status 3 says that the peer does not know this region yet.
add_peer() { # HOST PEER
	on "$1" ddb region add "${REGION[$2]}" "https://10.77.0.${HOST_NUMBER[$2]}:8443" --cacert "$TEMP/cert" 2>>"$TEMP/$1.up" || [ $? -eq 3 ]
}

# Sets and exports SITES, for the programs in t/sites, and the key.
sites_start() {
	local host peer
	need openssl
	expect_faults
	hosts_start a b c d
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=sites -keyout "$TEMP/key" -out "$TEMP/cert" \
		-addext subjectAltName=IP:10.77.0.1,IP:10.77.0.2,IP:10.77.0.3 2>/dev/null
	export AWS_ACCESS_KEY_ID=AKIDSITES AWS_SECRET_ACCESS_KEY=secret-of-all-sites SITES=
	printf '[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >"$TEMP/credentials"
	chmod 600 "$TEMP/credentials"
	unset AWS_ENDPOINT_URL AWS_ENDPOINT_URL_DYNAMODB https_proxy HTTPS_PROXY all_proxy ALL_PROXY
	for host in a b c; do
		site_up $host
		SITES+="${SITES:+ }${REGION[$host]}=http://10.77.0.${HOST_NUMBER[$host]}:8000"
	done
	for host in a b c; do
		for peer in a b c; do
			[ $peer = $host ] || add_peer $host $peer
		done
	done
	mkdir -p "$TEMP/d/log" "$TEMP/d/run"
	cp -RP "$TEMP"/a/{cluster,credentials,settings.d} "$TEMP/d"
}

global_table() { # TABLE OPTION-OF-CREATE...
	on a ddb create "$@"
	on a ddb replica "$1" add "${REGION[b]}"
	on a ddb replica "$1" add "${REGION[c]}"
}

# The supervisor starts the process again.
site_kill() { # HOST PROGRAM [NODE]
	local pid
	DDB_HOME=$TEMP/$1 wait_for pid_of "${@:2}"
	pid=$(DDB_HOME=$TEMP/$1 pid_of "${@:2}")
	kill -9 "$pid"
}

site_dies() { # HOST
	local supervisor pid pids
	supervisor=$(cat "$TEMP/$1/ddb.pid" 2>/dev/null) && grep -qsF ddb "/proc/${supervisor:-0}/comm" || return 0
	kill -STOP "$supervisor"
	mapfile -t pids < <(pgrep -P "$supervisor")
	kill -9 "${pids[@]}" "$supervisor"
	for pid in "${pids[@]}" "$supervisor"; do
		wait_for is_dead "$pid"
	done
}

# Start a program of t/sites on host d.  Its output is in $TEMP/client.
client_start() { # PROGRAM ARGUMENT...
	rm -f "$TEMP/client"
	nsenter -n -t "$(<"$TEMP/pids/d")" node "$DDB_ROOT/t/sites/$1" "${@:2}" >"$TEMP/client" 2>&1 3>&- &
	echo $! >"$TEMP/pids/d.client"
	wait_for test -s "$TEMP/client"
}

# It finishes what it has to do.  Fails if the program does.
client_stop() {
	local pid
	pid=$(<"$TEMP/pids/d.client")
	kill "$pid"
	wait "$pid"
	rm "$TEMP/pids/d.client"
}

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "${TEMP:-/nowhere}"/{?.up,?/log/*,client} 2>/dev/null || true
	for host in a b c; do
		[ -z "${TEMP:-}" ] || site_dies $host
	done
	hosts_stop
	temp_remove
}
