#!/usr/bin/env bats
# The page of ddb web in Chromium: live views, the cluster, and who may see what.
# bats file_tags=long
# prepare: t/web/prepare
load bash/helpers
load bash/local
load bash/web_page

@test "page: changes, requests and hot keys; an idle page spends nothing" {
	cluster_start --replicas 1
	in_browser live
}

@test "page: markup stays text; other origins and readers change nothing" {
	cluster_start --replicas 1
	in_browser safety
}

@test "page: it shows the cluster, a killed node, and their recovery" {
	cluster_start
	PAGE_PORT=$(held_port) in_browser cluster
}

@test "page: under ddb local it shows whose tables there are" {
	temp_dir
	local_start -inMemory
	in_browser owners
}

@test "page: its benchmark runs" {
	run -0 "$DDB_ROOT/t/bench/web" --quick 3>&-
	assert_line --regexp '^Cluster: in a new tab +[0-9]+ ms'
	assert_line --regexp 'consumed capacity +0 units'
}
