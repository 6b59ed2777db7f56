#include "format/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "format/predecessor.h"
#include "format/workers.h"

#define READS_AT_ONCE 32

/* --- in memory ---------------------------------------------------------------------------------------------------- */

static void free_record(const struct record *r)
{
	free((void *)r->item.p);
	free(r->why);
}

void records_fini(struct records *l)
{
	for (size_t i = 0; i < l->n; i++)
		free_record(&l->v[i]);
	free(l->v);
	*l = (struct records){ 0 };
}

void records_add(struct records *l, const struct record *r)
{
	MEM_PUSH(l->v, l->n, *r);
	l->v[l->n - 1].item = bytes_copy(r->item.n > 0 ? r->item : ITEM_EMPTY);
	l->v[l->n - 1].why = mem_str_or_null(r->why);
}

static int compare_records(const void *pa, const void *pb)
{
	const struct record *a = pa, *b = pb;
	int order = strcmp(a->id, b->id);

	return order != 0 ? order : strcmp(a->folder, b->folder);
}

void records_sort(struct records *l)
{
	if (l->n > 1)
		qsort(l->v, l->n, sizeof *l->v, compare_records);
}

void records_add_all(struct records *l, const struct records *more)
{
	for (size_t i = 0; i < more->n; i++)
		records_add(l, &more->v[i]);
	records_sort(l);
}

size_t records_from(const struct records *l, const char *id)
{
	size_t i;

	ARRAY_BISECT(i, l->n, strcmp(l->v[i].id, id) < 0);
	return i;
}

const struct record *records_find(const struct records *l, const char *folder, const char *id)
{
	for (size_t i = records_from(l, id); i < l->n && strcmp(l->v[i].id, id) == 0; i++)
		if (folder == NULL || strcmp(l->v[i].folder, folder) == 0)
			return &l->v[i];
	return NULL;
}

void records_remove(struct records *l, const char *folder, const char *id)
{
	for (const struct record *r; (r = records_find(l, folder, id)) != NULL;) {
		size_t i = (size_t)(r - l->v);

		free_record(r);
		memmove(&l->v[i], &l->v[i + 1], (--l->n - i) * sizeof *r);
	}
}

/* --- listing ------------------------------------------------------------------------------------------------------ */

struct listed {
	struct record record; /* must be the first field */
	bool asked, done, marked;
};

struct listing {
	struct archive *a;
	size_t skip; /* the bytes of a name before the id */
	struct listed *v;
	size_t n;
};

static uint64_t mix(uint64_t hash, uint64_t number)
{
	uint8_t raw[sizeof number];

	store_u64(raw, number);
	return bytes_fnv(hash, (struct bytes){ raw, sizeof raw });
}

/* The objects of one record are listed together. */
static bool note_object(void *arg, const char *name, uint64_t bytes)
{
	struct listing *l = arg;
	const char *id = name + l->skip, *slash = strchr(id, '/');
	const struct repo_tag tag = repo_last_tag(l->a->repo);
	struct record r = { .fingerprint = BYTES_FNV };
	struct listed *last;

	if (slash == NULL || (size_t)(slash - id) >= sizeof r.id)
		return true;
	memcpy(r.id, id, (size_t)(slash - id));
	snprintf(r.folder, sizeof r.folder, "%s", l->a->id);
	if (l->n == 0 || strcmp(l->v[l->n - 1].record.id, r.id) != 0)
		MEM_PUSH(l->v, l->n, (struct listed){ .record = r });
	last = &l->v[l->n - 1];
	last->asked |= strcmp(slash + 1, JOB_STATE_ASKED) == 0;
	last->done |= strcmp(slash + 1, JOB_STATE_DONE) == 0;
	last->record.fingerprint =
		mix(bytes_fnv(bytes_fnv(last->record.fingerprint, bytes_str(slash)), bytes_str(tag.text)), bytes);
	return true;
}

static int list_kind(struct listing *l, const char *kind, const char *id)
{
	int code;

	l->skip = strlen(l->a->id) + strlen(kind) + 2;
	code = id != NULL ? archive_list(l->a, note_object, l, "%s/%s/%s/", l->a->id, kind, id)
	                  : archive_list(l->a, note_object, l, "%s/%s/", l->a->id, kind);
	if (l->n > 1)
		qsort(l->v, l->n, sizeof *l->v, compare_records);
	return code;
}

static int add_marks(struct listing *l, const struct records_query *q)
{
	struct listing marks = { .a = l->a };
	int code = list_kind(&marks, q->marks, q->id);

	for (size_t i = 0; i < marks.n; i++) {
		struct listed *of = bsearch(&marks.v[i], l->v, l->n, sizeof *l->v, compare_records);

		if (of != NULL) {
			of->marked = true;
			of->record.fingerprint = mix(of->record.fingerprint, marks.v[i].record.fingerprint);
		}
	}
	free(marks.v);
	return code;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct record_reading {
	const struct records_query *q;
	struct listed *v;
	size_t n;
};

static int read_one(struct archive *a, size_t i, void *arg)
{
	const struct record_reading *x = arg;
	struct record *r = &x->v[i].record;
	struct item_build b;

	item_build_init(&b);
	r->code = x->q->get != NULL ? x->q->get(a, r->id, x->v[i].marked, &b) : job_state_get(a, x->q->kind, r->id, &b);
	if (r->code == 0)
		r->item = bytes_copy(item_build_view(&b));
	else
		r->why = mem_str(archive_why(a, r->code));
	item_build_fini(&b);
	return r->code == DDB_EXIT_UNAVAILABLE ? r->code : 0;
}

/* An unfinished job reads differently once its folder is that of a predecessor. */
static void take_or_queue(const struct archive *a, struct listed one, struct record_reading *x, struct records *out)
{
	const struct record *known = records_find(x->q->known, a->id, one.record.id);

	one.record.fingerprint = mix(one.record.fingerprint, !one.done && predecessor_is_view(a));
	if (known != NULL && known->code == 0 && known->fingerprint == one.record.fingerprint)
		records_add(out, known);
	else
		MEM_PUSH(x->v, x->n, one);
}

int records_read(struct archive *a, const struct records_query *q, struct records *out)
{
	struct listing l = { .a = a };
	struct record_reading x = { .q = q };
	int code = list_kind(&l, q->kind, q->id);

	if (code == 0 && l.n > 0 && q->marks != NULL)
		code = add_marks(&l, q);
	for (size_t i = 0; i < l.n && code == 0; i++)
		if (l.v[i].asked)
			take_or_queue(a, l.v[i], &x, out);
	if (code == 0)
		code = workers_run(a, x.n, READS_AT_ONCE, read_one, &x);
	for (size_t i = 0; i < x.n; i++) {
		if (code == 0 && x.v[i].record.code != DDB_EXIT_NEGATIVE) /* else it was deleted meanwhile */
			records_add(out, &x.v[i].record);
		free_record(&x.v[i].record);
	}
	records_sort(out);
	free(x.v);
	free(l.v);
	return code;
}
