#include "mapping/filter.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "item/num.h"
#include "json/json_member.h"

enum kind {
	/* of any value, also a missing one */
	OBJECT, /* all children match */
	OR,     /* a child matches */
	MEMBER, /* the child matches the member called `text` */
	LEAF,   /* the test of a child holds */
	/* tests */
	ABSENT,
	EXISTS,
	NONE_OF,
	ALL_OF,
	LITERAL, /* true, false or null */
	NUMBER,
	STRING,
	PREFIX,
	SUFFIX,
};

enum order { BELOW = 1, EQUAL = 2, ABOVE = 4 };

struct filter_node {
	enum kind kind;
	struct filter_node *child, *next;
	struct bytes text; /* owned */
	bool ignore_case;
	enum json_token literal;
	struct num number;
	unsigned orders; /* in which a value may stand to the number */
};

static struct filter_node *add_child(struct filter_node *parent, enum kind kind)
{
	struct filter_node *x = mem_new(sizeof *x);

	x->kind = kind;
	x->next = parent->child;
	parent->child = x;
	return x;
}

static void free_nodes(struct filter_node *x)
{
	for (struct filter_node *next; x != NULL; x = next) {
		next = x->next;
		free_nodes(x->child);
		free((void *)x->text.p);
		free(x);
	}
}

/* --- reading a pattern.  Each function consumes one value, and returns NULL or what is wrong with it. */

static const char *read_bound(struct json_read *r, struct filter_node *parent, unsigned orders)
{
	struct filter_node *x = add_child(parent, NUMBER);

	x->orders = orders;
	return r->token == JSON_NUMBER && num_parse(&x->number, r->str) == NUM_OK
	               ? NULL
	               : "expected a number that DynamoDB can store";
}

static const char *read_string(struct json_read *r, struct filter_node *parent, enum kind kind, bool ignore_case)
{
	struct filter_node *x = add_child(parent, kind);

	if (r->token != JSON_STRING)
		return "expected a string";
	x->text = bytes_copy(r->str);
	x->ignore_case = ignore_case;
	return NULL;
}

static const char *read_value(struct json_read *r, struct filter_node *parent)
{
	if (r->token == JSON_STRING)
		return read_string(r, parent, STRING, false);
	if (r->token == JSON_NUMBER)
		return read_bound(r, parent, EQUAL);
	if (r->token != JSON_TRUE && r->token != JSON_FALSE && r->token != JSON_NULL)
		return "expected a string, a number, true, false or null";
	add_child(parent, LITERAL)->literal = r->token;
	return NULL;
}

static const char *read_numeric(struct json_read *r, struct filter_node *all)
{
	static const char *const signs[] = {
		[BELOW] = "<", [EQUAL] = "=", [BELOW | EQUAL] = "<=", [ABOVE] = ">", [ABOVE | EQUAL] = ">=",
	};
	static const char form[] = "numeric takes comparisons, as in [\">\", 0, \"<=\", 5]";
	const char *why = r->token == JSON_ARRAY ? NULL : form;

	while (why == NULL && json_read_next(r) == JSON_STRING) {
		unsigned orders = ARRAY_LEN(signs) - 1;

		while (orders > 0 && (signs[orders] == NULL || !bytes_is(r->str, signs[orders])))
			orders--;
		json_read_next(r);
		why = orders > 0 ? read_bound(r, all, orders) : form;
	}
	return why == NULL && (r->token != JSON_ARRAY_END || all->child == NULL) ? form : why;
}

static const char *read_operator(struct json_read *r, struct filter_node *parent);

static const char *read_anything_but(struct json_read *r, struct filter_node *none)
{
	const char *why = NULL;

	if (r->token == JSON_OBJECT)
		return read_operator(r, none);
	if (r->token != JSON_ARRAY)
		return read_value(r, none);
	while (why == NULL && json_read_next(r) != JSON_ARRAY_END)
		why = read_value(r, none);
	return why == NULL && none->child == NULL ? "the list is empty" : why;
}

/* Within anything-but there may be a list of texts. */
static const char *read_texts(struct json_read *r, struct filter_node *parent, enum kind kind, bool ignore_case)
{
	const char *why = NULL;

	if (r->token != JSON_ARRAY || parent->kind != NONE_OF)
		return read_string(r, parent, kind, ignore_case);
	while (why == NULL && json_read_next(r) != JSON_ARRAY_END)
		why = read_string(r, parent, kind, ignore_case);
	return why == NULL && parent->child == NULL ? "the list is empty" : why;
}

