# A node that hangs: it keeps its connections and what it was asked, while another one leads its partitions soon.
load bash/helpers

# bats test_tags=figure,long
@test "requests to a leader that hangs are taken back, and all are answered while it still hangs" {
	local leader node
	expect_faults
	cluster_start
	ddb create tab --key pk:S
	node=$(ddb status --json | jq -r '[.cluster.tables[].partitions[].replicas[] | select(.role == "leader").node] | group_by(.) | max_by(length)[0]')
	leader=$(pgrep -f -- "^([^ ]*/)?ddb-node --home $DDB_HOME .*--node $node( |\$)")
	run -0 node "$DDB_ROOT/t/tools/hang.mjs" tab "$leader" 5
	echo "$output"
	assert_equal "${#lines[@]}" 6
	figure 'the slowest request' 4000 "$(cut -d' ' -f3 <<<"$output" | sort -n | tail -n 1)"
	# Reads were asked again elsewhere.  Of a write that the node had in hand nobody can say whether it counts.
	run -1 grep -E '(GetItem|Scan) .* [^2]..:' <<<"$output"
	run -1 grep -E ' (4..|50[^0]):' <<<"$output"
	run -0 grep -c 'the node hangs; closing the connection' "$DDB_HOME/log/router.log"
	wait_for eval "ddb status --json | jq -e '[.cluster.nodes[].up] | all'"
}
