#include "config/config_edit.h"

#include <stdlib.h>

#include "access/access_client.h"
#include "access/access_home.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "config/config_hosts.h"
#include "home/home.h"
#include "os/entropy.h"
#include "settings/copy/settings_copy.h"
#include "settings/copy/settings_level.h"

#define CONFLICTS_MS 10000
#define TRIES_MAX 5

void config_edit_open(struct config_edit *e, const char *home, const struct cluster *c)
{
	*e = (struct config_edit){ .home = home, .cluster = c, .rpc = rpc_open(home, c) };
}

void config_edit_close(struct config_edit *e)
{
	rpc_close(e->rpc);
	settings_msg_fini(&e->doc);
	buf_fini(&e->event);
	access_seal_wipe(&e->seal);
}

enum result config_edit_try_read(struct config_edit *e, uint64_t patience_ms)
{
	const struct rpc_admin q = { .request = admin_settings(NULL),
		                     .patience_ms = patience_ms,
		                     .retry_unavailable = true };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r;

	settings_msg_fini(&e->doc);
	if (locate_is_stopped(e->rpc, e->cluster, e->home))
		return RESULT_UNAVAILABLE;
	r = rpc_admin_call(e->rpc, e->cluster, &q, &answer, &m);
	if (r == RESULT_OK && !settings_msg_get_doc(m.body, &e->doc))
		r = RESULT_INVALID;
	buf_fini(&answer);
	return r == RESULT_UNKNOWN_VERB ? RESULT_OK : r;
}

int config_edit_read(struct config_edit *e)
{
	enum result r = config_edit_try_read(e, RPC_ADMIN_PATIENCE_MS);

	if (r == RESULT_OK)
		return 0;
	if (r == RESULT_INVALID) {
		log_err("the cluster's settings cannot be read; use the version of ddb that the cluster runs");
		return DDB_EXIT_USAGE;
	}
	if (locate_is_stopped(e->rpc, e->cluster, e->home))
		return home_say_away(e->home);
	log_err("no autoadmin is active, so the cluster's settings are unavailable; see `ddb status`");
	return DDB_EXIT_UNAVAILABLE;
}

bool config_edit_reach_level(struct config_edit *e)
{
	return settings_level_reach(e->rpc, e->cluster, RPC_ADMIN_PATIENCE_MS) != RESULT_NOT_SUPPORTED;
}

/* --- secrets */

static bool has_secrets(const struct settings_doc *d)
{
	for (size_t i = 0; i < d->list.n; i++)
		if (settings_msg_after(d->list.v[i].name, SETTINGS_DOC_SEALED) != NULL)
			return true;
	return false;
}

static int need_seal(struct config_edit *e)
{
	struct access_set *set;
	char why[ACCESS_WHY_MAX];
	int code = DDB_EXIT_UNAVAILABLE;

	if (e->has_seal)
		return 0;
	if (has_secrets(&e->doc) && !home_has(e->home, ACCESS_SEAL_FILE)) {
		log_err("%s/" ACCESS_SEAL_FILE
		        " is missing; copy it from another host of the cluster or from a backup; "
		        "see ddb-access(7)",
		        e->home);
		return DDB_EXIT_USAGE;
	}
	set = access_set_new(NULL);
	if (access_client_read(e->rpc, e->cluster, RPC_ADMIN_PATIENCE_MS, set, why) == RESULT_OK)
		code = access_home_seal(e->home, e->cluster, access_set_fingerprint(set), &e->seal);
	else
		log_err("%s", why);
	access_set_free(set);
	e->has_seal = code == 0;
	return code;
}

int config_edit_seal(struct config_edit *e, const char *file, struct bytes secret)
{
	char *name = mem_fmt(SETTINGS_DOC_SEALED "%s", file);
	struct buf sealed = { 0 };
	int code = need_seal(e);

	if (code == 0) {
		settings_copy_seal(&e->seal, name, secret, &sealed);
		settings_list_put(&e->doc.list, name, buf_view(&sealed));
	}
	buf_fini(&sealed);
	free(name);
	return code;
}

