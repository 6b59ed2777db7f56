/*
 * Recovery: rebuilds the groups after any kind of stop.  It reads the stores first, then the log in order.
 * Source: ddb-wal(5); cmd/ddb-node/replica/DESIGN, Recovery.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/by_id.h"
#include "replica/replica_impl.h"
#include "replica/rows/rows.h"
#include "store/change_log_id.h"

struct applied { /* a store found at start */
	UT_hash_handle hh;
	uint64_t group;
	struct store_meta meta;
};

/* What the log says of a group.  px is set up later. */
struct found {
	UT_hash_handle hh;
	uint64_t id;
	struct group *g;
	uint64_t promised, committed;
	uint64_t unknown_first, unknown_last;
	uint64_t begin; /* its log may have begun again after this slot (note_reached); 0: it has not */
	bool described;
	bool damaged;  /* the record of its description or promise is damaged */
	bool log_only; /* its last description is that of a log replica, which has no store */
};

struct birth { /* a split entry in the log */
	uint64_t parent, slot, child;
};

struct recovery {
	struct node *n;
	struct birth *birth;
	size_t nbirths;
	struct applied *applied;
	struct found *found;
	bool has_records, clean;
	bool redo_unknown; /* an earlier version wrote the last NODE record, and may have trimmed the log */
	bool left_lost;    /* the last NODE record is damaged, and had promises of groups that the node has left */
	bool foreign;      /* the log has a sound record that this program cannot read */
	uint64_t granted_until;
	bool same_boot;
};

static void found_store(void *arg, uint64_t group, const struct store_meta *meta)
{
	struct recovery *r = arg;
	struct applied *a;

	if (meta->applied == 0 && !meta->damaged) /* an empty replica may have become a log replica since */
		return;
	a = mem_new(sizeof *a);
	a->group = group;
	a->meta = *meta;
	BY_ID_ADD(r->applied, group, a);
}

static struct found *find(struct recovery *r, uint64_t id)
{
	struct found *f;

	BY_ID_FIND(r->found, id, f);
	return f;
}

/* Log trimming appends a group's description again, so other records of the group may come before it. */
static struct found *find_or_add(struct recovery *r, uint64_t id)
{
	struct found *f = find(r, id);

	if (f != NULL)
		return f;
	f = mem_new(sizeof *f);
	f->id = id;
	f->g = group_new(r->n, id, 0, 0, BYTES_NONE, BYTES_NONE);
	f->unknown_first = 1;
	BY_ID_ADD(r->found, id, f);
	return f;
}

static void set_description(struct node *n, struct found *f, const struct msg_group_desc *d)
{
	struct group *g = f->g;

	f->described = true; /* the newest one counts: a split makes the range smaller */
	group_set_table(n, g, d->table);
	g->schema = d->schema;
	free((void *)g->low.p);
	free((void *)g->high.p);
	g->low = bytes_copy(d->low);
	g->high = bytes_copy(d->high);
}

static void forget(struct recovery *r, struct found *f)
{
	HASH_DEL(r->found, f);
	group_free(r->n, f->g);
	free(f);
}

static void skip_slots(struct found *f, uint64_t upto)
{
	f->committed = MAX(f->committed, upto);
	glog_trim(&f->g->log, upto + 1);
}

/*
 * If a log replica was told to begin its log again while it was receiving a snapshot, versions before protocol 11
 * marked that INSTALLED record as the snapshot's.  So it looks like the record of a snapshot that never reached the
 * store.  The later records tell them apart.  After a snapshot that failed, the replica accepts the missing slots one
 * by one.  After a new beginning it continues behind them, or describes them as chosen.
 */
static void note_reached(struct found *f, uint64_t slot)
{
	if (f->begin != 0 && slot >= f->begin)
		skip_slots(f, f->begin);
}

/*
 * An INSTALLED record: a snapshot up to `slot` was about to be installed.  If the store has it, the entries up to there
 * do not count.  A damaged store may have had it; these slots are chosen in any case.  A log replica has no store, so
 * for it the record alone decides.  It drops its change log before its old rows, so with these it may lack segments.
 */
static void skip_snapshot_slots(struct recovery *r, struct found *f, uint64_t slot, bool log_only)
{
	struct applied *a;

	BY_ID_FIND(r->applied, f->id, a);
	f->g->change_log.half_dropped = a != NULL && (log_only ? a->meta.applied <= slot : a->meta.applied < slot);
	if (log_only || (a != NULL && (a->meta.damaged || a->meta.applied >= slot)))
		skip_slots(f, slot);
	else if (a == NULL && f->log_only && slot > f->committed)
		f->begin = slot;
}

