#include "encrypt/census/encrypt_census.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/wait.h"
#include "cli/report.h"
#include "daemon/host_watch.h"
#include "encrypt/census/encrypt_archive.h"
#include "home/here.h"
#include "home/files/home_leftovers.h"
#include "settings/settings_file.h"

#define ANSWER_MS 3000
#define COUNT_MS 5000 /* for nodes that have just started */

const char *encrypt_census_kind_name(enum encrypt_census_kind kind)
{
	return process_state_key_metrics[kind].kind;
}

/* --- what processes tell */

static bool next_key(struct bytes *keys, struct msg_process_key *k)
{
	struct bytes part;

	while (msg_list_next(keys, &part) && msg_get_process_key(part, k, MSG_VERSION)) {
		if (k->use >= PROCESS_KEY_USES) /* a kind of a later version is still a file that needs its key */
			k->use = PROCESS_KEY_STORE;
		if (k->bytes > 0)
			return true;
	}
	return false;
}

/* Takes ownership of why. */
static void note_unknown(struct encrypt_census_host *h, char *why)
{
	if (h->unknown == NULL)
		h->unknown = why;
	else
		free(why);
}

/* All nodes of a host report the same secrets.  This host's leftovers are counted afresh from its files. */
static void read_process(struct encrypt_census_host *h, const char *name, struct msg_process_state m)
{
	const bool counted[ENCRYPT_CENSUS_KINDS] = {
		[ENCRYPT_CENSUS_SECRETS] = h->bytes[ENCRYPT_CENSUS_SECRETS].n > 0,
		[ENCRYPT_CENSUS_LEFTOVERS] = h->home != NULL,
	};
	bool counting = m.keys_counting, keyed = false;
	struct msg_process_key k;

	while (next_key(&m.keys, &k))
		if (k.use == PROCESS_KEY_WRITES && k.key != KEYRING_NONE) {
			key_tally_add(&h->writing, k.key, 0);
			keyed = true;
		} else if (k.use < ENCRYPT_CENSUS_KINDS && !counted[k.use]) {
			key_tally_add(&h->bytes[k.use], k.key, k.bytes);
		}
	h->keyed |= keyed || counting;
	h->plain |= !keyed && !counting;
	if (counting)
		note_unknown(h, mem_fmt("%s is still counting its files", name));
}

/* plain_bytes, lacked: as the agent has counted them.  To be freed; NULL: there is none. */
static char *find_archive_trouble(const char *home, const struct cluster *cluster, uint64_t plain_bytes,
                                  uint64_t lacked)
{
	char *option = home_option(home);
	struct buf why = { 0 };
	char *text;

	if (encrypt_archive_lacks_key(home, cluster)) {
		buf_fmt(&why, ENCRYPT_ARCHIVE_NO_KEY, home);
	} else if (lacked != KEYRING_NONE) {
		buf_fmt(&why,
		        "objects of the archive need its key " KEYRING_ID
		        ", which is missing; add it with `ddb-archive key --add FILE%s`",
		        lacked, option);
	} else if (plain_bytes > 0) {
		report_amount(&why, plain_bytes);
		buf_fmt(&why,
		        " of the archive are not encrypted; keep a copy of the archive's key, and then run "
		        "`ddb-archive key --rewrite%s`; if another host has done that, --count is enough",
		        option);
	} else if (encrypt_archive_has_left_plain(home, cluster)) {
		buf_fmt(&why,
		        "%s/archive is an earlier archive, and is not encrypted; delete it once you no longer need its "
		        "backups",
		        home);
	}
	text = why.n > 0 ? mem_copy(why.p, why.n) : NULL;
	buf_fini(&why);
	free(option);
	return text;
}

static void read_archive(struct encrypt_census *c, const char *home, const struct cluster *cluster,
                         const struct rpc_fanout *ask)
{
	uint64_t plain_bytes = 0, lacked = KEYRING_NONE;
	struct msg_process_state m;
	struct msg_process_key k;

	c->archive_away |= !rpc_fanout_state(ask, &m);
	c->archive_counts |= m.archive_counting;
	if (m.keys_counted_s > 0 && (c->archive_counted_s == 0 || m.keys_counted_s < c->archive_counted_s))
		c->archive_counted_s = m.keys_counted_s;
	while (next_key(&m.keys, &k))
		if (k.use == PROCESS_KEY_ARCHIVE) {
			key_tally_add(&c->archive, k.key, k.bytes);
			plain_bytes += k.key == KEYRING_NONE ? k.bytes : 0;
		} else if (k.use == PROCESS_KEY_ARCHIVE_WRITES) {
			key_tally_add(&c->archive_writing, k.key, 0);
		} else if (k.use == PROCESS_KEY_ARCHIVE_MISSING) {
			lacked = k.key;
		}
	if (c->archive_trouble == NULL)
		c->archive_trouble = find_archive_trouble(home, cluster, plain_bytes, lacked);
}

