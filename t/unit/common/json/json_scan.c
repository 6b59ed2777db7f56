/* json_scan: every byte at every place of a string that is long enough for all of its loops. */
#include "json/json_scan.h"

#include "check.h"

TEST(each_special_byte_is_noticed_at_each_place)
{
	uint8_t text[4 * JSON_SCAN_WIDE + 13];
	unsigned wrong = 0;

	for (size_t at = 0; at < sizeof text; at++)
		for (unsigned c = 0; c < 256; c++) {
			size_t stop = c < 0x20 || c == '"' || c == '\\' ? at : sizeof text;
			uint64_t high = 0;

			memset(text, 'a', sizeof text);
			text[at] = (uint8_t)c;
			wrong += json_scan(text, text + sizeof text, &high) != text + stop || (high != 0) != (c >= 0x80);
		}
	CHECK_INT(wrong, 0);
}

CHECK_MAIN(X(each_special_byte_is_noticed_at_each_place))
