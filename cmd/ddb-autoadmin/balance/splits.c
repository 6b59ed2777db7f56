#include "balance/splits.h"

#include <assert.h>
#include <stdlib.h>

#include "balance/moves.h"
#include "balance/non_members.h"
#include "balance/split_turns.h"
#include "base/fault.h"
#include "base/log.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "control/node_poll.h"
#include "control/push.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "env/reply.h"
#include "events/events.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define COMMAND_MS 5000
#define ASK_MS 50 /* between two requests to a leader */
#define SIZES_MS 1000
#define REST_MS 5000u  /* after a split, neither part is split for its size within this time */
#define HEAL_MS 2000   /* a member that lacks the child gets this long to find the split in its log */
#define REFUSED_MAX 16 /* refused splits that are remembered */

static const char *const reasons[] = {
	[SPLIT_UNKNOWN] = "",
	[SPLIT_ASKED] = "",
	[SPLIT_SIZE] = "; it had grown too large",
	[SPLIT_CAP] = "; it used nearly all the throughput of a partition",
	[SPLIT_HEAT] = "; it was too hot for one node",
	[SPLIT_WARM] = "; the warm throughput needs more partitions",
};

void splits_clear(struct autoadmin *a)
{
	while (a->split_rows->pending != NULL)
		split_rows_unlink(&a->split_rows->pending);
	while (a->splits->refused != NULL)
		split_rows_unlink(&a->splits->refused);
}

/*
 * The split of an index changes its table's definition, too, so it must not share a write with a change of that table.
 */
static struct bytes change_subject(struct autoadmin *a, struct bytes name)
{
	const struct autoadmin_table *t = state_table(a, name), *owner = t != NULL ? state_owner(a, t, NULL) : NULL;

	return bytes_copy(owner != NULL ? owner->t.name : name);
}

static size_t partition_index(const struct autoadmin_table *t, uint64_t group)
{
	size_t i = 0;

	while (i < t->nparts && t->part[i].group != group)
		i++;
	return i;
}

static const struct autoadmin_split *split_of(const struct autoadmin *a, uint64_t group)
{
	const struct autoadmin_split *s = a->split_rows->pending;

	while (s != NULL && s->group != group)
		s = s->next;
	return s;
}

/* --- 1. a split begins -------------------------------------------------------------------------------------------- */

struct beginning {
	uint64_t conn, rid;        /* 0: autoadmin has begun the split itself */
	struct bytes about;        /* owned */
	struct autoadmin_split *s; /* in split_rows.queued.  Group 0: the partition with s->key, or the largest */
};

static struct autoadmin_split **find_queued(struct autoadmin *a, const struct autoadmin_split *s)
{
	struct autoadmin_split **at = &a->split_rows->queued;

	while (*at != s)
		at = &(*at)->next;
	return at;
}

static void free_beginning(struct autoadmin *a, struct beginning *b)
{
	if (b->s != NULL)
		split_rows_unlink(find_queued(a, b->s));
	free((void *)b->about.p);
	free(b);
}

/* Returns false, for build functions. */
static bool refuse_split(struct autoadmin *a, struct beginning *b, enum result r, const char *text)
{
	reply_result(a, b->conn, b->rid, r, text);
	free_beginning(a, b);
	return false;
}

static uint64_t bytes_of(struct autoadmin *a, const struct autoadmin_partition *p)
{
	const struct replica_report *s = replicas_freshest(a, p->group);

	return s != NULL ? s->bytes : 0;
}

/* The largest one that is not being split. */
static size_t largest_partition(struct autoadmin *a, const struct autoadmin_table *t)
{
	size_t best = t->nparts;

	for (size_t i = 0; i < t->nparts; i++)
		if (split_of(a, t->part[i].group) == NULL &&
		    (best == t->nparts || bytes_of(a, &t->part[i]) > bytes_of(a, &t->part[best])))
			best = i;
	return best;
}

static size_t partition_with_key(const struct autoadmin_table *t, struct bytes key)
{
	size_t i = t->nparts - 1;

	while (i > 0 && bytes_cmp(key, t->part[i].low) < 0)
		i--;
	return i;
}

