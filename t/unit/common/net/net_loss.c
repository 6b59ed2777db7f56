/* net_loss: which links count as lossy. */
#include "net/net_loss.h"

#include "base/prng.h"
#include "check.h"

#define LINKS 200

/* An idle link has a ping a second, and five while it is suspected. */
static void second(struct net_loss *l, uint64_t *dice, uint32_t busy, unsigned per_mille)
{
	uint32_t sent = busy + (net_loss_is_suspected(l) ? 5 : 1), lost = 0;

	for (uint32_t i = 0; i < sent; i++)
		lost += prng_roll(dice) % 1000 < per_mille;
	net_loss_second(l, sent, lost);
}

/* How many of LINKS links are called lossy within so many seconds. */
static unsigned noticed(uint32_t busy, unsigned per_mille, unsigned seconds)
{
	uint64_t dice = 1;
	unsigned n = 0;

	for (int k = 0; k < LINKS; k++) {
		struct net_loss l = { 0 };

		for (unsigned s = 0; s < seconds && net_loss_ratio(&l) == 0; s++)
			second(&l, &dice, busy, per_mille);
		n += net_loss_ratio(&l) > 0;
	}
	return n;
}

TEST(a_tenth_is_noticed_on_busy_and_on_idle_links)
{
	CHECK_INT(noticed(1000, 100, 4), LINKS);
	CHECK(noticed(0, 100, 30) > LINKS * 3 / 4);
	CHECK_INT(noticed(0, 100, 120), LINKS);
}

TEST(rare_losses_are_not)
{
	CHECK_INT(noticed(1000, 10, 60), 0);
	CHECK_INT(noticed(0, 2, 600), 0);
}

TEST(a_hiccup_is_not)
{
	struct net_loss l = { 0 };

	for (int s = 0; s < 60; s++) {
		net_loss_second(&l, 100, s % 20 < 3 ? 100 : 0);
		CHECK(net_loss_ratio(&l) == 0);
	}
}

TEST(the_share_is_told_until_the_link_has_been_quiet)
{
	struct net_loss l = { 0 };

	for (int s = 0; s < 20; s++)
		net_loss_second(&l, 100, 10);
	CHECK_INT(1000 * net_loss_ratio(&l) + 0.5, 100);
	for (int s = 0; s < NET_LOSS_QUIET_S; s++) {
		CHECK(net_loss_ratio(&l) > 0);
		net_loss_second(&l, 100, 0);
	}
	CHECK(net_loss_ratio(&l) == 0 && !net_loss_is_suspected(&l));
	net_loss_second(&l, 5, 1);
	CHECK(net_loss_ratio(&l) == 0 && net_loss_is_suspected(&l));
}

CHECK_MAIN(X(a_tenth_is_noticed_on_busy_and_on_idle_links) X(rare_losses_are_not) X(a_hiccup_is_not)
           X(the_share_is_told_until_the_link_has_been_quiet))
