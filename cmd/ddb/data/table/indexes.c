/* indexes: ddb index. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "cli/meter_line.h"
#include "cli/report.h"
#include "data/core/spec.h"
#include "data/core/types.h"
#include "data/table/create.h"
#include "data/vector.h"
#include "grammar/verb.h"
#include "json/json_member.h"
#include "remote/data.h"

#define WAIT_MS_MAX 86400000 /* the backfill of a large table takes hours */
#define BEGIN_MS_MAX 30000   /* some servers accept such requests and do nothing */

/* --- the list */

static char *status_of(struct bytes index)
{
	char *status = schema_text(index, "IndexStatus"), *filling = schema_text(index, "Backfilling"), *text;

	text = mem_fmt("%s%s", status[0] != '\0' ? status : "-", strcmp(filling, "true") == 0 ? ", filling" : "");
	free(status);
	free(filling);
	return text;
}

static void add_row(struct report *r, const struct schema *s, struct bytes index, bool global)
{
	struct buf keys = { 0 }, has = { 0 };

	schema_index_text(s, index, &keys);
	schema_projection_text(index, &has);
	REPORT_ROW(r, { "index", .text = report_keep(r, schema_text(index, "IndexName")) },
	           { "kind", .text = schema_index_kind(index, global) },
	           { "key", .text = report_keep(r, buf_take_str(&keys)) },
	           { "has", .text = report_keep(r, buf_take_str(&has)) },
	           { "status", .text = report_keep(r, status_of(index)) },
	           { "items", REPORT_DIGITS, .text = report_keep(r, schema_text(index, "ItemCount")) },
	           { "bytes", REPORT_DIGITS, .text = report_keep(r, schema_text(index, "IndexSizeBytes")) });
}

/* Print the indexes as a table, or as JSON lines. */
static int list_indexes(struct data *d, bool json)
{
	struct report r;
	int code = data_describe(d);
	const struct schema as_sent = { .text = d->schema.verbatim };
	struct bytes index;
	bool global;

	if (code != 0)
		return code;
	report_begin(&r, false);
	for (size_t n = 0; schema_index(json ? &as_sent : &d->schema, n, &index, &global); n++) {
		if (json) {
			data_put_json(d, index);
		} else {
			add_row(&r, &d->schema, index, global);
		}
	}
	report_end_in(&r, &d->out);
	return 0;
}

/* --- changes */

/* The name in "NAME=..", to be freed. */
static char *name_of(const char *text)
{
	return mem_copy(text, strcspn(text, "="));
}

/* The total is an upper bound, because an item without the index's key stays out of it. */
static void show_progress(struct meter_line *line, const struct schema *s, const char *name, struct bytes index)
{
	uint64_t total = json_member_is(index, "IndexStatus", "CREATING")
	                         ? schema_number(buf_view(&s->text), "ItemCount")
	                         : 0;
	char *status = status_of(index);

	meter_line_show(line, schema_number(index, "ItemCount"), total, "%s: %s, ", name, status);
	free(status);
}

static bool is_active(struct bytes index)
{
	return json_member_is(index, "IndexStatus", "ACTIVE");
}

/* Wait until the index is ACTIVE, or, if gone is true, until it no longer exists. */
static int wait_for_index(struct data *d, const char *name, bool gone)
{
	struct wait w = wait_begin(WAIT_FOREVER, WAIT_API);
	uint64_t start = clock_ms();
	struct meter_line line = meter_line_begin("items", 0);
	bool begun = false, global;
	struct bytes index;
	int code;

	for (;;) {
		bool there;

		schema_fini(&d->schema);
		code = data_describe(d);
		if (code != 0)
			break;
		there = schema_find(&d->schema, name, &index, &global);
		if (gone ? !there : there && is_active(index))
			break;
		if (begun && !gone && !there) {
			log_err("%s: another client has dropped the index %s", d->table, name);
			code = DDB_EXIT_NEGATIVE;
			break;
		}
		begun = begun || (gone ? !is_active(index) : there);
		if (clock_ms() - start >= (begun ? WAIT_MS_MAX : BEGIN_MS_MAX)) {
			log_err("%s: the index %s is still not %s", d->table, name, gone ? "gone" : "active");
			code = DDB_EXIT_UNAVAILABLE;
			break;
		}
		if (there)
			show_progress(&line, &d->schema, name, index);
		wait_more(&w);
	}
	meter_line_end(&line);
	return code;
}

