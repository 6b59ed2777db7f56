/*
 * readers: how the time of each reader of files grows with its input, and how it ends an input that is past its limits.
 * usage: readers [WORD]     only the cases whose names have WORD
 * Each case is read at one size and at ten times that: it may take RATIO_MAX times the CPU.  Then it is read without an end,
 * if that is past a limit: it must be refused within a second of CPU.  Every run is a new process with 256 MB of address space.
 * The median of some rounds counts.  Exits 1 if a case misses.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "t/unit/ddb-archive/import/import_fixture.h"
#include "aws/s3_xml.h"
#include "cmd/ddb/data/core/reader.h"
#include "base/log.h"

#define RATIO_MAX 12.0
#define REFUSAL_MS_MAX 1000.0
#define MEMORY_BYTES_MAX ((rlim_t)256 << 20)
#define ROUNDS 9

enum method { JSON = IMPORT_JSON, ION = IMPORT_ION, CSV = IMPORT_CSV, LOAD, XML };
enum { STREAMS, LIMITED };                               /* may the input go on like this for ever? */

/* The text is head, n times unit, middle, n times again, tail.  A # in unit is a number that differs each time, in no order. */
struct shape {
	const char *name;
	enum method reader;
	size_t n;
	int limited;
	const char *head, *unit, *middle, *again, *tail;
};

#define TEN "0123456789"
#define ITEM "{\"Item\":{\"id\":{\"S\":\"a\"},"

static const struct shape shapes[] = {
	{ "import ion: value", ION, 150000, LIMITED, "{Item:{v:\"", TEN, "\"}}\n", "", "" },
	{ "import ion: fields", ION, 4000, LIMITED, "{Item:{", "f#:1,", "}}\n", "", "" },
	{ "import ion: items", ION, 20000, STREAMS, "", "{Item:{id:\"#\",n:1.5}}\n", "", "", "" },
	{ "import ion: bad items", ION, 20000, STREAMS, "", "{Item:{id:\"#\",\n", "", "", "" },
	{ "import ion: nesting", ION, 200000, LIMITED, "{Item:{v:", "[", "", "]", "}}\n" },
	{ "import ion: annotations", ION, 100000, LIMITED, "{Item:{v:", "a::", "1}}\n", "", "" },
	{ "import ion: blanks", ION, 1000000, STREAMS, "", "          ", "{Item:{v:1}}\n", "", "" },
	{ "import ion: comment", ION, 150000, LIMITED, "/*", TEN, "*/{Item:{v:1}}\n", "", "" },
	{ "import csv: value", CSV, 150000, LIMITED, "id,v\na,\"", "012345678\n", "\"\n", "", "" },
	{ "import csv: columns", CSV, 6000, LIMITED, "id", ",#", "\na", ",x", "\n" },
	{ "import csv: rows", CSV, 20000, STREAMS, "id,n,v\n", "#,1.5,text\n", "", "", "" },
	{ "import csv: blanks", CSV, 200000, STREAMS, "id,v\n", "  \n", "a,b\n", "", "" },
	{ "import json: value", JSON, 150000, LIMITED, ITEM "\"v\":{\"S\":\"", TEN, "\"}}}\n", "", "" },
	{ "import json: members", JSON, 4000, LIMITED, ITEM, "\"#\":{\"N\":\"1\"},", "\"z\":{\"N\":\"1\"}}}\n", "", "" },
	{ "import json: items", JSON, 20000, STREAMS, "", ITEM "\"n\":{\"N\":\"#\"}}}\n", "", "", "" },
	{ "import json: nesting", JSON, 100000, LIMITED, "", "{\"a\":\n", "", "", "" },
	{ "import json: blanks", JSON, 200000, STREAMS, "", "          ", ITEM "\"n\":{\"N\":\"1\"}}}\n", "", "" },
	{ "load csv: value", LOAD, 150000, LIMITED, "id,v\na,\"", "012345678\n", "\"\n", "", "" },
	{ "load csv: columns", LOAD, 6000, LIMITED, "id", ",#:N", "\na", ",1", "\n" },
	{ "load csv: rows", LOAD, 20000, STREAMS, "id;n;v\n", "#;1,5;text\n", "", "", "" },
	{ "load csv: nesting", LOAD, 200000, LIMITED, "id,v:L\na,", "[", "", "]", "\n" },
	{ "load csv: blanks", LOAD, 200000, STREAMS, "id,v\n", "  \n", "a,b\n", "", "" },
	{ "load json: value", LOAD, 150000, LIMITED, "{\"id\":\"", TEN, "\"}\n", "", "" },
	{ "load json: members", LOAD, 4000, LIMITED, "{", "\"#\":1,", "\"id\":\"a\"}\n", "", "" },
	{ "load json: items", LOAD, 20000, STREAMS, "[", "{\"id\":\"#\",\"n\":1.5},", "]", "", "" },
	{ "load json: nesting", LOAD, 100000, LIMITED, "", "{\"Item\":\n", "", "", "" },
	{ "load json: lists", LOAD, 20000, STREAMS, "", "[[[[[[[[]]]]]]]]", "", "", "" },
	{ "load json: blanks", LOAD, 200000, STREAMS, "", "          ", "{\"id\":\"a\"}\n", "", "" },
	{ "s3 xml: value", XML, 150000, STREAMS, "<a>", TEN, "</a>", "", "" },
	{ "s3 xml: elements", XML, 20000, STREAMS, "<a>", "<Key>#</Key>", "</a>", "", "" },
	{ "s3 xml: nesting", XML, 100000, STREAMS, "", "<a>", "", "</a>", "" },
};

