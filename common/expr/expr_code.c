#include "expr/expr_code.h"

#include <stdlib.h>

#include "expr/expr_lex.h"
#include "expr/expr_paths.h"
#include "expr/expr_prog.h"

#define HEAD_BYTES 8
#define TOO_LARGE "Expression size has exceeded the maximum allowed size; "

/* The names or the values of a program. */
struct pool {
	struct buf heap, ends;
	size_t n, bytes;
};

struct writer {
	const struct expr_ast *a;
	struct pool names, values;
	struct buf code;
	struct buf *out;  /* NULL: the pools only count */
	uint32_t program; /* s->program: an alias of this number is in the pool already */
};

static void begin(struct writer *w, const struct expr_ast *a, struct expr_subst *s, struct buf *out)
{
	*w = (struct writer){ .a = a, .out = out, .program = ++s->program };
}

static size_t program_bytes(const struct writer *w)
{
	return HEAD_BYTES + 4 * (w->names.n + w->values.n) + w->names.bytes + w->values.bytes + w->code.n;
}

/*
 * Each entry of a pool takes at least a byte of code, and each jump stays within the code.  So the limit on the code
 * also keeps all 16-bit fields in range.
 */
static const char *exceeded(const struct writer *w, enum expr_kind kind)
{
	if (kind == EXPR_KIND_UPDATE && w->a->actions_n > EXPR_PROG_ACTIONS_MAX)
		return TOO_LARGE "an update may change at most 2048 paths";
	if (w->code.n > EXPR_PROG_CODE_MAX)
		return TOO_LARGE "its operators and operands may take at most 65535 bytes when compiled";
	if (program_bytes(w) > EXPR_PROGRAM_BYTES_MAX)
		return TOO_LARGE "with its names and values it may take at most 4194304 bytes";
	return NULL;
}

static_assert(EXPR_PROG_ACTIONS_MAX == 2048 && EXPR_PROG_CODE_MAX == 65535 && EXPR_PROGRAM_BYTES_MAX == 4194304,
              "the messages above");

static void put_program(const struct writer *w, enum expr_kind kind, struct buf *out)
{
	buf_u8(out, EXPR_PROG_VERSION);
	buf_u8(out, (uint8_t)kind);
	buf_u16(out, (uint16_t)w->names.n);
	buf_u16(out, (uint16_t)w->values.n);
	buf_u16(out, (uint16_t)w->code.n);
	buf_bytes(out, buf_view(&w->names.ends));
	for (size_t i = 0; i < w->values.n; i++)
		buf_u32(out, (uint32_t)w->names.bytes + load_u32(w->values.ends.p + i * 4));
	buf_bytes(out, buf_view(&w->names.heap));
	buf_bytes(out, buf_view(&w->values.heap));
	buf_bytes(out, buf_view(&w->code));
}

static const char *end(struct writer *w, enum expr_kind kind)
{
	const char *limit = exceeded(w, kind);

	if (w->out != NULL && limit == NULL)
		put_program(w, kind, w->out);
	else if (w->out != NULL)
		buf_u8(w->out, 0);
	buf_fini(&w->names.heap);
	buf_fini(&w->names.ends);
	buf_fini(&w->values.heap);
	buf_fini(&w->values.ends);
	buf_fini(&w->code);
	return limit;
}

/*
 * A program has the bytes of an alias only once, however often it is used.  Otherwise 4 KB of text could become
 * megabytes.
 */
static size_t pool(struct writer *w, struct pool *p, struct expr_alias *alias, struct bytes to)
{
	if (alias != NULL && alias->program == w->program)
		return alias->pool;
	p->bytes += to.n;
	if (w->out != NULL && p->bytes <= EXPR_PROGRAM_BYTES_MAX) {
		buf_bytes(&p->heap, to);
		buf_u32(&p->ends, (uint32_t)p->bytes);
	}
	if (alias != NULL) {
		alias->program = w->program;
		alias->pool = (uint16_t)p->n;
	}
	return p->n++;
}

static void emit_value(struct writer *w, const struct expr_node *n)
{
	buf_varint(&w->code, pool(w, &w->values, n->alias, n->to));
}

