/*
 * host_cert: the keys and certificates in HOME/tls.
 *   ca.pem       the certificate of the cluster's authority
 *   ca-key.pem   its key
 *   host.pem     this host's certificate and private key; only the key until the first certificate is issued
 * A host that the cluster file lists by its key has all three, and issues its own certificate.  The key stays for the
 * life of the host.  The certificate names no role and no node, so a change of those needs no new one.
 * Files get mode 0600, and an encrypting host encrypts the two with keys.  Functions that return false have logged why.
 */
#ifndef COMMON_HOME_HOST_CERT_H
#define COMMON_HOME_HOST_CERT_H

#include "home/cluster.h"

#define HOST_CERT_AUTHORITY "tls/ca.pem"
#define HOST_CERT_AUTHORITY_KEY "tls/ca-key.pem"
#define HOST_CERT_OWN "tls/host.pem"
#define HOST_CERT_NO_ISSUER "tls-listen needs tls-cert and tls-key, except on a host of `ddb init` or `ddb join`"
#define HOST_CERT_DAYS 365
#define HOST_CERT_RENEW_DAYS 120 /* before the end; no clock should be that far behind the others */

bool host_cert_make_authority(const char *home, const uint8_t cluster[16]);         /* unless there is one */
bool host_cert_put_authority(const char *home, struct bytes pem, struct bytes key); /* as another host has it */
/* Make this host's key, unless there is one, and give its hash. */
bool host_cert_make_key(const char *home, uint8_t hash[CLUSTER_KEY_BYTES]);
/* Issue a certificate for that key.  addr: as in struct cluster_host. */
bool host_cert_issue(const char *home, const uint8_t cluster[16], const char *addr);

/*
 * Append a certificate for HTTPS and its new key to pem.  It names the host's address, and `name` unless that is NULL.
 * It has no role, so no process of the cluster accepts it.
 */
bool host_cert_for_clients(const char *home, const struct cluster *c, const char *name, struct buf *pem);

/* The hash of the public key in a file, such as HOST_CERT_OWN.  Logs nothing if there is no such file. */
bool host_cert_hash(const char *home, const char *file, uint8_t hash[CLUSTER_KEY_BYTES]);
/* This host's line in c; NULL if it has none. */
const struct cluster_host *host_cert_self(const char *home, const struct cluster *c);

/* The address for which host_cert_issue has made this home's certificate, to be freed; NULL if it has not. */
char *host_cert_addr(const char *home);

/*
 * If c lists this host, renew its certificate and the authority's, where they end within HOST_CERT_RENEW_DAYS or have
 * ended.  If another process is doing so, wait for it, or else leave it to that one.
 */
bool host_cert_renew(const char *home, const struct cluster *c, bool wait);

#endif
