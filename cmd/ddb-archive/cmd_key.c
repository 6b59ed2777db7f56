/* ddb-archive key: generates, adds and removes the archive's keys, and counts and rewrites their objects. */
#include <stdlib.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/spawn.h"
#include "base/text.h"
#include "cli/report.h"
#include "cmd.h"
#include "crypto/host_keys.h"
#include "folder/folder.h"
#include "home/here.h"
#include "home/home.h"
#include "keys/key_rewrite.h"
#include "os/privilege.h"
#include "repo/encrypt.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"
#include "timeline/timeline.h"

#define SHARE_MS 120000
#define KIT_CHECK_MS 30000

struct key_command {
	struct archive_options o;
	struct archive a;
	char *path; /* of the key file */
	bool count, rewrite, json;
	const char *add;
	uint64_t remove;
};

/* --- the key file ------------------------------------------------------------------------------------------------- */

static bool is_in_home(const char *path, const char *home)
{
	char *dir = file_dir_of(path);
	bool is = file_is_same(dir, home);

	free(dir);
	return is;
}

/* The router writes the home's key file, too, while it holds this lock. */
static int edit_keys(const struct key_command *k, const struct encrypt_edit *e)
{
	const char *home = k->a.home;
	struct cluster c = { 0 };
	struct buf why = { 0 };
	int lock = cluster_lock(home, &c), code = DDB_EXIT_IO;

	if (lock >= 0 && encrypt_edit_keys(is_in_home(k->path, home) ? home : NULL, k->path, e, &why) == 0)
		code = 0;
	if (why.n > 0)
		log_err("%.*s", BYTES_ARG(why));
	if (lock >= 0)
		close(lock);
	cluster_fini(&c);
	buf_fini(&why);
	return code;
}

/* --- new keys ----------------------------------------------------------------------------------------------------- */

static bool others_need_keys(const struct key_command *k)
{
	return k->o.key_file == NULL && k->a.cluster.archive.url != NULL && here_lacks_some(k->a.home, &k->a.cluster);
}

/* Returns false if the other hosts should have got the key, and some may lack it. */
static bool share_key(const struct archive *a, const char *path)
{
	char *program = spawn_sibling("ddb");
	const char *const args[] = { program, "key", "adopt", "--archive", "--home", a->home, NULL };
	struct settings_doc doc;
	bool travels = settings_copy_load(a->home, &doc) && settings_msg_keeps(&doc, SETTINGS_PART_ARCHIVE), shared;
	int status;

	shared = travels &&
	         spawn_run(&(struct spawn_opts){ .args = args, .in = SPAWN_NULL }, SHARE_MS, NULL, &status) == 0 &&
	         status == 0;
	if (!shared)
		log_warn("the other hosts also need the archive keys in %s; run `ddb key adopt --archive` to send them",
		         path);
	settings_msg_fini(&doc);
	free(program);
	return shared || !travels;
}

/* Another cluster may share the repository, so this is no reason to refuse. */
static void warn_of_other_keys(const struct key_command *k)
{
	bool announced;

	if (repo_is_announced(k->a.repo, &announced) == REPO_OK && announced)
		log_warn("the repository already contains encrypted objects, which the new key cannot decrypt; if they "
		         "are this cluster's, add their keys with `ddb-archive key --add FILE`");
}

/* Any commit encrypts a plain manifest.  One that this host cannot read does not keep it from adding keys. */
static int encrypt_manifest(struct archive *a)
{
	struct folder_info info;

	if (folder_try_refresh(a) != REPO_OK || folder_info(a, &info) != 0 || info.is_legacy ||
	    info.key_id != KEYRING_NONE)
		return 0;
	return folder_commit(a, NULL, NULL);
}

/*
 * Stop processes without the key from writing plaintext.  An encrypted manifest does that.  The announcement is for
 * folders that are empty or have format 1, and for earlier versions.
 */
static int announce_key(const struct key_command *k, bool is_first)
{
	struct archive_options with = k->o;
	struct buf line = { 0 };
	enum repo_result r;
	struct archive a;
	int code;

	if (is_first && k->add == NULL)
		warn_of_other_keys(k);
	with.key_file = k->path;
	code = timeline_open(&a, &with);
	if (code == 0) {
		r = repo_announce_key(a.repo);
		code = r == REPO_OK ? encrypt_manifest(&a) : archive_failed(&a, "key", r);
	}
	if (code == 0 && !k->o.quiet) {
		buf_fmt(&line,
		        "key " KEYRING_ID
		        " is in %s; without this file the archive cannot be read: keep a copy elsewhere\n",
		        repo_key(a.repo), k->path);
		code = out_write(buf_view(&line));
		if (k->o.key_file == NULL && home_has(a.home, SETTINGS_COPY_DIR SETTINGS_COPY_KIT))
			log_warn("the recovery kit needs this archive key; run `ddb kit save FILE` now");
		else if (home_has(a.home, HOST_KEYS_FILE) && is_in_home(k->path, a.home))
			log_warn("the archive key file is encrypted with the host key; `ddb encrypt cat FILE` prints "
			         "an unencrypted copy");
	}
	timeline_close(&a);
	buf_fini(&line);
	return code;
}

