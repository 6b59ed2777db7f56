#include "identity.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk/held.h"
#include "home/files/home_identity.h"
#include "home/files/home_mount.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "home/files/home_leftovers.h"

#define LOST_MAX 1000
#define INCARNATION_MAX 0xffffffu /* a ballot has 24 bits for its replica */

static bool log_exists(const char *dir)
{
	char *path = mem_fmt("%s/wal", dir);
	DIR *d = opendir(path);
	struct dirent *e;
	bool found = false;

	free(path);
	if (d == NULL)
		return false;
	while (!found && (e = readdir(d)) != NULL)
		found = file_has_ending(e->d_name, ".seg");
	closedir(d);
	return found;
}

static int parse(struct identity *id, const char *path, const char *text, const uint8_t cluster[16])
{
	char hex[33], used[4];
	unsigned long long number, incarnation;
	unsigned format = 0;
	int end = -1;

	if (sscanf(text, "format %u", &format) == 1 && format > HOME_IDENTITY_FORMAT) {
		log_err("%s: format %u is newer than this program knows (%d)", path, format, HOME_IDENTITY_FORMAT);
		return DDB_EXIT_USAGE;
	}
	if (sscanf(text, "format %u cluster %32s node %10llu incarnation %10llu used %3s %n", &format, hex, &number,
	           &incarnation, used, &end) != 5 ||
	    format < HOME_IDENTITY_FORMAT_PLAIN || strlen(hex) != 32 || !bytes_hex(bytes_str(hex), id->cluster, 16) ||
	    number == 0 || number > UINT32_MAX || incarnation == 0 || incarnation > INCARNATION_MAX ||
	    (strcmp(used, "yes") != 0 && strcmp(used, "no") != 0) || end < 0 ||
	    (format == HOME_IDENTITY_FORMAT_PLAIN ? text[end] != '\0'
	                                          : !home_leftovers_parse_keys(bytes_str(text + end), &id->keys))) {
		log_err("%s: malformed; rewrite it as ddb-node(8) describes, or delete it if other nodes have all the "
		        "data",
		        path);
		return DDB_EXIT_USAGE;
	}
	if (memcmp(id->cluster, cluster, 16) != 0) {
		log_err("%s: its cluster id differs from the one in the cluster file; the node cannot start", path);
		return DDB_EXIT_USAGE;
	}
	id->number = (uint32_t)number;
	id->incarnation = (uint32_t)incarnation;
	id->used = strcmp(used, "yes") == 0;
	return 0;
}

int identity_read(struct identity *id, const char *path, const uint8_t cluster[16])
{
	struct buf text = { .max = HOME_LEFTOVERS_IDENTITY_BYTES_MAX };
	int code = 0;

	if (home_identity_read(path, &text, &id->unsure) == 0) {
		char *copy = buf_take_str(&text);

		if (id->unsure)
			log_warn("%s is damaged; rebuilding it from its backup or from the log", path);
		code = parse(id, path, copy, cluster);
		id->replaceable = code == 0;
		free(copy);
	} else if (errno != ENOENT) {
		code = file_failed(path);
	}
	buf_fini(&text);
	if (code == 0 && !host_keys_need_all(id->dir, &id->keys))
		code = DDB_EXIT_USAGE;
	return code;
}

static bool says_disk_is_away(const struct identity *id, const char *part)
{
	bool away = home_mount_is_away(id->dir, part);

	if (away)
		log_err("%s/%s is a link to a missing directory; mount its disk, or create the directory if it is lost",
		        id->dir, part);
	return away;
}

static int load(struct identity *id, const uint8_t cluster[16])
{
	char *path = mem_fmt("%s/identity", id->dir);
	int code = identity_read(id, path, cluster);

	if (code == 0 && (says_disk_is_away(id, "wal") || says_disk_is_away(id, "store")))
		code = DDB_EXIT_IO;
	if (code == 0 && id->used && !log_exists(id->dir)) {
		log_warn("%s: the log of incarnation %u is gone; the node must rejoin empty", id->dir, id->incarnation);
		id->incarnation = 0;
		id->used = false;
	}
	free(path);
	return code;
}