int config_edit_unseal(struct config_edit *e, const char *file, struct buf *out)
{
	char *name = mem_fmt(SETTINGS_DOC_SEALED "%s", file);
	const struct bytes *sealed = settings_list_find(&e->doc.list, name);
	int code = need_seal(e);

	if (code == 0 && (sealed == NULL || !settings_copy_unseal(&e->seal, name, *sealed, out))) {
		log_err("the secret %s cannot be decrypted with %s/" ACCESS_SEAL_FILE "; `ddb status` says what to do",
		        file, e->home);
		code = DDB_EXIT_NEGATIVE;
	}
	free(name);
	return code;
}

void config_edit_drop_secret(struct config_edit *e, const char *file)
{
	char *name = mem_fmt(SETTINGS_DOC_SEALED "%s", file);

	settings_list_unset(&e->doc.list, name);
	free(name);
}

/* --- changing */

/* The stamp makes it safe to repeat a change whose outcome autoadmin does not know. */
static enum result send_doc(struct config_edit *e, struct buf *answer, struct msg_admin_done *m)
{
	struct msg_settings_change c = { .expect = e->doc.stamp };
	struct buf raw = { 0 }, event = { 0 };
	uint8_t text[SETTINGS_TEXT_MAX];
	enum result r = RESULT_UNKNOWN;
	char by[ACCESS_BY_MAX + 1];

	e->doc.list.version++;
	entropy_fill(&e->doc.stamp, sizeof e->doc.stamp);
	e->doc.stamp |= 1;
	settings_msg_put_doc(&raw, &e->doc);
	access_client_own_name(by);
	buf_fmt(&event, "%.*s, by %s", BYTES_ARG(e->event), by);
	c.event = settings_msg_text(buf_view(&event), text);
	c.doc = buf_view(&raw);
	for (unsigned tries = 0; tries < TRIES_MAX && (r == RESULT_UNKNOWN || r == RESULT_OVERLOADED); tries++)
		r = rpc_admin_ask(e->rpc, e->cluster, admin_settings_change(&c), answer, m);
	buf_fini(&raw);
	buf_fini(&event);
	return r;
}

static int explain(const struct msg_admin_done *m, enum result r)
{
	if (r == RESULT_UNKNOWN_VERB) {
		log_err("the cluster runs an earlier version, which keeps no settings in its catalogue; upgrade all "
		        "hosts, "
		        "and run `ddb upgrade finish`");
		return DDB_EXIT_NEGATIVE;
	}
	if (m->text.n > 0)
		log_err("%.*s", BYTES_ARG(m->text));
	else
		log_err("no autoadmin has confirmed the change; see `ddb status`, and run the command again");
	if (r != RESULT_NOT_SUPPORTED && r != RESULT_INVALID && r != RESULT_CONDITION_FAILED)
		log_err("the change may still take effect; check with `ddb config list` once the cluster works");
	return r == RESULT_NOT_SUPPORTED      ? DDB_EXIT_NEGATIVE
	       : r == RESULT_INVALID          ? DDB_EXIT_USAGE
	       : r == RESULT_CONDITION_FAILED ? DDB_EXIT_BUSY
	                                      : DDB_EXIT_UNAVAILABLE;
}

static void audit(struct config_edit *e, const char *name)
{
	char *resource = mem_fmt("setting/%s", name), *detail = mem_copy(e->event.p, e->event.n);

	access_client_audit_command(e->home, "put", resource, detail);
	free(resource);
	free(detail);
}

int config_edit_run(struct config_edit *e, const char *name, int (*plan)(struct config_edit *e, void *arg), void *arg)
{
	struct wait w = wait_begin(CONFLICTS_MS, WAIT_CLUSTER);
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r;
	int code;

	do {
		buf_clear(&e->event);
		code = config_edit_read(e);
		if (code == 0)
			code = plan(e, arg);
		r = code == 0 ? send_doc(e, &answer, &m) : RESULT_OK;
	} while (r == RESULT_CONDITION_FAILED && rpc_retry(e->rpc, &w));
	if (r != RESULT_OK)
		code = explain(&m, r);
	buf_fini(&answer);
	if (code != 0)
		return code;
	e->changed = true;
	audit(e, name);
	return config_hosts_await(e->rpc, e->home, e->cluster, &e->doc);
}
