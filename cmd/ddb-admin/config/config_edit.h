/*
 * config_edit: a command's change of the cluster's settings (common/settings/DESIGN).
 * A plan changes e->doc, and describes that in e->event.  If another command was faster, it runs again on the new
 * document.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ADMIN_CONFIG_CONFIG_EDIT_H
#define ADMIN_CONFIG_CONFIG_EDIT_H

#include "access/access_seal.h"
#include "calls/rpc.h"
#include "proto/result.h"
#include "settings/settings_msg.h"

struct config_edit {
	const char *home;
	const struct cluster *cluster;
	struct rpc *rpc;
	struct settings_doc doc;
	struct buf event; /* "archive = dir:/mnt/a"; no secret */
	bool changed;     /* the catalogue has the change, although some host may lack it */

	/* private */
	struct access_seal seal;
	bool has_seal;
};

void config_edit_open(struct config_edit *e, const char *home, const struct cluster *c); /* neither is copied */
void config_edit_close(struct config_edit *e);

/* Read e->doc; logs nothing.  An autoadmin of an earlier version has an empty one. */
enum result config_edit_try_read(struct config_edit *e, uint64_t patience_ms);
int config_edit_read(struct config_edit *e);
/* Has the cluster the format level for settings, or can it get it without an upgrade?  If not, logs nothing. */
bool config_edit_reach_level(struct config_edit *e);

/*
 * Read, plan, write, and note the change of `name` in the audit log.  Then wait for a while until the hosts have it,
 * and name those that do not.  The code is DDB_EXIT_INCOMPLETE if one of them runs.
 */
int config_edit_run(struct config_edit *e, const char *name, int (*plan)(struct config_edit *e, void *arg), void *arg);

/* --- for plans.  `file` is a name in settings.d (settings/copy/settings_copy.h). */

int config_edit_seal(struct config_edit *e, const char *file, struct bytes secret);
int config_edit_unseal(struct config_edit *e, const char *file, struct buf *out); /* the document has it; appends */
void config_edit_drop_secret(struct config_edit *e, const char *file);

#endif
