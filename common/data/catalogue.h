/*
 * catalogue: the constants that a process needs to find and read the catalogue.  The catalogue is replication group 1,
 * and table 1 with partition key "pk" S and sort key "sk" S.  Its rows are ordinary items.  Only the active
 * ddb-autoadmin writes them (DESIGN, D8).
 */
#ifndef COMMON_DATA_CATALOGUE_H
#define COMMON_DATA_CATALOGUE_H

#define CATALOGUE_TABLE 1u
#define CATALOGUE_GROUP 1u
#define CATALOGUE_SCHEMA 1u
#define CATALOGUE_REPLICAS 3u /* the first nodes of the cluster file, fewer if there are fewer */

#endif
