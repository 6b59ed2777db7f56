#include "input/input_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "input/input_dialect.h"
#include "json/djson.h"
#include "json/pjson.h"

void input_json_init(struct input_json *j, struct input_window *w)
{
	*j = (struct input_json){ .window = w };
	json_read_init(&j->read, BYTES_LIT(""), INPUT_JSON_DEPTH_MAX);
}

static void leave(struct input_json *j)
{
	free(j->frames[--j->depth].member);
}

void input_json_fini(struct input_json *j)
{
	while (j->depth > 0)
		leave(j);
	json_read_fini(&j->read);
	buf_fini(&j->rewritten);
}

static struct bytes trim(struct bytes text)
{
	while (text.n > 0 && text_is_json_space(text.p[text.n - 1]))
		text.n--;
	return text;
}

/* Skip blanks and commas, and peek at the next byte; false at the end. */
static bool find_next(struct input_json *j, uint8_t *c)
{
	do {
		struct bytes rest = input_window_rest(j->window);
		size_t n = 0;

		while (n < rest.n && (text_is_json_space(rest.p[n]) || rest.p[n] == ','))
			n++;
		if (n > 0)
			input_window_skip(j->window, n);
		if (n < rest.n) {
			*c = rest.p[n];
			return true;
		}
	} while (input_window_more(j->window));
	return false;
}

/* --- results ------------------------------------------------------------------------------------------------------ */

static void consume(struct input_json *j, size_t n)
{
	j->text = trim((struct bytes){ input_window_rest(j->window).p, n });
	j->line = j->window->line;
	input_window_skip(j->window, n);
}

/* Return the next n bytes as refused.  The error is at byte `at` of them. */
static enum input_json_result refuse(struct input_json *j, size_t n, size_t at, const char *why)
{
	struct bytes text = trim((struct bytes){ input_window_rest(j->window).p, n });
	char blame[INPUT_DECODE_MESSAGE_MAX];
	size_t column;

	if (input_decode_blame(text, &at, blame))
		why = blame;
	input_window_locate(j->window, text, at < text.n ? at : text.n, &j->where, &column);
	snprintf(j->message, sizeof j->message, PJSON_WHERE "%zu: %s", column, why);
	consume(j, n);
	return INPUT_JSON_REFUSED;
}

/* The same, of an object that input_json_item has refused. */
static enum input_json_result refuse_item(struct input_json *j, size_t n, bool located)
{
	char why[INPUT_JSON_MESSAGE_MAX];

	memcpy(why, j->message, sizeof why);
	if (located)
		return refuse(j, n, json_read_where(&j->read), why);
	j->where = j->window->line;
	consume(j, n);
	return INPUT_JSON_REFUSED;
}

bool input_json_item(struct json_read *r, bool typed, struct item_build *b, char message[INPUT_JSON_MESSAGE_MAX],
                     bool *located)
{
	char why[PJSON_MESSAGE_MAX];
	struct djson_error e;
	const char *refusal;
	size_t size;

	message[0] = '\0';
	*located = false;
	if (!typed && !pjson_item(r, b, why)) {
		*located = true;
		snprintf(message, INPUT_JSON_MESSAGE_MAX, "%s", strstr(why, ": ") + 2);
		return false;
	}
	if (typed && djson_item(r, b, &e) != DJSON_OK) {
		*located = e.result == DJSON_SYNTAX;
		snprintf(message, INPUT_JSON_MESSAGE_MAX, "%s", *located ? r->error : e.message);
		size = strlen(message);
		if (e.result == DJSON_SERIALIZATION)
			snprintf(message + size, INPUT_JSON_MESSAGE_MAX - size,
			         "; typed values are written as {\"N\":\"1\"}, {\"B\":\"AQ==\"} or {\"SS\":[\"a\"]}");
		return false;
	}
	refusal = item_refusal(item_build_view(b)); /* json_read has checked the UTF-8 */
	if (refusal == NULL)
		return true;
	size = item_size(item_build_view(b));
	if (size > ITEM_BYTES_MAX)
		snprintf(message, INPUT_JSON_MESSAGE_MAX, "an item of %zu bytes; at most 400 KB are allowed", size);
	else
		snprintf(message, INPUT_JSON_MESSAGE_MAX, "%s", refusal);
	return false;
}

/* --- finding the end of a value ----------------------------------------------------------------------------------- */

enum end {
	END_WHOLE,   /* its brackets are closed */
	END_MISSING, /* its brackets cannot be closed, or the input ends */
	END_DEEP,    /* either, and it has more than INPUT_JSON_DEPTH_MAX levels */
	END_FAR,     /* not within INPUT_WINDOW_BYTES_MAX */
};

