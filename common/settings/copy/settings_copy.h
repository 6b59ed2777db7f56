/*
 * settings_copy: a home's copy of the cluster's settings, and the files that follow from it.
 *
 *   settings.d/document    the catalogue's document (settings_msg.h).  It is saved first; all else is made from it
 *   settings.d/NAME        each of its files, unsealed.  An encrypting host encrypts those that were sealed
 *   archive.key            gets the document's keys of the archive once after each change of them, and loses none.
 *                          settings.d/archive-keys stays sealed, and says which ones it has got
 *   settings.cluster       its settings, for the daemons
 *   cluster                the lines archive and peer, if the document keeps them
 *   credentials            a link to settings.d/root-keys, if the document keeps the root keys.  What had this name
 *                          before is not changed, and is called credentials.before
 */
#ifndef COMMON_SETTINGS_COPY_SETTINGS_COPY_H
#define COMMON_SETTINGS_COPY_SETTINGS_COPY_H

#include "access/access_seal.h"
#include "home/cluster.h"
#include "settings/settings_msg.h"

#define SETTINGS_COPY_DIR "settings.d/"
#define SETTINGS_COPY_DOCUMENT SETTINGS_COPY_DIR "document"
#define SETTINGS_COPY_ROOT_KEYS "root-keys" /* these three are in the format of ~/.aws/credentials */
#define SETTINGS_COPY_BUCKET_KEY "key-of-archive"
#define SETTINGS_COPY_PEER_KEY "key-of-peer." /* the region follows */
#define SETTINGS_COPY_ARCHIVE_KEYS "archive-keys"
#define SETTINGS_COPY_KIT "kit"                      /* the fingerprint of the last `ddb kit save` */
#define SETTINGS_COPY_LOST_SEAL "key-of-predecessor" /* the access.key of a lost cluster, from `ddb kit load` */

/* False, with *out zeroed: the home has no copy, or one that cannot be read. */
bool settings_copy_load(const char *home, struct settings_doc *out);
/* The path of a file of the document, to be freed; NULL: the home lacks it. */
char *settings_copy_path(const char *home, const char *prefix, const char *name);

/*
 * Make the home's files agree with its copy.  The caller holds the lock of the cluster file, which it has read into c.
 *   doc       unless it is empty, it first becomes the copy
 *   own_keys  leave HOME/credentials as it is
 * Returns the stamp of the copy.  If anything fails the rest is still done, and problem gets the first reason.
 */
uint64_t settings_copy_apply(const char *home, struct cluster *c, struct bytes doc, bool own_keys, struct buf *problem);
/*
 * For a host that starts: ask for the catalogue's document, and apply it.  If no autoadmin is active within
 * patience_ms, apply the copy.  c is read again.  False after logging that the cluster file cannot be read.
 */
bool settings_copy_fetch(const char *home, struct cluster *c, bool own_keys, uint64_t patience_ms);

/* seal: the contents of access.key.  name: of the pair in the document.  Both append. */
void settings_copy_seal(const struct access_seal *seal, const char *name, struct bytes plain, struct buf *out);
bool settings_copy_unseal(const struct access_seal *seal, const char *name, struct bytes sealed, struct buf *out);

#endif
