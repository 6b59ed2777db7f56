#include "proto/msg.h"

#include <string.h>

/*
 * A message is put in one piece: its size is summed up first, so that one bounds check covers all its fields.
 */
static inline size_t size_u8(uint8_t v)
{
	return sizeof v;
}

static inline size_t size_u16(uint16_t v)
{
	return sizeof v;
}

static inline size_t size_u32(uint32_t v)
{
	return sizeof v;
}

static inline size_t size_u64(uint64_t v)
{
	return sizeof v;
}

static inline size_t size_bytes(struct bytes v)
{
	size_t n = 1;

	for (size_t left = v.n; left >= 0x80; left >>= 7)
		n++;
	return n + v.n;
}

static inline size_t size_rest(struct bytes v)
{
	return v.n;
}

static inline uint8_t *put_u8(uint8_t *p, uint8_t v)
{
	*p = v;
	return p + sizeof v;
}

static inline uint8_t *put_u16(uint8_t *p, uint16_t v)
{
	store_u16(p, v);
	return p + sizeof v;
}

static inline uint8_t *put_u32(uint8_t *p, uint32_t v)
{
	store_u32(p, v);
	return p + sizeof v;
}

static inline uint8_t *put_u64(uint8_t *p, uint64_t v)
{
	store_u64(p, v);
	return p + sizeof v;
}

static inline uint8_t *put_length(uint8_t *p, size_t n)
{
	for (; n >= 0x80; n >>= 7)
		*p++ = (uint8_t)(n | 0x80);
	*p++ = (uint8_t)n;
	return p;
}

static inline uint8_t *put_rest(uint8_t *p, struct bytes v)
{
	if (v.n > 0)
		memcpy(p, v.p, v.n);
	return p + v.n;
}

static inline uint8_t *put_bytes(uint8_t *p, struct bytes v)
{
	return put_rest(put_length(p, v.n), v);
}

#define MSG(number, name)                                                              \
	static inline size_t size_##name(const struct msg_##name *m, unsigned version) \
	{                                                                              \
		size_t n = 0;                                                          \
		(void)m, (void)version;
#define F(added, type, name)  \
	if (version >= added) \
		n += size_##type(m->name);
#define END(name) \
	return n; \
	}
#include "proto/messages.def"
#undef MSG
#undef F
#undef END

#define MSG(number, name)                                                                \
	void msg_put_##name(struct buf *b, const struct msg_##name *m, unsigned version) \
	{                                                                                \
		size_t n = size_##name(m, version);                                      \
		uint8_t *p = buf_room(b, n);                                             \
		if (p == NULL)                                                           \
			return;                                                          \
		b->n += n;
#define F(added, type, name)  \
	if (version >= added) \
		p = put_##type(p, m->name);
#define END(name) \
	(void)p;  \
	}
#include "proto/messages.def"
#undef MSG
#undef F
#undef END

#define get_u8 cur_u8
#define get_u16 cur_u16
#define get_u32 cur_u32
#define get_u64 cur_u64
#define get_bytes cur_lenbytes
#define get_rest(c) cur_bytes(c, cur_rest(c).n)

#define MSG(number, name)                                                             \
	bool msg_get_##name(struct bytes raw, struct msg_##name *m, unsigned version) \
	{                                                                             \
		struct cur c = cur_of(raw);                                           \
		memset(m, 0, sizeof *m);                                              \
		(void)version;
#define F(added, type, name)  \
	if (version >= added) \
		m->name = get_##type(&c);
#define END(name)            \
	return cur_done(&c); \
	}
#include "proto/messages.def"
#undef MSG
#undef F
#undef END

bool msg_is_write(unsigned type)
{
	return type == MSG_write || type == MSG_tx_prepare || type == MSG_tx_finish || type == MSG_tx_commit ||
	       type == MSG_tx_inquire;
}

#define REFUSAL(name, ...)                                                                                   \
	case MSG_##name:                                                                                     \
		msg_put_##name(b, &(struct msg_##name){ .result = m->result, .text = m->text, __VA_ARGS__ }, \
		               MSG_VERSION);                                                                 \
		return

void msg_put_refusal(struct buf *b, unsigned type, const struct msg_done *m, uint64_t slot)
{
	switch (type) {
		REFUSAL(got, .partition = m->partition, .slot = slot);
		REFUSAL(page, .partition = m->partition, .slot = slot);
		REFUSAL(changes_page, .partition = m->partition, .slot = slot);
		REFUSAL(search_found, .partition = m->partition, .slot = slot);
		REFUSAL(global_told, .partition = m->partition, .slot = slot);
		REFUSAL(written, .partition = m->partition);
		REFUSAL(log_part, .partition = m->partition);
		REFUSAL(barrier_done, .partition = m->partition);
		REFUSAL(sums_part, .partition = m->partition);
		REFUSAL(tx_prepared, .partition = m->partition);
		REFUSAL(tx_finished, .partition = m->partition);
		REFUSAL(tx_got, .partition = m->partition);
		REFUSAL(group_parted, .partition = BYTES_NONE);
	}
	msg_put_done(b, m, MSG_VERSION);
}

#define RETURN_FIELD(name, field)                                             \
	do {                                                                  \
		struct msg_##name m;                                          \
		return msg_get_##name(answer, &m, MSG_VERSION) ? m.field : 0; \
	} while (0)

uint64_t msg_behind_slot(unsigned request, struct bytes answer)
{
	if (request == MSG_get)
		RETURN_FIELD(got, slot);
	if (request == MSG_scan)
		RETURN_FIELD(page, slot);
	if (request == MSG_search)
		RETURN_FIELD(search_found, slot);
	RETURN_FIELD(changes_page, slot);
}

bool msg_is_indexed(unsigned request, struct bytes answer)
{
	if (request == MSG_write)
		RETURN_FIELD(written, indexed);
	if (request == MSG_tx_finish)
		RETURN_FIELD(tx_finished, indexed);
	RETURN_FIELD(tx_prepared, indexed);
}

bool msg_list_next(struct bytes *rest, struct bytes *part)
{
	struct cur c = cur_of(*rest);

	*part = BYTES_NONE;
	if (rest->n == 0)
		return false;
	*part = cur_lenbytes(&c);
	if (c.bad)
		return false;
	*rest = cur_rest(&c);
	return true;
}

size_t msg_list_begin(struct buf *list)
{
	buf_u8(list, 0);
	return list->n;
}

/*
 * One byte was reserved for the length, because nearly all parts are shorter than 128 bytes.  A longer part is moved.
 */
void msg_list_end(struct buf *list, size_t mark)
{
	uint8_t length[10];
	size_t part, n;

	if (list->over)
		return;
	part = list->n - mark;
	n = (size_t)(put_length(length, part) - length);
	if (n > 1) {
		if (buf_room(list, n - 1) == NULL)
			return;
		memmove(list->p + mark + n - 1, list->p + mark, part);
		list->n += n - 1;
	}
	memcpy(list->p + mark - 1, length, n);
}
