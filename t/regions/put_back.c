/* Copies the disks of a region other than the anchor's, lets it run on, and then puts it back from that copy. */
#include "regions.h"

#define RUN_US (45 * SEC)
#define LAST_US (35 * SEC) /* no region is put back later */
#define AGAIN_US (200 * MS)
/* The region starts when its clocks are so far beyond all entries.  So an item in doubt is never a new one. */
#define MARGIN_US (2500 * MS)

static bool is_daemon_of(const struct process *p, const struct region *r)
{
	return p->region == r && p->kind->end != NULL;
}

/* False: a process is down, and would start too early. */
static bool stop_region(struct world *w, const struct region *r, uint64_t us)
{
	for (unsigned i = 0; i < w->processes; i++)
		if (is_daemon_of(w->process[i], r) && !w->process[i]->up)
			return false;
	for (unsigned i = 0; i < w->processes; i++)
		if (is_daemon_of(w->process[i], r))
			process_kill(w->process[i], CRASH_KILL, w->now + us);
	return true;
}

static void try_again(struct world *w, const struct event *e)
{
	if (w->now < LAST_US)
		world_at(w, w->now + AGAIN_US, *e);
}

/* The copy often takes writes for a while before some or all of its peers talk to it. */
static void on_put_back(struct world *w, const struct event *e)
{
	struct region *r = &w->region[e->number];
	uint64_t wall = world_wall_us(w, r), us = MARGIN_US + (w->latest_time > wall ? w->latest_time - wall : 0);

	if (!stop_region(w, r, us)) {
		try_again(w, e);
		return;
	}
	world_say(w, "%s: it is put back from its copy", r->name);
	w->count.put_back++;
	for (unsigned i = 0; i < r->nodes; i++)
		node_host_put_back(r->node[i]);
	if (r->copy != r->copied) {
		/* The peers have given up the copied replica, and the one that has replaced it is gone now. */
		r->copied->lost = true;
		if (r->copy != NULL)
			r->copy->lost = true;
		r->replaced = r->copy;
		r->copy = r->copied;
	}
	history_put_back(w, r->copy);
	for (struct region *peer = w->region; peer < w->region + REGIONS; peer++) {
		if (peer != r && world_chance(w, 600))
			chaos_cut(w, peer, r, us + world_below(w, 12 * SEC));
		if (peer != r && world_chance(w, 400))
			chaos_cut(w, r, peer, us + world_below(w, 12 * SEC));
	}
}

static void on_copy(struct world *w, const struct event *e)
{
	struct region *r = &w->region[world_below(w, REGIONS)];

	if (r->copy == NULL || r->copy == w->anchor || w->now + 15 * SEC > LAST_US || !stop_region(w, r, MS)) {
		try_again(w, e);
		return;
	}
	world_say(w, "%s: its disks are copied", r->name);
	for (unsigned i = 0; i < r->nodes; i++)
		node_host_copy(r->node[i]);
	history_copy(w, r->copy);
	r->copied = r->copy;
	if (world_chance(w, 250))
		operator_replace(w, r);
	world_at(w, LAST_US - world_below(w, world_chance(w, 300) ? LAST_US - w->now : 5 * SEC),
	         (struct event){ .happen = on_put_back, .number = r->index });
}

static bool is_deleted_and_swept(const struct world *w, unsigned key, const struct write *item)
{
	for (const struct write *x = w->writes[key]; x != NULL; x = x->earlier)
		if (x->swept && item_version_cmp(x->version, item->version) > 0)
			return true;
	return false;
}

static void send_tombstone(struct process *from, struct process *node, struct bytes key, struct item_version v)
{
	struct msg_global_ask m = { .table = node->region->copy->table.id, .key = key, .type = MSG_global_write };
	struct buf rows = { 0 }, write = { 0 }, ask = { 0 };
	struct node *n = node_host_core(node);

	MSG_LIST_PUT(&rows, global_row, (&(struct msg_global_row){ key, BYTES_NONE, v.time, v.region, v.time }),
	             MSG_VERSION);
	msg_put_global_write(&write, &(struct msg_global_write){ .rows = buf_view(&rows) }, MSG_VERSION);
	m.body = buf_view(&write);
	for (struct group *g = NULL; n != NULL && (g = replica_next(n, g)) != NULL; buf_clear(&ask)) {
		if (group_table(g) != m.table || !group_is_ready(g) || !group_leads(g) || !group_in_range(g, key))
			continue;
		m.group = group_id(g);
		m.indexes = history_global_since(node->w, node->region, m.group);
		msg_put_global_ask(&ask, &m, MSG_VERSION);
		net_call(from, node,
		         &(struct net_call){ .type = MSG_global_ask, .body = buf_view(&ask), .timeout_us = SEC });
	}
	buf_fini(&rows), buf_fini(&write), buf_fini(&ask);
}

void put_back_trust_peers(struct process *relay)
{
	const struct region *r = relay->region;
	struct world *w = relay->w;

	for (unsigned key = 0; key < KEYS && r->copy != NULL && r->copy->put_back; key++) {
		const struct write *x = r->copy->cell[key].top;

		if (history_item(x).n == 0 || !is_deleted_and_swept(w, key, x))
			continue;
		world_say(w, "%s: the operator deletes key %u, which is in doubt", r->name, key);
		w->changed_at = w->now;
		for (unsigned i = 0; i < r->nodes; i++)
			send_tombstone(relay, r->node[i], buf_view(&w->key[key]), x->version);
	}
}

void put_back_remove_lost(struct process *relay)
{
	struct world *w = relay->w;

	for (const struct region *r = w->region; r < w->region + REGIONS; r++)
		if (r->replaced != NULL && r != relay->region) {
			world_say(w, "%s: the operator removes the replica of %s as lost", relay->region->name, r->name);
			operator_edit(relay, relay->region, MSG_GLOBAL_LOST, r, r->replaced->joined);
		}
}

void put_back_init(struct world *w)
{
	w->heal_at = RUN_US;
	world_at(w, 3 * SEC + world_below(w, 10 * SEC), (struct event){ .happen = on_copy });
}