static int put_aside(const struct identity *id, const char *what)
{
	bool stays = home_mount_is(id->dir, what);
	char *from = mem_fmt("%s/%s", id->dir, what);
	const char *within = stays ? from : id->dir;
	char *to = mem_fmt("%s/lost-%u-%s", within, id->incarnation, what);
	int rc = 0;

	/*
	 * An incarnation is lost once.  But files without one, such as wal/ without an identity, may be put aside
	 * several times.
	 */
	for (int i = 2; i < LOST_MAX && access(to, F_OK) == 0; i++) {
		free(to);
		to = mem_fmt("%s/lost-%u.%d-%s", within, id->incarnation, i, what);
	}
	if (stays) {
		rc = home_mount_move(from, to) ? 0 : -1;
		rmdir(to); /* if there was nothing to move */
	} else if (rename(from, to) != 0 && errno != ENOENT) {
		log_err("%s: %m", from);
		rc = -1;
	}
	free(from);
	free(to);
	return rc;
}

/* The mark names the cluster, because after a rescue the other replicas are not the same. */
static char *replaceable_mark(const struct identity *id, const char *dir)
{
	struct buf path = { 0 };

	buf_fmt(&path, "%s/replaceable-", dir);
	buf_hex(&path, (struct bytes){ id->cluster, sizeof id->cluster });
	return buf_take_str(&path);
}

bool identity_is_replaceable(const struct identity *id, const char *dir)
{
	char *mark = replaceable_mark(id, dir);
	bool is = access(mark, F_OK) == 0;

	free(mark);
	return is;
}

static int put_part_aside(const struct identity *id, const char *part)
{
	char *dir = mem_fmt("%s/%s", id->dir, part), *mark = replaceable_mark(id, dir);

	if (id->replaceable)
		mknod(mark, S_IFREG | 0600, 0);
	else if (unlink(mark) == 0) /* the operator has put these files back */
		file_sync(dir);
	free(dir);
	free(mark);
	return put_aside(id, part);
}

static void put_text(const struct identity *id, struct buf *text)
{
	home_identity_put(text,
	                  &(struct home_identity){ id->cluster, id->number, id->incarnation, id->used, &id->keys });
}

/* An incarnation may lose several stores, so each takes along the list of its keys.  A failure only hides these. */
static void label_store(const struct identity *id)
{
	char *path = mem_fmt("%s/store/identity", id->dir);
	struct buf text = { 0 };

	put_text(id, &text);
	if (id->incarnation != 0 && file_exists(id->dir, "store"))
		file_replace(path, buf_view(&text), FILE_DURABLE);
	buf_fini(&text);
	free(path);
}

int identity_put_store_aside(const struct identity *id)
{
	label_store(id);
	return put_part_aside(id, "store") == 0 && file_sync(id->dir) == 0 ? 0 : DDB_EXIT_IO;
}

static int put_all_aside(struct identity *id)
{
	/* Remove the identity first: without it the node cannot vote. */
	if (put_aside(id, "identity") < 0 || file_sync(id->dir) < 0 || put_part_aside(id, "wal") < 0 ||
	    identity_put_store_aside(id) != 0)
		return DDB_EXIT_IO;
	id->incarnation = 0;
	id->used = false;
	key_tally_fini(&id->keys);
	return 0;
}

