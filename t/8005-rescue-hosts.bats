# ddb rescue on the host that is left of three.  The hosts are loopback addresses of this machine, or network namespaces.
load bash/helpers
load bash/homes
load bash/bank
load bash/hosts
load bash/s3

declare -gA NUMBER=([a]=1 [b]=2 [c]=3 [d]=4 [e]=5)

setup() {
	expect_faults
	temp_dir
	choose_net
	unset DDB_TOKEN DDB_SECRET
	expect_death '(hostd|supervisor) exit 7' # on a host that is shut out, unless the supervisor's signal comes first
}

teardown() {
	local host
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,hostd,autoadmin,node-*}.log || true
	touch "$TEMP/stop"
	for host in "${!NUMBER[@]}"; do
		dies "$host"
	done
	hosts_stop
	s3_stop
	temp_remove
}

dies() { # HOST
	local pid pids
	mapfile -t pids < <(cat "$TEMP/$1/ddb.pid" 2>/dev/null; pgrep -f -- "--home $TEMP/$1( |\$)")
	kill -KILL "${pids[@]}" 2>/dev/null || :
	for pid in "${pids[@]}"; do
		wait_for is_dead "$pid"
	done
}

talk_to() { # HOST
	DDB_PORT=$(<"$TEMP/$1/port")
	export DDB_PORT
	eval "$(at "$1" env)"
}

is_whole() { # HOST
	at "$1" status --json | jq -e '.cluster.redundancy | .replicas == 3 and .short == 0' && at "$1" status
}

# Until the file `stop` is there.  Prints the token of each transfer that was acknowledged.
transfers() { # NAME
	local i from
	for ((i = 0; ; i++)); do
		[ ! -e "$TEMP/stop" ] || return 0
		from=$((RANDOM % ACCOUNTS))
		if WAIT_SECONDS=0 transferred $from $(((from + 1) % ACCOUNTS)) 1 "$1-$i"; then echo "$1-$i"; fi
	done
}

has_lines() { # FILE N
	[ "$(wc -l <"$1")" -ge "$2" ]
}

has_children() { # HOST
	[ "$(grep -c 'created by the split of group' "$TEMP/$1/log/node-$1.log")" -ge 2 ]
}

index_is_table() { # HOST TABLE
	assert_equal "$(at "$1" scan "$2" --consistent | jq -Sc . | sort)" "$(at "$1" scan "$2" --index by-v | jq -Sc . | sort)"
}

# bats test_tags=long
@test "rescue: two hosts die under transfers; two others join the survivor, and the old ones stop when they return" {
	local token host total payments acknowledged pids=()
	token=$(enrol a init)
	enrol b join "$token"
	enrol c join "$token"
	wait_for is_whole c
	talk_to c
	bank_open
	at c index even add by-v=v:N
	at c index odd add by-v=v:N
	for host in 1 2 3; do
		transfers "client$host" >>"$TEMP/acknowledged" 3>&- &
		pids+=($!)
	done
	wait_for has_lines "$TEMP/acknowledged" 10

	# What was acknowledged so far is on the survivor when that has seen the later splits.
	acknowledged=$(wc -l <"$TEMP/acknowledged")
	at c split even
	at c split odd
	wait_for has_children c
	wait_for has_lines "$TEMP/acknowledged" $((acknowledged + 40))
	dies a
	dies b
	touch "$TEMP/stop"
	dies c
	kill "${pids[@]}" 2>/dev/null || :

	at c rescue --yes --json >"$TEMP/report"
	at c up -d --port 0
	run -5 enrol d join "$token" --via "$NET.3"
	token=$(at c token)
	enrol d join "$token"
	enrol e join "$token"
	wait_for is_whole d
	talk_to e
	read -r total payments < <(bank_read)
	[ "$payments" -ge "$acknowledged" ]
	# A transfer moves 1, so each that is listed with one item explains a difference of 1.
	[ $(((total - ACCOUNTS * START) ** 2)) -le $(($(jq '[.transactions[] | select(.state != "cancelled" and (.items | length) == 1)] | length' "$TEMP/report") ** 2)) ]
	wait_for index_is_table d even
	wait_for index_is_table d odd

	cp "$TEMP/c/cluster" "$TEMP/cluster"
	for host in a b; do
		at $host up -d --port 0 >/dev/null 2>&1 &
	done
	for host in a b; do
		wait_for grep -q 'a rescue has shut it out' "$TEMP/$host/removed"
		wait_for test ! -s "$TEMP/$host/ddb.pid"
		run -7 at $host up -d --port 0
		assert_output --partial 'a rescue has shut it out'
	done
	run -7 at a rescue --yes
	cmp "$TEMP/c/cluster" "$TEMP/cluster"
	assert_equal "$(bank_read)" "$total $payments"
	transferred 0 1 1 afterwards
	wait_for is_whole c
}