static const char *read_affix(struct json_read *r, struct filter_node *parent, enum kind kind)
{
	static const char form[] = "prefix and suffix take a string, or {\"equals-ignore-case\": STRING}";
	const char *why;

	if (r->token != JSON_OBJECT)
		return read_texts(r, parent, kind, false);
	if (json_read_next(r) != JSON_KEY || !bytes_is(r->str, "equals-ignore-case"))
		return form;
	json_read_next(r);
	why = read_string(r, parent, kind, true);
	return why == NULL && json_read_next(r) != JSON_OBJECT_END ? form : why;
}

static const char *read_operand(struct json_read *r, struct filter_node *parent, struct bytes name)
{
	if (bytes_is(name, "prefix"))
		return read_affix(r, parent, PREFIX);
	if (bytes_is(name, "suffix"))
		return read_affix(r, parent, SUFFIX);
	if (bytes_is(name, "equals-ignore-case"))
		return read_texts(r, parent, STRING, true);
	if (parent->kind == NONE_OF)
		return "the operators within anything-but are prefix, suffix and equals-ignore-case";
	if (bytes_is(name, "anything-but"))
		return read_anything_but(r, add_child(parent, NONE_OF));
	if (bytes_is(name, "numeric"))
		return read_numeric(r, add_child(parent, ALL_OF));
	if (!bytes_is(name, "exists"))
		return "the operators are prefix, suffix, equals-ignore-case, anything-but, numeric and exists";
	add_child(parent, r->token == JSON_TRUE ? EXISTS : ABSENT);
	return r->token == JSON_TRUE || r->token == JSON_FALSE ? NULL : "exists takes true or false";
}

static const char *read_operator(struct json_read *r, struct filter_node *parent)
{
	struct bytes name;
	const char *why;

	if (json_read_next(r) != JSON_KEY)
		return "expected an operator, such as prefix";
	name = r->str;
	json_read_next(r);
	why = read_operand(r, parent, name);
	return why == NULL && json_read_next(r) != JSON_OBJECT_END ? "each operator needs an object of its own" : why;
}

static const char *read_leaf(struct json_read *r, struct filter_node *leaf)
{
	const char *why = NULL;

	while (why == NULL && json_read_next(r) != JSON_ARRAY_END)
		why = r->token == JSON_OBJECT ? read_operator(r, leaf) : read_value(r, leaf);
	return why == NULL && leaf->child == NULL ? "the list is empty" : why;
}

static const char *read_object(struct json_read *r, struct filter_node *object);

static const char *read_or(struct json_read *r, struct filter_node *any)
{
	static const char form[] = "$or takes a list of patterns";
	const char *why = r->token == JSON_ARRAY ? NULL : form;

	while (why == NULL && json_read_next(r) != JSON_ARRAY_END)
		why = read_object(r, add_child(any, OBJECT));
	return why == NULL && any->child == NULL ? form : why;
}

static const char *read_member(struct json_read *r, struct filter_node *object, struct bytes name)
{
	struct filter_node *member;

	if (bytes_is(name, "$or"))
		return read_or(r, add_child(object, OR));
	member = add_child(object, MEMBER);
	member->text = bytes_copy(name);
	if (r->token == JSON_ARRAY)
		return read_leaf(r, add_child(member, LEAF));
	if (r->token == JSON_OBJECT)
		return read_object(r, add_child(member, OBJECT));
	return "a value must be in a list, as in {\"eventName\": [\"INSERT\"]}";
}

static const char *read_object(struct json_read *r, struct filter_node *object)
{
	const char *why = r->token == JSON_OBJECT ? NULL : "expected an object";

	while (why == NULL && json_read_next(r) == JSON_KEY) {
		struct bytes name = r->str;

		json_read_next(r);
		why = read_member(r, object, name);
	}
	return why == NULL && object->child == NULL ? "the object is empty" : why;
}

