/* version: the version of ddb, such as "0.1.870". */
#ifndef COMMON_BASE_VERSION_H
#define COMMON_BASE_VERSION_H

extern const char version_text[];

#endif
