#include "events/events_watch.h"

#include <stdlib.h>
#include <string.h>

#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "events/troubles.h"
#include "nodes/nodes.h"
#include "proto/process_state.h"

#define START_MS 3000 /* a node has this long to connect after the start of an epoch, or of its incarnation */
#define LEADERS_MS 1000
#define LEADERS_REST 100 /* the pause after a pass over all partitions, in multiples of its CPU time */
#define UNLED_MS 10000   /* no election takes this long */
#define ASK_MS 2000
#define CUT_MS 3600000 /* between two events about change logs that a node drops early */

static void set_version(struct autoadmin_node *n, struct bytes version)
{
	size_t size = version.n < sizeof n->noted.version ? version.n : sizeof n->noted.version - 1;

	memcpy(n->noted.version, version.p, size);
	n->noted.version[size] = '\0';
}

void events_watch_recall(struct autoadmin *a, const struct event *e)
{
	struct autoadmin_node *n = e->node != NULL ? nodes_by_name(a, bytes_str(e->node)) : NULL;

	if (n == NULL)
		troubles_recall(a, e);
	else if (strcmp(e->kind, "away") == 0)
		n->noted.away = true;
	else if (strcmp(e->kind, "back") == 0 || strcmp(e->kind, "node") == 0)
		n->noted.away = false;
	else if (strcmp(e->kind, "space") == 0 || strcmp(e->kind, "room") == 0)
		n->noted.disk_low = strcmp(e->kind, "space") == 0;
	else if (e->version != NULL)
		set_version(n, bytes_str(e->version));
}

/* --- nodes -------------------------------------------------------------------------------------------------------- */

static void watch_presence(struct autoadmin *a, struct autoadmin_node *n)
{
	uint64_t now = a->now;

	if (node_is_up(n)) {
		n->noted.seen = true;
		if (n->noted.away && n->noted.away_at > 0)
			events_say(a, "back", n->name, "node %s responds again, after %.1f s", n->name,
			           (double)(now - n->noted.away_at) / 1000);
		else if (n->noted.away)
			events_say(a, "back", n->name, "node %s responds again", n->name);
		n->noted.away = false;
	} else if (!n->noted.away && n->attempt != NODE_NEVER_JOINED && (n->noted.seen || now >= n->up_at + START_MS)) {
		events_say(a, "away", n->name, "node %s does not respond", n->name);
		n->noted.away = true;
		n->noted.away_at = now;
	}
}

static void watch_disk(struct autoadmin *a, struct autoadmin_node *n)
{
	static const char *const says[] = { "works again", "is full",
		                            "is slow: other nodes take over as leaders of its partitions", "hangs" };
	int disk = n->sick ? 3 : n->slow ? 2 : n->full ? 1 : 0;

	if (!node_is_up(n) || !n->known || node_is_suspended(n) || disk == n->noted.disk)
		return;
	n->noted.disk = disk;
	events_say(a, "disk", n->name, "the disk of node %s %s", n->name, says[disk]);
}

static void watch_space(struct autoadmin *a, struct autoadmin_node *n)
{
	unsigned long long mb = n->pressure.free_bytes >> 20;

	if (n->pressure.disk_bytes == 0 || n->pressure.disk_low == n->noted.disk_low)
		return;
	n->noted.disk_low = n->pressure.disk_low;
	if (n->noted.disk_low)
		events_say(a, "space", n->name,
		           "node %s is low on disk space: %llu MB are left; add space, or delete items or tables",
		           n->name, mb);
	else
		events_say(a, "room", n->name, "node %s has enough disk space again: %llu MB are free", n->name, mb);
}

/* The node counts from its start. */
static void watch_repairs(struct autoadmin *a, struct autoadmin_node *n)
{
	if (n->damaged_files < n->noted.damaged_files || n->repair_bytes < n->noted.repair_bytes)
		n->noted.damaged_files = n->noted.repair_bytes = 0;
	if (n->repairing > 0 ||
	    (n->damaged_files == n->noted.damaged_files && n->repair_bytes == n->noted.repair_bytes))
		return;
	/* Holes may also have come with a snapshot.  Then nothing is wrong with this disk. */
	events_say(a, "repair", n->name,
	           "node %s has repaired damage in its files, with %llu bytes from other replicas%s", n->name,
	           (unsigned long long)(n->repair_bytes - n->noted.repair_bytes),
	           n->damaged_files > n->noted.damaged_files ? "; if this happens again, replace its disk" : "");
	n->noted.damaged_files = n->damaged_files;
	n->noted.repair_bytes = n->repair_bytes;
}

static void watch_stream_cut(struct autoadmin *a, struct autoadmin_node *n)
{
	if (n->stream_cut > n->noted.stream_cut && a->now >= n->noted.stream_cut_at) {
		char *text =
			mem_fmt("node %s has trimmed records of streams before they expired; raise its --stream-bytes",
		                n->name);

		events_add(a, &(struct event){ .kind = "stream", .node = n->name, .before = text, .lost = "records" });
		free(text);
		n->noted.stream_cut_at = a->now + CUT_MS;
	}
	n->noted.stream_cut = n->stream_cut;
}

