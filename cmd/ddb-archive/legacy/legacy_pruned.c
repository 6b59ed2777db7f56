#include "legacy/legacy_pruned.h"

#include <inttypes.h>

#include "data/attr.h"
#include "folder/rows.h"

#define PRUNED_DIR "t/%016" PRIx64 "/pruned/"

int legacy_pruned_put(struct archive *a, uint64_t table, uint64_t now, const struct legacy_pruned_range *kept, size_t n)
{
	struct item_build head;
	int code = rows_delete_all(a, PRUNED_DIR, table);

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Table", table);
	attr_put_open(&head, "Kept", ITEM_L);
	for (size_t i = 0; i < n; i++) {
		item_build_open(&head, ITEM_M);
		attr_put_u64(&head, "Group", kept[i].group);
		attr_put_u64(&head, "From", kept[i].from);
		attr_put_u64(&head, "Next", kept[i].next);
		item_build_close(&head);
	}
	item_build_close(&head);
	item_build_close(&head);
	if (code == 0)
		code = rows_put_head(a, item_build_view(&head), PRUNED_DIR "%016" PRIx64, table, now);
	item_build_fini(&head);
	return code;
}
