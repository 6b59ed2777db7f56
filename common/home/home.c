#include "home/home.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/wait.h"
#include "cli/quote.h"
#include "home/here.h"
#include "home/home_installed.h"
#include "home/home_memory.h"
#include "home/home_nearby.h"
#include "home/home_owner.h"
#include "home/home_secrets.h"
#include "home/host_cert.h"
#include "os/diskfree.h"
#include "os/endpoint.h"
#include "os/privilege.h"

#define PID_FILE "ddb.pid"
#define OPEN_DIRS_MAX 16
#define LOCK_MS 100
#define ROOM_MB_MIN 64 /* enough for a WAL segment of each node, and a margin */

const char *home_named(const char *wanted)
{
	if (wanted == NULL || wanted[0] == '\0')
		wanted = getenv("DDB_HOME");
	return wanted != NULL && wanted[0] != '\0' ? wanted : NULL;
}

char *home_path(const char *wanted)
{
	const char *user = getenv("HOME");
	char cwd[PATH_MAX];

	wanted = home_named(wanted);
	if (wanted == NULL)
		return user != NULL && user[0] == '/' ? mem_fmt("%s/.ddb", strcmp(user, "/") == 0 ? "" : user) : NULL;
	if (wanted[0] == '/')
		return mem_str(wanted);
	if (getcwd(cwd, sizeof cwd) == NULL) {
		log_err("the current directory: %m");
		return NULL;
	}
	return mem_fmt("%s/%s", strcmp(cwd, "/") == 0 ? "" : cwd, wanted);
}

int home_say_none(void)
{
	log_err("no home: give --home, or set DDB_HOME or HOME");
	home_nearby_mention(NULL);
	home_installed_mention(NULL);
	return DDB_EXIT_USAGE;
}

char *home_choose(const char *wanted)
{
	char *home = home_path(home_named(wanted) == NULL && home_installed_take() ? HOME_INSTALLED : wanted);

	if (home == NULL && home_named(wanted) == NULL)
		home_say_none();
	return home;
}

char *home_find(const char *wanted)
{
	char *home = home_choose(wanted);

	return home != NULL ? home_owner_enter(home) : NULL;
}

char *home_option(const char *home)
{
	char *usual = home_named(NULL) == NULL ? home_path(NULL) : NULL;
	bool found = usual != NULL && strcmp(usual, home) == 0;
	struct buf b = { 0 };

	free(usual);
	if (!found) {
		buf_str(&b, " --home ");
		quote_sh(&b, home);
	}
	buf_u8(&b, 0);
	return (char *)b.p;
}

char *home_program(void)
{
	struct buf b = { 0 };

	quote_sh(&b, program_invocation_name);
	buf_u8(&b, 0);
	return (char *)b.p;
}

static int make_dir(const char *path)
{
	struct stat st;

	if (mkdir(path, 0700) == 0)
		return 0;
	if (errno == EEXIST && stat(path, &st) == 0) {
		if (S_ISDIR(st.st_mode))
			return 0;
		errno = ENOTDIR;
	}
	return -1;
}

static int make_parents(char *path)
{
	for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		struct stat st;
		int rc;

		*slash = '\0';
		/* If the directory exists, it does not matter that its parent cannot be written. */
		rc = stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? 0 : make_dir(path);
		if (rc != 0)
			return -1;
		*slash = '/';
	}
	return make_dir(path);
}

int home_make(const char *home)
{
	static const char *const inside[] = { "run", "log" };
	char *path = mem_str(home);
	int rc = make_parents(path);

	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(inside); i++) {
		free(path);
		path = mem_fmt("%s/%s", home, inside[i]);
		rc = make_dir(path);
	}
	if (rc != 0)
		log_err("cannot create the home %s: %s: %m", home, path);
	free(path);
	return rc == 0 ? 0 : DDB_EXIT_IO;
}

