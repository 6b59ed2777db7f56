#include "proto/msg_compat.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "json/json_member.h"
#include "proto/metrics_parse.h"
#include "proto/process_state.h"
#include "proto/admin.h"
#include "proto/result.h"

/* What versions before 10 write and look for.  These never change, whatever this version says to people. */
#define OLD_BEHIND "may be behind, at slot "
#define OLD_INDEXED "indexed"
#define OLD_OPERAND_TYPE "An operand in the update expression has an incorrect data type"
#define OLD_INDEX_KEY_TYPE "One or more parameter values were invalid: Type mismatch for Index Key "
#define OLD_NOT_PEER "`ddb region add "
#define OLD_UNKNOWN_VERB "unknown verb"
#define OLD_REPLICA_EVENT "table %s: the replica in %s "
#define OLD_SILENT "no longer reported: "
#define OLD_RESET "A reset has only the members TableNames and Drop"
#define OLD_HINT_BASE 127 /* plus a msg_link_hint, in place of a percentage */

/* Of one message.  A rule edits its struct between decoding and encoding. */
struct translation {
	bool up;
	unsigned peer;         /* its version */
	unsigned encoded;      /* the version in which the message came */
	struct buf text, part; /* memory for the edited fields */
};

static struct bytes translate(unsigned type, struct bytes body, bool up, unsigned peer, struct buf *room);

static void translate_list(struct translation *t, unsigned type, struct bytes *list)
{
	struct buf room = { 0 };
	struct bytes part;

	for (; msg_list_next(list, &part); buf_clear(&room))
		buf_lenbytes(&t->part, translate(type, part, t->up, t->peer, &room));
	buf_bytes(&t->part, *list); /* a malformed rest stays malformed */
	*list = buf_view(&t->part);
	buf_fini(&room);
}

/* --- rules -------------------------------------------------------------------------------------------------------- */

/* old: the result that stood for BEHIND. */
static void rule_behind(struct translation *t, enum result old, uint16_t *result, struct bytes *text, uint64_t *slot)
{
	if (t->up && *result == old && bytes_skip(text, BYTES_LIT(OLD_BEHIND))) {
		bytes_u64(*text, UINT64_MAX, slot);
		*result = RESULT_BEHIND;
		*text = BYTES_NONE;
	} else if (!t->up && *result == RESULT_BEHIND) {
		buf_fmt(&t->text, OLD_BEHIND "%llu", (unsigned long long)*slot);
		*result = (uint16_t)old;
		*text = buf_view(&t->text);
	}
}

static void rule_indexed(const struct translation *t, struct bytes *text, uint8_t *indexed)
{
	if (t->up)
		*indexed = bytes_is(*text, OLD_INDEXED);
	if (*indexed)
		*text = t->up ? BYTES_NONE : BYTES_LIT(OLD_INDEXED);
}

static void rule_reason(struct bytes text, uint8_t *reason)
{
	if (bytes_is(text, OLD_OPERAND_TYPE))
		*reason = MSG_REASON_OPERAND_TYPE;
	else if (bytes_starts(text, BYTES_LIT(OLD_INDEX_KEY_TYPE)))
		*reason = MSG_REASON_INDEX_KEY_TYPE;
}

/* The text of an OK had these numbers, or the first few of them.  Returns whether it has all. */
static bool rule_numbers(struct translation *t, uint16_t result, struct bytes *text, uint64_t *const *number, size_t n)
{
	struct cur old = cur_of(*text);

	if (result != RESULT_OK)
		return false;
	for (size_t i = 0; i < n; i++)
		if (t->up)
			*number[i] = cur_u64(&old);
		else
			buf_u64(&t->text, *number[i]);
	*text = buf_view(&t->text);
	return !old.bad;
}

static void rule_global_told(struct translation *t, struct msg_global_told *m)
{
	uint64_t *const numbers[] = { &m->wall_us, &m->witness_time, &m->witness_hash, &m->horizon };

	if (!t->up && m->result == RESULT_UNKNOWN_VERB) /* a relay passes on what its autoadmin says */
		m->result = RESULT_NOT_SUPPORTED;
	m->has_horizon = rule_numbers(t, m->result, &m->text, numbers, t->up || m->has_horizon ? 4 : 3);
	rule_behind(t, RESULT_NOT_LEADER, &m->result, &m->text, &m->slot);
}

