#include "repo/write_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "repo/repo_impl.h"

#define NOTE_VALID_S 3600
#define REFUSES "conditional PUT\n"

struct write_lock {
	char *path;
	char *note; /* a file that has REFUSES, or else is empty, as a crash may leave it; NULL: nothing is noted */
	enum { UNKNOWN, SERVER_REFUSES, SERVER_OVERWRITES } server;
};

struct write_lock *write_lock_new(const char *path, const char *notes, uint64_t server)
{
	struct write_lock *t = mem_new(sizeof *t);

	t->path = mem_str(path);
	t->note = notes != NULL ? mem_fmt("%s/archive-server-%016" PRIx64, notes, server) : NULL;
	return t;
}

void write_lock_free(struct write_lock *t)
{
	if (t == NULL)
		return;
	free(t->path);
	free(t->note);
	free(t);
}

bool write_lock_is_shared(const struct write_lock *t)
{
	return t->path[0] != '\0';
}

/* Writers without a common lock test again after a bad result, because it stops them until the server is repaired. */
static bool recall_server(struct write_lock *t)
{
	struct stat st;

	if (t->note == NULL || stat(t->note, &st) != 0 ||
	    llabs((long long)(clock_wall_us() / 1000000) - st.st_mtime) >= NOTE_VALID_S)
		return false;
	t->server = st.st_size > 0 ? SERVER_REFUSES : SERVER_OVERWRITES;
	return t->server == SERVER_REFUSES || write_lock_is_shared(t);
}

void write_lock_forget_server(const struct write_lock *t)
{
	if (t->note != NULL)
		unlink(t->note);
}

/* The first put may create the probe object.  The second one fails if the server has conditional PUT. */
enum repo_result write_lock_test_server(struct write_lock *t, struct repo *r)
{
	enum repo_result result = REPO_OK;

	if (recall_server(t))
		return REPO_OK;
	for (int i = 0; i < 2 && result == REPO_OK; i++)
		result = r->kind->put(r, WRITE_LOCK_OBJECT, BYTES_LIT("An archive is here.\n"), REPO_IF_ABSENT);
	if (result != REPO_OK && result != REPO_EXISTS)
		return result;
	t->server = result == REPO_EXISTS ? SERVER_REFUSES : SERVER_OVERWRITES;
	if (t->server == SERVER_OVERWRITES && r->kind->purge != NULL)
		r->kind->purge(r, WRITE_LOCK_OBJECT); /* or each test leaves two versions of it */
	if (t->note != NULL)                          /* if this fails, the next process repeats the test */
		file_replace(t->note, t->server == SERVER_REFUSES ? BYTES_LIT(REFUSES) : BYTES_NONE, 0);
	return REPO_OK;
}

struct lookup {
	const char *name;
	bool found;
};

static bool match_name(void *arg, const char *name, uint64_t bytes)
{
	struct lookup *l = arg;

	(void)bytes;
	l->found = strcmp(name, l->name) == 0; /* longer names sort later */
	return false;
}

static enum repo_result put_if_absent(struct repo *r, const char *name, struct bytes data)
{
	struct lookup l = { name, false };
	enum repo_result result = repo_list(r, name, NULL, match_name, &l);

	if (result == REPO_OK)
		result = l.found ? repo_fail(r, REPO_EXISTS, "%s: exists already", name)
		                 : r->kind->put(r, name, data, REPO_IF_ABSENT);
	return result;
}

static bool lock_name(int fd, const char *name)
{
	struct flock byte = { .l_type = F_WRLCK,
		              .l_start = (off_t)(bytes_fnv(BYTES_FNV, bytes_str(name)) % INT32_MAX),
		              .l_len = 1 };

	while (flock(fd, LOCK_SH) != 0 || fcntl(fd, F_OFD_SETLKW, &byte) != 0)
		if (errno != EINTR)
			return false;
	return true;
}

/* Open the file for each put: a descriptor that a child has inherited would share the lock. */
static enum repo_result put_locked(const struct write_lock *t, struct repo *r, const char *name, struct bytes data)
{
	int fd = open(t->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	enum repo_result result;

	result = fd >= 0 && lock_name(fd, name) ? put_if_absent(r, name, data)
	                                        : repo_fail(r, REPO_FAILED, "%s: %s", t->path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return result;
}

enum repo_result write_lock_put(const struct write_lock *t, struct repo *r, const char *name, struct bytes data)
{
	if (t->server == SERVER_REFUSES)
		return r->kind->put(r, name, data, REPO_IF_ABSENT);
	if (!write_lock_is_shared(t))
		return repo_fail(
			r, REPO_FAILED,
			"the server lets objects be overwritten, and the cluster has several hosts, which would "
			"destroy each other's archive: use a server with conditional PUT (ddb-archive(8))");
	return put_locked(t, r, name, data);
}
