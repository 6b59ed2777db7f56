# hosts.bash: some hosts for a test, network namespaces with an address each, held by a process each.
#
#	load bash/helpers
#	load bash/hosts
#
# hosts_start [HOST...] makes the hosts a, b, c and d, or those named, at 10.77.0.1 and so on; none reaches anything else.
# on HOST COMMAND... runs a command there, with $TEMP/HOST as its home.  run_on HOST PROGRAM OPTION... starts a daemon there and waits until it is ready.

declare -gA HOST_NUMBER=([a]=1 [b]=2 [c]=3 [d]=4 [e]=5 [f]=6 [g]=7 [h]=8 [i]=9 [j]=10)

# Needs root; skips the test elsewhere.
hosts_start() {
	local host pid
	[ $# -gt 0 ] || set -- a b c d
	unshare -n true 2>/dev/null || skip 'network namespaces are for root'
	temp_dir
	mkdir -p "$TEMP/pids"
	# Their links meet at a bridge in a namespace of its own.
	unshare -n sleep infinity 3>&- &
	echo $! >"$TEMP/pids/switch"
	wait_for own_network switch
	nsenter -n -t "$(<"$TEMP/pids/switch")" sh -ec 'ip link add switch type bridge; ip link set switch up'
	for host; do
		unshare -n sleep infinity 3>&- &
		pid=$!
		echo "$pid" >"$TEMP/pids/$host"
		wait_for own_network "$host"
		nsenter -n -t "$(<"$TEMP/pids/switch")" sh -ec "ip link add to-$host type veth peer name eth0 netns $pid
			ip link set to-$host master switch up"
		on "$host" sh -ec "ip link set lo up; ip addr add 10.77.0.${HOST_NUMBER[$host]}/24 dev eth0; ip link set eth0 up"
	done
}

# Until then the process has not left this one's network yet.
own_network() { # HOST
	[ "$(readlink "/proc/$(<"$TEMP/pids/$1")/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

on() { # HOST COMMAND...
	DDB_HOME=$TEMP/$1 nsenter -n -t "$(<"$TEMP/pids/$1")" "${@:2}"
}

# Its pid is in $TEMP/pids/HOST.PROGRAM, its log in $TEMP/HOST/log/PROGRAM.
run_on() { # HOST PROGRAM OPTION...
	local host=$1 program=$2 ready=$TEMP/ready.$1.$2
	mkfifo "$ready"
	# The pipe is open here before the daemon starts: a pipe that nobody has open forgets the daemon's newline.
	{
		DDB_HOME=$TEMP/$host nsenter -n -t "$(<"$TEMP/pids/$host")" "$program" --ready-fd 7 "${@:3}" 2>>"$TEMP/$host/log/$program" 3>&- &
		echo $! >"$TEMP/pids/$host.$program"
		read -r -t "$WAIT_SECONDS" -u 7 _ || return 1
	} 7<>"$ready"
	rm "$ready"
}

end() { # FILE
	local pid
	pid=$(<"$1")
	kill -9 "$pid" 2>/dev/null || true
	wait "$pid" 2>/dev/null || true
}

# As when somebody pulls the plug.
host_dies() { # HOST
	local f
	for f in "$TEMP/pids/$1".*; do
		end "$f"
		rm "$f"
	done
}

# What the hosts send to each other vanishes, without an error: it goes to a hardware address that nobody has.
hosts_cut() { # HOST OTHER...
	local other
	for other in "${@:2}"; do
		on "$1" ip neigh replace "10.77.0.${HOST_NUMBER[$other]}" lladdr 02:00:00:00:00:01 dev eth0 nud permanent
		on "$other" ip neigh replace "10.77.0.${HOST_NUMBER[$1]}" lladdr 02:00:00:00:00:01 dev eth0 nud permanent
	done
}

hosts_mend() { # HOST OTHER...
	local other
	for other in "${@:2}"; do
		on "$1" ip neigh flush to "10.77.0.${HOST_NUMBER[$other]}" nud permanent
		on "$other" ip neigh flush to "10.77.0.${HOST_NUMBER[$1]}" nud permanent
	done
}

hosts_stop() {
	local f
	for f in "${TEMP:-/nowhere}"/pids/*; do
		[ ! -f "$f" ] || end "$f"
	done
}
