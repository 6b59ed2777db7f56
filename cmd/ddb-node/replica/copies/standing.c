#include "replica/copies/standing.h"

#include <sys/param.h>

#include "base/log.h"
#include "replica/replica_impl.h"

#define DOUBT_US 10000000u   /* a doubt lasts this long after the last message that has caused it */
#define IN_TOUCH_US 5000000u /* a node that has accepted an entry so recently has the cluster's history */
#define RESUMED_US 60000000u /* a node reports for this long that it has resumed, so that autoadmin hears of it */
#define WARN_EVERY_US 10000000u
#define MANUAL "see COPIES OF A NODE in ddb-node(8)"

enum msg_standing standing_of(const struct node *n)
{
	return n->standing.is;
}

uint32_t standing_witness(const struct node *n)
{
	return n->standing.witness;
}

bool standing_is_suspended(const struct node *n)
{
	return n->standing.is == MSG_STANDING_PUT_BACK || n->standing.is == MSG_STANDING_DIVERGED;
}

bool standing_is_good(const struct node *n)
{
	return n->standing.is == MSG_STANDING_SOUND ||
	       (n->standing.is == MSG_STANDING_RESUMED && !n->standing.resuming);
}

uint32_t standing_troubled_peer(const struct node *n)
{
	for (uint32_t i = 0; i < n->leases.n; i++) {
		enum msg_standing is = marks_standing_of(n, n->lease[i].replica);

		if (is != MSG_STANDING_SOUND && is != MSG_STANDING_LATE)
			return n->lease[i].replica;
	}
	return 0;
}

void standing_set_diverged(struct node *n, uint32_t incarnation)
{
	n->standing.diverged = incarnation;
}

uint32_t standing_diverged(const struct node *n)
{
	return n->standing.diverged;
}

static void become(struct node *n, enum msg_standing is)
{
	n->standing.is = is;
	n->standing.resuming = is == MSG_STANDING_RESUMED;
	n->marks.tell_at = 0;
	for (struct group *g = n->groups; g != NULL; g = g->hh.next) {
		replica_state_refresh(n, g);
		if (!standing_is_suspended(n) || !group_is_started(g))
			continue;
		px_abstain(&g->px, n->now, &n->actions);
		group_act(n, g, NULL);
	}
	awake_add_all(n);
}

bool standing_retire(struct node *n)
{
	n->standing.retired |= standing_is_suspended(n) || n->standing.is == MSG_STANDING_LATE;
	return n->standing.retired;
}

bool standing_is_retired(const struct node *n)
{
	return n->standing.retired;
}

/* --- the record --------------------------------------------------------------------------------------------------- */

/* The record has no body that could be damaged.  Nothing follows the mark of a clean stop. */
static void log_standing(struct node *n, enum msg_standing is)
{
	struct standing *s = &n->standing;

	if (replica_is_over(n))
		return;
	s->logged = is;
	s->record = wal_append(n->wal, WAL_SEGMENT_MARK, 0, PX_BALLOT(is, PX_BALLOT_REPLICA(s->witness)), 0,
	                       BYTES_NONE);
	s->record_end = wal_end(n->wal);
}

void standing_log_again(struct node *n, uint64_t keep)
{
	if (n->standing.logged != MSG_STANDING_SOUND && n->standing.record < keep)
		log_standing(n, n->standing.logged);
}

void standing_found(struct node *n, const struct wal_record *r)
{
	struct standing *s = &n->standing;

	if (PX_BALLOT_ROUND(r->ballot) > MSG_STANDING_RESUMED)
		return;
	s->logged = (enum msg_standing)PX_BALLOT_ROUND(r->ballot);
	s->witness = s->logged != MSG_STANDING_SOUND ? PX_BALLOT_REPLICA(r->ballot) : 0;
	s->record = r->position;
}

/* --- an older copy ------------------------------------------------------------------------------------------------ */

