#include "follow/shards.h"

#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/mem.h"

static void free_shard(const struct shards *s, struct shard *x)
{
	s->consumer->free(x->queue);
	free(x->id);
	free(x->parent_id);
	free(x->iterator);
	free(x);
}

void shards_clear(struct shards *s)
{
	while (s->n > 0)
		free_shard(s, s->v[--s->n]);
	free(s->v);
	free(s->arn);
	s->v = NULL;
	s->arn = NULL;
}

static bool has_ended(const struct shard *x)
{
	return x->unread.place == SHARDS_DONE;
}

bool shards_is_done(const struct shards *s, const struct shard *x)
{
	return has_ended(x) && s->consumer->is_idle(x->queue);
}

/* A shard that was trimmed unread is done although its parent may not be. */
bool shards_is_waiting(const struct shards *s, const struct shard *x)
{
	size_t steps = 0;

	for (x = x->parent; x != NULL && steps++ < s->n; x = x->listed ? NULL : x->parent)
		if (!shards_is_done(s, x))
			return true;
	return false;
}

/* --- the list */

bool shards_is_word(struct bytes text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] <= ' ' || text.p[i] > '~')
			return false;
	return text.n > 0 && text.n <= SHARDS_WORD_MAX && !bytes_is(text, "-");
}

/* *at: where the shard is, or would be. */
static struct shard *find(const struct shards *s, struct bytes id, size_t *at)
{
	size_t end = s->n;

	for (*at = 0; *at < end;) {
		size_t middle = *at + (end - *at) / 2;

		if (bytes_cmp(bytes_str(s->v[middle]->id), id) < 0)
			*at = middle + 1;
		else
			end = middle;
	}
	return *at < s->n && bytes_is(id, s->v[*at]->id) ? s->v[*at] : NULL;
}

struct shard *shards_add(struct shards *s, struct bytes id, struct bytes parent)
{
	struct shard *x;
	size_t at;

	if (find(s, id, &at) != NULL)
		return NULL;
	x = mem_new(sizeof *x);
	x->id = mem_copy(id.p, id.n);
	x->parent_id = parent.n > 0 ? mem_copy(parent.p, parent.n) : NULL;
	x->queue = s->consumer->new(s->arg);
	MEM_PUSH(s->v, s->n, x);
	memmove(&s->v[at + 1], &s->v[at], (s->n - 1 - at) * sizeof *s->v);
	return s->v[at] = x;
}

void shards_link(struct shards *s)
{
	for (size_t i = 0, at; i < s->n; i++) {
		struct shard *x = s->v[i];

		x->parent = x->parent_id != NULL ? find(s, bytes_str(x->parent_id), &at) : NULL;
		if (x->parent != NULL)
			x->parent->has_child = true;
	}
}

/* Trimming takes parents first.  A listing that lacks a shard and has its ancestor is older than the shard. */
static bool is_trimmed(const struct shards *s, const struct shard *x)
{
	for (size_t steps = 0; x != NULL && !x->listed && steps < s->n; steps++)
		x = x->parent;
	return x == NULL;
}

/* A parent is remembered while a child is listed: a server whose clock is behind may list the parent once more. */
static void forget_trimmed(struct shards *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n; i++)
		if (s->v[i]->listed && s->v[i]->parent != NULL)
			s->v[i]->parent->forget = false;
	for (size_t i = 0; i < s->n; i++) {
		if (s->v[i]->forget)
			free_shard(s, s->v[i]);
		else
			s->v[n++] = s->v[i];
	}
	s->n = n;
	shards_link(s);
}

size_t shards_merge(struct shards *s, const struct client_stream_listing *l)
{
	size_t unread = 0, at;

	for (size_t i = 0; i < s->n; i++)
		s->v[i]->listed = false;
	for (size_t i = 0; i < l->n; i++) {
		struct bytes id = bytes_str(l->v[i].id);
		struct shard *x = find(s, id, &at);

		if (x == NULL)
			x = shards_add(s, id, l->v[i].parent != NULL ? bytes_str(l->v[i].parent) : BYTES_NONE);
		else if (x->parent_id == NULL && l->v[i].parent != NULL) /* a stored position may lack it */
			x->parent_id = mem_str(l->v[i].parent);
		x->listed = true;
		x->closed = l->v[i].closed;
	}
	shards_link(s);
	for (size_t i = 0; i < s->n; i++) {
		struct shard *x = s->v[i];
		bool trimmed = !x->reading && is_trimmed(s, x);

		if (trimmed && !has_ended(x) && !s->reads_unlisted) {
			x->unread.place = SHARDS_DONE;
			unread++;
		}
		x->forget = trimmed && shards_is_done(s, x) && !shards_is_waiting(s, x);
	}
	forget_trimmed(s);
	return unread;
}

/* --- progress */

bool shards_are_done(const struct shards *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (!shards_is_done(s, s->v[i]))
			return false;
	return true;
}

bool shards_lack_children(const struct shards *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (has_ended(s->v[i]) && s->v[i]->listed && !s->v[i]->has_child)
			return true;
	return false;
}

bool shards_is_read_out(const struct shards *s, const struct shard *x)
{
	bool caught_up = s->goal_wall_ms != 0 && (x->past_goal || x->empty_pages >= SHARDS_EMPTY_PAGES);

	return has_ended(x) || (caught_up && !x->closed && !x->has_child);
}

bool shards_are_caught_up(const struct shards *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (!shards_is_read_out(s, s->v[i]) || !s->consumer->is_idle(s->v[i]->queue))
			return false;
	return true;
}

/* --- reading */

uint64_t shards_read_due(const struct shards *s, const struct shard *x)
{
	bool may = !x->reading && !shards_is_waiting(s, x) && !shards_is_read_out(s, x);

	return may && s->consumer->has_room(x->queue) ? x->read_due_ms : SHARDS_NEVER;
}

void shards_read(const struct shards *s, struct shard *x, const struct client_stream_page *p, uint64_t now_ms)
{
	x->reading = false;
	x->failures = 0;
	x->empty_pages = p->n > 0 ? 0 : x->empty_pages + 1;
	/* A small page costs nearly as much as a large one, and a busy table always has another record. */
	x->read_due_ms = now_ms + (p->full ? 0 : CLIENT_STREAM_POLL_MS);
	if (p->n > 0) {
		x->unread.place = SHARDS_AFTER;
		strcpy(x->unread.number, p->v[p->n - 1].sequence);
		x->past_goal = p->v[p->n - 1].time * 1000 > (double)s->goal_wall_ms;
	}
	if (p->iterator == NULL)
		x->unread.place = SHARDS_DONE;
}

void shards_read_failed(struct shard *x, bool trimmed, uint64_t now_ms)
{
	x->reading = false;
	x->read_due_ms = now_ms + wait_backoff(CLIENT_STREAM_POLL_MS, SHARDS_PAUSE_MS_MAX, x->failures++);
	if (trimmed)
		x->unread.place = SHARDS_OLDEST;
}
