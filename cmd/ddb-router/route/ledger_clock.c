#include "route/ledger_clock.h"

#define FAR_US 86400000000u
#define WATCH_US 60000000u /* much more than the leaders' clocks may be apart, and than a request takes */

static bool counts(const struct ledger_clock *c, uint64_t ledger_us, uint64_t wall_us)
{
	return !c->stands || ledger_us <= wall_us + FAR_US;
}

uint64_t ledger_clock_note(struct ledger_clock *c, uint64_t timestamp, uint64_t asked_us, uint64_t wall_us)
{
	bool advanced = timestamp >= c->far_timestamp + WATCH_US / 2;

	c->timestamp = timestamp;
	c->asked_us = asked_us;
	if (timestamp > wall_us + FAR_US) {
		if (advanced) {
			c->far_timestamp = timestamp;
			c->far_at_us = asked_us;
		}
		c->stands = asked_us >= c->far_at_us + WATCH_US;
	}
	return counts(c, timestamp, wall_us) ? timestamp : 0;
}

uint64_t ledger_clock_now(const struct ledger_clock *c, uint64_t now_us)
{
	return c->timestamp > 0 ? c->timestamp + (now_us - c->asked_us) : 0;
}

uint64_t ledger_clock_expiry_base(const struct ledger_clock *c, uint64_t now_us, uint64_t wall_us)
{
	uint64_t ledger_us = ledger_clock_now(c, now_us);

	return ledger_us > wall_us && counts(c, ledger_us, wall_us) ? ledger_us : wall_us;
}
