/* The shape is a nondeterministic automaton, which reads the pattern. */
#include "iam/iam_shape.h"

#include <ctype.h>
#include <string.h>

struct automaton {
	struct bytes shape;
	size_t last_field;
	bool open;
	bool at[IAM_SHAPE_BYTES_MAX + 1]; /* the positions in the shape that the pattern so far can reach */
};

static bool is_placeholder(uint8_t c)
{
	return c >= (uint8_t)IAM_SHAPE_RUN[0];
}

/* byte: NULL for a wildcard */
static bool takes(const struct automaton *a, size_t i, const uint8_t *byte)
{
	uint8_t c = a->shape.p[i];

	if (byte == NULL)
		return c != ':' || i >= a->last_field;
	if (c == (uint8_t)IAM_SHAPE_NAME[0])
		return isalnum(*byte) || memchr("_-.", *byte, 3) != NULL;
	if (c == (uint8_t)IAM_SHAPE_CALLER[0])
		return isalnum(*byte) || memchr("_-.+=,@", *byte, 7) != NULL;
	if (c == (uint8_t)IAM_SHAPE_ADDRESS[0])
		return isxdigit(*byte) || *byte == '.' || *byte == ':';
	if (c == (uint8_t)IAM_SHAPE_DIGITS[0])
		return isdigit(*byte);
	return c == *byte || is_placeholder(c);
}

static void skip_runs(struct automaton *a)
{
	for (size_t i = 0; i < a->shape.n; i++)
		a->at[i + 1] |= a->at[i] && a->shape.p[i] == (uint8_t)IAM_SHAPE_RUN[0];
}

/* byte: NULL for any one character.  False if no position is left. */
static bool read_one(struct automaton *a, const uint8_t *byte)
{
	bool alive = a->at[a->shape.n] &= a->open;

	for (size_t i = a->shape.n; i-- > 0;) {
		bool taken = a->at[i] && takes(a, i, byte);
		size_t next = i + 1;

		while (byte == NULL && next < a->shape.n && (a->shape.p[next] & 0xc0) == 0x80)
			next++;
		a->at[next] |= taken;
		a->at[i] = taken && is_placeholder(a->shape.p[i]);
		alive |= taken;
	}
	skip_runs(a);
	return alive;
}

static bool read_part(struct automaton *a, const struct iam_part *part, struct iam_context *c)
{
	struct bytes text = part->text;

	if (part->kind == IAM_PART_ONE)
		return read_one(a, NULL);
	if (part->kind == IAM_PART_RUN || (part->kind == IAM_PART_VARIABLE && c == NULL)) {
		for (size_t i = 0; i < a->shape.n; i++)
			a->at[i + 1] |= a->at[i] && takes(a, i, NULL);
		return true;
	}
	if (part->kind == IAM_PART_VARIABLE && !iam_pattern_resolve(part, c, &text))
		return false;
	for (size_t i = 0; i < text.n; i++) {
		if (c != NULL)
			c->steps += a->shape.n;
		if ((c != NULL && iam_context_is_spent(c)) || !read_one(a, &text.p[i]))
			return false;
	}
	return true;
}

static bool accepts(struct automaton *a, const struct iam_pattern *p, struct iam_context *c)
{
	if (a->shape.n > IAM_SHAPE_BYTES_MAX)
		return true;
	a->at[0] = true;
	skip_runs(a);
	for (const struct iam_part *part = p->part; part < p->end; part++)
		if (!read_part(a, part, c))
			return false;
	return a->at[a->shape.n];
}

bool iam_shape_fits(const struct iam_pattern *p, struct iam_context *c, struct bytes shape, bool open)
{
	return accepts(&(struct automaton){ .shape = shape, .last_field = iam_pattern_last_field(shape), .open = open },
	               p, c);
}

bool iam_shape_may_match(const struct iam_pattern *p, struct bytes shape)
{
	return p->any_case || accepts(&(struct automaton){ .shape = shape }, p, NULL);
}

/* No text of a pattern has a placeholder, so only a star can match one. */
bool iam_shape_is_covered(const struct iam_pattern *p, struct iam_context *c, struct bytes shape)
{
	size_t last_field = p->is_arn ? iam_pattern_last_field(shape) : 0;

	return !iam_pattern_has(p, IAM_PART_ONE) && !iam_pattern_has(p, IAM_PART_VARIABLE) &&
	       iam_pattern_matches(p, c, shape, last_field);
}

bool iam_shape_is_text(struct bytes shape)
{
	for (size_t i = 0; i < shape.n; i++)
		if (is_placeholder(shape.p[i]))
			return false;
	return true;
}

bool iam_shape_of(const struct iam_pattern *p, struct buf *out)
{
	if (p->any_case || iam_pattern_has(p, IAM_PART_VARIABLE))
		return false;
	for (const struct iam_part *part = p->part; part < p->end; part++)
		if (part->kind == IAM_PART_TEXT)
			buf_bytes(out, part->text);
		else
			buf_str(out, part->kind == IAM_PART_ONE ? IAM_SHAPE_ANY : IAM_SHAPE_RUN);
	return true;
}
