#include "replica/copies/marks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "replica/replica_impl.h"

#define LOG_US 1000000u    /* a peer's mark joins any batch of the WAL; after this long it gets a sync of its own */
#define SETTLE_US 2000000u /* after a start, every node that is up has dialled this one by then */
#define HEARD_US 5000000u  /* what a peer has said of its standing counts for this long */

/* --- one mark ----------------------------------------------------------------------------------------------------- */

static void put_mark(struct buf *out, uint32_t incarnation, uint64_t position, const struct msg_start *v, size_t n)
{
	struct buf starts = { 0 };

	for (size_t i = 0; i < n; i++)
		MSG_LIST_PUT(&starts, start, &v[i], MSG_VERSION_MIN);
	msg_put_log_mark(out, &(struct msg_log_mark){ incarnation, position, buf_view(&starts) }, MSG_VERSION_MIN);
	buf_fini(&starts);
}

/* Returns the number of starts, which are put into v; 0: raw is malformed, or is the mark of another node. */
static size_t get_starts(struct bytes raw, uint32_t incarnation, uint64_t *position, struct msg_start *v, size_t most)
{
	struct msg_log_mark m;
	struct bytes part;
	size_t n = 0;

	if (!msg_get_log_mark(raw, &m, MSG_VERSION_MIN) || m.incarnation != incarnation)
		return 0;
	for (; msg_list_next(&m.starts, &part); n++)
		if (n == most || !msg_get_start(part, &v[n], MSG_VERSION_MIN) || v[n].id == 0 ||
		    v[n].position > m.position)
			return 0;
	*position = m.position;
	return m.starts.n == 0 ? n : 0;
}

/* An empty raw is no mark. */
static bool get_mark(struct bytes raw, uint32_t incarnation, struct log_mark *out)
{
	*out = (struct log_mark){ .n = 0 };
	if (raw.n > 0)
		out->n = get_starts(raw, incarnation, &out->position, out->start, MARKS_STARTS_TOLD);
	return raw.n == 0 || out->n > 0;
}

static uint64_t start_of(const struct log_mark *m)
{
	return m->n > 0 ? m->start[m->n - 1].id : 0;
}

/* --- peers -------------------------------------------------------------------------------------------------------- */

static struct marks_peer *find_peer(const struct marks *k, uint32_t replica)
{
	for (size_t i = 0; i < k->npeers; i++)
		if (k->peer[i].replica == replica)
			return &k->peer[i];
	return NULL;
}

/* In a full list the new peer takes the place of the one that has been silent for longest. */
static struct marks_peer *find_or_add_peer(struct marks *k, uint32_t replica)
{
	struct marks_peer *p = find_peer(k, replica);

	if (p != NULL)
		return p;
	if (k->npeers < REPLICA_PEERS_MAX) {
		k->peer = mem_resize(k->peer, (k->npeers + 1) * sizeof *k->peer);
		p = &k->peer[k->npeers++];
	} else {
		p = &k->peer[0];
		for (size_t i = 1; i < k->npeers; i++)
			if (k->peer[i].heard < p->heard)
				p = &k->peer[i];
	}
	*p = (struct marks_peer){ .replica = replica };
	return p;
}

enum msg_standing marks_standing_of(const struct node *n, uint32_t replica)
{
	const struct marks_peer *p = find_peer(&n->marks, replica);

	return p != NULL && n->now < p->heard + HEARD_US ? p->standing : MSG_STANDING_SOUND;
}

static bool awaits_answer(const struct marks_peer *p)
{
	return p->seen.n > 0 && !p->answered;
}

bool marks_are_settled(const struct node *n)
{
	for (size_t i = 0; i < n->marks.npeers && n->now < n->started + SETTLE_US; i++)
		if (awaits_answer(&n->marks.peer[i]))
			return false;
	return true;
}

bool marks_are_heard(const struct node *n)
{
	for (size_t i = 0; i < n->marks.npeers; i++)
		if (n->marks.peer[i].heard != 0)
			return true;
	return false;
}

void marks_forgive(struct node *n)
{
	for (size_t i = 0; i < n->marks.npeers; i++)
		n->marks.peer[i].lacked = false;
}