status_says() { # TEXT COMMAND...
	local said
	said=$("${@:2}" status 2>&1) || :
	grep -- "$1" <<<"$said" || { echo "$said" >&2 && return 1; }
}

objects() { # FOLDER
	find "$1" -type f -not -path '*/_tmp/*' | sort
}

# bats test_tags=long
@test "rescue: old hosts stop when they find the fence or reach the survivor, and leave the archive alone" {
	local token host old before hostd pids=()
	token=$(enrol a init)
	enrol b join "$token"
	enrol c join "$token"
	wait_for is_whole c
	mkdir "$TEMP/repo"
	at a config set archive "dir:$TEMP/repo"
	at a create notes --key id
	at a recovery notes on
	at a put notes '{"id":"1"}'
	old=$(awk '$1 == "cluster" { print $2 }' "$TEMP/a/cluster")
	wait_for test -d "$TEMP/repo/$old/commit"
	wait_for archive_rows --home "$TEMP/a" table/
	wait_for is_whole c
	dies c
	before=$(date -u +%FT%T.999999Z)
	dies a
	dies b

	run -0 at c rescue --dry-run
	assert_output --partial 'a key that was revoked since then WORKS AGAIN'
	assert_output --partial "One that reaches the archive dir:$TEMP/repo stops"
	refute test -e "$TEMP/repo/$old/fenced"
	at c rescue --yes --json >"$TEMP/report"
	[ -e "$TEMP/repo/$old/fenced" ]
	jq -e '.old_hosts_stopped_by == ["survivor", "archive"]' "$TEMP/report"
	jq -e --arg before "$before" '.catalogue_until | . > "2020" and .[:19] <= $before[:19]' "$TEMP/report"
	at c up -d --port 0
	at c events --json | jq -se --arg old "$old" --slurpfile report "$TEMP/report" '
		map(select(.kind == "rescue")) | length == 1 and (.[0].text | contains($old) and contains($report[0].catalogue_until))'
	wait_for test ! -e "$TEMP/c/predecessor"
	objects "$TEMP/repo/$old" >"$TEMP/objects"
	grep -x "$TEMP/repo/$old/fenced" "$TEMP/objects"

	# While the survivor's ddb-hostd hangs, only the fence tells the two of the rescue.
	mapfile -t hostd < <(pgrep -f -- "ddb-hostd .*--home $TEMP/c( |\$)")
	kill -STOP "${hostd[@]}"
	for host in a b; do
		run -7 at $host up -d --port 0
		grep 'has fenced its archive' "$TEMP/$host/log/archive.log"
		wait_for test ! -s "$TEMP/$host/ddb.pid"
		rm "$TEMP/$host/removed" "$TEMP/$host"/log/*
	done
	run ! ddb-archive probe --home "$TEMP/a"
	assert_output --partial 'has fenced its archive'
	diff "$TEMP/objects" <(objects "$TEMP/repo/$old")

	# Without the fence they start, and serve.
	rm "$TEMP/repo/$old/fenced"
	for host in a b; do
		at $host up -d --port 0 &
		pids+=($!)
	done
	wait "${pids[@]}"
	wait_for at a put notes '{"id":"zombie"}'
	wait_for status_says 'host c belongs to another cluster' at a

	kill -CONT "${hostd[@]}"
	for host in a b; do
		wait_for test ! -s "$TEMP/$host/ddb.pid"
		grep 'a rescue has shut it out, so it no longer serves requests' "$TEMP/$host/log/ddb.log"
	done

	# Without its mark a home is one that has not heard of the rescue.
	for host in a b; do
		rm -r "$TEMP/$host/removed" "$TEMP/$host"/log/*
		run -7 at $host up -d --port 0
		assert_output --partial 'a rescue has shut it out, so it no longer serves requests'
		assert_not_exists "$TEMP/$host/log/node-$host.log"
		run ! at $host status
		assert_output --partial 'no longer belongs to its cluster'
	done
	at c put notes '{"id":"2"}'
	ddb-archive push --home "$TEMP/c" notes
}

by_hand() { # [LINE OF THE CLUSTER FILE]
	local host pids=()
	hosts_start a b c
	mkdir -p "$TEMP/a/log"
	cat >"$TEMP/a/cluster" <<-END
		format $NEWEST_LEVEL
		cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604
		region eu-central-1
		node 1 a zone a addr tls:10.77.0.1:7001 incarnation 1
		node 2 b zone b addr tls:10.77.0.2:7001 incarnation 2
		node 3 c zone c addr tls:10.77.0.3:7001 incarnation 3
		memds tls:10.77.0.1:7002
		autoadmin tls:10.77.0.1:7003
		router tls:10.77.0.1:7004
		router tls:10.77.0.3:7004
	END
	[ $# -eq 0 ] || echo "$1" >>"$TEMP/a/cluster"
	ddb cert host 10.77.0.1 --home "$TEMP/a"
	ddb cert host 10.77.0.2 --home "$TEMP/a" --out "$TEMP/b"
	ddb cert host 10.77.0.3 --home "$TEMP/a" --out "$TEMP/c"
	for host in a b c; do
		on $host ddb up -d --new-cluster 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
}

# bats test_tags=long
@test "rescue: a host of a hand-written cluster, without memds and autoadmin, is refused while another answers" {
	local host pids=()
	by_hand
	on c ddb create notes --key id
	on c ddb put notes '{"id":"1"}'
	wait_for on c bash -c "$(declare -f applied); applied"
	dies a
	dies c
	run -1 on c ddb rescue --yes
	assert_line --partial 'node b is still reachable at tls:10.77.0.2:7001'
	dies b
	run -0 on c ddb rescue --yes
	assert_line '  The cluster has no shared archive that could tell them of the rescue.'
	assert_line '  Nothing can stop them.'
	on c ddb up -d 3>&-
	on c ddb get notes 1 --consistent

	# The two are a quorum of the old cluster, and can do nothing to the new one.
	pids=()
	for host in a b; do
		on $host ddb up -d 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	wait_for on a ddb del notes 1
	wait_for grep -rqE 'certificate.* (is of|belongs to) another cluster' "$TEMP/a/log"
	wait_for status_says 'belongs to another cluster.*ddb rescue' on a ddb
	run -1 status_says hangs on a ddb
	on c ddb get notes 1 --consistent
	wait_for on c ddb status
}

is_shut_out() { # HOST
	[ ! -s "$TEMP/$1/ddb.pid" ] && grep 'a rescue has shut it out, so it no longer serves requests' "$TEMP/$1/log/ddb.log"
}

# bats test_tags=long
@test "rescue: the fence stops a running host of a hand-written cluster, which has archived nothing" {
	mkdir "$TEMP/repo"
	by_hand "archive dir:$TEMP/repo"
	on c ddb create notes --key id
	wait_for on c bash -c "$(declare -f applied); applied"
	dies c
	on c ip route add prohibit 10.77.0.1/32
	on c ip route add prohibit 10.77.0.2/32
	wait_for on a ddb put notes '{"id":"zombie"}'
	run -1 on c ddb rescue --yes
	assert_output --partial 'still write to its archive'
	run -0 on c ddb rescue --yes --stop-old-hosts
	assert_line --partial 'ACKNOWLEDGE WRITES that the new cluster never gets'
	wait_for is_shut_out a
	run -7 on a ddb up -d 3>&-
	assert_output --partial 'a rescue has shut it out'
	on c ddb up -d 3>&-
	on c ddb put notes '{"id":"1"}'
	wait_for test ! -e "$TEMP/c/predecessor"
	wait_for on c ddb status
}

has_new_commits() { # FILE with the names of the old ones
	find "$TEMP"/repo/*/commit -type f | grep -vxFf "$1"
}