bool filter_add(struct filter *f, struct bytes pattern, struct buf *why)
{
	struct filter_node top = { .child = NULL };
	struct json_read r;
	const char *wrong;

	if (f->n == FILTER_PATTERNS_MAX || pattern.n > FILTER_BYTES_MAX) {
		buf_fmt(why, "the limit is %d patterns, of %d bytes each", FILTER_PATTERNS_MAX, FILTER_BYTES_MAX);
		return false;
	}
	json_read_init(&r, pattern, JSON_DEPTH_MAX);
	json_read_next(&r);
	wrong = read_object(&r, add_child(&top, OBJECT));
	if (r.token == JSON_ERROR || (wrong == NULL && !json_read_finish(&r)))
		wrong = r.error;
	if (wrong == NULL) {
		f->pattern[f->n++] = top.child;
	} else {
		buf_fmt(why, "byte %zu: %s", json_read_where(&r), wrong);
		free_nodes(top.child);
	}
	json_read_fini(&r);
	return wrong == NULL;
}

void filter_fini(struct filter *f)
{
	while (f->n > 0)
		free_nodes(f->pattern[--f->n]);
}

/* --- patterns that can match no record */

/* clang-format off */
enum shape {
	RECORD, CHANGE, ITEM, KEYS, ATTRIBUTE, KEY, IDENTITY, /* objects */
	TEXT, DIGITS, AMOUNT, /* any string, a number in a string, a number */
	EVENT, SOURCE, VIEW, BOOLEAN, NIL, SERVICE, PRINCIPAL, /* those that have few values */
	ANYTHING, /* it is not checked */
	NOTHING, NO_IMAGE, NO_KEY, NO_TYPE, /* a member that is missing */
	SHAPES,
};

static const struct { enum shape of; const char *name; enum shape is; } members[] = {
	{ RECORD, "eventID", TEXT },          { RECORD, "eventName", EVENT },
	{ RECORD, "eventVersion", TEXT },     { RECORD, "eventSource", SOURCE },
	{ RECORD, "eventSourceARN", TEXT },   { RECORD, "awsRegion", TEXT },
	{ RECORD, "userIdentity", IDENTITY }, { RECORD, "dynamodb", CHANGE },
	{ IDENTITY, "type", SERVICE },        { IDENTITY, "principalId", PRINCIPAL },
	{ CHANGE, "Keys", KEYS },             { CHANGE, "NewImage", ITEM },
	{ CHANGE, "OldImage", ITEM },         { CHANGE, "SequenceNumber", TEXT },
	{ CHANGE, "SizeBytes", AMOUNT },      { CHANGE, "StreamViewType", VIEW },
	{ CHANGE, "ApproximateCreationDateTime", AMOUNT },
	{ KEY, "S", TEXT },                   { KEY, "N", DIGITS },
	{ KEY, "B", TEXT },
	{ ATTRIBUTE, "S", TEXT },             { ATTRIBUTE, "SS", TEXT },
	{ ATTRIBUTE, "N", DIGITS },           { ATTRIBUTE, "NS", DIGITS },
	{ ATTRIBUTE, "B", TEXT },             { ATTRIBUTE, "BS", TEXT },
	{ ATTRIBUTE, "BOOL", BOOLEAN },       { ATTRIBUTE, "NULL", NIL },
	{ ATTRIBUTE, "M", ITEM },             { ATTRIBUTE, "L", ATTRIBUTE },
};

static const char *const values[SHAPES] = {
	[SOURCE] = "\"aws:dynamodb\"",
	[VIEW] = "[\"KEYS_ONLY\",\"NEW_IMAGE\",\"OLD_IMAGE\",\"NEW_AND_OLD_IMAGES\"]",
	[BOOLEAN] = "[true,false]",
	[NIL] = "true",
	[SERVICE] = "\"Service\"",
	[PRINCIPAL] = "\"dynamodb.amazonaws.com\"",
};

