#include "access/access_msg.h"

#include "access/access_seal.h"

static bool is_fingerprint_or_none(struct bytes v)
{
	uint8_t raw[ACCESS_FINGERPRINT_BYTES / 2];

	return v.n == 0 || bytes_hex(v, raw, sizeof raw);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static void put_cursor(struct buf *b, const struct access_cursor *at)
{
	buf_u64(b, at->history);
	buf_u64(b, at->records);
	buf_u64(b, at->notes);
}

static void get_cursor(struct cur *c, struct access_cursor *out)
{
	out->history = cur_u64(c);
	out->records = cur_u64(c);
	out->notes = cur_u64(c);
}

void access_msg_put_read(struct buf *b, const struct access_read *q)
{
	put_cursor(b, &q->after);
	buf_u8(b, q->wait);
}

bool access_msg_get_read(struct bytes body, struct access_read *out)
{
	struct cur c = cur_of(body);

	get_cursor(&c, &out->after);
	out->wait = cur_u8(&c) != 0;
	return cur_done(&c);
}

void access_msg_put_note(struct buf *b, const struct access_note *n)
{
	buf_u8(b, n->kind);
	buf_lenbytes(b, n->name);
	buf_u64(b, n->version);
}

bool access_msg_next_note(struct cur *c, struct access_note *out)
{
	if (cur_rest(c).n == 0)
		return false;
	out->kind = cur_u8(c);
	out->name = cur_lenbytes(c);
	out->version = cur_u64(c);
	return !c->bad;
}

void access_msg_put_page(struct buf *b, const struct access_page *p)
{
	put_cursor(b, &p->next);
	buf_u8(b, p->whole);
	buf_u64(b, p->version);
	buf_lenbytes(b, p->fingerprint);
	buf_lenbytes(b, p->notes);
	buf_lenbytes(b, p->records);
}

static bool has_whole_lists(const struct access_page *p)
{
	struct cur notes = cur_of(p->notes), records = cur_of(p->records);
	struct access_note note;

	while (access_msg_next_note(&notes, &note))
		if (note.name.n == 0)
			return false;
	while (cur_rest(&records).n > 0)
		cur_lenbytes(&records);
	return cur_done(&notes) && cur_done(&records);
}

bool access_msg_get_page(struct bytes body, struct access_page *out)
{
	struct cur c = cur_of(body);

	get_cursor(&c, &out->next);
	out->whole = cur_u8(&c) != 0;
	out->version = cur_u64(&c);
	out->fingerprint = cur_lenbytes(&c);
	out->notes = cur_lenbytes(&c);
	out->records = cur_lenbytes(&c);
	return cur_done(&c) && is_fingerprint_or_none(out->fingerprint) && has_whole_lists(out);
}

/* --- changing ----------------------------------------------------------------------------------------------------- */

void access_msg_put_change(struct buf *b, const struct access_change *c)
{
	buf_u64(b, c->token);
	buf_u8(b, c->flags);
	buf_lenbytes(b, c->by);
	buf_lenbytes(b, c->fingerprint);
	for (size_t i = 0; i < c->n; i++) {
		buf_u8(b, (uint8_t)c->edits[i].kind);
		buf_lenbytes(b, c->edits[i].name);
		buf_u64(b, c->edits[i].expect);
		buf_lenbytes(b, c->edits[i].record);
	}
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
	struct cur c = cur_of(body);

	out->token = cur_u64(&c);
	out->flags = cur_u8(&c);
	out->by = cur_lenbytes(&c);
	out->fingerprint = cur_lenbytes(&c);
	for (out->n = 0; out->n < ACCESS_EDITS_MAX && cur_rest(&c).n > 0; out->n++) {
		struct access_edit *e = &out->edits[out->n];

		e->kind = cur_u8(&c);
		e->name = cur_lenbytes(&c);
		e->expect = cur_u64(&c);
		e->record = cur_lenbytes(&c);
		if (access_record_kind_name(e->kind) == NULL || access_record_name_rule(e->kind, e->name) != NULL)
			return false;
	}
	return cur_done(&c) && body.n <= ACCESS_CHANGE_BYTES_MAX && out->token != 0 &&
	       (out->flags & ~ACCESS_CHANGE_NEW_SEAL) == 0 && out->by.n <= ACCESS_BY_MAX && is_printable(out->by) &&
	       is_fingerprint_or_none(out->fingerprint);
}