static void step(struct writer *w, const struct expr_step *s)
{
	if (s->is_index)
		buf_varint(&w->code, (uint64_t)s->index << 1 | 1);
	else
		buf_varint(&w->code, (uint64_t)pool(w, &w->names, s->alias, s->name) << 1);
}

static void emit_path(struct writer *w, const struct expr_node *n)
{
	buf_varint(&w->code, n->steps);
	for (size_t i = 0; i < n->steps; i++)
		step(w, &w->a->steps[n->step + i]);
}

/* --- conditions --------------------------------------------------------------------------------------------------- */

static void emit_operand(struct writer *w, uint16_t node)
{
	const struct expr_node *n = &w->a->nodes[node];

	if (n->kind == EXPR_N_FUNCTION) {
		buf_u8(&w->code, EXPR_C_SIZE);
		n = &w->a->nodes[n->first];
	}
	buf_u8(&w->code, n->kind == EXPR_N_VALUE ? EXPR_C_VALUE : EXPR_C_PATH);
	if (n->kind == EXPR_N_VALUE)
		emit_value(w, n);
	else
		emit_path(w, n);
}

static uint8_t type_tag(struct bytes name)
{
	for (uint8_t tag = ITEM_S; tag <= ITEM_M; tag++)
		if (bytes_is(name, item_type_name(tag)))
			return tag;
	return ITEM_NONE;
}

static void emit_function(struct writer *w, const struct expr_node *n)
{
	const struct expr_node *type = &w->a->nodes[n->last];

	if (bytes_is(n->text, "attribute_exists") || bytes_is(n->text, "attribute_not_exists")) {
		buf_u8(&w->code, bytes_is(n->text, "attribute_exists") ? EXPR_C_EXISTS : EXPR_C_ABSENT);
		emit_path(w, &w->a->nodes[n->first]);
	} else if (bytes_is(n->text, "attribute_type")) {
		buf_u8(&w->code, EXPR_C_TYPE);
		emit_operand(w, n->first);
		buf_u8(&w->code, type_tag(item_value(type->to).body));
	} else {
		buf_u8(&w->code, bytes_is(n->text, "contains") ? EXPR_C_CONTAINS : EXPR_C_BEGINS);
		emit_operand(w, n->first);
		emit_operand(w, n->last);
	}
}

static void emit_test(struct writer *w, const struct expr_node *n)
{
	uint16_t kid = n->first;

	if (n->kind == EXPR_N_FUNCTION) {
		emit_function(w, n);
		return;
	}
	if (n->kind == EXPR_N_COMPARE)
		buf_u8(&w->code, (uint8_t)(n->op - EXPR_T_EQ + EXPR_C_EQ));
	else
		buf_u8(&w->code, n->kind == EXPR_N_BETWEEN ? EXPR_C_BETWEEN : EXPR_C_IN);
	if (n->kind == EXPR_N_IN)
		buf_varint(&w->code, n->kids - 1u);
	for (size_t i = 0; i < n->kids; i++, kid = w->a->nodes[kid].next)
		emit_operand(w, kid);
}

static_assert(EXPR_T_GE - EXPR_T_EQ == EXPR_C_GE - EXPR_C_EQ && EXPR_T_NE - EXPR_T_EQ == EXPR_C_NE - EXPR_C_EQ &&
                      EXPR_T_LT - EXPR_T_EQ == EXPR_C_LT - EXPR_C_EQ && EXPR_T_GT - EXPR_T_EQ == EXPR_C_GT - EXPR_C_EQ,
              "comparisons are in the same order in both");

/* The recursion is at most EXPR_OPERATORS_MAX deep. */
static void emit_condition(struct writer *w, uint16_t node)
{
	const struct expr_node *n = &w->a->nodes[node];
	size_t at;

	if (n->kind != EXPR_N_AND && n->kind != EXPR_N_OR && n->kind != EXPR_N_NOT) {
		emit_test(w, n);
		return;
	}
	emit_condition(w, n->first);
	if (n->kind == EXPR_N_NOT) {
		buf_u8(&w->code, EXPR_C_NOT);
		return;
	}
	buf_u8(&w->code, n->kind == EXPR_N_AND ? EXPR_C_AND : EXPR_C_OR);
	at = w->code.n;
	buf_u16(&w->code, 0);
	emit_condition(w, n->last);
	store_u16(w->code.p + at, (uint16_t)(w->code.n - at - 2));
}

