#include "base/opt.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/escape.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/quantity.h"
#include "base/text.h"
#include "base/version.h"

#define OPT_HELP_COLUMN 28 /* the column in which help texts start, at most */
#define OPT_NEAR_MAX 2     /* the largest edit distance for "did you mean" */

/* The state of one opt_read. */
struct opt_reader {
	const struct opt_usage *usage;
	struct buf *say, warnings;
	struct opt_given {
		const struct opt *row;
		const char *value;
	} *given; /* the values in force, of the rows that warn */
	size_t given_n;
};

struct unit {
	const char *name;
	uint64_t times;
};

/* For printing.  Earlier versions read stored values and options, and know only these. */
static const struct unit units_ms[] = { { "ms", 1 },      { "s", 1000 },     { "m", 60000 },
	                                { "h", 3600000 }, { "d", 86400000 }, { NULL, 0 } };
static const struct unit units_size[] = { { "", 1 },        { "K", 1 << 10 },           { "M", 1 << 20 },
	                                  { "G", 1 << 30 }, { "T", (uint64_t)1 << 40 }, { NULL, 0 } };
static const struct unit units_none[] = { { "", 1 }, { NULL, 0 } };

bool opt_u64(const char *s, uint64_t *v)
{
	uint64_t n;

	if (!bytes_u64(bytes_str(s), UINT64_MAX, &n))
		return false;
	*v = n;
	return true;
}

bool opt_number(enum opt_type type, const char *s, uint64_t *v)
{
	return type == OPT_TYPE_MS     ? quantity_duration(s, v)
	       : type == OPT_TYPE_SIZE ? quantity_size(s, v)
	                               : opt_u64(s, v);
}

static const struct unit *units_of(enum opt_type type)
{
	return type == OPT_TYPE_MS ? units_ms : type == OPT_TYPE_SIZE ? units_size : units_none;
}

void opt_put_number(struct buf *out, enum opt_type type, uint64_t v)
{
	const struct unit *best = NULL;

	for (const struct unit *u = units_of(type); u->name != NULL; u++)
		if (v % u->times == 0 && (best == NULL || u->times > best->times))
			best = u;
	if (v == 0)
		best = units_none;
	buf_fmt(out, "%" PRIu64 "%s", v / best->times, best->name);
}

void opt_put_refusal(struct buf *out, enum opt_type type, const char *s, uint64_t min, uint64_t max)
{
	uint64_t v;

	buf_fmt(out, "\"%s\" is not a %s from ", s,
	        type == OPT_TYPE_MS     ? "time"
	        : type == OPT_TYPE_SIZE ? "size"
	                                : "number");
	opt_put_number(out, type, min);
	buf_str(out, " to ");
	opt_put_number(out, type, max);
	if (type != OPT_TYPE_U64 && !opt_number(type, s, &v))
		buf_fmt(out, ", such as %s", type == OPT_TYPE_MS ? "500ms or 10s" : "512M or 2G");
}

static unsigned near_max(const char *name)
{
	return strlen(name) < 4 ? 1 : OPT_NEAR_MAX;
}

/* Find an option by its name of n bytes, or by its letter if name is NULL. */
static const struct opt *find(const struct opt *o, const char *name, size_t n, char letter)
{
	const struct opt *f;

	for (; o != NULL && o->type != OPT_TYPE_END; o++) {
		if (o->type == OPT_TYPE_TABLE) {
			if ((f = find(o->to.table, name, n, letter)) != NULL)
				return f;
		} else if (o->type == OPT_TYPE_HEADING) {
			continue;
		} else if (name != NULL ? strlen(o->name) == n && memcmp(o->name, name, n) == 0 : o->letter == letter) {
			return o;
		}
	}
	return NULL;
}

const struct opt *opt_find(const struct opt *table, const char *name)
{
	return find(table, name, strlen(name), 0);
}

static void find_near(const struct opt *o, const char *name, const char **best, unsigned *best_d)
{
	for (; o != NULL && o->type != OPT_TYPE_END; o++) {
		unsigned d;

		if (o->type == OPT_TYPE_TABLE) {
			find_near(o->to.table, name, best, best_d);
		} else if (o->name != NULL && o->help != NULL && (d = text_distance(name, o->name)) < *best_d) {
			*best = o->name;
			*best_d = d;
		}
	}
}

static int fail_unknown(const struct opt_usage *u, const char *name, size_t n, struct buf *say)
{
	char *copy = mem_copy(name, n);
	unsigned d = near_max(copy) + 1;
	const char *close = NULL;

	find_near(u->opts, copy, &close, &d);
	buf_fmt(say, "unknown option --%s", copy);
	if (close != NULL)
		buf_fmt(say, " (did you mean --%s?)", close);
	free(copy);
	return OPT_BAD;
}

