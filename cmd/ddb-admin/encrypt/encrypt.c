/* ddb encrypt: turns encryption at rest on, rotates the host key, and shows which files have which key. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "base/wait.h"
#include "calls/locate.h"
#include "crypto/key_list.h"
#include "crypto/sealed_file.h"
#include "encrypt/census/encrypt_show.h"
#include "encrypt/census/encrypt_verdict.h"
#include "encrypt/encrypt_home.h"
#include "encrypt/encrypt_key_file.h"
#include "encrypt/encrypt_switch.h"
#include "encrypt/encrypt_wait.h"
#include "grammar/command.h"
#include "grammar/verb.h"
#include "os/privilege.h"

#define SECRET_BYTES_MAX ((size_t)64 << 20)

struct job {
	struct home_opts where;
	struct encrypt_source_opts given;
	bool json, no_wait, yes, at_start;
	uint64_t wait_ms;
	struct verb_line line;
	char *home;
	struct encrypt_source source;
	struct home_regions running; /* of the regions that the command is for */
	char *stopped;               /* the name of another one of them; or NULL */
};

/* Frees text. */
static int print(struct buf *text)
{
	int code = out_coloured(buf_view(text));

	buf_fini(text);
	return code;
}

static int find_home(struct job *j)
{
	j->home = home_region_find(&j->where);
	return j->home == NULL ? DDB_EXIT_USAGE : home_exists(j->home) ? 0 : home_say_away(j->home);
}

static bool is_stopped(const char *home)
{
	struct cluster c = { 0 };
	struct rpc *l = cluster_load(home, &c) == 0 ? rpc_open(home, &c) : NULL;
	bool stopped = l == NULL || locate_is_stopped(l, &c, home);

	rpc_close(l);
	cluster_fini(&c);
	return stopped;
}

/* --- on and rotate */

/* The other hosts may serve meanwhile.  Daemons can also run without a supervisor. */
static bool is_stopped_here(const struct home_region *r)
{
	struct encrypt_census c = { 0 };
	bool silent;
	pid_t pid;

	if (home_running(r->home, &pid))
		return false;
	if (is_stopped(r->home))
		return true;
	encrypt_census_ask_here(&c, r);
	silent = c.hosts_n > 0 && !c.hosts[0].keyed && !c.hosts[0].plain;
	encrypt_census_fini(&c);
	return silent;
}

static int find_running(struct job *j)
{
	const char *only = home_region_wanted(j->where.region);
	struct home_regions all;
	char *option;

	encrypt_files_regions(j->home, &all);
	for (struct home_region *r = all.v; r < all.v + all.n; r++) {
		if (only != NULL && r->name != NULL && strcmp(only, r->name) != 0)
			continue;
		if (!is_stopped_here(r))
			MEM_PUSH(j->running.v, j->running.n,
			         (struct home_region){ mem_str_or_null(r->name), mem_str(r->home) });
		else if (j->stopped == NULL && r->name != NULL)
			j->stopped = mem_str(r->name);
	}
	home_region_fini(&all);
	if (j->running.n > 0)
		return 0;
	option = home_option(j->home);
	log_err("the cluster of %s is not running on this host; `ddb up%s%s` starts it, and switches to the first host "
	        "key in the key file or the key command's output",
	        j->home, option,
	        j->given.file != NULL      ? " --encryption-key FILE"
	        : j->given.command != NULL ? " --encryption-key-command COMMAND"
	                                   : "");
	free(option);
	return DDB_EXIT_UNAVAILABLE;
}

static int fetch_keys(struct job *j)
{
	int code = find_home(j);

	if (code == 0 && !encrypt_source_is_given(&j->given) && !encrypt_files_have_source(j->home)) {
		log_err("%s has no host key; `ddb encrypt new-key FILE` makes one, and `ddb encrypt on --key-file "
		        "FILE` uses it",
		        j->home);
		return DDB_EXIT_USAGE;
	}
	return code != 0 ? code : encrypt_home_check(j->home, &j->given, &j->source);
}

/* The secrets wait for the nodes.  If the daemons cannot get the key, the cluster still serves. */
static int take_key(struct job *j)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < j->running.n; i++)
		code = encrypt_switch_reach_level(j->running.v[i].home);
	if (code == 0)
		code = encrypt_home_adopt(j->home, &j->source);
	for (size_t i = 0; code == 0 && i < j->running.n; i++)
		code = encrypt_home_make_archive_key(j->running.v[i].home);
	if (code == 0)
		code = encrypt_wait_for_key(&j->running);
	return code != 0 ? code : encrypt_home_rewrite_secrets(j->home);
}

