#include "config/config_cluster.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/levels.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "calls/rpc_admin.h"
#include "config/config_bucket.h"
#include "config/config_edit.h"
#include "config/config_hosts.h"
#include "config/config_travel.h"
#include "home/here.h"
#include "home/home.h"
#include "home/home_timeline.h"
#include "os/privilege.h"
#include "os/secret.h"
#include "proto/format_level.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"
#include "settings/settings_lines.h"

#define READ_MS 3000
#define PROBE_MS 120000
#define PROBE_ARGS_MAX 24

int config_cluster_read(const char *home, const struct cluster *c, struct settings_list *out)
{
	struct config_edit e;
	enum result r;

	config_edit_open(&e, home, c);
	log_mute(true); /* failed connections are expected on a host that is stopped */
	r = config_edit_try_read(&e, READ_MS);
	log_mute(false);
	if (r != RESULT_OK && settings_copy_load(home, &e.doc))
		log_info("note: no autoadmin is active, so the cluster's settings are those that this host has last "
		         "seen");
	*out = (struct settings_list){ .version = e.doc.list.version };
	for (const struct settings_pair *p = e.doc.list.v; p < e.doc.list.v + e.doc.list.n; p++)
		if (settings_msg_is_setting(p->name))
			settings_list_set(out, p->name, p->value);
	config_edit_close(&e);
	return 0;
}

struct change {
	const char *name, *value;
	bool force;
	struct cluster wanted; /* only its archive counts */
	struct buf words;      /* the value for a bucket, completed */
	char *old;             /* the URL of the archive before the change; NULL: the default */
};

static int plan_value(struct config_edit *e, void *arg)
{
	const struct change *c = arg;

	if (c->value != NULL) {
		settings_list_put(&e->doc.list, c->name, bytes_str(c->value));
		buf_fmt(&e->event, "%s = %s", c->name, c->value);
	} else {
		settings_list_unset(&e->doc.list, c->name);
		buf_fmt(&e->event, "%s was unset", c->name);
	}
	return 0;
}

/* --- the archive */

static bool find_file(const char *named, char path[PATH_MAX])
{
	struct privilege turn = privilege_for_file(named);
	bool found = secret_path(named, path) != NULL;

	privilege_end(&turn);
	return found;
}

/* Give c the archive of this value; NULL: none. */
static int put_archive(struct cluster *c, const char *value)
{
	struct settings_doc one = { 0 };
	char path[PATH_MAX], **cacert = &c->archive.cacert;
	struct buf why = { 0 };
	int code = 0;

	settings_msg_keep(&one, SETTINGS_PART_ARCHIVE);
	if (value != NULL)
		settings_list_put(&one.list, SETTINGS_DOC_ARCHIVE, bytes_str(value));
	if (!settings_lines_apply(&one, c, &why)) {
		log_err("%.*s", BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	} else if (value != NULL && !cluster_archives_all(c) && strncmp(c->archive.url, "dir:/", 5) != 0) {
		log_err("%s: give an absolute path, as in dir:/mnt/archive", c->archive.url);
		code = DDB_EXIT_USAGE;
	} else if (*cacert != NULL && settings_msg_after(*cacert, SETTINGS_COPY_DIR) == NULL &&
	           find_file(*cacert, path)) {
		free(*cacert);
		*cacert = mem_str(path);
	}
	settings_msg_fini(&one);
	buf_fini(&why);
	return code;
}

static void add_option(const char **args, size_t *n, const char *option, const char *value)
{
	if (value != NULL) {
		args[(*n)++] = option;
		args[(*n)++] = value;
	}
}

static int run_probe(const char *home, const struct cluster_archive *a, const char *cacert)
{
	char *program = spawn_sibling("ddb-archive");
	const char *args[PROBE_ARGS_MAX] = { program, "probe", "--home", home, "--repo", a->url };
	int status, code = DDB_EXIT_UNAVAILABLE;
	size_t n = 6;

	add_option(args, &n, "--endpoint", a->endpoint);
	add_option(args, &n, "--region", a->region);
	add_option(args, &n, "--profile", a->profile);
	add_option(args, &n, "--cacert", cacert);
	add_option(args, &n, "--role", a->role);
	add_option(args, &n, "--sse", a->sse);
	add_option(args, &n, "--sse-kms-key-id", a->sse_kms_key);
	args[n] = a->path_style ? "--path-style" : NULL;
	if (spawn_run(&(struct spawn_opts){ .args = args, .in = SPAWN_NULL, .out = SPAWN_NULL }, PROBE_MS, NULL,
	              &status) != 0)
		log_err("%s: %m", program);
	else if (WIFEXITED(status))
		code = WEXITSTATUS(status);
	free(program);
	return code;
}

static int try_archive(const char *home, const struct cluster_archive *a)
{
	char *cacert = mem_fmt("%s/run/probe-%d.pem", home, (int)getpid());
	int code = a->cacert != NULL ? config_travel_preview_cacert(home, a->cacert, cacert) : 0;

	if (code == 0)
		code = run_probe(home, a, a->cacert != NULL ? cacert : NULL);
	if (code != 0)
		log_err("%s cannot be the archive, so nothing was changed", a->url);
	unlink(cacert);
	free(cacert);
	return code;
}

/* stops: the cluster would have no archive.  autoadmin lists the tables with recovery, and those to be filled. */
static int check_tables(struct config_edit *e, bool stops)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	int code = 0;

	if (rpc_admin_ask(e->rpc, e->cluster, admin_archived(BYTES_NONE, BYTES_NONE), &answer, &m) != RESULT_OK) {
		log_err("cannot ask autoadmin which tables need the archive; see `ddb status`, and try again");
		code = DDB_EXIT_UNAVAILABLE;
	}
	for (struct msg_listed_table t = { .next = m.body }; code == 0 && admin_archived_answer(t.next, &t);) {
		if (t.restoring)
			log_err("table %.*s is being restored or imported, which needs the current archive; wait for "
			        "that to finish, or give --force",
			        BYTES_ARG(t.name));
		else if (stops)
			log_err("table %.*s has point-in-time recovery, which needs an archive; set another archive, "
			        "run `ddb recovery %.*s off` first, or give --force",
			        BYTES_ARG(t.name), BYTES_ARG(t.name));
		code = t.restoring || stops ? DDB_EXIT_NEGATIVE : 0;
	}
	buf_fini(&answer);
	return code;
}

