/* wait: who is answered, and when, while the log of the leader's own disk is late. */
#define LOG_SEGMENT_BYTES (4u << 20)               /* for records of more than a megabyte */
#include "cmd/ddb-node/replica/replica_impl.h"

#include "check.h"
#include "t/unit/ddb-node/node_stubs.h"

#define G 5u
#define SECOND 1000000u

static struct world {
	struct fake disk;
	struct store_mem *store;
	struct node *n;
	int answers;
} w;

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	(void)ctx, (void)replica, (void)type, (void)body;
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	(void)ctx, (void)conn, (void)rid, (void)type, (void)body;
	w.answers++;
}

static uint64_t env_wall(void *ctx)
{
	(void)ctx;
	return 1700000000000000u;
}

static void boot(void)
{
	struct node_env env = { &w.disk, env_send, env_answer, env_changed, fake_random, env_wall, env_healthy, env_room, NULL, NULL };
	struct node_options o;

	w = (struct world){ .store = store_mem_new() };
	node_options_default(&o);
	w.n = boot_node(&env, &o, 1, SECOND, &w.disk, w.store);
}

/* Of three replicas, of which we are the first. */
static struct msg_group_create new_group(uint32_t leader, struct buf *config)
{
	static const struct entry_member m[3] = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 3, PX_STORAGE } };

	entry_put_config(config, 0, m, 3);
	return (struct msg_group_create){ .epoch = 1, .group = G, .table = G, .schema = 1, .incarnation = 1,
					  .config = buf_view(config), .ballot = PX_BALLOT(1, leader) };
}

static struct group *start(void)
{
	struct buf config = { 0 };
	struct msg_group_create m = new_group(1, &config);

	boot();
	CHECK_INT(node_bootstrap(w.n, &m, SECOND), 0);
	buf_fini(&config);
	settle_alone(w.n, SECOND, &w.disk, w.store);
	return replica_find(w.n, G);
}

static void end(void)
{
	node_free(w.n);
	fake_crash(&w.disk, 0);
	store_mem_crash(w.store, NULL, NULL);
	store_mem_free(w.store);
	fake_fini(&w.disk);
}

/* A write that the two others have made a quorum for, behind so many bytes that our disk has yet to take. */
static void chosen_behind(struct group *g, size_t bytes)
{
	static const uint8_t body[1 << 20];

	for (size_t n = 0; n < bytes; n += sizeof body)
		wal_append(w.n->wal, WAL_SEGMENT_NODE, 0, 0, 0, (struct bytes){ body, sizeof body });
	g->last_end = wal_end(w.n->wal);
	reply_when_chosen(w.n, g, g->chosen, 1, 1, MSG_written, BYTES_NONE);
	reply_release(w.n, g);
}

TEST(a_quorum_is_enough)
{
	struct group *g = start();

	chosen_behind(g, WAL_BATCH_BYTES_MAX / 2);
	CHECK_INT(w.answers, 1);
	end();
}

TEST(a_late_log_narrows_the_window_and_holds_no_answer)
{
	struct group *g = start();

	chosen_behind(g, WAL_BATCH_BYTES_MAX);
	CHECK_INT(w.answers, 1);
	CHECK_INT(backpressure_window(w.n)->bytes, WRITE_LIMIT_SHARED_BYTES_MIN);
	settle_alone(w.n, SECOND, &w.disk, w.store);
	CHECK_INT(backpressure_window(w.n)->bytes, WRITE_LIMIT_ALONE_BYTES);
	end();
}

TEST(a_full_log_takes_only_the_writes_of_light_tables)
{
	struct group *g = start();

	chosen_behind(g, WAL_WAITING_BYTES_MAX);
	CHECK_INT(replica_room(w.n), RESULT_OVERLOADED);
	CHECK_INT(backpressure_window(w.n)->bytes, 0);
	CHECK_INT(replica_room_for(w.n, g), RESULT_OK);
	settle_alone(w.n, SECOND, &w.disk, w.store);
	CHECK_INT(replica_room(w.n), RESULT_OK);
	end();
}

/* One that is asked to create a group which `leader` is to lead. */
static struct group *ask(uint32_t leader)
{
	struct buf config = { 0 }, body = { 0 };
	struct msg_group_create m = new_group(leader, &config);

	msg_put_group_create(&body, &m, MSG_VERSION);
	node_request(w.n, 1, 1, MSG_group_create, buf_view(&body), SECOND);
	settle_alone(w.n, SECOND, &w.disk, w.store);
	buf_fini(&config);
	buf_fini(&body);
	return replica_find(w.n, G);
}

TEST(who_follows_says_that_a_group_is_created_once_that_is_durable)
{
	boot();
	ask(2);
	CHECK_INT(w.answers, 1);
	end();
}

TEST(who_leads_says_so_once_the_group_takes_requests)
{
	struct group *g;

	boot();
	g = ask(1);
	CHECK(group_is_started(g) && g->px.state == PX_LEADER);
	CHECK_INT(w.answers, 0);
	ask(1);
	CHECK_INT(w.answers, 0);
	g->px.ready = true;                      /* as when another one has accepted, and granted its lease */
	px_member_covers(&g->px, 2, true);
	for (uint32_t i = 0; i < w.n->leases.n; i++)
		w.n->lease[i].held_until = 2 * SECOND;
	reply_release(w.n, g);
	CHECK_INT(w.answers, 2);
	ask(1);
	CHECK_INT(w.answers, 3);
	end();
}

CHECK_MAIN(X(a_quorum_is_enough) X(a_late_log_narrows_the_window_and_holds_no_answer) X(a_full_log_takes_only_the_writes_of_light_tables)
X(who_follows_says_that_a_group_is_created_once_that_is_durable) X(who_leads_says_so_once_the_group_takes_requests))
