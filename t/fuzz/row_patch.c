/* The rows that another replica sends for a repair: whatever they are, the store gets ascending keys of its holes. */
#include <assert.h>
#include <stdlib.h>

#include "cmd/ddb-node/replica/repair/row_patch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct row_patch p = { .rows = NULL };
	struct holes *holes = NULL;
	struct store_batch *b;

	holes_add(&holes, (struct hole){ .from = BYTES_LIT("b") });
	row_patch_open(&p, (struct hole){ .until = BYTES_LIT("x") });
	row_patch_add_list(&p, (struct bytes){ data, n });
	b = row_patch_batch(&p, 1, holes);
	row_patch_close(&p);
	for (size_t i = 0; i < b->n; i++) {
		assert(bytes_within(b->rows[i].key, BYTES_LIT("b"), BYTES_LIT("x")));
		assert(i == 0 || bytes_cmp(b->rows[i - 1].key, b->rows[i].key) < 0);
	}
	holes_drop(holes);
	free(b->rows);
	buf_fini(&b->memory);
	free(b);
	return 0;
}