bool home_exists(const char *home)
{
	return file_exists(home, "cluster");
}

bool home_has_regions(const char *home)
{
	return file_exists(home, HOME_REGIONS);
}

static const char *supervisor_file(const char *home)
{
	return home_has_regions(home) ? HOME_REGIONS "/first.pid" : PID_FILE;
}

static int lock_file(const char *home, const char *name, int *code)
{
	char *path = mem_fmt("%s/%s", home, name), *option = home_option(home);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	pid_t other;

	privilege_drop();
	*code = DDB_EXIT_IO;
	if (fd < 0) {
		log_err("the home cannot be written: %s: %m", path);
		goto out;
	}
	/* Try again for a while: home_running holds a shared lock for an instant. */
	for (struct wait w = wait_begin(LOCK_MS, WAIT_LOCAL); flock(fd, LOCK_EX | LOCK_NB) != 0;) {
		if (errno != EWOULDBLOCK)
			goto bad;
		if (!wait_more(&w)) {
			*code = DDB_EXIT_BUSY;
			if (pidfile_read(path, &other) == PIDFILE_HELD)
				log_err("the home %s is in use by process %d; to stop it, run `ddb down%s`", home,
				        (int)other, option);
			else
				log_err("%s is in use by another process, perhaps in another container", home);
			close(fd);
			fd = -1;
			goto out;
		}
	}
	if (pidfile_write(fd) == 0)
		goto out;
bad:
	log_err("%s: %m", path);
	close(fd);
	fd = -1;
out:
	free(option);
	free(path);
	return fd;
}

int home_lock(const char *home, int *code)
{
	return lock_file(home, supervisor_file(home), code);
}

int home_lock_all(const char *home, int *code)
{
	return lock_file(home, PID_FILE, code);
}

void home_unlock(int fd)
{
	/* Do not remove the file: another process may have it open and wait for the lock. */
	if (ftruncate(fd, 0) != 0)
		log_warn("ddb.pid: %m");
	close(fd);
}

enum pidfile_state home_supervisor(const char *home, bool all, pid_t *pid)
{
	char *path = mem_fmt("%s/%s", home, all ? PID_FILE : supervisor_file(home));
	enum pidfile_state state = pidfile_read(path, pid);
	int error = errno;

	free(path);
	errno = error;
	return state;
}

bool home_running(const char *home, pid_t *pid)
{
	return home_supervisor(home, false, pid) != PIDFILE_FREE;
}

int home_say_unreadable(const char *home)
{
	log_err("%s: %m, so it is unknown whether its cluster runs%s", home,
	        errno == EACCES ? "; run this command as the owner of " PID_FILE " there" : "");
	return DDB_EXIT_USAGE;
}

const char *home_loss(const char *home)
{
	if (!file_exists(home, "started") || home_memory_is(home))
		return NULL;
	if (!home_has(home, "cluster"))
		return "has lost its file `cluster`; restore it from a copy, or from another host of the cluster";
	if (!home_has(home, "run") && file_exists(home, "port") && home_running(home, &(pid_t){ 0 }))
		return "has lost its directory `run`, so commands cannot reach the daemons; restart ddb on this host";
	return NULL;
}

void home_warn_if_copy(const char *home)
{
	char line[32];
	int pid = home_read_line(home, PID_FILE, line, sizeof line) ? atoi(line) : 0;

	if (pid > 1 && home_supervisor(home, true, &(pid_t){ 0 }) == PIDFILE_FREE && kill(pid, 0) == 0)
		log_warn("no supervisor is running in %s; if that directory is a copy of a running home, this command "
		         "reaches the original cluster",
		         home);
}

