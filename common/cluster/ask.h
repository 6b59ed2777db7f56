/*
 * ask: one question to each of several processes of a cluster, at once.  Blocks until all have answered, or nobody has for some time.
 * Does not: log who did not answer, try again.
 */
#ifndef COMMON_ASK_H
#define COMMON_ASK_H

#include "cluster/cluster.h"
#include "proto/msg.h"

struct ask {
	char *name;                                      /* the process's: "node-a"; owned */
	char *addr;                                      /* owned */
	unsigned type;
	struct buf body;                                 /* of the question, empty until the caller fills it */
	/* set by ask_all and ask_again: */
	bool answered;
	unsigned answer_type;
	struct buf answer;
};

/*
 * An array with a question for each process of the cluster file, in the order memds, nodes, autoadmin, archive, gac, router.  Free it with
 * ask_free.
 */
struct ask *ask_everyone(const char *home, const struct cluster *c, unsigned type, size_t *n);
struct ask *ask_routers(const char *home, const struct cluster *c, unsigned type, size_t *n);       /* only these */
struct ask *ask_nodes(const char *home, const struct cluster *c, unsigned type, size_t *n);
/* Fills in asks, one for each autoadmin.  Most questions only the active one answers. */
void ask_autoadmins(const char *home, const struct cluster *c, struct ask *asks, const char *verb, struct bytes body);
void ask_free(struct ask *asks, size_t n);
/* wait_ms: how long those that have not answered are waited for after the last one that has */
void ask_all(const char *home, const struct cluster *c, struct ask *asks, size_t n, unsigned wait_ms);

/*
 * For whoever asks again and again: connections stay open, up to ASKER_KEEP of them.  If one has broken since the last question, the process is
 * dialled anew; it may get the question twice then.
 */
#define ASKER_KEEP 64

struct asker;

struct asker *ask_open(const char *home, const struct cluster *c, size_t keep);        /* keep: how many connections stay open */
void ask_again(struct asker *a, struct ask *asks, size_t n, unsigned wait_ms);           /* as ask_all */
void ask_close(struct asker *a);                       /* NULL is harmless */

#endif
