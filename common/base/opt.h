/*
 * opt: options, usage and sub-commands, each from one table.
 *
 *	static struct { const char *home; uint64_t lease_ms; bool typed; } o = { .lease_ms = 1000 };
 *	static const struct opt opts[] = {
 *		OPT_LAST(0, "home", "DIR", "the cluster's home", &o.home),
 *		OPT_MS(0, "lease", "TIME", "how long a leader may serve unheard", &o.lease_ms, 100, 60000),
 *		OPT_FLAG(0, "typed", "items with their types", &o.typed),
 *		OPT_END
 *	};
 *	static const struct opt_usage usage = {
 *		.program = "ddb get", .operands = "TABLE KEY [SORT]", .what = "print one item",
 *		.example = "ddb get music Help", .opts = opts, .operands_min = 2, .operands_max = 3,
 *	};
 *	int i = opt_parse(&usage, argc, argv);           // argv[i]..argv[argc-1] are the operands
 *
 * Accepted: --name value, --name=value, -n value, -nvalue, -xyz for flags, -- ends the options, a lone - is an operand,
 * and so is -5 unless some letter is a digit.  Options may follow operands.  --help and --version are always there,
 * and -h is --help unless some row takes the letter.
 * A target keeps the value it had when its option is not given: that is the default.
 *
 * The macro of a row declares what a repetition means.  "Repeated options" in ddb(1) has the rule for users.
 *	OPT_LIST   All values count.  Conditions, filters and policies are lists.
 *	OPT_PAIRS  All NAME=VALUE count; of those with one NAME the last, with a warning.
 *	OPT_STR    The last value counts, with a warning: a key, a selection, a table, and all that a user may expect
 *	           to add up.  In doubt, take this.  OPT_ID and OPT_PICK are the same for a number and a choice.
 *	OPT_LAST   The last value counts, silently: a setting that an alias gives, and its user overrides.  The other
 *	           numbers and choices are such settings, too.
 * A repetition with an equal value gets no warning.
 *
 * Does not: copy what argv holds, read the environment, accept shortened names.
 */
#ifndef COMMON_BASE_OPT_H
#define COMMON_BASE_OPT_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define OPT_LIST_MAX 64 /* how often one OPT_LIST option may be given */

struct opt_list {
	const char *v[OPT_LIST_MAX];
	size_t n;
};

enum opt_type {
	OPT_TYPE_END,
	OPT_TYPE_FLAG,
	OPT_TYPE_STR,
	OPT_TYPE_LIST,
	OPT_TYPE_U64,
	OPT_TYPE_MS,
	OPT_TYPE_SIZE,
	OPT_TYPE_CHOICE,
	OPT_TYPE_TABLE,
	OPT_TYPE_HEADING,
};

enum opt_repeat {
	OPT_REPEAT_WARNS,     /* the last value counts, with a warning */
	OPT_REPEAT_OVERRIDES, /* the same without one */
	OPT_REPEAT_ADDS,
};

/* One row.  Write rows with the macros below: they check the target's type. */
struct opt {
	enum opt_type type;
	enum opt_repeat repeat;
	char letter;      /* 0: no one-letter form */
	const char *name; /* without the dashes */
	const char *arg;  /* "FILE"; NULL for a flag */
	const char *help; /* one line; NULL hides the option from --help */
	union {
		bool *flag;
		const char **str;
		struct opt_list *list;
		uint64_t *u64;
		int *choice;
		const struct opt *table;
	} to;
	uint64_t min, max;          /* numbers, times (ms) and sizes (bytes); both inclusive */
	const char *const *choices; /* NULL ends; the target gets the index */
};

#define OPT_ROW(kind, again, ...) { OPT_TYPE_##kind, OPT_REPEAT_##again, __VA_ARGS__ }

/* The name of a flag may have a value in it, "csv=raw", beside an option csv. */
#define OPT_FLAG(letter, name, help, target) \
	OPT_ROW(FLAG, OVERRIDES, letter, name, NULL, help, { .flag = target }, 0, 0, NULL)
#define OPT_STR(letter, name, arg, help, target) \
	OPT_ROW(STR, WARNS, letter, name, arg, help, { .str = target }, 0, 0, NULL)
#define OPT_LAST(letter, name, arg, help, target) \
	OPT_ROW(STR, OVERRIDES, letter, name, arg, help, { .str = target }, 0, 0, NULL)
#define OPT_LIST(letter, name, arg, help, target) \
	OPT_ROW(LIST, ADDS, letter, name, arg, help, { .list = target }, 0, 0, NULL)
#define OPT_PAIRS(letter, name, arg, help, target) \
	OPT_ROW(LIST, WARNS, letter, name, arg, help, { .list = target }, 0, 0, NULL)