static void on_metrics(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_process_state m;
	char *text;

	if (outcome != CORE_ANSWERED || !process_state_get(type, body, &m) || m.version.n == 0 ||
	    bytes_is(m.version, n->noted.version))
		return;
	set_version(n, m.version);
	text = mem_fmt("node %s runs ddb %s", n->name, n->noted.version);
	events_add(n->a, &(struct event){ "version", .node = n->name, .before = text, .version = n->noted.version });
	free(text);
}

/* Once for each connection. */
static void ask_version(struct autoadmin_node *n)
{
	if (!n->noted.version_asked && node_is_up(n) && n->known)
		n->noted.version_asked = peer_call(n->peer, MSG_metrics, BYTES_NONE, ASK_MS, on_metrics, n);
}

/* --- leaders ------------------------------------------------------------------------------------------------------ */

static void watch_leader(struct autoadmin *a, struct autoadmin_partition *p)
{
	const struct autoadmin_node *leader = replicas_leader(a, p->group), *before;
	char *text, *old;

	p->noted.unled_at = leader != NULL ? 0 : p->noted.unled_at != 0 ? p->noted.unled_at : a->now;
	if (leader == NULL || p->noted.leader == leader->incarnation)
		return;
	if (p->noted.leader != 0) { /* else the partition is new, or its former leader is unknown */
		before = nodes_find(a, p->noted.leader);
		text = mem_fmt("node %s leads ", leader->name);
		old = before != NULL ? mem_fmt(" in place of node %s", before->name) : mem_str("");
		events_add(a, &(struct event){ .kind = "leader",
		                               .node = leader->name,
		                               .of = EVENTS_OF_PARTITIONS,
		                               .partition = p->group,
		                               .before = text,
		                               .behind = old });
		free(text);
		free(old);
	}
	p->noted.leader = leader->incarnation;
}

static void watch_leaders(struct autoadmin *a)
{
	uint64_t began = autoadmin_cpu_ms(a);
	struct buf unled = { 0 };
	size_t more = 0;

	if (a->now < a->events_watch->leaders_at)
		return;
	watch_leader(a, &a->state->catalogue);
	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; t->serving && i < t->nparts; i++) {
			struct autoadmin_partition *p = &t->part[i];

			watch_leader(a, p);
			if (p->noted.unled_at == 0 || a->now < p->noted.unled_at + UNLED_MS)
				continue;
			if (unled.n > 0)
				more++;
			else
				buf_fmt(&unled, "requests fail, because partition %llu of table %.*s",
				        (unsigned long long)p->group, BYTES_ARG(t->t.name));
		}
	if (more > 0)
		buf_fmt(&unled, " and %zu more", more);
	if (unled.n > 0)
		buf_fmt(&unled, " %s no leader; most replicas of a partition must be up and reach each other",
		        more > 0 ? "have" : "has");
	troubles_set(a, TROUBLES_QUORUM, BYTES_LIT(""), buf_view(&unled));
	buf_fini(&unled);
	a->events_watch->leaders_at = a->now + LEADERS_MS +
	                              autoadmin_rest_ms(autoadmin_cpu_ms(a) - began, LEADERS_REST);
}

void events_watch_tick(struct autoadmin *a)
{
	if (!lease_active(a))
		return;
	for (size_t i = 0; i < a->nodes->n; i++) {
		watch_presence(a, a->nodes->v[i]);
		watch_space(a, a->nodes->v[i]);
		watch_disk(a, a->nodes->v[i]);
		watch_stream_cut(a, a->nodes->v[i]);
		watch_repairs(a, a->nodes->v[i]);
		ask_version(a->nodes->v[i]);
	}
	watch_leaders(a);
}

/* --- members of partitions ---------------------------------------------------------------------------------------- */

void events_watch_replaced(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *s,
                           uint32_t at, const struct autoadmin_node *new, uint8_t role)
{
	const struct autoadmin_node *old = nodes_find(a, s->member[at]);
	char *text, *place;

	if (p->noted.config_slot == s->config_slot && p->noted.new_member == new->incarnation)
		return; /* the same request was repeated */
	p->noted.config_slot = s->config_slot;
	p->noted.new_member = new->incarnation;
	text = mem_fmt("node %s %s", new->name, role == PX_LOG ? "keeps the log of " : "has ");
	place = old == NULL  ? mem_str(" in place of a replica that was lost")
	        : old == new ? mem_str(" for good")
	                     : mem_fmt(" in place of node %s", old->name);
	events_add(a,
	           &(struct event){ .kind = old != NULL && role != PX_LOG && s->roles[at] != PX_LOG ? "move" : "heal",
	                            .node = new->name,
	                            .of = EVENTS_OF_PARTITIONS,
	                            .partition = p->group,
	                            .before = text,
	                            .behind = place });
	free(text);
	free(place);
}
