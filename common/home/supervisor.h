/*
 * supervisor: what a supervisor tells other processes through files in HOME/run.
 *   supervisor.level   the highest format level that it can read, one line.  It counts only while it is locked
 *   scrub.failed       exists if its last scrub could not start or has crashed; one line with the reason
 */
#ifndef COMMON_HOME_SUPERVISOR_H
#define COMMON_HOME_SUPERVISOR_H

#define SUPERVISOR_SCRUB_FAILED "run/scrub.failed"
#define SUPERVISOR_LEVEL_UNTOLD 8u /* of one that does not write the file; `ddb deploy` cannot replace it */
#define SUPERVISOR_RESTART "on that host run `ddb down`, and then `ddb up` of the new version, or restart its service"

/*
 * Write this program's level.  fd: what an earlier call in this process has returned, or -1.  Returns the descriptor to
 * keep open, or -1 after logging why.
 */
int supervisor_tell_level(const char *home, int fd);
unsigned supervisor_level(const char *home); /* 0: no supervisor runs */

#endif
