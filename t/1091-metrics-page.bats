#!/usr/bin/env bats
# ddb-monitoring(7) describes every metric and every alert, and names no other.

load bash/helpers

page() { cat "$DDB_ROOT/man/ddb-monitoring.7.md"; }

# Every emitter has the name of its metric as a whole string, or in a line "# HELP".  The files that only read metrics are left out, and
# so are the two strings that look like metrics: a setting in an AWS profile, and a field of `ddb key export`.
source_metrics() {
	grep -rhoP --include='*.[ch]' --exclude=top_scrape.c --exclude=msg_compat.c \
		'"\Kddb_\w+(?=")|# HELP \K(ddb|process)_\w+|print_head\(out, "\K\w+' "$DDB_ROOT/cmd" "$DDB_ROOT/common" |
		grep -vxE 'ddb_aws_role|ddb_access' | sort -u
}

# "NAME TYPE" of each entry in the page's lists.
entries() { page | grep -oP '^- \x60\K(ddb|process)_\w+\x60 \((counter|gauge|histogram)(?=[;)])' | tr -d '`(' | sort; }

@test "ddb-monitoring(7) has one entry for each metric of the source, and no other" {
	[ "$(source_metrics | wc -l)" -gt 200 ]
	run -0 diff <(source_metrics) <(entries | cut -d ' ' -f 1 | sort)
}

@test "the text and the examples of ddb-monitoring(7) name only metrics that exist" {
	source_metrics >"$BATS_TEST_TMPDIR/source"
	page | grep -oP '\b(ddb|process)_\w+' | sed 's/_bucket$//' | sort -u >"$BATS_TEST_TMPDIR/named"
	assert_no_output comm -13 "$BATS_TEST_TMPDIR/source" "$BATS_TEST_TMPDIR/named"
}

@test "ddb-monitoring(7) has each metric of a running cluster, with its type" {
	cluster_start
	ddb create music --key id
	ddb metrics | sed -n 's/^# TYPE //p' | sort >"$BATS_TEST_TMPDIR/served"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/served")" -gt 100 ]
	assert_no_output comm -23 "$BATS_TEST_TMPDIR/served" <(entries)
}

@test "ddb-monitoring(7) has each alert of the rules for Prometheus, with its severity, and no other" {
	awk '/- alert:/ { name = $3 } /^ +labels:/ { print name, $4 }' "$DDB_ROOT/contrib/prometheus/ddb.rules.yml" | sort >"$BATS_TEST_TMPDIR/rules"
	assert_file_not_empty "$BATS_TEST_TMPDIR/rules"
	run -0 diff "$BATS_TEST_TMPDIR/rules" <(page | grep -oP '^- \x60\KDdb\w+\x60 \(\w+' | tr -d '`(' | sort)
}
