/*
 * audit_mark: tells a starting router that another one has ended without writing all its lines of the audit log.
 * Each router locks one of the files HOME/log/.audit-N, and gives it one byte until its last line is written.  So a
 * file that has a byte and no lock is left from a crash.
 */
#ifndef ROUTER_AUDIT_AUDIT_MARK_H
#define ROUTER_AUDIT_AUDIT_MARK_H

#define AUDIT_MARK_FILES_MAX 1024

struct audit_mark {
	int fd; /* -1: there is no mark, and the other functions do nothing */
	char *path;
	bool found_crash;
};

void audit_mark_open(struct audit_mark *m, const char *home); /* takes over the marks of crashes.  Logs a failure */
void audit_mark_sync(const struct audit_mark *m);             /* so that it outlasts a power cut */
void audit_mark_close(struct audit_mark *m, bool all_written);

#endif
