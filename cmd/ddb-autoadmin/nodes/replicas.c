#include "nodes/replicas.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uthash.h>

#include "base/mem.h"
#include "data/by_id.h"

struct group_reports { /* of one group */
	UT_hash_handle hh;
	uint64_t group;
	struct replica_report *first; /* in the order of the nodes' numbers */
};

static struct group_reports *find_group(const struct autoadmin *a, uint64_t group)
{
	struct group_reports *r;

	BY_ID_FIND(a->replicas->by_group, group, r);
	return r;
}

const struct replica_report *replicas_of(const struct autoadmin *a, uint64_t group)
{
	const struct group_reports *r = find_group(a, group);

	return r != NULL ? r->first : NULL;
}

static struct replica_report *find_report(const struct autoadmin_node *n, uint64_t group)
{
	const struct group_reports *r = find_group(n->a, group);
	struct replica_report *s = r != NULL ? r->first : NULL;

	while (s != NULL && s->node != n)
		s = s->next;
	return s;
}

const struct replica_report *replicas_on(const struct autoadmin_node *n, uint64_t group)
{
	return find_report(n, group);
}

static void free_parts(struct replica_report *s)
{
	free((void *)s->ttl.p);
	free((void *)s->filled.p);
	free((void *)s->locals.p);
}

static struct replica_report *add_report(struct autoadmin_node *n, uint64_t group)
{
	struct group_reports *r = find_group(n->a, group);
	struct replica_report *s = mem_new(sizeof *s), **at;

	if (r == NULL) {
		r = mem_new(sizeof *r);
		*r = (struct group_reports){ .group = group };
		BY_ID_ADD(n->a->replicas->by_group, group, r);
	}
	at = &r->first;
	while (*at != NULL && (*at)->node->number < n->number)
		at = &(*at)->next;
	*s = (struct replica_report){ .node = n, .next = *at };
	*at = s;
	LIST_INSERT_HEAD(&n->reports, s, of_node);
	n->nreports++;
	return s;
}

/* The node's report about the group, empty but for its heat and its need. */
static struct replica_report *reset_report(struct autoadmin_node *n, uint64_t group)
{
	struct replica_report *s = find_report(n, group);

	if (s == NULL)
		s = add_report(n, group);
	free_parts(s);
	*s = (struct replica_report){
		.node = n, .next = s->next, .of_node = s->of_node, .group = group, .heat = s->heat, .need = s->need
	};
	return s;
}

static void forget_report(struct replica_report *s)
{
	struct autoadmin *a = s->node->a;
	struct group_reports *r = find_group(a, s->group);
	struct replica_report **at = &r->first;

	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	if (r->first == NULL) {
		HASH_DEL(a->replicas->by_group, r);
		free(r);
	}
	LIST_REMOVE(s, of_node);
	s->node->nreports--;
	free_parts(s);
	free(s);
}

void replicas_forget(struct autoadmin_node *n)
{
	while (!LIST_EMPTY(&n->reports))
		forget_report(LIST_FIRST(&n->reports));
}

/* --- what a status says ------------------------------------------------------------------------------------------- */

