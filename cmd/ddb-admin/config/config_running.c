#include "config/config_running.h"

#include <stdlib.h>
#include <string.h>

#include "admin/restart.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_fanout.h"
#include "home/here.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "settings/settings_state.h"

#define WAIT_MS 3000

static enum setting_program program_of(const char *kind)
{
	static const struct {
		const char *kind;
		enum setting_program program;
	} kinds[] = {
		{ "supervisor", SETTING_BY_UP }, { "router", SETTING_BY_ROUTER },
		{ "node", SETTING_BY_NODE },     { "autoadmin", SETTING_BY_AUTOADMIN },
		{ "relay", SETTING_BY_RELAY },   { "archive", SETTING_BY_ARCHIVE },
	};

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (strcmp(kinds[i].kind, kind) == 0)
			return kinds[i].program;
	return SETTING_BY_OTHER;
}

static void read_running(struct bytes settings, struct config_process *p)
{
	struct msg_process_setting m;
	struct bytes part;

	while (msg_list_next(&settings, &part) && msg_get_process_setting(part, &m, MSG_VERSION)) {
		char *name = mem_copy(m.name.p, m.name.n), *value = mem_copy(m.value.p, m.value.n);

		settings_list_set(m.from_flag ? &p->flags : &p->stored, name, value);
		free(value);
		free(name);
	}
}

/* The supervisor first, then the daemons of this host. */
static struct rpc_fanout *list_own(const char *home, const struct cluster *c, size_t *n)
{
	size_t all_n;
	struct rpc_fanout *all = rpc_fanout_everyone(home, c, MSG_metrics, &all_n), *own = NULL;

	*n = 0;
	MEM_PUSH(own, *n,
	         (struct rpc_fanout){ .name = mem_str("the supervisor"),
	                              .kind = "supervisor",
	                              .addr = cluster_addr(home, CLUSTER_SUPERVISOR),
	                              .type = MSG_metrics });
	for (size_t i = 0; i < all_n; i++)
		if (here_has_addr(home, all[i].addr)) {
			MEM_PUSH(own, *n, all[i]);
			all[i] = (struct rpc_fanout){ 0 };
		}
	rpc_fanout_free(all, all_n);
	return own;
}

static char *restart_of(const char *home, struct bytes told)
{
	struct msg_process_host host;
	char *first, *option, *command;

	if (!msg_get_process_host(told, &host, MSG_VERSION) || home_memory_is(home))
		return NULL;
	first = home_region_first(home);
	option = home_option(first);
	command = restart_command(&host, option);
	free(option);
	free(first);
	return command;
}

void config_running_ask(const char *home, const struct cluster *c, struct config_running *out)
{
	size_t n;
	struct rpc_fanout *asks = list_own(home, c, &n);
	struct buf earlier = { 0 };

	*out = (struct config_running){ 0 };
	for (size_t i = 0; i < n; i++)
		msg_put_metrics(&asks[i].body, &(struct msg_metrics){ .host = 1 }, MSG_VERSION);
	rpc_fanout_all(home, c, asks, n, WAIT_MS);
	for (const struct rpc_fanout *a = asks; a < asks + n; a++) {
		struct config_process p = { .program = program_of(a->kind) };
		struct msg_process_state m;

		if (!rpc_fanout_state(a, &m))
			continue;
		if (out->restart == NULL)
			out->restart = restart_of(home, m.host);
		if (m.has_settings) {
			read_running(m.settings, &p);
			p.name = mem_str(a->name);
			MEM_PUSH(out->v, out->n, p);
		} else {
			buf_fmt(&earlier, "%s%s", earlier.n > 0 ? ", " : "", a->name);
		}
	}
	if (earlier.n > 0)
		log_warn("these processes run an earlier version, and keep their old settings until restarted: %.*s",
		         BYTES_ARG(earlier));
	buf_fini(&earlier);
	rpc_fanout_free(asks, n);
}

void config_running_fini(struct config_running *r)
{
	for (size_t i = 0; i < r->n; i++) {
		free(r->v[i].name);
		settings_list_fini(&r->v[i].flags);
		settings_list_fini(&r->v[i].stored);
	}
	free(r->v);
	free(r->restart);
	*r = (struct config_running){ 0 };
}

const char *config_running_flag(const struct config_running *r, const struct setting_info *s)
{
	const char *value = NULL;

	for (size_t i = 0; i < r->n && value == NULL; i++)
		value = settings_list_get(&r->v[i].flags, s->name);
	return value;
}

const char *config_running_derived(const struct config_running *r, const struct setting_info *s)
{
	char *name = mem_fmt(SETTINGS_STATE_DERIVED "%s", s->name);
	const char *value = NULL;

	for (size_t i = 0; i < r->n; i++) {
		const char *own = settings_list_get(&r->v[i].stored, name);

		if (own != NULL && (value == NULL || (s->programs & r->v[i].program) != 0))
			value = own;
	}
	free(name);
	return value;
}

const struct config_process *config_running_behind(const struct config_running *r, const struct setting_info *s,
                                                   const char *stored, const char **value)
{
	const char *wanted = stored != NULL ? stored : s->fallback;

	for (const struct config_process *p = r->v; p < r->v + r->n; p++) {
		const char *own = settings_list_get(&p->stored, s->name);

		if ((s->programs & p->program) == 0 || settings_list_get(&p->flags, s->name) != NULL)
			continue;
		*value = own != NULL ? own : s->fallback;
		if (*value != NULL && wanted != NULL ? strcmp(*value, wanted) != 0 : *value != wanted)
			return p;
	}
	return NULL;
}
