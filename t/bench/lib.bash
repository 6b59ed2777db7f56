# lib.bash: what the scripts in t/bench share.  They set dir, rounds, connections and seconds, and define
# processes SYSTEM, which prints "NAME PID" of each.
# shellcheck shell=bash disable=SC2016,SC2154  # what stands in single quotes is jq

say() {
	printf '%s\n' "$*" >&2
}

# wait_for SECONDS COMMAND...
wait_for() {
	local end=$((SECONDS + $1))
	shift
	until "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || return 1
		sleep 0.1
	done
}

# The directory with the programs that --against names.
programs_of() { # DIR|COMMIT
	if [ -x "$1/ddb" ]; then
		realpath "$1"
	elif ! t/tools/earlier --to-measure "$1"; then
		say "--against $1: it is neither a directory with ddb's programs nor a commit that can be built"
		return 2
	fi
}

# `make check` and `make run` leave the quick build in bin/.
need_full_build() {
	grep -qs '^quick ' build/rel/linked || return 0
	say "${0##*/}: bin/ has the quick build, whose figures mislead; run \"make all tools\" first, or give --quick"
	exit 2
}

version_of() { # DIR
	"$1/ddb" --version | cut -d ' ' -f 2
}

# A virtual machine that has gone idle waits for its host to wake it, often for milliseconds, which would count as the
# server's latency.  So each core gets a loop of the lowest priority, until this script ends.
keep_awake() {
	local i
	for ((i = $(nproc); i > 0; i--)); do
		(chrt --idle 0 sh -c "while kill -0 $$; do :; done" >/dev/null 2>&1 &)
	done
}

now_us() {
	echo "${EPOCHREALTIME/[.,]/}"
}

# {"NAME": microseconds of CPU so far}; processes of one name together.
cpu_of() { # SYSTEM
	local name pid ticks
	ticks=$(getconf CLK_TCK)
	processes "$1" | while read -r name pid; do
		# utime and stime; the name in parentheses may hold anything
		sed 's/.*) //' "/proc/$pid/stat" 2>/dev/null | awk -v n="$name" -v t="$ticks" '{ print n, ($12 + $13) * 1e6 / t }'
	done | jq -Rsc 'split("\n") | map(select(. != "") | split(" ") | {(.[0]): (.[1] | tonumber)})
		| reduce .[] as $x ({}; reduce ($x | to_entries[]) as $e (.; .[$e.key] += $e.value))'
}

# "NAME PID" of each process of a cluster.
ddb_processes() { # HOME
	local p
	p=$(<"$1/ddb.pid")
	echo "supervisor $p"
	ps -o comm=,pid= --ppid "$p" | sed 's/^ddb-//'
}

# Nothing waits to be applied.  Builds of before count only what the stores were given.
ddb_drained() { # HOME
	bin/ddb metrics --home "$1" | awk '/^ddb_(node_unapplied_entries|store_queued_bytes)/ { n++; s += $2 } END { exit n == 0 || s > 0 }'
}

# Reads the stores into the page cache, whose idle pages some systems reclaim.  Compaction may delete a file meanwhile.
cache_stores() { # HOME
	cat /dev/null "$1"/node-?/store/*.{run,blob} >/dev/null 2>&1 || :
}

# A line about something else than a cell.
note() { # JQ-OPTION... FILTER
	jq -nc "$@" >>"$dir/raw.jsonl"
}

# The share of all cores, in percent, that was not idle for two seconds.
busy() {
	local before
	before=$(head -1 /proc/stat)
	sleep 2
	{ echo "$before"; head -1 /proc/stat; } | awk '
		{ idle[NR] = $5 + $6; for (i = 2; i <= 9; i++) all[NR] += $i }
		END { printf "%.0f\n", 100 - 100 * (idle[2] - idle[1]) / (all[2] - all[1]) }'
}

machine() {
	local fs
	fs=$(findmnt -no FSTYPE -T "$dir")
	note --arg cpu "$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -1)" --argjson cores "$(nproc)" \
		--arg kernel "$(uname -sr)" --arg fs "$fs" --argjson memory "$(awk '/MemTotal/ { print $2 }' /proc/meminfo)" \
		--argjson busy "$(busy)" --arg date "$(date -u +%Y-%m-%d)" --arg time "$(date -u +%H:%M)" \
		--arg version "$(version_of bin)" \
		--argjson rounds "$rounds" --argjson connections "$connections" --arg seconds "$seconds" \
		'{machine: $ARGS.named}'
}

# row WHAT FIGURE UNIT [TARGET [least]]: the figure should be at most, or at least, the target.
row() {
	[[ $2 =~ ^[0-9.]+$ ]] || { say "${0##*/}: there is no figure for \"$1\"" && exit 1; }
	awk -v what="$1" -v x="$2" -v unit="$3" -v limit="${4:-}" -v at="${5:-most}" 'BEGIN {
		met = at == "most" ? x + 0 <= limit + 0 : x + 0 >= limit + 0
		printf "%-72s %9s %-6s", what, x, unit
		print limit == "" ? "" : sprintf("  target: at %s %s  %s", at, limit, met ? "met" : "MISSED") }'
}
