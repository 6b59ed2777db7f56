/* settings: any text as a file of settings is refused with its line, or keeps its values when it is written again. */
#include "settings/settings.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void print_again(struct bytes text)
{
	struct buf why = { 0 }, once = { 0 }, twice = { 0 };
	struct settings_list l, again = { 0 };

	if (settings_list_parse(text, &l, &why)) {
		settings_list_print(&l, &once);
		assert(settings_list_parse(buf_view(&once), &again, &why));
		settings_list_print(&again, &twice);
		assert(bytes_eq(buf_view(&once), buf_view(&twice)));
	} else {
		assert(bytes_starts(buf_view(&why), BYTES_LIT("line ")) && l.n == 0);
	}
	settings_list_fini(&l);
	settings_list_fini(&again);
	buf_fini(&why);
	buf_fini(&once);
	buf_fini(&twice);
}

static void edit_one(struct bytes text)
{
	struct buf why = { 0 }, edited = { 0 };
	struct settings_list l, after = { 0 };

	settings_list_edit(text, "memory", "2G", &edited);
	if (settings_list_parse_host(text, &l, &why)) {
		assert(settings_list_parse_host(buf_view(&edited), &after, &why));
		settings_list_set(&l, "memory", "2G");
		assert(after.n == l.n);
		for (size_t i = 0; i < l.n; i++)
			assert(strcmp(settings_list_get(&after, l.v[i].name), l.v[i].value) == 0);
	}
	settings_list_fini(&l);
	settings_list_fini(&after);
	buf_fini(&why);
	buf_fini(&edited);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	print_again((struct bytes){ data, n });
	edit_one((struct bytes){ data, n });
	return 0;
}
