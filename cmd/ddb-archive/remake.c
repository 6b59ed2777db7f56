#include "remake.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "define.h"
#include "exit.h"
#include "fill.h"
#include "log.h"
#include "mem.h"
#include "object.h"
#include "push.h"

/* The table keeps clients out as long as its definition has `Restore`; so it is never seen half full. */
static int create(struct archive *a, const struct past *p, uint64_t time, const char *name, bool whole)
{
	struct buf answer = { 0 };
	struct item_build like, b;
	struct msg_admin_done m;
	enum result result;

	item_build_init(&like);
	item_build_init(&b);
	define_like(&like, p->table.definition, bytes_str(name), whole);
	define_restore(&b, item_build_view(&like), &(struct define_source){ .table = &p->table, .time = time });
	result = place_admin(a->link, &a->cluster, "create", bytes_str(name), item_build_view(&b), &answer, &m);
	if (result != RESULT_OK)
		log_err("table %s cannot be created: %.*s", name, (int)m.text.n, (const char *)m.text.p);
	item_build_fini(&like);
	item_build_fini(&b);
	buf_fini(&answer);
	return result == RESULT_OK ? 0 : result == RESULT_IN_USE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
}

/* The table is full, and opens; or it cannot be filled, and goes. */
static int finish(struct archive *a, const char *name, int code)
{
	struct buf answer = { 0 };
	struct item_build change;
	struct msg_admin_done m;
	bool never = code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW;
	enum result result = RESULT_OK;

	item_build_init(&change);
	item_build_item(&change);
	item_build_name(&change, BYTES_LIT("Restore")), item_build_null(&change);
	item_build_close(&change);
	if (code == 0 || never)
		result = place_admin(a->link, &a->cluster, never ? "delete" : "update", bytes_str(name), item_build_view(&change), &answer, &m);
	if (result != RESULT_OK)
		log_err("table %s: %s", name, result_info(result)->name);
	item_build_fini(&change);
	buf_fini(&answer);
	return code != 0 ? code : result == RESULT_OK ? 0 : DDB_EXIT_UNAVAILABLE;
}

/* One process fills a table.  Another one would go on when the table is open already, and overwrite what clients write. */
static int lock(struct archive *a, const char *name)
{
	char *path = mem_fmt("%s/run/restore-%s.lock", a->home, name);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0) {
		close(fd);
		fd = -1;
	}
	free(path);
	return fd;
}

struct filling {
	struct fill *fill;
	uint64_t items;
};

static int take_item(void *arg, struct bytes item)
{
	struct filling *f = arg;

	if (++f->items % 1000 == 0)
		log_progress("%llu items", (unsigned long long)f->items);
	return fill_item(f->fill, item);
}

/* The time of a backup is final.  Another one may only have been promised by the leaders of that moment. */
static void settle(struct archive *a, struct bytes restore)
{
	struct past p = { .groups = 0 };

	if (object_bytes(restore, "Backup").n == 0 && past_table(a, object_u64(restore, "Table"), &p) == 0)
		push_until(a, p.table.name, p.table.id, object_u64(restore, "Time"));
	past_fini(&p);
}

/* restore: the attribute of the table's definition. */
static int fill_from(struct archive *a, const struct place *to, struct bytes restore)
{
	struct filling f = { .items = 0 };
	struct past p;
	int code = past_table(a, object_u64(restore, "Table"), &p), ended;

	if (code == DDB_EXIT_NEGATIVE)
		log_err("table %.*s: the archive does not have its source", (int)to->table.name.n, (const char *)to->table.name.p);
	if (code == 0) {
		f.fill = fill_begin(a->link, to);
		for (size_t i = 0; i < p.groups && code == 0; i++)
			code = past_items(a, &p, i, object_u64(restore, "Time"), take_item, &f);
		ended = fill_end(f.fill);
		code = code != 0 ? code : ended;
		log_progress("%s", "");
	}
	past_fini(&p);
	return code;
}

/* settled: the caller has seen to it that the time is final, or the source is not in this cluster. */
static int fill_locked(struct archive *a, const char *name, bool settled)
{
	struct place to;
	enum result found = place_find(a->link, &a->cluster, name, &to);
	struct value restore;
	int code = 0;

	if (found != RESULT_OK) {
		log_err("table %s: %s", name, found == RESULT_NO_TABLE ? "there is none" : "the cluster does not answer");
		return found == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
	}
	if (item_get(to.table.definition, BYTES_LIT("Restore"), &restore)) {
		if (!settled)
			settle(a, restore.body);
		code = finish(a, name, fill_from(a, &to, restore.body));
	}
	place_fini(&to);
	return code;
}

int remake_fill(struct archive *a, const char *name)
{
	int fd = lock(a, name), code;

	if (fd < 0)
		return DDB_EXIT_BUSY;
	code = fill_locked(a, name, false);
	close(fd);
	return code;
}

/* The lock comes first: else the cluster's agent would fill the table, too. */
int remake_table(struct archive *a, const struct past *p, uint64_t time, const char *name, bool whole)
{
	int fd = lock(a, name), code;

	if (fd < 0) {
		log_err("table %s: another process restores it", name);
		return DDB_EXIT_BUSY;
	}
	code = create(a, p, time, name, whole);
	if (code == 0)
		code = fill_locked(a, name, true);
	close(fd);
	return code;
}
