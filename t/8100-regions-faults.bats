#!/usr/bin/env bats
# Three regions take writes to the same keys, while links are cut, partitions split, and relays and nodes are killed.
# SOAK=1: each cut lasts two minutes.  CUT_SECONDS, RATE (requests a second) and SEED set these one by one.
load bash/helpers
load bash/hosts
load bash/sites

if [ -n "${SOAK:-}" ]; then
	CUT_SECONDS=${CUT_SECONDS:-120} RATE=${RATE:-30} SEED=${SEED:-$RANDOM}
else
	CUT_SECONDS=${CUT_SECONDS:-8} RATE=${RATE:-100} SEED=${SEED:-1}
fi

# Each kill waits for a moment of its own, so that the load goes on between them.
kills() { # HOST...
	local host nodes=(a b c)
	for host; do
		sleep "0.$((RANDOM % 10))"
		site_kill "$host" ddb-relay
		sleep "0.$((RANDOM % 10))"
		site_kill "$host" ddb-node "${nodes[RANDOM % 3]}"
	done
}

# The link stays cut for CUT_SECONDS, or for as long as the split and the kills take.
while_cut() { # HOST-THAT-SPLITS HOST-WITH-KILLS
	local end=$((SECONDS + CUT_SECONDS))
	on "$1" ddb split shared --at "p$RANDOM"
	kills "$2"
	sleep $((end > SECONDS ? end - SECONDS : 0))
}

lags() { # HOST PEER: by the host's own report, the writes of the peer do not arrive
	on "$1" ddb status --json | jq -e --arg from "${REGION[$2]}" '.cluster.links[] | select(.from == $from) | .lag_ms > 4000'
}

# bats test_tags=long,figure
@test "regions: after cuts, splits and kills, with clocks 5 s apart, all regions have the last write of each item, also in indexes" {
	local healed host
	local -A since
	echo "# seed $SEED" >&3
	RANDOM=$SEED
	own_clocks
	clock_set b +5s
	clock_set c +2s
	sites_start
	global_table shared --key pk --sort sk:N --local by-l=l:N --global by-g=g:S
	for host in a b c; do
		since[$host]=$(TEST_CLOCK=$host date -u +%FT%T.%6NZ)
	done
	client_start conflicts.mjs shared "$TEMP/history" "$SEED" "$RATE"

	on b ddb split shared --at "p$RANDOM"            # all links work
	kills a b c

	hosts_cut a b                                    # c hears both, and passes nothing on
	while_cut a c
	wait_for lags a b
	hosts_mend a b
	kills b a                                        # while they catch up
	on c ddb split shared --at "p$RANDOM"

	hosts_cut b a c                                  # the region whose clock is ahead is alone
	while_cut b a
	hosts_cut a c                                    # each is alone
	while_cut c b
	wait_for lags c a
	client_stop

	hosts_mend a b c
	hosts_mend b c
	healed=$(now_ms)
	on d node "$DDB_ROOT/t/sites/equal.mjs" shared by-l=l by-g=g >"$TEMP/items"
	figure 'from healing until all regions and indexes are equal' 10000 $(($(now_ms) - healed))

	for host in a b c; do
		on $host ddb-relay pull shared --since "${since[$host]}" >"$TEMP/changes.${REGION[$host]}"
		on $host ddb-relay pull shared --all >"$TEMP/rows.${REGION[$host]}"
	done
	run -0 node "$DDB_ROOT/t/sites/winners.mjs" "$TEMP" "${REGION[a]}=0" "${REGION[b]}=5" "${REGION[c]}=2"
	echo "# $output" >&3

	# The judge notices an item that is missing in all regions alike.
	jq '.[1:]' "$TEMP/items" >"$TEMP/fewer"
	mv "$TEMP/fewer" "$TEMP/items"
	run -1 node "$DDB_ROOT/t/sites/winners.mjs" "$TEMP" "${REGION[a]}=0" "${REGION[b]}=5" "${REGION[c]}=2"
	assert_output --partial 'the item is not the last write'
}
