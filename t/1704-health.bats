#!/usr/bin/env bats
# What is wrong with a cluster whose processes all run: GET /ready, the verdict of ddb status, events and metrics.
load bash/helpers
load bash/s3

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${FAKE_PID:-}" ] || kill "$FAKE_PID"
	cluster_teardown
}

noted() { # KIND TEXT
	ddb events --since 1d --json | jq -se --arg kind "$1" --arg text "$2" 'any(.[]; .kind == $kind and (.text | test($text)))'
}

troubles_are() { # KIND NUMBER
	ddb metrics | grep -Fx "ddb_autoadmin_troubles{instance=\"autoadmin\",kind=\"$1\"} $2"
}

says() { # TEXT: ddb status -q fails with it
	local code=0
	ddb status -q 2>"$TEMP/said" || code=$?
	[ "$code" = 1 ] && grep -E "$1" "$TEMP/said"
}

ready_is() { # STATUS TEXT
	[ "$(curl -sS -m 30 -w '%{http_code}' "http://127.0.0.1:$DDB_PORT/ready")" = "$2"$'\n'"$1" ]
}

# bats test_tags=long
@test "health: ddb status fails while a router cannot use its changed credentials" {
	cluster_start --replicas 1
	chmod 644 "$DDB_HOME/credentials"
	kill -HUP "$(pid_of ddb-router)"
	wait_for says 'root keys that were deleted there still work'
	chmod 600 "$DDB_HOME/credentials"
	kill -HUP "$(pid_of ddb-router)"
	wait_for ddb status -q
}

# bats test_tags=long
@test "health: ddb status gives its reason when its output is discarded, and in its JSON" {
	cluster_start --replicas 1
	mv "$DDB_HOME/run/router.sock" "$DDB_HOME/run/hidden"
	run -1 sh -c 'ddb status >/dev/null'
	assert_output --partial 'router is down'
	run -1 sh -c 'ddb status --json >/dev/null'
	assert_output --partial 'router is down'
	run -1 ddb status --json
	jq -e '.verdict | startswith("problem: router is down")' <<<"$output"
}

# bats test_tags=long
@test "health: ddb status names a node that answers it, but not autoadmin" {
	local b
	expect_faults
	cluster_start
	b=$(pid_of ddb-node b)
	kill -STOP "$b"
	ln -sf node-a.sock "$DDB_HOME/run/node-b.sock" # node a answers in its place
	wait_for says 'autoadmin does not hear from node b'
	run -1 sh -c 'ddb status >/dev/null'
	assert_output --partial 'autoadmin does not hear from node b'
	kill -CONT "$b"
}

@test "health: GET /ready fails while the router hears no memds, or nodes of too few zones" {
	local a b memds
	expect_faults
	cluster_start
	a=$(pid_of ddb-node a) b=$(pid_of ddb-node b) memds=$(pid_of ddb-memds)
	wait_for ready_is 200 ready

	# A stopped process keeps its connections open, as a cut link does.
	kill -STOP "$a" "$b"
	wait_for ready_is 503 'not ready: nodes answer in 1 of 3 zones, which is too few for a quorum'
	run -0 curl -fsS "http://127.0.0.1:$DDB_PORT/"
	assert_output --partial healthy
	kill -CONT "$b"
	wait_for ready_is 200 ready
	kill -CONT "$a"

	kill -STOP "$memds"
	wait_for ready_is 503 'not ready: memds does not answer, or does not know all tables yet'
	run -0 curl -sS --parallel --parallel-immediate --head "http://127.0.0.1:$DDB_PORT/ready?[1-20]"
	assert_equal "$(grep -c 'HTTP/1.1 503' <<<"$output")" 20
	kill -CONT "$memds"
	wait_for ready_is 200 ready
}

# bats test_tags=long
@test "health: an archive that cannot be written is a trouble until it can be" {
	cluster_start
	ddb create music --key k:S
	run -0 ddb status -q
	troubles_are archive 0
	wait_for break_archive
	wait_for says '^ddb: the archive cannot be written from .*: .*archive.*Not a directory'
	assert_equal "$(ddb status --json | jq -c '[.troubles[].kind]')" '["archive"]'
	troubles_are archive 1
	wait_for noted archive '^the archive cannot be written'
	rm "$DDB_HOME/archive"
	wait_for ddb status -q
	wait_for noted archive '^the archive works again'
	troubles_are archive 0
	assert_no_output search_with find "$DDB_HOME/archive" -path '*probe*' -type f
}

# bats test_tags=long
@test "health: an archive that fails only for some objects is a trouble, too" {
	local id
	cluster_start
	ddb create music --key k:S
	ddb put music '{"k":"a"}'                       # an empty table needs no object
	id=$(ddb status --json | jq -r .cluster.cluster)
	mkdir -p "$DDB_HOME/archive/$id"
	: >"$DDB_HOME/archive/$id/t"                     # where the objects of tables belong
	post UpdateContinuousBackups '{"TableName":"music","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}'
	wait_for says '^ddb: the archive fails for .*Not a directory'
}

# bats test_tags=long
@test "health: a bucket that refuses the key is a trouble until it takes it" {
	cluster_start
	ddb down
	fake_start
	export AWS_SHARED_CREDENTIALS_FILE=$TEMP/keys
	printf '[backups]\naws_access_key_id = AKIDEXAMPLE\naws_secret_access_key = secret\n' >"$TEMP/keys"
	chmod 600 "$TEMP/keys"
	echo "archive s3://backups/ddb endpoint http://127.0.0.1:$(<"$FAKE/port") profile backups path-style" >>"$DDB_HOME/cluster"
	cluster_start
	ddb create music --key k:S
	run -0 ddb status -q
	fake_does '403 AccessDenied'
	wait_for says '^ddb: the archive cannot be written from .*AccessDenied'
	fake_does ok
	wait_for ddb status -q
}

# bats test_tags=long
@test "health: an open finding of the scrub is a trouble until a run finds the data sound" {
	cluster_start
	mkdir -p "$DDB_HOME/scrub/findings"
	echo '{"id":"0123abcd","verdict":"media","scope":"store/a","first_us":1,"last_us":1,"node":"a","file":"1.run","from":0,"to":9}' \
		>"$DDB_HOME/scrub/findings/0123abcd.json"
	run -0 ddb-scrub findings
	assert_output --partial 'node a: 1.run is damaged'
	wait_for noted scrub '^the scrub has 1 open finding in '
	troubles_are scrub 1
	run -1 ddb status -q
	assert_output --regexp '^ddb: the scrub has 1 open finding in [^ ]*: some data is damaged[^:]*$'
	ddb-scrub run --limit-rate 1G
	run -0 ddb status -q
	wait_for noted scrub '^the scrub has no open finding any more'
	troubles_are scrub 0
}

# bats test_tags=long
@test "health: partitions without a leader are a trouble" {
	local other stopped
	expect_faults
	cluster_start
	ddb node add d --zone zone-a
	ddb node add e --zone zone-b
	ddb create music --key k:S
	# The catalogue keeps its quorum without these two, and a partition of the table does not.
	has_pair() {
		other=$(ddb status --json | jq -er '.cluster | [.catalogue.replicas[].node] as $cat |
			first(.tables[].partitions[] | [.replicas[].node] | select(length == 3) | select(. - $cat | length > 0) |
			(. - $cat) + (. - (. - $cat)) | .[:2] | join(" "))')
	}
	wait_for has_pair
	stopped=("$(pid_of ddb-node "${other% *}")" "$(pid_of ddb-node "${other#* }")")
	kill -STOP "${stopped[@]}"
	wait_for noted quorum '^requests fail, because partition [0-9]+ of table music .*no leader'
	troubles_are quorum 1
	kill -CONT "${stopped[@]}"
	wait_for noted quorum '^every partition has a leader again$'
	wait_for ddb status -q
}

# bats test_tags=long
@test "health: a control plane that has lost its lease is a trouble" {
	local a b
	expect_faults
	cluster_start --autoadmin-lease 1s
	a=$(pid_of ddb-node a) b=$(pid_of ddb-node b)
	kill -STOP "$a" "$b"
	is_inactive() {
		ddb status --json | jq -e 'any(.troubles[]; .kind == "control")'
	}
	wait_for is_inactive
	kill -CONT "$a" "$b"
	wait_for ddb status -q
	ddb metrics | grep -Fx 'ddb_autoadmin_active{instance="autoadmin"} 1'
}

# bats test_tags=long
@test "health: a disk that hangs is a trouble" {
	expect_faults
	cluster_start
	ddb create music --key k:S
	ddb down
	daemon_options ddb-node
	sed -i '2i case "$*" in *"--node c"*) export DDB_FAULT=wal.sync:delay=4s ;; esac' "$TEMP/with-options/ddb-node"
	cluster_start
	hangs() {
		ddb put music '{"k":"a"}' && says '^ddb: the disk of node c hangs'
	}
	wait_for hangs
	wait_for troubles_are disk 1
	# With this disk the node would not stop in time, so the teardown gets one without the fault.
	sed -i 2d "$TEMP/with-options/ddb-node"
	kill -KILL "$(pid_of ddb-node c)"
}

# bats test_tags=long
@test "health: a supervisor that hangs is a trouble" {
	local supervisor
	expect_faults
	cluster_start --replicas 1
	supervisor=$(<"$DDB_HOME/ddb.pid")
	kill -STOP "$supervisor"
	run ddb status -q
	kill -CONT "$supervisor"
	assert_failure 1
	assert_output --regexp '^ddb: the supervisor of this host hangs, [^;]*; send SIGCONT'
	wait_for ddb status -q
}

# bats test_tags=long
@test "status: notes that an index has missed changes" {
	expect_faults
	DDB_FAULT=index.gap:EIO:1 cluster_start --replicas 1
	ddb create things --key id
	run -0 ddb status
	refute_output --partial 'missed changes'
	ddb index things add by-spare=spare:N
	ddb put things '{"id":"1","spare":1}'
	wait_for eval "ddb status 2>&1 | grep 'note: a global index has missed changes since node-a started'"
}

@test "status: names the processes that have DDB_FAULT, and stays healthy" {
	expect_faults
	DDB_FAULT=index.gap:EIO cluster_start --replicas 1
	run -0 ddb status
	assert_line --regexp 'note: DDB_FAULT injects faults into .*node-a.*router'
	ddb status --json | jq -e '.processes | all(.faults_armed)'
	ddb down
	cluster_start --replicas 1
	run -0 ddb status
	refute_output --partial DDB_FAULT
	ddb status --json | jq -e '.processes | any(has("faults_armed")) | not'
}
