#!/usr/bin/env bats
# The sanitizer pass finds a bug.  This file is part of that pass, and takes the objects in build/asan as they are.
BATS_TEST_DIRNAME+=/..
load bash/helpers

@test "a use after free in the router fails a test that does not notice it" {
	temp_dir
	cd "$DDB_ROOT" || return 1
	mkdir "$TEMP/tree" "$TEMP/bin"
	find Makefile cmd common t/tests.mk build/asan -path build/asan/t -prune -o -path build/asan/bin -prune -o -type f -print0 |
		xargs -0 cp -a --parents -t "$TEMP/tree"
	sed -i '/^void op_info_limits/,/^}/ s/api_end(q);/char *gone = mem_str("x"); free(gone); json_put_u64(w, "Planted", *gone); &/' \
		"$TEMP/tree/cmd/ddb-router/op/table/op_info.c"
	make -s -C "$TEMP/tree" SAN=1 build/asan/bin/ddb-router
	cp "$DDB_TEST_BIN"/ddb* "$TEMP/bin"
	cp "$TEMP/tree/build/asan/bin/ddb-router" "$TEMP/bin"
	printf '%s\n' "BATS_TEST_DIRNAME=$DDB_ROOT/t" 'load bash/helpers' \
		'@test careless { cluster_start --replicas 1; post DescribeLimits "{}" || true; wait_for ddb status -q; }' >"$TEMP/inner.bats"
	run -1 env -u TEMP -u LD_PRELOAD PATH="$TEMP/bin:$PATH" bats --tap "$TEMP/inner.bats"
	assert_line 'not ok 1 careless'
	assert_line --regexp 'SUMMARY: AddressSanitizer: heap-use-after-free .*op_info.c:[0-9]+ in op_info_limits'
}
