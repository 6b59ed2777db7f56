#include <string.h>

#include "base/log.h"
#include "replica/replica_impl.h"

#define HEAD_BYTES 256 /* rough size of a message without its entries */

enum {
	FLAG_OK = 1,
	FLAG_HEALTHY = 2,
	FLAG_GAP = 4,
	FLAG_FORGETFUL = 8,
	FLAG_SERVING = 16,
	FLAG_REFUTES = 32,
	FLAG_QUIET = 64,
	FLAG_PAUSED = 128,
};

bool wire_config_of_entry(struct bytes raw, uint64_t slot, struct px_config *out)
{
	struct entry e;

	if (!entry_get(raw, &e) || e.type != ENTRY_CONFIG)
		return false;
	*out = (struct px_config){ .slot = slot, .n = e.nmembers };
	for (uint32_t i = 0; i < e.nmembers; i++)
		out->m[i] = (struct px_member){ e.member[i].replica, e.member[i].role };
	return true;
}

void wire_config_to_entry(struct buf *b, const struct px_config *c, uint64_t timestamp)
{
	struct entry_member m[PX_MEMBERS_MAX];

	for (uint32_t i = 0; i < c->n; i++)
		m[i] = (struct entry_member){ c->m[i].replica, c->m[i].role };
	entry_put_config(b, timestamp, m, c->n);
}

uint64_t wire_origin(struct bytes raw)
{
	struct entry e;

	return entry_get(raw, &e) ? e.origin : 0;
}

static bool get_entries(struct bytes list, struct inbound *in)
{
	struct px_msg *m = &in->m;
	uint64_t slots = m->last >= m->first ? m->last - m->first + 1 : 0;
	uint64_t before = 0;
	struct bytes part;
	struct entry e;

	if (slots > REPLICA_PAGE_SLOTS)
		return false;
	for (uint64_t i = 0; i < slots; i++) {
		in->ballots[i] = 0;
		in->entry[i] = BYTES_NONE;
	}
	while (msg_list_next(&list, &part)) {
		struct msg_slot_entry s;

		if (!msg_get_slot_entry(part, &s, MSG_VERSION) || s.slot < m->first || s.slot > m->last ||
		    s.slot <= before || s.ballot == 0 || !entry_get(s.entry, &e))
			return false;
		before = s.slot;
		in->ballots[s.slot - m->first] = s.ballot;
		in->entry[s.slot - m->first] = s.entry;
		if (e.type != ENTRY_CONFIG)
			continue;
		if (s.slot != m->last || !wire_config_of_entry(s.entry, s.slot, &in->config))
			return false;
		m->config = &in->config;
	}
	m->ballots = in->ballots;
	return list.n == 0;
}

/* On the wire all types share one set of fields.  Only this file knows what each type keeps in which. */
static void unpack(const struct msg_px *w, struct px_msg *m)
{
	bool forgetful = w->flags & FLAG_FORGETFUL;

	*m = (struct px_msg){
		.type = w->type,
		.from = w->from,
		.to = w->to,
		.fingerprint = w->type == PX_RELEASE ? 0 : w->target,
		.ballot = w->ballot,
		.committed = w->committed,
		.ok = w->flags & FLAG_OK,
		.healthy = w->flags & FLAG_HEALTHY,
		.promised = w->type == PX_PREPARE ? 0 : w->promised,
		.first = w->type == PX_PREPARE ? 0 : w->first,
		.last = w->last,
	};
	if (m->type == PX_INQUIRE)
		m->inquire = (struct px_inquire){ .config_slot = w->match, .forgetful = forgetful };
	else if (m->type == PX_PREPARE)
		m->prepare = (struct px_prepare){ .wanted = w->first, .config_slot = w->match, .vouched = w->promised };
	else if (m->type == PX_PROMISE)
		m->promise = (struct px_promise){ w->base, w->top, w->unknown_first, w->unknown_last, forgetful };
	else if (m->type == PX_ACCEPT)
		m->accept = (struct px_accept){ w->base, w->top, w->flags & FLAG_SERVING, w->flags & FLAG_REFUTES };
	else if (m->type == PX_ACCEPTED)
		m->accepted = (struct px_accepted){ w->base, w->match, w->flags & FLAG_GAP };
	else if (m->type == PX_RELEASE)
		m->release.target = w->target;
}

