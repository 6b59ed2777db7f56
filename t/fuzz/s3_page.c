/*
 * s3_page: any bytes are rejected, or are a list of entries that each have a key.  A version also has an id, without which a DELETE
 * would hit the object itself.
 */
#include "cmd/ddb-archive/repo/s3_page.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct s3_page p;

	if (s3_page_init(&p, S3_PAGE_VERSIONS, (struct bytes){ data, n }))
		for (size_t i = 0; i < p.n; i++)
			assert(p.v[i].key != NULL && p.v[i].version != NULL && p.v[i].version[0] != '\0');
	s3_page_fini(&p);
	if (s3_page_init(&p, S3_PAGE_OBJECTS, (struct bytes){ data, n })) {
		assert(!p.more || p.token != NULL);
		for (size_t i = 0; i < p.n; i++)
			s3_page_decode_key(p.v[i].key);
	}
	s3_page_fini(&p);
	return 0;
}
