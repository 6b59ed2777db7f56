#include "legacy/legacy_objects.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "crypto/keyring.h"
#include "format/object.h"
#include "format/workers.h"

#define READS_AT_ONCE 32

/* --- names -------------------------------------------------------------------------------------------------------- */

enum legacy_kind legacy_objects_kind(const char *name)
{
	/* clang-format off */
	static const struct {
		const char *pattern;
		enum legacy_kind kind;
	} names[] = {
		{ "t/#/g/#/log/#",      LEGACY_DATA },
		{ "t/#/g/#/snap/#/%",   LEGACY_DATA },
		{ "access/#",           LEGACY_DATA },
		{ LEGACY_MERGED,        LEGACY_MERGED_SEGMENT },
		{ "t/#/g/#/snap/#/end", LEGACY_HEAD },
		{ "t/#/def/#",          LEGACY_HEAD },
		{ "t/#/pruned/#",       LEGACY_HEAD },
		{ "loss/*/asked",       LEGACY_MARKER_HEAD },
		{ "mark/*/asked",       LEGACY_NAME },
		{ "*/*/asked",          LEGACY_HEAD },
		{ "*/*/step/#",         LEGACY_HEAD },
		{ "*/*/done",           LEGACY_HEAD },
		{ "*/*/cancel",         LEGACY_NAME },
		{ "state/*",            LEGACY_HEAD },
		{ "predecessor/*",      LEGACY_NAME },
		{ "origin/*",           LEGACY_NAME },
		{ "hidden/*",           LEGACY_NAME },
		{ "rival/*",            LEGACY_NAME },
		{ "reach/#",            LEGACY_MARKER_HEAD },
		{ "t/#/reach/#",        LEGACY_MARKER_HEAD },
		{ "t/#/floor/#",        LEGACY_MARKER },
		{ "gap/#-#-#",          LEGACY_MARKER },
		{ "gap/#-#-#-ack",      LEGACY_MARKER },
		{ "intent/#-#-#-#-#",   LEGACY_MARKER },
		{ "ahead/#/#/#",        LEGACY_MARKER },
		{ "dropped/#-#",        LEGACY_MARKER },
		{ "owner/#",            LEGACY_OTHER },
		{ "chains/#",           LEGACY_OTHER },
		{ "serial/*/#",         LEGACY_OTHER },
	};
	/* clang-format on */
	uint64_t numbers[ARCHIVE_MATCH_MAX];

	for (size_t i = 0; i < ARRAY_LEN(names) && strlen(name) <= ROW_LIST_KEY_MAX; i++)
		if (archive_match(name, names[i].pattern, numbers))
			return names[i].kind;
	return LEGACY_FOREIGN;
}

/* --- listing ------------------------------------------------------------------------------------------------------ */

void legacy_objects_add(struct archive *a, const char *whole_name, uint64_t bytes, struct row_list *out)
{
	const char *name = whole_name + strlen(a->id) + 1;
	enum legacy_kind kind = legacy_objects_kind(name);
	struct manifest_row row = { .key = name, .object = name, .bytes = bytes, .key_id = KEYRING_UNKNOWN };

	if (kind == LEGACY_NAME)
		row.head = ITEM_EMPTY;
	if (kind == LEGACY_HEAD || kind == LEGACY_MARKER_HEAD) /* for the cache; legacy_objects_read_heads clears it */
		row.sum = repo_last_tag(a->repo) | 1;
	if (kind != LEGACY_FOREIGN)
		row_list_put(out, &row);
}

struct object_walk {
	struct archive *a;
	struct row_list *out;
};

static bool add_object(void *arg, const char *name, uint64_t bytes)
{
	const struct object_walk *w = arg;

	legacy_objects_add(w->a, name, bytes, w->out);
	return true;
}

enum repo_result legacy_objects_list(struct archive *a, const char *prefix, const char *from, struct row_list *out)
{
	char *whole = mem_fmt("%s/%s", a->id, prefix);
	char *after = strlen(from) > strlen(prefix) ? mem_fmt("%s/%.*s", a->id, (int)strlen(from) - 1, from) : NULL;
	enum repo_result r = repo_list(a->repo, whole, after, add_object, &(struct object_walk){ a, out });

	free(after);
	free(whole);
	return r;
}

/* --- heads -------------------------------------------------------------------------------------------------------- */

struct legacy_heads {
	pthread_mutex_t lock;
	struct row_list rows; /* `sum` is a hash of the object's tag */
};

struct legacy_heads *legacy_heads_new(void)
{
	struct legacy_heads *h = mem_new(sizeof *h);

