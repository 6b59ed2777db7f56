/* ddb-archive cat: prints the archived log of a table. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cmd.h"
#include "data/key.h"
#include "data/table.h"
#include "format/clusters.h"
#include "format/inventory.h"
#include "format/predecessor.h"
#include "json/item_json.h"
#include "proto/entry.h"
#include "timeline/timeline.h"

#define OUT_BYTES (256u << 10)

struct cat {
	struct archive a;
	uint64_t from, to;
	bool json;
	bool has_gap;
	uint64_t next; /* the first slot of this partition that is not printed yet; segments may overlap */
	struct table table;
	struct buf out;
	struct item_build key;
};

/* For a deleted item, print its key attributes. */
static void put_row(struct cat *c, const struct entry *e, uint64_t group, uint64_t slot, const struct entry_row *row)
{
	bool put = (row->flags & ENTRY_ROW_PUT) != 0;
	struct json_write w = { .b = &c->out };
	struct bytes item = row->image;

	if (!put) {
		item_build_reset(&c->key);
		item_build_item(&c->key);
		if (!key_attributes(&c->key, &c->table.key, row->key) || !item_build_close(&c->key))
			return;
		item = item_build_view(&c->key);
	}
	timestamp_print(&c->out, e->timestamp);
	buf_fmt(&c->out, " %" PRIu64 " %" PRIu64 " %s ", group, slot,
	        put                                     ? "put"
	        : (row->flags & ENTRY_ROW_EXPIRED) != 0 ? "expire"
	                                                : "delete");
	item_json_item(&w, item, false);
	buf_str(&c->out, "\n");
}

/* Print only the rows of items.  A lock changes nothing that clients can read. */
static void put_rows(struct cat *c, const struct entry *e, uint64_t group, uint64_t slot)
{
	struct bytes rest = e->rows;
	struct entry_row row;

	while (e->type == ENTRY_WRITE && entry_row_next(&rest, &row))
		if (entry_row_is_item(&row) && (row.flags & ENTRY_ROW_LOCK) == 0)
			put_row(c, e, group, slot, &row);
}

static int put_entries(struct cat *c, uint64_t group, struct segment_reader *r)
{
	int code = 0;

	while (code == 0 && segment_reader_entry(r, &c->next)) {
		if (r->entry.timestamp < c->from || r->entry.timestamp > c->to)
			continue;
		if (c->json) {
			buf_fmt(&c->out, "{\"partition\":%" PRIu64 ",\"slot\":%" PRIu64 ",\"entry\":", group,
			        c->next - 1);
			entry_json(r->encoded, &c->out);
			buf_str(&c->out, "}\n");
		} else {
			put_rows(c, &r->entry, group, c->next - 1);
		}
		code = c->out.n >= OUT_BYTES ? out_finish(&c->out) : 0;
	}
	return code;
}

static void warn_of_gap(struct cat *c, uint64_t group, uint64_t after)
{
	struct buf when = { 0 };

	timestamp_print(&when, after);
	log_warn("table %.*s, partition %" PRIu64 ": writes after %.*s are missing, because the archive has a gap; see "
	         "`ddb-archive list --gaps`",
	         BYTES_ARG(c->table.name), group, BYTES_ARG(when));
	c->has_gap = true;
	buf_fini(&when);
}

/* The first segment to read is the last one that begins before c->from. */
static int cat_group(struct cat *c, const struct inventory *i, const struct inventory_group *g)
{
	struct segment_reader r;
	size_t s = 0;
	int code = c->from > 0 ? inventory_find_later(&c->a, g, 0, c->from - 1, &s) : 0;

	c->next = 0;
	segment_reader_init(&r, inventory_log(&c->a, i, g), g->segment, s - (s > 0), g->segments);
	while (code == 0 && segment_reader_next(&r) && (code = segment_reader_check(&r)) == 0 &&
	       r.segment.first_time <= c->to) {
		if (r.segment.is_gap && r.segment.first_time < c->to)
			warn_of_gap(c, g->group, r.segment.first_time);
		code = put_entries(c, g->group, &r);
	}
	segment_reader_fini(&r);
	return code;
}

static int cat_table(void *arg, struct inventory *i)
{
	struct cat *c = arg;
	int code = 0;

	if (!table_init(&c->table, i->definition)) {
		log_err("table %s: its definition cannot be read", i->name);
		return DDB_EXIT_NEGATIVE;
	}
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = cat_group(c, i, &i->group[g]);
	table_fini(&c->table);
	return code != 0 ? code : out_finish(&c->out);
}

int cmd_cat(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct cat c = { .to = UINT64_MAX };
	const char *from = NULL, *to = NULL, *cluster = NULL;
	struct archive a;
	const struct opt opts[] = {
		OPT_STR(0, "from-time", "TIME", "omit writes before TIME", &from),
		OPT_STR(0, "to-time", "TIME", "omit writes after TIME", &to),
		OPT_FLAG('j', "json", "print whole log entries, one JSON object per line", &c.json),
		CLUSTERS_OPT(&cluster),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive cat",
		.operands = "TABLE",
		.what = "print the archived writes of a table",
		.example = "ddb-archive cat music --from-time '1 hour ago'",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	uint64_t now = clock_wall_us();

	clusters_check_id(&usage, cluster);
	if (from != NULL)
		c.from = cmd_time(&usage, "--from-time", from, now);
	if (to != NULL)
		c.to = cmd_time(&usage, "--to-time", to, now);
	item_build_init(&c.key);
	code = timeline_open(&a, &o);
	c.a = cluster != NULL ? predecessor_view(&a, cluster) : a;
	if (code == 0 && cluster != NULL)
		code = clusters_need_other(&c.a);
	if (code == 0)
		code = inventory_each(&c.a, argv + i, 1, cat_table, &c);
	item_build_fini(&c.key);
	buf_fini(&c.out);
	timeline_close(&a);
	return code == 0 && c.has_gap ? DDB_EXIT_INCOMPLETE : code;
}
