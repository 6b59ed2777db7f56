#!/usr/bin/env bats
# A rollback to 72cd8ac3 with what that version does not know: it works, or is refused before it changes anything.
# bats file_tags=long
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/versions

names_of() { # DIR
	"$1/ddb" config list --json | jq -r .name | sort
}

@test "rollback: a new setting of the host stops it, but those of the cluster and a kit do not" {
	need_release 72cd8ac3
	expect_faults
	with "$OLD" cluster_start
	ddb deploy --watch 0
	# A further setting belongs in this test.  If a daemon obeys it, see is_newer_than_files in ddb-up.
	assert_equal "$(comm -13 <(names_of "$OLD") <(names_of "$NEW") | xargs)" 'archive-heartbeat cores host-memory metrics-listen nodes tls-name'
	ddb config set archive "dir:$TEMP/archive"
	ddb config set archive-heartbeat 5s tls-name ddb.example metrics-listen "127.0.0.1:$(held_port)"
	for size in 'cores 8' 'host-memory 4G' 'nodes 2'; do
		run ! ddb config set "${size% *}" "${size#* }"
		assert_output --regexp 'nothing was changed.*needs format level 10'
	done
	ddb kit save "$TEMP/kit"
	run -2 ddb deploy --watch 0 "$OLD"
	assert_output --regexp 'nothing was changed.*metrics-listen'
	ddb config unset metrics-listen
	ddb deploy --watch 0 --wait 30s "$OLD"
	"$OLD/ddb" create notes --key id
}
