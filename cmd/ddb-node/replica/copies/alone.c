#include "replica/copies/alone.h"

#include <sys/param.h>

#include "base/log.h"
#include "replica/replica_impl.h"

struct tail { /* the last entry that was written */
	uint64_t slot, time;
	uint64_t origin;   /* 0: unknown */
	uint64_t promised; /* the highest ballot so far */
};

bool alone_has_rows(const struct group *g)
{
	return !group_is_rowless(g) && glog_top(&g->log) > 0 && glog_top(&g->log) >= g->config.slot;
}

bool alone_has_whole_change_log(struct node *n, struct group *g)
{
	return change_log_is_ready(n, g) && change_log_history(n, g) == MSG_HISTORY_WHOLE;
}

uint64_t alone_count_entries(const struct group *g)
{
	return g->log.n;
}

static struct safety_replica describe_replica(const struct group *g, enum safety_role role)
{
	/* An election chooses what the members have accepted.  The last entries of another replica may be obsolete. */
	return (struct safety_replica){ .role = role,
		                        .accepts = SAFETY_ALL,
		                        .lacks = alone_has_rows(g) ? 0 : SAFETY_LACKS_ROWS,
		                        .log_begins = g->log.base,
		                        .chosen = role == SAFETY_NON_MEMBER ? g->chosen : glog_top(&g->log) };
}

/* A former member may not know that it has been replaced, so only the newest configuration counts. */
static const struct px_config *newest_config(uint64_t group, struct alone_nodes nodes)
{
	const struct px_config *newest = NULL;

	for (size_t i = 0; i < nodes.n; i++) {
		const struct group *g = replica_find(nodes.v[i], group);

		if (g != NULL && (newest == NULL || g->config.slot > newest->slot))
			newest = &g->config;
	}
	return newest;
}

void alone_describe(uint64_t group, struct alone_nodes nodes, struct safety_partition *out)
{
	const struct px_config *c = newest_config(group, nodes);

	for (out->n = 0; out->n < c->n; out->n++)
		out->replica[out->n] = (struct safety_replica){ .lacks = SAFETY_LACKS_ROWS };
	for (size_t i = 0; i < nodes.n; i++) {
		const struct group *g = replica_find(nodes.v[i], group);
		unsigned at = 0;

		while (at < c->n && c->m[at].replica != nodes.v[i]->self)
			at++;
		if (g != NULL && at < c->n)
			out->replica[at] = describe_replica(g, c->m[at].role == PX_STORAGE ? SAFETY_STORAGE_MEMBER
			                                                                   : SAFETY_LOG_MEMBER);
		else if (at < c->n) /* autoadmin creates the replica that this member is missing */
			out->replica[at].accepts = SAFETY_ALL;
		else if (g != NULL && out->n < SAFETY_REPLICAS_MAX)
			out->replica[out->n++] = describe_replica(g, SAFETY_NON_MEMBER);
	}
}

static void append(const struct alone_log *out, uint8_t kind, uint64_t group, uint64_t ballot, uint64_t slot,
                   struct bytes body)
{
	out->drain(out->arg);
	wal_append(out->wal, kind, group, ballot, slot, body);
}

/* A no-op and the configuration, in a new ballot, and then the description that says that they are chosen. */
static void write_end(const struct alone_log *out, uint64_t group, struct msg_group_desc d, struct tail t)
{
	const struct entry_member self = { out->self, PX_STORAGE };
	uint64_t ballot = PX_BALLOT(PX_BALLOT_ROUND(t.promised) + 1, out->self);
	struct buf entry = { 0 }, desc = { 0 };

	entry_put_noop(&entry, t.time + 1);
	entry_stamp(&entry, ballot, t.origin);
	append(out, WAL_SEGMENT_ENTRY, group, ballot, t.slot + 1, buf_view(&entry));
	buf_clear(&entry);
	entry_put_config(&entry, t.time + 2, &self, 1);
	entry_stamp(&entry, ballot, ballot);
	append(out, WAL_SEGMENT_ENTRY, group, ballot, t.slot + 2, buf_view(&entry));
	d.promised = ballot;
	d.committed = d.config_slot = t.slot + ALONE_END_ENTRIES;
	d.config = buf_view(&entry);
	msg_put_group_desc(&desc, &d, 1);
	append(out, WAL_SEGMENT_STATE, group, ballot, d.committed, buf_view(&desc));
	buf_fini(&entry);
	buf_fini(&desc);
}

void alone_write_stored(const struct alone_log *out, uint64_t group, const struct msg_group_desc *d,
                        const struct store_meta *m)
{
	uint64_t origin = wire_origin((struct bytes){ m->config, m->config_bytes });

	write_end(out, group,
	          (struct msg_group_desc){ .table = d->table, .schema = d->schema, .low = d->low, .high = d->high },
	          (struct tail){ m->applied, m->clock, origin, origin });
}