/* --- records ------------------------------------------------------------------------------------------------------ */

static uint64_t append_mark(struct node *n, uint32_t incarnation, uint64_t position, const struct msg_start *v,
                            size_t count)
{
	struct buf b = { 0 };
	uint64_t at;

	put_mark(&b, incarnation, position, v, count);
	at = wal_append(n->wal, WAL_SEGMENT_MARK, 0, 0, incarnation, buf_view(&b));
	buf_fini(&b);
	return at;
}

static void log_starts(struct node *n)
{
	struct marks *k = &n->marks;

	k->record = append_mark(n, n->self, wal_end(n->wal), k->start, k->nstarts);
	if (k->start_end == 0)
		k->start_end = wal_end(n->wal);
}

static void log_peer(struct node *n, struct marks_peer *p)
{
	p->record = append_mark(n, p->replica, p->seen.position, p->seen.start, p->seen.n);
	p->unlogged = false;
}

void marks_log(struct node *n, uint64_t keep)
{
	struct marks *k = &n->marks;

	if (k->start_end > 0 && k->record < keep)
		log_starts(n);
	for (size_t i = 0; i < k->npeers; i++)
		if (k->peer[i].unlogged || (k->peer[i].seen.n > 0 && k->peer[i].record < keep))
			log_peer(n, &k->peer[i]);
	k->log_at = 0;
}

/* A node that shares no group with another one needs no record of its starts. */
void marks_flush(struct node *n)
{
	struct marks *k = &n->marks;

	if (k->start_end == 0 && n->leases.n > 0 && !replica_is_over(n))
		log_starts(n);
	if (k->log_at > 0 && (n->now >= k->log_at || !wal_idle(n->wal)) && !replica_is_over(n))
		marks_log(n, 0);
}

/* An older list of our starts lacks some that peers may know, so after a damaged record none counts. */
void marks_found(struct node *n, const struct wal_record *r)
{
	struct marks *k = &n->marks;
	struct marks_peer *p;
	uint64_t position;
	struct log_mark m;

	if (r->slot == n->self) {
		k->nstarts = r->damaged ? 0 : get_starts(r->body, n->self, &position, k->start, MARKS_STARTS_MAX);
	} else if (!r->damaged && r->slot <= UINT32_MAX && get_mark(r->body, (uint32_t)r->slot, &m)) {
		p = find_or_add_peer(k, (uint32_t)r->slot);
		p->seen = m;
		p->record = r->position;
	}
}

void marks_found_gap(struct marks *k, uint64_t end)
{
	k->nstarts = 0;
	k->accepted = end;
}

void marks_appended(struct marks *k, uint8_t kind, uint64_t position)
{
	if (kind == WAL_SEGMENT_ENTRY || kind == WAL_SEGMENT_INSTALLED)
		k->accepted = position + 1;
}

void marks_start(struct node *n)
{
	struct marks *k = &n->marks;

	if (k->nstarts == MARKS_STARTS_MAX)
		memmove(k->start, k->start + 1, --k->nstarts * sizeof *k->start);
	k->start[k->nstarts++] = (struct msg_start){ n->restart_id, wal_durable(n->wal) };
	k->accepted = MAX(k->accepted, wal_end(n->wal) - wal_bytes(n->wal)); /* trimmed records may have been entries */
	/* The others may be retired, or may return in place of a log replica.  Their marks stay, but nobody waits. */
	for (size_t i = 0; i < k->npeers; i++)
		k->peer[i].answered = !heartbeat_is_member(n, k->peer[i].replica);
}

void marks_fini(struct node *n)
{
	free(n->marks.peer);
}

/* --- is a mark in a log? ------------------------------------------------------------------------------------------ */

static size_t find_start(const struct msg_start *v, size_t n, uint64_t id)
{
	size_t i = 0;

	while (i < n && v[i].id != id)
		i++;
	return i;
}

/* Is m in a log with these starts, and this end?  A mark from before the first can be judged only by its position. */
static bool has_mark(const struct msg_start *v, size_t n, uint64_t end, const struct log_mark *m)
{
	size_t i = find_start(v, n, start_of(m));

	if (i == n)
		return m->start[m->n - 1].position < v[0].position && m->position <= v[0].position;
	return m->position <= (i + 1 < n ? v[i + 1].position : end);
}

