/* The active autoadmin's copy of the catalogue in memory, and the queue of changes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "autoadmin.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/catalogue.h"
#include "data/lineage.h"
#include "proto/paxos.h"

static bool get_bytes(struct bytes row, const char *name, uint8_t tag, struct bytes *out)
{
	struct value v;

	if (!item_get(row, bytes_str(name), &v) || v.tag != tag)
		return false;
	*out = v.body;
	return true;
}

/* --- tables ------------------------------------------------------------------------------------------------------- */

struct aa_table *state_table(struct aa *a, struct bytes name)
{
	struct aa_table *t;

	HASH_FIND(hh, a->tables, name.p, name.n, t);
	return t;
}

static void free_table(struct aa_table *t)
{
	for (size_t i = 0; i < t->nparts; i++) {
		free((void *)t->part[i].low.p);
		free((void *)t->part[i].high.p);
	}
	free(t->part);
	table_fini(&t->t);
	index_set_fini(&t->indexes);
	free(t);
}

bool partition_from_message(const struct msg_partition *m, struct aa_partition *out)
{
	struct bytes rest = m->members, part;

	*out = (struct aa_partition){ .group = m->group, .low = m->low, .high = m->high, .ballot = m->ballot };
	while (msg_list_next(&rest, &part)) {
		struct msg_member one;

		if (out->nmembers == PX_MEMBERS_MAX || !msg_get_member(part, &one, MSG_VERSION))
			return false;
		out->member[out->nmembers++] = one.replica;
	}
	return rest.n == 0 && out->nmembers > 0;
}

static bool add_partition(struct aa *a, struct aa_table *t, const struct msg_partition *m)
{
	struct aa_partition p;
	struct lineage l;

	if (t->nparts == AA_PARTITIONS_MAX || !partition_from_message(m, &p))
		return false;
	lineage_of(t->t.definition, p.group, &l);
	p.parent = l.parent;
	p.cut_at = a->now;
	p.low = bytes_copy(p.low);
	p.high = bytes_copy(p.high);
	MEM_PUSH(t->part, t->nparts, p);
	return true;
}

struct aa_partition *state_split_partitions(const struct aa_table *t, size_t at, const struct aa_partition *child)
{
	struct aa_partition *v = mem_new((t->nparts + 1) * sizeof *v);

	memcpy(v, t->part, (at + 1) * sizeof *v);
	memcpy(v + at + 2, t->part + at + 1, (t->nparts - at - 1) * sizeof *v);
	v[at + 1] = *child;
	v[at].high = child->low;
	v[at].stuck_bytes = 0;
	return v;
}

void state_split_table(struct aa_table *t, size_t at, struct aa_partition *parted)
{
	struct aa_partition *child = &parted[at + 1];

	free((void *)t->part[at].high.p);
	parted[at].high = bytes_copy(child->low);
	child->low = bytes_copy(child->low);
	child->high = bytes_copy(child->high);
	free(t->part);
	t->part = parted;
	t->nparts++;
}

struct aa_table *state_add_table(struct aa *a, struct bytes definition, struct bytes partitions)
{
	struct aa_table *t = mem_new(sizeof *t);
	struct bytes part;
	bool ok = table_init(&t->t, definition) && index_set_init(&t->indexes, definition);

	while (ok && msg_list_next(&partitions, &part)) {
		struct msg_partition m;

		ok = msg_get_partition(part, &m, MSG_VERSION) && add_partition(a, t, &m);
	}
	if (!ok || partitions.n > 0 || t->nparts == 0 || state_table(a, t->t.name) != NULL) {
		free_table(t);
		return NULL;
	}
	HASH_ADD_KEYPTR(hh, a->tables, t->t.name.p, t->t.name.n, t);
	t->deleted = state_is_hidden(t->t.name) && state_deleted_name(definition).n > 0;
	a->deleted += t->deleted;
	a->creating++;
	a->created_at = a->now;
	return t;
}

void state_set_serving(struct aa *a, struct aa_table *t, bool serving)
{
	a->creating -= serving && !t->serving;
	a->creating += !serving && t->serving;
	a->created_at = a->now;
	t->serving = serving;
}

void state_redefine_table(struct aa *a, struct aa_table *t, struct table *new)
{
	HASH_DEL(a->tables, t); /* the key is a view of what goes */
	table_fini(&t->t);
	index_set_fini(&t->indexes);
	index_set_init(&t->indexes, new->definition);
	t->told = false;
	t->moved_at = 0;
	t->t = *new;
	*new = (struct table){ 0 };
	HASH_ADD_KEYPTR(hh, a->tables, t->t.name.p, t->t.name.n, t);
}

