#include "kit/kit_home.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "home/home.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"
#include "settings/settings_lines.h"

struct sources {
	const char *home;
	struct settings_doc doc;
	struct access_seal seal;
};

static const struct bytes *find_pair(const struct sources *s, const char *prefix, const char *file)
{
	char *name = mem_fmt("%s%s", prefix, file);
	const struct bytes *value = settings_list_find(&s->doc.list, name);

	free(name);
	return value;
}

/* Appends nothing if the settings lack this secret.  So this also proves that the access key is the cluster's. */
static bool unseal(const struct sources *s, const char *name, struct buf *out, struct buf *why)
{
	const struct bytes *sealed = settings_list_find(&s->doc.list, name);

	if (sealed == NULL || settings_copy_unseal(&s->seal, name, *sealed, out))
		return true;
	buf_fmt(why, "%s/" ACCESS_SEAL_FILE " is missing, or not the cluster's; see `ddb status`", s->home);
	return false;
}

static bool add_access_key(struct sources *s, struct kit *k, struct buf *why)
{
	char reason[ACCESS_WHY_MAX];
	int found = access_seal_read(s->home, &s->seal, reason);

	if (found < 0)
		buf_str(why, reason);
	if (found == 1) {
		buf_hex(&k->part[KIT_ACCESS_KEY], (struct bytes){ s->seal.key, sizeof s->seal.key });
		buf_u8(&k->part[KIT_ACCESS_KEY], '\n');
	}
	return found >= 0;
}

/* This host's file may have lost keys that the other hosts use. */
static bool add_archive_keys(const struct sources *s, struct kit *k, struct buf *why)
{
	struct buf *keys = &k->part[KIT_ARCHIVE_KEYS], shared = { 0 };
	bool ok = settings_archive_read_keys(s->home, keys, why) &&
	          unseal(s, SETTINGS_DOC_SEALED SETTINGS_COPY_ARCHIVE_KEYS, &shared, why);

	if (ok && !key_list_add(keys, buf_view(&shared))) {
		buf_str(why, "the archive has too many keys; run `ddb key adopt --archive`");
		ok = false;
	}
	text_forget(&shared);
	return ok;
}

static bool add_bucket_key(const struct sources *s, struct kit *k, struct buf *why)
{
	struct buf text = { 0 };
	bool ok = unseal(s, SETTINGS_DOC_SEALED SETTINGS_COPY_BUCKET_KEY, &text, why);
	char error[CRED_ERROR_MAX];
	struct cred *key = text.n > 0 ? cred_parse(buf_view(&text), "the key for the bucket", error) : NULL;

	if (key != NULL) {
		buf_fmt(&k->part[KIT_BUCKET_KEY_ID], "%.*s\n", BYTES_ARG(cred_first(key)->id));
		buf_fmt(&k->part[KIT_BUCKET_SECRET], "%.*s\n", BYTES_ARG(cred_first(key)->secret));
	} else if (text.n > 0) {
		buf_str(why, error);
		ok = false;
	}
	cred_free(key);
	text_forget(&text);
	return ok;
}

/* After add_bucket_key.  The words lose the profile and the file, if the kit has what those stand for. */
static void add_archive(const struct sources *s, struct cluster_archive a, struct kit *k)
{
	const char *file = a.cacert != NULL ? settings_msg_after(a.cacert, SETTINGS_COPY_DIR) : NULL;
	const struct bytes *pem = file != NULL ? find_pair(s, SETTINGS_DOC_FILE, file) : NULL;
	struct settings_doc one = { 0 };

	for (struct bytes rest = pem != NULL ? *pem : BYTES_NONE; rest.n > 0;) {
		struct bytes line = text_line(&rest);

		if (line.n > 0)
			buf_fmt(&k->part[KIT_CACERT], "%.*s\n", BYTES_ARG(line));
	}
	if (pem != NULL)
		a.cacert = NULL;
	if (k->part[KIT_BUCKET_KEY_ID].n > 0)
		a.profile = NULL;
	settings_lines_store(&one, &(struct cluster){ .archive = a }, SETTINGS_PART_ARCHIVE);
	buf_fmt(&k->part[KIT_ARCHIVE], "%s\n", settings_list_get(&one.list, SETTINGS_DOC_ARCHIVE));
	settings_msg_fini(&one);
}

bool kit_home_read(const char *home, const struct cluster *c, struct kit *k)
{
	struct sources s = { .home = home };
	struct buf why = { 0 };
	bool ok;

	settings_copy_load(home, &s.doc);
	buf_hex(&k->part[KIT_CLUSTER], (struct bytes){ c->id, sizeof c->id });
	buf_u8(&k->part[KIT_CLUSTER], '\n');
	buf_fmt(&k->part[KIT_REGION], "%s\n", c->region);
	buf_fmt(&k->part[KIT_ACCOUNT], "%s\n", cluster_account(c));
	ok = add_access_key(&s, k, &why) && add_archive_keys(&s, k, &why) && add_bucket_key(&s, k, &why);
	add_archive(&s, c->archive, k);
	access_seal_wipe(&s.seal);
	settings_msg_fini(&s.doc);
	return log_unless(ok, &why);
}

enum kit_state kit_home_state(const char *home, const struct cluster *c)
{
	char saved[2 * KIT_FINGERPRINT_BYTES], now[KIT_FINGERPRINT_BYTES + 1];
	struct kit k = { 0 };
	bool ok;

	if (!home_read_line(home, SETTINGS_COPY_DIR SETTINGS_COPY_KIT, saved, sizeof saved))
		return KIT_NEVER_SAVED;
	ok = kit_home_read(home, c, &k);
	kit_text_fingerprint(&k, now);
	kit_text_fini(&k);
	return !ok ? KIT_UNKNOWN : strcmp(saved, now) == 0 ? KIT_CURRENT : KIT_STALE;
}