/* Add the fields of m's type to the common ones in w. */
static void pack_type(const struct px_msg *m, struct msg_px *w)
{
	if (m->type == PX_INQUIRE) {
		w->match = m->inquire.config_slot;
		w->flags |= m->inquire.forgetful ? FLAG_FORGETFUL : 0;
	} else if (m->type == PX_PREPARE) {
		w->first = m->prepare.wanted;
		w->match = m->prepare.config_slot;
		w->promised = m->prepare.vouched;
	} else if (m->type == PX_PROMISE) {
		w->base = m->promise.base;
		w->top = m->promise.top;
		w->unknown_first = m->promise.unknown_first;
		w->unknown_last = m->promise.unknown_last;
		w->flags |= m->promise.forgetful ? FLAG_FORGETFUL : 0;
	} else if (m->type == PX_ACCEPT) {
		w->base = m->accept.restart_id;
		w->top = m->accept.log_end;
		w->flags |= m->accept.refutes ? FLAG_REFUTES : 0;
	} else if (m->type == PX_ACCEPTED) {
		w->base = m->accepted.restart_id;
		w->match = m->accepted.match;
		w->flags |= m->accepted.gap ? FLAG_GAP : 0;
	} else if (m->type == PX_RELEASE) {
		w->target = m->release.target;
	}
}

bool wire_get(struct bytes body, uint64_t *group, struct inbound *in)
{
	struct msg_px w;

	if (!msg_get_px(body, &w, MSG_VERSION) || w.type < PX_INQUIRE || w.type > PX_RELEASE)
		return false;
	*group = w.group;
	in->note = (struct backpressure_note){ w.flags & FLAG_QUIET, w.type == PX_ACCEPTED ? w.top : 0,
		                               w.flags & FLAG_PAUSED };
	unpack(&w, &in->m);
	if (w.type != PX_PROMISE && w.type != PX_ACCEPT)
		return w.entries.n == 0;
	if (w.type == PX_PROMISE && !in->m.ok)
		return w.entries.n == 0;
	if (!get_entries(w.entries, in))
		return false;
	if (w.type == PX_ACCEPT)
		for (uint64_t s = in->m.first; s <= in->m.last; s++)
			if (in->ballots[s - in->m.first] == 0)
				return false; /* an ACCEPT has no holes */
	return true;
}

bool wire_entry(struct node *n, struct group *g, uint64_t slot, struct buf *scratch, struct bytes *out)
{
	const struct glog_slot *s = glog_at(&g->log, slot);

	if (s == NULL || s->damaged)
		return false;
	if (s->entry != NULL) {
		*out = refbuf_view(s->entry);
		return true;
	}
	buf_clear(scratch);
	if (!wal_read(n->wal, s->position, g->id, slot, scratch))
		return false;
	*out = buf_view(scratch);
	return true;
}

static void send_one(struct node *n, struct group *g, const struct px_msg *m, struct bytes entries, uint64_t end)
{
	/* A member that drops our entries is soon probed with an empty ACCEPT, so only those need to say it. */
	bool serving = m->type == PX_ACCEPT && m->last < m->first && px_may_serve(&g->px, n->now);
	struct backpressure_note note = backpressure_tell(n, g, m->type);
	struct msg_px w = {
		.group = g->id,
		.type = (uint8_t)m->type,
		.flags = (uint8_t)((m->ok ? FLAG_OK : 0) | (m->healthy ? FLAG_HEALTHY : 0) |
		                   (serving ? FLAG_SERVING : 0) | (note.quiet ? FLAG_QUIET : 0) |
		                   (note.paused ? FLAG_PAUSED : 0)),
		.from = m->from,
		.to = m->to,
		.ballot = m->ballot,
		.promised = m->promised,
		.first = m->first,
		.last = m->last,
		.committed = m->committed,
		.top = note.level,
		.target = standing_fingerprint(g, m),
		.entries = entries,
	};
	struct buf b = { 0 };

	pack_type(m, &w);
	buf_room(&b, entries.n + HEAD_BYTES);
	msg_put_px(&b, &w, MSG_VERSION);
	turn_send(n, m->to, MSG_px, buf_view(&b), end);
	buf_fini(&b);
}

