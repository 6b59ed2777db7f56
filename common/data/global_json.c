#include "data/global_json.h"

#include "base/timestamp.h"
#include "json/item_json.h"

bool global_json_key(struct json_write *w, const struct key_schema *schema, struct bytes key, bool typed)
{
	struct item_build b;
	bool ok;

	item_build_init(&b);
	item_build_item(&b);
	ok = key_attributes(&b, schema, key) && item_build_close(&b) && item_build_ok(&b);
	if (ok)
		item_json_item(w, item_build_view(&b), typed);
	item_build_fini(&b);
	return ok;
}

static void put_region(struct json_write *w, const struct global *g, uint32_t id)
{
	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (global_region_id(m->region) == id) {
			json_write_string(w, m->region);
			return;
		}
	json_write_u64(w, id);
}

void global_json_row(struct json_write *w, const struct global *g, struct bytes item, struct item_version version)
{
	struct buf time = { 0 };

	if (version.deleted)
		json_put_bool(w, "deleted", true);
	else
		json_write_name(w, "item"), item_json_item(w, item, true);
	timestamp_print(&time, version.time);
	json_put_object(w, "version");
	json_put_string(w, "time", buf_view(&time));
	json_write_name(w, "region"), put_region(w, g, version.region);
	json_write_object_end(w);
	buf_fini(&time);
}
