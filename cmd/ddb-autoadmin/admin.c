#include "admin.h"

#include "access/readers.h"
#include "access/records_change.h"
#include "balance/balance_admin.h"
#include "balance/node_admin.h"
#include "balance/readiness.h"
#include "balance/splits.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "control/archive_lease.h"
#include "control/level.h"
#include "control/timeline_row.h"
#include "data/namespace.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/failures.h"
#include "events/troubles.h"
#include "hosts/addresses.h"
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

enum verb_flags {
	ON_STANDBY = 1, /* an autoadmin that is not active answers, too */
	OF_TABLES = 2,  /* the name in the request is a table's, and must not be that of a hidden one */
};

struct verb {
	const char *name;
	void (*answer)(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
	unsigned flags;
};

/* clang-format off */
static const struct verb verbs[] = {
	{ "access-change",    records_change_request,       0 },
	{ "access-read",      readers_request,              0 },
	{ "archive-lease",    archive_lease_request,        0 },
	{ "archived",         tables_archived_request,      OF_TABLES },
	{ "balance",          balance_admin_request,        0 },
	{ "bulk-event",       events_record_request,        0 },
	{ "create",           tables_create_request,        OF_TABLES },
	{ "delete",           edits_delete_request,         OF_TABLES },
	{ "describe",         tables_describe_request,      OF_TABLES },
	{ "event",            events_record_request,        0 },
	{ "events",           events_request,               0 },
	{ "global",           edits_request,                OF_TABLES },
	{ "host-add",         hosts_add_request,            0 },
	{ "host-move",        addresses_move_request,       0 },
	{ "host-move-check",  addresses_check_request,      0 },
	{ "hosts",            hosts_list_request,           0 },
	{ "job-abandon",      jobs_abandon_request,         0 },
	{ "job-acknowledge",  jobs_acknowledge_request,     0 },
	{ "job-begin",        jobs_begin_request,           OF_TABLES },
	{ "job-claim",        jobs_claim_request,           OF_TABLES },
	{ "job-describe",     jobs_describe_request,        0 },
	{ "job-end",          jobs_end_request,             0 },
	{ "job-poll",         jobs_poll_request,            0 },
	{ "job-progress",     jobs_progress_request,        0 },
	{ "journal",          journal_request,              0 },
	{ "journal-add",      journal_add_request,          0 },
	{ "ledger",           ledger_table_request,         OF_TABLES },
	{ "level",            level_request,                0 },
	{ "list",             tables_list_request,          OF_TABLES },
	{ "node-activate",    node_admin_activate_request,  0 },
	{ "node-add",         node_admin_add_request,       0 },
	{ "node-drain",       node_admin_drain_request,     0 },
	{ "node-drain-force", node_admin_force_request,     0 },
	{ "node-ready",       readiness_request,            0 },
	{ "node-remove",      node_admin_remove_request,    0 },
	{ "node-remove-lost", node_admin_lost_request,      0 },
	{ "relay",            relays_request,               0 },
	{ "restore-event",    failures_request,             0 },
	{ "restored-from",    tables_restored_from_request, 0 },
	{ "scaling-change",   targets_change_request,       0 },
	{ "scaling-describe", mirror_admin_show_request,    OF_TABLES },
	{ "scaling-list",     targets_list_request,         0 },
	{ "scaling-replicas", mirror_admin_change_request,  OF_TABLES },
	{ "settings",         settings_drift_read_request,    0 },
	{ "settings-change",  settings_row_change_request,    0 },
	{ "settings-hosts",   settings_drift_hosts_request,   0 },
	{ "split",            splits_request,               OF_TABLES },
	{ "status",           report_request,               ON_STANDBY },
	{ "stream",           deleted_request,              OF_TABLES },
	{ "streams",          tables_stream_request,        OF_TABLES },
	{ "timeline",         timeline_row_request,         0 },
	{ "token-add",        tokens_add_request,           0 },
	{ "token-revoke",     tokens_revoke_request,        0 },
	{ "tokens",           tokens_list_request,          0 },
	{ "trouble",          troubles_request,             0 },
	{ "unmeasured",       scaler_unmeasured_request,    0 },
	{ "update",           tables_update_request,        OF_TABLES },
};
/* clang-format on */

static const struct verb *find_verb(struct bytes name)
{
	for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
		if (bytes_is(name, verbs[i].name))
			return &verbs[i];
	return NULL;
}

void admin_dispatch(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	const struct verb *v;
	struct msg_admin m;

	if (!msg_get_admin(body, &m, MSG_VERSION) || namespace_strip(m.name).n > TABLE_NAME_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	v = find_verb(m.verb);
	/* A standby does not refuse an unknown verb: the active autoadmin may be of a later version. */
	if (!lease_active(a) && (v == NULL || !(v->flags & ON_STANDBY)))
		reply_result(a, conn, rid, RESULT_NOT_READY, NULL);
	else if (v == NULL)
		reply_result(a, conn, rid, RESULT_NOT_SUPPORTED, "unknown verb");
	else if ((v->flags & OF_TABLES) && state_is_hidden(m.name))
		tables_not_found(a, conn, rid, m.name);
	else
		v->answer(a, conn, rid, &m);
}