/* As in phase 1: a chosen entry, else the one with the highest ballot.  Returns its ballot; 0: nobody has one. */
static uint64_t best_entry(struct alone_nodes nodes, uint64_t group, uint64_t slot, struct buf *out)
{
	uint64_t best = 0, ballot = 0;
	struct buf scratch = { 0 };
	struct bytes raw;

	for (size_t i = 0; i < nodes.n; i++) {
		struct group *g = replica_find(nodes.v[i], group);
		const struct glog_slot *at = g != NULL ? glog_at(&g->log, slot) : NULL;
		uint64_t rank = at == NULL ? 0 : slot <= g->chosen ? UINT64_MAX : at->ballot;

		if (rank > best && wire_entry(nodes.v[i], g, slot, &scratch, &raw)) {
			best = rank;
			ballot = at->ballot;
			buf_set(out, raw);
		}
	}
	buf_fini(&scratch);
	return ballot;
}

/* The child gets the rows of a split only on its members. */
static void make_split_ours(struct buf *raw, const struct entry *e, uint32_t self)
{
	struct buf ours = { 0 };

	entry_put_split(&ours, e->timestamp, e->child, e->low, e->high, &(struct entry_member){ self, PX_STORAGE }, 1);
	entry_stamp(&ours, e->origin, e->before);
	buf_fini(raw);
	*raw = ours;
}

/* The state before the log's first entry.  That of a child whose rows are still its parent's is in the parent. */
static struct tail first_tail(struct node *n, struct group *g)
{
	struct tail t = { g->log.base - 1, g->submitted.clock, g->submitted.origin, g->px.promised };
	struct group *parent = g->state.rows == ROWS_UNBORN ? replica_find(n, g->split.parent) : NULL;
	struct buf partition = { 0 };
	uint64_t slot;

	if (parent != NULL)
		split_find(n, parent, g->id, &t.time, &slot, &partition);
	buf_fini(&partition);
	return t;
}

/* Append the entries from slot `from` on behind t, for as long as they follow one another. */
static void write_entries(const struct alone_log *out, const struct group *g, struct alone_nodes nodes, uint64_t from,
                          struct tail *t)
{
	struct buf raw = { 0 };
	uint64_t ballot;
	struct entry e;

	for (; (ballot = best_entry(nodes, g->id, from, &raw)) != 0 && entry_get(buf_view(&raw), &e); from++) {
		bool is_known = from <= g->chosen;

		/* An entry whose predecessor was lost was never chosen (persist_own in group.c). */
		if (!is_known && t->origin != 0 && e.before != t->origin && e.type != ENTRY_CONFIG)
			break;
		*t = (struct tail){ t->slot + 1, e.timestamp, e.origin, MAX(t->promised, ballot) };
		if (!is_known && e.type == ENTRY_SPLIT)
			make_split_ours(&raw, &e, out->self);
		append(out, WAL_SEGMENT_ENTRY, g->id, ballot, t->slot, buf_view(&raw));
	}
	buf_fini(&raw);
}

/* A replica without rows that has chosen entries after `slot`.  NULL also if one with rows has some. */
static const struct group *later_log(struct alone_nodes nodes, uint64_t group, uint64_t slot)
{
	const struct group *later = NULL;

	for (size_t i = 0; i < nodes.n; i++) {
		const struct group *g = replica_find(nodes.v[i], group);

		if (g == NULL || g->chosen <= slot)
			continue;
		if (alone_has_rows(g))
			return NULL;
		if (g->log.n > 0 && (later == NULL || g->chosen > later->chosen))
			later = g;
	}
	return later;
}

/* A slot that the replica has never had counts as readable. */
static bool is_readable(struct node *n, struct group *g, uint64_t slot)
{
	struct buf scratch = { 0 };
	struct bytes raw;
	struct entry e;
	bool is = glog_at(&g->log, slot) == NULL || (wire_entry(n, g, slot, &scratch, &raw) && entry_get(raw, &e));

	buf_fini(&scratch);
	return is;
}

bool alone_write(const struct alone_log *out, struct node *n, struct group *g, struct alone_nodes nodes,
                 struct alone_gap *gap)
{
	struct tail t = first_tail(n, g);
	const struct group *later;

	write_entries(out, g, nodes, t.slot + 1, &t);
	if (t.slot < g->chosen) {
		log_err("group %llu: the committed write at slot %llu cannot be read from the log",
		        (unsigned long long)g->id, (unsigned long long)t.slot + 1);
		return false;
	}
	if (t.slot < glog_top(&g->log) && !is_readable(n, g, t.slot + 1))
		gap->unread = glog_top(&g->log) - t.slot;
	later = later_log(nodes, g->id, t.slot);
	if (later != NULL) {
		uint64_t from = MAX(later->log.base, t.slot + 1);

		gap->entries = glog_top(&later->log) + 1 - from;
		gap->time = t.time;
		t.origin = 0;
		if (gap->may_skip)
			write_entries(out, g, nodes, from, &t);
	}
	write_end(out, g->id,
	          (struct msg_group_desc){ .table = g->table, .schema = g->schema, .low = g->low, .high = g->high }, t);
	return true;
}
