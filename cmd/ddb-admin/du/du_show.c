#include "du/du_show.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "cli/report.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "os/diskfree.h"

/* An advice has at most 60 characters, so that a row fits into 80 columns. */
/* clang-format off */
static const struct {
	const char *name, *advice;
	bool names_largest;
} kinds[DU_KINDS] = {
	[HOME_USAGE_TABLES]       = { "tables",       "items and indexes: `ddb drop`, `ddb index`, `ddb ttl`", false },
	[DU_STREAMS]              = { "streams",      "a day of changes: `ddb config set stream-bytes SIZE`", false },
	[HOME_USAGE_OBSOLETE]     = { "obsolete",     "deleted and overwritten items: compaction frees them", false },
	[HOME_USAGE_LOG]          = { "log",          "fixed overhead: the latest writes, trimmed as new ones come", false },
	[DU_UNARCHIVED]           = { "unarchived",   "log that the archive lacks: `ddb archive status`", false },
	[DU_LAGGING]              = { "lagging",      "log that a replica lacks: `ddb status` names its node", false },
	[HOME_USAGE_PREALLOCATED] = { "preallocated", "fixed overhead: empty log files, which are reused", false },
	[HOME_USAGE_RESERVE]      = { "reserve",      "fixed overhead: a node frees it when its disk is full", false },
	[HOME_USAGE_ARCHIVE]      = { "archive",      "writes for recovery: `ddb config set archive-bytes SIZE`", false },
	[HOME_USAGE_SNAPSHOTS]    = { "snapshots",    "for backups: `ddb backup --delete ARN`, `ddb archive prune`", false },
	[HOME_USAGE_BUCKETS]      = { "buckets",      "exports and imports: move or delete them", true },
	[HOME_USAGE_TEXT_LOGS]    = { "text-logs",    "messages and the audit log, in log/: may be deleted", false },
	[HOME_USAGE_SET_ASIDE]    = { "set-aside",    "old files of nodes: read ddb-du(1) before you delete them", true },
	[HOME_USAGE_REGIONS]      = { "regions",      "the other regions of this home: `ddb du --region NAME`", false },
	[HOME_USAGE_FOREIGN]      = { "foreign",      "files in the home that are not ddb's: move or delete them", true },
	[HOME_USAGE_STATE]        = { "state",        "settings, keys, manifests and small files: keep them", false },
};
/* clang-format on */

/* --- a disk */

/* A file's name may have any bytes, but JSON is UTF-8, and a terminal obeys control characters.  To be freed. */
static char *path_text(struct bytes path)
{
	char *text = mem_copy(path.p, path.n);
	bool utf8 = bytes_utf8(path);

	for (size_t i = 0; i < path.n; i++)
		if (path.p[i] < ' ' || (path.p[i] > '~' && !utf8))
			text[i] = '?';
	return text;
}

static void add_kind(struct report *r, const struct du_disk *d, const char *kind, uint64_t bytes, const char *advice,
                     struct bytes largest)
{
	REPORT_ROW(r, { "kind", .text = kind }, { "host", .text = d->host, .hidden = true },
	           { "disk", .text = report_keep(r, path_text(d->fs.path)), .hidden = true },
	           { "bytes", REPORT_BYTES, .number = bytes, .title = "SIZE" },
	           { "advice", .text = advice, .absent = advice == NULL, .title = "WHAT IT IS, AND WHAT FREES IT" },
	           { "largest", .text = report_keep(r, path_text(largest)), .absent = largest.n == 0, .hidden = true });
}

static void put_heading(const struct du_disk *d, struct buf *out)
{
	struct diskfree room = { .free = d->fs.free, .floor = d->fs.floor, .used = d->fs.used };
	char *path = path_text(d->fs.path);

	buf_fmt(out, "%s%s:%s  ", out->n > 0 ? "\n" : "", d->host, path);
	report_amount(out, room.free);
	buf_str(out, " of ");
	report_amount(out, room.used + room.free);
	buf_fmt(out, " free%s\n", diskfree_is_full(&room) ? ": FULL" : diskfree_is_low(&room, false) ? ": LOW" : "");
	free(path);
}

static void put_largest(const struct du_share *share, const char *kind, struct buf *out)
{
	char *path = path_text(share->largest);

	buf_fmt(out, "largest of %s: %s, ", kind, path);
	report_amount(out, share->largest_bytes);
	buf_str(out, "\n");
	free(path);
}

static int by_share(const void *a, const void *b)
{
	uint64_t x = (*(const struct du_share *const *)a)->bytes, y = (*(const struct du_share *const *)b)->bytes;

	return (x < y) - (x > y);
}

