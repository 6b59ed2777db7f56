# autoadmin.bash: what autoadmin has made of tables, and nodes that are away for as long as a test wants.

SAY=$DDB_ROOT/build/rel/t/tools/say

drop() { # TABLE
	post DeleteTable "{\"TableName\":\"$1\"}"
}

status_of() { # TABLE
	post DescribeTable "{\"TableName\":\"$1\"}" | jq -er '.Table.TableStatus // .__type'
}

cluster_json() {
	ddb status --json | jq ".cluster"
}

groups_on() { # NODE
	"$SAY" "$DDB_HOME" tool "unix:run/node-$1.sock" 'node_status{}' | grep -o 'group_state{group=[0-9]*' | cut -d= -f2 | sort -nu
}

node_is() { # NODE UP
	[ "$(cluster_json | jq ".nodes[] | select(.name == \"$1\").up")" = "$2" ]
}

# The node dies and cannot come back until node_back.
node_down() { # NODE
	local pid
	pid=$(pid_of ddb-node "$1")
	expect_death "node-$1 exit 6"
	kill -STOP "$(<"$DDB_HOME/ddb.pid")"
	kill -9 "$pid"
	exec {HELD}>"$DDB_HOME/node-$1/lock"
	wait_for flock -n "$HELD"
	kill -CONT "$(<"$DDB_HOME/ddb.pid")"
	wait_for node_is "$1" false
}

node_back() {
	exec {HELD}>&-
}
