/* The arguments are HOME NODE CLUSTER-ID, and then KIND:DESCRIPTOR:NAME for each file in the node's directory. */
#include "undelete.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "disk/held.h"
#include "disk/run/manifest.h"
#include "home/cluster.h"

#define HELD_MAX 16384 /* their names must fit into a command line */
#define HELD_PART 8    /* of the limit of open files */
#define SETTLE_MS 300  /* lets an `rm -r` come to its end */

/* --- in the node -------------------------------------------------------------------------------------------------- */

static struct {
	const char *home, *node;
	const struct identity *id;
} armed;

static char *cluster_hex(const uint8_t id[16])
{
	struct buf hex = { 0 };

	buf_hex(&hex, (struct bytes){ id, 16 });
	return buf_take_str(&hex);
}

static void execute_self(const struct held_file *all, size_t n)
{
	const char *head[] = { "ddb-node", UNDELETE_OPTION, armed.home, armed.node, cluster_hex(armed.id->cluster) };
	char **args = mem_new(sizeof head + (n + 1) * sizeof *args), **next = args + ARRAY_LEN(head);
	sigset_t signals;

	memcpy(args, head, sizeof head);
	for (const struct held_file *f = all; f < all + n; f++)
		if (fcntl(f->fd, F_SETFD, 0) == 0 || f->kind == HELD_SEGMENT)
			*next++ = mem_fmt("%d:%d:%s", (int)f->kind, f->fd, f->name + strlen(armed.id->dir) + 1);
	sigfillset(&signals); /* SIGTERM would take the last copy of the files with it */
	pthread_sigmask(SIG_SETMASK, &signals, NULL);
	execv(SPAWN_SELF, args);
	log_err("%s: files were deleted or replaced, and cannot be restored: exec " SPAWN_SELF ": %m", armed.id->dir);
	log_queue_exit(DDB_EXIT_IO);
}

void undelete_arm(const char *home, const char *node, const struct identity *id)
{
	armed.home = home;
	armed.node = node;
	armed.id = id;
	held_start((unsigned)MIN(sysconf(_SC_OPEN_MAX) / HELD_PART, HELD_MAX), execute_self);
}

/* --- in its successor --------------------------------------------------------------------------------------------- */

/* A node that was removed, or whose home was, stays deleted. */
static bool is_still_member(const char *home, const char *node, const char *cluster)
{
	struct cluster c = { 0 };
	bool wanted = cluster_load(home, &c) == 0 && cluster_node(&c, node) != NULL;
	char *hex = cluster_hex(c.id);

	wanted = wanted && strcmp(hex, cluster) == 0;
	cluster_fini(&c);
	free(hex);
	return wanted;
}

/* It may be a symbolic link whose target was deleted.  What fails here shows when the files are written. */
static void restore_directory(const char *parent, const char *name)
{
	int fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char target[PATH_MAX] = "", *above = mem_fmt("%s/%s/..", parent, name);

	if (mkdirat(fd, readlinkat(fd, name, target, sizeof target - 1) > 0 ? target : name, 0700) == 0)
		file_sync(above);
	if (fd >= 0)
		close(fd);
	free(above);
}

static bool copy_contents(int from, const char *to)
{
	int fd = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	ssize_t n;

	if (fd < 0)
		return false;
	while ((n = sendfile(fd, from, NULL, INT_MAX)) > 0)
		continue;
	close(fd);
	return n == 0;
}

/* Makes NAME.new, and closes the old file.  So the disk needs room for one file at a time. */
static bool stage_file(const struct held_file *f)
{
	char *old = mem_fmt("/proc/self/fd/%d", f->fd), *new = mem_fmt("%s" FILE_TEMPORARY, f->name);
	bool ok;

	unlink(new);
	ok = (linkat(AT_FDCWD, old, AT_FDCWD, new, AT_SYMLINK_FOLLOW) == 0 || copy_contents(f->fd, new)) &&
	     file_sync(new) == 0;
	if (!ok) {
		log_err("%s cannot be restored: %m", f->name);
		unlink(new);
	}
	close(f->fd);
	free(old);
	free(new);
	return ok;
}