void standing_put_back(struct node *n, uint32_t witness, bool voted)
{
	if (!standing_is_good(n))
		return;
	n->standing.witness = witness;
	become(n, voted ? MSG_STANDING_LATE : MSG_STANDING_PUT_BACK);
	log_standing(n, n->standing.is);
	log_err("this node was restored from an older copy of its disk: its log is missing entries that another node "
	        "(incarnation %u) has seen in it. This node %s, and will rejoin as a new incarnation when its groups "
	        "no longer need it; " MANUAL,
	        witness, voted ? "has voted since the restore" : "does not vote");
}

static bool was_put_back(const struct node *n, uint32_t replica)
{
	enum msg_standing is = marks_standing_of(n, replica);

	return is == MSG_STANDING_PUT_BACK || is == MSG_STANDING_RESUMED;
}

/* Were so many members of one of our groups put back that the others are no quorum? */
static bool is_needed(const struct node *n)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		uint32_t others = 0;

		for (uint32_t i = 0; i < g->config.n; i++)
			others += was_put_back(n, g->config.m[i].replica);
		if (others > 0 && px_is_member(&g->config, n->self) && 2 * (others + 1) >= g->config.n)
			return true;
	}
	return false;
}

static void resume(struct node *n, bool forgetful)
{
	become(n, MSG_STANDING_RESUMED);
	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		px_set_forgetful(&g->px, forgetful);
}

void standing_start(struct node *n)
{
	if (n->standing.logged == MSG_STANDING_SOUND)
		return;
	log_warn("this node still runs from an older copy of its disk, as another node (incarnation %u) has "
	         "detected; " MANUAL,
	         n->standing.witness);
	if (n->standing.logged == MSG_STANDING_RESUMED)
		resume(n, true);
	else
		become(n, n->standing.logged);
}

void standing_overrule(struct node *n)
{
	if (standing_is_good(n) || n->standing.is == MSG_STANDING_DIVERGED || n->standing.retired)
		return;
	log_warn("this node votes with its older copy of the data, as the operator has asked; acknowledged writes may "
	         "be lost");
	resume(n, false);
	log_standing(n, MSG_STANDING_SOUND);
}

void standing_group_started(const struct node *n, struct group *g)
{
	px_set_forgetful(&g->px, n->standing.is == MSG_STANDING_RESUMED && g->px.state != PX_LEADER);
}

static bool is_catching_up(const struct node *n)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->px.forgetful && px_is_member(&g->config, n->self))
			return true;
	return false;
}

void standing_tick(struct node *n)
{
	struct standing *s = &n->standing;

	if (s->is == MSG_STANDING_PUT_BACK && !s->retired && is_needed(n)) {
		log_warn("other nodes were also restored from older copies of their disks, so this node votes again; "
		         "each group waits for all its replicas, and continues from the newest writes among them");
		resume(n, true);
		log_standing(n, MSG_STANDING_RESUMED);
	} else if (s->resuming && s->logged != MSG_STANDING_SOUND) {
		if (!is_catching_up(n))
			log_standing(n, MSG_STANDING_SOUND); /* is durable only with the entries before it */
	} else if (s->resuming && wal_durable(n->wal) >= s->record_end) {
		log_info("all groups of this node have resumed");
		s->resuming = false;
		s->resumed_until = n->now + RESUMED_US;
		marks_forgive(n);
	} else if (s->is == MSG_STANDING_RESUMED && !s->resuming && n->now >= s->resumed_until) {
		s->is = MSG_STANDING_SOUND;
	}
}

/* --- another history ---------------------------------------------------------------------------------------------- */

static void diverge(struct node *n, uint32_t witness, const char *why)
{
	if (n->standing.is == MSG_STANDING_DIVERGED)
		return;
	n->standing.witness = witness;
	become(n, MSG_STANDING_DIVERGED);
	log_err("this node's history has diverged from the cluster's: another node (incarnation %u) %s. This node does "
	        "not vote, will move its files aside, and will rejoin as a new incarnation; " MANUAL,
	        witness, why);
}