static int tell_done(const struct job *j)
{
	struct encrypt_census c = { 0 };
	struct buf out = { 0 }, unused = { 0 };

	encrypt_census_take(&c, j->home);
	buf_fmt(&out, "The logs, stores and secrets of this host are encrypted with the key " KEYRING_ID ".\n",
	        j->source.at.key);
	encrypt_show_keys(&c, &j->source.keys, &out);
	for (const struct key_tally_entry *e = j->source.keys.v; e < j->source.keys.v + j->source.keys.n; e++)
		if (j->source.at.file != NULL &&
		    encrypt_verdict_of_key(&c, &j->source.keys, e->key, &unused) == ENCRYPT_VERDICT_UNUSED)
			buf_fmt(&out, "`ddb encrypt drop-key " KEYRING_ID "` removes that key from the key file.\n",
			        e->key);
	if (c.archive_trouble != NULL)
		log_warn("%s", c.archive_trouble);
	encrypt_census_fini(&c);
	buf_fini(&unused);
	return print(&out);
}

static int tell_begun(const struct job *j)
{
	struct buf out = { 0 };

	buf_fmt(&out,
	        "New files are encrypted with the key " KEYRING_ID
	        ".  The nodes rewrite the others; `ddb encrypt status` shows their progress.\n",
	        j->source.at.key);
	return print(&out);
}

static int encrypt_host(struct job *j)
{
	int code = take_key(j);

	for (size_t i = 0; code == 0 && i < j->running.n; i++)
		code = encrypt_switch_set(&j->running.v[i]);
	if (code == 0 && !j->no_wait)
		code = encrypt_wait_for_rewrite(&j->running, j->wait_ms);
	if (code == 0 && j->stopped != NULL) {
		log_err("region %s is not running, so its files were not rewritten; start it, and run `ddb encrypt on` "
		        "again",
		        j->stopped);
		code = DDB_EXIT_INCOMPLETE;
	}
	return code != 0 ? code : j->no_wait ? tell_begun(j) : tell_done(j);
}

/* For the supervisor, when its region serves.  A host that encrypts starts even if the switch cannot be set now. */
static int finish_start(struct job *j)
{
	int code = find_home(j);
	bool encrypts = code == 0 && home_has(j->home, HOST_KEYS_FILE);

	if (code == 0 && !encrypts)
		code = encrypt_home_check(j->home, &j->given, &j->source);
	if (code == 0)
		code = find_running(j);
	if (code == 0 && !encrypts)
		code = j->source.keys.n > 0 ? take_key(j) : DDB_EXIT_USAGE;
	if (code == 0 && encrypt_switch_set(&j->running.v[0]) != 0)
		log_warn("this host uses encryption, but making it mandatory for all hosts has failed; run `ddb "
		         "encrypt on` again");
	return code;
}

static int turn_on(void *job)
{
	struct job *j = job;
	int code;

	if (j->at_start)
		return finish_start(j);
	code = fetch_keys(j);
	if (code == 0)
		code = find_running(j);
	return code != 0 ? code : encrypt_host(j);
}

static bool is_current(const struct job *j)
{
	bool current = true;

	for (size_t i = 0; current && i < j->running.n; i++) {
		struct encrypt_files f;

		encrypt_files_read(j->running.v[i].home, &f);
		current = f.key == j->source.at.key;
		encrypt_files_fini(&f);
	}
	return current;
}

static int refuse_same_key(const struct host_keys_source *at)
{
	if (at->file != NULL)
		log_err("the first key in key file %s is already in use, so there is no new host key to rotate to; "
		        "first run `ddb encrypt new-key %s`",
		        at->file, at->file);
	else
		log_err("the first key that the key command prints is already in use.  To rotate, create a host key "
		        "with `ddb encrypt new-key -`, and have the key command print the new key first");
	return DDB_EXIT_NEGATIVE;
}

/* A rotation that was interrupted goes on. */
static int rotate(void *job)
{
	struct job *j = job;
	int code = fetch_keys(j);

	if (code == 0)
		code = find_running(j);
	if (code != 0)
		return code;
	return is_current(j) && encrypt_wait_is_over(&j->running) ? refuse_same_key(&j->source.at) : encrypt_host(j);
}

static int turn_off(void *job)
{
	(void)job;
	log_err("encryption cannot be turned off; to have the data unencrypted, copy it into a new cluster with `ddb "
	        "sync`, or with `ddb dump` and `ddb load`");
	return DDB_EXIT_USAGE;
}

/* --- status */