static bool moves(const struct change *c)
{
	const char *url = c->wanted.archive.url;

	return url != NULL && c->old != NULL ? strcmp(url, c->old) != 0 : url != c->old;
}

static int plan_archive(struct config_edit *e, void *arg)
{
	struct change *c = arg;
	struct cluster now = { 0 };
	int code = config_travel_load(e, &now);

	free(c->old);
	c->old = mem_str_or_null(now.archive.url);
	if (code == 0 && !c->force && moves(c))
		code = check_tables(e, c->value == NULL && here_lacks_some(e->home, e->cluster));
	if (code == 0)
		code = put_archive(&now, c->value);
	if (code == 0)
		code = config_travel_archive(e, &now);
	if (code == 0 && c->value != NULL)
		buf_fmt(&e->event, SETTINGS_DOC_ARCHIVE " = %.*s",
		        BYTES_ARG(*settings_list_find(&e->doc.list, SETTINGS_DOC_ARCHIVE)));
	else
		buf_str(&e->event, SETTINGS_DOC_ARCHIVE " was unset");
	cluster_fini(&now);
	return code;
}

/* This sees only the links of format 1, in a directory.  A home that links a predecessor also leaves a file. */
static bool has_predecessor(const char *url, const struct config_edit *e)
{
	char timeline[HOME_TIMELINE_BYTES];
	struct buf path = { 0 };
	bool has;

	if (settings_msg_after(url, "dir:") == NULL)
		return false;
	home_timeline_get(e->home, e->cluster, timeline);
	buf_fmt(&path, "%s/%s/predecessor%c", url + strlen("dir:"), timeline, '\0');
	has = access((const char *)path.p, F_OK) == 0;
	buf_fini(&path);
	return has;
}

static void tell_consequences(const struct config_edit *e, const struct change *c)
{
	const char *url = c->wanted.archive.url;
	bool hosts = here_lacks_some(e->home, e->cluster);
	char *in_home = mem_fmt("dir:%s/archive", e->home);
	const char *old = c->old != NULL ? c->old : home_has(e->home, "archive") ? in_home : NULL;

	if (old != NULL && strcmp(old, url != NULL ? url : in_home) != 0)
		log_info("note: the backups and point-in-time recovery data in %s are not moved, and no longer pruned "
		         "or listed; `ddb-archive list --repo URL` and `ddb-archive restore --repo URL` still reach "
		         "them",
		         old);
	if (old != NULL && url != NULL && strcmp(old, url) != 0 &&
	    (home_has(e->home, "archive-state/adopted") || has_predecessor(old, e)) && !has_predecessor(url, e))
		log_info("note: this cluster has the tables of a lost cluster; if %s contains the lost cluster's "
		         "archive, `ddb-archive adopt` inherits its backups and point-in-time recovery data",
		         url);
	if (hosts && url == NULL)
		log_warn("the cluster has no archive now: nothing is archived, and no backup can be made");
	if (url != NULL && settings_list_find(&e->doc.list, SETTINGS_DOC_SEALED SETTINGS_COPY_ARCHIVE_KEYS) != NULL)
		log_info("note: all hosts get the keys in %s/" SETTINGS_ARCHIVE_KEY_FILE "; the archive cannot be read "
		         "without them, so keep a copy outside the cluster: `ddb kit save FILE`",
		         e->home);
	free(in_home);
}