static const char *const advice[SHAPES] = {
	[RECORD] = "a pattern begins as {\"eventName\": or {\"dynamodb\":{\"NewImage\":",
	[CHANGE] = "the attributes are in Keys, NewImage and OldImage",
	[ITEM] = "name an attribute and its type, as in {\"state\":{\"S\":[\"paid\"]}}",
	[KEYS] = "name an attribute of the key and its type, as in {\"id\":{\"S\":[\"1\"]}}",
	[ATTRIBUTE] = "an attribute needs its type, and only one, as in {\"state\":{\"S\":[\"paid\"]}}",
	[KEY] = "an attribute needs its type, which in a key is one of S, N and B",
	[IDENTITY] = "userIdentity has the fields type and principalId",
	[TEXT] = "the record has a string there",
	[DIGITS] = "the record has a string with a number there, as in {\"N\":[\"5\"]}",
	[AMOUNT] = "the record has a number there, and a range must not be empty",
	[EVENT] = "eventName is INSERT, MODIFY or REMOVE",
	[SOURCE] = "eventSource is aws:dynamodb",
	[VIEW] = "StreamViewType is KEYS_ONLY, NEW_IMAGE, OLD_IMAGE or NEW_AND_OLD_IMAGES",
	[BOOLEAN] = "BOOL is true or false, without quotes",
	[NIL] = "NULL is true, without quotes",
	[SERVICE] = "the type is Service",
	[PRINCIPAL] = "the principalId is dynamodb.amazonaws.com",
	[NO_IMAGE] = "INSERT has no OldImage, REMOVE has no NewImage, "
	             "and a stream has only the images of its StreamViewType",
	[NO_KEY] = "the table's key has no such attribute",
	[NO_TYPE] = "that attribute of the table's key has another type",
};
/* clang-format on */

enum check {
	CHECK_FORM,        /* names and types only, as coarse() has them */
	CHECK_PATTERN,     /* can it match? */
	CHECK_ALTERNATIVES /* can each element of its lists match? */
};

struct miss {
	struct bytes name; /* of the member that is at fault */
	enum shape shape;  /* what the pattern has misread */
};

/* A pattern is tried on each kind of record that the stream can have. */
struct trial {
	const char *events; /* the values of eventName, as JSON */
	bool has_new, has_old;
	const struct filter_stream *stream;
	const char *type; /* of the key's attribute that is being tried, or NULL */
	enum check check;
	struct miss miss;
};

/* A pattern of the wrong form stops the trigger.  So this may not get finer: triggers that run would stop. */
static enum shape coarse(enum shape shape)
{
	if (shape == IDENTITY || shape == AMOUNT || shape == BOOLEAN || shape == NIL)
		return ANYTHING;
	if (shape == DIGITS || shape == EVENT || shape == SOURCE || shape == VIEW)
		return TEXT;
	return shape == KEYS ? ITEM : shape;
}

static enum shape key_shape(struct trial *t, struct bytes name)
{
	const struct filter_stream *s = t->stream;

	for (size_t i = 0; i < ARRAY_LEN(s->key); i++)
		if (s->key[i] != NULL && bytes_is(name, s->key[i])) {
			t->type = s->type[i];
			return KEY;
		}
	return s->key[0] == NULL ? KEY : NO_KEY;
}

static enum shape shape_of(struct trial *t, enum shape parent, struct bytes name)
{
	if (parent == CHANGE && (bytes_is(name, "NewImage") ? !t->has_new : bytes_is(name, "OldImage") && !t->has_old))
		return NO_IMAGE;
	if (parent == KEY && t->type != NULL && !bytes_is(name, t->type))
		return NO_TYPE;
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (members[i].of == parent && bytes_is(name, members[i].name))
			return t->check == CHECK_FORM ? coarse(members[i].is) : members[i].is;
	if (parent == KEYS)
		return key_shape(t, name);
	return parent == ITEM ? ATTRIBUTE : NOTHING;
}

static bool is_empty_range(const struct filter_node *all)
{
	for (const struct filter_node *a = all->child; a != NULL; a = a->next)
		for (const struct filter_node *b = all->child; b != NULL; b = b->next) {
			int c = num_cmp(&a->number, &b->number);

			if (c == 0 ? (a->orders & b->orders) == 0
			           : c < 0 && !(a->orders & ABOVE) && !(b->orders & BELOW))
				return true;
		}
	return false;
}

static bool can_hold(const struct filter_node *x, enum shape shape)
{
	struct num n;

	if (x->kind == ABSENT)
		return true;
	if (shape != TEXT && shape != DIGITS && shape != AMOUNT)
		return false;
	if (x->kind == NUMBER || x->kind == ALL_OF)
		return shape == AMOUNT && !is_empty_range(x);
	if (x->kind == STRING && shape == DIGITS)
		return num_parse(&n, x->text) == NUM_OK;
	return x->kind == EXISTS || x->kind == NONE_OF || (x->kind != LITERAL && shape != AMOUNT);
}

