#include "net/net_loss.h"

#define MEMORY_S 30
#define LOST_MIN 5 /* exceeded by six packets within a few seconds */
#define LOSING_S_MIN 4
#define RATIO_MIN 0.03

void net_loss_second(struct net_loss *l, uint32_t sent, uint32_t lost)
{
	const double kept = 1 - 1.0 / MEMORY_S;

	l->quiet_s = lost > 0 ? 0 : l->quiet_s + 1;
	l->losing_s += lost > 0;
	if (l->losing_s == 0 || l->quiet_s >= NET_LOSS_QUIET_S) {
		*l = (struct net_loss){ 0 };
		return;
	}
	l->sent = l->sent * kept + (sent > lost ? sent : lost);
	l->lost = l->lost * kept + lost;
}

bool net_loss_is_suspected(const struct net_loss *l)
{
	return l->losing_s > 0;
}

double net_loss_ratio(const struct net_loss *l)
{
	if (l->losing_s < LOSING_S_MIN || l->lost <= LOST_MIN || l->lost < RATIO_MIN * l->sent)
		return 0;
	return l->lost / l->sent;
}