/* --- inputs -------------------------------------------------------------------------------------------------------- */

static void put_units(struct buf *out, const char *unit, size_t n)
{
	const char *mark = strchr(unit, '#');

	for (size_t i = 0; i < n; i++) {
		if (mark != NULL)
			buf_fmt(out, "%.*s%06zu%s", (int)(mark - unit), unit, i * 611953 % 1000000, mark + 1);
		else
			buf_str(out, unit);
	}
}

struct input {
	struct bytes left;
	struct bytes repeated;                           /* for ever behind left; may be empty */
};

static ssize_t more(void *arg, void *to, size_t n)
{
	struct input *in = arg;

	if (in->left.n == 0)
		in->left = in->repeated;
	return import_fixture_more(&in->left, to, n);
}

/* --- readers: each returns whether something was refused ---------------------------------------------------------- */

static bool read_import(enum method reader, struct input *in)
{
	enum import_file_result r;
	struct import_fixture x;
	bool refused = false;

	import_fixture_open(&x, (int)reader, BYTES_NONE);
	x.file.window.source.more = more;
	x.file.window.source.more_arg = in;
	while ((r = import_file_next(&x.file, &x.item)) == IMPORT_FILE_ITEM || r == IMPORT_FILE_REFUSED)
		refused |= r == IMPORT_FILE_REFUSED;
	return refused || r == IMPORT_FILE_FAILED;
}

static bool read_load(struct input *in)
{
	static const char table[] = "{\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],\"AttributeDefinitions\":["
	                            "{\"AttributeName\":\"id\",\"AttributeType\":\"S\"},{\"AttributeName\":\"n\",\"AttributeType\":\"N\"}]}";
	struct schema schema = { 0 };
	enum reader_result r;
	struct reader file;
	struct item_build b;
	bool refused = false;

	item_build_init(&b);
	schema_read(&schema, bytes_str(table));
	reader_text(&file, BYTES_NONE);
	file.window.source.more = more;
	file.window.source.more_arg = in;
	if (reader_begin(&file, &schema, "t", false) != 0)
		return true;
	while ((r = reader_next(&file, &b)) == READER_ITEM || r == READER_REFUSED)
		refused |= r == READER_REFUSED;
	return refused || r == READER_FAILED;
}

static void ignore(void *arg, const char *parent, const char *name, const char *text)
{
	(void)arg, (void)parent, (void)name, (void)text;
}

/* --- measuring ----------------------------------------------------------------------------------------------------- */

struct figure {
	double ms;                                       /* of CPU; infinite: the process died */
	bool refused;
};

