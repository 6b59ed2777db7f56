/* admission: hosts that share an authority, on one loop.  Each has a home with its own key and its own cluster file. */
#include "home/admission.h"

#include <string.h>

#include "../net/net_world.h"
#include "home/host_cert.h"

enum { A, B, C, HOSTS }; /* A dials, B listens as node b; C stands in for either */

struct hosts {
	struct world *w;
	char *home[HOSTS], *log;
	uint8_t key[HOSTS][CLUSTER_KEY_BYTES];
	struct admission here, there;
	int terminal, changes;
};

static const char *const names[] = { "a", "b", "c" };

/* listed: a bit for each host.  All certificates have the same address, so only the file tells the hosts apart. */
static void write_file(struct hosts *h, int whose, unsigned listed, const char *addr_of_c)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };

	memcpy(c.id, here_id.cluster, sizeof c.id);
	for (int i = 0; i < HOSTS; i++)
		if (listed & 1u << i) {
			const char *addr = i == C && addr_of_c != NULL ? addr_of_c : own_host();
			char *at = mem_fmt("tls:%s:7000", addr);

			CHECK(cluster_add_host(&c, names[i], addr, h->key[i]) == NULL);
			cluster_add_node(&c, (uint32_t)i + 1, names[i], names[i], at, (uint32_t)i + 11);
			free(at);
		}
	CHECK_INT(cluster_save(h->home[whose], &c), 0);
	cluster_fini(&c);
}

static void hosts_init(struct hosts *h)
{
	struct buf ca = { 0 }, key = { 0 };

	*h = (struct hosts){ .w = world_new() };
	file_stop_syncing();
	cert_authority(here_id.cluster, CERT_AUTHORITY_DAYS, &ca, &key);
	for (int i = 0; i < HOSTS; i++) {
		h->home[i] = mem_fmt("%s/%s", h->w->dir, names[i]);
		CHECK_INT(mkdir(h->home[i], 0700), 0);
		CHECK(host_cert_make_key(h->home[i], h->key[i]));
		CHECK(host_cert_put_authority(h->home[i], buf_view(&ca), buf_view(&key)));
		CHECK(host_cert_issue(h->home[i], here_id.cluster, own_host()));
	}
	for (int i = 0; i < HOSTS; i++)
		write_file(h, i, 7, NULL);
	snprintf(h->w->addr, sizeof h->w->addr, "tls:%s:7000", own_host());
	h->log = mem_fmt("%s/log", h->w->dir);
	h->terminal = dup(2);
	assert(freopen(h->log, "we", stderr) != NULL);
	buf_fini(&ca);
	buf_fini(&key);
}

static void on_changed(void *arg)
{
	((struct hosts *)arg)->changes++;
}

static struct net *start(struct hosts *h, int host, struct admission *a, const char *node, uint32_t incarnation)
{
	char *tls = cluster_tls(h->home[host]);
	struct net_identity id = here_id;
	struct cluster c;
	struct net *n;

	id.tls = tls;
	if (node != NULL) {
		id.role = NET_NODE;
		id.name = node;
		id.incarnation = incarnation;
	}
	n = net_new(&h->w->loop, &id);
	CHECK_INT(cluster_load(h->home[host], &c), 0);
	admission_open(a, &h->w->loop, n, h->home[host], &c, on_changed, h);
	cluster_fini(&c);
	free(tls);
	return n;
}

/* A, as a router or as the node `as`, dials the host `to`, which says that it is the node `node`. */
static void dial(struct hosts *h, const char *as, uint32_t incarnation, int to, const char *node)
{
	struct world *w = h->w;

	net_free(w->here);
	net_free(w->there);
	w->here = start(h, A, &h->here, as, incarnation);
	w->there = start(h, to, &h->there, node, 99);
	w->server = net_listen(w->there, w->addr, on_request, w);
	CHECK(w->server != NULL);
	w->peer = net_dial(w->here, w->addr, on_up, w);
	net_expect(w->peer, NET_NODE);
}

static int times_said(const struct hosts *h, const char *text)
{
	struct buf log = { 0 };
	int n = 0;

	CHECK_INT(file_read(h->log, &log), 0);
	buf_u8(&log, 0);
	for (const char *p = (const char *)log.p; (p = strstr(p, text)) != NULL; p++)
		n++;
	buf_fini(&log);
	return n;
}

static void hosts_fini(struct hosts *h)
{
	dup2(h->terminal, 2);
	close(h->terminal);
	net_free(h->w->here);
	net_free(h->w->there);
	h->w->here = h->w->there = NULL;
	admission_close(&h->here);
	admission_close(&h->there);
	world_free(h->w);
	for (int i = 0; i < HOSTS; i++)
		free(h->home[i]);
	free(h->log);
}

