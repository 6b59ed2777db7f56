#include "home/files/home_usage.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "home/home_rescue.h"
#include "home/files/home_store.h"
#include "os/diskfree.h"
#include "proto/msg.h"

#define WALK_DEPTH_MAX 32
#define STAT_BLOCK_BYTES 512

/* The rules for the entries of a directory.  AS_A_WHOLE: none, so they are of its own kind. */
enum place { AS_A_WHOLE = 0, AT_HOME = 1, AT_NODE = 2, AT_WAL = 4, AT_STORE = 8, AT_LOG = 16, AT_ARCHIVE = 32 };

/* clang-format off */
static const struct usage_rule {
	unsigned places;
	const char *pattern;
	enum home_usage_kind kind;
	enum place within;
} usage_rules[] = {
	{ AT_HOME,                     "node-*",              HOME_USAGE_STATE,        AT_NODE },
	{ AT_HOME,                     "log",                 HOME_USAGE_TEXT_LOGS,    AT_LOG },
	{ AT_HOME,                     "archive",             HOME_USAGE_ARCHIVE,      AT_ARCHIVE },
	{ AT_HOME,                     "buckets",             HOME_USAGE_BUCKETS,      AS_A_WHOLE },
	{ AT_HOME,                     "regions",             HOME_USAGE_REGIONS,      AS_A_WHOLE },
	{ AT_HOME,                     "acknowledged",        HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "archive-state",       HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "availability",        HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "cluster",             HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "run",                 HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "scrub",               HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "settings*",           HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_HOME,                     "tls",                 HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_NODE,                     "wal",                 HOME_USAGE_STATE,        AT_WAL },
	{ AT_NODE,                     "store",               HOME_USAGE_STATE,        AT_STORE },
	{ AT_NODE | AT_STORE,          "reserve",             HOME_USAGE_RESERVE,      AS_A_WHOLE },
	{ AT_NODE | AT_WAL | AT_STORE, "lost-*",              HOME_USAGE_SET_ASIDE,    AS_A_WHOLE },
	{ ~0u,                         HOME_RESCUE,           HOME_USAGE_SET_ASIDE,    AS_A_WHOLE },
	{ ~0u,                         HOME_RESCUE_SAVED "*", HOME_USAGE_SET_ASIDE,    AS_A_WHOLE },
	{ AT_WAL,                      "0*.spare",            HOME_USAGE_PREALLOCATED, AS_A_WHOLE },
	{ AT_WAL,                      "new.tmp",             HOME_USAGE_PREALLOCATED, AS_A_WHOLE },
	{ AT_WAL,                      "0*.seg",              HOME_USAGE_LOG,          AS_A_WHOLE },
	{ AT_WAL,                      "0*",                  HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_STORE,                    "left-*",              HOME_USAGE_SET_ASIDE,    AS_A_WHOLE },
	{ AT_STORE,                    "*.damaged",           HOME_USAGE_SET_ASIDE,    AS_A_WHOLE },
	{ AT_STORE,                    "0*-new",              HOME_USAGE_OBSOLETE,     AS_A_WHOLE },
	{ AT_STORE,                    MANIFEST_FILE "*",     HOME_USAGE_STATE,        AS_A_WHOLE },
	{ AT_STORE,                    "0*",                  HOME_USAGE_TABLES,       AS_A_WHOLE },
	{ AT_LOG,                      "*.log*",              HOME_USAGE_TEXT_LOGS,    AS_A_WHOLE },
	{ AT_LOG,                      "audit*",              HOME_USAGE_TEXT_LOGS,    AS_A_WHOLE },
	{ AT_ARCHIVE,                  "snap",                HOME_USAGE_SNAPSHOTS,    AS_A_WHOLE },
	{ AT_ARCHIVE,                  "*",                   HOME_USAGE_ARCHIVE,      AT_ARCHIVE },
	{ ~0u,                         "*",                   HOME_USAGE_FOREIGN,      AS_A_WHOLE },
};
/* clang-format on */

