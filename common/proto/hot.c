#include "proto/hot.h"

void hot_why(const struct msg_hot_group *m, struct buf *out)
{
	switch (m->advice) {
	case MSG_HOT_ONE_ITEM:
		buf_fmt(out, "one item has %u %% of its load", m->share);
		break;
	case MSG_HOT_GROWING:
		buf_fmt(out, "one partition key has %u %% of its load, at the end of its sort keys", m->share);
		break;
	case MSG_HOT_ONE_KEY:
		buf_fmt(out, "one partition key has %u %% of its load", m->share);
		break;
	case MSG_HOT_MOVING:
		buf_fmt(out, "%u %% of its load moves through the keys in their order, as a scan does", m->share);
		break;
	}
}
