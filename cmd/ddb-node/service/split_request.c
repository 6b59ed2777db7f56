/*
 * Handles autoadmin's request to split a group, and chooses the split point.
 * Source: cmd/ddb-node/replica/DESIGN, Splits.  Requests that arrive during the split are parked here for some
 * milliseconds, so that routers need not retry them.  So are the indexes of a group that is being created.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "service/global/global_ask.h"
#include "service/index/indexes.h"
#include "service/service_impl.h"
#include "store/system_row.h"

#define PARKED_MAX 4096u /* others are refused */
#define PATIENCE_US 500000u
#define STORE_WAIT_US 200000u /* longest wait of a split for the store */
#define DELETED_MAX 16000u    /* that one search for a key passes */
#define EXACT_ROWS_MAX 2000u  /* up to this many rows, the middle one is found by counting */

/* --- requests that wait ------------------------------------------------------------------------------------------- */

struct parked {
	STAILQ_ENTRY(parked) next;
	uint64_t conn, rid, since;
	unsigned type;
	bool splits; /* it asks for the split that has just been proposed */
	size_t n;
	uint8_t body[];
};

/* Only the split request waits for the store; other requests go on. */
static bool waits_for_store(struct node *n, struct group *g)
{
	return turn_now(n) < service_group(g)->store_wait_until && !split_store_is_idle(g);
}

static bool is_waited_for(struct node *n, unsigned type, struct bytes body)
{
	bool write = msg_is_write(type) || (type == MSG_global_ask && global_ask_writes(body));
	struct msg_group_split m;
	struct msg_group_indexes indexes;
	struct group *g;

	if (type == MSG_group_indexes && msg_get_group_indexes(body, &indexes, MSG_VERSION)) {
		g = replica_find(n, indexes.group);
		return g != NULL && !group_is_ready(g);
	}
	if (type == MSG_group_split && msg_get_group_split(body, &m, MSG_VERSION)) {
		const struct group *child = replica_find(n, m.child);

		g = replica_find(n, m.group);
		return g != NULL && (waits_for_store(n, g) || split_is_proposed(g) ||
		                     (child != NULL && split_is_waited_for(n, child, false)));
	}
	if (body.n < 8 || !(write || type == MSG_get || type == MSG_scan || type == MSG_search || type == MSG_tx_get ||
	                    type == MSG_global_ask))
		return false;
	g = replica_find(n, load_u64(body.p)); /* each of them begins with its group */
	return g != NULL && split_is_waited_for(n, g, write);
}

static struct parked *park(struct service *s, uint64_t conn, uint64_t rid, uint64_t since, unsigned type,
                           struct bytes body)
{
	struct parked *p = mem_new(sizeof *p + body.n);

	*p = (struct parked){ .conn = conn, .rid = rid, .since = since, .type = type, .n = body.n };
	memcpy(p->body, body.p, body.n);
	STAILQ_INSERT_TAIL(&s->parked, p, next);
	s->nparked++;
	return p;
}

bool split_request_parks(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct service *s = service_of(n);

	if (s->nparked >= PARKED_MAX || !is_waited_for(n, type, body))
		return false;
	park(s, conn, rid, turn_now(n), type, body);
	return true;
}

/* In order of arrival.  A request that must wait longer is parked again. */
void split_request_flush(struct node *n)
{
	struct service *s = service_of(n);
	struct parked_list all = STAILQ_HEAD_INITIALIZER(all);
	struct parked *p;

	STAILQ_CONCAT(&all, &s->parked);
	s->nparked = 0;
	while ((p = STAILQ_FIRST(&all)) != NULL) {
		struct bytes body = { p->body, p->n };

		STAILQ_REMOVE_HEAD(&all, next);
		if (turn_now(n) < p->since + PATIENCE_US && is_waited_for(n, p->type, body)) {
			STAILQ_INSERT_TAIL(&s->parked, p, next);
			s->nparked++;
			continue;
		}
		if (p->splits)
			metrics_observe(&s->metrics.split_pause_us, turn_now(n) - p->since);
		service_dispatch(n, p->conn, p->rid, p->type, body);
		free(p);
	}
}

void split_request_fini(struct service *s)
{
	struct parked *p;

	while ((p = STAILQ_FIRST(&s->parked)) != NULL) {
		STAILQ_REMOVE_HEAD(&s->parked, next);
		free(p);
	}
}

