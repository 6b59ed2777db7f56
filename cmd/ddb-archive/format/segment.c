#include "format/segment.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"

#define PLAIN "log/"
#define MERGED "merged/"

/* --- names -------------------------------------------------------------------------------------------------------- */

char *segment_name(const struct segment_log *l, const struct segment *s)
{
	char *group = archive_group(l->a, l->table, l->group);
	char *name = segment_is_merged(s) ? mem_fmt("%s/" MERGED "%016" PRIx64 "-%016" PRIx64, group, s->last, s->first)
	                                  : mem_fmt("%s/" PLAIN "%016" PRIx64, group, s->first);

	free(group);
	return name;
}

bool segment_parse(const char *name, uint64_t bytes, struct segment *out)
{
	bool merged = bytes_starts(bytes_str(name), BYTES_LIT(MERGED));
	const char *rest = NULL;

	*out = (struct segment){ .bytes = bytes };
	if (merged)
		rest = archive_numbers(name + strlen(MERGED), (uint64_t *[]){ &out->last, &out->first }, 2);
	else if (bytes_starts(bytes_str(name), BYTES_LIT(PLAIN)))
		rest = archive_numbers(name + strlen(PLAIN), (uint64_t *[]){ &out->first }, 1);
	return rest != NULL && *rest == '\0' && (!merged || (out->first < out->last && out->last < UINT64_MAX));
}

bool segment_has_head(const struct segment_log *l, const struct segment *s, struct bytes head)
{
	return attr_number(head, "Table") == l->table && attr_number(head, "Group") == l->group &&
	       attr_number(head, "First") == s->first &&
	       (!segment_is_merged(s) || attr_number(head, "Last") == s->last);
}

struct bytes segment_sum(struct bytes raw, struct bytes head)
{
	struct bytes sum = object_bytes(head, "LastSum");

	return sum.n == OBJECT_SUM_BYTES ? sum : object_sum(raw);
}

/* A segment sorts before those that it supersedes. */
static int by_slots(const void *pa, const void *pb)
{
	const struct segment *a = pa, *b = pb;

	if (a->first != b->first)
		return a->first < b->first ? -1 : 1;
	return a->last > b->last ? -1 : a->last < b->last;
}

size_t segment_sort(struct segment *v, size_t n)
{
	const struct segment *merged = NULL;
	size_t live = 0;

	if (n == 0)
		return 0;
	qsort(v, n, sizeof *v, by_slots);
	for (size_t i = 0; i < n; i++) {
		struct segment s = v[i];

		if (merged != NULL && segment_is_within(&s, merged))
			continue;
		v[i] = v[live];
		v[live] = s;
		merged = segment_is_merged(&s) ? &v[live] : NULL;
		live++;
	}
	qsort(v + live, n - live, sizeof *v, by_slots);
	return live;
}

/* --- listing ------------------------------------------------------------------------------------------------------ */

struct segment_walk {
	struct segment_list *list;
	size_t skip, most; /* skip: the length of "GROUP/" */
};

static bool add_listed(void *arg, const char *name, uint64_t bytes)
{
	const struct segment_walk *l = arg;
	struct segment_list *list = l->list;
	struct segment s;

	if (!segment_parse(name + l->skip, bytes, &s) || (list->more > 0 && s.first >= list->more))
		return true;
	if (list->n == l->most) {
		list->more = s.first;
		return false;
	}
	MEM_PUSH(list->v, list->n, s);
	return true;
}

/* Add the segments whose names begin with the slot `from` or a later one. */
static enum repo_result list_folder(const struct segment_log *l, const char *folder, uint64_t from, size_t most,
                                    struct segment_list *list)
{
	char *group = archive_group(l->a, l->table, l->group), *prefix = mem_fmt("%s/%s", group, folder);
	char *after = from > 0 ? mem_fmt("%s%016" PRIx64 "z", prefix, from - 1) : NULL;
	enum repo_result r = repo_list(l->a->repo, prefix, after, add_listed,
	                               &(struct segment_walk){ list, strlen(group) + 1, most });

	free(after);
	free(prefix);
	free(group);
	return r;
}

static int listing_failed(const struct segment_log *l, enum repo_result r)
{
	char *group = archive_group(l->a, l->table, l->group);
	int code = archive_failed(l->a, group, r);

	free(group);
	return code;
}

int segment_list_plain(const struct segment_log *l, uint64_t from, size_t most, struct segment_list *out)
{
	enum repo_result r;

	*out = (struct segment_list){ .n = 0 };
	r = list_folder(l, PLAIN, from, most, out);
	return r == REPO_OK ? 0 : listing_failed(l, r);
}

int segment_list_merged(const struct segment_log *l, uint64_t from, struct segment_list *list)
{
	enum repo_result r = list_folder(l, MERGED, from, SIZE_MAX, list);

	list->n = segment_sort(list->v, list->n);
	return r == REPO_OK ? 0 : listing_failed(l, r);
}

enum repo_result segment_find_merged(const struct segment_log *l, struct segment *s)
{
	struct segment_list list = { .n = 0 };
	enum repo_result r = list_folder(l, MERGED, segment_known_last(s), SIZE_MAX, &list);
	bool found = false;

	for (size_t i = 0; i < list.n && r == REPO_OK; i++) {
		if (segment_is_within(s, &list.v[i]) && by_slots(s, &list.v[i]) != 0) {
			*s = list.v[i];
			found = true;
		}
	}
	free(list.v);
	return r == REPO_OK && !found ? REPO_ABSENT : r;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static char *name_ahead(void *arg, size_t i, uint64_t *bytes)
{
	const struct segment_reader *r = arg;

	*bytes = r->v[i].bytes;
	return segment_name(&r->log, &r->v[i]);
}

void segment_reader_init(struct segment_reader *r, struct segment_log log, const struct segment *v, size_t begin,
                         size_t end)
{
	*r = (struct segment_reader){
		.log = log,
		.v = v,
		.next = begin,
		.ahead = { .a = log.a, .n = end, .name = name_ahead, .arg = r },
	};
}

static const char *name_current(struct segment_reader *r)
{
	free(r->name);
	r->name = segment_name(&r->log, &r->segment);
	return r->name;
}

bool segment_reader_next(struct segment_reader *r)
{
	while (r->next < r->ahead.n && segment_is_merged(&r->segment) && segment_is_within(&r->v[r->next], &r->segment))
		r->next++;
	if (r->next >= r->ahead.n)
		return false;
	r->segment = r->v[r->next];
	r->result = prefetch_get(&r->ahead, r->next++, name_current(r), &r->raw);
	while (r->result == REPO_ABSENT && (r->result = segment_find_merged(&r->log, &r->segment)) == REPO_OK)
		r->result = repo_get(r->log.a->repo, name_current(r), &r->raw);
	return true;
}

int segment_reader_open(const struct segment_reader *r, struct bytes *head, struct buf *entries)
{
	buf_clear(entries);
	if (r->result != REPO_OK)
		return archive_failed(r->log.a, r->name, r->result);
	if (object_open(buf_view(&r->raw), head, entries))
		return 0;
	return archive_error(r->log.a, DDB_EXIT_NEGATIVE, "%s is damaged", r->name);
}

void segment_reader_fini(struct segment_reader *r)
{
	prefetch_fini(&r->ahead);
	buf_fini(&r->raw);
	free(r->name);
}
