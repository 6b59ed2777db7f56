#include "state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

/* --- text --------------------------------------------------------------------------------------------------------- */

static void put_key(struct buf *out, struct bytes key)
{
	buf_str(out, key.n > 0 ? " " : " -");
	buf_hex(out, key);
}

void state_print(const struct state *s, struct buf *out)
{
	buf_fmt(out, "began %" PRIu64 "\nended %" PRIu64 "\n", s->began, s->ended);
	for (size_t i = 0; i < s->parts; i++) {
		const struct state_part *p = &s->part[i];

		if (p->node != NULL) {
			buf_fmt(out, "store %s", p->node);
		} else {
			buf_fmt(out, "range %" PRIu64, p->table);
			put_key(out, p->low);
			put_key(out, p->high);
		}
		buf_fmt(out, " %" PRIu64 " %" PRIu64 "\n", p->time, p->bytes);
	}
}

static struct state_part *add_part(struct state *s, struct state_part p)
{
	if ((s->parts & (s->parts - 1)) == 0) /* full, at every power of two */
		s->part = mem_resize(s->part, (s->parts > 0 ? 2 * s->parts : 1) * sizeof *s->part);
	s->part[s->parts] = p;
	return &s->part[s->parts++];
}

static bool get_key(const char *word, struct bytes *out)
{
	size_t n = strlen(word) / 2;
	uint8_t *raw;

	if (strcmp(word, "-") == 0)
		return true;
	raw = mem_new(n);
	if (n > 0 && bytes_hex(bytes_str(word), raw, n)) {
		*out = (struct bytes){ raw, n };
		return true;
	}
	free(raw);
	return false;
}

static bool parse_range(struct state *s, const char *line)
{
	struct state_part *p = add_part(s, (struct state_part){ .node = NULL });
	char *low = NULL, *high = NULL;
	bool ok = sscanf(line, "range %" SCNu64 " %ms %ms %" SCNu64 " %" SCNu64, &p->table, &low, &high, &p->time,
	                 &p->bytes) == 5 &&
	          get_key(low, &p->low) && get_key(high, &p->high);

	free(low);
	free(high);
	return ok;
}

static bool parse_line(struct state *s, const char *line)
{
	struct state_part p = { .node = NULL };

	if (sscanf(line, "began %" SCNu64, &s->began) == 1 || sscanf(line, "ended %" SCNu64, &s->ended) == 1)
		return true;
	if (sscanf(line, "store %ms %" SCNu64 " %" SCNu64, &p.node, &p.time, &p.bytes) != 3) {
		free(p.node);
		return parse_range(s, line);
	}
	add_part(s, p);
	return true;
}

/* Stores first, then ranges by table and low.  They never overlap. */
static int order(const void *pa, const void *pb)
{
	const struct state_part *a = pa, *b = pb;

	if (a->node != NULL || b->node != NULL)
		return a->node == NULL ? 1 : b->node == NULL ? -1 : strcmp(a->node, b->node);
	if (a->table != b->table)
		return a->table < b->table ? -1 : 1;
	return bytes_cmp(a->low, b->low);
}

void state_sort(struct state_part *all, size_t n)
{
	if (n > 0)
		qsort(all, n, sizeof *all, order);
}

bool state_parse(struct state *s, struct bytes text)
{
	char *copy = mem_copy(text.p, text.n), *rest = copy;
	bool ok = true;

	*s = (struct state){ .began = 0 };
	for (char *line = strsep(&rest, "\n"); ok && line != NULL; line = strsep(&rest, "\n"))
		ok = line[0] == '\0' || parse_line(s, line);
	free(copy);
	state_sort(s->part, s->parts);
	if (!ok)
		state_fini(s);
	return ok;
}

static void part_fini(struct state_part *p)
{
	free(p->node);
	free((void *)p->low.p);
	free((void *)p->high.p);
}

void state_fini(struct state *s)
{
	for (size_t i = 0; i < s->parts; i++)
		part_fini(&s->part[i]);
	free(s->part);
	*s = (struct state){ .began = 0 };
}

