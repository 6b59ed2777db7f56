#include "kit/kit_load.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "access/access_client.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "config/config_bucket.h"
#include "config/config_cluster.h"
#include "config/config_edit.h"
#include "crypto/key_list.h"
#include "crypto/sealed_file.h"
#include "home/here.h"
#include "home/home.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"

struct loading {
	const struct kit *kit;
};

static bool is_own_kit(const struct cluster *c, const struct kit *k)
{
	uint8_t id[sizeof c->id];

	return bytes_hex(kit_text_line(k, KIT_CLUSTER), id, sizeof id) && memcmp(id, c->id, sizeof id) == 0;
}

/* If the kit does not have the first key of this list, it is older than the list. */
static bool has_first_key(const struct kit *k, struct bytes list)
{
	return list.n == 0 || bytes_contains(buf_view(&k->part[KIT_ARCHIVE_KEYS]), text_line(&list));
}

/*
 * The first key of the list encrypts new objects, on every host that gains a key from it.  It must stay the same, so
 * the kit's keys come last.  With several hosts the settings have the current key, and this host's file may be out of
 * date.  A single host rotates its key in the file alone.
 * If the current key is lost, the cluster's own kit says which one it was.  A successor without a key generates one
 * instead, so that the lost cluster's kit does not open new objects.
 */
