/* search: ddb search. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/text.h"
#include "data/core/dir.h"
#include "data/core/reader.h"
#include "data/core/vector_text.h"
#include "data/item/reading.h"
#include "grammar/command.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define TOP_MAX 100

struct search {
	struct data d;
	struct reading r; /* r.fixed gets the members of the request */
	const char *index, *hash, *score;
	uint64_t top;
	struct bytes description; /* of the index */
	struct buf found;         /* the items with their scores, each with its length */
};

/* --- the vector */

static int put_text(struct search *s, const char *name, struct bytes text)
{
	char message[VECTOR_TEXT_MESSAGE_MAX];

	json_write_name(&s->r.w, "SearchVector");
	if (vector_text_write(&s->r.w, text, message) > 0)
		return 0;
	log_err("%s: %s; a vector is a JSON array, or numbers with commas or blanks between them", name, message);
	return DDB_EXIT_USAGE;
}

static int put_file(struct search *s, const char *path)
{
	struct reader_opts form = { .format = READER_AUTO };
	struct reader in;
	struct bytes text;
	int code = reader_open(&in, path, &form);

	if (code == 0)
		code = reader_rest(&in, &text);
	if (code == 0)
		code = put_text(s, in.name, text);
	reader_close(&in);
	return code;
}

static bool names_file(const char *operand)
{
	return strcmp(operand, "-") == 0 || dir_is_file(operand) || strchr(operand, '/') != NULL;
}

static int put_vector(struct search *s, char **operands, size_t n)
{
	struct buf text = { 0 };
	int code;

	if (n == 0 || (n == 1 && names_file(operands[0])))
		return put_file(s, n == 0 ? "-" : operands[0]);
	for (size_t i = 0; i < n; i++)
		buf_fmt(&text, "%s ", operands[i]);
	code = put_text(s, n == 1 ? "neither a file nor a vector" : "the vector", buf_view(&text));
	buf_fini(&text);
	return code;
}

/* --- the index and the condition */

/* Find the vector index that --index names, or the only one. */
static int put_index(struct search *s)
{
	struct buf names = { 0 };
	struct bytes index, name = BYTES_NONE;
	size_t fitting = 0;
	bool global;

	for (size_t i = 0; schema_index(&s->d.schema, i, &index, &global); i++) {
		if (!schema_is_vector(index) || !json_member(index, "IndexName", &name))
			continue;
		buf_fmt(&names, "%s%.*s", names.n > 0 ? ", " : "", BYTES_ARG(name));
		if (s->index != NULL && !json_member_is(index, "IndexName", s->index))
			continue;
		s->description = index;
		json_put_raw(&s->r.w, "IndexName", name);
		fitting++;
	}
	if (names.n == 0)
		log_err("%s has no vector index; `ddb index %s add NAME=ATTRIBUTE --vector` creates one", s->d.table,
		        s->d.table);
	else if (fitting == 0)
		log_err("%s has no vector index %s; its vector indexes are: %.*s", s->d.table, s->index,
		        BYTES_ARG(names));
	else if (fitting != 1)
		log_err("%s: name one of its vector indexes with --index: %.*s", s->d.table, BYTES_ARG(names));
	buf_fini(&names);
	return fitting == 1 ? 0 : DDB_EXIT_USAGE;
}

/* Append "#hash = :value", if the index has a HASH attribute. */
static int put_search_hash(struct search *s, struct buf *out)
{
	char *name = schema_search_attribute(s->description, "HASH", 0);
	struct key_part part;
	struct value v;
	int code = DDB_EXIT_USAGE;

	if (name == NULL && s->hash == NULL)
		return 0;
	if (name == NULL) {
		log_err("%s: --hash does not apply: the index has no HASH attribute", s->d.table);
	} else if (s->hash == NULL) {
		log_err("%s: to search this index, give a value for attribute %s with --hash", s->d.table, name);
	} else {
		part = (struct key_part){ bytes_str(name), schema_type(&s->d.schema, name) };
		code = data_key_value(&s->d, &part, s->hash, &v);
	}
	if (code == 0) {
		rewrite_name(&s->r.words.x, part.name, out);
		buf_str(out, " = ");
		rewrite_value(&s->r.words.x, v, bytes_str(s->hash), out);
	}
	free(name);
	return code;
}

static int put_search_condition(struct search *s)
{
	struct buf out = { 0 };
	int code = put_search_hash(s, &out);

	if (code == 0)
		code = words_join(&s->r.words, &s->r.filters, &out);
	if (code == 0 && (s->hash != NULL || s->r.filters.n > 0))
		json_put_string(&s->r.w, "SearchConditionExpression", buf_view(&out));
	buf_fini(&out);
	return code;
}

/* --- the answer */