static void read_description(struct recovery *r, const struct wal_record *rec)
{
	struct found *f = find_or_add(r, rec->group);
	struct msg_group_desc d;
	struct px_config c;

	if (rec->damaged || (!msg_get_group_desc(rec->body, &d, 1) && !msg_get_group_desc(rec->body, &d, 2)) ||
	    !wire_config_of_entry(d.config, d.config_slot, &c)) {
		if (!rec->damaged)
			r->foreign = true;
		else
			f->damaged = true;
		return;
	}
	set_description(r->n, f, &d);
	/*
	 * An entry that was fetched from another log can have a higher ballot than a later description.  That ballot
	 * now becomes our promise, so the group must be described again before the entry is trimmed.
	 */
	if (d.promised >= f->promised) {
		f->promised = d.promised;
		f->g->state_position = rec->position;
	}
	note_reached(f, d.committed);
	if (d.committed > f->committed)
		f->committed = d.committed;
	if (c.slot >= f->g->config.slot)
		f->g->config = c;
	f->damaged = false;
	f->log_only = d.log_only != 0;
	if (rec->kind == WAL_SEGMENT_INSTALLED)
		skip_snapshot_slots(r, f, rec->slot, d.log_only == 1);
}

static void read_entry(struct recovery *r, struct found *f, const struct wal_record *rec)
{
	struct group *g = f->g;
	struct applied *a;
	struct entry e;
	struct refbuf *copy = NULL;

	if (rec->ballot > f->promised)
		f->promised = rec->ballot;
	note_reached(f, rec->slot - 1);
	f->begin = 0;
	BY_ID_FIND(r->applied, g->id, a);
	if (rec->slot < g->log.base) {
		if (rec->slot == 0)
			return;
		/*
		 * We have met later slots first, because this entry was fetched from another log, or was accepted again
		 * after its first record had been written.  Even if it is applied, a repair or the archive may need it.
		 */
		if (g->log.n > 0)
			glog_lower(&g->log, rec->slot);
		else
			glog_reset(&g->log, rec->slot);
	}
	/* In a trimmed log, the first record says where the group's log begins. */
	if (g->log.n == 0 && rec->slot > g->log.base)
		glog_reset(&g->log, rec->slot);
	if (rec->damaged || !entry_get(rec->body, &e)) {
		r->foreign |= !rec->damaged;
		glog_set(&g->log, rec->slot, rec->ballot, rec->position, NULL, 0);
		glog_at(&g->log, rec->slot)->damaged = true;
		return;
	}
	if (a == NULL || rec->slot > a->meta.applied)
		copy = refbuf_new(rec->body);
	glog_set(&g->log, rec->slot, rec->ballot, rec->position, copy, (uint32_t)rec->body.n);
	glog_fingerprint(&g->log, rec->slot, &e);
	if (e.timestamp > g->clock)
		g->clock = e.timestamp;
	if (e.type == ENTRY_SPLIT) {
		MEM_PUSH(r->birth, r->nbirths, (struct birth){ g->id, rec->slot, e.child });
	}
}

/* Only the length of a damaged record is known. */
static bool has_left_groups(const struct node *n, const struct wal_record *rec)
{
	struct buf plain = { 0 };
	bool longer;

	msg_put_node_desc(&plain, &(struct msg_node_desc){ .boot_id = bytes_str(n->opt.boot_id) }, 1);
	longer = rec->body.n > plain.n;
	buf_fini(&plain);
	return longer;
}

static void read_node_record(struct recovery *r, const struct wal_record *rec)
{
	struct msg_node_desc d;

	r->clean = false;
	r->redo_unknown = rec->slot == 0;
	r->left_lost = rec->damaged && has_left_groups(r->n, rec);
	if (rec->damaged || (!msg_get_node_desc(rec->body, &d, 1) && !msg_get_node_desc(rec->body, &d, 2))) {
		r->foreign |= !rec->damaged;
		return;
	}
	drop_found(r->n, d.left);
	if (d.epoch > r->n->epoch)
		r->n->epoch = d.epoch;
	r->clean = d.clean;
	r->granted_until = d.granted_until;
	r->same_boot = d.boot_id.n > 0 && bytes_is(d.boot_id, r->n->opt.boot_id);
}

