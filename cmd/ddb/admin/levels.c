#include "admin/levels.h"

#include <stdlib.h>
#include <string.h>

#include "admin/report.h"
#include "base/mem.h"
#include "json/json.h"

#define DEPTH_MAX 64

static void add(struct levels *v, char *name, unsigned level)
{
	MEM_PUSH(v->process, v->n, (struct levels_process){ name, level });
}

void levels_fini(struct levels *v)
{
	for (size_t i = 0; i < v->n; i++)
		free(v->process[i].name);
	free(v->process);
	*v = (struct levels){ 0 };
}

bool levels_can(const struct levels *v, unsigned level)
{
	for (size_t i = 0; i < v->n; i++)
		if (v->process[i].level < level)
			return false;
	return true;
}

static unsigned number(const struct json_read *r)
{
	char *text = mem_copy(r->str.p, r->str.n);
	unsigned n = (unsigned)strtoul(text, NULL, 10);

	free(text);
	return n;
}

/*
 * What autoadmin says of a node is asked for again at the node's address, if this home knows it: an autoadmin of level
 * 1 does not say it.
 */
static void read_node(struct json_read *r, struct rpc *l, const struct cluster *c, struct levels *out)
{
	const struct cluster_node *known;
	unsigned level = 0;
	char *name = NULL;

	while (json_read_next(r) == JSON_KEY) {
		bool is_name = bytes_is(r->str, "name"), is_level = bytes_is(r->str, "level");

		json_read_next(r);
		if (is_name && r->token == JSON_STRING && name == NULL)
			name = mem_copy(r->str.p, r->str.n);
		if (is_level && r->token == JSON_NUMBER)
			level = number(r);
		json_read_skip(r);
	}
	if (name == NULL)
		return;
	known = cluster_node(c, name);
	add(out, mem_fmt("node %s", name), known != NULL ? rpc_level(l, known->addr) : level);
	free(name);
}

static void read_report(struct bytes report, struct rpc *l, const struct cluster *c, struct levels *out)
{
	struct json_read r;

	json_read_init(&r, report, DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT)
		while (json_read_next(&r) == JSON_KEY) {
			bool is_level = bytes_is(r.str, "level"), nodes = bytes_is(r.str, "nodes");

			json_read_next(&r);
			if (is_level && r.token == JSON_NUMBER)
				out->cluster = number(&r);
			if (!nodes || r.token != JSON_ARRAY)
				json_read_skip(&r);
			else
				while (json_read_next(&r) == JSON_OBJECT)
					read_node(&r, l, c, out);
		}
	json_read_fini(&r);
}

int levels_ask(struct rpc *l, const struct cluster *c, struct levels *out)
{
	/* ddb-gac keeps nothing, and does not run everywhere. */
	const struct {
		const char *kind;
		const struct cluster_addrs *a;
	} others[] = {
		{ "autoadmin", &c->autoadmin },
		{ "memds", &c->memds },
		{ "router", &c->router },
	};
	struct buf report = { 0 };
	int code = report_ask(l, c, &report);

	*out = (struct levels){ .cluster = FORMAT_LEVEL_FIRST };
	if (code == 0)
		read_report(buf_view(&report), l, c, out);
	buf_fini(&report);
	if (code != 0)
		return code;
	for (size_t k = 0; k < ARRAY_LEN(others); k++)
		for (size_t i = 0; i < others[k].a->n; i++)
			add(out, mem_fmt("%s %s", others[k].kind, others[k].a->v[i]), rpc_level(l, others[k].a->v[i]));
	return 0;
}
