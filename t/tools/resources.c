/* resources: prints the cores, and the bytes of memory, that ddb may use here. */
#include <inttypes.h>
#include <stdio.h>

#include "os/resources.h"

int main(void)
{
	struct resources r = resources_available("");

	return printf("%u %" PRIu64 "\n", r.cores, r.memory_bytes) < 0;
}
