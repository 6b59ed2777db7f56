#include "expr/expr_eval.h"

#include "expr/expr_prog.h"
#include "item/item.h"

/* What is looked for: paths of more than one step that begin with name, or with anything if it is empty. */
struct search {
	struct expr_prog p;
	struct cur c;
	struct bytes name;
	bool found;
	/* if set, there is no search: it is called with the first name of every path */
	void (*visit)(void *arg, struct bytes name);
	void *arg;
};

static void scan_path(struct search *s)
{
	struct expr_path at;

	expr_prog_path(&s->p, &s->c, &at);
	if (s->c.bad)
		return;
	if (s->visit != NULL)
		s->visit(s->arg, at.step[0].name);
	else if (at.n > 1 && (s->name.n == 0 || bytes_eq(at.step[0].name, s->name)))
		s->found = true;
}

static void scan_operand(struct search *s)
{
	uint8_t op = cur_u8(&s->c);

	if (op == EXPR_C_SIZE)
		op = cur_u8(&s->c);
	if (op == EXPR_C_PATH)
		scan_path(s);
	else
		cur_varint(&s->c);
}

/* The right sides of AND and OR are inline, so the code can be read in one linear pass. */
static void scan_condition(struct search *s)
{
	while (!s->found && !s->c.bad && s->c.p < s->c.end) {
		uint8_t op = cur_u8(&s->c);
		uint64_t operands = 2;

		if (op == EXPR_C_NOT)
			continue;
		if (op == EXPR_C_AND || op == EXPR_C_OR) {
			cur_u16(&s->c);
			continue;
		}
		if (op == EXPR_C_EXISTS || op == EXPR_C_ABSENT) {
			scan_path(s);
			continue;
		}
		if (op == EXPR_C_TYPE)
			operands = 1;
		else if (op == EXPR_C_BETWEEN)
			operands = 3;
		else if (op == EXPR_C_IN)
			operands = cur_varint(&s->c) + 1;
		while (!s->c.bad && operands-- > 0)
			scan_operand(s);
		if (op == EXPR_C_TYPE)
			cur_u8(&s->c);
	}
}

static void scan_sum(struct search *s)
{
	for (size_t left = 1; left > 0 && !s->c.bad; left--) {
		uint8_t op = cur_u8(&s->c);

		if (op == EXPR_C_VALUE)
			cur_varint(&s->c);
		else if (op == EXPR_C_PATH || op == EXPR_C_IF_NOT_EXISTS)
			scan_path(s);
		if (op == EXPR_C_IF_NOT_EXISTS)
			left++;
		else if (op != EXPR_C_VALUE && op != EXPR_C_PATH)
			left += 2;
	}
}

static void update(struct search *s)
{
	struct cur targets;

	s->c.bad |= !expr_prog_update(&s->p, &s->c, &targets);
	for (uint64_t n = cur_varint(&s->c); n > 0 && !s->found && !s->c.bad; n--) {
		uint8_t kind = cur_u8(&s->c);

		scan_path(s);
		if (kind == EXPR_PROG_SET)
			scan_sum(s);
		else if (kind != EXPR_PROG_REMOVE)
			cur_varint(&s->c);
	}
}

/* wanted: this trie is below the attribute that the search is for. */
static void scan_trie(struct search *s, bool wanted, unsigned depth)
{
	uint64_t n = cur_varint(&s->c);

	s->found |= wanted && n > 0;
	s->c.bad |= n > 0 && depth == EXPR_PROG_STEPS_MAX;
	for (; n > 0 && !s->found && !s->c.bad; n--) {
		struct item_step step;

		expr_prog_step(&s->p, &s->c, &step);
		if (s->visit != NULL && depth == 0 && !s->c.bad)
			s->visit(s->arg, step.name);
		scan_trie(s, s->visit == NULL && depth == 0 && (s->name.n == 0 || bytes_eq(step.name, s->name)),
		          depth + 1);
	}
}

static void projection(struct search *s)
{
	scan_trie(s, false, 0);
}

/* False if the program is malformed. */
static bool walk(struct search *s, struct bytes prog, enum expr_kind kind)
{
	if (!expr_prog_open(&s->p, prog, kind))
		return false;
	s->c = cur_of(s->p.code);
	(kind == EXPR_KIND_CONDITION ? scan_condition : kind == EXPR_KIND_UPDATE ? update : projection)(s);
	return !s->c.bad;
}

bool expr_within(struct bytes prog, enum expr_kind kind, struct bytes name)
{
	struct search s = { .name = name };

	return walk(&s, prog, kind) && s.found;
}

bool expr_attributes(struct bytes prog, enum expr_kind kind, void (*visit)(void *arg, struct bytes name), void *arg)
{
	struct search s = { .visit = visit, .arg = arg };

	return walk(&s, prog, kind);
}

void expr_condition_attributes(struct bytes prog, void (*visit)(void *arg, struct bytes name), void *arg)
{
	expr_attributes(prog, EXPR_KIND_CONDITION, visit, arg);
}