TEST(a_listed_host_passes_for_its_node_in_a_later_incarnation)
{
	struct hosts h;

	hosts_init(&h);
	dial(&h, "node-a", 50, B, "node-b");
	WAIT(h.w, h.w->ups == 1);
	CHECK(ask(h.w, 1, PATIENCE_MS));
	WAIT(h.w, h.w->ended == 1);
	CHECK(h.w->calls[1].outcome == NET_ANSWERED && h.w->got_number == 1 && h.w->got_incarnation == 50);
	hosts_fini(&h);
}

TEST(a_host_is_refused_until_it_is_listed_and_each_side_says_so_once)
{
	struct hosts h;

	hosts_init(&h);
	write_file(&h, B, 1u << B, NULL);
	dial(&h, NULL, 0, B, "node-b");
	WAIT(h.w, h.w->there->refused >= 3);
	CHECK_INT(h.w->ups, 0);
	CHECK_INT(times_said(&h, "refused here at"), 1);
	CHECK_INT(times_said(&h, "cannot connect: refused: the host's key is not in the cluster file"), 1);
	CHECK_INT(times_said(&h, "needs an empty home and `ddb join`"), 2);
	write_file(&h, B, 7, NULL);
	WAIT(h.w, h.w->ups == 1);
	hosts_fini(&h);
}

TEST(the_open_connection_of_a_removed_client_is_closed)
{
	struct hosts h;

	hosts_init(&h);
	dial(&h, NULL, 0, B, "node-b");
	WAIT(h.w, h.w->ups == 1 && h.changes == 2);
	write_file(&h, B, 1u << B | 1u << C, NULL);
	WAIT(h.w, h.w->downs == 1 && times_said(&h, "cannot connect: refused: the host's key") == 1);
	CHECK(h.w->ups == 1 && h.changes == 3);
	hosts_fini(&h);
}

TEST(the_open_connection_to_a_removed_server_is_closed)
{
	struct hosts h;

	hosts_init(&h);
	dial(&h, NULL, 0, B, "node-b");
	WAIT(h.w, h.w->ups == 1);
	write_file(&h, A, 1u << A | 1u << C, NULL);
	WAIT(h.w, times_said(&h, "it refuses this process: the host's key is not in the cluster file") == 1);
	CHECK(h.w->ups == 1 && h.w->downs == 1 && times_said(&h, "cannot connect: the host's key") == 1);
	hosts_fini(&h);
}

TEST(a_host_does_not_pass_for_the_node_or_incarnation_of_another)
{
	static const struct {
		const char *as;
		uint32_t incarnation;
	} cases[] = { { "node-c", 50 }, { "node-a", 13 }, { "node-z", 50 } };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct hosts h;

		hosts_init(&h);
		dial(&h, cases[i].as, cases[i].incarnation, B, "node-b");
		WAIT(h.w, times_said(&h, "does not have this node on this host") == 2);
		CHECK_INT(h.w->ups, 0);
		hosts_fini(&h);
	}
}

TEST(a_host_does_not_pass_at_the_address_of_another)
{
	struct hosts h;

	hosts_init(&h);
	write_file(&h, A, 7, "c.example");
	dial(&h, NULL, 0, C, "node-c");
	WAIT(h.w, times_said(&h, "the host that answers has another address") == 2);
	CHECK_INT(h.w->ups, 0);
	hosts_fini(&h);
}

TEST(a_file_with_a_mistake_changes_nothing)
{
	struct hosts h;
	char *path;

	hosts_init(&h);
	dial(&h, NULL, 0, B, "node-b");
	path = mem_fmt("%s/cluster", h.home[B]);
	CHECK_INT(file_replace(path, BYTES_LIT("format 7\nhost\n"), 0), 0);
	WAIT(h.w, h.w->ups == 1);
	CHECK_INT(times_said(&h, "cluster: line 2"), 1);
	free(path);
	hosts_fini(&h);
}

#define X CHECK_ONE
CHECK_MAIN(X(a_listed_host_passes_for_its_node_in_a_later_incarnation) X(a_host_is_refused_until_it_is_listed_and_each_side_says_so_once)
	X(the_open_connection_of_a_removed_client_is_closed) X(the_open_connection_to_a_removed_server_is_closed)
	X(a_host_does_not_pass_for_the_node_or_incarnation_of_another) X(a_host_does_not_pass_at_the_address_of_another)
	X(a_file_with_a_mistake_changes_nothing))
