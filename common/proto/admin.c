#include "proto/admin.h"

enum { READS = 1, STANDBY = 2, OPTIONAL = 4 };
enum { HAS_NONE, HAS_NAME, HAS_TABLE };

#define FORM_NONE { ADMIN_NONE, 0 }
#define FORM_RAW(form) { ADMIN_##form, 0 }
#define FORM_ONE(type) { ADMIN_MSG, MSG_##type }
#define FORM_RUN FORM_ONE
#define FORM_LIST FORM_ONE

/* clang-format off */
static const struct admin_info verbs[ADMIN_VERBS] = {
	{ .word = "" },
#define VERB(id, word, name, body, answer, flags, handler) \
	{ word, FORM_##body, FORM_##answer, HAS_##name == HAS_TABLE, (flags) & READS, (flags) & STANDBY, (flags) & OPTIONAL },
#include "proto/admin.def"
};
/* clang-format on */

const struct admin_info *admin_info(enum admin_verb verb)
{
	return &verbs[verb];
}

enum admin_verb admin_find(struct bytes word)
{
	for (enum admin_verb verb = 0; verb < ADMIN_VERBS; verb++)
		if (bytes_is(word, verbs[verb].word))
			return verb;
	return ADMIN_UNKNOWN;
}

#define SETS_NONE
#define SETS_NAME .name = name,
#define SETS_TABLE .name = name,
#define SETS_RAW(form) .body = body
#define SETS_ONE(type) .message = message
#define VERB(id, word, name, body, ...)                                                          \
	struct admin_request admin_##id(ADMIN_PARAMETERS(ADMIN_TAKES_##name ADMIN_TAKES_##body)) \
	{                                                                                        \
		return (struct admin_request){ .verb = ADMIN_##id, SETS_##name SETS_##body };    \
	}
#include "proto/admin.def"

struct admin_request admin_limited(struct admin_request r, uint32_t limit)
{
	r.limit = limit;
	return r;
}

#define ENCODE_NONE
#define ENCODE_RAW(form)
#define ENCODE_ONE(type) msg_put_##type(out, r->message, MSG_VERSION);

static struct bytes encode_message(struct buf *out, const struct admin_request *r)
{
	switch (r->verb) {
#define VERB(id, word, name, body, ...) \
	case ADMIN_##id:                \
		ENCODE_##body break;
#include "proto/admin.def"
	default:
		break;
	}
	return buf_view(out);
}

void admin_put(struct buf *out, const struct admin_request *r)
{
	struct buf encoded = { 0 };
	struct bytes body = r->message != NULL ? encode_message(&encoded, r) : r->body;
	const struct msg_admin m = { bytes_str(verbs[r->verb].word), r->name, body, r->limit, r->by, r->table };

	msg_put_admin(out, &m, MSG_VERSION);
	buf_fini(&encoded);
}
