/*
 * The oracle for streams: follows the chosen entries, and knows what has changed in the items of each group since it has a stream.
 *
 * After healing the history of every replica must have exactly these changes, in order, from where it says that it begins.  It may lack only
 * records of which a fault has destroyed the last copy.  Then it must say so.
 */
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "cmd/ddb-node/store/system_row.h"
#include "data/attr.h"
#include "base/mem.h"
#include "disks.h"

struct item {
	UT_hash_handle hh;
	uint64_t image;                          /* a hash; 0: there is no item */
	size_t n;
	uint8_t key[];
};

struct change {
	uint64_t time, old, new;
	uint16_t place;
	uint64_t slot;
	bool destroyed;                          /* a fault has taken its last copy */
	bool found;                              /* on some disk, by find_records */
};

struct past_group {
	struct item *items;
	struct change *v;
	size_t n, cap;
	uint64_t stream, begun;                  /* its label, and the time of the entry that began it */
};

struct past {
	struct past_group group[SIM_BASES_MAX];
};

void past_init(struct sim *s)
{
	if (s->streamed)
		s->past = mem_new(sizeof *s->past);
}

void past_fini(struct sim *s)
{
	for (unsigned i = 0; s->past != NULL && i < SIM_BASES_MAX; i++) {
		struct past_group *g = &s->past->group[i];
		struct item *it, *next;

		HASH_ITER(hh, g->items, it, next) {
			HASH_DEL(g->items, it);
			free(it);
		}
		free(g->v);
	}
	free(s->past);
}

static uint64_t hash_of(struct bytes image)
{
	return image.n > 0 ? dice_hash(image.n, image.p, image.n) | 1 : 0;
}

/* Returns what was there before. */
static uint64_t set_item(struct past_group *g, struct bytes key, uint64_t image)
{
	struct item *it;
	uint64_t old;

	HASH_FIND(hh, g->items, key.p, (unsigned)key.n, it);
	if (it == NULL) {
		it = mem_new(sizeof *it + key.n);
		it->n = key.n;
		memcpy(it->key, key.p, key.n);
		HASH_ADD(hh, g->items, key, (unsigned)key.n, it);
	}
	old = it->image;
	it->image = image;
	return old;
}

static void add(struct past_group *g, const struct change *c)
{
	if (g->n == g->cap) {
		g->cap = g->cap > 0 ? 2 * g->cap : 256;
		g->v = mem_resize(g->v, g->cap * sizeof *g->v);
	}
	g->v[g->n++] = *c;
}

/* Its records are made together, from the old images. */
static bool needs_lost_row(const struct sim *s, const struct model_group *of, const struct entry *e)
{
	struct entry_row row;

	for (struct bytes rest = e->rows; of->has_lost_rows && entry_row_next(&rest, &row);)
		if (blocks_is_lost(s, of, row.key))
			return true;
	return false;
}

void past_entry(struct sim *s, const struct model_group *of, const struct entry *e)
{
	struct past_group *g = s->past != NULL && of->index < s->nbases ? &s->past->group[of->index] : NULL;
	struct bytes rest = e->rows;
	struct entry_row row;
	uint16_t place = 0;
	uint64_t ignored;

	while (g != NULL && entry_row_next(&rest, &row)) {
		if (system_row_kind(row.key, &ignored) == SYSTEM_ROW_INDEXES && g->stream == 0) {
			attr_u64(row.image, "Stream", UINT64_MAX, &g->stream);
			g->begun = e->timestamp;
		}
		if (!derive_is_item(row.key))
			continue;
		place++;
		if (row.lock.n == 0) {
			uint64_t new = hash_of(row.image), old = set_item(g, row.key, new);

			if (g->stream > 0 && old != new)
				add(g, &(struct change){ e->timestamp, old, new, place, .slot = of->n, .destroyed = needs_lost_row(s, of, e) });
		}
	}
}

/* --- the copies on the disks ---------------------------------------------------------------------------------------- */

struct search {
	struct past_group *g;
	uint64_t after, upto;                    /* only the records of these slots count */
	size_t next;                             /* records mostly come in order */
};