static size_t count_pending(const struct autoadmin *a, const struct autoadmin_table *t)
{
	size_t n = 0;

	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next)
		n += s->table == t->t.id;
	return n;
}

static bool has_room(struct autoadmin *a, const struct autoadmin_partition *p)
{
	const struct replica_report *s = replicas_newest(a, p->group);

	for (uint32_t i = 0; s != NULL && i < s->nmembers; i++) {
		const struct autoadmin_node *n = nodes_find(a, s->member[i]);

		if (n != NULL && n->nreports + SPLIT_TURNS_OF_NODE > NODE_GROUPS_MAX)
			return false;
	}
	return true;
}

static void answer_child(struct autoadmin *a, uint64_t conn, uint64_t rid, uint64_t child, const char *text, bool more)
{
	struct item_build *b = &a->build;

	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "Group", child);
	item_build_close(b);
	reply_admin(a, conn, rid, RESULT_OK, text, item_build_view(b), more);
}

/* The new group of an earlier request with this token, whose answer was lost; 0: there was none. */
static uint64_t child_of_token(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t token)
{
	struct item_iter it = lineage_begin(t->t.definition);
	struct lineage l;

	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL && token != 0; s = s->next)
		if (s->token == token)
			return s->child;
	while (token != 0 && lineage_next(&it, &l))
		if (l.token == token)
			return l.group;
	return 0;
}

static bool build_begin(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct beginning *b = arg;
	struct autoadmin_split *s = b->s;
	struct autoadmin_table *t = state_table(a, s->name);
	size_t at;

	if (t == NULL)
		return refuse_split(a, b, RESULT_NO_TABLE, "there is no such table");
	if (child_of_token(a, t, s->token) != 0) {
		answer_child(a, b->conn, b->rid, child_of_token(a, t, s->token), NULL, true);
		free_beginning(a, b);
		return false;
	}
	if (!t->serving || t->t.restoring)
		return refuse_split(a, b, RESULT_IN_USE, "it is being created");
	if (t->t.status == TABLE_DELETING)
		return refuse_split(a, b, RESULT_IN_USE, "it is being deleted");
	if (t->nparts + count_pending(a, t) >= PARTITIONS_PER_TABLE_MAX)
		return refuse_split(a, b, RESULT_LIMIT, "it has as many partitions as a table can have");
	at = s->group != 0  ? partition_index(t, s->group)
	     : s->key.n > 0 ? partition_with_key(t, s->key)
	                    : largest_partition(a, t);
	if (at == t->nparts || split_of(a, t->part[at].group) != NULL)
		return refuse_split(a, b, RESULT_NOT_READY, "the partition is being split already");
	if (!split_turns_may_begin(a, t, t->part[at].group))
		return refuse_split(a, b, RESULT_NOT_READY, "other partitions are being split");
	if (s->key.n > 0 && bytes_eq(s->key, t->part[at].low))
		return refuse_split(a, b, RESULT_IN_USE, "a partition begins at that key already");
	if (!has_room(a, &t->part[at]))
		return refuse_split(a, b, RESULT_LIMIT, "a node has no room for more replicas");
	s->table = t->t.id;
	s->group = t->part[at].group;
	s->child = ++a->changes->next.group;
	split_rows_put(a, w, s);
	return true;
}

static void on_begun(struct autoadmin *a, void *arg, enum result r)
{
	struct beginning *b = arg;
	struct autoadmin_split *s = b->s;

	if (r != RESULT_OK) {
		refuse_split(a, b, r, "the change could not be written to the catalogue; try again");
		return;
	}
	log_info("table %.*s: partition %llu is to be split; the new one is %llu", BYTES_ARG(s->name),
	         (unsigned long long)s->group, (unsigned long long)s->child);
	fault_hit("autoadmin.split.noted");
	*find_queued(a, s) = s->next;
	split_rows_append(&a->split_rows->pending, s);
	b->s = NULL;
	if (b->conn != 0)
		answer_child(a, b->conn, b->rid, s->child, NULL, true);
	free_beginning(a, b);
	splits_tick(a);
}

