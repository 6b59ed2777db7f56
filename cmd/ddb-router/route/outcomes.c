#include "route/outcomes.h"

static struct outcomes_kind *kind_of(struct outcomes *o, uint64_t table, bool write)
{
	struct outcomes_table *t = &o->table[table % OUTCOMES_TABLES];

	if (t->id != table)
		*t = (struct outcomes_table){ .id = table };
	return &t->kind[write];
}

static bool is_recent(uint64_t ms, uint64_t now_ms)
{
	return ms != 0 && now_ms < ms + OUTCOMES_KEPT_MS;
}

void outcomes_served(struct outcomes *o, uint64_t table, bool write, uint64_t now_ms)
{
	*kind_of(o, table, write) = (struct outcomes_kind){ .served_ms = now_ms };
}

void outcomes_failed(struct outcomes *o, uint64_t table, bool write, uint64_t began_ms, uint64_t now_ms)
{
	struct outcomes_kind *k = kind_of(o, table, write);

	if (!is_recent(k->failed_ms, began_ms))
		k->failing_ms = began_ms > k->served_ms ? began_ms : k->served_ms;
	k->failed_ms = now_ms;
}

struct outcomes_count outcomes_count(const struct outcomes *o, uint64_t now_ms)
{
	struct outcomes_count c = { 0 };

	for (const struct outcomes_table *t = o->table; t < o->table + OUTCOMES_TABLES; t++) {
		bool used = false, failing = false;

		for (const struct outcomes_kind *k = t->kind; k < t->kind + 2; k++) {
			used |= is_recent(k->served_ms, now_ms) || is_recent(k->failed_ms, now_ms);
			failing |= is_recent(k->failed_ms, now_ms) &&
			           k->failed_ms >= k->failing_ms + OUTCOMES_FAILING_MS;
		}
		c.used += used;
		c.failing += failing;
	}
	return c;
}
