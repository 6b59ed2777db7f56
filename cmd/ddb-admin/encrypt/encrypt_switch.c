#include "encrypt/encrypt_switch.h"

#include <stdlib.h>

#include "admin/levels.h"
#include "base/exit.h"
#include "base/log.h"
#include "config/config_edit.h"
#include "config/config_travel.h"
#include "encrypt/census/encrypt_census.h"
#include "encrypt/encrypt_home.h"
#include "home/here.h"
#include "settings/copy/settings_copy.h"
#include "settings/copy/settings_level.h"
#include "settings/settings_archive.h"
#include "settings/settings_file.h"

/* --- the format level */

static int raise_level(const char *home, struct cluster *c)
{
	struct rpc *l = rpc_open(home, c);
	char *option = home_option(home);
	enum result r = settings_level_reach(l, c, RPC_ADMIN_PATIENCE_MS);

	if (r == RESULT_NOT_SUPPORTED)
		log_err("encryption needs format level %u; when every host runs this version, run `ddb upgrade "
		        "finish%s`, and then turn encryption on",
		        FORMAT_LEVEL_ENCRYPTION, option);
	else if (r != RESULT_OK)
		log_err("no autoadmin is active, so the cluster cannot get format level %u; see `ddb status%s`",
		        FORMAT_LEVEL_ENCRYPTION, option);
	free(option);
	rpc_close(l);
	return r == RESULT_OK              ? levels_note(home, c, FORMAT_LEVEL_ENCRYPTION)
	       : r == RESULT_NOT_SUPPORTED ? DDB_EXIT_NEGATIVE
	                                   : DDB_EXIT_UNAVAILABLE;
}

int encrypt_switch_reach_level(const char *home)
{
	struct cluster c = { 0 };
	int code = cluster_load(home, &c) == 0 ? 0 : DDB_EXIT_USAGE;

	if (code == 0 && c.level < FORMAT_LEVEL_ENCRYPTION)
		code = raise_level(home, &c);
	cluster_fini(&c);
	return code;
}

/* --- the setting */

/* Appends the names of the hosts that are not known to have a key. */
static void list_keyless(const struct home_region *region, struct buf *names)
{
	struct encrypt_census c = { 0 };

	encrypt_census_ask(&c, region);
	for (const struct encrypt_census_host *h = c.hosts; h < c.hosts + c.hosts_n; h++)
		if (h->home != NULL ? h->key == KEYRING_NONE : !h->keyed || h->plain)
			buf_fmt(names, "%s%s%s", names->n > 0 ? ", " : "", h->name,
			        h->plain ? "" : " (it does not respond)");
	encrypt_census_fini(&c);
}

/* Hosts that people have set up may share no access.key, and then hand out the archive's keys only if they must. */
static bool needs_archive_keys(const struct config_edit *e)
{
	if (!here_lacks_some(e->home, e->cluster) ||
	    settings_list_find(&e->doc.list, SETTINGS_DOC_SEALED SETTINGS_COPY_ARCHIVE_KEYS) != NULL)
		return false;
	return home_has(e->home, ACCESS_SEAL_FILE) ||
	       (e->cluster->archive.url != NULL && !home_has(e->home, SETTINGS_ARCHIVE_KEY_FILE));
}

struct change {
	bool switches, made_key;
};

/* The catalogue has a new key of the archive before any host does, so no object is left without it. */
static int plan(struct config_edit *e, void *arg)
{
	const char *name = settings_info(SETTING_ENCRYPTION)->name;
	bool shares = needs_archive_keys(e);
	struct change *c = arg;

	if (c->switches) {
		settings_list_put(&e->doc.list, name, BYTES_LIT("on"));
		buf_fmt(&e->event, "%s = on", name);
	} else {
		buf_str(&e->event, "the archive's keys were given to all hosts");
	}
	c->made_key = shares && !home_has(e->home, SETTINGS_ARCHIVE_KEY_FILE);
	return shares ? config_travel_archive_keys(e) : 0;
}

/* The archive's key cannot wait for the other hosts: this one archives nothing without it. */
static int set(const struct home_region *region, struct config_edit *e)
{
	int code = config_edit_read(e);
	struct buf keyless = { 0 };
	struct change c;

	if (code != 0 || settings_msg_demands_key(&e->doc))
		return code;
	list_keyless(region, &keyless);
	c = (struct change){ .switches = keyless.n == 0 };
	if (c.switches || needs_archive_keys(e))
		code = config_edit_run(
			e, c.switches ? settings_info(SETTING_ENCRYPTION)->name : SETTINGS_COPY_ARCHIVE_KEYS, plan, &c);
	if (e->changed && c.made_key)
		encrypt_home_tell_archive_key(e->home);
	if (!c.switches)
		log_warn("the cluster is not fully encrypted until `ddb encrypt on` has run on these hosts, too: %.*s",
		         BYTES_ARG(keyless));
	buf_fini(&keyless);
	return code;
}

int encrypt_switch_set(const struct home_region *region)
{
	struct cluster c = { 0 };
	struct config_edit e;
	int code;

	if (settings_file_is_on(region->home, SETTING_ENCRYPTION))
		return 0;
	if (cluster_load(region->home, &c) != 0)
		return DDB_EXIT_USAGE;
	config_edit_open(&e, region->home, &c);
	code = set(region, &e);
	config_edit_close(&e);
	cluster_fini(&c);
	return code;
}
