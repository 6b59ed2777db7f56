#include "settings/sizing_home.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/quantity.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "home/host_cert.h"
#include "os/diskfree.h"
#include "settings/settings_file.h"

static const enum setting size_settings[] = { SETTING_ROUTERS, SETTING_NODES, SETTING_CORES, SETTING_HOST_MEMORY };
static const enum setting budget_settings[SIZING_BUDGETS] = {
	[SIZING_BLOCKS] = SETTING_MEMORY,
	[SIZING_VECTORS] = SETTING_VECTOR_MEMORY,
	[SIZING_ANSWERS] = SETTING_ANSWER_MEMORY,
	[SIZING_REQUESTS] = SETTING_REQUEST_MEMORY,
};

bool sizing_home_reads(enum setting id)
{
	return settings_info(id)->group == SETTING_IN_SIZING;
}

static struct resources resources_allowed(const struct settings_state *s)
{
	uint64_t cores = settings_state_number(s, SETTING_CORES), bytes = settings_state_number(s, SETTING_HOST_MEMORY);
	struct resources r = resources_available("");

	if (settings_state_text(s, SETTING_CORES) == NULL)
		cores = settings_number(settings_info(SETTING_CORES), getenv(SIZING_HOME_ENV_CORES));
	if (cores > 0 && cores <= RESOURCES_CORES_MAX)
		r.cores = (unsigned)cores;
	if (bytes > 0)
		r.memory_bytes = bytes;
	return r;
}

static unsigned chosen_count(const struct settings_state *s, enum setting id)
{
	return settings_is_auto(settings_state_text(s, id)) ? SIZING_AUTO : (unsigned)settings_state_number(s, id);
}

/* In a cluster file that was written by hand, an address may need a lookup.  The node's directory needs none. */
static bool is_node_of_home(const char *home, const char *own_addr, const struct cluster_node *n)
{
	char *dir;
	bool here;

	if (bytes_starts(bytes_str(n->addr), BYTES_LIT("unix:")))
		return true;
	if (own_addr != NULL)
		return cluster_is_at(n->addr, own_addr);
	dir = mem_fmt("node-%s", n->name);
	here = home_has(home, dir);
	free(dir);
	return here;
}

static void count_nodes(const char *home, const struct cluster *c, struct sizing_host *h)
{
	char *own_addr = c->hosts_n > 0 ? host_cert_addr(home) : NULL;
	struct settings_list zones = { 0 };

	for (const struct cluster_node *n = c->nodes; n < c->nodes + c->nodes_n; n++)
		if (is_node_of_home(home, own_addr, n)) {
			h->nodes_now++;
			settings_list_set(&zones, n->zone, "");
		}
	h->zones = (unsigned)zones.n;
	settings_list_fini(&zones);
	free(own_addr);
}

/* The routers of joined hosts without a memds spread over the hosts that have one. */
static unsigned count_guests(const char *home, const struct cluster *c)
{
	const struct cluster_host *self = c->hosts_n > c->memds.n ? host_cert_self(home, c) : NULL;
	unsigned guests = 0;
	bool serves = false;

	for (size_t i = 0; self != NULL && i < c->hosts_n; i++) {
		bool has_memds = false;

		for (size_t k = 0; k < c->memds.n; k++)
			has_memds |= cluster_is_at(c->memds.v[k], c->hosts[i].addr);
		guests += has_memds ? 0 : c->hosts[i].routers;
		serves |= has_memds && &c->hosts[i] == self;
	}
	return serves ? guests / (unsigned)c->memds.n : 0;
}

struct sizing_host sizing_home_facts(const char *home, const struct cluster *c, const struct settings_state *s)
{
	enum setting_source source = settings_state_source(s, SETTING_NODES);
	struct sizing_host h = { .resources = resources_allowed(s),
		                 .routers = chosen_count(s, SETTING_ROUTERS),
		                 .nodes = chosen_count(s, SETTING_NODES) };
	const char *vectors = getenv(SIZING_HOME_ENV_VECTORS);
	struct home_regions regions;
	struct diskfree disk;

