#!/usr/bin/env bats
# A seeded operator makes copies, rotates keys, prunes and recovers: t/operator.  SEED=n: other steps.
# With SOAK=1 each long test takes fresh seeds for OPERATOR_MINUTES (10).
# prepare: t/tools/conda minio-server minio && t/tools/conda seaweedfs weed
load bash/helpers
load bash/s3

setup() {
	need rsync
	temp_dir
}

teardown() {
	s3_stop
	temp_remove
}

operate() { # SEED STEPS [OPTION...]
	DDB_TEST_TMP=$TEMP "$DDB_ROOT/t/operator/run" --seed "${SEED:-$1}" --steps "$2" ${KEEP:+--keep} "${@:3}" 3>&-
}

operate_long() { # SEED STEPS [OPTION...]
	local end=$((SECONDS + 60 * ${OPERATOR_MINUTES:-10}))
	[ -n "${SOAK:-}" ] || operate "$@"
	while [ -n "${SOAK:-}" ] && [ "$SECONDS" -lt "$end" ]; do
		operate "$SRANDOM" 120 "${@:3}"
	done
}

operate_in() { # SERVER SEED STEPS
	need rclone
	S3_SERVER=$1 s3_start
	operate_long "$2" "$3" --repo s3://test/operator --endpoint "http://127.0.0.1:$(<"$S3/port")"
}

# With this seed the cluster is recovered from the second copy, with the newest kit.
@test "operator: backups, times and a recovery have the model's items after a short run in a directory" {
	operate 65 backup,split,rotate,write,snapshot,prune,kill_agent,copy,lose
}

# bats test_tags=long
@test "operator: they have them after a long run in a directory" {
	operate_long 2 80
}

# bats test_tags=long
@test "operator: they have them in Ceph" {
	operate_in ceph 3 40
}

# bats test_tags=long
@test "operator: they have them in MinIO" {
	operate_in minio 4 40
}

# bats test_tags=long
@test "operator: they have them in SeaweedFS" {
	operate_in seaweedfs 5 40
}
