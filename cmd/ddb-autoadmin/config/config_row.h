/*
 * config_row: the catalogue's row with the cluster's settings (common/config/DESIGN).  Commands decide what it holds,
 * so autoadmin also stores the settings of later versions.
 */
#ifndef AUTOADMIN_CONFIG_ROW_H
#define AUTOADMIN_CONFIG_ROW_H

#include "config/config_msg.h"
#include "env/autoadmin.h"

struct config_row {
	struct config_doc doc;
};

bool config_row_load(struct autoadmin *a, struct bytes row);
void config_row_clear(struct autoadmin *a);
bool config_row_archives_all(const struct autoadmin *a); /* is the archive in a bucket?  As cluster_archives_all */

void config_row_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