# bats test_tags=long
@test "rescue: it is refused while hosts that it cannot reach write to the archive, unless they are to be stopped" {
	mkdir "$TEMP/repo"
	by_hand "archive dir:$TEMP/repo"
	on c ddb create notes --key id
	on c ddb recovery notes on
	wait_for on c bash -c "$(declare -f applied); applied"
	dies c
	on c ip route add prohibit 10.77.0.1/32
	on c ip route add prohibit 10.77.0.2/32
	find "$TEMP/repo" >"$TEMP/objects"
	wait_for has_new_commits "$TEMP/objects"

	on c ddb rescue --dry-run
	run -1 on c ddb rescue --yes
	assert_output --partial 'still write to its archive'
	assert_no_output search_with find "$TEMP/repo" "$TEMP/c" -name fenced -o -name 'before-rescue-*' -o -name rescue.new
	wait_for on a ddb put notes '{"id":"1"}'
	on c ddb rescue --yes --stop-old-hosts
	wait_for is_shut_out a
}

# bats test_tags=long
@test "rescue: it sees a writer of the archive whose clock is far behind" {
	local reach=$TEMP/repo/5e0c4d1b8a0f4f0c9a51e2a7d3f1b604/reach host rescue code=0
	mkdir "$TEMP/repo"
	by_hand "archive dir:$TEMP/repo"
	on c ddb create notes --key id
	for host in a b c; do
		dies $host
	done
	rm -rf "${reach%/*}" # it becomes the archive of a version without heartbeats
	mkdir -p "$reach"
	touch "$reach/0000000000000001"

	on c ddb rescue --yes >"$TEMP/said" 2>&1 3>&- &
	rescue=$!
	wait_for grep 'watching the archive' "$TEMP/said"
	touch "$reach/0000000000000002"
	wait $rescue || code=$?
	assert_equal "$code" 1
	grep 'still write to its archive' "$TEMP/said"
}

