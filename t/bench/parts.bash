# parts.bash: the parts of t/bench/run, except those of million.bash.  A part notes one line for each measurement:
# {system, op, round, ...}.
# shellcheck shell=bash disable=SC2016,SC2034,SC2154  # what stands in single quotes is jq; the files share variables

turn_s=${seconds:-2} sustained_s=${seconds:-60}
[ -z "$against" ] || sustained_s=${seconds:-10}
round=1

progress() {
	say "$part, round $round of $rounds: $*"
}

# Prints the systems in the order of this round.  Each round begins with another one.
in_turn() { # SYSTEM...
	local first=$((1 + (round - 1) % ($# > 0 ? $# : 1)))
	echo "${@:first}" "${@:1:first-1}"
}

figure() { # SYSTEM OP VALUE
	note --arg system "$1" --arg op "$2" --argjson round "$round" --argjson value "$3" '$ARGS.named'
}

# Runs the load generator once, and prints its JSON.
generate() { # SYSTEM OP SIZE SECONDS [OPTION...]
	local system=$1 op=$2 size=$3 time=$4 items=10000 mix
	shift 4
	[ "$size" -le 16384 ] || items=1000
	[ "${system%@*}" != ddb-million ] || items=$million
	case $op in
	put*) mix=(--workload w) ;;
	get*) mix=(--workload c --consistent) ;;
	eventual) mix=(--workload c) ;;
	esac
	set -- --json --connections "$connections" --duration "${time}s" --warmup 0 "$@"
	if [ "$part" = kinds ]; then
		build/rel/t/bench/kinds --kind "$op" "$@" 127.0.0.1 "${ports[$system]}"
		return
	fi
	set -- --items "$items" --size "$size" "${mix[@]}" "$@"
	case $system in
	etcd) build/rel/t/bench/etcdload "$@" 127.0.0.1 "${ports[etcd]}" ;;
	mongodb) mongoload "$@" ;;
	ddb*) bin/ddb bench --home "$(home_of "$system")" --table "bench$size" "$@" ;;
	*) bin/ddb bench --endpoint "http://127.0.0.1:${ports[$system]}" --table "bench$size" "$@" ;;
	esac
}

# Writes every item once.
load() { # SIZE SYSTEM...
	local system op=put
	[ "$part" != kinds ] || op=batch-write
	for system in "${@:2}"; do
		say "$part: loading $system"
		generate "$system" "$op" "$1" 0 --load >/dev/null
		settle "$system" >/dev/null
	done
	sync -f "$dir"
}

# Of all cores since start: what the machine's host took for itself, and all, in ticks.
stolen() {
	awk '{ for (i = 2; i <= 9; i++) all += $i; print $9, all; exit }' /proc/stat
}

