/*
 * document: policies as text.  Reads them from files, checks, compares and prints them.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ACCESS_DOCUMENT_H
#define ADMIN_ACCESS_DOCUMENT_H

#include "access/access_record.h"
#include "home/cluster.h"
#include "iam/iam_policy.h"
#include "json/json.h"

#define DOCUMENT_DEPTH_MAX 16

const char *document_name(const char *path); /* for messages: "-" is "standard input" */
/* Read any text file, or standard input for "-", into an empty buffer, as UTF-8.  bytes_max: whole MB. */
int document_read_text(const char *path, size_t bytes_max, struct buf *out);
/*
 * The same for a policy of this kind, which may be inside the output of an `aws` command.  Warns of what looks like a
 * mistake.  The text may be too large to store; document_finish mends that.
 */
int document_read(const char *path, enum iam_policy_kind kind, struct buf *out);
/*
 * Warns of the resources and Denies that can match nothing, and removes the white space.  The policy may be empty.
 *   c       NULL: any cluster
 *   holder  as in iam_review_site
 */
void document_finish(struct buf *policy, enum iam_policy_kind kind, const struct cluster *c, const char *holder);
void document_review_all(const struct access_record *h, const struct cluster *c); /* all warnings of a user or role */
char *document_holder(enum access_kind kind, struct bytes name);                  /* user/NAME, to be freed */

/* Do they differ only in form? */
bool document_equal(enum iam_policy_kind kind, struct bytes a, struct bytes b);

/* These append valid JSON in another form. */
void document_compact(struct buf *out, struct bytes json);
void document_indent(struct buf *out, struct bytes json, unsigned margin); /* lines, each after `margin` blanks */
/* An object with a member for each of the tags, or for each of the policies, of a user or role. */
void document_tags(struct buf *out, const struct access_record *holder);
void document_policies(struct buf *out, const struct access_record *holder);

#endif
