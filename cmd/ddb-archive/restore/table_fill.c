#include "restore/table_fill.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/index.h"
#include "data/key.h"
#include "format/job_notice.h"

#define OPS_MAX 100 /* the limit of one log entry */
#define BATCH_BYTES (512u << 10)
#define AT_ONCE 12 /* batches in flight */
#define RENEW_MS 5000

struct batch {
	struct table_fill *load;
	struct location_part *part;
	struct buf ops; /* a list of op; once sent, the whole request */
	size_t n;
	bool misfits;       /* it has an op MSG_OP_RESTORE */
	struct batch *next; /* in the list of failed batches */
};

struct table_fill {
	const struct archive *a;
	uint64_t renew_at_ms;
	const struct location *to;
	struct batch **open; /* one per partition; NULL: none */
	struct batch *failed;
	struct key_hasher *hasher;
	struct index_set indexes;
	struct buf key, why;
};

struct table_fill *table_fill_begin(const struct archive *a, const struct location *to)
{
	struct table_fill *f = mem_new(sizeof *f);

	f->a = a;
	f->to = to;
	f->open = mem_new(to->parts * sizeof *f->open);
	f->hasher = key_hasher_new();
	index_set_init(&f->indexes, to->table.definition);
	return f;
}

static void free_batch(struct batch *b)
{
	if (b == NULL)
		return;
	buf_fini(&b->ops);
	free(b);
}

static void on_written(void *arg, struct bytes answer)
{
	struct batch *b = arg;

	if (answer.n >= 2 && load_u16(answer.p) == RESULT_OK) {
		free_batch(b);
		return;
	}
	b->next = b->load->failed;
	b->load->failed = b;
}

/* The node rejects the items themselves, so a retry would fail too. */
static bool rejects_items(enum result r)
{
	return r == RESULT_INVALID || r == RESULT_INTERNAL || r == RESULT_COLLECTION_FULL;
}

static int renew_claim(struct table_fill *f)
{
	uint64_t now = clock_ms();
	int code;

	if (now < f->renew_at_ms)
		return 0;
	code = job_notice_renew(f->a, &f->to->table);
	if (code == 0)
		f->renew_at_ms = now + RENEW_MS;
	return code;
}

static int send_again(struct table_fill *f)
{
	struct buf answer = { 0 };
	struct msg_written m;
	int code = 0;

	while (f->failed != NULL && code == 0 && (code = renew_claim(f)) == 0) {
		struct batch *b = f->failed;
		enum result r;

		f->failed = b->next; /* others may fail meanwhile */
		r = locate_ask(f->a->link, b->part, MSG_write, buf_view(&b->ops), &answer);
		if (r != RESULT_OK) {
			bool told = msg_get_written(buf_view(&answer), &m, MSG_VERSION) && m.text.n > 0;
			const char *why = r == RESULT_DISK_FULL ? "the disks are full; free some space, for example by "
			                                          "dropping a table, and try again"
			                                        : result_info(r)->name;

			code = r == RESULT_DISK_FULL ? DDB_EXIT_IO
			       : rejects_items(r)    ? DDB_EXIT_NEGATIVE
			                             : DDB_EXIT_UNAVAILABLE;
			archive_error(f->a, code, "partition %" PRIu64 ": items cannot be written: %.*s",
			              b->part->group, (int)(told ? m.text.n : strlen(why)),
			              told ? (const char *)m.text.p : why);
			if (r == RESULT_INTERNAL && b->misfits)
				archive_error(f->a, code,
				              "table %.*s has items that do not fit the key of an index, and nodes of "
				              "earlier versions cannot restore those; upgrade all nodes, and try again",
				              BYTES_ARG(f->to->table.name));
		}
		free_batch(b);
	}
	buf_fini(&answer);
	return code;
}

static int send_items(struct table_fill *f, struct batch *b)
{
	struct buf request = { 0 };
	int code = renew_claim(f);

	if (code != 0) {
		free_batch(b);
		return code;
	}
	msg_put_write(&request,
	              &(struct msg_write){ .group = b->part->group,
	                                   .table = f->to->table.id,
	                                   .schema = f->to->table.schema,
	                                   .ops = buf_view(&b->ops) },
	              MSG_VERSION);
	buf_fini(&b->ops);
	b->ops = request;
	locate_send(f->a->link, b->part, 0, MSG_write, buf_view(&b->ops), on_written, b);
	rpc_wait(f->a->link, AT_ONCE - 1);
	return f->failed != NULL ? send_again(f) : 0;
}

/* An item that is older than an index may not fit its key.  All others are plain puts, which older nodes know. */
static uint8_t kind_for(struct table_fill *f, struct bytes item)
{
	buf_clear(&f->why);
	return index_check(&f->indexes, item, &f->why) ? MSG_OP_PUT : MSG_OP_RESTORE;
}

int table_fill_item(struct table_fill *f, struct bytes item)
{
	struct msg_op op = { .kind = kind_for(f, item), .item = item };
	struct batch **at, *b;
	struct location_part *part;
	size_t wrong;

	buf_clear(&f->key);
	if (key_of_item(&f->key, f->hasher, &f->to->table.key, item, &wrong) != KEY_OK)
		return archive_error(f->a, DDB_EXIT_NEGATIVE,
		                     "an archived item is missing a key attribute of table %.*s",
		                     BYTES_ARG(f->to->table.name));
	part = locate_key(f->to, buf_view(&f->key));
	at = &f->open[part - f->to->part];
	if (*at == NULL) {
		*at = mem_new(sizeof **at);
		(*at)->load = f;
		(*at)->part = part;
	}
	b = *at;
	op.key = buf_view(&f->key);
	MSG_LIST_PUT(&b->ops, op, &op, MSG_VERSION);
	b->misfits |= op.kind == MSG_OP_RESTORE;
	if (++b->n < OPS_MAX && b->ops.n < BATCH_BYTES)
		return 0;
	*at = NULL;
	return send_items(f, b);
}

int table_fill_end(struct table_fill *f, int code)
{
	for (size_t i = 0; i < f->to->parts; i++) {
		struct batch *b = f->open[i];

		if (b != NULL && code == 0)
			code = send_items(f, b);
		else
			free_batch(b);
	}
	rpc_wait(f->a->link, 0);
	if (code == 0)
		code = send_again(f);
	while (f->failed != NULL) {
		struct batch *b = f->failed;

		f->failed = b->next;
		free_batch(b);
	}
	key_hasher_free(f->hasher);
	index_set_fini(&f->indexes);
	buf_fini(&f->key);
	buf_fini(&f->why);
	free(f->open);
	free(f);
	return code;
}
