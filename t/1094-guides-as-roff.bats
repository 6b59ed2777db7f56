#!/usr/bin/env bats
# contrib/manual/roff converts a guide for man(1).  t/lint checks that every guide converts without a warning.
load bash/helpers

@test "roff: a link to another page names that page, once" {
	cat >"$BATS_TEST_TMPDIR/ddb-sample.7.md" <<-'END'
		# A sample

		Read [Dropped tables](ddb-backups.7.md#dropped-tables), [Ports](#ports) and [ddb-du(1)](ddb-du.1).
		Read [Upgrading](ddb-production.7.md#upgrading) in ddb-production(7).
	END
	run -0 "$DDB_ROOT/contrib/manual/roff" "$BATS_TEST_TMPDIR/ddb-sample.7.md"
	assert_line 'Read Dropped tables (see ddb\-backups(7)), Ports and ddb\-du(1).'
	assert_line 'Read Upgrading in ddb\-production(7).'
}