/* Two marks of one node, of which neither follows the other. */
static bool are_forked(const struct log_mark *a, const struct log_mark *b)
{
	return !has_mark(a->start, a->n, UINT64_MAX, b) && !has_mark(b->start, b->n, UINT64_MAX, a);
}

/* Our log lacks m.  Has it accepted entries since it left the history of m? */
static bool has_voted_since(const struct node *n, const struct log_mark *m)
{
	const struct marks *k = &n->marks;
	size_t fork = 0;

	if (start_of(m) == n->restart_id)
		return false; /* the machine was resumed with its memory, at a position that we cannot know */
	while (fork + 1 < k->nstarts && k->start[fork].position < m->start[0].position)
		fork++;
	for (size_t i = 0; i < m->n; i++) {
		size_t next = find_start(k->start, k->nstarts, m->start[i].id) + 1;

		fork = next < k->nstarts ? next : fork;
	}
	return k->accepted > k->start[fork].position;
}

/* --- marks of third nodes ----------------------------------------------------------------------------------------- */

static void put_others(const struct node *n, uint32_t receiver, struct buf *list)
{
	struct buf one = { 0 };

	for (size_t i = 0; i < n->marks.npeers; i++) {
		const struct marks_peer *p = &n->marks.peer[i];

		if (p->replica == receiver || p->seen.n == 0 || !heartbeat_is_member(n, p->replica))
			continue;
		buf_clear(&one);
		put_mark(&one, p->replica, p->seen.position, p->seen.start, p->seen.n);
		buf_lenbytes(list, buf_view(&one));
	}
	buf_fini(&one);
}

static void compare_others(const struct marks *k, struct marks_peer *sender, struct bytes list)
{
	struct msg_log_mark head;
	struct log_mark m;
	struct bytes raw;

	while (msg_list_next(&list, &raw) && msg_get_log_mark(raw, &head, MSG_VERSION_MIN)) {
		const struct marks_peer *third = find_peer(k, head.incarnation);

		if (third != NULL && third->seen.n > 0 && get_mark(raw, third->replica, &m) &&
		    are_forked(&third->seen, &m))
			sender->disputes = third->replica;
	}
}

/* The node itself has said whether it has our mark. */
static void end_disputes(struct marks *k, uint32_t replica)
{
	for (size_t i = 0; i < k->npeers; i++)
		if (k->peer[i].disputes == replica)
			k->peer[i].disputes = 0;
}

static bool leads_us(const struct node *n, uint32_t replica)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (PX_BALLOT_REPLICA(g->px.promised) == replica)
			return true;
	return false;
}

uint32_t marks_disputed(const struct node *n)
{
	for (size_t i = 0; i < n->marks.npeers; i++) {
		const struct marks_peer *p = &n->marks.peer[i];

		if (p->disputes != 0 && leads_us(n, p->replica) && heartbeat_is_member(n, p->disputes))
			return p->disputes;
	}
	return 0;
}

/* --- messages ----------------------------------------------------------------------------------------------------- */

/*
 * The position of our mark; 0: there is none to tell.  Records that are no votes do not move it, so that the marks of
 * an idle cluster come to rest.  Nor does the last batch, whose damage would pass for a torn tail.
 */
static uint64_t own_position(const struct node *n)
{
	uint64_t position = MIN(n->marks.voted_end, wal_proven(n->wal));

	return n->marks.start_end > 0 && position >= n->marks.start_end && standing_is_good(n) ? position : 0;
}

static void put_marks(const struct node *n, uint32_t replica, struct bytes others, struct buf *out)
{
	static const struct marks_peer stranger;
	const struct marks *k = &n->marks;
	const struct marks_peer *p = find_peer(k, replica);
	size_t told = MIN(k->nstarts, MARKS_STARTS_TOLD);
	struct buf own = { 0 }, yours = { 0 };

	if (p == NULL)
		p = &stranger;
	if (own_position(n) > 0)
		put_mark(&own, n->self, own_position(n), k->start + k->nstarts - told, told);
	if (p->seen.n > 0)
		put_mark(&yours, replica, p->seen.position, p->seen.start, p->seen.n);
	msg_put_marks(out,
	              &(struct msg_marks){ .from = n->self,
	                                   .to = replica,
	                                   .standing = (uint8_t)standing_of(n),
	                                   .asks = awaits_answer(p),
	                                   .own = buf_view(&own),
	                                   .yours = buf_view(&yours),
	                                   .checked_start = p->checked_start,
	                                   .checked_position = p->checked_position,
	                                   .lacks = p->lacked,
	                                   .others = others },
	              MSG_VERSION);
	buf_fini(&own);
	buf_fini(&yours);
}