bool encrypt_census_is_needed(const char *home, const struct rpc_fanout *asks, size_t n)
{
	struct msg_process_state m;

	for (size_t i = 0; i < n; i++)
		if (strcmp(asks[i].kind, "archive") != 0 && rpc_fanout_state(&asks[i], &m) &&
		    (m.keys_counting || m.keys.n > 0))
			return true;
	return encrypt_files_have_source(home) || settings_file_is_on(home, SETTING_ENCRYPTION);
}

/* --- the files of this home */

static void add_leftovers(struct encrypt_census_host *h, const struct encrypt_files_node *n)
{
	struct key_tally left = { 0 };

	home_leftovers_tally(n->dir, n->removed, &left);
	key_tally_merge(&h->bytes[ENCRYPT_CENSUS_LEFTOVERS], &left);
	if (n->removed && left.n > (size_t)key_tally_has(&left, h->key) && h->removed == NULL)
		h->removed = mem_str(n->dir);
	key_tally_fini(&left);
}

static void read_files(struct encrypt_census_host *h)
{
	struct encrypt_files f;

	encrypt_files_read(h->home, &f);
	h->key = f.key;
	key_tally_merge(&h->bytes[ENCRYPT_CENSUS_SECRETS], &f.secrets);
	for (const struct encrypt_files_node *n = f.nodes; n < f.nodes + f.nodes_n; n++) {
		add_leftovers(h, n);
		if (!n->removed)
			key_tally_merge(&h->listed, &n->keys);
	}
	encrypt_files_fini(&f);
}

/* --- hosts */

struct adding {
	struct encrypt_census *c;
	const struct home_region *region;
	const struct cluster *cluster;
	size_t first; /* of the region's hosts */
};

/* Takes ownership of name. */
static struct encrypt_census_host *add_host(struct adding *a, char *name, bool here)
{
	struct encrypt_census_host h = { .name = name, .home = here ? mem_str(a->region->home) : NULL };

	if (here)
		read_files(&h);
	MEM_PUSH(a->c->hosts, a->c->hosts_n, h);
	return &a->c->hosts[a->c->hosts_n - 1];
}

/* With `only_new`, NULL for a host that is known already. */
static struct encrypt_census_host *host_at(struct adding *a, const char *addr, bool only_new)
{
	bool here = here_has_addr(a->region->home, addr);
	char *name = here && a->region->name != NULL ? mem_str(a->region->name)
	             : strncmp(addr, "tls:", 4) == 0 ? host_watch_name(a->cluster, addr)
	                                             : mem_str("local");

	for (struct encrypt_census_host *h = a->c->hosts + a->first; h < a->c->hosts + a->c->hosts_n; h++)
		if (here ? h->home != NULL : h->home == NULL && strcmp(h->name, name) == 0) {
			free(name);
			return only_new ? NULL : h;
		}
	return add_host(a, name, here);
}

static void add_answer(struct encrypt_census_host *h, const struct rpc_fanout *ask)
{
	struct msg_process_state m;

	if (h == NULL)
		return;
	if (rpc_fanout_state(ask, &m)) {
		read_process(h, ask->name, m);
	} else {
		h->away = true;
		note_unknown(h, mem_fmt("%s does not answer", ask->name));
	}
	if (h->home == NULL && h->writing.n > 0)
		h->key = h->writing.v[0].key;
}

/* A cluster file that people have written may lack a node. */
static void add_unlisted(struct adding *a, const struct cluster_state *state)
{
	for (size_t i = 0; i < state->nodes_n; i++)
		if (cluster_node(a->cluster, state->nodes[i].name) == NULL) {
			struct encrypt_census_host *h = add_host(a, mem_str(state->nodes[i].name), false);

			h->away = true;
			h->unknown = mem_fmt("node-%s is not in this host's cluster file", h->name);
		}
}

static bool is_kind(const struct rpc_fanout *ask, const char *kind)
{
	return ask->kind != NULL && strcmp(ask->kind, kind) == 0;
}

/* A router speaks for a host that has no node. */
void encrypt_census_add(struct encrypt_census *c, const struct home_region *region, const struct cluster *cluster,
                        const struct cluster_state *state, const struct rpc_fanout *asks, size_t n)
{
	struct adding a = { c, region, cluster, c->hosts_n };

	c->regions++;
	c->switches += settings_file_is_on(region->home, SETTING_ENCRYPTION);
	for (const struct rpc_fanout *ask = asks; ask < asks + n; ask++)
		if (is_kind(ask, "node") && (!state->active || cluster_state_node(state, ask->node->name) != NULL))
			add_answer(host_at(&a, ask->addr, false), ask);
	for (const struct rpc_fanout *ask = asks; ask < asks + n; ask++)
		if (is_kind(ask, "router"))
			add_answer(host_at(&a, ask->addr, true), ask);
		else if (is_kind(ask, "archive"))
			read_archive(c, region->home, cluster, ask);
	add_unlisted(&a, state);
}

static bool is_wanted(const char *home, const struct rpc_fanout *ask, bool only_here)
{
	if (is_kind(ask, "node") || is_kind(ask, "router"))
		return !only_here || here_has_addr(home, ask->addr);
	return !only_here && (is_kind(ask, "archive") || ask->type != MSG_metrics);
}

