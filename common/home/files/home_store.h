/* home_store: the name by which other programs than ddb-node recognise the store of a node (ddb-store(5)). */
#ifndef COMMON_HOME_FILES_HOME_STORE_H
#define COMMON_HOME_FILES_HOME_STORE_H

/*
 * The manifest, in node-NAME/store.  Versions of ddb before format 5 look for a store under this name, and refuse its
 * format.  Without that they would take the whole node for an empty one.
 */
#define MANIFEST_FILE "0000000000000000.00000000.db"

#endif