/* The lost records may have replaced any before them.  So the log counts as trimmed up to here. */
static void read_gap(struct recovery *r, const struct wal_record *rec)
{
	while (r->found != NULL)
		forget(r, r->found);
	r->nbirths = 0;
	marks_found_gap(&r->n->marks, rec->position);
	standing_found(r->n, &(struct wal_record){ .ballot = PX_BALLOT(MSG_STANDING_SOUND, 0) });
}

static void visit(void *arg, const struct wal_record *rec)
{
	struct recovery *r = arg;
	struct found *f = find(r, rec->group);

	r->has_records |= rec->kind != WAL_SEGMENT_PAD;
	if (f == NULL &&
	    (rec->kind == WAL_SEGMENT_ENTRY || rec->kind == WAL_SEGMENT_PROMISE || rec->kind == WAL_SEGMENT_CHOSEN))
		f = find_or_add(r, rec->group);
	if (rec->kind != WAL_SEGMENT_NODE && rec->kind != WAL_SEGMENT_PAD)
		r->clean = false; /* a clean mark counts only as the last record */
	marks_appended(&r->n->marks, rec->kind, rec->position);
	switch (rec->kind) {
	case WAL_SEGMENT_GROUP:
	case WAL_SEGMENT_STATE:
	case WAL_SEGMENT_INSTALLED:
		read_description(r, rec);
		break;
	case WAL_SEGMENT_ENTRY:
		read_entry(r, f, rec);
		break;
	case WAL_SEGMENT_PROMISE:
		if (rec->ballot > f->promised)
			f->promised = rec->ballot;
		break;
	case WAL_SEGMENT_CHOSEN:
		if (rec->slot > f->committed)
			f->committed = rec->slot;
		break;
	case WAL_SEGMENT_DROPPED:
		if (rec->group == 0 && rec->slot == 0) /* WAL_SEGMENT_MARK */
			standing_found(r->n, rec);
		else if (rec->group == 0)
			marks_found(r->n, rec);
		else if (f != NULL)
			forget(r, f);
		break;
	case WAL_SEGMENT_NODE:
		read_node_record(r, rec);
		break;
	case WAL_GAP:
		read_gap(r, rec);
		break;
	}
}

/* --- after the log was read --------------------------------------------------------------------------------------- */

static void adopt_store(struct found *f, const struct store_meta *m)
{
	struct group *g = f->g;
	struct px_config c;

	g->meta = *m;
	g->checkpointed = 0; /* what the former process applied may not have reached the disk */
	g->submitted.slot = m->applied;
	g->submitted.clock = m->clock;
	g->submitted.origin = wire_origin((struct bytes){ m->config, m->config_bytes });
	g->submitted.hash = m->hash;
	g->deleted_clock = m->deleted_clock;
	if (m->clock > g->clock)
		g->clock = m->clock;
	if (m->applied > f->committed)
		f->committed = m->applied;
	if (wire_config_of_entry((struct bytes){ m->config, m->config_bytes }, m->config_slot, &c)) {
		g->submitted.config = c;
		if (c.slot >= g->config.slot)
			g->config = c;
	}
	if (glog_top(&g->log) < m->applied)
		glog_reset(&g->log, m->applied + 1);
}

/*
 * Damaged or missing entries need no repair if they are applied.  But the group's log must then begin after them: a
 * promise that left them out would tell a candidate that nothing was accepted there.
 */
static void skip_damaged_applied(struct group *g)
{
	uint64_t top = glog_top(&g->log);

	for (uint64_t s = g->submitted.slot < top ? g->submitted.slot : top; s >= g->log.base; s--) {
		const struct glog_slot *at = glog_at(&g->log, s);

		if (at == NULL || at->damaged) {
			glog_trim(&g->log, s + 1);
			break;
		}
	}
}

/*
 * Find the range of slots whose newest record is damaged.  A later sound record of a slot makes its entry known again.
 */
static void find_unknown(struct found *f)
{
	const struct glog *l = &f->g->log;

	for (uint64_t s = l->base; s <= glog_top(l); s++) {
		const struct glog_slot *at = glog_at(l, s);

		if (at == NULL || !at->damaged)
			continue;
		if (f->unknown_first > f->unknown_last)
			f->unknown_first = s;
		f->unknown_last = s;
	}
}

