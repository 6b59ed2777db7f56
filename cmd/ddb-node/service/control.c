/* The commands of ddb-autoadmin.  Each carries a fencing epoch; one lower than the highest seen is refused. */
#include "base/fault.h"
#include "data/table.h"
#include "service/index/index_stream.h"
#include "service/index/indexes.h"
#include "service/service_impl.h"

static void put_done(const struct group *g, enum result r, const char *text, struct buf *b)
{
	struct buf partition = { 0 };

	if (g != NULL && group_is_ready(g))
		group_partition(g, &partition);
	msg_put_done(
		b, &(struct msg_done){ (uint16_t)r, text != NULL ? bytes_str(text) : BYTES_NONE, buf_view(&partition) },
		MSG_VERSION);
	buf_fini(&partition);
}

static void answer_done(struct node *n, uint64_t conn, uint64_t rid, const struct group *g, enum result r,
                        const char *text, uint64_t end)
{
	struct buf b = { 0 };

	put_done(g, r, text, &b);
	turn_answer(n, conn, rid, MSG_done, buf_view(&b), end);
	buf_fini(&b);
}

/* True if the command is well-formed and not from a former autoadmin.  Otherwise this refuses it. */
static bool admit(struct node *n, uint64_t conn, uint64_t rid, bool parsed, const uint64_t *epoch)
{
	if (!parsed)
		answer_done(n, conn, rid, NULL, RESULT_INTERNAL, "malformed", 0);
	else if (standing_is_suspended(n))
		answer_done(n, conn, rid, NULL, RESULT_NOT_READY, "the node is suspended", 0);
	else if (replica_fenced(n, *epoch))
		answer_done(n, conn, rid, NULL, RESULT_FENCED, NULL, 0);
	else
		return true;
	return false;
}

/* The group, if we lead it; else the command is refused here. */
static struct group *group_if_leader(struct node *n, uint64_t conn, uint64_t rid, uint64_t group)
{
	struct group *g = replica_find(n, group);

	if (g != NULL && group_is_leader(g))
		return g;
	answer_done(n, conn, rid, g, g == NULL ? RESULT_NO_GROUP : RESULT_NOT_LEADER, NULL, 0);
	return NULL;
}

/* --- create and drop ---------------------------------------------------------------------------------------------- */

/*
 * The appointed leader answers only when the group serves requests.  That tells autoadmin that a quorum has the group.
 */
static void answer_created(struct node *n, uint64_t conn, uint64_t rid, struct group *g, uint64_t first_ballot)
{
	bool first = first_ballot != 0 && PX_BALLOT_REPLICA(first_ballot) == replica_self(n);
	struct buf b = { 0 };

	if (!first || (group_is_ready(g) && !group_is_leader(g))) {
		answer_done(n, conn, rid, g, RESULT_OK, NULL, group_end(g));
		return;
	}
	put_done(g, RESULT_OK, NULL, &b);
	reply_when_leased(n, g, 0, conn, rid, MSG_done, buf_view(&b));
	buf_fini(&b);
}

/* The messages group_create and group_log are alike. */
static void create(struct node *n, uint64_t conn, uint64_t rid, struct bytes body, bool log_only)
{
	struct msg_group_create m;
	struct group *g;
	const char *why;

	if (!admit(n, conn, rid, msg_get_group_create(body, &m, MSG_VERSION), &m.epoch))
		return;
	g = log_only ? create_log_replica(n, &m, &why) : create_group(n, &m, &why);
	if (g != NULL)
		answer_created(n, conn, rid, g, m.ballot);
	else
		answer_done(n, conn, rid, NULL, RESULT_INVALID, why, 0);
}

/* The messages group_drop and group_leave are alike. */
static void drop(struct node *n, uint64_t conn, uint64_t rid, struct bytes body, bool leave)
{
	struct msg_group_drop m;
	struct group *g;

	if (!admit(n, conn, rid, msg_get_group_drop(body, &m, MSG_VERSION), &m.epoch))
		return;
	if (m.incarnation != replica_self(n)) {
		answer_done(n, conn, rid, NULL, RESULT_FENCED, NULL, 0);
		return;
	}
	g = replica_find(n, m.group);
	if (g != NULL && group_chosen(g) > 0 && !standing_may_discard(n)) {
		answer_done(n, conn, rid, NULL, RESULT_NOT_READY, "the node has not heard from its peers yet", 0);
		return;
	}
	if (g != NULL && split_needs_checkpoint(n, g)) {
		answer_done(n, conn, rid, g, RESULT_NOT_READY,
		            "the group was just split, and has no checkpoint of that yet", 0);
		return;
	}
	answer_done(n, conn, rid, NULL, RESULT_OK, NULL, g == NULL ? 0 : leave ? drop_leave(n, g) : drop_group(n, g));
}

/* --- membership and leadership ------------------------------------------------------------------------------------ */

