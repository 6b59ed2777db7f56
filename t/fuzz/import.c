/*
 * import: the files of an import, in JSON, Ion and CSV; the first byte chooses which.  Each item is one that PutItem takes.
 * With its bit 0x80 the records of JSON and Ion may have conditions, as in a bulk put; each is one that a node accepts.
 * An item at the very end is read, or something is refused.  A window of a few bytes stands for files of many megabytes:
 * it may cost items, with a word, but never makes others.
 */
#include "t/unit/ddb-archive/import/import_fixture.h"
#include "cmd/ddb-archive/import/import_file.h"
#include "expr/expr_eval.h"
#include "storable.h"

#define SMALL_WINDOW 96

struct outcome {
	struct buf items;                                /* each with its length in front */
	bool told, last, decoded;                        /* told: something was refused; last: the last item has the id "last" */
};

static struct outcome run(int form, bool bulk, struct bytes text, size_t window, size_t block)
{
	enum import_file_result r = IMPORT_FILE_ITEM;
	struct outcome o = { 0 };
	struct import_fixture x;
	const struct input_decode *source = &x.file.window.source;
	struct import_condition c;
	struct value id;

	import_condition_init(&c);
	import_fixture_open_bulk(&x, form, text, bulk ? &c : NULL);
	x.file.window.max = window;
	x.file.window.source.block = block;
	while (r != IMPORT_FILE_FAILED && (r = import_file_next(&x.file, &x.item)) != IMPORT_FILE_END) {
		if (r == IMPORT_FILE_ITEM) {
			assert_storable(item_build_view(&x.item));
			assert(c.has[IMPORT_EXPRESSION] ? expr_check(buf_view(&c.program), EXPR_KIND_CONDITION) : c.program.n == 0);
			buf_lenbytes(&o.items, item_build_view(&x.item));
			buf_lenbytes(&o.items, buf_view(&c.program));
			o.last = item_get(item_build_view(&x.item), BYTES_LIT("id"), &id) && bytes_is(id.body, "last");
		} else {
			assert(x.file.message[0] != '\0' && x.file.line > 0);
			o.told = true;
		}
	}
	o.decoded = source->converts || source->zipped || source->zstd != NULL;
	import_fixture_close(&x);
	import_condition_fini(&c);
	return o;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const char *const last[] = { [IMPORT_JSON] = "\n{\"Item\":{\"id\":{\"S\":\"last\"}}}\n",
		[IMPORT_ION] = "\n{Item:{id:\"last\"}}\n", [IMPORT_CSV] = "\nlast\n" };
	int form = n > 0 ? data[0] % 3 : IMPORT_JSON;
	bool bulk = n > 0 && data[0] >= 0x80;
	struct buf text = { 0 };
	struct outcome all, some;

	buf_put(&text, data + (n > 0), n - (n > 0));
	buf_str(&text, last[form]);
	all = run(form, bulk, buf_view(&text), INPUT_WINDOW_BYTES_MAX, INPUT_DECODE_BLOCK);
	some = run(form, bulk, buf_view(&text), SMALL_WINDOW, 16);
	if (!all.decoded) {
		assert((all.last || all.told) && (some.last || some.told));
		assert(some.told || bytes_eq(buf_view(&all.items), buf_view(&some.items)));
		/* JSON passes over what is too long, and goes on. */
		assert(form == IMPORT_JSON || bytes_starts(buf_view(&all.items), buf_view(&some.items)));
	}
	buf_fini(&all.items);
	buf_fini(&some.items);
	buf_fini(&text);
	return 0;
}