static void ask_cluster(struct encrypt_census *c, const struct home_region *region, const struct cluster *cluster,
                        bool only_here)
{
	size_t admins = only_here ? 0 : cluster->autoadmin.n, all, n = 0;
	struct rpc_fanout *asks = rpc_fanout_everyone(region->home, cluster, MSG_metrics, &all);
	struct cluster_state state = { 0 };
	struct msg_admin_done m;

	asks = mem_resize(asks, (all + admins) * sizeof *asks);
	if (admins > 0)
		rpc_fanout_autoadmins(region->home, cluster, asks + all, admin_report());
	for (size_t i = 0; i < all + admins; i++) { /* the wanted ones move to the front, in their order */
		struct rpc_fanout ask = asks[i];

		if (is_wanted(region->home, &ask, only_here)) {
			asks[i] = asks[n];
			asks[n++] = ask;
		}
	}
	rpc_fanout_all(region->home, cluster, asks, n, ANSWER_MS);
	if (rpc_fanout_active(asks + n - admins, admins, ADMIN_status, &m) == RESULT_OK)
		cluster_state_parse(&state, m.body);
	encrypt_census_add(c, region, cluster, &state, asks, n - admins);
	cluster_state_fini(&state);
	rpc_fanout_free(asks, all + admins);
}

static void ask_region(struct encrypt_census *c, const struct home_region *region, bool only_here)
{
	struct adding a = { .c = c, .region = region };
	struct cluster cluster = { 0 };
	struct encrypt_census_host *h;

	if (cluster_load(region->home, &cluster) == 0) {
		ask_cluster(c, region, &cluster, only_here);
	} else {
		h = add_host(&a, mem_str(region->name != NULL ? region->name : "local"), true);
		h->away = true;
		h->unknown = mem_fmt("%s/cluster cannot be read", region->home);
		c->regions++;
	}
	cluster_fini(&cluster);
}

void encrypt_census_ask(struct encrypt_census *c, const struct home_region *region)
{
	ask_region(c, region, false);
}

void encrypt_census_ask_here(struct encrypt_census *c, const struct home_region *region)
{
	ask_region(c, region, true);
}

static bool is_counting(const struct encrypt_census *c)
{
	for (size_t i = 0; i < c->hosts_n; i++)
		if (c->hosts[i].unknown != NULL && !c->hosts[i].away)
			return true;
	return c->archive_counts;
}

void encrypt_census_take(struct encrypt_census *c, const char *home)
{
	struct wait w = wait_begin(COUNT_MS, WAIT_CLUSTER);
	struct home_regions all;

	encrypt_files_regions(home, &all);
	do {
		encrypt_census_fini(c);
		for (size_t i = 0; i < all.n; i++)
			encrypt_census_ask(c, &all.v[i]);
	} while (is_counting(c) && wait_more(&w));
	home_region_fini(&all);
}

void encrypt_census_fini(struct encrypt_census *c)
{
	for (struct encrypt_census_host *h = c->hosts; h < c->hosts + c->hosts_n; h++) {
		for (enum encrypt_census_kind k = 0; k < ENCRYPT_CENSUS_KINDS; k++)
			key_tally_fini(&h->bytes[k]);
		key_tally_fini(&h->writing);
		key_tally_fini(&h->listed);
		free(h->name);
		free(h->home);
		free(h->unknown);
		free(h->removed);
	}
	free(c->hosts);
	free(c->archive_trouble);
	key_tally_fini(&c->archive);
	key_tally_fini(&c->archive_writing);
	*c = (struct encrypt_census){ 0 };
}

/* --- questions about a host */

void encrypt_census_keys_of(const struct encrypt_census_host *h, struct key_tally *out)
{
	if (h->key != KEYRING_NONE)
		key_tally_add(out, h->key, 0);
	key_tally_merge(out, &h->writing);
	for (enum encrypt_census_kind k = 0; k < ENCRYPT_CENSUS_KINDS; k++)
		key_tally_merge(out, &h->bytes[k]);
	key_tally_merge(out, &h->listed);
}

uint64_t encrypt_census_left(const struct encrypt_census_host *h, enum encrypt_census_kind kind)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < h->bytes[kind].n; i++)
		bytes += h->bytes[kind].v[i].key != h->key ? h->bytes[kind].v[i].bytes : 0;
	return bytes;
}

static bool has_only(const struct key_tally *t, uint64_t key)
{
	return t->n == (size_t)key_tally_has(t, key);
}

bool encrypt_census_shows_one_key(const struct encrypt_census_host *h)
{
	return !h->plain && has_only(&h->writing, h->key) && has_only(&h->listed, h->key) &&
	       has_only(&h->bytes[ENCRYPT_CENSUS_LOG], h->key) && has_only(&h->bytes[ENCRYPT_CENSUS_STORE], h->key) &&
	       has_only(&h->bytes[ENCRYPT_CENSUS_SECRETS], h->key);
}

bool encrypt_census_is_rewritten(const struct encrypt_census_host *h)
{
	return h->key != KEYRING_NONE && h->unknown == NULL && encrypt_census_shows_one_key(h);
}
