/*
 * The entries come newest first, and each one is appended to the WAL like an accepted one.  So the group's log never
 * has a gap, wherever a crash or a silent source interrupts the copy, and several logs can each supply a part.
 *
 * A survey precedes the copy.  Without it, a replica whose gap cannot be closed would copy the same useless entries
 * again after every trimming of its log.
 */
#include "replica/repair/log_fetch.h"

#include <sys/param.h>

#include "replica/repair/catch_up.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

#define RESPONSE_RETRIES 5 /* the wait for a response, in units of retry_us */
#define LENT_US 30000000u  /* a source keeps its log for this long after a request */

/* --- the source --------------------------------------------------------------------------------------------------- */

/*
 * Reads an entry if it is certainly chosen.  A former member has often accepted entries without learning that they
 * were chosen.  But each chosen entry names the ballot in which its predecessor was first proposed, and a ballot has
 * one value for a slot.  So *origin, which the asker takes from its own first entry, identifies ours, and ours
 * identifies the one before it.  This also applies to an entry that we know to be chosen: if all members were restored
 * from disk snapshots and we were not, our log continues another history.
 */
static bool read_chosen(struct node *n, struct group *g, uint64_t slot, uint64_t *origin, struct buf *scratch,
                        struct bytes *raw)
{
	struct entry e;

	if (!wire_entry(n, g, slot, scratch, raw) || !entry_get(*raw, &e) ||
	    (*origin != 0 ? e.origin != *origin : slot > g->chosen))
		return false;
	*origin = e.before;
	return true;
}

bool log_fetch_learn(struct node *n, struct group *g, uint64_t slot, uint64_t origin)
{
	struct buf scratch = { 0 };
	struct bytes raw;
	uint64_t at = slot;

	if (slot <= g->chosen || log_replica_waits(g) || group_leads_or_campaigns(g))
		return false;
	while (at > g->chosen && read_chosen(n, g, at, &origin, &scratch, &raw))
		at--;
	buf_fini(&scratch);
	if (at > g->chosen)
		return false;
	px_proved(&g->px, slot, &n->actions);
	group_act(n, g, NULL);
	return true;
}

/* Adds a page of entries to the list.  Returns whether our log has the entry that precedes the asker's. */
static bool list_entries(struct node *n, struct group *g, const struct msg_entries_want *m, struct buf *list)
{
	uint64_t slot = m->before - 1, origin = m->origin;
	struct buf scratch = { 0 };
	struct bytes raw;
	bool has = read_chosen(n, g, slot, &origin, &scratch, &raw);

	for (bool more = has; more && slot >= m->first && list->n < REPLICA_PAGE_BYTES;) {
		MSG_LIST_PUT(list, slot_entry, (&(struct msg_slot_entry){ slot, glog_at(&g->log, slot)->ballot, raw }),
		             MSG_VERSION);
		more = read_chosen(n, g, --slot, &origin, &scratch, &raw);
	}
	buf_fini(&scratch);
	/* A survey knows no origin beyond the asker's own log.  The copy will. */
	return has || (m->origin == 0 && glog_at(&g->log, m->before - 1) != NULL);
}

void log_fetch_on_want(struct node *n, struct bytes body)
{
	struct buf list = { 0 };
	struct msg_entries_want m;
	struct msg_entries_part part;
	struct group *g;

	if (!msg_get_entries_want(body, &m, MSG_VERSION) || m.to != n->self || m.from == 0 || m.before == 0)
		return;
	part = (struct msg_entries_part){ m.group, n->self, m.from, m.before, .base = m.before };
	g = replica_find(n, m.group);
	if (g != NULL && group_is_started(g)) {
		part.applied = g->meta.applied;
		if (list_entries(n, g, &m, &list))
			part.base = g->log.base;
		if (m.keep)
			g->log_fetch.lent_until = n->now + LENT_US;
	}
	part.entries = buf_view(&list);
	TURN_SEND(n, m.from, 0, entries_part, &part);
	buf_fini(&list);
}

/* --- the replica that fetches ------------------------------------------------------------------------------------- */

/* The slot before which the next request asks for entries. */
static uint64_t frontier_of(const struct group *g)
{
	return g->log_fetch.step == LOG_FETCH_SURVEY ? g->log_fetch.reach : g->log.base;
}

uint64_t log_fetch_origin_before(struct node *n, struct group *g)
{
	struct buf scratch = { 0 };
	struct bytes raw;
	struct entry e = { .before = 0 };

	if (!group_is_rowless(g) && g->submitted.slot + 1 == g->log.base)
		return g->submitted.origin;
	if (group_entry(n, g, g->log.base, &scratch, &raw))
		entry_get(raw, &e);
	buf_fini(&scratch);
	return e.before;
}

static void pass_source(struct log_fetch *f)
{
	f->awaited = 0;
	f->counter++;
	f->tried++;
}

static void miss_source(struct log_fetch *f)
{
	f->unsure |= f->matters;
	pass_source(f);
}

