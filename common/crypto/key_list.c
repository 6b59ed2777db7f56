#include "crypto/key_list.h"

#include <string.h>

#include "base/text.h"
#include "os/entropy.h"

static bool add_key(struct buf *list, const uint8_t key[CIPHER_KEY_BYTES])
{
	size_t had = list->n;

	if (had == 0)
		buf_room(list, (KEY_LIST_KEYS_MAX + 1) * KEY_LIST_LINE_BYTES); /* so that no realloc leaves a copy */
	buf_hex(list, (struct bytes){ key, CIPHER_KEY_BYTES });
	buf_u8(list, '\n');
	if (memmem(list->p, had, list->p + had, KEY_LIST_LINE_BYTES) != NULL)
		list->n = had;
	return list->n <= KEY_LIST_KEYS_MAX * KEY_LIST_LINE_BYTES;
}

bool key_list_add(struct buf *list, struct bytes text)
{
	uint8_t key[CIPHER_KEY_BYTES];
	bool ok = true;

	while (ok && text.n > 0) {
		struct bytes line = text_trim(text_line(&text));

		ok = line.n == 0 || (bytes_hex(line, key, sizeof key) && add_key(list, key));
	}
	explicit_bzero(key, sizeof key);
	return ok;
}

void key_list_generate(struct buf *list)
{
	uint8_t key[CIPHER_KEY_BYTES];

	entropy_fill(key, sizeof key);
	add_key(list, key);
	explicit_bzero(key, sizeof key);
}

bool key_list_next(struct bytes *rest, uint8_t key[CIPHER_KEY_BYTES])
{
	return rest->n > 0 && bytes_hex(text_line(rest), key, CIPHER_KEY_BYTES);
}
