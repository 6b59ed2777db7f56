#include "health/link_faults.h"

#include <stdlib.h>

#include "proto/metrics_parse.h"
#include "base/mem.h"

static enum net_report_state state_of(struct bytes name)
{
	for (enum net_report_state s = NET_REPORT_DETOUR; s < NET_REPORT_STATES; s++)
		if (bytes_is(name, net_report_states[s]))
			return s;
	return NET_REPORT_SILENT;
}

void link_faults_read(struct link_faults *l, const char *from, struct bytes metrics)
{
	struct metrics_parse_sample s;

	while (metrics_parse_next(&metrics, &s)) {
		bool lossy = bytes_is(s.name, NET_REPORT_LOSS);
		struct link_fault f = { .state = NET_REPORT_DIRECT };
		struct bytes to, via;

		if (!lossy && !bytes_is(s.name, NET_REPORT_FAULT))
			continue;
		to = metrics_parse_label(&s, "to");
		via = metrics_parse_label(&s, "via");
		f.from = mem_str(from);
		f.to = mem_copy(to.p, to.n);
		f.via = via.n > 0 ? mem_copy(via.p, via.n) : NULL;
		if (!lossy)
			f.state = state_of(metrics_parse_label(&s, "state"));
		*(lossy ? &f.loss : &f.seconds) = s.value;
		MEM_PUSH(l->v, l->n, f);
	}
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
