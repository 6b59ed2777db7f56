# dist.bash: what the tests of the npm package and the wheel share.

# Writes the examples that ddb-testing(7) marks as the files with these names.
examples() { # FILE...
	local file fence='```'
	for file; do
		sed -nE "/^<!-- file: $file -->\$/,/^$fence\$/{/^(<!--|$fence)/!p}" "$DDB_ROOT/man/ddb-testing.7.md" >"$file"
		[ -s "$file" ] || fail "ddb-testing(7) has no example $file"
	done
}

# No cluster in memory has left a process or a home in TMPDIR.
no_cluster_is_left() {
	! pgrep -f -- "--home $TMPDIR/" && ! compgen -G "$TMPDIR/ddb-*"
}
