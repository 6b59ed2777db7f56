/*
 * cert: the certificates of a cluster's hosts.
 * The cluster's own authority issues them.  The certificate of a host has its names and addresses.  It also lists which
 * processes of which cluster may run there, as URIs:
 *   ddb:CLUSTER/node/NUMBER/NAME   ddb:CLUSTER/memds   ddb:CLUSTER/autoadmin
 *   ddb:CLUSTER/router             ddb:CLUSTER/gac     ddb:CLUSTER/tool
 * The certificate of a host that the cluster file lists by its key has only ddb:CLUSTER/host: the file says the rest.
 * CLUSTER is the cluster's identity, 32 hexadecimal digits.  A certificate and its key are in one PEM text, so that one
 * rename replaces both.
 * Does not: read or write files, check signatures (tls.h does).
 */
#ifndef COMMON_TLS_CERT_H
#define COMMON_TLS_CERT_H

#include "base/bytes.h"

#define CERT_ROLE_MAX 128 /* bytes of "node/NUMBER/NAME" */
#define CERT_NAME_MAX 253 /* of a host */
#define CERT_HASH_BYTES 32
#define CERT_AUTHORITY_DAYS 7300

struct x509_st; /* OpenSSL's X509 */

struct cert_host {
	const char *const *names; /* "b.example", "10.0.0.2", "fd00::2" */
	size_t names_n;           /* at least one; the first is what people call the host */
	const char *const *roles; /* "node/2/b", "router" */
	size_t roles_n;
	/*
	 * PEM with the host's private key; empty: a new key is made.  A certificate for an existing key is valid since
	 * 1970: its holder renews it, and must not lock itself out if its clock is ahead.
	 */
	struct bytes key;
};

bool cert_name_ok(const char *name); /* an IP address, or a name made of letters, digits, dots and - */

/* Append the certificate and the key of a new authority. */
void cert_authority(const uint8_t cluster[16], unsigned days, struct buf *pem, struct buf *key);

/*
 * Append a new certificate of the same authority, valid since 1970.  Both verify what either has issued.  False, with a
 * reason in why, as for cert_issue.
 */
bool cert_prolong(struct bytes authority, struct bytes authority_key, const uint8_t cluster[16], unsigned days,
                  struct buf *pem, struct buf *why);

void cert_key(struct buf *pem); /* append a new private key */
/*
 * The SHA-256 of a public key (DER of SubjectPublicKeyInfo, as in RFC 7469): that of the first certificate in pem, else
 * that of its private key.  False if it has neither.
 */
bool cert_hash(struct bytes pem, uint8_t out[CERT_HASH_BYTES]);
bool cert_hash_of(const struct x509_st *x, uint8_t out[CERT_HASH_BYTES]); /* false: the key cannot be read */

/*
 * Append the certificate of a host and its key to pem.  False, with a reason in why, if the authority's certificate
 * and key are not as cert_authority makes them, or belong to another cluster.
 */
bool cert_issue(struct bytes authority, struct bytes authority_key, const uint8_t cluster[16],
                const struct cert_host *h, unsigned days, struct buf *pem, struct buf *why);

/* What a certificate says, for people. */
struct cert {
	uint8_t cluster[16];
	int64_t from, until;     /* seconds since 1970 */
	struct buf names, roles; /* separated by blanks */
};

/* The first certificate of a text of PEM.  False if there is none; then there is nothing to free. */
bool cert_read(struct bytes pem, struct cert *out);
void cert_fini(struct cert *c);

/*
 * Does the certificate permit a process of this role?
 *   role    such as "router"; "node" for a node
 *   name    of the node, or NULL for any node; NULL for other roles
 *   number  NULL, or gets the node's number
 */
bool cert_permits(const struct x509_st *x, const uint8_t cluster[16], const char *role, const char *name,
                  uint32_t *number);
/* Does the certificate have any role in this cluster? */
bool cert_is_of(const struct x509_st *x, const uint8_t cluster[16]);

#endif
