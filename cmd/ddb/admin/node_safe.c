#include "admin/node_safe.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "json/json.h"
#include "proto/paxos.h"

#define DEPTH_MAX 64
#define BEHIND 10000u /* entries; a replica that lacks more would keep writes waiting */

struct replica {
	char *node;
	bool up;
	uint64_t committed;
};

struct counting {
	struct json_read r;
	const char *node;
	unsigned unsafe;
	char *waits; /* the node that unsafe partitions wait for; "": several */
};

static uint64_t number(const struct json_read *r)
{
	char *text = mem_copy(r->str.p, r->str.n);
	uint64_t n = strtoull(text, NULL, 10);

	free(text);
	return n;
}

static void read_replica(struct json_read *r, struct replica *x)
{
	*x = (struct replica){ NULL };
	while (json_read_next(r) == JSON_KEY) {
		bool node = bytes_is(r->str, "node"), up = bytes_is(r->str, "up"),
		     committed = bytes_is(r->str, "committed");

		json_read_next(r);
		if (node && r->token == JSON_STRING && x->node == NULL)
			x->node = mem_copy(r->str.p, r->str.n);
		x->up |= up && r->token == JSON_TRUE;
		if (committed && r->token == JSON_NUMBER)
			x->committed = number(r);
		json_read_skip(r);
	}
}

static void note(struct counting *c, const char *node)
{
	if (c->waits == NULL)
		c->waits = mem_str(node);
	else if (strcmp(c->waits, node) != 0)
		c->waits[0] = '\0';
}

static void judge(struct counting *c, const struct replica *v, size_t n)
{
	uint64_t newest = 0;
	size_t left = 0;
	bool has = false;

	for (size_t i = 0; i < n; i++)
		newest = v[i].committed > newest ? v[i].committed : newest;
	for (size_t i = 0; i < n; i++) {
		bool meant = v[i].node != NULL && strcmp(v[i].node, c->node) == 0;

		has |= meant;
		left += !meant && v[i].up && v[i].committed + BEHIND >= newest;
	}
	if (!has || left > n / 2)
		return;
	c->unsafe++;
	for (size_t i = 0; i < n; i++)
		if (v[i].node != NULL && strcmp(v[i].node, c->node) != 0 &&
		    !(v[i].up && v[i].committed + BEHIND >= newest))
			note(c, v[i].node);
}

static void read_replicas(struct counting *c)
{
	struct replica v[PX_MEMBERS_MAX], more;
	size_t n = 0;

	while (json_read_next(&c->r) == JSON_OBJECT) {
		read_replica(&c->r, n < PX_MEMBERS_MAX ? &v[n] : &more);
		if (n < PX_MEMBERS_MAX)
			n++;
		else
			free(more.node);
	}
	judge(c, v, n);
	for (size_t i = 0; i < n; i++)
		free(v[i].node);
}

/* The value whose first token was read: partitions are wherever there are replicas. */
static void walk(struct counting *c)
{
	if (c->r.token == JSON_ARRAY) {
		while (json_read_next(&c->r) != JSON_ARRAY_END && c->r.token != JSON_ERROR && c->r.token != JSON_END)
			walk(c);
	} else if (c->r.token == JSON_OBJECT) {
		while (json_read_next(&c->r) == JSON_KEY) {
			bool replicas = bytes_is(c->r.str, "replicas");

			json_read_next(&c->r);
			if (replicas && c->r.token == JSON_ARRAY)
				read_replicas(c);
			else
				walk(c);
		}
	}
}

unsigned node_safe(struct bytes report, const char *node, struct buf *why)
{
	struct counting c = { .node = node };

	json_read_init(&c.r, report, DEPTH_MAX);
	json_read_next(&c.r);
	walk(&c);
	json_read_fini(&c.r);
	if (c.waits != NULL && c.waits[0] != '\0')
		buf_fmt(why, "%s is down or behind", c.waits);
	else if (c.unsafe > 0)
		buf_str(why, "several nodes are down or behind");
	free(c.waits);
	return c.unsafe;
}
