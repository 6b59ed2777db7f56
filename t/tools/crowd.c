/*
 * crowd: all nodes of a cluster file, as processes that answer what they are asked about metrics, and nothing else.
 * usage: crowd HOME
 * Prints a line for each A_PROCESS of them when they listen.  They end when it does.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "home/cluster.h"
#include "base/log.h"
#include "net/net.h"

#define A_PROCESS 50                                     /* one for all would take long to say which files it has open */

static void on_message(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	(void)arg, (void)rid, (void)type, (void)body;
	net_conn_drop(c, "only metrics are answered here");
}

/* The nodes from `first` on. */
static int serve(const char *home, const struct cluster *c, size_t first)
{
	struct net_identity id = { .role = NET_NODE, .name = "crowd" };
	uv_loop_t loop;
	struct net *n;

	memcpy(id.cluster, c->id, sizeof id.cluster);
	id.tls = cluster_tls(home);
	uv_loop_init(&loop);
	n = net_new(&loop, &id);
	for (size_t i = first; i < first + A_PROCESS && i < c->nodes_n; i++)
		if (net_listen(n, cluster_addr(home, c->nodes[i].addr), on_message, NULL) == NULL)
			return 1;
	puts("ready");
	fflush(stdout);
	uv_run(&loop, UV_RUN_DEFAULT);
	return 1;
}

int main(int argc, char **argv)
{
	struct cluster c;

	log_open("crowd");
	if (argc != 2 || cluster_load(argv[1], &c) != 0) {
		fprintf(stderr, "usage: crowd HOME\n");
		return 2;
	}
	for (size_t i = 0; i < c.nodes_n; i += A_PROCESS)
		if (fork() == 0) {
			prctl(PR_SET_PDEATHSIG, SIGTERM);
			return serve(argv[1], &c, i);
		}
	return pause();
}