/* Without its keys the host would not start again.  The census needs none on a single host. */
static bool check_source(struct job *j)
{
	struct buf why = { 0 };
	bool ok = encrypt_home_would_start(j->home, &j->source, &why);

	return log_unless(ok, &why);
}

static int show_status(void *job)
{
	static const int codes[] = {
		[ENCRYPT_VERDICT_OFF] = DDB_EXIT_NEGATIVE,        [ENCRYPT_VERDICT_PARTIAL] = DDB_EXIT_NEGATIVE,
		[ENCRYPT_VERDICT_UNKNOWN] = DDB_EXIT_UNAVAILABLE, [ENCRYPT_VERDICT_INCOMPLETE] = DDB_EXIT_INCOMPLETE,
		[ENCRYPT_VERDICT_COMPLETE] = DDB_EXIT_DONE,
	};
	struct job *j = job;
	struct buf out = { 0 }, unused = { 0 };
	struct encrypt_census c = { 0 };
	int code = find_home(j), printed;

	if (code != 0)
		return code;
	code = check_source(j) ? 0 : DDB_EXIT_USAGE;
	encrypt_census_take(&c, j->home);
	if (j->json) {
		encrypt_show_json(&c, &j->source.keys, &(struct json_write){ .b = &out });
		buf_u8(&out, '\n');
	} else {
		encrypt_show_text(&c, &j->source.keys, &out);
	}
	printed = print(&out);
	if (code == 0)
		code = codes[encrypt_verdict_of_cluster(&c, &unused)];
	if (code == DDB_EXIT_UNAVAILABLE && is_stopped(j->home))
		home_say_away(j->home);
	encrypt_census_fini(&c);
	buf_fini(&unused);
	return printed != 0 ? printed : code;
}

/* --- keys */

static int print_key(void)
{
	struct buf list = { 0 };
	int code;

	key_list_generate(&list);
	code = out_write(buf_view(&list));
	text_forget(&list);
	return code;
}

static int new_key(void *job)
{
	struct job *j = job;
	const char *file = j->line.operand[0];
	struct buf out = { 0 };
	uint64_t key;
	size_t kept;
	int code;

	if (strcmp(file, "-") == 0)
		return print_key();
	j->home = home_path(j->where.home);
	if (!privilege_become_owner(j->home))
		return DDB_EXIT_USAGE;
	code = encrypt_key_file_add(file, j->home, &key, &kept);
	if (code != 0)
		return code;
	out_text(&out, bytes_str(file));
	buf_fmt(&out, " has the new key " KEYRING_ID, key);
	if (kept > 0)
		buf_fmt(&out, ", and keeps %zu older one%s.  `ddb encrypt rotate` makes it current", kept,
		        kept > 1 ? "s" : "");
	buf_str(&out, ".\nKeep a copy of the file on another machine: without it nobody can read the data.\n");
	return print(&out);
}

static int check_unused(const struct job *j, uint64_t key)
{
	struct encrypt_census c = { 0 };
	struct buf why = { 0 };
	enum encrypt_verdict_use use;

	encrypt_census_take(&c, j->home);
	use = encrypt_verdict_of_key(&c, &j->source.keys, key, &why);
	if (use != ENCRYPT_VERDICT_UNUSED)
		log_err("nothing was removed: the key " KEYRING_ID " %.*s", key, BYTES_ARG(why));
	encrypt_census_fini(&c);
	buf_fini(&why);
	return use == ENCRYPT_VERDICT_UNUSED   ? 0
	       : use == ENCRYPT_VERDICT_UNSURE ? DDB_EXIT_UNAVAILABLE
	                                       : DDB_EXIT_NEGATIVE;
}

#define OTHERS_MAY_NEED "Other clusters that share the file, and older copies of this home, may still need the key."

static int confirm_drop(const struct job *j, uint64_t key)
{
	if (j->yes)
		return 0;
	if (isatty(STDIN_FILENO))
		return command_confirm(OTHERS_MAY_NEED "  Remove " KEYRING_ID " from %s?", key, j->source.at.file)
		               ? 0
		               : DDB_EXIT_NEGATIVE;
	log_err("nothing was removed.  " OTHERS_MAY_NEED "  If none does, give --yes");
	return DDB_EXIT_USAGE;
}