static void ask_source(struct node *n, struct group *g, uint64_t slot)
{
	struct log_fetch *f = &g->log_fetch;
	struct source s = sources_at(n, g, f->counter);
	struct msg_entries_want m = { .group = g->id, .from = n->self, .to = s.replica, .before = frontier_of(g) };

	f->awaited = s.replica;
	f->matters = s.kind != SOURCE_GUESS;
	f->due = n->now + RESPONSE_RETRIES * n->opt.retry_us;
	if (!sources_understands(n, f->awaited, MSG_entries_want)) {
		miss_source(f);
		return;
	}
	m.first = f->step == LOG_FETCH_COPY ? slot + 1 : m.before;
	m.origin = m.before == g->log.base ? log_fetch_origin_before(n, g) : 0;
	m.keep = f->step == LOG_FETCH_COPY || (repair_state(g) != MSG_DAMAGE_LOST && !sources_is_non_member(n, g));
	TURN_SEND(n, m.to, 0, entries_want, &m);
}

/* A trimming that is under way has decided without the new entries, and may delete those that follow them. */
static bool may_extend(const struct node *n, const struct group *g)
{
	return group_votes(g) && !log_replica_waits(g) && n->trim_keep == 0 && !wal_full(n->wal);
}

/* A former log replica trims what the storage replicas once had.  They may have lost it since. */
static void keep_whole_log(struct group *g)
{
	if (group_is_log_only(g))
		g->log_only->released = MIN(g->log_only->released, g->log.base - 1);
}

void log_fetch_stop(struct group *g)
{
	g->log_fetch.step = LOG_FETCH_IDLE;
	g->log_fetch.awaited = 0;
}

static enum log_fetch_result advance_fetch(struct node *n, struct group *g, uint64_t slot)
{
	struct log_fetch *f = &g->log_fetch;

	if (sources_changed(n, g, &f->listed))
		f->tried = 0;
	if (f->step == LOG_FETCH_SURVEY && f->tried >= sources_count(n, g)) {
		if (f->reach > slot + 1)
			return f->unsure ? LOG_FETCH_UNSURE : LOG_FETCH_MISSING;
		f->step = LOG_FETCH_COPY;
		f->tried = 0;
	}
	if (f->step == LOG_FETCH_COPY && g->log.base <= slot + 1)
		return LOG_FETCH_DONE;
	if (f->step == LOG_FETCH_COPY && (f->tried >= sources_count(n, g) || !log_trim_has_room(n)))
		return LOG_FETCH_UNSURE;
	ask_source(n, g, slot);
	return LOG_FETCH_BUSY;
}

enum log_fetch_result log_fetch_run(struct node *n, struct group *g, uint64_t slot)
{
	struct log_fetch *f = &g->log_fetch;
	enum log_fetch_result result;

	if (n->opt.level < FORMAT_LEVEL_OLDER_ENTRIES)
		return LOG_FETCH_MISSING;
	if (f->awaited != 0 && n->now >= f->due)
		miss_source(f);
	if (f->awaited != 0 || !may_extend(n, g))
		return LOG_FETCH_BUSY;
	if (f->step == LOG_FETCH_IDLE)
		*f = (struct log_fetch){ .step = LOG_FETCH_SURVEY, .reach = g->log.base, .lent_until = f->lent_until };
	keep_whole_log(g);
	result = advance_fetch(n, g, slot);
	if (result != LOG_FETCH_BUSY)
		log_fetch_stop(g);
	return result;
}

static void prepend_entry(struct node *n, struct group *g, const struct msg_slot_entry *s, const struct entry *e)
{
	uint64_t position = group_append(n, g, WAL_SEGMENT_ENTRY, s->ballot, s->slot, s->entry);

	glog_lower(&g->log, s->slot);
	glog_set(&g->log, s->slot, s->ballot, position, NULL, (uint32_t)s->entry.n);
	glog_fingerprint(&g->log, s->slot, e);
	if (e->type == ENTRY_SPLIT && group_is_rowless(g))
		g->split.last = MAX(g->split.last,
		                    s->slot); /* split_installed carries it out after an older snapshot */
}

static void prepend_page(struct node *n, struct group *g, struct bytes list)
{
	struct msg_slot_entry s;
	struct bytes part;
	struct entry e;

	while (msg_list_next(&list, &part) && msg_get_slot_entry(part, &s, MSG_VERSION) && s.slot != 0 &&
	       s.slot + 1 == g->log.base && s.ballot != 0 && entry_get(s.entry, &e))
		prepend_entry(n, g, &s, &e);
	keep_whole_log(g);
	px_extended(&g->px, g->log.base);
}

void log_fetch_on_part(struct node *n, struct bytes body)
{
	struct msg_entries_part m;
	struct log_fetch *f;
	struct group *g;

	if (!msg_get_entries_part(body, &m, MSG_VERSION) || m.to != n->self || m.base == 0)
		return;
	g = replica_find(n, m.group);
	if (g != NULL)
		catch_up_on_part(n, g, &m);
	if (g == NULL || g->log_fetch.step == LOG_FETCH_IDLE || m.before != frontier_of(g))
		return;
	f = &g->log_fetch;
	if (f->step == LOG_FETCH_SURVEY) {
		f->newest_rows = MAX(f->newest_rows, m.applied);
		f->reach = MIN(f->reach, m.base);
	} else if (may_extend(n, g)) { /* also after the source's turn is over: it may only be slow */
		prepend_page(n, g, m.entries);
		metrics_add(&n->metrics.repair_bytes, m.entries.n);
	}
	if (frontier_of(g) < m.before) {
		f->tried = f->awaited = 0;
		if (f->step == LOG_FETCH_COPY)
			group_copied(g, m.from, m.entries.n);
	} else if (m.from == f->awaited) {
		pass_source(f);
	}
	turn_changed(n, g);
}