/* The table's capacity as "READS:WRITES", the default for a new index; NULL if it is on demand. */
static char *units_of(const struct schema *s)
{
	struct bytes part;
	char *read, *write, *text = NULL;

	if (!json_member(buf_view(&s->text), "ProvisionedThroughput", &part))
		return NULL;
	read = schema_text(part, "ReadCapacityUnits");
	write = schema_text(part, "WriteCapacityUnits");
	if (read[0] != '\0' && strcmp(read, "0") != 0)
		text = mem_fmt("%s:%s", read, write);
	free(read);
	free(write);
	return text;
}

/* --- the types of an index's attributes */

/* "year is N in 990 items, S in 10" */
static void put_counts(struct buf *out, const struct types *t)
{
	const struct {
		const char *name;
		uint64_t n;
	} kinds[] = { { "N", t->n }, { "S", t->s }, { "B", t->b }, { t->other_name, t->other } };
	const char *between = " is ";

	buf_str(out, t->name);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		if (kinds[i].n == 0)
			continue;
		buf_fmt(out, "%s%s in %" PRIu64 " item%s", between, kinds[i].name, kinds[i].n,
		        kinds[i].n == 1 ? "" : "s");
		between = ", ";
	}
}

/* The one key type that t was seen with; 0 if there is none, or several. */
static char only_type(const struct types *t)
{
	if ((t->s > 0) + (t->n > 0) + (t->b > 0) != 1)
		return 0;
	return t->s > 0 ? 'S' : t->n > 0 ? 'N' : 'B';
}

static uint64_t count_of(const struct types *t, char type)
{
	return type == 'S' ? t->s : type == 'N' ? t->n : t->b;
}

/* Infer an attribute's type from the items, unless the user gave one.  Warn of items that the index will not hold. */
static int choose_type(const struct data *d, const struct types *t, char *type)
{
	uint64_t all = t->s + t->n + t->b + t->other;
	struct buf counts = { 0 };
	int code = 0;

	put_counts(&counts, t);
	if (all == 0 && *type == 0) {
		log_info("%s: no item has attribute %s yet: assuming a string; for a number write %s:N", d->table,
		         t->name, t->name);
	} else if (all > 0 && *type == 0) {
		*type = only_type(t);
		if (*type == 0) {
			log_err("%s: %.*s; an index key has one type, S, N or B: choose one, as in %s:%s", d->table,
			        BYTES_ARG(counts), t->name, t->n > 0 ? "N" : "S");
			code = DDB_EXIT_USAGE;
		}
	}
	if (code == 0 && all > 0 && count_of(t, *type) < all)
		log_warn("%s: %.*s; the index includes only items with type %c%s", d->table, BYTES_ARG(counts), *type,
		         count_of(t, *type) == 0 ? ", and there are none" : "");
	buf_fini(&counts);
	return code;
}

/*
 * Find the types of all attributes in spec: from the table's definitions if they are there, or else from a sample of
 * items.  is_key: an item needs them all to be in the index.
 */
static int find_types(struct data *d, struct spec *spec, bool is_key)
{
	struct types looked[TYPES_ATTRIBUTES_MAX] = { { .name = NULL } };
	char *type[TYPES_ATTRIBUTES_MAX];
	uint64_t together;
	bool any = false;
	size_t n = 0;
	int code;

	for (size_t i = 0; i < spec->n; i++) {
		uint8_t tag = schema_type(&d->schema, spec->attribute[i].name);

		if (spec->attribute[i].type == 0 && tag != ITEM_NONE)
			spec->attribute[i].type = item_type_name(tag)[0];
		if (tag == ITEM_NONE && n < TYPES_ATTRIBUTES_MAX) {
			looked[n].name = spec->attribute[i].name;
			type[n++] = &spec->attribute[i].type;
		}
	}
	code = types_look(d, looked, n, &together);
	for (size_t i = 0; code == 0 && i < n; i++) {
		code = choose_type(d, &looked[i], type[i]);
		any |= looked[i].s + looked[i].n + looked[i].b > 0;
	}
	if (code == 0 && is_key && any && together == 0)
		log_warn("%s: no item has all attributes of the index's key, so the index starts empty", d->table);
	return code;
}

