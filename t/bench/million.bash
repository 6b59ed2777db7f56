# million.bash: the parts million and partitions of t/bench/run.  LARGE_ITEMS=N takes the place of the million.
# Two clusters take turns: ddb with ten thousand items of 1 KB, and ddb-million.
# shellcheck shell=bash disable=SC2016,SC2154  # what stands in single quotes is jq

million=1000000 tables=1700 idle_s=${seconds:-10} overwrite_s=$sustained_s
[ -z "$quick" ] || million=20000 tables=20
[ -z "$large" ] || overwrite_s=$((10 * sustained_s))
quiet_s=33 # a store purges its obsolete rows once it has had no writes for 30 s
million=${LARGE_ITEMS:-$million}

# Bytes that the nodes have written to files; they sync all of them.  write_bytes would count a whole large folio of the page cache for each
# small write, several times what the disk gets.
written() {
	proc_sum ddb-million io wchar node
}

# The sizes of the stores in MB, every half second, until the process has ended.  Runs vanish while du counts.
watch_stores() { # PID
	while kill -0 "$1" 2>/dev/null; do
		du -sm "$data"/ddb-million/node-?/store 2>/dev/null || :
		sleep 0.5
	done
}

# Follows the load at once, and so begins with compaction owed, as it ends.
overwrite() {
	local before puts
	before=$(written)
	measure ddb-million put 1024 "$overwrite_s" &
	puts=$!
	figure ddb-million 'store mb' "$(watch_stores "$puts" | sort -n | tail -1 | cut -f 1)"
	wait "$puts"
	figure ddb-million 'write amplification' "$(jq -s --argjson bytes $(($(written) - before)) \
		'map(select(.system == "ddb-million" and .op == "put"))[0] | $bytes / 3 / (.per_s * .seconds * .size)' "$dir/raw.jsonl")"
}

compacting() { # SYSTEM
	[ "$(metric_sum "$1" ddb_store_merging)" -gt 0 ]
}

# A measurement counts only if a compaction is under way before and after it.  More overwrites bring on the next compaction.
gets_beside_compaction() { # SYSTEM
	local try
	for ((try = 0; try < 15 * turn_s; try++)); do
		if compacting "$1"; then
			measure "$1" 'get beside compaction' 1024 "$turn_s"
			! compacting "$1" || return 0
			sed -i '$d' "$dir/raw.jsonl"
		fi
		generate "$1" put 1024 "$turn_s" >/dev/null
	done
	note --arg system "$1" --arg round "$round" \
		'{left_out: "round \($round) of the gets beside compaction of \($system)", why: "no compaction has lasted for a whole turn"}'
}

# From `ddb up` to the first strong get, after a clean stop.
restart() {
	local began
	stop ddb-million
	began=$(now_us)
	start ddb-million
	bin/ddb get --home "$data/ddb-million" bench1024 user000000000000 >/dev/null
	figure ddb-million 'restart us' $(($(now_us) - began))
}

fill_and_overwrite() {
	local began=$SECONDS round=1
	say "million: loading $million items"
	generate ddb-million put 1024 0 --load >/dev/null
	figure ddb-million items "$million"
	figure ddb-million 'load s' $((SECONDS - began))
	overwrite
	for ((round = 1; round <= rounds; round++)); do
		gets_beside_compaction ddb-million
	done
	say 'million: waiting for the end of compaction'
	settle ddb-million >/dev/null
}

# One long overwrite is one sample, which is too few to compare versions.
fill_and_overwrite_in_turns() { # SYSTEM...
	local system
	load 1024 "$@"
	for ((round = 1; round <= rounds; round++)); do
		for system in $(in_turn "$@"); do
			measure "$system" put 1024 "$overwrite_s"
			gets_beside_compaction "$system"
			settle "$system" >/dev/null
		done
	done
}

part_million() {
	local system few many
	mapfile -t few < <(contenders ddb)
	mapfile -t many < <(contenders ddb-million)
	start_all ddb ddb-million
	load 1024 "${few[@]}"
	for ((round = 1; round <= rounds; round++)); do
		for system in $(in_turn "${few[@]}"); do
			measure "$system" put 1024 "$turn_s"
			settle "$system" >/dev/null
		done
	done
	if [ -n "$against" ]; then
		fill_and_overwrite_in_turns "${many[@]}"
	else
		fill_and_overwrite
	fi

	[ -n "$quick" ] || sleep "$quiet_s"
	for system in "${many[@]}"; do
		settle "$system" >/dev/null
		sync -f "$dir"
		cache_stores "$data/$system"
		generate "$system" get 1024 "$((15 * turn_s))" >/dev/null # fills the nodes' caches
	done
	for ((round = 1; round <= rounds; round++)); do
		for system in $(in_turn "${running[@]}"); do
			measure "$system" get 1024 "$turn_s"
		done
	done
	figure ddb-million 'anonymous kb' "$(proc_sum ddb-million status RssAnon)"
	figure ddb-million 'cached bytes' "$(metric_sum ddb-million ddb_store_cache_bytes)"
	for ((round = 1; round <= rounds; round++)); do
		measure_open_loop ddb-million
	done
	restart
}

# What 2,000 partitions cost that nobody uses: the first hundred tables have four each.
part_partitions() {
	local before name pid
	start_all ddb
	say "partitions: creating $tables tables"
	DDB_HOME=$data/ddb t/tools/many-tables "$tables"
	settle ddb >/dev/null
	sleep "$idle_s"
	before=$(cpu_of ddb | jq .node)
	sleep "$idle_s"
	figure ddb 'idle cpu %' "$(cpu_of ddb | jq "(.node - $before) / $idle_s / 10000")"
	processes ddb | while read -r name pid; do
		[ "$name" != node ] || figure ddb 'open files' "$(find "/proc/$pid/fd" -mindepth 1 | wc -l)"
	done
}