int home_say_away(const char *home)
{
	char *option = home_option(home);
	const char *loss = home_loss(home);
	int code = DDB_EXIT_UNAVAILABLE;
	pid_t pid;
	enum pidfile_state state = home_supervisor(home, false, &pid);

	if (home_owner_say_closed(home)) {
		code = DDB_EXIT_USAGE;
	} else if (state == PIDFILE_UNREADABLE) {
		code = home_say_unreadable(home);
	} else if (loss != NULL) {
		log_err("%s %s", home, loss);
		code = state == PIDFILE_FREE ? DDB_EXIT_USAGE : code;
	} else if (state == PIDFILE_FOREIGN && file_exists(home, "port")) {
		log_err("the cluster of %s runs in another container, and cannot be reached from here; run this "
		        "command there",
		        home);
	} else if (state != PIDFILE_FREE) {
		log_err("the cluster of %s is not ready yet", home);
	} else if (home_memory_is(home) && !home_exists(home)) {
		log_err("the cluster of %s was in memory, and has stopped; `ddb up --in-memory` starts a new one",
		        home);
		code = DDB_EXIT_USAGE;
	} else if (home_exists(home) && file_exists(home, "removed")) {
		log_err("the host of %s is not running, and no longer belongs to its cluster; `ddb up%s` says why, and "
		        "what to do",
		        home, option);
	} else if (home_exists(home) && home_installed_has_units(home)) {
		log_err("the cluster of %s is not running; `systemctl start ddb` starts it", home);
	} else if (home_exists(home)) {
		log_err("the cluster of %s is not running; `ddb up%s` starts it", home, option);
	} else {
		if (errno != ENOENT)
			log_err("%s: %m", home);
		else if (!home_installed_say_empty(option[0] == '\0' && home_named(NULL) == NULL ? HOME_INSTALLED
		                                                                                 : home))
			log_err("%s: no cluster here; `ddb up%s` creates one", home, option);
		code = DDB_EXIT_USAGE;
	}
	if (state == PIDFILE_FREE)
		home_nearby_mention(home);
	home_installed_mention(home);
	free(option);
	return code;
}

int home_need_secret(const char *home, const char *name)
{
	struct buf why = { 0 };
	bool ok = home_secrets_need(home, name, &why);

	return log_unless(ok, &why) ? 0 : DDB_EXIT_USAGE;
}

int home_open(const char *wanted, char **home, struct cluster *c)
{
	int code;

	*c = (struct cluster){ 0 };
	*home = home_find(wanted);
	if (*home == NULL)
		return DDB_EXIT_USAGE;
	code = cluster_load(*home, c);
	return code == 1 ? home_say_away(*home) : code != 0 ? DDB_EXIT_USAGE : home_need_secret(*home, HOST_CERT_OWN);
}

bool home_read_line(const char *home, const char *name, char *line, size_t size)
{
	char *path = mem_fmt("%s/%s", home, name);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, line, size - 1) : -1;

	free(path);
	if (fd >= 0)
		close(fd);
	line[n > 0 ? n : 0] = '\0';
	line[strcspn(line, "\n")] = '\0';
	return line[0] != '\0';
}

int home_write_line(const char *home, const char *name, const char *line)
{
	char *path = mem_fmt("%s/%s", home, name), *text = line != NULL ? mem_fmt("%s\n", line) : NULL;
	int rc = 0;

	if (text != NULL) {
		rc = file_replace(path, bytes_str(text), FILE_SECRET);
	} else if (unlink(path) != 0 && errno != ENOENT) {
		log_err("%s: %m", path);
		rc = -1;
	}
	free(text);
	free(path);
	return rc;
}

char *home_endpoint(const char *home)
{
	char port[16], host[ENDPOINT_HOST_BYTES], *at, *url;
	uint64_t number;

	if (!home_read_line(home, "port", port, sizeof port) || !opt_u64(port, &number) || number == 0 ||
	    number > 65535)
		return NULL;
	at = endpoint_text(home_read_line(home, "host", host, sizeof host) ? host : "127.0.0.1", (int)number);
	url = mem_fmt("http://%s", at);
	free(at);
	return url;
}

