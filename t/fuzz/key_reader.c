/* key_reader: any input, in any form, gives valid keys until it ends or is refused with a reason. */
#include "cmd/ddb/data/item/key_reader.h"

#include <assert.h>

#include "base/log.h"
#include "base/mem.h"

#define TABLE(sort)                                                                                           \
	"{\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}" sort "],\"AttributeDefinitions\":[" \
	"{\"AttributeName\":\"id\",\"AttributeType\":\"S\"},{\"AttributeName\":\"n\",\"AttributeType\":\"N\"}]}"

static void read_keys(struct bytes text, const char *table, struct key_reader_opts o)
{
	struct schema schema = { 0 };
	struct key_reader k;
	enum reader_result r;
	struct reader in;
	size_t calls = 0;

	assert(schema_read(&schema, bytes_str(table)));
	reader_text(&in, text);
	key_reader_init(&k, &in, &o, &schema, "tab");
	while ((r = key_reader_next(&k)) == READER_ITEM) {
		assert(k.key.n == 0 || item_check(k.key));
		calls++;
		assert(calls <= in.window.source.plain_bytes);
	}
	assert((r == READER_REFUSED) == (k.why.n > 0));
	key_reader_fini(&k);
	reader_close(&in);
	schema_fini(&schema);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const struct key_reader_opts forms[] = {
		{ .wary = true }, { .raw = true }, { .form.format = READER_CSV }, { .form.format = READER_TSV }
	};

	log_limit(LOG_LEVEL_ERR - 1);
	for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
		read_keys((struct bytes){ data, n }, TABLE(""), forms[i]);
		read_keys((struct bytes){ data, n }, TABLE(",{\"AttributeName\":\"n\",\"KeyType\":\"RANGE\"}"),
		          forms[i]);
	}
	return 0;
}
