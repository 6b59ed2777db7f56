#include "health/node_safe.h"

#include <string.h>
#include <sys/param.h>

struct question {
	const struct cluster_state *s;
	const struct node_safe_seen *seen;
	struct node_safe_set nodes;
};

struct reasons { /* of all unsafe partitions */
	const char *awaited, *also_awaited, *disk, *full;
	const struct node_safe_link *link;
	const char *dependent, *lack; /* a member that stays, and what it lacks */
};

static bool is_listed(const char *const *names, size_t n, const char *node)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], node) == 0)
			return true;
	return false;
}

static bool stops(const struct question *q, const char *node)
{
	return is_listed(q->nodes.v, q->nodes.n, node);
}

static bool has_hung_disk(const struct question *q, const char *node)
{
	for (size_t i = 0; i < q->s->troubles_n; i++)
		if (strcmp(q->s->troubles[i].kind, "disk") == 0 && strcmp(q->s->troubles[i].source, node) == 0)
			return true;
	return false;
}

/* Each of two nodes dials the other, and they need both connections.  NULL if these would work. */
static const struct node_safe_link *break_between(const struct question *q, const char *a, const char *b)
{
	for (size_t i = 0; i < q->seen->links_n; i++) {
		const struct node_safe_link *l = &q->seen->links[i];
		bool joins = (strcmp(l->from, a) == 0 && strcmp(l->to, b) == 0) ||
		             (strcmp(l->from, b) == 0 && strcmp(l->to, a) == 0);

		if (joins && (l->via == NULL || stops(q, l->via)))
			return l;
	}
	return NULL;
}

/* --- describing a partition --------------------------------------------------------------------------------------- */

/*
 * What a node itself reports about its disk is more recent than what autoadmin reports.  Earlier versions of autoadmin
 * do not report it at all.
 */
static enum safety_service accepted_by(const struct question *q, const struct cluster_state_replica *x)
{
	if (!x->up || is_listed(q->seen->mute, q->seen->mute_n, x->node) || has_hung_disk(q, x->node))
		return SAFETY_NOTHING;
	return MIN(x->accepts, is_listed(q->seen->full, q->seen->full_n, x->node) ? SAFETY_DELETES : SAFETY_ALL);
}

/* A member that does not reach its leader gets no entries, so it counts as cut off from all others. */
static unsigned cut_off_from(const struct question *q, const struct cluster_state_partition *p,
                             const struct cluster_state_replica *x)
{
	unsigned set = 0;

	for (size_t i = 0; i < MIN(p->replicas_n, SAFETY_REPLICAS_MAX); i++)
		if (break_between(q, x->node, p->replicas[i].node) != NULL)
			set |= p->replicas[i].leads ? ~0u : 1u << i;
	return set;
}

/* The replicas keep their indexes.  Members that have reported no replica follow.  Returns those that stop. */
static unsigned describe_partition(const struct question *q, const struct cluster_state_partition *p,
                                   struct safety_partition *out)
{
	unsigned stopping = 0, members = 0;

	for (out->n = 0; out->n < MIN(p->replicas_n, SAFETY_REPLICAS_MAX); out->n++) {
		const struct cluster_state_replica *x = &p->replicas[out->n];

		out->replica[out->n] = (struct safety_replica){
			.role = x->voting ? SAFETY_STORAGE_MEMBER : SAFETY_NON_MEMBER,
			.accepts = accepted_by(q, x),
			.lacks = (unsigned)x->lacks,
			.log_begins = x->log_begins,
			.chosen = x->committed,
			.cut_off = cut_off_from(q, p, x),
		};
		stopping |= stops(q, x->node) ? 1u << out->n : 0;
		members += x->voting;
	}
	for (; members < p->members && out->n < SAFETY_REPLICAS_MAX; members++)
		out->replica[out->n++] = (struct safety_replica){ .lacks = SAFETY_LACKS_ROWS };
	return stopping;
}

/* --- the verdict -------------------------------------------------------------------------------------------------- */

/* The nodes may also carry the traffic between members, so the links that they would break are compared, too. */
static bool serves_less_than_now(const struct question *q, const struct cluster_state_partition *p,
                                 enum safety_service after)
{
	struct safety_partition now;

	describe_partition(&(struct question){ .s = q->s, .seen = q->seen }, p, &now);
	return after < safety_without(&now, (struct safety_question){ 0 }).before;
}

static void add_reasons(const struct question *q, const struct cluster_state_partition *p,
                        const struct safety_partition *described, unsigned stopping, struct reasons *r)
{
	for (unsigned i = 0; i < MIN(p->replicas_n, described->n); i++) {
		const struct cluster_state_replica *x = &p->replicas[i];

		if (stops(q, x->node) || !x->voting)
			continue;
		if (!safety_keeps_up(described, stopping, i)) {
			if (r->awaited != NULL && strcmp(r->awaited, x->node) != 0)
				r->also_awaited = r->awaited;
			r->awaited = x->node;
		}
		if (has_hung_disk(q, x->node))
			r->disk = x->node;
		if (described->replica[i].accepts == SAFETY_READS || described->replica[i].accepts == SAFETY_DELETES)
			r->full = x->node;
		for (size_t k = 0; k < p->replicas_n && r->link == NULL; k++)
			r->link = break_between(q, x->node, p->replicas[k].node);
	}
}

static void put_reason(const struct reasons *r, struct buf *why)
{
	if (r->disk != NULL)
		buf_fmt(why, "the disk of %s hangs", r->disk);
	else if (r->link != NULL && r->link->via != NULL)
		buf_fmt(why, "%s reaches %s only through %s", r->link->from, r->link->to, r->link->via);
	else if (r->link != NULL)
		buf_fmt(why, "%s does not reach %s", r->link->from, r->link->to);
	else if (r->also_awaited != NULL)
		buf_fmt(why, "several nodes are down or behind, including %s and %s", r->also_awaited, r->awaited);
	else if (r->awaited != NULL && (r->full == NULL || strcmp(r->awaited, r->full) != 0))
		buf_fmt(why, "%s is down or behind", r->awaited);
	else if (r->full != NULL)
		buf_fmt(why, "the disk of %s is full", r->full);
	else if (r->dependent != NULL)
		buf_fmt(why, "no other replica is complete yet; %s lacks the %s", r->dependent, r->lack);
	else
		buf_str(why, "there are too few other replicas");
}

unsigned node_safe(const struct cluster_state *s, const struct node_safe_seen *seen, struct node_safe_set nodes,
                   struct buf *why)
{
	const struct question q = { s, seen, nodes };
	struct reasons r = { 0 };
	unsigned unsafe = 0;

	for (const struct cluster_state_partition *p = s->partitions; p < s->partitions + s->partitions_n; p++) {
		struct safety_partition described;
		unsigned stopping = describe_partition(&q, p, &described);
		struct safety_verdict v = safety_without(&described,
		                                         (struct safety_question){ SAFETY_STOPS, stopping, 0 });

		if (v.safe && (seen->links_n == 0 || !serves_less_than_now(&q, p, v.after)))
			continue;
		unsafe++;
		if (v.lacks != 0) {
			r.dependent = p->replicas[v.lacking].node;
			r.lack = safety_lack_name(v.lacks);
		}
		add_reasons(&q, p, &described, stopping, &r);
	}
	if (unsafe > 0)
		put_reason(&r, why);
	return unsafe;
}
