/* inject_fake: for tests that play api/ themselves, which the real inject/ would link in.  Their requests have no faults, so nobody asks. */
#ifndef T_UNIT_ROUTER_INJECT_FAKE_H
#define T_UNIT_ROUTER_INJECT_FAKE_H

#include <stdlib.h>

#include "cmd/ddb-router/inject/inject.h"

enum result inject_admit(struct api_req *q, bool write)
{
	(void)q, (void)write;
	abort();
}

const struct inject_rule *inject_hits(struct api_req *q, enum inject_kind kind)
{
	(void)q, (void)kind;
	abort();
}

const struct inject_rule *inject_hits_table(struct api_req *q, enum inject_kind kind, struct bytes table)
{
	(void)q, (void)kind, (void)table;
	abort();
}

bool inject_is_repeated(const struct api_req *q)
{
	(void)q;
	abort();
}

uint8_t inject_stale(struct api_req *q, struct bytes table)
{
	(void)q, (void)table;
	abort();
}

#endif
