#include "net/net_path.h"

#define FAR_FACTOR 3    /* against the nearest host, and against its own best */
#define DETOUR_FACTOR 2 /* a detour must be so much faster, because it costs a third host's work */
#define PATIENCE_MS_MAX 2000u
#define HANDSHAKE_US (1000 * (uint64_t)NET_PATH_HANDSHAKE_MS)
#define HANDSHAKES_BURST_US ((NET_PATH_HANDSHAKES_BURST - 1) * HANDSHAKE_US)

/* --- breaks */

static uint64_t unchanged_ms(const struct net_path *p, uint64_t now_ms)
{
	return now_ms - (p->broken ? p->broken_ms : p->mended_ms);
}

static bool is_unsettled(const struct net_path *p, uint64_t now_ms)
{
	static const unsigned hold_ms[NET_PATH_FLAPS + 2] = { 0, 0, 4000, 16000, NET_PATH_HOLD_MS_MAX };

	return unchanged_ms(p, now_ms) < hold_ms[MIN(p->breaks, NET_PATH_FLAPS + 1)];
}

static bool is_flapping(const struct net_path *p, uint64_t now_ms)
{
	return p->breaks >= NET_PATH_FLAPS && is_unsettled(p, now_ms);
}

void net_path_broke(struct net_path *p, uint64_t since_ms, uint64_t now_ms)
{
	if (p->broken || since_ms < p->mended_ms)
		return;
	p->breaks = unchanged_ms(p, now_ms) < NET_PATH_MEMORY_MS ? p->breaks + 1 : 1;
	p->broken = p->unproven = true;
	p->broken_ms = now_ms;
}

void net_path_works(struct net_path *p, uint64_t now_ms)
{
	if (!p->broken)
		return;
	if (unchanged_ms(p, now_ms) >= NET_PATH_MEMORY_MS)
		p->breaks = 1;
	p->broken = false;
	p->mended_ms = now_ms;
}

/* --- large packets */

static bool is_black_hole(const struct net_path *p)
{
	return p->strikes >= NET_PATH_STRIKES;
}

void net_path_large(struct net_path *p, enum net_path_fate fate)
{
	if (fate == NET_PATH_PASSED && is_black_hole(p))
		p->breaks = 0; /* their cause is gone */
	p->strikes = fate == NET_PATH_LOST ? p->strikes + 1 : 0;
	p->unproven = fate != NET_PATH_PASSED;
}

/* --- round trips */

void net_path_sample(struct net_path *p, uint32_t rtt_us, uint32_t nearest_us)
{
	p->rtt_us = rtt_us;
	if (p->best_rtt_us == 0 || rtt_us < p->best_rtt_us)
		p->best_rtt_us = rtt_us;
	p->lone = nearest_us == 0;
	p->far_s = rtt_us >= NET_PATH_SLOW_US && rtt_us / FAR_FACTOR > nearest_us ? p->far_s + 1 : 0;
}

static bool is_far(const struct net_path *p)
{
	return p->far_s >= NET_PATH_SLOW_S;
}

/* A host that has always been far away, by every way, is meant to be there. */
static bool is_slow(const struct net_path *p, uint64_t now_ms)
{
	return is_far(p) && (p->rtt_us / FAR_FACTOR > p->best_rtt_us || now_ms < p->bypass_until_ms);
}

unsigned net_path_patience_ms(const struct net_path *p)
{
	return MIN(2 * (p->rtt_us / 1000), PATIENCE_MS_MAX);
}

/* --- verdicts */

/* A black hole stalls connection after connection, which looks like flapping. */
enum net_path_fault net_path_fault(const struct net_path *p, uint64_t now_ms)
{
	if (is_black_hole(p))
		return NET_PATH_BLACK_HOLE;
	if (is_flapping(p, now_ms))
		return NET_PATH_FLAPPING;
	return is_slow(p, now_ms) ? NET_PATH_SLOW : NET_PATH_SOUND;
}

static bool stalls_connections(const struct net_path *p, uint64_t now_ms)
{
	return is_black_hole(p) || is_flapping(p, now_ms);
}

bool net_path_is_reliable(const struct net_path *p, uint64_t now_ms)
{
	return !p->unproven && !is_unsettled(p, now_ms) && net_loss_ratio(&p->loss) == 0;
}

bool net_path_wants_detour(const struct net_path *p, uint64_t now_ms)
{
	return stalls_connections(p, now_ms) || (is_far(p) && !p->lone);
}

bool net_path_compare(struct net_path *p, uint64_t detour_us, uint64_t now_ms)
{
	if (!stalls_connections(p, now_ms) && !(is_far(p) && detour_us < p->rtt_us / DETOUR_FACTOR))
		return false;
	p->bypass_until_ms = now_ms + NET_PATH_COMPARED_MS;
	return true;
}

bool net_path_is_bypassed(const struct net_path *p, uint64_t now_ms)
{
	return net_path_wants_detour(p, now_ms) && now_ms < p->bypass_until_ms;
}

bool net_path_is_held(const struct net_path *p, uint64_t now_ms)
{
	return p->unproven || is_unsettled(p, now_ms) || net_path_is_bypassed(p, now_ms);
}

/* --- handshakes */

bool net_path_is_worth_dialling(const struct net_path *p, bool has_stalled, uint64_t now_ms)
{
	return !is_black_hole(p) && !(has_stalled && (p->unproven || is_flapping(p, now_ms)));
}

bool net_path_may_handshake(const struct net_path *p, uint64_t now_ms)
{
	return wait_budget_delay_us(&p->handshakes, HANDSHAKES_BURST_US, 1000 * now_ms) == 0;
}

void net_path_handshake(struct net_path *p, size_t dialled, uint64_t now_ms)
{
	wait_budget_spend(&p->handshakes, HANDSHAKE_US / dialled, HANDSHAKES_BURST_US, 1000 * now_ms);
}
