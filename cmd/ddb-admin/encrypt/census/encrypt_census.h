/*
 * encrypt_census: which hosts encrypt, and how many bytes they have under each key.  It is taken from the states of
 * nodes and from the files of this home.  What a node has not said is unknown, and never zero.
 */
#ifndef ADMIN_ENCRYPT_CENSUS_ENCRYPT_CENSUS_H
#define ADMIN_ENCRYPT_CENSUS_ENCRYPT_CENSUS_H

#include "admin/cluster_state.h"
#include "calls/rpc_fanout.h"
#include "encrypt/encrypt_files.h"

enum encrypt_census_kind {
	ENCRYPT_CENSUS_LOG = PROCESS_KEY_LOG,
	ENCRYPT_CENSUS_STORE = PROCESS_KEY_STORE,
	ENCRYPT_CENSUS_SECRETS = PROCESS_KEY_SECRETS,
	ENCRYPT_CENSUS_LEFTOVERS = PROCESS_KEY_LEFTOVERS, /* nothing rewrites or deletes these */
	ENCRYPT_CENSUS_KINDS
};

struct encrypt_census_host {
	char *name;               /* of a host; in a home with regions, of a region */
	char *home;               /* NULL: it is another host */
	bool keyed, plain;        /* one of its processes has said that it encrypts; one, that it does not */
	bool away;                /* one has not answered */
	char *unknown;            /* why the bytes are incomplete: "node-b does not answer"; NULL: they are complete */
	uint64_t key;             /* of its new files; KEYRING_NONE: there is none, or it is unknown */
	struct key_tally writing; /* the keys of its processes' new files; no bytes */
	struct key_tally listed;  /* on this host: the keys without which its nodes do not start; no bytes */
	struct key_tally bytes[ENCRYPT_CENSUS_KINDS];
	char *removed; /* on this host: the directory of a removed node that lacks the current key; or NULL */
};

struct encrypt_census { /* zeroed: empty.  Owns everything */
	struct encrypt_census_host *hosts;
	size_t hosts_n;
	size_t regions, switches; /* how many regions were added, and how many of them have the switch on */
	struct key_tally archive, archive_writing; /* these are keys of the archive, not host keys */
	bool archive_counts, archive_away;         /* of an agent of this host: its bytes are unknown */
	char *archive_trouble;      /* the first that its files or its agent show, with what to do; or NULL */
	uint64_t archive_counted_s; /* when the oldest of their counts began; 0: there is none */
};

const char *encrypt_census_kind_name(enum encrypt_census_kind kind);

/* Is there any sign of encryption in this region?  asks: for MSG_metrics, as from rpc_fanout_everyone. */
bool encrypt_census_is_needed(const char *home, const struct rpc_fanout *asks, size_t n);
/* Adds one region from such answers.  state is empty if no autoadmin is active. */
void encrypt_census_add(struct encrypt_census *c, const struct home_region *region, const struct cluster *cluster,
                        const struct cluster_state *state, const struct rpc_fanout *asks, size_t n);
void encrypt_census_ask(struct encrypt_census *c, const struct home_region *region);      /* asks, and adds it */
void encrypt_census_ask_here(struct encrypt_census *c, const struct home_region *region); /* only this host */
/* Replaces c by a census of all regions.  Waits a few seconds for processes that are counting. */
void encrypt_census_take(struct encrypt_census *c, const char *home);
void encrypt_census_fini(struct encrypt_census *c);

/* Every key that the host's files have or its processes use, with the bytes of all kinds.  Adds to out. */
void encrypt_census_keys_of(const struct encrypt_census_host *h, struct key_tally *out);
uint64_t encrypt_census_left(const struct encrypt_census_host *h, enum encrypt_census_kind kind); /* under other keys */
bool encrypt_census_is_rewritten(const struct encrypt_census_host *h); /* only leftovers have another key */
/* The same, as far as it is known.  On this host, the identity of a node that does not answer shows its old keys. */
bool encrypt_census_shows_one_key(const struct encrypt_census_host *h);

#endif
