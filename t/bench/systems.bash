# systems.bash: starts and stops the systems that t/bench/run measures.
#
#   ddb, ddb-million   three replicas          dynalite-memory, dynalite-disk   one process of Node.js
#   ddb-one            one replica             dynoxide-memory, dynoxide-disk   one process around SQLite
#   ddb-memory         --in-memory             etcd                             three nodes
#   model              t/bench/model.c         mongodb                          a replica set of three
#
# ddb@VERSION, ddb-one@VERSION and so on run the programs of another version.
# A system keeps its data in $data/NAME, and its log in $dir/NAME.log.
# shellcheck shell=bash disable=SC2016,SC2154  # what stands in single quotes is jq

# The key that peers are asked with; a home of ddb makes one of its own.
export AWS_ACCESS_KEY_ID=BENCH AWS_SECRET_ACCESS_KEY=bench AWS_REGION=us-east-1
unset AWS_SESSION_TOKEN AWS_PROFILE AWS_ENDPOINT_URL AWS_ENDPOINT_URL_DYNAMODB DDB_HOME

data=$dir/data modules=$dir/npm/node_modules
declare -A pids=() ports=() ddb_of=()
declare -A programs=() # the directory of each other version
running=()     # the systems that have started, in order
ddb_options=() # more options of `ddb up`

held_port() {
	build/rel/t/tools/ports $$ 127.0.0.1
}

install_peers() {
	cmp -s t/bench/package-lock.json "$dir/npm/installed" && return 0
	command -v node >/dev/null && command -v npm >/dev/null || return 1
	mkdir -p "$dir/npm"
	cp t/bench/package.json t/bench/package-lock.json t/bench/.npmrc "$dir/npm/"
	(cd "$dir/npm" && npm ci --ignore-scripts >install.log 2>&1) || return 1
	cp t/bench/package-lock.json "$dir/npm/installed"
}

# conda-forge's 8.0.23 and 8.3.7 are debug builds, which mongoload refuses.
find_mongod() {
	mongod=$(command -v mongod) && return 0
	mongod=$(t/tools/packages mongodb mongodb=7.0) || { echo "no mongod is on PATH; ${mongod% (*}" && return 1; }
	mongod+=/bin/mongod
}

# Finds the programs of a system, and a port for it.  If this or the start fails, the last line of the log says why.
prepare() { # SYSTEM
	case ${1%@*} in
	ddb | ddb-one | ddb-memory | ddb-million | model) ;;
	dynalite-memory | dynalite-disk) install_peers || ! echo 'npm cannot install it' ;;
	dynoxide-memory | dynoxide-disk) install_peers && [ -x "$modules/@dynoxide/linux-x64/dynoxide" ] || ! echo 'npm cannot install it' ;;
	etcd) command -v etcd >/dev/null || ! echo 'no etcd is on PATH' ;;
	mongodb) find_mongod ;;
	*) ! echo 'there is no such system' ;;
	esac >"$dir/$1.log" || return 1
	mkdir -p "$data"
	[[ $1 == ddb* ]] || mkdir -p "$data/$1"
	ports[$1]=$(held_port) ddb_of[$1]=bin/ddb
	[[ $1 != *@* ]] || ddb_of[$1]=${programs[${1#*@}]}/ddb
}

# Does not wait until the system is ready.
# ddb runs without -d: the kernel deals the cores out to sessions first (sched(7), autogroups), and a system in a session
# of its own would be woken before the load generator at every request.
launch() { # SYSTEM
	local home=$data/$1 command
	case ${1%@*} in
	ddb-memory) command=("${ddb_of[$1]}" up --in-memory "${ddb_options[@]}") ;;
	ddb*) command=("${ddb_of[$1]}" up --home "$home" "${ddb_options[@]}") ;;&
	ddb-one) command+=(--replicas 1) ;;
	model) command=(build/rel/t/bench/model --dir "$home") ;;
	dynalite-*) command=(node "$modules/dynalite/cli.js" --host 127.0.0.1 --createTableMs 0) ;;&
	dynalite-disk) command+=(--path "$home") ;;
	dynoxide-*) command=("$modules/@dynoxide/linux-x64/dynoxide" --host 127.0.0.1) ;;&
	dynoxide-disk) command+=(--db-path "$home/db") ;;
	esac
	"${command[@]}" --port "${ports[$1]}" >>"$dir/$1.log" 2>&1 &
	pids[$1]=$!
}

