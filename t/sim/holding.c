/* What one disk has of one group.  Rows and change records come from the store, and entries from the log's index. */
#include <stdio.h>
#include <sys/param.h>

#include "cmd/ddb-node/store/retained_id.h"
#include "disks.h"

/* --- the log ------------------------------------------------------------------------------------------------------ */

static bool is_chosen_entry(const struct group *g, const struct model_group *model, uint64_t slot)
{
	const struct glog_slot *at = glog_at(&g->log, slot);

	if (at == NULL || at->damaged || slot > model->n)
		return false;
	return slot <= g->chosen ||
	       (at->entry != NULL && model_entry_hash(refbuf_view(at->entry)) == model->slot[slot].entry);
}

static struct logged read_log(const struct machine *m, const struct model_group *model)
{
	const struct group *g = replica_find(m->node, model->id);
	struct logged l;

	/* After a restart, the child of a split has its log before it is started again. */
	if (g == NULL || (!group_is_started(g) && g->log.n == 0))
		return (struct logged){ 0 };
	l = (struct logged){
		.first = g->log.base, .durable = g->log.base - 1, .top = glog_top(&g->log), .known = g->chosen
	};
	while (is_chosen_entry(g, model, l.durable + 1) &&
	       glog_at(&g->log, l.durable + 1)->position < wal_durable(m->node->wal))
		l.durable++;
	if (g->px.nconfig == 2)
		l.proposed = g->px.config[1];
	l.is_replaced = g->state.phase == PHASE_INSTALLING || full_may_discard(m, model);
	return l;
}

void holding_note_logs(struct machine *m)
{
	for (const struct model_group *g = m->s->group; g < m->s->group + m->s->nmodels; g++)
		m->logged[g->index] = model_lives(g) ? read_log(m, g) : (struct logged){ 0 };
}

/* --- a replica ---------------------------------------------------------------------------------------------------- */

/* autoadmin may have told a replica to leave once all members had been complete, and that message may be under way. */
static bool may_be_leaving(const struct machine *m, const struct model_group *g)
{
	const struct px_config *c = model_config(g);

	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].replica == m->incarnation ||
		    m->s->identity[c->m[i].replica].word[g->index].complete_from == 0)
			return false;
	return true;
}

struct holding holding_of(const struct machine *m, const struct model_group *g, enum view view)
{
	const struct logged l = m->up ? read_log(m, g) : m->logged[g->index];
	bool certain = view == VIEW_CERTAIN;
	struct holding h = { .proposed = l.proposed };
	struct store_meta meta;

	if (certain && (m->damaged || l.first == 0 || may_be_leaving(m, g)))
		return h;
	h.votes = l.first != 0;
	h.store = m->store;
	h.first = l.first;
	h.known = l.known;
	h.last = certain ? l.durable : l.top;
	if (certain && l.is_replaced)
		return h;
	if (store_mem_meta(m->store, g->id, certain, &meta) && meta.applied > 0) {
		h.has_rows = true;
		h.slot = meta.applied;
		h.holes = store_mem_holes_of(m->store, g->id, certain);
	} else {
		h.has_rows = l.first == 1 && g->parent == 0; /* a group begins empty */
	}
	return h;
}

bool holding_retained(const struct holding *h, const struct model_group *g, uint32_t number, struct holding *out)
{
	uint64_t id = retained_id(g->id, number);
	struct store_meta meta;

	if (h->store == NULL || !store_mem_meta(h->store, id, true, &meta))
		return false;
	*out = (struct holding){ .has_rows = true,
		                 .slot = meta.applied,
		                 .holes = store_mem_holes_of(h->store, id, true) };
	return true;
}

/* --- the change log ----------------------------------------------------------------------------------------------- */

bool holding_each_record(const struct machine *m, const struct model_group *g, enum view view,
                         void (*visit)(void *arg, struct bytes key), void *arg)
{
	if (view == VIEW_CERTAIN && (!holding_of(m, g, view).votes || full_may_discard(m, g)))
		return false;
	return store_mem_each_change(m->store, g->id, view == VIEW_CERTAIN, visit, arg);
}

/* --- for a failure ------------------------------------------------------------------------------------------------ */

static void count_record(void *arg, struct bytes key)
{
	(void)key;
	++*(size_t *)arg;
}

static void print_replica(const struct machine *m, const struct model_group *model)
{
	const struct holding h = holding_of(m, model, VIEW_POSSIBLE);
	const struct group *g = m->up ? replica_find(m->node, model->id) : NULL;
	struct holding old;
	size_t records = 0;

	if (!h.votes && !h.has_rows)
		return;
	holding_each_record(m, model, VIEW_POSSIBLE, count_record, &records);
	printf("#   machine %u, incarnation %u: ", m->index, m->incarnation);
	printf(h.has_rows ? "rows at slot %llu" : "no rows", U(h.slot));
	printf(", %zu holes, log %llu..%llu, %zu records", h.holes != NULL ? h.holes->n : 0, U(h.first), U(h.last),
	       records);
	for (uint32_t i = 0; holding_retained(&h, model, i, &old); i++)
		printf(", retains rows at slot %llu with %zu holes", U(old.slot), old.holes != NULL ? old.holes->n : 0);
	if (g != NULL && group_is_started(g))
		printf(", knows the configuration of slot %llu%s", U(g->px.config[0].slot),
		       g->px.nconfig == 2 ? " and a proposed one" : "");
	printf("%s%s%s%s\n", g != NULL && g->px.state == PX_LEADER ? ", leads" : "", m->up ? "" : ", down",
	       m->damaged ? ", damaged log" : "", audit_draining(m->s, m) ? ", draining" : "");
}

void holding_print(const struct sim *s)
{
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++) {
		if (!model_lives(g))
			continue;
		printf("# group %llu: slot %zu, archived up to %llu; members since slot %llu:", U(g->id), g->n,
		       U(g->archived), U(model_config(g)->slot));
		for (uint32_t i = 0; i < model_config(g)->n; i++)
			printf(" %u%s", model_config(g)->m[i].replica,
			       model_config(g)->m[i].role == PX_LOG ? " (log)" : "");
		putchar('\n');
		for (const struct machine *m = s->machine; m < s->machine + s->nmachines; m++)
			print_replica(m, g);
	}
}
