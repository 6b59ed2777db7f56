#include "op/table/op_replica_access.h"

#include "auth/caller/principals.h"
#include "api/api_answer.h"
#include "api/api_audit.h"
#include "api/api_words.h"
#include "data/global.h"
#include "auth/gate_peer.h"
#include "op/table/op_replica_ask.h"
#include "op/table/op_table.h"

#define ACTIONS_MAX 9

struct replica_change {
	const char *detail;                     /* for the audit log */
	enum iam_action needs[ACTIONS_MAX + 1]; /* in the other region; ends with IAM_NO_ACTION */
	enum iam_action unless_denied;          /* there too, but it needs no Allow; or IAM_NO_ACTION */
};

static const struct replica_change of_ttl = { "changed time to live", .needs = { IAM_UPDATE_TIME_TO_LIVE } };
static const struct replica_change of_scaling = { "changed auto scaling",
	                                          { IAM_UPDATE_TABLE_REPLICA_AUTO_SCALING },
	                                          IAM_UPDATE_TABLE };
static const struct replica_change of_replica[] = {
	[OP_REPLICA_CREATE] = { "created a replica", .needs = { IAM_CREATE_TABLE_REPLICA, IAM_CREATE_TABLE, IAM_SCAN,
	                                                        IAM_QUERY, IAM_GET_ITEM, IAM_PUT_ITEM, IAM_UPDATE_ITEM,
	                                                        IAM_DELETE_ITEM, IAM_BATCH_WRITE_ITEM } },
	[OP_REPLICA_UPDATE] = { "updated a replica", .needs = { IAM_UPDATE_TABLE } },
	[OP_REPLICA_DELETE] = { "deleted a replica", .needs = { IAM_DELETE_TABLE_REPLICA, IAM_DELETE_TABLE } },
	[OP_REPLICA_DISASSOCIATE] = { "disassociated a replica", .needs = { IAM_NO_ACTION } },
};

static const struct replica_change *change_of(struct api_req *q)
{
	if (op_table_spec_of(q)->access.scales != NULL)
		return &of_scaling;
	return q->m[API_REPLICA_UPDATES].given ? &of_replica[op_table_spec_of(q)->replicas.v[0].action] : &of_ttl;
}

/* Empty if the request touches no more than n regions. */
static struct bytes touched_region(struct api_req *q, struct bytes definition, size_t n)
{
	const struct op_replica_access *a = &op_table_spec_of(q)->access;
	struct global g;

	if (q->m[API_REPLICA_UPDATES].given)
		return n == 0 ? op_table_spec_of(q)->replicas.v[0].region : BYTES_NONE;
	if (definition.n == 0 || !global_init(&g, definition) || !global_is(&g))
		return BYTES_NONE;
	for (size_t i = 0; i < g.n; i++)
		if (global_is_peer(&g, &g.member[i]) && (a->scales == NULL || a->scales(q, g.member[i].region)) &&
		    n-- == 0)
			return g.member[i].region;
	return BYTES_NONE;
}

static struct bytes current_region(struct api_req *q)
{
	return touched_region(q, gate_judged_definition(q), op_table_spec_of(q)->access.judged);
}

/* --- judging ------------------------------------------------------------------------------------------------------ */

static void check_next_region(struct api_req *q);

static void judge_action(struct api_req *q, enum iam_action action, bool only_deny, const struct gate_replica *there)
{
	enum iam_outcome outcome = gate_judge_replica(q, action, only_deny, there);
	struct audit_line line = { .action = bytes_str(iam_action_name(action)) };
	struct buf reason = { 0 };

	if (outcome == IAM_ALLOWED)
		return;
	iam_reason(&reason, action, outcome);
	line.outcome = bytes_str(gate_refusal(q).n > 0 ? API_AUDIT_DENIED : API_AUDIT_WOULD_REFUSE);
	line.detail = buf_view(&reason);
	op_replica_ask_to_audit(q, there->region, &line);
	buf_fini(&reason);
}

/* A ValidationException, as for every peer that fails (op_replica.c). */
static void refuse_unjudged(struct api_req *q, struct bytes why)
{
	struct bytes region = current_region(q);

	if (why.n == 0)
		why = BYTES_LIT("it is unreachable");
	api_refuse(q, RESULT_INVALID,
	           "Cannot check the policies of region %.*s, which this request touches (%.*s). Try again later, or "
	           "with a root key",
	           BYTES_ARG(region), api_words_shown(why, 1024), (const char *)why.p);
}

