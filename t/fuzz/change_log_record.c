/* fuzz: any bytes as a record of a change log; what is accepted is stored as it came, and each reader can decode its part. */
#include "cmd/ddb-node/replica/change_log/change_log_impl.h"

#include <assert.h>
#include <stdlib.h>

#include "item/item.h"

static void check_stored(struct bytes raw, const struct change_log_change *change)
{
	struct change_log_rows rows = { 0 };
	struct item_head head;
	struct cur c;

	change_log_rows_add(&rows, change);
	c = cur_of((struct bytes){ rows.memory.p + rows.v[0].key_n, rows.v[0].row_n });
	assert(item_head_get(&c, &head) && bytes_eq(cur_rest(&c), raw));
	buf_fini(&rows.memory);
	free(rows.v);
}

/* The one element that a page would have for this reader; empty: none. */
static struct bytes listed(struct bytes raw, enum change_log_reader reader, struct buf *list)
{
	struct bytes rest, part = BYTES_NONE;

	buf_clear(list);
	if (change_log_change_list(raw, reader, list)) {
		rest = buf_view(list);
		assert(msg_list_next(&rest, &part) && rest.n == 0);
	}
	return part;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes raw = { data, n };
	struct change_log_change change;
	struct msg_global_row row;
	struct buf list = { 0 };
	struct msg_change m;

	if (!change_log_change_get(raw, &change)) {
		assert(listed(raw, CHANGE_LOG_FOR_COPY, &list).n == 0);
		return 0;
	}
	check_stored(raw, &change);
	assert(bytes_eq(listed(raw, CHANGE_LOG_FOR_COPY, &list), raw));
	assert(msg_get_change(listed(raw, CHANGE_LOG_FOR_STREAM, &list), &m, MSG_VERSION) == (change.m.kind != 0));
	assert(msg_get_global_row(listed(raw, CHANGE_LOG_FOR_PEER, &list), &row, MSG_VERSION) == (change.key.n > 0));
	buf_fini(&list);
	return 0;
}
