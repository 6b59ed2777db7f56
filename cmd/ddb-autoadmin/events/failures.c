#include "events/failures.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "events/events.h"

#define FAILURES_MAX 256 /* the oldest is forgotten */
#define TEXT_MAX 2048

struct autoadmin_failure {
	UT_hash_handle hh;
	struct bytes table; /* owned, as is text */
	char *text;
};

static struct autoadmin_failure *find_failure(struct autoadmin *a, struct bytes table)
{
	struct autoadmin_failure *f;

	HASH_FIND(hh, a->failures->by_table, table.p, table.n, f);
	return f;
}

static void forget_failure(struct autoadmin *a, struct autoadmin_failure *f)
{
	if (f == NULL)
		return;
	HASH_DEL(a->failures->by_table, f);
	free((void *)f->table.p);
	free(f->text);
	free(f);
}

static bool is_text(struct bytes text)
{
	return text.n > 0 && text.n <= TEXT_MAX && bytes_utf8(text);
}

void failures_add(struct autoadmin *a, struct bytes table, struct bytes item)
{
	struct autoadmin_failure *f;
	struct value why;

	if (!item_check(item) || !item_get(item, BYTES_LIT("Failure"), &why) || why.tag != ITEM_B || !is_text(why.body))
		return;
	failures_forget(a, table);
	if (HASH_COUNT(a->failures->by_table) == FAILURES_MAX)
		forget_failure(a, a->failures->by_table);
	f = mem_new(sizeof *f);
	f->table = bytes_copy(table);
	f->text = mem_fmt("The restore of table %.*s has failed, and the table was deleted: %.*s", BYTES_ARG(table),
	                  BYTES_ARG(why.body));
	HASH_ADD_KEYPTR(hh, a->failures->by_table, f->table.p, f->table.n, f);
	events_say(a, "restore", NULL, "table %.*s: the restore has failed: %.*s", BYTES_ARG(table),
	           BYTES_ARG(why.body));
}

const char *failures_of(struct autoadmin *a, struct bytes table)
{
	const struct autoadmin_failure *f = find_failure(a, table);

	return f != NULL ? f->text : NULL;
}

void failures_forget(struct autoadmin *a, struct bytes table)
{
	forget_failure(a, find_failure(a, table));
}

void failures_free(struct autoadmin *a)
{
	while (a->failures->by_table != NULL)
		forget_failure(a, a->failures->by_table);
}