static int by_position(const void *a, const void *b)
{
	const struct change *x = a, *y = b;

	return x->time != y->time ? (x->time < y->time ? -1 : 1) : x->place - y->place;
}

static void note_found(void *arg, struct bytes record)
{
	struct search *at = arg;
	uint64_t position = change_log_position(record);
	const struct change key = { .time = change_log_time(position), .place = change_log_ordinal(position) };
	struct change *c = &at->g->v[at->next];

	if (at->next == at->g->n || by_position(c, &key) != 0)
		c = bsearch(&key, at->g->v, at->g->n, sizeof key, by_position);
	if (c == NULL)
		return;
	c->found |= c->slot > at->after && c->slot <= at->upto;
	at->next = (size_t)(c - at->g->v) + 1;
}

/* NULL: the group has no records. */
static struct past_group *begin_search(struct sim *s, const struct model_group *of)
{
	struct past_group *g = s->past != NULL && of->index < s->nbases ? &s->past->group[of->index] : NULL;

	for (size_t i = 0; g != NULL && i < g->n; i++)
		g->v[i].found = false;
	return g != NULL && g->n > 0 ? g : NULL;
}

static struct past_group *find_possible(struct sim *s, const struct model_group *of)
{
	struct past_group *g = begin_search(s, of);

	for (uint32_t i = 0; g != NULL && i < s->nmachines; i++)
		holding_each_record(&s->machine[i], of, VIEW_POSSIBLE, note_found, &(struct search){ g, .upto = of->n });
	return g;
}

/* Has some replica yet to apply this entry of its own log? */
static bool is_unapplied(const struct sim *s, const struct holding *possible, uint64_t slot)
{
	for (const struct holding *h = possible; h < possible + s->nmachines; h++)
		if (h->has_rows && h->slot < slot && slot <= h->last)
			return true;
	return false;
}

void past_check_copies(struct sim *s, const struct model_group *of, const struct holding *possible, uint64_t replayed_from)
{
	const struct past_group *g = find_possible(s, of);

	for (size_t i = 0; g != NULL && i < g->n; i++)
		if (!g->v[i].found && !g->v[i].destroyed && g->v[i].slot <= replayed_from &&
		    !is_unapplied(s, possible, g->v[i].slot))
			world_fail(s, "group %llu: the nodes have deleted the last copy of the stream record of slot %llu, at %llu", U(of->id),
				   U(g->v[i].slot), U(g->v[i].time));
}

/*
 * A record is certain if it is durable.  It also is if a replica with intact rows has the entry in its own log, and has either
 * made the record and would make it again after a power cut, or has yet to make it.
 */
static void find_certain(struct past_group *g, const struct machine *m, const struct model_group *of, struct holding h)
{
	uint64_t applied = holding_of(m, of, VIEW_POSSIBLE).slot;

	holding_each_record(m, of, VIEW_CERTAIN, note_found, &(struct search){ g, .upto = of->n });
	if (!h.has_rows || h.holes != NULL || h.slot + 1 < h.first)
		return;
	if (holding_each_record(m, of, VIEW_POSSIBLE, note_found, &(struct search){ g, h.slot, .upto = h.last }))
		return;                          /* a replay skips the entries whose records it has made before */
	for (size_t i = 0; i < g->n; i++)
		g->v[i].found |= g->v[i].slot > applied && g->v[i].slot <= h.last;
}

void past_excuse(struct sim *s, const struct model_group *of, const struct holding *certain, uint64_t first, uint64_t last)
{
	struct past_group *g = begin_search(s, of);

	for (uint32_t i = 0; g != NULL && i < s->nmachines; i++)
		find_certain(g, &s->machine[i], of, certain[i]);
	for (size_t i = 0; g != NULL && i < g->n; i++) {
		if (g->v[i].found || g->v[i].destroyed || g->v[i].slot < first || g->v[i].slot > last)
			continue;
		g->v[i].destroyed = true;
		s->count.destroyed_records++;
	}
}

/* --- at the end --------------------------------------------------------------------------------------------------- */

