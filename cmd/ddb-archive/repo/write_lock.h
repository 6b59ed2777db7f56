/*
 * write_lock: a bucket whose objects are written once, also where the server overwrites what exists, as Garage does.
 *
 * Such a server cannot tell two writers which of them was first.  So they take turns: one locks a file that all of them
 * have, looks whether the object is there, writes it, and unlocks the file.  Writers that have no such file in common,
 * as those on several hosts, write nothing.  A writer that dies may leave a request behind that is still under way.
 * The server gives it the time at which it began, so that the next writer's object is newer, and stays.
 *
 * Which kind of server it is shows an object that is always the same.  A server that refuses to write it again keeps to
 * the rules.
 */
#ifndef ARCHIVE_REPO_WRITE_LOCK_H
#define ARCHIVE_REPO_WRITE_LOCK_H

#include "repo/repo.h"

#define WRITE_LOCK_OBJECT "_tmp/once" /* no list has it, because it is no name of an object */

struct write_lock;

/* of the file, which is made when it is needed; "": the writers have none in common */
struct write_lock *write_lock_new(const char *path);
void write_lock_free(struct write_lock *t);            /* NULL is fine */
bool write_lock_is_shared(const struct write_lock *t); /* can writers take them, if they must? */

/* What put of struct repo_kind promises, over a kind whose put may overwrite. */
enum repo_result write_lock_put(struct write_lock *t, struct repo *r, const char *name, struct bytes data);

#endif
