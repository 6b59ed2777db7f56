/*
 * --service.  The host first starts as without that option, so every mistake shows on the terminal.  Then its options
 * become settings, and ddb.service takes the home over.
 */
#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "encrypt/encrypt_files.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "hosts/enrol.h"
#include "os/privilege.h"
#include "settings/settings_file.h"

#define SERVICE_USER "ddb"
/* The service pushes, prunes and scrubs by itself, and needs no timers for that. */
#define UNITS "ddb.service", "ddb-canary.service", "ddb-archive-verify.timer", "ddb-archive-drill.timer"
#define SYSTEMCTL(...) ((const char *const[]){ "/usr/bin/env", "systemctl", "--quiet", __VA_ARGS__, NULL })

/* Its exit code.  Standard output is for the token alone. */
static int run_program(const char *const *args)
{
	const struct spawn_opts o = { .args = args, .in = SPAWN_NULL, .out = SPAWN_NULL };
	int status;

	if (spawn_run(&o, WAIT_FOREVER, NULL, &status) != 0)
		return file_failed(args[0]);
	return WIFEXITED(status) ? WEXITSTATUS(status) : DDB_EXIT_INCOMPLETE;
}

static bool run_as_root(const char *const *args)
{
	struct privilege p = privilege_as_caller();
	bool ok = run_program(args) == 0;

	privilege_end(&p);
	return ok;
}

void enrol_service_check(const struct enrol *e, const struct opt_usage *usage)
{
	if (e->foreground)
		opt_fail(usage, "--service cannot be combined with --foreground");
	if (e->up.guard.any_key)
		opt_fail(usage, "--service cannot be combined with --any-key, which is never stored");
	if (strcmp(e->home_wanted, HOME_INSTALLED) != 0 && !file_is_same(e->home_wanted, HOME_INSTALLED))
		opt_fail(usage, "--service always uses the home " HOME_INSTALLED
		                "; leave out --home, and mount the disk there");
	if (privilege_caller() != 0)
		opt_fail(usage, "--service enables systemd units; run it as root");
	if (!home_installed_has_systemd())
		opt_fail(usage, "--service needs systemd, which is not running here; with another service manager, use "
		                "--foreground");
}

void enrol_service_suggest(const struct enrol *e)
{
	if (!e->foreground && home_named(e->home_wanted) == NULL && privilege_caller() == 0 &&
	    home_installed_has_units(HOME_INSTALLED))
		log_warn("without --service the home is ~/.ddb, %sand nothing starts this host at boot; see "
		         "ddb-service(7)",
		         e->up.encryption.given.file != NULL ? "no key file is created, " : "");
}

/* --- before the first start */

/* A disk that was just mounted there belongs to root. */
static int give_home(const struct passwd *user)
{
	struct stat st;

	if ((mkdir(HOME_INSTALLED, 0750) != 0 && errno != EEXIST) || stat(HOME_INSTALLED, &st) != 0)
		return file_failed(HOME_INSTALLED);
	if (st.st_uid == user->pw_uid)
		return 0;
	if (st.st_uid != 0 || home_exists(HOME_INSTALLED) || home_has(HOME_INSTALLED, SETTINGS_FILE_HOST)) {
		log_err(HOME_INSTALLED " does not belong to the service's user; run `chown -R " SERVICE_USER
		                       ": " HOME_INSTALLED "`");
		return DDB_EXIT_USAGE;
	}
	return chmod(HOME_INSTALLED, 0750) == 0 && chown(HOME_INSTALLED, user->pw_uid, user->pw_gid) == 0
	               ? 0
	               : file_failed(HOME_INSTALLED);
}

static int write_host_key(const char *file, uid_t uid, gid_t gid)
{
	struct file_writer w;
	struct buf keys = { 0 };
	int code = 0;

	host_keys_forbid_core();
	key_list_generate(&keys);
	if (file_begin(&w, file, FILE_DURABLE | FILE_SECRET | FILE_TURNS) != 0)
		code = file_failed(file);
	else if (access(file, F_OK) == 0)
		code = 0; /* another command has made it meanwhile */
	else if (fchown(w.fd, uid, gid) != 0 || file_write_all(w.fd, buf_view(&keys)) != 0 || file_commit(&w) != 0)
		code = file_failed(file);
	else
		log_info("%s has a new host key; keep a copy: this host's data is unreadable without it", file);
	file_abort(&w);
	text_forget(&keys);
	return code;
}

static bool make_public_dir(const char *dir)
{
	return mkdir(dir, 0755) == 0 ? file_sync_parent(dir) == 0 : errno == EEXIST;
}

/* A home that is encrypted needs the key that it had. */
static int make_host_key(const char *file, const char *home)
{
	const uid_t uid = getuid();
	const gid_t gid = getgid();
	struct privilege p = privilege_for_file(file);
	char *dir = file_dir_of(file), real[PATH_MAX];
	mode_t mask = umask(022);
	struct stat st;
	int code = 0;

	if (lstat(file, &st) != 0 && errno == ENOENT && !home_has(home, HOST_KEYS_FILE)) {
		if (!make_public_dir(dir) || realpath(dir, real) == NULL) {
			code = file_failed(dir);
		} else {
			char *path = mem_fmt("%s/%s", real, file_name_of(file));

			code = encrypt_source_check_place(path, home);
			if (code == 0)
				code = write_host_key(path, uid, gid);
			free(path);
		}
	}
	umask(mask);
	privilege_end(&p);
	free(dir);
	return code;
}

