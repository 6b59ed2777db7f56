/*
 * cluster: the file `cluster` of a home directory: which cluster this is and where its processes are.
 * Format: ddb-cluster(5).  `format` is the first line; the others come in any order; # begins a comment.
 *   format 1    the cluster's format level (proto/format_level.h), as far as this home knows
 *   cluster 32-hex-digits
 *   region us-east-1
 *   account 12-digits                                                              (from level 7 on)
 *   isolate                                                                        (from level 8 on)
 *   host NAME addr HOST key 64-hex-digits [routers N] [memds N]                  (from level 7 on; N from 10 on)
 *   node NUMBER NAME zone ZONE addr ADDR incarnation N
 *   memds ADDR          autoadmin ADDR          router ADDR          gac ADDR
 *   archive URL [endpoint URL] [region NAME] [profile NAME] [cacert FILE] [role KIND] [sse KIND]
 *           [sse-kms-key-id ID] [path-style]
 *   peer REGION URL[,URL..] [profile NAME] [cacert FILE] [delay TIME] [cut]        (from level 5 on)
 * The file has the first incarnation of each node, because the catalogue does not exist yet when the nodes first start.
 * The catalogue gives out the later ones.
 * Does not: keep comments, resolve or connect to addresses.
 */
#ifndef COMMON_HOME_CLUSTER_H
#define COMMON_HOME_CLUSTER_H

#include "base/bytes.h"
#include "proto/format_level.h"

#define CLUSTER_NODES_MAX 1000
#define CLUSTER_HOSTS_MAX 1000
#define CLUSTER_HOST_NODES_MAX 64 /* of a joined host: one write of the catalogue changes them all */
#define CLUSTER_KEY_BYTES 32      /* SHA-256 */
#define CLUSTER_ADDRS_MAX 64      /* of each kind */
#define CLUSTER_PEERS_MAX 31      /* a global table has at most 32 members */
#define CLUSTER_DELAY_MS_MAX 5000
#define CLUSTER_NAME_MAX 64            /* of a node, a zone, a region: letters, digits, - _ . */
#define CLUSTER_ACCOUNT "000000000000" /* of a cluster that sets none */
#define CLUSTER_ADDR_MAX 1024
#define CLUSTER_FILE_BYTES_MAX ((size_t)4 << 20)
#define CLUSTER_ARCHIVE "unix:run/archive.sock" /* where ddb-archive answers ddb-router, in every home */
#define CLUSTER_ROUTER "DDB_ROUTER"             /* in ddb-archive's environment: the URL of its host's router */
#define CLUSTER_RELAY "unix:run/relay.sock"     /* where ddb-relay answers ddb-router and tools, in every home */
#define CLUSTER_GAC "unix:run/gac.sock"
#define CLUSTER_HOSTD "unix:run/hostd.sock"
#define CLUSTER_SUPERVISOR "unix:run/supervisor.sock"
#define CLUSTER_THROTTLE "throttle" /* this empty file in the home is equivalent to the line "gac " CLUSTER_GAC */

/*
 * A host that has joined.  Its first node has the host's name, and exists as long as the host.  The node in place N of
 * the host is NAME.N, at the first node's address with /N.  All nodes of a host are in one zone.
 */
struct cluster_host {
	char *name;                     /* distinct, as are keys */
	char *addr;                     /* the HOST of its addresses tls:HOST:PORT, without brackets */
	uint8_t key[CLUSTER_KEY_BYTES]; /* the hash of its public key (tls/cert.h) */
	unsigned routers, memds;        /* from 1 on: how many its line `router` or `memds` stands for, if it has one */
};

struct cluster_node {
	uint32_t number;      /* > 0, distinct, as are names and incarnations */
	uint32_t incarnation; /* > 0 */
	char *name, *zone, *addr;
};

struct cluster_addrs {
	char **v;
	size_t n;
};

struct cluster_archive { /* the repository of ddb-archive; cmd/ddb-archive/repo/repo.h explains the fields */
	char *url;       /* NULL: in the home */
	char *endpoint, *region, *profile, *cacert; /* NULL: not given */
	char *role;                                 /* web-identity, container or instance; NULL: none is used */
	char *sse, *sse_kms_key;                    /* server-side encryption; NULL: the header is not sent */
	bool path_style;
};

/* What is wrong with this server-side encryption for a repository, or NULL.  All three arguments may be NULL. */
const char *cluster_parse_check_sse(const char *url, const char *sse, const char *kms_key);

struct cluster_peer { /* another region */
	char *region;
	struct cluster_addrs urls; /* of its routers: https://HOST[:PORT], or http:// if HOST is loopback */
	char *profile;             /* the AWS profile whose key signs our calls; NULL: the first key of the home */
	char *cacert;              /* a relative path begins at the home; NULL: the system's authorities */
	uint64_t delay_ms;         /* for experiments: replication lags this much more */
	bool cut;                  /* for experiments: the relays do not talk to each other */
};

struct cluster {        /* owns everything; zeroed is empty */
	uint32_t level; /* 0 is printed as FORMAT_LEVEL_FIRST */
	uint8_t id[16];
	char *region;
	char *account;              /* NULL: none is set; see cluster_account */
	bool isolated;              /* each access key and region has tables of its own (data/namespace.h) */
	struct cluster_host *hosts; /* in the order of the file.  If there are any, no other host is admitted */
	size_t hosts_n;
	struct cluster_node *nodes; /* in the order of the file */
	size_t nodes_n;
	struct cluster_addrs memds, autoadmin, router;
	struct cluster_addrs gac; /* none: provisioned throughput is not enforced */
	struct cluster_archive archive;
	struct cluster_peer *peers; /* in the order of the file */
	size_t peers_n;
};

