/*
 * write_lock: emulates conditional PUT on a server that lacks it, such as Garage.
 *
 * Such a server cannot tell two writers which of them came first.  So a writer locks a file that all writers share,
 * checks that the object does not exist, writes it, and unlocks the file.  Writers that share no file, such as those on
 * several hosts, write nothing.  A writer that dies may leave a request in flight.  The server dates that request by
 * its start, so the next writer's object is newer and wins.
 *
 * The lock covers one byte of the file, which the name selects, so other names are put meanwhile.  Earlier versions
 * take an exclusive flock(2) on the whole file, and a shared one keeps them out.
 *
 * To learn whether the server has conditional PUT, we write a fixed probe object twice.  The result is noted in a
 * file and used for an hour, so that a short command need not repeat the test.
 */
#ifndef ARCHIVE_REPO_WRITE_LOCK_H
#define ARCHIVE_REPO_WRITE_LOCK_H

#include "repo/repo.h"

#define WRITE_LOCK_OBJECT "_tmp/once" /* not a valid name, so listings skip it */

struct write_lock;

/*
 * path: the lock file, which is created on demand; "": the writers share no file.
 * notes: as in repo_options.  server: a hash that tells the notes of different buckets apart.
 */
struct write_lock *write_lock_new(const char *path, const char *notes, uint64_t server);
void write_lock_free(struct write_lock *t);            /* NULL is fine */
bool write_lock_is_shared(const struct write_lock *t); /* do the writers share a lock file? */

/* Find out whether the server has conditional PUT.  This must succeed before the first put. */
enum repo_result write_lock_test_server(struct write_lock *t, struct repo *r);
void write_lock_forget_server(const struct write_lock *t); /* the next process tests it again */
/* The put of struct repo_kind, on top of a driver whose put may overwrite. */
enum repo_result write_lock_put(const struct write_lock *t, struct repo *r, const char *name, struct bytes data);

#endif