/* like: group, key, token and reason of the split. */
static void begin_split(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes name,
                        const struct autoadmin_split *like)
{
	struct beginning *b = mem_new(sizeof *b);

	*b = (struct beginning){
		.conn = conn,
		.rid = rid,
		.about = change_subject(a, name),
		.s = mem_new(sizeof *b->s),
	};
	*b->s = (struct autoadmin_split){ .name = bytes_copy(name),
		                          .group = like->group,
		                          .token = like->token,
		                          .reason = like->reason,
		                          .key = bytes_copy_or_none(like->key) };
	split_rows_append(&a->split_rows->queued, b->s);
	if (!changes_queue(a, &(struct change){ .about = b->about, .build = build_begin, .done = on_begun, .arg = b }))
		refuse_split(a, b, RESULT_OVERLOADED, "too many changes are queued; try again");
}

/* --- 2. the leader splits ----------------------------------------------------------------------------------------- */

/* The catalogue may be read again before the answer comes, so the request names its split by the child. */
struct asking {
	struct autoadmin *a;
	struct autoadmin_node *leader;
	uint64_t child;
	uint64_t indexes; /* the IndexVersion that the leader has reported */
};

static void set_result(struct autoadmin_split *s, enum result r, struct bytes text)
{
	s->result = r;
	free(s->text);
	s->text = text.n > 0 ? mem_copy(text.p, text.n) : mem_str(result_info(r)->name);
}

/* Is `partition` the child of s, with the upper part of the parent's key range? */
static bool is_upper_part(struct autoadmin *a, const struct autoadmin_split *s, struct bytes partition)
{
	const struct autoadmin_table *t = state_table(a, s->name);
	size_t at = t != NULL ? partition_index(t, s->group) : 0;
	struct autoadmin_partition child;
	struct msg_partition m;

	return t != NULL && at < t->nparts && msg_get_partition(partition, &m, MSG_VERSION) &&
	       partition_from_message(&m, &child) && child.group == s->child &&
	       bytes_cmp(child.low, t->part[at].low) > 0 && bytes_eq(child.high, t->part[at].high) &&
	       (child.high.n == 0 || bytes_cmp(child.low, child.high) < 0);
}

/* A node that does not know the request answers with MSG_done. */
static bool get_answer(unsigned type, struct bytes body, struct msg_group_parted *m)
{
	struct msg_done done;

	if (type == MSG_group_parted)
		return msg_get_group_parted(body, m, MSG_VERSION) && m->result < RESULT_COUNT;
	if (type != MSG_done || !msg_get_done(body, &done, MSG_VERSION) || done.result == RESULT_OK ||
	    done.result >= RESULT_COUNT)
		return false;
	*m = (struct msg_group_parted){ .result = done.result, .text = done.text };
	return true;
}

static void on_leader_answer(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct asking *q = arg;
	struct autoadmin *a = q->a;
	struct autoadmin_split *s = *split_rows_find(&a->split_rows->pending, q->child);
	uint64_t indexes = q->indexes;
	struct msg_group_parted m;

	q->leader->commands -= q->leader->commands > 0;
	free(q);
	if (s == NULL)
		return;
	s->asked = false;
	s->ask_at = a->now + ASK_MS;
	if (outcome != CORE_ANSWERED || !get_answer(type, body, &m)) {
		set_result(s, RESULT_UNAVAILABLE, BYTES_LIT("its leader does not respond"));
		return;
	}
	if (m.result == RESULT_FENCED)
		lease_doubt(a);
	set_result(s, m.result, m.text);
	/* DAMAGED: the search for the middle has met lost rows, so the group is not split either. */
	if ((m.result == RESULT_NOT_READY || m.result == RESULT_DAMAGED) && indexes > s->indexes)
		s->indexes = indexes;
	if (m.result == RESULT_OK && !is_upper_part(a, s, m.partition)) {
		log_err("group %llu: its leader reports a split, but the key range of the new group %llu is wrong",
		        (unsigned long long)s->group, (unsigned long long)s->child);
		set_result(s, RESULT_INTERNAL, BYTES_LIT("its leader's response is invalid"));
	} else if (m.result == RESULT_OK && s->partition.n == 0) {
		fault_hit("autoadmin.split.done");
		s->partition = bytes_copy(m.partition);
		s->time = m.time;
		s->slot = m.slot;
	}
	splits_tick(a);
}