/* The scan of a bracketed value that begins at the window's position. */
struct reach {
	size_t n;    /* bytes scanned */
	size_t next; /* where the first line begins with an object, if there is one */
	unsigned depth;
	bool quoted, escaped, deep, whole, broken;
	uint8_t last, before; /* the last character; the last one that is not blank */
};

/* An object begins a line inside the value.  Is that correct JSON so far, or is the value's end missing? */
static bool may_begin(const struct reach *r)
{
	return r->before == ':' || r->before == '[' || (r->before == ',' && r->depth > 1);
}

/* Scan a byte inside a string.  No JSON string spans lines. */
static void follow_string(struct reach *r, uint8_t c)
{
	r->broken = c == '\n' || c == '\r';
	r->quoted = r->escaped || c != '"';
	r->escaped = !r->escaped && c == '\\';
}

/* Look at more of text, until the value's brackets are closed, or cannot be any more. */
static void follow(struct reach *r, struct bytes text)
{
	for (; r->n < text.n && !r->whole && !r->broken; r->n++) {
		uint8_t c = text.p[r->n];
		bool begins_line = r->last == '\n' || r->last == '\r';

		r->last = c;
		if (r->quoted) {
			follow_string(r, c);
			r->before = c;
			continue;
		}
		if (text_is_json_space(c))
			continue;
		if (c == '{' && begins_line) {
			r->next = r->next == 0 ? r->n : r->next;
			r->broken = !may_begin(r);
			if (r->broken)
				return;
		}
		r->quoted = c == '"';
		r->depth += c == '{' || c == '[';
		r->depth -= c == '}' || c == ']';
		r->deep |= r->depth > INPUT_JSON_DEPTH_MAX;
		r->whole = r->depth == 0;
		r->before = c;
	}
}

/* *seen: all that was looked at.  *n: the value's length; if its end is missing, how many bytes to refuse. */
static enum end find_end(struct input_json *j, struct bytes *seen, size_t *n)
{
	struct reach r = { 0 };

	do {
		*seen = input_window_rest(j->window);
		follow(&r, *seen);
	} while (!r.whole && !r.broken && input_window_more(j->window));
	*seen = (struct bytes){ input_window_rest(j->window).p, r.n };
	/*
	 * A deep value is not cut at its next line, because each of its lines would then be scanned to the end again.
	 */
	*n = r.whole || r.deep || r.next == 0 ? r.n : r.next;
	if (!r.whole && !r.broken && !input_window_has_room(j->window))
		return END_FAR;
	return r.deep ? END_DEEP : r.whole ? END_WHOLE : END_MISSING;
}

/* Read enough for a line, or for any name or scalar of a wrapper. */
static struct bytes want_some(struct input_json *j)
{
	return input_window_want_line(j->window, INPUT_DECODE_BLOCK);
}

/*
 * Skip what is too long for the window: a whole bracketed value, so that no object inside it becomes an item, or else a
 * line.
 */
static enum input_json_result refuse_long(struct input_json *j)
{
	struct input_window *w = j->window;
	struct bytes part = input_window_rest(w);
	bool brackets = part.p[0] == '{' || part.p[0] == '[', over;
	struct reach r = { 0 };
	size_t passed = 0;

	j->where = j->line = w->line;
	do {
		over = input_window_line(w, &part);
		if (brackets) {
			r.n = 0;
			follow(&r, input_window_rest(w));
			part.n = r.n;
			over = r.whole || r.broken;
		}
		input_window_skip(w, part.n);
		passed += part.n;
	} while (!over && passed <= INPUT_JSON_PASS_BYTES_MAX && input_window_more(w));
	if (!over && w->state == INPUT_DECODE_MORE)
		input_window_give_up(w, "the value that begins in line %" PRIu64 " has no end within %zu MB", j->line,
		                     INPUT_JSON_PASS_BYTES_MAX >> 20);
	snprintf(j->message, sizeof j->message, "more than %zu MB", w->max >> 20);
	j->text = BYTES_LIT("(a line of more than 16 MB)");
	return INPUT_JSON_REFUSED;
}

/* --- wrappers: lists and objects that contain items --------------------------------------------------------------- */

static enum input_json_result enter(struct input_json *j, bool list, struct bytes member)
{
	if (j->depth == INPUT_JSON_FRAMES_MAX) {
		input_window_give_up(j->window, "more than %d lists and objects around items", INPUT_JSON_FRAMES_MAX);
		return INPUT_JSON_END;
	}
	j->frames[j->depth++] = (struct input_json_frame){ list, member.n > 0 ? mem_copy(member.p, member.n) : NULL,
		                                           j->window->line };
	input_window_skip(j->window, 1);
	return INPUT_JSON_ITEM;
}

