#!/usr/bin/env bats
# A cluster and its commands, without the system calls of Linux 5.1 and later.
load bash/helpers

old() { # COMMAND...
	"$DDB_ROOT/build/rel/t/tools/old_kernel" "$refusal" "$@"
}

old_cluster() { # ENOSYS|EPERM OPTION...
	refusal=$1
	run -0 -1 old true
	[ "$status" -eq 0 ] || skip 'needs seccomp'
	temp_dir
	export DDB_HOME=$TEMP/home
	old ddb up -d --port 0 "${@:2}" 3>&- 9>"$TEMP/inherited"
	eval "$(ddb env)"
}

main_job() { # ENOSYS|EPERM
	old_cluster "$1" --replicas 1
	run -0 ls -l "/proc/$(<"$DDB_HOME/ddb.pid")/fd"
	refute_output --partial inherited
	assert_equal "$(old ddb status --json | jq .supervisor)" "$(<"$DDB_HOME/ddb.pid")"
	old ddb bench --load --items 20 --duration 0
	old ddb create notes --key id
	old ddb tail notes --enable --once
	old ddb put notes '{"id":"one"}'
	# The command's child keeps the pipes open, so they do not tell its end.
	run -0 old ddb-trigger notes --checkpoint "$TEMP/checkpoint" --starting-position TRIM_HORIZON --once -- sh -c 'cat; sleep infinity &'
	assert_output --partial '"id":{"S":"one"}'
	old ddb down
	nobody
}

@test "old kernel: up, status, bench, a trigger's command and down work" {
	main_job ENOSYS
}

# bats test_tags=long
@test "old seccomp profile: up, status, bench, a trigger's command and down work" {
	main_job EPERM
}

# bats test_tags=long
@test "old kernel: deploy replaces the daemons" {
	old_cluster ENOSYS
	cp -R "$DDB_TEST_BIN" "$TEMP/next"
	old ddb deploy --watch 0 "$TEMP/next"
	assert_equal "$(readlink "/proc/$(pid_of ddb-node a)/exe")" "$TEMP/next/ddb-node"
}

# bats test_tags=long
@test "old seccomp profile: a region stops and starts" {
	old_cluster EPERM --replicas 1 --regions us-east-1,eu-west-1
	old ddb down --region eu-west-1
	run -4 old ddb status --region eu-west-1
	old ddb up --region eu-west-1
	old ddb tables --region eu-west-1
	old ddb down
	nobody
}
