#include "links/retry.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/backoff.h"
#include "proto/result.h"

#define PAUSE_MS_MIN 20
#define PAUSE_MS_MAX 1000
#define TROUBLE_MS 2000
#define REASON_BYTES_MAX 600 /* it may come from a peer */

void retry_fail(struct retry *r, uint64_t now, const char *fmt, ...)
{
	uint64_t pause = wait_backoff(PAUSE_MS_MIN, PAUSE_MS_MAX, r->failures);
	va_list ap;

	if (r->failures++ == 0)
		r->since = now;
	r->at = (now / pause + 1) * pause; /* what fails together is repeated in one call */
	r->silent = false;
	free(r->why);
	va_start(ap, fmt);
	r->why = mem_vfmt(fmt, ap);
	va_end(ap);
}

static struct bytes reason_of(const struct msg_global_told *m)
{
	if (m->result != RESULT_OK && m->text.n > 0 && m->text.n <= REASON_BYTES_MAX && bytes_utf8(m->text))
		return m->text;
	switch (m->result) {
	case RESULT_OK:
		return BYTES_LIT("the answer is malformed");
	case RESULT_DISK_FULL:
		return BYTES_LIT("the disks are full");
	case RESULT_OVERLOADED:
		return BYTES_LIT("a node is overloaded, or a global index lags");
	case RESULT_STALE_SCHEMA:
		return BYTES_LIT("the table's definition is changing");
	}
	return bytes_str(result_info(m->result)->name);
}

void retry_refused(struct retry *r, uint64_t now, const char *what, struct bytes region,
                   const struct msg_global_told *m)
{
	struct bytes reason = reason_of(m);

	if ((m->result == RESULT_UNREACHABLE || m->result == RESULT_ACCESS_DENIED) &&
	    m->text.n > 0) /* a whole message already */
		retry_fail(r, now, "%.*s", BYTES_ARG(reason));
	else
		retry_fail(r, now, "%s region %.*s: %.*s", what, BYTES_ARG(region), BYTES_ARG(reason));
	r->silent = m->result == RESULT_UNREACHABLE;
}

void retry_clear(struct retry *r)
{
	free(r->why);
	*r = (struct retry){ .at = r->at };
}

const char *retry_trouble(const struct retry *r, uint64_t now)
{
	return r->failures > 0 && now - r->since >= TROUBLE_MS ? r->why : NULL;
}
