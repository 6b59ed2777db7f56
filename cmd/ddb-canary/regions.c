#include "regions.h"

#include <stdlib.h>
#include <string.h>

#include "aws/profile.h"
#include "base/mem.h"
#include "home/home.h"

#define CLIENT_USES 60 /* then a new connection is made */

/* --- the list ----------------------------------------------------------------------------------------------------- */

static bool is_listed(const struct regions *r, const char *name)
{
	for (unsigned i = 0; i < r->n; i++)
		if (strcmp(r->v[i].name, name) == 0)
			return true;
	return false;
}

static struct regions_one *add(struct regions *r, const char *name, const char *profile, struct buf *why)
{
	if (r->n == FAILOVER_REGIONS_MAX) {
		buf_fmt(why, "a canary can probe at most %d regions; choose some with --failover",
		        FAILOVER_REGIONS_MAX);
		return NULL;
	}
	r->v[r->n] = (struct regions_one){ .name = mem_str(name), .profile = mem_str_or_null(profile) };
	return &r->v[r->n++];
}

static bool add_peer(struct regions *r, const struct cluster_peer *peer, const char *profile, struct buf *why)
{
	struct regions_one *one = add(r, peer->region, peer->profile != NULL ? peer->profile : profile, why);

	if (one == NULL)
		return false;
	for (size_t i = 0; i < peer->urls.n; i++)
		MEM_PUSH(one->urls.v, one->urls.n, mem_str(peer->urls.v[i]));
	if (peer->cacert != NULL)
		one->cacert = peer->cacert[0] == '/' ? mem_str(peer->cacert) : mem_fmt("%s/%s", r->home, peer->cacert);
	return true;
}

static bool add_urls(struct regions *r, const char *name, char *urls, const char *profile, struct buf *why)
{
	struct regions_one *one = add(r, name, profile, why);

	while (one != NULL && urls != NULL)
		MEM_PUSH(one->urls.v, one->urls.n, mem_str(strsep(&urls, ",")));
	return one != NULL;
}

static bool add_other(struct regions *r, const char *option, const char *profile, const struct cluster *cluster,
                      struct buf *why)
{
	char *urls = mem_str(option), *name = strsep(&urls, "=");
	const struct cluster_peer *peer = cluster_peer(cluster, name);
	bool good = false;

	if (!cluster_is_name(name))
		buf_fmt(why, "--failover: \"%s\" is not of the form REGION or REGION=URL", option);
	else if (is_listed(r, name))
		buf_fmt(why, "--failover: the canary already probes %s", name);
	else if (urls != NULL)
		good = add_urls(r, name, urls, profile, why);
	else if (peer != NULL)
		good = add_peer(r, peer, profile, why);
	else
		buf_fmt(why,
		        "--failover: %s is not a remote region of this cluster; give its router's URL, as in %s=URL",
		        name, name);
	free(name);
	return good;
}

bool regions_init(struct regions *r, const struct regions_options *o, const struct cluster *cluster, struct buf *why)
{
	const char *named = o->region != NULL ? o->region : cluster->region;
	char *name = named != NULL ? mem_str(named) : profile_region(o->profile);
	struct regions_one *first;
	bool good = true;

	*r = (struct regions){ .home = o->home };
	first = add(r, name, o->profile, why);
	free(name);
	for (size_t i = 0; i < o->endpoints.n; i++)
		MEM_PUSH(first->urls.v, first->urls.n, mem_str(o->endpoints.v[i]));
	for (size_t i = 0; good && i < o->others.n; i++)
		good = add_other(r, o->others.v[i], o->profile, cluster, why);
	if (good && o->peers && cluster->peers_n == 0) {
		buf_str(why, "--peers: this cluster has no remote regions; `ddb region add` adds one");
		return false;
	}
	for (size_t i = 0; good && o->peers && i < cluster->peers_n; i++)
		good = is_listed(r, cluster->peers[i].region) || add_peer(r, &cluster->peers[i], o->profile, why);
	return good;
}

void regions_fini(struct regions *r)
{
	for (struct regions_one *one = r->v; one < r->v + r->n; one++) {
		MEM_FREE_ALL(one->urls.v, one->urls.n);
		free(one->name);
		free(one->profile);
		free(one->cacert);
	}
	r->n = 0;
}

/* --- connections -------------------------------------------------------------------------------------------------- */

static const char *home_url(struct regions_clients *c)
{
	char *found = home_endpoint(c->regions->home);

	if (found != NULL) {
		free(c->found);
		c->found = found;
	}
	return c->found;
}

static int reopen(struct regions_clients *c, unsigned region)
{
	const struct regions_one *one = &c->regions->v[region];
	struct client_opts o = {
		.home = c->regions->home,
		.endpoint = one->urls.n > 0 ? one->urls.v[c->uses[region] % one->urls.n] : home_url(c),
		.region = one->name,
		.profile = one->profile,
		.cacert = one->cacert,
	};
	struct client *old = c->client[region];
	int code = 0;

	c->client[region] = NULL;
	if (o.endpoint != NULL) /* beside the old one, so that a role's key is kept */
		code = client_open_beside(old, &o, &c->client[region]);
	else if (c->regions->n == 1)
		code = home_say_away(o.home);
	client_close(old);
	return code;
}

int regions_client(struct regions_clients *c, unsigned region, uint64_t timeout_ms, struct client **out)
{
	int code = 0;

	if (c->client[region] == NULL || c->regions->v[region].urls.n > 1 || c->uses[region] % CLIENT_USES == 0)
		code = reopen(c, region);
	c->uses[region]++;
	*out = c->client[region];
	if (*out != NULL) {
		client_once(*out);
		client_set_timeout(*out, timeout_ms);
	}
	return code;
}

void regions_clients_fini(struct regions_clients *c)
{
	for (unsigned i = 0; i < c->regions->n; i++)
		client_close(c->client[i]);
	free(c->found);
}
