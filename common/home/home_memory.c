#include "home/home_memory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/diskfree.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "home/home_region.h"
#include "os/resources.h"

#define MARK "in-memory"
#define ROOM_BYTES (1ull << 30) /* a directory with less is the last choice; Docker's /dev/shm has 64 MB */
#define DYING_MS 2000           /* how long the daemons of a killed supervisor may still create files */
#define PLACES_MAX 3

/* The directories for homes, the best first. */
static size_t list_places(const char *places[PLACES_MAX])
{
	const char *wanted = getenv("TMPDIR");
	size_t n = 0;

	if (wanted != NULL && wanted[0] == '/' && access(wanted, W_OK | X_OK) == 0) {
		places[n++] = wanted;
		return n;
	}
	places[n++] = "/dev/shm";
	places[n++] = "/tmp";
	places[n++] = "/var/tmp";
	return n;
}

/* The first directory with enough room, else the one with the most. */
const char *home_memory_place(void)
{
	const char *places[PLACES_MAX], *best = NULL;
	size_t n = list_places(places);
	uint64_t most = 0;

	for (size_t i = 0; i < n && most < ROOM_BYTES; i++) {
		struct diskfree room;

		if (access(places[i], W_OK | X_OK) != 0 || !diskfree_of(places[i], &room))
			continue;
		if (diskfree_is_memory(places[i])) /* its files count towards the memory limit */
			room.free = MIN(room.free, resources_available("").memory_bytes / 2);
		if (best == NULL || room.free > most) {
			best = places[i];
			most = room.free;
		}
	}
	return best;
}

/* The mark gets its name only when it is locked, so that a new home never looks abandoned.  -1 with errno. */
static int make_mark(const char *home)
{
	char *path = mem_fmt("%s/" MARK, home), *temp = mem_fmt("%s.new", path);
	int fd = open(temp, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0 && (flock(fd, LOCK_EX) != 0 || rename(temp, path) != 0)) {
		close(fd);
		fd = -1;
	}
	free(temp);
	free(path);
	return fd;
}

char *home_memory_make(int *lock)
{
	const char *place = home_memory_place();
	char real[PATH_MAX], *home;

	if (place == NULL || realpath(place, real) == NULL) {
		log_err("no temporary directory can be written; set TMPDIR to one");
		return NULL;
	}
	home = mem_fmt("%s/" HOME_MEMORY_PREFIX "XXXXXX", real);
	if (mkdtemp(home) == NULL) {
		log_err("cannot create a home in %s: %m; set TMPDIR to another directory", real);
	} else if ((*lock = make_mark(home)) < 0) {
		log_err("%s/" MARK ": %m", home);
		home_remove(home);
	} else {
		return home;
	}
	free(home);
	return NULL;
}

/* --- the mark */

static bool has_our_name(const char *name)
{
	return fnmatch(HOME_MEMORY_NAMES, name, 0) == 0;
}

/* -1 with errno. */
static int open_mark(const char *home)
{
	char *first = home_region_first(home), *path = mem_fmt("%s/" MARK, first);
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	free(path);
	free(first);
	return fd;
}

/* The lock is shared, so those who ask do not look like a supervisor to each other. */
static bool is_abandoned(int mark)
{
	return flock(mark, LOCK_SH | LOCK_NB) == 0;
}

bool home_memory_is(const char *home)
{
	int mark = open_mark(home);

	if (mark < 0)
		return has_our_name(file_name_of(home)) && !home_exists(home);
	close(mark);
	return true;
}

int home_memory_enter(const char *home)
{
	int mark = open_mark(home);
	bool abandoned;

	if (mark < 0)
		return 0;
	abandoned = is_abandoned(mark);
	close(mark);
	if (abandoned) {
		log_err("%s was the temporary home of a `ddb up --in-memory` that has exited; its data was never "
		        "synced to disk, so it cannot be opened again",
		        home);
		return DDB_EXIT_USAGE;
	}
	file_stop_syncing();
	return 0;
}

/* --- all homes of this user */

static void visit_place(const char *place, const char *pattern, mode_t type, void (*visit)(void *arg, const char *path),
                        void *arg)
{
	DIR *dir = opendir(place);

	if (dir == NULL)
		return;
	for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
		struct stat st;
		char *path;

		if (fnmatch(pattern, e->d_name, 0) != 0 ||
		    fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 || (st.st_mode & S_IFMT) != type ||
		    st.st_uid != geteuid())
			continue;
		path = mem_fmt("%s/%s", place, e->d_name);
		visit(arg, path);
		free(path);
	}
	closedir(dir);
}

void home_memory_visit(const char *pattern, mode_t type, void (*visit)(void *arg, const char *path), void *arg)
{
	const char *places[PLACES_MAX];
	size_t n = list_places(places);

	for (size_t i = 0; i < n; i++)
		visit_place(places[i], pattern, type, visit, arg);
}

static void remove_abandoned(void *arg, const char *home)
{
	int mark = open_mark(home);

	(void)arg;
	if (mark < 0)
		return;
	if (is_abandoned(mark))
		home_remove(home);
	close(mark);
}

void home_memory_sweep(void)
{
	home_memory_visit(HOME_MEMORY_NAMES, S_IFDIR, remove_abandoned, NULL);
}

void home_memory_outlive(const char *home)
{
	int mark = open_mark(home), locked;

	if (mark < 0)
		return;
	do
		locked = flock(mark, LOCK_SH);
	while (locked != 0 && errno == EINTR);
	if (locked == 0) {
		struct wait w = wait_begin(DYING_MS, WAIT_LOCAL);

		while (access(home, F_OK) == 0 && home_remove(home) != 0 && wait_more(&w))
			;
	}
	close(mark);
}

struct running {
	char *first;
	bool several;
};

static void note_running(void *arg, const char *home)
{
	struct running *r = arg;
	char real[PATH_MAX]; /* /var/tmp may be a link to /tmp */
	int mark = open_mark(home);
	bool runs = mark >= 0 && !is_abandoned(mark);

	if (mark >= 0)
		close(mark);
	if (!runs || realpath(home, real) == NULL)
		return;
	if (r->first == NULL)
		r->first = mem_str(real);
	r->several |= strcmp(r->first, real) != 0;
}

char *home_memory_only(void)
{
	struct running r = { 0 };

	home_memory_visit(HOME_MEMORY_NAMES, S_IFDIR, note_running, &r);
	if (!r.several)
		return r.first;
	free(r.first);
	return NULL;
}

char *home_memory_or_usual(const char *wanted)
{
	char *usual = home_path(wanted), *in_memory = NULL;

	if (wanted == NULL && usual != NULL && !home_exists(usual) &&
	    (home_named(NULL) == NULL || home_memory_is(usual)))
		in_memory = home_memory_only();
	free(usual);
	return in_memory != NULL ? in_memory : home_choose(wanted);
}