void du_show_disk(const struct du_disk *d, bool json, struct buf *out)
{
	const struct du_share *order[DU_KINDS];
	struct report r;

	for (size_t k = 0; k < DU_KINDS; k++)
		order[k] = &d->kind[k];
	qsort(order, DU_KINDS, sizeof *order, by_share);
	report_begin(&r, json);
	for (size_t i = 0; i < DU_KINDS && order[i]->bytes > 0; i++) {
		size_t k = (size_t)(order[i] - d->kind);

		add_kind(&r, d, kinds[k].name, order[i]->bytes, kinds[k].advice,
		         kinds[k].names_largest ? order[i]->largest : BYTES_NONE);
	}
	add_kind(&r, d, "total", d->total, "all of the above", BYTES_NONE);
	add_kind(&r, d, "outside", d->fs.used - MIN(d->fs.used, d->total),
	         "other files on this file system: du(1) finds them", BYTES_NONE);
	if (json)
		add_kind(&r, d, "free", d->fs.free, NULL, BYTES_NONE);
	else
		put_heading(d, out);
	report_end_in(&r, out);
	for (size_t k = 0; k < DU_KINDS && !json; k++)
		if (kinds[k].names_largest && d->kind[k].bytes > 0)
			put_largest(&d->kind[k], kinds[k].name, out);
}

/* --- tables */

struct du_table { /* or a global index */
	char *name, *index;
	uint64_t items, bytes, replicated_bytes;
};

static uint64_t number_in(struct bytes object, const char *name)
{
	uint64_t n;

	return bytes_u64(json_member_find(object, bytes_str(name)), UINT64_MAX, &n) ? n : 0;
}

/* index: empty for the table itself. */
static struct du_table read_table(struct bytes table, struct bytes index)
{
	struct du_table t = { .name = json_member_text(table, "name"), .index = json_member_text(index, "name") };
	struct bytes part, replica;

	for (struct json_list l = json_list_in(index.n > 0 ? index : table, "partitions"); json_list_next(&l, &part);) {
		uint64_t bytes = number_in(part, "bytes"), members = number_in(part, "members"), reported = 0;

		for (struct json_list r = json_list_in(part, "replicas"); json_list_next(&r, &replica);)
			reported++;
		t.items += number_in(part, "items");
		t.bytes += bytes;
		t.replicated_bytes += bytes * (members > 0 ? members : reported);
	}
	return t;
}

static int by_table_bytes(const void *a, const void *b)
{
	uint64_t x = ((const struct du_table *)a)->bytes, y = ((const struct du_table *)b)->bytes;

	return (x < y) - (x > y);
}

void du_show_tables(struct bytes state, bool json, struct buf *out)
{
	struct du_table *t = NULL;
	struct bytes table, index;
	struct report r;
	bool has_own = false;
	size_t n = 0;

	for (struct json_list l = json_list_in(state, "tables"); json_list_next(&l, &table);) {
		MEM_PUSH(t, n, read_table(table, BYTES_NONE));
		for (struct json_list x = json_list_in(table, "global_indexes"); json_list_next(&x, &index);)
			MEM_PUSH(t, n, read_table(table, index));
	}
	if (n == 0)
		return;
	qsort(t, n, sizeof *t, by_table_bytes);
	report_begin(&r, json);
	for (size_t i = 0; i < n; i++) {
		if (json || i < DU_SHOW_TABLES)
			REPORT_ROW(&r, { "kind", .text = "table", .hidden = true },
			           { "table", .text = t[i].name, .none = t[i].name == NULL, .cut = true },
			           { "index", .text = t[i].index, .none = t[i].index == NULL, .cut = true },
			           { "items", REPORT_NUMBER, .number = t[i].items },
			           { "item_bytes", REPORT_BYTES, .number = t[i].bytes, .title = "SIZE" },
			           { "replicated_bytes", REPORT_BYTES, .number = t[i].replicated_bytes,
			             .title = "ALL REPLICAS" });
		has_own |= i < DU_SHOW_TABLES && t[i].name != NULL && t[i].name[0] == '#';
		free(t[i].name);
		free(t[i].index);
	}
	buf_str(out,
	        json ? "" : "\nThe largest tables, before compression.  Their latest writes count as log above.\n");
	report_end_in(&r, out);
	if (has_own && !json)
		buf_str(out, "A table with # is ddb's own.  #ledger has recent transactions, which expire.\n");
	free(t);
}
