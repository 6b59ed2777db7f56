/* own: any bytes are no key of a group's own, or the one key of what they say. */
#include "cmd/ddb-node/store/system_row.h"

#include <assert.h>

static struct system_key again(enum system_row_kind kind, uint64_t of)
{
	switch (kind) {
	case SYSTEM_ROW_HORIZON:
		return system_row_horizon();
	case SYSTEM_ROW_OUTBOX:
		return system_row_outbox(of);
	case SYSTEM_ROW_BACKFILL:
		return system_row_backfill((uint32_t)of);
	case SYSTEM_ROW_SOURCE:
		return system_row_source(of);
	case SYSTEM_ROW_PARENT:
		return system_row_parent(of);
	case SYSTEM_ROW_SPLIT:
		return system_row_split(of);
	case SYSTEM_ROW_SESSION:
		return system_row_session(of);
	default:
		return system_row_indexes();
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const uint8_t kinds[] = { SYSTEM_ROW_INDEXES, SYSTEM_ROW_OUTBOX, SYSTEM_ROW_BACKFILL, SYSTEM_ROW_SOURCE, SYSTEM_ROW_PARENT,
		SYSTEM_ROW_SPLIT, SYSTEM_ROW_HORIZON, SYSTEM_ROW_SESSION };
	uint8_t begun[2 + 32] = { 0 };
	struct bytes keys[2] = { { data, n }, { begun, 0 } };

	/* The same behind the beginning of each kind, of which few inputs have one. */
	if (n > 0) {
		begun[1] = kinds[data[0] % sizeof kinds];
		for (keys[1].n = 2; keys[1].n < sizeof begun && keys[1].n - 1 < n; keys[1].n++)
			begun[keys[1].n] = data[keys[1].n - 1];
	}
	for (int i = 0; i < 2; i++) {
		uint64_t of;
		enum system_row_kind kind = system_row_kind(keys[i], &of);
		struct system_key k = again(kind, of);

		assert(kind == SYSTEM_ROW_NONE || (system_row_is(keys[i]) && key_is_system(keys[i]) && bytes_eq(system_row_view(&k), keys[i])));
		assert(key_partition_n(keys[i]) == 0 || !system_row_is(keys[i]));
	}
	return 0;
}
