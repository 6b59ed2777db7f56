/*
 * settings_row: the catalogue's row with the cluster's settings (common/settings/DESIGN).  Commands decide what it
 * holds, so autoadmin also stores the settings of later versions.
 */
#ifndef AUTOADMIN_SETTINGS_ROW_H
#define AUTOADMIN_SETTINGS_ROW_H

#include "env/autoadmin.h"
#include "settings/settings_msg.h"

struct settings_row {
	struct settings_doc doc;
};

bool settings_row_load(struct autoadmin *a, struct bytes row);
void settings_row_clear(struct autoadmin *a);
bool settings_row_archives_all(const struct autoadmin *a); /* is the archive in a bucket?  As cluster_archives_all */

void settings_row_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                                 const struct msg_settings_change *q);

#endif
