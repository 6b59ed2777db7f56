/*
 * Serves ddb-scrub(8): puts a barrier into a group's log, and computes digests of the rows as of that barrier.  Each
 * answer covers only a few rows, because other requests wait meanwhile.
 */
#include "service/index/indexes.h"
#include "service/service_impl.h"

#define ROWS_MAX 250u
#define BYTES_MAX (64u << 10)

/* --- barriers ----------------------------------------------------------------------------------------------------- */

void scrub_barrier(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_barrier_done done = { .result = RESULT_OK };
	struct buf entry = { 0 }, out = { 0 }, partition = { 0 };
	struct msg_barrier m;
	struct group *g;
	enum result r;

	if (!msg_get_barrier(body, &m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_barrier_done, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_is_ready(g) || group_table(g) != m.table || (group_leads(g) && indexes_deleted(n, g))) {
		reply_refuse(n, NULL, conn, rid, MSG_barrier_done, RESULT_NO_GROUP, NULL);
		return;
	}
	r = group_leads(g) ? replica_room(n) : RESULT_NOT_LEADER;
	if (r == RESULT_OK) {
		done.time = group_clock(g) + 1; /* an idle group does not follow the wall clock */
		entry_put_barrier(&entry, done.time);
		r = group_propose(n, g, buf_view(&entry), &done.slot);
	}
	if (r == RESULT_OK) {
		group_partition(g, &partition);
		done.partition = buf_view(&partition);
		msg_put_barrier_done(&out, &done, MSG_VERSION);
		reply_when_chosen(n, g, done.slot, conn, rid, MSG_barrier_done, buf_view(&out));
	} else {
		reply_refuse(n, g, conn, rid, MSG_barrier_done, r, NULL);
	}
	buf_fini(&entry);
	buf_fini(&out);
	buf_fini(&partition);
}

/* --- digests ------------------------------------------------------------------------------------------------------ */

struct summing {
	struct digest_hasher *hasher;
	const struct msg_sums_read *m;
	struct digest_range range;
	unsigned number; /* of the current hash bucket; DIGEST_BUCKETS: none yet */
	struct digest_bucket bucket;
	struct buf buckets, rows, next;
};

static void end_bucket(struct summing *s)
{
	const struct digest_bucket *b = &s->bucket;

	if (b->rows > 0)
		MSG_LIST_PUT(&s->buckets, bucket,
		             (&(struct msg_bucket){ (uint16_t)s->number, b->items, b->bytes, b->low, b->high, b->rows,
		                                    b->all }),
		             MSG_VERSION);
	s->bucket = (struct digest_bucket){ 0 };
}

static void add_row(struct summing *s, struct bytes key, struct bytes row)
{
	unsigned number = digest_bucket_of(s->range, key);
	uint8_t digest[DIGEST_BYTES];

	if (number != s->number)
		end_bucket(s);
	s->number = number;
	digest_add_row(s->hasher, &s->bucket, key, row, digest);
	if (s->m->rows == DIGEST_ROW_HASHES)
		MSG_LIST_PUT(&s->rows, row, (&(struct msg_row){ key, { digest, sizeof digest } }), MSG_VERSION);
	else if (s->m->rows == DIGEST_WHOLE_ROWS)
		MSG_LIST_PUT(&s->rows, row, (&(struct msg_row){ key, row }), MSG_VERSION);
}

/* False: the rows are damaged, or a read has missed. */
static bool read_some(struct node *n, struct group *g, struct summing *s)
{
	struct store_cursor *c = barrier_look(n, g, s->m->from);
	struct bytes key, row;
	unsigned rows = 0;
	size_t bytes = 0;

	while (barrier_next(n, c, &key, &row) && (s->m->to.n == 0 || bytes_cmp(key, s->m->to) < 0)) {
		if (rows++ == ROWS_MAX || bytes >= BYTES_MAX) {
			buf_bytes(&s->next, key);
			break;
		}
		bytes += key.n + row.n;
		if (row.n > 0)
			add_row(s, key, row);
	}
	end_bucket(s);
	return barrier_end(n, c) && !attempt_missed(n);
}

static void send_digests(struct node *n, struct group *g, uint64_t conn, uint64_t rid, const struct msg_sums_read *m,
                         const struct store_meta *meta)
{
	struct service *service = service_of(n);
	struct summing s = { .m = m, .range = digest_range(group_low(g), group_high(g)), .number = DIGEST_BUCKETS };
	struct msg_sums_part part = { .result = RESULT_OK,
		                      .hash = { meta->hash.b, sizeof meta->hash.b },
		                      .items = meta->estimated ? DIGEST_UNCOUNTED : meta->rows,
		                      .bytes = meta->estimated ? DIGEST_UNCOUNTED : meta->bytes };

	if (service->sums == NULL)
		service->sums = digest_hasher_new();
	s.hasher = service->sums;
	if (read_some(n, g, &s)) {
		part.next = buf_view(&s.next);
		part.buckets = buf_view(&s.buckets);
		part.rows = buf_view(&s.rows);
		TURN_ANSWER(n, conn, rid, 0, sums_part, &part);
	} else if (!attempt_missed(n)) {
		reply_refuse(n, NULL, conn, rid, MSG_sums_part, RESULT_INTERNAL, "damaged");
	}
	buf_fini(&s.buckets);
	buf_fini(&s.rows);
	buf_fini(&s.next);
}

void scrub_read(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	const struct store_meta *meta;
	struct msg_sums_read m;
	struct group *g;
	bool applied;

	if (!msg_get_sums_read(body, &m, MSG_VERSION) || m.rows > DIGEST_WHOLE_ROWS) {
		reply_refuse(n, NULL, conn, rid, MSG_sums_part, RESULT_INVALID, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_is_ready(g) || group_table(g) != m.table) {
		reply_refuse(n, NULL, conn, rid, MSG_sums_part, RESULT_NO_GROUP, NULL);
		return;
	}
	meta = barrier_find(n, g, m.slot, &applied);
	if (meta == NULL)
		reply_refuse(n, NULL, conn, rid, MSG_sums_part, applied ? RESULT_CONFLICT : RESULT_NOT_READY, NULL);
	else if (!m.release)
		send_digests(n, g, conn, rid, &m, meta);
	if (meta != NULL && m.release) {
		barrier_release(n, g);
		reply_refuse(n, NULL, conn, rid, MSG_sums_part, RESULT_OK, NULL);
	}
}
