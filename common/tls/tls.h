/*
 * tls: TLS as a filter from bytes to bytes (OpenSSL with memory BIOs).  There are two kinds:
 *   - a server for HTTPS, TLS 1.2 and 1.3, which asks clients for no certificate
 *   - mutual TLS 1.3 between the processes of a cluster.  Each side shows a certificate of the same authority, and the
 *     dialling side checks that the other's certificate names the host
 * Does not: do I/O on sockets, renegotiate, or resume sessions between processes (so certificates are always checked).
 */
#ifndef COMMON_TLS_TLS_H
#define COMMON_TLS_TLS_H

#include <stddef.h>

#include "base/bytes.h"

struct x509_st; /* OpenSSL's X509 */
struct tls_ctx; /* certificate and key of a listener, or of a process */
struct tls;     /* one connection */

/*
 * Read PEM files (the certificate may be followed by its chain).  NULL after logging what is wrong.
 *   password  file whose first line decrypts the key; NULL: there is none, and an encrypted key is refused
 */
struct tls_ctx *tls_ctx_new(const char *cert, const char *key, const char *password);
/* The same from one text with both.  Such a context has no files to read again; tls_ctx_replace renews it. */
struct tls_ctx *tls_ctx_of(struct bytes pem);
bool tls_ctx_replace(struct tls_ctx *c, struct bytes pem); /* false after logging: the old certificate stays */
/*
 * The same between processes.
 *   authority  file of certificates, one of which has issued that of the other side
 *   own        file with this side's certificate and its key; it may be encrypted (crypto/sealed_file.h)
 */
struct tls_ctx *tls_ctx_mutual(const char *authority, const char *own);
/*
 * For peers that know each other by their keys alone.  Each side shows the private key in the file `own`, in a
 * certificate that it has signed itself.  Any such peer is accepted, so the caller must judge the key of tls_peer.
 * Such a context is never read again.
 */
struct tls_ctx *tls_ctx_by_key(const char *own);
/* Read the files again.  0, or -1 after logging: the old ones stay.  Connections keep what they began with. */
int tls_ctx_reload(struct tls_ctx *c);
void tls_ctx_look(struct tls_ctx *c);         /* the same, but only if a file has changed, or to retry */
int64_t tls_ctx_end(const struct tls_ctx *c); /* when this side's certificate expires, in seconds since 1970 */
void tls_ctx_free(struct tls_ctx *c);

struct tls *tls_new(struct tls_ctx *c); /* the accepting end */
/* The dialling end.  host: a name or an address that the other side's certificate must have. */
struct tls *tls_dial(struct tls_ctx *c, const char *host);
void tls_free(struct tls *t);

void tls_feed(struct tls *t, struct bytes cipher); /* what came from the socket */
enum { TLS_CLOSED = -1, TLS_BROKEN = -2 };
/*
 * Decrypt into p.  Returns the number of bytes; 0 if more must be fed first; TLS_CLOSED if the peer sends no more, but
 * may still read; TLS_BROKEN if it violated the protocol.
 */
int tls_read(struct tls *t, uint8_t *p, size_t n);
const char *tls_why(const struct tls *t);      /* after TLS_BROKEN: what is wrong, for logs */
bool tls_is_foreign(const struct tls *t);      /* after TLS_BROKEN: the two sides have different authorities */
bool tls_is_open(const struct tls *t);         /* the handshake is done, as far as this side knows */
struct x509_st *tls_peer(const struct tls *t); /* the other side's certificate; valid as long as t; NULL: none yet */
/* Only when tls_is_open, as it is after tls_read gave something.  0, or -1 if the connection is broken. */
int tls_write(struct tls *t, struct bytes plain);
void tls_close(struct tls *t);      /* appends close_notify to tls_out */
struct buf *tls_out(struct tls *t); /* what must go to the socket; the caller empties it */

#endif
