#!/usr/bin/env bats
# The archive in buckets of MinIO and SeaweedFS that have versioning or Object Lock.  t/7403 has a versioned bucket of Ceph.
# bats file_tags=long
# prepare: t/tools/conda minio-server minio && t/tools/conda seaweedfs weed
load bash/helpers
load bash/bucket

# admin METHOD PATH [BODY [CURL-OPTION...]]: a request with the key that may configure buckets; see t/tools/s3-server-of.
admin() (
	s3_env
	[ "$S3_SERVER" != seaweedfs ] || AWS_ACCESS_KEY_ID="admin"
	curl -sS --fail-with-body -X "$1" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" --aws-sigv4 aws:amz:us-east-1:s3 \
		--data-binary "${3:-}" -H 'Content-Type: application/xml' \
		-H "Content-MD5: $(printf %s "${3:-}" | openssl md5 -binary | base64)" \
		-H "x-amz-content-sha256: $(printf %s "${3:-}" | sha256sum | cut -c-64)" "${@:4}" "http://127.0.0.1:$BUCKET_SERVER_PORT/$2"
)

versioned_bucket_start() { # SERVER
	export S3_SERVER=$1
	s3_start
	bucket_start
	admin PUT 'test?versioning=' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
	has_output -F '<Status>Enabled</Status>' admin GET 'test?versioning='
}

# MinIO enables Object Lock only when it creates a bucket, so the archive goes to a second one.
locked_bucket_start() { # SERVER
	export S3_SERVER=$1
	s3_start
	bucket_start
	admin PUT locked '' -H 'x-amz-bucket-object-lock-enabled: true'
	admin PUT 'locked?object-lock=' '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
		<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
	wait_for admin PUT locked/first "$(printf %04096d 0)" # SeaweedFS needs time to create a volume for a new bucket's first object
	BUCKET_URL=s3://locked/archive
	# shellcheck disable=SC2034 # bucket_use reads it
	BUCKET_ARCHIVE[0]=$BUCKET_URL
}

new_cluster() {
	cluster_start --replicas 1
	ddb config set archive-heartbeat 1s
	bucket_use
}

replace_cluster() {
	cluster_stop
	rm -r "$DDB_HOME"
	new_cluster
}

ids() { # TABLE
	ddb scan "$1" --consistent | jq -r .id | sort | xargs
}

is_archived() { # ID
	has_output -F "{\"id\":{\"S\":\"$1\"}}" ddb-archive restore notes --offline --print
}

# Leaves the archiving to the agent.
put_and_await_archive() { # ID
	ddb put notes "{\"id\":\"$1\"}"
	wait_for is_archived "$1"
}

# In a versioned bucket SeaweedFS sorts each name as if it ended in ".versions", so it lists "a-b" before "a".
@test "versioned SeaweedFS: a recovered cluster archives, backs up and restores, and can itself be recovered" {
	local old_backup new_backup
	versioned_bucket_start seaweedfs
	new_cluster
	ddb create notes --key id
	ddb recovery notes on
	put_and_await_archive 1
	old_backup=$(ddb backup notes)
	put_and_await_archive 2

	replace_cluster
	ddb-archive recover
	assert_equal "$(ids notes)" '1 2'
	put_and_await_archive 3
	new_backup=$(ddb backup notes)
	put_and_await_archive 4
	ddb restore "$old_backup" --as old
	ddb restore "$new_backup" --as new
	ddb restore notes --as latest
	assert_equal "$(ids old), $(ids new), $(ids latest)" '1, 1 2 3, 1 2 3 4'
	run -0 ddb-archive verify
	refute_output

	replace_cluster
	ddb-archive recover notes
	assert_equal "$(ids notes)" '1 2 3 4'
	run -0 ddb-archive verify
	refute_output
}

snapshot_parts() {
	bucket_repo list | grep -c '/snap/.*/00000000'
}

snapshot_part_versions() {
	admin GET 'locked?versions=' | grep -oP '<Version>.*?</Version>' | grep -c '/snap/[^<]*/00000000'
}

# Of three snapshots, the backup needs the first and the table the last.
prunes_under_object_lock() { # SERVER
	local i backup versions part
	locked_bucket_start "$1"
	new_cluster
	ddb create notes --key id --provisioned 500:500
	ddb recovery notes on
	for i in 1 2 3; do
		put_and_await_archive $i
		ddb-archive snapshot notes
		((i > 1)) || backup=$(ddb backup notes)
	done
	versions=$(snapshot_part_versions)
	((versions >= 3))
	part=$(bucket_repo list | grep -om 1 '[^ ]*/snap/.*/00000000.*')
	has_output -F '<Mode>COMPLIANCE</Mode>' admin GET "locked/archive/$part?retention="
	run -0 ddb-archive prune --keep-within 1ms
	assert_line --regexp '^notes: [0-9]+ objects deleted, 0 freed$'
	assert_line --partial 'the bucket keeps the versions of deleted objects'
	assert_equal "$(snapshot_parts)" 2
	assert_equal "$(snapshot_part_versions)" "$versions"

	put_and_await_archive 4
	ddb restore "$backup" --as old
	ddb restore notes --as latest
	assert_equal "$(ids old), $(ids latest)" '1, 1 2 3 4'
	run -0 ddb-archive verify
	refute_output
	wait_for ddb status
}

@test "Object Lock in MinIO: prune frees nothing, and the backup and the latest state are restored afterwards" {
	prunes_under_object_lock minio
}

@test "Object Lock in SeaweedFS: prune frees nothing, and the backup and the latest state are restored afterwards" {
	prunes_under_object_lock seaweedfs
}