static double cpu_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);     /* under RLIMIT_CPU, the clock of the process moves by ticks */
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static struct figure run(enum method reader, struct input in)
{
	struct figure *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0), f = { INFINITY, false };
	pid_t pid;

	if (shared == MAP_FAILED)
		return f;
	*shared = f;
	pid = fork();
	if (pid == 0) {
		double start = cpu_ms();

		setrlimit(RLIMIT_AS, &(struct rlimit){ MEMORY_BYTES_MAX, MEMORY_BYTES_MAX });
		setrlimit(RLIMIT_CPU, &(struct rlimit){ 10, 10 });
		shared->refused = reader == XML ? !s3_xml_read(in.left, ignore, NULL) : reader == LOAD ? read_load(&in) : read_import(reader, &in);
		shared->ms = cpu_ms() - start;
		_exit(0);
	}
	if (pid > 0 && waitpid(pid, NULL, 0) == pid)
		f = *shared;
	munmap(shared, sizeof *shared);
	return f;
}

static struct buf text_of(const struct shape *s, size_t n)
{
	struct buf text = { .max = MEMORY_BYTES_MAX };

	buf_str(&text, s->head);
	put_units(&text, s->unit, n);
	buf_str(&text, s->middle);
	put_units(&text, s->again, n);
	buf_str(&text, s->tail);
	buf_fit(&text);
	return text;
}

struct round {
	struct figure small, large;
};

/* The small text is read ten times around the large one, so that both meet the same load of the machine for as long. */
static struct round play(enum method reader, struct bytes small, struct bytes large)
{
	struct round r = { 0 };

	for (int i = 0; i < 10; i++) {
		r.small.ms += run(reader, (struct input){ .left = small }).ms / 10;
		if (i == 4)
			r.large = run(reader, (struct input){ .left = large });
	}
	return r;
}

static int by_ratio(const void *x, const void *y)
{
	const struct round *a = x, *b = y;
	double difference = a->large.ms * b->small.ms - b->large.ms * a->small.ms;

	return (difference > 0) - (difference < 0);
}

static struct round median(const struct shape *s, size_t *bytes)
{
	struct buf small = text_of(s, s->n), large = text_of(s, 10 * s->n);
	struct round rounds[ROUNDS];

	for (int i = 0; i < ROUNDS; i++)
		rounds[i] = play(s->reader, buf_view(&small), buf_view(&large));
	qsort(rounds, ROUNDS, sizeof *rounds, by_ratio);
	*bytes = large.n;
	buf_fini(&small);
	buf_fini(&large);
	return rounds[ROUNDS / 2];
}

static struct figure endless(const struct shape *s)
{
	struct buf units = { 0 };
	struct figure f;

	put_units(&units, s->unit, 1000000);
	f = run(s->reader, (struct input){ bytes_str(s->head), buf_view(&units) });
	buf_fini(&units);
	return f;
}

static bool report(const struct shape *s)
{
	size_t bytes;
	struct round r = median(s, &bytes);
	struct figure small = r.small, large = r.large;
	bool ok = isfinite(small.ms) && large.ms <= RATIO_MAX * small.ms;

	printf("%-24s %8.1f %8.2f %8.2f %6.1f %-8s", s->name, (double)bytes / 1e6, small.ms, large.ms, large.ms / small.ms,
	       large.refused ? "refused" : "read");
	if (s->limited == LIMITED) {
		struct figure past = endless(s);

		ok = ok && past.refused && past.ms <= REFUSAL_MS_MAX;
		printf(" %8.0f", past.ms);
	}
	printf("%s\n", ok ? "" : "  MISSED");
	fflush(stdout);
	return ok;
}

int main(int argc, char **argv)
{
	bool ok = true;

	log_limit(0);
	printf("%-24s %8s %8s %8s %6s %-8s %8s\n", "", "10x, MB", "1x, ms", "10x, ms", "ratio", "10x is", "no end, ms");
	for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++)
		if (argc < 2 || strstr(shapes[i].name, argv[1]) != NULL)
			ok = report(&shapes[i]) && ok;
	return ok ? 0 : 1;
}