static bool matches(const struct filter_node *x, struct bytes value);

static bool can_leaf_match(const struct trial *t, const struct filter_node *leaf, enum shape shape)
{
	const char *few = shape == EVENT ? t->events : values[shape];
	bool all = t->check == CHECK_ALTERNATIVES;

	for (const struct filter_node *c = leaf->child; c != NULL; c = c->next) {
		struct filter_node test = *c, alone = { .kind = LEAF, .child = &test };

		test.next = NULL;
		if ((can_hold(c, shape) || (few != NULL && matches(&alone, bytes_str(few)))) != all)
			return !all;
	}
	return all;
}

static bool needs_two_members(const struct filter_node *object)
{
	unsigned n = 0;

	for (const struct filter_node *c = object->child; c != NULL; c = c->next)
		n += c->kind == MEMBER && !matches(c->child, BYTES_NONE);
	return n > 1;
}

/* Can x match a value of this shape?  If not, t->miss says why.  at: what to say if x itself is at fault. */
static bool can_match(struct trial *t, const struct filter_node *x, enum shape shape, struct miss at)
{
	bool all = x->kind == OBJECT || t->check == CHECK_ALTERNATIVES;

	if (shape == ANYTHING)
		return true;
	if (x->kind == MEMBER) {
		enum shape inner = shape_of(t, shape, x->text);

		if (shape < NOTHING)
			at = (struct miss){ x->text, inner != NOTHING ? inner : shape };
		return can_match(t, x->child, inner, at);
	}
	t->miss = at;
	if (x->kind == LEAF)
		return can_leaf_match(t, x, shape);
	for (const struct filter_node *c = x->child; c != NULL; c = c->next)
		if (can_match(t, c, shape, at) != all)
			return !all;
	if (x->kind == OR)
		return all;
	t->miss = at;
	return (shape != ATTRIBUTE && shape != KEY) || t->check == CHECK_FORM || !needs_two_members(x);
}

static struct trial trial_of(const struct filter_stream *s, enum check check)
{
	return (struct trial){ .events = "[\"INSERT\",\"MODIFY\",\"REMOVE\"]",
		               .has_new = s->view == NULL || strstr(s->view, "NEW") != NULL,
		               .has_old = s->view == NULL || strstr(s->view, "OLD") != NULL,
		               .stream = s,
		               .check = check };
}

static bool passes(struct trial *t, const struct filter_node *pattern)
{
	return can_match(t, pattern, RECORD, (struct miss){ .shape = RECORD });
}

/* False: no record can match it, and *miss says why. */
static bool fits(const struct filter_node *pattern, const struct filter_stream *s, struct miss *miss)
{
	struct trial any = trial_of(s, CHECK_PATTERN), insert = any, modify = any, remove = any;

	insert.events = "\"INSERT\"";
	modify.events = "\"MODIFY\"";
	remove.events = "\"REMOVE\"";
	insert.has_old = remove.has_new = false;
	if (passes(&insert, pattern) || passes(&modify, pattern) || passes(&remove, pattern))
		return true;
	*miss = passes(&any, pattern) ? (struct miss){ BYTES_LIT("eventName"), NO_IMAGE } : any.miss;
	return false;
}

static void explain(struct buf *why, const char *what, struct miss miss)
{
	buf_fmt(why, "no record can match %s at \"%.*s\": %s", what, BYTES_ARG(miss.name), advice[miss.shape]);
}

bool filter_fits(const struct filter *f, const struct filter_stream *s, struct buf *why)
{
	bool some = f->n == 0;

	for (size_t i = 0; i < f->n; i++) {
		struct trial t = trial_of(s, CHECK_ALTERNATIVES);
		bool fit = fits(f->pattern[i], s, &t.miss);

		some |= fit;
		if (fit && passes(&t, f->pattern[i]))
			continue;
		buf_fmt(why, "%spattern number %zu: ", why->n > 0 ? "; " : "", i + 1);
		explain(why, fit ? "one of its alternatives" : "it", t.miss);
	}
	return some;
}