static void ask_leader(struct autoadmin *a, struct autoadmin_split *s)
{
	struct autoadmin_node *leader = replicas_leader(a, s->group);
	const struct msg_group_split m = { a->lease->epoch, s->group, s->child, s->key };
	struct asking *q;

	s->ask_at = a->now + ASK_MS;
	if (leader == NULL) {
		set_result(s, RESULT_NOT_READY, BYTES_LIT("it has no leader"));
		return;
	}
	if (!replicas_exist(a, s->child) && non_members_are_needed(a, s->group)) {
		set_result(s, RESULT_NOT_READY, BYTES_LIT("a new member is still copying its data"));
		return;
	}
	q = mem_new(sizeof *q);
	*q = (struct asking){ a, leader, s->child, replicas_on(leader, s->group)->indexes };
	if (!PEER_CALL(leader->peer, group_split, &m, COMMAND_MS, on_leader_answer, q)) {
		free(q);
		return;
	}
	leader->commands++;
	s->asked = true;
}

/* --- 3. both partitions are in the catalogue ---------------------------------------------------------------------- */

struct saving {
	uint64_t child;
	struct bytes about;               /* owned */
	size_t at;                        /* the index of the parent in its table */
	struct autoadmin_partition upper; /* the child; its keys are views of the leader's answer */
	struct table new, owner;          /* definitions; owner: of the table whose index this is */
};

static void free_saving(struct saving *v)
{
	table_fini(&v->new);
	table_fini(&v->owner);
	free((void *)v->about.p);
	free(v);
}

/*
 * The definition of t with a new version.
 *   l  a split to add; NULL: an index of t has other partitions now, so the groups of t must be told
 */
static void redefine_table(struct autoadmin *a, const struct autoadmin_table *t, const struct lineage *l,
                           struct table *out)
{
	struct item_iter it = item_iter(t->t.definition);
	struct item_build *b = &a->build;
	struct bytes name;
	struct value v;
	bool ok;

	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &name, &v)) {
		if (l != NULL && bytes_is(name, "Splits"))
			continue;
		item_build_name(b, name);
		if (bytes_is(name, "Version") || (l == NULL && bytes_is(name, "IndexVersion")))
			item_build_u64(b, a->changes->next.version);
		else
			item_build_raw(b, v.raw);
	}
	if (l != NULL)
		lineage_put(b, t->t.definition, l);
	ok = item_build_close(b) && item_build_ok(b) && table_init(out, item_build_view(b));
	assert(ok);
}

static bool build_save(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct saving *v = arg;
	struct autoadmin_split *s = *split_rows_find(&a->split_rows->pending, v->child);
	struct autoadmin_table *t = s != NULL ? state_table(a, s->name) : NULL, *owner;
	struct autoadmin_table after;
	struct autoadmin_partition child;
	struct msg_partition m;

	if (t == NULL || t->t.id != s->table || !is_upper_part(a, s, s->partition)) {
		if (s != NULL)
			s->saving = false;
		free_saving(v);
		return false;
	}
	msg_get_partition(s->partition, &m, MSG_VERSION);
	partition_from_message(&m, &child);
	child.parent = s->group;
	child.split_at = child.handed_at = a->now;
	for (size_t i = 0; i < PX_MEMBERS_MAX; i++)
		child.create_at[i] = a->now + HEAL_MS;
	v->at = partition_index(t, s->group);
	v->upper = child;
	a->changes->next.version++;
	redefine_table(a, t, &(struct lineage){ s->child, s->group, s->time, s->slot, s->token }, &v->new);
	after = *t;
	after.part = state_split_partitions(t, v->at, &child);
	after.nparts++;
	state_put_definition(a, w, &after, v->new.definition);
	free(after.part);
	owner = state_owner(a, t, NULL);
	if (owner != NULL) {
		redefine_table(a, owner, NULL, &v->owner);
		state_put_definition(a, w, owner, v->owner.definition);
	}
	split_rows_delete(a, w, s->child);
	return true;
}

