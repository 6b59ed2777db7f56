#include "config/config_keys.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "config/config_hosts.h"
#include "config/config_travel.h"
#include "home/home.h"
#include "home/home_region.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"

#define KEYS_MAX 500
#define HEAD                                                                                              \
	"# The root keys of the cluster.  Changes of this file are undone; use `ddb key create --root`\n" \
	"# and `ddb key revoke`.\n"

struct key_change {
	const struct cred_fresh *add;
	const char *revoke;
	bool adopt;
	bool sent; /* an earlier run of the plan may have taken effect, although its answer was lost */
};

static int read_keys(struct config_edit *e, bool from_file, struct cred **out)
{
	char error[CRED_ERROR_MAX], *path = mem_fmt("%s/credentials", e->home);
	struct buf text = { 0 };
	int code = from_file ? 0 : config_edit_unseal(e, SETTINGS_COPY_ROOT_KEYS, &text);

	if (code == 0)
		*out = from_file ? cred_open(path, true, error) : cred_parse(buf_view(&text), "the root keys", error);
	if (code == 0 && *out == NULL) {
		log_err("%s", error);
		code = DDB_EXIT_USAGE;
	}
	text_forget(&text);
	free(path);
	return code;
}

/* The first key is called "default", so that AWS's tools find one in the file. */
static void put_key(struct config_edit *e, struct buf *text, struct cred_key k, bool first)
{
	char *name = mem_fmt(SETTINGS_DOC_ROOT_KEY "%.*s", BYTES_ARG(k.id));

	if (settings_list_find(&e->doc.list, name) == NULL) {
		k.profile = first ? BYTES_LIT("default") : k.id;
		config_travel_print_key(text, &k);
		settings_list_put(&e->doc.list, name, BYTES_LIT("sealed"));
	}
	free(name);
}

static int store_keys(struct config_edit *e, const struct key_change *c, const struct cred *keys)
{
	struct buf text = { 0 };
	size_t n = 0;
	int code = 0;

	settings_msg_unset_all(&e->doc, SETTINGS_DOC_ROOT_KEY);
	buf_str(&text, HEAD);
	for (size_t i = 0; code == 0 && i < cred_count(keys); i++) {
		const struct cred_key *k = cred_at(keys, i);

		if (c->revoke != NULL && bytes_is(k->id, c->revoke))
			continue;
		if (!settings_msg_is_name(k->id)) {
			log_err("the id of root key %.*s has characters other than letters, digits and _.-; replace it "
			        "in %s/credentials",
			        BYTES_ARG(k->id), e->home);
			code = DDB_EXIT_USAGE;
		}
		put_key(e, &text, *k, n++ == 0);
	}
	if (code == 0 && c->add != NULL)
		put_key(e, &text, (struct cred_key){ .id = bytes_str(c->add->id), .secret = bytes_str(c->add->secret) },
		        false);
	if (code == 0 && n == 0) {
		log_err("%s is a root key, and the last one; create another first, with `ddb key create --root`",
		        c->revoke);
		code = DDB_EXIT_USAGE;
	} else if (code == 0 && n + (c->add != NULL) > KEYS_MAX) {
		log_err("a cluster can have at most %d root keys; give applications keys of their own: `ddb key create "
		        "USER`",
		        KEYS_MAX);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = config_edit_seal(e, SETTINGS_COPY_ROOT_KEYS, buf_view(&text));
	settings_msg_keep(&e->doc, SETTINGS_PART_ROOT_KEYS);
	text_forget(&text);
	return code;
}

/* A peer without a profile takes our calls because it has the same first root key. */
static void warn_of_peers(const struct config_edit *e, const struct cred *keys, const char *id)
{
	for (size_t i = 0; i < e->cluster->peers_n && cred_count(keys) > 1 && bytes_is(cred_first(keys)->id, id); i++) {
		const struct cluster_peer *p = &e->cluster->peers[i];
		char *here = home_region_of(e->home, p->region);

		if (p->profile == NULL && here == NULL)
			log_warn("requests to %s were signed with the revoked root key, and now use the next root key; "
			         "if that region does not have this key, run `ddb region add %s URL --profile NAME`",
			         p->region, p->region);
		free(here);
	}
}

static int plan(struct config_edit *e, void *arg)
{
	bool kept = settings_msg_keeps(&e->doc, SETTINGS_PART_ROOT_KEYS);
	struct key_change *c = arg;
	struct cred *keys = NULL;
	int code;

	if (!kept && !c->adopt && config_hosts_differ(e->rpc, e->cluster, SETTINGS_PART_ROOT_KEYS)) {
		log_err("the hosts have different root keys, so this change would lose some keys; first run `ddb key "
		        "adopt` on the host whose keys all hosts should use");
		return DDB_EXIT_NEGATIVE;
	}
	code = read_keys(e, !kept || c->adopt, &keys);
	if (code == 0 && c->revoke != NULL && !c->sent && cred_find(keys, bytes_str(c->revoke)) == NULL) {
		log_err("%s is a root key only on this host, not in the cluster; see `ddb status`", c->revoke);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0 && c->revoke != NULL)
		warn_of_peers(e, keys, c->revoke);
	if (code == 0)
		code = store_keys(e, c, keys);
	if (c->adopt)
		buf_str(&e->event, "the root keys of one host were given to all");
	else
		buf_fmt(&e->event, "root key %s was %s", c->add != NULL ? c->add->id : c->revoke,
		        c->add != NULL ? "made" : "revoked");
	c->sent = true;
	cred_free(keys);
	return code;
}

static int run(struct config_edit *e, struct key_change *c)
{
	char *first = home_region_first(e->home);
	bool shares = strcmp(first, e->home) != 0;

	if (shares)
		log_err("the regions of %s share the first region's root keys; run this command without --region",
		        first);
	free(first);
	return shares ? DDB_EXIT_USAGE : config_edit_run(e, settings_msg_part_name(SETTINGS_PART_ROOT_KEYS), plan, c);
}

int config_keys_add(struct config_edit *e, const struct cred_fresh *key)
{
	return run(e, &(struct key_change){ .add = key });
}

int config_keys_revoke(struct config_edit *e, const char *id)
{
	return run(e, &(struct key_change){ .revoke = id });
}

int config_keys_adopt(struct config_edit *e)
{
	return run(e, &(struct key_change){ .adopt = true });
}

/* --- the keys of the archive */

static int plan_archive_keys(struct config_edit *e, void *arg)
{
	(void)arg;
	buf_str(&e->event, "the archive's keys of one host were given to all");
	return config_travel_archive_keys(e);
}

int config_keys_adopt_archive(struct config_edit *e)
{
	int code;

	if (!home_has(e->home, SETTINGS_ARCHIVE_KEY_FILE)) {
		log_err("%s has no " SETTINGS_ARCHIVE_KEY_FILE "; run this command on a host that has one", e->home);
		return DDB_EXIT_USAGE;
	}
	code = config_edit_run(e, SETTINGS_COPY_ARCHIVE_KEYS, plan_archive_keys, NULL);
	return code != 0 ? code : config_hosts_await_same(e->rpc, e->cluster, SETTINGS_OF_ARCHIVE_KEYS);
}