static int set_number(const struct opt *o, const char *value, struct buf *say)
{
	uint64_t v;

	if (opt_number(o->type, value, &v) && v >= o->min && v <= o->max) {
		*o->to.u64 = v;
		return 0;
	}
	buf_fmt(say, "--%s: ", o->name);
	opt_put_refusal(say, o->type, value, o->min, o->max);
	return OPT_BAD;
}

static bool is_same_name(const char *pair, const char *other)
{
	return strncmp(pair, other, strcspn(pair, "=") + 1) == 0;
}

static int add_to_list(const struct opt *o, const char *value, struct buf *say)
{
	struct opt_list *list = o->to.list;
	size_t i = o->repeat == OPT_REPEAT_ADDS ? list->n : 0;

	while (i < list->n && !is_same_name(list->v[i], value))
		i++;
	if (i == OPT_LIST_MAX) {
		buf_fmt(say, "--%s: given more than %d times", o->name, OPT_LIST_MAX);
		return OPT_BAD;
	}
	list->v[i] = value;
	list->n += i == list->n;
	return 0;
}

static void note_repetition(struct opt_reader *r, const struct opt *o, const char *value)
{
	for (size_t i = 0; i < r->given_n; i++) {
		struct opt_given *g = &r->given[i];

		if (g->row != o || (o->type == OPT_TYPE_LIST && !is_same_name(g->value, value)))
			continue;
		if (strcmp(g->value, value) != 0) {
			buf_fmt(&r->warnings, "--%s %s is ignored, because --%s %s follows", o->name, g->value, o->name,
			        value);
			buf_u8(&r->warnings, 0);
		}
		g->value = value;
		return;
	}
	MEM_PUSH(r->given, r->given_n, (struct opt_given){ o, value });
}

static int set(struct opt_reader *r, const struct opt *o, const char *value)
{
	struct buf *say = r->say;

	if (value != NULL && o->repeat == OPT_REPEAT_WARNS)
		note_repetition(r, o, value);
	switch (o->type) {
	case OPT_TYPE_FLAG:
		*o->to.flag = true;
		return 0;
	case OPT_TYPE_STR:
		*o->to.str = value;
		return 0;
	case OPT_TYPE_LIST:
		return add_to_list(o, value, say);
	case OPT_TYPE_U64:
	case OPT_TYPE_MS:
	case OPT_TYPE_SIZE:
		return set_number(o, value, say);
	case OPT_TYPE_CHOICE:
		for (int i = 0; o->choices[i] != NULL; i++)
			if (strcmp(o->choices[i], value) == 0) {
				*o->to.choice = i;
				return 0;
			}
		buf_fmt(say, "--%s: \"%s\" is not one of", o->name, value);
		for (int i = 0; o->choices[i] != NULL; i++)
			buf_fmt(say, " %s", o->choices[i]);
		return OPT_BAD;
	case OPT_TYPE_END:
	case OPT_TYPE_TABLE:
	case OPT_TYPE_HEADING:
		break;
	}
	assert(!"a row of an option table has no type");
	return OPT_BAD;
}

static int put_version(const struct opt_usage *u, struct buf *say)
{
	buf_fmt(say, "%s %s\n", u->program, version_text);
	return OPT_TOLD;
}

static int put_help(const struct opt_usage *u, struct buf *say)
{
	opt_help(u, say);
	return OPT_TOLD;
}

/* argv[*i] is "--name" or "--name=value".  May take argv[*i + 1]. */
static int read_long(struct opt_reader *r, int argc, char **argv, int *i)
{
	const struct opt_usage *u = r->usage;
	struct buf *say = r->say;
	const char *name = argv[*i] + 2, *eq = strchr(name, '='), *value = NULL;
	size_t n = eq != NULL ? (size_t)(eq - name) : strlen(name);
	const struct opt *o = find(u->opts, name, strlen(name), 0);

	if (o != NULL)
		eq = NULL;
	else
		o = find(u->opts, name, n, 0);
	if (o == NULL && strcmp(name, "help") == 0)
		return put_help(u, say);
	if (o == NULL && strcmp(name, "version") == 0)
		return put_version(u, say);
	if (o == NULL)
		return fail_unknown(u, name, n, say);
	if (o->type == OPT_TYPE_FLAG && eq != NULL) {
		buf_fmt(say, "--%s: takes no value", o->name);
		return OPT_BAD;
	}
	if (o->type != OPT_TYPE_FLAG) {
		value = eq != NULL ? eq + 1 : *i + 1 < argc ? argv[++*i] : NULL;
		if (value == NULL) {
			buf_fmt(say, "--%s: needs a value, %s", o->name, o->arg);
			return OPT_BAD;
		}
	}
	return set(r, o, value);
}

