#include "format/inventory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/table.h"
#include "format/chain.h"
#include "format/restorable_time.h"
#include "repo/encrypt.h"

#define NUMBER_DIGITS 16
#define PART_DIGITS 8
#define GROUP_DIR "%s/t/%016" PRIx64 "/g/%016" PRIx64

/* Make room for one more element.  The capacity doubles whenever n reaches a power of two. */
static void *grow(void *v, size_t n, size_t each)
{
	return (n & (n - 1)) == 0 ? mem_resize(v, (n > 0 ? 2 * n : 1) * each) : v;
}

char *inventory_segment_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t first)
{
	return mem_fmt(GROUP_DIR "/log/%016" PRIx64, a->id, table, group, first);
}

char *inventory_part_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot, uint64_t number)
{
	return mem_fmt(GROUP_DIR "/snap/%016" PRIx64 "/%08" PRIx64, a->id, table, group, slot, number);
}

char *inventory_end_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot)
{
	return mem_fmt(GROUP_DIR "/snap/%016" PRIx64 "/end", a->id, table, group, slot);
}

/* --- tables ------------------------------------------------------------------------------------------------------- */

/* A table has many objects, so fetch one name and then skip past its table. */
int inventory_tables(struct archive *a, uint64_t **table, size_t *n)
{
	char *prefix = mem_fmt("%s/t/", a->id), *after = NULL, *first = NULL;
	size_t whole = strlen(prefix) + NUMBER_DIGITS;
	enum repo_result r;
	int code = 0;

	*table = NULL;
	*n = 0;
	while ((r = repo_first(a->repo, prefix, after, &first)) == REPO_OK && first != NULL) {
		uint64_t id;

		first[strlen(first) > whole ? whole : strlen(first)] = '\0';
		if (archive_number(first, &id)) {
			*table = grow(*table, *n, sizeof **table);
			(*table)[(*n)++] = id;
		}
		free(after);
		after = mem_fmt("%s/z", first);
		free(first);
		first = NULL;
	}
	if (r != REPO_OK)
		code = archive_failed(a, prefix, r);
	free(first);
	free(after);
	free(prefix);
	return code;
}

/* --- names -------------------------------------------------------------------------------------------------------- */

/* Parse so many hexadecimal digits followed by `then`, and advance *s past both. */
static bool parse_number(const char **s, size_t digits, const char *then, uint64_t *out)
{
	uint8_t raw[8] = { 0 };

	if (strnlen(*s, digits) < digits ||
	    !bytes_hex((struct bytes){ (const uint8_t *)*s, digits }, raw + 8 - digits / 2, digits / 2) ||
	    strncmp(*s + digits, then, strlen(then)) != 0)
		return false;
	*out = load_be64(raw);
	*s += digits + strlen(then);
	return true;
}

static struct inventory_group *group_of(struct inventory *i, uint64_t group)
{
	if (i->groups == 0 || i->group[i->groups - 1].group != group) {
		i->group = grow(i->group, i->groups, sizeof *i->group);
		i->group[i->groups++] = (struct inventory_group){ .group = group };
	}
	return &i->group[i->groups - 1];
}

static struct inventory_snapshot *snapshot_of(struct inventory_group *g, uint64_t slot)
{
	if (g->snapshots == 0 || g->snapshot[g->snapshots - 1].slot != slot) {
		g->snapshot = grow(g->snapshot, g->snapshots, sizeof *g->snapshot);
		g->snapshot[g->snapshots++] = (struct inventory_snapshot){ .slot = slot };
	}
	return &g->snapshot[g->snapshots - 1];
}

/* s: the name after "g/". */
static bool add_group_object(struct inventory *i, const char *s, uint64_t bytes)
{
	struct inventory_snapshot *snap;
	uint64_t group, at, part;

	if (!parse_number(&s, NUMBER_DIGITS, "/", &group))
		return false;
	if (strncmp(s, "log/", 4) == 0) {
		struct inventory_group *g;

		s += 4;
		if (!parse_number(&s, NUMBER_DIGITS, "", &at) || *s != '\0')
			return false;
		g = group_of(i, group);
		g->segment = grow(g->segment, g->segments, sizeof *g->segment);
		g->segment[g->segments++] = (struct inventory_segment){ at, bytes };
		return true;
	}
	if (strncmp(s, "snap/", 5) != 0)
		return false;
	s += 5;
	if (!parse_number(&s, NUMBER_DIGITS, "/", &at) ||
	    (strcmp(s, "end") != 0 && (!parse_number(&s, PART_DIGITS, "", &part) || *s != '\0')))
		return false;
	snap = snapshot_of(group_of(i, group), at);
	if (*s != '\0') {
		snap->whole = true;
	} else {
		snap->part = grow(snap->part, snap->parts, sizeof *snap->part);
		snap->part[snap->parts++] = (struct inventory_part){ part, bytes };
		snap->bytes += bytes;
	}
	return true;
}