/* Why no item of the sample has a vector. */
static void put_no_vectors(struct buf *out, const struct types *t)
{
	if (t->s + t->n + t->b + t->other == 0) {
		buf_fmt(out, "no item has a list %s yet", t->name);
		if (strpbrk(t->name, ".[") != NULL)
			buf_str(out, " (a vector must be an attribute of the item, and not nested)");
		return;
	}
	put_counts(out, t);
	buf_str(out, ", and a list of numbers in none");
	if (t->s > 0)
		buf_fmt(out, " (`ddb load` reads a column of CSV as a list if its header is %s:L)", t->name);
}

/* Take the dimensions from a sample of items, unless the user gave them.  Warn of items that will be left out. */
static int find_dimensions(struct data *d, const char *attribute, uint64_t *dimensions)
{
	struct types t = { .name = attribute };
	uint64_t together;
	int code = types_look(d, &t, 1, &together);

	if (code != 0)
		return code;
	if (t.vectors == 0) {
		struct buf why = { 0 };

		put_no_vectors(&why, &t);
		if (*dimensions == 0)
			log_err("%s: %.*s: to create an empty index, give the vector length with --dimensions",
			        d->table, BYTES_ARG(why));
		else
			log_info("%s: %.*s: the index begins empty", d->table, BYTES_ARG(why));
		buf_fini(&why);
		return *dimensions == 0 ? DDB_EXIT_USAGE : 0;
	}
	if (*dimensions == 0 && t.shortest != t.longest) {
		log_err("%s: attribute %s has %zu to %zu elements, but all vectors of an index must have the same "
		        "length; choose one with --dimensions",
		        d->table, attribute, t.shortest, t.longest);
		return DDB_EXIT_USAGE;
	}
	if (*dimensions == 0)
		*dimensions = t.longest;
	if (t.s + t.n + t.b > 0 || t.other > t.vectors || t.shortest != *dimensions || t.longest != *dimensions)
		log_warn("%s: in some items, attribute %s is not a list of %" PRIu64
		         " numbers; those items will not be indexed",
		         d->table, attribute, *dimensions);
	return 0;
}

/* --- adding and dropping */

static void begin_update(struct data *d, bool vector, const char *action)
{
	data_begin(d);
	json_put_array(&d->w, vector ? "VectorIndexUpdates" : "GlobalSecondaryIndexUpdates");
	json_write_object(&d->w);
	json_write_name(&d->w, action);
}

static int send_update(struct data *d, const char *name, bool gone, bool wait)
{
	int code = data_call(d, "UpdateTable");

	return code == 0 && wait ? wait_for_index(d, name, gone) : code;
}

/* index: the JSON of the index that text describes. */
static int send_create(struct data *d, const char *text, struct spec *spec, struct bytes index, bool wait)
{
	bool vector = schema_is_vector(index);
	char *name = name_of(text);
	int code = find_types(d, spec, !vector);

	if (code == 0) {
		begin_update(d, vector, "Create");
		json_write_raw(&d->w, index);
		json_write_object_end(&d->w);
		json_write_array_end(&d->w);
		if (spec->n > 0)
			spec_definitions(spec, &d->w);
		code = send_update(d, name, false, wait);
	}
	free(name);
	return code;
}

static int refuse_spec(const struct spec *spec)
{
	log_err("%s", spec->message);
	return DDB_EXIT_USAGE;
}

static int add_index(struct data *d, const char *text, const char *provisioned, bool wait)
{
	struct spec spec = { .n = 0 };
	struct buf index = { 0 };
	struct json_write w = { .b = &index };
	char *units = NULL, *own = NULL;
	int code = data_describe(d);

	if (code == 0 && provisioned == NULL)
		own = units_of(&d->schema);
	if (code == 0)
		code = create_units(provisioned != NULL ? provisioned : own, &units);
	spec.units = units;
	if (code == 0 && !spec_index(&spec, text, NULL, &w))
		code = refuse_spec(&spec);
	if (code == 0)
		code = send_create(d, text, &spec, buf_view(&index), wait);
	spec_fini(&spec);
	buf_fini(&index);
	free(own);
	free(units);
	return code;
}