/* Chosen entries must be readable.  So `committed` ends before the first missing or damaged entry. */
static void limit_committed(struct found *f)
{
	struct group *g = f->g;
	uint64_t top = glog_top(&g->log);

	if (f->committed > top)
		f->committed = top;
	for (uint64_t s = g->submitted.slot + 1; s <= f->committed; s++) {
		const struct glog_slot *at = glog_at(&g->log, s);

		if (at == NULL || at->damaged) {
			f->committed = s - 1;
			break;
		}
	}
	if (f->committed < g->submitted.slot)
		f->committed = g->submitted.slot;
	while (f->unknown_first <= f->unknown_last && f->unknown_first <= f->committed)
		f->unknown_first++;
}

static void find_configs(struct node *n, struct found *f, struct px_start *start)
{
	struct group *g = f->g;
	struct buf scratch = { 0 };
	uint64_t ballot = 0;

	start->config[0] = g->config;
	start->nconfig = 1;
	for (uint64_t s = g->log.base; s <= glog_top(&g->log); s++) {
		const struct glog_slot *at = glog_at(&g->log, s);
		struct px_config c;
		struct bytes raw;

		start->config_passed |= start->nconfig == 2 && at != NULL && at->ballot >= ballot;
		if (s <= g->config.slot || s <= g->meta.applied)
			continue; /* the store has the last configuration that it has applied */
		if (!wire_entry(n, g, s, &scratch, &raw) || !wire_config_of_entry(raw, s, &c))
			continue;
		if (s <= f->committed) {
			start->config[0] = c;
			g->config = c;
		} else {
			if (start->nconfig == 2)
				start->config[0] = g->config = start->config[1];
			start->config[1] = c;
			start->nconfig = 2;
			start->config_passed = false;
			ballot = at->ballot;
		}
		heartbeat_members(n, &c);
	}
	buf_fini(&scratch);
}

/*
 * The last slot that is missing between others; 0: none is.  An entry that was fetched or accepted again has a later
 * record than its successors, so it may outlast them.  Entries are accepted in order, and only chosen ones are trimmed.
 * So a missing slot is chosen even if no record says so: a replica without rows writes no CHOSEN records.
 */
static uint64_t last_missing_chosen(const struct found *f)
{
	const struct glog *l = &f->g->log;

	for (uint64_t s = glog_top(l); s >= l->base; s--)
		if (glog_at(l, s) == NULL)
			return s;
	return 0;
}

/*
 * The store is damaged or missing (lacks_rows).  If a storage replica's log reaches back to the first slot, replay
 * rebuilds the rows.  Otherwise the replica needs a snapshot.  It may still vote, because all slots before its log are
 * chosen.
 */
static void start_without_rows(struct node *n, struct found *f, bool log_only)
{
	struct group *g = f->g;

	if (last_missing_chosen(f) > 0)
		glog_trim(&g->log, last_missing_chosen(f) + 1);
	if (f->committed > glog_top(&g->log)) /* entries that log_fetch has brought may outlast their successors */
		glog_reset(&g->log, f->committed + 1);
	if (g->log.base == 1 && !log_only)
		return;
	if (log_only)
		log_replica_new(n, g, ROWS_LOG_ONLY, g->log.n > 0 || g->log.base > 1);
	else
		replica_state_set_rows(n, g, ROWS_MISSING);
	g->submitted.slot = g->log.base - 1;
	if (f->committed < g->submitted.slot)
		f->committed = g->submitted.slot;
	if (!log_only)
		log_warn("group %llu: its store was damaged or is missing; fetching the rows from another replica",
		         (unsigned long long)g->id);
}

/*
 * The split that created this group, if the parent's store has not applied it yet: the group's rows are then still the
 * parent's.  The group's own log is complete, because nothing is trimmed before its first checkpoint.
 */
static const struct birth *birth_of(const struct recovery *r, const struct found *f)
{
	const struct glog *l = &f->g->log;
	const struct applied *a;

	BY_ID_FIND(r->applied, f->id, a);
	for (size_t i = 0; i < r->nbirths && a == NULL && !f->log_only; i++) {
		const struct birth *b = &r->birth[i];
		const struct applied *parent;
		const struct found *p;

		BY_ID_FIND(r->applied, b->parent, parent);
		BY_ID_FIND(r->found, b->parent, p);
		if (b->child == f->id && p != NULL && (parent == NULL || parent->meta.applied < b->slot) &&
		    (l->n > 0 ? l->base == b->slot + 1 : f->committed == b->slot))
			return b;
	}
	return NULL;
}

