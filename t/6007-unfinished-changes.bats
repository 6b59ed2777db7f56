#!/usr/bin/env bats
# Moves and changes of members that faults have left half done come to an end.  The tests make these states by giving orders as autoadmin.
load bash/helpers

# Nodes a to c have the incarnations 1 to 3.  Node d has a zone of its own, so no replica moves there by itself.
setup() {
	cluster_start
	ddb create things --key id:S
	ddb node add d --zone zone-d
	EPOCH=$(ddb status --json | jq -e .cluster.epoch)
	D=$(say d 'node_status{}' | sed -n 's/^node_state{result=0 incarnation=\([0-9]*\) .*/\1/p')
	read -r GROUP TABLE < <(say a 'node_status{}' | sed -n 's/^group_state{group=\([0-9]*\) table=\([0-9]*\) .*/\1 \2/p' | sort -n | tail -1)
}

say() { # NODE MESSAGE
	"$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" autoadmin "unix:run/node-$1.sock" "$2"
}

# The entry of a configuration of three storage replicas, in hexadecimal digits.
config() { # INCARNATION...
	printf '0103%032d03' 0
	printf '%02x00000001' "$@"
}

reports() { # NODE PATTERN
	say "$1" 'node_status{}' | grep -q "^group_state{group=$GROUP .*$2"
}

# The leader, a or c, proposes itself, b and d.
propose() {
	local order="group_config{epoch=$EPOCH group=$GROUP"
	say a "$order config=$(config 1 2 "$D")}" | grep -q 'result=0 ' || say c "$order config=$(config 3 2 "$D")}" | grep -q 'result=0 '
}

# bats test_tags=long
@test "unfinished changes: a proposed member gets the replica without which nobody can lead" {
	local b rc=0
	expect_faults
	ddb node drain d                         # so that d gets no log replica in the place of b
	b=$(pid_of ddb-node b)
	kill -STOP "$b"
	wait_for propose && wait_for reports d " config_slot=[1-9].*replica=$D " || rc=1
	kill -CONT "$b"
	[ $rc -eq 0 ]
	grep -rq "group $GROUP: node d gets a replica" "$DDB_HOME/log"
}

# bats test_tags=long
@test "unfinished changes: a replica moves to a node whose empty replica takes itself for a member" {
	local autoadmin
	expect_faults
	ddb node drain a                         # now the members are b, c and d
	ddb node drain a --cancel
	autoadmin=$(pid_of ddb-autoadmin)
	ddb node drain d --no-wait
	kill -STOP "$autoadmin"                  # long before it is the turn of GROUP, the last one to move
	run say a "group_create{epoch=$EPOCH group=$GROUP table=$TABLE schema=1 low=ff high=ff incarnation=1 config=$(config 1 2 3)}"
	kill -CONT "$autoadmin"
	assert_output --partial 'result=0 '
	wait_for reports a ' applied=[1-9]'
}
