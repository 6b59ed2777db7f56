#!/usr/bin/env bats
# The trial of t/1221-sync-kills.bats between two sides that behave as AWS documents.
# bats file_tags=long
load bash/helpers
load bash/sync

sides_like_aws() {
	local side
	daemon_options ddb-node --lease 10s
	daemon_options ddb-autoadmin --table-wait 8s --one-partition
	for side in old new; do
		side_start $side --replicas 1
		proxy_start $side --documented --shard-seconds 20 --listing-page 8 "${FAULTS_OF_AWS[@]}"
	done
}

@test "sync: tables are equal there and back, through empty pages, closing shards, limited listings, faults and kills in all phases" {
	sides_like_aws
	trial NEW_IMAGE
	have_met empty_page empty_between closed_shard
	aws_counts old '.hits | .paged_listing > 0 and .wrong_port == null'
}

@test "sync: so they are if the stream has only keys, and the cut-over disables it" {
	sides_like_aws
	trial KEYS_ONLY --disable-stream
}