int identity_lock(struct identity *id, const char *home, const char *name)
{
	char *path;
	int code = 0;

	*id = (struct identity){ .lock = -1 };
	id->dir = mem_fmt("%s/node-%s", home, name);
	path = mem_fmt("%s/lock", id->dir);
	if (mkdir(id->dir, 0700) < 0 && errno != EEXIST) {
		code = file_failed(id->dir);
	} else if ((id->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0) {
		code = file_failed(path);
	} else if (flock(id->lock, LOCK_EX | LOCK_NB) < 0) {
		log_err("%s: another process uses this directory", id->dir);
		code = DDB_EXIT_BUSY;
	}
	free(path);
	return code;
}

int identity_open(struct identity *id, const char *home, const char *name, const uint8_t cluster[16])
{
	int code = identity_lock(id, home, name);

	memcpy(id->cluster, cluster, 16);
	return code != 0 ? code : load(id, cluster);
}

int identity_expect(struct identity *id, uint32_t number)
{
	if (id->incarnation == 0 || id->number == number)
		return 0;
	log_info("%s: node %u, which was removed, has left files here; they stay in lost-%u-*", id->dir, id->number,
	         id->incarnation);
	id->replaceable = false;
	return put_all_aside(id);
}

static int write_identity(const struct identity *id, bool changed)
{
	char *path = mem_fmt("%s/identity", id->dir);
	struct buf text = { 0 };
	int rc = 0;

	put_text(id, &text);
	held_drop(id->dir, "identity");
	if (changed)
		rc = file_replace(path, buf_view(&text), FILE_DURABLE);
	held_add(-1, id->dir, "identity", HELD_STATE);
	/* A backup that exists is kept up to date, even before the level is known. */
	if (rc == 0 && id->used && file_exists(id->dir, id->backup_allowed ? "wal" : "wal/identity-backup"))
		home_identity_back_up(path, buf_view(&text));
	buf_fini(&text);
	free(path);
	return rc == 0 ? 0 : DDB_EXIT_IO;
}

int identity_save(const struct identity *id)
{
	return write_identity(id, true);
}

int identity_use(struct identity *id)
{
	bool changed = !id->used || id->unsure;

	id->used = id->replaceable = true;
	id->unsure = false;
	return write_identity(id, changed);
}

void identity_backup_allow(struct identity *id)
{
	id->backup_allowed = true;
	write_identity(id, false);
}

int identity_add_key(struct identity *id, uint64_t key)
{
	int code;

	if (key == KEYRING_NONE || (key_tally_has(&id->keys, key) && !id->unsure))
		return 0;
	if (id->keys.n == 0 && id->used)
		key_tally_add(&id->keys, KEYRING_NONE, 0);
	key_tally_add(&id->keys, key, 0);
	code = identity_save(id);
	id->unsure = code != 0;
	return code;
}

void identity_keep_keys(struct identity *id, const struct key_tally *used)
{
	struct identity next = *id;
	bool shrinks;

	next.keys = (struct key_tally){ 0 };
	for (size_t i = 0; i < id->keys.n; i++)
		if (key_tally_has(used, id->keys.v[i].key))
			key_tally_add(&next.keys, id->keys.v[i].key, 0);
	shrinks = next.keys.n < id->keys.n;
	if (shrinks)
		id->unsure = identity_save(&next) != 0;
	key_tally_fini(shrinks && !id->unsure ? &id->keys : &next.keys);
	if (shrinks && !id->unsure)
		id->keys = next.keys;
}

int identity_give_up(struct identity *id, const char *why)
{
	if (id->incarnation != 0)
		log_err("%s: %s; the node abandons incarnation %u and will rejoin empty, as a new one (the old files "
		        "stay in lost-%u-*)",
		        id->dir, why, id->incarnation, id->incarnation);
	return put_all_aside(id);
}

bool identity_is_new(const struct identity *id)
{
	return file_exists(id->dir, "new");
}

void identity_not_new(const struct identity *id)
{
	char *path = mem_fmt("%s/new", id->dir);

	unlink(path);
	free(path);
}

void identity_close(struct identity *id)
{
	if (id->lock >= 0)
		close(id->lock);
	free(id->dir);
	key_tally_fini(&id->keys);
	*id = (struct identity){ .lock = -1 };
}