static int check_droppable(const struct job *j, uint64_t key)
{
	const struct key_tally *keys = &j->source.keys;
	size_t place = 0;
	int code;

	while (place < keys->n && keys->v[place].key != key)
		place++;
	if (place == keys->n) {
		log_err("this host has no host key " KEYRING_ID "; `ddb encrypt status` lists the old ones, and "
		        "`ddb-archive key --remove` removes an archive key",
		        key);
		return DDB_EXIT_NEGATIVE;
	}
	code = check_unused(j, key);
	if (code == 0 && j->source.at.file == NULL) {
		log_err("the key " KEYRING_ID " is unused, but it is key number %zu of a key command, so ddb cannot "
		        "remove it; remove it from that command's source",
		        key, place + 1);
		code = DDB_EXIT_USAGE;
	}
	return code;
}

/* The question may stay open for long, so the key is checked again behind the lock. */
static int drop_key(void *job)
{
	struct job *j = job;
	int code, lock = -1;
	uint64_t key;

	if (!keyring_parse_id(bytes_str(j->line.operand[0]), &key))
		opt_fail(j->line.usage,
		         "the id of a key has 16 hexadecimal digits; `ddb encrypt status` shows the ids");
	code = fetch_keys(j);
	if (code == 0)
		code = check_droppable(j, key);
	if (code == 0)
		code = confirm_drop(j, key);
	if (code == 0)
		lock = encrypt_home_lock(j->home, &code);
	if (code == 0)
		code = check_unused(j, key);
	if (code == 0)
		code = encrypt_key_file_drop(j->source.at.file, key);
	if (lock >= 0)
		close(lock);
	return code;
}

/* --- cat */

/* A bare name is never looked for here: `cat archive.key >archive.key` in a backup directory would find its output. */
static char *path_of(struct job *j, const char *file)
{
	if (strchr(file, '/') != NULL)
		return mem_str(file);
	j->home = home_region_find(&j->where);
	return j->home != NULL ? mem_fmt("%s/%s", j->home, file) : NULL;
}

static int cat(void *job)
{
	struct job *j = job;
	char *path = path_of(j, j->line.operand[0]);
	struct buf contents = { .max = SECRET_BYTES_MAX }, why = { 0 };
	int found = path != NULL ? sealed_file_read(path, &contents, &why) : -1;
	int code = found == 1 ? out_write(buf_view(&contents)) : found == 0 ? DDB_EXIT_NEGATIVE : DDB_EXIT_USAGE;

	if (why.n > 0)
		log_err("%.*s", BYTES_ARG(why));
	text_forget(&contents);
	buf_fini(&why);
	free(path);
	return code;
}

/* --- the command */

int encrypt_run(int argc, char **argv)
{
	static const struct verb verbs[] = {
		{ "status", "no operands", 0, 0, "json", show_status },
		{ "new-key", "FILE", 1, 1, "", new_key },
		{ "on", "no operands", 0, 0, "key-file key-command no-wait wait at-start", turn_on },
		{ "rotate", "no operands", 0, 0, "no-wait wait", rotate },
		{ "drop-key", "ID", 1, 1, "yes", drop_key },
		{ "cat", "FILE", 1, 1, "", cat },
		{ "off", "no operands", 0, 0, "", turn_off },
		{ 0 },
	};
	struct job j = { .wait_ms = WAIT_FOREVER };
	const struct opt opts[] = {
		OPT_STR(0, "key-file", "FILE", "on: read the host keys from this file, which is outside the home",
		        &j.given.file),
		OPT_STR(0, "key-command", "COMMAND", "on: read the host keys from the output of this shell command",
		        &j.given.command),
		OPT_MS(0, "wait", "TIME", "on, rotate: time limit for rewriting the existing files (default: none)",
		       &j.wait_ms, 0, UINT32_MAX),
		OPT_FLAG(0, "no-wait", "on, rotate: return as soon as new files use the key", &j.no_wait),
		OPT_FLAG('y', "yes", "drop-key: do not ask for confirmation", &j.yes),
		OPT_FLAG('j', "json", "status: print one JSON object", &j.json),
		OPT_FLAG(0, "at-start", NULL, &j.at_start),
		HOME_OPTS(j.where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb encrypt",
		.operands = "[status | new-key FILE | on | rotate | drop-key ID | cat FILE]",
		.example = "ddb encrypt new-key host.key\nddb encrypt on --key-file host.key",
		.opts = opts,
		.operands_max = -1,
	};
	const struct verb *verb = verb_parse(&usage, verbs, argc, argv, &j.line);
	int code;

	if (j.no_wait && j.wait_ms != WAIT_FOREVER)
		opt_fail(&usage, "--wait cannot be combined with --no-wait");
	umask(077);
	code = verb->run(&j);
	encrypt_source_fini(&j.source);
	home_region_fini(&j.running);
	free(j.stopped);
	free(j.home);
	return code;
}