static int add_vector_index(struct data *d, const char *text, struct spec_vector *v, bool wait)
{
	struct spec spec = { .n = 0 };
	struct buf index = { 0 };
	struct json_write w = { .b = &index };
	char *attribute = spec_vector_attribute(&spec, text);
	int code = attribute != NULL ? data_describe(d) : refuse_spec(&spec);

	if (code == 0)
		code = find_dimensions(d, attribute, &v->dimensions);
	if (code == 0 && !spec_vector(&spec, text, v, &w))
		code = refuse_spec(&spec);
	if (code == 0)
		code = send_create(d, text, &spec, buf_view(&index), wait);
	spec_fini(&spec);
	buf_fini(&index);
	free(attribute);
	return code;
}

/* False also if the table cannot be described, because a global index can be dropped without that permission. */
static bool is_vector_index(struct data *d, const char *name)
{
	struct bytes table, index;
	bool global;

	data_begin(d);
	return data_try(d, "DescribeTable") == 200 && json_member(buf_view(&d->answer.body), "Table", &table) &&
	       schema_read(&d->schema, table) && schema_find(&d->schema, name, &index, &global) &&
	       schema_is_vector(index);
}

static int drop_index(struct data *d, const char *name, bool vector, bool wait)
{
	begin_update(d, vector || is_vector_index(d, name), "Delete");
	json_write_object(&d->w);
	json_put_str(&d->w, "IndexName", name);
	json_write_object_end(&d->w);
	json_write_object_end(&d->w);
	json_write_array_end(&d->w);
	return send_update(d, name, true, wait);
}

static const struct verb verbs[] = {
	{ "list", "no operands", 0, 0, "", NULL },
	{ "add", "NAME=KEY", 1, 1, "vector provisioned", NULL },
	{ "drop", "NAME", 1, 1, "vector", NULL },
	{ 0 },
};

int indexes_run(int argc, char **argv)
{
	static const char *const distances[] = { "cosine", "euclidean", "dot-product", NULL };
	static const char *const functions[] = { "COSINE", "EUCLIDEAN", "DOT_PRODUCT" };
	struct data d = DATA_INIT;
	struct spec_vector v = { .hash = NULL };
	const char *provisioned = NULL;
	bool no_wait = false, json = false, vector = false;
	int distance = -1;
	const struct opt opts[] = {
		OPT_LAST(0, "provisioned", "R:W", "provisioned read and write capacity units (default: the table's)",
		         &provisioned),
		OPT_FLAG(0, "no-wait", "do not wait for the change to finish", &no_wait),
		OPT_FLAG('j', "json", "print each index's description as a line of JSON", &json),
		OPT_FLAG(0, "vector", "add a vector index, given as NAME=ATTRIBUTE; see ddb-search(1)", &vector),
		OPT_U64(0, "dimensions", "N", "length of the vectors (default: taken from the items)", &v.dimensions, 1,
		        VECTOR_DIMENSIONS_MAX),
		OPT_CHOICE(0, "distance", "NAME", "cosine, euclidean or dot-product (default: cosine)", &distance,
		           distances),
		OPT_STR(0, "hash", "ATTR:TYPE",
		        "partition the vector index by this attribute; a search names one value", &v.hash),
		OPT_LIST(0, "filter", "ATTR:TYPE", "allow vector searches to filter on this attribute", &v.filters),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb index",
		.operands = "TABLE [list | add NAME=KEY:TYPE/SORT:TYPE | drop NAME]",
		.example = "ddb index music add by-year=year:N",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	struct verb_line line;
	bool adds = strcmp(verb_parse_after_table(&usage, verbs, argc, argv, &line)->name, "add") == 0;
	int code;

	if (vector && provisioned != NULL)
		opt_fail(&usage, "a vector index takes no --provisioned");
	if (!(vector && adds) && (v.dimensions > 0 || distance >= 0 || v.hash != NULL || v.filters.n > 0))
		opt_fail(&usage, "--dimensions, --distance, --hash and --filter apply only to add with --vector");
	v.distance = functions[distance >= 0 ? distance : 0];
	code = data_open(&d, line.table);
	if (code == 0 && line.operands == 0)
		code = list_indexes(&d, json);
	else if (code == 0 && !adds)
		code = drop_index(&d, line.operand[0], vector, !no_wait);
	else if (code == 0 && vector)
		code = add_vector_index(&d, line.operand[0], &v, !no_wait);
	else if (code == 0)
		code = add_index(&d, line.operand[0], provisioned, !no_wait);
	return data_close(&d, code);
}
