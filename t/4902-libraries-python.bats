#!/usr/bin/env bats
# What people use above boto3, as its own documentation shows it: t/sdk/python.  The packages come from conda-forge, 100 MB.
# prepare: t/tools/packages python boto3 aioboto3=15 pynamodb=6 celery=5 cachelib=0.13 pytest
# bats file_tags=long
load bash/helpers
shared_cluster

# Such programs read at once what they have written, and most ask for no consistent reads.
setup_file() {
	export PYTHON WHY_NOT=
	if PYTHON=$("$DDB_ROOT/t/tools/packages" python boto3 aioboto3=15 pynamodb=6 celery=5 cachelib=0.13 pytest 3>&-); then
		cluster_start --any-key
	else
		[ $? -eq 3 ] || fail "$PYTHON"
		WHY_NOT=$PYTHON
	fi
}

library() { # FILE
	[ -z "$WHY_NOT" ] || skip "$WHY_NOT"
	run "$PYTHON/bin/python" -m pytest -q --tb=short -p no:cacheprovider "$DDB_ROOT/t/sdk/python/test_$1.py"
	echo "$output"
	assert_success
}

@test "boto3's resources: batches, conditions, paginators and PartiQL" {
	library boto3
}

@test "PynamoDB: models with indexes and versions, and transactions" {
	library pynamodb
}

@test "aioboto3 sends many requests at once" {
	library aioboto3
}

@test "Celery keeps results, and cachelib a cache" {
	library backends
}