int enrol_service_prepare(struct enrol *e)
{
	const struct passwd *user;
	int code;

	if (!run_as_root(SYSTEMCTL("cat", UNITS))) {
		log_err("--service needs ddb's units; install the Debian packages, or run `make install`");
		return DDB_EXIT_USAGE;
	}
	user = getpwnam(SERVICE_USER);
	if (user == NULL) {
		log_err("--service needs the user " SERVICE_USER "; run `useradd -r -d " HOME_INSTALLED " " SERVICE_USER
		        "`");
		return DDB_EXIT_USAGE;
	}
	code = give_home(user);
	if (code == 0 && (e->home = home_find(HOME_INSTALLED)) == NULL)
		code = DDB_EXIT_USAGE;
	if (code == 0 && e->up.encryption.given.file != NULL)
		code = make_host_key(e->up.encryption.given.file, e->home);
	/* A service that waits for its disk would take the home over while it is being made. */
	if (code == 0 && !home_exists(e->home) && !run_as_root(SYSTEMCTL("stop", "ddb.service")))
		code = DDB_EXIT_BUSY;
	return code;
}

/* --- a host that runs already */

static bool has_given_keys(const struct enrol *e)
{
	char *credentials = mem_fmt("%s/credentials", e->home);
	bool has = e->up.credentials == NULL || file_is_same(e->up.credentials, credentials);
	struct host_keys_source stored = { 0 };
	struct buf unused = { 0 };

	if (has && encrypt_source_is_given(&e->up.encryption.given))
		has = encrypt_files_source(e->home, &stored, &unused) == 1 &&
		      encrypt_source_is_same(&stored, &e->up.encryption.source.at);
	host_keys_source_fini(&stored);
	buf_fini(&unused);
	free(credentials);
	return has;
}

int enrol_service_check_running(struct enrol *e)
{
	struct cluster c = { 0 };
	int code = up_encryption_check(&e->up, e->home);

	if (code == 0)
		code = cluster_load(e->home, &c) == 0 ? enrol_home_check(e, &c) : home_say_away(e->home);
	if (code == 0 && !has_given_keys(e)) {
		log_err("this host is running with a different credentials file or host key; run `ddb down --home %s`, "
		        "and repeat the command",
		        e->home);
		code = DDB_EXIT_BUSY;
	}
	cluster_fini(&c);
	return code;
}

/* --- after the start */

/* The size of a new host is among its defaults.  Storing it, too, would need a higher format level. */
static bool is_default(const struct settings_state *s, const struct settings_pair *flag)
{
	const char *value = settings_list_get(&s->defaults, flag->name);

	return value != NULL && strcmp(value, flag->value) == 0 &&
	       settings_list_get(settings_state_of_host(s), flag->name) == NULL;
}

static int store_settings(const struct enrol *e)
{
	const struct settings_list *flags = &e->up.settings.flags;
	char *ddb = spawn_sibling("ddb");
	const char *args[7 + 2 * SETTINGS_N] = { ddb, "config", "--home", e->home, "--", "set" }, **next = args + 6;
	int code;

	for (size_t i = 0; i < flags->n; i++) {
		if (is_default(&e->up.settings, &flags->v[i]))
			continue;
		*next++ = flags->v[i].name;
		*next++ = flags->v[i].value;
	}
	code = next > args + 6 ? run_program(args) : 0;
	free(ddb);
	return code;
}

static int mark_machine(void)
{
	const char *text = "While this file exists, ddb.service makes no new cluster.  See ddb-service(7).\n";
	struct privilege p = privilege_for_file(HOME_INSTALLED_MARK);
	char *dir = file_dir_of(HOME_INSTALLED_MARK);
	mode_t mask = umask(022);
	int code = make_public_dir(dir) ? 0 : file_failed(dir);

	if (code == 0 && file_replace(HOME_INSTALLED_MARK, bytes_str(text), FILE_DURABLE) != 0)
		code = DDB_EXIT_IO;
	umask(mask);
	privilege_end(&p);
	free(dir);
	return code;
}

int enrol_service_enable(const struct enrol *e)
{
	int code = store_settings(e);

	if (code == 0)
		code = mark_machine();
	if (code == 0 && home_write_line(e->home, ENROL_SHARED_TIMERS, "") != 0)
		code = DDB_EXIT_IO;
	if (code != 0) {
		log_err("this host runs, but its service is not set up; fix the error above, and repeat the command");
		return code;
	}
	if (!run_as_root(SYSTEMCTL("enable", "--now", UNITS))) {
		log_err("the host is set up, but a unit has not started; fix the error that `systemctl status ddb "
		        "ddb-canary` shows, and repeat the command");
		return DDB_EXIT_UNAVAILABLE;
	}
	log_info("ddb.service, the canary and the timers are running, and start at each boot");
	return 0;
}