/* The innermost wrapper has no end. */
static enum input_json_result refuse_open(struct input_json *j)
{
	j->where = j->line = j->frames[j->depth - 1].line;
	j->text = BYTES_NONE;
	snprintf(j->message, sizeof j->message, "the value that begins here has no end; the input may be cut off");
	leave(j);
	return INPUT_JSON_REFUSED;
}

/* Refuse something other than an object where an item should be, up to the end of the line or of the list's element. */
static enum input_json_result refuse_other(struct input_json *j, struct item_build *b)
{
	bool quoted = false, located, ended = false;
	struct bytes rest;
	size_t n = 0;

	do {
		rest = input_window_rest(j->window);
		for (; n < rest.n && !ended; n += !ended) {
			uint8_t c = rest.p[n];

			quoted ^= c == '"';
			ended = c == j->window->newline ||
			        (j->depth > 0 && !quoted && n > 0 && (c == ',' || c == ']' || c == '}'));
		}
	} while (!ended && input_window_more(j->window));
	if (!ended && !input_window_has_room(j->window))
		return refuse_long(j);
	json_read_reset(&j->read, trim((struct bytes){ input_window_rest(j->window).p, n }));
	json_read_next(&j->read);
	input_json_item(&j->read, false, b, j->message, &located);
	return refuse_item(j, n, located);
}

/* Skip the value of a member that contains no items. */
static enum input_json_result skip_value(struct input_json *j, struct item_build *b, bool more)
{
	struct bytes rest = input_window_rest(j->window);
	enum end end;
	size_t n;

	if (rest.p[0] == '{' || rest.p[0] == '[') {
		j->partial |= more;
		end = find_end(j, &rest, &n);
		if (end == END_FAR)
			return refuse_long(j);
		if (end != END_WHOLE)
			return refuse(j, n, n, end == END_DEEP ? "nested too deeply" : "unexpected end");
		if (rest.p[0] == '[')
			return refuse(j, n, 0, "a list that is not for this table");
	} else {
		json_read_reset(&j->read, want_some(j));
		if (json_read_next(&j->read) == JSON_ERROR)
			return refuse_other(j, b);
		j->partial |= more && j->read.token != JSON_NULL;
		n = json_read_done(&j->read);
	}
	input_window_skip(j->window, n);
	return INPUT_JSON_ITEM;
}

/* Read a member of a wrapper. */
static enum input_json_result read_member(struct input_json *j, struct item_build *b)
{
	const char *wanted = j->frames[j->depth - 1].member;
	struct json_read *r = &j->read;
	bool more, found;
	uint8_t c;

	json_read_reset(r, want_some(j));
	if (json_read_next(r) != JSON_STRING)
		return refuse_other(j, b);
	found = wanted == NULL || bytes_is(r->str, wanted);
	more = bytes_is(r->str, "LastEvaluatedKey") || bytes_is(r->str, "NextToken");
	input_window_skip(j->window, json_read_done(r));
	if (!find_next(j, &c) || c != ':')
		return refuse_open(j);
	input_window_skip(j->window, 1);
	if (!find_next(j, &c))
		return refuse_open(j);
	j->due = found && (c == '{' || c == '[');
	return j->due ? INPUT_JSON_ITEM : skip_value(j, b, more);
}

/* Is this {}, a wrapper without items, as in {"UnprocessedItems":{}}? */
static bool is_empty(struct bytes object)
{
	for (size_t i = 1; i + 1 < object.n; i++)
		if (!text_is_json_space(object.p[i]))
			return false;
	return true;
}

/* --- items -------------------------------------------------------------------------------------------------------- */

/* The fast path: an item that is wholly in text, and whose first member shows its form. */
static bool read_quickly(struct input_json *j, struct bytes text, struct item_build *b)
{
	enum input_form_kind kind = input_form_glance(&j->read, text);
	bool located;

	if (kind == INPUT_FORM_NONE || (kind == INPUT_FORM_PLAIN && j->hints.typed))
		return false;
	json_read_reset(&j->read, text);
	json_read_next(&j->read);
	j->typed = kind == INPUT_FORM_TYPED;
	if (!input_json_item(&j->read, j->typed, b, j->message, &located))
		return false;
	consume(j, json_read_done(&j->read));
	return true;
}

/* Read j->rewritten in place of the next n bytes.  They are no plain item: none of their values can be a key. */
static enum input_json_result read_rewritten(struct input_json *j, size_t n, struct item_build *b, bool *found)
{
	bool located;

	json_read_reset(&j->read, buf_view(&j->rewritten));
	json_read_next(&j->read);
	j->typed = true;
	*found = input_json_item(&j->read, true, b, j->message, &located);
	if (!*found)
		return refuse_item(j, n, false);
	consume(j, n);
	return INPUT_JSON_ITEM;
}