static int malformed(void)
{
	log_err("SearchVectors: malformed response from the server");
	return DDB_EXIT_UNAVAILABLE;
}

/* Append the item, with the score as one more attribute, to s->found. */
static int add_scored(struct search *s, struct bytes item, const struct num *score)
{
	struct item_build b;
	struct bytes name;
	struct value v;
	bool ok;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, bytes_str(s->score));
	item_build_n(&b, score);
	for (struct item_iter it = item_iter(item); item_next_pair(&it, &name, &v);) {
		item_build_name(&b, name);
		item_build_raw(&b, v.raw);
	}
	ok = item_build_close(&b);
	if (ok)
		buf_lenbytes(&s->found, item_build_view(&b));
	else
		log_err("%s: an item already has an attribute %s; give the score another name with --score", s->d.table,
		        s->score);
	item_build_fini(&b);
	return ok ? 0 : DDB_EXIT_USAGE;
}

static int read_result(struct search *s, struct bytes result)
{
	struct bytes item, digits;
	struct num score;

	if (!json_member(result, "Item", &item) || !json_member(result, "Score", &digits) ||
	    num_parse(&score, digits) != NUM_OK || !data_decode(&s->d, item))
		return malformed();
	return add_scored(s, item_build_view(&s->d.build), &score);
}

static int read_results(struct search *s)
{
	struct json_list l = json_list_in(buf_view(&s->d.answer.body), "SearchResults");
	struct bytes result;
	int code = 0;

	while (code == 0 && json_list_next(&l, &result))
		code = read_result(s, result);
	return code != 0 || l.whole ? code : malformed();
}

/* --- the command */

static int send_search(struct search *s)
{
	int code = words_put(&s->r.words, &s->r.w, "ProjectionExpression", REWRITE_PATHS, s->r.select);

	if (code != 0)
		return code;
	words_end(&s->r.words, &s->r.w);
	data_begin(&s->d);
	json_write_raw(&s->d.w, buf_view(&s->r.fixed));
	json_put_u64(&s->d.w, "TopK", s->top);
	return data_call(&s->d, "SearchVectors");
}

static int search(struct search *s, char **operands, size_t n)
{
	int code;

	s->r.out.rows.computed = bytes_str(s->score);
	rows_column(&s->r.out.rows, bytes_str(s->score));
	code = reading_prepare(&s->r, &s->d, true);
	if (code == 0)
		code = put_index(s);
	if (code == 0)
		code = put_search_condition(s);
	if (code == 0)
		code = put_vector(s, operands, n);
	if (code == 0)
		code = send_search(s);
	if (code == 0)
		code = read_results(s);
	for (struct cur c = cur_of(buf_view(&s->found)); code == 0 && cur_rest(&c).n > 0;)
		output_item(&s->r.out, cur_lenbytes(&c));
	return code;
}

int search_run(int argc, char **argv)
{
	struct search s = { .d = DATA_INIT, .r = READING_INIT, .score = "_score", .top = 10 };
	const struct opt opts[] = {
		OPT_STR('i', "index", "NAME", "the vector index, if the table has several", &s.index),
		OPT_U64('n', "top", "N", "print the N nearest items (default: 10)", &s.top, 1, TOP_MAX),
		OPT_U64(0, "limit", "N", "the same as --top", &s.top, 1, TOP_MAX),
		OPT_STR(0, "hash", "VALUE", "search the items with this value of the index's HASH attribute", &s.hash),
		OPT_LIST('f', "filter", "CONDITION",
		         "search only the items that match, using the index's filter attributes", &s.r.filters),
		OPT_STR('s', "select", "PATHS", "print only these attributes, such as a,b.c,d[0]", &s.r.select),
		OPT_LAST(0, "score", "NAME", "print the score as this attribute (default: _score)", &s.score),
		OUTPUT_OPTS(s.r.out),
		WORDS_OPTS(s.r.words),
		DATA_TYPED(s.d),
		DATA_OPTS(s.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb search",
		.operands = "TABLE [VECTOR | FILE | -]",
		.example = "ddb search books '[0.9, 0.1]' --top 3",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	int i = command_parse(&usage, argc, argv), code;

	if (argc - i == 1 && isatty(STDIN_FILENO))
		opt_fail(&usage, "the vector is missing: give its numbers or a file, or pipe it in");
	if (s.score[0] == '\0' || !bytes_utf8(bytes_str(s.score)))
		opt_fail(&usage, "--score needs the name of an attribute");
	code = data_open(&s.d, argv[i]);
	if (code == 0)
		code = search(&s, argv + i + 1, (size_t)(argc - i - 1));
	buf_fini(&s.found);
	return data_close(&s.d, reading_close(&s.r, code));
}