/* --- where to split ----------------------------------------------------------------------------------------------- */

/*
 * A split point is a hash, so that the items of a partition key stay together.  Its first byte is at least 1, because
 * system rows begin with 0.
 */
struct split_point {
	uint8_t hash[KEY_HASH_N];
	size_t n; /* autoadmin may ask for a shorter one */
};

static struct bytes view(const struct split_point *p)
{
	return (struct bytes){ p->hash, p->n };
}

static struct split_point point_of(struct bytes key)
{
	struct split_point p = { .n = key.n < KEY_HASH_N ? key.n : KEY_HASH_N };

	memcpy(p.hash, key.p, p.n);
	return p;
}

/* As row_iter_next.  Also false when *deleted has reached DELETED_MAX. */
static bool next_item(struct row_iter *m, unsigned *deleted)
{
	while (*deleted < DELETED_MAX && row_iter_next_or_tombstone(m)) {
		if (m->image.found)
			return true;
		*deleted += m->deleted ? STORE_STEP_TOMBSTONES : 0;
	}
	return false;
}

/*
 * The first hash of an item from `from` on; reverse: the last one.  False: there is none, or *hidden: too many deleted
 * items come first.  The store remembers where they are, so the next request gets further.
 */
static bool find_hash(struct node *n, struct group *g, struct bytes from, bool reverse, struct split_point *out,
                      bool *hidden)
{
	struct row_iter m;
	unsigned deleted = 0;
	bool found = false;

	row_iter_open(&m, n, g, from, BYTES_NONE, reverse, group_chosen(g));
	while (!found && next_item(&m, &deleted) &&
	       (reverse || group_high(g).n == 0 || bytes_cmp(m.key, group_high(g)) < 0)) {
		found = !key_is_system(m.key) && group_in_range(g, m.key);
		if (found)
			*out = point_of(m.key);
	}
	row_iter_close(&m);
	*hidden = deleted >= DELETED_MAX;
	return found;
}

/* Increment the hash, which must not be the highest one. */
static void next_hash(struct split_point *p)
{
	for (size_t i = sizeof p->hash; i-- > 0 && ++p->hash[i] == 0;)
		continue;
}

/* The hash of the row in the middle.  False: too many deleted items are before it. */
static bool count_to_middle(struct node *n, struct group *g, uint64_t rows, struct split_point *out)
{
	struct row_iter m;
	unsigned deleted = 0;

	row_iter_open(&m, n, g, group_low(g), BYTES_NONE, false, group_chosen(g));
	for (uint64_t i = 0; i <= rows / 2 && next_item(&m, &deleted);)
		if (!key_is_system(m.key) && group_in_range(g, m.key)) {
			*out = point_of(m.key);
			i++;
		}
	row_iter_close(&m);
	return deleted < DELETED_MAX;
}

/* Hashes are spread evenly, so the middle between two of them has half of the items before it. */
static void halve(const struct split_point *a, const struct split_point *b, struct split_point *out)
{
	unsigned carry = 0, rest = 0;

	out->n = sizeof out->hash;
	for (size_t i = sizeof out->hash; i-- > 0;) {
		unsigned sum = a->hash[i] + b->hash[i] + carry;

		out->hash[i] = (uint8_t)sum;
		carry = sum >> 8;
	}
	rest = carry;
	for (size_t i = 0; i < sizeof out->hash; i++) {
		unsigned v = rest << 8 | out->hash[i];

		out->hash[i] = (uint8_t)(v >> 1);
		rest = v & 1;
	}
}

/* Returns NULL with the split point in *out, or why there is none.  hidden: as find_hash's.  It may miss. */
static const char *choose_point(struct node *n, struct group *g, struct bytes wanted, struct split_point *out,
                                bool *hidden)
{
	struct split_point first, last, behind;
	uint64_t rows = group_stored(g)->rows;

	if (wanted.n > 0) { /* there need not be any items */
		*out = point_of(wanted);
		return out->hash[0] != 0 && group_in_range(g, view(out)) && bytes_cmp(view(out), group_low(g)) > 0
		               ? NULL
		               : "the partition cannot be split at this key";
	}
	if (!find_hash(n, g, group_low(g), false, &first, hidden) ||
	    !find_hash(n, g, group_high(g), true, &last, hidden) || bytes_eq(view(&first), view(&last)))
		return "the partition has fewer than two different partition keys";
	behind = first;
	next_hash(&behind); /* cannot overflow: last is greater than first */
	if (behind.hash[0] == 0)
		behind = (struct split_point){ { 1 }, KEY_HASH_N };
	if (rows > EXACT_ROWS_MAX || !count_to_middle(n, g, rows, out))
		halve(&first, &last, out);
	if (attempt_missed(n))
		return NULL;
	if (bytes_cmp(view(out), view(&behind)) < 0)
		*out = behind;
	return find_hash(n, g, view(out), false, out, hidden) ? NULL : "the partition has too few keys";
}

