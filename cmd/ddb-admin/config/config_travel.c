#include "config/config_travel.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/host_keys.h"
#include "crypto/key_list.h"
#include "home/here.h"
#include "home/home.h"
#include "os/privilege.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"
#include "settings/settings_lines.h"

#define CACERT_BYTES_MAX (64 << 10) /* a system's bundle is larger, and each host has its own */

int config_travel_load(struct config_edit *e, struct cluster *out)
{
	struct buf why = { 0 };
	int code = cluster_load(e->home, out) == 0 ? 0 : DDB_EXIT_IO;

	if (code == 0 && !settings_lines_apply(&e->doc, out, &why)) {
		log_err("%.*s", BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	}
	out->level = FORMAT_LEVEL_LAST;
	buf_fini(&why);
	return code;
}

void config_travel_print_key(struct buf *out, const struct cred_key *k)
{
	buf_fmt(out, "[%.*s]\naws_access_key_id = %.*s\naws_secret_access_key = %.*s\n", BYTES_ARG(k->profile),
	        BYTES_ARG(k->id), BYTES_ARG(k->secret));
	if (k->token.n > 0)
		buf_fmt(out, "aws_session_token = %.*s\n", BYTES_ARG(k->token));
}

/* --- certificates */

/* Keeps only the certificates: the file may also have a private key, and these files are not sealed. */
static void copy_certificates(struct bytes pem, struct buf *out)
{
	bool inside = false;

	while (pem.n > 0) {
		struct bytes line = text_trim(text_line(&pem));

		if (bytes_starts(line, BYTES_LIT("-----BEGIN ")))
			inside = memmem(line.p, line.n, "CERTIFICATE-----", 16) != NULL;
		if (inside)
			buf_fmt(out, "%.*s\n", BYTES_ARG(line));
		if (bytes_starts(line, BYTES_LIT("-----END ")))
			inside = false;
	}
}

/* The name follows from the contents, so a process that has read the old authority notices a new one. */
static void store_certificates(struct config_edit *e, struct bytes pem, char **cacert)
{
	uint8_t sum[HASH_SHA256_BYTES];
	char *name;

	hash_sha256(pem, sum);
	name = mem_fmt(SETTINGS_DOC_FILE "ca-%016" PRIx64 ".pem", load_be64(sum));
	settings_list_put(&e->doc.list, name, pem);
	free(*cacert);
	*cacert = mem_fmt(SETTINGS_COPY_DIR "%s", name + strlen(SETTINGS_DOC_FILE));
	free(name);
}

static bool is_stored(const struct config_edit *e, const char *cacert)
{
	const char *file = settings_msg_after(cacert, SETTINGS_COPY_DIR);
	char *name = mem_fmt(SETTINGS_DOC_FILE "%s", file != NULL ? file : "");
	bool stored = settings_list_find(&e->doc.list, name) != NULL;

	free(name);
	return stored;
}

static int read_cacert(const char *home, const char *cacert, struct buf *pem)
{
	char *path = cacert[0] == '/' ? mem_str(cacert) : mem_fmt("%s/%s", home, cacert);
	struct buf text = { 0 };

	if (privilege_read_text(path, &text) != 0)
		log_err("cacert %s: %m", path);
	else if (copy_certificates(buf_view(&text), pem), pem->n == 0)
		log_err("cacert %s has no certificate in PEM form", path);
	text_forget(&text);
	free(path);
	return pem->n > 0 ? 0 : DDB_EXIT_USAGE;
}

static int take_cacert(struct config_edit *e, char **cacert)
{
	struct buf pem = { 0 };
	int code;

	if (*cacert == NULL || is_stored(e, *cacert))
		return 0;
	code = read_cacert(e->home, *cacert, &pem);
	if (code == 0 && pem.n <= CACERT_BYTES_MAX)
		store_certificates(e, buf_view(&pem), cacert);
	else if (code == 0)
		log_info("note: %s has more than 64 KB, so it is not copied: put it on each host yourself", *cacert);
	buf_fini(&pem);
	return code;
}

int config_travel_preview_cacert(const char *home, const char *cacert, const char *path)
{
	struct buf pem = { 0 };
	int code = read_cacert(home, cacert, &pem);

	if (code == 0 && pem.n > CACERT_BYTES_MAX)
		code = symlink(cacert, path) == 0 ? 0 : file_failed(path);
	else if (code == 0)
		code = file_replace(path, buf_view(&pem), 0) == 0 ? 0 : DDB_EXIT_IO;
	buf_fini(&pem);
	return code;
}

/* c has the lines of e->doc. */
static void drop_unused(struct config_edit *e, const struct cluster *c)
{
	for (size_t i = e->doc.list.n; i-- > 0;) {
		const char *name = e->doc.list.v[i].name, *file = settings_msg_after(name, SETTINGS_DOC_FILE "ca-");
		const char *region = settings_msg_after(name, SETTINGS_DOC_SEALED SETTINGS_COPY_PEER_KEY);
		char *path = mem_fmt(SETTINGS_COPY_DIR "ca-%s", file != NULL ? file : "");

		if ((file != NULL && !settings_lines_name_file(c, path)) ||
		    (region != NULL && cluster_peer(c, region) == NULL))
			settings_list_unset(&e->doc.list, name);
		free(path);
	}
}

/* --- keys */

bool config_travel_is_needed(const struct config_edit *e, const char *profile)
{
	return here_lacks_some(e->home, e->cluster) || cred_is_in_env(profile) || privilege_caller_dir() != NULL;
}

/*
 * Hosts that share no access.key cannot unseal, and a key with a token expires.  In these cases each host looks for the
 * key itself, and reports if it finds none.  So it does for a profile with a role, whose stored key is only that role's
 * source.
 */
struct cred *config_travel_find_key(const struct config_edit *e, const char *profile)
{
	bool can_seal = !here_lacks_some(e->home, e->cluster) || home_has(e->home, ACCESS_SEAL_FILE);
	bool has_role = !cred_is_in_env(profile) && profile_has(profile, "role_arn");
	char error[CRED_ERROR_MAX];
	struct cred *found = config_travel_is_needed(e, profile) && can_seal && !has_role ? cred_stored(profile, error)
	                                                                                  : NULL;

	if (found == NULL || cred_first(found)->token.n == 0)
		return found;
	cred_free(found);
	return NULL;
}

static int take_key(struct config_edit *e, const char *file, const char *profile, const char *what)
{
	struct cred *found = config_travel_find_key(e, profile);
	struct buf text = { 0 };
	int code = 0;

	if (found != NULL) {
		struct cred_key k = *cred_first(found);

		k.profile = BYTES_LIT("default");
		config_travel_print_key(&text, &k);
		code = config_edit_seal(e, file, buf_view(&text));
		if (code == 0)
			log_info("note: all hosts will use the access key %.*s for %s; to change the key, run this "
			         "command again",
			         BYTES_ARG(k.id), what);
	} else if (here_lacks_some(e->home, e->cluster)) {
		log_info("note: the access key for %s is not copied: each host needs its own credentials", what);
	}
	text_forget(&text);
	cred_free(found);
	return code;
}

static bool must_encrypt(const struct config_edit *e)
{
	return settings_msg_demands_key(&e->doc) || home_has(e->home, HOST_KEYS_FILE);
}

int config_travel_archive_keys(struct config_edit *e)
{
	struct buf keys = { 0 }, why = { 0 };
	int code = settings_archive_read_keys(e->home, &keys, &why) ? 0 : DDB_EXIT_USAGE;

	if (code != 0)
		log_err("%.*s", BYTES_ARG(why));
	if (!must_encrypt(e))
		config_edit_drop_secret(e, SETTINGS_COPY_ARCHIVE_KEYS);
	else if (keys.n == 0 &&
	         settings_list_find(&e->doc.list, SETTINGS_DOC_SEALED SETTINGS_COPY_ARCHIVE_KEYS) == NULL)
		key_list_generate(&keys);
	if (code == 0 && keys.n > 0)
		code = config_edit_seal(e, SETTINGS_COPY_ARCHIVE_KEYS, buf_view(&keys));
	text_forget(&keys);
	buf_fini(&why);
	return code;
}

int config_travel_archive(struct config_edit *e, struct cluster *c)
{
	int code = take_cacert(e, &c->archive.cacert);

	config_edit_drop_secret(e, SETTINGS_COPY_BUCKET_KEY);
	if (code == 0 && cluster_archives_all(c) && c->archive.role == NULL)
		code = take_key(e, SETTINGS_COPY_BUCKET_KEY, c->archive.profile, "the bucket");
	if (code == 0 && c->archive.url != NULL && here_lacks_some(e->home, e->cluster) &&
	    (home_has(e->home, ACCESS_SEAL_FILE) || (must_encrypt(e) && !home_has(e->home, SETTINGS_ARCHIVE_KEY_FILE))))
		code = config_travel_archive_keys(e);
	settings_lines_store(&e->doc, c, SETTINGS_PART_ARCHIVE);
	drop_unused(e, c);
	return code;
}

int config_travel_peers(struct config_edit *e, struct cluster *c, const char *renewed)
{
	bool first = !settings_msg_keeps(&e->doc, SETTINGS_PART_PEERS);
	int code = 0;

	for (struct cluster_peer *p = c->peers; code == 0 && p < c->peers + c->peers_n; p++) {
		char *file = mem_fmt(SETTINGS_COPY_PEER_KEY "%s", p->region);

		code = take_cacert(e, &p->cacert);
		if (code == 0 && (first || (renewed != NULL && strcmp(p->region, renewed) == 0))) {
			config_edit_drop_secret(e, file);
			code = p->profile != NULL ? take_key(e, file, p->profile, p->region) : 0;
		}
		free(file);
	}
	settings_lines_store(&e->doc, c, SETTINGS_PART_PEERS);
	drop_unused(e, c);
	return code;
}
