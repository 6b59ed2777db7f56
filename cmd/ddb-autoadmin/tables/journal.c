#include "tables/journal.h"

#include <stdlib.h>

#include "base/mem.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "data/attr.h"
#include "env/reply.h"

struct addition {
	uint64_t conn, rid;
	struct bytes name; /* owned */
	struct buf row;
};

bool journal_load(struct autoadmin *a, struct bytes row)
{
	buf_set(&a->journal->names, attr_body(row, "names", ITEM_B));
	return catalogue_u64(row, "serial", &a->journal->serial);
}

void journal_clear(struct autoadmin *a)
{
	buf_fini(&a->journal->names);
	*a->journal = (struct journal){ 0 };
}

static bool build_addition(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct item_build *b = catalogue_row(a, "journal", BYTES_LIT("archive"));
	struct cur kept = cur_of(buf_view(&a->journal->names));
	struct addition *x = arg;
	struct buf names = { 0 };

	while (cur_rest(&kept).n + x->name.n >= JOURNAL_BYTES_MAX)
		cur_lenbytes(&kept);
	buf_bytes(&names, cur_rest(&kept));
	buf_lenbytes(&names, x->name);
	attr_put_u64(b, "serial", a->journal->serial + 1);
	item_build_name(b, BYTES_LIT("names")), item_build_b(b, buf_view(&names));
	catalogue_put(a, w, NULL);
	buf_set(&x->row, item_build_view(b));
	buf_fini(&names);
	return true;
}

static void on_added(struct autoadmin *a, void *arg, enum result r)
{
	struct addition *x = arg;

	if (r == RESULT_OK)
		journal_load(a, buf_view(&x->row));
	reply_result(a, x->conn, x->rid, r, NULL);
	free((void *)x->name.p);
	buf_fini(&x->row);
	free(x);
}

void journal_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct addition *x = mem_new(sizeof *x);

	*x = (struct addition){ .conn = conn, .rid = rid, .name = bytes_copy(m->name) };
	if (m->name.n > ADMIN_JOB_NAME_MAX)
		on_added(a, x, RESULT_INVALID);
	else if (!changes_queue(a, &(struct change){ .build = build_addition, .done = on_added, .arg = x }))
		on_added(a, x, RESULT_OVERLOADED);
}

void journal_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct msg_journal told = { a->lease->epoch, a->journal->serial, buf_view(&a->journal->names) };
	struct buf body = { 0 };

	(void)m;
	msg_put_journal(&body, &told, MSG_VERSION);
	reply_ok(a, conn, rid, buf_view(&body));
	buf_fini(&body);
}