const char *expr_code_condition(const struct expr_ast *a, struct expr_subst *s, struct buf *out)
{
	struct writer w;

	begin(&w, a, s, out);
	emit_condition(&w, a->root);
	return end(&w, EXPR_KIND_CONDITION);
}

/* --- projections and updates -------------------------------------------------------------------------------------- */

/* The trie of list[from..to), sorted paths that agree on their first depth steps. */
static void emit_trie(struct writer *w, const uint16_t *list, size_t from, size_t to, size_t depth)
{
	const struct expr_ast *a = w->a;
	size_t n = 0, next;

	if (from == to || a->nodes[list[from]].steps == depth) {
		buf_varint(&w->code, 0);
		return;
	}
	for (size_t pass = 0; pass < 2; pass++) {
		if (pass == 1)
			buf_varint(&w->code, n);
		for (size_t i = from; i < to; i = next) {
			const struct expr_step *s = &a->steps[a->nodes[list[i]].step + depth];

			for (next = i + 1; next < to; next++)
				if (expr_paths_step_cmp(s, &a->steps[a->nodes[list[next]].step + depth]) != 0)
					break;
			n++;
			if (pass == 0)
				continue;
			step(w, s);
			emit_trie(w, list, i, next, depth + 1);
		}
	}
}

static void whole_trie(struct writer *w)
{
	uint16_t *list = expr_paths_sorted(w->a);

	emit_trie(w, list, 0, w->a->actions_n, 0);
	free(list);
}

const char *expr_code_projection(const struct expr_ast *a, struct expr_subst *s, struct buf *out)
{
	struct writer w;

	begin(&w, a, s, out);
	whole_trie(&w);
	return end(&w, EXPR_KIND_PROJECTION);
}

/* The recursion is at most EXPR_DEPTH_MAX deep. */
static void emit_sum(struct writer *w, uint16_t node)
{
	const struct expr_node *n = &w->a->nodes[node];

	switch (n->kind) {
	case EXPR_N_VALUE:
		buf_u8(&w->code, EXPR_C_VALUE);
		emit_value(w, n);
		return;
	case EXPR_N_PATH:
		buf_u8(&w->code, EXPR_C_PATH);
		emit_path(w, n);
		return;
	case EXPR_N_ARITH:
		buf_u8(&w->code, n->op == EXPR_T_PLUS ? EXPR_C_PLUS : EXPR_C_MINUS);
		break;
	default:
		buf_u8(&w->code, bytes_is(n->text, "list_append") ? EXPR_C_APPEND : EXPR_C_IF_NOT_EXISTS);
		if (bytes_is(n->text, "list_append"))
			break;
		emit_path(w, &w->a->nodes[n->first]);
		emit_sum(w, n->last);
		return;
	}
	emit_sum(w, n->first);
	emit_sum(w, n->last);
}

const char *expr_code_update(const struct expr_ast *a, struct expr_subst *s, struct buf *out)
{
	struct writer w;

	begin(&w, a, s, out);
	buf_u16(&w.code, 0);
	buf_varint(&w.code, a->actions_n);
	for (size_t i = 0; i < a->actions_n; i++) {
		const struct expr_action *action = &a->actions[i];

		buf_u8(&w.code, action->kind);
		emit_path(&w, &a->nodes[action->path]);
		if (action->kind == EXPR_A_SET)
			emit_sum(&w, action->value);
		else if (action->kind != EXPR_A_REMOVE)
			emit_value(&w, &a->nodes[action->value]);
	}
	store_u16(w.code.p, (uint16_t)(w.code.n - 2));
	whole_trie(&w);
	return end(&w, EXPR_KIND_UPDATE);
}