/* argv[*i] is "-xyz": flags, of which the last may be an option with the rest, or argv[*i + 1], as its value. */
static int read_short(struct opt_reader *r, int argc, char **argv, int *i)
{
	const struct opt_usage *u = r->usage;
	struct buf *say = r->say;

	for (const char *p = argv[*i] + 1; *p != '\0'; p++) {
		const struct opt *o = find(u->opts, NULL, 0, *p);
		int rc;

		if (o == NULL && *p == 'h')
			return put_help(u, say);
		if (o == NULL) {
			buf_fmt(say, "unknown option -%c", *p);
			return OPT_BAD;
		}
		if (o->type != OPT_TYPE_FLAG) {
			const char *value = p[1] != '\0' ? p + 1 : *i + 1 < argc ? argv[++*i] : NULL;

			if (value != NULL)
				return set(r, o, value);
			buf_fmt(say, "-%c: needs a value, %s", *p, o->arg);
			return OPT_BAD;
		}
		if ((rc = set(r, o, NULL)) < 0)
			return rc;
	}
	return 0;
}

static bool is_operand(const struct opt_usage *u, const char *s)
{
	return s[0] != '-' || s[1] == '\0' || (isdigit((unsigned char)s[1]) && find(u->opts, NULL, 0, s[1]) == NULL);
}

int opt_read(const struct opt_usage *u, int argc, char **argv, struct buf *say)
{
	struct opt_reader r = { .usage = u, .say = say };
	char **operands = mem_new((size_t)argc * sizeof *operands);
	int n = 0, to = 1, rc = 0;

	for (int i = 1; i < argc && rc >= 0; i++) {
		bool end = strcmp(argv[i], "--") == 0;
		int first = i;

		if (end)
			argv[to++] = argv[i++];
		if (end || (u->stop && is_operand(u, argv[i]))) {
			while (i < argc)
				operands[n++] = argv[i++];
			break;
		}
		if (is_operand(u, argv[i])) {
			operands[n++] = argv[i];
			continue;
		}
		rc = argv[i][1] == '-' ? read_long(&r, argc, argv, &i) : read_short(&r, argc, argv, &i);
		for (; rc == 0 && first <= i; first++)
			argv[to++] = argv[first];
	}
	if (rc == 0 && (n < u->operands_min || (u->operands_max >= 0 && n > u->operands_max))) {
		if (n < u->operands_min)
			buf_fmt(say, "missing %s", u->operands);
		else
			buf_fmt(say, "unexpected \"%s\"", operands[u->operands_max]);
		rc = OPT_BAD;
	}
	if (rc == 0) {
		memcpy(argv + to, operands, (size_t)n * sizeof *operands);
		buf_bytes(say, buf_view(&r.warnings));
	}
	buf_fini(&r.warnings);
	free(r.given);
	free(operands);
	return rc < 0 ? rc : to;
}

void opt_warn(const struct buf *say)
{
	for (struct bytes rest = buf_view(say); rest.n > 0;) {
		struct bytes warning = text_take_until(&rest, '\0');

		log_warn("%.*s", BYTES_ARG(warning));
	}
}

static void put_row(struct buf *out, const char *left, const char *help, size_t column)
{
	size_t n = strlen(left);

	buf_str(out, left);
	if (n + 2 > column) {
		buf_str(out, "\n");
		n = 0;
	}
	buf_fmt(out, "%*s%s\n", (int)(column - n), "", help);
}

static void left_of(const struct opt *o, char *left, size_t cap)
{
	char letter[8] = "    ";

	if (o->letter != 0)
		snprintf(letter, sizeof letter, "-%c, ", o->letter);
	snprintf(left, cap, "  %s--%s%s%s", letter, o->name, o->arg != NULL ? " " : "", o->arg != NULL ? o->arg : "");
}

/* Print the rows; with out NULL, only measure the width of their left column. */
static size_t rows(const struct opt *o, struct buf *out, size_t column)
{
	char left[128];

	for (; o != NULL && o->type != OPT_TYPE_END; o++) {
		if (o->type == OPT_TYPE_TABLE) {
			column = rows(o->to.table, out, column);
			continue;
		}
		if (o->type == OPT_TYPE_HEADING && out != NULL)
			buf_fmt(out, "\n%s:\n", o->help);
		if (o->help == NULL || o->type == OPT_TYPE_HEADING)
			continue;
		left_of(o, left, sizeof left);
		if (out != NULL)
			put_row(out, left, o->help, column);
		else if (strlen(left) + 2 > column && strlen(left) + 2 <= OPT_HELP_COLUMN)
			column = strlen(left) + 2;
	}
	return column;
}