dead_cluster_with_archive() {
	local host
	mkdir "$TEMP/repo"
	by_hand "archive dir:$TEMP/repo"
	on c ddb create notes --key id
	wait_for on c bash -c "$(declare -f applied); applied"
	for host in a b c; do
		dies $host
	done
}

has_gone_on_with_a_warning() {
	assert_line --partial 'it is NOT KNOWN whether other hosts still write to the archive, and the rescue continues'
	assert_line --partial 'rescued; the report and the old files are in'
	assert_no_output search_with find "$TEMP/repo" "$TEMP/c" -name 'fence*'
}

# bats test_tags=long
@test "rescue: an archive without heartbeats gets no fence, not even from the new cluster" {
	dead_cluster_with_archive
	rm -rf "${TEMP:?}"/repo/*/commit
	run -2 on c ddb rescue --yes --stop-old-hosts --keep-old-hosts
	run -0 on c ddb rescue --yes
	assert_line --partial 'so it cannot show whether other hosts still run'
	on c ddb up -d 3>&-
	wait_for test ! -e "$TEMP/c/predecessor"
	has_gone_on_with_a_warning
}

# bats test_tags=long
@test "rescue: if the archive cannot be read, it says so and goes on" {
	local commits=$TEMP/repo/5e0c4d1b8a0f4f0c9a51e2a7d3f1b604/commit
	dead_cluster_with_archive
	rm -rf "$commits"
	mkdir -p "${commits%/*}"
	ln -s commit "$commits" # not even root can read that
	run -0 on c ddb rescue --yes
	assert_line --partial "the archive dir:$TEMP/repo could not be read"
	has_gone_on_with_a_warning
}

# bats test_tags=long
@test "rescue: if the watch of the archive hangs, it says so after a minute and goes on" {
	dead_cluster_with_archive
	mkdir "$TEMP/bin"
	cp "$DDB_TEST_BIN"/{ddb,ddb-admin,ddb-node} "$TEMP/bin"
	cat >"$TEMP/bin/ddb-archive" <<-END
		#!/bin/sh
		[ "\$1" != probe ] || exec tail -f /dev/null
		exec "$DDB_TEST_BIN/ddb-archive" "\$@"
	END
	chmod +x "$TEMP/bin/ddb-archive"
	run -0 on c "$TEMP/bin/ddb" rescue --yes
	assert_line --partial "the check for other writers to the archive dir:$TEMP/repo did not finish within 60 s"
	has_gone_on_with_a_warning
}

# bats test_tags=long
@test "rescue: the fence in a bucket stops the old hosts while the survivor is down" {
	local token host
	s3_start
	token=$(enrol a init)
	enrol b join "$token"
	enrol c join "$token"
	wait_for is_whole c
	at a config set archive "s3://test/ddb endpoint http://127.0.0.1:$(<"$S3/port") path-style"
	at a create notes --key id
	for host in a b c; do
		wait_for grep -q '^archive s3' "$TEMP/$host/cluster"
	done
	wait_for is_whole c
	dies c
	dies a
	dies b
	run -0 at c rescue --yes
	refute_output --partial 'not fenced yet'
	for host in a b; do
		# The reason is in the log before the host stops, even if the log is slow.
		DDB_FAULT=log.write:delay=500ms run -7 at $host up -d --port 0
		assert_output --partial 'a rescue has shut it out'
		grep 'has fenced its archive' "$TEMP/$host/log/archive.log"
	done
	at c up -d --port 0
	at c put notes '{"id":"1"}'
	wait_for test ! -e "$TEMP/c/predecessor"
}

@test "rescue: before anything is given up, it names the hosts that may still have it" {
	local token
	token=$(enrol a init)
	enrol b join "$token"
	enrol c join "$token"
	at a create notes --key id
	at a put notes '{"id":"kept"}'
	wait_for is_whole a
	export DDB_HOME=$TEMP/a
	ddb down
	rm -r "$TEMP/a/node-a/wal"
	run -1 at a rescue --yes --accept-loss
	assert_output --partial 'node b is still reachable'
	at b down
	at c down
	run -3 --separate-stderr at a rescue --yes
	assert_line --partial 'MAY HAVE WHAT IS LISTED AS LOST.  Their nodes: b c.'
	assert_regex "$stderr" 'may be intact on the nodes of other hosts: b c'
	assert_equal "$(at a rescue --dry-run --accept-loss --json | jq -c .other_nodes)" '["b","c"]'
	run -0 at b rescue --dry-run
	refute_output --partial 'MAY HAVE'
}
