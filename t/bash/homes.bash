# homes.bash: several hosts on the loopback addresses of this machine.  The home of HOST is $TEMP/HOST.
#
#	load bash/helpers
#	load bash/homes
#
# After choose_net, enrol gives HOST the address $NET.${NUMBER[HOST]}.  A file with more hosts declares its own NUMBER.

declare -gA NUMBER=([a]=1 [b]=2 [c]=3)

choose_net() {
	NET=127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1))
}

at() { # HOST ARG...
	DDB_HOME=$TEMP/$1 ddb "${@:2}" 3>&-
}

# In the zone of the host's name, unless an option says otherwise.
enrol() { # HOST init|join ARG...
	at "$1" "$2" --addr "$NET.${NUMBER[$1]}" --zone "$1" --port 0 "${@:3}"
}

# For a teardown: stops the hosts that run.
homes_down() {
	local host
	for host in "${!NUMBER[@]}"; do
		[ ! -s "$TEMP/$host/ddb.pid" ] || at "$host" down >/dev/null 2>&1 || true
	done
}

# Three hosts a, b and c, each with these options, such as --nodes 2.  The token that admits more is in $TOKEN.
enrol_three() { # ARG...
	TOKEN=$(enrol a init "$@")
	enrol b join "$TOKEN" "$@"
	enrol c join "$TOKEN" "$@"
}

# The cluster has exactly these nodes, all up and active, and HOST has finished changing its own.
has_nodes() { # HOST NAMES
	[ "$(at "$1" node list --json | jq -rs 'map(if .up and .wanted == "active" then .name else "?" end) | sort | join(" ")')" = "$2" ] &&
		[ ! -e "$TEMP/$1/resizing" ]
}