home_of() { # SYSTEM
	if [ "${1%@*}" = ddb-memory ]; then
		sed -n 's/^  home  *\(.*\) (removed at the end)$/\1/p' "$dir/$1.log"
	else
		echo "$data/$1"
	fi
}

start_etcd() {
	local i list='' peer=() client=()
	for i in 0 1 2; do
		peer[i]=$(held_port) client[i]=$(held_port)
		list+=${list:+,}n$i=http://127.0.0.1:${peer[i]}
	done
	for i in 0 1 2; do
		etcd --name "n$i" --data-dir "$data/etcd/$i" --initial-cluster "$list" --log-level warn --logger zap \
			--initial-advertise-peer-urls "http://127.0.0.1:${peer[i]}" --listen-peer-urls "http://127.0.0.1:${peer[i]}" \
			--advertise-client-urls "http://127.0.0.1:${client[i]}" --listen-client-urls "http://127.0.0.1:${client[i]}" \
			--quota-backend-bytes $((32 << 30)) >>"$dir/etcd.log" 2>&1 &
		pids[etcd]+=" $!"
	done
	for i in 0 1 2; do
		wait_for 20 curl -fsS "http://127.0.0.1:${client[i]}/health" || return 1
	done
	# Asking the leader itself is what serves etcd best.
	for i in 0 1 2; do
		ports[etcd]=${client[i]}
		curl -fsS -d '{}' "http://127.0.0.1:${client[i]}/v3/maintenance/status" |
			jq -e '.leader == .header.member_id' >/dev/null && break
	done
}

mongoload() { # OPTION...
	build/rel/t/bench/mongoload "$@" 127.0.0.1 "${ports[mongodb]}"
}

# The options spare it the log of slow requests, compression on loopback, and diagnostics.
start_mongodb() {
	local i port=("${ports[mongodb]}" "$(held_port)" "$(held_port)")
	for i in 0 1 2; do
		mkdir "$data/mongodb/$i"
		: >"$dir/mongodb-$i.log"
		"$mongod" --replSet bench --bind_ip 127.0.0.1 --port "${port[i]}" --nounixsocket \
			--dbpath "$data/mongodb/$i" --quiet --slowms 60000 --networkMessageCompressors disabled \
			--setParameter diagnosticDataCollectionEnabled=false >>"$dir/mongodb-$i.log" 2>&1 &
		pids[mongodb]+=" $!"
	done
	for i in 0 1 2; do
		wait_for 60 grep -q 'Waiting for connections' "$dir/mongodb-$i.log" && continue
		echo "mongod does not start; see mongodb-$i.log" >>"$dir/mongodb.log"
		return 1
	done
	mongoload --settle --secondary "127.0.0.1:${port[1]}" --secondary "127.0.0.1:${port[2]}" 2>>"$dir/mongodb.log"
}

peer_version() { # SYSTEM
	case $1 in
	dynalite-*) jq -r .version "$modules/dynalite/package.json" ;;
	dynoxide-*) jq -r .version "$modules/@dynoxide/linux-x64/package.json" ;;
	etcd) etcd --version | sed -n 's/^etcd Version: //p' ;;
	mongodb) "$mongod" --version | sed -n 's/^db version v//p' ;;
	esac
}

start() { # SYSTEM
	prepare "$1" || return 1
	if [[ $1 == etcd || $1 == mongodb ]]; then
		"start_$1"
	else
		launch "$1"
		wait_for 60 grep -qE 'ready in|listening on|listening at' "$dir/$1.log"
	fi
}

