/*
 * Peers are only asked, and this region's autoadmin makes the one change, at the end.  So a refusal leaves nothing
 * behind.  A peer that fails is a ValidationException, because SDKs and Terraform retry the other types for minutes.
 */
#include "op/table/op_replica.h"

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_words.h"
#include "data/global.h"
#include "auth/gate_peer.h"
#include "op/table/op_replica_ask.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"

static const struct op_replica_spec *action_of(struct api_req *q)
{
	return &op_table_spec_of(q)->replicas.v[0];
}

static struct bytes table_of(const struct api_req *q)
{
	return q->m[API_TABLE_NAME].s;
}

/* The members as they were when the request began. */
static struct global members_of(struct api_req *q)
{
	struct global g;

	global_init(&g, buf_view(&op_table_spec_of(q)->old));
	return g;
}

/* An autoadmin of an earlier version does not know the verb, and answers NOT_SUPPORTED, too. */
static bool accepted_here(struct api_req *q, const struct op_replica_told *told)
{
	if (told->result == RESULT_NOT_SUPPORTED || told->result == RESULT_UNKNOWN_VERB)
		api_refuse(
			q, RESULT_INVALID,
			"Global tables need format level %u, and this cluster still writes the formats of an earlier "
			"version. Run `ddb upgrade finish` in region %s; see ddb-upgrade(1)",
			FORMAT_LEVEL_GLOBAL_TABLES, q->r->region);
	else if (told->result != RESULT_OK)
		api_fail(q, told->result, told->text);
	return told->result == RESULT_OK;
}

/* --- the change --------------------------------------------------------------------------------------------------- */

static void answer_global_table(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!op_table_definition_ok(q, result, m))
		return;
	w = api_begin(q);
	json_write_name(w, "TableDescription");
	op_table_write(w, m->body, (struct op_table_view){ .scope = api_arn_own(q), .status = "UPDATING" });
	api_end(q);
}

static void on_replica_changed(struct api_req *q, const struct op_replica_told *told)
{
	if (told->result == RESULT_OK || told->result == RESULT_UNKNOWN)
		op_replica_access_audit(q, BYTES_NONE, told->result == RESULT_OK);
	if (told->result != RESULT_OK)
		api_fail(q, told->result, told->text);
	else
		api_admin(q, admin_describe(table_of(q)), answer_global_table);
}

static void change_replica(struct api_req *q)
{
	static const uint8_t actions[] = { [OP_REPLICA_CREATE] = MSG_GLOBAL_ADD,
		                           [OP_REPLICA_UPDATE] = MSG_GLOBAL_UPDATE,
		                           [OP_REPLICA_DELETE] = MSG_GLOBAL_DELETE,
		                           [OP_REPLICA_DISASSOCIATE] = MSG_GLOBAL_DETACH };
	const struct op_replica_spec *x = action_of(q);
	struct msg_global_edit edit = { .action = actions[x->action], .region = x->region };

	if (bytes_is(x->region, q->region))
		edit.region = bytes_str(q->r->region);
	op_replica_spec_overrides(x, &q->item);
	edit.body = item_build_view(&q->item);
	op_replica_ask_here(q, &edit, on_replica_changed);
}

/* --- why a peer has failed ---------------------------------------------------------------------------------------- */

static const char *verdict_of(const struct op_replica_told *told)
{
	switch (told->result) {
	case RESULT_NOT_SUPPORTED:
		return "cannot have global tables before it is upgraded, and `ddb upgrade finish` has been run there";
	case RESULT_ACCESS_DENIED:
	case RESULT_NOT_PEER:
		return "refuses access";
	case RESULT_INVALID:
	case RESULT_LIMIT:
		return told->reached ? "refuses the table" : "is not at the URL that `ddb region list` shows";
	default:
		return "is unreachable";
	}
}

/* Begin an error in q->failed: "Cannot create a replica of table T in region R: region P is unreachable (why)". */
static void explain(struct api_req *q, struct bytes peer, const struct op_replica_told *told)
{
	const struct op_replica_spec *x = action_of(q);

	buf_fmt(&q->failed, "Cannot %s replica of table %.*s in region %.*s: region %.*s %s",
	        x->action == OP_REPLICA_CREATE ? "create a" : "delete the", BYTES_ARG(table_of(q)),
	        BYTES_ARG(x->region), BYTES_ARG(peer), verdict_of(told));
	if (told->text.n > 0)
		buf_fmt(&q->failed, " (%.*s)", api_words_shown(told->text, 1024), (const char *)told->text.p);
}

static void refuse_for_member(struct api_req *q, struct bytes member, const struct op_replica_told *told)
{
	explain(q, member, told);
	if (told->result == RESULT_NO_TABLE ||
	    (!told->reached && told->result != RESULT_ACCESS_DENIED && told->result != RESULT_NOT_PEER &&
	     told->result != RESULT_NOT_SUPPORTED && told->result != RESULT_INVALID))
		buf_fmt(&q->failed, ". If that region is lost for good, run `ddb replica %.*s remove %.*s --lost`",
		        BYTES_ARG(table_of(q)), BYTES_ARG(member));
	api_fail(q, RESULT_INVALID, buf_view(&q->failed));
}

/* --- Create ------------------------------------------------------------------------------------------------------- */

static void ask_next_member(struct api_req *q);

static void on_member_asked(struct api_req *q, const struct op_replica_told *told)
{
	struct op_table_spec *s = op_table_spec_of(q);
	struct bytes member = members_of(q).member[s->members_asked++].region;

	if (told->result == RESULT_OK)
		ask_next_member(q);
	else
		refuse_for_member(q, member, told);
}