static bool add_useful(struct filter *f, struct bytes pattern, struct buf *why)
{
	const struct filter_stream unknown = { .view = NULL };
	struct trial t = trial_of(&unknown, CHECK_FORM);

	if (!filter_add(f, pattern, why))
		return false;
	if (passes(&t, f->pattern[f->n - 1]))
		return true;
	fits(f->pattern[f->n - 1], &unknown, &t.miss); /* its advice is more exact */
	explain(why, "it", t.miss);
	free_nodes(f->pattern[--f->n]);
	return false;
}

bool filter_add_criteria(struct filter *f, struct bytes text, struct buf *why)
{
	struct bytes list, element;
	struct json_read r;
	bool ok;

	if (!json_member(text, "Filters", &list))
		return add_useful(f, text, why);
	json_read_init(&r, list, JSON_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_ARRAY;
	while (ok && json_read_next(&r) != JSON_ARRAY_END) {
		char *pattern = json_read_raw(&r, &element) ? json_member_text(element, "Pattern") : NULL;

		ok = pattern != NULL && add_useful(f, bytes_str(pattern), why);
		free(pattern);
	}
	json_read_fini(&r);
	if (!ok && why->n == 0)
		buf_str(why, "Filters takes a list of {\"Pattern\": STRING}");
	return ok;
}

/* --- matching */

static bool has_text_at(const struct filter_node *x, struct bytes s, size_t at)
{
	for (size_t i = 0; i < x->text.n; i++)
		if (x->ignore_case ? tolower(s.p[at + i]) != tolower(x->text.p[i]) : s.p[at + i] != x->text.p[i])
			return false;
	return true;
}

static bool is_in_order(const struct filter_node *x, struct bytes digits)
{
	struct num n;
	int c;

	if (num_parse(&n, digits) != NUM_OK)
		return false;
	c = num_cmp(&n, &x->number);
	return (x->orders & (c < 0 ? BELOW : c > 0 ? ABOVE : EQUAL)) != 0;
}

/* Does the test hold for the value whose first token r has read?  As a leaf, an object counts as missing. */
static bool holds(const struct filter_node *x, const struct json_read *r)
{
	if (r->token == JSON_ERROR || r->token == JSON_OBJECT || r->token == JSON_ARRAY_END)
		return x->kind == ABSENT;
	switch (x->kind) {
	case NONE_OF:
	case ALL_OF:
		for (const struct filter_node *c = x->child; c != NULL; c = c->next)
			if (holds(c, r) != (x->kind == ALL_OF))
				return false;
		return true;
	case LITERAL:
		return r->token == x->literal;
	case NUMBER:
		return r->token == JSON_NUMBER && is_in_order(x, r->str);
	case STRING:
		return r->token == JSON_STRING && r->str.n == x->text.n && has_text_at(x, r->str, 0);
	case PREFIX:
	case SUFFIX:
		return r->token == JSON_STRING && r->str.n >= x->text.n &&
		       has_text_at(x, r->str, x->kind == PREFIX ? 0 : r->str.n - x->text.n);
	default:
		return x->kind == EXISTS;
	}
}

/* r has read the first token of the value, which is not a list with elements. */
static bool matches_one(const struct filter_node *x, struct bytes value, const struct json_read *r)
{
	if (x->kind == MEMBER)
		return matches(x->child, json_member_find(value, x->text));
	for (const struct filter_node *c = x->child; c != NULL; c = c->next) {
		bool yes = x->kind == LEAF ? holds(c, r) : matches_one(c, value, r);

		if (yes != (x->kind == OBJECT))
			return yes;
	}
	return x->kind == OBJECT;
}

/* value: JSON, or empty if it is missing.  A list matches if one of its elements does. */
static bool matches(const struct filter_node *x, struct bytes value)
{
	struct bytes element;
	struct json_read r;
	bool yes = false;

	json_read_init(&r, value, JSON_DEPTH_MAX);
	if (json_read_next(&r) != JSON_ARRAY || json_read_next(&r) == JSON_ARRAY_END)
		yes = matches_one(x, value, &r);
	else
		for (; !yes && r.token != JSON_ARRAY_END && json_read_raw(&r, &element); json_read_next(&r))
			yes = matches(x, element);
	json_read_fini(&r);
	return yes;
}

bool filter_passes(const struct filter *f, struct bytes record)
{
	for (size_t i = 0; i < f->n; i++)
		if (matches(f->pattern[i], record))
			return true;
	return f->n == 0;
}
