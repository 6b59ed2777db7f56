/*
 * api_namespace: keeps a request to the tables of its namespace (data/namespace.h).  Operations work with plain names,
 * and reach tables only through the two lookups here, and through api_admin and api_archive, which translate.
 * Only the definition in a struct route_table has the qualified name.
 */
#ifndef ROUTER_API_API_NAMESPACE_H
#define ROUTER_API_API_NAMESPACE_H

#include "api/api_req.h"
#include "proto/admin.h"

/* Set q->ns to the namespace that this key and region have here.  An empty region is the cluster's. */
void api_namespace_set(struct api_req *q, struct bytes key, struct bytes region);

/* route_cached and route_fetch for a table that the request names. */
struct route_table *api_namespace_cached(const struct api_req *q, struct bytes name);
void api_namespace_fetch(const struct api_req *q, struct bytes name, struct bytes key,
                         void (*done)(void *arg, enum result, struct route_table *t), void *arg);

/*
 * Append the body of a request to autoadmin or ddb-archive, with qualified names.  If it is an item, these are its
 * TableName and Source, and the TableName of its Definition.
 */
void api_namespace_put_request(struct buf *out, struct bytes ns, struct bytes body);
/* Append the body of the answer to a verb, with plain names.  That of a verb *-list is a list of items. */
void api_namespace_put_answer(struct buf *out, struct bytes ns, enum admin_verb verb, struct bytes body);
void api_namespace_put_text(struct buf *out, struct bytes ns, struct bytes text); /* a message, with plain names */

#endif
