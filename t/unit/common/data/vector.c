/* common/data/vector.c, and the rows of vector indexes in common/data/index.c. */
#include "data/vector.h"

#include <float.h>
#include <math.h>

#include "base/mem.h"
#include "data/index.h"
#include "golden.h"
#include "json/pjson.h"
#include "seed.h"

#define TYPES "{'AttributeName':'pk','AttributeType':'S'},{'AttributeName':'h','AttributeType':'S'},{'AttributeName':'f','AttributeType':'N'}"
#define ELEMENT(name, role) "{'AttributeName':'" name "','SearchSchemaElementType':'" role "'}"
#define TABLE(members)                                                                                                     \
	"{'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],'AttributeDefinitions':[" TYPES "],'VectorIndexes':[{'Id':1," \
	"'IndexName':'near','IndexStatus':'ACTIVE','Table':'#7.1'," members "}]}"
#define ON(attribute, dimensions, distance) \
	"'VectorAttribute':{'AttributeName':'" attribute "'},'Dimensions':" #dimensions ",'DistanceFunction':'" distance "'"
#define PROJECTION(type) ",'Projection':{'ProjectionType':'" type "'}"
#define PLAIN TABLE(ON("v", 2, "COSINE") PROJECTION("ALL"))
#define WITH_SCHEMA(elements) TABLE(ON("v", 2, "DOT_PRODUCT") PROJECTION("KEYS_ONLY") ",'SearchSchema':[" elements "]")
#define HASHED WITH_SCHEMA(ELEMENT("f", "INLINE_FILTER") "," ELEMENT("h", "HASH"))

/* Plain JSON with single quotes.  Valid until the next call with b. */
static struct bytes item_of(struct item_build *b, const char *text)
{
	char *json = mem_str(text), message[PJSON_MESSAGE_MAX] = "";
	struct json_read r;

