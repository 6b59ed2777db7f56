#include "audit/audit_line.h"

#include <string.h>

#include "base/timestamp.h"
#include "json/json.h"

static void write_text(struct json_write *w, struct bytes text)
{
	uint8_t shown[AUDIT_LINE_TEXT_MAX];
	size_t n = text.n < sizeof shown ? text.n : sizeof shown;

	for (size_t i = 0; i < n; i++)
		shown[i] = text.p[i] >= ' ' && text.p[i] <= '~' ? text.p[i] : '?';
	if (n < text.n)
		memset(shown + n - 3, '.', 3);
	json_write_string(w, (struct bytes){ shown, n });
}

static void write_member(struct json_write *w, const char *name, struct bytes text)
{
	if (text.n == 0)
		return;
	json_write_name(w, name);
	write_text(w, text);
}

void audit_line_put(struct buf *out, const struct audit_line *line, uint64_t wall_us)
{
	static const char *const kinds[] = {
		[AUDIT_CHANGE] = "change",   [AUDIT_SESSION] = "session", [AUDIT_REFUSAL] = "refusal",
		[AUDIT_REQUEST] = "request", [AUDIT_GAP] = "gap",
	};
	struct json_write w = { .b = out };
	struct buf when = { 0 };

	timestamp_print(&when, wall_us);
	json_write_object(&w);
	write_member(&w, "time", buf_view(&when));
	write_member(&w, "kind", bytes_str(kinds[line->kind]));
	write_member(&w, "key", line->key);
	write_member(&w, "caller", line->caller);
	write_member(&w, "source", line->source);
	write_member(&w, "operation", line->operation);
	write_member(&w, "action", line->action);
	if (line->resources.n > 0) {
		json_put_array(&w, "resources");
		for (struct cur c = cur_of(line->resources); cur_rest(&c).n > 0;)
			write_text(&w, cur_lenbytes(&c));
		json_write_array_end(&w);
	}
	write_member(&w, "outcome", line->outcome);
	write_member(&w, "detail", line->detail);
	if (line->count > 0)
		json_put_u64(&w, "count", line->count);
	json_write_object_end(&w);
	buf_u8(out, '\n');
	buf_fini(&when);
}
