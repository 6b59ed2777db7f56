#include "access/access_client.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "audit/audit_file.h"
#include "audit/audit_line.h"
#include "base/clock.h"
#include "base/log.h"
#include "os/entropy.h"
#include "os/privilege.h"

#define PAGES_MAX 1000 /* of one reading; ACCESS_BYTES_MAX needs far fewer */
#define CHANGE_TRIES_MAX 5

static enum result explain(const struct msg_admin_done *m, char *why)
{
	if (m->result == RESULT_UNKNOWN_VERB)
		snprintf(why, ACCESS_WHY_MAX,
		         "the cluster runs an earlier version, which has no users, roles or keys; see ddb-upgrade(1)");
	else if (m->text.n > 0)
		snprintf(why, ACCESS_WHY_MAX, "%.*s", BYTES_ARG(m->text));
	else
		snprintf(why, ACCESS_WHY_MAX, "no autoadmin is active; see `ddb status`");
	return (enum result)m->result;
}

enum result access_client_read(struct rpc *l, const struct cluster *c, uint64_t patience_ms, struct access_set *set,
                               char why[ACCESS_WHY_MAX])
{
	struct rpc_admin q = { .patience_ms = patience_ms, .retry_unavailable = true };
	struct msg_admin_done m = { .result = RESULT_OK, .more = true };
	struct buf answer = { 0 };
	enum result r;

	for (unsigned pages = 1; m.result == RESULT_OK && m.more; pages++) {
		const struct msg_access_read read = access_set_cursor(set);

		q.request = admin_access_read(&read);
		if (rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK &&
		    (pages > PAGES_MAX || !access_set_take(set, m.body, m.more)))
			m = (struct msg_admin_done){ .result = RESULT_INTERNAL,
				                     .text = BYTES_LIT(
							     "autoadmin's list of users and keys is malformed") };
	}
	r = m.result == RESULT_OK || m.result == RESULT_UNKNOWN_VERB ? RESULT_OK : explain(&m, why);
	buf_fini(&answer);
	return r;
}

struct bytes access_client_own_name(char out[ACCESS_BY_MAX + 1])
{
	const struct passwd *user = getpwuid(privilege_caller());
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof host - 1);
	if (user != NULL)
		snprintf(out, ACCESS_BY_MAX + 1, "%s@%s", user->pw_name, host);
	else
		snprintf(out, ACCESS_BY_MAX + 1, "%u@%.200s", privilege_caller(), host);
	for (char *p = out; *p != '\0'; p++)
		if (*p < ' ' || *p > '~')
			*p = '?';
	return bytes_str(out);
}

/* Names the policies that `a` has, and that `b` lacks or, unless only_lacking, has with another text. */
static void name_policies(struct buf *out, const char *verb, const struct access_record *a,
                          const struct access_record *b, bool only_lacking)
{
	for (const struct access_pair *p = a->policies; p < a->policies + a->npolicies; p++) {
		const struct access_pair *other = access_record_find(b->policies, b->npolicies, p->name);

		if (other == NULL || (!only_lacking && !bytes_eq(other->value, p->value)))
			buf_fmt(out, "%s%s policy %.*s", out->n > 0 ? ", " : "", verb, BYTES_ARG(p->name));
	}
}

/* "put policy default, removed policy old", or "set to log" */
static void describe_edit(struct buf *out, const struct access_set *before, const struct access_edit *e)
{
	const struct access_entry *was = access_set_find(before, e->kind, e->name);
	struct access_record old, new;
	char why[ACCESS_WHY_MAX];

	if (e->record.n == 0 || !access_record_decode(e->record, &new, why))
		return;
	if (was == NULL || !access_record_decode(was->item, &old, why))
		old = (struct access_record){ 0 };
	if (e->kind == ACCESS_SETTING)
		buf_fmt(out, "set to %.*s", BYTES_ARG(new.value));
	name_policies(out, "put", &new, &old, false);
	name_policies(out, "removed", &old, &new, true);
	if (!bytes_eq(old.trust, new.trust))
		buf_fmt(out, "%sput the trust policy", out->n > 0 ? ", " : "");
}

