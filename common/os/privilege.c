#include "os/privilege.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "os/ancestor.h"

#define ACCOUNT_BYTES_MAX 16384
#define TRIGGER_STATE "/var/lib/ddb-trigger" /* the StateDirectory of ddb-trigger@.service */

/* The C library's functions would change all threads. */
#ifdef SYS_setresuid32
#define FOR_THREAD(call, ...) (syscall(SYS_##call##32, __VA_ARGS__) == 0)
#else
#define FOR_THREAD(call, ...) (syscall(SYS_##call, __VA_ARGS__) == 0)
#endif

/* These are written only before threads start. */
static char *caller_dir;
static bool stays_root;

/* --- users */

/* gid: for a user without an account.  Root's group would open more than the home. */
static void look_up_user(uid_t uid, gid_t gid, struct privilege_user *out)
{
	char room[ACCOUNT_BYTES_MAX];
	struct passwd account, *found = NULL;

	*out = (struct privilege_user){ .uid = uid, .gid = gid != 0 ? gid : uid };
	snprintf(out->name, sizeof out->name, "uid %u", (unsigned)uid);
	if (getpwuid_r(uid, &account, room, sizeof room, &found) != 0 || found == NULL)
		return;
	out->gid = account.pw_gid;
	snprintf(out->name, sizeof out->name, "%s", account.pw_name);
	snprintf(out->dir, sizeof out->dir, "%s", account.pw_dir);
}

static bool has_entry(const char *home, const char *name, mode_t type, struct stat *st)
{
	char *path = mem_fmt("%s/%s", home, name);
	bool has = lstat(path, st) == 0 && (st->st_mode & S_IFMT) == type;

	free(path);
	return has;
}

/* One file does not prove that a cluster is root's: root's editor may have left it. */
static bool stat_owner(const char *home, struct stat *st)
{
	struct stat cluster, log;

	if (stat(home, st) != 0)
		return false;
	if (has_entry(home, "cluster", S_IFREG, &cluster) &&
	    (st->st_uid == 0 || (has_entry(home, "log", S_IFDIR, &log) && log.st_uid == cluster.st_uid)))
		*st = cluster;
	return true;
}

bool privilege_find_owner(const char *home, struct privilege_user *out)
{
	struct stat st;

	if (!stat_owner(home, &st))
		return false;
	if (st.st_uid == geteuid())
		*out = (struct privilege_user){ .uid = st.st_uid, .gid = getegid(), .name = "this user" };
	else
		look_up_user(st.st_uid, st.st_gid, out);
	return true;
}

uid_t privilege_caller(void)
{
	uid_t real, effective, saved;

	return getresuid(&real, &effective, &saved) == 0 ? saved : getuid();
}

const char *privilege_caller_dir(void)
{
	return caller_dir;
}

static bool acts_for_root(void)
{
	return geteuid() != 0 && privilege_caller() == 0;
}

/* --- turns */

static struct privilege present_ids(void)
{
	struct privilege p = { .taken = true, .uid = geteuid(), .gid = getegid(), .groups_n = getgroups(0, NULL) };

	p.groups = mem_new((size_t)(p.groups_n + 1) * sizeof *p.groups);
	p.groups_n = getgroups(p.groups_n, p.groups);
	return p;
}

static bool set_ids(const struct privilege *to)
{
	int at_parents_death = 0; /* the kernel forgets this signal when ids change */
	bool ok;

	prctl(PR_GET_PDEATHSIG, &at_parents_death);
	ok = FOR_THREAD(setresuid, 0, 0, 0) && FOR_THREAD(setgroups, to->groups_n, to->groups) &&
	     FOR_THREAD(setresgid, to->gid, to->gid, to->gid) && FOR_THREAD(setresuid, to->uid, to->uid, 0);
	prctl(PR_SET_PDEATHSIG, at_parents_death);
	return ok;
}

[[noreturn]] static void stop_as_wrong_user(void)
{
	log_err("cannot drop root privileges: %m");
	_exit(DDB_EXIT_IO);
}

