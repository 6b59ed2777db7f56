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

struct write_lock {
	char *path; /* the lock file, which is created on demand; NULL: the writers share no file */
	char *note; /* a file with the result of the last test; NULL: nothing is noted */
	bool server_has_condition;
};

/* server: a hash that tells the notes of different buckets apart. */
void write_lock_init(struct write_lock *t, const struct repo_options *o, uint64_t server);
void write_lock_fini(struct write_lock *t);

/* Find out whether the server has conditional PUT.  This must succeed before the first put. */
enum repo_result write_lock_test_server(struct repo *r);
/* The put of struct repo_kind with REPO_IF_ABSENT, on top of a driver whose put may overwrite. */
enum repo_result write_lock_put(struct repo *r, const char *name, struct bytes data);

#endif