/* autoadmin repeats this until our status shows the new configuration, so the answer need not wait for the slot. */
static void configure(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_group_config m;
	struct group *g;
	enum result r;

	if (!admit(n, conn, rid, msg_get_group_config(body, &m, MSG_VERSION), &m.epoch))
		return;
	g = group_if_leader(n, conn, rid, m.group);
	if (g == NULL)
		return;
	r = group_configure(n, g, m.config, m.expect_slot);
	answer_done(n, conn, rid, g, r, r == RESULT_CONFLICT ? "the configuration has changed since" : NULL, 0);
}

static void hand_over(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_group_lead m;
	struct group *g;

	if (!admit(n, conn, rid, msg_get_group_lead(body, &m, MSG_VERSION), &m.epoch))
		return;
	g = group_if_leader(n, conn, rid, m.group);
	if (g == NULL)
		return;
	if (leadership_transfer(n, g, m.target))
		answer_done(n, conn, rid, g, RESULT_OK, NULL, 0);
	else
		answer_done(n, conn, rid, g, RESULT_NOT_READY, "the target is less fit to lead than this replica", 0);
}

/*
 * The setting is not logged.  Our status shows it, so autoadmin sends it again after a restart.  Until then items live
 * or expire by the old setting.
 */
static void set_ttl(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_group_ttl m;
	struct group *g;

	if (!admit(n, conn, rid, msg_get_group_ttl(body, &m, MSG_VERSION) && m.attribute.n <= TABLE_TTL_MAX, &m.epoch))
		return;
	g = replica_find(n, m.group);
	if (m.incarnation != replica_self(n) || g == NULL) {
		answer_done(n, conn, rid, NULL, g == NULL ? RESULT_NO_GROUP : RESULT_FENCED, NULL, 0);
		return;
	}
	ttl_set(g, m.attribute);
	awake_add(n, g);
	answer_done(n, conn, rid, g, RESULT_OK, NULL, 0);
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

/* Refuse a global index without partitions: its changes would be dropped from the outbox, not kept. */
static bool has_indexes(const struct msg_group_indexes *m)
{
	struct index_set set;
	bool good = m->version > 0 && m->definition.n <= ITEM_ENCODED_MAX && index_set_init(&set, m->definition);

	if (!good)
		return false;
	good = set.version == m->version;
	for (size_t i = 0; i < set.n; i++)
		good = good && (set.v[i].local || set.v[i].partitions.n > 0);
	index_set_fini(&set);
	return good;
}

static void set_indexes(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_group_indexes m;
	enum result r = RESULT_OK;
	struct buf b = { 0 };
	struct group *g;

	if (!admit(n, conn, rid, msg_get_group_indexes(body, &m, MSG_VERSION) && has_indexes(&m), &m.epoch))
		return;
	if (split_request_parks(n, conn, rid, MSG_group_indexes, body))
		return; /* the group is being created */
	g = group_if_leader(n, conn, rid, m.group);
	if (g == NULL)
		return;
	if (m.version > indexes_of(n, g)->version)
		r = indexes_set(n, g, m.definition);
	if (r == RESULT_OK && indexes_slot(n, g) > group_chosen(g)) {
		put_done(g, r, NULL, &b);
		/* with the lease, so that this answer does not overtake the one to the group's creation */
		reply_when_leased(n, g, indexes_slot(n, g), conn, rid, MSG_done, buf_view(&b));
		buf_fini(&b);
	} else {
		answer_done(n, conn, rid, g, r, NULL, 0);
	}
}

/* --- status ------------------------------------------------------------------------------------------------------- */

static void put_locals(const struct store_meta *m, struct buf *list)
{
	for (size_t i = 0; i < STORE_LOCALS_MAX && m->local[i].index != 0; i++) {
		const struct store_local *l = &m->local[i];

		MSG_LIST_PUT(list, local_size, (&(struct msg_local_size){ l->index, l->rows, l->bytes }), MSG_VERSION);
	}
}

static void put_state(struct node *n, struct group *g, struct buf *list)
{
	struct buf members = { 0 }, locals = { 0 }, filled = { 0 };
	struct msg_group_state m;

	group_recount(n, g);
	group_state(n, g, &m, &members);
	if (group_is_leader(g)) {
		put_locals(group_stored(g), &locals);
		backfill_done(n, g, &filled);
		m.indexes = indexes_chosen(n, g).version;
	}
	m.ttl = service_group(g)->ttl.attribute;
	m.expired_early = ttl_was_early(n, g);
	m.filled = buf_view(&filled);
	m.index_lag_us = index_stream_lag_us(n, g);
	m.locals = buf_view(&locals);
	MSG_LIST_PUT(list, group_state, &m, MSG_VERSION);
	buf_fini(&members);
	buf_fini(&locals);
	buf_fini(&filled);
}

/* A new group comes last, so the pages leave out none that exists when the last one is sent. */
static struct group *first_of_page(const struct node *n, const struct msg_node_status *m)
{
	struct group *g = replica_find(n, m->group);

	if (g == NULL || group_serial(g) != m->serial)
		g = replica_next(n, NULL);
	while (g != NULL && group_serial(g) < m->serial)
		g = replica_next(n, g);
	return g;
}

/* A status request fences as a command does.  So a former autoadmin cannot change what the new one has been told. */
static void answer_status(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct buf groups = { 0 };
	struct msg_node_status m;
	struct group *g;
	enum result r = hung_disk_is_ours(n) || standing_is_suspended(n) ? RESULT_UNAVAILABLE
	                : replica_disk_slow(n)                           ? RESULT_OVERLOADED
	                : replica_disk_full(n)                           ? RESULT_DISK_FULL
	                                                                 : RESULT_OK;

	(void)fault_hit("node.status"); /* for delays */
	if (!msg_get_node_status(body, &m, MSG_VERSION))
		m = (struct msg_node_status){ 0 };
	else if (!replica_fenced(n, m.epoch) && !m.needs_untold && m.group == 0)
		log_trim_set_needs(n, m.needs);
	g = first_of_page(n, &m);
	for (uint32_t i = 0; g != NULL && (m.limit == 0 || i < m.limit); i++, g = replica_next(n, g))
		if (group_is_ready(g))
			put_state(n, g, &groups);
	TURN_ANSWER(n, conn, rid, 0, node_state,
	            &(struct msg_node_state){ .result = (uint16_t)r,
	                                      .incarnation = replica_self(n),
	                                      .log_bytes = replica_log_bytes(n),
	                                      .groups = buf_view(&groups),
	                                      .stream_cut = replica_metrics(n)->change_log_cut.v,
	                                      .standing = (uint8_t)standing_of(n),
	                                      .witness = standing_witness(n),
	                                      .diverged = standing_diverged(n),
	                                      .next_group = g != NULL ? group_id(g) : 0,
	                                      .next_serial = g != NULL ? group_serial(g) : 0,
	                                      .damaged_files = replica_metrics(n)->damaged_files.v,
	                                      .repairing = (uint32_t)repair_count(n),
	                                      .repair_bytes = replica_metrics(n)->repair_bytes.v });
	buf_fini(&groups);
}

/* It needs no fence: the node was going to leave in any case, and a diverged one may know a higher epoch. */
static void retire(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_node_retire m;
	bool leaves = msg_get_node_retire(body, &m, MSG_VERSION) && m.incarnation == replica_self(n) &&
	              standing_retire(n);

	answer_done(n, conn, rid, NULL, leaves ? RESULT_OK : RESULT_INVALID, NULL, 0);
}

static void clock_status(struct node *n, uint64_t conn, uint64_t rid)
{
	const struct clocks *c = replica_clocks(n);
	uint8_t state = c->latest == c->state ? (uint8_t)c->state : MSG_CLOCK_UNSETTLED;

	TURN_ANSWER(n, conn, rid, 0, clock_state,
	            &(struct msg_clock_state){ state, (uint64_t)clocks_ahead_us(c), clocks_spread_us(c) });
}

static void answer_proposal(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct buf members = { 0 };
	struct msg_group_proposal m;
	const struct group *g;
	uint64_t slot;

	if (!msg_get_group_proposal(body, &m, MSG_VERSION)) {
		answer_done(n, conn, rid, NULL, RESULT_INTERNAL, "malformed", 0);
		return;
	}
	g = replica_find(n, m.group);
	slot = g != NULL ? group_proposed(g, &members) : 0;
	TURN_ANSWER(n, conn, rid, 0, group_proposed, &(struct msg_group_proposed){ m.group, slot, buf_view(&members) });
	buf_fini(&members);
}

static void renew_view(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_past_view m;
	bool ok = msg_get_past_view(body, &m, MSG_VERSION) && m.view < MSG_PAST_VIEWS;

	if (ok)
		past_rows_renew(n, &m);
	answer_done(n, conn, rid, NULL, ok ? RESULT_OK : RESULT_INTERNAL, ok ? NULL : "malformed", 0);
}

void control_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	switch (type) {
	case MSG_group_create:
	case MSG_group_log:
		create(n, conn, rid, body, type == MSG_group_log);
		break;
	case MSG_group_drop:
	case MSG_group_leave:
		drop(n, conn, rid, body, type == MSG_group_leave);
		break;
	case MSG_group_config:
		configure(n, conn, rid, body);
		break;
	case MSG_group_proposal:
		answer_proposal(n, conn, rid, body);
		break;
	case MSG_group_lead:
		hand_over(n, conn, rid, body);
		break;
	case MSG_group_split:
		split_request_run(n, conn, rid, body);
		break;
	case MSG_group_ttl:
		set_ttl(n, conn, rid, body);
		break;
	case MSG_group_indexes:
		set_indexes(n, conn, rid, body);
		break;
	case MSG_past_view:
		renew_view(n, conn, rid, body);
		break;
	case MSG_node_status:
		answer_status(n, conn, rid, body);
		break;
	case MSG_disk_ask:
		answer_done(n, conn, rid, NULL, hung_disk_has_lasted(n) ? RESULT_UNAVAILABLE : RESULT_OK, NULL, 0);
		break;
	case MSG_node_retire:
		retire(n, conn, rid, body);
		break;
	case MSG_clock_status:
		clock_status(n, conn, rid);
		break;
	default:
		answer_done(n, conn, rid, NULL, RESULT_NOT_SUPPORTED, "unknown message", 0);
	}
}
