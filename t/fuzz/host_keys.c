/* host_keys: any text as a key file, and as HOME/encryption.  What is accepted means the same when written again. */
#include "crypto/host_keys.h"

#include <assert.h>
#include <string.h>

#include "crypto/key_list.h"

static void as_keys(struct bytes input)
{
	struct buf list = { 0 }, again = { 0 };
	uint8_t key[CIPHER_KEY_BYTES];

	if (key_list_add(&list, input)) {
		struct bytes rest = buf_view(&list);
		size_t n = 0;

		while (key_list_next(&rest, key))
			n++;
		assert(n <= KEY_LIST_KEYS_MAX && n * KEY_LIST_LINE_BYTES == list.n);
		assert(key_list_add(&again, buf_view(&list)) && key_list_add(&again, input));
		assert(bytes_eq(buf_view(&list), buf_view(&again)));
	}
	buf_fini(&list);
	buf_fini(&again);
}

static void as_source(struct bytes input)
{
	struct host_keys_source s = { 0 };

	if (host_keys_parse_source(input, &s)) {
		const char *text = s.file != NULL ? s.file : s.command;

		assert(s.key != KEYRING_NONE && (s.file == NULL || (s.command == NULL && s.file[0] == '/')));
		assert(text[0] != '\0' && strpbrk(text, "\r\n") == NULL);
	}
	host_keys_source_fini(&s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	as_keys((struct bytes){ data, n });
	as_source((struct bytes){ data, n });
	return 0;
}
