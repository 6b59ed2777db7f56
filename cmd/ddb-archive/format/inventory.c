#include "format/inventory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/table.h"
#include "format/chain.h"
#include "format/predecessor.h"
#include "format/restorable_time.h"
#include "format/workers.h"
#include "repo/encrypt.h"

#define NUMBER_DIGITS 16
#define PART_DIGITS 8
#define SURVEY_OBJECTS_MAX 500 /* of a table; half a page of a listing */
#define READS_AT_ONCE 32       /* of small objects */
#define TABLES_AT_ONCE 8
#define HEAVY_BYTES (8u << 20) /* of a table whose visit may need much memory */
#define GROUP_DIR "%s/t/%016" PRIx64 "/g/%016" PRIx64

/* Make room for one more element.  The capacity doubles whenever n reaches a power of two. */
static void *grow(void *v, size_t n, size_t each)
{
	return (n & (n - 1)) == 0 ? mem_resize(v, (n > 0 ? 2 * n : 1) * each) : v;
}

char *inventory_part_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot, uint64_t number)
{
	return mem_fmt(GROUP_DIR "/snap/%016" PRIx64 "/%08" PRIx64, a->id, table, group, slot, number);
}

char *inventory_end_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot)
{
	return mem_fmt(GROUP_DIR "/snap/%016" PRIx64 "/end", a->id, table, group, slot);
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
	struct segment segment;
	uint64_t group, at, part;

	if (!parse_number(&s, NUMBER_DIGITS, "/", &group))
		return false;
	if (segment_parse(s, bytes, &segment)) {
		struct inventory_group *g = group_of(i, group);

		g->segment = grow(g->segment, g->segments, sizeof *g->segment);
		g->segment[g->segments++] = segment;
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
	const struct archive *a;
	struct inventory *i;
	size_t skip; /* CLUSTER/t/TABLE/ */
};

static uint64_t add_to_fingerprint(uint64_t hash, const char *name, uint64_t bytes, struct repo_tag tag)
{
	return bytes_fnv(bytes_fnv(hash, bytes_str(name)) ^ bytes, bytes_str(tag.text));
}

static bool on_object(void *arg, const char *name, uint64_t bytes)
{
	struct reading *r = arg;
	struct inventory *i = r->i;

	i->objects++;
	i->bytes += bytes;
	if (strncmp(name + r->skip, "g/", 2) == 0 || strncmp(name + r->skip, "def/", 4) == 0)
		i->fingerprint = add_to_fingerprint(i->fingerprint, name, bytes, repo_last_tag(r->a->repo));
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
		else if (r != REPO_OK && r != REPO_ABSENT && r != REPO_DAMAGED && !predecessor_has_foreign_key(a, r))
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

static void sort_segments(struct inventory *i)
{
	for (size_t k = 0; k < i->groups; k++) {
		struct inventory_group *g = &i->group[k];
		size_t all = g->segments;

		g->segments = segment_sort(g->segment, all);
		g->superseded = all - g->segments;
	}
}

/* Replace i by a new listing of its table.  The definition stays if it is still the newest. */
static int list_table(struct archive *a, struct inventory *i)
{
	char *dir = archive_table(a, i->table);
	struct inventory now = { .table = i->table };
	int code = archive_list(a, on_object, &(struct reading){ a, &now, strlen(dir) + 1 }, "%s/", dir);

	sort_segments(&now);
	if (i->name != NULL && i->versions == now.versions) {
		now.name = mem_str(i->name);
		now.definition = bytes_copy(i->definition);
	}
	inventory_fini(i);
	*i = now;
	free(dir);
	return code;
}

static int read_table(struct archive *a, struct inventory *i)
{
	int code = list_table(a, i);

	return code == 0 ? read_definition(a, i) : code;
}

int inventory_read(struct archive *a, uint64_t table, struct inventory *out)
{
	*out = (struct inventory){ .table = table };
	return read_table(a, out);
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

struct unread_end {
	uint64_t table, group;
	struct inventory_snapshot *snapshot;
};

static int read_end(struct archive *a, size_t k, void *arg)
{
	const struct unread_end *e = (const struct unread_end *)arg + k;
	struct inventory_snapshot *s = e->snapshot;
	char *name = inventory_end_name(a, e->table, e->group, s->slot);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	int code = r == REPO_OK || r == REPO_ABSENT || r == REPO_DAMAGED ? 0 : archive_failed(a, name, r);
	struct bytes head;

	if (r == REPO_OK && object_open(buf_view(&raw), &head, NULL)) {
		s->read = attr_number(head, "Parts") == s->parts &&
		          (attr_number(head, "Bytes") == 0 || inventory_has_bytes(s, attr_number(head, "Bytes")));
		s->begins = chain_has_gap_before(head);
		s->time = attr_number(head, "Time");
		s->items = attr_number(head, "Items");
		s->previous = attr_number(head, "Previous");
	}
	buf_fini(&raw);
	free(name);
	return code;
}

/* A directory answers at once, so threads would gain nothing. */
static size_t at_once(const struct archive *a, size_t in_bucket)
{
	return a->archives_all ? in_bucket : 1;
}

int inventory_times(struct archive *a, struct inventory *i)
{
	struct unread_end *v = NULL;
	size_t n = 0;
	int code;

	for (size_t k = 0; k < i->groups; k++) {
		struct inventory_group *g = &i->group[k];

		for (size_t s = 0; s < g->snapshots; s++)
			if (g->snapshot[s].whole && !g->snapshot[s].read)
				MEM_PUSH(v, n, (struct unread_end){ i->table, g->group, &g->snapshot[s] });
	}
	code = workers_run(a, n, at_once(a, READS_AT_ONCE), read_end, v);
	free(v);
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

size_t inventory_segment_at(const struct inventory_group *g, uint64_t slot)
{
	size_t k = 0;

	while (k < g->segments && segment_known_last(&g->segment[k]) < slot)
		k++;
	return k;
}

int inventory_segment_times(struct archive *a, const struct inventory *i, const struct inventory_group *g,
                            size_t segment, struct inventory_times *out)
{
	struct segment_log log = inventory_log(a, i, g);
	struct segment s = g->segment[segment];
	struct buf raw = { 0 };
	struct bytes head;
	enum repo_result r;
	char *name = NULL;
	int code;

	do {
		free(name);
		name = segment_name(&log, &s);
		r = archive_peek(a, name, s.bytes, &raw, &head);
	} while (r == REPO_ABSENT && (r = segment_find_merged(&log, &s)) == REPO_OK);
	code = r == REPO_OK ? 0 : archive_failed(a, name, r);
	if (code == 0 && head.n == 0)
		code = archive_error(a, DDB_EXIT_NEGATIVE, "%s is damaged", name);
	else if (code == 0)
		*out = (struct inventory_times){ attr_number(head, "Last"), attr_number(head, "FirstTime"),
			                         attr_number(head, "LastTime"), attr_number(head, "Number"), s };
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

/* --- all tables --------------------------------------------------------------------------------------------------- */

struct survey {
	const struct archive *a;
	struct inventory *v; /* ascending */
	size_t n;
	char *after; /* where the listing has to go on; NULL: it has ended */
	struct restorable_time *time;
	size_t times;
	const char *unknown; /* a name that was asked for, and that no table has */
	const struct inventory_visitor *visitor;
	pthread_mutex_t heavy; /* is held during the visit of a heavy table */
	_Atomic int failed;    /* the exit code of a visit; a time limit in another one must not hide it */
};

/* The definitions sort first, so a partial inventory has them all. */
static bool on_surveyed(void *arg, const char *name, uint64_t bytes)
{
	struct survey *s = arg;
	const char *rest = name + strlen(s->a->id) + strlen("/t/");
	struct inventory *i;
	uint64_t table;

	if (!parse_number(&rest, NUMBER_DIGITS, "/", &table))
		return true;
	if (s->n == 0 || s->v[s->n - 1].table != table) {
		s->v = grow(s->v, s->n, sizeof *s->v);
		s->v[s->n++] = (struct inventory){ .table = table };
	}
	i = &s->v[s->n - 1];
	if (i->objects < SURVEY_OBJECTS_MAX || strncmp(rest, "g/", 2) != 0)
		return on_object(&(struct reading){ s->a, i, (size_t)(rest - name) }, name, bytes);
	i->partial = true;
	s->after = mem_fmt("%.*sz", (int)(rest - name), name);
	return false;
}

/* One listing has all objects of the small tables, and skips most of each large one. */
static int survey_list(struct archive *a, struct survey *s)
{
	char *prefix = mem_fmt("%s/t/", a->id);
	enum repo_result r;
	int code;

	s->a = a;
	do {
		char *after = s->after;

		s->after = NULL;
		r = repo_list(a->repo, prefix, after, on_surveyed, s);
		free(after);
	} while (s->after != NULL);
	code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);
	for (size_t k = 0; k < s->n; k++)
		sort_segments(&s->v[k]);
	free(prefix);
	return code;
}

static void survey_fini(struct survey *s)
{
	for (size_t k = 0; k < s->n; k++)
		inventory_fini(&s->v[k]);
	free(s->v);
	free(s->time);
}

int inventory_tables(struct archive *a, uint64_t **table, size_t *n)
{
	struct survey s = { .n = 0 };
	int code = survey_list(a, &s);

	*table = mem_new(s.n * sizeof **table);
	*n = s.n;
	for (size_t k = 0; k < s.n; k++)
		(*table)[k] = s.v[k].table;
	survey_fini(&s);
	return code;
}

static int define_one(struct archive *own, size_t k, void *inventories)
{
	return read_definition(own, (struct inventory *)inventories + k);
}

static int complete_one(struct archive *own, size_t k, void *inventories)
{
	struct inventory *i = (struct inventory *)inventories + k;

	return i->partial ? read_table(own, i) : 0;
}

static bool has_name(const struct inventory *i, char *const *names, size_t n)
{
	for (size_t k = 0; k < n; k++)
		if (strcmp(names[k], i->name) == 0)
			return true;
	return n == 0;
}

/* Read all definitions, and keep the tables with these names, if any. */
static int survey_choose(struct archive *a, struct survey *s, char *const *names, size_t n)
{
	int code = workers_run(a, s->n, at_once(a, READS_AT_ONCE), define_one, s->v);
	size_t kept = 0;

	if (code != 0)
		return code;
	for (size_t k = 0; k < s->n; k++) {
		if (has_name(&s->v[k], names, n))
			s->v[kept++] = s->v[k];
		else
			inventory_fini(&s->v[k]);
	}
	s->n = kept;
	for (size_t k = 0; k < n && s->unknown == NULL; k++) {
		s->unknown = names[k];
		for (size_t t = 0; t < s->n; t++)
			if (has_name(&s->v[t], &names[k], 1))
				s->unknown = NULL;
	}
	return 0;
}

/* The restorable times are read first, so the listing has all that they promise. */
static int survey_begin(struct archive *a, struct survey *s)
{
	int code = restorable_time_get(a, &s->time, &s->times);

	return code == 0 ? survey_list(a, s) : code;
}

static int survey_end(struct survey *s, int code)
{
	survey_fini(s);
	if (code != 0 || s->unknown == NULL)
		return code;
	return archive_error(s->a, DDB_EXIT_NEGATIVE, "table %s: the archive has no table of this name", s->unknown);
}

static void set_restorable_time(const struct survey *s, struct inventory *i)
{
	i->restorable_time = i->own_restorable_time;
	for (size_t k = 0; k < s->times; k++) {
		if (s->time[k].table == i->table) {
			i->restorable_time = MAX(i->restorable_time, s->time[k].time);
			i->slots = s->time[k].slots;
		}
	}
}

int inventory_each(struct archive *a, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                   void *arg)
{
	size_t batch = at_once(a, TABLES_AT_ONCE);
	struct survey s = { .n = 0 };
	int code = survey_begin(a, &s);

	if (code == 0)
		code = survey_choose(a, &s, names, n);
	for (size_t k = 0; k < s.n && code == 0; k++) {
		if (s.v[k].partial)
			code = workers_run(a, MIN(batch, s.n - k), batch, complete_one, &s.v[k]);
		set_restorable_time(&s, &s.v[k]);
		if (code == 0)
			code = each(arg, &s.v[k]);
		inventory_fini(&s.v[k]);
	}
	return survey_end(&s, code);
}

static int visit_anew(struct archive *own, const struct survey *s, struct inventory *i)
{
	int code = read_table(own, i);

	if (code != 0 || i->objects == 0) /* another host may have pruned the last of it */
		return code;
	set_restorable_time(s, i);
	return s->visitor->each(own, s->visitor->arg, i);
}

static int visit_one(struct archive *own, size_t k, void *arg)
{
	struct survey *s = arg;
	const struct inventory_visitor *v = s->visitor;
	struct inventory *i = &s->v[k];
	int code = i->partial ? list_table(own, i) : 0;
	bool heavy = i->bytes > HEAVY_BYTES;

	if (code == 0 && (v->skips == NULL || !v->skips(v->arg, i))) {
		if (heavy)
			pthread_mutex_lock(&s->heavy);
		code = visit_anew(own, s, i);
		if (heavy)
			pthread_mutex_unlock(&s->heavy);
	}
	inventory_fini(i);
	if (code != 0 && code != DDB_EXIT_INCOMPLETE)
		s->failed = code;
	return code;
}

int inventory_visit(struct archive *a, char *const *names, size_t n, const struct inventory_visitor *v)
{
	struct survey s = { .visitor = v, .heavy = PTHREAD_MUTEX_INITIALIZER };
	int code = survey_begin(a, &s);

	if (code == 0 && n > 0)
		code = survey_choose(a, &s, names, n);
	if (code == 0)
		code = workers_run(a, s.n, at_once(a, TABLES_AT_ONCE), visit_one, &s);
	return survey_end(&s, s.failed != 0 ? s.failed : code);
}
