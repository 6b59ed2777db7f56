#include "format/intent.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "os/entropy.h"

static char *name_of_intent(const struct archive *a, const struct intent *i)
{
	return mem_fmt("%s/intent/%016" PRIx64 "-%016" PRIx64 "-%016" PRIx64 "-%016" PRIx64 "-%016" PRIx64, a->id,
	               i->table, i->common, i->own, i->last, i->nonce);
}

bool intent_parse(const char *name, struct intent *out)
{
	uint64_t *numbers[] = { &out->table, &out->common, &out->own, &out->last, &out->nonce };

	name = archive_numbers(name, numbers, ARRAY_LEN(numbers));
	return name != NULL && *name == '\0' && out->common <= out->own && out->own <= out->last &&
	       out->common < out->last;
}

int intent_put(struct archive *a, struct intent i)
{
	char *name;
	int code;

	entropy_fill(&i.nonce, sizeof i.nonce);
	name = name_of_intent(a, &i);
	code = archive_put_marker(a, name);
	free(name);
	return code;
}

int intent_delete(struct archive *a, const struct intent *i)
{
	char *name = name_of_intent(a, i);
	int code = archive_delete(a, name);

	free(name);
	return code;
}

struct intents {
	struct intent *v;
	size_t n;
};

static bool collect_intent(void *arg, const char *name, uint64_t bytes)
{
	struct intents *all = arg;
	struct intent i;

	(void)bytes;
	if (intent_parse(strrchr(name, '/') + 1, &i))
		MEM_PUSH(all->v, all->n, i);
	return true;
}

int intent_list(struct archive *a, struct intent **out, size_t *n)
{
	struct intents all = { .n = 0 };
	int code = archive_list(a, collect_intent, &all, "%s/intent/", a->id);

	*out = all.v;
	*n = all.n;
	return code;
}

struct intent intent_merge(const struct intent *v, size_t n, uint64_t table)
{
	struct intent all = { .table = table, .common = UINT64_MAX, .own = UINT64_MAX };

	for (size_t i = 0; i < n; i++) {
		if (v[i].table != table)
			continue;
		all.common = MIN(all.common, v[i].common);
		all.last = MAX(all.last, v[i].last);
		if (v[i].own < v[i].last)
			all.own = MIN(all.own, v[i].own);
	}
	return all;
}

int intent_limit(struct archive *a, uint64_t table, uint64_t *time)
{
	struct intent *v;
	size_t n;
	int code = intent_list(a, &v, &n);
	uint64_t own = intent_merge(v, n, table).own;

	*time = MIN(*time, own);
	free(v);
	return code;
}
