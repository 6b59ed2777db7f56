#include "health/hot_keys.h"

#include <stdlib.h>

#include "base/mem.h"

#define HOT_KEY_REQUESTS 50 /* a second */
#define HOT_KEY_PERCENT 20  /* of the requests for its table */

static int by_requests(const void *a, const void *b)
{
	uint64_t x = hot_keys_requests(a), y = hot_keys_requests(b);

	return (x < y) - (x > y);
}

/* Add one router's counts.  Several routers may have had requests for the same key. */
static void add_counts(struct hot_keys_entry **all, size_t *n, struct bytes list)
{
	struct bytes part;
	struct msg_hot m;

	while (msg_list_next(&list, &part) && msg_get_hot(part, &m, MSG_VERSION)) {
		size_t i = 0;

		while (i < *n && !(m.key.n > 0 ? bytes_eq((*all)[i].key, m.key) : (*all)[i].group == m.group))
			i++;
		if (i == *n)
			MEM_PUSH(*all, *n, (struct hot_keys_entry){ .key = m.key, .group = m.group });
		(*all)[i].reads += m.reads;
		(*all)[i].writes += m.writes;
	}
}

static void add_hot_tables(struct hot_keys *s, struct bytes list)
{
	struct msg_hot_table m;
	struct bytes part;

	while (msg_list_next(&list, &part) && msg_get_hot_table(part, &m, MSG_VERSION)) {
		size_t i = 0;

		while (i < s->tables && !bytes_eq(s->table[i].name, m.name))
			i++;
		if (i == s->tables)
			MEM_PUSH(s->table, s->tables, (struct msg_hot_table){ .name = m.name, .label = m.label });
		s->table[i].key += m.key;
		s->table[i].group += m.group;
	}
}

bool hot_keys_ask(struct hot_keys *s, struct rpc_fanout_pool *a, const char *home, const struct cluster *c,
                  uint64_t table, unsigned wait_ms)
{
	struct msg_heat m;
	size_t answers = 0;

	s->ask = rpc_fanout_routers(home, c, MSG_heat_ask, &s->asks);
	for (size_t i = 0; i < s->asks; i++)
		msg_put_heat_ask(&s->ask[i].body, &(struct msg_heat_ask){ .table = table }, MSG_VERSION);
	rpc_fanout_again(a, s->ask, s->asks, wait_ms);
	for (size_t i = 0; i < s->asks; i++) {
		if (!s->ask[i].answered || s->ask[i].answer_type != MSG_heat ||
		    !msg_get_heat(buf_view(&s->ask[i].answer), &m, MSG_VERSION)) {
			s->ask[i].answered = false;
			continue;
		}
		answers++;
		add_counts(&s->key, &s->keys, m.keys);
		add_counts(&s->group, &s->groups, m.groups);
		add_hot_tables(s, m.tables);
	}
	for (size_t i = 0; i < s->groups; i++)
		s->all += hot_keys_requests(&s->group[i]);
	if (s->keys > 0)
		qsort(s->key, s->keys, sizeof *s->key, by_requests);
	if (s->groups > 0)
		qsort(s->group, s->groups, sizeof *s->group, by_requests);
	return answers > 0;
}

void hot_keys_fini(struct hot_keys *s)
{
	rpc_fanout_free(s->ask, s->asks);
	free(s->key);
	free(s->group);
	free(s->table);
	*s = (struct hot_keys){ 0 };
}

const char *hot_keys_advice(const struct hot_keys *s, const struct hot_keys_entry *key)
{
	if (hot_keys_requests(key) < HOT_KEY_REQUESTS * 1000 || hot_keys_requests(key) * 100 < s->all * HOT_KEY_PERCENT)
		return NULL;
	return key->reads > key->writes ? "cache its reads in the application, or copy it to several keys"
	                                : "spread its writes over several keys, such as by a random suffix";
}