	for (char *p = json; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	item_build_reset(b);
	json_read_init(&r, bytes_str(json), JSON_DEPTH_MAX);
	json_read_next(&r);
	pjson_item(&r, b, message);
	CHECK_STR(message, "");
	json_read_fini(&r);
	free(json);
	return item_build_view(b);
}

static float float_of(const char *text)
{
	struct num n;

	CHECK_INT(num_parse(&n, bytes_str(text)), NUM_OK);
	return vector_float(&n);
}

static float random_float(uint64_t *dice)
{
	uint32_t bits;
	float f;

	do {
		*dice = *dice * 6364136223846793005u + 1442695040888963407u;
		bits = (uint32_t)(*dice >> 32);
		memcpy(&f, &bits, sizeof f);
	} while (!(fabsf(f) < FLT_MAX));
	return f;
}

/* The middle between two floats is where rounding by way of a double goes wrong. */
TEST(numbers_round_to_the_nearest_float)
{
	uint64_t seed = seed_get(), dice = seed;
	char text[64];

	CHECK(float_of("16777217") == 16777216.0f && float_of("16777219") == 16777220.0f);
	CHECK(float_of("16777217.00000000000000000001") == 16777218.0f);
	CHECK(float_of("1e-130") == 0 && float_of("0") == 0 && float_of("8e-46") == FLT_TRUE_MIN);
	for (unsigned i = 0; i < CHECK_ROUNDS(50000) && check_failures == 0; i++) {
		float f = random_float(&dice);

		snprintf(text, sizeof text, "%.*e", (int)(i % NUM_DIGITS_MAX), ((double)f + (double)nextafterf(f, 0)) / 2);
		CHECK(float_of(text) == strtof(text, NULL));
	}
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

static void check_shortest(float f)
{
	struct num n = vector_number(f), parsed;
	char text[NUM_PRINT_MAX];
	uint8_t encoded[NUM_BYTES_MAX];
	int digits = (int)num_digits((struct bytes){ encoded, num_encode(encoded, &n) });

	num_print(text, &n);
	CHECK(strtof(text, NULL) == f && digits <= FLT_DECIMAL_DIG);
	CHECK(num_parse(&parsed, bytes_str(text)) == NUM_OK && parsed.digits == n.digits && parsed.exponent == n.exponent);
	if (digits > 1) {
		snprintf(text, sizeof text, "%.*e", digits - 2, (double)f);
		CHECK(strtof(text, NULL) != f);
	}
}

TEST(a_float_gives_the_shortest_number_that_reads_back)
{
	static const float edges[] = { 0, -0.0f, 0.1f, 1000, 1e23f, FLT_MAX, -FLT_MAX };
	uint64_t seed = seed_get(), dice = seed;

	for (size_t i = 0; i < ARRAY_LEN(edges); i++)
		check_shortest(edges[i]);
	for (int exponent = FLT_MIN_EXP - FLT_MANT_DIG; exponent < FLT_MAX_EXP; exponent++)
		check_shortest(ldexpf(1, exponent));
	for (unsigned i = 0; i < CHECK_ROUNDS(50000) && check_failures == 0; i++)
		check_shortest(random_float(&dice));
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

TEST(only_a_list_of_so_many_numbers_in_range_is_a_vector)
{
	static const struct {
		const char *item;
		enum vector_result result;
		size_t at;
	} cases[] = {
		{ "{'v':[0,-1e-130]}", VECTOR_OK, 0 },
		{ "{'v':[3.4028235677973366e38,-3.4028235677973366e38]}", VECTOR_OK, 0 },
		{ "{'v':[1,3.4028235677973367e38]}", VECTOR_OUT_OF_RANGE, 1 },
		{ "{'v':[-3.4028235677973367e38,1]}", VECTOR_OUT_OF_RANGE, 0 },
		{ "{'v':[1,-9e125]}", VECTOR_OUT_OF_RANGE, 1 },
		{ "{'v':[1,'2']}", VECTOR_NO_NUMBER, 1 },
		{ "{'v':[1,2,3]}", VECTOR_WRONG_SIZE, 0 },
		{ "{'v':[]}", VECTOR_WRONG_SIZE, 0 },
		{ "{'v':null}", VECTOR_NO_LIST, 0 },
	};
	struct item_build b;

	item_build_init(&b);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct value v;
		size_t at;

		item_get(item_of(&b, cases[i].item), BYTES_LIT("v"), &v);
		CHECK_INT(vector_check(v, 2, &at), cases[i].result);
		CHECK(cases[i].result == VECTOR_OK || at == cases[i].at);
	}
	item_build_reset(&b);
	CHECK(!vector_unpack(BYTES_LIT("abc"), &b) && !vector_unpack(BYTES_LIT("\0\0\0\0\0\0\x80\x7f"), &b) && b.out.n == 0);
	item_build_fini(&b);
}

TEST(malformed_definitions_are_refused)
{
	static const char *const bad[] = {
		TABLE(ON("v", 0, "COSINE") PROJECTION("ALL")),
		TABLE(ON("v", 4097, "COSINE") PROJECTION("ALL")),
		TABLE(ON("v", 2, "MANHATTAN") PROJECTION("ALL")),
		TABLE(ON("pk", 2, "COSINE") PROJECTION("ALL")),
		TABLE(ON("", 2, "COSINE") PROJECTION("ALL")),
		TABLE(ON("v", 2, "COSINE")),
		TABLE(ON("f", 2, "COSINE") PROJECTION("ALL") ",'SearchSchema':[" ELEMENT("f", "INLINE_FILTER") "]"),
		WITH_SCHEMA(ELEMENT("h", "HASH") "," ELEMENT("f", "HASH")),
		WITH_SCHEMA(ELEMENT("undefined", "HASH")),
		WITH_SCHEMA(ELEMENT("h", "RANGE")),
	};
	struct item_build b;
	struct index_set s;

	item_build_init(&b);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		CHECK(!index_set_init(&s, item_of(&b, bad[i])));
	item_build_fini(&b);
}

/* Append the key and the row of an item to text.  False: it has none. */
static bool add_row(struct buf *text, const char *definition, const char *json)
{
	struct buf base = { 0 }, key = { 0 }, row = { 0 };
	struct key_hasher *h = key_hasher_new();
	struct item_build b;
	struct index_set s;
	struct bytes item;
	size_t part;
	bool has;

	item_build_init(&b);
	CHECK(index_set_init(&s, item_of(&b, definition)));
	item = item_of(&b, json);
	CHECK_INT(key_of_item(&base, h, &s.base, item, &part), KEY_OK);
	has = index_key(s.v, h, buf_view(&base), item, &key);
	index_project(s.v, item, &row);
	CHECK(item_check(buf_view(&row)));
	CHECK_INT(index_write_units(s.v, BYTES_NONE, item), has ? INDEX_VECTOR_BYTES_MIN : 0);
	if (has) {
		buf_clear(&base);
		CHECK(key_of_item(&base, h, &s.v->key, item, &part) == KEY_OK && bytes_eq(buf_view(&base), buf_view(&key)));
		golden_line(text, "key", buf_view(&key));
		golden_line(text, "row", buf_view(&row));
	}
	buf_fini(&base), buf_fini(&key), buf_fini(&row);
	index_set_fini(&s);
	item_build_fini(&b);
	key_hasher_free(h);
	return has;
}

TEST(rows_have_the_packed_vector_and_their_format_stays)
{
	static const char item[] = "{'pk':'p','h':'x','f':5,'other':true,'v':[1,-0.1]}";
	struct buf text = { 0 };

	CHECK(add_row(&text, PLAIN, item) && add_row(&text, HASHED, item));
	CHECK(!add_row(&text, PLAIN, "{'pk':'p'}") && !add_row(&text, PLAIN, "{'pk':'p','v':[1]}"));
	CHECK(!add_row(&text, HASHED, "{'pk':'p','v':[1,2]}") && !add_row(&text, HASHED, "{'pk':'p','h':1,'v':[1,2]}"));
	CHECK(golden_same("t/golden/vector_index-v8.txt", &text));
	buf_fini(&text);
}

CHECK_MAIN(X(numbers_round_to_the_nearest_float) X(a_float_gives_the_shortest_number_that_reads_back)
           X(only_a_list_of_so_many_numbers_in_range_is_a_vector) X(malformed_definitions_are_refused)
           X(rows_have_the_packed_vector_and_their_format_stays))
