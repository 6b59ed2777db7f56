#include "sync_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wait.h"
#include "os/pidfile.h"
#include "os/privilege.h"

#define LOCK_MS 1000                   /* --status holds the lock for a moment, and so does a process that is dying */
#define JOURNAL_KEYS_MIN 100000        /* so many are always kept */
#define READ_BYTES ((size_t)256 << 10) /* far more than the longest line */

/* A link would be replaced by the first save, and its lock would be another one than that of the file. */
static char *path_of(const char *name, const char *suffix)
{
	char *real = realpath(name, NULL), *path = mem_fmt("%s%s", real != NULL ? real : name, suffix);

	free(real);
	return path;
}

/* --- the lock */

static int say_busy(const char *path, const char *lock_path)
{
	pid_t pid;

	if (pidfile_read(lock_path, &pid) == PIDFILE_HELD)
		log_err("%s: another ddb sync is using this state file; stop it first (kill %ld)", path, (long)pid);
	else
		log_err("%s: another ddb sync is using this state file; stop it first", path);
	return DDB_EXIT_BUSY;
}

int sync_files_lock(struct sync_files *f, const char *path)
{
	struct wait w = wait_begin(LOCK_MS, WAIT_LOCAL);
	char *lock_path = path_of(path, ".lock");
	int code;

	f->path = path_of(path, "");
	f->lock_fd = privilege_create(lock_path, O_RDWR, 0666);
	code = f->lock_fd >= 0 ? 0 : file_failed(lock_path);
	while (code == 0 && flock(f->lock_fd, LOCK_EX | LOCK_NB) != 0) {
		if (errno != EWOULDBLOCK)
			code = file_failed(lock_path);
		else if (!wait_more(&w))
			code = say_busy(path, lock_path);
	}
	if (code == 0 && pidfile_write(f->lock_fd) != 0)
		code = file_failed(lock_path);
	free(lock_path);
	return code;
}

bool sync_files_are_locked(const char *path)
{
	char *lock_path = path_of(path, ".lock");
	pid_t pid;
	enum pidfile_state state = pidfile_read(lock_path, &pid);

	free(lock_path);
	return state != PIDFILE_FREE && state != PIDFILE_UNREADABLE;
}

void sync_files_close(struct sync_files *f)
{
	if (f->journal_fd >= 0)
		close(f->journal_fd);
	if (f->lock_fd >= 0)
		close(f->lock_fd);
	free(f->path);
	free(f->journal_path);
	buf_fini(&f->unwritten);
}

/* --- the state */

int sync_files_load(const char *path, struct sync_state *state)
{
	struct buf text = { .max = SYNC_STATE_BYTES_MAX };
	const char *why = NULL;
	int code = 0;

	if (file_read_text(path, &text) == 0)
		why = text.n > 0 ? sync_state_read(state, buf_view(&text)) : NULL;
	else if (errno != ENOENT)
		code = file_failed(path);
	if (why != NULL) {
		log_err("%s: %s; name another file, or see \"A state that is lost\" in ddb-sync(1)", path, why);
		code = DDB_EXIT_USAGE;
	}
	buf_fini(&text);
	return code;
}

static int write_keys(struct sync_files *f, struct sync_state *state)
{
	if (f->unwritten.n == 0)
		return 0;
	if (lseek(f->journal_fd, (off_t)state->journal.bytes, SEEK_SET) < 0 ||
	    file_write_all(f->journal_fd, buf_view(&f->unwritten)) != 0 || file_sync_fd(f->journal_fd) != 0)
		return file_failed(f->journal_path);
	state->journal.bytes += f->unwritten.n;
	buf_clear(&f->unwritten);
	return 0;
}

int sync_files_save(struct sync_files *f, struct sync_state *state)
{
	struct buf text = { .max = SYNC_STATE_BYTES_MAX };
	int code = write_keys(f, state);

	if (code == 0)
		sync_state_write(state, &text);
	if (text.over) {
		errno = EFBIG;
		code = file_failed(f->path);
	}
	if (code == 0 && privilege_replace(f->path, buf_view(&text), FILE_DURABLE | FILE_OUTPUT) != 0)
		code = DDB_EXIT_IO;
	f->saved_ms = clock_ms();
	buf_fini(&text);
	return code;
}

void sync_files_note_end(struct sync_files *f, int code)
{
	struct sync_state saved = { .tables = NULL };

	buf_clear(&f->unwritten);
	if (sync_files_load(f->path, &saved) == 0 && saved.tables_n > 0) {
		saved.gap |= code == DDB_EXIT_WINDOW;
		if (code == DDB_EXIT_FENCED) {
			free(saved.tables[0].obstacle);
			saved.tables[0].obstacle = mem_str("another sync owns the target, or has cut over");
		}
		sync_files_save(f, &saved);
	}
	sync_state_fini(&saved);
}

/* --- the journal */

static void lose_keys(struct sync_files *f, struct sync_state *state)
{
	log_warn("%s is damaged or missing, so the cut-over will verify everything", f->journal_path);
	state->journal.incomplete = true;
}

