#include "client/client_peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "settings/copy/settings_copy.h"

static void drop(struct client_peers *p, size_t i)
{
	struct client_async *client = p->v[i].client;

	p->v[i] = p->v[--p->n];
	client_async_free(client);
}

static void follow(struct client_peers *p, uv_loop_t *loop, const char *home, const struct cluster_peer *peer)
{
	struct client_async *client = client_peers_find(p, peer->region);
	char *in_home = NULL;

	if (client == NULL) {
		client = client_async_new(loop);
		if (client == NULL)
			return;
		snprintf(p->v[p->n].region, sizeof p->v[p->n].region, "%s", peer->region);
		p->v[p->n++].client = client;
	}
	if (peer->cacert != NULL && peer->cacert[0] != '/')
		in_home = mem_fmt("%s/%s", home, peer->cacert);
	client_async_aim(client, &peer->urls, in_home != NULL ? in_home : peer->cacert);
	free(in_home);
}

void client_peers_follow(struct client_peers *p, uv_loop_t *loop, const char *home, const struct cluster *c)
{
	for (size_t i = p->n; i-- > 0;)
		if (cluster_peer(c, p->v[i].region) == NULL)
			drop(p, i);
	for (size_t i = 0; i < c->peers_n; i++)
		follow(p, loop, home, &c->peers[i]);
}

void client_peers_fini(struct client_peers *p)
{
	while (p->n > 0)
		drop(p, p->n - 1);
}

struct client_async *client_peers_find(const struct client_peers *p, const char *region)
{
	for (size_t i = 0; i < p->n; i++)
		if (strcmp(p->v[i].region, region) == 0)
			return p->v[i].client;
	return NULL;
}

struct client_async_load client_peers_load(const struct client_peers *p)
{
	struct client_async_load all = { 0 };

	for (size_t i = 0; i < p->n; i++) {
		struct client_async_load one = client_async_load(p->v[i].client);

		all.requests += one.requests;
		all.bytes += one.bytes;
	}
	return all;
}

void client_peers_key_refresh(struct client_peers_key *k, const char *home, const struct cluster_peer *peer,
                              uint64_t now_ms)
{
	struct cred *fresh;
	char *path;

	if (k->read_ms != 0 && now_ms < k->read_ms + CLIENT_PEERS_KEY_MS)
		return;
	k->read_ms = now_ms;
	path = peer->profile != NULL ? settings_copy_path(home, SETTINGS_COPY_PEER_KEY, peer->region)
	                             : mem_fmt("%s/credentials", home);
	fresh = path != NULL ? cred_open(path, true, k->error) : cred_stored(peer->profile, k->error);
	free(path);
	if (fresh != NULL) {
		cred_free(k->cred);
		k->cred = fresh;
	}
}

void client_peers_key_forget(struct client_peers_key *k)
{
	cred_free(k->cred);
	*k = (struct client_peers_key){ .cred = NULL };
}
