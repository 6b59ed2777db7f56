#!/usr/bin/env bats
# How many requests prune and the other commands for operators make to a bucket.
load bash/helpers
load bash/bucket

setup() {
	bucket_start
	cluster_start --replicas 1
	bucket_use
}

add_tables() { # NUMBER...: each with two backups
	local i
	for i; do
		ddb create "table$i" --key id --provisioned 5:5
		ddb backup "table$i"
		ddb backup "table$i"
	done
}

# Only requests about tables and backups count, because the agent makes others meanwhile.
count() { # COMMAND...
	bucket_forget
	ddb-archive "$@" >/dev/null || return
	bucket_count '/(t|backup|lost)/'
}

# The agent reads a table in its first round after that was made.  Of two rounds that end, one has begun after now.
await_round() {
	for _ in 1 2; do
		bucket_forget
		wait_for bucket_saw '^PUT .*[0-9a-f]{32}/commit/'
	done
}

reads_no_table() { # COMMAND...
	count "$@" && refute bucket_saw '/t/[0-9a-f]'
}

snapshots() { # TABLE
	ddb-archive list --snapshots --json "$1" | wc -l
}

new_snapshot() { # TABLE
	ddb put "$1" '{"id":"1"}'
	ddb-archive push "$1"
	ddb put "$1" '{"id":"2"}'
	ddb-archive snapshot "$1"
}

@test "prune and mend --changed: an idle table costs no request of its own" {
	add_tables 1 2
	reads_no_table prune
	wait_for reads_no_table mend --changed
	new_snapshot table2
	count mend --changed
	bucket_saw '^GET .*/snap/'
	reads_no_table prune
	run -2 ddb-archive mend --changed --backups
}

prune_leaves() { # SNAPSHOTS
	ddb-archive prune --keep-within 3s && [ "$(snapshots things)" = "$1" ]
}

# bats test_tags=long
@test "prune: an idle table is pruned when its backup is deleted, and when its snapshot leaves the period" {
	local arn
	ddb create things --key id --provisioned 5:5
	arn=$(ddb backup things)
	new_snapshot things
	new_snapshot things
	wait_for prune_leaves 2 # the backup's, and the newest
	wait_for reads_no_table prune --keep-within 3s
	assert [ "$(snapshots things)" -gt 1 ]
	ddb backup --delete "$arn"
	prune_leaves 1
	new_snapshot things
	wait_for prune_leaves 1
}

# bats test_tags=long
@test "ten times the tables and backups take at most twelve times the requests, and those run concurrently" {
	local -A few
	local command words many commands=('prune --keep-within 9d' verify 'verify --checksums' list 'list --gaps' status 'mend --backups' drill)
	add_tables 1 2
	await_round
	for command in "${commands[@]}"; do
		read -ra words <<<"$command"
		few[$command]=$(count "${words[@]}")
	done
	add_tables {3..20}
	await_round
	bucket_set delay 30
	for command in "${commands[@]}"; do
		read -ra words <<<"$command"
		many=$(count "${words[@]}")
		echo "$command: ${few[$command]} and $many requests, $(bucket_at_once) at once"
		assert [ "$many" -le $((12 * ${few[$command]})) ]
		((many < 10)) || assert [ "$(bucket_at_once)" -ge 4 ]
	done
}