void state_remove_table(struct aa *a, struct aa_table *t)
{
	state_set_serving(a, t, true);
	a->deleted -= t->deleted;
	HASH_DEL(a->tables, t);
	free_table(t);
}

void state_partitions(const struct aa_table *t, struct buf *out)
{
	for (size_t i = 0; i < t->nparts; i++) {
		const struct aa_partition *p = &t->part[i];
		struct buf members = { 0 };

		for (uint32_t j = 0; j < p->nmembers; j++)
			MSG_LIST_PUT(&members, member, (&(struct msg_member){ p->member[j], PX_STORAGE }), MSG_VERSION);
		MSG_LIST_PUT(out, partition,
		             (&(struct msg_partition){ .group = p->group,
		                                       .low = p->low,
		                                       .high = p->high,
		                                       .ballot = p->ballot,
		                                       .leader = PX_BALLOT_REPLICA(p->ballot),
		                                       .members = buf_view(&members) }),
		             MSG_VERSION);
		buf_fini(&members);
	}
}

/* --- nodes -------------------------------------------------------------------------------------------------------- */

struct aa_node *nodes_add(struct aa *a, const struct aa_node *like)
{
	struct aa_node *n = NULL;

	for (size_t i = 0; i < a->nnodes; i++) {
		if (a->node[i]->number != like->number)
			continue;
		n = a->node[i];
		if (n->incarnation >= like->incarnation)
			return n;
		peer_hangup(n->peer);
		HASH_DEL(a->by_incarnation, n);
		replicas_forget(n);
		free(n->name);
		free(n->zone);
		free(n->addr);
	}
	if (n == NULL) {
		if (a->nnodes == AA_NODES_MAX)
			return NULL;
		n = a->node[a->nnodes++] = mem_new(sizeof *n);
	}
	a->listed++;
	if (like->number > a->numbers)
		a->numbers = like->number;
	*n = (struct aa_node){ .number = like->number,
		               .incarnation = like->incarnation,
		               .attempt = like->attempt,
		               .commands = n->commands,
		               .wanted = like->wanted,
		               .up_at = a->now,
		               .name = mem_str(like->name),
		               .zone = mem_str(like->zone),
		               .addr = mem_str(like->addr),
		               .a = a };
	HASH_ADD(hh, a->by_incarnation, incarnation, sizeof n->incarnation, n);
	nodes_dial(a, n);
	return n;
}

/* Requests to the node may still end, so its memory stays. */
void nodes_remove(struct aa *a, struct aa_node *n)
{
	size_t i = 0;

	while (a->node[i] != n)
		i++;
	a->node[i] = a->node[--a->nnodes];
	MEM_PUSH(a->gone, a->ngone, n);
	HASH_DEL(a->by_incarnation, n);
	replicas_forget(n);
	peer_hangup(n->peer);
	n->peer = NULL;
	n->incarnation = 0;
	a->listed++;
}

