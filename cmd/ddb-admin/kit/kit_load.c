#include "kit/kit_load.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "config/config_bucket.h"
#include "config/config_cluster.h"
#include "config/config_edit.h"
#include "crypto/key_list.h"
#include "home/home.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"

struct loading {
	const struct kit *kit;
};

static int check_identity(const struct cluster *c, const struct kit *k, bool force)
{
	struct bytes region = kit_text_line(k, KIT_REGION), account = kit_text_line(k, KIT_ACCOUNT);
	uint8_t id[sizeof c->id];

	if (bytes_hex(kit_text_line(k, KIT_CLUSTER), id, sizeof id) && memcmp(id, c->id, sizeof id) == 0)
		log_err("this is the cluster's own kit; load it into a new cluster when this one is lost");
	else if (!force && !(bytes_is(region, c->region) && bytes_is(account, cluster_account(c))))
		log_err("the lost cluster had another region or account, which its policies and clients may name; make "
		        "the new cluster with --region %.*s --account %.*s, or give --force",
		        BYTES_ARG(region), BYTES_ARG(account));
	else
		return 0;
	return DDB_EXIT_USAGE;
}

/* The cluster's own keys stay first, so that the old kit does not open new objects. */
static int merge_archive_keys(struct config_edit *e, struct bytes lost)
{
	struct buf keys = { 0 }, shared = { 0 }, why = { 0 };
	int code = log_unless(settings_archive_read_keys(e->home, &keys, &why), &why) ? 0 : DDB_EXIT_USAGE;

	if (code == 0 && settings_list_find(&e->doc.list, SETTINGS_DOC_SEALED SETTINGS_COPY_ARCHIVE_KEYS) != NULL)
		code = config_edit_unseal(e, SETTINGS_COPY_ARCHIVE_KEYS, &shared);
	if (keys.n + shared.n == 0)
		key_list_generate(&keys);
	if (code == 0 && !(key_list_add(&keys, buf_view(&shared)) && key_list_add(&keys, lost))) {
		log_err("the archive would have more than %d keys; delete unused ones from the kit", KEY_LIST_KEYS_MAX);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = config_edit_seal(e, SETTINGS_COPY_ARCHIVE_KEYS, buf_view(&keys));
	text_forget(&shared);
	text_forget(&keys);
	return code;
}

static int plan_keys(struct config_edit *e, void *arg)
{
	const struct kit *k = ((const struct loading *)arg)->kit;
	struct bytes id = kit_text_line(k, KIT_CLUSTER);
	int code = 0;

	if (k->part[KIT_ARCHIVE_KEYS].n > 0)
		code = merge_archive_keys(e, buf_view(&k->part[KIT_ARCHIVE_KEYS]));
	if (code == 0 && k->part[KIT_ACCESS_KEY].n > 0)
		code = config_edit_seal(e, SETTINGS_COPY_LOST_SEAL, buf_view(&k->part[KIT_ACCESS_KEY]));
	buf_fmt(&e->event, "the keys in the recovery kit of cluster %.*s were added", BYTES_ARG(id));
	return code;
}

static int set_archive(const char *home, const struct cluster *c, const struct kit *k)
{
	const struct cred_key key = { .id = kit_text_line(k, KIT_BUCKET_KEY_ID),
		                      .secret = kit_text_line(k, KIT_BUCKET_SECRET) };
	struct bytes words = kit_text_line(k, KIT_ARCHIVE), pem = buf_view(&k->part[KIT_CACERT]);
	char *cacert = mem_fmt("%s/run/kit-%d.pem", home, (int)getpid());
	char *value = pem.n > 0 ? mem_fmt("%.*s cacert \"%s\"", BYTES_ARG(words), cacert) : mem_copy(words.p, words.n);
	int code = pem.n == 0 || file_replace(cacert, pem, 0) == 0 ? 0 : DDB_EXIT_IO;

	if (key.id.n > 0)
		config_bucket_use_key(&key);
	if (code == 0)
		code = config_cluster_change(home, c, SETTINGS_DOC_ARCHIVE, value, false);
	if (code != 0)
		log_err("the kit's keys are loaded; if the archive has moved, or its bucket has a new key, go on with "
		        "`ddb config set archive`");
	unlink(cacert);
	free(cacert);
	free(value);
	return code;
}

/* The keys come first, because the agent writes nothing to an encrypted repository without a key. */
int kit_load(const char *home, const struct cluster *c, const struct kit *k, bool force)
{
	int code = check_identity(c, k, force);
	struct config_edit e;

	if (code != 0)
		return code;
	config_edit_open(&e, home, c);
	code = config_edit_run(&e, "kit", plan_keys, &(struct loading){ k });
	config_edit_close(&e);
	if (code == 0 && c->archive.url == NULL)
		return set_archive(home, c, k);
	if (code == 0)
		log_info("note: this cluster keeps its archive %s", c->archive.url);
	return code;
}
