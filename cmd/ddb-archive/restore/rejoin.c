#include "restore/rejoin.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "calls/rpc_admin.h"
#include "calls/rpc_relay.h"
#include "data/attr.h"
#include "data/table_policy.h"

#define PEER_PATIENCE_MS 10000
#define OR_PLAIN "; if all regions are lost, --plain restores its items as a plain table"

enum global_state rejoin_state(struct bytes definition)
{
	struct global g;

	return item_check(definition) && global_init(&g, definition) && global_is(&g) ? global_self(&g)->state
	                                                                              : GLOBAL_GONE;
}

/* What the other regions say of the archived replica. */
struct poll {
	bool member, removed;             /* one of them says so */
	bool gone[GLOBAL_MEMBERS_MAX];    /* by archived member: another one has given it up */
	char *silent[GLOBAL_MEMBERS_MAX]; /* by archived member: why it has not answered; owned */
};

static void count_answer(struct poll *p, const struct global *archived, const struct global *theirs)
{
	for (size_t i = 0; i < archived->n; i++) {
		const struct global_member *m = &archived->member[i], *said = global_member(theirs, m->region);

		if (said == NULL || said->joined < m->joined)
			continue;
		if (m != global_self(archived))
			p->gone[i] |= said->state == GLOBAL_GONE;
		else if (said->state <= GLOBAL_ACTIVE)
			p->member = true;
		else
			p->removed = true;
	}
}

static void ask_peer(const struct archive *a, const char *name, const struct global *g, size_t i, struct poll *p)
{
	char *region = mem_copy(g->member[i].region.p, g->member[i].region.n);
	struct rpc_relay peer = { .link = a->link, .region = region, .name = name, .patience_ms = PEER_PATIENCE_MS };
	enum result r = rpc_relay_describe(&peer);

	if (r == RESULT_OK && peer.global.id == g->id)
		count_answer(p, g, &peer.global);
	else if (r != RESULT_OK && r != RESULT_NO_TABLE)
		p->silent[i] = mem_str(peer.why);
	rpc_relay_fini(&peer);
	free(region);
}

/* Joining anew would undo a removal, and any peer may be the only one that knows of it.  So all must answer. */
static int check_membership(const struct archive *a, const char *name, const struct global *g)
{
	struct poll p = { .member = false };
	const char *silent = NULL;
	int code = DDB_EXIT_NEGATIVE;

	for (size_t i = 0; i < g->n; i++)
		if (global_is_peer(g, &g->member[i]) && !p.gone[i])
			ask_peer(a, name, g, i, &p);
	for (size_t i = 0; i < g->n; i++)
		if (p.silent[i] != NULL && !p.gone[i])
			silent = p.silent[i];
	if (silent != NULL && !p.removed)
		log_err("table %s is not recovered: it is global, and all its other regions must confirm that this "
		        "region is still a member (%s). Recover it again when that region responds or has been "
		        "removed" OR_PLAIN,
		        name, silent);
	else if (p.removed || !p.member)
		log_err("table %s is not recovered: the other regions have removed this replica, or have lost the "
		        "table; run `ddb replica %s add %s` in a region that has it, or restore the archived items as "
		        "a plain table with --plain",
		        name, name, a->cluster.region);
	else
		code = 0;
	for (size_t i = 0; i < g->n; i++)
		free(p.silent[i]);
	return code;
}

/* Is this cluster the table's region, and do the other regions still count it as a member? */
static int check_region(const struct archive *a, const char *name, struct bytes definition)
{
	struct global g;
	int code = 0;

	global_init(&g, definition);
	if (!bytes_is(g.region, a->cluster.region)) {
		log_err("table %s is not recovered: it is the replica of a global table in region %.*s, and this "
		        "cluster is region %s" OR_PLAIN,
		        name, BYTES_ARG(g.region), a->cluster.region);
		return DDB_EXIT_NEGATIVE;
	}
	for (const struct global_member *m = g.member; m < g.member + g.n; m++) {
		char *region = mem_copy(m->region.p, m->region.n);

		if (global_is_peer(&g, m) && cluster_peer(&a->cluster, region) == NULL) {
			log_err("table %s is not recovered: it is global, and this cluster does not know its region "
			        "%s; run `ddb region add %s URL`, and then recover it again" OR_PLAIN,
			        name, region, region);
			code = DDB_EXIT_NEGATIVE;
		}
		free(region);
	}
	return code != 0 ? code : check_membership(a, name, &g);
}

/* The archived definition, as if a peer offered it to this region as a new member. */
static void build_offer(struct item_build *b, struct bytes definition)
{
	uint64_t now_us = clock_wall_us(), joined;
	struct global g;
	struct bytes name;
	struct value v;

	global_init(&g, definition);
	joined = global_self(&g)->joined;
	global_enter(&g, &(struct global_member){ .region = g.region,
	                                          .joined = now_us > joined ? now_us : joined + 1,
	                                          .state = GLOBAL_CREATING });
	item_build_item(b);
	for (struct item_iter it = item_iter(definition); item_next_pair(&it, &name, &v);)
		if (!bytes_is(name, "Global"))
			item_build_name(b, name), item_build_raw(b, v.raw);
	global_put(b, &g);
	item_build_close(b);
}

static void build_regional(struct item_build *b, struct bytes definition)
{
	static const char *const regional[] = { "Tags",
		                                TABLE_POLICY_ATTRIBUTE,
		                                "Recovery",
		                                "DeletionProtectionEnabled",
		                                "DisassociationProtectionEnabled",
		                                TABLE_INSIGHTS };

	item_build_item(b);
	for (size_t i = 0; i < ARRAY_LEN(regional); i++)
		attr_copy(b, definition, regional[i]);
	item_build_close(b);
}

/* A new table is in use until its partitions are up. */
static int ask_admin(struct archive *a, const char *name, struct admin_request request, const char *failure)
{
	struct wait w = wait_begin(RPC_ADMIN_PATIENCE_MS, WAIT_CLUSTER);
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r;

	do
		r = rpc_admin_ask(a->link, &a->cluster, request, &answer, &m);
	while (r == RESULT_IN_USE && wait_more(&w));
	if (r == RESULT_NO_TABLE)
		log_err("table %s: the other regions have removed this replica; in one of them, run "
		        "`ddb replica %s add %s`",
		        name, name, a->cluster.region);
	else if (r != RESULT_OK)
		log_err("table %s %s: %.*s", name, failure,
		        BYTES_ARG(m.text.n > 0 ? m.text : bytes_str(result_info(r)->name)));
	buf_fini(&answer);
	return r == RESULT_OK ? 0 : DDB_EXIT_NEGATIVE;
}

int rejoin_table(struct archive *a, const char *name, const struct table *t, bool dry_run)
{
	struct msg_global_edit edit = { .action = MSG_GLOBAL_MERGE };
	struct item_build b;
	int code = check_region(a, name, t->definition);

	if (code != 0 || dry_run)
		return code;
	item_build_init(&b);
	build_offer(&b, t->definition);
	edit.body = item_build_view(&b);
	code = ask_admin(a, name, admin_global(t->name, &edit), "cannot be created");
	item_build_reset(&b);
	build_regional(&b, t->definition);
	if (code == 0)
		code = ask_admin(a, name, admin_update(t->name, item_build_view(&b)),
		                 "is missing its tags, resource policy, recovery and protection");
	if (code == 0)
		log_warn("table %s is global, so it was created empty, and is being filled from the other regions; "
		         "see `ddb replica %s`",
		         name, name);
	item_build_fini(&b);
	return code;
}
