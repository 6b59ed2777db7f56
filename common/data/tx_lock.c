#include "data/tx_lock.h"

#include <assert.h>

void tx_lock_put(struct buf *b, const struct tx_lock *l)
{
	assert(l->txid.n == TX_LOCK_TXID_N && l->ledger_key.n >= 1 && l->ledger_key.n <= TX_LOCK_LEDGER_KEY_MAX);
	assert(l->kind >= TX_LOCK_PUT && l->kind <= TX_LOCK_CHECK && (l->kind == TX_LOCK_PUT) == (l->image.n > 0));
	buf_u8(b, TX_LOCK_VERSION);
	buf_bytes(b, l->txid);
	buf_u64(b, l->ledger_group);
	buf_lenbytes(b, l->ledger_key);
	buf_u64(b, l->timestamp);
	buf_u8(b, l->kind);
	buf_u8(b, l->exists);
	buf_lenbytes(b, l->image);
}

bool tx_lock_get(struct bytes raw, struct tx_lock *out)
{
	struct cur c = cur_of(raw);
	uint8_t version = cur_u8(&c), exists;

	out->txid = cur_bytes(&c, TX_LOCK_TXID_N);
	out->ledger_group = cur_u64(&c);
	out->ledger_key = cur_lenbytes(&c);
	out->timestamp = cur_u64(&c);
	out->kind = cur_u8(&c);
	exists = cur_u8(&c);
	out->exists = exists == 1;
	out->image = cur_lenbytes(&c);
	return cur_done(&c) && version == TX_LOCK_VERSION && exists <= 1 && out->ledger_key.n >= 1 &&
	       out->ledger_key.n <= TX_LOCK_LEDGER_KEY_MAX && out->kind >= TX_LOCK_PUT && out->kind <= TX_LOCK_CHECK &&
	       (out->kind == TX_LOCK_PUT) == (out->image.n > 0);
}
