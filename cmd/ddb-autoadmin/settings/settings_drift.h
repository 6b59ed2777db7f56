/*
 * settings_drift: hands out the cluster's settings, and remembers what each host says that it uses.  A difference that
 * lasts for SETTINGS_DRIFT_GRACE_MS is a trouble of the kind "settings".
 */
#ifndef AUTOADMIN_SETTINGS_DRIFT_H
#define AUTOADMIN_SETTINGS_DRIFT_H

#include "env/autoadmin.h"
#include "settings/settings_msg.h"

#define SETTINGS_DRIFT_GRACE_MS 5000

struct settings_drift {
	struct settings_drift_process *processes; /* uthash, in the order of their first reports */
	/* Since when something is wrong; 0: it is not. */
	uint64_t differs_ms[SETTINGS_FINGERPRINTS], unarchived_ms;
	uint64_t judge_at;
};

void settings_drift_read_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                                 const struct msg_settings_report *r);
void settings_drift_hosts_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void settings_drift_tick(struct autoadmin *a);
void settings_drift_clear(struct autoadmin *a);

#endif
