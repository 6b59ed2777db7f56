#!/usr/bin/env bats
# The kernels of a vector search that this processor lacks, and the options of ddb-node for searches.
load bash/helpers

teardown() {
	temp_remove
}

# bats test_tags=long
@test "the NEON kernel passes the unit test of the kernels, with the same bits" {
	need clang-22 clang-22
	need aarch64-linux-gnu-gcc gcc-aarch64-linux-gnu # for its linker and libraries
	need qemu-aarch64 qemu-user
	temp_dir
	cd "$DDB_ROOT"
	clang-22 --target=aarch64-linux-gnu -std=c23 -O2 -Wall -Wextra -Werror -static -I. -It/unit -Icmd/ddb-node -o "$TEMP/kernels" \
		{cmd,t/unit}/ddb-node/service/vector/vector_kernel.c -lm
	run -0 qemu-aarch64 "$TEMP/kernels"
	assert_line "# the fastest kernel is neon"
	assert_line "ok all_kernels_give_the_same_bits_on_all_processors"
}

# bats test_tags=long
@test "a node refuses a kernel that it lacks, and memory that is no size" {
	run -2 ddb-node --node a --vector-kernel sse
	assert_output --partial 'this processor does not support the kernel "sse"'
	DDB_VECTOR_MEMORY=lots run -2 ddb-node --node a
	assert_output --partial 'DDB_VECTOR_MEMORY is "lots", which is not a valid size'
}
