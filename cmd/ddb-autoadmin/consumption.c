#include "consumption.h"

#include "catalogue/lease.h"
#include "events/events_limits.h"
#include "scaling/scaler.h"
#include "scaling/targets.h"

#define EVERY_MS 5000 /* without scalable targets */
#define ASK_MS 2000

void consumption_follow(struct autoadmin *a, const struct cluster_addrs *gac)
{
	peer_hangup(a->consumption->gac);
	a->consumption->gac = gac->n > 0 ? peer_dial(a, CORE_GAC, gac->v, gac->n, NULL, NULL) : NULL;
}

static void on_limits(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin *a = arg;
	struct msg_limits m;

	a->consumption->asking = false;
	if (outcome != CORE_ANSWERED || type != MSG_limits || !msg_get_limits(body, &m, MSG_VERSION))
		return;
	events_limits_check(a, m.limits);
	if (a->targets->all != NULL)
		scaler_sample(a, m.limits);
}

void consumption_tick(struct autoadmin *a)
{
	struct consumption *c = a->consumption;
	uint64_t every_ms = a->targets->all != NULL ? scaler_sample_ms(a) : EVERY_MS;

	if (!lease_active(a) || c->asking || (c->asked_at > 0 && a->now < c->asked_at + every_ms) ||
	    !peer_is_up(c->gac))
		return;
	c->asked_at = a->now;
	c->asking = peer_call(c->gac, MSG_limits_ask, BYTES_NONE, ASK_MS, on_limits, a);
}
