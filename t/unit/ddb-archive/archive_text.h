/*
 * archive_text: the objects of an archive as text, for people and for t/golden.  Of each object
 *	its name
 *		its head, as JSON
 *		its data, in hexadecimal, uncompressed; - if it has none
 *		all its bytes, in hexadecimal
 */
#ifndef T_ARCHIVE_TEXT_H
#define T_ARCHIVE_TEXT_H

#include "cmd/ddb-archive/format/archive.h"
#include "cmd/ddb-archive/format/object.h"
#include "json/item_json.h"

struct archive_text {
	struct repo *repo;
	struct buf *out;
	bool bad;
};

static inline bool archive_text_one(void *arg, const char *name, uint64_t bytes)
{
	struct archive_text *t = arg;
	struct json_write json = { .b = t->out };
	struct buf raw = { 0 }, data = { 0 };
	struct bytes head;

	(void)bytes;
	t->bad = repo_get(t->repo, name, &raw) != REPO_OK || !object_open(buf_view(&raw), &head, &data);
	if (!t->bad) {
		buf_fmt(t->out, "%s\n\t", name);
		item_json_item(&json, head, true);
		buf_str(t->out, "\n\t");
		buf_hex(t->out, buf_view(&data));
		buf_str(t->out, data.n > 0 ? "" : "-");
		buf_str(t->out, "\n\t");
		buf_hex(t->out, buf_view(&raw));
		buf_str(t->out, "\n");
	}
	buf_fini(&raw);
	buf_fini(&data);
	return !t->bad;
}

/* False: an object cannot be read. */
static inline bool archive_text(struct repo *r, struct buf *out)
{
	struct archive_text t = { .repo = r, .out = out };

	return repo_list(r, "", NULL, archive_text_one, &t) == REPO_OK && !t.bad;
}

#endif