struct usage_inode {
	uint64_t device, number;
};

struct usage_walk {
	const char *archive;         /* its directory, or NULL */
	dev_t *device;               /* of each disk */
	struct msg_usage_part *part; /* own their texts */
	size_t devices, parts;
	struct buf disks, error;
	void *seen; /* tsearch: the directories, and the files that have several links */
};

struct usage_at { /* what holds for a file or a directory */
	uint32_t disk;
	const char *node;
	enum home_usage_kind kind;
	enum place within;
	unsigned depth;
};

/* A file may be deleted at any time. */
static void note_unreadable(struct usage_walk *w, const char *path)
{
	if (errno != ENOENT && w->error.n == 0)
		buf_fmt(&w->error, "%s: %m", path);
}

static int compare_inodes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct usage_inode));
}

static bool is_first_visit(struct usage_walk *w, const struct stat *st)
{
	struct usage_inode inode = { st->st_dev, st->st_ino };

	if (!S_ISDIR(st->st_mode) && st->st_nlink < 2)
		return true;
	return tfind(&inode, &w->seen, compare_inodes) == NULL &&
	       tsearch(mem_copy(&inode, sizeof inode), &w->seen, compare_inodes) != NULL;
}

static uint32_t find_device(const struct usage_walk *w, dev_t device)
{
	uint32_t i = 0;

	while (i < w->devices && w->device[i] != device)
		i++;
	return i;
}

static uint32_t disk_of_dir(struct usage_walk *w, const char *dir, dev_t device)
{
	uint32_t i = find_device(w, device);
	struct diskfree room = { 0 };

	if (i < w->devices)
		return i;
	if (!diskfree_of(dir, &room))
		note_unreadable(w, dir);
	MEM_PUSH(w->device, w->devices, device);
	MSG_LIST_PUT(&w->disks, usage_disk,
	             (&(struct msg_usage_disk){ bytes_str(dir), room.used, room.free, room.floor }), MSG_VERSION);
	return i;
}

static void count_usage(struct usage_walk *w, const struct usage_at *at, const char *path, uint64_t bytes)
{
	uint8_t kind = at->kind == HOME_USAGE_FOREIGN && bytes < HOME_USAGE_FOREIGN_BYTES ? HOME_USAGE_STATE : at->kind;
	struct msg_usage_part *p = NULL;

	for (size_t i = w->parts; p == NULL && i-- > 0;)
		if (w->part[i].disk == at->disk && w->part[i].kind == kind && bytes_is(w->part[i].node, at->node))
			p = &w->part[i];
	if (p == NULL) {
		MEM_PUSH(w->part, w->parts, (struct msg_usage_part){ .disk = at->disk, .kind = kind });
		p = &w->part[w->parts - 1];
		p->node = bytes_copy(bytes_str(at->node));
	}
	p->bytes += bytes;
	if (bytes > p->largest_bytes) {
		free((void *)p->largest.p);
		p->largest = bytes_copy(bytes_str(path));
		p->largest_bytes = bytes;
	}
}

static struct usage_at classify_entry(const struct usage_at *dir, const char *name)
{
	const struct usage_rule *r = usage_rules;
	struct usage_at at = *dir;

	at.depth++;
	if (dir->within == AS_A_WHOLE)
		return at;
	while ((r->places & dir->within) == 0 || fnmatch(r->pattern, name, 0) != 0)
		r++;
	at.kind = r->kind;
	at.within = r->within;
	if (r->within == AT_NODE)
		at.node = name + strlen("node-");
	return at;
}

static uint64_t measure_entry(struct usage_walk *w, const char *path, const struct usage_at *dir, struct usage_at at);

