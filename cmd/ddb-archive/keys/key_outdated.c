#include "keys/key_outdated.h"

#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "keys/key_scan.h"

struct finding {
	struct archive *a;
	struct key_outdated at; /* the partition that is being listed */
	uint64_t snapshot;      /* the slot of its newest complete one */
	struct key_outdated *v;
	size_t n;
};

/* Read "/FOLDER/NUMBER".  Returns the rest of the name; NULL if that is NULL, or has another form. */
static const char *read_number(const char *name, uint64_t *out)
{
	name = name != NULL && name[0] == '/' ? strchr(name + 1, '/') : NULL;
	return name != NULL ? archive_numbers(name + 1, &out, 1) : NULL;
}

static void end_partition(struct finding *f)
{
	if (f->at.slot > 0 && f->at.slot >= f->snapshot)
		MEM_PUSH(f->v, f->n, f->at);
	f->at.slot = f->snapshot = 0;
}

static int note_object(void *arg, const struct key_scan_object *o)
{
	struct finding *f = arg;
	uint64_t table = 0, group = 0, slot = 0;
	const char *rest = read_number(read_number(read_number(strchr(o->name, '/'), &table), &group), &slot);

	if (rest == NULL)
		return 0;
	if (table != f->at.table || group != f->at.group)
		end_partition(f);
	f->at.table = table;
	f->at.group = group;
	if (strcmp(rest, "/end") == 0)
		f->snapshot = slot;
	if (o->key != repo_key(f->a->repo) && repo_has_key(f->a->repo, o->key))
		f->at.slot = MAX(f->at.slot, slot);
	return 0;
}

int key_outdated_find(struct archive *a, uint64_t table, struct key_outdated **out, size_t *n)
{
	struct finding f = { .a = a };
	int code = repo_key(a->repo) != KEYRING_NONE ? key_scan_tables(a, table, note_object, &f) : 0;

	end_partition(&f);
	*out = f.v;
	*n = f.n;
	return code;
}