static void record_split(struct autoadmin *a, const struct autoadmin_table *t, const struct autoadmin_split *s)
{
	struct buf table = { 0 };

	state_describe(a, t, &table);
	events_say(a, "split", NULL, "%.*s: partition %llu was split; the new one is %llu%s", BYTES_ARG(table),
	           (unsigned long long)s->group, (unsigned long long)s->child, reasons[s->reason]);
	buf_fini(&table);
}

static void on_saved(struct autoadmin *a, void *arg, enum result r)
{
	struct saving *v = arg;
	struct autoadmin_split **at = split_rows_find(&a->split_rows->pending, v->child), *s = *at;
	struct autoadmin_table *t = s != NULL ? state_table(a, s->name) : NULL, *owner;

	if (s != NULL)
		s->saving = false;
	if (r != RESULT_OK || t == NULL) { /* the next tick tries again */
		free_saving(v);
		return;
	}
	fault_hit("autoadmin.split.saved");
	owner = state_owner(a, t, NULL);
	state_split_table(a, t, v->at, &v->upper);
	state_redefine_table(a, t, &v->new);
	push_table(a, t, false);
	if (owner != NULL) {
		state_redefine_table(a, owner, &v->owner);
		push_table(a, owner, false);
		state_mark_due(a, owner);
	}
	moves_note_split(a, s);
	metrics_add(&a->splits->done, 1);
	log_info("table %.*s: partition %llu is split; the new partition %llu has the upper part of its key range",
	         BYTES_ARG(s->name), (unsigned long long)s->group, (unsigned long long)s->child);
	record_split(a, t, s);
	split_rows_unlink(at);
	free_saving(v);
	node_poll_soon(a); /* for reports about the new group */
}

static void queue_step(struct autoadmin *a, struct autoadmin_split *s,
                       bool (*build)(struct autoadmin *a, void *arg, struct catalogue_write *w),
                       void (*done)(struct autoadmin *a, void *arg, enum result r))
{
	struct saving *v = mem_new(sizeof *v);

	*v = (struct saving){ .child = s->child, .about = change_subject(a, s->name) };
	s->saving = true;
	if (changes_queue(a, &(struct change){ .about = v->about, .build = build, .done = done, .arg = v }))
		return;
	s->saving = false;
	free_saving(v);
}

/* --- or the leader refuses for good ------------------------------------------------------------------------------- */

static bool build_end(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct saving *v = arg;

	split_rows_delete(a, w, v->child);
	return true;
}

static void on_ended(struct autoadmin *a, void *arg, enum result r)
{
	struct saving *v = arg;
	struct autoadmin_split **at = split_rows_find(&a->split_rows->pending, v->child), *s = *at;
	struct autoadmin_table *t = s != NULL ? state_table(a, s->name) : NULL;
	size_t i = t != NULL ? partition_index(t, s->group) : 0;

	free_saving(v);
	if (s == NULL)
		return;
	s->saving = false;
	if (r != RESULT_OK)
		return;
	log_info("table %.*s: partition %llu is not split: %s", BYTES_ARG(s->name), (unsigned long long)s->group,
	         s->text);
	if (t != NULL && i < t->nparts && s->key.n == 0)
		t->part[i].stuck_bytes = bytes_of(a, &t->part[i]);
	*at = s->next;
	split_rows_append(&a->splits->refused, s);
	if (split_rows_count(a->splits->refused) > REFUSED_MAX)
		split_rows_unlink(&a->splits->refused);
}

/* Certainly not carried out, and never will be. */
static bool is_refused(const struct autoadmin_split *s)
{
	return s->result == RESULT_INVALID || s->result == RESULT_NOT_SUPPORTED || s->result == RESULT_LIMIT;
}

/* --- partitions that have become too large ------------------------------------------------------------------------ */

static bool is_too_large(struct autoadmin *a, const struct autoadmin_table *t, const struct autoadmin_partition *p)
{
	uint64_t bytes = bytes_of(a, p), now = a->now;

	if (bytes <= a->options.split_bytes || bytes <= p->stuck_bytes + p->stuck_bytes / 4)
		return false;
	for (size_t i = 0; i < t->nparts; i++) /* the sizes of both parts are known only a while after a split */
		if ((t->part[i].parent == p->group || t->part[i].group == p->group) && t->part[i].parent != 0 &&
		    now < t->part[i].split_at + REST_MS)
			return false;
	return true;
}

