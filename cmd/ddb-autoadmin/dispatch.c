#include "dispatch.h"

#include "access/readers.h"
#include "access/records_change.h"
#include "balance/balance_admin.h"
#include "balance/node_admin.h"
#include "balance/readiness.h"
#include "balance/splits.h"
#include "balance/standings.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "control/archive_lease.h"
#include "control/level.h"
#include "control/timeline_row.h"
#include "data/namespace.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/troubles.h"
#include "hosts/addresses.h"
#include "hosts/host_size.h"
#include "hosts/hosts.h"
#include "hosts/tokens.h"
#include "regions/edits.h"
#include "regions/relays.h"
#include "report.h"
#include "scaling/mirror_admin.h"
#include "scaling/scaler.h"
#include "scaling/targets_change.h"
#include "scaling/targets_list.h"
#include "settings/settings_drift.h"
#include "settings/settings_row.h"
#include "tables/deleted.h"
#include "tables/jobs.h"
#include "tables/journal.h"
#include "tables/ledger_table.h"
#include "tables/tables.h"
#include "tables/tables_create.h"
#include "tables/tables_stream.h"
#include "tables/tables_update.h"

/* A handler gets a valid item.  It gets a message decoded, as one more argument, which is zero if it was left out. */
#define CHECK_NONE
#define CHECK_RAW(form)                                                         \
	if (ADMIN_##form == ADMIN_ITEM && !item_check(m->body) && !is_left_out) \
		return RESULT_INVALID;
#define CHECK_ONE(type)                                                      \
	struct msg_##type decoded;                                           \
	if (!msg_get_##type(m->body, &decoded, MSG_VERSION) && !is_left_out) \
		return RESULT_INVALID;
#define PASS_NONE m
#define PASS_RAW(form) m
#define PASS_ONE(type) m, &decoded

/* RESULT_OK: the handler answers. */
static enum result call_handler(struct autoadmin *a, uint64_t conn, uint64_t rid, enum admin_verb verb,
                                const struct msg_admin *m)
{
	bool is_left_out = admin_info(verb)->optional && m->body.n == 0;

	switch (verb) {
#define AGENT(...)
#define VERB(id, word, name, body, answer, flags, handler)       \
	case ADMIN_##id: {                                       \
		CHECK_##body handler(a, conn, rid, PASS_##body); \
		return RESULT_OK;                                \
	}
#include "proto/admin.def"
	default:
		return RESULT_UNKNOWN_VERB;
	}
}

void dispatch_admin(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	enum result r = RESULT_OK;
	enum admin_verb verb;
	struct msg_admin m;

	if (!msg_get_admin(body, &m, MSG_VERSION) || namespace_strip(m.name).n > TABLE_NAME_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	verb = admin_find(m.verb);
	if (!admin_info(verb)->reads)
		reply_expect(a, conn, rid);
	/* A standby does not refuse an unknown verb: the active autoadmin may be of a later version. */
	if (!lease_active(a) && !admin_info(verb)->standby)
		reply_result(a, conn, rid, RESULT_NOT_READY, NULL);
	else if (admin_info(verb)->of_table && state_is_hidden(m.name))
		tables_not_found(a, conn, rid, m.name);
	else
		r = call_handler(a, conn, rid, verb, &m);
	if (r != RESULT_OK)
		reply_result(a, conn, rid, r, r == RESULT_INVALID ? "malformed" : "unknown verb");
}
