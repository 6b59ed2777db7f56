# cores_hosts.bash: `t/bench/cores hosts`.  Control groups make many slow cores out of a few fast ones.
# shellcheck shell=bash disable=SC2154 # dir and seconds are those of t/bench/cores

percent=${PERCENT:-5} period_us=${PERIOD_US:-20000} connections=${CONNECTIONS:-384}
if [ -e /sys/fs/cgroup/cpu/cpu.cfs_quota_us ]; then
	groups=/sys/fs/cgroup/cpu$(sed -En 's/^[0-9]+:(.*,)?cpu(,.*)?://p' /proc/self/cgroup)/${dir##*/}
else
	groups=/sys/fs/cgroup/${dir##*/}
fi

stop_hosts() {
	local home group
	for home in "$dir"/[abc]; do
		ddb down --home "$home" >/dev/null 2>&1 &
	done
	wait
	for group in "$groups"-*; do
		[ ! -d "$group" ] || rmdir "$group"
	done
	rm -rf "$dir"/[abc]
}

limited() { # PROGRAM
	pgrep -P "$(cat "$dir"/[abc]/ddb.pid | paste -sd,)" "ddb-$1"
}

are_whole() { # COUNT
	[ "$(limited '(router|node)' | wc -l)" = $((6 * $1)) ] && ddb status --home "$dir/a" >/dev/null 2>&1
}

start_hosts() { # COUNT
	local net=127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1)) until=$((SECONDS + 120))
	local options=(--port 0 --routers "$1" --nodes "$1")
	{
		ddb init --home "$dir/a" --addr "$net.1" --zone a "${options[@]}" >"$dir/token" &&
			ddb upgrade finish --home "$dir/a" &&
			ddb join --home "$dir/b" --token-file "$dir/token" --addr "$net.2" --zone b "${options[@]}" &&
			ddb join --home "$dir/c" --token-file "$dir/token" --addr "$net.3" --zone c "${options[@]}"
	} >"$dir/joined" 2>&1 || { cat "$dir/joined" >&2; exit 1; }
	until are_whole "$1"; do
		[ $SECONDS -lt $until ] || { echo "cores: the hosts did not get $1 routers and nodes each" >&2; exit 1; }
		sleep 0.2
	done
	sleep 2 # a node gets replicas only after its first report
	ddb bench --home "$dir/a" --load --batch --duration 0 >/dev/null 2>&1
}

limit() { # PID
	local group=$groups-$1 quota_us=$((period_us * percent / 100))
	mkdir "$group"
	if [ -e "$group/cpu.max" ]; then
		echo "$quota_us $period_us" >"$group/cpu.max"
	else
		echo "$period_us" >"$group/cpu.cfs_period_us"
		echo "$quota_us" >"$group/cpu.cfs_quota_us"
	fi
	echo "$1" >"$group/cgroup.procs"
}

cpu_of_all() { # PROGRAM
	local pid
	for pid in $(limited "$1"); do
		cpu_us "$pid"
	done | awk '{ us += $1 } END { printf "%.0f\n", us }'
}

# Each host gets the same load, and each router as many connections.
load_hosts() { # COUNT TITLE OPTION...
	local home routers nodes pid pids=()
	routers=$(cpu_of_all router) nodes=$(cpu_of_all node)
	for home in "$dir"/[abc]; do
		ddb bench --home "$home" --json --warmup 1s --duration "${seconds}s" --connections $((connections * $1)) "${@:3}" >"$home.json" 2>"$home.err" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || { cat "$dir"/[abc].{json,err} >&2; exit 1; }
	done
	routers=$(($(cpu_of_all router) - routers)) nodes=$(($(cpu_of_all node) - nodes))
	jq -s 'map(.throughput) | add' "$dir"/[abc].json >"$dir/$2.$1"
	awk -v title="$2" -v n="$1" -v one="$(<"$dir/$2.1")" -v routers=$routers -v nodes=$nodes -v s=$((seconds + 1)) -v percent="$percent" '{
		quota = 3 * n * s * percent * 100
		printf "%-12s %4d %9.0f %6.2f %10.1f %4.0f %% %9.1f %4.0f %%\n", title, n, $1, $1 / one, routers / s / $1, routers / quota, nodes / s / $1, nodes / quota
	}' "$dir/$2.$1"
}

compare_hosts() {
	local count pid
	[ -w "${groups%/*}" ] || { echo "cores: the hosts are left out, because this user cannot make control groups in ${groups%/*}"; return; }
	trap 'stop_hosts; rm -rf "$dir"' EXIT
	echo "Three joined hosts.  Each router and node may use $percent % of a core; BUSY is the part of that in use."
	printf '%-12s %4s %9s %6s %10s %6s %9s %6s\n' LOAD EACH 'A SECOND' TIMES 'ROUTER US' BUSY 'NODES US' BUSY
	for count in 1 4; do
		start_hosts $count
		for pid in $(limited '(router|node)'); do
			limit "$pid"
		done
		load_hosts $count 'strong gets' --workload c --consistent
		load_hosts $count puts --workload w
		stop_hosts
	done
}
