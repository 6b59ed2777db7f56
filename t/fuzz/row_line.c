/* row_line: any text is a line of `ddb-relay pull` or is refused with a reason, and a row that is printed again reads the same. */
#include "cmd/ddb-relay/row_line.h"

#include <assert.h>

static void check_again(const struct row_line *l, const struct table *t, struct bytes key)
{
	struct buf text = { 0 }, key_again = { 0 };
	struct row_line again;

	row_line_init(&again);
	assert(row_line_put_row(&text, t, &(struct global){ .n = 0 }, key, l->item, l->version, l->written));
	assert(row_line_read(&again, buf_view(&text)) == ROW_LINE_ROW && row_line_key(&again, &t->key, &key_again));
	assert(bytes_eq(key, buf_view(&key_again)) && bytes_eq(l->item, again.item));
	assert(item_version_cmp(l->version, again.version) == 0);
	row_line_fini(&again);
	buf_fini(&text);
	buf_fini(&key_again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct table t = { .key = { .part = { { BYTES_LIT("id"), ITEM_S }, { BYTES_LIT("n"), ITEM_N } }, .n = 2, .hash_n = 1 } };
	struct buf key = { 0 };
	enum row_line_kind kind;
	struct row_line l;

	row_line_init(&l);
	kind = row_line_read(&l, (struct bytes){ data, n });
	t.name = bytes_str(l.table);
	if (kind == ROW_LINE_ROW && row_line_key(&l, &t.key, &key))
		check_again(&l, &t, buf_view(&key));
	else if (kind == ROW_LINE_ROW || kind == ROW_LINE_BAD)
		assert(l.message[0] != '\0');
	row_line_fini(&l);
	buf_fini(&key);
	return 0;
}