void privilege_end(struct privilege *p)
{
	int error = errno;

	if (p->taken && !set_ids(p) && geteuid() != p->uid)
		stop_as_wrong_user();
	free(p->groups);
	*p = (struct privilege){ 0 };
	errno = error;
}

/* If the turn is not taken, errno is EACCES where the user cannot reach the home. */
static struct privilege turn_to(const struct privilege_user *u, const char *home)
{
	struct privilege before = present_ids(), to = { .uid = u->uid, .gid = u->gid, .groups_n = NGROUPS_MAX };

	to.groups = mem_new(NGROUPS_MAX * sizeof *to.groups);
	if (getgrouplist(u->name, u->gid, to.groups, &to.groups_n) < 0)
		to.groups_n = 0;
	prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); /* these would outlive execve */
	if (!set_ids(&to) || access(home, F_OK) != 0)
		privilege_end(&before);
	free(to.groups);
	return before;
}

static bool is_root_a_guest(const char *home, struct privilege_user *owner)
{
	return home != NULL && geteuid() == 0 && !stays_root && privilege_find_owner(home, owner) && owner->uid != 0;
}

static struct privilege turn_to_owner(const char *home, const char *to_reach)
{
	int error = errno;
	struct privilege_user owner;
	struct privilege p = is_root_a_guest(home, &owner) ? turn_to(&owner, to_reach) : (struct privilege){ 0 };

	errno = error;
	return p;
}

struct privilege privilege_as_owner(const char *home)
{
	return turn_to_owner(home, home);
}

/* The owner's groups stay, so a key file that is open to one of them is still private. */
struct privilege privilege_as_caller(void)
{
	struct privilege before = { 0 };

	if (acts_for_root()) {
		before = present_ids();
		set_ids(&(struct privilege){ .groups = before.groups, .groups_n = before.groups_n });
	}
	return before;
}

/* Is it a link of this user, or a directory whose entries this user may replace? */
static bool is_in_our_hands(const char *path)
{
	struct stat st;

	if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode) && st.st_uid == geteuid())
		return true;
	return stat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
	       (st.st_uid == geteuid() || ((st.st_mode & S_ISVTX) == 0 && access(path, W_OK) == 0));
}

