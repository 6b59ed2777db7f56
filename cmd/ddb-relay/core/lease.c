#include "core/lease.h"

#include "base/log.h"

#define STEADY_MS (MSG_RELAY_LEASE_MS / 6)
#define CHANGING_MS 100              /* somebody waits for a replica to come or go */
#define SAVES_BYTES_MAX (1u << 20)   /* the one that reaches it is the last */
#define REPORTS_BYTES_MAX (8u << 20) /* likewise */

static void remove_table(struct lease *l, struct replication *r)
{
	HASH_DEL(l->tables, r);
	replication_free(r);
}

void lease_drop(struct lease *l)
{
	while (l->tables != NULL)
		remove_table(l, l->tables);
	l->epoch = 0;
}

/* --- autoadmin's answer ------------------------------------------------------------------------------------------- */

static void take_tables(struct lease *l, struct bytes tables)
{
	struct msg_relay_table m;
	struct replication *r, *next;
	struct bytes raw;

	while (msg_list_next(&tables, &raw) && msg_get_relay_table(raw, &m, MSG_VERSION)) {
		HASH_FIND(hh, l->tables, &m.table, sizeof m.table, r);
		if (r == NULL) {
			r = replication_new(l->shared, m.table, m.name);
			HASH_ADD(hh, l->tables, id, sizeof r->id, r);
		}
		r->listed = true;
		replication_want(r, m.version);
	}
	HASH_ITER(hh, l->tables, r, next) {
		if (r->listed)
			r->listed = false;
		else
			remove_table(l, r);
	}
}

static void take_epoch(struct lease *l, uint64_t epoch)
{
	if (epoch == l->epoch)
		return;
	if (epoch != 0)
		log_info("this relay is now active, with epoch %llu", (unsigned long long)epoch);
	else if (l->stop == LEASE_RUNNING)
		log_info("standby: another relay has the lease");
	lease_drop(l);
	l->epoch = l->shared->epoch = epoch;
}

static void on_synced(void *arg, const struct call_end *e)
{
	struct msg_admin_done done = call_admin_answer(e);
	struct lease *l = arg;
	struct msg_relay_synced m;
	bool ok = done.result == RESULT_OK && admin_relay_answer(done.body, &m);

	l->asking = false;
	for (struct replication *r = l->tables; r != NULL; r = r->hh.next)
		replication_saved(r, ok && m.epoch == l->epoch);
	if (l->stop == LEASE_RELEASING) {
		l->stop = LEASE_RELEASED;
	} else if (ok) {
		take_epoch(l, m.epoch);
		if (m.epoch != 0)
			take_tables(l, m.tables);
	}
}

/* --- the request -------------------------------------------------------------------------------------------------- */

static void put_saves(struct lease *l, struct buf *saves)
{
	struct replication *saved[MSG_RELAY_SAVES_MAX];
	size_t n = 0;

	for (struct replication *r = l->tables; r != NULL && n < MSG_RELAY_SAVES_MAX && saves->n < SAVES_BYTES_MAX;
	     r = r->hh.next)
		if (replication_save(r, saves, l->stop != LEASE_RUNNING || replication_is_changing(r)))
			saved[n++] = r;
	for (size_t i = 0; i < n; i++) {
		HASH_DEL(l->tables, saved[i]);
		HASH_ADD(hh, l->tables, id, sizeof saved[i]->id, saved[i]);
	}
}

/* True: some tables are left for the next page. */
static bool put_reports(struct lease *l, struct buf *reports)
{
	for (struct replication *r = l->tables; r != NULL; r = r->hh.next) {
		if (reports->n >= REPORTS_BYTES_MAX)
			return true;
		if (!r->reported)
			replication_report(r, reports);
		r->reported = true;
	}
	for (struct replication *r = l->tables; r != NULL; r = r->hh.next)
		r->reported = false;
	return false;
}

static void renew(struct lease *l)
{
	struct buf saves = { 0 }, reports = { 0 };
	struct msg_relay_sync m = { .holder = l->holder, .epoch = l->epoch, .release = l->stop != LEASE_RUNNING };
	bool changing = false;

	put_saves(l, &saves);
	m.more = put_reports(l, &reports);
	for (struct replication *r = l->tables; r != NULL; r = r->hh.next)
		changing |= replication_is_changing(r);
	m.saves = buf_view(&saves);
	m.reports = buf_view(&reports);
	l->asking = true;
	l->renew_at = l->shared->calls->now + (changing || m.more ? CHANGING_MS : STEADY_MS);
	call_admin(l->shared->calls, ENV_AUTOADMIN, admin_relay(&m), on_synced, l);
	buf_fini(&reports);
	buf_fini(&saves);
}

uint64_t lease_due(const struct lease *l)
{
	if (l->asking || l->stop == LEASE_RELEASED)
		return UINT64_MAX;
	return l->stop == LEASE_STOPPING ? 0 : l->renew_at;
}

void lease_step(struct lease *l)
{
	if (l->shared->calls->now < lease_due(l))
		return;
	if (l->stop == LEASE_STOPPING)
		l->stop = l->epoch != 0 ? LEASE_RELEASING : LEASE_RELEASED;
	if (l->stop != LEASE_RELEASED)
		renew(l);
}