/* A router without `missed` would let TRIM_HORIZON pass over missing changes.  It is refused, or sent elsewhere. */
static void rule_changes_page(struct translation *t, struct msg_changes_page *m)
{
	if (t->up && m->result == RESULT_OK)
		m->oldest_n = UINT16_MAX;
	if (t->peer >= 10)
		return;
	if (t->peer < MSG_VERSION_HISTORY && m->missed == MSG_MISSED_LOST)
		*m = (struct msg_changes_page){ .result = RESULT_TRIMMED };
	else if (t->peer < MSG_VERSION_HISTORY && m->missed == MSG_MISSED_COPYING)
		*m = (struct msg_changes_page){ .result = RESULT_BEHIND };
	rule_behind(t, RESULT_NOT_READY, &m->result, &m->text, &m->slot);
}

static void rule_relay_report(const struct translation *t, struct msg_relay_report *m)
{
	if (t->up && m->percent > OLD_HINT_BASE)
		m->hint = m->percent - OLD_HINT_BASE;
	if (m->hint != MSG_LINK_NO_HINT)
		m->percent = t->up ? 0 : OLD_HINT_BASE + m->hint;
}

static void rule_node_status(struct translation *t, struct msg_node_status *m)
{
	m->needs_untold |= t->encoded < MSG_VERSION_HISTORY;
	translate_list(t, MSG_log_need, &m->needs);
}

static void rule_admin(struct translation *t, struct msg_admin *m)
{
	if (admin_find(m->verb) == ADMIN_relay)
		m->body = translate(MSG_relay_sync, m->body, t->up, t->peer, &t->part);
	if (admin_find(m->verb) == ADMIN_trouble)
		m->body = translate(MSG_trouble, m->body, t->up, t->peer, &t->part);
}

/* No answer is translated down, because this version has all verbs that an earlier one sends. */
static void rule_admin_done(const struct translation *t, struct msg_admin_done *m)
{
	if (t->up && m->result == RESULT_NOT_SUPPORTED && bytes_is(m->text, OLD_UNKNOWN_VERB))
		m->result = RESULT_UNKNOWN_VERB;
}

/* Only its advice told NOT_PEER from a refused key. */
static void rule_region_answer(struct translation *t, struct msg_region_answer *m)
{
	bool advises = bytes_contains(m->text, BYTES_LIT(OLD_NOT_PEER));

	if (t->up && m->result == RESULT_ACCESS_DENIED && advises) {
		m->result = RESULT_NOT_PEER;
	} else if (!t->up && m->result == RESULT_NOT_PEER) {
		buf_fmt(&t->text, "%.*s%s", BYTES_ARG(m->text), advises ? "" : "; see " OLD_NOT_PEER "--help`");
		m->result = RESULT_ACCESS_DENIED;
		m->text = buf_view(&t->text);
	}
	translate_list(t, MSG_global_told, &m->answers);
}

/* --- the state of a process, which only its metrics had ----------------------------------------------------------- */

static void old_setting(struct process_state *p, const struct metrics_parse_sample *s)
{
	char *value = metrics_parse_label_text(s, "value");
	struct msg_process_setting m = { metrics_parse_label(s, "name"), bytes_str(value),
		                         bytes_is(metrics_parse_label(s, "source"), "flag") };

	MSG_LIST_PUT(&p->settings, process_setting, &m, MSG_VERSION);
	free(value);
}

/* A loss has no label `state`. */
static void old_link(struct process_state *p, const struct metrics_parse_sample *s, double seconds, double loss)
{
	static const char *const states[] = { [1] = "", "detour", "silent", "down" }; /* as enum net_report_state */
	struct msg_process_link m = { metrics_parse_label(s, "to"),
		                      metrics_parse_label(s, "via"),
		                      1,
		                      (uint32_t)llround(seconds),
		                      (uint32_t)llround(loss * 1000),
		                      0,
		                      0 };

	while (m.state < ARRAY_LEN(states) && !bytes_is(metrics_parse_label(s, "state"), states[m.state]))
		m.state++;
	MSG_LIST_PUT(&p->links, process_link, &m, MSG_VERSION);
}