# One measurement.  With --settle, time and CPU count until the system owes nothing, as it must at the start.
measure() { # [--settle] SYSTEM OP SIZE SECONDS [OPTION...]
	local settles='' before steal result ended settled
	[ "$1" != --settle ] || { settles=1 && shift; }
	progress "$1: $2"
	before=$(cpu_of "$1") steal=$(stolen)
	result=$(generate "$@") || {
		[[ $1 != ddb* ]]
		note --arg system "$1" --arg op "$2" --argjson round "$round" '$ARGS.named + {errors: {"run that failed as a whole": 1}}'
		return
	}
	ended=$(now_us) settled=$ended steal+=" $(stolen)"
	[ -z "$settles" ] || [[ $1 != ddb* && $1 != mongodb ]] || settled=$(settle "$1")
	jq -c --arg system "$1" --arg op "$2" --argjson size "$3" --argjson round "$round" --argjson settle_us "$((settled - ended))" \
		--argjson steal "[${steal// /,}]" --argjson before "$before" --argjson after "$(cpu_of "$1")" '
		def tenths: . * 10 | round / 10;
		([.requests, 1] | max) as $answered # also after the end, which is many for a slow peer
		| {$system, $op, $size, $round, seconds, rate, per_s: (.throughput * .seconds / (.seconds + $settle_us / 1e6) | tenths),
		   settle_s: ($settle_us / 1e6 | tenths), p50_us, p99_us, max_us, client_cpu_us: .cpu_us,
		   cpu_us: ($after | with_entries(.value = ((.value - ($before[.key] // 0)) / $answered | tenths) | select(.value > 0))),
		   stolen: (100 * ($steal[2] - $steal[0]) / ($steal[3] - $steal[1]) | round),
		   errors: (.errors + {missing, wrong, "never sent": .overruns} | with_entries(select(.value > 0)))}
		| with_entries(select(.value | IN(null, {}) | not))' <<<"$result" >>"$dir/raw.jsonl"
	[ -z "$settles" ] || sync -f "$dir"
}

# Puts of 1 KB at 70 % of the system's median rate.
measure_open_loop() { # SYSTEM
	local rate
	[ -z "$against" ] || return 0
	rate=$(jq -s --arg system "$1" 'map(select(.system == $system and .op == "put" and .size == 1024).per_s) | sort
		| (.[length / 2 | floor] // 0) * 0.7 | floor' "$dir/raw.jsonl")
	[ "$rate" -eq 0 ] || measure "$1" 'put at 70 %' 1024 "$turn_s" --rate "$rate"
}

# How often the threads of a system have gone to sleep so far.
sleeps() { # SYSTEM
	local pid
	for pid in $(processes "$1" | cut -d ' ' -f 2); do
		cat "/proc/$pid"/task/*/status
	done | awk '$1 == "voluntary_ctxt_switches:" { n += $2 } END { print n }'
}

count_wakeups() { # SYSTEM
	local connections=1 before result
	before=$(sleeps "$1")
	result=$(generate "$1" put 1024 1)
	figure "$1" wake-ups "$(jq --argjson n $(($(sleeps "$1") - before)) '$n / (.throughput * .seconds)' <<<"$result")"
}

part_lone() {
	local system loops servers=()
	ddb_options=(--any-key)
	start_all ddb ddb-one dynoxide-disk ddb-memory dynoxide-memory
	for system in "${running[@]}"; do
		servers+=("$system=${ports[$system]}")
	done
	for loops in 0 2; do
		say "lone: beside $loops busy loops"
		t/bench/lone --json --rounds "$rounds" --turns $((4 * turn_s)) --busy "$loops" "${servers[@]}" >>"$dir/raw.jsonl"
	done
	[ -z "$against" ] || return 0
	load 1024 "${running[@]}"
	for ((round = 1; round <= rounds; round++)); do
		for system in "${running[@]}"; do
			count_wakeups "$system"
		done
	done
	figure disk 'sync ms' "$(build/rel/t/bench/disk --writers 1 --time 1s "$data" | jq '.p50_us / 1000')"
}

# Sends a request, and succeeds if the status is 200.  It starts no process, which would take longer than the request.
post() { # SYSTEM OPERATION BODY
	local status='' request
	printf -v request '%s\r\n' 'POST / HTTP/1.1' 'Host: 127.0.0.1' 'Content-Type: application/x-amz-json-1.0' \
		"X-Amz-Target: DynamoDB_20120810.$2" 'X-Amz-Date: 20260101T000000Z' "Content-Length: ${#3}" \
		'Authorization: AWS4-HMAC-SHA256 Credential=BENCH/20260101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0' ''
	{ printf %s "$request$3" >&3 && read -r -t 30 _ status _ <&3; } 2>/dev/null 3<>"/dev/tcp/127.0.0.1/${ports[$1]}" || return 1
	[ "$status" = 200 ]
}

# Tries every millisecond, for 30 s.  The descriptor $never is a pipe on which nothing comes.
post_until_served() { # SYSTEM OPERATION BODY
	local end=$((SECONDS + 30))
	until post "$@"; do
		[ "$SECONDS" -lt "$end" ] || { say "$1: $2 has failed for 30 s" && return 1; }
		read -r -t 0.001 -u "$never" || :
	done
}

# From an empty home: start, create a table, put an item, and stay idle for a second.
measure_start() { # SYSTEM
	local began
	progress "$1"
	began=${EPOCHREALTIME/[.,]/}
	launch "$1"
	post_until_served "$1" CreateTable '{"TableName": "first", "BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}'
	post_until_served "$1" PutItem '{"TableName": "first", "Item": {"id": {"S": "a"}}}'
	figure "$1" 'first put us' $((${EPOCHREALTIME/[.,]/} - began))
	sleep 1
	figure "$1" 'pss kb' "$(proc_sum "$1" smaps_rollup Pss)"
	figure "$1" 'rss kb' "$(proc_sum "$1" smaps_rollup Rss)"
	figure "$1" 'home kb' "$(du -sk "$(home_of "$1")" | cut -f 1)"
	began=${EPOCHREALTIME/[.,]/}
	bin/ddb get --endpoint "http://127.0.0.1:${ports[$1]}" first a >/dev/null
	figure "$1" 'ddb get us' $((${EPOCHREALTIME/[.,]/} - began))
}

part_start() {
	local system never
	ddb_options=(--any-key)
	exec {never}<> <(:)
	for ((round = 1; round <= rounds; round++)); do
		for system in ddb-memory ddb-one ddb dynoxide-memory; do
			if prepare "$system"; then
				measure_start "$system"
			else
				leave_out "$system"
			fi
			stop_all
			sync -f "$dir"
		done
	done
}

start_kinds() {
	local system
	stop_all
	start_all ddb dynoxide-memory
	for system in "${running[@]}"; do
		bin/ddb create --endpoint "http://127.0.0.1:${ports[$system]}" kinds --key p:S --sort s:N >/dev/null
	done
	load 250 "${running[@]}"
}

# Dynoxide slows down with every token that it keeps, so each round of transactions has new servers.
part_kinds() {
	local system kind connections=32
	ddb_options=(--any-key)
	start_kinds
	for kind in get query scan batch-get put update batch-write transaction; do
		for ((round = 1; round <= rounds; round++)); do
			[[ $kind != transaction || $round == 1 ]] || start_kinds
			for system in $(in_turn "${running[@]}"); do
				measure "$system" "$kind" 250 "$turn_s"
				[[ $kind =~ get|query|scan ]] || settle "$system" >/dev/null # or its compaction would slow the next system
			done
		done
	done
}

part_reads() {
	local size op system
	# shellcheck disable=SC2086  # a list of words
	start_all $systems
	for size in $sizes; do
		load "$size" "${running[@]}"
		for ((round = 1; round <= rounds; round++)); do
			for op in get eventual; do
				for system in $(in_turn "${running[@]}"); do
					measure "$system" "$op" "$size" "${seconds:-1}"
				done
			done
		done
	done
}

# Only ddb has long turns.  The model and the peers in memory have no compaction to fall behind with.
# MongoDB's time includes the wait for its secondaries, which would weigh too much in the shortest turn.
writing_seconds() { # SYSTEM
	case $1 in
	ddb*) echo "$sustained_s" ;;
	mongodb) echo "${seconds:-5}" ;;
	*) echo "$turn_s" ;;
	esac
}

part_writes() {
	local size system
	# shellcheck disable=SC2086  # a list of words
	start_all $systems
	for size in $sizes; do
		load "$size" "${running[@]}"
		for ((round = 1; round <= rounds; round++)); do
			for system in $(in_turn "${running[@]}"); do
				measure --settle "$system" put "$size" "$(writing_seconds "$system")"
			done
		done
		for ((round = 1; size == 1024 && round <= rounds; round++)); do
			measure_open_loop ddb
			measure_open_loop model
		done
	done
}

part_failover() {
	t/bench/failover --json --rounds "$rounds" | jq -c '{system: "ddb", op: "failover"} + .' >>"$dir/raw.jsonl"
}

part_faults() {
	: >"$dir/faults.jsonl"
	t/matrix/run --pace 250 --hold "${seconds:-15}" --figures "$dir/faults.jsonl" >&2
	[ -s "$dir/faults.jsonl" ] || note '{left_out: "the cluster of three hosts", why: "it does not start"}'
	jq -c '{system: "ddb", op: "fault"} + .' "$dir/faults.jsonl" >>"$dir/raw.jsonl"
}

part_bucket() {
	t/bench/archive-bucket --json ${seconds:+--seconds "$seconds"} ${quick:+--tables 3 --segments 100} "${part_options[@]}" >>"$dir/raw.jsonl"
}

part_large() {
	t/bench/large --json --rounds "$rounds" --connections "$connections" ${seconds:+--seconds "$seconds"} ${quick:+--items 100000} \
		"${part_options[@]}" >>"$dir/raw.jsonl"
}

part_backup() {
	t/bench/backup --rounds "$rounds" ${quick:+--items 100000} "${part_options[@]}" | jq -Rc '{line: .}' >>"$dir/raw.jsonl"
}

part_load() {
	t/bench/load ${quick:+--items 100000} "${part_options[@]}" | jq -Rc '{line: .}' >>"$dir/raw.jsonl"
}
