/*
 * api_admin: sends requests to autoadmin and to ddb-archive.  The request's namespace goes in front of `name`, even if
 * that is an ARN or empty.  Names in bodies are qualified, and those in answers are plain again (api_namespace.h).
 */
#ifndef ROUTER_API_API_ADMIN_H
#define ROUTER_API_API_ADMIN_H

#include "api/api_req.h"
#include "proto/admin.h"

/*
 * Send a request to autoadmin, and retry until the request's deadline while no autoadmin is active.
 *   done  called once; m is empty unless autoadmin answered
 */
void api_admin(struct api_req *q, struct admin_request request,
               void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));
/*
 * The verb "describe".  If the request has the header "X-Ddb-Describe: eventual", and autoadmin does not answer within
 * a second, the definition comes from the routing map.  Then from_map is called in place of done.
 */
void api_admin_describe(struct api_req *q, struct bytes name,
                        void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m),
                        void (*from_map)(struct api_req *q, enum result result, const struct msg_admin_done *m));
/*
 * api_admin for ddb-archive (ddb-protocol(5)).  If it is unreachable for 2 s, the result is UNAVAILABLE.
 * In a cluster without an archive the result is NO_BACKUPS, at once.  In both cases m->text tells the user what to do.
 */
void api_archive(struct api_req *q, struct admin_request request,
                 void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));

void api_admin_by(const struct api_req *q, struct buf *out); /* appends the caller for events: "KEY (user/NAME)" */

/* True if ddb-archive answered with a valid item.  Otherwise this function fails the request. */
bool api_archive_ok(struct api_req *q, enum result result, const struct msg_admin_done *m);

#endif
