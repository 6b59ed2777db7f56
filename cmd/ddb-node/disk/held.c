#include "disk/held.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uthash.h>

#include "base/log.h"
#include "base/mem.h"
#include "os/compat.h"

#define PATROL_EVERY_US 250000u
#define PATROL_FILES 64u

struct holding {
	struct held_file file;
	off_t bytes; /* of a segment, at the last patrol */
	UT_hash_handle hh;
};

static struct {
	void (*gone)(const struct held_file *all, size_t n);
	unsigned descriptors;
	uint64_t patrol_at;
	pthread_mutex_t lock; /* for the rest */
	struct holding *all, *next;
	unsigned used;
} held = { .lock = PTHREAD_MUTEX_INITIALIZER };

void held_start(unsigned descriptors, void (*gone)(const struct held_file *all, size_t n))
{
	held.descriptors = descriptors;
	held.gone = gone;
}

/* Rows leave half of the descriptors to the files that no other replica has. */
static struct holding *hold(int dir_fd, const char *name, const char *whole, enum held_kind kind)
{
	struct holding *h;
	struct stat st;

	if (fstatat(dir_fd, name, &st, 0) != 0)
		return NULL;
	h = mem_new(sizeof *h);
	h->file = (struct held_file){ mem_str(whole), -1, kind, st.st_ino };
	if (held.used < held.descriptors - (kind == HELD_ROWS ? held.descriptors / 2 : 0))
		h->file.fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
	held.used += h->file.fd >= 0;
	HASH_ADD_KEYPTR(hh, held.all, h->file.name, strlen(whole), h);
	return h;
}

const struct held_file *held_add(int dir_fd, const char *dir, const char *name, enum held_kind kind)
{
	struct holding *h;
	char *whole;

	if (held.gone == NULL)
		return NULL;
	whole = mem_fmt("%s/%s", dir, name);
	pthread_mutex_lock(&held.lock);
	HASH_FIND_STR(held.all, whole, h);
	if (h == NULL)
		h = dir_fd >= 0 ? hold(dir_fd, name, whole, kind) : hold(AT_FDCWD, whole, whole, kind);
	pthread_mutex_unlock(&held.lock);
	free(whole);
	return h != NULL ? &h->file : NULL;
}

void held_drop(const char *dir, const char *name)
{
	char *whole = mem_fmt("%s/%s", dir, name);
	struct holding *h;

	pthread_mutex_lock(&held.lock);
	HASH_FIND_STR(held.all, whole, h);
	if (h != NULL) {
		if (held.next == h)
			held.next = h->hh.next;
		HASH_DEL(held.all, h);
		held.used -= h->file.fd >= 0;
	}
	pthread_mutex_unlock(&held.lock);
	free(whole);
	if (h == NULL)
		return;
	if (h->file.fd >= 0)
		close(h->file.fd);
	free(h->file.name);
	free(h);
}

/* Errors of the disk are left to those who read and write. */
static bool has_its_name(const struct held_file *f)
{
	struct stat st;
	uint64_t inode;

	if (compat_inode(f->name, &inode) != 0)
		return errno != ENOENT && errno != ENOTDIR && errno != ESTALE;
	/* overlayfs may give a file another number when it is first written. */
	return inode == f->inode || (fstat(f->fd, &st) == 0 && st.st_ino == inode);
}

/* Called with the lock held, which keeps the other threads from changing names. */
static void report_gone(void)
{
	struct held_file *all = mem_new(HASH_COUNT(held.all) * sizeof *all);
	size_t n = 0;

	for (const struct holding *h = held.all; h != NULL; h = h->hh.next)
		all[n++] = h->file;
	held.gone(all, n);
	abort();
}

void held_check(const struct held_file *f)
{
	if (f == NULL || has_its_name(f))
		return;
	pthread_mutex_lock(&held.lock);
	report_gone();
}

void held_check_all(void)
{
	int error = errno;

	pthread_mutex_lock(&held.lock);
	for (const struct holding *h = held.all; h != NULL; h = h->hh.next)
		if (!has_its_name(&h->file))
			report_gone();
	pthread_mutex_unlock(&held.lock);
	errno = error;
}

static bool was_truncated(struct holding *h)
{
	off_t before = h->bytes;
	struct stat st;

	if (h->file.kind != HELD_SEGMENT || stat(h->file.name, &st) != 0)
		return false;
	h->bytes = st.st_size;
	if (h->bytes < before)
		log_err("%s was truncated, so the node is replacing its write-ahead log. If the node stops before that "
		        "is done, it must copy all its data from other replicas",
		        h->file.name);
	return h->bytes < before;
}

bool held_patrol(uint64_t now_us)
{
	bool truncated = false;

	/* The holder of the lock may wait for a disk that hangs. */
	if (now_us < held.patrol_at || pthread_mutex_trylock(&held.lock) != 0)
		return false;
	held.patrol_at = now_us + PATROL_EVERY_US;
	if (held.next == NULL)
		held.next = held.all;
	for (unsigned i = 0; i < PATROL_FILES && held.next != NULL; i++, held.next = held.next->hh.next) {
		if (!has_its_name(&held.next->file))
			report_gone();
		truncated |= was_truncated(held.next);
	}
	pthread_mutex_unlock(&held.lock);
	return truncated;
}
