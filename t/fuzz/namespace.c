/* namespace: any key and region make a namespace that is found again, and any name can be taken apart. */
#include "data/namespace.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes all = { data, n }, key = { data, n / 2 }, region = { data + n / 2, n - n / 2 };
	struct namespace_text text;
	struct namespace_name room;
	struct bytes ns = namespace_make(&text, key, region), name = namespace_qualify(&room, ns, all);

	assert(namespace_of(all).n + namespace_strip(all).n == n);
	assert(bytes_eq(namespace_of(name), ns) && namespace_has(ns, name));
	assert(n > TABLE_NAME_MAX ? namespace_strip(name).n == 0 : bytes_eq(namespace_strip(name), all));
	assert(namespace_name_ok(name) == table_name_ok(all));
	return 0;
}
