/* s3_versions: any bytes are refused, or are versions of which each has an id.  Without one a DELETE would hit the object itself. */
#include "cmd/ddb-archive/repo/s3_versions.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct s3_versions_page p;

	if (s3_versions_page_init(&p, (struct bytes){ data, n }))
		for (size_t i = 0; i < p.n; i++)
			assert(p.v[i].key != NULL && p.v[i].id != NULL && p.v[i].id[0] != '\0');
	s3_versions_page_fini(&p);
	return 0;
}
