/* kit: `ddb kit`, which saves, checks and loads the recovery kit.  See ddb-kit(1). */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/access_client.h"
#include "access/document.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "config/config_edit.h"
#include "crypto/host_keys.h"
#include "crypto/key_list.h"
#include "grammar/verb.h"
#include "home/home.h"
#include "home/home_region.h"
#include "kit/kit_archive.h"
#include "kit/kit_home.h"
#include "kit/kit_load.h"
#include "os/privilege.h"
#include "settings/copy/settings_copy.h"

#define SAVE_IT "run `ddb kit save FILE`, and keep that file outside the cluster, together with any earlier kits"
#define KEY_IS_MISSING "the archive needs a key that this cluster does not have"
#define FIND_IT "keep all kits, and run `ddb kit load FILE` with one that has the key"

struct kit_job {
	struct home_opts where;
	bool force, drop_unused;
	const char *file, *merge; /* NULL: not given */
	char *home;
	struct cluster cluster;
	struct kit own;           /* what the home gives now */
	struct kit given, merged; /* the contents of file and merge, if they were read */
	struct kit saved;         /* what save writes */
};

static int read_own(struct kit_job *j)
{
	if (j->cluster.archive.url == NULL) {
		log_err("the cluster has no archive outside its home, so no kit could recover it; first run `ddb "
		        "config set archive s3://BUCKET`");
		return DDB_EXIT_NEGATIVE;
	}
	return kit_home_read(j->home, &j->cluster, &j->own) ? 0 : DDB_EXIT_USAGE;
}

