/*
 * Serves `ddb-scrub --level regions`: sums up a slice of a group's rows, or lists their versions and hashes.  Other
 * regions, and so other releases, compute the same numbers: neither the hash nor the bucket of a row may ever change.
 */
#include "service/global/global_impl.h"

#define BUCKETS 32
#define BYTES_MAX (512u << 10) /* of work for one request: other requests wait meanwhile */
#define ROW_BYTES 512u         /* the work for a row, beside its size */

struct summing {
	struct msg_global_sums m;
	struct digest_hasher *hasher;
	uint64_t sum[BUCKETS], bytes;
	struct buf marks, next;
};

/* All of the key counts, because the items of one partition key share the hash at its start. */
static unsigned bucket_of(struct bytes key)
{
	return (unsigned)(bytes_fnv(BYTES_FNV, key) % BUCKETS);
}

static uint64_t hash_of(struct digest_hasher *h, struct bytes key, struct bytes item, struct item_version v)
{
	struct digest_bucket one = { 0 };
	uint8_t version[12];

	digest_add_item(h, &one, key, item);
	store_u64(version, v.time);
	store_u32(version + 8, v.region);
	return bytes_fnv(one.low, (struct bytes){ version, sizeof version });
}

static void add_row(struct summing *s, struct bytes key, struct bytes item, struct item_version v)
{
	struct msg_global_mark mark = { key, v.time, v.region, v.deleted, 0 };
	unsigned bucket = bucket_of(key);

	s->bytes += key.n + item.n;
	if (s->m.listed != 0 && (s->m.listed >> bucket & 1) == 0)
		return;
	if (!v.deleted)
		mark.hash = hash_of(s->hasher, key, item, v);
	s->sum[bucket] += mark.hash;
	if (s->m.listed != 0)
		MSG_LIST_PUT(&s->marks, global_mark, &mark, MSG_VERSION);
}

/* False: a stored row is malformed, or a read has missed. */
static bool read_slice(const struct global_request *q, struct summing *s)
{
	size_t work = 0, work_max = service_limit(s->m.bytes_max, BYTES_MAX);
	struct bytes high = group_high(q->g);
	bool goes_on = high.n > 0 && (s->m.to.n == 0 || bytes_cmp(high, s->m.to) < 0); /* in the next group */
	struct bytes end = goes_on ? high : s->m.to;
	struct row_iter it;

	row_iter_open(&it, q->n, q->g, q->m.key, end, false, group_chosen(q->g));
	while (row_iter_next_or_tombstone(&it) && (end.n == 0 || bytes_cmp(it.key, end) < 0)) {
		if (key_is_system(it.key) && !it.deleted)
			continue;
		if (work >= work_max) {
			buf_bytes(&s->next, it.key);
			break;
		}
		work += ROW_BYTES + it.key.n + it.item.n;
		if (!it.deleted && key_local(it.key) == 0)
			add_row(s, it.key, it.item, it.image.item_version);
	}
	row_iter_close(&it);
	if (goes_on && s->next.n == 0)
		buf_bytes(&s->next, high);
	return !it.bad && !attempt_missed(q->n);
}

static void send_slice(const struct global_request *q, const struct summing *s)
{
	struct buf sums = { 0 }, body = { 0 };

	for (size_t i = 0; i < BUCKETS && s->m.listed == 0; i++)
		buf_u64(&sums, s->sum[i]);
	msg_put_global_summed(&body,
	                      &(struct msg_global_summed){ buf_view(&s->next), s->bytes, buf_view(&sums),
	                                                   buf_view(&s->marks) },
	                      MSG_VERSION);
	global_ask_answer(q, GLOBAL_WHEN_LEASED, 0, buf_view(&body));
	buf_fini(&sums);
	buf_fini(&body);
}

void global_sums_read(const struct global_request *q)
{
	struct service *service = service_of(q->n);
	struct summing s = { .bytes = 0 };

	if (!msg_get_global_sums(q->m.body, &s.m, MSG_VERSION)) {
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
		return;
	}
	if (service->sums == NULL)
		service->sums = digest_hasher_new();
	s.hasher = service->sums;
	if (read_slice(q, &s))
		send_slice(q, &s);
	else if (!attempt_missed(q->n))
		global_ask_refuse(q, RESULT_INTERNAL, SERVICE_BAD_ROW);
	buf_fini(&s.marks);
	buf_fini(&s.next);
}