static bool add_table_object(struct inventory *i, const char *s, uint64_t bytes)
{
	const struct {
		const char *dir;
		uint64_t *to;
	} times[] = { { "floor/", &i->floor }, { "pruned/", &i->pruned }, { "reach/", &i->own_restorable_time } };
	uint64_t v;

	if (strncmp(s, "g/", 2) == 0)
		return add_group_object(i, s + 2, bytes);
	if (strncmp(s, "def/", 4) == 0) {
		s += 4;
		if (!parse_number(&s, NUMBER_DIGITS, "", &v) || *s != '\0')
			return false;
		i->version = grow(i->version, i->versions, sizeof *i->version);
		i->version[i->versions++] = v;
		return true;
	}
	for (size_t t = 0; t < ARRAY_LEN(times); t++) {
		if (strncmp(s, times[t].dir, strlen(times[t].dir)) != 0)
			continue;
		s += strlen(times[t].dir);
		if (!parse_number(&s, NUMBER_DIGITS, "", &v) || *s != '\0')
			return false;
		*times[t].to = v;
		return true;
	}
	return false;
}

struct reading {
	struct inventory *i;
	size_t skip; /* CLUSTER/t/TABLE/ */
};

static bool on_object(void *arg, const char *name, uint64_t bytes)
{
	struct reading *r = arg;
	struct inventory *i = r->i;

	i->objects++;
	i->bytes += bytes;
	if (!add_table_object(i, name + r->skip, bytes)) {
		i->unknown = grow(i->unknown, i->unknowns, sizeof *i->unknown);
		i->unknown[i->unknowns++] = mem_str(name);
	}
	return true;
}

/* Use the newest definition that is readable. */
static int read_definition(struct archive *a, struct inventory *i)
{
	int code = 0;

	for (size_t k = i->versions; k > 0 && i->name == NULL && code == 0; k--) {
		char *dir = archive_table(a, i->table), *name = mem_fmt("%s/def/%016" PRIx64, dir, i->version[k - 1]);
		struct buf raw = { 0 };
		enum repo_result r = repo_get(a->repo, name, &raw);
		struct bytes head, is;

		if (r == REPO_FAILED)
			archive_failed(a, name, r); /* only log it: an earlier definition has the name too */
		else if (r != REPO_OK && r != REPO_ABSENT && r != REPO_DAMAGED)
			code = archive_failed(a, name, r);
		if (r == REPO_OK && object_open(buf_view(&raw), &head, NULL)) {
			is = object_bytes(head, "TableName");
			i->name = mem_copy(is.p, is.n);
			i->definition = bytes_copy(object_bytes(head, "Definition"));
		}
		buf_fini(&raw);
		free(name);
		free(dir);
	}
	if (i->name == NULL)
		i->name = mem_str("?");
	return code;
}

int inventory_read(struct archive *a, uint64_t table, struct inventory *out)
{
	char *dir = archive_table(a, table), *prefix = mem_fmt("%s/", dir);
	enum repo_result r;
	int code;

	*out = (struct inventory){ .table = table };
	r = repo_list(a->repo, prefix, NULL, on_object, &(struct reading){ out, strlen(prefix) });
	code = r == REPO_OK ? read_definition(a, out) : archive_failed(a, prefix, r);
	free(prefix);
	free(dir);
	return code;
}

void inventory_fini(struct inventory *i)
{
	for (size_t g = 0; g < i->groups; g++) {
		for (size_t s = 0; s < i->group[g].snapshots; s++)
			free(i->group[g].snapshot[s].part);
		free(i->group[g].snapshot);
		free(i->group[g].segment);
	}
	for (size_t s = 0; s < i->unknowns; s++)
		free(i->unknown[s]);
	free(i->unknown);
	free(i->group);
	free(i->version);
	free(i->name);
	free((void *)i->definition.p);
	*i = (struct inventory){ .table = 0 };
}

/* --- times -------------------------------------------------------------------------------------------------------- */

bool inventory_has_bytes(const struct inventory_snapshot *s, uint64_t noted)
{
	uint64_t apart = s->bytes > noted ? s->bytes - noted : noted - s->bytes;

	return apart % ENCRYPT_BYTES == 0 && apart / ENCRYPT_BYTES <= s->parts;
}