static void store_report(struct autoadmin_node *n, const struct msg_group_state *m)
{
	struct replica_report *s = reset_report(n, m->group);
	struct bytes rest = m->members, part;
	struct cur non_members = cur_of(m->non_members);

	s->status = n->statuses;
	s->asked_at = n->poll.asked_at;
	s->epoch = n->poll.asked_epoch;
	s->table = m->table;
	s->role = m->role;
	s->ballot = m->ballot;
	s->committed = m->committed;
	s->applied = m->applied;
	s->rows = m->rows;
	s->bytes = m->bytes;
	s->config_slot = m->config_slot;
	s->leader = m->leader;
	s->leading = m->leading;
	s->ttl = bytes_copy(m->ttl);
	s->indexes = m->indexes;
	s->filled = bytes_copy(m->filled);
	s->locals = bytes_copy(m->locals);
	s->history = m->history;
	s->keeps = m->keeps;
	s->first_stream = m->first_stream;
	s->trimmed_early = m->trimmed_early;
	s->expired_early = m->expired_early;
	s->stream_lost = m->stream_lost;
	s->damage = m->damage;
	s->retains = m->retains;
	s->room = m->room;
	s->copied = m->copied;
	s->source = m->source;
	s->log_begins = m->log_begins;
	s->archived = m->archived;
	for (size_t i = 0; i < MSG_NON_MEMBERS_MAX; i++)
		s->non_members.incarnation[i] = cur_u32(&non_members); /* 0 behind the end */
	while (s->nmembers < PX_MEMBERS_MAX && msg_list_next(&rest, &part)) {
		struct msg_member one;

		if (!msg_get_member(part, &one, MSG_VERSION))
			continue;
		s->member[s->nmembers] = one.replica;
		s->roles[s->nmembers++] = one.role;
	}
}

void replicas_reported_part(struct autoadmin_node *n, struct bytes groups)
{
	struct bytes part;

	n->statuses += !n->poll.continued;
	while (msg_list_next(&groups, &part)) {
		struct msg_group_state m;

		if (msg_get_group_state(part, &m, MSG_VERSION))
			store_report(n, &m);
	}
}

void replicas_reported(struct autoadmin_node *n, struct bytes groups)
{
	struct replica_report *s, *next;

	replicas_reported_part(n, groups);
	for (s = LIST_FIRST(&n->reports); s != NULL; s = next) {
		next = LIST_NEXT(s, of_node);
		if (s->status != n->statuses && s->told_at < n->poll.asked_at)
			forget_report(s);
	}
}

/* --- for whom the log is kept ------------------------------------------------------------------------------------- */

void replicas_set_need(const struct replica_report *s, const struct replica_need *need)
{
	find_report(s->node, s->group)->need = *need;
}

static void put_need(const struct replica_report *s, struct buf *list)
{
	struct msg_log_need m = { .group = s->group,
		                  .keeps = s->need.keeps,
		                  .joiner_from = s->need.joiner_from,
		                  .archived = s->need.archived };
	struct buf non_members = { 0 };

	for (size_t i = 0; i < MSG_NON_MEMBERS_MAX && s->need.non_members.incarnation[i] != 0; i++)
		buf_u32(&non_members, s->need.non_members.incarnation[i]);
	m.non_members = buf_view(&non_members);
	MSG_LIST_PUT(list, log_need, &m, MSG_VERSION);
	buf_fini(&non_members);
}

void replicas_put_needs(const struct autoadmin_node *n, struct buf *list)
{
	const struct replica_report *s;

	LIST_FOREACH(s, &n->reports, of_node)
		if (s->need.keeps != MSG_KEEPS_UNTOLD &&
		    (s->need.keeps != s->keeps || s->need.joiner_from > 0 ||
		     (s->archived <= s->committed && s->committed < s->need.archived) ||
		     memcmp(&s->need.non_members, &s->non_members, sizeof s->non_members) != 0))
			put_need(s, list);
}

/* --- heat --------------------------------------------------------------------------------------------------------- */

static uint32_t at_most_full(uint32_t heat)
{
	return heat < MSG_PRESSURE_FULL ? heat : MSG_PRESSURE_FULL;
}

static void store_heat(struct replica_report *s, const struct msg_group_heat *m)
{
	s->heat = (struct replica_heat){ .answer = s->node->pressure.answers,
		                         .leading = at_most_full(m->leading),
		                         .following = at_most_full(m->following),
		                         .reading = at_most_full(m->reading),
		                         .advice = m->advice,
		                         .share = m->share };
	if (m->key.n == sizeof s->heat.key)
		memcpy(s->heat.key, m->key.p, m->key.n);
	else if (m->advice == MSG_HOT_SPLIT)
		s->heat.advice = MSG_HOT_UNKNOWN;
}

