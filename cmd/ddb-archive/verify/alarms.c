#include "verify/alarms.h"

#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/findings.h"
#include "format/inventory.h"
#include "format/object.h"
#include "push/push.h"

#define TEXTS_BYTES_MAX 400 /* after so much, the report only names the tables, */
#define NAMES_BYTES_MAX 600 /* and after so much it only counts them */

static int describe_damage(struct archive *own, struct alarms *sum, struct buf *text)
{
	struct rows r = rows_begin(own, FINDINGS_DIR);
	uint64_t unnamed = 0;

	while (rows_next(&r)) {
		struct bytes head = r.row.head.n > 0 ? r.row.head : ITEM_EMPTY, lost = object_bytes(head, "Text");

		sum->objects += attr_number(head, "Objects");
		sum->backups += attr_number(head, "Backups");
		if (lost.n == 0 || !attr_is(head, "Acknowledged", ITEM_FALSE))
			continue;
		if (sum->losses++ == 0)
			buf_fmt(text, "the archive is damaged: %.*s; ", BYTES_ARG(lost));
		else if (text->n + lost.n < TEXTS_BYTES_MAX)
			buf_fmt(text, "%.*s; ", BYTES_ARG(lost));
		else if (text->n < NAMES_BYTES_MAX && attr_string(head, "TableName").n > 0)
			buf_fmt(text, "also table %.*s; ", BYTES_ARG(attr_string(head, "TableName")));
		else
			unnamed++;
	}
	if (unnamed > 0)
		buf_fmt(text, "and %" PRIu64 " more; ", unnamed);
	if (sum->losses > 0)
		buf_str(text, "`ddb-archive verify --quick` lists it all; restore the objects from a copy and run "
		              "`ddb-archive mend`, or accept the loss with `ddb-archive acknowledge`");
	return rows_end(&r);
}

/* A gap concerns nobody if the table has no point-in-time recovery, or if that was turned on after it. */
static int describe_gap(struct archive *own, uint64_t table, uint64_t from, size_t *gaps, struct buf *text)
{
	struct inventory i;
	struct table t;
	int code = inventory_open(own, table, &i);

	if (table_init(&t, i.definition) && from >= push_recovery_since(&t) && ++*gaps == 1) {
		buf_fmt(text, "%sthe archive of table %s has a gap after ", text->n > 0 ? "; and " : "", i.name);
		timestamp_print_seconds(text, from);
	}
	table_fini(&t);
	inventory_fini(&i);
	return code;
}

static int describe_gaps(struct archive *own, struct buf *text)
{
	struct coverage *all;
	size_t n, gaps = 0;
	int code = tables_list(own, &all, &n);

	for (const struct coverage *c = all; c < all + n; c++)
		for (const struct coverage_range *r = c->range; r < c->range + c->ranges && code == 0; r++)
			if (c->followed && r->kind == COVERAGE_GAP && !r->acknowledged)
				code = describe_gap(own, c->table, r->from, &gaps, text);
	if (gaps > 1)
		buf_fmt(text, " (1 of %zu gaps)", gaps);
	if (gaps > 0)
		buf_str(text, ": the times in a gap cannot be restored; `ddb-archive list --gaps` shows them, and "
		              "`ddb-archive acknowledge` ends this report");
	tables_free(all, n);
	return code;
}

int alarms_read(struct archive *own, struct alarms *out)
{
	struct buf text = { 0 };
	int code;

	*out = (struct alarms){ .text = NULL };
	code = describe_damage(own, out, &text);
	if (code == 0)
		code = describe_gaps(own, &text);
	if (text.n > 0)
		out->text = mem_copy(text.p, text.n);
	buf_fini(&text);
	return code;
}
