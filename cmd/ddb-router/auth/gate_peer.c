#include "auth/gate_peer.h"

#include "audit/audit.h"
#include "auth/auth.h"
#include "auth/caller/session.h"
#include "data/attr.h"

/* Binaries, because some of the texts come from clients. */
static void put(struct item_build *b, const char *name, struct bytes v)
{
	item_build_name(b, bytes_str(name)), item_build_b(b, v);
}

void gate_peer_question(struct item_build *b, const struct caller *caller)
{
	item_build_reset(b);
	item_build_item(b);
	if (caller->session != NULL)
		put(b, "Role", caller->session->role->name);
	else
		put(b, "User", caller->iam.name);
	item_build_close(b);
}

bool gate_peer_read(const struct router *r, struct bytes answer, struct gate_replica *there)
{
	struct bytes record = attr_body(answer, "Record", ITEM_B), account = attr_body(answer, "Account", ITEM_B);

	there->account = account.n > 0 && bytes_utf8(account) ? account : bytes_str(r->account);
	there->only_log = bytes_is(attr_body(answer, "Mode", ITEM_B), ACCESS_MODE_LOG);
	there->principal = record.n > 0 ? principals_compile(r->principals, record) : NULL;
	return record.n == 0 || there->principal != NULL;
}

void gate_peer_notice(struct item_build *b, const struct api_req *q, const struct audit_line *line)
{
	struct auth_source source = auth_source(q);

	item_build_reset(b);
	item_build_item(b);
	put(b, "Key", q->caller->key_id);
	put(b, "Caller", q->caller->iam.arn);
	put(b, "Source", bytes_str(source.ip[0] != '\0' ? source.ip : "unix"));
	put(b, "Operation", bytes_str(q->op->name));
	put(b, "Action", line->action);
	put(b, "Outcome", line->outcome);
	put(b, "Detail", line->detail);
	item_build_close(b);
}

/* --- the peer's side ---------------------------------------------------------------------------------------------- */

static void log_notice(struct router *r, struct bytes from, struct bytes table, struct bytes notice)
{
	struct bytes action = attr_body(notice, "Action", ITEM_B), what = attr_body(notice, "Detail", ITEM_B);
	struct buf arn = { 0 }, resources = { 0 }, detail = { 0 };

	table_arn(&arn, r->region, r->account, table);
	buf_lenbytes(&resources, buf_view(&arn));
	buf_bytes(&detail, what);
	buf_str(&detail, "; requested in ");
	buf_bytes(&detail, from);
	audit_add(r->audit, &(struct audit_line){ .kind = action.n > 0 ? AUDIT_REFUSAL : AUDIT_CHANGE,
	                                          .key = attr_body(notice, "Key", ITEM_B),
	                                          .caller = attr_body(notice, "Caller", ITEM_B),
	                                          .source = attr_body(notice, "Source", ITEM_B),
	                                          .operation = attr_body(notice, "Operation", ITEM_B),
	                                          .action = action,
	                                          .resources = buf_view(&resources),
	                                          .outcome = attr_body(notice, "Outcome", ITEM_B),
	                                          .detail = buf_view(&detail) });
	buf_fini(&arn);
	buf_fini(&resources);
	buf_fini(&detail);
}

static void put_answer(struct buf *out, enum result result, struct bytes text, struct bytes item)
{
	struct msg_global_told told = { .result = (uint16_t)result, .text = text };
	struct buf state = { 0 }, list = { 0 };

	msg_put_global_state(&state, &(struct msg_global_state){ .definition = item }, MSG_VERSION);
	told.body = buf_view(&state);
	MSG_LIST_PUT(&list, global_told, &told, MSG_VERSION);
	msg_put_region_answer(out, &(struct msg_region_answer){ .answers = buf_view(&list) }, MSG_VERSION);
	buf_fini(&state);
	buf_fini(&list);
}

/* The records of users and roles have no secrets. */
static void answer_question(struct router *r, enum access_kind kind, struct bytes name, struct buf *out)
{
	const struct access_entry *e = access_set_find(principals_set(r->principals), kind, name);
	struct item_build b;

	if (principals_state(r->principals) != PRINCIPALS_FRESH) {
		put_answer(out, RESULT_UNAVAILABLE, BYTES_LIT("its router has no current copy of them"), BYTES_NONE);
		return;
	}
	item_build_init(&b);
	item_build_item(&b);
	put(&b, "Account", bytes_str(r->account));
	put(&b, "Mode", bytes_str(principals_only_log(r->principals) ? ACCESS_MODE_LOG : ACCESS_MODE_ENFORCE));
	if (e != NULL)
		put(&b, "Record", e->item);
	item_build_close(&b);
	put_answer(out, RESULT_OK, BYTES_NONE, item_build_view(&b));
	item_build_fini(&b);
}

bool gate_peer_is_known(const struct router *r, struct bytes region)
{
	for (size_t i = 0; i < r->peers->peers_n; i++)
		if (bytes_is(region, r->peers->peers[i].region))
			return true;
	return false;
}

bool gate_peer_serve(struct router *r, struct bytes call, struct buf *out)
{
	struct msg_region_request request;
	struct msg_global_edit edit;
	struct msg_region_call m;
	struct bytes first;

	if (!msg_get_region_call(call, &m, MSG_VERSION) || !msg_list_next(&m.requests, &first) || m.requests.n > 0 ||
	    !msg_get_region_request(first, &request, MSG_VERSION) || request.type != MSG_global_edit ||
	    !msg_get_global_edit(request.body, &edit, MSG_VERSION) || edit.action != MSG_GLOBAL_DESCRIBE)
		return false;
	if (edit.body.n == 0 || !item_check(edit.body) || !table_name_ok(request.name) || !bytes_is(m.to, r->region))
		return false;
	if (attr_body(edit.body, "User", ITEM_B).n > 0) {
		answer_question(r, ACCESS_USER, attr_body(edit.body, "User", ITEM_B), out);
	} else if (attr_body(edit.body, "Role", ITEM_B).n > 0) {
		answer_question(r, ACCESS_ROLE, attr_body(edit.body, "Role", ITEM_B), out);
	} else if (attr_body(edit.body, "Operation", ITEM_B).n > 0) {
		log_notice(r, m.from, request.name, edit.body);
		put_answer(out, RESULT_OK, BYTES_NONE, BYTES_NONE);
	}
	return out->n > 0;
}
