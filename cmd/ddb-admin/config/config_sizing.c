#include "config/config_sizing.h"

#include "base/log.h"
#include "cli/figure.h"
#include "settings/sizing_home.h"

/* The processes may be in another control group than this command. */
static void take_running(const struct config_running *running, struct settings_state *s)
{
	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const char *value = config_running_flag(running, settings_info(id));

		if (value == NULL && (id == SETTING_CORES || id == SETTING_HOST_MEMORY) &&
		    settings_state_text(s, id) == NULL)
			value = config_running_derived(running, settings_info(id));
		settings_state_flag(s, id, value);
	}
}

static void warn_of_memory(struct sizing_host h, const struct sizing *z)
{
	struct sizing ample;

	if (z->total_bytes > h.resources.memory_bytes)
		log_warn("the caches and buffers may take more memory than the host has; check the *-memory settings");
	h.resources.memory_bytes = settings_info(SETTING_HOST_MEMORY)->max;
	ample = sizing_derive(&h);
	if (ample.routers > z->routers || ample.nodes > z->nodes)
		log_warn("memory limits the automatic sizing; with more memory, the cores are enough for routers = %u "
		         "and nodes = %u",
		         ample.routers, ample.nodes);
}

void config_sizing_tell(const char *home, const struct cluster *c, const struct config_running *running,
                        struct settings_state *s)
{
	struct sizing_host h;
	struct sizing z;
	bool resizes;

	take_running(running, s);
	h = sizing_home_facts(home, c, s);
	z = sizing_derive(&h);
	resizes = !z.keeps_nodes && h.nodes_now != z.nodes * h.zones;
	if (resizes) {
		h.nodes_now = z.nodes * h.zones;
		z = sizing_derive(&h);
	}
	log_info("this host is sized for %u router%s and %u node%s, whose caches and buffers may take %s of its %s",
	         z.routers, z.routers == 1 ? "" : "s", h.nodes_now, h.nodes_now == 1 ? "" : "s",
	         figure_bytes(z.total_bytes).text, figure_bytes(h.resources.memory_bytes).text);
	warn_of_memory(h, &z);
	if (resizes && running->n > 0)
		log_info("nodes are added or removed in the background; `ddb status` shows the progress");
}
