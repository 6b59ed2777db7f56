/* The answer to a write spares a router the question whether the global indexes have it. */
#include "index_world.h"

static const struct index_def by_a = { 1, "a", "ALL", "ACTIVE", 21 };

static enum fate lose_feeds(const struct packet *p)
{
	return p->type == MSG_index_batch ? LOSE : DELIVER;
}

static bool is_said_to_be_indexed(void)
{
	struct msg_written m;

	return msg_get_written(buf_view(&w.answer), &m, MSG_VERSION) && m.indexed;
}

TEST(the_answer_to_a_write_says_whether_the_indexes_lack_nothing)
{
	start(3);
	create_index(&by_a, 2, 3);
	set_indexes(1, &by_a, 1);
	put("key", NULL, "of no index");
	CHECK(is_said_to_be_indexed());
	w.fate = lose_feeds;
	put("key", "x", NULL);
	CHECK(!is_said_to_be_indexed());
	put("key", "x", NULL);                   /* it changes no index row, but the index lacks the item */
	CHECK(!is_said_to_be_indexed());
	w.fate = NULL;
	settle();
	put("key", "x", NULL);
	CHECK(is_said_to_be_indexed());
	stop();
}

CHECK_MAIN(X(the_answer_to_a_write_says_whether_the_indexes_lack_nothing))
