#include "manifest/manifest.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define MANIFEST_VERSION 1
#define CHANGES_BYTES_MAX (4u << 20)
#define COMPACTION_BYTES (1u << 20) /* what a compaction is taken to cost, beside its pages */
#define REQUESTS_BYTES (64u << 10)  /* and the requests for one page */
#define SMALL_PAGE_BYTES (MANIFEST_PAGE_BYTES / 8)

static void free_pages(struct manifest *m)
{
	for (size_t i = 0; i < m->pages; i++) {
		free(m->page[i].first);
		free(m->page[i].name);
		row_list_fini(&m->page[i].rows);
	}
	free(m->page);
}

void manifest_fini(struct manifest *m)
{
	free_pages(m);
	row_list_fini(&m->changes);
	*m = (struct manifest){ .pages = 0 };
}

static void share_page(struct manifest *to, const struct manifest_page *p)
{
	MEM_PUSH(to->page, to->pages,
	         (struct manifest_page){ .first = mem_str(p->first), .name = mem_str(p->name), .bytes = p->bytes });
}

struct manifest manifest_copy(const struct manifest *m)
{
	struct manifest copy = { .head = m->head, .changes = row_list_copy(&m->changes) };

	for (size_t i = 0; i < m->pages; i++)
		share_page(&copy, &m->page[i]);
	return copy;
}

void manifest_put(struct manifest *m, const struct manifest_row *row)
{
	m->changed_bytes += strlen(row->key) + row->head.n;
	if (row->is_deleted && m->pages == 0)
		row_list_remove(&m->changes, row->key);
	else
		row_list_put(&m->changes, row);
}

/* --- searching ---------------------------------------------------------------------------------------------------- */

static bool has_prefix(const char *key, const struct manifest_search *s)
{
	return strncmp(key, s->prefix, strlen(s->prefix)) == 0;
}

/* The result has no key if the list has no such row. */
static struct manifest_row nearest_in(const struct row_list *l, const struct manifest_search *s)
{
	size_t i = row_list_seek(l, s->key);

	if (s->way == MANIFEST_BEFORE)
		i = i > 0 ? i - 1 : l->n;
	else if (s->way == MANIFEST_AFTER && i < l->n && strcmp(row_list_at(l, i).key, s->key) == 0)
		i++;
	return i < l->n && has_prefix(row_list_at(l, i).key, s) ? row_list_at(l, i)
	                                                        : (struct manifest_row){ .key = NULL };
}

/* The search begins in the page whose range has the key.  It crosses a page's first key only within the prefix. */
static int nearest_in_pages(const struct manifest *m, const struct manifest_source *source,
                            const struct manifest_search *s, struct manifest_row *out)
{
	bool backward = s->way == MANIFEST_BEFORE;
	const struct row_list *rows;
	size_t i;
	int code;

	*out = (struct manifest_row){ .key = NULL };
	if (m->pages == 0)
		return 0;
	ARRAY_BISECT(i, m->pages - 1, strcmp(m->page[i + 1].first, s->key) <= 0);
	while ((code = source->read(source->arg, &m->page[i], &rows)) == 0) {
		size_t border = backward ? i : i + 1;

		*out = nearest_in(rows, s);
		if (out->key != NULL || border == 0 || border == m->pages || !has_prefix(m->page[border].first, s))
			break;
		i = backward ? i - 1 : i + 1;
	}
	return code;
}

int manifest_find(const struct manifest *m, const struct manifest_source *source, struct manifest_search s,
                  struct manifest_row *out)
{
	int sign = s.way == MANIFEST_BEFORE ? -1 : 1;

	for (;;) {
		struct manifest_row changed = nearest_in(&m->changes, &s);
		bool is_exact = changed.key != NULL && strcmp(changed.key, s.key) == 0;
		int code = is_exact ? 0 : nearest_in_pages(m, source, &s, out);

		if (code != 0 || changed.key == NULL)
			return code;
		if (is_exact || out->key == NULL || sign * strcmp(changed.key, out->key) <= 0)
			*out = changed;
		if (!out->is_deleted)
			return 0;
		s.key = changed.key;
		s.way = s.way == MANIFEST_BEFORE ? MANIFEST_BEFORE : MANIFEST_AFTER;
	}
}

/* --- compaction --------------------------------------------------------------------------------------------------- */

/* The position after the last change that belongs to page i.  Keys below all pages belong to the first. */
static size_t end_of_changes(const struct manifest *m, size_t i)
{
	return i + 1 < m->pages ? row_list_seek(&m->changes, m->page[i + 1].first) : m->changes.n;
}

/*
 * Each commit repeats the changes of the earlier ones, and a compaction ends that but rewrites pages.  It is due when
 * the repetitions have cost as much as it will.  The total is then at most twice what the best choice would have cost.
 */
