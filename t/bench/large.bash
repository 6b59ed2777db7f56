# large.bash: the part of t/bench/run that --large runs: puts and gets of items of 1 KB, with 10,000 items and with a million.
# Also puts of larger items, and idle partitions.  LARGE_ITEMS=N takes the place of the million.
# The model has its turn after each measurement of ddb, so that what the machine's host does beside hits both: ratios are those of neighbours.
# Each figure is a line {"NAME": VALUE} in raw.jsonl, one for each round; large.jq takes medians and makes the table.
# shellcheck shell=bash disable=SC2016,SC2154  # what stands in single quotes is jq

few=10000 many=${LARGE_ITEMS:-1000000}

figure() { # NAME VALUE
	note --arg name "$1" --argjson value "$2" '{($name): $value}'
	say "$1: $2"
}

# Bytes that the nodes have written to files; they sync all of them.  write_bytes would count a whole large folio of the page cache for each
# small write, several times what the disk gets.
written() {
	processes ddb | while read -r name pid; do
		[ "$name" != node ] || awk '/^wchar/ { print $2 }' "/proc/$pid/io"
	done | awk '{ s += $1 } END { printf "%.0f", s }'
}

# The median of what was measured so far.
value() { # NAME
	jq -s --arg name "$1" 'map(.[$name] // empty) | sort | .[length / 2 | floor] // 0' "$dir/raw.jsonl"
}

# puts NAME SYSTEM ITEMS SECONDS [OPTION...]: the rate and the latency
puts() {
	local name=$1 system=$2 items=$3 time=$4 result
	shift 4
	result=$(load_on "$system" 1024 put "$time" --items "$items" --warmup 0 "$@") || return 1
	figure "$name" "$(jq .throughput <<<"$result")"
	figure "$name p99 ms" "$(jq '.p99_us / 1000' <<<"$result")"
	figure "$name longest ms" "$(jq '.max_us / 1000' <<<"$result")"
}

gets() { # NAME SYSTEM ITEMS
	figure "$1" "$(load_on "$2" 1024 get 10 --items "$3" | jq .throughput)"
}

# Of the puts that a system did in a second before.
seventy_percent() { # NAME
	value "$1" | jq '. * 0.7 | floor'
}

puts_at_70_percent() { # NAME SYSTEM ITEMS SECONDS
	puts "$1 at 70 %" "$2" "$3" "$4" --rate "$(seventy_percent "$1")"
}

# The model, if it runs, has its turn after ddb.
in_turns() { # FUNCTION NAME ITEMS [SECONDS]
	local round
	for ((round = 1; round <= rounds; round++)); do
		"$1" "$2" ddb "${@:3}"
		[ -z "${ports[model]:-}" ] || "$1" "$2, model" model "${@:3}"
	done
}

# With them, what a node writes for a byte that is put: its log, its store, and the merges of the turns between.
puts_in_turns() { # NAME ITEMS
	local time=${seconds:-30} before
	before=$(written)
	in_turns puts "$1" "$2" "$time"
	figure "$1 bytes" "$(jq -s --arg name "$1" --argjson time "$time" --argjson bytes "$(($(written) - before))" \
		'$bytes / 3 / ((map(.[$name] // empty) | add) * $time * 1024)' "$dir/raw.jsonl")"
}

# What the disk does by itself, just before: no put is answered before two logs are synced.
latency() { # NAME ITEMS
	figure "$1, disk p99 ms" "$(build/rel/t/bench/disk --time "${seconds:-30}s" "$dir" | jq '.p99_us / 1000')"
	in_turns puts_at_70_percent "$1" "$2" "${seconds:-30}"
}

# The same without a disk.
latency_in_memory() { # NAME ITEMS
	local memory
	memory=$(mktemp -d /dev/shm/ddb-bench.XXXXXX)
	rm -rf "${dir:?}/home"
	ln -s "$memory" "$dir/home"
	start_ddb
	load_on ddb 1024 put 0 --items "$2" --load >/dev/null
	puts "$1 in memory at 70 %" ddb "$2" "${seconds:-30}" --rate "$(seventy_percent "$1")"
	stop_ddb
	rm -rf "$memory" "${dir:?}/home"
}

# The sizes of the stores in MB, every half second, until the process has ended.  Runs vanish while du counts.
watch_stores() { # PID
	while kill -0 "$1" 2>/dev/null; do
		du -sm "$dir"/home/node-?/store 2>/dev/null || :
		sleep 0.5
	done
}