static int read_keys(const char *path, struct buf *list)
{
	struct buf why = { 0 };
	bool ok = encrypt_read_keys(path, list, &why);

	if (!ok)
		buf_fmt(&why, "; if this is a recovery kit, add its keys with `ddb kit load %s`", path);
	return log_unless(ok, &why) ? 0 : DDB_EXIT_USAGE;
}

static int add_keys(const struct key_command *k)
{
	bool is_first = !privilege_exists(k->path), shared;
	struct buf list = { 0 };
	int code = k->add != NULL ? read_keys(k->add, &list) : 0;

	if (code == 0)
		code = edit_keys(k, &(struct encrypt_edit){ .generate = k->add == NULL, .append = buf_view(&list) });
	text_forget(&list);
	if (code != 0)
		return code;
	shared = !others_need_keys(k) || share_key(&k->a, k->path);
	code = announce_key(k, is_first);
	return code == 0 && !shared ? DDB_EXIT_INCOMPLETE : code;
}

/* --- old keys ----------------------------------------------------------------------------------------------------- */

static const char *state_of(const struct archive *a, const struct key_usage *u, uint64_t key)
{
	if (key == KEYRING_NONE)
		return "plain";
	if (!repo_has_key(a->repo, key))
		return "missing";
	if (key == u->key)
		return "current";
	if (!key_tally_has(&u->tally, key))
		return "unused";
	return key_tally_bytes(&u->tally, key) > 0 ? "old" : key_usage_is_in_doubt(a) ? "unsure" : "recent";
}

static int show_usage(const struct key_command *k, const struct key_usage *u)
{
	struct key_tally all = { 0 };
	struct report r;

	for (size_t i = 0; repo_key_at(k->a.repo, i) != KEYRING_NONE; i++)
		key_tally_add(&all, repo_key_at(k->a.repo, i), 0);
	if (key_tally_has(&u->tally, KEYRING_NONE)) /* before the missing keys */
		key_tally_add(&all, KEYRING_NONE, 0);
	key_tally_merge(&all, &u->tally);
	report_begin(&r, k->json);
	for (size_t i = 0; i < all.n; i++) {
		uint64_t key = all.v[i].key;
		struct keyring_name name = keyring_name(key);

		REPORT_ROW(&r, { "key", .text = name.text }, { "state", .text = state_of(&k->a, u, key) },
		           { "size", REPORT_BYTES, .number = all.v[i].bytes });
	}
	key_tally_fini(&all);
	return report_end(&r);
}

static int check_rewritten(const struct key_command *k, const struct key_usage *u)
{
	int code = 0;

	for (size_t i = 0; i < u->tally.n; i++) {
		const struct key_tally_entry *e = &u->tally.v[i];

		if (!repo_has_key(k->a.repo, e->key)) {
			log_err("objects are encrypted with the key " KEYRING_ID
			        ", which is missing from %s; add it with --add FILE",
			        e->key, k->path);
			return DDB_EXIT_REFUSED;
		}
		if (e->key != u->key && e->bytes > 0)
			code = DDB_EXIT_INCOMPLETE;
	}
	if (code != 0)
		log_err("some objects are still unencrypted or use an old key; if they were written during the "
		        "rewrite, run this command again");
	return code;
}

static int remove_key(struct key_command *k, const struct key_usage *u)
{
	const char *why = NULL;
	int code;

	if (!repo_has_key(k->a.repo, k->remove))
		why = "the key file does not have it";
	else if (k->remove == u->key)
		why = "it is the current key for new objects; first run `ddb-archive key` to create a new one";
	else if (key_tally_bytes(&u->tally, k->remove) > 0)
		why = "some objects are still encrypted with it; run `ddb-archive key --rewrite` first";
	else if (folder_try_refresh(&k->a) != REPO_OK)
		why = "cannot read the manifest to check whether the archive of an earlier cluster needs the key; see "
		      "`ddb status`";
	else if (key_usage_is_in_doubt(&k->a))
		why = "the archive is missing or was replaced, and the key may be needed if you get the original back; "
		      "see `ddb status`";
	else if (key_tally_has(&u->tally, k->remove))
		why = "the key file has just changed, so a write may still use it; try again in two minutes";
	if (why != NULL) {
		log_err("the key " KEYRING_ID " was not removed: %s", k->remove, why);
		return DDB_EXIT_NEGATIVE;
	}
	code = edit_keys(k, &(struct encrypt_edit){ .remove = k->remove });
	if (code == 0 && others_need_keys(k))
		log_warn("also remove this key on each other host, and then run `ddb key adopt --archive`");
	return code;
}

/*
 * A key that `ddb encrypt` has made is not announced yet.  An archive that is still empty gets it with a later count.
 */
