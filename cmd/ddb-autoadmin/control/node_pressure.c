#include "control/node_pressure.h"

#include "nodes/replicas.h"

#define EVERY_MS 1000
#define ASK_MS 2000

static void on_pressure(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_pressure_told m;

	n->pressure.asking = false;
	/* Nodes of earlier versions do not know this request. */
	if (outcome != CORE_ANSWERED || type != MSG_pressure_told || !msg_get_pressure_told(body, &m, MSG_VERSION))
		return;
	n->pressure.answers++;
	n->pressure.answered_at = n->a->now;
	n->pressure.now = m.pressure;
	n->pressure.disk_bytes = m.disk_bytes;
	n->pressure.free_bytes = m.free_bytes < m.disk_bytes ? m.free_bytes : m.disk_bytes;
	n->pressure.disk_low = m.disk_low != 0;
	replicas_heat_reported(n, m.groups);
}

void node_pressure_ask(struct autoadmin_node *n)
{
	if (n->pressure.asking || n->a->now < n->pressure.ask_at ||
	    !peer_call(n->peer, MSG_pressure_ask, BYTES_NONE, ASK_MS, on_pressure, n))
		return;
	n->pressure.asking = true;
	n->pressure.ask_at = n->a->now + EVERY_MS;
}