/* A leader does not split with a log replica or with lost rows, and the split would hold its turns for as long. */
bool splits_may(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group, enum split_reason reason)
{
	const struct replica_report *s = replicas_newest(a, group);

	return t->serving && !t->deleted && t->t.status != TABLE_DELETING && !t->t.restoring &&
	       !state_indexes_changing(t) && t->nparts < PARTITIONS_PER_TABLE_MAX &&
	       (s == NULL || (replicas_log_member(s) == s->nmembers && s->damage != MSG_DAMAGE_LOST)) &&
	       split_turns_may_queue(a, t, group, reason);
}

bool splits_is_pending(const struct autoadmin *a, uint64_t group)
{
	return split_of(a, group) != NULL;
}

void splits_begin(struct autoadmin *a, struct bytes name, uint64_t group, struct bytes key, enum split_reason reason)
{
	begin_split(a, 0, 0, name, &(struct autoadmin_split){ .group = group, .key = key, .reason = reason });
}

static void split_large_partitions(struct autoadmin *a)
{
	a->splits->sizes_at = a->now + SIZES_MS;
	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			if (is_too_large(a, t, &t->part[i]) && splits_may(a, t, t->part[i].group, SPLIT_SIZE))
				splits_begin(a, t->t.name, t->part[i].group, BYTES_NONE, SPLIT_SIZE);
}

void splits_tick(struct autoadmin *a)
{
	if (!lease_active(a))
		return;
	for (struct autoadmin_split *s = a->split_rows->pending, *next; s != NULL; s = next) {
		next = s->next;
		if (s->saving || s->asked)
			continue;
		if (s->partition.n > 0)
			queue_step(a, s, build_save, on_saved);
		else if (is_refused(s))
			queue_step(a, s, build_end, on_ended);
		else if (a->now >= s->ask_at)
			ask_leader(a, s);
	}
	if (a->options.split_bytes > 0 && a->now >= a->splits->sizes_at)
		split_large_partitions(a);
}

/* --- `ddb split` -------------------------------------------------------------------------------------------------- */

/* Answers with the progress of the split that has this child. */
static void answer_progress(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes name, uint64_t child)
{
	const struct autoadmin_split *s = *split_rows_find(&a->split_rows->pending, child);
	struct autoadmin_split **refused = split_rows_find(&a->splits->refused, child);
	const struct autoadmin_table *t = state_table(a, name);

	if (s != NULL) {
		answer_child(a, conn, rid, child, s->result != RESULT_OK ? s->text : NULL, true);
	} else if (*refused != NULL) {
		reply_result(a, conn, rid, (*refused)->result, (*refused)->text);
		split_rows_unlink(refused);
	} else if (t == NULL) {
		reply_result(a, conn, rid, RESULT_NO_TABLE, "it was deleted meanwhile");
	} else if (partition_index(t, child) < t->nparts) {
		answer_child(a, conn, rid, child, NULL, false);
	} else {
		reply_admin(a, conn, rid, RESULT_CONFLICT,
		            "it was not split; the reason is in the log of the autoadmin that was active before",
		            BYTES_NONE, false);
	}
}

void splits_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct value key = { .tag = ITEM_NONE };
	uint64_t child, token = 0;

	if (m->name.n == 0 ||
	    (item_get(m->body, BYTES_LIT("Key"), &key) && (key.tag != ITEM_B || key.body.n > KEY_BYTES_MAX)))
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	else if (catalogue_u64(m->body, "Group", &child))
		answer_progress(a, conn, rid, m->name, child);
	else if (!catalogue_u64(m->body, "Token", &token) || token == 0)
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	else
		begin_split(a, conn, rid, m->name,
		            &(struct autoadmin_split){ .token = token,
		                                       .reason = SPLIT_ASKED,
		                                       .key = key.tag == ITEM_B ? key.body : BYTES_NONE });
}
