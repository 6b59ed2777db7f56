/* import_fixture.h: an import_file that reads from memory, for a table whose key is id (S), with indexes on n (N) and b (B). */
#ifndef T_IMPORT_FIXTURE_H
#define T_IMPORT_FIXTURE_H

#include <string.h>

#include "cmd/ddb-archive/import/import_file.h"

struct import_fixture {
	struct import_file file;
	struct import_format format;
	struct key_schema key;
	struct item_build types, item;
	struct bytes left;
};

static inline ssize_t import_fixture_more(void *arg, void *to, size_t n)
{
	struct bytes *left = arg;

	n = n < left->n ? n : left->n;
	if (n > 0) {
		memcpy(to, left->p, n);
		*left = (struct bytes){ left->p + n, left->n - n };
	}
	return (ssize_t)n;
}

/* form: IMPORT_JSON, IMPORT_ION or IMPORT_CSV. */
static inline void import_fixture_open(struct import_fixture *x, int form, struct bytes text)
{
	*x = (struct import_fixture){ .key = { .n = 1, .part = { { .name = BYTES_LIT("id"), .tag = ITEM_S } } }, .left = text };
	item_build_init(&x->item);
	item_build_init(&x->types);
	item_build_open(&x->types, ITEM_L);
	for (int i = 0; i < 2; i++) {
		item_build_open(&x->types, ITEM_M);
		item_build_name(&x->types, BYTES_LIT("AttributeName")), item_build_s(&x->types, bytes_str(i == 0 ? "n" : "b"));
		item_build_name(&x->types, BYTES_LIT("AttributeType")), item_build_s(&x->types, bytes_str(i == 0 ? "N" : "B"));
		item_build_close(&x->types);
	}
	item_build_close(&x->types);
	x->format = (struct import_format){ .form = form, .separator = ',', .headers = ITEM_EMPTY,
		.types = item_value(item_build_view(&x->types)).body, .key = &x->key };
	import_file_open(&x->file, &x->format, import_fixture_more, &x->left);
}

/* The same for a bulk put, whose records may have conditions. */
static inline void import_fixture_open_bulk(struct import_fixture *x, int form, struct bytes text, struct import_condition *c)
{
	import_fixture_open(x, form, text);
	import_file_close(&x->file);
	x->format.condition = c;
	import_file_open(&x->file, &x->format, import_fixture_more, &x->left);
}

static inline void import_fixture_close(struct import_fixture *x)
{
	import_file_close(&x->file);
	item_build_fini(&x->types);
	item_build_fini(&x->item);
}

#endif