void node_rows_put(struct aa *a, struct catalogue_write *w, const struct aa_node *n, bool retired)
{
	struct item_build *b;
	char sk[16];

	snprintf(sk, sizeof sk, "%010u", n->incarnation);
	b = catalogue_row(a, "node", bytes_str(sk));
	item_build_name(b, BYTES_LIT("number")), item_build_u64(b, n->number);
	item_build_name(b, BYTES_LIT("name")), item_build_s(b, bytes_str(n->name));
	item_build_name(b, BYTES_LIT("zone")), item_build_s(b, bytes_str(n->zone));
	item_build_name(b, BYTES_LIT("addr")), item_build_s(b, bytes_str(n->addr));
	item_build_name(b, BYTES_LIT("attempt")), item_build_u64(b, n->attempt);
	item_build_name(b, BYTES_LIT("retired")), item_build_bool(b, retired);
	if (n->wanted != NODE_ACTIVE)
		item_build_name(b, BYTES_LIT("wanted")), item_build_s(b, bytes_str(nodes_wanted_name(n->wanted)));
	catalogue_put(a, w, NULL);
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

/*
 * The write of the catalogue that is under way.  There is one at a time; the changes that arrive meanwhile share the
 * next.
 */
struct commit {
	struct aa *a;
	uint64_t epoch;
	struct aa_counters counters;
	struct change *jobs;
};

static void put_counters(struct aa *a, struct catalogue_write *w, const struct aa_counters *c)
{
	struct item_build *b = catalogue_row(a, "meta", BYTES_LIT("counters"));

	item_build_name(b, BYTES_LIT("table")), item_build_u64(b, c->table);
	item_build_name(b, BYTES_LIT("group")), item_build_u64(b, c->group);
	item_build_name(b, BYTES_LIT("incarnation")), item_build_u64(b, c->incarnation);
	item_build_name(b, BYTES_LIT("version")), item_build_u64(b, c->version);
	catalogue_put(a, w, NULL);
}

static void on_write_ended(void *arg, enum result r)
{
	struct commit *c = arg;
	struct aa *a = c->a;
	bool ours = a->active && a->epoch == c->epoch;
	struct change *j;

	/*
	 * A row differs from the copy in memory, or the write may have been carried out.  So the catalogue must be read
	 * again.
	 */
	if (ours && (r == RESULT_UNKNOWN || r == RESULT_CONDITION_FAILED))
		lease_lost(a);
	if (r == RESULT_FENCED || r == RESULT_CONDITION_FAILED)
		r = RESULT_NOT_READY; /* nothing was written; the active autoadmin can do it */
	else if (r == RESULT_OK && !ours)
		r = RESULT_UNKNOWN; /* the copy in memory is another one than that from which the write was built */
	else if (r == RESULT_OK)
		a->counters = c->counters;
	while ((j = c->jobs) != NULL) {
		c->jobs = j->next;
		j->done(a, j->arg, r);
		free(j);
	}
	free(c);
	a->job_running = false; /* only now: the next write is built from a state that has all of these changes */
	changes_run(a);
}

static void commit_write(struct aa *a, struct catalogue_write *w, struct change *jobs)
{
	struct commit *c = mem_new(sizeof *c);

	put_counters(a, w, &a->next);
	*c = (struct commit){ a, a->epoch, a->next, jobs };
	catalogue_commit(a, w, on_write_ended, c);
}

static struct change *dequeue_change(struct aa *a, struct change **at)
{
	struct change *j = *at;

	*at = j->next;
	if (*at == NULL)
		a->jobs_end = at;
	a->njobs--;
	j->next = NULL;
	return j;
}

/*
 * The first job that can be done now.  A new table would be refused while a zone seems to have no node, only because
 * none has connected yet; that node may itself wait for a job, to join.
 */
static struct change **next_change(struct aa *a)
{
	bool arriving = nodes_arriving(a);
	struct change **at = &a->jobs;

	while (*at != NULL && (*at)->places && arriving)
		at = &(*at)->next;
	return at;
}

/* Adds a change to w.  False: the change is over without a write. */
static bool build_change(struct aa *a, struct change *j, struct catalogue_write *w)
{
	struct tables_new *making = a->making;
	struct aa_counters next = a->next;
	size_t bytes = w->ops.n, n = w->n;

	if (a->now - j->queued_at > CHANGES_WAIT_MS_MAX)
		j->done(a, j->arg, RESULT_OVERLOADED);
	else if (j->build(a, j->arg, w))
		return true;
	w->ops.n = bytes;
	w->n = n;
	a->next = next;
	a->making = making;
	return false;
}

/* May j go into w, which has the changes `jobs`? */
static bool fits_in_write(const struct change *j, const struct change *jobs, const struct catalogue_write *w)
{
	if (jobs == NULL)
		return true;
	if (w->n + CHANGES_OPS_MAX + 1 > CATALOGUE_OPS_MAX || w->ops.n > CHANGES_BYTES_ENOUGH || j->about.n == 0)
		return false;
	for (; jobs != NULL; jobs = jobs->next)
		if (jobs->about.n == 0 || bytes_eq(jobs->about, j->about))
			return false;
	return true;
}

static void write_changes(struct aa *a)
{
	struct change *jobs = NULL, **end = &jobs;
	struct catalogue_write w;

	a->job_running = true;
	catalogue_begin(a, &w, true);
	a->next = a->counters;
	a->making = NULL;
	for (struct change **at; *(at = next_change(a)) != NULL && fits_in_write(*at, jobs, &w);) {
		struct change *j = dequeue_change(a, at);

		if (build_change(a, j, &w)) {
			*end = j;
			end = &j->next;
		} else {
			free(j);
		}
	}
	a->job_running = jobs != NULL;
	if (jobs != NULL)
		commit_write(a, &w, jobs);
	else
		buf_fini(&w.ops);
}

void changes_run(struct aa *a)
{
	/* A write is built only when the one before is finished.  Otherwise ids would be given out twice. */
	while (!a->job_running && a->loaded && a->active && *next_change(a) != NULL)
		write_changes(a);
}

void changes_abandon(struct aa *a)
{
	while (a->jobs != NULL) {
		struct change *j = dequeue_change(a, &a->jobs);

		j->done(a, j->arg, RESULT_NOT_READY);
		free(j);
	}
}

bool changes_queue(struct aa *a, const struct change *job)
{
	struct change *j;

	if (a->njobs == CHANGES_WAITING_MAX)
		return false;
	j = mem_copy(job, sizeof *job);
	j->next = NULL;
	j->queued_at = a->now;
	*a->jobs_end = j;
	a->jobs_end = &j->next;
	a->njobs++;
	changes_run(a);
	return true;
}

/* --- loading ------------------------------------------------------------------------------------------------------ */

static bool load_counters(struct aa *a, struct bytes row)
{
	return catalogue_u64(row, "table", &a->counters.table) && catalogue_u64(row, "group", &a->counters.group) &&
	       catalogue_u64(row, "incarnation", &a->counters.incarnation) &&
	       catalogue_u64(row, "version", &a->counters.version);
}

/* Rows come in order of incarnation: the newest stays, unless it was retired because the node was removed. */
static void add_incarnation(struct aa *a, const struct aa_node *like, bool retired)
{
	if (like->number > a->numbers)
		a->numbers = like->number;
	if (!retired) {
		struct aa_node *n = nodes_add(a, like);

		if (n != NULL && n->incarnation == like->incarnation) {
			n->wanted = like->wanted;
			n->attempt = like->attempt; /* discovery.c does not know it */
		}
		return;
	}
	for (size_t i = 0; i < a->nnodes; i++)
		if (a->node[i]->number == like->number && a->node[i]->incarnation <= like->incarnation) {
			nodes_remove(a, a->node[i]);
			return;
		}
}

static bool load_node(struct aa *a, struct bytes row)
{
	struct bytes name, zone, addr, sk, wanted = BYTES_NONE;
	struct aa_node like = { 0 };
	uint64_t number;
	struct value retired;

	if (!catalogue_u64(row, "number", &number) || !get_bytes(row, "name", ITEM_S, &name) ||
	    !get_bytes(row, "zone", ITEM_S, &zone) || !get_bytes(row, "addr", ITEM_S, &addr) ||
	    !get_bytes(row, "sk", ITEM_S, &sk) || !catalogue_u64(row, "attempt", &like.attempt))
		return false;
	like.number = (uint32_t)number;
	like.name = mem_copy(name.p, name.n);
	like.zone = mem_copy(zone.p, zone.n);
	like.addr = mem_copy(addr.p, addr.n);
	addr = bytes_copy(sk);
	like.incarnation = (uint32_t)strtoul((const char *)addr.p, NULL, 10);
	free((void *)addr.p);
	get_bytes(row, "wanted", ITEM_S, &wanted);
	like.wanted = bytes_is(wanted, nodes_wanted_name(NODE_DRAINING)) ? NODE_DRAINING
	              : bytes_is(wanted, nodes_wanted_name(NODE_LOST))   ? NODE_LOST
	                                                                 : NODE_ACTIVE;
	add_incarnation(a, &like, item_get(row, BYTES_LIT("retired"), &retired) && retired.tag == ITEM_TRUE);
	free(like.name);
	free(like.zone);
	free(like.addr);
	return true;
}

static bool load_drop(struct aa *a, struct bytes row)
{
	struct bytes sk, groups;
	struct aa_drop *d;

	if (!get_bytes(row, "sk", ITEM_S, &sk) || !get_bytes(row, "groups", ITEM_B, &groups) || groups.n % 8 != 0)
		return false;
	d = mem_new(sizeof *d);
	sk = bytes_copy(sk);
	d->table = strtoull((const char *)sk.p, NULL, 10);
	free((void *)sk.p);
	d->n = groups.n / 8;
	d->group = mem_new(groups.n);
	for (size_t i = 0; i < d->n; i++)
		d->group[i] = load_u64(groups.p + 8 * i);
	d->since = a->now;
	d->next = a->drops;
	a->drops = d;
	return true;
}

/*
 * One reading of the catalogue.  The lease may be lost and won again meanwhile; rows that arrive for an older epoch are
 * ignored.
 */
struct loading {
	struct aa *a;
	uint64_t epoch;
};

/* The table is taken to be serving until all nodes have reported their groups (check_table in groups.c). */
static bool load_table(struct aa *a, struct bytes row)
{
	struct bytes definition, partitions;
	struct aa_table *t;

	if (!get_bytes(row, "definition", ITEM_B, &definition) || !get_bytes(row, "partitions", ITEM_B, &partitions))
		return false;
	t = state_add_table(a, definition, partitions);
	if (t != NULL)
		state_set_serving(a, t, t->t.status != TABLE_CREATING);
	return t != NULL;
}

static void on_row(void *arg, struct bytes row)
{
	struct loading *l = arg;
	struct aa *a = l->a;
	struct bytes pk;
	bool ok = true;

	if (!a->active || a->epoch != l->epoch)
		return;
	if (!get_bytes(row, "pk", ITEM_S, &pk))
		ok = false;
	else if (bytes_is(pk, "meta"))
		ok = load_counters(a, row);
	else if (bytes_is(pk, "node"))
		ok = load_node(a, row);
	else if (bytes_is(pk, "drop"))
		ok = load_drop(a, row);
	else if (bytes_is(pk, "table"))
		ok = load_table(a, row);
	else if (bytes_is(pk, "level"))
		ok = level_load(a, row);
	else if (bytes_is(pk, "split"))
		ok = split_rows_load(a, row);
	else if (bytes_is(pk, "event"))
		ok = events_load(a, row);
	if (!ok)
		log_err("a row of the catalogue cannot be read; it is left alone");
}

/* --- the first time: the cluster file's nodes become rows --------------------------------------------------------- */

static void finish_loading(struct aa *a)
{
	a->loaded = true;
	a->loaded_at = a->now;
	for (size_t i = 0; i < a->nnodes; i++)
		a->node[i]->up_at = a->now;
	log_info("catalogue read: %u tables, %zu nodes", HASH_COUNT(a->tables), a->nnodes);
	push_all(a);
	reconcile_all(a);
	changes_run(a);
	events_loaded(a);
}

static void on_first_write(struct aa *a, void *arg, enum result r)
{
	(void)arg;
	if (r == RESULT_OK)
		finish_loading(a);
	else
		lease_lost(a); /* and begin again */
}

static void write_first(struct aa *a)
{
	struct change *j = mem_new(sizeof *j);
	struct catalogue_write w;

	*j = (struct change){ .done = on_first_write };
	a->job_running = true;
	a->next = (struct aa_counters){ .table = CATALOGUE_TABLE, .group = CATALOGUE_GROUP, .version = 1 };
	catalogue_begin(a, &w, true);
	for (size_t i = 0; i < a->nnodes; i++) {
		if (a->node[i]->incarnation > a->next.incarnation)
			a->next.incarnation = a->node[i]->incarnation;
		node_rows_put(a, &w, a->node[i], false);
	}
	level_first(a, &w);
	commit_write(a, &w, j);
}

static void on_loaded(void *arg, enum result r)
{
	struct loading *l = arg;
	struct aa *a = l->a;
	bool ours = a->active && a->epoch == l->epoch;

	free(l);
	if (!ours)
		return;
	if (r != RESULT_OK) {
		log_warn("the catalogue cannot be read: %s", result_info(r)->name);
		lease_lost(a);
	} else if (a->counters.incarnation == 0) {
		write_first(a);
	} else {
		finish_loading(a);
	}
}

void state_load(struct aa *a)
{
	struct loading *l = mem_new(sizeof *l);

	*l = (struct loading){ a, a->epoch };
	catalogue_scan(a, on_row, on_loaded, l);
}

void state_clear(struct aa *a)
{
	struct aa_table *t, *next;

	a->loaded = false;
	await_end(a);
	HASH_ITER(hh, a->tables, t, next)
		state_remove_table(a, t);
	while (a->drops != NULL) {
		struct aa_drop *d = a->drops;

		a->drops = d->next;
		free(d->group);
		free(d);
	}
	splits_clear(a);
	hot_splits_clear(a);
	events_clear(a);
	a->counters = (struct aa_counters){ 0 };
	a->level = a->born = FORMAT_LEVEL_FIRST;
}
