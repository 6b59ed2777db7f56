#!/usr/bin/env bats
# A home is copied, or loses a file, while its cluster runs.
load bash/helpers

setup() {
	cluster_start --replicas 1
	cd "$TEMP" || return
}

@test "a lost cluster file is named, whether the cluster runs or not" {
	rm home/cluster
	run -4 ddb status
	assert_output --regexp 'has lost its file .cluster.; restore it'
	ddb down
	run -2 ddb status
	assert_output --regexp 'has lost its file .cluster.; restore it'
}

@test "lost sockets are named, and a restart mends them" {
	rm -r home/run
	run -4 ddb metrics
	assert_output --regexp 'has lost its directory .run., .* restart'
	ddb down
	cluster_start
	run -0 ddb metrics
}

@test "a client of a copied home is warned that it reaches the original" {
	mkdir copy
	cp -p home/{cluster,credentials,ddb.pid,port} copy
	run -0 ddb tables --home copy
	assert_output --partial 'reaches the original cluster'
	run -0 ddb tables --home home
	assert_output ''
}