bool manifest_weigh(struct manifest *m)
{
	uint64_t cost = COMPACTION_BYTES;
	size_t begin = 0;

	if (m->changes.bytes > m->changed_bytes)
		m->head.carried += m->changes.bytes - m->changed_bytes;
	for (size_t i = 0; i < m->pages; begin = end_of_changes(m, i++))
		if (end_of_changes(m, i) > begin)
			cost += m->page[i].bytes + REQUESTS_BYTES;
	return m->head.carried > cost || m->changes.bytes > CHANGES_BYTES_MAX;
}

static bool has_open_page(const struct manifest *m)
{
	return m->pages > 0 && m->page[m->pages - 1].name == NULL && m->page[m->pages - 1].bytes < MANIFEST_PAGE_BYTES;
}

static void append_row(struct manifest *to, const struct manifest_row *row)
{
	struct manifest_page *last;

	if (row->is_deleted)
		return;
	if (!has_open_page(to))
		MEM_PUSH(to->page, to->pages, (struct manifest_page){ .first = mem_str(row->key) });
	last = &to->page[to->pages - 1];
	row_list_put(&last->rows, row);
	last->bytes = last->rows.bytes;
}

/* Append the rows of a page, merged with the changes from position k up to end. */
static void append_merged(struct manifest *to, const struct row_list *old, const struct row_list *changes, size_t k,
                          size_t end)
{
	for (size_t i = 0; i < old->n || k < end;) {
		int order = k == end      ? -1
		            : i == old->n ? 1
		                          : strcmp(row_list_at(old, i).key, row_list_at(changes, k).key);
		struct manifest_row row = order < 0 ? row_list_at(old, i) : row_list_at(changes, k++);

		append_row(to, &row);
		i += order <= 0;
	}
}

/* A small page joins a new one before it, so that deletions do not leave ever more pages. */
int manifest_compact(struct manifest *m, const struct manifest_source *source, bool all)
{
	struct manifest next = { .head = m->head };
	size_t begin = 0;

	next.head.carried = 0;
	if (m->pages == 0)
		append_merged(&next, &(struct row_list){ .n = 0 }, &m->changes, 0, m->changes.n);
	for (size_t i = 0; i < m->pages; begin = end_of_changes(m, i++)) {
		bool joins = has_open_page(&next) && m->page[i].bytes < SMALL_PAGE_BYTES;
		const struct row_list *rows;
		int code;

		if (!all && !joins && end_of_changes(m, i) == begin) {
			share_page(&next, &m->page[i]);
			continue;
		}
		code = source->read(source->arg, &m->page[i], &rows);
		if (code != 0) {
			manifest_fini(&next);
			return code;
		}
		append_merged(&next, rows, &m->changes, begin, end_of_changes(m, i));
	}
	manifest_fini(m);
	*m = next;
	return 0;
}

/* --- the format --------------------------------------------------------------------------------------------------- */

void manifest_encode(const struct manifest *m, struct buf *out)
{
	buf_u8(out, MANIFEST_VERSION);
	buf_varint(out, m->head.serial);
	buf_varint(out, m->head.next);
	buf_varint(out, m->head.time);
	heartbeat_encode(&m->head.heartbeat, out);
	buf_varint(out, m->head.swept);
	buf_varint(out, m->head.carried);
	buf_varint(out, m->pages);
	for (size_t i = 0; i < m->pages; i++) {
		buf_lenbytes(out, bytes_str(m->page[i].first));
		buf_lenbytes(out, bytes_str(m->page[i].name));
		buf_varint(out, m->page[i].bytes);
	}
	row_list_encode(&m->changes, out);
}

static bool decode_page(struct cur *c, struct manifest *m)
{
	struct bytes first = cur_lenbytes(c), name = cur_lenbytes(c);
	uint64_t bytes = cur_varint(c);

	if (c->bad || !row_list_is_key(first) || !row_list_is_key(name) ||
	    (m->pages > 0 && bytes_cmp(bytes_str(m->page[m->pages - 1].first), first) >= 0))
		return false;
	MEM_PUSH(m->page, m->pages,
	         (struct manifest_page){ mem_copy(first.p, first.n), mem_copy(name.p, name.n), .bytes = bytes });
	return true;
}

bool manifest_decode(struct bytes raw, struct manifest *out)
{
	struct cur c = cur_of(raw);
	bool ok = cur_u8(&c) == MANIFEST_VERSION;

	*out = (struct manifest){ .head.serial = cur_varint(&c) };
	out->head.next = cur_varint(&c);
	out->head.time = cur_varint(&c);
	out->head.heartbeat = heartbeat_decode(&c);
	out->head.swept = cur_varint(&c);
	out->head.carried = cur_varint(&c);
	for (uint64_t pages = cur_varint(&c); ok && pages > 0; pages--)
		ok = decode_page(&c, out);
	ok = ok && !c.bad && row_list_decode(cur_rest(&c), &out->changes);
	if (!ok)
		manifest_fini(out);
	return ok;
}