/* times collects the lines of one histogram. */
static void old_times(struct process_state *p, struct metrics_parse_times *times, const struct metrics_parse_sample *s)
{
	struct msg_process_times m = { .op = metrics_parse_label(s, "op") };

	metrics_parse_times_add(times, s);
	if (!bytes_is(metrics_parse_label(s, "le"), "+Inf"))
		return;
	for (; m.step < METRICS_PARSE_STEPS; m.step++) {
		m.count = (uint64_t)llround(times->step[m.step]);
		if (m.count > 0)
			MSG_LIST_PUT(&p->times, process_times, &m, MSG_VERSION);
	}
	*times = (struct metrics_parse_times){ 0 };
}

static void old_sample(struct process_state *p, struct metrics_parse_times *times, const struct metrics_parse_sample *s)
{
	uint64_t key, requests = bytes_is(s->name, "ddb_requests_total") ? (uint64_t)llround(s->value) : 0;

	p->m.requests += requests;
	p->m.failed += bytes_is(metrics_parse_label(s, "status"), "5xx") ? requests : 0;
	p->m.has_settings |= bytes_is(s->name, "ddb_settings_version");
	if (bytes_is(s->name, "ddb_build_info"))
		p->m.version = metrics_parse_label(s, "version");
	else if (bytes_is(s->name, "ddb_setting_info"))
		old_setting(p, s);
	else if (bytes_is(s->name, "ddb_request_seconds_bucket"))
		old_times(p, times, s);
	else if (bytes_is(s->name, "ddb_net_link_fault_seconds"))
		old_link(p, s, s->value, 0);
	else if (bytes_is(s->name, "ddb_net_link_loss_ratio"))
		old_link(p, s, 0, s->value);
	for (enum process_key_use use = 0; use < PROCESS_KEY_USES; use++)
		if (bytes_is(s->name, process_state_key_metrics[use].name) &&
		    bytes_is(metrics_parse_label(s, "kind"), process_state_key_metrics[use].kind) &&
		    keyring_parse_name(metrics_parse_label(s, "key"), &key))
			process_state_add_key(p, use, key, (uint64_t)llround(s->value));
}

#define OLD_METRIC(field, name, factor) p.m.field = (uint64_t)llround(metrics_parse_value(m->text, name) * (factor))

static void rule_metrics_text(struct translation *t, struct msg_metrics_text *m)
{
	struct process_state p = { 0 };
	struct metrics_parse_times times = { 0 };
	struct metrics_parse_sample s;

	if (!t->up)
		return;
	OLD_METRIC(cpu_us, "process_cpu_seconds_total", 1e6);
	OLD_METRIC(resident_bytes, "process_resident_memory_bytes", 1);
	OLD_METRIC(started_us, "process_start_time_seconds", 1e6);
	OLD_METRIC(faults, "ddb_faults_armed", 1);
	OLD_METRIC(any_key, "ddb_router_any_key", 1);
	OLD_METRIC(keys_stale, "ddb_router_credentials_stale", 1);
	OLD_METRIC(audit_failing, "ddb_router_audit_failing", 1);
	OLD_METRIC(audit_after_crash, "ddb_router_audit_after_crash", 1);
	OLD_METRIC(audit_lost, "ddb_router_audit_lost_total", 1);
	OLD_METRIC(access_records, "ddb_router_access_records", 1);
	OLD_METRIC(access_age_s, "ddb_router_access_age_seconds", 1);
	OLD_METRIC(unused_definitions, "ddb_router_unused_definitions_total", 1);
	OLD_METRIC(torn_tail, "ddb_node_log_torn_tail", 1);
	OLD_METRIC(disk_full, "ddb_node_disk_full", 1);
	OLD_METRIC(disk_free_bytes, "ddb_node_disk_free_bytes", 1);
	OLD_METRIC(index_gaps, "ddb_node_index_gaps_total", 1);
	OLD_METRIC(clock_far, "ddb_node_clock_far", 1);
	OLD_METRIC(clock_ahead_us, "ddb_node_clock_ahead_seconds", 1e6);
	OLD_METRIC(clock_spread_us, "ddb_node_clock_spread_seconds", 1e6);
	OLD_METRIC(supervisor_level, "ddb_node_supervisor_level", 1);
	OLD_METRIC(stalled_s, "ddb_hostd_stalled_seconds", 1);
	OLD_METRIC(keys_counted_s, "ddb_archive_key_counted_seconds", 1);
	OLD_METRIC(keys_counting, "ddb_encryption_counting", 1);
	OLD_METRIC(archive_counting, "ddb_archive_key_counting", 1);
	for (struct bytes rest = m->text; metrics_parse_next(&rest, &s);)
		old_sample(&p, &times, &s);
	process_state_end(&p, &t->part);
	m->state = buf_view(&t->part);
}

