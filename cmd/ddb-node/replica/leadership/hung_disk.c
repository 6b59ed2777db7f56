/*
 * Notices that the disk hangs, and tells the other nodes, so that they transfer no leadership to this one.
 * Source: cmd/ddb-node/DESIGN, A disk that hangs.
 *
 * The log hangs when a sync is overdue (node_env.disk_healthy) and stays so for another half lease.  The leases of the
 * last heartbeat still hold then, so the transfer causes no gap in service.  The host notices when other work stalls.
 */
#include "base/log.h"
#include "replica/replica_impl.h"

#define DEFER_LEASES 3 /* enough for two elections among the others */
#define LASTING_LEASES 3

void hung_disk_set_stalled(struct node *n, bool stalled)
{
	n->hung_disk.stalled = stalled;
}

bool hung_disk_is_ours(const struct node *n)
{
	return n->hung_disk.stalled || !replica_disk_healthy(n);
}

static bool is_overdue_for(const struct node *n, uint64_t us)
{
	return n->hung_disk.overdue_since != 0 && n->now >= n->hung_disk.overdue_since + us;
}

bool hung_disk_is_log(const struct node *n)
{
	return is_overdue_for(n, n->opt.lease_us / 2);
}

bool hung_disk_has_lasted(const struct node *n)
{
	return is_overdue_for(n, LASTING_LEASES * n->opt.lease_us);
}

/* A node whose log works can lead, so it does if no other member can. */
uint64_t hung_disk_defer_us(const struct node *n)
{
	return n->hung_disk.stalled ? DEFER_LEASES * n->opt.lease_us : 0;
}

/* --- the disks of the others */

void hung_disk_on_message(struct node *n, struct bytes body)
{
	struct msg_disk_hangs m;

	if (!msg_get_disk_hangs(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	for (uint32_t i = 0; i < n->leases.n; i++)
		if (n->peer[i].replica == m.from)
			n->peer[i].hangs_until = n->now + n->opt.lease_us;
}

bool hung_disk_hangs(const struct node *n, uint32_t replica)
{
	const struct heartbeat_peer *p = replica != n->self ? heartbeat_peer(n, replica) : NULL;

	if (replica == n->self)
		return n->hung_disk.stalled || hung_disk_is_log(n);
	return p != NULL && n->now < p->hangs_until;
}

/* --- our own */

/* The file for diagnostics may be on the same disk, and block the loop.  So the line waits for the second round. */
void hung_disk_tick(struct node *n)
{
	struct hung_disk *h = &n->hung_disk;

	if (replica_disk_healthy(n))
		h->overdue_since = 0;
	else if (h->overdue_since == 0)
		h->overdue_since = n->now;
	if (!hung_disk_hangs(n, n->self)) {
		if (h->rounds > 1)
			log_info("the disk works again");
		h->rounds = 0;
		return;
	}
	if (n->now < h->round_at)
		return;
	h->round_at = n->now + n->opt.heartbeat_us;
	if (++h->rounds == 2)
		log_warn("the disk hangs; transferring leadership to other nodes; check the kernel log (`dmesg`)");
	for (uint32_t i = 0; i < n->leases.n; i++)
		TURN_SEND(n, n->peer[i].replica, 0, disk_hangs, &(struct msg_disk_hangs){ n->self });
}