/* --- the request -------------------------------------------------------------------------------------------------- */

static void refuse_split(struct node *n, uint64_t conn, uint64_t rid, enum result r, const char *text)
{
	TURN_ANSWER(n, conn, rid, 0, group_parted,
	            &(struct msg_group_parted){ .result = (uint16_t)r, .text = bytes_str(text) });
}

static bool is_backfilling(const struct index_set *set)
{
	for (size_t i = 0; i < set->n; i++)
		if (!set->v[i].local && set->v[i].status == INDEX_CREATING)
			return true;
	return false;
}

static void answer_split(struct node *n, struct group *g, const struct msg_group_split *m, uint64_t conn, uint64_t rid)
{
	struct msg_group_parted a = { .result = RESULT_OK };
	struct buf partition = { 0 };

	split_find(n, g, m->child, &a.time, &a.slot, &partition);
	a.partition = buf_view(&partition);
	TURN_ANSWER(n, conn, rid, 0, group_parted, &a);
	buf_fini(&partition);
}

/*
 * The child would have to wait for a batch that is in flight to the store.  So wait for that batch before proposing the
 * split, while requests are still served.  The wait is bounded, because new batches may follow all the time.
 */
static bool begin_store_wait(struct node *n, struct group *g)
{
	struct service_group *s = service_group(g);

	if (s->store_wait_until == 0 && !split_store_is_idle(g)) {
		s->store_wait_until = turn_now(n) + STORE_WAIT_US;
		split_mark_recent(n);
		return true;
	}
	s->store_wait_until = 0;
	return false;
}

static void try_split(struct node *n, struct group *g, const struct msg_group_split *m, uint64_t conn, uint64_t rid,
                      struct bytes body)
{
	struct split_point point;
	bool hidden = false;
	const char *why = choose_point(n, g, m->key, &point, &hidden);
	uint64_t slot;

	if (attempt_missed(n))
		return;
	if (hidden)
		refuse_split(n, conn, rid, RESULT_NOT_READY, "the search for the middle is passing many deleted items");
	else if (why != NULL)
		refuse_split(n, conn, rid, RESULT_INVALID, why);
	else if (group_has_log_replica(g))
		refuse_split(n, conn, rid, RESULT_NOT_READY, "a node with a replica of the partition is down");
	else if (is_backfilling(indexes_of(n, g)))
		refuse_split(n, conn, rid, RESULT_NOT_READY, "an index is being backfilled");
	else if (begin_store_wait(n, g))
		park(service_of(n), conn, rid, turn_now(n), MSG_group_split, body);
	else if (split_propose(n, g, m->child, view(&point), &slot) != RESULT_OK)
		refuse_split(n, conn, rid, RESULT_NOT_READY, "another split or a change of its replicas is under way");
	else
		/* until both groups take requests */
		park(service_of(n), conn, rid, turn_now(n), MSG_group_split, body)->splits = true;
}

void split_request_run(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_group_split m;
	struct buf none = { 0 };
	struct group *g;
	uint64_t time, slot;

	if (!msg_get_group_split(body, &m, MSG_VERSION) || m.child == 0) {
		refuse_split(n, conn, rid, RESULT_INTERNAL, "malformed");
		return;
	}
	g = replica_find(n, m.group);
	if (replica_fenced(n, m.epoch))
		refuse_split(n, conn, rid, RESULT_FENCED, "");
	else if (g == NULL || !group_is_ready(g))
		refuse_split(n, conn, rid, RESULT_NO_GROUP, "");
	else if (!group_leads(g))
		refuse_split(n, conn, rid, RESULT_NOT_LEADER, "");
	else if (split_find(n, g, m.child, &time, &slot, &none))
		answer_split(n, g, &m, conn, rid);
	else
		try_split(n, g, &m, conn, rid, body);
	buf_fini(&none);
}