/* The entries that a replica with rows has yet to apply are in memory, or known to be damaged. */
void wire_trim_unreadable(struct node *n, struct group *g, uint64_t slot)
{
	if (slot > (group_is_rowless(g) ? g->chosen : g->meta.applied) || slot < g->log.base)
		return;
	if (g->submitted.slot < slot)
		g->submitted.slot = slot;
	log_err("group %llu: the log record of slot %llu is unreadable; a replica that needs it gets a snapshot",
	        (unsigned long long)g->id, (unsigned long long)slot);
	glog_trim(&g->log, slot + 1);
	px_trimmed(&g->px, slot + 1);
	awake_add(n, g); /* it may need a checkpoint (log_trim_is_ahead) */
}

/*
 * Adds entries from slot `first` on until a page is full, a configuration ends it, or `last` is reached.  Returns the
 * last slot covered, or first - 1 if the very first one cannot be read.
 */
static uint64_t put_page(struct node *n, struct group *g, const struct px_msg *m, uint64_t first, uint64_t last,
                         struct buf *list)
{
	struct buf scratch = { 0 };
	uint64_t slot = first, done = first - 1;

	buf_room(list, glog_bytes(&g->log, first, last, REPLICA_PAGE_BYTES));
	for (; slot <= last && slot - first < REPLICA_PAGE_SLOTS; slot++) {
		const struct glog_slot *s = glog_at(&g->log, slot);
		struct bytes raw;
		struct entry e;

		if (s == NULL && m->type == PX_PROMISE) {
			done = slot;
			continue;
		}
		if (!wire_entry(n, g, slot, &scratch, &raw)) {
			if (m->type != PX_PROMISE || !s->damaged)
				break;
			done = slot; /* px reports it as unknown */
			continue;
		}
		if (list->n > 0 && list->n + raw.n > REPLICA_PAGE_BYTES)
			break;
		MSG_LIST_PUT(list, slot_entry,
		             (&(struct msg_slot_entry){ slot, m->type == PX_ACCEPT ? m->ballot : s->ballot, raw }),
		             MSG_VERSION);
		done = slot;
		if (entry_get(raw, &e) && e.type == ENTRY_CONFIG)
			break;
	}
	buf_fini(&scratch);
	return done;
}

void wire_send(struct node *n, struct group *g, const struct px_msg *m, uint64_t end)
{
	struct px_msg part = *m;
	struct buf list = { 0 };

	/* A new leader must know the clocks of its quorum before it gives an entry a timestamp. */
	if (!g->px.ready && (m->type == PX_PREPARE || m->type == PX_ACCEPT))
		skew_ask_first(n, m->to, end);
	if ((m->type != PX_ACCEPT && m->type != PX_PROMISE) || m->last < m->first ||
	    (m->type == PX_PROMISE && !m->ok)) {
		send_one(n, g, m, BYTES_NONE, end);
		return;
	}
	if (space_withholds(n, g, m))
		return;
	do {
		uint64_t last = m->last;

		if (m->type == PX_PROMISE && last > glog_top(&g->log))
			last = glog_top(&g->log);
		buf_clear(&list);
		part.last = put_page(n, g, m, part.first, last, &list);
		/* Send nothing.  The other replica asks again, and then gets the new beginning of the log. */
		if (part.last < part.first && part.first <= last) {
			wire_trim_unreadable(n, g, part.first);
			break;
		}
		send_one(n, g, &part, buf_view(&list), end);
		part.first = part.last + 1;
	} while (m->type == PX_ACCEPT && part.first <= m->last);
	buf_fini(&list);
}
