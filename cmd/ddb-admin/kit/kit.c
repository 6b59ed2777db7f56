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
#include "grammar/verb.h"
#include "home/home_region.h"
#include "kit/kit_home.h"
#include "kit/kit_load.h"
#include "os/privilege.h"
#include "settings/copy/settings_copy.h"

#define SAVE_IT "run `ddb kit save FILE`, and keep that file outside the cluster"

struct kit_job {
	struct home_opts where;
	bool force;
	const char *file; /* NULL: not given */
	char *home;
	struct cluster cluster;
	struct kit own, given;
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

static int read_given(struct kit_job *j)
{
	struct buf text, why = { 0 };
	int code = document_read_text(j->file, KIT_TEXT_BYTES_MAX, &text);

	if (code == 0 && !kit_text_parse(buf_view(&text), &j->given, &why)) {
		log_err("%s: %.*s; see ddb-kit(1)", document_name(j->file), BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	}
	text_forget(&text);
	buf_fini(&why);
	return code;
}

static bool is_of_this_cluster(const struct kit_job *j)
{
	return bytes_eq(kit_text_line(&j->own, KIT_CLUSTER), kit_text_line(&j->given, KIT_CLUSTER));
}

/* --- check */

static int check_file(struct kit_job *j)
{
	int code = read_given(j);
	const char *line = code == 0 ? kit_text_difference(&j->own, &j->given) : NULL;

	if (line == NULL)
		return code;
	if (is_of_this_cluster(j))
		log_err("%s is stale: the cluster has another %s; " SAVE_IT, document_name(j->file), line);
	else
		log_err("%s is the kit of another cluster", document_name(j->file));
	return DDB_EXIT_NEGATIVE;
}

static int check_last(const struct kit_job *j)
{
	enum kit_state state = kit_home_state(j->home, &j->cluster);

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

/* After a disaster, the old file may be the only way to the data. */
static int check_replaceable(struct kit_job *j)
{
	struct privilege turn = privilege_for_file(j->file);
	struct stat st;
	bool exists = lstat(j->file, &st) == 0;

	privilege_end(&turn);
	if (!exists || (S_ISREG(st.st_mode) && (st.st_size == 0 || (read_given(j) == 0 && is_of_this_cluster(j)))))
		return 0;
	log_err("%s exists, and is no regular file with a kit of this cluster; choose another name, or - for standard "
	        "output",
	        j->file);
	return DDB_EXIT_USAGE;
}

static int write_kit(const struct kit_job *j, bool to_stdout)
{
	char *detail = mem_fmt("the recovery kit, to %s", to_stdout ? "standard output" : j->file);
	struct buf text = { 0 };
	int code;

	access_client_audit_command(j->home, "export", "key/*", detail); /* a write that fails may leak, too */
	kit_text_print(&j->own, &text);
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
		log_warn("the kit is written, but the cluster has not noted that; save it again when the cluster "
		         "serves");
	config_edit_close(&e);
	return code == 0 ? 0 : DDB_EXIT_INCOMPLETE;
}

static int save(void *job)
{
	struct kit_job *j = job;
	bool to_stdout = strcmp(j->file, "-") == 0;
	int code = read_own(j);

	if (code == 0 && !to_stdout)
		code = check_replaceable(j);
	if (code == 0)
		code = write_kit(j, to_stdout);
	if (code != 0)
		return code;
	if (cluster_archives_all(&j->cluster) && j->own.part[KIT_BUCKET_KEY_ID].n == 0)
		log_warn("the kit has no key for the bucket, so a recovery also needs this host's profile or role");
	if (!to_stdout)
		log_info("%s opens all data of the archive; move it to a safe place outside the cluster", j->file);
	return mark_saved(j);
}

/* --- load */

static int load(void *job)
{
	struct kit_job *j = job;
	int code = read_given(j);
	char *option = home_option(j->home);

	if (code == 0)
		code = kit_load(j->home, &j->cluster, &j->given, j->force);
	if (code == 0)
		log_info("the kit is loaded; `ddb-archive recover%s` now restores the tables, users and keys", option);
	free(option);
	return code;
}

int kit_run(int argc, char **argv)
{
	static const struct verb verbs[] = {
		{ "check", "[FILE]", 0, 1, "", check },
		{ "save", "FILE", 1, 1, "", save },
		{ "load", "FILE", 1, 1, "force", load },
		{ 0 },
	};
	struct kit_job j = { 0 };
	const struct opt opts[] = {
		HOME_OPTS(j.where),
		OPT_FLAG(0, "force", "load: also into a cluster with another region or account", &j.force),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb kit",
		.operands = "[check [FILE] | save FILE | load FILE]",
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
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
