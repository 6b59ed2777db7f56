# peers.bash: for tests of the transport between regions, after regions_start.  They edit cluster files as an operator might, and start
# further routers and relays.  extras_stop belongs in teardown.

EXTRAS=()

# extra_start COMMAND...: in the background, until extras_stop.  Sets EXTRA_PID.
extra_start() {
	"$@" 3>&- >>"$DDB_HOME/log/extra.log" 2>&1 &
	EXTRA_PID=$!
	EXTRAS+=("$EXTRA_PID")
}

extras_stop() {
	[ ${#EXTRAS[@]} -eq 0 ] || kill -KILL "${EXTRAS[@]}" 2>/dev/null || :
}

# router_start REGION [OPTION...]: another router of that region.  Sets ROUTER_URL and EXTRA_PID.
router_start() {
	local port
	port=$(held_port)
	extra_start ddb-router --listen "127.0.0.1:$port" --port-file "$TEMP/extra-port" "${@:2}" --home "$(region_home "$1")"
	ROUTER_URL=http://127.0.0.1:$port
	wait_for curl -fs "$ROUTER_URL/ready"
}

# peer_set REGION PEER [WORD...]: replace the line for PEER in the cluster file of REGION.  Without words, remove it.
peer_set() {
	local file
	file=$(region_home "$1")/cluster
	{
		grep -v "^peer $2 " "$file"
		[ $# -eq 2 ] || echo "peer ${*:2}"
	} >"$file.edited"
	mv "$file.edited" "$file"
}

peer_urls() { # REGION PEER
	awk -v peer="$2" '$1 == "peer" && $2 == peer { print $3 }' "$(region_home "$1")/cluster"
}

# credentials_set REGION: that region alone gets the keys on standard input.
credentials_set() {
	local file
	file=$(region_home "$1")/credentials
	(umask 077 && cat >"$file.edited")
	mv "$file.edited" "$file"
}

# home_metric HOME PROGRAM NAME: its value at run/PROGRAM.sock.
home_metric() {
	"$DDB_ROOT/build/rel/t/tools/say" "$1" tool "unix:run/$2.sock" 'metrics{}' | awk -v name="$3" '$1 == name { print $2 }'
}

metric() { # REGION PROGRAM NAME
	home_metric "$(region_home "$1")" "${@:2}"
}
