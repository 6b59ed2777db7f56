/* kit: any bytes are refused with a reason, or give a kit that is printed and read again alike. */
#include "cmd/ddb-admin/kit/kit_text.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct kit first = { 0 }, second = { 0 };
	struct buf why = { 0 }, text = { 0 };
	bool ok = kit_text_parse((struct bytes){ data, n }, &first, &why);

	assert(ok == (why.n == 0));
	if (ok) {
		kit_text_print(&first, &text);
		ok = kit_text_parse(buf_view(&text), &second, &why);
		assert(ok && kit_text_difference(&first, &second) == NULL);
		for (enum kit_part p = 0; p < KIT_PARTS; p++)
			assert(bytes_eq(buf_view(&first.part[p]), buf_view(&second.part[p])));
	}
	kit_text_fini(&first);
	kit_text_fini(&second);
	buf_fini(&why);
	buf_fini(&text);
	return 0;
}
