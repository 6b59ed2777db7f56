#!/usr/bin/env bats
# Other systems' libraries: musl, the oldest versions that INSTALL names, and no libcurl at all.
# prepare: oldest=$(t/tools/oldest-libraries) && t/tools/compile-with-musl "$oldest/include"; make -s build/rel/t/unit/common/client/client_async
load bash/helpers

ADVICE='install the package libcurl4 (apt) or libcurl (dnf, apk)'

# The loader finds this file first, and gives up.
hide_libcurl() {
	touch "$BATS_TEST_TMPDIR/libcurl.so.4"
	export LD_LIBRARY_PATH=$BATS_TEST_TMPDIR
}

need_oldest() {
	need_installed OLDEST tools/oldest-libraries
}

# The programs of ddb load the oldest libraries.  The system's curl could not run with them.
with_oldest() { # COMMAND...
	ln -sf "$OLDEST"/lib/lib{curl,uv,sqlite3,zstd,deflate,com_err}.so.? "$OLDEST"/lib/lib{ssl,crypto}.so.1.1 "$BATS_TEST_TMPDIR"
	env -i PATH="$PATH" HOME="$BATS_TEST_TMPDIR" QUICK=1 LD_LIBRARY_PATH="$BATS_TEST_TMPDIR" \
		bash -c 'curl() { env -u LD_LIBRARY_PATH curl "$@"; }; export -f curl; exec "$@"' bash "$@" 3>&-
}

@test "without libcurl a cluster serves, and HTTPS, S3 and regions say what to install" {
	hide_libcurl
	cluster_start --replicas 1
	ddb create things --key id
	ddb put things '{"id":"a"}'
	run -9 ddb tables --endpoint "https://127.0.0.1:$DDB_PORT"
	assert_output --partial "$ADVICE"
	run -9 ddb up -d --home "$TEMP/regions" --regions us-east-1,eu-west-1 --port 0
	assert_output --partial "$ADVICE"
	assert_not_exists "$TEMP/regions"
	run ! "$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$(held_port)" s3://test get x
	assert_output --partial "$ADVICE"
}

# bats test_tags=long
@test "every source compiles against musl and the headers of the oldest libraries" {
	need musl-gcc musl-tools
	need_oldest
	"$DDB_ROOT/t/tools/compile-with-musl" "$OLDEST/include"
}

# bats test_tags=long
@test "with libcurl 7.76, a write to another region is not sent twice" {
	need_oldest
	make -sC "$DDB_ROOT" build/rel/t/unit/common/client/client_async
	run -0 with_oldest env LD_DEBUG=libs LD_DEBUG_OUTPUT="$BATS_TEST_TMPDIR/loaded" "$DDB_ROOT/build/rel/t/unit/common/client/client_async"
	grep -qF "calling init: $BATS_TEST_TMPDIR/libcurl.so.4" "$BATS_TEST_TMPDIR"/loaded.*
	assert_line 'ok does_not_repeat_a_request_that_has_left'
}

# bats test_tags=long
@test "with the oldest libraries, the tests of HTTPS, regions, S3, restarts and old homes pass" {
	need_oldest
	with_oldest bats --filter-tags '!long' "$DDB_ROOT"/t/{1100-client-call,4020-forward,5100-restart,5400-old-home,7001-repository-faults}.bats
}
