/*
 * The oracle for streams: follows the chosen entries, and knows what has changed in the items of each group since it has a stream.
 *
 * After healing the history of every replica must have exactly these changes, in order, from where it says that it begins.  A replica that was
 * healed may have lost what came before, if others had lost it, too.  Then it must say so.
 */
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "cmd/ddb-node/store/system_row.h"
#include "data/attr.h"
#include "base/mem.h"
#include "sim.h"

struct item {
	UT_hash_handle hh;
	uint64_t image;                          /* a hash; 0: there is no item */
	size_t n;
	uint8_t key[];
};

struct change {
	uint64_t time, old, new;
	uint16_t place;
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
	if (s->indexed)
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
				add(g, &(struct change){ e->timestamp, old, new, place });
		}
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
			if (page.missed != MSG_MISSED_LOST)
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

bool past_settled(struct sim *s, const char **why)
{
	for (int check = 0; check < 2; check++)
		for (uint32_t i = 0; s->past != NULL && i < s->nmachines; i++)
			for (unsigned k = 0; k < s->nbases; k++) {
				struct machine *m = &s->machine[i];
				struct group *g = m->up ? replica_find(m->node, s->group[k].id) : NULL;

				if (g == NULL || !group_is_started(g) || group_is_rowless(g) || s->past->group[k].stream == 0 || g->meta.applied != s->group[k].n)
					continue;
				*why = "a replica has not copied its history yet";
				if (change_log_history(m->node, g) == MSG_HISTORY_COPYING && !check)
					return false;
				if (check)
					compare(s, m, g);
			}
	return true;
}
