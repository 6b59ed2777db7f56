#include "format/ahead_range.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/timestamp.h"

#define TABLE_DIR "%s/ahead/%016" PRIx64 "/"

struct ranges { /* ascending by `from` */
	struct ahead_range *v;
	size_t n;
};

static char *name_of(const struct archive *a, uint64_t table, struct ahead_range r)
{
	return mem_fmt(TABLE_DIR "%016" PRIx64 "/%016" PRIx64, a->id, table, r.from, r.to);
}

static bool collect(void *arg, const char *name, uint64_t bytes)
{
	char *dir = mem_copy(name, (size_t)(strrchr(name, '/') - name));
	struct ranges *all = arg;
	struct ahead_range r;

	(void)bytes;
	if (archive_number(dir, &r.from) && archive_number(name, &r.to) && r.from < r.to)
		MEM_PUSH(all->v, all->n, r);
	free(dir);
	return true;
}

static int list(struct archive *a, uint64_t table, struct ranges *out)
{
	return archive_list(a, collect, out, TABLE_DIR, a->id, table);
}

static int put_object(struct archive *a, uint64_t table, struct ahead_range r)
{
	char *name = name_of(a, table, r);
	int code = archive_put_marker(a, name);

	free(name);
	return code;
}

int ahead_range_put(struct archive *a, uint64_t table, struct ahead_range r, bool shorten)
{
	struct ranges all = { .n = 0 };
	int code = put_object(a, table, r);

	if (code == 0)
		code = list(a, table, &all);
	for (size_t i = 0; i < all.n && code == 0; i++)
		if (all.v[i].from == r.from && (all.v[i].to < r.to || (shorten && all.v[i].to > r.to))) {
			char *name = name_of(a, table, all.v[i]);

			code = archive_delete(a, name);
			free(name);
		}
	free(all.v);
	return code;
}

int ahead_range_find(struct archive *a, uint64_t table, uint64_t time, struct ahead_range *out)
{
	struct ranges all = { .n = 0 };
	struct ahead_range r = { .to = 0 };
	int code = list(a, table, &all);

	for (size_t i = 0; i < all.n; i++)
		if (all.v[i].from < r.to)
			r.to = all.v[i].to > r.to ? all.v[i].to : r.to;
		else if (all.v[i].from < time)
			r = all.v[i];
	*out = time < r.to ? r : (struct ahead_range){ .to = 0 };
	free(all.v);
	return code;
}

void ahead_range_explain(struct buf *out, struct bytes name, struct ahead_range r)
{
	buf_fmt(out, "table %.*s can be restored to times up to ", BYTES_ARG(name));
	timestamp_print(out, r.from);
	buf_str(out, " and from ");
	timestamp_print(out, r.to);
	buf_str(out, " on, or to the latest time; in between its timestamps are ahead or behind, because clocks were "
	             "set back; see CLOCKS in ddb-archive(8)");
}

int ahead_range_check(struct archive *a, uint64_t table, struct bytes name, uint64_t time)
{
	struct ahead_range r = { .to = 0 };
	struct buf why = { 0 };
	int code = time > 0 ? ahead_range_find(a, table, time, &r) : 0;

	if (code != 0 || r.to == 0)
		return code;
	ahead_range_explain(&why, name, r);
	code = archive_error(a, DDB_EXIT_WINDOW, "%.*s", BYTES_ARG(why));
	buf_fini(&why);
	return code;
}
