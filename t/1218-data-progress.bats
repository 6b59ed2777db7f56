#!/usr/bin/env bats
# The progress lines of the commands for items.  t/7433 has those of the archive's jobs.
load bash/helpers
shared_cluster

setup_file() {
	cluster_start --any-key --replicas 1
	ddb create big --key id
	seq -f "{\"id\":\"%g\",\"g\":\"x\",\"text\":\"$(printf %05000d 0)\"}" 600 | ddb load big
	wait_for is_counted
}

is_counted() {
	ddb desc big --json | jq -e '.ItemCount == 600'
}

setup() {
	need script bsdutils
	cd "$BATS_TEST_TMPDIR" || return 1
	ddb fault clear
}

on_terminal() { # COMMAND
	TERM=xterm run -0 script -qefc "$1" /dev/null </dev/null
}

@test "progress: load has a total and the time left for a file, also a compressed one, and no total for a pipe" {
	ddb create tab --key id
	seq -f '{"id":"%g"}' 400 | gzip >in.gz
	ddb fault add --op BatchWriteItem --delay 250ms --count 2
	on_terminal 'ddb load tab in.gz --parallel 1'
	assert_output --regexp 'tab: [0-9]+ items, [0-9]+/s, [0-9B]+ of [0-9B]+ \([0-9]+%\), [0-9ms ]+ left'
	on_terminal 'zcat in.gz | ddb load tab'
	assert_output --regexp 'tab: [0-9]+ items, [0-9]+/s'
	refute_output --partial ' of '
}

@test "progress: dump and scan count what the server has read, of all items" {
	for command in 'dump big out --segments 1' "scan big --filter 'g = 1' >out" 'scan big --count'; do
		ddb fault add --op Scan --delay 550ms --count 1
		on_terminal "ddb $command"
		assert_output --regexp 'big: [1-9][0-9]+ of 600 items, [0-9]+/s \([0-9]+%\), [0-9ms ]+ left'
	done
}

@test "progress: a scan into a pipe shows none" {
	ddb fault add --op Scan --delay 550ms --count 1
	on_terminal 'ddb scan big | wc -l'
	assert_output $'600\r'
}

@test "progress: the search for the type of an index's key counts towards the items of its table" {
	on_terminal 'ddb index big add by-g=g'
	assert_output --regexp 'looking for g: [0-9]+ of 600 items'
}

@test "progress: a dump of all tables counts them, too" {
	on_terminal 'ddb dump --all saved'
	assert_output --regexp 'big, 1 of [0-9]: [0-9]+ of 600 items'
}