/* Read the object that begins here.  *found is set if it is an item; otherwise the search continues. */
static enum input_json_result read_object(struct input_json *j, struct item_build *b, bool *found)
{
	struct input_form form;
	struct bytes seen;
	enum end end;
	bool located;
	size_t n;

	*found = read_quickly(j, want_some(j), b);
	if (*found)
		return INPUT_JSON_ITEM;
	end = find_end(j, &seen, &n);
	if (j->window->state == INPUT_DECODE_FAILED || j->window->state == INPUT_DECODE_STOPPED)
		return INPUT_JSON_END;
	*found = end == END_WHOLE && read_quickly(j, seen, b);
	if (*found)
		return INPUT_JSON_ITEM;
	form = input_form_of(&j->read, seen, &j->hints);
	if (form.kind == INPUT_FORM_PLAIN && end == END_WHOLE && j->depth > 0 && !j->frames[j->depth - 1].list &&
	    is_empty(seen))
		return enter(j, false, BYTES_NONE);
	/* A value that is too deep to be read would be scanned again for each wrapper around it. */
	if (form.kind == INPUT_FORM_AROUND && j->read.depth < INPUT_JSON_DEPTH_MAX)
		return enter(j, false, form.member);
	if (end == END_FAR)
		return refuse_long(j);
	if (form.kind == INPUT_FORM_NONE)
		return refuse(j, n, 0, form.message);
	if (end == END_WHOLE && input_dialect_rewrite(&j->read, seen, &j->rewritten) == INPUT_DIALECT_FOREIGN)
		return read_rewritten(j, n, b, found);
	j->typed = form.kind == INPUT_FORM_TYPED;
	json_read_reset(&j->read, trim((struct bytes){ seen.p, n }));
	json_read_next(&j->read);
	*found = input_json_item(&j->read, j->typed, b, j->message, &located);
	*found |= j->hints.for_keys && form.kind == INPUT_FORM_PLAIN && !located; /* base64 is larger than binary */
	if (!*found)
		return refuse_item(j, n, located);
	consume(j, json_read_done(&j->read));
	return INPUT_JSON_ITEM;
}

/* Is the line a comment, or the backticks that chats and Markdown put around code?  Such lines are skipped. */
static bool is_remark(struct bytes line)
{
	return bytes_starts(line, BYTES_LIT("//")) || bytes_starts(line, BYTES_LIT("#")) ||
	       bytes_starts(line, BYTES_LIT("```"));
}

static void pass_remark(struct input_json *j)
{
	struct bytes line;
	bool whole;

	do {
		whole = input_window_line(j->window, &line);
		input_window_skip(j->window, line.n);
	} while (!whole && input_window_more(j->window));
}

enum input_json_result input_json_next(struct input_json *j, struct item_build *b)
{
	enum input_json_result r = INPUT_JSON_ITEM;
	bool found = false;
	uint8_t c;

	while (r == INPUT_JSON_ITEM && !found) {
		bool in_object = j->depth > 0 && !j->frames[j->depth - 1].list && !j->due;

		j->due = false;
		if (!find_next(j, &c))
			return j->window->state == INPUT_DECODE_END && j->depth > 0 ? refuse_open(j) : INPUT_JSON_END;
		if (j->depth > 0 && c == (in_object ? '}' : ']')) {
			input_window_skip(j->window, 1);
			leave(j);
		} else if (in_object) {
			r = c == '"' ? read_member(j, b) : refuse_open(j);
		} else if (c == '{') {
			r = read_object(j, b, &found);
		} else if (c == '[') {
			r = enter(j, true, BYTES_NONE);
		} else if (is_remark(want_some(j))) {
			pass_remark(j);
		} else {
			r = refuse_other(j, b);
		}
	}
	return r;
}

bool input_json_peek(struct input_json *j, struct bytes *object)
{
	uint8_t c;
	size_t n;

	return find_next(j, &c) && c == '{' && find_end(j, object, &n) == END_WHOLE;
}

enum input_json_result input_json_object(struct input_json *j)
{
	struct bytes seen;
	uint8_t c;
	size_t n;

	while (find_next(j, &c)) {
		if (c == '[' || c == ']') {
			input_window_skip(j->window, 1);
			continue;
		}
		if (c != '{')
			n = input_window_want_line(j->window, j->window->max).n;
		if (c == '{' ? find_end(j, &seen, &n) == END_FAR : n == j->window->max)
			return refuse_long(j);
		consume(j, n);
		return INPUT_JSON_ITEM;
	}
	return INPUT_JSON_END;
}
