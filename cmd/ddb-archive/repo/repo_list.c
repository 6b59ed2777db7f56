/*
 * repo_list: listings that do not depend on the order in which a server returns names.
 *
 * S3 lists in bytewise order, but other servers do not.  SeaweedFS lists "a/b" before "a-b", and in a versioned bucket
 * "a-b" before "a".  So a name that belongs first may come on the last page, and the parameter start-after may skip
 * names that sort after it.  A sorted listing of a bucket therefore reads the whole prefix before it delivers anything.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "repo/repo_impl.h"

struct listed {
	char *name;
	uint64_t tag;
	uint64_t bytes;
	bool cold;
};

struct collection {
	const struct repo *r;
	const struct repo_listing *what;
	struct listed *v;
	size_t n, cap;
};

static enum repo_result ask_driver(struct repo *r, const struct repo_listing *l)
{
	return repo_accepts_prefix(r, l->prefix) ? r->kind->list(r, l) : repo_bad_name(r, l->prefix);
}

/* A server may ignore the delimiter, so the names of objects are cut down to their folders here. */
static bool collect(void *arg, const char *name, uint64_t bytes)
{
	struct collection *c = arg;
	const char *end = c->what->folders ? strchr(name + strlen(c->what->prefix), '/') : strchr(name, '\0');

	if (end == NULL || strcmp(name, c->what->after) <= 0)
		return true;
	MEM_GROW(c->v, c->n, c->cap, 64);
	c->v[c->n++] = (struct listed){ mem_copy(name, (size_t)(end - name)), c->r->tag, bytes, c->r->cold };
	return true;
}

static int listed_cmp(const void *a, const void *b)
{
	return strcmp(((const struct listed *)a)->name, ((const struct listed *)b)->name);
}

static enum repo_result list_sorted(struct repo *r, const struct repo_listing *l)
{
	struct collection c = { .r = r, .what = l };
	const struct repo_listing all = { l->prefix, "", .folders = l->folders, .each = collect, .arg = &c };
	enum repo_result result = ask_driver(r, &all);
	bool wanted = result == REPO_OK;

	if (c.n > 1)
		qsort(c.v, c.n, sizeof *c.v, listed_cmp);
	for (size_t i = 0; i < c.n; i++) {
		if (wanted && (i + 1 == c.n || listed_cmp(&c.v[i], &c.v[i + 1]) != 0)) {
			r->tag = c.v[i].tag;
			r->cold = c.v[i].cold;
			wanted = l->each(l->arg, c.v[i].name, c.v[i].bytes);
		}
		free(c.v[i].name);
	}
	free(c.v);
	return result;
}

enum repo_result repo_list(struct repo *r, const char *prefix, const char *after,
                           bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg)
{
	const struct repo_listing l = { prefix, after != NULL ? after : "", .each = each, .arg = arg };

	return r->kind == &repo_dir ? ask_driver(r, &l) : list_sorted(r, &l);
}

enum repo_result repo_list_folders(struct repo *r, const char *prefix,
                                   bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg)
{
	return list_sorted(r, &(struct repo_listing){ prefix, "", .folders = true, .each = each, .arg = arg });
}

enum repo_result repo_list_first(struct repo *r, const char *prefix, size_t page,
                                 bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg)
{
	assert(page > 0);
	return ask_driver(r, &(struct repo_listing){ prefix, "", .page = page, .each = each, .arg = arg });
}

bool repo_last_is_cold(const struct repo *r)
{
	return r->cold;
}

static bool note_any(void *arg, const char *name, uint64_t bytes)
{
	(void)name, (void)bytes;
	*(bool *)arg = true;
	return false;
}

enum repo_result repo_has_any(struct repo *r, const char *prefix, bool *has)
{
	*has = false;
	return repo_list_first(r, prefix, 1, note_any, has);
}
