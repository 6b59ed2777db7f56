/* held: messages leave by their time, and early if too many wait. */
#include "cmd/ddb-relay/held.h"

#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

/* The id of the message that leaves; 0: none. */
static uint64_t take(struct held *h, uint64_t now_ms)
{
	struct held_message *m = held_take(h, now_ms);
	uint64_t id = m != NULL ? m->outcome.id : 0;

	free(m);
	return id;
}

TEST(messages_leave_by_time_and_then_by_arrival)
{
	static const uint64_t times[] = { 30, 10, 30, 20, 10 };
	struct held h;

	held_init(&h);
	CHECK(held_due(&h) == UINT64_MAX);
	for (size_t i = 0; i < ARRAY_LEN(times); i++)
		held_put(&h, 0, &(struct outcome){ .id = i + 1, .not_before_ms = times[i] });
	CHECK(held_due(&h) == 10 && take(&h, 9) == 0);
	CHECK(take(&h, 10) == 2 && take(&h, 10) == 5 && take(&h, 10) == 0);
	CHECK(take(&h, 99) == 4 && take(&h, 99) == 1 && take(&h, 99) == 3 && take(&h, 99) == 0);
	held_fini(&h);
}

TEST(the_body_is_copied)
{
	char text[] = "body";
	struct held_message *m;
	struct held h;

	held_init(&h);
	held_put(&h, 7, &(struct outcome){ .body = bytes_str(text) });
	text[0] = 'x';
	m = held_take(&h, 0);
	CHECK(m->conn == 7 && bytes_is(m->outcome.body, "body"));
	free(m);
}

TEST(beyond_the_bound_the_first_leave_early)
{
	struct bytes third = { mem_new(HELD_BYTES_MAX / 3), HELD_BYTES_MAX / 3 };
	struct held h;

	held_init(&h);
	for (uint64_t id = 1; id <= 3; id++)
		held_put(&h, 0, &(struct outcome){ .id = id, .body = third, .not_before_ms = 100 });
	CHECK(take(&h, 0) == 1 && take(&h, 0) == 0 && held_due(&h) == 100);
	held_fini(&h);
	free((void *)third.p);
}

CHECK_MAIN(X(messages_leave_by_time_and_then_by_arrival) X(the_body_is_copied) X(beyond_the_bound_the_first_leave_early))