/* A new replica is filled from all members, so one that is away would leave it CREATING. */
static void ask_next_member(struct api_req *q)
{
	struct msg_global_edit edit = { .action = MSG_GLOBAL_DESCRIBE, .region = action_of(q)->region };
	struct op_table_spec *s = op_table_spec_of(q);
	struct global g = members_of(q);

	for (; global_is(&g) && s->members_asked < g.n; s->members_asked++) {
		const struct global_member *m = &g.member[s->members_asked];

		if (global_is_peer(&g, m) && m->state == GLOBAL_ACTIVE) {
			op_replica_ask_peer(q, m->region, &edit, on_member_asked);
			return;
		}
	}
	change_replica(q);
}

static void on_candidate_asked(struct api_req *q, const struct op_replica_told *told)
{
	if (told->result == RESULT_OK) {
		ask_next_member(q);
	} else if (told->result == RESULT_TABLE_EXISTS) {
		api_refuse(q, RESULT_INVALID,
		           "Failed to create a the new replica of table with name: ‘%.*s’ because one or more replicas "
		           "already existed as tables.",
		           BYTES_ARG(table_of(q)));
	} else {
		explain(q, action_of(q)->region, told);
		api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	}
}

/* A cluster whose level is too low can have no peers, and must be told of the level first. */
static void refuse_unknown_region(struct api_req *q, const struct op_replica_told *level)
{
	const struct cluster *c = q->r->peers;
	struct bytes region = action_of(q)->region;

	if (!accepted_here(q, level))
		return;
	buf_fmt(&q->failed,
	        "Region %.*s is not supported. The latest version of global tables are only supported in the following "
	        "regions: [%s",
	        api_words_shown(region, GLOBAL_REGION_MAX), (const char *)region.p, q->r->region);
	for (size_t i = 0; i < c->peers_n; i++)
		buf_fmt(&q->failed, ", %s", c->peers[i].region);
	buf_str(&q->failed, "]. `ddb region add REGION URL` adds a region, and `ddb up --regions A,B` runs several on "
	                    "one machine; see ddb-regions(7)");
	api_fail(q, RESULT_INVALID, buf_view(&q->failed));
}

/* The peer of this region that has a replica of the table; NULL if there is none. */
static const struct global_member *find_replica(const struct global *g, struct bytes region)
{
	const struct global_member *m = global_member(g, region);

	return global_is(g) && m != NULL && global_is_peer(g, m) ? m : NULL;
}

static void create_replica(struct api_req *q)
{
	struct msg_global_edit edit = { .action = MSG_GLOBAL_CHECK,
		                        .region = action_of(q)->region,
		                        .body = buf_view(&op_table_spec_of(q)->old) };
	struct global g = members_of(q);

	if (q->m[API_MULTI_REGION].given && global_is(&g))
		api_refuse(q, RESULT_INVALID,
		           "MultiRegionConsistency parameter is unsupported on existing global table");
	else if (!gate_peer_is_known(q->r, edit.region))
		op_replica_ask_here(q, &(struct msg_global_edit){ .action = MSG_GLOBAL_CHECK }, refuse_unknown_region);
	else if (find_replica(&g, edit.region) != NULL)
		change_replica(q); /* autoadmin refuses it */
	else
		op_replica_ask_peer(q, edit.region, &edit, on_candidate_asked);
}

/* --- Delete ------------------------------------------------------------------------------------------------------- */

static void on_protection_asked(struct api_req *q, const struct op_replica_told *told)
{
	struct bytes region = action_of(q)->region;

	if (told->result != RESULT_OK && told->result != RESULT_NO_TABLE)
		refuse_for_member(q, region, told);
	else if (told->definition.n > 0 && op_table_settings_protected(told->definition))
		api_refuse(
			q, RESULT_INVALID,
			"Cannot delete table %.*s in region %.*s because it has deletion protection enabled. Disable "
			"deletion protection first.",
			BYTES_ARG(table_of(q)), BYTES_ARG(region));
	else
		change_replica(q);
}

/* Deletion protection is a setting of each region. */
static void delete_replica(struct api_req *q)
{
	struct bytes region = action_of(q)->region;
	struct global g = members_of(q);

	if (find_replica(&g, region) == NULL)
		change_replica(q); /* autoadmin refuses it */
	else
		op_replica_ask_peer(q, region, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE },
		                    on_protection_asked);
}

/* --- all actions -------------------------------------------------------------------------------------------------- */

static void on_replicas_described(struct api_req *q, const struct op_replica_told *told)
{
	enum op_replica_action action = action_of(q)->action;

	if (!accepted_here(q, told))
		return;
	if (told->definition.n == 0) {
		api_fail(q, RESULT_NO_TABLE, BYTES_NONE);
		return;
	}
	buf_bytes(&op_table_spec_of(q)->old, told->definition);
	if (action == OP_REPLICA_CREATE)
		create_replica(q);
	else if (action == OP_REPLICA_DELETE)
		delete_replica(q);
	else
		change_replica(q);
}

static void describe(struct api_req *q)
{
	op_replica_ask_here(q, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE }, on_replicas_described);
}

void op_replica_update(struct api_req *q)
{
	op_replica_spec_check(q, &op_table_spec_of(q)->replicas, &q->failed);
	if (q->failed.n > 0)
		api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	else if (q->ns.n > 0)
		api_refuse(q, RESULT_INVALID,
		           "This server gives each access key and region tables of their own, so a table cannot have "
		           "replicas. For global tables use `ddb up --any-key --regions A,B`");
	else
		op_replica_access_check(q, describe);
}