void replicas_heat_reported(struct autoadmin_node *n, struct bytes groups)
{
	struct bytes part;

	while (msg_list_next(&groups, &part)) {
		struct msg_group_heat m;
		struct replica_report *s = msg_get_group_heat(part, &m, MSG_VERSION) ? find_report(n, m.group) : NULL;

		if (s != NULL)
			store_heat(s, &m);
	}
}

const struct replica_heat *replicas_heat(const struct replica_report *s)
{
	return s->heat.answer == s->node->pressure.answers && node_has_pressure(s->node) ? &s->heat : NULL;
}

/* --- what answers to commands say --------------------------------------------------------------------------------- */

void replicas_told_ttl(struct autoadmin_node *n, uint64_t group, struct bytes ttl)
{
	struct replica_report *s = find_report(n, group);

	if (s == NULL)
		return;
	free((void *)s->ttl.p);
	s->ttl = bytes_copy(ttl);
}

void replicas_told_indexes(struct autoadmin_node *n, uint64_t group, uint64_t version)
{
	struct replica_report *s = find_report(n, group);

	if (s != NULL && s->indexes < version)
		s->indexes = version;
}

void replicas_told_new(struct autoadmin_node *n, uint64_t table, const struct autoadmin_partition *p, bool leads)
{
	struct replica_report *s = reset_report(n, p->group);

	s->table = table;
	s->ballot = p->ballot;
	s->leader = PX_BALLOT_REPLICA(p->ballot);
	s->leading = leads ? 2 : 0;
	s->role = PX_STORAGE;
	s->nmembers = p->nmembers;
	s->told_at = n->a->now;
	memcpy(s->member, p->member, sizeof s->member);
	memset(s->roles, PX_STORAGE, sizeof s->roles);
}

void replicas_told_dropped(struct autoadmin_node *n, uint64_t group)
{
	struct replica_report *s = find_report(n, group);

	if (s != NULL)
		forget_report(s);
}

/* --- the group as a whole ----------------------------------------------------------------------------------------- */

const struct replica_report *replicas_newest(const struct autoadmin *a, uint64_t group)
{
	const struct replica_report *best = NULL;

	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		if (best == NULL || s->config_slot > best->config_slot)
			best = s;
	return best;
}

const struct replica_report *replicas_freshest(const struct autoadmin *a, uint64_t group)
{
	const struct replica_report *best = NULL;

	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		if (best == NULL || s->applied > best->applied)
			best = s;
	return best;
}

size_t replicas_copy_weight(const struct autoadmin *a, uint64_t group)
{
	const struct replica_report *s = replicas_freshest(a, group);

	return (size_t)MIN(1 + (s != NULL ? s->bytes >> 20 : 0), REPLICAS_COPY_BUDGET / 2);
}

bool replicas_exist(const struct autoadmin *a, uint64_t group)
{
	return replicas_of(a, group) != NULL;
}

/* Two nodes may claim to lead.  Then one report is outdated, or one node does not know yet that it was deposed. */
struct autoadmin_node *replicas_leader(const struct autoadmin *a, uint64_t group)
{
	const struct replica_report *best = NULL;

	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		if (s->leading != 0 && node_is_up(s->node) &&
		    (best == NULL || s->config_slot > best->config_slot ||
		     (s->config_slot == best->config_slot && s->ballot > best->ballot)))
			best = s;
	return best != NULL ? best->node : NULL;
}

bool replicas_has_member(const struct replica_report *s, uint32_t incarnation)
{
	for (uint32_t i = 0; i < s->nmembers; i++)
		if (s->member[i] == incarnation)
			return true;
	return false;
}

uint32_t replicas_log_member(const struct replica_report *s)
{
	uint32_t i = 0;

	while (i < s->nmembers && s->roles[i] != PX_LOG)
		i++;
	return i;
}
