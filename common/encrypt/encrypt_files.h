/*
 * encrypt_files: what the files of a home say about their keys.  It needs no key and no running process.
 * Does not: write, log.
 */
#ifndef COMMON_ENCRYPT_ENCRYPT_FILES_H
#define COMMON_ENCRYPT_ENCRYPT_FILES_H

#include "crypto/host_keys.h"
#include "crypto/key_tally.h"
#include "home/home_region.h"

/* As home_region_list, but a home without regions is its own only one, whose name is NULL. */
void encrypt_files_regions(const char *home, struct home_regions *out);
/* As host_keys_read_source, for the first region that encrypts: the regions of a home share one source. */
int encrypt_files_source(const char *home, struct host_keys_source *out, struct buf *why);
bool encrypt_files_have_source(const char *home); /* would that find a file? */

struct encrypt_files { /* of one region; owns everything */
	uint64_t key;  /* of new files; KEYRING_NONE also if HOME/encryption cannot be read */
	struct key_tally secrets;
	struct encrypt_files_node {
		char *dir;
		struct key_tally keys; /* those that its identity lists; no bytes */
		bool removed;          /* the cluster file does not list the node, so nothing rewrites its files */
	} *nodes;
	size_t nodes_n;
};

void encrypt_files_read(const char *home, struct encrypt_files *out);
void encrypt_files_fini(struct encrypt_files *f);

#endif