static void announce_counted_key(const struct key_command *k, const struct key_usage *u)
{
	bool announced, has_objects = false;

	for (size_t i = 0; i < u->tally.n; i++)
		has_objects |= u->tally.v[i].bytes > 0;
	if (has_objects && u->key != KEYRING_NONE && k->o.key_file == NULL && home_has(k->a.home, HOST_KEYS_FILE) &&
	    repo_is_announced(k->a.repo, &announced) == REPO_OK && !announced &&
	    repo_announce_key(k->a.repo) != REPO_OK)
		log_warn("key: %s", repo_why(k->a.repo));
}

static int use_count(struct key_command *k, const struct key_usage *u)
{
	int code;

	announce_counted_key(k, u);
	if (k->remove != KEYRING_NONE)
		return remove_key(k, u);
	code = k->o.quiet ? 0 : show_usage(k, u);
	return code == 0 && k->rewrite ? check_rewritten(k, u) : code;
}

/*
 * Only `ddb kit` can compare the last kit with the present keys.  Scripts may rely on a rewrite, so it is not refused.
 */
static void warn_of_kits(const struct key_command *k)
{
	char *program = spawn_sibling("ddb");
	const char *const args[] = { program, "kit", "check", "--home", k->a.home, NULL };
	const struct spawn_opts check = { .args = args, .in = SPAWN_NULL, .out = SPAWN_NULL, .err = SPAWN_NULL };
	int status;

	if (!k->o.quiet)
		log_warn("after the rewrite, recovery kits and key files without the key " KEYRING_ID
		         " no longer open the archive",
		         repo_key(k->a.repo));
	if (k->o.key_file == NULL && home_has(k->a.home, SETTINGS_COPY_DIR SETTINGS_COPY_KIT) &&
	    (spawn_run(&check, KIT_CHECK_MS, NULL, &status) != 0 || status != 0))
		log_warn("the last recovery kit is out of date.  After the rewrite, a kit without the current archive "
		         "key cannot recover any backup; run `ddb kit save FILE` now");
	free(program);
}

static int go_through_objects(struct key_command *k)
{
	struct key_usage u = { .began = 0 };
	struct cron cron;
	int code;

	if (k->rewrite && repo_key(k->a.repo) == KEYRING_NONE) {
		log_err("there is no %s; run `ddb-archive key` to create it", k->path);
		return DDB_EXIT_USAGE;
	}
	if (k->rewrite)
		warn_of_kits(k);
	code = cron_begin(&cron, &k->a, "key", k->rewrite ? CRON_REWRITE : 0, &(struct cron_options){ .max_ms = 0 });
	if (code == 0)
		code = k->rewrite ? key_rewrite_run(&k->a, &cron, &u) : key_usage_count(&k->a, &cron, &u);
	code = cron_end(&cron, code);
	if (code == 0)
		code = use_count(k, &u);
	key_usage_fini(&u);
	return code;
}

/* --- the command -------------------------------------------------------------------------------------------------- */

/* The archive is opened first, so that no key is generated for a repository that cannot be used. */
static int run(struct key_command *k)
{
	bool scans = k->count || k->rewrite || k->remove != KEYRING_NONE;
	struct archive_options o = k->o;
	int code;

	if (!scans)
		o.key_file = NULL; /* it need not exist yet */
	code = timeline_open(&k->a, &o);
	if (code == 0) {
		k->path = k->o.key_file != NULL ? mem_str(k->o.key_file)
		                                : mem_fmt("%s/" SETTINGS_ARCHIVE_KEY_FILE, k->a.home);
		code = scans ? go_through_objects(k) : add_keys(k);
	}
	timeline_close(&k->a);
	free(k->path);
	return code;
}

int cmd_key(int argc, char **argv)
{
	struct key_command k = { .path = NULL };
	const char *id = NULL;
	const struct opt opts[] = {
		OPT_FLAG(0, "count", "only show how many bytes each key has encrypted", &k.count),
		OPT_FLAG(0, "rewrite", "only re-encrypt all objects with the first key", &k.rewrite),
		OPT_STR(0, "add", "FILE", "only append the keys of another key file", &k.add),
		OPT_STR(0, "remove", "ID", "only remove this key, which no object may still need", &id),
		OPT_FLAG('j', "json", "with --count: print one JSON object per line", &k.json),
		ARCHIVE_OPTS(k.o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive key",
		.what = "generate a key that encrypts all new objects",
		.example = "ddb-archive key && ddb-archive key --rewrite",
		.opts = opts,
	};

	opt_parse(&usage, argc, argv);
	if (k.count + k.rewrite + (k.add != NULL) + (id != NULL) > 1)
		opt_fail(&usage, "give only one of --count, --rewrite, --add and --remove");
	if (k.json && !k.count && !k.rewrite)
		opt_fail(&usage, "--json needs --count or --rewrite");
	if (id != NULL && (!keyring_parse_id(bytes_str(id), &k.remove) || k.remove == KEYRING_NONE))
		opt_fail(&usage, "--remove %s: an id has 16 hexadecimal digits, as --count shows it", id);
	return run(&k);
}