/* k is zeroed, and needs kit_text_fini in either case. */
static int read_kit(const char *file, struct kit *k)
{
	struct buf text, why = { 0 };
	int code = document_read_text(file, KIT_TEXT_BYTES_MAX, &text);

	if (code == 0 && !kit_text_parse(buf_view(&text), k, &why)) {
		log_err("%s: %.*s; see ddb-kit(1)", document_name(file), BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	}
	text_forget(&text);
	buf_fini(&why);
	return code;
}

static bool is_of_this_cluster(const struct kit_job *j, const struct kit *k)
{
	return bytes_eq(kit_text_line(&j->own, KIT_CLUSTER), kit_text_line(k, KIT_CLUSTER));
}

/* --- check */

/* A missing key is reported first, because a new kit would not have that key either. */
static int check_file(struct kit_job *j)
{
	const char *name = document_name(j->file), *line;
	int code = read_kit(j->file, &j->given);
	size_t extra;

	if (code != 0)
		return code;
	if (!is_of_this_cluster(j, &j->given)) {
		log_err("%s is the kit of another cluster", name);
		return DDB_EXIT_NEGATIVE;
	}
	extra = kit_text_count_missing(&j->own, &j->given, KIT_ARCHIVE_KEYS);
	line = kit_text_difference(&j->own, &j->given);
	if (kit_archive_misses_key(j->home)) {
		if (extra > 0)
			log_err(KEY_IS_MISSING "; %s has additional keys, so run `ddb kit load %s`", name, j->file);
		else
			log_err(KEY_IS_MISSING "; " FIND_IT);
		return DDB_EXIT_NEGATIVE;
	}
	if (extra > 0)
		log_info("note: %s has archive keys that this cluster does not have; `ddb kit load %s` adds them", name,
		         j->file);
	if (line != NULL)
		log_err("%s is stale: the cluster now has a different %s; " SAVE_IT, name, line);
	return line != NULL ? DDB_EXIT_NEGATIVE : 0;
}

static int check_last(const struct kit_job *j)
{
	enum kit_state state = kit_home_state(j->home, &j->cluster);

	if (kit_archive_misses_key(j->home)) {
		log_err(KEY_IS_MISSING "; " FIND_IT);
		return DDB_EXIT_NEGATIVE;
	}
	if (state == KIT_NEVER_SAVED)
		log_err("no recovery kit was saved; " SAVE_IT);
	else if (state == KIT_STALE)
		log_err("the last recovery kit is stale: the archive or a key has changed; " SAVE_IT);
	return state == KIT_CURRENT ? 0 : DDB_EXIT_NEGATIVE;
}

static int check(void *job)
{
	struct kit_job *j = job;
	int code = read_own(j);

	if (code == 0)
		code = j->file != NULL ? check_file(j) : check_last(j);
	return code == 0 ? out_write(BYTES_LIT("The recovery kit is current.\n")) : code;
}

/* --- save */

/*
 * A kit may hold the only copy of a key: the cluster may have been restored from a disk snapshot that is older than
 * the key, or a clone may have made the key.  So the new kit gets all keys of the file that it replaces, and a file
 * whose keys cannot be carried over is never replaced.
 */
static int read_replaced(struct kit_job *j)
{
	struct privilege turn = privilege_for_file(j->file);
	struct stat st;
	bool exists = lstat(j->file, &st) == 0;

	privilege_end(&turn);
	if (!exists || (S_ISREG(st.st_mode) &&
	                (st.st_size == 0 || (read_kit(j->file, &j->given) == 0 && is_of_this_cluster(j, &j->given)))))
		return 0;
	log_err("%s exists, and is not a regular file with a readable kit of this cluster; choose another name",
	        j->file);
	return DDB_EXIT_USAGE;
}

static int read_merged(struct kit_job *j)
{
	int code = read_kit(j->merge, &j->merged);

	if (code != 0 || is_of_this_cluster(j, &j->merged))
		return code;
	log_err("--merge: %s is the kit of another cluster; keep it separate, or add its keys with `ddb kit load`",
	        document_name(j->merge));
	return DDB_EXIT_USAGE;
}

/* Fills j->saved.  The fingerprint is that of j->own, so that every host can compute it. */
static int compose_kit(struct kit_job *j)
{
	size_t kept;

	if (j->drop_unused && !kit_archive_needs_only_own_keys(j->home)) {
		log_err("no kit was written; omit --drop-unused to save a kit with all archive keys");
		return DDB_EXIT_NEGATIVE;
	}
	for (enum kit_part p = 0; p < KIT_PARTS; p++)
		buf_bytes(&j->saved.part[p], buf_view(&j->own.part[p]));
	if (!kit_text_merge(&j->saved, &j->given, j->drop_unused) ||
	    !kit_text_merge(&j->saved, &j->merged, j->drop_unused)) {
		log_err("the kit would have more than %d keys of one kind; keep the earlier kit and save a separate "
		        "one, or give --drop-unused",
		        KEY_LIST_KEYS_MAX);
		return DDB_EXIT_USAGE;
	}
	kept = kit_text_count_missing(&j->own, &j->saved, KIT_ARCHIVE_KEYS);
	if (kept > 0)
		log_info("note: the kit keeps %zu archive key%s that this cluster does not have", kept,
		         kept > 1 ? "s" : "");
	return 0;
}

static int write_kit(const struct kit_job *j, bool to_stdout)
{
	char *detail = mem_fmt("the recovery kit, to %s", to_stdout ? "standard output" : j->file);
	struct buf text = { 0 };
	int code;

	access_client_audit_command(j->home, "export", "key/*", detail); /* a write that fails may leak, too */
	kit_text_print(&j->saved, &text);
	if (to_stdout)
		code = out_write(buf_view(&text));
	else
		code = privilege_replace(j->file, buf_view(&text), FILE_DURABLE | FILE_SECRET) == 0 ? 0 : DDB_EXIT_IO;
	text_forget(&text);
	free(detail);
	return code;
}

static int plan_mark(struct config_edit *e, void *kit)
{
	char fingerprint[KIT_FINGERPRINT_BYTES + 1];

	kit_text_fingerprint(kit, fingerprint);
	settings_list_put(&e->doc.list, SETTINGS_DOC_FILE SETTINGS_COPY_KIT, bytes_str(fingerprint));
	buf_str(&e->event, "a recovery kit was saved");
	return 0;
}

static int mark_saved(struct kit_job *j)
{
	struct config_edit e;
	int code;

	config_edit_open(&e, j->home, &j->cluster);
	code = config_edit_run(&e, "kit", plan_mark, &j->own);
	if (!e.changed)
		log_warn("the kit is written, but the cluster has not recorded that a kit was saved; save the kit "
		         "again when the cluster is available");
	config_edit_close(&e);
	return code == 0 ? 0 : DDB_EXIT_INCOMPLETE;
}

static int save(void *job)
{
	struct kit_job *j = job;
	bool to_stdout = strcmp(j->file, "-") == 0;
	int code = read_own(j);

	if (code == 0 && !to_stdout)
		code = read_replaced(j);
	if (code == 0 && j->merge != NULL)
		code = read_merged(j);
	if (code == 0)
		code = compose_kit(j);
	if (code == 0)
		code = write_kit(j, to_stdout);
	if (code != 0)
		return code;
	if (cluster_archives_all(&j->cluster) && j->own.part[KIT_BUCKET_KEY_ID].n == 0)
		log_warn("the kit has no key for the bucket, so a recovery also needs this host's AWS profile or IAM "
		         "role");
	if (!to_stdout)
		log_info("%s gives access to all data in the archive; move it to a safe place outside the cluster",
		         j->file);
	if (!j->drop_unused && kit_archive_misses_key(j->home))
		log_warn(KEY_IS_MISSING "; " FIND_IT);
	else if (j->merge == NULL && j->given.part[KIT_CLUSTER].n == 0 &&
	         home_has(j->home, SETTINGS_COPY_DIR SETTINGS_COPY_KIT))
		log_info("note: do not discard earlier kits, which may have keys that this one does not");
	return mark_saved(j);
}

/* --- load */

static int load(void *job)
{
	struct kit_job *j = job;
	int code = read_kit(j->file, &j->given);

	return code == 0 ? kit_load(j->home, &j->cluster, &j->given, j->force) : code;
}

int kit_run(int argc, char **argv)
{
	static const struct verb verbs[] = {
		{ "check", "[FILE]", 0, 1, "", check },
		{ "save", "FILE", 1, 1, "merge drop-unused", save },
		{ "load", "FILE", 1, 1, "force", load },
		{ 0 },
	};
	struct kit_job j = { 0 };
	const struct opt opts[] = {
		OPT_STR(0, "merge", "FILE", "save: also keep the keys of this earlier kit", &j.merge),
		OPT_FLAG(0, "drop-unused", "save: omit the keys that the cluster no longer uses", &j.drop_unused),
		OPT_FLAG(0, "force", "load: proceed even if the cluster's region or account differs", &j.force),
		HOME_OPTS(j.where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb kit",
		.operands = "[check [FILE] | save FILE | load FILE]",
		.example = "ddb kit save ddb.kit && ddb kit check ddb.kit",
		.opts = opts,
		.operands_max = -1,
	};
	struct verb_line line;
	const struct verb *verb = verb_parse(&usage, verbs, argc, argv, &line);
	int code;

	umask(077);
	host_keys_forbid_core();
	j.file = line.operands > 0 ? line.operand[0] : NULL;
	code = home_region_open(&j.where, &j.home, &j.cluster);
	if (code == 0)
		code = verb->run(&j);
	kit_text_fini(&j.own);
	kit_text_fini(&j.given);
	kit_text_fini(&j.merged);
	kit_text_fini(&j.saved);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