#define OPT_U64(letter, name, arg, help, target, min, max) \
	OPT_ROW(U64, OVERRIDES, letter, name, arg, help, { .u64 = target }, min, max, NULL)
/* a number that selects something */
#define OPT_ID(letter, name, arg, help, target, min, max) \
	OPT_ROW(U64, WARNS, letter, name, arg, help, { .u64 = target }, min, max, NULL)
/* a duration of quantity.h; the target is in milliseconds, and so are min and max */
#define OPT_MS(letter, name, arg, help, target, min, max) \
	OPT_ROW(MS, OVERRIDES, letter, name, arg, help, { .u64 = target }, min, max, NULL)
/* a size of quantity.h; the target is in bytes */
#define OPT_SIZE(letter, name, arg, help, target, min, max) \
	OPT_ROW(SIZE, OVERRIDES, letter, name, arg, help, { .u64 = target }, min, max, NULL)
#define OPT_CHOICE(letter, name, arg, help, target, choices) \
	OPT_ROW(CHOICE, OVERRIDES, letter, name, arg, help, { .choice = target }, 0, 0, choices)
/* a choice that selects something */
#define OPT_PICK(letter, name, arg, help, target, choices) \
	OPT_ROW(CHOICE, WARNS, letter, name, arg, help, { .choice = target }, 0, 0, choices)
/* All rows of another table, so that programs share some. */
#define OPT_TABLE(more) { .type = OPT_TYPE_TABLE, .to.table = more }
/* In --help, an empty line and this title precede the following rows. */
#define OPT_HEADING(title) { .type = OPT_TYPE_HEADING, .help = title }
#define OPT_END { .type = OPT_TYPE_END }

struct opt_usage {
	const char *program;  /* "ddb-node", or "ddb put" for a sub-command */
	const char *operands; /* "TABLE KEY [SORT]"; NULL: none */
	const char *what;     /* one line that says what the program does */
	const char *example;  /* lines for the shell, which t/1092-help-examples.bats runs; NULL: none */
	const struct opt *opts;
	int operands_min, operands_max; /* max < 0: any number */
	bool stop;                      /* the first operand ends the options (it is a sub-command) */
};

/*
 * Read the options of argv[1..] into their targets and move the operands to the end of argv, in order.
 * Returns the index of the first operand (argc if none).  After --help or --version prints to stdout and exits 0; after
 * a mistake prints one line and a hint to stderr and exits DDB_EXIT_USAGE.
 */
int opt_parse(const struct opt_usage *u, int argc, char **argv);

/*
 * The same without exits.  Returns the index, or OPT_TOLD with the help or the version in say, or OPT_BAD with one line
 * in say that names what is wrong.  Targets may have been set in either case.
 * With an index, say has the warnings about repeated options, each ended by a NUL; opt_warn logs them.
 */
#define OPT_TOLD (-1)
#define OPT_BAD (-2)
int opt_read(const struct opt_usage *u, int argc, char **argv, struct buf *say);
void opt_warn(const struct buf *say);

const struct opt *opt_find(const struct opt *table, const char *name); /* NULL: it has no such option */
void opt_help(const struct opt_usage *u, struct buf *out);             /* what --help prints */
void opt_help_head(const struct opt_usage *u, struct buf *out);        /* the part before the options */
void opt_fail(const struct opt_usage *u, const char *fmt, ...)         /* says it as opt_parse does; exits 2 */
	__attribute__((format(printf, 2, 3), noreturn));

/* Whole strings only; false leaves *v unchanged.  No sign, no outer blanks, no overflow. */
bool opt_u64(const char *s, uint64_t *v);
bool opt_number(enum opt_type type, const char *s, uint64_t *v); /* of a U64, MS or SIZE */
/* The reverse, in the largest unit that leaves no remainder. */
void opt_put_number(struct buf *out, enum opt_type type, uint64_t v);
/* Says that s is not a value from min to max. */
void opt_put_refusal(struct buf *out, enum opt_type type, const char *s, uint64_t min, uint64_t max);

/* Sub-commands.  A table is sorted by name (asserted) and ends with a NULL name. */
struct opt_command {
	const char *name;
	const char *what;                  /* one line; NULL hides the command from the list */
	int (*run)(int argc, char **argv); /* argv[0] is the command; returns an exit code */
};

const struct opt_command *opt_command(const struct opt_command *table, const char *name); /* NULL: unknown */
const char *opt_command_near(const struct opt_command *table, const char *name); /* a likely meaning, or NULL */
void opt_commands(const struct opt_command *table, struct buf *out);             /* "  name  what" lines */
/* The main of a program that has nothing but sub-commands: its --help lists them.  Returns an exit code. */
int opt_run(const char *program, const char *what, const char *example, const struct opt_command *table, int argc,
            char **argv);

#endif