static bool append_changes(const char *home, struct bytes lines)
{
	return audit_file_append(home, AUDIT_FILE_CHANGES, lines) == 0 &&
	       audit_file_append(home, AUDIT_FILE_ALL, lines) == 0;
}

void access_client_audit_command(const char *home, const char *operation, const char *resource, const char *detail)
{
	struct audit_line line = { .kind = AUDIT_CHANGE,
		                   .source = BYTES_LIT("command"),
		                   .operation = bytes_str(operation),
		                   .outcome = BYTES_LIT("ok"),
		                   .detail = bytes_str(detail) };
	struct buf text = { 0 }, resources = { 0 };
	char by[ACCESS_BY_MAX + 1];

	buf_lenbytes(&resources, bytes_str(resource));
	line.caller = access_client_own_name(by);
	line.resources = buf_view(&resources);
	audit_line_put(&text, &line, clock_wall_us());
	if (!append_changes(home, buf_view(&text)))
		log_warn("%s/log: %m; this command was not written to the audit log", home);
	buf_fini(&text);
	buf_fini(&resources);
}

static void audit_change(const char *home, const struct access_set *before, const struct access_change *change,
                         const char *outcome)
{
	struct buf lines = { 0 };

	for (const struct access_edit *e = change->edits; e < change->edits + change->n; e++) {
		struct buf name = { 0 }, resources = { 0 }, detail = { 0 };

		describe_edit(&detail, before, e);
		buf_fmt(&name, "%s/%.*s", access_record_kind_name(e->kind), BYTES_ARG(e->name));
		buf_lenbytes(&resources, buf_view(&name));
		audit_line_put(&lines,
		               &(struct audit_line){ .kind = AUDIT_CHANGE,
		                                     .caller = change->by,
		                                     .source = BYTES_LIT("command"),
		                                     .operation = bytes_str(e->record.n > 0 ? "put" : "delete"),
		                                     .resources = buf_view(&resources),
		                                     .outcome = bytes_str(outcome),
		                                     .detail = buf_view(&detail) },
		               clock_wall_us());
		buf_fini(&name);
		buf_fini(&resources);
		buf_fini(&detail);
	}
	if (lines.n > 0 && !append_changes(home, buf_view(&lines)))
		log_warn("%s/log: %m; this change was not written to the audit log, but `ddb events` will have it",
		         home);
	buf_fini(&lines);
}

enum result access_client_change(struct rpc *l, const struct cluster *c, const struct access_set *before,
                                 const struct access_change *change, char why[ACCESS_WHY_MAX])
{
	struct access_change signed_change = *change;
	struct buf edits = { 0 }, answer = { 0 };
	struct msg_access_change body;
	struct msg_admin_done m;
	char by[ACCESS_BY_MAX + 1];
	enum result r = RESULT_UNKNOWN;

	entropy_fill(&signed_change.token, sizeof change->token);
	signed_change.token |= 1;
	if (change->by.n == 0)
		signed_change.by = access_client_own_name(by);
	body = access_msg_of_change(&signed_change, &edits);
	/* The token makes it safe to repeat a change whose outcome autoadmin does not know. */
	for (unsigned tries = 0; tries < CHANGE_TRIES_MAX && (r == RESULT_UNKNOWN || r == RESULT_OVERLOADED); tries++)
		r = rpc_admin_ask(l, c, admin_access_change(&body), &answer, &m);
	if (r == RESULT_OK || r == RESULT_UNKNOWN)
		audit_change(rpc_home(l), before, &signed_change, r == RESULT_OK ? "ok" : "InternalServerError");
	if (r != RESULT_OK)
		explain(&m, why);
	buf_fini(&edits);
	buf_fini(&answer);
	return r;
}
