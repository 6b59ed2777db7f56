#include "manifest/heartbeat.h"

#include <string.h>

bool heartbeat_equals(const struct heartbeat *x, const struct heartbeat *y)
{
	return x->series == y->series && x->serial == y->serial && x->value == y->value &&
	       strcmp(x->successor, y->successor) == 0;
}

void heartbeat_encode(const struct heartbeat *h, struct buf *out)
{
	static const char nobody[HEARTBEAT_ID_DIGITS];

	buf_u64(out, h->series);
	buf_u64(out, h->serial);
	buf_u64(out, h->value);
	buf_u64(out, h->interval_ms);
	buf_put(out, h->successor[0] != '\0' ? h->successor : nobody, HEARTBEAT_ID_DIGITS);
}

struct heartbeat heartbeat_decode(struct cur *c)
{
	struct heartbeat h = { .series = cur_u64(c) };
	struct bytes successor;

	h.serial = cur_u64(c);
	h.value = cur_u64(c);
	h.interval_ms = cur_u64(c);
	successor = cur_bytes(c, HEARTBEAT_ID_DIGITS);
	if (!c->bad && successor.p[0] != '\0') {
		memcpy(h.successor, successor.p, HEARTBEAT_ID_DIGITS);
		c->bad = strspn(h.successor, "0123456789abcdef") != HEARTBEAT_ID_DIGITS;
	}
	return h;
}
