/*
 * config_drift: hands out the cluster's settings, and remembers what each host says that it uses.  A difference that
 * lasts for CONFIG_DRIFT_GRACE_MS is a trouble of the kind "settings".
 */
#ifndef AUTOADMIN_CONFIG_DRIFT_H
#define AUTOADMIN_CONFIG_DRIFT_H

#include "config/config_msg.h"
#include "env/autoadmin.h"

#define CONFIG_DRIFT_GRACE_MS 5000

struct config_drift {
	struct config_drift_process *processes; /* uthash, in the order of their first reports */
	/* Since when something is wrong; 0: it is not. */
	uint64_t differs_ms[CONFIG_FINGERPRINTS], unarchived_ms;
	uint64_t judge_at;
};

void config_drift_read_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void config_drift_hosts_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void config_drift_tick(struct autoadmin *a);
void config_drift_clear(struct autoadmin *a);

#endif