static int merge_archive_keys(struct config_edit *e, const struct kit *k)
{
	struct buf keys = { 0 }, file = { 0 }, shared = { 0 }, why = { 0 };
	int code = log_unless(settings_archive_read_keys(e->home, &file, &why), &why) ? 0 : DDB_EXIT_USAGE;
	bool shared_first = here_lacks_some(e->home, e->cluster);

	if (code == 0 && settings_list_find(&e->doc.list, SETTINGS_DOC_SEALED SETTINGS_COPY_ARCHIVE_KEYS) != NULL)
		code = config_edit_unseal(e, SETTINGS_COPY_ARCHIVE_KEYS, &shared);
	if (file.n == 0 && !shared_first && is_own_kit(e->cluster, k) && has_first_key(k, buf_view(&shared)))
		key_list_add(&keys, buf_view(&k->part[KIT_ARCHIVE_KEYS]));
	else if (file.n + shared.n == 0 && !is_own_kit(e->cluster, k))
		key_list_generate(&keys);
	if (code == 0 && !(key_list_add(&keys, buf_view(shared_first ? &shared : &file)) &&
	                   key_list_add(&keys, buf_view(shared_first ? &file : &shared)) &&
	                   key_list_add(&keys, buf_view(&k->part[KIT_ARCHIVE_KEYS])))) {
		log_err("the archive would have more than %d keys; remove unused ones with `ddb-archive key --remove`, "
		        "or load a copy of the kit that has fewer",
		        KEY_LIST_KEYS_MAX);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = config_edit_seal(e, SETTINGS_COPY_ARCHIVE_KEYS, buf_view(&keys));
	text_forget(&shared);
	text_forget(&file);
	text_forget(&keys);
	return code;
}

/* --- the cluster's own kit */

/* Has the cluster sealed its secrets with this key?  fingerprint: that of the catalogue, which may be empty. */
static bool is_seal_of_cluster(const struct settings_doc *doc, struct bytes fingerprint, const struct access_seal *seal)
{
	char own[ACCESS_FINGERPRINT_BYTES + 1];
	struct buf plain = { 0 };
	bool opens = false;

	access_seal_fingerprint(seal, own);
	if (fingerprint.n > 0)
		return bytes_is(fingerprint, own);
	for (size_t i = 0; i < doc->list.n && !opens; i++)
		opens = settings_msg_after(doc->list.v[i].name, SETTINGS_DOC_SEALED) != NULL &&
		        settings_copy_unseal(seal, doc->list.v[i].name, doc->list.v[i].whole, &plain);
	text_forget(&plain);
	return opens;
}

static int write_access_key(const char *home, const struct access_seal *seal)
{
	char *path = mem_fmt("%s/" ACCESS_SEAL_FILE, home);
	struct buf text = { 0 }, why = { 0 };
	bool ok;

	buf_hex(&text, (struct bytes){ seal->key, sizeof seal->key });
	buf_u8(&text, '\n');
	ok = log_unless(sealed_file_create(home, path, buf_view(&text), &why) >= 0, &why);
	if (ok)
		log_info("%s was missing, and is restored from the kit", path);
	text_forget(&text);
	free(path);
	return ok ? 0 : DDB_EXIT_IO;
}

/* For a home that has lost its access.key.  Does nothing if no key of the kit is the one that the cluster uses. */
static int restore_access_key(struct config_edit *e, const struct kit *k)
{
	struct access_set *set = access_set_new(NULL);
	struct buf keys = { 0 };
	char why[ACCESS_WHY_MAX];
	struct access_seal seal;
	bool found = false;
	int code = config_edit_read(e);

	if (code == 0 && access_client_read(e->rpc, e->cluster, RPC_ADMIN_PATIENCE_MS, set, why) != RESULT_OK) {
		log_err("%s", why);
		code = DDB_EXIT_UNAVAILABLE;
	}
	buf_bytes(&keys, buf_view(&k->part[KIT_ACCESS_KEY]));
	buf_bytes(&keys, buf_view(&k->part[KIT_EARLIER_ACCESS_KEYS]));
	for (struct bytes rest = buf_view(&keys); code == 0 && !found && key_list_next(&rest, seal.key);)
		found = is_seal_of_cluster(&e->doc, access_set_fingerprint(set), &seal);
	if (found)
		code = write_access_key(e->home, &seal);
	access_seal_wipe(&seal);
	text_forget(&keys);
	access_set_free(set);
	return code;
}

static int plan_own_keys(struct config_edit *e, void *arg)
{
	buf_str(&e->event, "the archive keys in the cluster's own recovery kit were added");
	return merge_archive_keys(e, ((const struct loading *)arg)->kit);
}

static int load_own(struct config_edit *e, const struct kit *k)
{
	int code = home_has(e->home, ACCESS_SEAL_FILE) ? 0 : restore_access_key(e, k);

	if (code == 0 && k->part[KIT_ARCHIVE_KEYS].n > 0)
		code = config_edit_run(e, "kit", plan_own_keys, &(struct loading){ k });
	if (code == 0)
		log_info("this is the cluster's own kit; the cluster now has all its archive keys, and keeps its "
		         "settings");
	return code;
}

/* --- the kit of a lost cluster */

static int check_identity(const struct cluster *c, const struct kit *k)
{
	struct bytes region = kit_text_line(k, KIT_REGION), account = kit_text_line(k, KIT_ACCOUNT);

	if (bytes_is(region, c->region) && bytes_is(account, cluster_account(c)))
		return 0;
	log_err("the lost cluster had a different region or account, which policies and clients may refer to; create "
	        "the new cluster with --region %.*s --account %.*s, or give --force",
	        BYTES_ARG(region), BYTES_ARG(account));
	return DDB_EXIT_USAGE;
}

static int plan_keys(struct config_edit *e, void *arg)
{
	const struct kit *k = ((const struct loading *)arg)->kit;
	struct bytes id = kit_text_line(k, KIT_CLUSTER);
	int code = 0;

	if (k->part[KIT_ARCHIVE_KEYS].n > 0)
		code = merge_archive_keys(e, k);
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
		log_err("the kit's keys are loaded, but setting its archive failed; if the archive has moved, or its "
		        "bucket has a new access key, use `ddb config set archive`");
	unlink(cacert);
	free(cacert);
	free(value);
	return code;
}

/* The keys come first, because the agent writes nothing to an encrypted repository without a key. */
static int load_lost(struct config_edit *e, const struct kit *k, bool force)
{
	const struct cluster *c = e->cluster;
	int code = force ? 0 : check_identity(c, k);
	char *option = home_option(e->home);

	if (code == 0)
		code = config_edit_run(e, "kit", plan_keys, &(struct loading){ k });
	if (code == 0 && c->archive.url == NULL)
		code = set_archive(e->home, c, k);
	else if (code == 0)
		log_info("note: this cluster keeps its archive %s", c->archive.url);
	if (code == 0)
		log_info("the kit is loaded; `ddb-archive recover%s` now restores the tables, users and keys", option);
	free(option);
	return code;
}

int kit_load(const char *home, const struct cluster *c, const struct kit *k, bool force)
{
	struct config_edit e;
	int code;

	config_edit_open(&e, home, c);
	code = is_own_kit(c, k) ? load_own(&e, k) : load_lost(&e, k, force);
	config_edit_close(&e);
	return code;
}
