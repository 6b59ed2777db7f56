#include "repo/write_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/mem.h"
#include "repo/repo_impl.h"

struct write_lock {
	char *path;
	enum { UNKNOWN, SERVER_REFUSES, SERVER_OVERWRITES } server;
};

struct write_lock *write_lock_new(const char *path)
{
	struct write_lock *t = mem_new(sizeof *t);

	t->path = mem_str(path);
	return t;
}

void write_lock_free(struct write_lock *t)
{
	if (t == NULL)
		return;
	free(t->path);
	free(t);
}

bool write_lock_is_shared(const struct write_lock *t)
{
	return t->path[0] != '\0';
}

/* The first put may create the probe object.  The second one fails if the server has conditional PUT. */
enum repo_result write_lock_test_server(struct write_lock *t, struct repo *r)
{
	enum repo_result result = REPO_OK;

	for (int i = 0; i < 2 && result == REPO_OK; i++)
		result = r->kind->put(r, WRITE_LOCK_OBJECT, BYTES_LIT("An archive is here.\n"), REPO_IF_ABSENT);
	if (result != REPO_OK && result != REPO_EXISTS)
		return result;
	t->server = result == REPO_EXISTS ? SERVER_REFUSES : SERVER_OVERWRITES;
	if (t->server == SERVER_OVERWRITES)
		repo_erase(r, WRITE_LOCK_OBJECT); /* or each process leaves two versions of it */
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