int home_set_port(const char *home, int port)
{
	char line[16];

	snprintf(line, sizeof line, "%d", port);
	return home_write_line(home, "port", port != 0 ? line : NULL);
}

int home_set_host(const char *home, const char *host)
{
	return home_write_line(home, "host", strcmp(host, "127.0.0.1") != 0 ? host : NULL);
}

bool home_has(const char *home, const char *name)
{
	char *path = mem_fmt("%s/%s", home, name);
	bool has = access(path, F_OK) == 0 || errno != ENOENT;

	free(path);
	return has;
}

bool home_mark_new(const char *home, const char *node)
{
	char *dir = mem_fmt("node-%s", node), *mark = mem_fmt("%s/%s/" HOME_NEW, home, dir);
	bool ok = file_make_dir(home, dir) && file_replace(mark, BYTES_LIT(""), FILE_DURABLE | FILE_SECRET) == 0;

	free(mark);
	free(dir);
	return ok;
}

static bool has_lost(const char *home, const struct cluster_node *n)
{
	char *identity = mem_fmt("node-%s/identity", n->name), *mark = mem_fmt("node-%s/" HOME_NEW, n->name);
	bool lost = !home_has(home, identity) && !home_has(home, mark);

	free(identity);
	free(mark);
	return lost && here_has_addr(home, n->addr);
}

/* Is this the first node of its zone, and have all nodes of the zone lost their identity? */
static bool is_zone_lost(const char *home, const struct cluster *c, size_t first, bool *counts)
{
	bool lost = true;

	*counts = true;
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strcmp(c->nodes[i].zone, c->nodes[first].zone) == 0) {
			*counts = *counts && i >= first;
			lost = lost && has_lost(home, &c->nodes[i]);
		}
	return *counts && lost;
}

bool home_say_lost(const char *home, const struct cluster *c)
{
	size_t lost = 0, zones = 0, quorum;
	struct buf who = { 0 };

	for (size_t i = 0; i < c->nodes_n; i++) {
		bool counts;

		lost += is_zone_lost(home, c, i, &counts);
		zones += counts;
		if (has_lost(home, &c->nodes[i]))
			buf_fmt(&who, "%snode-%s", who.n > 0 ? ", " : "", c->nodes[i].name);
	}
	quorum = zones / 2 + 1;
	if (zones - lost >= quorum || !home_has(home, "started")) {
		buf_fini(&who);
		return false;
	}
	log_err("%.*s: the log was damaged or wiped; with fewer than %zu of %zu nodes intact, ddb cannot tell which "
	        "writes were acknowledged, so the cluster cannot serve requests",
	        BYTES_ARG(who), quorum, zones);
	log_err("ddb has deleted nothing: copy %s before you do anything else, then read LOST NODES in ddb-up(1); "
	        "if the files are lost for good, `ddb rescue` makes a cluster of what is left",
	        home);
	buf_fini(&who);
	return true;
}

char *home_notice(const char *home, const struct cluster *c)
{
	char line[512] = "";

	for (size_t i = 0; i < c->nodes_n && line[0] == '\0'; i++) {
		char *name = mem_fmt("node-%s/" HOME_NOTICE, c->nodes[i].name);

		home_read_line(home, name, line, sizeof line);
		free(name);
	}
	return line[0] != '\0' ? mem_str(line) : NULL;
}

long home_room(const char *home)
{
	struct diskfree r;

	if (!diskfree_of(home, &r))
		return -1;
	return diskfree_is_full(&r) || r.free >> 20 < ROOM_MB_MIN ? (long)(r.free >> 20) : -1;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	if (remove(path) == 0 || errno == ENOENT)
		return 0;
	log_err("%s: cannot remove: %m", path);
	return -1;
}

int home_remove(const char *home)
{
	return nftw(home, remove_one, OPEN_DIRS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) == 0 ? 0 : -1;
}
