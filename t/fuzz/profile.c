/* profile: a value that is found in any bytes lies within them, on one line, without blanks around it. */
#include "aws/profile.h"

#include <assert.h>
#include <string.h>

static void check(struct bytes text, const char *kind, const char *name, const char *setting)
{
	struct bytes v = profile_find(text, kind, name, setting);

	assert(v.n == 0 || (v.p > text.p && v.p + v.n <= text.p + text.n && memchr(v.p, '\n', v.n) == NULL && v.p[0] != ' ' && v.p[v.n - 1] != ' '));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	check((struct bytes){ data, n }, "", "default", "aws_access_key_id");
	check((struct bytes){ data, n }, "profile", "a b", "region");
	check((struct bytes){ data, n }, "services", "s", "s3.endpoint_url");
	return 0;
}