/* The links in /proc lead to what the caller has opened, as in --policy <(command). */
static bool could_redirect(const char *path)
{
	char *way = mem_fmt("%s%s/", path[0] == '/' ? "" : "./", path);
	bool could = false;

	if (strncmp(path, "/dev/fd/", 8) != 0 && strncmp(path, "/proc/self/fd/", 14) != 0)
		for (char *slash = way; !could && (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
			*slash = '\0';
			could = is_in_our_hands(way);
		}
	free(way);
	return could;
}

struct privilege privilege_for_file(const char *path)
{
	int error = errno;
	bool is_callers = path != NULL && acts_for_root() && !could_redirect(path);

	errno = error;
	return is_callers ? privilege_as_caller() : (struct privilege){ 0 };
}

static bool belongs_to_root(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && st.st_uid == 0;
}

struct privilege privilege_for_output(const char *path)
{
	struct privilege turn = { 0 };
	char *dir, *home;

	if (geteuid() != 0)
		return privilege_for_file(path);
	dir = file_dir_of(path);
	if (!belongs_to_root(dir) && !belongs_to_root(path)) {
		home = ancestor_with(dir, "cluster");
		turn = turn_to_owner(home == NULL && file_is_same(dir, TRIGGER_STATE) ? dir : home, dir);
		free(home);
	}
	free(dir);
	return turn;
}

int privilege_create(const char *path, int flags, mode_t mode)
{
	struct privilege turn = privilege_for_output(path);
	int fd = open(path, flags | O_CREAT | O_CLOEXEC, mode);

	privilege_end(&turn);
	return fd;
}

bool privilege_is_callers(const char *path)
{
	struct stat st;

	return path != NULL && acts_for_root() && !could_redirect(path) &&
	       (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || (st.st_uid != geteuid() && access(path, W_OK) != 0));
}

bool privilege_exists(const char *path)
{
	struct privilege turn = privilege_for_file(path);
	bool exists = access(path, F_OK) == 0;

	privilege_end(&turn);
	return exists;
}

int privilege_read(const char *path, struct buf *out)
{
	struct privilege turn = privilege_for_file(path);
	int rc = file_read(path, out);

	privilege_end(&turn);
	return rc;
}

int privilege_read_text(const char *path, struct buf *out)
{
	struct privilege turn = privilege_for_file(path);
	int rc = file_read_text(path, out);

	privilege_end(&turn);
	return rc;
}

int privilege_replace(const char *path, struct bytes text, unsigned flags)
{
	struct privilege turn = privilege_for_output(path);
	int rc = file_replace(path, text, flags);

	privilege_end(&turn);
	return rc;
}

char *privilege_shell_command(const char *command)
{
	const char *dir = caller_dir;
	struct privilege_user u;

	if (acts_for_root()) {
		look_up_user(geteuid(), getegid(), &u);
		dir = u.dir[0] != '\0' ? u.dir : "/";
	}
	return dir != NULL && strchr(dir, '\'') == NULL ? mem_fmt("export HOME='%s'; %s", dir, command)
	                                                : mem_str(command);
}

/* --- the whole process */

static void explain_denials(const struct privilege_user *u)
{
	char *programs = spawn_own_dir();
	char *note = mem_fmt("root acts as %s, the owner of the home%s", u->name,
	                     programs == NULL && errno == EACCES ? "; install ddb where that user can run it" : "");

	log_explain_denial(note);
	free(note);
	free(programs);
}

static void take_environment(const struct privilege_user *u)
{
	const char *temporary = getenv("TMPDIR");

	caller_dir = mem_str_or_null(getenv("HOME"));
	setenv("HOME", u->dir[0] != '\0' ? u->dir : "/", 1);
	if (u->dir[0] != '\0') {
		setenv("USER", u->name, 1);
		setenv("LOGNAME", u->name, 1);
	} else {
		unsetenv("USER");
		unsetenv("LOGNAME");
	}
	if (temporary != NULL && access(temporary, W_OK | X_OK) != 0)
		unsetenv("TMPDIR");
}

/* The log may have its thread already.  That one is root, so this thread is made root again, and then all change. */
static void extend_to_all_threads(struct privilege *turn)
{
	struct privilege ids = present_ids();
	int at_parents_death = 0;

	privilege_end(turn);
	prctl(PR_GET_PDEATHSIG, &at_parents_death);
	if (setgroups((size_t)ids.groups_n, ids.groups) != 0 || setresgid(ids.gid, ids.gid, ids.gid) != 0 ||
	    setresuid(ids.uid, ids.uid, 0) != 0)
		stop_as_wrong_user();
	prctl(PR_SET_PDEATHSIG, at_parents_death);
	free(ids.groups);
}

bool privilege_become_owner(const char *home)
{
	struct privilege_user owner;
	struct privilege turn;
	int error;

	if (!is_root_a_guest(home, &owner))
		return true;
	turn = turn_to(&owner, home);
	error = errno;
	if (turn.taken) {
		extend_to_all_threads(&turn);
		take_environment(&owner);
		explain_denials(&owner);
		return true;
	}
	if (!file_exists(home, "cluster") && errno == ENOENT)
		return true; /* a new cluster there will be root's */
	if (error == EACCES)
		log_err("the home %s belongs to %s, who cannot access one of its parent directories; move the home, or "
		        "make root its owner with `chown -R`",
		        home, owner.name);
	else
		log_err("%s belongs to %s, and root cannot become that user here: %s; run this command as that user",
		        home, owner.name, strerror(error));
	return false;
}

void privilege_stay_root(void)
{
	stays_root = true;
}

void privilege_drop(void)
{
	if (!acts_for_root())
		return;
	if (setresuid(geteuid(), geteuid(), geteuid()) != 0)
		stop_as_wrong_user();
	prctl(PR_SET_DUMPABLE, 1); /* the owner's commands find a process by its files in /proc */
	free(caller_dir);
	caller_dir = NULL;
}
