#!/usr/bin/env bats
# prune in a bucket that is full, that deletes nothing, or that keeps all versions.  t/unit/ddb-archive/prune/ has the rules.
# prepare: t/tools/conda seaweedfs weed
load bash/helpers
load bash/bucket

# Three snapshots of about 80 kB, and a backup of the first.
begin() { # OPTION..., for ddb up
	local i
	bucket_start
	cluster_start --replicas 1 "$@"
	ddb config set archive-heartbeat 200ms
	bucket_use
	ddb create notes --key id --provisioned 500:500
	for i in 1 2 3; do
		ddb put notes "{\"id\":\"1\",\"round\":$i,\"v\":\"$(head -c 80000 /dev/urandom | base64 -w 0)\"}"
		ddb-archive snapshot notes
		((i > 1)) || BACKUP=$(ddb backup notes)
	done
}

parts() {
	bucket_repo list | grep -c '/snap/.*/00000000'
}

stored_bytes() {
	bucket_repo list | awk '{ n += $1 } END { print n }'
}

round_of() { # RESTORE-OPTION...
	ddb-archive restore notes --print "$@" | jq -r .round.N
}

# As the agent starts it.
routine_prune() {
	bash -c 'DDB_ARCHIVE_LEADER=$$ ddb-archive prune --quiet "$@"; exit' - "$@"
}

frees_a_full_bucket() {
	fake_is "quota $(($(stored_bytes) - 40000))"
	run -0 ddb-archive prune --keep-within 1ms
	assert_line --regexp '^notes: [0-9]+ objects deleted, [0-9]+K freed$'
	assert_equal "$(parts)" 2

	fake_is "quota $(($(stored_bytes) - 40000))"
	run ! ddb backup --delete "$BACKUP"
	assert_output --partial "run: ddb-archive prune --delete-backup ${BACKUP##*/}"
	run -0 ddb-archive prune --keep-within 1ms --delete-backup "${BACKUP##*/}"
	assert_equal "$(parts)" 1
	ddb put notes '{"id":"1","round":4}'
	assert_equal "$(round_of)" 4
	refute has_output -F "${BACKUP##*/}" ddb backup --list
	ddb-archive verify
}

@test "full bucket: prune frees history, and the backup that DeleteBackup cannot delete" {
	begin
	frees_a_full_bucket
}

# bats test_tags=long
@test "full bucket: the same at format level 10" {
	begin --format-level 10
	frees_a_full_bucket
	refute has_output -F /commit/ bucket_repo list
}

# bats test_tags=long
@test "full bucket: garbage goes first, and if no commit fits at all, prune says so and finishes later" {
	begin
	routine_prune --keep-within 1ms
	assert_equal "$(parts)" 3
	fake_is "quota $(($(stored_bytes) - 40000))"
	run -0 ddb-archive prune
	assert_equal "$(parts)" 2

	fake_is 'quota 0'
	run ! ddb-archive prune --keep-within 1ms --delete-backup "$BACKUP"
	assert_output --partial 'the repository is still full'
	assert_equal "$(parts)" 1
	fake_is
	ddb-archive prune --keep-within 1ms --delete-backup "$BACKUP"
	assert_equal "$(round_of)" 3
	ddb-archive verify
}

# This is what the command s3.bucket.quota.enforce does to a bucket that is over its quota, or within it again.
seaweedfs_is_full() { # true|false
	local master
	master=$(tr '\0' '\n' <"/proc/$(<"$S3/pid")/cmdline" | sed -n 's/^-master\.port.*=//p' | paste -s -d .)
	"$("$DDB_ROOT/t/tools/conda" seaweedfs weed)" shell -master="127.0.0.1:$master" \
		<<<"fs.configure -locationPrefix=/buckets/test/ -readOnly=$1 $([ "$1" = true ] || echo -delete) -apply"
}

# bats test_tags=long
@test "full bucket: SeaweedFS responds with an internal error, and prune frees history all the same" {
	S3_SERVER=seaweedfs s3_start
	begin
	seaweedfs_is_full true
	run ! ddb-archive prune --keep-within 1ms
	assert_output --partial 'the bucket may be over its quota'
	assert_output --partial 'the repository is still full'
	assert_equal "$(parts)" 2
	seaweedfs_is_full false
	wait_for ddb-archive prune --keep-within 1ms
	assert_equal "$(round_of)" 3
	ddb-archive verify
}

@test "a key that may not delete: only a prune by hand fails, and the agent's does not keep trying" {
	begin
	fake_is no-delete
	bucket_forget
	run -5 ddb-archive prune --keep-within 1ms
	assert_output --regexp '[0-9]+ objects with [0-9]+K are not needed, but cannot be deleted .*AccessDenied.* with credentials that are allowed to delete'
	assert_equal "$(bucket_count '^DELETE .*/t/')" 1
	bucket_forget
	run -0 routine_prune --keep-within 1ms
	refute bucket_saw '^DELETE .*/t/|^LIST .*prefix=[^&]*[0-9a-f]{32}/( |&)'
	ddb put notes '{"id":"1","round":4}'
	assert_equal "$(round_of)" 4
	wait_for ddb status

	fake_is
	run -0 ddb-archive prune
	assert_line --partial 'objects deleted'
	assert_equal "$(parts)" 2
}

# bats test_tags=long
@test "Object Lock: prune says that nothing is freed, and the agent's does not list the delete markers every hour" {
	begin
	fake_is object-lock 'order reversed'
	run -0 ddb-archive prune --keep-within 1ms
	assert_line --regexp '^notes: [0-9]+ objects deleted, 0 freed$'
	assert_line --partial 'the bucket keeps the versions of deleted objects'
	assert_equal "$(parts)" 2
	: >"$FAKE/lists"
	run -0 routine_prune
	refute grep -v '^0 ' "$FAKE/lists"
	assert_equal "$(round_of)" 3
	wait_for ddb status
}

# bats test_tags=long
@test "prune: an abandoned upload is deleted after a day, but not while the notice of a loss exists" {
	local name copy hours
	own_clocks
	begin
	ddb down
	name=$(bucket_repo list | grep -om 1 '[^ ]*/log/')$(printf %016x-%016x-%016x 999 1 1)
	echo abandoned | bucket_repo put "$name" "$name.bak"
	copy=$(echo "$DDB_HOME"/archive-state/commit-*)
	touch "${copy/commit-/vanished-}"
	for hours in 1 27 28; do
		clock_set all +${hours}h
		ddb-archive prune --trust-clock
	done
	assert_equal "$(bucket_repo list "$name" | wc -l)" 2
	assert [ "$(bucket_repo list | grep -c /commit/)" -le 17 ]
	rm "${copy/commit-/vanished-}"
	ddb-archive prune --trust-clock
	assert_equal "$(bucket_repo list "$name")" "10 $name.bak"
	assert_equal "$(round_of --offline)" 3
}

# SeaweedFS needs several seconds for the first write to a bucket.  So the probe of `ddb config set archive` must wait
# longer than the health probes of the agent, which give up after 3 s of silence.
# bats test_tags=long
@test "new bucket: it can become the archive although a request takes several seconds" {
	local setting
	bucket_start
	cluster_start --replicas 1
	bucket_set delay 8000
	bucket_use 3>&- &
	setting=$!
	wait_for bucket_saw '^PUT .*/probe/'
	bucket_set delay
	wait "$setting"
	grep -F "archive $BUCKET_URL " "$DDB_HOME/cluster"
}