/*
 * Has the replica only its log?  a: its store, or NULL.  The child of a split has no store if its parent installed a
 * snapshot before it applied the split (orphan in split.c).  Such a group is never the first of its table.  The node
 * may have no other store, because the parent may have left.
 */
static bool lacks_rows(const struct recovery *r, const struct found *f, const struct applied *a)
{
	if (a != NULL)
		return a->meta.damaged;
	return f->log_only || (f->g->low.n > 0 && birth_of(r, f) == NULL);
}

static void await_rows(const struct node *n, struct found *f, const struct birth *b)
{
	struct group *g = f->g;

	g->split.parent = b->parent;
	replica_state_set_rows(n, g, ROWS_UNBORN);
	g->submitted.slot = b->slot;
	if (g->log.n == 0)
		glog_reset(&g->log, b->slot + 1);
	if (f->committed < b->slot)
		f->committed = b->slot;
}

static void start_group(struct recovery *r, struct found *f)
{
	const struct birth *birth = birth_of(r, f);
	struct node *n = r->n;
	struct group *g = f->g;
	struct px_start start = { .self = n->self, .silent_until = n->silent_until, .unknown_first = 1 };
	uint64_t noted = f->committed;
	struct applied *a;

	BY_ID_FIND(r->applied, g->id, a);
	g->submitted.config = g->config;
	if (lacks_rows(r, f, a))
		start_without_rows(n, f, a == NULL && f->log_only);
	else if (a != NULL)
		adopt_store(f, &a->meta);
	else if (birth != NULL)
		await_rows(n, f, birth);
	skip_damaged_applied(g);
	find_unknown(f);
	limit_committed(f);
	find_configs(n, f, &start);
	start.crashed = !r->clean;
	start.promised = f->promised;
	start.committed = f->committed;
	start.base = g->log.base;
	start.top = glog_top(&g->log);
	if (f->unknown_first <= f->unknown_last) {
		start.unknown_first = f->unknown_first;
		start.unknown_last = f->unknown_last;
		log_warn("group %llu: log records of slots %llu..%llu are damaged; fetching them from the other "
		         "replicas",
		         (unsigned long long)g->id, (unsigned long long)f->unknown_first,
		         (unsigned long long)f->unknown_last);
	}
	if (g->state.rows == ROWS_LOADED && !rows_load_stored(n, g))
		replica_state_set_rows(n, g, ROWS_UNLOADED);
	heartbeat_members(n, &start.config[0]);
	g->chosen = f->committed;
	g->overlay_top = f->committed;
	if (!group_is_rowless(g)) {
		rows_load(n, g, g->submitted.slot + 1, f->committed);
		g->apply_since = f->committed > g->submitted.slot ? n->now : 0;
	}
	split_installed(n, g); /* a snapshot or a repair may have brought splits that its last description lacks */
	split_find_next(n, g, g->submitted.slot + 1);
	if (birth != NULL) {
		g->start = mem_copy(&start, sizeof start);
		g->px.promised = start.promised;
		g->px.committed = start.committed;
		n->creating++;
		return;
	}
	if (g->chosen > noted)
		fresh_chosen(n, g); /* only the store knows this, and a power cut may undo the store's last batches */
	group_start(n, g, &start);
	group_act(n, g, NULL);
	elections_watch(n, g);
	split_chosen(n, g);
	n->env.changed(n->env.ctx, g->id);
}

/*
 * Log and store together must hold every entry that was accepted here.  If a store is missing, or older than the
 * beginning of the log, the replica has forgotten votes, as if its disk had been wiped.
 *
 * A replica without rows may lack chosen entries, even if its log ends before its chosen slot.  start_without_rows lets
 * its log begin after them, and a candidate that does not have them withdraws when it sees that.  Entries that are not
 * chosen are never trimmed, and lacks_segments notices if their files were deleted.
 */
static bool has_gap(struct recovery *r, const struct found *f)
{
	const struct glog *l = &f->g->log;
	const struct applied *a;
	uint64_t applied;

	if (birth_of(r, f) != NULL)
		return false;
	BY_ID_FIND(r->applied, f->id, a);
	if (lacks_rows(r, f, a))
		return false;
	applied = a != NULL ? a->meta.applied : 0;
	if (f->committed > applied && f->committed > glog_top(l))
		return true;
	return l->n > 0 && (l->base > applied + 1 || last_missing_chosen(f) > applied);
}