	for (enum sizing_budget b = 0; b < SIZING_BUDGETS; b++) {
		h.budget[b].given = settings_state_source(s, budget_settings[b]) != SETTING_FROM_DEFAULT;
		h.budget[b].bytes = settings_state_number(s, budget_settings[b]);
	}
	if (!h.budget[SIZING_VECTORS].given && vectors != NULL)
		h.budget[SIZING_VECTORS].given = quantity_size(vectors, &h.budget[SIZING_VECTORS].bytes);
	if (home == NULL)
		return h;
	home_region_list(home, &regions);
	h.regions = (unsigned)regions.n;
	home_region_fini(&regions);
	h.in_memory = home_memory_is(home);
	if (diskfree_of(home, &disk)) {
		h.disk_bytes = disk.size;
		h.disk_free_bytes = disk.free;
	}
	if (c == NULL || c->nodes_n == 0)
		return h;
	count_nodes(home, c, &h);
	h.guests = count_guests(home, c);
	/* On a single host the flag is for the first start, and must not undo `ddb node add` or `remove`. */
	if (source == SETTING_FROM_FLAG && c->hosts_n == 0)
		h.nodes = 0;
	else
		h.may_shrink = h.nodes != 0 && h.nodes != SIZING_AUTO &&
		               (source != SETTING_FROM_DEFAULT || c->hosts_n > 0);
	return h;
}

struct sizing sizing_home(const char *home, const struct cluster *c, const struct settings_state *s)
{
	struct sizing_host h = sizing_home_facts(home, c, s);

	return sizing_derive(&h);
}

static void note_derived(struct settings_state *s, enum setting id, uint64_t value)
{
	struct buf text = { 0 };

	settings_put_number(settings_info(id), value, &text);
	settings_list_put(&s->derived, settings_info(id)->name, buf_view(&text));
	buf_fini(&text);
}

struct sizing sizing_home_note(const struct sizing_host *h, struct settings_state *s)
{
	struct sizing z = sizing_derive(h);

	note_derived(s, SETTING_ROUTERS, z.routers);
	note_derived(s, SETTING_NODES, z.nodes);
	note_derived(s, SETTING_CORES, h->resources.cores);
	note_derived(s, SETTING_HOST_MEMORY, h->resources.memory_bytes >> 20 << 20);
	for (enum sizing_budget b = 0; b < SIZING_BUDGETS; b++)
		note_derived(s, budget_settings[b], z.bytes[b]);
	return z;
}

/* The home's own directory changes when a node makes its directory there. */
static bool has_home_changed(struct sizing_home_budgets *b, const char *home)
{
	char *path = mem_fmt("%s/cluster", home);
	bool changed = file_watch_has_changed(&b->cluster, path);

	free(path);
	return file_watch_has_changed(&b->home, home) || changed;
}

void sizing_home_follow(struct sizing_home_budgets *b, const char *home, const struct cluster *c,
                        struct settings_state *s)
{
	bool is_first = b->bytes[SIZING_BLOCKS] == 0, is_read;
	struct cluster now = { 0 };
	struct sizing_host h;
	struct sizing z;

	if (!has_home_changed(b, home) && b->loads == s->loads && !is_first)
		return;
	log_mute(true); /* those who follow the cluster file report its mistakes */
	is_read = is_first || cluster_load(home, &now) == 0;
	log_mute(false);
	b->loads = is_read ? s->loads : 0;
	if (!is_read)
		return;
	h = sizing_home_facts(home, is_first ? c : &now, s);
	z = sizing_home_note(&h, s);
	memcpy(b->bytes, z.bytes, sizeof b->bytes);
	b->disk = z.disk;
	cluster_fini(&now);
}

uint64_t sizing_home_disk_limit(const struct sizing_home_budgets *b, struct settings_state *s, enum setting id)
{
	uint64_t bytes = settings_state_number(s, id);

	if (settings_state_source(s, id) != SETTING_FROM_DEFAULT || bytes <= b->disk.limit_bytes)
		return bytes;
	note_derived(s, id, b->disk.limit_bytes);
	return b->disk.limit_bytes;
}

const char *sizing_home_needs_level(const struct settings_list *stored, bool is_joined)
{
	for (size_t i = 0; i < ARRAY_LEN(size_settings); i++) {
		const struct setting_info *info = settings_info(size_settings[i]);
		const char *value = settings_list_get(stored, info->name);

		if (value != NULL && (info->id != SETTING_ROUTERS || settings_is_auto(value) ||
		                      (is_joined && settings_number(info, value) > 1)))
			return info->name;
	}
	return NULL;
}

void sizing_home_adopt(struct settings_state *s)
{
	for (size_t i = 0; i < ARRAY_LEN(size_settings); i++) {
		const struct setting_info *info = settings_info(size_settings[i]);
		const char *flag = settings_list_get(&s->flags, info->name);

		if (flag != NULL || info->automatic)
			settings_list_set(&s->defaults, info->name, flag != NULL ? flag : SETTINGS_AUTO);
		if (settings_list_get(settings_state_of_host(s), info->name) == NULL) /* else the flag must win */
			settings_state_flag(s, info->id, NULL);
	}
}

int sizing_home_save(const char *home, const struct settings_state *s)
{
	return s->defaults.n > 0 ? settings_file_save(home, SETTINGS_FILE_DEFAULTS, &s->defaults) : 0;
}