# A part goes on without a peer, but not without ddb.
leave_out() { # SYSTEM
	local why
	why=$(sed -n '$ { s/.* err: //; p }' "$dir/$1.log")
	: "${why:=it does not start}"
	say "$1 is left out: $why"
	[[ $1 != ddb* ]]
	stop "$1"
	note --arg left_out "$1" --arg why "$why" '$ARGS.named'
}

# Prints the systems.  If there are other versions, they take the place of the peers.
contenders() { # SYSTEM...
	local system version
	for system; do
		[[ $system == ddb* || ${#programs[@]} -eq 0 ]] || continue
		echo "$system"
		for version in "${!programs[@]}"; do
			echo "$system@$version"
		done
	done
}

start_all() { # SYSTEM...
	local system
	for system in $(contenders "$@"); do
		if start "$system"; then
			running+=("$system")
			note --arg peer "$system" --arg version "$(peer_version "$system")" '$ARGS.named | select(.version != "")'
		else
			leave_out "$system"
		fi
	done
}

# Keeps the data.
stop() { # SYSTEM
	local pid signal=TERM
	[ "$1" != mongodb ] || signal=KILL # it would wait for a successor, and for its clients
	{
		for pid in ${pids[$1]:-}; do
			kill -s "$signal" "$pid" || :
		done
		for pid in ${pids[$1]:-}; do
			wait "$pid" || :
		done
	} 2>/dev/null
	unset "pids[$1]"
}

stop_all() {
	local system
	for system in "${!pids[@]}"; do
		stop "$system"
	done
	running=()
	rm -rf "$data"
}

# "NAME PID" of each process of a system.
processes() { # SYSTEM
	local pid
	case $1 in
	ddb*)
		echo "supervisor ${pids[$1]}"
		ps -o pid=,comm= --ppid "${pids[$1]}" | awk '{ sub(/^ddb-/, "", $NF); print $NF, $1 }'
		;;
	model)
		echo "router ${pids[model]}"
		ps -o pid= --ppid "${pids[model]}" | sed 's/^/replica /'
		;;
	*)
		for pid in ${pids[$1]}; do
			echo "${1%-*} $pid"
		done
		;;
	esac
}

# The sum of a field of /proc/PID/FILE over the processes of a system, or over those with one name.
proc_sum() { # SYSTEM FILE FIELD [NAME]
	local text
	text=$(processes "$1" | awk -v name="${4:-}" -v file="$2" 'name == "" || $1 == name { print "/proc/" $2 "/" file }' | xargs cat)
	awk -v field="$3:" '$1 == field { sum += $2 } END { printf "%.0f\n", sum }' <<<"$text"
}

# The sum of these metrics over all nodes.  Fails if there are none.
metric_sum() { # SYSTEM REGEX
	"${ddb_of[$1]}" metrics --home "$(home_of "$1")" | awk -v name="^($2)[{ ]" '$0 ~ name { n++; sum += $NF } END { print sum; exit n == 0 }'
}

# Everything that was acknowledged is in the stores, and no compaction is under way.
owes_nothing() { # SYSTEM
	[ "$(metric_sum "$1" 'ddb_node_unapplied_entries|ddb_store_queued_bytes|ddb_store_merging')" = 0 ]
}

# Waits until ddb owes nothing, and prints the time at which that began.  A node decides once a second whether a compaction
# is due, so the state must outlast a second.  MongoDB owes what a secondary lacks.  Other systems owe nothing, or hide it.
settle() { # SYSTEM
	local since
	[ "$1" != mongodb ] || mongoload --settle || return 1
	since=$(now_us)
	while [[ $1 == ddb* ]]; do
		wait_for 900 owes_nothing "$1" || return 1
		since=$(now_us)
		sleep 1.1
		! owes_nothing "$1" || break
	done
	echo "$since"
}