# Ten minutes without the pauses in which merges could catch up.
overwrites() {
	local time=$((20 * ${seconds:-30})) before load
	before=$(written)
	puts overwrites ddb "$many" "$time" &
	load=$!
	figure 'disk MB' "$(watch_stores "$load" | sort -n | tail -1 | cut -f 1)"
	wait "$load"
	figure 'overwrites bytes' "$(jq -n "($(written) - $before) / 3 / ($(value overwrites) * $time * 1024)")"
}

# Of ddb, time counts until all is applied and merged.
larger_items() {
	local size round system running=(ddb)
	start_ddb
	for system in model dynalite-memory; do
		[[ " $systems " != *" $system "* ]] || ! "start_$system" || running+=("$system")
	done
	for size in 4096 102400; do
		for system in "${running[@]}"; do
			load_on "$system" "$size" put 0 --load >/dev/null
		done
		for ((round = 1; round <= rounds; round++)); do
			for system in "${running[@]}"; do
				measure "$round" "$system" "$size" put "${seconds:-10}"
				figure "puts of $size, $system" "$(tail -1 "$dir/raw.jsonl" | jq .per_s)"
			done
		done
	done
}

merged() {
	bin/ddb metrics --home "$dir/home" | awk '/^ddb_store_merging/ { n++; s += $2 } END { exit n == 0 || s > 0 }'
}

load() { # NAME SYSTEM
	local began
	began=$(now_us)
	load_on "$2" 1024 put 0 --items "$many" --load >/dev/null || return 1
	figure "$1" "$((($(now_us) - began) / 1000000))"
}

anonymous_mb() {
	processes ddb | while read -r _ pid; do
		awk '/^RssAnon/ { print $2 }' "/proc/$pid/status"
	done | awk '{ s += $1 } END { printf "%.0f", s / 1024 }'
}

stop_ddb() {
	bin/ddb down --home "$dir/home"
	wait "${pids[ddb]}" || :
}

# Until the first strong get after a clean stop.
restart() {
	local began
	stop_ddb
	began=$(now_us)
	start_ddb
	bin/ddb get --home "$dir/home" bench1024 user000000000000 >/dev/null
	figure 'restart s' "$(echo "scale=2; ($(now_us) - $began) / 1000000" | bc | sed 's/^\./0./')"
}

# What 2,000 partitions cost that nobody uses: the first hundred tables have four each.
idle() {
	local before after p most=0 n
	rm -rf "${dir:?}/home"
	start_ddb
	DDB_HOME=$dir/home t/tools/many-tables 1700
	wait_for 60 drained ddb
	sleep 5
	before=$(cpu_of ddb | jq .node)
	sleep 20
	after=$(cpu_of ddb | jq .node)
	figure 'idle cpu %' "$(jq -n "($after - $before) / 20 / 10000")"
	for p in $(processes ddb | awk '$1 == "node" { print $2 }'); do
		n=$(find "/proc/$p/fd" -mindepth 1 | wc -l)
		most=$((n > most ? n : most))
	done
	figure 'idle files' "$most"
}

main_large() {
	mkdir -p "$dir"
	rm -rf "${dir:?}/home" "$dir/model" "$dir/dynalite"
	: >"$dir/raw.jsonl"
	machine
	start_ddb
	load_on ddb 1024 put 0 --items "$few" --load >/dev/null
	[[ " $systems " != *' model '* ]] || { start_model && load_on model 1024 put 0 --items "$few" --load >/dev/null; }
	puts_in_turns 'few puts' "$few"
	in_turns gets 'few gets' "$few"
	latency 'few puts' "$few"
	load 'load s' ddb
	sleep 10                                                       # writing has stopped: what is free goes back to the system
	figure 'memory MB' "$(anonymous_mb)"
	in_turns puts 'many puts' "$many" "${seconds:-30}"
	overwrites
	gets 'many gets beside merges' ddb "$many"
	wait_for 300 merged || say 'runs are still being merged'
	in_turns gets 'many gets' "$many"
	latency 'many puts' "$many"
	restart
	stop_ddb
	idle
	stop_ddb
	latency_in_memory 'few puts' "$few"
	kill_all
	larger_items
	kill_all
	if [[ " $systems " == *' dynalite-disk '* ]] && start_dynalite-disk; then
		load 'dynalite load s' dynalite-disk
		puts 'dynalite puts' dynalite-disk "$many" "${seconds:-60}"
	fi
	kill_all
	jq -rs -f t/bench/large.jq "$dir/raw.jsonl" >"$dir/report"
	cp "$dir/report" "$out"
	cat "$out"
	say "kept as $out"
}