static void wrong(const struct sim *s, const struct machine *m, const struct group *g, uint64_t time, const char *what)
{
	world_fail(s, "machine %u, group %llu: its history %s, at %llu", m->index, (unsigned long long)g->id, what, (unsigned long long)time);
}

/* Does the page begin after this change, which the reader does not have yet? */
static bool is_skipped(const struct change *c, const struct change_log_page *page)
{
	return change_log_at(c->time, c->place) <= change_log_at(page->oldest, page->oldest_n);
}

static void compare(struct sim *s, struct machine *m, struct group *g)
{
	const struct past_group *want = &s->past->group[model_of(s, g->id)->index];
	struct change_log_query q = { .stream = want->stream, .limit = 7 };
	struct change_log_page page = { .more = true };
	size_t at = 0, skipped = 0;

	while (page.more) {
		struct bytes rest, part;
		struct msg_change c;

		if (!change_log_read(m->node, g, &q, &page))
			wrong(s, m, g, want->begun, "has not begun");
		for (; at < want->n && is_skipped(&want->v[at], &page); at++, skipped++)
			if (!want->v[at].destroyed)
				wrong(s, m, g, want->v[at].time, "has lost a record that no fault has destroyed");
			else if (page.missed != MSG_MISSED_LOST)
				wrong(s, m, g, want->v[at].time, "has lost a change, and does not say so");
		for (rest = buf_view(&page.changes); msg_list_next(&rest, &part); at++) {
			if (!msg_get_change(part, &c, MSG_VERSION) || at == want->n)
				wrong(s, m, g, page.next_time, "has a change that no entry made");
			if (c.time != want->v[at].time || c.n != want->v[at].place)
				wrong(s, m, g, want->v[at].time, "lacks a change, or has one twice");
			if (hash_of(c.old) != want->v[at].old || hash_of(c.new) != want->v[at].new)
				wrong(s, m, g, c.time, "has another item than the entries");
		}
		q.after_time = page.next_time;
		q.after_n = page.next_n;
		buf_fini(&page.changes);
		page.changes = (struct buf){ 0 };
	}
	if (at < want->n)
		wrong(s, m, g, want->v[at].time, "ends too early");
	s->count.changes += want->n;
	s->count.whole_histories += skipped == 0;
	s->count.histories++;
}

/* Does another disk have a record that this one lacks?  It makes no difference that a fault might have destroyed it. */
static bool lacks_copy(struct sim *s, const struct machine *m, const struct model_group *of)
{
	struct past_group *g = find_possible(s, of);

	if (g == NULL)
		return false;
	for (size_t i = 0; i < g->n; i++)
		g->v[i].found = !g->v[i].found;  /* so that only those are left which other disks have */
	holding_each_record(m, of, VIEW_POSSIBLE, note_found, &(struct search){ g, .upto = of->n });
	for (const struct change *c = g->v; c < g->v + g->n; c++)
		if (!c->found) {
			world_say(s, "machine %u, group %llu: lacks record %u of slot %llu, at %llu", m->index, U(of->id), c->place, U(c->slot), U(c->time));
			return true;
		}
	return false;
}

bool past_settled(struct sim *s, const char **why)
{
	for (int check = 0; check < 2; check++)
		for (uint32_t i = 0; s->past != NULL && i < s->nmachines; i++)
			for (unsigned k = 0; k < s->nbases; k++) {
				struct machine *m = &s->machine[i];
				struct group *g = m->up ? replica_find(m->node, s->group[k].id) : NULL;

				if (g == NULL || !group_is_started(g) || group_is_rowless(g) || s->past->group[k].stream == 0 || g->meta.applied != s->group[k].n ||
				    !px_is_member(model_config(&s->group[k]), m->incarnation))
					continue;
				*why = "a replica has not copied its history yet";
				if (change_log_history(m->node, g) == MSG_HISTORY_COPYING && !check)
					return false;
				*why = "a replica lacks stream records that another disk has";
				if (!check && lacks_copy(s, m, &s->group[k]))
					return false;
				if (check)
					compare(s, m, g);
			}
	return true;
}