/* --- ranges ------------------------------------------------------------------------------------------------------- */

static bool is_of(const struct state_part *p, const struct state_part *of)
{
	if (of->node != NULL || p->node != NULL)
		return of->node != NULL && p->node != NULL && strcmp(p->node, of->node) == 0;
	return p->table == of->table;
}

/* high.n = 0 sorts after all keys. */
static bool ends_before(struct bytes high, struct bytes key)
{
	return high.n > 0 && bytes_cmp(high, key) <= 0;
}

/* The first part that may overlap `of`. */
static size_t first_of(const struct state *s, const struct state_part *of)
{
	size_t i;

	ARRAY_BISECT(i, s->parts, order(&s->part[i], of) <= 0);
	while (i > 0 && is_of(&s->part[i - 1], of) && !ends_before(s->part[i - 1].high, of->low))
		i--;
	return i;
}

uint64_t state_time(const struct state *s, const struct state_part *of, uint64_t *bytes)
{
	uint64_t time = UINT64_MAX, sum = 0;
	struct bytes upto = of->low;
	bool all = false;

	for (size_t i = first_of(s, of); i < s->parts && !all; i++) {
		const struct state_part *p = &s->part[i];

		if (!is_of(p, of) || (of->node == NULL && bytes_cmp(p->low, upto) > 0))
			break;
		time = p->time < time ? p->time : time;
		sum += p->bytes;
		upto = p->high;
		all = of->node != NULL || upto.n == 0 || (of->high.n > 0 && bytes_cmp(upto, of->high) >= 0);
	}
	if (bytes != NULL)
		*bytes = sum;
	return all ? time : 0;
}

/* Cut `of` out of p, which overlaps it; what is left is added at the end. */
static void cut(struct state *s, struct state_part p, const struct state_part *of)
{
	if (of->node == NULL && bytes_cmp(p.low, of->low) < 0)
		add_part(s, (struct state_part){ NULL, p.table, bytes_copy_or_none(p.low), bytes_copy_or_none(of->low),
		                                 p.time, p.bytes });
	if (of->node == NULL && of->high.n > 0 && !ends_before(p.high, of->high))
		add_part(s, (struct state_part){ NULL, p.table, bytes_copy_or_none(of->high),
		                                 bytes_copy_or_none(p.high), p.time, p.bytes });
}

void state_note(struct state *s, const struct state_part *of)
{
	size_t i = first_of(s, of);

	if (i < s->parts && is_of(&s->part[i], of) && bytes_eq(s->part[i].low, of->low) &&
	    bytes_eq(s->part[i].high, of->high)) {
		s->part[i].time = of->time;
		s->part[i].bytes = of->bytes;
		return;
	}
	while (i < s->parts && is_of(&s->part[i], of) && (of->high.n == 0 || bytes_cmp(s->part[i].low, of->high) < 0)) {
		struct state_part p = s->part[i];

		memmove(&s->part[i], &s->part[i + 1], (s->parts - i - 1) * sizeof p);
		s->parts--;
		cut(s, p, of);
		part_fini(&p);
		state_sort(s->part, s->parts);
		i = first_of(s, of);
	}
	add_part(s, (struct state_part){ mem_str_or_null(of->node), of->table, bytes_copy_or_none(of->low),
	                                 bytes_copy_or_none(of->high), of->time, of->bytes });
	state_sort(s->part, s->parts);
}

void state_keep(struct state *s, const struct state_part *all, size_t n)
{
	size_t kept = 0, k = 0;

	for (size_t i = 0; i < s->parts; i++) {
		while (k < n && order(&all[k], &s->part[i]) < 0 && !is_of(&s->part[i], &all[k]))
			k++;
		if (k < n && is_of(&s->part[i], &all[k]))
			s->part[kept++] = s->part[i];
		else
			part_fini(&s->part[i]);
	}
	s->parts = kept;
}
