/*
 * settings_lines: converts between the settings archive and peer.REGION and the lines of the cluster file, whose words
 * they have.  Also the fingerprints by which hosts are compared.
 * Does not: do I/O.
 */
#ifndef COMMON_SETTINGS_SETTINGS_LINES_H
#define COMMON_SETTINGS_SETTINGS_LINES_H

#include "aws/cred.h"
#include "home/cluster.h"
#include "settings/settings_msg.h"

/* Give c the archive and the peers of d, as far as d keeps them.  False: c is unchanged, and why gets the reason. */
bool settings_lines_apply(const struct settings_doc *d, struct cluster *c, struct buf *why);
/* From now on d keeps this part, the archive or the peers, and has it as c does. */
void settings_lines_store(struct settings_doc *d, const struct cluster *c, enum settings_part part);
bool settings_lines_name_file(const struct cluster *c, const char *path); /* is it the cacert of a line? */

/* Of where the archive and the peers are, not of how a host gets there.  0: there is none.  Order does not count. */
uint64_t settings_lines_archive_fingerprint(const struct cluster *c);
uint64_t settings_lines_peers_fingerprint(const struct cluster *c);
uint64_t settings_lines_keys_fingerprint(const struct cred *keys, bool with_secrets); /* keys may be NULL */

#endif