static bool name_file(const struct held_file *f)
{
	char *new = mem_fmt("%s" FILE_TEMPORARY, f->name), *backup = mem_fmt("%s" SQL_BACKUP_SUFFIX, f->name);
	bool ok;

	if (file_has_ending(f->name, MANIFEST_FILE))
		unlink(backup); /* it may have come with the file that has replaced ours */
	ok = rename(new, f->name) == 0 && file_sync_parent(f->name) == 0;
	if (!ok)
		log_err("%s cannot be restored: %m", f->name);
	free(new);
	free(backup);
	return ok;
}

/* A part of the log could pass for all of it.  So the node has no identity until every segment is back. */
static bool restore_log(const char *dir, const struct held_file *all, size_t n, size_t *restored)
{
	char *identity = mem_fmt("%s/identity", dir), *aside = mem_fmt("%s/lost-log-identity", dir);
	bool whole = true, moved = false;

	for (const struct held_file *f = all; f < all + n; f++) {
		if (f->kind != HELD_SEGMENT)
			continue;
		if (!moved && (moved = rename(identity, aside) == 0))
			file_sync(dir);
		if (stage_file(f) && name_file(f))
			++*restored;
		else
			whole = false;
	}
	if (moved && whole && (rename(aside, identity) != 0 || file_sync(dir) != 0))
		file_failed(identity);
	free(identity);
	free(aside);
	return whole;
}

/* False: the file still has its name, or the argument is malformed. */
static bool find_gone(const char *dir, const char *arg, struct held_file *out)
{
	int kind, fd, name = 0;
	char own[32];

	if (sscanf(arg, "%1d:%9d:%n", &kind, &fd, &name) != 2 || name == 0)
		return false;
	*out = (struct held_file){ .name = mem_fmt("%s/%s", dir, arg + name), .fd = fd, .kind = (enum held_kind)kind };
	snprintf(own, sizeof own, "/proc/self/fd/%d", fd);
	if (fd >= 0 ? !file_is_same(own, out->name) : access(out->name, F_OK) != 0)
		return true;
	free(out->name);
	return false;
}

static void restore_files(const char *dir, char **args)
{
	struct held_file *gone = NULL, f;
	size_t n = 0, restored = 0;
	bool whole;

	restore_directory(dir, "wal");
	restore_directory(dir, "store");
	for (; *args != NULL; args++)
		if (find_gone(dir, *args, &f))
			MEM_PUSH(gone, n, f);
	whole = restore_log(dir, gone, n, &restored);
	for (enum held_kind kind = HELD_STATE; kind <= HELD_ROWS; kind++)
		for (size_t i = 0; i < n; i++)
			if (gone[i].kind == kind && (whole || !file_has_ending(gone[i].name, "/identity")))
				restored += stage_file(&gone[i]) && name_file(&gone[i]);
	log_err("%s was deleted, renamed or replaced while the node ran; the node has restored %zu of %zu such files, "
	        "and must start again; see DELETED FILES in ddb-node(8)",
	        n > 0 ? gone[0].name : "a file", restored, n);
	for (size_t i = 0; i < n; i++)
		free(gone[i].name);
	free(gone);
}

int undelete_run(char **args)
{
	struct identity id = { .lock = -1 };
	char *name;

	if (args[0] == NULL || args[1] == NULL || args[2] == NULL) {
		log_err(UNDELETE_OPTION " is for internal use only");
		return DDB_EXIT_USAGE;
	}
	poll(NULL, 0, SETTLE_MS);
	if (!is_still_member(args[0], args[1], args[2])) {
		log_err("home %s was deleted or moved, or no longer contains node %s", args[0], args[1]);
		return DDB_EXIT_IO;
	}
	name = mem_fmt("node-%s", args[1]);
	restore_directory(args[0], name);
	if (identity_lock(&id, args[0], args[1]) == 0)
		restore_files(id.dir, args + 3);
	identity_close(&id);
	free(name);
	return DDB_EXIT_IO;
}
