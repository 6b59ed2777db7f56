/*
 * encrypt_show: a census as tables and as JSON, for `ddb status` and `ddb encrypt status`.  ddb-encrypt(1) describes
 * both.  source has the keys that this host's key file or command gives, and is empty if those are unknown.
 */
#ifndef ADMIN_ENCRYPT_CENSUS_ENCRYPT_SHOW_H
#define ADMIN_ENCRYPT_CENSUS_ENCRYPT_SHOW_H

#include "encrypt/census/encrypt_census.h"
#include "json/json.h"

void encrypt_show_text(const struct encrypt_census *c, const struct key_tally *source, struct buf *out);
/* Only the lines about the keys that are not current. */
void encrypt_show_keys(const struct encrypt_census *c, const struct key_tally *source, struct buf *out);
void encrypt_show_json(const struct encrypt_census *c, const struct key_tally *source, struct json_write *w);

#endif
