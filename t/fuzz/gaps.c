/* The file `gaps` of a saved store, and the outline of a run: the holes that they leave ascend, and have spaces. */
#include <assert.h>

#include "cmd/ddb-node/disk/lsm/lsm.h"
#include "cmd/ddb-node/disk/run/run.h"
#include "cmd/ddb-node/disk/run/run_outline.h"

#define NEXT_SPACE 0x7a7a7a7au

static void check_and_drop(struct holes *h)
{
	for (size_t i = 0; h != NULL && i < h->n; i++) {
		assert(h->v[i].from.n >= RUN_SPACE_BYTES && h->v[i].until.n >= RUN_SPACE_BYTES);
		assert(bytes_cmp(h->v[i].from, h->v[i].until) < 0 && run_space(h->v[i].until) <= NEXT_SPACE);
		assert(i == 0 || bytes_cmp(h->v[i - 1].until, h->v[i].from) < 0);
	}
	holes_drop(h);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct holes *gaps = NULL, *lost = NULL;

	lsm_saved_parse_gaps((struct bytes){ data, n }, NEXT_SPACE, &gaps);
	check_and_drop(gaps);
	holes_add(&lost, (struct hole){ BYTES_LIT("aaaa"), BYTES_LIT("zzzz") });
	run_outline_narrow((struct bytes){ data, n }, &lost);
	check_and_drop(lost);
	return 0;
}