int sync_files_open_journal(struct sync_files *f, struct sync_state *state)
{
	struct stat st;

	f->journal_path = mem_fmt("%s.keys", f->path);
	f->journal_fd = privilege_create(f->journal_path, O_RDWR, 0600);
	if (f->journal_fd < 0 || fstat(f->journal_fd, &st) != 0)
		return file_failed(f->journal_path);
	if ((uint64_t)st.st_size < state->journal.bytes && !state->journal.incomplete)
		lose_keys(f, state);
	return 0;
}

void sync_files_add_key(struct sync_files *f, struct sync_state *state, const struct sync_item *item)
{
	if (state->journal.incomplete)
		return;
	buf_fmt(&f->unwritten, "%zu %s\n", (size_t)(item->table - state->tables), item->key);
	if ((++state->journal.keys - f->read_keys) % JOURNAL_KEYS_MIN ==
	    0) { /* would a full verify be cheaper by now? */
		uint64_t items = 0;

		for (size_t i = 0; i < state->tables_n; i++)
			items += state->tables[i].items;
		state->journal.incomplete = state->journal.keys - f->read_keys > items;
	}
	state->journal.incomplete |= f->unwritten.over;
	if (state->journal.incomplete)
		log_warn("too many changed items of the target are unchecked, so a cut-over will have to compare all "
		         "items; stop any other writers of the target, and run --repair");
}

/* The old state counts on the old lines, so it must be replaced first. */
static int save_and_truncate(struct sync_files *f, struct sync_state *state)
{
	int code = sync_files_save(f, state);

	return code == 0 && ftruncate(f->journal_fd, (off_t)state->journal.bytes) != 0 ? file_failed(f->journal_path)
	                                                                               : code;
}

int sync_files_clear_keys(struct sync_files *f, struct sync_state *state)
{
	buf_clear(&f->unwritten);
	state->journal.start = state->journal.bytes = state->journal.keys = f->read_bytes = f->read_keys = 0;
	return save_and_truncate(f, state);
}

int sync_files_drop_keys(struct sync_files *f, struct sync_state *state, const struct sync_items *kept)
{
	uint64_t unused = state->journal.start; /* by the state that is saved */

	state->journal.start += f->read_bytes;
	state->journal.keys -= MIN(f->read_keys, state->journal.keys);
	f->read_bytes = f->read_keys = 0;
	for (size_t i = 0; i < kept->n; i++)
		sync_files_add_key(f, state, &kept->v[i]);
	if (state->journal.start == state->journal.bytes && f->unwritten.n <= unused)
		state->journal.start = state->journal.bytes = 0;
	return save_and_truncate(f, state);
}

static bool read_key(struct sync_state *state, struct bytes line, struct item_build *b, struct sync_items *keys)
{
	struct sync_item item = { .key = NULL };
	uint64_t table;

	if (!bytes_u64(text_take_until(&line, ' '), state->tables_n - 1, &table) || !sync_item_parse(line, b))
		return false;
	item.table = &state->tables[table];
	item.key = sync_item_key(item.table, item_build_view(b));
	if (item.key != NULL)
		sync_items_add(keys, item);
	return item.key != NULL;
}

bool sync_files_has_unread_keys(const struct sync_files *f, const struct sync_state *state)
{
	return !state->journal.incomplete && state->journal.start + f->read_bytes < state->journal.bytes;
}

int sync_files_read_keys(struct sync_files *f, struct sync_state *state, size_t n, struct sync_items *keys)
{
	uint64_t at = state->journal.start + f->read_bytes;
	uint8_t *block = mem_new(READ_BYTES);
	ssize_t got = pread(f->journal_fd, block, (size_t)MIN(state->journal.bytes - at, READ_BYTES), (off_t)at);
	struct bytes rest = { block, got > 0 ? (size_t)got : 0 };
	bool ok = memchr(rest.p, '\n', rest.n) != NULL;
	int code = got >= 0 ? 0 : file_failed(f->journal_path);
	struct item_build b;

	item_build_init(&b);
	while (ok && keys->n < n && rest.n > 0 && memchr(rest.p, '\n', rest.n) != NULL) {
		struct bytes line = text_take_until(&rest, '\n');

		ok = read_key(state, line, &b, keys);
		f->read_bytes += line.n + 1;
		f->read_keys++;
	}
	if (code == 0 && !ok)
		lose_keys(f, state);
	item_build_fini(&b);
	free(block);
	return code;
}

/* --- replaced items */

int sync_files_keep_replaced(const struct sync_files *f, const struct sync_table *t, struct bytes lines)
{
	char *path = mem_fmt("%s.%s" SYNC_REPLACED, f->path, t->name[SYNC_TARGET]);
	int fd = privilege_create(path, O_WRONLY | O_APPEND, 0600);
	bool ok = fd >= 0 && file_write_all(fd, lines) == 0 && file_sync_fd(fd) == 0 && file_sync_parent(path) == 0;
	int code = ok ? 0 : file_failed(path);

	if (fd >= 0)
		close(fd);
	free(path);
	return code;
}
