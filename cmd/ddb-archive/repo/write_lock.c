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
#define HAS_CONDITION "conditional PUT\n" /* the note says this, or is empty, as a crash may leave it */
#define TEST_OBJECT "_tmp/once"           /* not a valid name, so listings skip it */

void write_lock_init(struct write_lock *t, const struct repo_options *o, uint64_t server)
{
	t->path = o->write_lock != NULL && o->write_lock[0] != '\0' ? mem_str(o->write_lock) : NULL;
	t->note = o->notes != NULL ? mem_fmt("%s/archive-server-%016" PRIx64, o->notes, server) : NULL;
}

void write_lock_fini(struct write_lock *t)
{
	free(t->path);
	free(t->note);
}

/* Writers without a common lock test again after a bad result, because it stops them until the server is repaired. */
static bool recall_server(struct write_lock *t)
{
	struct stat st;

	if (t->note == NULL || stat(t->note, &st) != 0 ||
	    llabs((long long)(clock_wall_us() / 1000000) - st.st_mtime) >= NOTE_VALID_S)
		return false;
	t->server_has_condition = st.st_size > 0;
	return t->server_has_condition || t->path != NULL;
}

/* The first put may create the object.  The second one fails if the server has conditional PUT. */
enum repo_result write_lock_test_server(struct repo *r)
{
	struct write_lock *t = &r->shared->write_lock;
	enum repo_result result = REPO_OK;

	if (recall_server(t))
		return REPO_OK;
	for (int i = 0; i < 2 && result == REPO_OK; i++)
		result = r->kind->put(r, TEST_OBJECT, BYTES_LIT("An archive is here.\n"), REPO_IF_ABSENT);
	if (result != REPO_OK && result != REPO_EXISTS)
		return result;
	t->server_has_condition = result == REPO_EXISTS;
	if (!t->server_has_condition && r->kind->purge != NULL)
		r->kind->purge(r, TEST_OBJECT); /* or each test leaves two versions of it */
	if (t->note != NULL)                    /* if this fails, the next process repeats the test */
		file_replace(t->note, t->server_has_condition ? BYTES_LIT(HAS_CONDITION) : BYTES_NONE, FILE_TURNS);
	return REPO_OK;
}

static enum repo_result put_if_absent(struct repo *r, const char *name, struct bytes data)
{
	struct buf there = { 0 };
	enum repo_result result = repo_get_stored(r, name, &there);

	buf_fini(&there);
	if (result == REPO_ABSENT)
		return r->kind->put(r, name, data, REPO_IF_ABSENT);
	return result == REPO_OK ? REPO_EXISTS : result;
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

/* The file is opened for each put, because a descriptor that a child has inherited would share the lock. */
enum repo_result write_lock_put(struct repo *r, const char *name, struct bytes data)
{
	const struct write_lock *t = &r->shared->write_lock;
	enum repo_result result;
	int fd;

	if (t->server_has_condition)
		return r->kind->put(r, name, data, REPO_IF_ABSENT);
	if (t->path == NULL)
		return repo_fail(
			r, REPO_FAILED,
			"the server lets objects be overwritten, and the cluster has several hosts, which would "
			"destroy each other's archive: use a server with conditional PUT (ddb-archive(8))");
	fd = open(t->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	result = fd >= 0 && lock_name(fd, name) ? put_if_absent(r, name, data)
	                                        : repo_fail(r, REPO_FAILED, "%s: %s", t->path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return result;
}
