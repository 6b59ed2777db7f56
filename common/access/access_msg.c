#include "access/access_msg.h"

#include "access/access_seal.h"
#include "proto/admin.h"

static bool is_fingerprint_or_none(struct bytes v)
{
	uint8_t raw[ACCESS_FINGERPRINT_BYTES / 2];

	return v.n == 0 || bytes_hex(v, raw, sizeof raw);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static bool has_whole_lists(const struct msg_access_page *p)
{
	struct cur records = cur_of(p->records);

	for (struct msg_access_note note = { .next = p->notes }; note.next.n > 0;)
		if (!msg_get_access_note(note.next, &note, MSG_VERSION) || note.name.n == 0)
			return false;
	while (cur_rest(&records).n > 0)
		cur_lenbytes(&records);
	return cur_done(&records);
}

bool access_msg_get_page(struct bytes body, struct msg_access_page *out)
{
	return admin_access_read_answer(body, out) && is_fingerprint_or_none(out->fingerprint) && has_whole_lists(out);
}

/* --- changing ----------------------------------------------------------------------------------------------------- */

struct msg_access_change access_msg_of_change(const struct access_change *c, struct buf *edits)
{
	for (const struct access_edit *e = c->edits; e < c->edits + c->n; e++) {
		const struct msg_access_edit m = { (uint8_t)e->kind, e->name, e->expect, e->record, BYTES_NONE };

		msg_put_access_edit(edits, &m, MSG_VERSION);
	}
	return (struct msg_access_change){ c->token, c->flags, c->by, c->fingerprint, buf_view(edits) };
}

static bool is_printable(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] < ' ' || v.p[i] > '~')
			return false;
	return true;
}

bool access_msg_get_change(struct bytes body, struct access_change *out)
{
	struct msg_access_change m;

	if (!msg_get_access_change(body, &m, MSG_VERSION))
		return false;
	*out = (struct access_change){ .token = m.token, .flags = m.flags, .by = m.by, .fingerprint = m.fingerprint };
	for (struct msg_access_edit e = { .next = m.edits }; e.next.n > 0;) {
		if (out->n == ACCESS_EDITS_MAX || !msg_get_access_edit(e.next, &e, MSG_VERSION) ||
		    access_record_kind_name(e.kind) == NULL || access_record_name_rule(e.kind, e.name) != NULL)
			return false;
		out->edits[out->n++] = (struct access_edit){ e.kind, e.name, e.expect, e.record };
	}
	return body.n <= ACCESS_CHANGE_BYTES_MAX && out->token != 0 && (out->flags & ~ACCESS_CHANGE_NEW_SEAL) == 0 &&
	       out->by.n <= ACCESS_BY_MAX && is_printable(out->by) && is_fingerprint_or_none(out->fingerprint);
}