/* answer: to gate_peer_question; empty if the peer has not been asked, or knows no such question. */
static void judge_region(struct api_req *q, struct bytes answer)
{
	struct op_replica_access *a = &op_table_spec_of(q)->access;
	struct gate_replica there = { .region = current_region(q) };
	bool readable = gate_peer_read(q->r, answer, &there);

	if (a->definition.n > 0 && (there.table = route_table_new(buf_view(&a->definition))) == NULL)
		readable = false;
	for (const enum iam_action *need = change_of(q)->needs; readable && *need != IAM_NO_ACTION; need++)
		if (gate_refusal(q).n == 0)
			judge_action(q, *need, false, &there);
	if (readable && change_of(q)->unless_denied != IAM_NO_ACTION && gate_refusal(q).n == 0)
		judge_action(q, change_of(q)->unless_denied, true, &there);
	route_release(there.table);
	principals_release(there.principal);
	if (!readable) {
		refuse_unjudged(q, BYTES_LIT("this version of ddb cannot read them"));
	} else if (gate_refusal(q).n > 0) {
		api_fail(q, RESULT_ACCESS_DENIED, gate_refusal(q));
	} else {
		a->judged++;
		check_next_region(q);
	}
}

/* False after refusing. */
static bool is_answered(struct api_req *q, const struct op_replica_told *told)
{
	if (told->result == RESULT_OK || told->result == RESULT_NO_TABLE)
		return true;
	refuse_unjudged(q, told->text);
	return false;
}

static void on_principal(struct api_req *q, const struct op_replica_told *told)
{
	if (is_answered(q, told))
		judge_region(q, told->definition);
}

static void on_definition(struct api_req *q, const struct op_replica_told *told)
{
	struct msg_global_edit edit = { .action = MSG_GLOBAL_DESCRIBE };
	struct item_build question;

	if (!is_answered(q, told))
		return;
	buf_bytes(&op_table_spec_of(q)->access.definition, told->definition);
	item_build_init(&question);
	gate_peer_question(&question, q->caller);
	edit.body = item_build_view(&question);
	op_replica_ask_peer(q, current_region(q), &edit, on_principal);
	item_build_fini(&question);
}

static void check_next_region(struct api_req *q)
{
	struct op_replica_access *a = &op_table_spec_of(q)->access;
	struct bytes region = current_region(q);

	buf_clear(&a->definition);
	if (region.n == 0 || bytes_is(region, q->region))
		a->allowed(q);
	else if (gate_peer_is_known(q->r, region))
		op_replica_ask_peer(q, region, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE },
		                    on_definition);
	else
		judge_region(q, BYTES_NONE);
}

void op_replica_access_check(struct api_req *q, void (*allowed)(struct api_req *q))
{
	op_table_spec_of(q)->access.allowed = allowed;
	if (q->gated)
		check_next_region(q);
	else
		allowed(q);
}

void op_replica_access_check_scaling(struct api_req *q, bool (*scales)(const struct api_req *q, struct bytes region),
                                     void (*allowed)(struct api_req *q))
{
	op_table_spec_of(q)->access.scales = scales;
	op_replica_access_check(q, allowed);
}

/* --- the audit log ------------------------------------------------------------------------------------------------ */

void op_replica_access_audit(struct api_req *q, struct bytes definition, bool certain)
{
	const struct audit_line line = { .outcome = bytes_str(certain ? "ok" : "InternalServerError"),
		                         .detail = bytes_str(change_of(q)->detail) };
	struct buf arn = { 0 };
	struct bytes region;

	for (size_t i = 0; (region = touched_region(q, definition, i)).n > 0; i++) {
		buf_clear(&arn);
		buf_fmt(&arn, "arn:aws:dynamodb:%.*s:%s:table/%.*s", BYTES_ARG(region), q->r->account,
		        BYTES_ARG(q->m[API_TABLE_NAME].s));
		api_audit_changing(q, buf_view(&arn), change_of(q)->detail);
		op_replica_ask_to_audit(q, region, &line);
	}
	buf_fini(&arn);
}