/* --- the messages that have changed since version 1 --------------------------------------------------------------- */

/*
 * since is the version in which the message, or a part of it, last changed; it is left alone for peers from that
 * version on.  When you raise it, the rule also runs for the peers in between, so it may have to check t->peer.
 * Versions before 10 encode some messages before they know the peer, in version 1.
 */
#define CHANGED(since, name, ...)                                                       \
	case MSG_##name: {                                                              \
		struct msg_##name m;                                                    \
		if (t->peer >= since)                                                   \
			return false;                                                   \
		if (!msg_get_##name(body, &m, t->encoded) &&                            \
		    !(t->up && msg_get_##name(body, &m, t->encoded = MSG_VERSION_MIN))) \
			return false;                                                   \
		__VA_ARGS__;                                                            \
		msg_put_##name(out, &m, t->up ? MSG_VERSION : t->peer);                 \
		return true;                                                            \
	}
#define NO_RULE (void)0 /* the later fields are left out, or are zero */

static bool recode(struct translation *t, unsigned type, struct bytes body, struct buf *out)
{
	/* clang-format off */
	switch (type) {
	CHANGED(10, admin,         rule_admin(t, &m))
	CHANGED(10, admin_done,    rule_admin_done(t, &m))
	CHANGED(11, changes_page,  rule_changes_page(t, &m))
	CHANGED(10, get,           NO_RULE)
	CHANGED(10, global_told,   rule_global_told(t, &m))
	CHANGED(10, got,           rule_behind(t, RESULT_NOT_LEADER, &m.result, &m.text, &m.slot))
	CHANGED(11, group_state,   NO_RULE)
	CHANGED(11, heartbeat_ack, NO_RULE)
	CHANGED(10, heat,          NO_RULE)
	CHANGED(11, history_part,  NO_RULE)
	CHANGED(11, history_want,  NO_RULE)
	CHANGED(11, log_need,      NO_RULE)
	CHANGED(11, log_told,      NO_RULE)
	CHANGED(10, log_part,      rule_numbers(t, m.result, &m.text, (uint64_t *[]){ &m.wall_us }, 1))
	CHANGED(10, log_want,      NO_RULE)
	CHANGED(10, metrics,       NO_RULE)
	CHANGED(10, metrics_text,  rule_metrics_text(t, &m))
	CHANGED(11, node_state,    translate_list(t, MSG_group_state, &m.groups))
	CHANGED(11, node_status,   rule_node_status(t, &m))
	CHANGED(10, page,          rule_behind(t, RESULT_NOT_LEADER, &m.result, &m.text, &m.slot))
	CHANGED(10, pressure_told, NO_RULE)
	CHANGED(10, region_answer, rule_region_answer(t, &m))
	CHANGED(10, relay_report,  rule_relay_report(t, &m))
	CHANGED(10, relay_sync,    translate_list(t, MSG_relay_report, &m.reports))
	CHANGED(11, repair_ask,    NO_RULE)
	CHANGED(11, repair_told,   NO_RULE)
	CHANGED(10, scan,          m.no_pause = t->encoded == MSG_VERSION_MIN)
	CHANGED(10, search_found,  rule_behind(t, RESULT_NOT_LEADER, &m.result, &m.text, &m.slot))
	CHANGED(11, snap_rows,     NO_RULE)
	CHANGED(11, snap_want,     NO_RULE)
	CHANGED(10, trace_ask,     NO_RULE)
	CHANGED(10, trace_told,    NO_RULE)
	CHANGED(10, trouble,       NO_RULE)
	CHANGED(10, tx_attempt,    translate_list(t, MSG_tx_result, &m.results))
	CHANGED(10, tx_finish,     NO_RULE)
	CHANGED(10, tx_finished,   rule_indexed(t, &m.text, &m.indexed))
	CHANGED(10, tx_get,        NO_RULE)
	CHANGED(10, tx_prepare,    NO_RULE)
	CHANGED(10, tx_prepared,   rule_indexed(t, &m.text, &m.indexed), translate_list(t, MSG_tx_result, &m.results))
	CHANGED(10, tx_result,     rule_reason(m.text, &m.reason))
	CHANGED(10, tx_told,       NO_RULE)
	CHANGED(10, write,         NO_RULE)
	CHANGED(10, written,       rule_indexed(t, &m.text, &m.indexed), rule_reason(m.text, &m.reason))
	}
	/* clang-format on */
	return false;
}

static struct bytes translate(unsigned type, struct bytes body, bool up, unsigned peer, struct buf *room)
{
	struct translation t = { .up = up, .peer = peer, .encoded = up ? peer : MSG_VERSION };
	bool recoded = peer < MSG_VERSION && recode(&t, type, body, room);

	buf_fini(&t.text);
	buf_fini(&t.part);
	return recoded ? buf_view(room) : body;
}

struct bytes msg_compat_up(unsigned type, struct bytes body, unsigned version, struct buf *room)
{
	return translate(type, body, true, version, room);
}

struct bytes msg_compat_down(unsigned type, struct bytes body, unsigned version, struct buf *room)
{
	return translate(type, body, false, version, room);
}

bool msg_compat_reset_lacks_seed(const char *message)
{
	return bytes_starts(bytes_str(message), BYTES_LIT(OLD_RESET));
}

/* --- events ------------------------------------------------------------------------------------------------------- */

static bool event_starts(struct bytes event, const char *words)
{
	struct bytes text = json_member_find(event, BYTES_LIT("text"));

	return bytes_skip(&text, BYTES_LIT("\"")) && bytes_starts(text, bytes_str(words));
}

bool msg_compat_is_replica_event(struct bytes event, const char *table, const char *region)
{
	char *head = mem_fmt(OLD_REPLICA_EVENT, table, region);
	bool is = event_starts(event, head);

	free(head);
	return is;
}

enum catalogue_trouble msg_compat_event_trouble(struct bytes event)
{
	static const struct {
		const char *kind;
		const char *over, *news; /* how the end of a trouble begins, and an event that is about none */
	} old[] = {
		{ "disk", "the disk no longer blocks node ", NULL },
		{ "archive", "the archive works again for ", NULL },
		{ "scrub", "the scrub has no open finding any more in ", NULL },
		{ "quorum", "every partition has a leader again", NULL },
		{ "region", "replication has recovered: ", "table " },
		{ "replicas", "no partition waits for a replica any more", NULL },
		{ "keys", "all users, roles and keys can be used again in ", NULL },
		{ "router", "there is room for clients again in ", NULL },
		{ "history", "nothing is left to do about the old files of node ", NULL },
		{ "stream", "no lost record is missed any more in the stream of ", NULL },
		{ "link", "the links to other hosts work again for ", NULL },
		{ "settings", "the settings are in order again for ", "changed: " },
		{ "backup", "nothing is left to do about ", "table " },
		{ "damage", "no damaged items are left in ", NULL },
		{ "size", "the setting nodes is no longer refused for ", NULL },
	};
	struct bytes kind = json_member_find(event, BYTES_LIT("kind")), unused;

	for (size_t i = 0; kind.n > 2 && i < ARRAY_LEN(old); i++) {
		if (!bytes_is((struct bytes){ kind.p + 1, kind.n - 2 }, old[i].kind))
			continue;
		if (json_member(event, "node", &unused) || json_member(event, "lost", &unused) ||
		    (old[i].news != NULL && event_starts(event, old[i].news)))
			break;
		return event_starts(event, old[i].over) || event_starts(event, OLD_SILENT) ? CATALOGUE_TROUBLE_ENDS
		                                                                           : CATALOGUE_TROUBLE_BEGINS;
	}
	return CATALOGUE_NO_TROUBLE;
}

/* The last word of "node a runs ddb 1.2". */
struct bytes msg_compat_event_version(struct bytes event)
{
	struct bytes text = json_member_find(event, BYTES_LIT("text"));
	const uint8_t *blank = text.n > 0 && json_member_is(event, "kind", "version") ? memrchr(text.p, ' ', text.n - 1)
	                                                                              : NULL;

	return blank != NULL ? (struct bytes){ blank + 1, (size_t)(text.p + text.n - 2 - blank) } : BYTES_NONE;
}
