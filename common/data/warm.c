#include "data/warm.h"

#include <inttypes.h>
#include <stdio.h>

#include "data/attr.h"

#define ID_TEXT_MAX sizeof "4294967295"

/* 0: the map or its member is missing or malformed. */
static uint64_t member_of(struct bytes item, const char *map, const char *name)
{
	return attr_number(attr_map(item, map), name);
}

struct warm warm_of(struct bytes map, bool on_demand)
{
	struct warm w = { member_of(map, "WarmThroughput", "ReadUnitsPerSecond"),
		          member_of(map, "WarmThroughput", "WriteUnitsPerSecond") };

	if (w.read == 0)
		w.read = on_demand ? WARM_READ_DEFAULT : member_of(map, "ProvisionedThroughput", "ReadCapacityUnits");
	if (w.write == 0)
		w.write = on_demand ? WARM_WRITE_DEFAULT
		                    : member_of(map, "ProvisionedThroughput", "WriteCapacityUnits");
	return w;
}

struct warm warm_higher(struct warm a, struct warm b)
{
	return (struct warm){ a.read > b.read ? a.read : b.read, a.write > b.write ? a.write : b.write };
}

bool warm_exceeds(struct warm a, struct warm b)
{
	return a.read > b.read || a.write > b.write;
}

bool warm_is_pending(struct bytes definition)
{
	return attr_has(definition, WARM_ATTRIBUTE);
}

static const char *id_text(char out[ID_TEXT_MAX], uint32_t index)
{
	snprintf(out, ID_TEXT_MAX, "%" PRIu32, index);
	return out;
}

uint64_t warm_shares(struct bytes definition, uint32_t index)
{
	char text[ID_TEXT_MAX];

	return member_of(definition, WARM_ATTRIBUTE, id_text(text, index));
}

void warm_put_shares(struct item_build *b, uint32_t index, uint64_t n)
{
	char text[ID_TEXT_MAX];

	attr_put_u64(b, id_text(text, index), n);
}
