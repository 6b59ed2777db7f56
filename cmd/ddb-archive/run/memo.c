#include "run/memo.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"
#include "run/cron.h"

struct note {
	uint64_t key, until;
	bool used;
};

struct memo {
	pthread_mutex_t lock;
	char *path;
	uint64_t now;
	struct note *v;
	size_t n, loaded; /* the loaded ones come first, sorted by key */
};

static int by_key(const void *pa, const void *pb)
{
	const struct note *a = pa, *b = pb;

	return a->key < b->key ? -1 : a->key > b->key;
}

static void load_notes(struct memo *m, struct bytes data)
{
	for (struct cur c = cur_of(data); !c.bad && !cur_done(&c);) {
		uint64_t key = cur_u64(&c), until = cur_u64(&c);

		if (!c.bad)
			MEM_PUSH(m->v, m->n, (struct note){ .key = key, .until = until });
	}
	m->loaded = m->n;
	qsort(m->v, m->n, sizeof *m->v, by_key);
}

/* A memo from the future was written by a clock that was ahead, and would last too long. */
struct memo *memo_new(struct bytes raw, uint64_t now)
{
	struct memo *m = mem_new(sizeof *m);
	struct buf data = { 0 };
	struct bytes head;

	*m = (struct memo){ .now = now, .v = mem_new(0) };
	pthread_mutex_init(&m->lock, NULL);
	if (object_open(raw, &head, &data) && attr_number(head, "Time") <= now)
		load_notes(m, buf_view(&data));
	buf_fini(&data);
	return m;
}

void memo_free(struct memo *m)
{
	pthread_mutex_destroy(&m->lock);
	free(m->path);
	free(m->v);
	free(m);
}

struct memo *memo_open(const struct archive *a, const char *what, uint64_t now)
{
	char *path = archive_state_path(a, what);
	struct buf raw = { 0 };
	struct memo *m;

	free(archive_state_file(a, what)); /* creates the directory */
	m = memo_new(file_read(path, &raw) == 0 ? buf_view(&raw) : BYTES_NONE, now);
	m->path = path;
	buf_fini(&raw);
	return m;
}

bool memo_has(struct memo *m, uint64_t key, uint64_t time)
{
	struct note *found;
	bool has;

	pthread_mutex_lock(&m->lock);
	found = bsearch(&(struct note){ .key = key }, m->v, m->loaded, sizeof *m->v, by_key);
	has = found != NULL && time < found->until;
	if (has)
		found->used = true;
	else if (found != NULL)
		found->until = 0;
	pthread_mutex_unlock(&m->lock);
	return has;
}

void memo_add(struct memo *m, uint64_t key, uint64_t until)
{
	pthread_mutex_lock(&m->lock);
	MEM_PUSH(m->v, m->n, (struct note){ .key = key, .until = until, .used = true });
	pthread_mutex_unlock(&m->lock);
}

void memo_close(struct memo *m, bool complete)
{
	struct buf raw = { 0 }, data = { 0 };
	struct item_build head;

	for (size_t i = 0; i < m->n; i++) {
		if (m->v[i].until > 0 && (m->v[i].used || !complete)) {
			buf_u64(&data, m->v[i].key);
			buf_u64(&data, m->v[i].until);
		}
	}
	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Time", m->now);
	item_build_close(&head);
	object_make(&head, buf_view(&data), &raw);
	file_replace(m->path, buf_view(&raw), FILE_TURNS);
	item_build_fini(&head);
	buf_fini(&raw);
	buf_fini(&data);
	memo_free(m);
}

uint64_t memo_mix(uint64_t key, uint64_t value)
{
	return bytes_fnv(key, (struct bytes){ (const uint8_t *)&value, sizeof value });
}
