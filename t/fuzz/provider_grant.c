/* provider_grant: any bytes are refused with a reason, or are a key that can stand in a header. */
#include "provider/provider_grant.h"

#include <assert.h>

#include "base/timestamp.h"

static bool is_plain(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] <= ' ' || v.p[i] >= 0x7f)
			return false;
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	for (enum provider_grant_form form = PROVIDER_GRANT_PROCESS; form <= PROVIDER_GRANT_STS; form++) {
		char error[CRED_ERROR_MAX] = "";
		struct provider_grant g;

		if (provider_grant_read((struct bytes){ data, n }, form, "fuzz", &g, error)) {
			const struct cred_key *k = cred_first(g.cred);

			assert(k->id.n > 0 && k->secret.n > 0 && is_plain(k->id) && is_plain(k->token) && g.expires_us <= TIMESTAMP_MAX);
			cred_free(g.cred);
		} else {
			assert(g.cred == NULL && error[0] != '\0');
		}
	}
	return 0;
}