/* The probe gets the key that the hosts will get.  It could not read the profile of root. */
static void prepare_key(const struct config_edit *e, struct cluster_archive *probed)
{
	struct cred *key = probed->role == NULL ? config_travel_find_key(e, probed->profile) : NULL;

	if (key == NULL)
		return;
	config_bucket_use_key(cred_first(key));
	if (probed->profile != NULL)
		setenv("AWS_PROFILE", probed->profile, 1);
	free(probed->profile);
	probed->profile = NULL;
	cred_free(key);
}

static int prepare_bucket(const struct config_edit *e, struct change *c)
{
	int code = config_bucket_ask_key(&c->wanted.archive);
	size_t given = strlen(c->value);

	if (code != 0 || !config_travel_is_needed(e, c->wanted.archive.profile))
		return code;
	buf_str(&c->words, c->value);
	config_bucket_complete(e->home, &c->wanted.archive, &c->words);
	buf_u8(&c->words, 0);
	c->value = (const char *)c->words.p;
	if (c->value[given] != '\0')
		log_info("note: archive options added from the environment or the AWS profile:%s", c->value + given);
	code = put_archive(&c->wanted, c->value);
	if (code == 0)
		prepare_key(e, &c->wanted.archive);
	return code;
}

static int allow_sse(const struct config_edit *e)
{
	struct cluster now = { 0 };
	int code = cluster_load(e->home, &now) == 0 ? levels_allow(e->rpc, e->home, &now, FORMAT_LEVEL_ARCHIVE_SSE)
	                                            : DDB_EXIT_USAGE;

	if (code == DDB_EXIT_NEGATIVE)
		log_err("nothing was changed: earlier versions cannot start with the archive option sse, so that "
		        "option needs format level %u; with all nodes up, run `ddb upgrade finish` first",
		        FORMAT_LEVEL_ARCHIVE_SSE);
	cluster_fini(&now);
	return code == DDB_EXIT_NEGATIVE ? DDB_EXIT_REFUSED : code;
}

static int change_archive(struct config_edit *e, struct change *c)
{
	int code = put_archive(&c->wanted, c->value);

	if (code == 0)
		code = config_edit_read(e);
	if (code == 0 && cluster_archives_all(&c->wanted))
		code = prepare_bucket(e, c);
	if (code == 0 && c->value != NULL)
		code = try_archive(e->home, &c->wanted.archive);
	if (code == 0 && c->wanted.archive.sse != NULL)
		code = allow_sse(e);
	if (code == 0)
		code = config_edit_run(e, c->name, plan_archive, c);
	if (e->changed)
		tell_consequences(e, c);
	if (code == 0 && c->value != NULL)
		code = config_hosts_await_same(e->rpc, e->cluster, SETTINGS_OF_ARCHIVE_DIRECTORY);
	if (code == 0 && c->value != NULL)
		code = config_hosts_await_same(e->rpc, e->cluster, SETTINGS_OF_ARCHIVE_KEYS);
	return code;
}

int config_cluster_change(const char *home, const struct cluster *c, const char *name, const char *value, bool force)
{
	struct change change = { .name = name, .value = value, .force = force };
	struct config_edit e;
	int code;

	if (settings_msg_after(name, SETTINGS_DOC_PEER) != NULL ||
	    settings_msg_after(name, SETTINGS_DOC_ROOT_KEY) != NULL) {
		log_err("%s is changed with %s", name,
		        settings_msg_after(name, SETTINGS_DOC_PEER) != NULL
		                ? "`ddb region add` and `ddb region remove`"
		                : "`ddb key create --root` and `ddb key revoke`");
		return DDB_EXIT_USAGE;
	}
	if (strcmp(name, settings_info(SETTING_ENCRYPTION)->name) == 0) {
		log_err("%s is turned on with `ddb encrypt on`, and cannot be turned off", name);
		return DDB_EXIT_USAGE;
	}
	config_edit_open(&e, home, c);
	if (strcmp(name, SETTINGS_DOC_ARCHIVE) == 0)
		code = change_archive(&e, &change);
	else
		code = config_edit_run(&e, name, plan_value, &change);
	config_edit_close(&e);
	cluster_fini(&change.wanted);
	buf_fini(&change.words);
	free(change.old);
	return code;
}
