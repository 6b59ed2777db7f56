/*
 * vouch: tells a peer where a request that is passed on to it has come from.  Policies decide by that, so a client must
 * not be able to say it.  The router signs it with the key by which its relay calls that peer, which is root there.
 *
 *   x-ddb-source: ADDRESS;tls;KEYID;MAC      or "plain" for "tls"
 *
 * ADDRESS is that of struct http_source, in 32 hexadecimal digits.  MAC is the HMAC-SHA-256 under the key's secret, in
 * hexadecimal, of the lines "x-ddb-source", "ADDRESS;tls" and the request's Authorization header.  So it is good for
 * one request only.
 */
#ifndef ROUTER_AUTH_CALLER_VOUCH_H
#define ROUTER_AUTH_CALLER_VOUCH_H

#include "aws/cred.h"
#include "http/http.h"

#define VOUCH_HEADER "x-ddb-source"

/* Append the header's value. */
void vouch_put(struct buf *out, const struct http_source *from, struct bytes authorization, const struct cred_key *key);
/* False, with *out unchanged, unless one of the keys has signed this value.  keys NULL: it need only be well-formed. */
bool vouch_get(struct bytes value, struct bytes authorization, const struct cred *keys, struct http_source *out);

#endif
