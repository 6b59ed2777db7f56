/*
 * privilege: root acts as the owner of a home.  ddb(1) has the rules for users, under "Which user".
 *
 * The real and the effective ids change, and only the saved user id stays 0.  So the kernel checks every file, link and
 * socket as it does for the owner.  execve(2) overwrites the saved id, so a program that is started has lost root for
 * good, however it is started.
 *
 * A program that works on a home becomes its owner, and takes a turn as root for the files that root has named.
 * A client stays root, and takes a turn as the owner for a home's keys, and for the files that it makes in a home.
 * For other users nothing here has an effect.
 * Does not: guard against a user who may write the directories above the home.
 */
#ifndef COMMON_OS_PRIVILEGE_H
#define COMMON_OS_PRIVILEGE_H

#include <sys/types.h>

#include "base/bytes.h"

struct privilege_user {
	uid_t uid;
	gid_t gid;
	char name[64]; /* "uid 8000", if the user has no account */
	char dir[256]; /* for HOME; empty without an account */
};

/* The owner of the directory, unless root and another user share it: then the one whose cluster is in it. */
bool privilege_find_owner(const char *home, struct privilege_user *out); /* false with errno */

/* --- the whole process.  Call these before threads start, and outside of a turn. */

/* Also sets HOME, USER and LOGNAME.  False after logging why the owner of a cluster cannot be had. */
bool privilege_become_owner(const char *home);
void privilege_stay_root(void); /* root makes a cluster of its own, whoever owns the directory */
void privilege_drop(void);      /* for good: after this, turns have no effect.  For a process that stays */

uid_t privilege_caller(void);           /* who has started this process, until privilege_drop */
const char *privilege_caller_dir(void); /* root's HOME between those two calls, else NULL */

/* --- turns.  One changes the ids of the calling thread until privilege_end.  They nest, and they keep errno. */

struct privilege {
	bool taken;
	uid_t uid;
	gid_t gid, *groups;
	int groups_n;
};

struct privilege privilege_as_owner(const char *home); /* no effect for NULL, or if the owner cannot reach it */
struct privilege privilege_as_caller(void);            /* never for a path or a command that the home names */
/* For a path that the caller names, or NULL: as the caller, unless the owner could redirect it, as in the home. */
struct privilege privilege_for_file(const char *path);
/* The same for a file to be made.  A client makes it as the owner in a home, unless it or its directory is root's. */
struct privilege privilege_for_output(const char *path);
void privilege_end(struct privilege *p);
bool privilege_is_callers(const char *path); /* the owner can neither redirect this path nor change its file */

/* As in base/file.h, in a turn for that file. */
bool privilege_exists(const char *path);
int privilege_read(const char *path, struct buf *out);
int privilege_read_text(const char *path, struct buf *out);
int privilege_replace(const char *path, struct bytes text, unsigned flags);
int privilege_create(const char *path, int flags, mode_t mode); /* open(2) with O_CREAT and O_CLOEXEC */

/* A turn leaves the environment alone.  This shell command first sets HOME for its user, if need be.  To be freed. */
char *privilege_shell_command(const char *command);

#endif
