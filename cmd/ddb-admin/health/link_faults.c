#include "health/link_faults.h"

#include <stdlib.h>

#include "base/mem.h"
#include "proto/msg.h"

void link_faults_read(struct link_faults *l, const char *from, struct bytes links)
{
	struct msg_process_link m;
	struct bytes part;

	while (msg_list_next(&links, &part) && msg_get_process_link(part, &m, MSG_VERSION))
		MEM_PUSH(l->v, l->n,
		         (struct link_fault){ mem_str(from), mem_copy(m.to.p, m.to.n),
		                              m.via.n > 0 ? mem_copy(m.via.p, m.via.n) : NULL,
		                              m.state < NET_REPORT_STATES ? m.state : NET_REPORT_SILENT, m.seconds,
		                              m.loss / 1000.0,
		                              m.fault <= NET_PATH_BLACK_HOLE ? m.fault : NET_PATH_FLAPPING, m.rtt_ms });
}

void link_faults_fini(struct link_faults *l)
{
	for (size_t i = 0; i < l->n; i++) {
		free(l->v[i].from);
		free(l->v[i].to);
		free(l->v[i].via);
	}
	free(l->v);
	*l = (struct link_faults){ 0 };
}

bool link_faults_stalls(const struct link_fault *f)
{
	return f->state != NET_REPORT_DIRECT || f->fault == NET_PATH_FLAPPING || f->fault == NET_PATH_BLACK_HOLE;
}
