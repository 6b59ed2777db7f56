#!/usr/bin/env bats
# ddb-autoadmin: tables that come and go while something dies.
load bash/helpers
load bash/autoadmin

[ -z "${DDB_BIN:-}" ] || export PATH="$DDB_BIN:$PATH"
SCHEMA='"KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"BillingMode":"PAY_PER_REQUEST"'

create() { # TABLE [CURL-OPTION...]
	post CreateTable "{\"TableName\":\"$1\",$SCHEMA}" "${@:2}"
}

is_active() { # TABLE
	[ "$(status_of "$1")" = ACTIVE ]
}

put() { # TABLE KEY
	[ "$(post PutItem "{\"TableName\":\"$1\",\"Item\":{\"pk\":{\"S\":\"$2\"}}}")" = '{}' ]
}

has() { # TABLE KEY
	post GetItem "{\"TableName\":\"$1\",\"Key\":{\"pk\":{\"S\":\"$2\"}},\"ConsistentRead\":true}" | jq -e .Item.pk.S
}

report() {
	"$SAY" "$DDB_HOME" tool unix:run/autoadmin.sock 'admin{verb="status"}'
}

only_catalogue() { # NODE
	[ "$(groups_on "$1")" = 1 ]
}

dropped_everywhere() {
	only_catalogue a && only_catalogue b && only_catalogue c
}

all_active() { # N
	[ "$(cluster_json | jq '[.tables[] | select(.status == "ACTIVE")] | length')" -eq "$1" ]
}

# bats test_tags=long
@test "autoadmin: killed right after CreateTable, the table is there whole or not at all" {
	expect_faults
	cluster_start
	made=0
	for i in 1 2 3 4 5; do
		create "tab$i" >"$TEMP/answer.$i" &
		asked=$!
		[ "$i" -lt 3 ] || wait "$asked"
		kill -9 "$(pid_of ddb-autoadmin)"
		wait "$asked" || true
		wait_for eval "status_of tab$i | grep -qE 'ACTIVE|ResourceNotFound'"
		if grep -q '"CREATING"' "$TEMP/answer.$i"; then
			wait_for is_active "tab$i"
		fi
		if is_active "tab$i"; then
			put "tab$i" k
			has "tab$i" k
			made=$((made + 1))
			[ "$(cluster_json | jq ".tables[] | select(.name == \"tab$i\").partitions | length")" -eq 4 ]
		fi
	done
	[ "$made" -ge 3 ]
}

# bats test_tags=long
@test "autoadmin: a table dropped while a node is down goes there as well once it is back" {
	expect_faults
	cluster_start
	create gone >/dev/null
	wait_for is_active gone
	wait_for eval '[ "$(groups_on c | wc -l)" -eq 5 ]'
	node_down c
	drop gone >/dev/null
	wait_for only_catalogue a
	[ "$(status_of gone)" = com.amazonaws.dynamodb.v20120810#ResourceNotFoundException ]
	node_back
	wait_for only_catalogue c
}

# bats test_tags=long
@test "autoadmin: a table created while a zone is down serves, and gets its third replica afterwards" {
	expect_faults
	cluster_start
	node_down b
	create meanwhile >/dev/null
	wait_for is_active meanwhile
	put meanwhile k
	node_back
	wait_for eval '[ "$(groups_on b | wc -l)" -eq 5 ]'
	wait_for applied
}

is_read_again() {
	[ "$(grep -c 'catalogue read' "$DDB_HOME/log/autoadmin.log")" -eq 2 ]
}

@test "autoadmin: one that has just begun waits for nodes that have not connected yet" {
	local pid
	expect_faults
	cluster_start
	pid=$(pid_of ddb-node c)
	kill -STOP "$pid"
	kill -9 "$(pid_of ddb-autoadmin)"
	wait_for is_read_again
	create early -w '%{http_code}' >"$TEMP/early" &
	kill -CONT "$pid"
	wait "$!"
	run -0 tail -c 3 "$TEMP/early"
	assert_output 200
	wait_for is_active early
}

# bats test_tags=long
@test "autoadmin: 50 tables come and go, and no id is given out twice" {
	expect_faults
	cluster_start
	for i in $(seq 50); do create "tab$i" | jq -r .TableDescription.TableId; done >"$TEMP/tables"
	wait_for all_active 50
	cluster_json | jq '.tables[].partitions[].group' >"$TEMP/groups"
	for i in $(seq 50); do drop "tab$i"; done >/dev/null
	wait_for dropped_everywhere
	kill -9 "$(pid_of ddb-autoadmin)"
	for i in $(seq 5); do
		wait_for eval "create tab$i >$TEMP/answer; grep -q CREATING $TEMP/answer"
		jq -r .TableDescription.TableId "$TEMP/answer"
	done >>"$TEMP/tables"
	wait_for all_active 5
	cluster_json | jq '.tables[].partitions[].group' >>"$TEMP/groups"
	assert_equal "$(sort -u "$TEMP/tables" | wc -l)" 55
	assert_equal "$(sort -u "$TEMP/groups" | wc -l)" 220
}

@test "autoadmin: first leaders are spread, over tables of one partition too" {
	cluster_start
	one=${SCHEMA/\"BillingMode\":\"PAY_PER_REQUEST\"/\"ProvisionedThroughput\":\{\"ReadCapacityUnits\":1,\"WriteCapacityUnits\":1\}}
	for i in 1 2 3 4 5 6; do post CreateTable "{\"TableName\":\"tab$i\",$one}" >/dev/null; done
	wait_for all_active 6
	assert_equal "$(cluster_json | jq -c '[.tables[].partitions[].replicas[] | select(.role != "follower").node] | group_by(.) | map(length)')" '[2,2,2]'
}

# bats test_tags=long
@test "autoadmin: the catalogue's leader dies during CreateTable, and what is known stays consistent" {
	expect_faults
	cluster_start
	for i in 1 2 3; do
		wait_for eval "cluster_json | jq -e '.active and ([.nodes[].up] | all)'"
		leader=$(cluster_json | jq -r '.catalogue.replicas[] | select(.role == "leader").node')
		create "tab$i" >"$TEMP/answer.$i" &
		asked=$!
		kill -9 "$(pid_of ddb-node "${leader:-a}")"
		wait "$asked" || true
		wait_for eval "status_of tab$i | grep -qE 'ACTIVE|ResourceNotFound'"
		if status_of "tab$i" | grep -q NotFound; then
			refute grep CREATING "$TEMP/answer.$i"
			wait_for eval "create tab$i | grep -qE 'CREATING|already exists'"
		fi
		wait_for is_active "tab$i"
		put "tab$i" k
	done
	assert_equal "$(post ListTables '{}')" '{"TableNames":["tab1","tab2","tab3"]}'
	for i in 1 2 3; do wait_for eval "drop tab$i | grep -q DELETING"; done
	wait_for dropped_everywhere
}

# bats test_tags=long,figure
@test "autoadmin: it, memds and the router die at once, and requests come back" {
	expect_faults
	cluster_start
	create kept >/dev/null
	wait_for is_active kept
	asked=()
	for i in $(seq 20); do
		put kept "k$i" &
		asked+=($!)
	done
	kill -9 "$(pid_of ddb-autoadmin)" "$(pid_of ddb-memds)" "$(pid_of ddb-router)"
	wait "${asked[@]}" || true
	began=$(now_ms)
	wait_for put kept after
	figure 'autoadmin, memds and the router serve again' 5000 $(($(now_ms) - began))
	for i in $(seq 20); do wait_for put kept "k$i"; done
	has kept k20
}

# bats test_tags=figure
@test "autoadmin: memds dies, and its map is whole again" {
	expect_faults
	cluster_start
	create kept >/dev/null
	wait_for is_active kept
	put kept before
	kill -9 "$(pid_of ddb-memds)"
	put kept during
	whole() {
		"$SAY" "$DDB_HOME" router unix:run/memds.sock 'lookup{table="kept" limit=9}' | grep -o 'partition{[^}]* leader=[1-9]' | wc -l | grep -qx 4
	}
	began=$(now_ms)
	wait_for whole
	figure 'the map of memds is whole again' 5000 $(($(now_ms) - began))
	run -0 "$SAY" "$DDB_HOME" router unix:run/memds.sock 'lookup{table="other"}'
	assert_output --partial 'route{result=3 '
}

@test "autoadmin: it leaves with 0 while changes wait, and cannot share a socket" {
	expect_faults
	cluster_start
	run -2 timeout 60 ddb-autoadmin --home "$DDB_HOME"
	assert_output --partial autoadmin.sock
	asked=()
	for i in $(seq 10); do
		create "tab$i" >/dev/null 2>&1 &
		asked+=($!)
	done
	timeout 60 ddb down # the teardown checks the exit code of each daemon
	wait "${asked[@]}" || true
}