static void set_silent_until(struct recovery *r)
{
	struct node *n = r->n;
	uint64_t lease = n->opt.lease_us + n->opt.lease_us * n->opt.drift_permille / 1000;

	if (HASH_COUNT(r->found) == 0)
		return;
	/* A clean stop has recorded until when leases were granted, perhaps under a longer --lease than today's. */
	n->silent_until = r->clean && r->same_boot ? 0 : n->now + lease;
	if (r->same_boot && r->granted_until > n->silent_until)
		n->silent_until = r->granted_until;
}

static void finish_recovery(struct recovery *r)
{
	struct found *f, *fnext;
	struct applied *a, *anext;

	HASH_ITER(hh, r->found, f, fnext) {
		HASH_DEL(r->found, f);
		free(f);
	}
	HASH_ITER(hh, r->applied, a, anext) {
		uint64_t of = change_log_id_group(a->group);
		struct group *g = replica_find(r->n, of > 0 ? of : a->group);

		if (g != NULL && of > 0)
			change_log_found(r->n, g, a->group, &a->meta);
		else if (g == NULL)
			/* the group was dropped just before the stop */
			r->n->store.ops->drop(r->n->store.ctx, a->group);
		HASH_DEL(r->applied, a);
		free(a);
	}
	for (struct group *g = r->n->groups; g != NULL; g = g->hh.next)
		repair_begin(r->n, g);
}

/* Groups without a description: old records of dropped groups. */
static void forget_undescribed(struct recovery *r)
{
	struct found *f, *next;

	HASH_ITER(hh, r->found, f, next)
		if (!f->described && !f->damaged)
			forget(r, f);
}

/* Otherwise the groups whose descriptions were there would count as dropped. */
static bool lacks_segments(const struct recovery *r)
{
	const struct wal *w = r->n->wal;

	if (!r->has_records && r->applied != NULL)
		log_err("the store has rows, but the log is empty: its segments were deleted");
	else if (!r->redo_unknown && wal_end(w) - wal_bytes(w) > wal_redo_found(w))
		log_err("the oldest segments of the log were deleted, although the node needs them");
	else
		return false;
	return true;
}

bool recover_run(struct node *n, const struct wal_io *io, const struct wal_options *options, bool *lost)
{
	struct recovery r = { .n = n };
	enum wal_verdict verdict;

	if (n->store.ops->scan_all(n->store.ctx, found_store, &r) < 0)
		return false;
	n->wal = wal_open(io, options, visit, &r, &verdict);
	forget_undescribed(&r);
	if (n->wal != NULL && r.foreign) {
		/* The records are sound, so nothing is lost: the version that wrote them can read them. */
		log_err("the log has records that this version of ddb cannot read; run the version that wrote them");
		wal_free(n->wal);
		n->wal = NULL;
	}
	/* If the log could not be read to its end, nothing is known to be lost. */
	*lost = n->wal != NULL && (verdict == WAL_LOST || r.left_lost || lacks_segments(&r));
	for (struct found *f = n->wal != NULL ? r.found : NULL; f != NULL; f = f->hh.next) {
		if (has_gap(&r, f)) {
			log_err("group %llu: entries are missing between its store and its log",
			        (unsigned long long)f->id);
			*lost = true;
		}
		*lost |= f->damaged;
	}
	if (n->wal != NULL && !*lost) {
		n->redo = MAX(wal_redo_found(n->wal), wal_end(n->wal) - wal_bytes(n->wal));
		n->redo_moved = wal_end(n->wal);
		n->started = n->now;
		n->started_bytes = wal_bytes(n->wal);
		set_silent_until(&r);
		for (struct found *f = r.found; f != NULL; f = f->hh.next)
			start_group(&r, f);
		marks_start(n);
		standing_start(n);
		/*
		 * Leases are granted without a record.  So void the clean mark now: after a crash it would wrongly say
		 * that none was granted.
		 */
		if (r.clean) {
			replica_record(n, false);
			n->alive_end = wal_end(n->wal);
		}
	}
	if (n->wal == NULL || *lost)
		while (r.found != NULL)
			forget(&r, r.found);
	else
		finish_recovery(&r);
	free(r.birth);
	while (r.applied != NULL) {
		struct applied *a = r.applied;

		HASH_DEL(r.applied, a);
		free(a);
	}
	return n->wal != NULL;
}