void opt_help_head(const struct opt_usage *u, struct buf *out)
{
	const char *label = "example:";

	buf_fmt(out, "usage: %s [OPTION...]%s%s\n%s\n\n", u->program, u->operands != NULL ? " " : "",
	        u->operands != NULL ? u->operands : "", u->what);
	if (u->example == NULL)
		return;
	for (struct bytes rest = bytes_str(u->example); rest.n > 0; label = "") {
		struct bytes line = text_take_until(&rest, '\n');

		buf_fmt(out, "%-8s %.*s\n", label, BYTES_ARG(line));
	}
	buf_str(out, "\n");
}

void opt_help(const struct opt_usage *u, struct buf *out)
{
	bool h = find(u->opts, NULL, 0, 'h') == NULL;
	size_t column = rows(u->opts, NULL, strlen("      --version  "));

	opt_help_head(u, out);
	rows(u->opts, out, column);
	put_row(out, h ? "  -h, --help" : "      --help", "print this help and exit", column);
	put_row(out, "      --version", "print the version and exit", column);
}

void opt_fail(const struct opt_usage *u, const char *fmt, ...)
{
	struct buf said = { 0 };
	char *why;
	va_list ap;

	va_start(ap, fmt);
	why = mem_vfmt(fmt, ap);
	va_end(ap);
	buf_fmt(&said, "%s: ", u->program);
	escape_put(&said, bytes_str(why), "");
	buf_fmt(&said, "; try %s --help\n", u->program);
	out_to(STDERR_FILENO, "standard error", buf_view(&said));
	exit(DDB_EXIT_USAGE);
}

int opt_parse(const struct opt_usage *u, int argc, char **argv)
{
	struct buf say = { 0 };
	int i = opt_read(u, argc, argv, &say);

	if (i == OPT_BAD)
		opt_fail(u, "%.*s", BYTES_ARG(say));
	if (i == OPT_TOLD)
		exit(out_write(buf_view(&say)));
	opt_warn(&say);
	buf_fini(&say);
	return i;
}

const struct opt_command *opt_command(const struct opt_command *table, const char *name)
{
	const struct opt_command *found = NULL;

	for (const struct opt_command *c = table; c->name != NULL; c++) {
		assert(c == table || strcmp(c[-1].name, c->name) < 0);
		if (strcmp(c->name, name) == 0)
			found = c;
	}
	return found;
}

const char *opt_command_near(const struct opt_command *table, const char *name)
{
	const char *best = NULL;
	unsigned best_d = near_max(name) + 1, d;

	for (; table->name != NULL; table++)
		if (table->what != NULL && (d = text_distance(name, table->name)) < best_d) {
			best = table->name;
			best_d = d;
		}
	return best;
}

void opt_commands(const struct opt_command *table, struct buf *out)
{
	size_t column = 0;
	char left[64];

	for (const struct opt_command *c = table; c->name != NULL; c++)
		if (c->what != NULL && strlen(c->name) + 4 > column)
			column = strlen(c->name) + 4;
	for (; table->name != NULL; table++) {
		if (table->what == NULL)
			continue;
		snprintf(left, sizeof left, "  %s", table->name);
		put_row(out, left, table->what, column);
	}
}

int opt_run(const char *program, const char *what, const char *example, const struct opt_command *table, int argc,
            char **argv)
{
	static const struct opt opts[] = { OPT_END };
	const struct opt_usage usage = {
		.program = program,
		.operands = "COMMAND ...",
		.what = what,
		.example = example,
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
		.stop = true,
	};
	const struct opt_command *c;
	struct buf say = { 0 };
	const char *near;
	int i = opt_read(&usage, argc, argv, &say), code;

	if (i == OPT_BAD)
		opt_fail(&usage, "%.*s", BYTES_ARG(say));
	if (i == OPT_TOLD) {
		if (bytes_starts(buf_view(&say), BYTES_LIT("usage:"))) {
			buf_str(&say, "\nCommands, each with its own --help:\n");
			opt_commands(table, &say);
		}
		code = out_finish(&say);
		return code;
	}
	c = opt_command(table, argv[i]);
	if (c != NULL)
		return c->run(argc - i, argv + i);
	near = opt_command_near(table, argv[i]);
	if (near != NULL)
		opt_fail(&usage, "unknown command \"%s\" (did you mean %s?)", argv[i], near);
	opt_fail(&usage, "unknown command \"%s\"", argv[i]);
}
