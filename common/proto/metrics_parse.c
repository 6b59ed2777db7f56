#include "proto/metrics_parse.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/mem.h"

#define NUMBER_MAX 64

/* --- lines */

static double parse_number(struct bytes v)
{
	char text[NUMBER_MAX];

	if (v.n >= sizeof text)
		return 0;
	memcpy(text, v.p, v.n);
	text[v.n] = '\0';
	return strtod(text, NULL);
}

/* name{labels} value, or name value.  A label may have a brace, but the value has none. */
static bool read_line(struct bytes line, struct metrics_parse_sample *s)
{
	const uint8_t *open = memchr(line.p, '{', line.n),
		      *close = open != NULL ? memrchr(open, '}', line.n - (size_t)(open - line.p)) : NULL;
	const uint8_t *end = line.p + line.n, *blank = close != NULL ? close + 1 : memchr(line.p, ' ', line.n);

	if (blank == NULL || blank >= end || *blank != ' ' || (open != NULL && close == NULL))
		return false;
	s->name = (struct bytes){ line.p, (size_t)((open != NULL ? open : blank) - line.p) };
	s->labels = open != NULL ? (struct bytes){ open + 1, (size_t)(close - open - 1) } : BYTES_NONE;
	s->value = parse_number((struct bytes){ blank + 1, (size_t)(end - blank - 1) });
	return true;
}

bool metrics_parse_next(struct bytes *text, struct metrics_parse_sample *s)
{
	while (text->n > 0) {
		const uint8_t *end = memchr(text->p, '\n', text->n);
		struct bytes line = { text->p, end != NULL ? (size_t)(end - text->p) : text->n };
		size_t used = line.n + (end != NULL);

		text->p += used;
		text->n -= used;
		if (line.n > 0 && line.p[0] != '#' && read_line(line, s))
			return true;
	}
	return false;
}

struct bytes metrics_parse_label(const struct metrics_parse_sample *s, const char *label)
{
	struct bytes rest = s->labels;
	size_t n = strlen(label);

	while (rest.n > 0) {
		const uint8_t *equals = memchr(rest.p, '=', rest.n), *end = rest.p + rest.n, *close;

		if (equals == NULL || end - equals < 2)
			break;
		for (close = equals + 2; close < end && *close != '"'; close++)
			close += *close == '\\' && close + 1 < end;
		if (close == end)
			break;
		if ((size_t)(equals - rest.p) == n && memcmp(rest.p, label, n) == 0)
			return (struct bytes){ equals + 2, (size_t)(close - equals - 2) };
		rest.p = close + 1 < end ? close + 2 : end; /* and the comma */
		rest.n = (size_t)(end - rest.p);
	}
	return BYTES_NONE;
}

char *metrics_parse_label_text(const struct metrics_parse_sample *s, const char *label)
{
	struct bytes v = metrics_parse_label(s, label);
	char *text = mem_new(v.n + 1), *to = text;

	for (size_t i = 0; i < v.n; i++) {
		bool escaped = v.p[i] == '\\' && i + 1 < v.n;

		i += escaped;
		*to++ = (char)(escaped && v.p[i] == 'n' ? '\n' : v.p[i]);
	}
	return text;
}

double metrics_parse_value(struct bytes text, const char *name)
{
	struct metrics_parse_sample s;

	while (metrics_parse_next(&text, &s))
		if (s.labels.n == 0 && bytes_is(s.name, name))
			return s.value;
	return 0;
}

/* --- counters */

struct seen {
	UT_hash_handle hh;
	double value;
	size_t n;
	char key[]; /* "router", or "router ddb_requests_total{op="PutItem"" */
};

struct metrics_parse_counters {
	struct seen *now, *before;
};

struct metrics_parse_counters *metrics_parse_new(void)
{
	return mem_new(sizeof(struct metrics_parse_counters));
}

static void free_values(struct seen **all)
{
	struct seen *s, *next;

	HASH_ITER(hh, *all, s, next) {
		HASH_DEL(*all, s);
		free(s);
	}
}

void metrics_parse_free(struct metrics_parse_counters *h)
{
	free_values(&h->now);
	free_values(&h->before);
	free(h);
}

void metrics_parse_next_scrape(struct metrics_parse_counters *h)
{
	free_values(&h->before);
	h->before = h->now;
	h->now = NULL;
}

static void store_value(struct metrics_parse_counters *h, struct bytes key, double value)
{
	struct seen *s = mem_new(sizeof *s + key.n);

	s->value = value;
	s->n = key.n;
	memcpy(s->key, key.p, key.n);
	HASH_ADD_KEYPTR(hh, h->now, s->key, s->n, s);
}

static const struct seen *find_value(const struct seen *all, struct bytes key)
{
	struct seen *s;

	HASH_FIND(hh, all, key.p, key.n, s);
	return s;
}

double metrics_parse_between(double then, double now)
{
	return now >= then ? now - then : now;
}

double metrics_parse_increase(struct metrics_parse_counters *h, const char *process,
                              const struct metrics_parse_sample *s)
{
	struct bytes name = bytes_str(process);
	const struct seen *old;
	struct buf key = { 0 };
	double gain = 0;

	if (find_value(h->now, name) == NULL)
		store_value(h, name, 0);
	buf_fmt(&key, "%s ", process);
	buf_bytes(&key, s->name);
	buf_u8(&key, '{');
	buf_bytes(&key, s->labels);
	store_value(h, buf_view(&key), s->value);
	if (find_value(h->before, name) != NULL) {
		old = find_value(h->before, buf_view(&key));
		gain = metrics_parse_between(old != NULL ? old->value : 0, s->value);
	}
	buf_fini(&key);
	return gain;
}

/* --- histograms */

void metrics_parse_times_add(struct metrics_parse_times *t, const struct metrics_parse_sample *s)
{
	struct bytes le = metrics_parse_label(s, "le");
	bool last = bytes_is(le, "+Inf");
	/* Earlier versions print no bucket for the largest values. */
	long i = last ? t->highest + 1 : lround(log2(parse_number(le) * 1e6 + 1));

	if (i < 0 || i >= METRICS_PARSE_STEPS)
		i = METRICS_PARSE_STEPS - 1;
	t->step[i] += s->value - t->last;
	t->last = last ? 0 : s->value;
	t->highest = last ? 0 : i;
}

void metrics_parse_times_between(struct metrics_parse_times *sum, const struct metrics_parse_times *then,
                                 const struct metrics_parse_times *now)
{
	for (size_t i = 0; i < METRICS_PARSE_STEPS; i++)
		sum->step[i] += metrics_parse_between(then != NULL ? then->step[i] : 0, now->step[i]);
}

double metrics_parse_times_at(const struct metrics_parse_times *now, const struct metrics_parse_times *before, double q)
{
	struct metrics_parse_times new = { .last = 0 };
	double n = 0, seen = 0;

	metrics_parse_times_between(&new, before, now);
	for (size_t i = 0; i < METRICS_PARSE_STEPS; i++)
		n += new.step[i];
	for (size_t i = 0; n > 0 && i < METRICS_PARSE_STEPS; i++) {
		double low = i > 0 ? ldexp(1, (int)i - 1) : 0, high = ldexp(1, (int)i), here = new.step[i];

		if (seen + here >= q * n)
			return (low + (high - low) * (here > 0 ? (q * n - seen) / here : 1)) / 1000;
		seen += here;
	}
	return 0;
}
