#!/usr/bin/env bats
# When a node deletes the segments of its log that have an old host key.
load bash/helpers

has_plain_log() { # NODE...
	local node
	for node; do
		grep -rq MARKED "$DDB_HOME/node-$node/wal" && return
	done
	return 1
}

lacks_plain_log() { # NODE...
	! has_plain_log "$@"
}

catalogue_leader() {
	ddb status --json | jq -er '.cluster.catalogue.replicas[] | select(.role == "leader").node'
}

# The leader of the catalogue keeps its log for a member that lags, too.  So the test needs one node that leads both groups.
# New tables get their leaders in turn.
create_led_by() { # NODE
	ddb create music --key id
	ddb status --json | jq -e --arg node "$1" \
		'.cluster.tables[] | select(.name == "music") | .partitions[0].replicas[] | select(.role == "leader").node == $node' && return
	ddb drop music --yes
	return 1
}

# bats test_tags=long
@test "log: an idle node deletes its unencrypted segments, but a leader keeps them for a member that lags" {
	local leader others stopped
	expect_faults
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb node balance off
	wait_for catalogue_leader
	leader=$(catalogue_leader)
	wait_for create_led_by "$leader"
	mapfile -t others < <(printf '%s\n' a b c | grep -vx "$leader")
	stopped=$(pid_of ddb-node "${others[0]}")
	kill -STOP "$stopped"
	seq 50 | jq -c '{ id: "MARKED-\(.)" }' | ddb put music -
	has_plain_log "${others[1]}"
	ddb encrypt new-key "$TEMP/key"
	ddb encrypt on --key-file "$TEMP/key" --no-wait

	wait_for grep -q 'encrypting with the key' "$DDB_HOME/log/node-$leader.log"
	wait_for lacks_plain_log "${others[1]}"
	has_plain_log "$leader"
	kill -CONT "$stopped"
	wait_for applied
	wait_for lacks_plain_log a b c
	run -1 grep -i snapshot "$DDB_HOME/log/node-${others[0]}.log"
}
