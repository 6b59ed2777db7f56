#include "iam/iam_bucket.h"

#include <string.h>

#include "base/text.h"

/* Some servers resolve "//", "." and "..", and the last can leave the bucket.  ddb-archive ends a name at a 0 byte. */
size_t iam_bucket_stem(struct bytes path)
{
	if (bytes_contains(path, BYTES_LIT("/../")) || bytes_contains(path, BYTES_LIT("\0")))
		return 0;
	if (bytes_contains(path, BYTES_LIT("//")) || bytes_contains(path, BYTES_LIT("/./")))
		return text_take_until(&path, '/').n + 1;
	return path.n;
}

bool iam_bucket_is_confined(const struct iam_policies *own)
{
	for (size_t i = 0; i < own->identity_n; i++)
		if (iam_policy_names_bucket(own->identity[i], BYTES_NONE))
			return true;
	return own->session != NULL && iam_policy_names_bucket(own->session, BYTES_NONE);
}
