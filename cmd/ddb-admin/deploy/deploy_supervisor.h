/*
 * deploy_supervisor: replaces the supervisor of a home, and the process that runs all its regions (handover/DESIGN).
 * One that is too old to hand over stays, and so does one whose successor is too old to take over.  That is no failure.
 */
#ifndef ADMIN_DEPLOY_DEPLOY_SUPERVISOR_H
#define ADMIN_DEPLOY_DEPLOY_SUPERVISOR_H

#include <stdint.h>

bool deploy_supervisor_runs_from(const char *home, const char *dir); /* is there nothing to replace? */
bool deploy_supervisor_check(const char *home, const char *dir);     /* changes nothing; false after logging why */
/* 0, or an exit code after logging why.  It warns of a supervisor that stays. */
int deploy_supervisor_replace(const char *home, const char *dir, uint64_t wait_ms);

#endif
