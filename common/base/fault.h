/*
 * fault: fault injection at named sites, for tests.  It is always compiled in, and off unless armed at start.
 *
 * 	DDB_FAULT=wal.sync:EIO:3,store.commit:ENOSPC:5+,net.send:delay=500ms,wal.append:kill:100
 *
 * NAME:ERRNO fails every hit, :N only the Nth (from 1), :N+ the Nth and all later ones, :/N every Nth.  delay=TIME
 * sleeps and then succeeds; kill ends the process by SIGKILL.  The first time a fault is injected, "fault NAME: what"
 * is logged.  Any thread may hit a site.
 * Cost when unarmed: one predicted branch.
 */
#ifndef COMMON_BASE_FAULT_H
#define COMMON_BASE_FAULT_H

#define FAULT_MAX 16 /* faults armed at once */

extern bool fault_armed; /* written by fault_arm alone */

/*
 * Arm the faults in spec, the value of DDB_FAULT; NULL or "" disarms all.  Call it in main, before threads start.
 * Returns 0, or -1 after logging what is wrong with spec; then nothing is armed.
 */
int fault_arm(const char *spec);

int fault_strike(const char *name);    /* fault_hit without the branch */
bool fault_is_armed(const char *name); /* that is no hit */

/* Returns 0, or the errno with which the caller must fail the operation instead of trying it. */
static inline int fault_hit(const char *name)
{
	return __builtin_expect(fault_armed, false) ? fault_strike(name) : 0;
}

#endif