	pthread_mutex_init(&h->lock, NULL);
	return h;
}

void legacy_heads_free(struct legacy_heads *h)
{
	row_list_fini(&h->rows);
	pthread_mutex_destroy(&h->lock);
	free(h);
}

enum repo_result legacy_objects_read_head(const struct archive *a, const struct manifest_row *row, struct buf *head)
{
	enum legacy_kind kind = legacy_objects_kind(row->object);
	char *name = mem_fmt("%s/%s", a->id, row->object);
	struct bytes found = BYTES_NONE;
	struct buf raw = { 0 };
	enum repo_result r;

	if ((kind == LEGACY_DATA || kind == LEGACY_MERGED_SEGMENT) && row->bytes > OBJECT_PEEK_BYTES) {
		r = repo_get_part(a->repo, name, 0, OBJECT_PEEK_BYTES, &raw);
		found = r == REPO_OK && object_peek(buf_view(&raw), &found) ? found : BYTES_NONE;
	} else if ((r = repo_get(a->repo, name, &raw)) == REPO_OK) {
		object_sanitize_text(&raw); /* earlier versions wrote messages that are not UTF-8 */
		found = object_open(buf_view(&raw), &found, NULL) ? found : BYTES_NONE;
	}
	if (r == REPO_OK && found.n == 0)
		r = repo_fail(a->repo, REPO_DAMAGED, "%s is damaged", name);
	buf_set(head, found);
	buf_fini(&raw);
	free(name);
	return r;
}

struct head_reads {
	struct legacy_heads *heads;
	struct row_list unread;
	struct row_list *rows; /* the lock of the heads guards it */
	_Atomic enum repo_result failure;
};

static int read_one_head(struct archive *a, size_t i, void *arg)
{
	struct head_reads *all = arg;
	struct manifest_row row = row_list_at(&all->unread, i);
	struct buf head = { 0 };
	enum repo_result r = legacy_objects_read_head(a, &row, &head);

	row.head = buf_view(&head);
	pthread_mutex_lock(&all->heads->lock);
	if (r == REPO_OK && !archive_match(row.key, "reach/#", &(uint64_t){ 0 })) /* each round replaces that one */
		row_list_put(&all->heads->rows, &row);
	row.sum = 0;
	row_list_put(all->rows, &row);
	pthread_mutex_unlock(&all->heads->lock);
	buf_fini(&head);
	if (r != REPO_UNAVAILABLE && r != REPO_REFUSED)
		return 0;
	all->failure = r;
	archive_pass_why(a, repo_why(a->repo));
	return DDB_EXIT_UNAVAILABLE;
}

enum repo_result legacy_objects_read_heads(struct archive *a, struct legacy_heads *heads, struct row_list *rows)
{
	struct head_reads all = { heads, .rows = rows, .failure = REPO_OK };

	pthread_mutex_lock(&heads->lock);
	for (size_t i = 0; i < rows->n; i++) {
		struct manifest_row row = row_list_at(rows, i), known;

		if (row.sum == 0)
			continue;
		if (row_list_find(&heads->rows, row.key, &known) && known.sum == row.sum && known.bytes == row.bytes) {
			known.sum = 0;
			row_list_put(rows, &known);
		} else {
			row_list_put(&all.unread, &row);
		}
	}
	pthread_mutex_unlock(&heads->lock);
	if (workers_run(a, all.unread.n, a->dir == NULL ? READS_AT_ONCE : 1, read_one_head, &all) != 0)
		repo_fail(a->repo, all.failure, "%s", a->why);
	row_list_fini(&all.unread);
	return all.failure;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

enum repo_result legacy_objects_put(const struct archive *a, const char *name, struct bytes head, bool overwrite)
{
	char *whole = mem_fmt("%s/%s", a->id, name);
	struct buf raw = { 0 };
	enum repo_result r;

	object_wrap(OBJECT_ZLIB, head, BYTES_NONE, &raw);
	r = repo_put(a->repo, whole, buf_view(&raw));
	if (r == REPO_EXISTS && overwrite && (r = repo_discard(a->repo, whole)) == REPO_OK)
		r = repo_put(a->repo, whole, buf_view(&raw));
	buf_fini(&raw);
	free(whole);
	return r;
}

enum repo_result legacy_objects_delete(const struct archive *a, const char *name)
{
	char *whole = mem_fmt("%s/%s", a->id, name);
	enum repo_result r = repo_delete(a->repo, whole);

	free(whole);
	return r;
}