/* Of the foreign entries, or of the others.  Returns as measure_entry does. */
static uint64_t measure_entries(struct usage_walk *w, const char *path, const struct usage_at *dir, bool foreign)
{
	uint64_t bytes = 0;
	DIR *d;

	errno = ELOOP;
	d = dir->depth < WALK_DEPTH_MAX ? opendir(path) : NULL;
	if (d == NULL) {
		if (!bytes_ends(bytes_str(path), BYTES_LIT("/lost+found"))) /* every volume has one, only for root */
			note_unreadable(w, path);
		return 0;
	}
	for (const struct dirent *e; (e = readdir(d)) != NULL;) {
		struct usage_at at = classify_entry(dir, e->d_name);
		char *entry;

		if ((at.kind == HOME_USAGE_FOREIGN) != foreign || strcmp(e->d_name, ".") == 0 ||
		    strcmp(e->d_name, "..") == 0)
			continue;
		entry = mem_fmt("%s/%s", path, e->d_name);
		bytes += measure_entry(w, entry, dir, at);
		free(entry);
	}
	closedir(d);
	return bytes;
}

static void measure_archive(struct usage_walk *w, const struct usage_at *home)
{
	struct stat st;

	if (w->archive != NULL && stat(w->archive, &st) == 0 && find_device(w, st.st_dev) < w->devices)
		measure_entry(w, w->archive, home, classify_entry(home, "archive"));
}

/* Foreign entries come last, because the archive or the target of a link may lie within one. */
static uint64_t measure_directory(struct usage_walk *w, const char *path, const struct usage_at *at)
{
	if (at->within == AS_A_WHOLE || at->within == AT_ARCHIVE)
		return measure_entries(w, path, at, at->kind == HOME_USAGE_FOREIGN);
	measure_entries(w, path, at, false);
	if (at->within == AT_HOME)
		measure_archive(w, at);
	return measure_entries(w, path, at, true);
}

/* Counts an entry of dir.  But if dir counts as a whole, returns the bytes that the entry adds to it. */
static uint64_t measure_entry(struct usage_walk *w, const char *path, const struct usage_at *dir, struct usage_at at)
{
	bool is_own_dir = at.within != AS_A_WHOLE && dir->within != AT_ARCHIVE;
	struct stat st;
	uint64_t bytes;

	if ((is_own_dir ? stat(path, &st) : lstat(path, &st)) != 0) {
		note_unreadable(w, path);
		return 0;
	}
	if (!is_first_visit(w, &st))
		return 0;
	bytes = (uint64_t)st.st_blocks * STAT_BLOCK_BYTES;
	if (S_ISDIR(st.st_mode)) { /* in an overlay, a file may have another device than its directory */
		at.disk = disk_of_dir(w, path, st.st_dev);
		bytes += measure_directory(w, path, &at);
	} else if (is_own_dir) { /* such as node-a.tar */
		at.kind = HOME_USAGE_FOREIGN;
		at.node = dir->node;
	}
	if (dir->within == AS_A_WHOLE && at.disk == dir->disk)
		return bytes;
	count_usage(w, &at, path, bytes);
	return 0;
}

void home_usage_measure(const char *home, const char *archive_url, struct buf *out)
{
	struct usage_at top = { .node = "", .kind = HOME_USAGE_STATE, .within = AT_HOME };
	struct usage_walk w = { 0 };
	struct buf parts = { 0 };

	if (archive_url != NULL && bytes_starts(bytes_str(archive_url), BYTES_LIT("dir:/")))
		w.archive = archive_url + strlen("dir:");
	measure_entry(&w, home, &top, top);
	for (size_t i = 0; i < w.parts; i++) {
		MSG_LIST_PUT(&parts, usage_part, &w.part[i], MSG_VERSION);
		free((void *)w.part[i].node.p);
		free((void *)w.part[i].largest.p);
	}
	msg_put_usage_home(out, &(struct msg_usage_home){ buf_view(&w.disks), buf_view(&parts), buf_view(&w.error) },
	                   MSG_VERSION);
	tdestroy(w.seen, free);
	buf_fini(&parts);
	buf_fini(&w.disks);
	buf_fini(&w.error);
	free(w.device);
	free(w.part);
}