void cluster_fini(struct cluster *c);

/* Building one, for `ddb up`; arguments are copied.  Asserts the bounds above. */
void cluster_set_region(struct cluster *c, const char *region);
void cluster_add_node(struct cluster *c, uint32_t number, const char *name, const char *zone, const char *addr,
                      uint32_t incarnation);
/* Append the well-formed nodes of a list of msg_node that c lacks, as far as they fit.  False: there were none. */
bool cluster_add_nodes(struct cluster *c, struct bytes list);
bool cluster_is_name(const char *name); /* of a node, a zone, a region */
bool cluster_is_addr(const char *addr);
bool cluster_is_account(const char *id);
void cluster_remove_node(struct cluster *c, const char *name); /* the node must exist */
void cluster_add_addr(struct cluster_addrs *a, const char *addr);
void cluster_clear_addrs(struct cluster_addrs *a);
/* Returns NULL, or a constant that says why the host was not added.  Entries move when a host is added or removed. */
const char *cluster_add_host(struct cluster *c, const char *name, const char *addr,
                             const uint8_t key[CLUSTER_KEY_BYTES]);
void cluster_remove_host(struct cluster *c, const char *name); /* the host must exist; its other lines stay */
/*
 * Add a peer.  urls: URL[,URL..].  Returns the entry, in which the caller may set the options (cluster_fini frees their
 * strings); or NULL, with the reason in *why, a constant.  The entry moves when a peer is added or removed.
 */
struct cluster_peer *cluster_add_peer(struct cluster *c, const char *region, const char *urls, const char **why);
void cluster_remove_peer(struct cluster *c, const char *region); /* the peer must exist */

/* Strict.  False leaves *c empty and says in why, as "line 7: ...", what is wrong. */
bool cluster_parse(struct bytes text, struct cluster *c, struct buf *why);
void cluster_print(const struct cluster *c, struct buf *out);

/*
 * Read HOME/cluster.  Returns 0; 1, without logging, if there is no such file; or -1 after logging why.
 * Programs of format level 1 may not know the line gac.  So if ddb-gac has the address that `ddb up` gives it, the
 * empty file HOME/throttle stands for that line.
 */
int cluster_load(const char *home, struct cluster *c);
/* Replaces HOME/cluster, durably or not at all.  0, or -1 after logging why. */
int cluster_save(const char *home, const struct cluster *c);

/*
 * Lock the file against other writers, and read it into c, which is emptied first.  Returns a descriptor that holds the
 * lock until it is closed, or -1 after logging why.
 */
int cluster_lock(const char *home, struct cluster *c);
#define CLUSTER_BUSY (-2)
/* The same, but returns CLUSTER_BUSY at once if another process has the lock. */
int cluster_try_lock(const char *home, struct cluster *c);

/* Does a have an address?  If not, logs which line the cluster file lacks.  program: "memds" or "autoadmin". */
bool cluster_lists(const struct cluster_addrs *a, const char *program);

/* The account id in the cluster's ARNs. */
static inline const char *cluster_account(const struct cluster *c)
{
	return c->account != NULL ? c->account : CLUSTER_ACCOUNT;
}

/* An archive in a bucket has every table, also those without point-in-time recovery. */
static inline bool cluster_archives_all(const struct cluster *c)
{
	return c->archive.url != NULL && bytes_starts(bytes_str(c->archive.url), BYTES_LIT("s3:"));
}

/* NULL if there is no such host. */
const struct cluster_host *cluster_host(const struct cluster *c, const char *name);
const struct cluster_host *cluster_host_with(const struct cluster *c, const uint8_t key[CLUSTER_KEY_BYTES]);
const struct cluster_host *cluster_host_at(const struct cluster *c, const char *addr); /* of any of its processes */
const struct cluster_host *cluster_host_of(const struct cluster *c, const struct cluster_node *node);
size_t cluster_count_nodes(const struct cluster *c, const struct cluster_host *host);
/* The name of a node's host, where hosts are listed: "b" for the node b.2 at tls:HOST:PORT/2.  Points into node. */
struct bytes cluster_host_name(const char *node, const char *addr);
char *cluster_node_name(const char *host, unsigned place); /* the reverse; to be freed */
/* Is addr of the form tls:HOST:PORT[/N], with this HOST?  Names are compared, not resolved. */
bool cluster_is_at(const char *addr, const char *host);

/* NULL if there is no such node. */
const struct cluster_node *cluster_node(const struct cluster *c, const char *name);
/* NULL if there is no such peer.  As with strchr, the result may be changed if c may. */
struct cluster_peer *cluster_peer(const struct cluster *c, const char *region);
size_t cluster_replicas(const struct cluster *c); /* the replicas of an item: one in each zone, at most three */

/* An address of the file as net.h takes it: relative unix paths begin at home.  To be freed. */
char *cluster_addr(const char *home, const char *addr);
char *cluster_tls(const char *home); /* the directory with this host's certificates; to be freed */

#endif