/* A node that may have served without us; 0: none. */
static uint32_t doubted(const struct node *n)
{
	return n->now < n->standing.doubt_until ? n->standing.doubted : marks_disputed(n);
}

void standing_doubt(struct node *n, uint32_t peer)
{
	struct standing *s = &n->standing;

	if (doubted(n) == 0 && s->accepted_at != 0 && n->now < s->accepted_at + IN_TOUCH_US)
		return;
	s->doubt_until = n->now + DOUBT_US;
	s->doubted = peer;
}

bool standing_may_discard(struct node *n)
{
	if (doubted(n) != 0)
		diverge(n, doubted(n),
		        "was restored from an older copy and has voted since, and the logs are too far apart to "
		        "compare");
	return !standing_is_suspended(n) && marks_are_settled(n);
}

/* The slot whose fingerprint a message has; 0: none. */
static uint64_t compared_slot(const struct px_msg *m)
{
	bool has = m->type == PX_ACCEPT || m->type == PX_PREPARE || (m->type == PX_PROMISE && m->ok);
	uint64_t first = m->type == PX_PREPARE ? m->prepare.wanted : m->first;

	if (m->type == PX_ACCEPTED)
		return m->ok ? m->committed : 0;
	return has && first > 0 ? MIN(first - 1, m->committed) : 0;
}

uint32_t standing_fingerprint(const struct group *g, const struct px_msg *m)
{
	const struct glog_slot *at = glog_at(&g->log, compared_slot(m));

	return at != NULL ? at->fingerprint : 0;
}

static bool contradicts(const struct node *n, const struct group *g, const struct px_msg *m)
{
	uint64_t slot = compared_slot(m);
	uint32_t ours;

	if (slot == 0 || slot > g->chosen || m->from == n->self)
		return false;
	ours = standing_fingerprint(g, m);
	if (ours == 0 || m->fingerprint == 0)
		return !group_is_rowless(g) && doubted(n) != 0;
	return ours != m->fingerprint;
}

/*
 * A follower acknowledges all slots that it has chosen, so one from another history would vote for entries that it has
 * never seen.  A leader with a lease has every chosen entry, so it knows that such a follower has diverged.
 */
static bool admits_accepted(struct node *n, struct group *g, const struct px_msg *m)
{
	struct px_msg refutation = { .type = PX_ACCEPT, .from = n->self, .to = m->from, .accept.refutes = true };
	uint32_t ours = standing_fingerprint(g, m);

	if (g->px.state != PX_LEADER || m->ballot != g->px.ballot || !m->ok ||
	    (m->committed <= g->px.match && (ours == 0 || m->fingerprint == 0 || ours == m->fingerprint)))
		return true;
	if (!px_may_serve(&g->px, n->now) || n->now < n->standing.refute_at)
		return false;
	n->standing.refute_at = n->now + n->opt.retry_us;
	refutation.ballot = g->px.ballot;
	refutation.last = refutation.committed = g->px.committed;
	refutation.first = refutation.last + 1;
	wire_send(n, g, &refutation, 0);
	return false;
}

/* Of two histories, the cluster's is the one whose leader has the leases of a quorum. */
bool standing_admits(struct node *n, struct group *g, const struct px_msg *m)
{
	if (m->type == PX_ACCEPTED)
		return admits_accepted(n, g, m);
	if (!(m->type == PX_ACCEPT && m->accept.refutes) && !contradicts(n, g, m))
		return true;
	if (n->now >= n->standing.warn_at) {
		log_warn("group %llu: the log of another node (incarnation %u) does not match this node's, which is "
		         "committed up to slot %llu; one of them may run from an older copy of its disk",
		         (unsigned long long)g->id, m->from, (unsigned long long)g->chosen);
		n->standing.warn_at = n->now + WARN_EVERY_US;
	}
	if (m->type == PX_ACCEPT && m->accept.serving)
		diverge(n, m->from, "is the leader, and has different log entries");
	return false;
}
