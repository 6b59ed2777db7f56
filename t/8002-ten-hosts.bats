#!/usr/bin/env bats
# Ten hosts, and partitions by the hundred, while clients write: a host comes, another one is lost for good, and what was acknowledged stays.
#
#	TABLES=1500 bats t/8002-ten-hosts.bats
# bats file_tags=long,alone
load bash/helpers
load bash/hosts

TABLES=${TABLES:-60}
HOSTS=(a b c d e f g h i j)
ZONES=(a b c)

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "${TEMP:-/nowhere}"/?/log/* 2>/dev/null || true
	hosts_stop
	temp_remove
}

zone_of() { # HOST
	echo "${ZONES[(HOST_NUMBER[$1] - 1) % 3]}"
}

addr_of() { # HOST
	echo "tls:10.77.0.${HOST_NUMBER[$1]}"
}

# Nine of the hosts; a, b and c have a memds and an autoadmin each.
cluster_on_nine() {
	local host
	mkdir -p "$TEMP/a/log"
	{
		printf '%s\n' "format $NEWEST_LEVEL" 'cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604' 'region eu-central-1'
		for host in "${HOSTS[@]:0:9}"; do
			echo "node ${HOST_NUMBER[$host]} $host zone $(zone_of "$host") addr $(addr_of "$host"):7001 incarnation ${HOST_NUMBER[$host]}"
		done
		for host in a b c; do
			printf '%s\n' "memds $(addr_of $host):7002" "autoadmin $(addr_of $host):7003" "router $(addr_of $host):7004"
		done
	} >"$TEMP/a/cluster"
	ddb cert host 10.77.0.1 --home "$TEMP/a"
	for host in "${HOSTS[@]:1:8}"; do
		ddb cert host "10.77.0.${HOST_NUMBER[$host]}" --home "$TEMP/a" --out "$TEMP/$host"
	done
	for host in "${HOSTS[@]:0:9}"; do
		run_on "$host" ddb-node --node "$host" --first-life
	done
	for host in a b c; do
		run_on "$host" ddb-memds
		run_on "$host" ddb-autoadmin
	done
	for host in a b c; do
		run_on "$host" ddb-router --listen 127.0.0.1:8000
	done
}

# Puts one item after the other, and writes down those that were acknowledged.
write_on() { # HOST
	local i=0
	while [ ! -e "$TEMP/enough" ]; do
		i=$((i + 1))
		on "$1" ddb put kept "{\"id\":\"$1-$i\"}" --timeout 20s 2>>"$TEMP/failed.$1" && echo "$1-$i" >>"$TEMP/written.$1"
	done
}

written() { # AT-LEAST
	[ "$(cat "$TEMP"/written.? | wc -l)" -ge "$1" ]
}

# Every partition has three replicas, on nodes of three zones that are up, and a leader.
whole() {
	on b ddb status --json | jq -e '.cluster | (.nodes | map({ key: .name, value: .zone }) | from_entries) as $zone |
		[.catalogue, .tables[].partitions[]] | all(([.replicas[] | select(.up) | $zone[.node]] | unique | length) == 3 and any(.replicas[]; .role == "leader"))'
}

has_replicas() { # HOST
	on b ddb node --json | jq -se --arg host "$1" 'any(.[]; .name == $host and .up and .replicas > 0)'
}

@test "ten hosts: one comes, one is lost for good, and clients lose nothing" {
	local before writer=()
	hosts_start "${HOSTS[@]}"
	cluster_on_nine
	on a "$DDB_ROOT/t/tools/many-tables" "$TABLES"
	on c ddb create kept --key id
	for host in a b c; do
		write_on "$host" 3>&- &
		writer+=($!)
	done
	wait_for written 30

	on a ddb node add j --zone "$(zone_of j)" --addr "$(addr_of j):7001" --no-wait
	ddb cert host "10.77.0.${HOST_NUMBER[j]}" --home "$TEMP/a" --out "$TEMP/j"
	run_on j ddb-node --node j
	wait_for has_replicas j

	host_dies e
	on b ddb node remove e --lost --no-wait
	before=$(cat "$TEMP"/written.? | wc -l)
	wait_for whole
	wait_for written $((before + 30))

	touch "$TEMP/enough"
	wait "${writer[@]}"
	cat "$TEMP"/failed.?
	echo "# $(cat "$TEMP"/written.? | wc -l) items were written, $(cat "$TEMP"/failed.? | wc -l) puts failed" >&3
	diff <(sort "$TEMP"/written.?) <(on a ddb scan kept --consistent | jq -r .id | sort)
	[ ! -s "$TEMP/failed.a" ] && [ ! -s "$TEMP/failed.b" ] && [ ! -s "$TEMP/failed.c" ]
}