void marks_put_greeting(const struct node *n, uint32_t replica, struct buf *out)
{
	struct buf others = { 0 };

	put_others(n, replica, &others);
	put_marks(n, replica, buf_view(&others), out);
	buf_fini(&others);
}

static void send_marks(struct node *n, uint32_t replica)
{
	struct buf b = { 0 };

	put_marks(n, replica, BYTES_NONE, &b);
	turn_send(n, replica, MSG_marks, buf_view(&b), 0);
	buf_fini(&b);
}

void marks_tick(struct node *n)
{
	struct marks *k = &n->marks;
	bool news = own_position(n) != k->told || !standing_is_good(n) || !marks_are_settled(n);

	if (!news || n->now < k->tell_at)
		return;
	k->told = own_position(n);
	k->tell_at = n->now + n->opt.heartbeat_us;
	for (uint32_t i = 0; i < n->leases.n; i++)
		send_marks(n, n->lease[i].replica);
}

/* Each mark is judged once, so one that was forgiven stays so. */
static void check_ours(struct node *n, struct marks_peer *p, const struct log_mark *m)
{
	if (m->n == 0 || (start_of(m) == p->checked_start && m->position == p->checked_position))
		return;
	p->checked_start = start_of(m);
	p->checked_position = m->position;
	p->lacked = !has_mark(n->marks.start, n->marks.nstarts, wal_durable(n->wal), m);
	if (p->lacked)
		standing_put_back(n, p->replica, has_voted_since(n, m));
}

/*
 * A mark of another start replaces the one that we have only when the peer has confirmed that its log has ours.
 * Otherwise a node that was put back would erase the evidence.  False: that confirmation is missing.
 */
static bool take_theirs(struct node *n, struct marks_peer *p, const struct log_mark *m, bool confirmed)
{
	if (m->n == 0 || (start_of(m) == start_of(&p->seen) && m->position == p->seen.position))
		return true;
	if (p->seen.n > 0 && !confirmed && (start_of(m) != start_of(&p->seen) || m->position < p->seen.position))
		return false;
	p->seen = *m;
	p->answered = p->unlogged = true;
	if (n->marks.log_at == 0)
		n->marks.log_at = n->now + LOG_US;
	return true;
}

void marks_on_message(struct node *n, struct bytes body)
{
	struct log_mark own, yours;
	struct marks_peer *p;
	struct msg_marks m;
	bool checked;

	if (!msg_get_marks(body, &m, MSG_VERSION) || m.from == 0 || m.from == n->self ||
	    m.standing > MSG_STANDING_DIVERGED || !get_mark(m.own, m.from, &own) || !get_mark(m.yours, m.to, &yours)) {
		replica_bad_message(n);
		return;
	}
	if (m.to != n->self)
		return;
	p = find_or_add_peer(&n->marks, m.from);
	p->heard = n->now;
	p->standing = m.standing;
	checked = p->seen.n > 0 && m.checked_start == start_of(&p->seen) && m.checked_position == p->seen.position;
	p->answered |= checked;
	check_ours(n, p, &yours);
	if (checked && m.lacks && m.standing == MSG_STANDING_LATE)
		standing_doubt(n, m.from);
	if (checked)
		end_disputes(&n->marks, m.from);
	compare_others(&n->marks, p, m.others);
	if (!take_theirs(n, p, &own, checked && !m.lacks))
		p->answered = false;
	else if (!m.asks)
		return;
	if (m.asks || n->now >= p->ask_at)
		send_marks(n, m.from);
	p->ask_at = n->now + n->opt.heartbeat_us;
}
