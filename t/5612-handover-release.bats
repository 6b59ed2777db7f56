#!/usr/bin/env bats
# In commit 72cd8ac3 ddb is the supervisor itself.  It hands over to today's ddb-up, and takes over from it.
# bats file_tags=long
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/homes
load bash/versions

setup() {
	need_release 72cd8ac3
	temp_dir
	cd "$TEMP" || return
	expect_faults
	WRITERS=()
}

teardown() {
	touch "$TEMP/enough"
	[ ${#WRITERS[@]} = 0 ] || wait "${WRITERS[@]}" || true
	homes_down
	cluster_teardown
}

# What a hand-over must keep.
supervisor_state() { # HOME
	local pid
	pid=$(<"$1/ddb.pid")
	grep -E '^(Name|Pid|SigBlk|SigIgn):' "/proc/$pid/status"
}

# The ddb of BY deploys the directory of SUPERVISOR.
deploy() { # BY SUPERVISOR HOME OPTION...
	local before
	before=$(supervisor_state "$3")
	"$1/ddb" deploy --home "$3" "${@:4}" "${2%/*}"
	assert [ "/proc/$(<"$3/ddb.pid")/exe" -ef "$2" ]
	wait_for "$1/ddb" status --home "$3"
	assert_equal "$(supervisor_state "$3")" "$before"
}

write_on() { # HOST
	local n=0
	until [ -e enough ]; do
		n=$((n + 1))
		at "$1" put music "{\"id\": \"$1$n\"}" || return
		echo "$1$n" >>written
	done
}

@test "72cd8ac3: ddb deploy goes there and back under load on three hosts, by the ddb of either version" {
	local host token pid
	local -A by=([a]=$OLD [b]=$NEW [c]=$NEW)
	choose_net
	token=$(with "$OLD" enrol a init)
	for host in b c; do with "$OLD" enrol $host join "$token"; done
	at a create music --key id
	for host in a b c; do
		write_on $host 3>&- &
		WRITERS+=($!)
	done
	for host in a b c; do deploy "${by[$host]}" "$NEW/ddb-up" $host --watch 0; done
	for host in a b c; do deploy "${by[$host]}" "$OLD/ddb" $host --watch 0; done
	touch enough
	for pid in "${WRITERS[@]}"; do wait "$pid"; done
	assert_equal "$(at b scan music --consistent | jq -r .id | sort)" "$(sort written)"
}

@test "72cd8ac3: several routers and the seed of each key outlast both hand-overs" {
	mkdir seed
	echo '{"TableName": "music", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}' >seed/table.json
	echo '{"id": "a"}' >seed/music.jsonl
	with "$OLD" cluster_start --replicas 1 --routers 2 --isolate --seed seed
	deploy "$OLD" "$NEW/ddb-up" "$DDB_HOME" --force
	AWS_ACCESS_KEY_ID=ann ddb get music a
	deploy "$NEW" "$OLD/ddb" "$DDB_HOME" --force
	AWS_ACCESS_KEY_ID=bob ddb get music a
}

@test "72cd8ac3: the parent of regions hands over in both directions" {
	with "$OLD" regions_start us-east-1,eu-west-1 --replicas 1
	deploy "$OLD" "$NEW/ddb-up" "$DDB_HOME" --force
	deploy "$NEW" "$OLD/ddb" "$DDB_HOME" --force
	wait_for ddb status --region eu-west-1
}

read_on() {
	until [ -e enough ]; do
		ddb bench --workload c --items 1000 --connections 128 --rate 300 --duration 5s >/dev/null || true
	done
}

# Only the router has yet to go from FROM to TO, whose router is slow.  Today's ddb must compare the two, and go back.
refuses_slow_router() { # FROM TO
	local pid
	mkdir slow
	cp "$2"/ddb* slow
	with "$OLD" cluster_start # both versions can run a home of the release
	cluster_stop
	with "$TEMP/slow" cluster_start
	pid=$(pid_of ddb-router)
	echo "router $1" >"$DDB_HOME/programs"
	kill "$pid"
	wait_for is_dead "$pid"
	wait_for ddb bench --load --items 1000 --duration 0
	read_on 3>&- &
	WRITERS+=($!)
	mv slow/ddb-router slow/really
	printf '%s\n' '#!/bin/bash' "DDB_FAULT=net.recv:delay=20ms exec -a ddb-router '$TEMP/slow/really' \"\$@\"" >slow/ddb-router
	chmod +x slow/ddb-router
	run -1 "$NEW/ddb" deploy --watch 8s --wait "${WAIT_SECONDS}s" "$TEMP/slow"
	assert_output --regexp 'router: since its start 99 % of GetItem take up to [0-9.]+ ms, and took [0-9.]+ ms before'
}

@test "72cd8ac3: a deploy from there goes back when the new router is slow" {
	refuses_slow_router "$OLD" "$NEW"
}

@test "72cd8ac3: a deploy to there goes back when the old router is slow" {
	refuses_slow_router "$NEW" "$OLD"
}