static int read_end(struct archive *a, const struct inventory *i, uint64_t group, struct inventory_snapshot *s)
{
	char *name = inventory_end_name(a, i->table, group, s->slot);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	int code = r == REPO_OK || r == REPO_ABSENT || r == REPO_DAMAGED ? 0 : archive_failed(a, name, r);
	struct bytes head;

	if (r == REPO_OK && object_open(buf_view(&raw), &head, NULL)) {
		s->read = object_u64(head, "Parts") == s->parts &&
		          (object_u64(head, "Bytes") == 0 || inventory_has_bytes(s, object_u64(head, "Bytes")));
		s->begins = chain_has_gap_before(head);
		s->time = object_u64(head, "Time");
		s->items = object_u64(head, "Items");
		s->previous = object_u64(head, "Previous");
	}
	buf_fini(&raw);
	free(name);
	return code;
}

int inventory_times(struct archive *a, struct inventory *i)
{
	int code = 0;

	for (size_t g = 0; g < i->groups && code == 0; g++)
		for (size_t s = 0; s < i->group[g].snapshots && code == 0; s++)
			if (i->group[g].snapshot[s].whole && !i->group[g].snapshot[s].read)
				code = read_end(a, i, i->group[g].group, &i->group[g].snapshot[s]);
	return code;
}

uint64_t inventory_created(const struct inventory *i)
{
	uint64_t time = i->floor > 0 ? i->floor : UINT64_MAX;
	struct table t;

	if (i->definition.n > 0 && table_init(&t, i->definition)) {
		time = t.created_ms * 1000 < time ? t.created_ms * 1000 : time;
		table_fini(&t);
	}
	return time;
}

const struct inventory_group *inventory_group(const struct inventory *i, uint64_t group)
{
	for (size_t g = 0; g < i->groups; g++)
		if (i->group[g].group == group)
			return &i->group[g];
	return NULL;
}

const struct inventory_snapshot *inventory_snapshot_at(const struct inventory_group *g, uint64_t time)
{
	for (size_t s = g->snapshots; s > 0; s--)
		if (g->snapshot[s - 1].read && g->snapshot[s - 1].time <= time)
			return &g->snapshot[s - 1];
	return NULL;
}

int inventory_segment_times(struct archive *a, const struct inventory *i, const struct inventory_group *g,
                            size_t segment, struct inventory_times *out)
{
	char *name = inventory_segment_name(a, i->table, g->group, g->segment[segment].first);
	struct buf raw = { 0 };
	struct bytes head;
	enum repo_result r = archive_peek(a, name, g->segment[segment].bytes, &raw, &head);
	int code = r == REPO_OK ? 0 : archive_failed(a, name, r);

	if (code == 0 && head.n == 0) {
		log_err("%s is damaged", name);
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0) {
		*out = (struct inventory_times){ object_u64(head, "Last"), object_u64(head, "FirstTime"),
			                         object_u64(head, "LastTime"), object_u64(head, "Number") };
	}
	buf_fini(&raw);
	free(name);
	return code;
}

int inventory_segment_after(struct archive *a, const struct inventory *i, const struct inventory_group *g, size_t begin,
                            uint64_t time, size_t *out)
{
	size_t low = begin, high = g->segments;
	int code = 0;

	while (low < high && code == 0) {
		size_t middle = low + (high - low) / 2;
		struct inventory_times t = { .last = 0 };

		code = inventory_segment_times(a, i, g, middle, &t);
		if (t.first_time > time)
			high = middle;
		else
			low = middle + 1;
	}
	*out = low;
	return code;
}

/* --- by name ------------------------------------------------------------------------------------------------------ */

static bool is_wanted(const char *name, char *const *names, size_t n, bool *found)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], name) == 0)
			return found[i] = true;
	return n == 0;
}

int inventory_each(struct archive *a, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                   void *arg)
{
	bool *found = mem_new(n + 1);
	struct restorable_time *restorable_time = NULL;
	uint64_t *table;
	size_t tables, restorable_times = 0;
	int code = inventory_tables(a, &table, &tables);

	if (code == 0)
		code = restorable_time_get(a, &restorable_time, &restorable_times);

	for (size_t t = 0; t < tables && code == 0; t++) {
		struct inventory i = { .table = table[t] };

		code = inventory_read(a, table[t], &i);
		i.restorable_time = i.own_restorable_time;
		for (size_t k = 0; k < restorable_times; k++)
			if (restorable_time[k].table == table[t]) {
				i.restorable_time = restorable_time[k].time > i.restorable_time
				                            ? restorable_time[k].time
				                            : i.restorable_time;
				i.slots = restorable_time[k].slots;
			}
		if (code == 0 && is_wanted(i.name, names, n, found))
			code = each(arg, &i);
		inventory_fini(&i);
	}
	for (size_t k = 0; k < n && code == 0; k++)
		if (!found[k]) {
			log_err("table %s: the archive has no table of this name", names[k]);
			code = DDB_EXIT_NEGATIVE;
		}
	free(restorable_time);
	free(table);
	free(found);
	return code;
}
